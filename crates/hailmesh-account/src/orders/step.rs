//! What an order does next.
//!
//! Each step reconciles the order with what the node shows, and says what the node still has to do. So a crash between
//! any two steps needs no rule of its own.

use std::collections::BTreeMap;

use hailmesh_coop::booking::{ATTEMPT_INTERVAL_MIN, SEARCH_TIME};
use hailmesh_coop::watcher::RideReport;
use hailmesh_node::market::codes::Reason;
use hailmesh_node::market::{Action, Boarding, CarVerdict, RideId, RideOrder, Role};
use hailmesh_node::wire::RideState;
use hailmesh_types::{Duration, Timestamp};

use super::order::{Order, was_firm};
use super::status::{OrderReason, OrderState};

/// A no-show ends an order only if the node has shown the arrival for at least this time.
const ARRIVAL_NOTICE_MIN: Duration = Duration::from_secs(30);
/// The deadline of a personal order moves in steps of this size, since each is a write.
const RENEWAL_STEP: Duration = Duration::from_mins(1);
/// Maximum number of former rides, and of lost drivers, that an order remembers.
const FORMER_CARS_MAX: usize = 64;

/// The rides of an order that its node knows.
pub(super) type Reports = BTreeMap<RideId, RideReport>;

/// What an order needs of its node.
pub(super) enum Step {
    /// An id for [`Order::change_ride`].
    NewRide,
    /// This search, once the order is stored and the rate limit allows it.
    Search(Box<RideOrder>),
    /// This action, once the order is stored.
    Execute(Box<Action>),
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
    pub(super) fn advance(&mut self, now: Timestamp, reports: &Reports) -> Option<Step> {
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
            Some(at) => (now >= at).then_some(Step::NewRide),
            None => Some(Step::Search(Box::new(search))),
        }
    }

    /// Makes another ride the order's. With `remembers`, the order goes on watching the one before.
    pub(super) fn change_ride(&mut self, ride: RideId, remembers: bool) {
        let before = std::mem::replace(&mut self.ride, ride);
        self.former_rides.retain(|former| *former != ride);
        if remembers {
            remember(&mut self.former_rides, before);
        }
        self.retry_at = None;
    }

    /// What ends the former rides: the passenger needs no second car, and is in only one.
    pub(super) fn tidy_up(&self, reports: &Reports) -> Vec<Action> {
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
        } else if is_completed && self.key.is_some() && report.view.agreement.is_some() {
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
        if self.options.is_personal && state != OrderState::Searching {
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
        self.key.as_ref()?;
        if report.view.state == RideState::Requested {
            return (now > self.deadline || is_held_up || report.has_passenger()).then(|| report.ending());
        }
        let asks_user =
            self.trip.as_ref().is_some_and(|trip| self.asks_about_silent_car(trip.is_for_passenger));
        match report.view.details.watch.verdict_at(now, self.deadline) {
            CarVerdict::Keep => None,
            CarVerdict::Finish if self.options.is_personal && !report.has_passenger() => {
                // A person who has not answered for so long no longer waits for a car.
                self.enter(OrderState::Failed, Some(OrderReason::CarLost));
                Some(report.ending())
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
            && (self.options.is_personal || has_seen_car_wait(report))
        {
            // A person who has missed a car is asked before another comes.
            self.enter(OrderState::Failed, Some(OrderReason::NoShow));
        } else if details.watch.is_wrong_passenger && self.may_have_left_in_earlier_car(report) {
            self.enter(OrderState::Failed, Some(OrderReason::WrongPassenger));
        } else if self.key.is_none() {
            self.give_up();
        } else {
            self.plan_next_search(now, report);
        }
    }

    /// A person who may sit in an earlier car is asked before a further one comes.
    fn may_have_left_in_earlier_car(&self, report: &RideReport) -> bool {
        self.options.is_personal
            && report.view.details.earlier_car.as_ref().is_some_and(|car| car.may_have_passenger)
    }

    fn plan_next_search(&mut self, now: Timestamp, RideReport { view, .. }: &RideReport) {
        let details = &view.details;
        let why = view.last_reason();
        let has_run_out = view.no_match.is_some() && why != Some(&Reason::DriverCountered);
        let reason = match view.cancelled_by {
            // A refusal lasts only as long as cars are there to repeat it.
            _ if has_run_out && view.asked == 0 && self.reason == Some(OrderReason::Refused) => None,
            _ if view.no_match.is_some() || !was_firm(view) => self.reason,
            _ if details.watch.is_wrong_passenger => Some(OrderReason::WrongPassenger),
            _ if view.state == RideState::NoShow && details.watch.is_car_elsewhere => {
                Some(OrderReason::CarLost)
            }
            _ if why == Some(&Reason::NoShowClaimed) => Some(OrderReason::NoShow),
            Some(Role::Driver) => Some(OrderReason::DriverCancelled),
            _ => Some(OrderReason::CarLost),
        };
        self.enter(OrderState::Searching, reason);
        self.retry_at = Some(if has_run_out { now } else { now + self.count_setback() });
    }

    /// Returns the backoff before the next search, which is none after the first setback.
    fn count_setback(&mut self) -> Duration {
        let factor = 2_u32.saturating_pow(self.setbacks) / 2;
        self.setbacks = self.setbacks.saturating_add(1);
        ATTEMPT_INTERVAL_MIN.saturating_mul(factor).min(SEARCH_TIME)
    }
}

#[cfg(test)]
mod tests {

    use hailmesh_node::market::{RideDetails, RideView};

    use super::*;

    #[test]
    fn no_order_waits_for_ever_for_a_persons_answer() {
        let ride = RideId::new(Timestamp::MIN, 1);
        let mut order = Order { key: Some("a".to_owned()), ..Order::new(ride, None, None) };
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
