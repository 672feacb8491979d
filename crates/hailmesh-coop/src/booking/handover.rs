//! How a booking becomes a ride of the desk's node, and follows it (P31.6).
//!
//! Each step compares the booking with what the node shows, and says what the node still has to do. So a lost command
//! or a crash of either needs no rule of its own.

use hailmesh_market::journal::SecretSeed;
use hailmesh_market::notes::PlaceLabels;
use hailmesh_market::{Action, CarVerdict, DeskTerms, NoteCommand, RideId, RideOrder, RideView, Role};
use hailmesh_order::RideReport;
use hailmesh_types::{Amount, Duration, Money, Private, Resolution, Timestamp};
use hailmesh_wire::{RejectReason, RideState};

use super::alert::BookingAlert;
use super::ending::{car_of, owed};
use super::promise::PromiseState;
use super::record::{Attempt, AttemptPhase, Booking};
use super::recovery::DeskTime;
use super::status::{BookingNews, BookingState};
use super::times::{
    ATTEMPT_INTERVAL_MIN, HAIL_LEAD_TIME, LATE_HAIL_LEAD_TIME, LATE_MAX, LATE_SEARCH_LEAD_TIME,
    ON_TIME_TOLERANCE, REMINDER_LEAD_TIME, RETENTION_TIME, SEARCH_LEAD_TIME, SEARCH_TIME, drive_between,
    minutes,
};

/// How long one hail lasts. The next one listens where the member is by then.
const HAIL_TIME: Duration = minutes(1);
/// What a member who is far away gets beyond its drive.
const DRIVE_MARGIN: Duration = minutes(12);
/// The margin for a car that is online. A member who has promised gets it beyond twice its drive.
const ONLINE_DRIVE_MARGIN: Duration = minutes(5);
/// A car that would come later than this after the passenger is ready is not asked.
const DELAY_MAX: Duration = minutes(30);
/// After so long a search for a booking ahead, its rider and a clerk are warned.
const SEARCH_WARNING_DELAY: Duration = minutes(3);
/// Maximum number of firm cars that are replaced. Each has learned the pickup.
const REPLACEMENTS_MAX: u32 = 3;
/// Maximum number of drivers that a booking remembers as lost.
const LOST_DRIVERS_MAX: usize = 16;

impl Booking {
    /// When the desk has to look at it next. For one that is over, that is its erasure.
    pub(super) fn due(&self) -> Timestamp {
        if self.status.state.is_over() {
            self.updated_at + RETENTION_TIME
        } else if self.live_attempt().is_some() || self.replaced_ride.is_some() {
            Timestamp::MIN
        } else if self.is_reminded {
            self.next_attempt_at()
        } else {
            self.status.pickup_at - REMINDER_LEAD_TIME
        }
    }

    fn next_attempt_at(&self) -> Timestamp {
        let ends = self.member_area.zip(self.order.from.cell(Resolution::RIDER));
        let drive = ends.map_or(Duration::ZERO, |(from, to)| {
            self.member_drive.unwrap_or_else(|| drive_between(from, to))
        });
        let before_pickup = |lead: Duration| self.status.pickup_at - lead;
        let at = match self.status.state {
            BookingState::Promised => {
                let early = before_pickup(
                    drive.saturating_add(DRIVE_MARGIN).clamp(HAIL_LEAD_TIME, REMINDER_LEAD_TIME),
                );
                let needed = drive.saturating_mul(2).saturating_add(ONLINE_DRIVE_MARGIN);
                let late = before_pickup(needed.max(LATE_HAIL_LEAD_TIME));
                self.member_online_until.map_or(early, |until| until.min(late).max(early))
            }
            BookingState::Noted => {
                let needed = self.nearest_car_drive.unwrap_or_default().saturating_add(ONLINE_DRIVE_MARGIN);
                before_pickup(needed.clamp(SEARCH_LEAD_TIME, REMINDER_LEAD_TIME))
            }
            _ => before_pickup(REMINDER_LEAD_TIME),
        };
        at.max(self.attempt.map_or(Timestamp::MIN, |last| last.started + ATTEMPT_INTERVAL_MIN))
    }

    /// From when the desk seeks another car than that of a member who does not answer.
    fn member_deadline(&self, now: Timestamp) -> Timestamp {
        let is_online = self.member_online_until.is_some_and(|until| now < until);
        self.status.pickup_at - if is_online { LATE_SEARCH_LEAD_TIME } else { SEARCH_LEAD_TIME }
    }

