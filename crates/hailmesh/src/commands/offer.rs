//! `hailmesh offer`.

use hailmesh_api::schemas::{
    DoneJson, Money, OwnOfferJson, ProfileJson, StateJson, TariffChangeJson, TariffPeriodJson,
    TariffPeriodsJson,
};
use hailmesh_node::config;
use hailmesh_types::{Currency, MoneyError};
use reqwest::Method;
use serde_json::{Map, Value, json};

use crate::cli::driver::Goal;
use crate::cli::offer::OfferArgs;
use crate::client::{self, Client, CodedFailure, Pick};
use crate::exit::{Exit, Failure};
use crate::homes::Homes;
use crate::output::{self, Output};

const OFFLINE: &str = "you offer no rides now; to offer again, run `hailmesh offer --accept auto` (or ask)";
/// What a driver without prices does next.
pub(super) const CHOOSE_PRICES: &str = "run `hailmesh offer --accept auto --tariff base=2.50,km=1.20,min=0.30,minimum=5.00,currency=USD` \
     with your own prices, or with `--tariff example` for a trial";

/// Whether a running node is a driver that has chosen no prices.
pub(super) async fn lacks_prices(node: &Client) -> bool {
    let offer = node.get::<OwnOfferJson>("/v1/offer").await.ok();
    offer.and_then(|offer| offer.profile).is_some_and(|profile| profile.tariff.is_none())
}

pub(super) async fn run(homes: &Homes, args: &OfferArgs, out: Output) -> Result<Exit, Failure> {
    let OfferArgs { hide_start, ref heading, .. } = *args;
    let node = client::find(homes, Pick::Driver, out).await?;
    if !args.off || heading.heading.is_some() {
        super::heading::change(&node, heading, out).await?;
    }
    if args.off {
        let _: DoneJson = node.delete("/v1/offer").await?;
        out.remark(OFFLINE);
        return Ok(Exit::Ok);
    }
    let start: Value = match hide_start {
        Some(hidden) => node.put("/v1/offer/start", &json!({ "hidden": hidden })).await?,
        None => node.get("/v1/offer/start").await?,
    };
    if start["hidden"] == false {
        out.remark(
            "everyone can see where your shift begins; at home, run `hailmesh offer --hide-start true`",
        );
    } else if hide_start.is_some() {
        out.remark("your offers show only a cell of 0.7 km² where your shift begins");
    }
    let (tariff, is_sure) = match &args.tariff {
        Some(text) => tariff(&node, text).await.map(|(tariff, is_sure)| (Some(tariff), is_sure))?,
        None => (None, false),
    };
    let change = ProfileJson {
        class: args.class.map(|class| class.to_string()),
        seats: args.seats,
        tariff,
        accept: args.accept.map(|accept| accept.name().to_owned()),
        ..ProfileJson::default()
    };
    let wants_rides = args.accept.is_some() || matches!(heading.heading, Some(Goal::At(_)));
    if wants_rides || change != ProfileJson::default() {
        change_offer(&node, &change, wants_rides, is_sure).await?;
    }
    let offer: OwnOfferJson = node.get("/v1/offer").await?;
    offer.capped_fees.iter().for_each(|capped| out.remark(format!("warning: {capped}")));
    let offered = offer.profile.unwrap_or_default();
    if offered.tariff.is_none() {
        out.remark(format!("you have chosen no prices, so you offer no rides; {CHOOSE_PRICES}"));
        return out.json.then(|| out.document(&offered)).transpose().map(|_| Exit::Ok);
    }
    let is_offline = node.get::<StateJson>("/v1/state").await?.state == "offline";
    if is_offline {
        out.remark(OFFLINE);
    } else if offer.seq.is_none() && change == ProfileJson::default() && !wants_rides {
        out.remark("no rider sees this offer at the moment; `hailmesh status` says why");
    }
    if out.json {
        out.document(&offered)?;
    } else {
        let periods = periods(&node).await?;
        out.line(in_force(&offered, &periods))?;
        if current(&periods).is_some() {
            out.line(format!("usual prices: {}", prices_in_words(&offered.tariff.unwrap_or_default())))?;
        }
        periods.items.iter().try_for_each(|period| out.line(period_in_words(period)))?;
        // Right after a ride the next offer is not out yet, and riders may still hold the last one.
        if args.tariff.is_some() && !is_offline {
            out.remark(
                "riders that have heard your earlier offer may still book at its prices for up to 3 min",
            );
        }
    }
    Ok(Exit::Ok)
}

async fn change_offer(
    node: &Client,
    change: &ProfileJson,
    online: bool,
    is_sure: bool,
) -> Result<(), Failure> {
    let put = async |is_sure: bool| {
        let path = format!("/v1/offer?online={online}{}", if is_sure { "&sure=true" } else { "" });
        node.coded_answer::<ProfileJson>(node.request(Method::PUT, &path).json(change)).await
    };
    let answer = match put(is_sure).await {
        // The node cannot see that these prices had decimals. Low whole numbers were refused when they were read.
        Err(refused) if refused.code == "low_prices" => put(true).await,
        answer => answer,
    };
    answer.map(drop).map_err(|CodedFailure { failure, code }| {
        if config::PriceDoubt::CODES.iter().any(|(doubt, _)| *doubt == code) {
            failure.hint("nothing has changed: correct the prices, or add ,sure to --tariff")
        } else {
            failure
        }
    })
}

