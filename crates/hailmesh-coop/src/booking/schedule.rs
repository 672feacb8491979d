//! The promises of one member, as its node keeps them (P31.4, P31.5).

use hailmesh_market::DriverProfile;
use hailmesh_market::coop::PromisedTime;
use hailmesh_types::{Amount, CashStep, Cell, Duration, Features, Private, PublicKey, Resolution, Timestamp};
use hailmesh_wire::SigningKey;
use serde::{Deserialize, Serialize};

use super::order::{BookingId, Place};
use super::promise::{BoardQuestion, OpenBooking, PROMISES_MAX, Promise, PromiseState, Verdict};
use super::refusal::BookingRefusal;
use super::times::{LATE_HAIL_LEAD_TIME, LATE_MAX, REMINDER_LEAD_TIME, drive_between, minutes};
use crate::sealed::Sealed;

/// How long after its time a promise is still listed.
const LISTED_TIME: Duration = minutes(24 * 60);

/// A member's promises. After each change, the caller makes it durable and gives the node its
/// [`promised_times`](Self::promised_times), before it sends the next [`question`](Self::question).
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Schedule {
    /// By their numbers.
    promises: Vec<OwnPromise>,
    /// Whether the desk's last answer says that it [hails late](super::Board::hails_late).
    #[serde(default)]
    pub is_hailed_late: bool,
}

/// A promise with its booking.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct OwnPromise {
    /// What was promised.
    pub booking: OpenBooking,
    /// The last word about it.
    pub promise: Promise,
    /// What the desk has answered to that.
    pub state: PromiseState,
}

impl OwnPromise {
    /// Whether the member has to keep its time free.
    #[must_use]
    pub const fn is_binding(&self) -> bool {
        self.state.is_open() && !self.promise.withdrawn
    }

    /// Whether the member still sends the promise. A desk that is restored has forgotten withdrawals and rides.
    #[must_use]
    pub fn is_repeated(&self, now: Timestamp) -> bool {
        let matters = self.promise.withdrawn || self.state == PromiseState::Kept;
        self.state.is_open() || matters && now < self.booking.pickup_at + LATE_MAX
    }

    /// Whether its window overlaps that of another, or leaves no time for the drive between them.
    fn conflicts_with(&self, other: &Self) -> bool {
        let (first, second) =
            if self.promise.from <= other.promise.from { (self, other) } else { (other, self) };
        let ends = first.booking.to.cell(Resolution::RIDER).zip(second.booking.from.cell(Resolution::RIDER));
        let drive = ends.map_or(Duration::ZERO, |(from, to)| drive_between(from, to));
        self.promise.overlaps(&other.promise) || first.promise.until + drive > second.booking.pickup_at
    }
}

impl OpenBooking {
    /// Checks that a member with or without a taximeter may drive this booking.
    ///
    /// # Errors
    /// When its passenger has not allowed that taximeter.
    pub const fn check_consent(&self, has_taximeter: bool) -> Result<(), BookingRefusal> {
        if has_taximeter && !self.quote.is_by_taximeter { Err(BookingRefusal::FixedFare) } else { Ok(()) }
    }

    /// A member's offer with its tariff for the time of this pickup.
    #[must_use]
    pub fn priced(&self, car: &DriverProfile, periods: &hailmesh_types::Periods) -> DriverProfile {
        DriverProfile { tariff: periods.tariff_at(&car.tariff, self.pickup_at), ..car.clone() }
    }
}

impl Schedule {
    /// All that are listed, the oldest first.
    #[must_use]
    pub fn promises(&self) -> &[OwnPromise] {
        &self.promises
    }

    /// The promise that this member would make, at the fare of its tariff.
    ///
    /// # Errors
    /// Why it cannot.
    pub fn draft(
        &self,
        now: Timestamp,
        booking: &OpenBooking,
        car: &DriverProfile,
        step: CashStep,
    ) -> Result<OwnPromise, BookingRefusal> {
        let (from, until) = Promise::window(booking.pickup_at, &booking.quote);
        let fare = booking.quote.figures.fare(&car.tariff, step);
        let promise = Promise {
            number: self.next_number(now),
            booking: booking.id,
            from,
            until,
            fare,
            withdrawn: false,
        };
        let new = OwnPromise { booking: booking.clone(), promise, state: PromiseState::Pending };
        let mut others = self.promises.iter().filter(|promise| promise.booking.id != booking.id);
        let has_features = car.features.contains(Features::from_bits(booking.features));
        if car.class != booking.class || car.seats.get() < booking.seats || !has_features {
            Err(BookingRefusal::VehicleUnfit)
        } else if booking.is_after_papers {
            Err(BookingRefusal::PapersEnd)
        } else if fare > booking.quote.max_fare {
            Err(BookingRefusal::FareTooHigh)
        } else if others.clone().filter(|promise| promise.state.is_open()).count() >= PROMISES_MAX {
            Err(BookingRefusal::TooManyPromises { max: PROMISES_MAX })
        } else if others.any(|promise| {
            (promise.is_binding() || promise.state == PromiseState::Kept) && promise.conflicts_with(&new)
        }) {
            Err(BookingRefusal::Overlap)
        } else {
            Ok(new)
        }
    }

