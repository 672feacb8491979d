//! A driver's side of a ride.

use std::sync::Arc;

use hailmesh_market::route::RouteCommand;
use hailmesh_types::GeoPoint;
use tokio::time::timeout;

use super::running::{Running, ended};
use super::{Ending, Error, Passenger, Receipt};
use crate::node::RideState::{Arrived, InProgress};
use crate::node::{
    Action, Completion, Itinerary, Message, NodeEvent, Refusal, RideId, RideView, TaximeterReading, Update,
};

/// A driver's side of an agreed ride: [`arrive`](Self::arrive), [`board`](Self::board), [`complete`](Self::complete),
/// [`ended`](Self::ended). A step in the wrong order returns [`Error::Refused`], so after a restart resume from the
/// [`view`](Self::view). The rider may cancel at any time before boarding. Dropping a `Job` does not cancel it.
///
/// | the view's state | next step |
/// |---|---|
/// | `Firm`, `EnRoute` | drive to the pickup, and `arrive` |
/// | `Arrived` | `board`, or `no_show` |
/// | `InProgress` without a `total` | drive the `route`, and `complete` |
/// | `InProgress` with a `total`, or any other | `ended` |
///
/// ```no_run
#[doc = include_str!("../../tests/sdk/rustdoc/job.rs")]
/// ```
#[derive(Debug, Clone)]
pub struct Job {
    pub(super) driver: Arc<Running>,
    pub(super) id: RideId,
    /// Whether a person has checked the sums of its calls again.
    pub(super) is_sure: bool,
}

impl Job {
    /// The ride's id on this node, by which [`Driver::job`](crate::Driver::job) finds it. The id implements `Display`
    /// and `FromStr`.
    #[must_use]
    pub const fn id(&self) -> RideId {
        self.id
    }

    /// Returns a snapshot of the ride: its id, state, places and fare. Its `agreement` is the same on both sides.
    ///
    /// This method is cancel safe.
    pub async fn view(&self) -> Result<RideView, Error> {
        self.driver.view(self.id).await
    }

    /// Returns the exact pickup.
    ///
    /// This method is cancel safe.
    pub async fn pickup(&self) -> Result<GeoPoint, Error> {
        let view = self.driver.watch_ride(self.id, |view| view.pickup.is_some()).await?;
        view.pickup.map(|pickup| pickup.0).ok_or_else(|| ended(view))
    }

    /// Returns the passenger's details once the rider's node has sent them: at the arrival, or with the pickup if
    /// someone else has ordered.
    ///
    /// This method is cancel safe.
    pub async fn passenger(&self) -> Result<Option<Passenger>, Error> {
        Ok(self.view().await?.contact.map(|contact| {
            let [name, phone, note] = contact.0;
            Passenger::new(name, phone).note(note)
        }))
    }

    /// Records that the car is at the pickup. The node tells the rider.
    ///
    /// If the future is dropped, the arrival may still be recorded.
    pub async fn arrive(&self) -> Result<(), Error> {
        self.driver.execute(Action::Arrive(self.id)).await
    }

    /// Boards the passenger, and returns when the rider's node has verified the [code](crate::Ride::boarding_code),
    /// within the node's [timeout](crate::Builder::timeout). A wrong code, or a rider's node out of reach, is
    /// [`Error::Boarding`]. In the second case the node keeps the code, and the ride begins when the rider's node takes
    /// it. Another call with that code then succeeds.
    ///
    /// If the future is dropped, the passenger may still be on board.
    pub async fn board(&self, code: impl Into<String>) -> Result<(), Error> {
        let mut events = self.driver.node().updates(None);
        self.driver.execute(Action::Board(self.id, code.into())).await?;
        let refused = async {
            loop {
                if let NodeEvent::Market(Update::BoardingRefused { ride, refusal }) =
                    events.next().await?.event
                    && ride == self.id
                {
                    return Some(refusal);
                }
            }
        };
        tokio::select! {
            biased;
            boarded = self.driver.until(self.id, &[InProgress], "boarding", self.driver.timeout) => boarded,
            Some(refusal) = refused => Err(Error::Boarding(refusal)),
        }
    }

    /// Begins the ride on the driver's word, when the passenger has no code that works. Try [`board`](Self::board) with
    /// the passenger's digits first. If the rider [denies](crate::Ride::answer_boarding) it, the ride ends with nothing due.
    ///
    /// If the future is dropped, the ride may still have begun. The call is idempotent.
    pub async fn board_unconfirmed(&self) -> Result<(), Error> {
        self.driver.execute(Action::BoardUnconfirmed(self.id)).await
    }

    /// Waits at the pickup for as long as the tariff demands, and then ends the ride with a claim of the no-show fee.
    /// It fails as soon as the passenger is on board or the ride is over.
    ///
    /// If the future is dropped while it waits, nothing is claimed. So `select!` between this and the passenger's code.
    pub async fn no_show(&self) -> Result<(), Error> {
        loop {
            match self.driver.execute(Action::NoShow(self.id)).await {
                Err(Error::Refused(Refusal::TooEarly { time_ms })) => {
                    let has_moved_on = self.driver.watch_ride(self.id, |view| view.state != Arrived);
                    let _waited = timeout(time_ms.into(), has_moved_on).await;
                }
                claimed => return claimed,
            }
        }
    }

