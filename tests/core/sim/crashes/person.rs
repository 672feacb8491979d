//! The people of a scenario. They look at their nodes, remember what they have done, and try
//! again what did not work, also after a crash.

use hailmesh_market::{Action, Preferences, RideOrder, RideView, Role};
use hailmesh_sim::cluster::people::{
    DriverHabit, HERE, NEAR, RiderHabit, THERE, place, profile, ride_request, rides_had, usd,
};
use hailmesh_sim::cluster::{Cluster, Name};
use hailmesh_types::Text;
use hailmesh_wire::{AcceptMode, RideState};

use super::scenario::{CAR_CHANGE_MS, Scenario};

/// How often people look at a node that has something new.
pub(crate) const POLL_INTERVAL_MS: u64 = 500;
/// How long people wait before they try the same thing again, or look without news.
const RETRY_DELAY_MS: u64 = 2_000;
/// Until when a driver who takes next rides waits for one.
const NEXT_RIDE_WAIT_MS: u64 = 60_000;
/// How often a rider asks for a ride before it gives up.
const TRIES_MAX: u32 = 8;

/// What a person remembers.
#[derive(Debug, Clone, Default)]
pub(crate) struct Person {
    /// The run of the node and the events in it at the last look.
    seen: (u64, usize),
    looked_ms: u64,
    tried_ms: Option<u64>,
    /// Rides asked for.
    tries: u32,
    /// Has done what this person does only once: haggle, mistype, dispute, restart the app.
    erred: bool,
    rated: bool,
    /// Has restarted the app.
    pub(crate) started_again: bool,
    /// Wants nothing more.
    pub(crate) is_done: bool,
}

impl Person {
    /// Looks at the node if there is a reason, and does what is next.
    pub(crate) fn act(&mut self, cluster: &mut Cluster, name: Name, scenario: &Scenario) {
        let host = &cluster.hosts[name];
        let now = (host.run, host.events.len());
        if !host.is_up() || (self.seen == now && cluster.now_ms < self.looked_ms + RETRY_DELAY_MS) {
            return;
        }
        (self.seen, self.looked_ms) = (now, cluster.now_ms);
        if host.role == Some(Role::Driver) {
            self.drive(cluster, name, scenario);
        } else {
            self.ride(cluster, name, scenario);
        }
    }

    fn may_try(&mut self, now_ms: u64) -> bool {
        let may = self.tried_ms.is_none_or(|at| now_ms >= at + RETRY_DELAY_MS);
        if may {
            self.tried_ms = Some(now_ms);
        }
        may
    }

    fn drive(&mut self, cluster: &mut Cluster, name: Name, scenario: &Scenario) {
        let rides = cluster.rides(name);
        let is_first = rides_had(&rides) == 0;
        let habit = if is_first || !scenario.again { scenario.driver } else { DriverHabit::Drives };
        if let Some(nearer_ms) = scenario.nearer_ms.filter(|_| name == 1) {
            if cluster.now_ms >= nearer_ms {
                cluster.go_online(name, NEAR, profile(AcceptMode::Auto));
            }
        } else if cluster.now_ms >= scenario.online_ms {
            let mode = if habit == DriverHabit::Haggles { AcceptMode::Ask } else { AcceptMode::Auto };
            cluster.go_online(name, HERE, profile(mode));
        }
        let mut live = rides.iter().filter(|ride| !ride.state.is_over());
        let open = live.clone().rfind(|ride| ride.total.is_none()).or(live.next());
        self.is_done = open.is_none();
        let Some(ride) = open else { return self.rate(cluster, name, scenario, &rides) };
        if scenario.nearer_ms.is_some_and(|at| cluster.now_ms < at + CAR_CHANGE_MS) {
            return;
        }
        if scenario.chains
            && is_first
            && ride.state == RideState::InProgress
            && rides[0].state != RideState::EnRoute
            && cluster.now_ms < NEXT_RIDE_WAIT_MS
        {
            let mut preferences = Preferences::default();
            preferences.next_ride = Some(true);
            cluster.execute(name, Action::Prefer(preferences)).ok();
            return;
        }
        let next = habit.next_action(ride, self.erred, cluster.boarding_code(ride));
        if let Some(command) = next.filter(|_| self.may_try(cluster.now_ms)) {
            self.erred |= habit.is_done_once(&command);
            if habit == DriverHabit::MissesRider && matches!(command, Action::Arrive(_)) {
                cluster.execute(name, Action::Move(place(NEAR))).ok();
            }
            cluster.execute(name, command).ok();
        }
    }

    fn ride(&mut self, cluster: &mut Cluster, name: Name, scenario: &Scenario) {
        let rides = cluster.rides(name);
        // The second ride only shows how the slots go on.
        let habit = if rides_had(&rides) == 0 { scenario.rider } else { RiderHabit::Cancels };
        let Some(ride) = rides.iter().find(|ride| !ride.state.is_over()) else {
            return self.want(cluster, name, scenario, &rides);
        };
        self.is_done = false;
        let car_comes = matches!(ride.state, RideState::EnRoute | RideState::Arrived);
        if habit == RiderHabit::StartsAgain && !self.started_again && car_comes {
            self.started_again = true;
            return cluster.crash(name);
        }
        let next = habit.next_action(ride, self.erred);
        if let Some(command) = next.filter(|_| self.may_try(cluster.now_ms)) {
            self.erred |= habit.is_done_once(&command);
            cluster.execute(name, command).ok();
        }
    }

    /// A rider without a ride asks for one, or is done.
    fn want(&mut self, cluster: &mut Cluster, name: Name, scenario: &Scenario, rides: &[RideView]) {
        let is_satisfied = rides_had(rides) > usize::from(scenario.again);
        if is_satisfied || self.tries >= TRIES_MAX {
            if !is_satisfied {
                cluster.checker.violation("L1", format!("host {name} never got a ride"));
            }
            self.is_done = true;
            return self.rate(cluster, name, scenario, rides);
        }
        if cluster.now_ms >= scenario.wanted_ms && self.may_try(cluster.now_ms) {
            let max_fare = (scenario.driver == DriverHabit::Haggles).then(|| usd(900));
            let mut order = RideOrder { max_fare, ..ride_request(NEAR, THERE) };
            order.allows_next_ride = Some(scenario.chains);
            order.via.extend(scenario.changes.map(|_| super::route::waypoint(0)));
            if cluster.execute(name, order).is_ok() {
                self.tries += 1;
            }
        }
    }

    /// Rates a completed ride, once.
    fn rate(&mut self, cluster: &mut Cluster, name: Name, scenario: &Scenario, rides: &[RideView]) {
        let completed = rides.iter().find(|ride| ride.state == RideState::Completed);
        if let Some(ride) = completed.filter(|_| scenario.rates && !self.rated) {
            self.rated = true;
            cluster.execute(name, Action::Rate(ride.ride, 5, Text::default())).ok();
        }
    }
}