pub(super) async fn periods(node: &Client) -> Result<TariffPeriodsJson, Failure> {
    node.get("/v1/offer/periods").await
}

pub(super) fn current(periods: &TariffPeriodsJson) -> Option<&TariffPeriodJson> {
    periods.items.iter().find(|period| period.current)
}

/// The driver's terms on one line, with the prices that it asks now.
pub(super) fn in_force(offered: &ProfileJson, periods: &TariffPeriodsJson) -> String {
    let prices = match current(periods) {
        Some(period) => format!("{} ({})", prices_of(period), output::theirs(&period.name)),
        None => prices_in_words(&offered.tariff.clone().unwrap_or_default()),
    };
    let taximeter = if periods.taximeter { ", as an estimate for the taximeter" } else { "" };
    format!(
        "{}, {} seats, {prices}{taximeter}; {}",
        offered.class.as_deref().unwrap_or_default(),
        offered.seats.unwrap_or_default(),
        if offered.accept.as_deref() == Some("ask") { "you are asked each time" } else { "auto-accept" },
    )
}

fn prices_in_words(tariff: &TariffChangeJson) -> String {
    let currency = tariff.currency.clone().unwrap_or_default();
    let [base, per_km, per_min, minimum, wait_per_min] =
        [tariff.base, tariff.per_km, tariff.per_min, tariff.minimum, tariff.wait_per_min].map(|minor| {
            output::money(&Money { amount: minor.unwrap_or_default().into(), currency: currency.clone() })
        });
    let surge = tariff.surge.filter(|surge| *surge != 1_000);
    let surge = surge.map_or_default(|surge| format!(", times {}", f64::from(surge) / 1_000.0));
    let waiting =
        if wait_per_min == per_min { String::new() } else { format!(", waiting {wait_per_min} per min") };
    format!("{base} + {per_km} per km + {per_min} per min{surge}, at least {minimum}{waiting}")
}

fn prices_of(period: &TariffPeriodJson) -> String {
    prices_in_words(&hailmesh_api::whole_tariff(period.tariff.clone()))
}

fn period_in_words(period: &TariffPeriodJson) -> String {
    let TariffPeriodJson { name, days, dates, from, to, current, .. } = period;
    let days: String = days.iter().chain(dates).map(|day| format!("{day} ")).collect();
    let now = if *current { ", now" } else { "" };
    format!("{} ({days}{from} to {to}{now}): {}", output::theirs(name), prices_of(period))
}

/// The fields that `--tariff` names, and whether it confirms them. Prices without a currency are in that of the node.
async fn tariff(node: &Client, text: &str) -> Result<(TariffChangeJson, bool), Failure> {
    let bad = |error: &dyn std::fmt::Display| Failure::usage(format!("--tariff: {error}"));
    let mut named = config::tariff_overrides(text).map_err(|error| bad(&error))?;
    let is_sure = named.remove("sure").is_some_and(|sure| sure.as_str() == Some("true"));
    let mut currency = named.get("currency").and_then(|value| value.as_str()).map(str::to_owned);
    if currency.is_none()
        && let Ok(offer) = node.get::<OwnOfferJson>("/v1/offer").await
    {
        currency = offer.profile.and_then(|offered| offered.tariff?.currency);
    }
    let mut currency: Option<Currency> =
        currency.map(|code| code.parse()).transpose().map_err(|error: MoneyError| bad(&error))?;
    if named.remove("example").is_some_and(|example| example.as_str() == Some("true")) {
        let config::TariffSettings { base, per_km, per_min, minimum, currency, .. } =
            config::TariffSettings::usual(*currency.get_or_insert(Currency::USD));
        for (name, value) in
            config::REQUIRED_PRICES.into_iter().zip([base, per_km, per_min, minimum, currency])
        {
            named.entry(name.to_owned()).or_insert_with(|| figment::value::Value::from(value));
        }
    }
    if currency.is_none() {
        return Err(Failure::usage("you have chosen no prices yet, so name them all").hint(CHOOSE_PRICES));
    }
    let mut fields = Map::new();
    for (name, value) in named {
        let value = value.into_string().unwrap_or_default();
        let value = if name == "currency" {
            Value::from(value)
        } else if name.ends_with("_ms") || name == "surge" {
            let number = value.parse::<u32>();
            Value::from(number.map_err(|_| bad(&format!("{name}={value}: expected a whole number")))?)
        } else {
            Value::from(config::price(&name, &value, currency).map_err(|error| bad(&error))?)
        };
        fields.insert(name, value);
    }
    Ok((serde_json::from_value(Value::Object(fields)).map_err(|error| bad(&error))?, is_sure))
}
