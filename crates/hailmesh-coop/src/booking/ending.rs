//! An ended booking follows its rides for as long as notes pass, since a late proof or a correction may change how
//! they have ended (P35).

use std::ops::Bound;

use hailmesh_market::{Action, Correction, Corrections, FareBasis, PossibleAction, RideId, RideView};
use hailmesh_order::RideReport;
use hailmesh_types::{AgreementId, Amount, Duration, Private, Timestamp};
use hailmesh_wire::{Balance, RideAccount, RideEnding, RideState};

use super::desk::Desk;
use super::order::BookingId;
use super::record::{Attempt, Booking};
use super::refusal::BookingRefusal;
use super::settlement::{ProposedEnding, RidersAnswer, Settlement, SumBasis};
use super::status::{BookedCar, BookingNews, BookingState};
use super::times::minutes;

/// How long an ended booking follows its rides after its last news. Notes pass for a day.
const FOLLOW_UP_TIME: Duration = minutes(25 * 60);
/// How long it does so while a payment has left a rest or a surplus.
const SETTLING_TIME: Duration = minutes(7 * 24 * 60 + 60);
/// Maximum number of ended bookings that one step of the desk looks at.
const ENDED_PER_STEP: usize = 10;
/// Maximum number of rides with a firm car that a booking follows. The oldest gives way.
const FIRM_RIDES_MAX: usize = 8;

/// A car that was firm for an ended booking.
#[derive(Clone, Copy)]
pub struct SettlingCar {
    ride: RideId,
    /// None for the car that the ride shows.
    agreement: Option<AgreementId>,
    is_earlier: bool,
    corrections: Corrections,
    /// The driver's claim or correction to which the desk can agree.
    asked: Option<RideEnding>,
    can_correct: bool,
}

impl SettlingCar {
    /// The action that agrees to the driver's claim or correction with this total.
    #[must_use]
    pub fn acceptance(&self, total: Amount) -> Action {
        self.about(Action::AcceptFare(self.ride, total))
    }

    /// The action that refuses the driver's correction, or else withdraws the desk's. A claim has none.
    #[must_use]
    pub fn refusal(&self) -> Option<Action> {
        self.corrections.asked.or(self.corrections.proposed).map(|_| self.about(Action::Decline(self.ride)))
    }

    /// Whether the [`refusal`](Self::refusal) withdraws the desk's own correction.
    #[must_use]
    pub const fn withdraws(&self) -> bool {
        self.corrections.asked.is_none() && self.corrections.proposed.is_some()
    }

    /// Whether the driver asks by a correction, and not by a claim.
    #[must_use]
    pub const fn is_correcting(&self) -> bool {
        self.corrections.asked.is_some()
    }

    /// The action that proposes a correction to this car's driver.
    #[must_use]
    pub fn proposal(&self, correction: Correction) -> Action {
        self.about(Action::Correct(self.ride, correction))
    }

    /// Whether the desk had given this car up.
    #[must_use]
    pub const fn is_earlier(&self) -> bool {
        self.is_earlier
    }

    fn about(&self, action: Action) -> Action {
        match self.agreement {
            Some(agreement) => Action::ForCar(agreement, Box::new(action)),
            None => action,
        }
    }
}

impl Desk {
    /// The next few of the ended bookings that may still change. Each call goes on where the last has stopped, so a
    /// busy desk looks at each of them less often, and no step takes longer.
    pub fn ended_in_turn(&mut self, now: Timestamp) -> Vec<BookingId> {
        let start = self.last_followed.map_or(Bound::Unbounded, Bound::Excluded);
        let followed = self.bookings_from(start).filter(|booking| booking.follows_ending(now));
        let ids: Vec<_> = followed.take(ENDED_PER_STEP).map(|booking| booking.status.id).collect();
        self.last_followed = ids.get(ENDED_PER_STEP - 1).copied();
        ids
    }

