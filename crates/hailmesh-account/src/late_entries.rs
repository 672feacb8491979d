//! `late.json`: payments and refunds that only the driver's own books hold, because nobody can sign them any more.

use std::collections::BTreeMap;

use hailmesh_node::market::{PossibleAction, RideId};
use hailmesh_node::wire::{MovementKind, PaymentMethod, RideAccount};
use hailmesh_types::{Amount, Message, Money, Timestamp};
use serde::{Deserialize, Serialize};

use crate::account::Account;
use crate::error::Error;

pub(crate) const FILE: &str = "late.json";
const VERSION: u32 = 1;
/// For so many days after its start, a ride takes late entries.
const LATE_DAYS_MAX: u64 = 90;
/// Maximum number of late entries of one ride, and of characters in a reference.
const ENTRIES_MAX: usize = 16;
const REFERENCE_CHARACTERS_MAX: usize = 64;

/// The late entries of a driver.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct LateEntries {
    version: u32,
    /// By the id of their ride, the oldest first.
    rides: BTreeMap<String, Vec<Entry>>,
}

#[derive(Debug, Serialize, Deserialize)]
struct Entry {
    reference: String,
    is_refund: bool,
    minor: u64,
    /// The code of the method, as on the wire.
    method: u8,
    at_ms: u64,
}

impl Entry {
    fn add_to(&self, account: &mut RideAccount) -> Option<()> {
        let kind = if self.is_refund { MovementKind::Refund } else { MovementKind::Payment };
        let (amount, at) = (Amount::from_minor(self.minor).ok()?, Timestamp::from_millis(self.at_ms).ok()?);
        account.add_late(kind, amount, PaymentMethod::from_code(self.method)?, at);
        Some(())
    }
}

impl LateEntries {
    /// Adds a ride's entries to its account.
    pub fn add_to(&self, ride: RideId, account: &mut Option<RideAccount>) {
        if let Some((account, entries)) = account.as_mut().zip(self.rides.get(&ride.to_string())) {
            for entry in entries {
                entry.add_to(account);
            }
        }
    }
}

impl Account {
    /// The payments and refunds that only this driver's books hold.
    ///
    /// # Errors
    /// When their document cannot be read.
    pub async fn late_entries(&self) -> Result<LateEntries, Error> {
        Ok(self.document(FILE).load().await.map_err(Error::Storage)?.unwrap_or_default())
    }

    /// Records a payment or a refund in the driver's own books. It replaces the ride's entry of the same reference, and
    /// zero only removes that.
    ///
    /// # Errors
    /// When the ride is too old, has no sum, or can still take a signed entry, and when the sum is too high.
    pub async fn record_late(
        &self,
        ride: RideId,
        reference: &str,
        (kind, amount, method): (MovementKind, Amount, PaymentMethod),
    ) -> Result<(), Error> {
        self.require_driver()?;
        let bad = |why: String| Err(Error::BadValue(Message::plain(why)));
        let refuse = |why: String| Err(Error::WrongState(Message::plain(why)));
        if !(1..=REFERENCE_CHARACTERS_MAX).contains(&reference.chars().count()) {
            return bad(format!("reference: expected 1 to {REFERENCE_CHARACTERS_MAX} characters"));
        }
        let _one_at_a_time = self.changing_books().lock().await;
        let unknown = || Error::NotFound(Message::plain(format!("there is no ride {ride}")));
        let (view, at_ms) =
            (self.node().ride(ride).await?.ok_or_else(unknown)?, self.node().now().await?.as_millis());
        let Some(mut account) = view.account.filter(|account| !account.balance.is_unknown()) else {
            return refuse("the ride has not ended with a sum".to_owned());
        };
        if at_ms > view.created.as_millis() + LATE_DAYS_MAX * 24 * 3_600_000 {
            return refuse(format!("the books of a ride close {LATE_DAYS_MAX} days after it"));
        }
        let mut late = self.late_entries().await?;
        let entries = late.rides.entry(ride.to_string()).or_default();
        let new = Entry {
            reference: reference.to_owned(),
            is_refund: kind == MovementKind::Refund,
            minor: amount.minor(),
            method: method.code(),
            at_ms,
        };
        match entries.iter_mut().find(|entry| entry.reference == reference) {
            Some(known) => *known = Entry { at_ms: known.at_ms, ..new },
            None => {
                let signed = if new.is_refund { PossibleAction::Refund } else { PossibleAction::Paid };
                if view.details.actions.contains(&signed) {
                    return refuse(format!(
                        "this can still be signed for the rider: record it with `{}`",
                        signed.name()
                    ));
                }
                entries.push(new);
            }
        }
        entries.retain(|entry| entry.minor > 0);
        if entries.len() > ENTRIES_MAX {
            return refuse(format!("a ride takes {ENTRIES_MAX} late entries"));
        }
        for entry in &*entries {
            let sum = |sum: Option<Money>| sum.map_or(Amount::ZERO, |sum| sum.amount);
            let (most, what) = if entry.is_refund {
                (
                    sum(account.paid()).saturating_sub(sum(account.refunded())),
                    "the driver has received and kept",
                )
            } else {
                (sum(account.due()), "is open")
            };
            if entry.minor > most.minor() {
                let most = Money { amount: most, currency: account.currency() };
                return bad(format!("the entry {:?} is above the {most} that {what}", entry.reference));
            }
            entry.add_to(&mut account);
        }
        late.version = VERSION;
        self.document(FILE).write_durably(&late).await.map_err(Error::Storage)
    }
}
