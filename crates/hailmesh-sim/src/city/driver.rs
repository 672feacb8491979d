//! What a driver does: it goes to the pickup that its node names, lets the rider in, drives to
//! the destination, and waits for the next ride.

mod bill;
mod free_time;
mod heading;
mod leg;
mod mishap;
mod next_ride;
mod private;
mod slips;
mod taximeter;
mod true_ending;

use std::collections::BTreeSet;

use hailmesh_market::codes::Refusal;
use hailmesh_market::matching::ETA_STEP;
use hailmesh_market::route::RouteCommand;
use hailmesh_market::{Action, DriverProfile, DriverStep, RideId};
use hailmesh_types::{AgreementId, Class, Duration, Features, GeoPoint, Private, Seats, Text};
use hailmesh_wire::{AcceptMode, RideState, VehicleCard};

use self::leg::Leg;
use self::private::Overlap;
use super::host::{Host, Person};
use super::messages::OutgoingKind;
use super::people::{Arrival, REPEAT_DELAY_MS, Remark};
use super::screen::Screen;
use super::shared::Shared;
use crate::checker::RestOfDrive;
use crate::report::HeadingRides;
use crate::roads::{Junction, Knowledge};
use crate::start_time::WARM_UP_MS;

/// How often a moving car tells its node where it is, milliseconds.
pub(super) const POSITION_INTERVAL_MS: u64 = 15_000;
/// How long a driver waits at a pickup for a rider whose node is silent, milliseconds.
const PICKUP_TIMEOUT_MS: u64 = 300_000;

/// A person who drives.
pub(super) struct DriverPerson {
    pub(super) seats: u8,
    pub(super) task: Task,
    pub(super) next_ms: Option<u64>,
    pub(super) screen: Screen,
    /// The rides whose payment the driver has yet to record, each with the time for that.
    pub(super) unrecorded: BTreeSet<(u64, RideId)>,
    /// The agreements under which the driver has carried another person than the rider.
    pub(super) wrong_passengers: BTreeSet<AgreementId>,
    /// The agreements whose rider has said the right code, which the driver has mistyped.
    pub(super) mistyped_codes: BTreeSet<AgreementId>,
    /// The times at which the driver looks at a wrong sum again.
    noticing_ms: BTreeSet<u64>,
    /// The drives to pickups that the node could know, each with the time that it has promised.
    pub(super) pickup_times_ms: Vec<[u64; 2]>,
    goal: Option<heading::Goal>,
    pub(super) heading_rides: HeadingRides,
    /// Since when the car stands for good in the middle of a drive.
    pub(super) stopped_ms: Option<u64>,
    /// The ride that the driver cancels at its next step, because a test has said so.
    cancels: Option<RideId>,
    /// When a car whose ride has ended during a slowdown gets out of that.
    pub(super) slowed_until_ms: u64,
    /// When the driver has billed the passenger.
    billed_ms: Option<u64>,
    taximeter: taximeter::Taximeter,
    overlap: Option<Overlap>,
    /// Whether the driver has told its node to offer rides.
    online: bool,
    /// When the driver wants a break.
    break_ms: u64,
    /// Since when the car is without a ride, and when the driver last looked whether to return to its stand.
    idle_since_ms: u64,
    looked_ms: u64,
    /// When a car that has changed its plan between two junctions reaches the next one.
    turn_ms: u64,
    /// Where the passenger says that it wants to go.
    direction: Option<Junction>,
    /// How long the passenger keeps the car at the destination.
    hire_ms: u64,
    /// How many stops of the ride are behind the car.
    stops_passed: usize,
    /// How many random choices the driver has made.
    draws: u64,
    /// Road driven without and with a passenger, metres. A trip counts in full when it begins, as under a dispatcher.
    pub(super) empty_m: u64,
    pub(super) full_m: u64,
}

