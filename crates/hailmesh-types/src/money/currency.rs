//! Currencies, and what is known of how each is written.

use std::fmt;
use std::str::FromStr;

use super::{CashStep, MoneyError};

/// An ISO 4217 code: three upper-case ASCII letters.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Currency([u8; 3]);

impl Currency {
    /// The US dollar, the default of the example tariffs.
    pub const USD: Self = Self(*b"USD");

    /// Reads a three-letter currency code.
    ///
    /// # Errors
    /// [`MoneyError::Currency`] when they are not upper-case ASCII letters.
    pub fn from_bytes(code: [u8; 3]) -> Result<Self, MoneyError> {
        if code.iter().all(u8::is_ascii_uppercase) {
            Ok(Self(code))
        } else {
            Err(MoneyError::Currency(String::from_utf8_lossy(&code).into_owned()))
        }
    }

    /// The currency code as ASCII bytes.
    #[must_use]
    pub const fn as_bytes(&self) -> &[u8; 3] {
        &self.0
    }

    /// The currency code as text.
    #[must_use]
    pub fn as_str(&self) -> &str {
        std::str::from_utf8(&self.0).unwrap_or("XXX")
    }

    /// The currencies whose minor unit is not a hundredth, by their [digits](Currency::digits).
    pub const OTHER_DIGITS: [(u32, &str); 3] = [
        (0, "BIF CLP DJF GNF ISK JPY KMF KRW PYG RWF UGX UYI VND VUV XAF XOF XPF"),
        (3, "BHD IQD JOD KWD LYD OMR TND"),
        (4, "CLF UYW"),
    ];

    /// Digits of the minor unit behind the decimal point, by ISO 4217. Browsers and systems have other
    /// tables, which leave out minor units that no coin has.
    #[must_use]
    pub fn digits(&self) -> u32 {
        Self::OTHER_DIGITS.iter().find(|(_, codes)| self.is_among(codes)).map_or(2, |(digits, _)| *digits)
    }

    /// Minor units in a whole unit: 100 for USD, 1 for JPY.
    #[must_use]
    pub fn unit(self) -> u64 {
        10_u64.pow(self.digits())
    }

    /// Whether a short ride costs hundreds or thousands, so that people write `2.500` or `2,500` for 2500.
    #[must_use]
    pub fn counts_in_thousands(self) -> bool {
        self.digits() == 0 || self.is_among(THOUSANDS)
    }

    /// Whether no coin in everyday use is worth less than a whole unit.
    #[must_use]
    pub fn counts_in_whole_units(self) -> bool {
        u64::from(CashStep::of(self).minor()) >= self.unit()
    }

    /// Formats `minor` minor units as people write them, never rounded: `8.50` and `8.00` in USD, `11000` in IDR.
    #[must_use]
    pub fn written(self, minor: u64) -> String {
        if self.counts_in_whole_units() && minor.is_multiple_of(self.unit()) {
            (minor / self.unit()).to_string()
        } else {
            self.decimal(minor)
        }
    }

    /// Formats `minor` minor units with all decimal digits of the currency.
    pub(super) fn decimal(self, minor: u64) -> String {
        match self.digits() as usize {
            0 => minor.to_string(),
            width => format!("{}.{:0width$}", minor / self.unit(), minor % self.unit()),
        }
    }

    /// Whether the code is in a list with spaces between the codes.
    #[must_use]
    pub fn is_among(self, codes: &str) -> bool {
        codes.as_bytes().chunks(4).any(|code| code.starts_with(&self.0))
    }

    /// The currency that a code or a sign names. A sign of several currencies names only the `expected` one.
    pub(super) fn named(name: &str, expected: Option<Self>) -> Option<Self> {
        let sign = name.trim_end_matches('.').to_lowercase();
        match SIGNS.iter().find(|(known, _)| *known == sign) {
            Some((_, codes)) => expected.filter(|expected| expected.is_among(codes)).or(codes.parse().ok()),
            None => name.to_ascii_uppercase().parse().ok(),
        }
    }
}

/// The currency codes for [`Currency::counts_in_thousands`].
const THOUSANDS: &str = "AFN ALL AMD AOA ARS CDF COP CRC DZD HUF IDR IQD IRR KHR KPW KZT LAK LBP LKR MGA MMK MNT \
                         MWK NGN PKR RSD SDG SLE SLL SOS SYP TZS UZS YER ZWG";

/// Signs in lower case, and the currencies that are written with them.
const SIGNS: [(&str, &str); 25] = [
    ("$", "USD ARS AUD CAD CLP COP CUP DOP HKD JMD MXN NZD SGD TTD TWD UYU"),
    ("€", "EUR"),
    ("£", "GBP"),
    ("¥", "JPY CNY"),
    ("₹", "INR"),
    ("₦", "NGN"),
    ("₫", "VND"),
    ("₺", "TRY"),
    ("₱", "PHP"),
    ("₩", "KRW"),
    ("฿", "THB"),
    ("₴", "UAH"),
    ("₽", "RUB"),
    ("₪", "ILS"),
    ("dt", "TND"),
    ("ft", "HUF"),
    ("kč", "CZK"),
    ("kr", "DKK ISK NOK SEK"),
    ("ksh", "KES"),
    ("r$", "BRL"),
    ("rm", "MYR"),
    ("rp", "IDR"),
    ("rs", "INR LKR MUR NPR PKR"),
    ("tl", "TRY"),
    ("zł", "PLN"),
];

impl FromStr for Currency {
    type Err = MoneyError;

    fn from_str(text: &str) -> Result<Self, MoneyError> {
        let code = text.as_bytes().try_into().map_err(|_| MoneyError::Currency(text.to_owned()))?;
        Self::from_bytes(code)
    }
}

impl fmt::Display for Currency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl fmt::Debug for Currency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}