    /// One step. `report` is that of its live ride, if the node knows it, and `replaced` that of the last car that
    /// the desk has left.
    pub(super) fn advance(
        &mut self,
        time: DeskTime,
        report: Option<&RideReport>,
        replaced: Option<&RideReport>,
        issuer: &SecretSeed,
    ) -> Option<Action> {
        let now = time.now;
        if let Some(boarded) =
            replaced.filter(|it| it.has_passenger() && !report.is_some_and(RideReport::has_passenger))
        {
            if let Some(needless) = report.filter(|it| it.view.state.is_open()) {
                return Some(give_up(needless));
            }
            self.return_to(boarded.view.ride);
            return self.advance(time, Some(boarded), None, issuer);
        }
        for driver in report.iter().flat_map(|report| &report.view.details.watch.lost_drivers) {
            if !self.lost_drivers.contains(driver) && self.lost_drivers.len() < LOST_DRIVERS_MAX {
                self.lost_drivers.push(*driver);
            }
        }
        let has_fixed_fare = report
            .is_some_and(|report| report.view.vehicle.is_some() && !report.view.details.is_by_taximeter);
        self.status.quote.is_by_taximeter = self.order.allows_taximeter && !has_fixed_fare;
        if let Some(attempt) = self.live_attempt() {
            match report {
                Some(report) if report.view.state.is_over() => self.conclude(time, attempt, report),
                Some(report) => return self.follow(time, report, issuer),
                // A search does not outlast a restart, and no backup has the rides.
                None if self.status.state < BookingState::Firm || self.hold.is_some() => {}
                None if self.status.state == BookingState::Firm => {
                    self.lose_driver(now, BookingNews::DriverSilent)
                }
                None => self.end(now, BookingNews::ContactLost, None),
            }
            self.set_phase(AttemptPhase::Over);
        }
        if self.status.state.is_over() {
            self.take_ending(now, report.map_or_default(std::slice::from_ref));
            return None;
        }
        let is_missed = time.running_since >= self.deadline.min(self.status.pickup_at + LATE_MAX);
        if self.status.is_cancelling {
            self.end(now, BookingNews::Cancelled, None);
        } else if !time.may_act() || !time.may_end() && (is_missed || now >= self.deadline) {
            return None;
        } else if self.hold == Some(BookingAlert::HasCar) && now >= self.deadline {
            self.end(now, BookingNews::ContactLost, None);
        } else if is_missed {
            self.end(now, BookingNews::DeskOff, None);
        } else if now >= self.deadline || self.replacements > REPLACEMENTS_MAX {
            self.end(now, BookingNews::NoCar, None);
        } else if self.hold.is_none() && now + REMINDER_LEAD_TIME >= self.status.pickup_at {
            if !std::mem::replace(&mut self.is_reminded, true) {
                self.tell(now, self.promised().map_or(BookingNews::Unpromised, |_| BookingNews::Reminder));
            }
            if now >= self.next_attempt_at() && !replaced.is_some_and(|it| it.holds_up_search(now)) {
                return self.begin_attempt(now, issuer).map(Action::from);
            }
        }
        None
    }

    /// The passenger had boarded the car that the desk was replacing, so the booking follows that ride again.
    fn return_to(&mut self, ride: RideId) {
        self.replaced_ride = None;
        self.earlier_rides.extend(self.ride());
        self.earlier_rides.retain(|earlier| *earlier != ride);
        self.attempt = self.attempt.map(|last| Attempt { ride, phase: AttemptPhase::Running, ..last });
        self.status.state = BookingState::Searching;
        self.status.car = None;
        if self.alerts.last().is_some_and(|alert| alert.alert == BookingAlert::DriverRevoked) {
            self.raise(BookingAlert::RevokedOnBoard);
        }
    }

    fn begin_attempt(&mut self, now: Timestamp, issuer: &SecretSeed) -> Option<RideOrder> {
        self.earlier_rides.extend(self.ride());
        let ride = RideId::new(now, u128::from_le_bytes(*self.status.id.0.as_bytes().first_chunk()?));
        let is_hail = self.member().is_some();
        self.attempt =
            Some(Attempt { ride, started: now, is_hail, phase: AttemptPhase::Running, is_labelled: false });
        if !is_hail {
            self.status.state = BookingState::Searching;
        }
        self.search(now, ride, issuer)
    }

