//! What a demo is told, and what it tells while it runs.

use std::path::PathBuf;
use std::time::Duration;

use hailmesh_api::schemas::Money;
use hailmesh_types::GeoPoint;

/// The name of the demo's network.
pub(crate) const NETWORK_NAME: &str = "demo";
/// The number of a driver who is not simulated: the visitor, or another program.
pub(crate) const GUEST_DRIVER: usize = usize::MAX;

/// How big the city is and for how long it lives.
#[derive(Debug, Clone)]
pub struct DemoConfig {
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
pub enum Scene {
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
    /// Other programs can join through the relay at these addresses.
    Joinable {
        /// The relay's address for TCP.
        address: String,
        /// The relay's address for WebSocket.
        socket_address: String,
        /// A place in the town.
        entrance: GeoPoint,
    },
    /// A search or ride that failed.
    Failed {
        /// Number of the rider.
        rider: usize,
        /// The reason.
        why: String,
    },
}
