//! A car with a passenger offers its next ride from the drop-off (P34).
//!
//! Others learn only that place's cell and minute. So each offer and answer follows from a [`DropOff`], and none from
//! the car's position.

use hailmesh_types::{Cell, Duration, Timestamp};
use hailmesh_wire::{DriverOffer, EndReason, NoteContent, Phrase};

use super::Driver;
use crate::codes::Reason;
use crate::context::Context;
use crate::coop::Coop;
use crate::estimator::Estimator;
use crate::handshake::DriverEvent;
use crate::journal::SlotRef;
use crate::matching::{DROP_OFF_STEP, NEXT_RIDE_LEAD_MAX, Spot, allows_next_ride, free_at};
use crate::peers::Responder;
use crate::ride::ending::EndingTerms;
use crate::ride::{Agreement, MarketMut, OffersMut, Rides, RidesMut, RidesView};
use crate::timers::Timer;

/// How often the drop-off is estimated again without a new position.
const ESTIMATE_INTERVAL: Duration = Duration::from_secs(15);

/// The end of the ride on board, as others may know it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct DropOff {
    pub(super) cell: Cell,
    pub(super) at: Timestamp,
    /// Whether the car takes REQUESTs for the time after it.
    is_offered: bool,
}

impl Driver {
    pub(super) fn slot_on_board(&self) -> Option<SlotRef> {
        Some(self.slot_ref(self.chain.on_board.as_ref()?.slot))
    }

    /// The drop-off that marks this car's offers.
    pub(super) fn offered_drop_off(&self) -> Option<DropOff> {
        self.drop_off.filter(|drop_off| drop_off.is_offered && self.chain.on_board.is_some())
    }

    /// How long it takes until the car can set out for a new rider.
    pub(super) fn busy_time(&self, now: Timestamp) -> Duration {
        self.offered_drop_off().map_or(Duration::ZERO, |drop_off| Duration::between(now, drop_off.at))
    }

    /// P34.5: whether a rider who names this offer knows of the passenger, if the car has one.
    pub(super) fn is_disclosed_by(&self, offer: &DriverOffer) -> bool {
        self.slot_on_board().is_none_or(|ride| free_at(offer).is_some() && offer.slot > ride.slot)
    }

    /// Estimates the drop-off again, and publishes, renews or withdraws the marked offer.
    pub(crate) fn follow_drop_off(&mut self, shared: &mut OffersMut<'_>) {
        let is_needed = shared.context.preferences().next_ride == Some(true)
            || self.drop_off.is_some()
            || self.chain.lane.held().is_some();
        let Some(slot) = self.slot_on_board().filter(|_| is_needed && shared.signing.halted().is_none())
        else {
            return;
        };
        shared.context.set_timer_by(Timer::EnRoute(slot), shared.context.now() + ESTIMATE_INTERVAL);
        let before = self.offered_drop_off();
        self.drop_off = shared
            .rides
            .agreement(&slot)
            .and_then(|agreement| self.estimate_drop_off(shared.view(), agreement));
        match (before, self.offered_drop_off()) {
            (Some(_), None) => {
                self.withdraw(shared);
                self.refuse_pending(&mut shared.rides_mut(), &Reason::NoLongerFree);
            }
            _ if self.is_taken() => {}
            (None, Some(_)) => self.reopen(shared),
            (before, after) if before != after => {
                self.listen(shared.context, shared.peers, shared.offers);
                self.offer_changed(shared.context, shared.signing);
            }
            _ => {}
        }
    }

    fn estimate_drop_off(&self, shared: RidesView<'_>, agreement: &Agreement) -> Option<DropOff> {
        let published = self.drop_off.map(|drop_off| drop_off.at);
        let expected =
            shared.estimator.unless_guessed(|| shared.expected_drop_off(agreement)).unwrap_or(published)?;
        let has_set_out = agreement.has_standing_bill() && shared.rides.ride_after(agreement).is_some();
        // An estimate that wavers around a full minute must not give that away.
        let still_holds = |at: &Timestamp| {
            has_set_out || (*at - DROP_OFF_STEP - DROP_OFF_STEP.half()..=*at).contains(&expected)
        };
        let full_minute = expected.as_millis().next_multiple_of(DROP_OFF_STEP.as_millis().into());
        let at = published.filter(still_holds).or(Timestamp::from_millis(full_minute).ok())?;
        let cell = self.position.as_ref()?.drop_off_cell(agreement.destination()?);
        Some(DropOff {
            cell,
            at,
            is_offered: self.may_offer_after(shared.context, shared.coop, agreement, at),
        })
    }

    /// P34.4: whether the car may offer a next ride after this one, which ends at that time.
    fn may_offer_after(&self, context: &Context, coop: &Coop, agreement: &Agreement, end: Timestamp) -> bool {
        let both_agree = context.preferences().next_ride == Some(true)
            && agreement.confirm.as_ref().is_some_and(|confirm| allows_next_ride(confirm.body()));
        let ends_soon = agreement.next_stop().is_none() && end <= context.now() + NEXT_RIDE_LEAD_MAX;
        // Only a free car can replace its key.
        let keeps_key = self.shift.is_usable(end) && !self.shift.lacks_credential(context, coop);
        both_agree && ends_soon && keeps_key && !context.is_at_home(agreement.destination())
    }

    /// P34.6: the wait of a next rider who must not learn the car's place. It follows from the cell and the minute alone.
    pub(super) fn wait_from_drop_off(
        &self,
        context: &Context,
        estimator: &Estimator,
        rides: &Rides,
        next: &Agreement,
    ) -> Option<Duration> {
        let DropOff { cell, at, .. } = self.drop_off?;
        let drive = estimator.drive_by(
            estimator.class(),
            Spot::Cell(cell),
            Spot::Point(next.pickup()?.point),
            context,
        );
        let sets_out_at = if rides.is_behind_passenger(next, context) { at.max(context.now()) } else { at };
        Some(Duration::between(context.now(), sets_out_at + drive))
    }

    /// P34.2: ends the billed ride on board before the next rider is met.
    /// The passenger can still sign that bill.
    pub(super) fn end_ride_on_board(&mut self, shared: &mut MarketMut<'_>) {
        let Some(agreement) = self.slot_on_board().and_then(|slot| shared.rides.agreement(&slot)) else {
            return;
        };
        let slot = agreement.slot();
        let reason = if agreement.has_standing_bill() { EndReason::NEXT_RIDE } else { EndReason::User };
        let terms = EndingTerms { reason, ..EndingTerms::default() };
        self.apply_with(shared, &mut Responder::none(), slot.key, DriverEvent::EndAlone, None, terms);
        if let Some(until) = shared
            .rides
            .agreement(&slot)
            .and_then(|agreement| shared.view().awaits_signature_until(agreement))
        {
            shared.context.set_timer(Timer::Cosign(slot), until);
        }
    }
}

/// P34.7: tells a next rider once that its car will be late. Unlike EN_ROUTE, a message is pushed and mailed.
pub(super) fn tell_if_late(shared: &mut RidesMut<'_>, slot: SlotRef, wait: Duration) {
    let arrival = shared.context.now() + wait;
    if let Some(agreement) = shared.rides.agreement_mut(&slot)
        && arrival > agreement.accept.body().pickup_by
        && !std::mem::replace(&mut agreement.was_late, true)
    {
        // The rider's node may take no notes.
        let _ = shared.send_note(slot, NoteContent::Phrase(Phrase::RunningLate));
    }
}