    /// Makes that promise, unless it is made already.
    ///
    /// # Errors
    /// As [`Self::draft`].
    pub fn promise(
        &mut self,
        now: Timestamp,
        booking: &OpenBooking,
        car: &DriverProfile,
        step: CashStep,
    ) -> Result<(), BookingRefusal> {
        if !self.promises.iter().any(|promise| promise.booking.id == booking.id && promise.is_binding()) {
            self.put(self.draft(now, booking, car, step)?);
        }
        Ok(())
    }

    /// Takes a promise back.
    ///
    /// # Errors
    /// When there is none, or it is settled.
    pub fn withdraw(&mut self, now: Timestamp, booking: BookingId) -> Result<(), BookingRefusal> {
        let own = self
            .promises
            .iter()
            .find(|promise| promise.booking.id == booking)
            .ok_or(BookingRefusal::Unknown)?;
        if own.is_binding() {
            let promise = Promise { number: self.next_number(now), withdrawn: true, ..own.promise };
            self.put(OwnPromise { booking: own.booking.clone(), promise, state: PromiseState::Pending });
        } else if !own.promise.withdrawn {
            return Err(BookingRefusal::Over);
        }
        Ok(())
    }

    /// What to ask the desk. `here` is the published cell of a member who is online.
    #[must_use]
    pub fn question(
        &self,
        now: Timestamp,
        coop: PublicKey,
        identity: &SigningKey,
        here: Option<Cell>,
    ) -> BoardQuestion {
        let open = self.promises.iter().filter(|promise| promise.state.is_open());
        let is_near = open
            .clone()
            .any(|promise| promise.is_binding() && now + REMINDER_LEAD_TIME >= promise.booking.pickup_at);
        let area = here.filter(|_| is_near).map(|cell| Place::middle_of(cell.parent(Resolution::TOPIC), ""));
        let mut sent: Vec<_> = self.promises.iter().filter(|promise| promise.is_repeated(now)).collect();
        sent.sort_by_key(|promise| (!promise.state.is_open(), promise.booking.pickup_at));
        sent.truncate(PROMISES_MAX);
        sent.sort_by_key(|promise| promise.promise.number);
        let kept = sent
            .iter()
            .filter(|promise| promise.state == PromiseState::Kept)
            .map(|promise| promise.promise.number)
            .collect();
        let promises = sent.iter().map(|promise| Sealed::new(identity, &promise.promise)).collect();
        BoardQuestion { coop, at: now, promises, kept, area, skip: 0, push: None }
    }

    /// Takes the desk's verdicts, which are none if it has not answered. Returns the promises that have changed.
    pub fn update(&mut self, now: Timestamp, verdicts: Option<&[Verdict]>) -> Vec<OwnPromise> {
        self.promises.retain(|promise| now < promise.promise.until + LISTED_TIME);
        let mut changed = Vec::new();
        for promise in &mut self.promises {
            let mut all = verdicts.into_iter().flatten();
            let told = all.find(|verdict| verdict.number == promise.promise.number).map(|it| it.state);
            let state = match promise.state {
                // The ride has fallen through, so its time is free again.
                PromiseState::Kept => told.filter(|state| {
                    matches!(state, PromiseState::Cancelled | PromiseState::Withdrawn | PromiseState::Lapsed)
                }),
                state if !state.is_open() => None,
                _ if now >= promise.promise.until + LATE_MAX => told.or(Some(PromiseState::Lapsed)),
                // A pending promise may be newer than the question.
                PromiseState::Pending => told,
                _ => told.or(verdicts.map(|_| PromiseState::Unknown)),
            };
            if let Some(state) = state.filter(|state| *state != promise.state) {
                promise.state = state;
                changed.push(promise.clone());
            }
        }
        changed
    }

    /// The times that the node has to keep free.
    #[must_use]
    pub fn promised_times(&self) -> Vec<PromisedTime> {
        let time = |promise: &OwnPromise| {
            Some(PromisedTime {
                from: if self.is_hailed_late {
                    promise.booking.pickup_at - LATE_HAIL_LEAD_TIME
                } else {
                    promise.promise.from
                },
                pickup_at: promise.booking.pickup_at,
                until: promise.booking.pickup_at + LATE_MAX,
                pickup: Private(promise.booking.from.cell(Resolution::RIDER)?),
                fare: Amount::from_minor(promise.promise.fare).ok()?,
            })
        };
        self.promises.iter().filter(|promise| promise.is_binding()).filter_map(time).collect()
    }

    /// With the time in it, numbers rise even after the schedule was lost.
    fn next_number(&self, now: Timestamp) -> u64 {
        self.promises.last().map_or(0, |last| last.promise.number.saturating_add(1)).max(now.as_millis())
    }

    fn put(&mut self, new: OwnPromise) {
        self.promises.retain(|promise| promise.booking.id != new.booking.id);
        self.promises.push(new);
    }
}
