//! Has the passenger boarded? Both sides answer from the statements that they hold, before and after the end (P8.21).

use hailmesh_types::{Duration, Role, Timestamp};
use hailmesh_wire::{
    AnyVerified, Complete, Dispute, EndReason, Kind, Outcome, PassengerState, Release, RideState, Signed,
    Void,
};

use super::Rides;
use super::agreement::{Agreement, decoded};
use crate::codes::{Notice, Reason};
use crate::context::Context;
use crate::journal::SlotRef;

/// How long after a ride should have ended its rider still expects to hear from a silent driver.
pub const DRIVERS_END_TIMEOUT: Duration = Duration::from_hours(1);

/// Whether the passenger has boarded. The answers are ordered by their certainty.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Boarding {
    /// Nothing says so, or the rider has denied the driver's word.
    #[default]
    No,
    /// Only the driver says so. That counts until the rider answers.
    DriversWord,
    /// The driver had the code, or the rider has confirmed the boarding or signed the fare.
    Proven,
}

impl Boarding {
    /// All answers.
    pub const ALL: &[Self] = &[Self::No, Self::DriversWord, Self::Proven];

    /// The answer's word in JSON.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::No => "no",
            Self::DriversWord => "drivers_word",
            Self::Proven => "proven",
        }
    }
}

impl Agreement {
    pub(crate) fn boarding(&self) -> Boarding {
        if let Some(ending) = self.corrected_ending() {
            if ending.took_place { Boarding::Proven } else { Boarding::No }
        } else if self.is_code_shown()
            || self.is_cosigned()
            || self.is_confirmed()
            || self.has_conceded_fare()
        {
            Boarding::Proven
        } else if !self.has_drivers_word() {
            Boarding::No
        } else if self.agreed_claim().is_some() {
            Boarding::Proven
        } else if self.ended.is_some() && self.is_denied() {
            Boarding::No
        } else {
            Boarding::DriversWord
        }
    }

    /// Whether the driver has had the boarding code, as far as this side knows.
    pub(crate) fn is_code_shown(&self) -> bool {
        let secret = self.boarding_secret();
        if self.role() == Role::Driver {
            return secret.is_some();
        }
        let bill = || self.last_statement(Kind::Complete, false).and_then(decoded::<Complete>);
        let shown =
            || self.void().and_then(|void| void.body().board_secret).or_else(|| bill()?.body().board_secret);
        // The rider's own confirmation begins a trip too.
        let began_by_code = self.is_in_progress()
            && self
                .riders_word
                .is_none_or(|(said, at)| said == PassengerState::NotAboard && self.boarded_at > Some(at));
        began_by_code || self.count_heard(Kind::Boarded) > 0 || secret.is_some() && shown() == secret
    }

    pub(super) fn has_drivers_word(&self) -> bool {
        match (self.void(), self.role()) {
            (Some(void), _) => void.body().ends_unconfirmed_ride(),
            (None, Role::Driver) => self.is_in_progress(),
            (None, Role::Rider) => self.count_heard(Kind::Status) > 0 || self.was_billed(),
        }
    }

    /// Whether the rider's user has said that the passenger is not in this car, or has cancelled. A node that leaves a
    /// car by itself knows neither.
    pub(crate) fn is_denied(&self) -> bool {
        let is_by_user = |release: Signed<Release>| {
            release.body().outcome == Outcome::NoShowClaimed || release.body().reason == EndReason::User
        };
        self.is_wrong_passenger() || self.cancellation().is_some_and(is_by_user) && !self.is_confirmed()
    }

    /// Whether the rider has answered the driver's word with a no, and has not taken that back.
    pub(crate) fn is_wrong_passenger(&self) -> bool {
        let has_denied =
            self.cancellation().is_some_and(|release| release.body().reason == EndReason::WRONG_PASSENGER)
                || self
                    .disputes(self.role() == Role::Rider)
                    .any(|said| said.body().text.as_str() == Dispute::NOT_ABOARD);
        has_denied && !self.corrected_ending().map_or_else(|| self.is_confirmed(), |ending| ending.took_place)
    }

    /// The driver's VOID.
    pub(crate) fn void(&self) -> Option<Signed<Void>> {
        self.last_statement(Kind::Void, self.role() == Role::Driver).and_then(decoded)
    }

    /// The rider's RELEASE, if the rider has signed it without knowing of a boarding or of the driver's end.
    pub(crate) fn cancellation(&self) -> Option<Signed<Release>> {
        let release = decoded::<Release>(self.last_statement(Kind::Release, self.role() == Role::Rider)?)?;
        matches!(release.body().outcome, Outcome::RiderCancelled | Outcome::NoShowClaimed).then_some(release)
    }

