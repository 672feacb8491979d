//! A rider: a new node that orders a ride as soon as it has started, or has looked at the price.

use std::sync::Arc;
use std::time::Duration;

use hailmesh_demo::city::sees_a_driver;
use hailmesh_demo::figures::total;
use hailmesh_demo::people::{known, pay, reach, reasons, ride_request, said};
use hailmesh_market::{Action, Completion, NoteCommand, Response, RideId, RideOrder, RideView, Role};
use hailmesh_node::{NodeHandle, SearchRequest};
use hailmesh_sim::scenario::TripRequest;
use hailmesh_types::Private;
use hailmesh_wire::{PaymentMethod, RideState};
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;

use super::cars::{Car, Fleet};
use super::network::{Member, Network};
use crate::exit::Failure;

/// The time from the agreement to the pickup, when the rider's circuits are counted.
pub(super) const PICKUP_DELAY: Duration = Duration::from_secs(15);
/// With one new rider a second, 100 are present.
const TIME_ON_BOARD: Duration = Duration::from_secs(85);
const PATIENCE_S: u32 = 60;
/// When a rider's book is compared with its nearest cars, and how many of them count.
const BOOK_CHECK_DELAY: Duration = Duration::from_secs(5);
const NEAREST_CARS: usize = 5;
/// The most offers that one search returns.
const BOOK_OFFERS_MAX: usize = 500;
/// Farther cars do not count as near: a rider listens no farther than about this (P13.2).
const NEAR_M_MAX: f64 = 4_000.0;

pub(super) struct Rider {
    pub(super) number: usize,
    pub(super) trip: TripRequest,
    pub(super) changes_car: bool,
    pub(super) look: Duration,
    pub(super) closes_app: bool,
    pub(super) network: Arc<Network>,
    pub(super) fleet: Arc<Fleet>,
    pub(super) closing: CancellationToken,
}

/// What one rider has seen. Times count from the start of its node.
pub(super) struct Outcome {
    pub(super) number: usize,
    pub(super) first_offer: Option<Duration>,
    /// For each of the nearest cars, whether the rider knew it.
    pub(super) knew_nearest: Vec<bool>,
    pub(super) agreement: Option<Agreement>,
    pub(super) is_completed: bool,
    /// Exchanges that got no answer.
    pub(super) failed_exchanges: f64,
    /// The node, if the rider was still there at the end.
    pub(super) member: Option<Member>,
}

pub(super) struct Agreement {
    pub(super) after: Duration,
    pub(super) after_order: Duration,
    /// None if the car had been taken and left again by another rider.
    pub(super) distance_m: Option<f64>,
    pub(super) circuits: usize,
    pub(super) cars_asked: u32,
}

impl Rider {
    pub(super) async fn travel(self) -> Result<Outcome, Failure> {
        let started = Instant::now();
        let member = self.network.join(Role::Rider, self.trip.from).await?;
        let node = &member.node;
        let first_offer = async {
            timeout(Duration::from_secs(PATIENCE_S.into()), sees_a_driver(node)).await.ok()?.ok()?;
            Some(started.elapsed())
        };
        let mut agreement = None;
        let riding = async {
            let ride = self.order(node).await?;
            agreement = Some(self.await_car(node, ride, started).await?);
            self.ride(node, ride).await
        };
        let (first_offer, knew_nearest, ridden) = tokio::join!(first_offer, self.check_book(node), riding);
        if let Err(why) = &ridden {
            tracing::warn!(rider = self.number, why, "a ride has failed");
        }
        let metrics = node.metrics_text();
        let exchanges = |outcome| total(&metrics, "hailmesh_net_exchange_asks_total", outcome);
        let mut outcome = Outcome {
            number: self.number,
            first_offer,
            knew_nearest: knew_nearest?,
            agreement,
            is_completed: ridden.is_ok(),
            failed_exchanges: exchanges("") - exchanges("answered"),
            member: Some(member),
        };
        if let Some(member) = outcome.member.take_if(|_| self.closes_app || !self.closing.is_cancelled()) {
            self.network.leave(member).await;
        }
        Ok(outcome)
    }