    /// What the desk's node asks of the member who has promised the booking, or else of any driver.
    fn search(&self, now: Timestamp, ride: RideId, issuer: &SecretSeed) -> Option<RideOrder> {
        let status = &self.status;
        let member = self.member();
        let is_hail = member.is_some();
        let fare = status.fare.unwrap_or(status.quote.max_fare);
        let mut order = self.order.ride_order().ok()?;
        let request = &mut order;
        // As for any rider, a quarter more pays for waiting unless the user has named a limit (P9.4).
        let limit = (fare + fare / 4).min(self.order.max_fare.unwrap_or(u64::MAX));
        request.max_fare =
            Some(Money { amount: Amount::from_minor(limit).ok()?, currency: status.quote.currency });
        request.pickup_within = Some(Duration::between(now, status.pickup_at).saturating_add(DELAY_MAX));
        request.open = !is_hail;
        if is_hail {
            request.patience = HAIL_TIME;
        } else {
            request.patience = Duration::between(now, self.deadline).clamp(ATTEMPT_INTERVAL_MIN, SEARCH_TIME);
        }
        order.excluded_drivers.clone_from(&self.lost_drivers);
        order.desk = Some(Box::new(DeskTerms {
            ride,
            issuer: issuer.clone(),
            code: Private(status.boarding_code.parse().ok()?),
            estimate: (status.quote.figures.dist_m, status.quote.figures.ride_time()),
            fare_max: Amount::from_minor(fare).ok()?,
            pickup_at: status.pickup_at,
            member,
            member_area: self.member_area.map(Private),
        }));
        Some(order)
    }

    /// The ride goes on.
    fn follow(&mut self, time: DeskTime, report: &RideReport, issuer: &SecretSeed) -> Option<Action> {
        let RideReport { view, driver, .. } = report;
        let now = time.now;
        if self.has_car() && view.vehicle.is_some() && self.hold.take().is_some() {
            // Only the office's store was restored: the node still has the ride.
            self.raise(BookingAlert::Confirmed);
        }
        if report.has_passenger() {
            self.status.is_cancelling &= view.state != RideState::InProgress;
            self.set_phase(AttemptPhase::Running);
        }
        let attempt = self.attempt.as_mut()?;
        if self.status.is_cancelling {
            return Some(Action::Cancel(view.ride));
        }
        if attempt.phase == AttemptPhase::Ending {
            return Some(give_up(report));
        }
        let was_labelled = std::mem::replace(&mut attempt.is_labelled, true);
        self.take_state(now, view);
        self.driver = driver.filter(|_| self.has_car()).or(self.driver);
        if time.may_end() {
            self.warn_if_late(now, view);
        }
        // The search for a promised ride asks no other car, so it can only begin once that car is given up.
        let deadline = if self.member().is_some() { now } else { self.deadline };
        match report.view.details.watch.verdict_at(now, deadline) {
            _ if !time.may_end() => {}
            CarVerdict::Keep => {}
            CarVerdict::SeekNearer => {
                return Some(Action::SeekNearerCar(
                    view.ride,
                    Box::new(self.search(now, view.ride, issuer)?),
                ));
            }
            CarVerdict::Finish if report.has_passenger() => return Some(report.ending()),
            CarVerdict::Replace | CarVerdict::Finish => self.lose_driver(now, BookingNews::DriverSilent),
        }
        let [pickup, drop] = (!was_labelled).then(|| self.order.labels())??;
        Some(NoteCommand::Places(view.ride, PlaceLabels { pickup, drop }).into())
    }