    /// Returns the remaining stops, followed by the destination. They are revealed just after boarding, so the call
    /// waits for them within the node's [timeout](crate::Builder::timeout). It is empty only for a ride without a
    /// destination, which goes by the meter.
    ///
    /// The places come from the rider's node. While that is down, the call times out, and the driver asks the passenger.
    ///
    /// This method is cancel safe.
    pub async fn route(&self) -> Result<Vec<GeoPoint>, Error> {
        let has_all_places = || async {
            let itinerary = self.itinerary().await?;
            let has_stops = itinerary.via.len() >= itinerary.stops;
            let is_known = has_stops && itinerary.to.is_some() == itinerary.has_destination;
            Ok((is_known || self.view().await?.state.is_over()).then_some(itinerary))
        };
        let known =
            timeout(self.driver.timeout, super::running::watch(self.driver.node(), |_| true, has_all_places));
        let itinerary = known.await.map_err(|_| Error::Timeout("the stops and the destination"))??;
        Ok(itinerary.ahead().map(|place| place.point.0).collect())
    }

    /// Records how many stops the car has passed. The node also notices that by itself when the car leaves a stop.
    ///
    /// If the future is dropped, the stops may still be recorded.
    pub async fn pass_stops(&self, count: usize) -> Result<(), Error> {
        self.driver.execute(RouteCommand::Passed(self.id, count)).await
    }

    /// Accepts or declines the rider's change of the route, by its `number` in the [`itinerary`](Self::itinerary).
    /// Only a car that answers [by hand](crate::Builder::by_hand) has to.
    ///
    /// If the future is dropped, the answer may still be given.
    pub async fn answer_change(&self, number: u8, accepts: bool) -> Result<(), Error> {
        let answer = if accepts { RouteCommand::Accept } else { RouteCommand::Decline };
        self.driver.execute(answer(self.id, number)).await
    }

    /// Signs the bill for the agreed fare and any waiting. The node sends it to the rider, who [pays](crate::Ride::pay).
    /// The car is then at the destination, unless your program has moved it during the ride.
    ///
    /// If the future is dropped, the bill may still be sent. The call is idempotent.
    pub async fn complete(&self) -> Result<(), Error> {
        self.complete_with(Completion::default()).await
    }

    /// As [`complete`](Self::complete), with tolls (`extra`), a `discount`, or the `dist_m` of a ride by the
    /// meter. A rider must consent to tolls; without an answer in two minutes, the node bills without them. An unusual
    /// total needs [`sure`](Self::sure).
    ///
    /// If the future is dropped, the bill may still be sent. Each call sends another bill, five at most.
    pub async fn complete_with(&self, figures: Completion) -> Result<(), Error> {
        self.execute_sum(Action::Complete(self.id, figures)).await
    }

    /// As [`complete_with`](Self::complete_with), for a car with a [taximeter](crate::Builder::taximeter). A sum far
    /// from the estimate is refused until it is [confirmed](TaximeterReading::confirmed).
    ///
    /// If the future is dropped, the bill may still be sent.
    pub async fn complete_by_taximeter(
        &self,
        reading: TaximeterReading,
        figures: Completion,
    ) -> Result<(), Error> {
        self.execute_sum(Action::CompleteByTaximeter(self.id, reading, figures)).await
    }

    /// Waits until the rider has signed the bill, or the node has ended the ride alone after two minutes. The node's
    /// [timeout](crate::Builder::timeout) counts on top of those.
    ///
    /// This method is cancel safe.
    pub async fn receipt(&self) -> Result<Receipt, Error> {
        // The node waits a second time for a bill without its tolls.
        let bills = if self.view().await?.total.is_some() { 2 } else { 0 };
        let unsigned = std::time::Duration::from_millis(self.driver.settings.timers.cosign_ms) * bills;
        self.driver.receipt(self.id, self.driver.timeout.saturating_add(unsigned)).await
    }

    /// Ends the ride before boarding. The rider's node may look for another car.
    ///
    /// If the future is dropped, the ride may still be cancelled.
    pub async fn cancel(&self) -> Result<(), Error> {
        self.driver.execute(Action::Cancel(self.id)).await
    }

    /// Returns the ride's stops, the number already passed, and the last change of route.
    ///
    /// This method is cancel safe.
    pub async fn itinerary(&self) -> Result<Itinerary, Error> {
        self.driver.itinerary(self.id).await
    }

    /// Sends the rider up to 600 bytes of text. The node retries until the other node acknowledges the message.
    ///
    /// If the future is dropped, the message may still be sent.
    pub async fn send_message(&self, text: &str) -> Result<(), Error> {
        self.driver.send_message(self.id, text).await
    }

    /// Returns the messages of both sides, oldest first.
    ///
    /// This method is cancel safe.
    pub async fn messages(&self) -> Result<Vec<Message>, Error> {
        self.driver.messages(self.id).await
    }

    /// Waits for the rider's message with this zero-based index. Messages can arrive for a day after the ride.
    ///
    /// This method is cancel safe.
    pub async fn received_message(&self, number: usize) -> Result<Message, Error> {
        self.driver.received_message(self.id, number).await
    }

    /// Waits until the ride reaches a terminal state, and returns what is owed now. A rider may sign a claim later,
    /// which the [feed](crate::Driver::feed) reports.
    ///
    /// This method is cancel safe.
    pub async fn ended(&self) -> Result<Ending, Error> {
        self.driver.ending(self.id).await
    }
}
