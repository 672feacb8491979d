//! Whether a REQUEST gets an ACCEPT, and on which terms: the checks of P6.20, in their order.

use std::fmt::Display;

use hailmesh_types::{Amount, CashStep, Currency, Duration, PeerKey, PublicKey, Resolution, Role};
use hailmesh_wire::{
    Counter, DriverOffer, DriverTerms, Fault, RejectReason, Request, Verified, fare_limit, pow_ok,
};

use super::Driver;
use crate::context::Context;
use crate::coop::Coop;
use crate::estimator::Estimator;
use crate::handshake::Guard;
use crate::matching::{StraightLine, TravelTime, desk_pickup_at, least_ride_time, may_offer};
use crate::offers::Offers;
use crate::peers::Responder;
use crate::ride::{OffersMut, Rides};
use crate::signing::Signing;
use crate::trust::certificates::Level;

/// The terms of an ACCEPT.
pub(super) struct AcceptTerms {
    pub(super) offer: Verified<DriverOffer>,
    pub(super) counter: Option<Verified<Counter>>,
    pub(super) fare: Amount,
    /// The fare by the tariff of the offer.
    pub(super) by_tariff: Amount,
    pub(super) hold: Duration,
    /// The rider's identity key, if an issuer vouches for it.
    pub(super) identity: Option<PublicKey>,
}

impl AcceptTerms {
    /// Whether the budget of wasted holds applies to the rider (P20.2).
    pub(super) fn is_for_stranger(&self, context: &Context, peer: PeerKey) -> bool {
        self.identity.is_none() && !context.is_customer(Some(peer))
    }

    pub(super) fn currency(&self) -> Currency {
        self.offer.body().live.as_ref().map_or(Currency::USD, |terms| terms.tariff.currency)
    }
}

/// P16.5: the least level of riders that a driver serves; L0 without issuers.
pub(super) fn rider_level(context: &Context) -> Level {
    if context.config().issuers.is_empty() { Level::L0 } else { context.config().rider_level }
}

/// Whether a REQUEST shows the proof of work of its signer (P16.6).
pub(super) fn has_worked(
    context: &Context,
    signing: &Signing,
    request: &Request,
    signer: &PublicKey,
) -> bool {
    let bits = context.config().pow_bits;
    bits == 0
        || request.pow.is_some_and(|pow| pow_ok(signing.network(), signer, 0, request.issued, &pow, bits))
}

/// Why a REQUEST gets no ACCEPT.
pub(super) enum Unmet {
    /// The request's rider pays nearly the fare.
    Counter,
    Refused(RejectReason, Fault),
}

impl Unmet {
    /// Notes the fault for the log, and returns what the handshake's table needs.
    pub(super) fn note_in(self, to: &mut Responder) -> Guard {
        match self {
            Self::Counter => Guard::Counter,
            Self::Refused(reason, fault) => {
                to.note_fault(fault);
                Guard::Refuse(reason)
            }
        }
    }
}

pub(super) const fn refuse<T>(
    reason: RejectReason,
    clause: &'static str,
    field: &'static str,
) -> Result<T, Unmet> {
    Err(Unmet::Refused(reason, Fault::new(clause, field)))
}

impl Driver {
    pub(super) fn accept_terms(
        &mut self,
        shared: &mut OffersMut<'_>,
        request: &Verified<Request>,
    ) -> Result<AcceptTerms, Unmet> {
        let body = request.body();
        if !shared.view().has_room() {
            return refuse(RejectReason::Busy, "P6.20", "the node takes no new ride");
        }
        let (hold, identity) = self.check_rider(shared.context, shared.signing, shared.offers, request)?;
        let handed_fare = self.handed_ride(shared.context.now(), body).map(|ride| ride.fare.amount);
        let promised_fare = shared.coop.promise_of(body).map(|promise| promise.fare).or(handed_fare);
        self.check_pickup(shared.context, shared.estimator, shared.coop, body)?;
        self.check_shift(shared.context, shared.coop, shared.rides)?;
        let (offer, terms) = self.requested_offer(shared.context, shared.signing, body)?;
        check_trip(shared.context, shared.estimator, body, &terms)?;
        let counter = self.answered_counter(request)?;
        let full_fare = fare_by_tariff(shared.coop, body, offer.body(), &terms)?
            .min(promised_fare.unwrap_or(Amount::MAX));
        if offer.body().has_taximeter() {
            check_taximeter_consent(body, full_fare)?;
        } else if counter.is_none() {
            self.check_max_fare(shared.context, request, full_fare)?;
        }
        let step = offer.body().ext.cash_step();
        let limit = fare_limit(&terms.tariff, body, counter.as_ref().map(|counter| counter.body()));
        let limit = limit.map(|limit| limit.min(promised_fare.unwrap_or(Amount::MAX)));
        let mut fares = limit.into_iter().flat_map(|limit| [step.round(limit), limit]);
        match fares.find(|fare| {
            promised_fare.is_some() || shared.coop.allows_fare(body, *fare, shared.context.now())
        }) {
            Some(fare) => Ok(AcceptTerms {
                offer,
                counter,
                fare,
                by_tariff: step.round(full_fare).max(fare),
                hold,
                identity,
            }),
            None => refuse(RejectReason::Tariff, "P27.2", "fare"),
        }
    }

