//! Converts stops and changes, and writes the text for a passenger.

use hailmesh_node::market::Waypoint;
use hailmesh_node::market::route::{ChangeView, Itinerary};
use hailmesh_types::{Amount, Timestamp, visible};

use super::to_json::{money, time};
use crate::schemas::{ChangeJson, ItineraryJson, Money, PassengerTextJson, VehicleJson, WaypointJson};

fn waypoint_json(Waypoint { point, label, .. }: &Waypoint) -> WaypointJson {
    WaypointJson { lat: point.0.lat(), lon: point.0.lon(), sure: false, label: label.0.to_string() }
}

/// The route of a ride as the API shows it.
#[must_use]
pub fn itinerary_json(route: &Itinerary, pickup_at: Option<Timestamp>) -> ItineraryJson {
    ItineraryJson {
        stops: route.stops,
        pickup_at: pickup_at.map(time),
        earlier_stops: route.earlier_stops.iter().map(waypoint_json).collect(),
        via: route.via.iter().map(waypoint_json).collect(),
        passed: route.passed,
        at_stop: route.is_at_stop,
        to: route.to.as_ref().map(waypoint_json),
        total: route.total.map(sum_json),
        supported: route.is_supported,
        can_change: route.can_change,
        for_passenger: route.is_for_passenger,
        taximeter: route.is_by_taximeter,
        has_proof: route.proof.is_some(),
        change: route.change.as_ref().map(change_json),
    }
}

fn change_json(change: &ChangeView) -> ChangeJson {
    ChangeJson {
        number: change.number,
        state: change.state.name().to_owned(),
        via: change.via.iter().map(waypoint_json).collect(),
        to: change.to.as_ref().map(waypoint_json),
        total: sum_json(change.total),
        before: sum_json(change.before),
        dist_m: change.dist_m,
        ride_time_ms: change.ride_time.as_millis(),
        own_total: change.own_total.map(sum_json),
        runs_into_promise: change.runs_into_promise,
    }
}

impl PassengerTextJson {
    /// `is_firm`: the car is bound, and not only promised. `is_metered`: the ride has no destination.
    pub(crate) fn with_text(mut self, is_firm: bool, is_metered: bool) -> Self {
        let car = self.vehicle.as_ref().map(|VehicleJson { plate, model, colour }| {
            let parts = [plate, colour, model].map(|part| visible(part));
            parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(", ")
        });
        let car = match (car.filter(|car| !car.is_empty()), is_firm) {
            (Some(car), true) => format!("Your car: {car}."),
            (Some(car), false) => format!("A driver has promised your ride: {car}."),
            (None, true) => "A car is coming for you.".to_owned(),
            (None, false) => "Your ride is noted. It has no driver yet.".to_owned(),
        };
        let fare = match (self.fare.as_ref().and_then(sum), self.taximeter, is_metered) {
            (None, ..) => None,
            (Some(_), true, true) => Some("Fare: by the taximeter.".to_owned()),
            (Some(fare), true, false) => Some(format!("Fare: about {fare}, by the taximeter.")),
            (Some(fare), false, true) => Some(format!("Fare: by the meter, at most {fare}.")),
            (Some(fare), false, false) => Some(format!("Fare: {fare}.")),
        };
        let sentences = [
            Some(car),
            fare,
            Some(format!("Tell the driver the boarding code {}.", visible(&self.boarding_code))),
            self.boarding_secret
                .as_ref()
                .map(|secret| format!("If it does not work, show the driver {}.", visible(secret))),
            self.live_link.as_ref().map(|link| format!("Follow the car: {}", visible(link))),
        ];
        self.text = sentences.into_iter().flatten().collect::<Vec<_>>().join(" ");
        self
    }
}

pub(crate) fn sum_json(sum: hailmesh_types::Money) -> Money {
    money(sum.amount, sum.currency)
}

pub(crate) fn sum(money: &Money) -> Option<hailmesh_types::Money> {
    Some(hailmesh_types::Money {
        amount: Amount::from_minor(money.amount).ok()?,
        currency: money.currency.parse().ok()?,
    })
}
