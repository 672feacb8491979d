//! A member and its car: it promises bookings, decides by hand, and drives where its node leads.

use std::collections::BTreeSet;

use ed25519_dalek::SigningKey;
use hailmesh_coop::booking::{OwnPromise, PromiseState, REMINDER_LEAD_TIME, Schedule};
use hailmesh_coop::{Profile, QUESTION_LIFE};
use hailmesh_market::coop::CoopCommand;
use hailmesh_market::matching::{Spot, StraightLine, TravelTime as _};
use hailmesh_market::route::{ChangeState, RouteCommand};
use hailmesh_market::{Action, Completion, DriverProfile, Preferences, RideId, RideView, Role, Update};
use hailmesh_sim::cluster::{Cluster, Name, people};
use hailmesh_sim::draws::Draws;
use hailmesh_sim::driver_model::{Decision, DriverModel};
use hailmesh_types::{CashStep, Cell, Duration, GeoPoint, Private, Resolution, Text, Timestamp};
use hailmesh_wire::{AcceptMode, RideState};

use super::MINUTE_MS;
use super::office::Office;
use super::passenger::Passenger;

/// How often a car moves and its driver takes the next step.
const STEP_MS: u32 = 10_000;
/// A ride takes between these shares of its estimate, percent.
const TRAFFIC_PERCENT: (u32, u32) = (80, 140);
/// The time at a stop.
const STOP_MS: u64 = 3 * MINUTE_MS;
/// A driver whose passenger is ready and cannot board gives up after so long.
const BOARDING_TIME_MAX: Duration = Duration::from_mins(10);
/// A driver whose bill is not signed ends the ride alone after so long.
const SIGNATURE_WAIT_MS: u64 = 90 * MINUTE_MS;
/// How often a member looks at the open bookings, and how often its node asks while a promise is near.
const BOARD_INTERVAL_MS: u64 = 10 * MINUTE_MS;
const NEAR_INTERVAL_MS: u64 = MINUTE_MS / 2;

/// How a member behaves.
#[derive(Debug, Clone, Copy, PartialEq)]
#[non_exhaustive]
pub struct Habits {
    /// How the member answers requests. It declines none that it has promised.
    pub model: DriverModel,
    /// The share of the member's looks at the open bookings in which it promises the first that it can.
    pub promises: f64,
    /// The share of the member's promises that it takes back an hour before.
    pub withdraws: f64,
    /// The share of the member's promises for which it does not answer.
    pub oversleeps: f64,
    /// Whether the member takes a next ride with a passenger on board (P34).
    pub takes_next_rides: bool,
}

impl Habits {
    /// A member that promises all bookings that it can, keeps its promises, and accepts every request in 2 to 8 s.
    pub const RELIABLE: Self = Self {
        model: DriverModel::accepting(1.0, 0.0),
        promises: 1.0,
        withdraws: 0.0,
        oversleeps: 0.0,
        takes_next_rides: false,
    };
    /// The habits of the members of a co-op as it starts.
    pub const CO_OP: Self = Self {
        model: DriverModel::CO_OP,
        promises: 0.1,
        withdraws: 0.05,
        oversleeps: 0.05,
        takes_next_rides: false,
    };
}

pub(super) struct Car {
    pub(super) host: Name,
    habits: Habits,
    offer: DriverProfile,
    identity: SigningKey,
    schedule: Schedule,
    at: GeoPoint,
    draws: Draws,
    /// The rides that its node shows as open.
    rides: BTreeSet<RideId>,
    /// The request on the screen, and the answer.
    shown: Option<(RideId, Option<Decision>)>,
    job: Option<Job>,
    next_step_ms: u64,
    next_question_ms: u64,
    next_look_ms: u64,
}

/// A firm ride.
struct Job {
    ride: RideId,
    traffic_percent: u32,
    arrived_at: Option<Timestamp>,
    /// Whether the passenger on board has not allowed a next ride.
    is_private: bool,
    /// From boarding on, what the passenger says of the way. It counts while the node shows none.
    spoken_goals: Option<Vec<GeoPoint>>,
}

