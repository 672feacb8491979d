//! Reads money as people write it.

use super::{Amount, Currency, Money, MoneyError};
use crate::text::{ascii_digit, visible};

/// Threshold in Iraqi dinars: below it, `1.500` more likely means 1500 than a price with decimals.
const DINARS_LEAST: u64 = 50;

impl Money {
    /// Reads an amount as people write it: `8.50USD`, `USD 8.50`, `8,50 eur`, `200,000
    /// LBP`, `€8.50`, `Rp 2.500`. A number counts whole units, and without a currency it gets `currency`.
    ///
    /// # Errors
    /// When the text is not a number, can mean two amounts, has no currency although no default is given,
    /// has more decimal digits than its currency, or is above [`AMOUNT_MAX`](super::AMOUNT_MAX).
    pub fn read(text: &str, currency: Option<Currency>) -> Result<Self, MoneyError> {
        let bad = || MoneyError::Text(text.to_owned());
        let plain: String = visible(text).chars().map(plain).collect();
        // `12.500,-` is a price without cents.
        let plain = plain.strip_suffix(",-").or(plain.strip_suffix(".-")).unwrap_or(&plain);
        let (number, name) = split_currency(plain).ok_or_else(bad)?;
        let currency = match name {
            "" => currency.ok_or_else(|| MoneyError::NoCurrency(text.trim().to_owned()))?,
            name => Currency::named(name, currency).ok_or_else(bad)?,
        };
        let (whole, fraction) = match point(number, currency) {
            Point::At(at) => (&number[..at], &number[at + 1..]),
            Point::None => (number, ""),
            Point::Unclear => return Err(MoneyError::Unclear(text.trim().to_owned())),
        };
        let whole = ungrouped(whole).filter(|_| is_digits(fraction)).ok_or_else(bad)?;
        let (fraction, digits) = (fraction.trim_end_matches('0'), currency.digits());
        let width = digits as usize;
        if fraction.len() > width {
            return Err(MoneyError::Digits { text: text.to_owned(), currency, digits });
        }
        let minor: u128 = format!("0{whole}{fraction:0<width$}").parse().map_err(|_| bad())?;
        let small = u64::try_from(minor).map_err(|_| MoneyError::Amount(minor))?;
        Ok(Self { amount: Amount::from_minor(small)?, currency })
    }
}

/// A digit or separator of any script as that of ASCII; a space stands for all marks that only group digits.
fn plain(c: char) -> char {
    match c {
        '٫' | '．' => '.',
        '，' => ',',
        '٬' | '\'' | '’' | '_' => ' ',
        _ => ascii_digit(c).unwrap_or(c),
    }
}

/// The number, and the currency before or behind it.
fn split_currency(text: &str) -> Option<(&str, &str)> {
    let is_digit = |c: char| c.is_ascii_digit();
    let (first, end) = (text.find(is_digit)?, text.rfind(is_digit)? + 1);
    let start = if matches!(&text[..first], "." | ",") { 0 } else { first };
    match (text[..start].trim(), text[end..].trim()) {
        _ if text[start..end].contains(char::is_alphabetic) => None,
        // `$.50` is not 50.
        (name, "") if text[..start].ends_with('.') && !name.starts_with(char::is_alphabetic) => None,
        ("", name) | (name, "") => Some((&text[start..end], name)),
        _ => None,
    }
}

/// Where the decimal point of a number is.
enum Point {
    At(usize),
    None,
    Unclear,
}

/// The last point or comma is the decimal point, unless it is repeated. A single one before three digits may
/// also separate thousands, and the currency decides.
fn point(number: &str, currency: Currency) -> Point {
    let Some(at) = number.rfind(['.', ',']) else { return Point::None };
    let (before, mark, after) = (&number[..at], &number[at..=at], &number[at + 1..]);
    if before.contains(mark) {
        return Point::None;
    }
    let may_group = after.len() == 3 && before.len() <= 3 && !before.starts_with('0');
    let Some(thousands) = before.parse::<u64>().ok().filter(|_| may_group) else { return Point::At(at) };
    match (currency.digits() >= 3, currency.counts_in_thousands()) {
        (false, true) => Point::None,
        // 8.505 USD is a slip of the finger as often as it is 8,505 USD.
        (false, false) => Point::Unclear,
        (true, true) if mark == "," => Point::None,
        (true, true) if thousands < DINARS_LEAST => Point::Unclear,
        (true, _) => Point::At(at),
    }
}