    async fn check_book(&self, node: &NodeHandle) -> Result<Vec<bool>, Failure> {
        sleep(BOOK_CHECK_DELAY).await;
        let all = SearchRequest { limit: BOOK_OFFERS_MAX, ..SearchRequest::default() };
        let book = node.search(all).await.map_err(Failure::failed)?.items;
        let nearest = self.fleet.nearest(self.trip.from).into_iter().take(NEAREST_CARS);
        let near = nearest.filter(|(distance_m, _)| *distance_m <= NEAR_M_MAX);
        Ok(near.map(|(_, car)| book.iter().any(|offer| car.signs_as(offer.author))).collect())
    }

    async fn order(&self, node: &NodeHandle) -> Result<RideId, String> {
        let request = RideOrder {
            patience: hailmesh_types::Duration::from_secs(PATIENCE_S),
            change_car: self.changes_car,
            ..ride_request(self.trip.from, self.trip.to)
        };
        if !self.look.is_zero() {
            timeout(Duration::from_secs(PATIENCE_S.into()), sees_a_driver(node))
                .await
                .map_err(said)?
                .map_err(|_| "the node stopped before it heard an offer")?;
            node.execute(Action::Probe(Box::new(request.clone()))).await.map_err(said)?;
            sleep(self.look).await;
        }
        match node.execute(request).await.map_err(said)? {
            Response::Ride(ride) => Ok(ride),
            _ => Err("a request without a ride".to_owned()),
        }
    }

    async fn await_car(
        &self,
        node: &NodeHandle,
        ride: RideId,
        started: Instant,
    ) -> Result<Agreement, String> {
        let ordered = Instant::now();
        let is_decided = |view: &RideView| is_agreed(view) || view.state.is_over();
        let waited = node.wait_ride(ride, is_decided, 2 * Duration::from_secs(PATIENCE_S.into())).await;
        let view = waited.map_err(said)?.ok_or("the ride is unknown")?;
        if !is_agreed(&view) {
            return Err(format!("{}: {}", view.state, reasons(&view)));
        }
        let after = started.elapsed();
        let after_order = ordered.elapsed();
        let distance_m =
            self.car_of(&view)?.free_at.send_replace(None).map(|at| at.distance_m(self.trip.from));
        sleep(PICKUP_DELAY).await;
        let links = node.peers().await.into_iter().flat_map(|peer| peer.addrs);
        let circuits = links.filter(|addr| addr.to_string().contains("/p2p-circuit")).count();
        Ok(Agreement { after, after_order, distance_m, circuits, cars_asked: view.asked })
    }

    /// Boards, rides and pays. The car then stays offline, so that all matches are first matches.
    async fn ride(&self, node: &NodeHandle, ride: RideId) -> Result<(), String> {
        let view = reach(node, ride, is_agreed).await?;
        let car = self.car_of(&view)?;
        car.free_at.send_replace(None);
        let driver = &car.member.node;
        let jobs = driver.rides().await.map_err(said)?;
        let job =
            jobs.iter().find(|job| job.agreement == view.agreement).ok_or("the car lacks the ride")?.ride;
        reach(driver, job, |job| job.pickup.is_some()).await?;
        for action in [Action::GoOffline, Action::Move(Private(self.trip.from)), Action::Arrive(job)] {
            driver.execute(action).await.map_err(said)?;
        }
        let code = known(node, ride).await?.boarding_code.ok_or("firm without a boarding code")?;
        driver.execute(Action::Board(job, code.expose().clone())).await.map_err(said)?;
        reach(driver, job, |job| job.state == RideState::InProgress).await?;
        if self.closes_app {
            node.shutdown().await;
        }
        self.closing.run_until_cancelled(sleep(TIME_ON_BOARD)).await;
        for action in [Action::Move(Private(self.trip.to)), Action::Complete(job, Completion::default())] {
            driver.execute(action).await.map_err(said)?;
        }
        if self.closes_app {
            driver.execute(Action::EndAlone(job)).await.map_err(said)?;
            let claim = known(driver, job).await?.claimed.ok_or("a ride without a claim")?;
            driver.execute(NoteCommand::Paid(job, claim, PaymentMethod::Cash)).await.map_err(said)?;
        } else {
            pay(node, ride).await?;
        }
        reach(driver, job, |job| job.state == RideState::Completed).await.map(drop)
    }

    fn car_of(&self, view: &RideView) -> Result<&Car, &'static str> {
        let car = view.counterparty.and_then(|key| self.fleet.cars.iter().find(|car| car.signs_as(key)));
        car.ok_or("the car is not of this run")
    }
}

fn is_agreed(view: &RideView) -> bool {
    matches!(view.state, RideState::Firm | RideState::EnRoute | RideState::Arrived)
}