impl Car {
    pub(super) fn new(
        cluster: &mut Cluster,
        office: &mut Office,
        seed: u64,
        at: GeoPoint,
        habits: Habits,
    ) -> Self {
        let host = office.join(cluster, Role::Driver);
        let mut offer = DriverProfile { precision: Resolution::DRIVER, ..people::profile(AcceptMode::Ask) };
        offer.vehicle.plate = Text::new(format!("HM {host}")).expect("short");
        office.enrol(cluster, host, &offer);
        let mut car = Self {
            host,
            habits,
            offer,
            identity: people::keys(seed, host, None, 0).identity,
            schedule: Schedule::default(),
            at,
            draws: Draws::of(seed, 1, host as u64, 0),
            rides: BTreeSet::new(),
            shown: None,
            job: None,
            next_step_ms: 0,
            next_question_ms: 0,
            next_look_ms: cluster.now_ms + host as u64 * MINUTE_MS % BOARD_INTERVAL_MS,
        };
        car.follow_prices(cluster, &office.conditions.profile);
        car
    }

    pub(super) fn follow_prices(&mut self, cluster: &mut Cluster, profile: &Profile) {
        self.offer.tariff = profile.fares[0].tariff(profile.currency);
        cluster.hosts[self.host].is_online = false;
    }

    pub(super) fn change_vehicle(&mut self, cluster: &mut Cluster, office: &mut Office) {
        self.offer.vehicle.plate =
            Text::new(format!("HM {} {}", self.host, self.draws.between(10, 99))).expect("short");
        cluster.execute(self.host, Action::GoOnline(self.offer.clone())).ok();
        office.enrol(cluster, self.host, &self.offer);
    }

    pub(super) fn act(&mut self, cluster: &mut Cluster, office: &mut Office, waiting: &mut [Passenger]) {
        let host = self.host;
        if !cluster.hosts[host].is_up() {
            return;
        }
        if !cluster.hosts[host].is_online {
            self.rides.extend(cluster.rides(host).iter().map(|view| view.ride));
            cluster.execute(host, Action::Move(Private(self.at))).ok();
            if self.habits.takes_next_rides {
                let mut preferences = Preferences::default();
                preferences.next_ride = Some(true);
                cluster.execute(host, Action::Prefer(preferences)).ok();
            }
            cluster.hosts[host].is_online =
                cluster.execute(host, Action::GoOnline(self.offer.clone())).is_ok();
        }
        if cluster.now_ms >= self.next_question_ms.min(self.next_look_ms) {
            self.ask_desk(cluster, office);
        }
        let events = std::mem::take(&mut cluster.hosts[host].events).into_iter();
        self.rides.extend(
            events.filter_map(|event| if let Update::Ride { ride, .. } = event { Some(ride) } else { None }),
        );
        if cluster.now_ms < self.next_step_ms {
            return;
        }
        let first = cluster.hosts[host]
            .market
            .as_ref()
            .and_then(|market| market.plan(cluster.time(host)).first().map(|first| first.ride));
        for ride in self.rides.clone() {
            match cluster.ride(host, ride).filter(|view| !view.state.is_over()) {
                None => _ = self.rides.remove(&ride),
                Some(view) if view.wanted.is_some() => self.decide(cluster, ride),
                Some(view) if view.total.is_none() => {
                    if first == Some(ride) {
                        self.drive(cluster, office, &view, waiting);
                    }
                }
                // The desk that had this ride may have been replaced.
                Some(_) if cluster.now_ms >= self.next_step_ms + SIGNATURE_WAIT_MS => {
                    _ = cluster.execute(host, Action::EndAlone(ride))
                }
                Some(_) => {}
            }
        }
    }

    /// A number from 0 to 1 that says what becomes of a promise.
    fn draw_for(&self, own: &OwnPromise) -> f64 {
        Draws::of(own.promise.number, 2, self.host as u64, 0).unit()
    }

