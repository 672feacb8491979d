//! What the rider alone says of the boarding (P35.7). Unlike a code, the rider can take that back.

use hailmesh_types::{Role, Timestamp};
use hailmesh_wire::{Kind, NoteContent, Outcome, PassengerState, Release, RideState};

use super::agreement::{Agreement, decoded};
use super::boarding::Boarding;
use super::{Rides, RidesView};
use crate::context::Context;
use crate::journal::SlotRef;

impl Agreement {
    /// Whether the rider says that the passenger has boarded, and the driver has not ended the ride as one without a
    /// passenger. Without a word of its own, the rider says so by ending the ride as completed.
    pub(crate) fn is_confirmed(&self) -> bool {
        let ended_as_completed = || {
            let release =
                self.last_statement(Kind::Release, self.role() == Role::Rider).and_then(decoded::<Release>);
            release.is_some_and(|release| release.body().outcome == Outcome::CompletedUnilateral)
        };
        // A rider who is on board cannot cancel, so it has taken a yes back that is older than its cancellation.
        let stands = |said_at| self.cancellation().is_none_or(|release| release.body().issued <= said_at);
        let says_so = self
            .riders_word
            .map_or_else(ended_as_completed, |(said, at)| said != PassengerState::NotAboard && stands(at));
        says_so && !self.has_ended_without_passenger()
    }

    /// Whether the driver has cancelled, or has claimed a no-show.
    pub(super) fn has_ended_without_passenger(&self) -> bool {
        self.void().is_some_and(|void| {
            matches!(void.body().outcome, Outcome::DriverCancelled | Outcome::NoShowClaimed)
                && !void.body().ends_unconfirmed_ride()
        })
    }

    /// Whether the rider's last word is that the passenger never was in this car.
    pub(crate) fn is_word_taken_back(&self) -> bool {
        self.riders_word.is_some_and(|(said, _)| said == PassengerState::NotAboard)
    }

    /// Whether the boarding counts only because of a signed fare, and the rider has denied it since.
    pub(crate) fn is_denied_after_signing(&self) -> bool {
        self.is_word_taken_back()
            && self.boarding() == Boarding::Proven
            && !self.is_code_shown()
            && self.corrected_ending().is_none()
    }

    /// When the rider has confirmed the boarding, by its clock.
    pub(crate) fn confirmed_at(&self) -> Option<Timestamp> {
        self.riders_word.filter(|(said, _)| *said == PassengerState::Aboard).map(|(_, at)| at)
    }

    /// When the rider has last said that the passenger is, or was, in this car, if that stands.
    pub(crate) fn said_aboard_at(&self) -> Option<Timestamp> {
        self.riders_word.filter(|_| self.is_confirmed()).map(|(_, at)| at)
    }

    /// P8.23: for T_unreach a confirmation may be a slip, which its user is about to take back. None after that time.
    pub(crate) fn word_is_fresh_until(&self, context: &Context) -> Option<Timestamp> {
        let until = self.confirmed_at()? + context.config().timers.unreach;
        (context.now() < until && self.rests_on_riders_word()).then_some(until)
    }

    /// Whether the boarding counts only because of a note of the rider.
    pub(crate) fn rests_on_riders_word(&self) -> bool {
        self.riders_word.is_some()
            && self.is_confirmed()
            && !self.is_code_shown()
            && self.corrected_ending().is_none()
    }

    /// Whether this driver's ride is under way without the boarding secret, on the word of either side.
    pub(crate) fn drives_without_secret(&self) -> bool {
        self.role() == Role::Driver
            && self.is_firm()
            && self.is_in_progress()
            && self.boarding_secret().is_none()
            && !self.is_cosigned()
    }
}

impl Rides {
    /// Returns an open ride to the phase before its boarding.
    pub(crate) fn undo_boarding(&mut self, slot: SlotRef, context: &mut Context) {
        let Some(agreement) = self.agreements.get_mut(&slot) else { return };
        agreement.boarded_at = None;
        let phase = match (agreement.arrived_at, agreement.en_route_at) {
            (Some(_), _) => RideState::Arrived,
            (None, Some(_)) => RideState::EnRoute,
            (None, None) => RideState::Firm,
        };
        let ride = agreement.bound.ride;
        let progress = self.enter(slot, phase, context);
        context.persist(progress);
        self.set_ride(ride, phase, None, context);
    }
}

impl RidesView<'_> {
    /// Whether a rider can say that its passenger is, or was, in this car. A car that answers needs the code first.
    pub(crate) fn may_confirm_boarding(&self, now: Timestamp, agreement: &Agreement) -> bool {
        let is_open_question = match agreement.boarding() {
            Boarding::Proven => false,
            Boarding::DriversWord => true,
            Boarding::No if agreement.is_firm() => {
                self.is_silent(now, agreement) || agreement.wrong_codes > 0
            }
            Boarding::No => {
                agreement.corrected_ending().is_none() && !agreement.has_ended_without_passenger()
            }
        };
        is_open_question
            && self.may_send_note(now, agreement, &NoteContent::Passenger(PassengerState::Aboard))
    }

    /// Whether a rider who ends an open ride confirms its boarding by that. `agrees` says that it signs the fare too.
    pub(crate) fn may_confirm_by_ending(&self, now: Timestamp, agreement: &Agreement, agrees: bool) -> bool {
        let is_meant = if agrees { !self.needs_plate_check(agreement) } else { agreement.runs_on_word() };
        is_meant && agreement.is_firm() && self.may_confirm_boarding(now, agreement)
    }

    /// Whether a rider can say that its passenger never was in this car.
    pub(crate) fn may_deny_boarding(&self, now: Timestamp, agreement: &Agreement) -> bool {
        let may_take_back = agreement.riders_word.is_some()
            && agreement.is_confirmed()
            && agreement.corrected_ending().is_none()
            && self.may_send_note(now, agreement, &NoteContent::Passenger(PassengerState::NotAboard));
        may_take_back
            || agreement.boarding() == Boarding::DriversWord
                && (agreement.is_firm() || self.may_dispute(agreement))
    }
}