    /// Compares an ended booking with the reports of those of its [`Booking::settling_rides`] that the node knows.
    pub fn follow_ending(&mut self, now: Timestamp, id: BookingId, reports: &[RideReport]) {
        if self.get(id).is_some_and(|booking| booking.follows_ending(now)) {
            let _known = self.change(id, |booking| booking.take_ending(now, reports));
        }
    }

    /// Notes what a clerk has proposed or accepted in the passenger's place, and what its rider says to that. None says that
    /// the rider has acted itself.
    ///
    /// # Errors
    /// When the booking is unknown.
    pub fn note_clerks_ending(
        &mut self,
        id: BookingId,
        by_clerk: Option<ProposedEnding>,
        riders_answer: Option<RidersAnswer>,
    ) -> Result<(), BookingRefusal> {
        self.change(id, |booking| {
            booking.needs_clerk |= riders_answer == Some(RidersAnswer::Declined);
            let old = booking.status.settlement.unwrap_or_default();
            if (old.by_clerk, old.riders_answer) != (by_clerk, riders_answer) {
                let revision = old.revision.saturating_add(1);
                booking.status.settlement = Some(Settlement { by_clerk, riders_answer, revision, ..old });
            }
        })
    }

    /// A clerk refuses the sum that the driver asks. That sum stays unsigned, and waits for nobody.
    ///
    /// # Errors
    /// When the booking is unknown.
    pub fn decline_sum(&mut self, id: BookingId, total: u64) -> Result<(), BookingRefusal> {
        self.change(id, |booking| booking.declined_sum = Some(total))
    }
}

impl Booking {
    /// Whether the booking has ended, and its rides may still change that ending.
    #[must_use]
    pub fn follows_ending(&self, now: Timestamp) -> bool {
        let is_open = self.status.settlement.is_some_and(|settlement| settlement.is_open);
        self.status.state.is_over()
            && self.attempt.is_some()
            && (is_open || now < self.updated_at + FOLLOW_UP_TIME)
    }

    /// Whether the driver's claim or correction waits for an answer that a clerk can still give.
    #[must_use]
    pub fn awaits_answer(&self) -> bool {
        self.status.settlement.is_some_and(|settlement| settlement.is_waiting)
    }

    /// The rides that decide how the booking has ended: its last one, and then those that had a firm car.
    #[must_use]
    pub fn settling_rides(&self) -> Vec<RideId> {
        let earlier = self.firm_rides.iter().rev().copied().filter(|ride| Some(*ride) != self.ride());
        self.ride().into_iter().chain(earlier).collect()
    }

    /// The car whose claim or correction is open, or else the one that has a correction of the desk.
    #[must_use]
    pub fn car_to_answer(&self, reports: &[RideReport]) -> Option<SettlingCar> {
        let open = self.cars(reports).filter(|car| car.asked.or(car.corrections.proposed).is_some());
        open.min_by_key(|car| (!self.is_unanswered(car), car.asked.is_none()))
    }

    /// The car that a correction is about. An earlier car that asks comes first only if the passenger owes nothing.
    #[must_use]
    pub fn car_to_correct(&self, reports: &[RideReport]) -> Option<SettlingCar> {
        self.car_to_answer(reports).filter(|_| self.status.fare.is_none()).or(self.cars(reports).next())
    }

    /// Keeps a ride that is over in mind, if a passenger could have boarded its car.
    pub(super) fn note_ended_ride(&mut self, report: &RideReport) {
        if had_car(report) && !self.firm_rides.contains(&report.view.ride) {
            self.firm_rides.drain(..(self.firm_rides.len() + 1).saturating_sub(FIRM_RIDES_MAX));
            self.firm_rides.push(report.view.ride);
        }
    }

