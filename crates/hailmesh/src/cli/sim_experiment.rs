//! The flags of `hailmesh sim run` for demand, prices and sweeps.

use clap::Args;
use hailmesh_types::Currency;

use super::sim_trips::TripArgs;

const PRICES: &str = "Prices";

/// Demand, prices and sweeps.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct ExperimentArgs {
    /// Seed of a made-up city: its trips, where its cars start, and the speeds of a grid's streets. --seed leaves
    /// them as they are. Default: 1, or the seed in a .toml file.
    #[arg(long, value_name = "S", env = "HAILMESH_SIM_DEMAND_SEED")]
    pub(crate) demand_seed: Option<u64>,
    /// Run once for each value of a flag that takes a number: loss=0,5%,20%. Repeat it for all combinations.
    #[arg(long, value_name = "FLAG=A,B,…", env = "HAILMESH_SIM_SWEEP", value_delimiter = ';', value_parser = sweep)]
    pub(crate) sweep: Vec<Sweep>,
    /// The currency of the prices. A price that you do not give is scaled from its default in USD. Default: USD.
    #[arg(long, value_name = "CODE", env = "HAILMESH_SIM_CURRENCY", help_heading = PRICES)]
    pub(crate) currency: Option<Currency>,
    /// Price of starting a ride. Default: 2.50.
    #[arg(long, value_name = "PRICE", env = "HAILMESH_SIM_BASE", help_heading = PRICES)]
    pub(crate) base: Option<String>,
    /// Price of a kilometre. Default: 1.20.
    #[arg(long, value_name = "PRICE", env = "HAILMESH_SIM_PER_KM", help_heading = PRICES)]
    pub(crate) per_km: Option<String>,
    /// Price of a minute. Default: 0.30.
    #[arg(long, value_name = "PRICE", env = "HAILMESH_SIM_PER_MIN", help_heading = PRICES)]
    pub(crate) per_min: Option<String>,
    /// Lowest fare. Default: 5.00.
    #[arg(long, value_name = "PRICE", env = "HAILMESH_SIM_MINIMUM", help_heading = PRICES)]
    pub(crate) minimum: Option<String>,
    /// Factor on base, distance and time, 1 to 5.
    #[arg(long, value_name = "FACTOR", env = "HAILMESH_SIM_SURGE", value_parser = surge, help_heading = PRICES)]
    pub(crate) surge: Option<u16>,
    /// The most that riders pay: a sum such as 12.50, or times their trip's fare without surge: 1.5x, 1.2x..2x.
    #[arg(long, value_name = "LIMIT", env = "HAILMESH_SIM_FARE_LIMIT", help_heading = PRICES)]
    pub(crate) fare_limit: Option<String>,
    #[command(flatten)]
    pub(crate) trips: TripArgs,
}

/// A flag and its values.
#[derive(Debug, Clone)]
pub(crate) struct Sweep {
    pub(crate) flag: String,
    pub(crate) values: Vec<String>,
}

fn sweep(text: &str) -> Result<Sweep, String> {
    let (flag, values) = text.split_once('=').unwrap_or_default();
    let flag = flag.trim_start_matches('-').replace('_', "-");
    let values: Vec<String> = values.split(',').map(|value| value.trim().to_owned()).collect();
    let is_number = |value: &String| value.starts_with(|c: char| c.is_ascii_digit() || c == '.');
    let is_valid = values.iter().all(is_number) && !["", "out", "home", "config"].contains(&flag.as_str());
    is_valid
        .then_some(Sweep { flag, values })
        .ok_or_else(|| "expected a flag and numbers, such as loss=0,0.05".to_owned())
}

fn surge(text: &str) -> Result<u16, String> {
    let factor = text.parse::<f64>().ok().filter(|factor| (1.0..=5.0).contains(factor));
    factor.map(|factor| (factor * 1_000.0).round() as u16).ok_or_else(|| "expected 1 to 5".to_owned())
}