    fn ask_desk(&mut self, cluster: &mut Cluster, office: &mut Office) {
        let (now, loss) = (cluster.time(self.host), cluster.network.loss);
        let is_near =
            |own: &OwnPromise| own.is_binding() && now + REMINDER_LEAD_TIME >= own.booking.pickup_at;
        let regretted = self
            .schedule
            .promises()
            .iter()
            .find(|own| is_near(own) && self.draw_for(own) < self.habits.withdraws);
        if let Some(booking) = regretted.map(|own| own.booking.id) {
            self.schedule.withdraw(now, booking).ok();
        }
        let here = Some(Cell::at(self.at, Resolution::TOPIC));
        let question = self.schedule.question(now, cluster.identity(office.host), &self.identity, here);
        let answer = (!self.draws.chance(loss)).then(|| {
            let desk_time = cluster.time(office.host);
            office.with_desk(cluster, |desk, conditions, cluster| {
                let member = conditions.members.get(&cluster.identity(self.host))?;
                let is_fresh = (now - QUESTION_LIFE..=now + QUESTION_LIFE).contains(&desk_time);
                is_fresh.then(|| desk.answer(desk_time, member, &question))
            })?
        });
        let board = answer.flatten().filter(|_| !self.draws.chance(loss));
        self.schedule.update(now, board.as_ref().map(|board| &board.verdicts[..]));
        let board = board.unwrap_or_default();
        self.schedule.is_hailed_late |= board.hails_late;
        if cluster.now_ms >= self.next_look_ms {
            self.next_look_ms = cluster.now_ms + BOARD_INTERVAL_MS;
            let known: Vec<_> = self.schedule.promises().iter().map(|own| own.booking.id).collect();
            let mut new = board.open.iter().filter(|open| !known.contains(&open.id));
            if self.draws.chance(self.habits.promises) {
                let periods = office.conditions.prices.classes[0].periods_for(&self.offer.tariff);
                new.any(|open| {
                    self.schedule
                        .promise(now, open, &open.priced(&self.offer, &periods), CashStep::ONE)
                        .is_ok()
                });
            }
        }
        cluster.tell_coop(self.host, CoopCommand::PromisedTimes(self.schedule.promised_times())).ok();
        let is_urgent = self
            .schedule
            .promises()
            .iter()
            .any(|own| is_near(own) || own.is_repeated(now) && own.state != PromiseState::Promised);
        self.next_question_ms = if is_urgent { cluster.now_ms + NEAR_INTERVAL_MS } else { u64::MAX };
    }

    fn decide(&mut self, cluster: &mut Cluster, ride: RideId) {
        if self.shown.is_none_or(|(shown, _)| shown != ride) {
            let decision = self.habits.model.decide(cluster.now_ms, Draws::of(self.draws.next(), 0, 0, 0));
            let pickup_at = cluster.ride(self.host, ride).and_then(|view| view.details.pickup_at);
            let promised =
                self.schedule.promises().iter().find(|own| Some(own.booking.pickup_at) == pickup_at);
            let decision = match promised {
                Some(own) if own.promise.withdrawn || self.draw_for(own) >= 1.0 - self.habits.oversleeps => {
                    None
                }
                Some(_) => decision.map(|decision| Decision { is_yes: true, ..decision }),
                None => decision,
            };
            self.shown = Some((ride, decision));
        }
        if let Some((_, Some(decision))) = self.shown
            && cluster.now_ms >= decision.at_ms
        {
            cluster
                .execute(
                    self.host,
                    if decision.is_yes { Action::Accept(ride) } else { Action::Decline(ride) },
                )
                .ok();
        }
    }

