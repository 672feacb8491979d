//! Money in minor units. Flags, files, the API and the app all read and show it by these rules.

mod cash_step;
mod currency;
mod read;

use std::fmt;

pub use cash_step::CashStep;
pub use currency::Currency;

/// Greatest amount a statement may name, in minor units (P2, table of types): a ride of an
/// hour costs tens of millions of rials, and a rial has 100 dinars.
pub const AMOUNT_MAX: u64 = 1_000_000_000_000;

/// An amount in minor units of some [`Currency`], 0 to [`AMOUNT_MAX`].
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Amount(u64);

/// Why a value is not money.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum MoneyError {
    /// More than [`AMOUNT_MAX`].
    #[error("amount {0}: expected 0 to {AMOUNT_MAX} minor units")]
    Amount(u128),
    /// Not a currency code.
    #[error("currency {0:?}: expected three upper-case letters (ISO 4217)")]
    Currency(String),
    /// Not an amount of money.
    #[error("{0:?} is no sum of money: write it like 8.50USD")]
    Text(String),
    /// A number without a currency, where no default currency is known.
    #[error("{0:?} has no currency: write it like {0}USD")]
    NoCurrency(String),
    /// A separator before three digits, where it could be the decimal point.
    #[error(
        "{0:?} can mean two sums: write thousands without a separator, and at most two digits behind the point"
    )]
    Unclear(String),
    /// More decimal digits than the currency has.
    #[error("{text:?}: {currency} has {digits} digits behind the point")]
    Digits {
        /// The text as given.
        text: String,
        /// The currency of the amount.
        currency: Currency,
        /// How many decimal digits the currency has.
        digits: u32,
    },
}

impl Amount {
    /// Zero.
    pub const ZERO: Self = Self(0);
    /// [`AMOUNT_MAX`] minor units.
    pub const MAX: Self = Self(AMOUNT_MAX);

    /// An amount of minor units.
    ///
    /// # Errors
    /// [`MoneyError::Amount`] above [`AMOUNT_MAX`].
    pub const fn from_minor(minor: u64) -> Result<Self, MoneyError> {
        if minor <= AMOUNT_MAX { Ok(Self(minor)) } else { Err(MoneyError::Amount(minor as u128)) }
    }

    /// The amount in minor units.
    #[must_use]
    pub const fn minor(self) -> u64 {
        self.0
    }

    /// The sum, or none above [`AMOUNT_MAX`].
    #[must_use]
    pub fn checked_add(self, other: Self) -> Option<Self> {
        Self::from_minor(self.0 + other.0).ok()
    }

    /// The difference, zero when `other` is greater.
    #[must_use]
    pub const fn saturating_sub(self, other: Self) -> Self {
        Self(self.0.saturating_sub(other.0))
    }

    /// The sum, or the greatest amount if it is above that.
    #[must_use]
    pub fn saturating_add(self, other: Self) -> Self {
        self.checked_add(other).unwrap_or(Self::MAX)
    }
}

impl fmt::Debug for Amount {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}

impl fmt::Display for Amount {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}

/// An amount and its currency: `8.50 USD`, `11000 IDR`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Money {
    /// The amount in minor units.
    pub amount: Amount,
    /// The currency of the amount.
    pub currency: Currency,
}

impl Money {
    /// The amount without its currency, as text that [`Money::read`] and a tariff read back as the same
    /// amount: `8.50`, `900`.
    #[must_use]
    pub fn number(self) -> String {
        let number = self.currency.decimal(self.amount.minor());
        // A further zero tells 1.500 dinars from 1,500.
        if Self::read(&number, Some(self.currency)) == Ok(self) { number } else { number + "0" }
    }
}

impl fmt::Display for Money {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.currency.written(self.amount.minor()), self.currency)
    }
}
