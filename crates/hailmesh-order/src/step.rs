//! What an order does next.
//!
//! Each step reconciles the order with what the node shows, and says what the node still has to do. So a crash between
//! any two steps needs no rule of its own.

use hailmesh_market::codes::{Reason, Refusal};
use hailmesh_market::{Action, Boarding, CarVerdict, RideId, RideOrder, Role};
use hailmesh_types::{Duration, Timestamp};
use hailmesh_wire::RideState;

use crate::order::{Order, OrderKind};
use crate::report::{Reports, RideReport};
use crate::status::{OrderReason, OrderState};

/// How often a node advances its open orders, beside the changes of their rides.
pub const LOOK_INTERVAL: Duration = Duration::from_secs(5);
/// The backoff after the second setback. Each further one doubles it.
const BACKOFF_MIN: Duration = Duration::from_secs(10);
/// The longest backoff after a car has failed. With the next look, a free car is still asked within the 30 s that the
/// guarantees of service allow.
const BACKOFF_MAX: Duration = Duration::from_secs(20);
/// The longest backoff after a driver has asked for a higher fare. The next search rings that driver's phone again.
const COUNTERED_BACKOFF_MAX: Duration = Duration::from_mins(5);
/// A no-show ends an order only if the node has shown the arrival for at least this time.
const ARRIVAL_NOTICE_MIN: Duration = Duration::from_secs(30);
/// The deadline of a personal order moves in steps of this size, since each is a write.
const RENEWAL_STEP: Duration = Duration::from_mins(1);
/// Maximum number of former rides, and of lost drivers, that an order remembers.
const FORMER_CARS_MAX: usize = 64;

/// What an order needs of its node.
pub enum Step {
    /// An id for [`Order::begin_ride`].
    NewRide,
    /// This search, once the order is stored and the rate limit allows it.
    Search(Box<RideOrder>),
    /// This action, once the order is stored.
    Execute(Box<Action>),
}

/// Whether the node has refused to end an order's ride only because that has not begun, or has ended without a trip.
pub fn leaves_nothing_to_cancel(refusal: &Refusal) -> bool {
    match refusal {
        Refusal::UnknownRide { .. } => true,
        Refusal::WrongState { state, .. } => state.is_over() && *state != RideState::Completed,
        _ => false,
    }
}

fn remember<T: PartialEq>(latest: &mut Vec<T>, item: T) {
    if !latest.contains(&item) {
        latest.push(item);
        latest.drain(..latest.len().saturating_sub(FORMER_CARS_MAX));
    }
}

/// Whether the node was online all the time that the car waited, so that the passenger had a code that works.
fn has_seen_car_wait(RideReport { view, .. }: &RideReport) -> bool {
    let details = &view.details;
    let arrival = view.history.iter().rfind(|step| step.state == RideState::Arrived);
    arrival.zip(view.history.last()).is_some_and(|(arrival, end)| {
        end.at >= arrival.at + ARRIVAL_NOTICE_MIN
            && details.watch.online_since.is_some_and(|since| since <= arrival.at)
    })
}

impl Order {
    /// Brings the order up to date with its rides, and returns what the node has to do for it now.
    pub fn advance(&mut self, now: Timestamp, reports: &Reports) -> Option<Step> {
        self.follow_passenger(reports);
        let report = reports.get(&self.ride);
        if !self.is_open() {
            self.correct_ending(now, report?);
        }
        if !self.is_open() {
            return None;
        }
        let is_held_up = reports.values().any(|report| report.holds_up_search(now));
        if let Some(report) = report {
            for driver in &report.view.details.watch.lost_drivers {
                remember(&mut self.lost_drivers, *driver);
            }
            if report.view.state.is_open() {
                self.retry_at = None;
                self.take_state(now, report);
                return self.watch(now, report, is_held_up).map(Box::new).map(Step::Execute);
            }
            if self.retry_at.is_none() || report.has_passenger() {
                self.conclude(now, report);
            }
            self.retry_at?;
        }
        if report.is_none() && matches!(self.state, OrderState::Firm | OrderState::Arrived) {
            // A journal in memory has lost the ride. Its car may still come, so the order calls no other.
            self.enter(OrderState::Failed, Some(OrderReason::JournalRestored));
            return None;
        }
        // The node knows no search after a restart.
        let Some(search) = self.search(now) else {
            self.give_up();
            self.is_interrupted = report.is_none();
            return None;
        };
        match self.retry_at {
            _ if is_held_up => None,
            // A time beyond any backoff shows that the clock has been set back.
            Some(at) => (now >= at || at > now + COUNTERED_BACKOFF_MAX).then_some(Step::NewRide),
            None => {
                let last = self.former_rides.last().and_then(|ride| reports.get(ride));
                let handed_to = last.and_then(|report| report.view.details.handed_to).map(Box::new);
                Some(Step::Search(Box::new(RideOrder { handed_to, ..search })))
            }
        }
    }