/// What the car is doing.
pub(super) enum Task {
    Idle {
        at: Junction,
    },
    /// Offline for a while.
    Break {
        at: Junction,
        until_ms: u64,
    },
    /// On the way to where its node has seen riders wait.
    Roaming(Leg),
    ToPickup(Trip),
    /// At the pickup, until the node has seen the boarding code.
    Boarding {
        trip: Trip,
        arrived_ms: u64,
        code: Option<String>,
        refused: u32,
    },
    ToDrop(Trip),
    /// At the destination, until the node has the rider's signature.
    Paying(Trip),
}

/// A leg of a ride.
#[derive(Clone, Copy)]
pub(super) struct Trip {
    ride: RideId,
    agreement: AgreementId,
    leg: Leg,
}

impl DriverPerson {
    pub(super) fn new(at: Junction, seats: u8) -> Self {
        Self {
            seats,
            task: Task::Idle { at },
            next_ms: None,
            screen: Screen::default(),
            unrecorded: BTreeSet::new(),
            wrong_passengers: BTreeSet::new(),
            mistyped_codes: BTreeSet::new(),
            noticing_ms: BTreeSet::new(),
            pickup_times_ms: Vec::new(),
            goal: None,
            heading_rides: HeadingRides::default(),
            stopped_ms: None,
            cancels: None,
            slowed_until_ms: 0,
            billed_ms: None,
            taximeter: taximeter::Taximeter::default(),
            overlap: None,
            online: false,
            break_ms: u64::MAX,
            idle_since_ms: WARM_UP_MS,
            looked_ms: 0,
            turn_ms: 0,
            direction: None,
            hire_ms: 0,
            stops_passed: 0,
            draws: 0,
            empty_m: 0,
            full_m: 0,
        }
    }

    /// When it next does something by itself.
    pub(super) fn acts_ms(&self) -> Option<u64> {
        let recording_ms = self.unrecorded.first().map(|(due_ms, _)| *due_ms);
        [self.next_ms, self.screen.answer_ms(), recording_ms, self.noticing_ms.first().copied()]
            .into_iter()
            .flatten()
            .min()
    }

    /// Ends what the car does. Returns where and when it can begin another drive: like a dispatcher's car, it first
    /// drives on to the next junction.
    fn stop(&mut self, shared: &Shared, at_ms: u64) -> (Junction, u64) {
        let mut at = self.at(shared, at_ms);
        if let Task::Roaming(leg) | Task::ToPickup(Trip { leg, .. }) = &self.task {
            (at, self.turn_ms) = leg.next_turn(shared, at_ms);
            self.empty_m += leg.driven_m(self.turn_ms);
            if leg.is_slowed(at_ms) {
                self.slowed_until_ms = self.turn_ms;
            }
        }
        self.task = Task::Idle { at };
        self.stopped_ms = None;
        self.billed_ms = None;
        (at, self.turn_ms.max(at_ms))
    }

    /// The driver does nothing any more.
    pub(super) fn quit(&mut self, shared: &Shared, at_ms: u64) {
        let (at, _) = self.stop(shared, at_ms);
        *self = Self {
            empty_m: self.empty_m,
            full_m: self.full_m,
            heading_rides: self.heading_rides,
            ..Self::new(at, self.seats)
        };
    }

    /// Whether the driver wants a ride.
    pub(super) const fn is_free(&self) -> bool {
        self.online && matches!(self.task, Task::Idle { .. } | Task::Roaming(_))
    }

    /// Where the car would set out from, or has set out from for its ride.
    pub(super) fn set_out_from(&self, shared: &Shared, at_ms: u64) -> Junction {
        match &self.task {
            Task::ToPickup(trip) | Task::ToDrop(trip) => trip.leg.from,
            _ => self.at(shared, at_ms),
        }
    }