    fn drive(
        &mut self,
        cluster: &mut Cluster,
        office: &Office,
        view: &RideView,
        waiting: &mut [Passenger],
    ) -> Option<()> {
        let (ride, pickup, now) = (view.ride, view.pickup?.0, cluster.clock());
        self.next_step_ms = cluster.now_ms + u64::from(STEP_MS);
        self.job.take_if(|job| job.ride != ride);
        let traffic_percent = self.draws.between(TRAFFIC_PERCENT.0, TRAFFIC_PERCENT.1);
        let job = self.job.get_or_insert(Job {
            ride,
            traffic_percent,
            arrived_at: None,
            is_private: false,
            spoken_goals: None,
        });
        let mut passenger = waiting
            .iter_mut()
            .filter(|passenger| passenger.trip.from == pickup && passenger.ride_name == view.name);
        let command = match view.state {
            RideState::Arrived => {
                let passenger = passenger.next().filter(|passenger| !passenger.has_cancelled);
                let arrived_at = *job.arrived_at.get_or_insert(now);
                let ready_at =
                    passenger.as_ref().map_or(arrived_at, |passenger| passenger.ready_at().max(arrived_at));
                if now > ready_at + BOARDING_TIME_MAX {
                    Action::Cancel(ride)
                } else {
                    Action::Board(ride, passenger.filter(|_| now >= ready_at)?.code.clone()?)
                }
            }
            RideState::InProgress => {
                if job.spoken_goals.is_none() {
                    let passenger = passenger.next()?;
                    job.spoken_goals = Some(passenger.trip.goals());
                    job.is_private = passenger.refuses_next_ride();
                    passenger.check_boarding(cluster, office, self.host, self.offer.vehicle.plate.as_str());
                    if passenger.boarded_at.replace(now).is_some() {
                        cluster.checker.violation("S4", "a passenger has boarded two cars");
                    }
                }
                if job.is_private && cluster.hosts[self.host].market.as_ref()?.snapshot(now).offer.is_some() {
                    job.is_private = false;
                    cluster
                        .checker
                        .violation("private", "a car offers a next ride without its passenger's consent");
                }
                self.follow_route(cluster, ride)?.then(|| Action::Complete(ride, Completion::default()))?
            }
            _ => self.move_to(cluster, pickup).then_some(Action::Arrive(ride))?,
        };
        cluster.execute(self.host, command).ok().map(drop)
    }

    /// One step with the passenger on board. Returns whether the car is at the destination.
    fn follow_route(&mut self, cluster: &mut Cluster, ride: RideId) -> Option<bool> {
        let itinerary = cluster.hosts[self.host].market.as_ref()?.itinerary(ride, cluster.time(self.host))?;
        if let Some(change) = itinerary.change.as_ref().filter(|change| change.state == ChangeState::Pending)
        {
            let answer = if change.runs_into_promise { RouteCommand::Decline } else { RouteCommand::Accept };
            return cluster.execute(self.host, answer(ride, change.number)).ok().map(|_| false);
        }
        let is_shown = itinerary.to.is_some() && itinerary.via.len() == itinerary.stops;
        let shown = itinerary.via.iter().skip(itinerary.passed).chain(&itinerary.to).map(|goal| goal.point.0);
        let goals = if is_shown { shown.collect() } else { self.job.as_ref()?.spoken_goals.clone()? };
        let (goal, later) = goals.split_first()?;
        let is_there = self.move_to(cluster, *goal);
        if is_there && !later.is_empty() {
            self.job.as_mut()?.spoken_goals = Some(later.to_vec());
            self.next_step_ms += STOP_MS;
            cluster.execute(self.host, RouteCommand::Passed(ride, itinerary.passed + 1)).ok();
        }
        Some(is_there && later.is_empty())
    }

    /// Returns whether the car is there.
    fn move_to(&mut self, cluster: &mut Cluster, goal: GeoPoint) -> bool {
        let line = StraightLine { speed_kmh: cluster.hosts[self.host].config.speed_kmh };
        let traffic = self.job.as_ref().map_or(100, |job| job.traffic_percent);
        let left_ms = line.drive(Spot::Point(self.at), Spot::Point(goal)).as_millis() / 100 * traffic;
        self.at = if left_ms > STEP_MS {
            self.at.part_way_to(goal, f64::from(STEP_MS) / f64::from(left_ms))
        } else {
            goal
        };
        cluster.execute(self.host, Action::Move(Private(self.at))).ok();
        self.at == goal
    }
}