    /// After [`Order::advance`], the earliest time at which that can do more, unless a ride changes. A caller may skip
    /// the looks before it. The time may be past, and then each look counts.
    ///
    /// `car_at` is what [`verdicts_hold_until`](hailmesh_market::Marketplace::verdicts_hold_until) says of the order's ride.
    pub fn next_step_at(
        &self,
        now: Timestamp,
        reports: &Reports,
        car_at: Option<Timestamp>,
    ) -> Option<Timestamp> {
        if !self.is_open() {
            return None;
        }
        // A car that was left holds up the search whenever the node loses its connection.
        let may_be_held_up = reports.values().any(|report| report.view.details.watch.awaits_driver);
        match reports.get(&self.ride).map(|report| &report.view) {
            Some(view) if view.state == RideState::Requested => {
                Some(if may_be_held_up { now } else { self.deadline })
            }
            Some(view) if view.state.is_open() => {
                let renewal = self.trip.as_ref().map(|_| self.deadline - RENEWAL_STEP);
                car_at.into_iter().chain(renewal).min()
            }
            _ => Some(now),
        }
    }

    /// Gives the order the id of its next search. It goes on watching a ride that has had a car.
    pub fn begin_ride(&mut self, ride: RideId, reports: &Reports) {
        self.change_ride(ride, reports.get(&self.ride).is_some_and(RideReport::was_firm));
    }

    /// Makes another ride the order's. With `remembers`, the order goes on watching the one before.
    fn change_ride(&mut self, ride: RideId, remembers: bool) {
        let before = std::mem::replace(&mut self.ride, ride);
        self.former_rides.retain(|former| *former != ride);
        if remembers {
            remember(&mut self.former_rides, before);
        }
        self.retry_at = None;
    }

    /// What ends the former rides: the passenger needs no second car, and is in only one.
    pub fn tidy_up(&self, reports: &Reports) -> Vec<Action> {
        let present = reports.get(&self.ride).map(|report| &report.view.details);
        let is_proven = present.is_some_and(|details| details.boarding == Boarding::Proven);
        let is_mistyped =
            present.is_some_and(|details| details.is_code_mistyped && details.boarding != Boarding::No);
        let former = self.former_rides.iter().filter_map(|ride| reports.get(ride));
        let ending = |report: &RideReport| match report.view.details.boarding {
            Boarding::No if report.view.state.is_open() => Some(report.ending()),
            Boarding::DriversWord if is_proven || is_mistyped && !report.view.details.is_code_mistyped => {
                Some(Action::AnswerBoarding(report.view.ride, false))
            }
            _ => None,
        };
        former.filter_map(ending).collect()
    }

    /// Returns to the ride that most certainly has the passenger, or else to one whose car still comes.
    fn follow_passenger(&mut self, reports: &Reports) {
        let rank = |report: &RideReport| {
            let has_car = report.view.state.is_open() && report.view.vehicle.is_some();
            (report.view.details.boarding, has_car && !report.has_passenger() && self.trip.is_some())
        };
        let present = reports.get(&self.ride).map_or_default(rank);
        if let Some(best) =
            reports.values().max_by_key(|report| rank(report)).filter(|best| rank(best) > present)
        {
            self.change_ride(best.view.ride, true);
        }
    }

    /// An order that is over learns that its passenger has had a ride after all, or has had none.
    fn correct_ending(&mut self, now: Timestamp, report: &RideReport) {
        let is_completed = self.state == OrderState::Completed;
        if report.has_passenger() {
            if !is_completed && report.view.state.is_over() {
                self.enter(OrderState::Completed, None);
            }
        } else if is_completed && self.kind() != OrderKind::SingleSearch && report.view.agreement.is_some() {
            let contact = report.view.contact.clone().map_or_default(|contact| contact.0);
            self.trip = self.trip.take().map(|trip| trip.with_contact(contact));
            let needs_car = self.search(now).is_some() && !self.may_have_left_in_earlier_car(report);
            let state = if needs_car { OrderState::Searching } else { OrderState::Failed };
            self.enter(state, Some(OrderReason::WrongPassenger));
        }
    }

