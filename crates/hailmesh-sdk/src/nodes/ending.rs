//! How a ride has ended, and its receipt.

use hailmesh_node::wire;
use hailmesh_types::{Amount, Money, Role};

use super::Error;
use super::running::Running;
use crate::node::{Balance, NodeError, ReceiptFacts, RideId, RideState, RideView};

/// The verified record of a completed ride, or of a fee.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Receipt {
    /// The driver's final fare, or the sum that corrects it. Charge it only if it [`is_signed`](Self::is_signed).
    pub total: Money,
    /// Whether the rider has signed the total too: as the bill (`facts.cosigned`), or afterwards as the driver's claim.
    pub is_signed: bool,
    /// Whether the total came from a taximeter. The fare in `facts` is then the estimate.
    pub is_by_taximeter: bool,
    /// All that the signatures in `bytes` prove.
    pub facts: ReceiptFacts,
    /// The receipt as a file, which `hailmesh verify` reads.
    pub bytes: Vec<u8>,
    /// Whether both sides have signed a [correction](crate::Ride::correct). `facts` and `bytes` keep the earlier sum.
    pub is_corrected: bool,
    /// The file that proves that correction, or a proposal that stands as the driver's claim (P35.6).
    pub correction: Option<Vec<u8>>,
}

/// The outcome of a ride or a search.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Ending {
    /// The terminal state, such as `Completed`, `Cancelled` or `NoShow`. A search without a car is `Expired` or
    /// `Declined`. A ride that was open in a restored journal is `Unknown`, and has no sums.
    pub state: RideState,
    /// The side that has cancelled, if one has.
    pub cancelled_by: Option<Role>,
    /// What the rider has signed to pay: the fare, or the fee for cancelling.
    pub signed: Option<Money>,
    /// What only the driver has signed: the fee for a no-show, or a bill or a proposal that the rider has not answered.
    pub claimed: Option<Money>,
    /// The receipt, if the ride is completed.
    pub receipt: Option<Receipt>,
    /// Whether both sides have signed a [correction](crate::Ride::correct), which the state and the sums then show.
    pub is_corrected: bool,
    /// Who owes whom, by the payments that the driver has recorded so far.
    pub balance: Balance,
}

/// What binds the rider: a fare, or a fee above zero.
pub(super) fn signed_sum(view: &RideView) -> Option<Money> {
    let owed = view.account.as_ref()?.owed?;
    (owed.took_place || owed.total.amount > Amount::ZERO).then_some(owed.total)
}

impl Running {
    pub(super) async fn ending(&self, ride: RideId) -> Result<Ending, Error> {
        let view = self.watch_ride(ride, |view| view.state.is_over()).await?;
        let account = view.account.as_ref();
        let receipt = if view.state == RideState::Completed { self.receipt_of(&view).await? } else { None };
        Ok(Ending {
            state: view.state,
            cancelled_by: view.cancelled_by,
            signed: signed_sum(&view),
            claimed: account.and_then(|account| Some(account.claim()?.total)),
            receipt,
            is_corrected: account.is_some_and(|account| account.is_corrected),
            balance: account.map_or_default(|account| account.balance),
        })
    }

    /// Waits until the ride is completed.
    pub(super) async fn receipt(&self, ride: RideId, timeout: std::time::Duration) -> Result<Receipt, Error> {
        self.until(ride, &[RideState::Completed], "the end of the ride", timeout).await?;
        self.receipt_of(&self.view(ride).await?).await?.ok_or(Error::Ended(RideState::Completed))
    }

    /// None without a bill or a correction.
    pub(super) async fn receipt_of(&self, view: &RideView) -> Result<Option<Receipt>, Error> {
        let Some(bytes) = self.node().receipt(view.ride).await? else { return Ok(None) };
        let issuers = self.node().coop_view().await?.issuers;
        let verified =
            wire::Receipt::decode(&bytes).and_then(|it| it.verify_with(&issuers, self.node().signatures()));
        let facts = verified.map_err(|error| NodeError::History(error.to_string()))?;
        let Some(account) = &view.account else { return Ok(None) };
        let correction = self.node().notes(view.ride).await?.correction.map(|proof| proof.encode());
        let unsigned = facts.bill.filter(|_| correction.is_none()).map(|bill| bill.total);
        let signed = signed_sum(view);
        let Some(total) =
            signed.or(unsigned).or(account.claim().filter(|_| correction.is_some()).map(|it| it.total))
        else {
            return Ok(None);
        };
        Ok(Some(Receipt {
            total,
            is_signed: signed.is_some(),
            is_by_taximeter: facts.is_by_taximeter,
            facts,
            bytes,
            is_corrected: account.is_corrected,
            correction,
        }))
    }
}
