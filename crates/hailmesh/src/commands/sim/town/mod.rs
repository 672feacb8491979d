//! `hailmesh sim live SCENARIO`: a scenario's cars and riders as real nodes, beside the simulator's result.

mod cars;
mod network;
mod plan;
mod relay;
mod report;
mod restart;
mod riders;
mod usage;

use std::sync::Arc;

use tokio::task::JoinSet;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use crate::cli::sim::SimLiveArgs;
use crate::cli::sim_town::TownArgs;
use crate::exit::{Exit, Failure};
use crate::output::Output;
use crate::signals::Signals;
use crate::telemetry;
use cars::Fleet;
use network::Network;
use plan::Plan;
use report::{Report, Rides};
use riders::Outcome;
use usage::Usage;

pub(super) async fn run(
    name: &str,
    live: &SimLiveArgs,
    args: &TownArgs,
    out: Output,
) -> Result<Exit, Failure> {
    telemetry::start(if out.quiet { "error" } else { "warn" }, false)?;
    if args.restart && args.relays == 0 {
        return Err(Failure::usage("--restart needs a relay"));
    }
    let plan = tokio::task::block_in_place(|| Plan::new(name, live, args, out))?;
    let mut signals = Signals::new()?;
    let report = tokio::select! {
        report = measure(&plan, live, args, out) => report?,
        _ = signals.next() => return Ok(Exit::Interrupted),
    };
    if out.json {
        out.document(&report)?
    } else {
        report.print(out)?
    }
    Ok(Exit::Ok)
}

async fn measure(plan: &Plan, live: &SimLiveArgs, args: &TownArgs, out: Output) -> Result<Report, Failure> {
    let network = Arc::new(Network::start(live, args).await?);
    out.remark(format!("starting {} cars", plan.scenario.vehicles.len()));
    let fleet = Arc::new(Fleet::start(&network, &plan.scenario).await?);
    fleet.tour(args.tour_km, live.seed).await;
    let _cruising = fleet.cruise(args.moving, live.seed);

    out.remark(format!("idle for {}", humantime::format_duration(args.idle)));
    sleep(args.idle / 2).await;
    let settled = Usage::read(&network, &fleet).await?;
    network.meter.begin();
    sleep(args.idle / 2).await;
    let idle = Usage::read(&network, &fleet).await?;

    out.remark(format!("{} riders", plan.scenario.requests.len()));
    let outcomes = serve_riders(plan, &network, &fleet, args).await?;
    let busy = Usage::read(&network, &fleet).await?;
    let heard_share = network.meter.finish().heard_share;

    let mut restart = None;
    if args.restart {
        out.remark("restarting the relays");
        restart = Some(restart::measure(&network, &fleet, &outcomes).await?);
    }
    Ok(Report {
        cars: fleet.cars.len(),
        relays: args.relays,
        rides: Rides::of(&outcomes, plan.simulated_m.as_deref()),
        connections_per_phone: busy.connections_per_phone(fleet.cars.len() + outcomes.len()),
        heard_share,
        idle: idle.cost_since(&settled),
        busy: busy.cost_since(&idle),
        relay_reservations: busy.relay_reservations(),
        relay_refusals: busy.relay_refusals(),
        relay_limits_reached: busy.relay_limits_reached(),
        limits_reached: busy.limits_reached,
        restart,
    })
}

/// Starts the riders one by one. Those who are still on board end their rides when the last one has boarded.
async fn serve_riders(
    plan: &Plan,
    network: &Arc<Network>,
    fleet: &Arc<Fleet>,
    args: &TownArgs,
) -> Result<Vec<Outcome>, Failure> {
    let closing = CancellationToken::new();
    let mut riders = JoinSet::new();
    for (number, trip) in plan.scenario.requests.iter().enumerate() {
        let rider = riders::Rider {
            number,
            trip: *trip,
            look: args.look,
            closes_app: (number as f64 * args.closing).fract() < args.closing,
            changes_car: plan.simulated_m.is_none(),
            network: Arc::clone(network),
            fleet: Arc::clone(fleet),
            closing: closing.clone(),
        };
        riders.spawn(rider.travel());
        sleep(args.rider_interval).await;
    }
    sleep(riders::PICKUP_DELAY).await;
    closing.cancel();
    riders.join_all().await.into_iter().collect()
}