/// The digits of a whole number that is written in one piece, in groups of three, or as in India: `1,00,000`.
fn ungrouped(whole: &str) -> Option<String> {
    let groups: Vec<&str> = whole.split(['.', ',', ' ']).collect();
    let is_grouped = match groups[..] {
        [first, ref middle @ .., last] => {
            let all = |digits| middle.iter().all(|group| group.len() == digits);
            !first.is_empty() && last.len() == 3 && (all(3) || all(2))
        }
        _ => true,
    };
    Some(groups.concat()).filter(|digits| is_grouped && is_digits(digits))
}

fn is_digits(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_digit())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> String {
        Money::read(text, None).map_or_else(|error| error.to_string(), |money| money.to_string())
    }

    #[test]
    fn money_is_read_as_people_write_it() {
        for (text, expected) in [
            ("8.50USD", "8.50 USD"),
            ("USD 8.5", "8.50 USD"),
            ("8 usd", "8.00 USD"),
            ("8,50 €", "8.50 EUR"),
            ("£1,234.56", "1234.56 GBP"),
            ("1.234,56 EUR", "1234.56 EUR"),
            ("200,000 LBP", "200000 LBP"),
            ("200.000.000 IRR", "200000000 IRR"),
            ("1'200 CHF", "1200.00 CHF"),
            ("1.234 KWD", "1.234 KWD"),
            ("900 JPY", "900 JPY"),
            ("900.00 JPY", "900 JPY"),
            ("Rp 2.500", "2500 IDR"),
            ("Rp. 12.500,-", "12500 IDR"),
            ("1,500 PKR", "1500 PKR"),
            ("₹1,00,000.50", "100000.50 INR"),
            ("1 100 Ft", "1100 HUF"),
            ("1\u{202f}234,50\u{a0}€", "1234.50 EUR"),
            ("\u{200f}١٢٫٥٠ EGP", "12.50 EGP"),
            ("۲۵۰٬۰۰۰ IRR", "250000 IRR"),
            ("1,500 TND", "1.500 TND"),
            ("1,500 IQD", "1500 IQD"),
            ("750.000 IQD", "750 IQD"),
            ("2500.000 IDR", "2500 IDR"),
            ("0.500 IDR", "0.50 IDR"),
            (".50 USD", "0.50 USD"),
        ] {
            assert_eq!(read(text), expected, "{text}");
        }
    }

    #[test]
    fn a_slip_of_the_finger_is_no_thousand() {
        for text in ["8.505USD", "8,505 USD", "1.200 EUR", "1.500 IQD"] {
            assert!(read(text).contains("can mean two sums"), "{text}: {}", read(text));
        }
        assert_eq!(read("15.000 IDR"), "15000 IDR");
        assert_eq!(read("1,200.00 USD"), "1200.00 USD");
    }

    #[test]
    fn a_sign_of_several_currencies_means_the_expected_one() {
        let read = |text, code: &str| Money::read(text, code.parse().ok()).map(|money| money.to_string());
        assert_eq!(read("$4.500", "COP").unwrap(), "4500 COP");
        assert_eq!(read("45 kr.", "DKK").unwrap(), "45.00 DKK");
        assert!(read("$8", "IDR").is_err());
    }

    #[test]
    fn what_is_no_money_is_explained() {
        assert!(read("8.50").contains("no currency"));
        assert!(read("8.5555USD").contains("2 digits"));
        assert!(read("9.5 JPY").contains("0 digits"));
        for text in [
            "",
            "USD",
            "much",
            "-5 USD",
            "8.50 USDT",
            "5 USD 3",
            "1,23,4 USD",
            "1..5 USD",
            "$5",
            "8 50 USD",
            "1,234,5 USD",
        ] {
            assert!(read(text).contains("no sum of money"), "{text}: {}", read(text));
        }
        assert!(read("99999999999999999999 USD").contains("expected 0 to"));
        assert_eq!(Money::read("8.50", Some(Currency::USD)).unwrap().amount.minor(), 850);
    }
}