    /// What is left of the car's present drive.
    pub(super) fn rest_of_drive(&self, shared: &Shared, at_ms: u64) -> RestOfDrive {
        let (Task::ToPickup(Trip { leg, .. }) | Task::ToDrop(Trip { leg, .. })) = &self.task else {
            return RestOfDrive::none(self.at(shared, at_ms));
        };
        // A detour holds the car up, as a stop does.
        let (end, ahead_ms, due_ms) = match leg.after_detour {
            Some(pickup) => {
                let drive_ms = |from| u64::from(shared.roads().drive(from, pickup).ms);
                (pickup, drive_ms(leg.at(shared, at_ms)), leg.due_ms + drive_ms(leg.to))
            }
            None => (leg.to, leg.ahead_ms(shared, at_ms), leg.due_ms),
        };
        RestOfDrive {
            end,
            ahead_ms,
            held_up_ms: due_ms.saturating_sub(at_ms + ahead_ms),
            standing_since_ms: leg.standing_since(at_ms),
            is_stopped_for_good: self.stopped_ms.is_some(),
        }
    }

    pub(super) fn ride(&self) -> Option<RideId> {
        match &self.task {
            Task::Idle { .. } | Task::Break { .. } | Task::Roaming(_) => None,
            Task::ToPickup(trip) | Task::ToDrop(trip) | Task::Paying(trip) => Some(trip.ride),
            Task::Boarding { trip, .. } => Some(trip.ride),
        }
    }

    /// When the passenger on board ends a hire.
    fn hired_until_ms(&self) -> Option<u64> {
        let Task::ToDrop(trip) = &self.task else { return None };
        (self.hire_ms > 0).then_some(trip.leg.due_ms)
    }

    /// Where the car is now.
    fn at(&self, shared: &Shared, at_ms: u64) -> Junction {
        match &self.task {
            Task::Idle { at } | Task::Break { at, .. } => *at,
            // Ahead by about as much as a position ages until the next one.
            Task::Roaming(leg) => leg.next_turn(shared, at_ms).0,
            Task::ToPickup(trip) | Task::ToDrop(trip) => trip.leg.at(shared, at_ms),
            Task::Boarding { trip, .. } | Task::Paying(trip) => trip.leg.to,
        }
    }
}

fn profile(shared: &Shared, host: u32, seats: u8) -> DriverProfile {
    DriverProfile {
        class: Class::STANDARD,
        seats: Seats::new(seats.clamp(1, 16)).unwrap_or(Seats::ONE),
        features: Features::NONE,
        tariff: shared.options.tariff,
        accept_mode: if shared.decides(host) { AcceptMode::Ask } else { AcceptMode::Auto },
        precision: shared.settings.driver_precision,
        discount: 0,
        vehicle: VehicleCard {
            plate: Text::new(format!("SIM {}", if shared.options.is_open { host + 1 } else { 1 }))
                .unwrap_or_default(),
            model: Text::new("Estate").unwrap_or_default(),
            colour: Text::new("blue").unwrap_or_default(),
            photo: None,
            credential_salt: None,
        },
    }
}

impl Host {
    pub(super) fn driver(&mut self) -> &mut DriverPerson {
        match &mut self.person {
            Person::Driver(person) => person,
            _ => unreachable!("a rider does not drive"),
        }
    }

    fn move_to(&mut self, shared: &Shared, at_ms: u64, place: GeoPoint) {
        self.execute(shared, at_ms, Action::Move(Private(place)));
    }

    pub(super) fn driver_starts(&mut self, shared: &Shared, at_ms: u64) {
        let at = self.driver().at(shared, at_ms);
        self.update_screen(at_ms);
        self.move_to(shared, at_ms, shared.roads().point(at));
        self.choose_goal(shared, at_ms, at);
        if let Task::Break { until_ms, .. } = self.driver().task {
            self.driver().next_ms = Some(until_ms.max(at_ms));
            return;
        }
        if self.driver().break_ms == u64::MAX {
            self.plan_break(shared, at_ms);
        }
        self.go_online(shared, at_ms);
        self.choose_next_rides(shared, at_ms);
        // What the node knows of the ride may differ from what the person remembers.
        match self.driver().ride() {
            None => match self.waiting_ride(at_ms) {
                Some(ride) => self.set_out(shared, at_ms, ride),
                None => self.rest_or_wait(shared, at_ms),
            },
            Some(ride) => {
                let state = self.ride(at_ms, ride).map(|view| view.state);
                match state {
                    Some(state) if is_under_way(state) => self.driver().next_ms = Some(at_ms),
                    _ => self.become_idle(shared, at_ms),
                }
            }
        }
    }

