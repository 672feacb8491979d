//! The prices of a simulation, from flags and from the scenario's file.

use hailmesh_node::market::matching::hour_value;
use hailmesh_sim::FareLimit;
use hailmesh_sim::scenario::Prices;
use hailmesh_types::{Currency, Money, Tariff};

use crate::cli::sim_experiment::ExperimentArgs;
use crate::exit::Failure;

/// What cars charge and what riders pay at most.
pub(super) struct Pricing {
    pub(super) tariff: Tariff,
    pub(super) limit: Option<FareLimit>,
    /// The flags that give these prices, with their values.
    pub(super) flags: Vec<(String, String)>,
}

impl Pricing {
    /// A flag counts before the file.
    pub(super) fn of(args: &ExperimentArgs, file: &Prices) -> Result<Self, Failure> {
        let usual = Tariff::default();
        let given = [
            ("base", args.base.as_ref().or(file.base.as_ref()), usual.base),
            ("per-km", args.per_km.as_ref().or(file.per_km.as_ref()), usual.per_km),
            ("per-min", args.per_min.as_ref().or(file.per_min.as_ref()), usual.per_min),
            ("minimum", args.minimum.as_ref().or(file.minimum.as_ref()), usual.minimum),
        ];
        let of_file = file.currency.as_deref().map(str::parse::<Currency>).transpose();
        let of_file = of_file.map_err(|error| Failure::usage(format!("[prices] currency: {error}")))?;
        let of_sums = || {
            given
                .iter()
                .find_map(|(_, text, _)| Money::read(text.as_ref()?, None).ok())
                .map(|sum| sum.currency)
        };
        let currency = args.currency.or(of_file).or_else(of_sums).unwrap_or(usual.currency);
        let mut flags = Vec::from_iter(
            (currency != usual.currency).then(|| ("currency".to_owned(), currency.to_string())),
        );
        let mut minor = [0; 4];
        for (minor, (flag, text, cents)) in minor.iter_mut().zip(given) {
            let sum = text.map(|text| read_sum(flag, text, currency)).transpose()?;
            flags.extend(sum.map(|sum| (flag.to_owned(), sum.number())));
            let amount = sum.map_or_else(|| scaled(cents, currency), |sum| sum.amount.minor());
            *minor =
                amount.try_into().map_err(|_| Failure::usage(format!("--{flag}: expected a lower price")))?;
        }
        let ([base, per_km, per_min, minimum], surge) = (minor, args.surge.unwrap_or(usual.surge));
        let tariff = Tariff {
            currency,
            base,
            per_km,
            per_min,
            minimum,
            surge,
            ..Tariff::usual_fees(base, per_min, minimum)
        };
        flags.extend(args.surge.map(|surge| ("surge".to_owned(), (f64::from(surge) / 1_000.0).to_string())));
        let limit = args.fare_limit.as_deref().map(|text| read_limit(text, currency)).transpose()?;
        let written = match limit {
            Some(FareLimit::Sum(sum)) => Some(sum.number()),
            Some(FareLimit::Times(least, most)) => Some(format!("{least}x..{most}x")),
            _ => None,
        };
        flags.extend(written.map(|limit| ("fare-limit".to_owned(), limit)));
        Ok(Self { tariff, limit, flags })
    }
}

/// A price in US cents as minor units of another currency, by what an hour is worth in each.
fn scaled(cents: u32, currency: Currency) -> u64 {
    let hour = |currency| hour_value(None, currency).map(|amount| amount.minor());
    hour(currency).zip(hour(Currency::USD)).map_or(cents.into(), |(own, usd)| u64::from(cents) * own / usd)
}

fn read_sum(flag: &str, text: &str, currency: Currency) -> Result<Money, Failure> {
    let sum =
        Money::read(text, Some(currency)).map_err(|error| Failure::usage(format!("--{flag}: {error}")))?;
    if sum.currency == currency {
        Ok(sum)
    } else {
        Err(Failure::usage(format!("--{flag}: expected a sum in {currency}")))
    }
}

fn read_limit(text: &str, currency: Currency) -> Result<FareLimit, Failure> {
    if !text.ends_with('x') {
        return read_sum("fare-limit", text, currency).map(FareLimit::Sum);
    }
    let (least, most) = text.split_once("..").unwrap_or((text, text));
    let times = |text: &str| {
        text.trim_end_matches('x')
            .parse()
            .map_err(|_| Failure::usage("--fare-limit: expected 1.5x or 1.2x..2x"))
    };
    Ok(FareLimit::Times(times(least)?, times(most)?))
}