    /// The state of an ended ride, where what the two sides say of the boarding decides it and not the slot's outcome.
    pub(crate) fn state_by_boarding(&self) -> Option<RideState> {
        let void = self.void();
        let is_on_word = void.as_ref().is_some_and(|void| void.body().ends_unconfirmed_ride());
        let has_secret = void.as_ref().is_some_and(|void| void.body().board_secret.is_some());
        let has_spoken =
            self.corrected_ending().is_some() || self.riders_word.is_some() || self.is_confirmed();
        match self.boarding() {
            Boarding::Proven if has_spoken || self.is_cosigned() => Some(RideState::Completed),
            Boarding::Proven | Boarding::DriversWord if is_on_word || has_secret => {
                Some(RideState::Completed)
            }
            _ if is_on_word => Some(RideState::Cancelled),
            _ if !has_spoken => None,
            _ if void.is_some_and(|void| void.body().outcome == Outcome::NoShowClaimed) => {
                Some(RideState::NoShow)
            }
            _ => Some(RideState::Cancelled),
        }
    }

    /// Corrects the state of an ended ride by what has come since. Returns the state if it has changed.
    pub(crate) fn correct_end(&mut self) -> Option<RideState> {
        let state = self.state_by_boarding()?;
        (std::mem::replace(&mut self.ended.as_mut()?.shown, state) != state).then_some(state)
    }

    /// Why an ended ride has entered another state.
    fn reason_of(&self, state: RideState) -> Reason {
        match state {
            _ if self.corrected_ending().is_some() => Reason::Corrected,
            RideState::Completed if self.is_confirmed() => Reason::RiderConfirmed,
            RideState::Completed => Reason::DriverEndedAlone,
            _ => Reason::NotAboard,
        }
    }

    /// Until when a rider that has left a firm ride expects the driver's end. The car may have the passenger.
    pub(crate) fn awaits_void_until(&self) -> Option<Timestamp> {
        let has_left = matches!(self.ended?.outcome, Outcome::RiderCancelled | Outcome::NoShowClaimed);
        let is_awaited = has_left && self.role() == Role::Rider && self.count_heard(Kind::Void) == 0;
        self.firm_at.filter(|_| is_awaited).map(|_| self.heard + self.ride_time() + DRIVERS_END_TIMEOUT)
    }

    /// P8.22: the state that a rider shows while the driver carries on a ride that the rider has cancelled.
    pub(crate) fn state_after_crossing(&self, now: Timestamp) -> Option<RideState> {
        let until = self.awaits_void_until()?;
        let has_crossed = self.own_end().is_some() && self.boarding() != Boarding::No;
        let has_alighted = !self.money.corrections.is_empty()
            || self.riders_word.is_some_and(|(said, _)| said != PassengerState::Aboard);
        has_crossed.then_some(if now < until && !has_alighted {
            RideState::InProgress
        } else {
            RideState::Completed
        })
    }
}

impl Rides {
    /// The slot about which a statement of a driver may say that the passenger has boarded, or name a code.
    pub(crate) fn slot_with_boarding_news(&self, statement: &AnyVerified) -> Option<SlotRef> {
        match statement {
            AnyVerified::Status(status) => {
                let entry =
                    status.body().entries.iter().find(|entry| entry.state == RideState::InProgress)?;
                self.slot_by_agreement(&entry.agreement_id)
            }
            AnyVerified::BoardAsk(ask) => self.slot_by_agreement(&ask.body().agreement_id),
            AnyVerified::Boarded(boarded) => self.slot_by_agreement(&boarded.body().agreement_id),
            AnyVerified::Complete(bill) => self.slot_by_agreement(&bill.body().agreement_id),
            AnyVerified::Void(void) => self.slot_by_accept(&void.body().accept_id),
            _ => None,
        }
    }

    /// A statement has come, or was signed, after the end of a slot. It may prove, deny or correct the boarding.
    pub(crate) fn correct_end(&mut self, slot: SlotRef, context: &mut Context) {
        let Some(agreement) = self.agreements.get_mut(&slot).filter(|agreement| agreement.ended.is_some())
        else {
            return;
        };
        let changed = agreement.correct_end();
        let ride = agreement.bound.ride;
        let reason = changed.map(|state| agreement.reason_of(state));
        let notice = match agreement.role() {
            Role::Driver if reason == Some(Reason::NotAboard) => {
                Some(Notice::WrongPassenger { ride: self.name_of(ride) })
            }
            Role::Driver if changed.is_some() && agreement.lacks_sum() => {
                Some(Notice::SumMissing { ride: self.name_of(ride) })
            }
            _ => None,
        };
        notice.into_iter().for_each(|notice| context.tell(notice));
        let Some(entry) = self.by_id.get(&ride).filter(|entry| entry.state.is_over()) else { return };
        match changed.filter(|_| entry.slot == Some(slot)) {
            Some(state) => self.set_ride(ride, state, reason, context),
            // Another of the ride's cars may count now.
            None => self.set_ride(ride, entry.state, None, context),
        }
    }
}