    fn go_online(&mut self, shared: &Shared, at_ms: u64) {
        let online = Action::GoOnline(profile(shared, self.id, self.driver().seats));
        self.driver().online = true;
        if let Some(Err(error)) = self.execute(shared, at_ms, online) {
            let text = format!("driver {} cannot go online: {error}", self.id);
            self.say(at_ms, OutgoingKind::Violation("R", text));
        }
    }

    /// The node says something about a ride.
    pub(super) fn driver_hears(&mut self, shared: &Shared, at_ms: u64, ride: RideId, state: RideState) {
        self.update_screen(at_ms);
        if state == RideState::Completed {
            self.collect(shared, at_ms, ride);
        }
        match state {
            RideState::Firm => _ = self.note_overlap(shared, at_ms, ride),
            RideState::EnRoute if self.driver().ride().is_none() => self.set_out(shared, at_ms, ride),
            state if !is_under_way(state) && self.driver().ride() == Some(ride) => {
                self.check_true_ending(shared, at_ms, ride);
                self.state_missing_sum(shared, at_ms, ride);
                let hired_until_ms = self.driver().hired_until_ms().filter(|until_ms| *until_ms > at_ms);
                self.become_idle(shared, at_ms);
                // An order ends a ride that is hours overdue, but the passenger still keeps the car.
                if let Some(until_ms) = hired_until_ms {
                    return self.go_offline_until(shared, at_ms, until_ms);
                }
                // After an unsigned ending or a wrong passenger, the node waits for the driver's word that the car is empty.
                let is_unsigned = self.ride(at_ms, ride).is_some_and(|view| !view.signed);
                let must_let_out =
                    self.first_step(at_ms).is_some_and(|first| first.step == DriverStep::LetOut);
                if (state == RideState::Completed && is_unsigned || must_let_out) && self.driver().online {
                    self.go_online(shared, at_ms);
                }
            }
            RideState::InProgress if self.driver().ride() == Some(ride) => {
                self.choose_next_rides(shared, at_ms);
                // The door may be open before the next look.
                if let Task::Boarding { arrived_ms, .. } = &self.driver().task {
                    let ready = (*arrived_ms + shared.boarding_ms).max(at_ms);
                    self.driver().next_ms = Some(ready);
                }
            }
            _ => {}
        }
    }

    fn set_out(&mut self, shared: &Shared, at_ms: u64, ride: RideId) {
        let Some(view) = self.ride(at_ms, ride) else { return };
        let (Some(pickup), Some(agreement)) = (view.pickup, view.agreement) else {
            let text = format!("driver {} is on its way and does not know where to go", self.id);
            return self.say(at_ms, OutgoingKind::Violation("P8.7", text));
        };
        let (from, left_ms) = self.driver().stop(shared, at_ms);
        let to = shared.roads().snap(*pickup.expose());
        let leg = Leg::new(shared, from, to, left_ms);
        self.note_promise(shared, view.eta, &leg);
        self.note_way_to_goal(shared, from);
        let leg = self.draw_mishap(shared, leg);
        let person = self.driver();
        person.next_ms = Some(leg.next_fix(at_ms));
        person.stops_passed = 0;
        person.task = Task::ToPickup(Trip { ride, agreement, leg });
    }

    /// Keeps a promise for the check *punctual*, if the node has speeds or has learned a pace.
    fn note_promise(&mut self, shared: &Shared, eta: Option<Duration>, leg: &Leg) {
        let has_learned = || self.market.as_ref().is_some_and(|market| market.pace() != 1.0);
        if let Some(eta) = eta.filter(|eta| shared.options.checks_service && *eta >= ETA_STEP)
            && leg.from != leg.to
            && (shared.roads().knowledge() == Knowledge::MapWithSpeeds || has_learned())
        {
            self.driver().pickup_times_ms.push([leg.due_ms - leg.left_ms, eta.as_millis().into()]);
        }
    }

