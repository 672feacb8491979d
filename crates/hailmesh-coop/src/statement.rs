//! A driver's statement: a table for spreadsheets, with a row for each ride and a total for each currency. Every
//! figure comes from the proof in the column `receipt`.

use std::collections::BTreeMap;
use std::fmt;

use hailmesh_types::{AgreementId, Amount, Currency, NetworkName, PublicKey, Role, Timestamp, csv_field};
use hailmesh_wire::{
    CorrectionFacts, CorrectionProof, DecodeError, Outcome, Payment, Receipt, ReceiptFacts, RideState,
    agreed_claim,
};
use jiff::tz::Offset;

use crate::Base64;

/// Maximum size in bytes of a statement: enough for some 25,000 rides.
pub const STATEMENT_FILE_BYTES_MAX: usize = 128 << 20;

pub(crate) const HEADINGS: [&str; 7] = ["time", "ride", "kind", "disputed", "amount", "currency", "receipt"];
/// The heading of a further column, which a statement has only with a fare from a taximeter. Earlier readers skip it.
const TAXIMETER_HEADING: &str = "taximeter";
/// The heading of the last column, which a statement has only with a corrected sum.
const CORRECTED_HEADING: &str = "corrected";
/// The first cell of a row that holds a total.
pub(crate) const TOTAL_LABEL: &str = "total";

/// What proves a row of a statement. Its cell has each part in Base64, with a space between.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct RideProof {
    /// The receipt.
    pub receipt: Vec<u8>,
    /// The note that settles the driver's claim: the rider's agreement to it, or the driver's word that it is paid.
    pub note: Option<Vec<u8>>,
    /// The correction file, if the ride's ending was corrected.
    pub correction: Option<CorrectionProof>,
}

impl RideProof {
    /// A receipt, with the note that settles its claim.
    #[must_use]
    pub const fn new(receipt: Vec<u8>, note: Option<Vec<u8>>) -> Self {
        Self { receipt, note, correction: None }
    }

    /// Adds the correction of the ride's ending.
    #[must_use]
    pub fn with_correction(self, correction: Option<CorrectionProof>) -> Self {
        Self { correction, ..self }
    }

    /// The proof in a cell.
    pub(crate) fn of_cell(cell: &str) -> Option<Self> {
        let bytes =
            |text: &str| text.parse::<Base64>().ok().map(|part| part.0).filter(|part| !part.is_empty());
        let mut parts = cell.split(' ').map(bytes).collect::<Option<Vec<_>>>()?;
        let correction = parts.get(1..)?.last().and_then(|last| CorrectionProof::decode(last).ok());
        parts.truncate(parts.len() - usize::from(correction.is_some()));
        let mut parts = parts.into_iter();
        let proof = Self { receipt: parts.next()?, note: parts.next(), correction };
        parts.next().is_none().then_some(proof)
    }

    fn cell(&self) -> String {
        let correction = self.correction.as_ref().map(CorrectionProof::encode);
        let parts = [&self.receipt].into_iter().chain(&self.note).chain(&correction);
        parts.map(|part| Base64(part.clone()).to_string()).collect::<Vec<_>>().join(" ")
    }

    /// The sum of a ride with corrections, and whether only the driver has signed it. A proposal of the driver counts as
    /// a claim does, and lowers what the rider has signed (P35.5).
    fn corrected_sum(
        &self,
        facts: &ReceiptFacts,
        corrections: CorrectionFacts,
    ) -> Result<(Amount, bool), DecodeError> {
        let agreed = self.note.as_deref().and_then(|note| agreed_claim(note, facts));
        let signed =
            corrections.signed.map(|ending| ending.total).or(facts.total).or(agreed).or(facts.fee_conceded);
        let Some(claimed) = corrections.claimed else { return Ok((signed.unwrap_or_default(), false)) };
        let signed = signed.filter(|sum| *sum <= claimed.total).unwrap_or_default();
        let Some(note) = self.note.as_deref().filter(|_| agreed.is_none()) else {
            return Ok((signed, false));
        };
        let collected =
            Payment { paid: note.into(), payee: None }.verify(facts)?.amount.amount.min(claimed.total);
        Ok((collected.max(signed), collected > signed))
    }

