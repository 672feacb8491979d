//! What both sides do about the money of an ended ride (P36).

use hailmesh_types::Amount;

use super::running::watch;
use super::{Error, Job, Ride};
use crate::node::{
    Action, Balance, MovementEntry, NodeEvent, NoteCommand, PaymentMethod, RideAccount, RideView,
};

/// Gives a side of a ride the calls that are the same for both.
macro_rules! payment_calls {
    ($side:ident, $node:ident) => {
        impl $side {
            /// Returns this ride for calls whose sums a person has checked again. Otherwise the node refuses a bill, a
            /// payment, a refund or a correction of over twice the expected sum or under half of it, and a tip above
            /// the fare, with [`Refusal::SumUnusual`](crate::node::Refusal::SumUnusual).
            #[must_use]
            pub fn sure(&self) -> Self {
                Self { is_sure: true, ..self.clone() }
            }

            /// Returns what is owed, proposed, paid, tipped and returned, and the balance. None before the ride is agreed.
            ///
            /// This method is cancel safe.
            pub async fn account(&self) -> Result<Option<RideAccount>, Error> {
                Ok(self.view().await?.account)
            }

            /// Waits without a timeout until the ride has ended, and neither rider nor driver owes anything.
            ///
            /// This method is cancel safe.
            pub async fn settled(&self) -> Result<RideAccount, Error> {
                let is_of_ride = |event: &NodeEvent| event.ride() == Some(self.id);
                watch(self.$node.node(), is_of_ride, || async { Ok(if_settled(self.view().await?)) }).await
            }

            /// Takes an action that has a typed sum.
            pub(super) async fn execute_sum(&self, action: impl Into<Action>) -> Result<(), Error> {
                let action = action.into();
                self.$node.execute(if self.is_sure { action.confirmed() } else { action }).await
            }
        }
    };
}

payment_calls!(Ride, rider);
payment_calls!(Job, driver);

fn if_settled(view: RideView) -> Option<RideAccount> {
    view.account.filter(|account| account.balance == Balance::Settled)
}

impl Job {
    /// Records a payment that the driver has received, or a refund that it has given.
    ///
    /// If the future is dropped, it may still be recorded. A repeated call never counts twice, because a further
    /// movement must name the total [before it](MovementEntry::after).
    pub async fn record(&self, entry: MovementEntry) -> Result<(), Error> {
        self.execute_sum(NoteCommand::Record(self.id, entry)).await
    }

    /// Records all that the driver has received, with the tip, in place of any earlier record. An amount of zero says that
    /// nothing is paid. A record can be replaced three times.
    ///
    /// If the future is dropped, the record may still be replaced. The call is idempotent.
    pub async fn correct_payment(&self, amount: Amount, method: PaymentMethod) -> Result<(), Error> {
        self.execute_sum(NoteCommand::CorrectPayment(self.id, amount, method)).await
    }
}

impl Ride {
    /// Promises a tip on top of the signed fare, until the ride is paid. Zero takes it back.
    ///
    /// If the future is dropped, the tip may still be sent.
    pub async fn tip(&self, amount: Amount) -> Result<(), Error> {
        self.execute_sum(NoteCommand::Tip(self.id, amount)).await
    }

    /// Signs that the rider has got back this total, which the driver has recorded.
    ///
    /// If the future is dropped, it may still be signed. The call is idempotent.
    pub async fn confirm_refund(&self, total: Amount) -> Result<(), Error> {
        self.rider.execute(NoteCommand::ConfirmRefund(self.id, total)).await
    }
}