    fn become_idle(&mut self, shared: &Shared, at_ms: u64) {
        self.driver().idle_since_ms = at_ms;
        self.driver().count_heading_ride(shared);
        let (at, _) = self.driver().stop(shared, at_ms);
        self.rest_or_wait(shared, at_ms);
        self.move_to(shared, at_ms, shared.roads().point(at));
        self.choose_goal(shared, at_ms, at);
        self.return_online(shared, at_ms);
        if shared.options.has_next_rides
            && self.driver().ride().is_none()
            && let Some(ride) = self.waiting_ride(at_ms)
        {
            self.set_out(shared, at_ms, ride);
        }
    }

    /// A rider at the car says something.
    pub(super) fn driver_is_told(&mut self, shared: &Shared, at_ms: u64, from: u32, remark: Remark) {
        match remark {
            Remark::Code { agreement, code, direction } => {
                let Task::Boarding { trip, code: known, .. } = &mut self.driver().task else { return };
                if trip.agreement == agreement && known.is_none() {
                    *known = Some(code);
                    self.driver().direction = direction;
                    self.driver().hire_ms = shared.operations.hire_ms(from.wrapping_sub(shared.fleet));
                    self.proceed(shared, at_ms);
                }
            }
            Remark::Gone { agreement } => {
                let Task::Boarding { trip, .. } = &self.driver().task else { return };
                let trip = *trip;
                if trip.agreement == agreement && !self.board_passer_by(shared, at_ms, trip) {
                    self.execute(shared, at_ms, Action::Cancel(trip.ride));
                }
            }
            Remark::Later { agreement, at_ms: booked_ms } => {
                if let Task::Boarding { trip, arrived_ms, .. } = &mut self.driver().task
                    && trip.agreement == agreement
                {
                    *arrived_ms = booked_ms;
                    self.driver().next_ms = Some(booked_ms.max(at_ms));
                }
            }
            Remark::Here(_) | Remark::There { .. } | Remark::Sum(_) => {}
        }
    }

    /// Takes the driver's next step, which is due.
    pub(super) fn driver_acts(&mut self, shared: &Shared, at_ms: u64) {
        self.record_cash(shared, at_ms);
        self.notice_sums(shared, at_ms);
        let is_due = self.driver().next_ms.is_some_and(|next| next <= at_ms);
        if !self.answer(shared, at_ms) && is_due {
            self.proceed(shared, at_ms);
        }
    }

