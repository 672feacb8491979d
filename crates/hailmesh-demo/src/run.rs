//! Runs a city from its start to the audit of its receipts.

use std::sync::Arc;
use std::time::{Duration, Instant};

use hailmesh_market::Role;
use hailmesh_node::NodeHandle;
use hailmesh_terminal::exit::{Exit, Failure};
use hailmesh_types::Timestamp;
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

use crate::audit::Audit;
use crate::city::City;
use crate::figures::{self, Report, SettlementTimes};
use crate::page::Page;
use crate::people::SharedState;
use crate::scene::{DemoConfig, Scene};
use crate::streets::Streets;

/// How long nothing may happen in compressed time before the demo gives up.
const STALL_TIMEOUT: Duration = Duration::from_mins(1);
/// How long the last receipts may take to the other side.
const RECEIPT_TIMEOUT: Duration = Duration::from_secs(3);
/// How often the demo polls for them.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Runs a city until it has seen enough rides or `stop` is cancelled, and says how it went.
///
/// # Errors
/// When the nodes cannot be started, or nothing happens for a minute.
pub async fn run(
    streets: Streets,
    config: DemoConfig,
    stop: CancellationToken,
    mut tell: impl FnMut(Scene),
) -> Result<Report, Failure> {
    let begun = Instant::now();
    let now_ms = u64::try_from(jiff::Timestamp::now().as_millisecond()).unwrap_or_default();
    let since = Timestamp::from_millis(now_ms).ok();
    let streets = match streets.region() {
        None if config.is_watched => Streets::built_in().await.map_err(Failure::failed)?,
        _ => streets,
    };
    let city = tokio::select! {
        city = City::start(&config, streets) => city?,
        () = stop.cancelled() => return Err(Failure::new(Exit::Interrupted, "")),
    };
    let closing = stop.child_token();
    let (scenes, mut heard) = mpsc::unbounded_channel();
    let stage = SharedState::new(city, config.clone(), scenes, closing.clone());
    let city = &stage.city;
    let page = Page::new(Arc::clone(&stage));
    // A machine without a free port has a demo without a picture.
    let url = if config.is_watched { Arc::clone(&page).serve().await.ok() } else { None };
    tell(Scene::Open { nodes: city.nodes().count(), took: begun.elapsed(), watch: url });
    if let Some(relay) = &city.relay {
        let socket_address = relay.socket_address.clone();
        tell(Scene::Joinable {
            address: relay.address.to_string(),
            socket_address,
            entrance: city.streets.entrance(),
        });
    }
    city.meter.begin();
    let before = figures::Counters::read(city);
    let measured = Instant::now();

    let mut people = stage.open();
    let mut settling = SettlementTimes::new();
    let (mut settled, mut completed) = (0, 0);
    let mut result = Ok(());
    loop {
        let scene = tokio::select! {
            scene = heard.recv() => scene,
            () = tokio::time::sleep(STALL_TIMEOUT) => {
                if !stage.is_time_compressed() {
                    continue;
                }
                result = Err(Failure::failed(format!(
                    "nothing has happened for {} s after {completed} completed rides",
                    STALL_TIMEOUT.as_secs()
                )));
                None
            }
            () = stop.cancelled() => None,
        };
        let Some(scene) = scene else { break };
        match &scene {
            Scene::Firm { settle, .. } => {
                settled += 1;
                settling.add(*settle);
            }
            Scene::Completed { .. } => completed += 1,
            _ => {}
        }
        stage.watch.note(&scene);
        tell(scene);
        if config.rides.is_some_and(|rides| completed >= rides) {
            break;
        }
    }
    closing.cancel();
    while people.join_next().await.is_some() {}
    result?;
    let wall = measured.elapsed();
    let nodes = city.nodes().count();
    let gossip = figures::Counters::read(city).since(before, wall, nodes, city.meter.finish());
    // The visiting driver has the other receipts of some simulated riders.
    let audited: Vec<&NodeHandle> = city.nodes().chain(page.visitor_node(Role::Driver)).collect();
    let audit = audit(&audited, since, completed).await?;
    city.check_links().await?;
    city.stop([Role::Rider, Role::Driver].into_iter().filter_map(|role| page.visitor_node(role))).await;
    Ok(Report {
        nodes: usize::from(config.drivers) + usize::from(config.riders),
        drivers: config.drivers.into(),
        riders: config.riders.into(),
        rides_settled: settled,
        // The last ones may end while people leave.
        rides_completed: completed.max(u32::try_from(audit.verified()).unwrap_or(completed)),
        double_bookings: audit.double_bookings(),
        settle_ms: settling.percentiles(),
        receipts_verified: audit.verified(),
        receipts_refused: audit.refused(),
        gossip,
        wall_s: seconds(begun.elapsed()),
    })
}

/// Looks through all receipts; again for a while, when the last of them are still on their
/// way to the other side.
async fn audit(nodes: &[&NodeHandle], since: Option<Timestamp>, completed: u32) -> Result<Audit, Failure> {
    let deadline = Instant::now() + RECEIPT_TIMEOUT;
    let mut looks = tokio::time::interval(POLL_INTERVAL);
    loop {
        looks.tick().await;
        let audit = Audit::of(nodes, since).await?;
        let is_whole = u32::try_from(audit.verified()).is_ok_and(|verified| verified >= completed);
        if is_whole || audit.refused() > 0 || Instant::now() >= deadline {
            return Ok(audit);
        }
    }
}

/// Seconds with three decimals.
fn seconds(span: Duration) -> f64 {
    (span.as_secs_f64() * 1_000.0).round() / 1_000.0
}
