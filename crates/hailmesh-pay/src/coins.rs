//! What coins and notes can pay.

use hailmesh_types::{Amount, Money};

/// The smallest coin or note in everyday use, in hundredths of a whole unit. Any other currency is paid to
/// its minor unit.
const STEPS: [(u64, &str); 13] = [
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

/// The total rounded down to what can be paid in cash, so that a rider never pays more than was signed.
/// A total below the smallest coin stays as it is.
#[must_use]
pub fn cash(total: Money) -> Money {
    let hundredths =
        STEPS.iter().find(|(_, codes)| total.currency.is_among(codes)).map_or(0, |(step, _)| *step);
    cash_in_steps(total, hundredths * total.currency.unit() / 100)
}

/// As [`cash`], where the smallest coin is worth `step` minor units.
#[must_use]
pub fn cash_in_steps(total: Money, step: u64) -> Money {
    let (minor, step) = (total.amount.minor(), step.max(1));
    let rounded = Amount::from_minor(minor - minor % step).ok().filter(|amount| *amount > Amount::ZERO);
    Money { amount: rounded.unwrap_or(total.amount), ..total }
}
