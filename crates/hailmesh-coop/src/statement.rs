//! A driver's statement: a table for spreadsheets, with a row for each ride and a total for each currency. Every
//! amount comes from the proof in the column `receipt`. The columns of the balance are the driver's word, because their
//! proof would show the co-op each tip.

use std::collections::BTreeMap;
use std::fmt;

use hailmesh_types::{AgreementId, Amount, Currency, NetworkName, PublicKey, Timestamp, csv_field};
use hailmesh_wire::{Balance, DecodeError, FareBasis, RideAccount};
use jiff::tz::Offset;

use crate::RideProof;

/// Maximum size in bytes of a statement: enough for some 25,000 rides.
pub const STATEMENT_FILE_BYTES_MAX: usize = 128 << 20;

pub(crate) const HEADINGS: [&str; 7] = ["time", "ride", "kind", "disputed", "amount", "currency", "receipt"];
/// The headings of the further columns, which a reader does not need.
const FURTHER_HEADINGS: [&str; 4] = ["taximeter", "corrected", "left_to_pay", "to_refund"];
/// The first cell of a row that holds a total.
pub(crate) const TOTAL_LABEL: &str = "total";
/// The kind of a row whose ride has an unknown ending.
pub(crate) const UNKNOWN_KIND: &str = "unknown";

/// A fare or fee that a rider has signed or a driver has collected, as its receipt proves it.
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
    /// Whether only the driver has signed the amount, and that it has collected it.
    pub is_driver_signed: bool,
    /// Whether the fare came from a taximeter.
    pub is_by_taximeter: bool,
    /// Whether the amount comes from a correction of the ride's ending.
    pub is_corrected: bool,
    /// What the rider has signed, or the driver has collected; more than zero.
    pub amount: Amount,
    /// Its currency.
    pub currency: Currency,
}

impl SignedRide {
    /// Verifies a proof, whatever its issuer. None if no fare or fee is signed by the rider, or collected.
    ///
    /// # Errors
    /// When the proof is not valid.
    pub fn of(proof: &RideProof) -> Result<Option<Self>, DecodeError> {
        let (facts, account) = proof.verify()?;
        let income = account.income();
        Ok(account.earned_sum().filter(|_| income.amount > Amount::ZERO).map(|sum| Self {
            agreement: facts.agreement,
            network: facts.network,
            driver: facts.driver_identity,
            at: facts.agreed_at,
            name: facts.request.spoken(),
            is_fee: !sum.took_place,
            is_corrected: proof.correction.is_some() && sum.basis != FareBasis::Agreed,
            is_driver_signed: account.is_income_unsigned(),
            is_by_taximeter: account.taximeter_sum().is_some(),
            is_disputed: !facts.disputes.is_empty(),
            amount: income.amount,
            currency: income.currency,
        }))
    }

    /// The cells of its row, but the proof.
    pub(crate) fn cells(&self, offset: Offset) -> [String; 6] {
        let signer = if self.is_driver_signed { "driver-signed " } else { "" };
        [
            self.second().display_with_offset(offset).to_string(),
            self.name.clone(),
            format!("{signer}{}", if self.is_fee { "fee" } else { "fare" }),
            yes_or_no(self.is_disputed).to_owned(),
            number(self.amount.minor(), self.currency),
            self.currency.to_string(),
        ]
    }

    pub(crate) fn second(&self) -> jiff::Timestamp {
        second_of(self.at)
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
    /// How many of them only the driver has signed.
    pub driver_signed: u64,
    /// Their sum, minor units.
    pub amount: u64,
}

impl Total {
    /// One for each currency of these rides.
    pub fn of<'r>(rides: impl IntoIterator<Item = &'r SignedRide>) -> Vec<Self> {
        let mut totals = BTreeMap::new();
        for ride in rides {
            let currency = ride.currency;
            let total = totals.entry(currency).or_insert(Self {
                currency,
                rides: 0,
                disputed: 0,
                driver_signed: 0,
                amount: 0,
            });
            total.rides += 1;
            total.disputed += u64::from(ride.is_disputed);
            total.driver_signed += u64::from(ride.is_driver_signed);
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

/// The statement of these rides in their order, with times at this offset from UTC.
///
/// A ride without a signed or collected sum gets no row, unless its balance is unknown: that row has the kind `unknown`,
/// and no figures. A proof that is not valid gets a row of the kind `invalid` without figures, so that it neither vanishes
/// nor keeps the other rides from the driver.
#[must_use]
pub fn write_statement(
    rides: impl IntoIterator<Item = (RideProof, Option<RideAccount>)>,
    offset: Offset,
) -> String {
    let proven: Vec<_> =
        rides.into_iter().map(|(proof, account)| (SignedRide::of(&proof), proof, account)).collect();
    let mut text = String::new();
    let mut row = |cells: [&str; 7], further: [&str; 4]| {
        text.push_str(&cells.into_iter().chain(further).map(csv_field).collect::<Vec<_>>().join(","));
        text.push('\n');
    };
    row(HEADINGS, FURTHER_HEADINGS);
    for (ride, proof, account) in &proven {
        match ride {
            Ok(Some(ride)) => {
                let [time, name, kind, disputed, amount, currency] = &ride.cells(offset);
                let balance = account.as_ref().map_or(Balance::Unknown, |account| account.balance);
                let [rest, surplus] = &[balance.left_to_pay(), balance.to_refund()].map(|sum| {
                    if balance.is_unknown() { String::new() } else { number(sum.minor(), ride.currency) }
                });
                row(
                    [time, name, kind, disputed, amount, currency, &proof.to_string()],
                    [yes_or_no(ride.is_by_taximeter), yes_or_no(ride.is_corrected), rest, surplus],
                );
            }
            Ok(None) => {
                if account.as_ref().is_some_and(|account| account.balance.is_unknown())
                    && let Ok((facts, _)) = proof.verify()
                {
                    let time = second_of(facts.agreed_at).display_with_offset(offset).to_string();
                    let name = facts.request.spoken();
                    row([&time, &name, UNKNOWN_KIND, "", "", "", &proof.to_string()], [""; 4]);
                }
            }
            Err(_) => row(["", "", "invalid", "", "", "", &proof.to_string()], [""; 4]),
        }
    }
    for total in Total::of(proven.iter().filter_map(|(ride, ..)| ride.as_ref().ok()?.as_ref())) {
        row(
            [TOTAL_LABEL, "", "", "", &number(total.amount, total.currency), total.currency.as_str(), ""],
            [""; 4],
        );
    }
    text
}

fn second_of(at: Timestamp) -> jiff::Timestamp {
    let second = i64::try_from(at.as_millis() / 1_000).unwrap_or_default();
    jiff::Timestamp::from_second(second).unwrap_or_default()
}

/// Spreadsheets translate `true` and `false`.
const fn yes_or_no(holds: bool) -> &'static str {
    if holds { "yes" } else { "no" }
}

/// A sum for a cell. A further zero tells 1.500 dinars from 1,500.
pub(crate) fn number(minor: u64, currency: Currency) -> String {
    let number = currency.written(minor);
    if currency.digits() == 3 && number.contains('.') { number + "0" } else { number }
}