    /// The sum of the ride, and whether only the driver has signed it.
    fn sum(&self, facts: &ReceiptFacts) -> Result<(Amount, bool), DecodeError> {
        let signed = facts.total.or(facts.fee_conceded).unwrap_or_default();
        let claim = facts.fee_claimed.filter(|claim| {
            (*claim).max(facts.asked.unwrap_or_default()) > signed && *claim > Amount::ZERO && !facts.cosigned
        });
        let Some((claim, note)) = claim.zip(self.note.as_deref()) else { return Ok((signed, false)) };
        if agreed_claim(note, facts) == Some(claim) {
            return Ok((claim, false));
        }
        let paid = Payment { paid: note.into(), payee: None }.verify(facts)?.amount.amount;
        // What was paid beyond the claim and the bill is a tip.
        let collected = paid.min(claim.max(facts.asked.unwrap_or_default()));
        Ok((collected.max(signed), collected > signed))
    }
}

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
    /// Verifies a receipt, whatever its issuer. None if the rider has signed neither a fare nor a fee.
    ///
    /// # Errors
    /// When the receipt is not valid.
    pub fn of(receipt: &[u8]) -> Result<Option<Self>, DecodeError> {
        Self::of_proof(&RideProof::new(receipt.to_vec(), None))
    }

    /// Verifies a receipt and its note. None if no fare or fee is signed by the rider, or collected.
    ///
    /// # Errors
    /// When the receipt or the note is not valid.
    pub fn of_proof(proof: &RideProof) -> Result<Option<Self>, DecodeError> {
        let receipt = Receipt::decode(&proof.receipt)?;
        let facts = receipt.verify(&[])?;
        let corrections =
            proof.correction.as_ref().map(|correction| correction.verify(&facts)).transpose()?;
        let (amount, is_driver_signed) = match corrections {
            Some(corrections) => proof.corrected_sum(&facts, corrections)?,
            None => proof.sum(&facts)?,
        };
        let ending = corrections.and_then(|said| said.claimed.filter(|_| is_driver_signed).or(said.signed));
        // What is claimed or conceded after the boarding is a fare.
        let was_ridden = facts.boarded || facts.states.last() == Some(&RideState::Completed);
        let is_claimed_fare = proof.note.is_some() && was_ridden
            || facts.ends.contains(&(Role::Rider, Outcome::CompletedUnilateral));
        Ok((amount > Amount::ZERO).then(|| Self {
            agreement: facts.agreement,
            network: facts.network,
            driver: facts.driver_identity,
            at: facts.agreed_at,
            name: facts.request.spoken(),
            is_fee: ending.map_or(facts.total.is_none() && !is_claimed_fare, |ending| !ending.took_place),
            is_corrected: ending.is_some(),
            is_driver_signed,
            is_by_taximeter: ending.map_or(facts.completed, |ending| ending.took_place)
                && receipt.is_by_taximeter(),
            is_disputed: !facts.disputes.is_empty(),
            amount,
            currency: facts.fare.1,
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

/// The statement of these receipts in their order, with times at this offset from UTC.
///
/// A receipt without a signed fare or fee gets no row. One that is not valid gets a row of the kind `invalid`
/// without figures, so that it neither vanishes nor keeps the other rides from the driver.
#[must_use]
pub fn write_statement(receipts: impl IntoIterator<Item = Vec<u8>>, offset: Offset) -> String {
    write_statement_of(receipts.into_iter().map(|receipt| RideProof::new(receipt, None)), offset)
}

/// As [`write_statement`], also with the claims that a note settles.
#[must_use]
pub fn write_statement_of(proofs: impl IntoIterator<Item = RideProof>, offset: Offset) -> String {
    let proven: Vec<_> =
        proofs.into_iter().map(|proof| (proof.cell(), SignedRide::of_proof(&proof))).collect();
    let rides = || proven.iter().filter_map(|(_, ride)| ride.as_ref().ok()?.as_ref());
    let has_taximeter = rides().any(|ride| ride.is_by_taximeter);
    let has_correction = rides().any(|ride| ride.is_corrected);
    let mut text = String::new();
    let mut row = |cells: [&str; 7], [taximeter, corrected]: [&str; 2]| {
        let cells = cells
            .into_iter()
            .chain(has_taximeter.then_some(taximeter))
            .chain(has_correction.then_some(corrected));
        text.push_str(&cells.map(csv_field).collect::<Vec<_>>().join(","));
        text.push('\n');
    };
    row(HEADINGS, [TAXIMETER_HEADING, CORRECTED_HEADING]);
    for (receipt, ride) in &proven {
        match ride {
            Ok(Some(ride)) => {
                let [time, name, kind, disputed, amount, currency] = &ride.cells(offset);
                row(
                    [time, name, kind, disputed, amount, currency, receipt],
                    [ride.is_by_taximeter, ride.is_corrected].map(yes_or_no),
                );
            }
            Ok(None) => {}
            Err(_) => row(["", "", "invalid", "", "", "", receipt], ["", ""]),
        }
    }
    for total in Total::of(rides()) {
        row(
            [TOTAL_LABEL, "", "", "", &number(total.amount, total.currency), total.currency.as_str(), ""],
            ["", ""],
        );
    }
    text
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
