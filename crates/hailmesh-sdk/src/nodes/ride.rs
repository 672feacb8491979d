//! A rider's side of a ride.

use std::sync::Arc;

use hailmesh_types::{Amount, Money};

use super::ending::signed_sum;
use super::running::{Running, ended};
use super::{Ending, Error, Receipt};
use crate::node::RideState::{Arrived, Completed, EnRoute, Firm, InProgress};
use crate::node::{Action, Corrections, Itinerary, Message, RideId, RideView};

/// A rider's side of a ride: [`agreed`](Self::agreed), [`arrived`](Self::arrived), [`billed`](Self::billed),
/// [`pay`](Self::pay). The first three wait without a timeout, and fail if the ride ends before their step.
///
/// Until boarding, the node may change to another car: a nearer one (`rider.change_car`), or the next after a driver
/// has cancelled. The ride keeps its id. Dropping a `Ride` does not cancel it.
///
/// ```no_run
#[doc = include_str!("../../tests/sdk/rustdoc/ride.rs")]
/// ```
#[derive(Debug, Clone)]
pub struct Ride {
    pub(super) rider: Arc<Running>,
    pub(super) id: RideId,
    /// Whether a person has checked the sums of its calls again.
    pub(super) is_sure: bool,
}

/// Whether the driver's bill has come, or none will.
fn is_billed(view: &RideView) -> bool {
    view.doubt.is_some() || view.state.is_over()
}

/// What the driver asks for a ride that is billed: by its bill, or by its claim once it has ended the ride alone.
fn bill_of(view: RideView) -> Result<Money, Error> {
    let amount = match view.state {
        Completed if !view.signed => view.claimed,
        state if state == Completed || state.is_open() => view.total,
        _ => None,
    };
    let bill = amount.zip(view.fare).map(|(amount, (_, currency))| Money { amount, currency });
    bill.ok_or_else(|| ended(view))
}

fn code_of(view: RideView) -> Result<String, Error> {
    let code = view.boarding_code.or(view.boarding_secret);
    code.map(|code| code.0)
        .ok_or_else(|| Error::Invalid(format!("a ride that is {} has no code", view.state)))
}

impl Ride {
    /// The ride's id on this node, by which [`Rider::ride`](crate::Rider::ride) finds it. The id implements `Display`
    /// and `FromStr`.
    #[must_use]
    pub const fn id(&self) -> RideId {
        self.id
    }

    /// Returns a snapshot of the ride: its id, state, fare and vehicle. Its `agreement` is the same on both sides.
    ///
    /// This method is cancel safe.
    pub async fn view(&self) -> Result<RideView, Error> {
        self.rider.view(self.id).await
    }

    /// Waits until a driver has agreed, and returns the ride with its fare and vehicle. After the trip's patience it
    /// is [`Error::NoCar`].
    ///
    /// If the future is dropped, the search goes on until you [`cancel`](Self::cancel).
    pub async fn agreed(&self) -> Result<RideView, Error> {
        let has_car = |view: &RideView| match view.state {
            Firm | EnRoute | Arrived => view.vehicle.is_some(),
            state => matches!(state, InProgress | Completed),
        };
        self.rider.reach(self.id, has_car).await
    }

    /// Waits until the car is at the pickup, or has been.
    ///
    /// This method is cancel safe.
    pub async fn arrived(&self) -> Result<(), Error> {
        self.rider
            .reach(self.id, |view| matches!(view.state, Arrived | InProgress | Completed))
            .await
            .map(drop)
    }

    /// Returns the code that the passenger gives the driver of the current car: six digits, or 26 characters after too
    /// many wrong tries. Each car has a different code, and a driver may cancel even after the arrival. The
    /// [feed](crate::Rider::feed) has each new code.
    ///
    /// This method is cancel safe.
    pub async fn boarding_code(&self) -> Result<String, Error> {
        code_of(self.view().await?)
    }

    /// Waits for [`arrived`](Self::arrived) within the node's [timeout](crate::Builder::timeout), and then returns the
    /// [`boarding_code`](Self::boarding_code).
    ///
    /// This method is cancel safe.
    pub async fn code(&self) -> Result<String, Error> {
        self.rider.until(self.id, &[Arrived, InProgress], "the car", self.rider.timeout).await?;
        self.boarding_code().await
    }

    /// Confirms or denies that the passenger is in the car, when the [feed](crate::FeedEntry::boarding) shows only the
    /// driver's word for it. A denial ends the ride with nothing due, and its order looks for another car.
    /// A confirmation also counts for a car whose node is silent, and ends the search for another. A denial takes it back.
    ///
    /// If the future is dropped, the answer may still be given. The call is idempotent.
    pub async fn answer_boarding(&self, is_aboard: bool) -> Result<(), Error> {
        self.rider.execute(Action::AnswerBoarding(self.id, is_aboard)).await
    }

    /// Lets a dearer car, up to this fare, replace one that is late. [`OrderStatus::waits_for`](crate::OrderStatus::waits_for)
    /// names such a car. The present car stays until the other has agreed. Until then a lower fare takes the consent back,
    /// and so does a restart of the node. The consent also holds above the trip's limit.
    ///
    /// If the future is dropped, the consent may still be given. The call is idempotent.
    pub async fn allow_fare(&self, fare: Money) -> Result<(), Error> {
        self.rider.execute(Action::AllowFare(self.id, fare)).await
    }

