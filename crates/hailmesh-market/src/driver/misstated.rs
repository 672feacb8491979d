//! Checks the exact places that a rider reveals against the cells and the distance in its REQUEST (P9.8).
//!
//! A fixed fare rests on the rider's own figures. No road is shorter than the great circle, so a smaller `dist`
//! is a lie by every map, and so is a place outside its cell. Only that ends a ride or changes a bill. Where two
//! maps merely differ, the driver is told.

use hailmesh_types::{Amount, Cell, Duration, GeoPoint, Money};
use hailmesh_wire::{EndReason, FareKind, Fault, tariff_of};

use super::Driver;
use crate::codes::Notice;
use crate::command::{Completion, TaximeterReading};
use crate::estimator::{Estimator, is_understated};
use crate::handshake::DriverEvent;
use crate::journal::SlotRef;
use crate::peers::Responder;
use crate::ride::ending::EndingTerms;
use crate::ride::{Agreement, MarketMut, Rides};
use crate::whereabouts::Whereabouts;

/// How far a pickup and a destination may lie outside their cells, metres.
const PICKUP_OUTSIDE_M: f64 = 100.0;
const DROP_OUTSIDE_M: f64 = 1_000.0;
/// How far a car may stand from a destination that it was never shown, metres.
const PARKED_M: u32 = 500;
/// How long after boarding the car counts as at the pickup. Ending later would give a rider who holds back its
/// destination a free ride.
const END_AFTER_BOARDING_MAX: Duration = Duration::from_secs(30);
/// The driver is told of a fare below this many quarters of its own estimate.
const LOW_FARE_QUARTERS: u64 = 3;

impl Driver {
    /// Checks newly opened places. Returns whether that has ended a ride.
    pub(crate) fn end_if_misstated(&mut self, shared: &mut MarketMut<'_>) -> bool {
        let slots = [self.slot_on_board(), Some(self.slot_ref(self.chain.lane.slot))];
        slots.into_iter().flatten().any(|slot| self.end_slot_if_misstated(shared, slot))
    }

    fn end_slot_if_misstated(&mut self, shared: &mut MarketMut<'_>, slot: SlotRef) -> bool {
        let Some(agreement) = shared.rides.agreement_mut(&slot).filter(|agreement| agreement.is_firm())
        else {
            return false;
        };
        // A change has figures of its own, and they were checked.
        if !std::mem::take(&mut agreement.has_new_place) || agreement.change_id().is_some() {
            return false;
        }
        let agreement = agreement.clone();
        let fault = misstatement(&agreement);
        let is_misstated = fault.is_some();
        if let Some(fault) = fault {
            shared.context.note_refusal("opening", fault);
        }
        if !is_misstated
            || agreement.boarded_at.is_some_and(|at| shared.context.now() > at + END_AFTER_BOARDING_MAX)
        {
            match shared
                .estimator
                .unless_guessed(|| warning(shared.estimator, shared.rides, &agreement, is_misstated))
            {
                Some(Some(notice)) => shared.context.tell(notice),
                Some(None) => {}
                None => shared
                    .rides
                    .agreement_mut(&slot)
                    .into_iter()
                    .for_each(|agreement| agreement.has_new_place = true),
            }
            return false;
        }
        shared.context.tell(Notice::MisstatedEnded { ride: shared.rides.name_of(agreement.bound.ride) });
        let mut event = DriverEvent::Cancel;
        if agreement.is_in_progress() {
            // After boarding only a bill leads to an end (P6.18). This bill's total is zero.
            let all = agreement.fare_so_far(shared.context.now(), None);
            let free = Completion { dist_m: Some(0), discount: Some(all), ..Completion::default() };
            // Billing fails if the driver has sent all its bills; then a bill exists already.
            let reading = agreement.is_by_taximeter().then_some(TaximeterReading::new(all).confirmed());
            let _ = self.complete(shared, agreement.bound.ride, reading, free);
            event = DriverEvent::EndAlone;
        }
        let terms = EndingTerms { reason: EndReason::PlaceMismatch, ..EndingTerms::default() };
        self.apply_with(shared, &mut Responder::none(), slot.key, event, None, terms);
        true
    }
}

