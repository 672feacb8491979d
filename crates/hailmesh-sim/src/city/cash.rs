//! The drivers of a town record the cash that they have collected, at the kerb or hours later.

use hailmesh_market::codes::Refusal;
use hailmesh_market::{NoteCommand, RideId};
use hailmesh_wire::PaymentMethod;

use super::host::Host;
use super::messages::OutgoingKind;
use super::people::REPEAT_DELAY_MS;
use super::shared::Shared;
use crate::draws::Draws;

/// The longest time until a driver records a payment, at the kerb and otherwise, milliseconds. The app offers a day.
const KERB_DELAY_MAX_MS: u32 = 90_000;
const LATE_DELAY_MAX_MS: u32 = 23 * 3_600_000;

impl Host {
    /// The driver has been paid for a ride.
    pub(super) fn collect(&mut self, shared: &Shared, at_ms: u64, ride: RideId) {
        if shared.options.everyday.is_none() {
            return;
        }
        let mut draws = Draws::of(shared.seed, 0xca54, self.id.into(), at_ms);
        let most_ms = if draws.chance(0.5) { KERB_DELAY_MAX_MS } else { LATE_DELAY_MAX_MS };
        let due_ms = at_ms + u64::from(draws.between(0, most_ms));
        self.driver().unrecorded.insert((due_ms.min(shared.evening_ms()).max(at_ms), ride));
    }

    /// Records the payments that are due.
    pub(super) fn record_cash(&mut self, shared: &Shared, at_ms: u64) {
        let due: Vec<_> = self.driver().unrecorded.extract_if(.., |(due_ms, _)| *due_ms <= at_ms).collect();
        for (_, ride) in due {
            // The keys of a restored backup sign nothing (P11.8).
            let is_whole = self.host_faults.as_ref().is_none_or(|faults| faults.lost.is_empty());
            match self.record_payment(shared, at_ms, ride) {
                None => _ = self.driver().unrecorded.insert((at_ms + REPEAT_DELAY_MS, ride)),
                Some(Err(refusal)) if is_whole => {
                    let what = format!("driver {} cannot record cash: {refusal}", self.id);
                    self.say(at_ms, OutgoingKind::Violation("settled", what));
                }
                Some(_) => {}
            }
        }
    }

    /// Records what a ride costs, if anything. None while the node is down.
    fn record_payment(&mut self, shared: &Shared, at_ms: u64, ride: RideId) -> Option<Result<(), Refusal>> {
        let notes = self.market.as_ref()?.notes(ride, self.clock.reads(at_ms)).unwrap_or_default();
        let unpaid = notes.account.filter(|account| account.paid().is_none());
        let Some(sum) = unpaid.and_then(|account| account.due()) else {
            return Some(Ok(()));
        };
        let paid = NoteCommand::Paid(ride, sum.amount, PaymentMethod::Cash);
        Some(self.execute(shared, at_ms, paid.into())?.map(drop))
    }
}