    fn proceed(&mut self, shared: &Shared, at_ms: u64) {
        if self.cancel_if_told(shared, at_ms) {
            return;
        }
        self.end_detour_if_due(shared, at_ms);
        let here = self.driver().at(shared, at_ms);
        let place = shared.roads().point(here);
        if let Task::ToPickup(trip) = self.driver().task
            && shared.cancels(self.id, trip.leg.left_ms)
            && let Some(Ok(_)) = self.execute(shared, at_ms, Action::Cancel(trip.ride))
        {
            return;
        }
        self.follow_change(shared, at_ms);
        self.stop_if_due(shared, at_ms);
        let (works, _) = shared.shift_at(self.id, at_ms);
        match &mut self.driver().task {
            Task::Idle { .. } => self.rest_or_reposition(shared, at_ms),
            Task::Break { .. } => self.end_break(shared, at_ms),
            Task::Roaming(_) if !works => self.take_break(shared, at_ms),
            Task::Roaming(leg) => {
                let leg = *leg;
                if at_ms < leg.due_ms {
                    self.driver().next_ms = Some(leg.next_fix(at_ms));
                } else {
                    self.driver().stop(shared, at_ms);
                    self.rest_or_wait(shared, at_ms);
                }
                self.move_to(shared, at_ms, place);
            }
            Task::ToPickup(trip) | Task::ToDrop(trip) if at_ms < trip.leg.due_ms => {
                let leg = trip.leg;
                self.report_fix(shared, at_ms, leg);
                if let Task::ToDrop(trip) = self.driver().task {
                    self.choose_next_rides(shared, at_ms);
                    self.bill_if_hurried(shared, at_ms, trip);
                }
            }
            Task::ToPickup(trip) => {
                let trip = *trip;
                let person = self.driver();
                person.empty_m += u64::from(trip.leg.drive_m);
                person.taximeter = taximeter::Taximeter { started_ms: at_ms, earlier_m: 0 };
                person.task = Task::Boarding { trip, arrived_ms: at_ms, code: None, refused: 0 };
                self.move_to(shared, at_ms, place);
                self.execute(shared, at_ms, Action::Arrive(trip.ride));
                if !self.board_wrong_passenger(shared, at_ms, trip) {
                    self.knock(at_ms);
                }
            }
            Task::Boarding { trip, arrived_ms, code, refused } => {
                let (ride, arrived_ms, code, refused) = (trip.ride, *arrived_ms, code.clone(), *refused);
                self.board(shared, at_ms, ride, arrived_ms, code, refused);
            }
            Task::ToDrop(trip) => {
                let trip = *trip;
                if self.next_stop(shared, at_ms, trip.ride).is_some() {
                    self.move_to(shared, at_ms, place);
                    return self.pass_stop(shared, at_ms, trip);
                }
                let person = self.driver();
                person.task = Task::Paying(trip);
                person.next_ms = Some(at_ms + REPEAT_DELAY_MS);
                let billed_ms = person.billed_ms;
                if !person.wrong_passengers.contains(&trip.agreement) {
                    let remark = Remark::There { at_ms, billed_ms: billed_ms.unwrap_or(at_ms) };
                    self.say(at_ms, OutgoingKind::Call { agreement: trip.agreement, remark });
                }
                self.move_to(shared, at_ms, place);
                if billed_ms.is_none() {
                    self.bill(shared, at_ms, trip);
                }
            }
            Task::Paying(trip) => {
                // A node that was down when we arrived has not been told yet.
                let trip = *trip;
                self.driver().next_ms = Some(at_ms + 10 * REPEAT_DELAY_MS);
                let told = self.ride(at_ms, trip.ride).is_some_and(|view| view.total.is_some());
                if !told {
                    self.bill(shared, at_ms, trip);
                } else if let Some(next) = self.waiting_ride(at_ms) {
                    self.set_out(shared, at_ms, next);
                }
            }
        }
    }

    /// The first stop that is still ahead. Only the rides of an open run have stops.
    fn next_stop(&mut self, shared: &Shared, at_ms: u64, ride: RideId) -> Option<GeoPoint> {
        let passed = self.driver().stops_passed;
        let market = self.market.as_ref().filter(|_| shared.options.is_open)?;
        Some(market.itinerary(ride, self.clock.reads(at_ms))?.via.get(passed)?.point.0)
    }

    fn pass_stop(&mut self, shared: &Shared, at_ms: u64, trip: Trip) {
        self.driver().stops_passed += 1;
        let passed = RouteCommand::Passed(trip.ride, self.driver().stops_passed);
        self.execute(shared, at_ms, passed.into());
        self.depart(shared, at_ms, trip);
    }

    /// Ends a ride whose passenger has not come. Returns false while it is too early to claim a no-show.
    fn give_up(&mut self, shared: &Shared, at_ms: u64, ride: RideId) -> bool {
        let claim = shared.options.is_open.then(|| self.execute(shared, at_ms, Action::NoShow(ride)));
        match claim.flatten() {
            Some(Err(Refusal::TooEarly { .. })) => return false,
            Some(Ok(_)) => {}
            _ => drop(self.execute(shared, at_ms, Action::Cancel(ride))),
        }
        true
    }

