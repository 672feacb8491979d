//! The two cars of a handover (P37).

use hailmesh_types::{Money, PeerKey, Timestamp};
use hailmesh_wire::{Confirm, Handover, HandoverCause, NoteContent, Request, Verified, tariff_of};

use super::Driver;
use crate::action::Response;
use crate::codes::{Reason, Refusal};
use crate::handover::{BREAKDOWN_TIME, HANDOVER_TIME, HandedRide, HandoverCommand};
use crate::handshake::DriverEvent;
use crate::journal::RideId;
use crate::matching::desk_pickup_at;
use crate::peers::Responder;
use crate::ride::boarding::Boarding;
use crate::ride::ending::EndingTerms;
use crate::ride::{Agreement, MarketMut, Rides};

/// The rider for whom the new car is kept.
pub(super) struct Expected {
    ride: HandedRide,
    until: Timestamp,
    /// Whether the old agreement has ended.
    is_released: bool,
    /// A CONFIRM that has come before that.
    confirm: Option<(Option<PeerKey>, Verified<Confirm>)>,
}

impl Rides {
    /// What another car has to know of this ride, or why none can take it.
    pub(crate) fn ride_to_hand_over(
        &self,
        ride: RideId,
        cause: HandoverCause,
    ) -> Result<HandedRide, &'static str> {
        let agreement =
            self.agreement_of(ride).filter(|it| it.is_firm()).ok_or("it is not agreed, or has ended")?;
        if agreement.boarding() != Boarding::No {
            return Err("its passenger has boarded");
        }
        if desk_pickup_at(agreement.request.body()).is_some() {
            return Err("it is a co-op's booking: cancel it, and the desk finds another car");
        }
        Ok(HandedRide {
            cause,
            agreement: agreement.bound.agreement,
            request: agreement.request.body().clone(),
            fare: Money { amount: agreement.bound.fare, currency: agreement.bound.currency },
            tariff: *tariff_of(agreement.offer.body()).ok_or("it has no tariff")?,
            is_by_taximeter: agreement.is_by_taximeter(),
        })
    }
}

impl Driver {
    /// How the old car names this one, or why this one cannot take the ride.
    pub(crate) fn check_takeover(&self, now: Timestamp, ride: &HandedRide) -> Result<Handover, &'static str> {
        if !self.is_free() || self.is_kept(now) {
            return Err("it is busy");
        }
        let offer = self.offer.live_offer().ok_or("it is not on offer")?.body();
        let (terms, request) = (offer.live.as_ref().ok_or("it is not on offer")?, &ride.request);
        if terms.class != request.class
            || terms.seats < request.party
            || !terms.features.contains(request.features)
        {
            return Err("it has another class, or lacks seats or features");
        }
        if offer.has_taximeter() != ride.is_by_taximeter || terms.tariff.currency != ride.fare.currency {
            return Err("it has another kind of fare, or another currency");
        }
        // The agreed sum caps only a fixed fare.
        let is_fixed = request.drop_cell.is_some() && !ride.is_by_taximeter;
        let is_dearer = terms
            .tariff
            .period_prices()
            .into_iter()
            .zip(ride.tariff.period_prices())
            .any(|(new, old)| new > old);
        if !terms.tariff.has_known_fees(&ride.tariff) || !is_fixed && is_dearer {
            return Err("its fees, or its prices for a metered ride, are higher");
        }
        Ok(Handover { cause: ride.cause, car: self.shift.key, cell: offer.cell })
    }

    pub(super) fn on_handover_command(
        &mut self,
        shared: &mut MarketMut<'_>,
        command: HandoverCommand,
    ) -> Result<Response, Refusal> {
        let now = shared.context.now();
        match (command, &mut self.requests.expected) {
            (HandoverCommand::Expect(ride), expected) => {
                let time =
                    if ride.cause == HandoverCause::Breakdown { BREAKDOWN_TIME } else { HANDOVER_TIME };
                *expected = Some(Box::new(Expected {
                    ride: *ride,
                    until: now + time,
                    is_released: false,
                    confirm: None,
                }));
                self.refuse_pending(&mut shared.rides_mut(), &Reason::NoLongerFree);
            }
            (HandoverCommand::Give(ride, handover), _) => self.give(shared, ride, handover)?,
            (HandoverCommand::Release(old), Some(expected)) if old == expected.ride.agreement => {
                expected.is_released = true;
                if let Some((Some(peer), confirm)) = expected.confirm.take() {
                    let mut to = Responder::toward(peer, *confirm.signer());
                    self.on_confirm(&mut shared.offers_mut(), &mut to, &confirm);
                }
            }
            (HandoverCommand::Abandon(old), Some(expected)) if old == expected.ride.agreement => {
                expected.until = now
            }
            // The car may expect another rider by now.
            (HandoverCommand::Release(_) | HandoverCommand::Abandon(_), _) => {}
        }
        Ok(Response::Done)
    }

    fn give(&mut self, shared: &mut MarketMut<'_>, ride: RideId, handover: Handover) -> Result<(), Refusal> {
        let slot = shared.rides.slot_to_cancel(ride, shared.context)?.ok_or(Refusal::UnknownRide { ride })?;
        if handover.cause == HandoverCause::Nearer {
            return shared.rides_mut().send_note(slot, NoteContent::Handover(handover));
        }
        shared
            .rides
            .agreement(&slot)
            .into_iter()
            .for_each(|it| self.requests.decline_for_good(it.counterparty()));
        let terms = EndingTerms { handover: Some(handover), ..EndingTerms::default() };
        self.apply_with(shared, &mut Responder::none(), slot.key, DriverEvent::Cancel, None, terms);
        Ok(())
    }

    /// Whether the car is kept for the rider of another car.
    pub(super) fn is_kept(&self, now: Timestamp) -> bool {
        self.requests.expected.as_ref().is_some_and(|expected| now < expected.until)
    }

    /// The ride that this REQUEST continues. A rider that has started again has another key, but the same trip.
    pub(super) fn handed_ride(&self, now: Timestamp, request: &Request) -> Option<&HandedRide> {
        let ride = &self.requests.expected.as_ref().filter(|_| self.is_kept(now))?.ride;
        let trip = |request: &Request| (request.pickup_cell, request.drop_cell, request.party);
        (trip(request) == trip(&ride.request)).then_some(ride)
    }

    /// P37.4: keeps a CONFIRM back while the old car is firm. Returns whether it has done so.
    pub(super) fn defers_confirm(
        &mut self,
        to: &mut Responder,
        held: &Agreement,
        confirm: &Verified<Confirm>,
    ) -> bool {
        let replaced = held.accept.body().ext.replaced().filter(|_| self.is_held() && held.ended.is_none());
        let Some((_, old)) = replaced else { return false };
        match self.requests.expected.as_mut().filter(|expected| expected.ride.agreement == old) {
            Some(expected) if expected.is_released => return false,
            Some(expected) => expected.confirm = Some((to.peer, confirm.clone())),
            // After a restart the car cannot know, so its hold runs out.
            None => {}
        }
        to.nothing();
        true
    }
}
