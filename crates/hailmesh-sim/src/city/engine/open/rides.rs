//! The rides of the application's nodes, for the checker and for the report.

use std::collections::BTreeSet;
use std::sync::Arc;

use hailmesh_market::codes::Refusal;
use hailmesh_market::{Action, Response, RideId, RideOrder, RideView, Update};
use hailmesh_types::{AgreementId, Role};
use hailmesh_wire::RideState;

use super::story::Line;
use super::{External, ExternalId, OpenRun};
use crate::city::Report;
use crate::city::engine::unserved;
use crate::city::messages::OutgoingKind;
use crate::city::people::Remark;
use crate::outcome::RideOutcome;
use crate::roads::Junction;
use crate::scenario::{Scenario, TripRequest, VehicleStart};
use crate::start_time::WARM_UP_MS;

/// One ride on one node.
#[derive(Default)]
pub(super) struct RideLog {
    /// The ride as its node last showed it.
    pub(super) view: Option<RideView>,
    pub(super) order: Option<RideOrder>,
    /// For the checker, the host of a rider who has other rides beside this one.
    pub(super) own_host: Option<u32>,
    /// The agreement that binds the node.
    pub(super) bound: Option<AgreementId>,
    /// When the ride last entered each state.
    pub(super) entered: Vec<(RideState, u64)>,
    pub(super) lines: Vec<Line>,
}

impl RideLog {
    fn entered_ms(&self, state: RideState) -> Option<u64> {
        self.entered.iter().rfind(|(entered, _)| *entered == state).map(|(_, at_ms)| *at_ms)
    }

    /// The ride's state, unless it is over. A restart ends a search without an event.
    pub(super) fn open_state(&self, connected_ms: u64) -> Option<RideState> {
        let (state, entered_ms) = *self.entered.last()?;
        (state.is_open() && (self.bound.is_some() || entered_ms >= connected_ms)).then_some(state)
    }

    fn agreement(&self) -> Option<AgreementId> {
        self.view.as_ref()?.agreement
    }

    /// The agreement, if the passenger has boarded.
    fn boarded(&self) -> Option<AgreementId> {
        self.entered_ms(RideState::InProgress).and(self.agreement())
    }
}

impl OpenRun {
    /// A node has taken or refused an action of its user.
    pub fn observe_action(&mut self, id: ExternalId, action: &Action, result: &Result<Response, Refusal>) {
        if let Action::Confirmed(action) = action {
            return self.observe_action(id, action, result);
        }
        self.tell_of_action(id, action, result);
        match (action, result) {
            (Action::Move(place), Ok(_)) if self.nodes[id.0].role == Role::Driver => {
                self.move_car(id, place.0)
            }
            (Action::Order(order), Ok(Response::Ride(ride))) => {
                self.order_count += 1;
                let own_host = order.is_parallel.then_some(u32::MAX - self.order_count);
                self.watched.insert((id, *ride));
                let log = self.rides.entry((id, *ride)).or_default();
                log.own_host = log.own_host.or(own_host);
                log.order = Some(RideOrder::clone(order));
                log.entered.push((RideState::Requested, self.now_ms));
            }
            (Action::Complete(ride, _) | Action::CompleteByTaximeter(ride, ..), Ok(_)) => {
                if let Some(agreement) = self.rides.get(&(id, *ride)).and_then(RideLog::agreement) {
                    self.say(
                        id,
                        OutgoingKind::Call {
                            agreement,
                            remark: Remark::There { at_ms: self.now_ms, billed_ms: self.now_ms },
                        },
                    );
                }
            }
            _ => {}
        }
    }

    /// A node tells its user of an event.
    pub fn observe_event(&mut self, id: ExternalId, event: &Update, ride: Option<&RideView>) {
        self.tell_of_event(id, event, ride);
        if let Update::Cloned { .. } = event {
            self.violate(id, "S6", "believes that it was copied");
        }
        ride.into_iter().for_each(|view| self.observe_ride(id, view));
    }