    /// Waits for the driver's bill, and returns its total. The node signs a plausible bill by itself (P9.4).
    ///
    /// This method is cancel safe.
    pub async fn billed(&self) -> Result<Money, Error> {
        bill_of(self.rider.watch_ride(self.id, is_billed).await?)
    }

    /// Confirms that the trip is done: waits for the bill within the node's [timeout](crate::Builder::timeout), signs
    /// it, and returns the receipt. It succeeds only with a signed total, also when it is repeated. No money moves.
    ///
    /// A bill above the agreed fare or the estimate that the node cannot vouch for, as with a toll or a taximeter, is
    /// [`Error::Bill`]. A driver who
    /// gets no answer for two minutes ends the ride with a claim, which this signs in the same way for a day.
    ///
    /// A driver's [proposal](Self::correction_asked) that raises a claim is [`Error::Bill`] too. Once a total is signed,
    /// this returns its receipt, and signs no proposal.
    ///
    /// If the future is dropped, the bill may still be signed.
    pub async fn pay(&self) -> Result<Receipt, Error> {
        let view = self.rider.node().wait_ride(self.id, is_billed, self.rider.timeout).await?;
        let view = view.filter(is_billed).ok_or(Error::Timeout("the bill"))?;
        if view.signed && view.state == Completed {
            return self.signed_receipt(&view).await;
        }
        let Corrections { asked, before, .. } = self.details().await?.corrections;
        let agreed = view.fare.map_or(Amount::MAX, |(agreed, _)| agreed);
        let bill = bill_of(view)?;
        let needs_consent = asked.is_some_and(|ending| {
            !ending.took_place || before.is_some_and(|before| ending.total > before.amount)
        });
        if needs_consent || bill.amount > agreed {
            return Err(Error::Bill(bill));
        }
        self.accept_bill(bill.amount).await
    }

    /// Signs a bill or a claim if it has this total, as after [`Error::Bill`]. The call is idempotent.
    ///
    /// If the future is dropped, the bill may still be signed.
    pub async fn accept_bill(&self, total: Amount) -> Result<Receipt, Error> {
        if let Err(error) = self.rider.execute(Action::AcceptFare(self.id, total)).await {
            let view = self.view().await?;
            if signed_sum(&view).is_none_or(|signed| signed.amount != total) {
                return Err(error);
            }
        }
        self.signed_receipt(&self.view().await?).await
    }

    async fn signed_receipt(&self, view: &RideView) -> Result<Receipt, Error> {
        let receipt = self.rider.receipt_of(view).await?.ok_or(Error::Ended(view.state))?;
        if receipt.is_signed { Ok(receipt) } else { Err(Error::Bill(receipt.total)) }
    }

    /// Refuses the bill. The driver can send another, or end the ride with a claim.
    ///
    /// If the future is dropped, the bill may still be refused.
    pub async fn decline_bill(&self) -> Result<(), Error> {
        self.rider.execute(Action::Decline(self.id)).await
    }

    /// Waits within the node's [timeout](crate::Builder::timeout) until the ride is completed, and consents to nothing.
    /// A ride that ends long before its estimated time, as on loopback, needs [`pay`](Self::pay).
    ///
    /// This method is cancel safe.
    pub async fn receipt(&self) -> Result<Receipt, Error> {
        self.rider.receipt(self.id, self.rider.timeout).await
    }

    /// Ends the search, or the ride before boarding, and its order. [`RideView::cancel_fee`] says what that costs.
    ///
    /// If the future is dropped, the ride may still be cancelled.
    pub async fn cancel(&self) -> Result<(), Error> {
        self.rider.orders.cancel_ride(self.id, Amount::MAX).await.map_err(Error::of_account)
    }

    /// Ends a ride after boarding whose driver has vanished. It signs no sum. The driver can still claim a fixed fare,
    /// and states a taximeter's sum by a [correction](Self::correction_asked).
    ///
    /// If the future is dropped, the ride may still be ended.
    pub async fn end_alone(&self) -> Result<(), Error> {
        self.rider.execute(Action::EndAlone(self.id)).await
    }

    /// Returns the ride's stops, the number already passed, and the last change of route.
    ///
    /// This method is cancel safe.
    pub async fn itinerary(&self) -> Result<Itinerary, Error> {
        self.rider.itinerary(self.id).await
    }

    /// Sends the driver up to 600 bytes of text. The node retries until the other node acknowledges the message.
    ///
    /// If the future is dropped, the message may still be sent.
    pub async fn send_message(&self, text: &str) -> Result<(), Error> {
        self.rider.send_message(self.id, text).await
    }

    /// Returns the messages of both sides, oldest first.
    ///
    /// This method is cancel safe.
    pub async fn messages(&self) -> Result<Vec<Message>, Error> {
        self.rider.messages(self.id).await
    }

    /// Waits for the driver's message with this zero-based index. Messages can arrive for a day after the ride.
    ///
    /// This method is cancel safe.
    pub async fn received_message(&self, number: usize) -> Result<Message, Error> {
        self.rider.received_message(self.id, number).await
    }

    /// Waits until the ride reaches a terminal state, and returns what is owed now. The [feed](crate::Rider::feed) has
    /// later sums.
    ///
    /// This method is cancel safe.
    pub async fn ended(&self) -> Result<Ending, Error> {
        self.rider.ending(self.id).await
    }
}