    fn take_state(&mut self, now: Timestamp, report: &RideReport) {
        let RideReport { view, .. } = report;
        let details = &view.details;
        let state = match view.state {
            _ if details.boarding == Boarding::DriversWord => OrderState::Arrived,
            RideState::Firm | RideState::EnRoute if view.vehicle.is_some() => OrderState::Firm,
            RideState::Arrived => OrderState::Arrived,
            RideState::InProgress => OrderState::InProgress,
            _ => OrderState::Searching,
        };
        // The node searches on by itself after one driver (P8.15, P8.16).
        let reason = match view.last_reason() {
            _ if details.is_refused => Some(OrderReason::Refused),
            Some(Reason::DriverCancelled) => Some(OrderReason::DriverCancelled),
            Some(Reason::DriverSilent) => Some(OrderReason::CarLost),
            _ => self.reason,
        };
        // A rider who takes its confirmation back may need another car.
        let kept = self.trip.clone().filter(|_| details.is_on_riders_word);
        self.enter(state, reason.filter(|_| state == OrderState::Searching));
        self.trip = self.trip.take().or(kept);
        if self.kind() == OrderKind::Personal && state != OrderState::Searching {
            self.renew_deadline(now, report);
            self.trip.iter_mut().for_each(|trip| trip.allows_taximeter &= details.is_by_taximeter);
        }
    }

    /// A deadline that has passed while the node was away moves on only if the car is still there.
    fn renew_deadline(&mut self, now: Timestamp, report: &RideReport) {
        let Some(trip) = &self.trip else { return };
        let renewed = now + Duration::from_millis(trip.patience_ms);
        if (now <= self.deadline || report.is_car_heard(now)) && renewed > self.deadline {
            self.deadline = renewed + RENEWAL_STEP;
        }
    }

    /// Ends a search that must not go on, and follows the node's verdict on a car.
    fn watch(&mut self, now: Timestamp, report: &RideReport, is_held_up: bool) -> Option<Action> {
        if self.kind() == OrderKind::SingleSearch {
            return None;
        }
        if report.view.state == RideState::Requested {
            return (now > self.deadline || is_held_up || report.has_passenger()).then(|| report.ending());
        }
        let asks_user =
            self.trip.as_ref().is_some_and(|trip| self.asks_about_silent_car(trip.is_for_passenger));
        match report.view.details.watch.verdict_at(now, self.deadline) {
            CarVerdict::Keep => None,
            CarVerdict::Finish if self.kind() == OrderKind::Personal && !report.has_passenger() => {
                // A person who has not answered for so long no longer waits for a car.
                self.enter(OrderState::Failed, Some(OrderReason::CarLost));
                Some(report.ending())
            }
            // The passenger is at this node, and knows better than a clock whether the trip is over.
            CarVerdict::Finish
                if self.kind() == OrderKind::Personal && !report.view.details.watch.is_driver_gone =>
            {
                None
            }
            _ if asks_user && report.view.details.is_silent_near_pickup => None,
            CarVerdict::SeekNearer => {
                Some(Action::SeekNearerCar(self.ride, Box::new(self.search_beside_car(now)?)))
            }
            CarVerdict::Replace | CarVerdict::Finish => Some(report.ending()),
        }
    }

    /// The ride is over. So is the order, or it gets a time for its next search.
    fn conclude(&mut self, now: Timestamp, report: &RideReport) {
        let RideReport { view, .. } = report;
        let details = &view.details;
        let is_search_cancelled = view.state == RideState::Cancelled && view.no_match.is_some();
        self.retry_at = None;
        if details.watch.is_key_lost && details.watch.awaits_driver {
            let state =
                if details.boarding == Boarding::Proven { OrderState::InProgress } else { OrderState::Firm };
            self.enter(state, Some(OrderReason::JournalRestored));
        } else if view.state == RideState::Completed || report.has_passenger() {
            // The rider may yet deny the driver's word or its own, and then needs a car.
            let is_on_word = details.boarding == Boarding::DriversWord || details.is_on_riders_word;
            let trip = self.trip.take().filter(|_| is_on_word);
            self.enter(OrderState::Completed, None);
            self.trip = trip.map(|trip| trip.with_contact(Default::default()));
        } else if details.watch.is_key_lost {
            self.enter(OrderState::Failed, Some(OrderReason::JournalRestored));
        } else if is_search_cancelled || details.is_cancelled_by_user {
            self.enter(OrderState::Cancelled, None);
        } else if view.state == RideState::NoShow
            && !details.watch.is_car_elsewhere
            && (self.kind() == OrderKind::Personal || has_seen_car_wait(report))
        {
            // A person who has missed a car is asked before another comes.
            self.enter(OrderState::Failed, Some(OrderReason::NoShow));
        } else if details.watch.is_wrong_passenger && self.may_have_left_in_earlier_car(report) {
            self.enter(OrderState::Failed, Some(OrderReason::WrongPassenger));
        } else if self.kind() == OrderKind::SingleSearch {
            self.give_up();
        } else {
            self.plan_next_search(now, report);
        }
    }

