//! The account that a receipt and the notes beside it prove.

use hailmesh_types::{Amount, Money, Role};

use super::{MoneyNotes, RideAccount, StatedSums};
use crate::payment::is_between;
use crate::{DecodeError, Note, Outcome, ReceiptFacts, RideState, Signed};

impl RideAccount {
    /// The account of a verified receipt with these envelopes of notes, in any order. Files cannot show that no later
    /// note exists.
    ///
    /// # Errors
    /// When an envelope is no note of either side about this ride.
    pub fn of_receipt<'a>(
        receipt: &ReceiptFacts,
        envelopes: impl IntoIterator<Item = &'a [u8]>,
    ) -> Result<Self, DecodeError> {
        let mut verified = Vec::new();
        for envelope in envelopes {
            let note = Signed::<Note>::decode(envelope.to_vec())?.verify()?;
            let sides = [
                (Role::Driver, [receipt.driver, receipt.rider]),
                (Role::Rider, [receipt.rider, receipt.driver]),
            ];
            let (by, _) =
                sides.into_iter().find(|(_, keys)| is_between(&note, receipt, *keys)).ok_or_else(|| {
                    DecodeError::new("P36.5", "a note is by neither side, or about another ride")
                })?;
            verified.push((by, note));
        }
        verified.sort_by_key(|(_, note)| note.body().counter);
        let mut notes = MoneyNotes::default();
        for (by, note) in &verified {
            note.body().read().into_iter().for_each(|content| notes.add(*by, note.body().issued, &content));
        }
        Ok(Self::new(stated_sums(receipt, &notes), &notes))
    }
}

fn stated_sums(receipt: &ReceiptFacts, notes: &MoneyNotes) -> StatedSums {
    let is_sum = |fee: &Amount| *fee > Amount::ZERO;
    let is_conceded_fare = receipt.ends.contains(&(Role::Rider, Outcome::CompletedUnilateral));
    let claim = receipt.fee_claimed.filter(|fee| is_sum(fee) && !receipt.cosigned);
    let was_ridden = receipt.states.last() == Some(&RideState::Completed)
        || is_conceded_fare
        || receipt.boarded && claim.is_some();
    let corrected = notes.corrections.signed().map(|(_, ending)| ending.took_place);
    StatedSums {
        fare: Money { amount: receipt.fare.0, currency: receipt.fare.1 },
        cash_step: receipt.cash_step,
        is_by_taximeter: receipt.is_by_taximeter,
        took_place: corrected.or(receipt.ended.map(|_| was_ridden)),
        bill: receipt.bill,
        is_cosigned: receipt.cosigned,
        claim,
        conceded: receipt.fee_conceded.filter(is_sum).map(|fee| (fee, is_conceded_fare)),
    }
}