    fn take_state(&mut self, now: Timestamp, view: &RideView) {
        let was_firm = self.status.state >= BookingState::Firm;
        let (state, news) = match view.state {
            RideState::Firm | RideState::EnRoute => (BookingState::Firm, Some(BookingNews::Firm)),
            RideState::Arrived => (BookingState::Arrived, Some(BookingNews::Arrived)),
            RideState::InProgress => (BookingState::InProgress, None),
            // P7.24: a nearer car is about to take over.
            RideState::Committed => return,
            _ if was_firm => return self.lose_firm_driver(now),
            _ => return,
        };
        let Some(car) = car_of(view) else { return };
        if was_firm && self.status.car.as_ref() != Some(&car) {
            self.lose_driver(now, BookingNews::DriverWithdrew);
            self.set_phase(AttemptPhase::Running);
        }
        let is_other_plate = self.status.car.as_ref().is_some_and(|told| told.plate != car.plate);
        self.settle_promise(PromiseState::Kept);
        (self.status.car, self.status.fare) = (Some(car), view.fare.map(|(fare, _)| fare.minor()));
        if let Some(news) = news.filter(|_| self.status.state != state) {
            self.tell(now, news);
        }
        self.status.state = state;
        if is_other_plate {
            self.raise(BookingAlert::VehicleChanged);
        }
    }

    /// The node searches on by itself (P8.16), which is of no use in a hail.
    fn lose_firm_driver(&mut self, now: Timestamp) {
        self.lose_driver(now, BookingNews::DriverWithdrew);
        if self.attempt.is_some_and(|attempt| !attempt.is_hail) {
            self.set_phase(AttemptPhase::Running);
        }
    }

    fn warn_if_late(&mut self, now: Timestamp, view: &RideView) {
        let since = self.updated_at.max(self.status.pickup_at - SEARCH_LEAD_TIME);
        let is_long = (since + SEARCH_WARNING_DELAY..self.status.pickup_at).contains(&now);
        if self.status.state == BookingState::Searching && is_long {
            self.raise_once(BookingAlert::StillSearching);
        }
        let late_at = match (self.status.state, self.order.pickup_at) {
            (BookingState::Firm, Some(_)) => Some(self.status.pickup_at + ON_TIME_TOLERANCE),
            (BookingState::Firm, None) => view.late_at,
            (BookingState::Promised | BookingState::Searching, Some(_)) => Some(self.status.pickup_at),
            _ => None,
        };
        if late_at.is_some_and(|at| now >= at) && !self.status.news.contains(&BookingNews::Late) {
            self.tell(now, BookingNews::Late);
        }
    }

    /// The ride is over.
    fn conclude(&mut self, time: DeskTime, attempt: Attempt, report: &RideReport) {
        let RideReport { view, .. } = report;
        let details = &view.details;
        let now = time.now;
        let (owed, _) = owed(report);
        self.note_ended_ride(report);
        let has_left = view.cancelled_by == Some(Role::Rider) || view.state == RideState::Unknown;
        let has_declined = view
            .no_match
            .as_ref()
            .is_some_and(|it| it.answers.contains_key(&RejectReason::Policy.to_string()));
        match (view.state, self.status.state) {
            (RideState::Completed, _) => {
                self.status.car = car_of(view);
                self.end(now, BookingNews::Completed, owed);
            }
            _ if self.status.is_cancelling => self.end(now, BookingNews::Cancelled, owed),
            _ if attempt.phase == AttemptPhase::Ending => {
                self.replaced_ride = view.agreement.map(|_| view.ride).or(self.replaced_ride);
            }
            _ if details.watch.is_wrong_passenger => self.lose_driver(now, BookingNews::DriverWithdrew),
            // A driver who has come and gone before the booked time has met no no-show.
            (RideState::NoShow, _) if now > self.status.pickup_at && !details.watch.is_car_elsewhere => {
                self.end(now, BookingNews::NoShow, owed)
            }
            (_, BookingState::Arrived) if has_left => self.end(now, BookingNews::ContactLost, None),
            (_, BookingState::InProgress) => self.end(now, BookingNews::ContactLost, owed),
            (_, BookingState::Firm | BookingState::Arrived) => {
                self.lose_driver(now, BookingNews::DriverWithdrew)
            }
            (_, BookingState::Promised) if has_declined => self.lose_driver(now, BookingNews::DriverWithdrew),
            (_, BookingState::Promised) if time.may_end() && now >= self.member_deadline(now) => {
                self.lose_driver(now, BookingNews::DriverSilent);
            }
            _ => {}
        }
    }
}

/// Ends a ride that the desk no longer needs, also for a fee.
fn give_up(report: &RideReport) -> Action {
    let is_free = report.view.cancel_fee.is_none_or(|fee| fee == Amount::ZERO);
    if is_free { report.ending() } else { Action::Cancel(report.view.ride) }
}
