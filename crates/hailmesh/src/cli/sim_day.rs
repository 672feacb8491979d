//! The flags of `hailmesh sim day`.

use clap::{Args, value_parser};
use hailmesh_sim_tools::day::Day;

use super::sim::share;

/// Simulate a co-op's day: street rides with stops, bookings and calls, under loss, crashes and a desk that is off.
///
/// The default day takes about a minute and 0.5 GB, and both grow with hours, cars and rides.
/// The exit code is 10 if somebody is bound twice, or is left without a car and not told.
#[derive(Debug, Clone, Args)]
pub(crate) struct SimDayArgs {
    /// The same seed gives the same day.
    #[arg(long, env = "HAILMESH_SIM_DAY_SEED", value_name = "N", default_value_t = 0)]
    pub(crate) seed: u64,
    /// Its length.
    #[arg(long, env = "HAILMESH_SIM_DAY_HOURS", value_name = "N", default_value_t = Day::default().hours, value_parser = value_parser!(u32).range(1..=144))]
    pub(crate) hours: u32,
    /// Members, who decide by hand.
    #[arg(long, env = "HAILMESH_SIM_DAY_CARS", value_name = "N", default_value_t = Day::default().cars, value_parser = value_parser!(u32).range(..=200))]
    pub(crate) cars: u32,
    /// Rides that need no desk.
    #[arg(long, env = "HAILMESH_SIM_DAY_STREET_RIDES", value_name = "N", default_value_t = Day::default().street_rides, value_parser = value_parser!(u32).range(..=20_000))]
    pub(crate) street_rides: u32,
    /// Calls for a car at once.
    #[arg(long, env = "HAILMESH_SIM_DAY_CALLS", value_name = "N", default_value_t = Day::default().calls, value_parser = value_parser!(u32).range(..=20_000))]
    pub(crate) calls: u32,
    /// Bookings ahead.
    #[arg(long, env = "HAILMESH_SIM_DAY_BOOKINGS", value_name = "N", default_value_t = Day::default().bookings, value_parser = value_parser!(u32).range(..=20_000))]
    pub(crate) bookings: u32,
    /// Share of the messages that are lost, 0 to 1.
    #[arg(long, env = "HAILMESH_SIM_DAY_LOSS", value_name = "SHARE", default_value_t = Day::default().loss, value_parser = share)]
    pub(crate) loss: f64,
    /// Crashes and failed writes. Every fifth is the desk's.
    #[arg(long, env = "HAILMESH_SIM_DAY_CRASHES", value_name = "N", default_value_t = Day::default().crashes, value_parser = value_parser!(u32).range(..=20_000))]
    pub(crate) crashes: u32,
    /// For how long the desk is off, from the middle of the day.
    #[arg(long, env = "HAILMESH_SIM_DAY_DESK_OFF", value_name = "MINUTES", default_value_t = Day::default().desk_off_minutes, value_parser = value_parser!(u32).range(..=1_440))]
    pub(crate) desk_off: u32,
    /// Changes under open bookings, in turn: a revocation, a vehicle, the prices, the desk's clock, a restore.
    #[arg(long, env = "HAILMESH_SIM_DAY_CHANGES", value_name = "N", default_value_t = Day::default().changes, value_parser = value_parser!(u32).range(..=200))]
    pub(crate) changes: u32,
}
