//! The desk after a restore from a backup (P31.12), and after a jump of its clock (P31.13).

use hailmesh_types::{Duration, Timestamp};

use super::alert::BookingAlert;
use super::promise::PromiseState;
use super::record::{AttemptPhase, Booking};
use super::settlement::{Settlement, SumBasis};
use super::status::{BookingNews, BookingState};
use super::times::{LATE_MAX, LEAD_TIME_MAX, REMINDER_LEAD_TIME, minutes};

/// A longer time between two steps of the desk is a pause, or a jump of the clock.
const PAUSE_MAX: Duration = minutes(1);
/// How long after a jump the desk waits before it acts by the clock at all, before it gives up a booking or a
/// driver, and before it erases.
const ACTING_DELAY: Duration = Duration::from_secs(10);
const ENDING_DELAY: Duration = minutes(2);
const ERASING_DELAY: Duration = minutes(24 * 60);

/// The time of the desk's last step, and how far the desk relies on it.
#[derive(Clone, Copy)]
pub(super) struct DeskTime {
    pub(super) now: Timestamp,
    /// Since when the desk has advanced without a pause or a jump.
    pub(super) running_since: Timestamp,
    has_jumped: bool,
    /// Whether a member's clock has agreed since `running_since`.
    is_confirmed: bool,
    /// Whether the desk has looked for steps that it took while its clock was ahead.
    pub(super) is_rewound: bool,
}

impl DeskTime {
    pub(super) fn after(last: Option<Self>, now: Timestamp) -> Self {
        match last {
            Some(last) if last.is_near(now) => Self { now, ..last },
            _ => Self {
                now,
                running_since: now,
                has_jumped: last.is_some(),
                is_confirmed: false,
                is_rewound: false,
            },
        }
    }

    fn is_near(self, other: Timestamp) -> bool {
        self.now < other + PAUSE_MAX && other < self.now + PAUSE_MAX
    }

    pub(super) fn compare(&mut self, members_time: Timestamp) {
        self.is_confirmed |= self.is_near(members_time);
    }

    fn has_held_for(self, delay: Duration) -> bool {
        self.is_confirmed || self.now >= self.running_since + delay
    }

    pub(super) fn may_act(self) -> bool {
        !self.has_jumped || self.has_held_for(ACTING_DELAY)
    }

    pub(super) fn may_end(self) -> bool {
        !self.has_jumped || self.has_held_for(ENDING_DELAY)
    }

    /// A desk that starts cannot tell a wrong clock from a long pause, so it keeps what a clerk still needs.
    pub(super) fn may_erase(self, needs_clerk: bool) -> bool {
        !self.has_jumped && !needs_clerk || self.has_held_for(ERASING_DELAY)
    }
}

impl Booking {
    /// Whether the desk has given up this booking, or has begun its search, at a time that is still to come.
    pub(super) fn is_ahead_of(&self, now: Timestamp) -> bool {
        let status = &self.status;
        let has_timed_out = matches!(status.news.last(), Some(BookingNews::DeskOff | BookingNews::NoCar));
        let earliest =
            status.pickup_at - if self.order.pickup_at.is_some() { LEAD_TIME_MAX } else { PAUSE_MAX };
        let last_step = self.attempt.map_or(self.updated_at, |attempt| attempt.started.max(self.updated_at));
        last_step > now + PAUSE_MAX
            && (earliest..status.pickup_at + LATE_MAX).contains(&now)
            && (has_timed_out || status.state < BookingState::Firm && self.is_reminded)
    }

    /// Takes those steps back. A promise counts again unless its member has heard that it lapsed.
    pub(super) fn rewind(&mut self, now: Timestamp) {
        let was_warned = self.status.news.last().is_some_and(|news| news.is_warning());
        let (promised, car) = (self.promised().is_some(), self.status.car.take());
        self.begin_again(now);
        let lapsed = self
            .promises
            .iter_mut()
            .rfind(|promise| promise.state == PromiseState::Lapsed && !promise.is_told);
        if let Some(promise) = lapsed.filter(|_| !promised) {
            promise.state = PromiseState::Promised;
        }
        if let Some(fare) = self.promised().map(|promise| promise.promise.fare) {
            (self.status.state, self.status.car, self.status.fare) =
                (BookingState::Promised, car, Some(fare));
        }
        if was_warned {
            self.tell(now, BookingNews::Noted);
            if self.promised().is_some() {
                self.tell(now, BookingNews::Promised);
            }
            self.raise(BookingAlert::Reopened);
        }
    }

    /// Holds a booking of a backup: it may have been cancelled since, or have a car.
    pub(super) fn hold_restored(&mut self, now: Timestamp) {
        if std::mem::take(&mut self.is_restored) && !self.status.state.is_over() {
            self.hold_for(match self.status.state {
                state if state >= BookingState::Firm => BookingAlert::HasCar,
                _ if now + REMINDER_LEAD_TIME >= self.status.pickup_at => BookingAlert::MayHaveCar,
                _ => BookingAlert::Restored,
            });
        }
    }

    pub(super) fn hold_for(&mut self, why: BookingAlert) {
        if self.hold != Some(BookingAlert::HasCar) && self.hold.replace(why) != Some(why) {
            if self.status.state < BookingState::Firm {
                self.set_phase(AttemptPhase::Ending);
            }
            self.raise(why);
        }
    }

    /// The member whose ride for this booking began before a restore, so that the desk cannot reach it.
    #[must_use]
    pub fn unreached_driver(&self) -> Option<hailmesh_types::PublicKey> {
        self.driver.filter(|_| self.hold == Some(BookingAlert::HasCar))
    }

    /// Whether the desk sends a car only after a clerk has confirmed the booking.
    #[must_use]
    pub fn is_unconfirmed(&self) -> bool {
        self.hold.is_some_and(|why| why != BookingAlert::HasCar) && !self.status.state.is_over()
    }

    pub(super) fn confirm(&mut self) {
        if self.is_unconfirmed() {
            self.hold = None;
            self.raise(BookingAlert::Confirmed);
        }
    }

    /// The rider's node says what it has last heard from the desk, perhaps before a restore.
    pub(super) fn recall(&mut self, now: Timestamp, known: BookingState) {
        match (self.hold.filter(|_| !self.status.state.is_over()), known) {
            (None, _) | (_, BookingState::Cancelled | BookingState::Failed) => {}
            (_, BookingState::Completed) => {
                self.end(now, BookingNews::Completed, self.status.fare);
                let estimated = Settlement { basis: SumBasis::Estimate, ..Settlement::default() };
                self.status.settlement = self.status.quote.is_by_taximeter.then_some(estimated);
            }
            (_, state) if state >= BookingState::Firm => self.hold_for(BookingAlert::HasCar),
            (Some(BookingAlert::Restored), _) => self.confirm(),
            _ => {}
        }
    }
}
