//! What the users of honest nodes do while attackers are about.

use std::time::Duration;

use hailmesh_node::NodeEvent;
use hailmesh_node::market::{Action, Response, RideId, RideOrder, Update};
use hailmesh_node::wire::RideState;
use hailmesh_types::{GeoPoint, Private, Text};

use super::checker::TownChecker;
use crate::city::{DEADLINE, HERE, NEAR, Person, Ride, point, ride_request};

/// How long a rider waits for a car that does not come, unless it has served its purpose.
const CAR_TIMEOUT: Duration = Duration::from_secs(12);
/// How long a rider stays at home between two rides when nobody waits for one.
const RIDE_INTERVAL: Duration = Duration::from_secs(15);
/// Honest rides that must be completed with attackers about.
pub(crate) const RIDES_DURING_ATTACK: u32 = 3;
/// How long a driver waits for a rider that is not there.
const RIDER_TIMEOUT: Duration = Duration::from_secs(6);

/// Riders and drivers of a town, and where attackers wait for them.
pub(crate) struct People<'a> {
    pub(crate) checker: &'a TownChecker,
    pub(crate) drivers: &'a [Person],
    pub(crate) riders: &'a [Person],
    /// Where each attacker claims to be.
    pub(crate) places: &'a [(u32, GeoPoint)],
}

impl People<'_> {
    /// A rider who goes from one trap to the next, and where there is none rides honestly,
    /// until it is over.
    pub(crate) async fn ride(&self, rider: &Person, over: impl Fn(&TownChecker) -> bool) {
        let mut turn = 0;
        while !over(self.checker) {
            turn += 1;
            let busy = self.checker.completed() >= RIDES_DURING_ATTACK;
            if busy {
                // Cars that are hardly ever free are hardly ever attacked.
                self.checker
                    .until(RIDE_INTERVAL, |checker| over(checker) || !checker.traps().is_empty())
                    .await;
            }
            let traps = self.checker.traps();
            let trap = traps.get(turn % traps.len().max(1)).filter(|_| busy || turn % 3 != 0);
            let trap = trap.and_then(|trap| self.places.iter().find(|(number, _)| number == trap));
            let (number, from) = match trap {
                Some((number, place)) => (Some(*number), *place),
                None => (None, point(NEAR).0),
            };
            self.one_ride(rider, number, patient(from)).await;
        }
    }

    async fn one_ride(&self, rider: &Person, trap: Option<u32>, request: RideOrder) {
        let ride = match rider.node.execute(request).await {
            Ok(Response::Ride(ride)) => ride,
            other => return self.checker.wrong(format!("a rider cannot ask: {other:?}")),
        };
        self.follow(rider, ride, trap, false).await;
    }

    /// Takes a ride from its search to its end. With `has_changed`, the rider has left an honest car for a nearer one.
    async fn follow(&self, rider: &Person, ride: RideId, trap: Option<u32>, has_changed: bool) {
        let settled = |state: RideState| {
            !state.is_open()
                || matches!(
                    state,
                    RideState::Firm | RideState::EnRoute | RideState::Arrived | RideState::InProgress
                )
        };
        let view = rider.node.wait_ride(ride, |view| settled(view.state), DEADLINE).await;
        let Ok(Some(view)) = view else { return self.checker.wrong("a ride is gone") };
        if !view.state.is_open() {
            return;
        }
        if !settled(view.state) {
            return self.checker.wrong(format!("a search does not end: {:?}", view.history));
        }
        if view.agreement.is_some_and(|agreement| !self.checker.agree(agreement)) {
            return self.give_up(rider, ride).await;
        }
        for driver in self.drivers {
            if driver.status().await.key.is_some_and(|key| Some(key) == view.counterparty) {
                // Until the car is there, the rider may change to an attacker's that claims to be nearer.
                let changed =
                    rider.node.wait_ride(ride, |now| now.agreement != view.agreement, 10 * DEADLINE);
                let finished = async { Ride::agreed(driver, rider, ride).await.finish(driver, rider).await };
                tokio::select! {
                    biased;
                    _ = changed => return Box::pin(self.follow(rider, ride, trap, true)).await,
                    _ = finished => {}
                }
                // Back to where the attackers are.
                driver.execute(Action::Move(point(HERE))).await;
                self.checker.complete();
                return;
            }
        }
        // A car that nobody sees coming.
        if has_changed {
            let text = Text::new("There is no car here").expect("a short text");
            // The node may have left the car already.
            let _ = rider.node.execute(Action::Dispute(ride, text)).await;
            let next = rider.node.wait_ride(ride, |now| now.agreement != view.agreement, 3 * DEADLINE).await;
            if matches!(&next, Ok(Some(now)) if now.agreement != view.agreement) {
                return Box::pin(self.follow(rider, ride, trap, true)).await;
            }
            self.checker.wrong(format!("a false car has cost a rider its honest one: {next:?}"));
        }
        self.checker.until(CAR_TIMEOUT, |checker| trap.is_none_or(|number| checker.is_met(number))).await;
        self.give_up(rider, ride).await;
    }

    async fn give_up(&self, person: &Person, ride: RideId) {
        // It may be over already.
        let _ = person.node.execute(Action::Cancel(ride)).await;
        match person.node.wait_ride(ride, |view| !view.state.is_open(), DEADLINE).await {
            Ok(Some(view)) if !view.state.is_open() => {}
            other => self.checker.wrong(format!("a ride that was given up does not end: {other:?}")),
        }
    }

    /// A driver who does not wait for ever at a kerb where nobody is.
    pub(crate) async fn drive(&self, driver: &Person) {
        let mut events = driver.node.updates(Some(0));
        loop {
            let event = events.next().await.expect("the node runs").event;
            let NodeEvent::Market(Update::Ride { ride, state: RideState::Firm, .. }) = event else {
                continue;
            };
            let Ok(Some(view)) = driver.node.ride(ride).await else { continue };
            let Some(agreement) = view.agreement.filter(|_| view.state.is_open()) else { continue };
            self.checker.until(RIDER_TIMEOUT, |checker| checker.is_agreed(agreement)).await;
            if self.checker.leave(agreement) {
                self.give_up(driver, ride).await;
            }
        }
    }
}

/// A ride of a kilometre: nobody is asked whether one so short ended too early.
fn patient(from: GeoPoint) -> RideOrder {
    let to = GeoPoint::from_e7(from.lat_e7() + 90_000, from.lon_e7()).expect("a place");
    let patience = hailmesh_types::Duration::from_secs(20);
    RideOrder { from: Private(from), to: Some(Private(to)), patience, ..ride_request() }
}