    /// Tells the rider that the car is here.
    fn knock(&mut self, at_ms: u64) {
        let Task::Boarding { trip, arrived_ms, refused, .. } = &self.driver().task else { return };
        let arrival = Arrival {
            agreement: trip.agreement,
            at_ms: *arrived_ms,
            set_out: trip.leg.from,
            drive_m: trip.leg.drive_m,
            drive_ms: u32::try_from(trip.leg.due_ms - trip.leg.left_ms).unwrap_or(u32::MAX),
            show_secret: *refused > 0,
        };
        let agreement = trip.agreement;
        self.say(at_ms, OutgoingKind::Call { agreement, remark: Remark::Here(arrival) });
        self.driver().next_ms = Some(at_ms + REPEAT_DELAY_MS);
    }

    fn board(
        &mut self,
        shared: &Shared,
        at_ms: u64,
        ride: RideId,
        arrived_ms: u64,
        code: Option<String>,
        refused: u32,
    ) {
        let state = self.ride(at_ms, ride).map(|view| view.state);
        if state == Some(RideState::InProgress) {
            let ready = arrived_ms + shared.boarding_ms;
            if at_ms < ready {
                self.driver().next_ms = Some(ready);
            } else if let Task::Boarding { trip, .. } = self.driver().task {
                self.depart(shared, at_ms, trip);
            }
            return;
        }
        if state == Some(RideState::Firm) || state == Some(RideState::EnRoute) {
            // The node was down when we arrived.
            self.execute(shared, at_ms, Action::Arrive(ride));
        }
        // The passenger has said the digits, and sits in the car with a dark phone.
        if refused > 0 && shared.stays_dark(self.id, arrived_ms) {
            self.driver().next_ms = Some(at_ms + REPEAT_DELAY_MS);
            self.execute(shared, at_ms, Action::BoardUnconfirmed(ride));
            return;
        }
        let Some(code) = code else {
            if at_ms >= arrived_ms + PICKUP_TIMEOUT_MS && self.give_up(shared, at_ms, ride) {
                self.driver().next_ms = Some(at_ms + REPEAT_DELAY_MS);
            } else {
                self.knock(at_ms);
            }
            return;
        };
        self.driver().next_ms = Some(at_ms + REPEAT_DELAY_MS);
        let code = self.type_code(shared, code);
        let answer = self.execute(shared, at_ms, Action::Board(ride, code));
        let boarded = self.ride(at_ms, ride).is_some_and(|view| view.state == RideState::InProgress);
        if !boarded
            && (matches!(answer, Some(Err(_))) || refused > 0 || at_ms > arrived_ms + 2 * REPEAT_DELAY_MS)
            && let Task::Boarding { code, refused, .. } = &mut self.driver().task
        {
            // Ask again, for the secret this time.
            *code = None;
            *refused += 1;
        }
    }

    /// Drives from the end of a leg to the next stop, or to the destination.
    fn depart(&mut self, shared: &Shared, at_ms: u64, Trip { ride, agreement, leg }: Trip) {
        let goal = self.next_stop(shared, at_ms, ride).or_else(|| Some(self.ride(at_ms, ride)?.drop?.0));
        let Some(to) = goal.map(|goal| shared.roads().snap(goal)).or(self.driver().direction) else {
            // The destination comes with the boarding; look again in a moment.
            self.driver().next_ms = Some(at_ms + REPEAT_DELAY_MS / 4);
            return;
        };
        let from = leg.to;
        let mut leg = Leg::new(shared, from, to, at_ms);
        let person = self.driver();
        leg.due_ms += person.hire_ms;
        person.full_m += u64::from(leg.drive_m);
        person.task = Task::ToDrop(Trip { ride, agreement, leg });
        person.next_ms = Some(leg.next_fix(at_ms));
    }
}

const fn is_under_way(state: RideState) -> bool {
    matches!(
        state,
        RideState::Held
            | RideState::Committed
            | RideState::Firm
            | RideState::EnRoute
            | RideState::Arrived
            | RideState::InProgress
    )
}
