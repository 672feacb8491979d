//! A simulated driver: moves around until a ride becomes confirmed, and then drives it.

use std::ops::Range;
use std::sync::Arc;
use std::time::{Duration, Instant};

use hailmesh_market::route::RouteCommand;
use hailmesh_market::{
    Action, Completion, MovementEntry, NoteCommand, Preferences, RideId, RideView, Update,
};
use hailmesh_node::{NodeEvent, NodeHandle};
use hailmesh_types::{AgreementId, GeoPoint, Private};
use hailmesh_wire::{MovementKind, PaymentMethod, RideState};
use rand::RngExt as _;
use rand_chacha::ChaCha8Rng;
use tokio::time::{sleep, timeout};

use super::SharedState;
use super::rides::{STEP_TIMEOUT, known, next_place, reach, reach_within, said, write};
use crate::car::Car;
use crate::streets::Course;

/// In compressed time: the duration of the drive to the pickup, that of the ride, and the pause between two moves of
/// a free car.
const COMPRESSED_PICKUP_MS: Range<u64> = 200..700;
const COMPRESSED_RIDE_MS: Range<u64> = 300..1_200;
const COMPRESSED_MOVE_PAUSE_MS: Range<u64> = 3_000..6_000;
/// Where cars are scarce, a compressed ride lasts until its car has the next one, or so long. Nodes publish offers in
/// real time, one in 11 s (P13.9).
const NEXT_RIDE_TIMEOUT: Duration = Duration::from_secs(12);
/// The pause between two moves of a free car. Each move is an offer that all nodes verify.
const MOVE_PAUSE_MS: Range<u64> = 15_000..120_000;
/// How often a driver tells its node where the car is, and reads its messages.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// How long it takes to get in, to make a stop, and to pay.
const STOP_TIME: Duration = Duration::from_secs(3);
/// A driver who has heard no code asks for it after this time, and starts without it after that one.
const CODE_QUESTION_DELAY: Duration = Duration::from_secs(2);
const CODE_TIMEOUT: Duration = Duration::from_secs(30);
const CODE_DIGITS: usize = 6;
/// How long a driver waits for a person to sign the bill.
const SIGNATURE_TIMEOUT: Duration = Duration::from_mins(2);

pub(super) struct SimulatedDriver {
    stage: Arc<SharedState>,
    number: usize,
    rng: ChaCha8Rng,
}

impl SimulatedDriver {
    pub(super) fn new(stage: Arc<SharedState>, number: usize) -> Self {
        Self { rng: stage.rng(number), stage, number }
    }

    /// Works until the node ends.
    pub(super) async fn work(mut self) {
        let node = self.node().clone();
        let mut events = node.updates(None);
        let mut preferences = Preferences::default();
        // A city that is only measured has no next rides.
        preferences.next_ride = Some(self.stage.config.is_watched);
        // This fails only when the node ends.
        let _ = node.execute(Action::Prefer(preferences)).await;
        let mut next_move = self.next_move();
        loop {
            match tokio::time::timeout_at(next_move, events.next()).await {
                Err(_) => self.move_on().await,
                Ok(None) => return,
                Ok(Some(event)) => {
                    let Some(ride) = firm_ride(&event.event) else { continue };
                    self.serve(ride).await;
                }
            }
            next_move = self.next_move();
        }
    }

    fn node(&self) -> &NodeHandle {
        &self.stage.city.drivers[self.number]
    }

    fn car(&self) -> &Car {
        &self.stage.city.cars[self.number]
    }

    fn draw(&mut self, ms: Range<u64>) -> Duration {
        Duration::from_millis(self.rng.random_range(ms))
    }

    fn next_move(&mut self) -> tokio::time::Instant {
        let pause_ms = if self.stage.is_time_compressed() { COMPRESSED_MOVE_PAUSE_MS } else { MOVE_PAUSE_MS };
        tokio::time::Instant::now() + self.draw(pause_ms)
    }

    /// Moves the free car to a corner nearby. The node gets only the end of that short drive.
    async fn move_on(&mut self) {
        let place = self.car().fix().point;
        let corner = self.stage.city.streets.near(&mut self.rng, place);
        self.head_for(corner, None);
        // This fails only when the node ends.
        let _ = self.node().execute(Action::Move(Private(corner))).await;
    }

    /// Sets out for a place. The drive takes the given time, or else what nodes expect.
    fn head_for(&self, goal: GeoPoint, time: Option<Duration>) {
        self.car().head_for(goal, |fix| {
            let course = self.stage.city.streets.course(fix.point, None, goal);
            Course { time: time.unwrap_or(course.time), ..course }
        });
    }

    async fn serve(&mut self, ride: RideId) {
        self.car().set_busy(true);
        if let Err(why) = self.drive_ride(ride).await {
            self.car().stop();
            // A rider may cancel, or change to a nearer car (P7.24), which is no fault of this driver.
            if !known(self.node(), ride).await.is_ok_and(|view| view.state.is_over()) {
                tracing::warn!(driver = self.number, %ride, why, "a driver of the demo gave up");
                let _ = self.node().execute(Action::Cancel(ride)).await;
            }
        }
        self.car().set_busy(false);
    }

    async fn drive_ride(&mut self, ride: RideId) -> Result<(), String> {
        let view = reach(self.node(), ride, |view| view.pickup.is_some()).await?;
        let agreement = view.agreement.ok_or("firm without an agreement")?;
        if self.stage.is_time_compressed() {
            self.hurry_to_pickup(&view).await?;
        } else {
            self.drive_to_next_place(ride).await?;
        }
        self.node().execute(Action::Arrive(ride)).await.map_err(said)?;
        self.board(ride, agreement).await?;
        if self.stage.is_time_compressed() {
            self.hurry_to_destination(ride).await?;
        } else {
            self.drive_to_destination(ride).await?;
        }
        self.collect_fare(ride).await
    }

