//! A late car in words, and `hailmesh ride allow-fare`, which takes a dearer one in its place.

use hailmesh_api::schemas::{self, RideSummary};
use hailmesh_types::{Message, Money};
use hailmesh_wire::RideState;
use serde::Deserialize;
use serde_json::json;

use super::ride_action::{details, post};
use super::ride_words::called;
use super::select_ride;
use crate::cli::RideIdArg;
use crate::exit::Failure;
use crate::homes::Homes;
use crate::output::{self, Output};

/// A car that only its fare keeps a search from asking.
#[derive(Deserialize)]
struct DearerCar {
    sum: schemas::Money,
    time_ms: u64,
}

impl DearerCar {
    fn of(waits_for: Option<&Message>) -> Option<Self> {
        let message = waits_for.filter(|message| message.code == "car_too_dear")?;
        serde_json::from_value(json!(message.args)).ok()
    }
}

/// How late a car is. It counts whole minutes, so that `watch` does not print every second.
pub(super) fn delay(delay_ms: Option<u64>) -> Option<String> {
    Some(format!("the car is about {} min late", minutes(delay_ms?)))
}

/// The dearer car that a ride could have, with the command that takes it.
pub(super) fn dearer_car(ride: &RideSummary, waits_for: Option<&Message>) -> Option<String> {
    let DearerCar { sum, time_ms } = DearerCar::of(waits_for)?;
    let (fare, away) = (output::money(&sum), minutes(time_ms));
    let command = format!("`hailmesh ride allow-fare {} {}`", called(ride), fare.replace(' ', ""));
    let which = if ride.state() == Some(RideState::Requested) { "a" } else { "another" };
    Some(format!("{which} car is {away} min away for {fare}; {command} takes it"))
}

fn minutes(ms: u64) -> u64 {
    (ms.saturating_add(30_000) / 60_000).max(1)
}

pub(super) async fn allow_fare(
    homes: &Homes,
    ride: &RideIdArg,
    fare: &str,
    out: Output,
) -> Result<(), Failure> {
    let found = select_ride::find(homes, ride.ride.as_deref(), "allow-fare").await?;
    let named_car = async || {
        details(&found.node, &found.ride.ride_id).await.map(|it| DearerCar::of(it.waits_for.as_ref()))
    };
    let known = named_car().await?.map(|car| car.sum).or_else(|| found.ride.fare.clone());
    let currency = known.and_then(|sum| sum.currency.parse().ok());
    let fare = Money::read(fare, currency).map_err(|error| Failure::usage(error.to_string()))?;
    if let Some(own) = currency.filter(|own| *own != fare.currency) {
        return Err(Failure::usage(format!("{fare}: the ride is in {own}")));
    }
    let amount = fare.amount.minor();
    let after =
        post(&found, "allow-fare", &json!({ "amount": amount, "currency": fare.currency.as_str() })).await?;
    let left_out = named_car().await?.filter(|car| car.sum.amount > amount);
    if out.json {
        return out.document(&after);
    }
    let name = called(&after.summary);
    if amount == 0 {
        return out.line(format!("ride {name}: your consent to a dearer car is taken back"));
    }
    out.line(format!("ride {name}: your node may take another car for up to {fare}"))?;
    out.remark(match left_out {
        Some(car) => format!("the car that is free asks more: {}", output::money(&car.sum)),
        None => format!(
            "next: `hailmesh ride show {name}` says which car comes; until another has agreed, \
             `hailmesh ride allow-fare {name} 0` takes this back"
        ),
    });
    Ok(())
}
