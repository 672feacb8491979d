//! How money changes hands, and the note of type 21, which holds all that has done so in a ride (P36.2).

use hailmesh_types::{Amount, StatementId};

use crate::codec::codes;

codes! {
    /// How money has changed hands. It is only a label, since Hailmesh moves no money.
    #[non_exhaustive]
    pub enum PaymentMethod {
        /// Notes and coins.
        Cash = 1 "cash",
        /// By a bank or a wallet.
        Transfer = 2 "transfer",
        /// By card, at a terminal in the car.
        Card = 3 "card",
        /// Charged to an account, such as a hotel's, that is billed separately.
        Account = 4 "account",
    }
}

/// Which way money has gone.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MovementKind {
    /// From the rider to the driver.
    Payment,
    /// From the driver back to the rider.
    Refund,
}

impl MovementKind {
    /// The word in JSON.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Payment => "payment",
            Self::Refund => "refund",
        }
    }
}

/// The steps in the order of their codes, from 1.
const STEPS: [(MovementKind, bool); 4] = [
    (MovementKind::Payment, false),
    (MovementKind::Payment, true),
    (MovementKind::Refund, false),
    (MovementKind::Refund, true),
];

/// The driver's running totals after a payment or a refund. The last such note alone proves them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PaymentTotals {
    /// What this note records.
    pub kind: MovementKind,
    /// Whether it replaces the earlier movements of that kind, instead of adding one.
    pub is_correction: bool,
    /// How the money has changed hands.
    pub method: PaymentMethod,
    /// All that the driver has received, with the tip.
    pub received: Amount,
    /// The part of that which is a tip.
    pub tipped: Amount,
    /// The part of it that the driver has given back.
    pub returned: Amount,
    /// The id of the driver's payee note, if one was sent.
    pub payee: Option<StatementId>,
}

impl PaymentTotals {
    pub(crate) fn encode(&self) -> Vec<u8> {
        let step = (1..).zip(STEPS).find(|(_, step)| *step == (self.kind, self.is_correction));
        let sums = [self.received, self.tipped, self.returned].map(|sum| sum.minor().to_be_bytes());
        let payee = self.payee.as_ref().map_or(&[][..], |id| id.as_bytes());
        [&[step.map_or(0, |(code, _)| code), self.method.code()][..], sums.as_flattened(), payee].concat()
    }

    /// None for malformed bytes, and `Some(None)` for a method that this release does not know.
    pub(crate) fn decode(bytes: &[u8]) -> Option<Option<Self>> {
        let (&[step, method], rest) = bytes.split_first_chunk()?;
        let (kind, is_correction) = *STEPS.get(usize::from(step).checked_sub(1)?)?;
        let (sums, payee) = rest.split_first_chunk::<24>()?;
        let sum = |at: usize| Amount::from_minor(u64::from_be_bytes(sums.as_chunks().0[at])).ok();
        let (received, tipped, returned) = (sum(0)?, sum(1)?, sum(2)?);
        let payee =
            if payee.is_empty() { None } else { Some(StatementId::from_bytes(payee.try_into().ok()?)) };
        let totals = |method| Self { kind, is_correction, method, received, tipped, returned, payee };
        (tipped.max(returned) <= received).then(|| PaymentMethod::from_code(method).map(totals))
    }
}
