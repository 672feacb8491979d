//! Converts bookings and promises.

use hailmesh_account::{DeskClient, OwnBooking, feature_names};
use hailmesh_coop::booking::{
    BookedCar, BookingState, OpenBooking, OwnPromise, Place, PromiseState, RidersAnswer,
};
use hailmesh_types::Features;
use serde::Serialize;

use super::account::known_balance_json;
use super::to_json::time;
use crate::schemas::{
    BookingJson, Money, OpenBookingJson, PassengerTextJson, PromiseJson, VehicleJson, WaypointJson,
};

fn place_json(place: &Place) -> WaypointJson {
    WaypointJson { lat: place.lat, lon: place.lon, sure: false, label: place.label.clone() }
}

/// A state has the same name here as at the desk.
fn name(state: impl Serialize) -> String {
    serde_json::to_value(state).ok().and_then(|name| Some(name.as_str()?.to_owned())).unwrap_or_default()
}

pub(crate) fn booking_json(desk: &DeskClient, own: &OwnBooking) -> BookingJson {
    let (order, answer) = (&own.question.order, own.answer.as_ref().filter(|_| own.refusal.is_none()));
    let (status, ride) = (answer.map(|it| &it.status), answer.map_or_default(|it| it.ride.clone()));
    let (quote, waiting) =
        (status.map(|it| &it.quote), status.filter(|it| it.state < BookingState::InProgress));
    let sum = |amount: Option<u64>| Some(Money { amount: amount?, currency: quote?.currency.to_string() });
    let settlement = status.and_then(|it| it.settlement);
    let car = status.and_then(|it| it.car.clone());
    let vehicle = car.map(|BookedCar { plate, model, colour }| VehicleJson { plate, model, colour });
    let passenger_text = waiting.filter(|_| !own.is_cancelling()).map(|status| {
        let fields = PassengerTextJson {
            text: String::new(),
            vehicle: vehicle.clone(),
            fare: sum(status.fare),
            taximeter: status.quote.is_by_taximeter,
            boarding_code: status.boarding_code.clone(),
            boarding_secret: ride.boarding_secret.clone(),
            live_link: ride.live_link.clone(),
        };
        fields.with_text(status.state >= BookingState::Firm, false)
    });
    let copy = ride.id.and_then(|id| desk.ride(id, |copy| (id.to_string(), copy.revision)));
    let (ride_id, ride_revision) = copy.unzip();
    BookingJson {
        booking_id: own.id().0.to_string(),
        state: match status {
            Some(status) => name(status.state),
            None if own.is_over() => "refused".to_owned(),
            None => "unsent".to_owned(),
        },
        over: own.is_over(),
        cancelling: own.is_cancelling(),
        pickup_at: time(own.pickup_at()),
        from: place_json(&order.from),
        via: order.via.iter().map(place_json).collect(),
        to: place_json(&order.to),
        class: order.class.to_string(),
        seats: order.seats,
        name: order.name.clone(),
        phone: order.phone.clone(),
        for_passenger: own.is_for_passenger,
        note: order.note.clone(),
        period: quote.and_then(|it| it.period.as_deref()).map(hailmesh_types::visible),
        usual_fare: sum(quote.map(|it| it.usual_fare)),
        max_fare: sum(quote.map(|it| it.max_fare)),
        fare: sum(status.and_then(|it| it.fare)),
        fare_basis: settlement.map(|it| name(it.basis)),
        claimed: sum(settlement.and_then(|it| Some(it.asked?.total))),
        balance: settlement.and_then(|it| known_balance_json(it.balance)),
        asked_by_coop: sum(settlement
            .filter(|it| it.riders_answer == Some(RidersAnswer::Awaited))
            .and_then(|it| Some(it.by_clerk?.total))),
        proposed: sum(settlement.and_then(|it| Some(it.proposed?.total))),
        taximeter: quote.is_some_and(|it| it.is_by_taximeter),
        dist_m: quote.map(|it| it.figures.dist_m),
        ride_time_ms: quote.map(|it| it.figures.ride_time_ms),
        boarding_code: waiting.map(|it| it.boarding_code.clone()),
        boarding_secret: waiting.and(ride.boarding_secret),
        vehicle,
        driver_name: ride.driver_name,
        driver_phone: ride.driver_phone,
        eta_ms: own.live.eta_ms,
        car_at: own.live.car_at.as_ref().map(|place| place_json(place).point()),
        cancel_fee: waiting.and(sum(ride.cancel_fee)),
        live_link: ride.live_link,
        has_receipt: ride.receipt.is_some(),
        pushes: answer.is_some_and(|it| it.pushes),
        news: answer.map_or_default(|_| own.news()),
        refusal: own.refusal.clone(),
        desk_silent_since: own.live.silent_since.map(time),
        passenger_text,
        ride_id,
        ride_revision,
    }
}

pub(crate) fn open_booking_json(booking: &OpenBooking, fare: u64) -> OpenBookingJson {
    OpenBookingJson {
        booking_id: booking.id.0.to_string(),
        pickup_at: time(booking.pickup_at),
        from: place_json(&booking.from),
        to: place_json(&booking.to),
        stops: booking.stops,
        class: booking.class.to_string(),
        seats: booking.seats,
        features: feature_names(Features::from_bits(booking.features)),
        dist_m: booking.quote.figures.dist_m,
        ride_time_ms: booking.quote.figures.ride_time_ms,
        fare: Money { amount: fare, currency: booking.quote.currency.to_string() },
        taximeter: booking.quote.is_by_taximeter,
        obstacle: None,
        period: booking.quote.period.as_deref().map(hailmesh_types::visible),
    }
}

pub(crate) fn promise_json(own: &OwnPromise) -> PromiseJson {
    let is_withdrawing = own.promise.withdrawn && own.state == PromiseState::Pending;
    PromiseJson {
        booking: open_booking_json(&own.booking, own.promise.fare),
        state: if is_withdrawing { "withdrawing".to_owned() } else { name(own.state) },
        online_by: time(own.promise.from),
    }
}
