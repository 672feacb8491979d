//! The flags of `hailmesh sim run` for demand, prices and sweeps.

use clap::Args;
use hailmesh_sim::FareLimit;
use hailmesh_types::{Currency, Money, Tariff};

const PRICES: &str = "Prices, in USD";

/// Demand, prices and sweeps.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct ExperimentArgs {
    /// Seed of a made-up city: its trips, where its cars start, and the speeds of a grid's streets. --seed leaves
    /// them as they are. Without it 1, or the seed in a .toml file.
    #[arg(long, value_name = "S", env = "HAILMESH_SIM_DEMAND_SEED")]
    pub(crate) demand_seed: Option<u64>,
    /// Run once for each value of a flag that takes a number: loss=0,5%,20%. Repeat it for all combinations.
    #[arg(long, value_name = "FLAG=A,B,…", env = "HAILMESH_SIM_SWEEP", value_delimiter = ';', value_parser = sweep)]
    pub(crate) sweep: Vec<Sweep>,
    /// Price of starting a ride. Without it 2.50.
    #[arg(long, value_name = "PRICE", env = "HAILMESH_SIM_BASE", value_parser = cents, help_heading = PRICES)]
    base: Option<u32>,
    /// Price of a kilometre. Without it 1.20.
    #[arg(long, value_name = "PRICE", env = "HAILMESH_SIM_PER_KM", value_parser = cents, help_heading = PRICES)]
    per_km: Option<u32>,
    /// Price of a minute. Without it 0.30.
    #[arg(long, value_name = "PRICE", env = "HAILMESH_SIM_PER_MIN", value_parser = cents, help_heading = PRICES)]
    per_min: Option<u32>,
    /// Lowest fare. Without it 5.00.
    #[arg(long, value_name = "PRICE", env = "HAILMESH_SIM_MINIMUM", value_parser = cents, help_heading = PRICES)]
    minimum: Option<u32>,
    /// Factor on base, distance and time, 1 to 5.
    #[arg(long, value_name = "FACTOR", env = "HAILMESH_SIM_SURGE", value_parser = surge, help_heading = PRICES)]
    surge: Option<u16>,
    /// The most that riders pay: a sum such as 12.50, or times their trip's fare without surge: 1.5x, 1.2x..2x.
    #[arg(long, value_name = "LIMIT", env = "HAILMESH_SIM_FARE_LIMIT", value_parser = limit, help_heading = PRICES)]
    pub(crate) fare_limit: Option<FareLimit>,
}

/// A flag and its values.
#[derive(Debug, Clone)]
pub(crate) struct Sweep {
    pub(crate) flag: String,
    pub(crate) values: Vec<String>,
}

impl ExperimentArgs {
    pub(crate) fn tariff(&self) -> Tariff {
        let usual = Tariff::default();
        let (base, per_km) = (self.base.unwrap_or(usual.base), self.per_km.unwrap_or(usual.per_km));
        let (per_min, minimum) =
            (self.per_min.unwrap_or(usual.per_min), self.minimum.unwrap_or(usual.minimum));
        let surge = self.surge.unwrap_or(usual.surge);
        Tariff { base, per_km, per_min, minimum, surge, ..Tariff::usual_fees(base, per_min, minimum) }
    }

    /// The flags for prices that were given, with their values.
    pub(crate) fn prices(&self) -> Vec<(String, String)> {
        let prices = [
            ("base", self.base),
            ("per-km", self.per_km),
            ("per-min", self.per_min),
            ("minimum", self.minimum),
        ];
        let prices =
            prices.map(|(flag, cents)| (flag, cents.map(|cents| format!("{:.2}", f64::from(cents) / 100.0))));
        let surge = self.surge.map(|surge| (f64::from(surge) / 1_000.0).to_string());
        let limit = match self.fare_limit {
            Some(FareLimit::Sum(sum)) => Some(sum.number()),
            Some(FareLimit::Times(least, most)) => Some(format!("{least}x..{most}x")),
            _ => None,
        };
        let all = prices.into_iter().chain([("surge", surge), ("fare-limit", limit)]);
        all.filter_map(|(flag, value)| Some((flag.to_owned(), value?))).collect()
    }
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

fn usd(text: &str) -> Result<Money, String> {
    let sum = Money::read(text, Some(Currency::USD)).map_err(|error| error.to_string())?;
    if sum.currency == Currency::USD { Ok(sum) } else { Err("expected a sum in USD".to_owned()) }
}

fn cents(text: &str) -> Result<u32, String> {
    usd(text)?.amount.minor().try_into().map_err(|_| "expected a lower price".to_owned())
}

fn surge(text: &str) -> Result<u16, String> {
    let factor = text.parse::<f64>().ok().filter(|factor| (1.0..=5.0).contains(factor));
    factor.map(|factor| (factor * 1_000.0).round() as u16).ok_or_else(|| "expected 1 to 5".to_owned())
}

fn limit(text: &str) -> Result<FareLimit, String> {
    if !text.ends_with('x') {
        return usd(text).map(FareLimit::Sum);
    }
    let (least, most) = text.split_once("..").unwrap_or((text, text));
    let times =
        |text: &str| text.trim_end_matches('x').parse().map_err(|_| "expected 1.5x or 1.2x..2x".to_owned());
    Ok(FareLimit::Times(times(least)?, times(most)?))
}