    pub(super) fn take_ending(&mut self, now: Timestamp, reports: &[RideReport]) {
        let before = (self.status.state, self.status.fare, self.status.settlement.unwrap_or_default());
        let mut settlement = before.2;
        if let Some(report) = self.deciding_report(reports) {
            settlement.basis = self.take_outcome(now, report);
            let account = report.view.account.as_ref();
            settlement.balance = account.map_or_default(|account| account.balance);
            settlement.has_payment = account.is_some_and(|account| account.paid().is_some());
        }
        let has_cars = reports.iter().any(had_car);
        if !has_cars && self.status.settlement.is_none() {
            return;
        }
        let car = self.car_to_answer(reports);
        let shown = |ending: Option<RideEnding>| Some(ProposedEnding::new(ending?, car?.is_earlier));
        let is_settling = settlement.has_payment && settlement.balance != Balance::Settled;
        settlement.is_open =
            has_cars && now < self.updated_at + if is_settling { SETTLING_TIME } else { FOLLOW_UP_TIME };
        let refuser = self.cars(reports).find(|car| car.corrections.declined.is_some());
        settlement.declined =
            refuser.and_then(|car| Some(ProposedEnding::new(car.corrections.declined?, car.is_earlier)));
        self.needs_clerk |= settlement
            .declined
            .is_some_and(|it| Some(it) == settlement.by_clerk && Some(it) != before.2.declined);
        settlement.asked = shown(car.and_then(|car| car.asked));
        settlement.proposed = shown(car.and_then(|car| car.corrections.proposed));
        settlement.is_waiting = car.is_some_and(|car| self.is_unanswered(&car));
        settlement.can_correct = self.car_to_correct(reports).is_some_and(|car| car.can_correct);
        if !settlement.can_correct || before.1 != self.status.fare {
            settlement.riders_answer = None;
        }
        if before != (self.status.state, self.status.fare, settlement) {
            settlement.revision = settlement.revision.saturating_add(1);
        }
        self.status.settlement = Some(settlement);
    }

    /// The ride that had the passenger, or else one that both sides have corrected, or else the one that has ended
    /// the booking. The fee of a car that the desk has replaced is not the passenger's.
    fn deciding_report<'r>(&self, reports: &'r [RideReport]) -> Option<&'r RideReport> {
        let ended = || reports.iter().filter(|report| report.view.state.is_over());
        let has_ended_by_ride = self.status.fare.is_some()
            || self.status.state == BookingState::Completed
            || matches!(self.status.news.last(), Some(BookingNews::NoShow | BookingNews::ContactLost));
        let own = ended().find(|report| has_ended_by_ride && Some(report.view.ride) == self.ride());
        let completed = ended().find(|report| report.view.state == RideState::Completed);
        completed.or(own).or_else(|| ended().find(|report| report.view.details.corrections.signed.is_some()))
    }

    /// Gives the booking the state and the sum of a ride, and returns what that sum means.
    fn take_outcome(&mut self, now: Timestamp, report: &RideReport) -> SumBasis {
        let RideReport { view, driver, .. } = report;
        let (fare, basis) = owed(report);
        let is_other_ride = Some(view.ride) != self.ride();
        if is_other_ride {
            self.earlier_rides.extend(self.ride());
            self.earlier_rides.retain(|earlier| *earlier != view.ride);
            self.attempt = self.attempt.map(|last| Attempt { ride: view.ride, ..last });
        }
        let change = match (self.status.state == BookingState::Completed, view.state) {
            (false, RideState::Completed) => Some((BookingState::Completed, BookingNews::Completed)),
            (false, _) | (true, RideState::Completed) => None,
            (true, RideState::NoShow) => Some((BookingState::Failed, BookingNews::NoShow)),
            (true, _) => Some((BookingState::Cancelled, BookingNews::Cancelled)),
        };
        if let Some((state, news)) = change {
            self.status.state = state;
            self.tell(now, news);
        }
        // A car that is gone while the sum stays is that of an erased member.
        if fare.is_some() && (is_other_ride || self.status.fare.is_none() || self.status.car.is_some()) {
            self.status.car = car_of(view).or(self.status.car.take().filter(|_| !is_other_ride));
            self.driver = driver.or(self.driver);
        }
        self.status.fare = fare;
        basis
    }

    /// A refusal settles a claim. A correction stays open only until the node has refused it.
    fn is_unanswered(&self, car: &SettlingCar) -> bool {
        let is_new = |claim: RideEnding| {
            car.corrections.proposed.is_none() && self.declined_sum != Some(claim.total.minor())
        };
        car.asked.is_some_and(|asked| car.corrections.asked.is_some() || is_new(asked))
    }

    /// The booking's own car comes first. Of another car, only a correction concerns the passenger.
    fn cars(&self, reports: &[RideReport]) -> impl Iterator<Item = SettlingCar> {
        let mut cars = Vec::new();
        let own = self.deciding_report(reports).map(|report| report.view.ride);
        for report @ RideReport { view, .. } in reports {
            let details = &view.details;
            if !view.state.is_over() || !had_car(report) {
                continue;
            }
            let car = |agreement: Option<_>, corrections: Corrections, actions: &[_], claim| SettlingCar {
                ride: view.ride,
                agreement,
                is_earlier: agreement.is_some() || Some(view.ride) != self.ride(),
                corrections,
                asked: corrections.asked.or(claim).filter(|_| actions.contains(&PossibleAction::Accept)),
                can_correct: actions.contains(&PossibleAction::Correct),
            };
            let extras = details.unsigned_bill.map_or(Amount::ZERO, |bill| bill.extra.amount);
            let claim = view.account.as_ref().and_then(RideAccount::claim).filter(|_| Some(view.ride) == own);
            let claim = claim.and_then(|it| {
                RideEnding::new(it.took_place, it.total.amount, extras.max(it.extras).min(it.total.amount))
            });
            cars.push(car(None, details.corrections, &details.actions, claim));
            let others = details.other_cars.iter();
            cars.extend(others.map(|it| car(Some(it.agreement), it.corrections, &it.actions, None)));
        }
        cars.sort_by_key(|car| Some(car.ride) != own);
        cars.into_iter()
    }
}