/// The field of the REQUEST that the opened places contradict.
fn misstatement(agreement: &Agreement) -> Option<Fault> {
    let request = agreement.request.body();
    let is_outside = |cell: Cell, place: GeoPoint, by_m: f64| cell.bounds(place).lower_m > by_m;
    let outside =
        |field| Fault::new("P9.8", field).which("does not hold the opened place, read in 1e-7 degrees");
    if is_outside(request.pickup_cell, agreement.pickup()?.point, PICKUP_OUTSIDE_M) {
        return Some(outside("pickup_cell"));
    }
    let drop_cell = request.drop_cell?;
    if agreement.destination().is_some_and(|drop| is_outside(drop_cell, drop, DROP_OUTSIDE_M)) {
        return Some(outside("drop_cell"));
    }
    is_understated(request.dist, &points(agreement, agreement.destination())).then(|| {
        Fault::new("P9.8", "dist").which("is shorter than the straight line between the opened places")
    })
}

/// The pickup, the stops that are known, and this end.
fn points(agreement: &Agreement, to: Option<GeoPoint>) -> Vec<GeoPoint> {
    let stops = agreement.stops().iter().map(|stop| stop.point.0);
    agreement.pickup().map(|pickup| pickup.point).into_iter().chain(stops).chain(to).collect()
}

/// The fare of the ride to a place by this node's estimate and by the rider's figures, and this node's metres.
/// None under a taximeter, whose sum does not rest on those figures.
fn fares(estimator: &Estimator, agreement: &Agreement, to: GeoPoint) -> Option<(Amount, Amount, u32)> {
    let tariff = tariff_of(agreement.offer.body()).filter(|_| !agreement.is_by_taximeter())?;
    let request = agreement.request.body();
    let (dist_m, time) =
        estimator.estimate_route(&points(agreement, Some(to)), request.class, request.issued);
    let step = request.ext.cash_step();
    let fare =
        |dist_m, time| tariff.fare(dist_m, time, Duration::ZERO).ok().map(|fare| step.round(fare.total));
    Some((fare(dist_m, time)?, fare(request.dist, request.ride_time)?, dist_m))
}

fn warning(
    estimator: &Estimator,
    rides: &Rides,
    agreement: &Agreement,
    is_misstated: bool,
) -> Option<Notice> {
    let (own, stated, dist_m) = fares(estimator, agreement, agreement.destination()?)?;
    let sum = Money { amount: own.saturating_sub(stated), currency: agreement.bound.currency };
    let (ride, stated_m) = (rides.name_of(agreement.bound.ride), agreement.request.body().dist);
    if is_misstated && own > stated {
        Some(Notice::MisstatedBilled { ride, dist_m, stated_m, sum })
    } else {
        let is_low = stated.minor() * 4 < own.minor() * LOW_FARE_QUARTERS;
        is_low.then_some(Notice::Underpriced { ride, dist_m, stated_m, sum })
    }
}

/// What a fixed fare lacks, if the ride was misstated. Without an opened destination, the car's place counts.
pub(super) fn shortfall(
    estimator: &Estimator,
    whereabouts: &Whereabouts,
    agreement: &Agreement,
) -> Option<Amount> {
    if agreement.accept.body().fare_kind != FareKind::Fixed || agreement.change_id().is_some() {
        return None;
    }
    let to = match agreement.destination() {
        Some(drop) => misstatement(agreement).map(|_| drop),
        None => {
            let here = whereabouts.here().filter(|here| agreement.boarded_at.is_some_and(|at| here.at > at));
            here.map(|here| *here.point.expose()).filter(|to| {
                is_understated(agreement.request.body().dist + PARKED_M, &points(agreement, Some(*to)))
            })
        }
    };
    fares(estimator, agreement, to?).map(|(own, stated, _)| own.saturating_sub(stated))
}
