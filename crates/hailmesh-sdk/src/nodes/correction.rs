//! What both sides do to correct how a ride has ended (P35).

use hailmesh_types::Amount;

use super::running::{Running, watch};
use super::{Error, Job, Ride};
use crate::node::{Action, Correction, Corrections, NodeEvent, Refusal, RideDetails, RideEnding, RideId};

/// Gives a side of a ride the calls that are the same for both.
macro_rules! correction_calls {
    ($side:ident, $node:ident) => {
        impl $side {
            /// Returns the ride's [`fare`](RideDetails::fare) with the meaning of its sum, the
            /// [`actions`](RideDetails::actions) that are possible now, and its
            /// [`corrections`](RideDetails::corrections).
            ///
            /// This method is cancel safe.
            pub async fn details(&self) -> Result<RideDetails, Error> {
                self.$node.details(self.id).await
            }

            /// Proposes how the ride has really ended, within a day of its end. Once the other side agrees, that replaces
            /// every earlier sum, claim and denial. Each side has four proposals. Only a rider's node agrees by itself,
            /// and only to less than the rider has signed. An unusual total needs [`sure`](Self::sure).
            ///
            /// If the future is dropped, the proposal may still be sent. The call is idempotent.
            pub async fn correct(&self, correction: Correction) -> Result<(), Error> {
                self.execute_sum(Action::Correct(self.id, correction)).await
            }

            /// Waits without a timeout until a proposal of the other side needs an answer, and returns it.
            ///
            /// This method is cancel safe.
            pub async fn correction_asked(&self) -> Result<RideEnding, Error> {
                self.$node.watch_corrections(self.id, |corrections| corrections.asked).await
            }

            /// Waits without a timeout until no proposal of this side waits for an answer. If the other side has agreed,
            /// the proposal is then the [`signed`](Corrections::signed) one.
            ///
            /// This method is cancel safe.
            pub async fn correction_answered(&self) -> Result<Corrections, Error> {
                let answered =
                    |corrections: Corrections| corrections.proposed.is_none().then_some(corrections);
                self.$node.watch_corrections(self.id, answered).await
            }

            /// Agrees to the other side's proposal if it has this total.
            ///
            /// If the future is dropped, the proposal may still be signed. The call is idempotent.
            pub async fn accept_correction(&self, total: Amount) -> Result<(), Error> {
                self.$node.execute(Action::AcceptFare(self.id, total)).await
            }

            /// Refuses the other side's proposal, or else withdraws this side's. Without either it does nothing.
            ///
            /// If the future is dropped, the proposal may still be refused.
            pub async fn decline_correction(&self) -> Result<(), Error> {
                self.$node.decline_correction(self.id).await
            }
        }
    };
}

correction_calls!(Ride, rider);
correction_calls!(Job, driver);

impl Running {
    pub(super) async fn details(&self, ride: RideId) -> Result<RideDetails, Error> {
        Ok(self.node().ride(ride).await?.ok_or(Refusal::UnknownRide { ride })?.details)
    }

    async fn watch_corrections<T>(
        &self,
        ride: RideId,
        find: impl Fn(Corrections) -> Option<T>,
    ) -> Result<T, Error> {
        let is_of_ride = |event: &NodeEvent| event.ride() == Some(ride);
        watch(self.node(), is_of_ride, || async { Ok(find(self.details(ride).await?.corrections)) }).await
    }

    /// Without a proposal, the same action would refuse a bill or a request.
    async fn decline_correction(&self, ride: RideId) -> Result<(), Error> {
        let Corrections { asked, proposed, .. } = self.details(ride).await?.corrections;
        if asked.or(proposed).is_some() { self.execute(Action::Decline(ride)).await } else { Ok(()) }
    }
}
