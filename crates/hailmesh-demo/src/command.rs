//! `hailmesh demo`.

use clap::Args;
use hailmesh_node::home::MAP_FILE;
use hailmesh_terminal::exit::{Exit, Failure};
use hailmesh_terminal::flags::Global;
use hailmesh_terminal::output::Output;
use hailmesh_terminal::signals::Signals;
use hailmesh_terminal::{output, telemetry};
use tokio_util::sync::CancellationToken;

use crate::scene::{GUEST_DRIVER, NETWORK_NAME};
use crate::{DemoConfig, Report, Scene, Streets};

/// The link to the page is repeated after this many events, so that a terminal of 24 rows always shows it.
const EVENTS_PER_LINK: u32 = 15;

/// `hailmesh demo`.
#[derive(Debug, Clone, Args)]
pub struct DemoArgs {
    /// Driver nodes, 1 to 500.
    #[arg(long, env = "HAILMESH_DEMO_DRIVERS", default_value_t = 9, value_parser = clap::value_parser!(u16).range(1..=500))]
    pub drivers: u16,
    /// Rider nodes, 1 to 500.
    #[arg(long, env = "HAILMESH_DEMO_RIDERS", default_value_t = 3, value_parser = clap::value_parser!(u16).range(1..=500))]
    pub riders: u16,
    /// End after this number of completed rides.
    #[arg(long, env = "HAILMESH_DEMO_RIDES", value_parser = clap::value_parser!(u32).range(1..))]
    pub rides: Option<u32>,
    /// Seed of the places of people and their destinations.
    #[arg(long, env = "HAILMESH_DEMO_SEED", default_value_t = 1)]
    pub seed: u64,
}

/// Runs the demo, and prints what happens in it.
///
/// # Errors
/// When the nodes cannot run, or their receipts show a fault.
pub async fn run(global: &Global, args: &DemoArgs) -> Result<Exit, Failure> {
    let out = global.output();
    let level = match (global.quiet, global.verbose) {
        (true, _) => "error",
        (false, 0) => "warn",
        (false, 1) => "info",
        (false, _) => "debug",
    };
    let json = global.log_format.is_some_and(|format| format == telemetry::LogFormat::Json);
    telemetry::start(level, json)?;
    let config = DemoConfig {
        drivers: args.drivers,
        riders: args.riders,
        rides: args.rides,
        seed: args.seed,
        home: global.home.as_ref().map(|home| home.join("demo")),
        latency_ms: None,
        is_watched: true,
    };
    let stop = CancellationToken::new();
    let cancel = stop.clone();
    let mut signals = Signals::new()?;
    tokio::spawn(async move {
        signals.next().await;
        cancel.cancel();
        signals.next().await;
        std::process::exit(Exit::Interrupted as i32);
    });
    out.remark(format!(
        "a city of {} drivers and {} riders: real nodes on loopback, with cars that are faster than real ones",
        config.drivers, config.riders
    ));
    let streets = streets(global, out).await;
    if config.rides.is_none() {
        out.remark("press Ctrl-C to end it");
    }
    let mut link = LinkReminder::default();
    let tell = |scene| {
        show(&scene, out);
        link.follow(&scene, out);
    };
    let report = crate::run(streets, config.clone(), stop.clone(), tell).await?;
    if out.json {
        out.document(&report)?;
    } else {
        summary(&report, out)?;
    }
    if report.double_bookings > 0 || report.receipts_refused > 0 {
        return Err(Failure::failed(format!(
            "{} double bookings, {} receipts that do not verify",
            report.double_bookings, report.receipts_refused
        )));
    }
    // Without a number of rides the user ends the demo, which is no failure.
    let is_short = config.rides.is_some_and(|rides| report.rides_completed < rides);
    Ok(if is_short { Exit::Interrupted } else { Exit::Ok })
}

/// The streets of the user's map. Without one, the demo takes the built-in town.
async fn streets(global: &Global, out: Output) -> Streets {
    let Some(map) =
        global.shared_folder().ok().map(|folder| folder.join(MAP_FILE)).filter(|map| map.exists())
    else {
        out.remark("it drives in a made-up town; after `hailmesh map import` on the streets of yours");
        return Streets::default();
    };
    let streets = Streets::of_map(&map).await;
    out.remark(match &streets {
        Ok(_) => format!("it drives on the streets of {}", map.display()),
        Err(why) => format!("it drives in a made-up town: {why}"),
    });
    streets.unwrap_or_default()
}

/// Prints a line for each event: on stdout, or on stderr beside JSON.
fn show(scene: &Scene, out: Output) {
    let line = in_words(scene);
    if out.json || matches!(scene, Scene::Open { .. } | Scene::Joinable { .. }) {
        out.remark(line);
    } else {
        // A closed pipe ends the process here; other errors show at the end.
        let _ = out.line(line);
    }
}

/// Keeps the link to the page in view. It writes to stderr, so a program that reads stdout gets only the events.
#[derive(Default)]
struct LinkReminder {
    url: Option<String>,
    events: u32,
}

impl LinkReminder {
    fn follow(&mut self, scene: &Scene, out: Output) {
        if let Scene::Open { watch, .. } = scene {
            self.url.clone_from(watch);
        } else if let Some(url) = &self.url {
            self.events = (self.events + 1) % EVENTS_PER_LINK;
            if self.events == 0 {
                out.remark(link_line(url));
            }
        }
    }
}

fn link_line(url: &str) -> String {
    format!("watch the city: {url}")
}

fn in_words(scene: &Scene) -> String {
    match scene {
        Scene::Open { nodes, took, watch } => {
            let watch = watch.as_ref().map_or_default(|url| format!("\n{}", link_line(url)));
            format!("{nodes} nodes are connected after {:.1} s{watch}", took.as_secs_f64())
        }
        Scene::Firm { ride, rider, driver, fare, settle, asked } => format!(
            "ride {ride:>4}  rider {rider:>2} ↔ {:<9}  {:>10}  agreed in {} ms, {asked} asked",
            if *driver == GUEST_DRIVER { "a guest".to_owned() } else { format!("driver {driver:>2}") },
            output::money(fare),
            settle.as_millis()
        ),
        Scene::Completed { ride, total } => format!(
            "ride {ride:>4}  completed  {:>10}  receipt verified",
            total.as_ref().map_or_default(output::money)
        ),
        Scene::NextRide(ride) => format!("ride {ride:>4}  its car is finishing another ride first"),
        Scene::Joinable { address, socket_address, entrance } => format!(
            "join: --network {NETWORK_NAME} --bootstrap {address}\nwebsocket: {socket_address}\n\
             a place in the town: {:.5},{:.5}",
            entrance.lat(),
            entrance.lon()
        ),
        Scene::Failed { rider, why } => format!("rider {rider:>2}    no ride: {why}"),
    }
}

fn summary(report: &Report, out: Output) -> Result<(), Failure> {
    let settle = &report.settle_ms;
    out.line("")?;
    out.line(format!(
        "{} rides agreed, {} completed, {} receipts verified on both sides, {} double bookings",
        report.rides_settled, report.rides_completed, report.receipts_verified, report.double_bookings
    ))?;
    out.line(format!("agreed in p50 {} ms, p95 {} ms, p99 {} ms", settle.p50, settle.p95, settle.p99))?;
    let gossip = &report.gossip;
    out.line(format!(
        "gossip: {} messages, {} bytes a node and second, delivered in p50 {} ms, p99 {} ms",
        gossip.messages, gossip.bytes_per_node_s, gossip.delivery_ms.p50, gossip.delivery_ms.p99
    ))?;
    out.line(format!("{:.1} s in all", report.wall_s))
}