    async fn hurry_to_pickup(&mut self, view: &RideView) -> Result<(), String> {
        let pickup = view.pickup.ok_or("the rider has not said where to come")?;
        let time = self.draw(COMPRESSED_PICKUP_MS);
        self.head_for(pickup.0, Some(time));
        sleep(time).await;
        self.node().execute(Action::Move(pickup)).await.map(drop).map_err(said)
    }

    async fn hurry_to_destination(&mut self, ride: RideId) -> Result<(), String> {
        let time = self.draw(COMPRESSED_RIDE_MS);
        let drive = sleep(time);
        let node = self.node();
        let mut events = node.updates(None);
        if let Some(destination) = known(node, ride).await?.drop {
            self.head_for(destination.0, Some(time));
            // The drive takes seconds, and only from there does the node expect so early a drop-off.
            node.execute(Action::Move(destination)).await.map_err(said)?;
        }
        let city = &self.stage.city;
        if self.stage.config.is_watched && city.riders.len() > city.drivers.len() {
            let next_ride = async {
                while events.next().await.is_some_and(|next| firm_ride(&next.event).is_none()) {}
                sleep(Duration::from_millis(COMPRESSED_RIDE_MS.start)).await;
            };
            // Without a next ride, the car becomes free.
            let _ = timeout(NEXT_RIDE_TIMEOUT, next_ride).await;
        }
        drive.await;
        Ok(())
    }

    async fn drive_to_destination(&self, ride: RideId) -> Result<(), String> {
        loop {
            self.drive_to_next_place(ride).await?;
            let itinerary = self.node().itinerary(ride).await.map_err(said)?;
            if itinerary.passed >= itinerary.via.len() {
                return Ok(());
            }
            sleep(STOP_TIME).await;
            self.node().execute(RouteCommand::Passed(ride, itinerary.passed + 1)).await.map_err(said)?;
        }
    }

    /// Drives to the ride's next place, which its rider may change on the way. Without one the car waits a while.
    async fn drive_to_next_place(&self, ride: RideId) -> Result<(), String> {
        let began = Instant::now();
        loop {
            let view = known(self.node(), ride).await?;
            if view.state.is_over() {
                return Err(format!("the ride is {}", view.state));
            }
            let time_left = match next_place(self.node(), &view).await {
                Some(goal) => {
                    self.head_for(goal, None);
                    let fix = self.car().fix();
                    self.node().execute(Action::Move(Private(fix.point))).await.map_err(said)?;
                    fix.time_left
                }
                None => CODE_TIMEOUT.saturating_sub(began.elapsed()),
            };
            if time_left.is_zero() {
                return Ok(());
            }
            sleep(time_left.min(POLL_INTERVAL)).await;
        }
    }

    /// Begins the ride with the rider's code, or else on the driver's word (P8.19).
    async fn board(&self, ride: RideId, agreement: AgreementId) -> Result<(), String> {
        let node = self.node();
        let code = tokio::select! {
            code = self.stage.meeting.hear(agreement) => Some(code),
            code = ask_for_code(node, ride) => code,
            _ = reach_within(node, ride, |view| view.state.is_over(), CODE_TIMEOUT) => None,
        };
        self.pause_for_rider().await;
        if let Some(code) = code
            && node.execute(Action::Board(ride, code)).await.is_ok()
            && reach(node, ride, |view| view.state == RideState::InProgress).await.is_ok()
        {
            return Ok(());
        }
        node.execute(Action::BoardUnconfirmed(ride)).await.map(drop).map_err(said)
    }

    /// Sends the bill, and records the cash once the rider has signed.
    async fn collect_fare(&self, ride: RideId) -> Result<(), String> {
        let node = self.node();
        node.execute(Action::Complete(ride, Completion::default())).await.map_err(said)?;
        let is_watched = self.stage.config.is_watched;
        let wait = if is_watched { SIGNATURE_TIMEOUT } else { STEP_TIMEOUT };
        let Ok(view) = reach_within(node, ride, |view| view.state.is_over(), wait).await else {
            return node.execute(Action::EndAlone(ride)).await.map(drop).map_err(said);
        };
        if view.signed && is_watched {
            self.pause_for_rider().await;
            let all_that_is_due = MovementEntry::new(MovementKind::Payment, PaymentMethod::Cash);
            node.execute(NoteCommand::Record(ride, all_that_is_due)).await.map_err(said)?;
        }
        Ok(())
    }

    async fn pause_for_rider(&self) {
        if !self.stage.is_time_compressed() {
            sleep(STOP_TIME).await;
        }
    }
}

/// Asks a rider of another program for its code, and waits for a message with six digits.
async fn ask_for_code(node: &NodeHandle, ride: RideId) -> Option<String> {
    sleep(CODE_QUESTION_DELAY).await;
    write(node, ride, "I am here. Please send me your boarding code in a message.").await;
    loop {
        let messages = node.notes(ride).await.ok()?.messages;
        let digits = messages
            .iter()
            .filter(|message| !message.is_own)
            .map(|message| message.text.expose().chars().filter(char::is_ascii_digit).collect::<String>());
        if let Some(code) = digits.rev().find(|digits| digits.len() == CODE_DIGITS) {
            return Some(code);
        }
        sleep(POLL_INTERVAL).await;
    }
}

/// The ride of a driver that has just become confirmed.
fn firm_ride(event: &NodeEvent) -> Option<RideId> {
    match event {
        NodeEvent::Market(Update::Ride { ride, state: RideState::Firm, .. }) => Some(*ride),
        _ => None,
    }
}
