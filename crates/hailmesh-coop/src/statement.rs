//! A driver's statement: a table for spreadsheets, with a row for each ride and a total for each currency. Every
//! figure comes from the receipt in the last column.

use std::collections::BTreeMap;
use std::fmt;

use hailmesh_types::{AgreementId, Amount, Currency, NetworkName, PublicKey, Timestamp, csv_field};
use hailmesh_wire::{DecodeError, Receipt};
use jiff::tz::Offset;

use crate::Base64;

/// Most bytes of a statement: enough for some 25,000 rides.
pub const STATEMENT_FILE_BYTES_MAX: usize = 128 << 20;

pub(crate) const HEADINGS: [&str; 7] = ["time", "ride", "kind", "disputed", "amount", "currency", "receipt"];
/// The first cell of a row that holds a total.
pub(crate) const TOTAL_LABEL: &str = "total";

/// A fare or fee that a rider has signed, as its receipt proves it.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct SignedRide {
    /// Tells this ride from all others.
    pub agreement: AgreementId,
    /// The network that it was signed for.
    pub network: NetworkName,
    /// The driver's identity key, if the receipt holds its certificate.
    pub driver: Option<PublicKey>,
    /// When it was agreed.
    pub at: Timestamp,
    /// Its spoken name.
    pub name: String,
    /// Whether the amount is the fee of a ride that was not completed.
    pub is_fee: bool,
    /// Whether a party disputes the ride. The amount counts all the same.
    pub is_disputed: bool,
    /// What the rider has signed; more than zero.
    pub amount: Amount,
    /// Its currency.
    pub currency: Currency,
}

impl SignedRide {
    /// Verifies a receipt, whatever its issuer. None if the rider has signed neither a fare nor a fee.
    ///
    /// # Errors
    /// When the receipt is not valid.
    pub fn of(receipt: &[u8]) -> Result<Option<Self>, DecodeError> {
        let facts = Receipt::decode(receipt)?.verify(&[])?;
        let amount = facts.total.or(facts.fee_conceded).filter(|amount| *amount > Amount::ZERO);
        Ok(amount.map(|amount| Self {
            agreement: facts.agreement,
            network: facts.network,
            driver: facts.driver_identity,
            at: facts.agreed_at,
            name: facts.request.spoken(),
            is_fee: facts.total.is_none(),
            is_disputed: !facts.disputes.is_empty(),
            amount,
            currency: facts.fare.1,
        }))
    }

    /// The cells of its row, but the receipt.
    pub(crate) fn cells(&self, offset: Offset) -> [String; 6] {
        [
            self.second().display_with_offset(offset).to_string(),
            self.name.clone(),
            if self.is_fee { "fee" } else { "fare" }.to_owned(),
            // Spreadsheets translate `true` and `false`.
            if self.is_disputed { "yes" } else { "no" }.to_owned(),
            number(self.amount.minor(), self.currency),
            self.currency.to_string(),
        ]
    }

    pub(crate) fn second(&self) -> jiff::Timestamp {
        let second = i64::try_from(self.at.as_millis() / 1_000).unwrap_or_default();
        jiff::Timestamp::from_second(second).unwrap_or_default()
    }
}

/// The sum of rides in one currency. `Display` gives `12.50 EUR`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct Total {
    /// The currency.
    pub currency: Currency,
    /// How many rides.
    pub rides: u64,
    /// How many of them are disputed.
    pub disputed: u64,
    /// Their sum, minor units.
    pub amount: u64,
}

impl Total {
    /// One for each currency of these rides.
    pub fn of<'r>(rides: impl IntoIterator<Item = &'r SignedRide>) -> Vec<Self> {
        let mut totals = BTreeMap::new();
        for ride in rides {
            let currency = ride.currency;
            let total = totals.entry(currency).or_insert(Self { currency, rides: 0, disputed: 0, amount: 0 });
            total.rides += 1;
            total.disputed += u64::from(ride.is_disputed);
            total.amount = total.amount.saturating_add(ride.amount.minor());
        }
        totals.into_values().collect()
    }
}

impl fmt::Display for Total {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.currency.written(self.amount), self.currency)
    }
}

/// The statement of these receipts in their order, with times at this offset from UTC.
///
/// A receipt without a signed fare or fee gets no row. One that is not valid gets a row of the kind `invalid`
/// without figures, so that it neither vanishes nor keeps the other rides from the driver.
#[must_use]
pub fn write_statement(receipts: impl IntoIterator<Item = Vec<u8>>, offset: Offset) -> String {
    let (mut text, mut rides) = (String::new(), Vec::new());
    let mut row = |cells: [&str; 7]| {
        text.push_str(&cells.map(csv_field).join(","));
        text.push('\n');
    };
    row(HEADINGS);
    for receipt in receipts {
        let (read, receipt) = (SignedRide::of(&receipt), Base64(receipt).to_string());
        match read {
            Ok(Some(ride)) => {
                let [time, name, kind, disputed, amount, currency] = &ride.cells(offset);
                row([time, name, kind, disputed, amount, currency, &receipt]);
                rides.push(ride);
            }
            Ok(None) => {}
            Err(_) => row(["", "", "invalid", "", "", "", &receipt]),
        }
    }
    for total in Total::of(&rides) {
        row([TOTAL_LABEL, "", "", "", &number(total.amount, total.currency), total.currency.as_str(), ""]);
    }
    text
}

/// A sum for a cell. A further zero tells 1.500 dinars from 1,500.
pub(crate) fn number(minor: u64, currency: Currency) -> String {
    let number = currency.written(minor);
    if currency.digits() == 3 && number.contains('.') { number + "0" } else { number }
}