    /// A node shows a ride, as after its restart.
    pub fn observe_ride(&mut self, id: ExternalId, view: &RideView) {
        use RideState::{Arrived, Committed, EnRoute, Firm, InProgress};
        let node = &mut self.nodes[id.0];
        self.watched.insert((id, view.ride));
        let log = self.rides.entry((id, view.ride)).or_default();
        let was_on_board = log.view.as_ref().is_some_and(|before| before.state == InProgress);
        if log.view.replace(view.clone()).is_none_or(|before| before.state != view.state) {
            log.entered.push((view.state, self.now_ms));
        }
        let bound = view
            .agreement
            .filter(|_| matches!(view.state, Committed | Firm | EnRoute | Arrived | InProgress));
        let before = std::mem::replace(&mut log.bound, bound);
        // P34.1: a passenger waits no more, so the car may promise itself again.
        if let Some(agreement) = bound.filter(|_| view.role == Role::Driver && view.state == InProgress) {
            self.engine.checker.bound(node.host, Role::Driver, agreement, false);
        }
        if was_on_board || view.state == InProgress {
            node.odometer.has_passenger = view.state == InProgress;
        }
        if bound == before {
            return;
        }
        let host = log.own_host.unwrap_or(node.host);
        self.engine.checker.now_ms = self.now_ms;
        before.into_iter().for_each(|agreement| self.engine.checker.bound(host, view.role, agreement, false));
        let Some(agreement) = bound else { return };
        self.engine.checker.bound(host, view.role, agreement, true);
        match view.role {
            Role::Rider => drop(self.engine.passengers.insert(agreement, node.host)),
            Role::Driver => {
                if let Some(log) = self.engine.service.as_mut() {
                    log.cars.insert(agreement, node.host);
                }
                self.meetings.entry(agreement).or_default().car = Some((node.host, node.odometer.at))
            }
        }
    }

    /// The state in which a node has last shown a ride.
    #[must_use]
    pub fn ride_state(&self, id: ExternalId, ride: RideId) -> Option<RideState> {
        self.rides.get(&(id, ride))?.entered.last().map(|(state, _)| *state)
    }

    /// The states of a node's open rides and searches.
    pub fn open_ride_states(&self, id: ExternalId) -> impl Iterator<Item = RideState> {
        let connected_ms = self.nodes[id.0].link.connected_ms;
        let logs =
            self.watched.iter().filter(move |(node, _)| *node == id).filter_map(|key| self.rides.get(key));
        logs.filter_map(move |log| log.open_state(connected_ms))
    }

    /// Whether the application has an open order, ride or search.
    #[must_use]
    pub fn has_open_work(&self) -> bool {
        let has_open_ride = |number| self.open_ride_states(ExternalId(number)).next().is_some();
        !self.open_orders.is_empty() || (0..self.nodes.len()).any(has_open_ride)
    }

    pub(super) fn has_no_destination(&self, agreement: AgreementId) -> bool {
        let mut logs = self.rides.values().filter(|log| log.bound == Some(agreement));
        logs.any(|log| log.order.as_ref().is_some_and(|order| order.to.is_none()))
    }

    /// Ends the run now. The application's cars and orders follow the simulated ones in the report.
    #[must_use]
    pub fn finish(mut self) -> Report {
        self.engine.end_ms = self.now_ms;
        let first_violation = self.engine.checker.violations.first();
        let stories = first_violation.map_or_default(|first| self.stories_around(first.at_ms));
        let orders = self.orders();
        let carried = self.carried_hosts();
        let Self { engine, shards, nodes, now_ms, .. } = self;
        let shared = Arc::clone(&engine.shared);
        let mut report = Report { stories, ..engine.report(shards) };
        let cars: Vec<&External> = nodes.iter().filter(|node| node.role == Role::Driver).collect();

        let outcome = &mut report.run.outcome;
        let fleet = outcome.fleet;
        outcome.rides.retain(|ride| WARM_UP_MS + ride.requested_ms <= now_ms);
        for ride in &mut outcome.rides {
            // A simulated rider takes itself for picked up once it has given its code.
            if ride.vehicle >= Some(fleet) && !carried.contains(&(fleet + ride.request)) {
                *ride = unserved(shared.roads(), ride.request, ride.requested_ms, (ride.from, ride.to));
                report.fares.remove(&ride.request);
            }
        }
        let simulated = outcome.rides.len();
        let mut requests = shared.scenario.requests[..simulated].to_vec();
        for Ordered { trip, ride, fare } in orders {
            let request = outcome.rides.len() as u32;
            requests.push(trip);
            outcome.rides.push(RideOutcome { request, ..ride });
            report.fares.extend(fare.map(|fare| (request, fare)));
        }
        for vehicle in outcome.rides.iter_mut().filter_map(|ride| ride.vehicle.as_mut()) {
            *vehicle = cars
                .iter()
                .position(|car| car.host == *vehicle)
                .map_or(*vehicle, |place| fleet + place as u32);
        }
        outcome.fleet += cars.len() as u32;
        outcome.empty_m += cars.iter().map(|car| car.odometer.empty_m).sum::<u64>();
        outcome.full_m += cars.iter().map(|car| car.odometer.full_m).sum::<u64>();

        report.rules.add_application((fleet as usize, simulated), (cars.len(), requests.len() - simulated));
        let starts = cars.iter().map(|car| car.odometer.start);
        report.scenario = Arc::new(with_fleet(&shared.scenario, (fleet, shared.seed), starts, requests));
        report
    }

