//! A small city in one process: real nodes, real swarms on loopback, real signatures.
//!
//! Everything goes through [`hailmesh_node::NodeHandle`], as it would from outside. What
//! people do is simulated: a driver drives to the pickup, the rider says the boarding code, the ride ends.
//! What nodes do is not simulated at all.
//!
//! * `city`: starts the nodes and connects each with a few others; `relay`: where other programs join;
//! * `streets`: the user's map, the built-in town, or a grid; `car`: where a car is on them;
//! * `people`: what drivers and riders do;
//! * `page`: the city in a browser, with `watch` for its riders; `visitor`: the nodes that its buttons start, and
//!   `handshake`: their agreements;
//! * `audit`: collects every receipt of both sides and looks for double bookings without
//!   trusting any node;
//! * `slow_link`: links with latency;
//! * `meter`: how long gossip takes, and whom it reaches;
//! * `figures`: percentiles, and what gossip cost.

mod audit;
mod car;
pub(crate) mod city;
pub(crate) mod figures;
mod handshake;
pub(crate) mod meter;
mod page;
pub(crate) mod people;
mod relay;
pub(crate) mod slow_link;
mod streets;
mod visitor;
mod watch;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use hailmesh_api::schemas::Money;
use hailmesh_market::Role;
use hailmesh_node::NodeHandle;
use hailmesh_types::{GeoPoint, Timestamp};
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

pub(crate) use audit::Audit;
pub(crate) use figures::{Delivery, Gossip, Report};
pub(crate) use streets::Streets;

use city::City;
use figures::SettlementTimes;
use page::Page;
use people::SharedState;

use crate::exit::Failure;

/// The name of the demo's network.
pub(crate) const NETWORK_NAME: &str = "demo";
/// The number of a driver who is not simulated: the visitor, or another program.
pub(crate) const GUEST_DRIVER: usize = usize::MAX;
/// How long nothing may happen in compressed time before the demo gives up.
const STALL_TIMEOUT: Duration = Duration::from_secs(60);
/// How long the last receipts may take to the other side.
const RECEIPT_TIMEOUT: Duration = Duration::from_secs(3);
/// How often the demo polls for them.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// How big the city is and for how long it lives.
#[derive(Debug, Clone)]
pub(crate) struct DemoConfig {
    /// Driver nodes.
    pub drivers: u16,
    /// Rider nodes.
    pub riders: u16,
    /// Ends after so many completed rides; without it when cancelled.
    pub rides: Option<u32>,
    /// Where people are and where they want to go.
    pub seed: u64,
    /// Keeps the keys and journals of the nodes below this folder; without it nothing is on
    /// disk.
    pub home: Option<PathBuf>,
    /// One-way latency of each connection, evenly drawn from this range, milliseconds;
    /// without it that of loopback.
    pub latency_ms: Option<(u32, u32)>,
    /// Whether the city can be watched and visited in a browser, and joined by other programs. Without a map it then
    /// has the built-in town in place of the grid.
    pub is_watched: bool,
}

/// A progress event for the user.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Scene {
    /// The nodes run, and riders see drivers.
    Open {
        /// Nodes.
        nodes: usize,
        /// How long it took to start and connect them.
        took: Duration,
        /// Where the city can be watched in a browser.
        watch: Option<String>,
    },
    /// A ride is agreed.
    Firm {
        /// Number of the ride, from 1.
        ride: u32,
        /// Number of the rider, from 0.
        rider: usize,
        /// Number of the driver, from 0; `usize::MAX` for one that is not simulated.
        driver: usize,
        /// What it costs.
        fare: Money,
        /// Time from the request to firm.
        settle: Duration,
        /// Drivers asked.
        asked: u32,
    },
    /// A ride is over, and both receipts hold.
    Completed {
        /// Number of the ride.
        ride: u32,
        /// What was paid.
        total: Option<Money>,
    },
    /// The driver of the ride with this number has agreed with another passenger on board.
    NextRide(u32),
    /// Other programs can join through the relay at these addresses, for TCP and for WebSocket.
    Joinable { address: String, socket_address: String, entrance: GeoPoint },
    /// A search or ride that failed.
    Failed {
        /// Number of the rider.
        rider: usize,
        /// The reason.
        why: String,
    },
}

/// Runs a city until it has seen enough rides or `stop` is cancelled, and says how it went.
///
/// # Errors
/// When the nodes cannot be started, or nothing happens for a minute.
pub(crate) async fn run(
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
        () = stop.cancelled() => return Err(Failure::new(crate::exit::Exit::Interrupted, "")),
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