    /// Whether this rider may ask (P16.5, P20). Returns its hold, and its identity if an issuer vouches for it.
    pub(super) fn check_rider(
        &mut self,
        context: &Context,
        signing: &Signing,
        offers: &mut Offers,
        request: &Verified<Request>,
    ) -> Result<(Duration, Option<PublicKey>), Unmet> {
        let now = context.now();
        let body = request.body();
        let standing = offers.admission_mut().verify_certificates(
            now,
            request.signer(),
            Role::Rider,
            body.issued,
            body.cert_id,
            &body.certs,
        );
        let Ok(standing) = standing else { return refuse(RejectReason::Credential, "P16.2", "certs") };
        if offers.admission().is_banned(request.signer(), standing.identity.as_ref(), now) {
            return refuse(RejectReason::Policy, "P18.3", "signer");
        }
        let is_desk = desk_pickup_at(body).is_some();
        let is_vouched = standing.level.is_credentialed()
            || !is_desk && has_worked(context, signing, body, request.signer());
        if standing.level < rider_level(context) || !is_vouched {
            return refuse(RejectReason::Credential, "P16.5", "cert_id or pow");
        }
        // A desk's credential is no sign that other riders can get one (P20.1).
        if !is_desk {
            self.abuse.note_level(now, standing.level);
        }
        let hold = self.abuse.hold_for(context, standing.level, standing.identity)?;
        Ok((hold, standing.identity.filter(|_| standing.level.is_credentialed())))
    }

    /// Whether the car is on offer for this pickup.
    fn check_pickup(
        &self,
        context: &Context,
        estimator: &Estimator,
        coop: &Coop,
        body: &Request,
    ) -> Result<(), Unmet> {
        // The refusals below depend on the car's place, which its driver does not show now.
        if !self.online || self.is_position_lost() || self.is_home(context) {
            return refuse(RejectReason::Busy, "P6.20", "the car is not on offer");
        }
        if self.is_kept(context.now()) && self.handed_ride(context.now(), body).is_none() {
            return refuse(RejectReason::Busy, "P37.3", "the car is kept for another rider");
        }
        let Some(here) = self.cell() else { return Ok(()) };
        if coop.is_reserved_against(
            here,
            context.now() + self.busy_time(context.now()),
            body,
            context,
            estimator,
        ) {
            return refuse(RejectReason::Policy, "P31.5", "ride_time");
        }
        Ok(())
    }

    /// Whether the shift key may sign now.
    fn check_shift(&self, context: &Context, coop: &Coop, rides: &Rides) -> Result<(), Unmet> {
        // P8.9: a signature outside the certificate's time proves nothing later.
        let is_in_time =
            (self.shift.from.max(self.quiet_until(rides))..self.shift.until).contains(&context.now());
        // P27.3: the rider would leave a car that is not that of the credential.
        if !is_in_time || self.shift.has_old_vehicle(coop) {
            return refuse(RejectReason::Busy, "P16.7", "the key may not sign now");
        }
        Ok(())
    }

    /// The offer that a REQUEST names, with its terms, if the driver still honours it.
    fn requested_offer(
        &mut self,
        context: &Context,
        signing: &Signing,
        body: &Request,
    ) -> Result<(Verified<DriverOffer>, DriverTerms), Unmet> {
        let offer = self
            .offer
            .history
            .honoured(&body.offer_id, context.now(), signing.signatures())
            .or_else(|reason| refuse(reason, "P6.20", "offer_id"))?;
        if body.driver_slot > self.chain.lane.slot {
            return refuse(RejectReason::SlotAhead, "P6.20", "driver_slot");
        }
        if !self.is_disclosed_by(offer.body()) {
            return refuse(RejectReason::Busy, "P34.5", "offer_id");
        }
        let Some(terms) = offer.body().live.clone() else {
            return refuse(RejectReason::Unknown, "P6.20", "offer_id");
        };
        Ok((offer, terms))
    }

    /// The COUNTER that a REQUEST answers, if it names one.
    fn answered_counter(&self, request: &Verified<Request>) -> Result<Option<Verified<Counter>>, Unmet> {
        let Some(id) = request.body().counter_id else { return Ok(None) };
        match self.requests.counters.get(&id) {
            Some(counter) if counter.body().to == *request.signer() => Ok(Some(counter.clone())),
            _ => refuse(RejectReason::Unknown, "P5.10", "counter_id"),
        }
    }