    /// The hosts of the riders who have boarded a car of the application.
    fn carried_hosts(&self) -> BTreeSet<u32> {
        let boarded = self.rides.values().filter_map(RideLog::boarded);
        boarded.filter_map(|agreement| self.engine.passengers.get(&agreement).copied()).collect()
    }

    /// The application's orders, the earliest first.
    fn orders(&self) -> Vec<Ordered> {
        let mut orders: Vec<Ordered> = self.rides.values().filter_map(|log| self.ordered(log)).collect();
        orders.sort_by_key(|order| order.trip.t_ms);
        orders
    }

    fn ordered(&self, log: &RideLog) -> Option<Ordered> {
        let roads = self.engine.shared.roads();
        let request = &log.order.as_ref()?;
        let from = request.from.0;
        let to = request.to.unwrap_or(request.from).0;
        let from_junction = roads.snap(from);
        let to_junction = roads.snap(to);
        let t_ms = log.entered.first()?.1 - WARM_UP_MS;
        let trip = TripRequest { t_ms, from, to, from_junction, to_junction, party: request.party.get() };
        let waiting = unserved(roads, 0, t_ms, (from_junction, to_junction));
        let Some((car, set_out)) = log.boarded().and_then(|agreement| self.meetings.get(&agreement)?.car)
        else {
            return Some(Ordered { trip, ride: waiting, fare: None });
        };
        let entered_ms = |state| log.entered_ms(state).map(|at_ms| at_ms - WARM_UP_MS);
        let drive = roads.drive(set_out, from_junction);
        let ride = RideOutcome {
            vehicle: Some(car),
            matched_ms: entered_ms(RideState::Firm),
            picked_up_ms: entered_ms(RideState::Arrived).or(entered_ms(RideState::InProgress)),
            dropped_ms: entered_ms(RideState::Completed),
            set_out: Some(set_out),
            pickup_m: drive.m,
            pickup_ms: drive.ms,
            ..waiting
        };
        let view = log.view.as_ref()?;
        let fare = view.total.filter(|_| view.signed).or(view.fare.map(|(fare, _)| fare));
        Some(Ordered { trip, ride, fare })
    }
}

/// An order of the application, as a report has it.
struct Ordered {
    trip: TripRequest,
    ride: RideOutcome,
    fare: Option<hailmesh_types::Amount>,
}

/// A scenario whose whole fleet, for this seed, is the simulated one and then the application's cars.
fn with_fleet(
    scenario: &Scenario,
    (fleet, seed): (u32, u64),
    starts: impl Iterator<Item = Junction>,
    requests: Vec<TripRequest>,
) -> Scenario {
    let mut vehicles = scenario.fleet(fleet, seed).unwrap_or_default();
    vehicles.extend(starts.map(|junction| VehicleStart {
        point: scenario.roads.point(junction),
        junction,
        seats: 4,
    }));
    let first = Scenario::first_vehicle(vehicles.len(), seed);
    vehicles.rotate_right(first);
    Scenario { vehicles, requests, ..scenario.clone() }
}
