//! What a rider writes into a REQUEST (P4.5), and the one way of its questions to a car.

use hailmesh_types::{Cell, Duration, PublicKey, Resolution};
use hailmesh_wire::{Extensions, Frame, FrameContent, Request, Verified};

use crate::book::BookedDriver;
use crate::context::Context;
use crate::estimator::Estimator;
use crate::matching::{TimeExtension, tells_drive, with_headroom};
use crate::order::RideOrder;
use crate::peers::{About, Peers, Responder};
use crate::shared::Shared;

/// Distance assumed for a ride without a destination, metres: an hour in a city. It only caps the fare.
const OPEN_RIDE_M: u32 = 20_000;
/// Time assumed for a ride without a destination.
const OPEN_RIDE_TIME: Duration = Duration::from_hours(1);

/// The rider's own estimate of the ride, metres and time (P4.5).
pub(super) fn estimate_trip(context: &Context, estimator: &Estimator, order: &RideOrder) -> (u32, Duration) {
    match (&order.desk, order.points()) {
        (Some(desk), _) => desk.estimate,
        (None, Some(points)) => {
            estimator.estimate_route(&points, order.class, order.priced_at.unwrap_or(context.now()))
        }
        (None, None) => (OPEN_RIDE_M, OPEN_RIDE_TIME),
    }
}

/// The first REQUEST of a ride key to a driver, with a pickup limit if there is one. None while its proof of work or
/// its route is missing.
pub(super) fn draft_request(
    shared: &mut Shared,
    key: &PublicKey,
    order: &RideOrder,
    driver: &BookedDriver,
    limit: Option<Duration>,
) -> Option<Request> {
    let nonce = shared.context.random();
    if shared.signing.halted().is_some()
        || order.desk.is_none() && !shared.signing.has_worked_for_request(key, &mut shared.context)
    {
        return None;
    }
    let (now, offer, ride_request) = (shared.context.now(), driver.offer.body(), &order);
    let terms = offer.live.as_ref()?;
    let (dist, ride_time) =
        shared.estimator.unless_guessed(|| estimate_trip(&shared.context, &shared.estimator, order))?;
    let fare = terms.tariff.fare(dist, ride_time, Duration::ZERO).ok()?;
    let step = offer.ext.cash_step();
    // What this node will auto-accept in the end, waiting included (P9.4).
    let max_fare =
        ride_request.max_fare.map_or_else(|| step.round(with_headroom(fare.total)), |most| most.amount);
    let timers = &shared.context.config().timers;
    // The consent goes in before all hints, of which the last is left out if the extensions are full.
    let ext = Extensions::of_cash_step(step)
        .with_stop_count(order.via.len())
        .with_taximeter_consent(order.taximeter_consent(offer));
    let mut ext = TimeExtension::PickupLimit.append(ext, limit);
    if tells_drive(offer) || limit == Some(Duration::ZERO) {
        ext = shared
            .estimator
            .fine_pickup(ride_request.class, offer.cell, *ride_request.from.expose(), &shared.context)
            .append(ext);
    }
    if let Some(desk) = &order.desk {
        ext = TimeExtension::PickupDelay.append(ext, Some(Duration::between(now, desk.pickup_at)));
        ext = TimeExtension::PromiseOverdue
            .append(ext, desk.member.map(|_| Duration::between(desk.pickup_at, now)));
        let is_overdue =
            desk.member.is_none() && desk.pickup_at < now && shared.coop.has_periods(ride_request.class);
        ext = TimeExtension::PickupOverdue
            .append(ext, is_overdue.then(|| Duration::between(desk.pickup_at, now)));
    }
    Some(Request {
        to: *driver.key(),
        issued: now,
        offer_id: driver.offer.id(),
        driver_slot: offer.slot,
        rider_slot: 0,
        attempt: 1,
        nonce,
        pickup_cell: Cell::at(*ride_request.from.expose(), Resolution::PICKUP),
        drop_cell: ride_request.to.as_ref().map(|to| Cell::at(*to.expose(), Resolution::TOPIC)),
        dist,
        ride_time,
        party: ride_request.party,
        class: ride_request.class,
        features: ride_request.features,
        max_fare,
        ttl: if driver.decides() { timers.ask_human } else { timers.ask_human.max(timers.ask_auto) },
        counter_id: None,
        invite_id: None,
        cert_id: None,
        certs: Vec::new(),
        pow: shared.signing.work_for_request(key, &shared.context),
        ext,
    })
}

/// Sends a car a question, if the window has room for it (P12.4): a REQUEST, or else an empty frame that opens a
/// connection. The answer to a COUNTER belongs to a handshake, and never waits.
pub(super) fn send_question(
    context: &mut Context,
    peers: &mut Peers,
    car: &BookedDriver,
    request: Option<&Verified<Request>>,
) -> Option<()> {
    let is_handshake = request.is_some_and(|request| request.body().counter_id.is_some());
    if !is_handshake && peers.link().room(context.now()) == 0 {
        return None;
    }
    let (frame, about) = match request {
        Some(request) => (Frame::statement(request.bytes()), About::Request(request.id())),
        None => (Frame::new(FrameContent::None), About::Keepalive),
    };
    let addrs = car.offer.body().addrs.clone();
    peers.send(&mut Responder::none(), car.key().to_peer_key(), addrs, frame, about, context);
    Some(())
}
