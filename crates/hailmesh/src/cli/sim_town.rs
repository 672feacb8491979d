//! The flags with which `hailmesh sim live` runs a scenario.

use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use clap::builder::FalseyValueParser;

use super::sim::share;

/// The longest time that a flag may name.
const DURATION_MAX: Duration = Duration::from_hours(24);

#[derive(Debug, Clone, Args)]
#[command(next_help_heading = "With a scenario")]
pub(crate) struct TownArgs {
    /// A scenario as for `hailmesh sim run`, or `villages`: one car and one rider in each, 10 km apart.
    #[arg(value_name = "SCENARIO", help_heading = "Arguments")]
    pub(crate) scenario: Option<String>,
    /// Cars, 1 to 5000. Default: all cars of the scenario, or 100 villages.
    #[arg(long, value_name = "N", env = "HAILMESH_LIVE_FLEET", requires = "scenario", value_parser = clap::value_parser!(u32).range(1..=5_000))]
    pub(crate) fleet: Option<u32>,
    /// Relays, 0 to 16, which name each other. Each node is then a phone without a port, and knows the first. With 0 the nodes form a mesh.
    #[arg(long, value_name = "N", env = "HAILMESH_LIVE_RELAYS", requires = "scenario", default_value_t = 1, value_parser = clap::value_parser!(u8).range(..=16))]
    pub(crate) relays: u8,
    /// The program that runs the relays, such as another release. Default: this program.
    #[arg(long, value_name = "FILE", env = "HAILMESH_LIVE_RELAY_PROGRAM", requires = "scenario")]
    pub(crate) relay_program: Option<PathBuf>,
    /// The address of this machine on which a mesh listens. A public one makes its nodes public.
    #[arg(long, value_name = "IP", env = "HAILMESH_LIVE_ADDRESS", requires = "scenario", default_value_t = Ipv4Addr::LOCALHOST)]
    pub(crate) address: Ipv4Addr,
    /// The most that a packet is delayed at random, on top of --latency.
    #[arg(long, value_name = "TIME", env = "HAILMESH_LIVE_JITTER", requires = "scenario", default_value = "0s", value_parser = duration)]
    pub(crate) jitter: Duration,
    /// The bandwidth of each connection in each direction, kbit/s.
    #[arg(long, value_name = "N", env = "HAILMESH_LIVE_KBITS", requires = "scenario", value_parser = clap::value_parser!(u32).range(1..))]
    pub(crate) kbits: Option<u32>,
    /// Share of the free cars that drive around, 0 to 1.
    #[arg(long, value_name = "SHARE", env = "HAILMESH_LIVE_MOVING", requires = "scenario", default_value_t = 0.0, value_parser = share)]
    pub(crate) moving: f64,
    /// Kilometres that each car drives first, two a second, before it returns to its place.
    #[arg(
        long,
        value_name = "KM",
        env = "HAILMESH_LIVE_TOUR_KM",
        requires = "scenario",
        default_value_t = 0
    )]
    pub(crate) tour_km: u16,
    /// Time before the first rider. Idle costs are those of its second half.
    #[arg(long, value_name = "TIME", env = "HAILMESH_LIVE_IDLE", requires = "scenario", default_value = "20s", value_parser = duration)]
    pub(crate) idle: Duration,
    /// Time between two new riders.
    #[arg(long, value_name = "TIME", env = "HAILMESH_LIVE_RIDER_INTERVAL", requires = "scenario", default_value = "1s", value_parser = duration)]
    pub(crate) rider_interval: Duration,
    /// Time for which a rider looks at the price before it orders.
    #[arg(long, value_name = "TIME", env = "HAILMESH_LIVE_LOOK", requires = "scenario", default_value = "0s", value_parser = duration)]
    pub(crate) look: Duration,
    /// Chance that a connection stalls for 3 to 10 s in each half minute, 0 to 1.
    #[arg(long, value_name = "SHARE", env = "HAILMESH_LIVE_GAPS", requires = "scenario", default_value_t = 0.0, value_parser = share)]
    pub(crate) gaps: f64,
    /// Share of the riders who close the app in the car, and pay cash, 0 to 1.
    #[arg(long, value_name = "SHARE", env = "HAILMESH_LIVE_CLOSING", requires = "scenario", default_value_t = 0.0, value_parser = share)]
    pub(crate) closing: f64,
    /// At the end, kill and restart the relays, watch for a minute, and publish a revocation.
    #[arg(long, env = "HAILMESH_LIVE_RESTART", requires = "scenario", value_parser = FalseyValueParser::new())]
    pub(crate) restart: bool,
}

impl Default for TownArgs {
    fn default() -> Self {
        Self {
            scenario: None,
            fleet: None,
            relays: 1,
            relay_program: None,
            address: Ipv4Addr::LOCALHOST,
            jitter: Duration::ZERO,
            kbits: None,
            moving: 0.0,
            tour_km: 0,
            idle: Duration::from_secs(20),
            rider_interval: Duration::from_secs(1),
            look: Duration::ZERO,
            gaps: 0.0,
            closing: 0.0,
            restart: false,
        }
    }
}

fn duration(text: &str) -> Result<Duration, String> {
    let parsed = humantime::parse_duration(text).ok().filter(|time| *time <= DURATION_MAX);
    parsed.ok_or_else(|| "expected a time of at most a day, such as 50ms, 20s or 10m".to_owned())
}