    /// A person who may sit in an earlier car is asked before a further one comes.
    fn may_have_left_in_earlier_car(&self, report: &RideReport) -> bool {
        self.kind() == OrderKind::Personal
            && report.view.details.earlier_car.as_ref().is_some_and(|car| car.may_have_passenger)
    }

    fn plan_next_search(&mut self, now: Timestamp, report: &RideReport) {
        let RideReport { view, .. } = report;
        let details = &view.details;
        let why = view.last_reason();
        let is_countered = why == Some(&Reason::DriverCountered);
        let has_run_out = view.no_match.is_some() && !is_countered;
        let reason = match view.cancelled_by {
            // A refusal lasts only as long as cars are there to repeat it.
            _ if has_run_out && view.asked == 0 && self.reason == Some(OrderReason::Refused) => None,
            _ if view.no_match.is_some() || !report.was_firm() => self.reason,
            _ if details.watch.is_wrong_passenger => Some(OrderReason::WrongPassenger),
            _ if view.state == RideState::NoShow && details.watch.is_car_elsewhere => {
                Some(OrderReason::CarLost)
            }
            _ if why == Some(&Reason::NoShowClaimed) => Some(OrderReason::NoShow),
            Some(Role::Driver) => Some(OrderReason::DriverCancelled),
            _ => Some(OrderReason::CarLost),
        };
        self.enter(OrderState::Searching, reason);
        self.retry_at = Some(if has_run_out {
            now
        } else if is_countered {
            now + self.count_setback().clamp(BACKOFF_MIN, COUNTERED_BACKOFF_MAX)
        } else {
            // The backoff limits how often searches begin, so the time that the lost car has cost counts towards it.
            view.created.min(now) + self.count_setback().min(BACKOFF_MAX)
        });
    }

    /// Returns the backoff before the next search, which is none after the first setback.
    fn count_setback(&mut self) -> Duration {
        let factor = 2_u32.saturating_pow(self.setbacks) / 2;
        self.setbacks = self.setbacks.saturating_add(1);
        BACKOFF_MIN.saturating_mul(factor)
    }
}

#[cfg(test)]
mod tests {

    use hailmesh_market::{RideDetails, RideView};

    use super::*;

    #[test]
    fn only_a_program_ends_an_overdue_trip_whose_driver_still_answers() {
        let ride = RideId::new(Timestamp::MIN, 1);
        let ends = |is_personal, is_driver_gone| {
            let mut order = Order { key: Some("a".to_owned()), ..Order::single_search(ride, None, None) };
            order.options.is_personal = is_personal;
            let mut details = RideDetails::default();
            details.boarding = Boarding::Proven;
            details.watch.is_driver_gone = is_driver_gone;
            details.watch.verdict_after_deadline = CarVerdict::Finish;
            let view = RideView { details, ..RideView::of_ended_search(ride, RideState::InProgress) };
            let reports = Reports::from([(ride, RideReport { view, driver: None })]);
            order.advance(Timestamp::MIN, &reports).is_some()
        };
        assert_eq!([ends(true, false), ends(true, true), ends(false, false)], [false, true, true]);
    }

    #[test]
    fn no_order_waits_for_ever_for_a_persons_answer() {
        let ride = RideId::new(Timestamp::MIN, 1);
        let mut order = Order { key: Some("a".to_owned()), ..Order::single_search(ride, None, None) };
        order.options.is_personal = true;
        let mut details = RideDetails::default();
        details.is_silent_near_pickup = true;
        details.watch.verdict_after_deadline = CarVerdict::Finish;
        let report = RideReport {
            view: RideView { details, ..RideView::of_ended_search(ride, RideState::Arrived) },
            driver: None,
        };
        let step = order.advance(Timestamp::MIN, &Reports::from([(ride, report)]));
        assert!(matches!(step, Some(Step::Execute(action)) if *action == Action::Leave(ride)));
        assert_eq!((order.state, order.reason), (OrderState::Failed, Some(OrderReason::CarLost)));
    }
}