    /// Whether the rider pays what is asked. If it pays nearly that, it gets a COUNTER.
    fn check_max_fare(
        &self,
        context: &Context,
        request: &Verified<Request>,
        full_fare: Amount,
    ) -> Result<(), Unmet> {
        let max_fare = request.body().max_fare;
        // The driver sees what a rider offers below the tariff: P9.2 binds to that.
        if full_fare <= max_fare || self.decides() && may_offer(max_fare, full_fare) {
            return Ok(());
        }
        let discount = u64::from(self.profile.as_ref().map_or(0, |profile| profile.discount.min(1_000)));
        let least = full_fare.minor() - full_fare.minor() * discount / 1_000;
        let may_counter =
            self.requests.counters_to(request.signer()) < usize::from(context.config().limits.counters);
        if discount > 0 && max_fare.minor() >= least && may_counter {
            return Err(Unmet::Counter);
        }
        Err(below_fare(full_fare))
    }
}

/// P9.2: the rider's `max_fare` does not cover this fare.
fn below_fare(fare: Amount) -> Unmet {
    let is_low = format!("is below the fare of {} minor units", fare.minor());
    Unmet::Refused(RejectReason::Tariff, Fault::new("P9.2", "max_fare").which(is_low))
}

/// P6.20: a figure of the trip is smaller than any ride between its cells allows.
fn below_least(reason: RejectReason, field: &'static str, least: impl Display) -> Unmet {
    let is_low = format!("is too small for these cells: expected at least {least}");
    Unmet::Refused(reason, Fault::new("P6.20", field).which(is_low))
}

/// P9.15: a rider that does not consent would take the estimate for a price. A taximeter allows no bargaining.
fn check_taximeter_consent(body: &Request, estimate: Amount) -> Result<(), Unmet> {
    if body.taximeter_consent().is_none() {
        return refuse(RejectReason::Tariff, "P9.15", "consent to the taximeter");
    }
    if estimate > body.max_fare {
        return Err(below_fare(estimate));
    }
    Ok(())
}

/// Whether the trip fits the vehicle, and is stated no shorter or quicker than it can be.
fn check_trip(
    context: &Context,
    estimator: &Estimator,
    body: &Request,
    terms: &DriverTerms,
) -> Result<(), Unmet> {
    if body.class != terms.class || !terms.features.contains(body.features) {
        return refuse(RejectReason::Class, "P6.20", "class or features");
    }
    if body.party > terms.seats {
        return refuse(RejectReason::Seats, "P6.20", "party");
    }
    let Some(drop) = body.drop_cell else { return Ok(()) };
    // A coarser cell would hide the length of most rides.
    if drop.resolution() < Resolution::TOPIC {
        let fault = Fault::new("P6.20", "drop_cell").which("is not of resolution 7");
        return Err(Unmet::Refused(RejectReason::Bad, fault));
    }
    let least_m = body.pickup_cell.least_distance_m(drop);
    if f64::from(body.dist) + 1.0 < least_m {
        return Err(below_least(RejectReason::Bad, "dist", format!("{least_m:.0} m")));
    }
    // The centre of a cell may lie across a river, where a router of roads needs long: both must agree.
    let missed_least = |travel: &dyn TravelTime| {
        Some(least_ride_time(travel, body.pickup_cell, drop)).filter(|least| body.ride_time < *least)
    };
    if let Some(straight) = missed_least(&StraightLine { speed_kmh: context.config().speed_kmh })
        && let Some(by_road) = missed_least(estimator.travel())
    {
        let least_ms = straight.min(by_road).as_millis();
        return Err(below_least(RejectReason::Tariff, "ride_time", format!("{least_ms} ms")));
    }
    Ok(())
}

/// The fare by the offer's tariff, rounded as the rider has rounded it.
fn fare_by_tariff(
    coop: &Coop,
    body: &Request,
    offer: &DriverOffer,
    terms: &DriverTerms,
) -> Result<Amount, Unmet> {
    let Ok(full_fare) = terms.tariff.fare(body.dist, body.ride_time, Duration::ZERO) else {
        return refuse(RejectReason::Tariff, "P9.1", "dist or ride_time");
    };
    // P9.9: a rider repeats the step of the offer, or knows of none.
    let step = offer.ext.cash_step();
    let named = body.ext.cash_step();
    if named != step && named != CashStep::ONE {
        return refuse(RejectReason::Tariff, "P9.9", "cash step");
    }
    // The offer is from before the node knew its co-op's step. The rider asks again with the next one.
    if step != coop.cash_step(terms.tariff.currency) {
        return refuse(RejectReason::Busy, "P9.9", "the cash step has changed");
    }
    Ok(named.round(full_fare.total))
}