/// What the passenger owes for a ride that is over, and what that sum means. A completed ride has a sum if one is known.
pub(super) fn owed(RideReport { view, .. }: &RideReport) -> (Option<u64>, SumBasis) {
    let details = &view.details;
    // A booking shows a proposal apart from its fare.
    let agreed = view
        .account
        .as_ref()
        .and_then(RideAccount::agreed)
        .filter(|sum| sum.took_place)
        .map(|sum| (Some(sum.total), sum.basis));
    let fare = agreed.or(details.fare.as_ref().map(|fare| (fare.sum, fare.basis)));
    let is_stated = view.account.as_ref().is_none_or(|account| account.price().is_some());
    let basis = match fare.map(|(_, basis)| basis) {
        Some(FareBasis::Estimate | FareBasis::Limit) => SumBasis::Estimate,
        Some(FareBasis::Correction) => SumBasis::Correction,
        Some(FareBasis::Discount) => SumBasis::Discount,
        Some(FareBasis::Agreed) | None if is_stated => SumBasis::Agreed,
        _ => SumBasis::Claim,
    };
    let sum = fare.filter(|_| view.account.is_some()).and_then(|(sum, _)| Some(sum?.amount.minor()));
    (sum.filter(|sum| view.state == RideState::Completed || *sum > 0), basis)
}

pub(super) fn car_of(view: &RideView) -> Option<BookedCar> {
    let Private(card) = view.vehicle.as_ref()?;
    Some(BookedCar {
        plate: card.plate.to_string(),
        model: card.model.to_string(),
        colour: card.colour.to_string(),
    })
}

fn had_car(RideReport { view, .. }: &RideReport) -> bool {
    view.state == RideState::Completed
        || view.vehicle.is_some()
        || view.history.iter().any(|step| step.state == RideState::Firm)
}
