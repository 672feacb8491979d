//! The steps in which sums can be paid.

use std::num::NonZeroU32;

use super::{Amount, Currency};

/// The smallest coin or note in everyday use, in hundredths of a whole unit.
const STEPS: [(u64, &str); 14] = [
    (1, "BHD JOD KWD OMR TND"),
    (5, "AUD BRL CAD CHF MYR SGD TRY"),
    (10, "CNY HKD ILS MAD NZD PEN PLN ZAR"),
    (25, "AED"),
    (50, "DKK EGP MXN"),
    (100, "BDT CZK DOP INR ISK KES LKR NOK NPR PHP PKR RSD RUB SEK THB TWD UAH UYU"),
    (500, "CRC DZD HUF XAF XOF"),
    (1_000, "ARS CLP KRW KZT"),
    (5_000, "COP MMK NGN PYG TZS"),
    (10_000, "KHR UGX UZS"),
    (25_000, "IQD"),
    (50_000, "IDR LAK"),
    (100_000, "LBP VND"),
    (500_000, "IRR"),
];

/// The smallest sum that changes hands, in minor units (P9.9).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct CashStep(NonZeroU32);

impl CashStep {
    /// One minor unit, which rounds nothing.
    pub const ONE: Self = Self(NonZeroU32::MIN);

    /// A cash step of `minor` minor units; none for 0.
    #[must_use]
    pub fn from_minor(minor: u32) -> Option<Self> {
        NonZeroU32::new(minor).map(Self)
    }

    /// The smallest coin or note of a currency. Where none is known, it is a whole unit if the currency
    /// [counts in thousands](Currency::counts_in_thousands), and else a minor unit.
    #[must_use]
    pub fn of(currency: Currency) -> Self {
        let known = STEPS.iter().find(|(_, codes)| currency.is_among(codes)).map(|(step, _)| *step);
        let hundredths = known.unwrap_or(if currency.counts_in_thousands() { 100 } else { 0 });
        u32::try_from(hundredths * currency.unit() / 100).ok().and_then(Self::from_minor).unwrap_or(Self::ONE)
    }

    /// The amount in minor units.
    #[must_use]
    pub const fn minor(self) -> u32 {
        self.0.get()
    }

    /// Rounds one part of a sum down to a multiple of the cash step, possibly to zero.
    #[must_use]
    pub fn floor(self, amount: Amount) -> Amount {
        Amount(amount.0 - amount.0 % u64::from(self.minor()))
    }

    /// Rounds a sum to pay down to the cash step. A sum below one step is unchanged, so that no ride becomes free.
    #[must_use]
    pub fn round(self, amount: Amount) -> Amount {
        Some(self.floor(amount)).filter(|steps| *steps > Amount::ZERO).unwrap_or(amount)
    }
}
