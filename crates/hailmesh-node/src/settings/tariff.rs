//! Reads a tariff as a driver writes it, in a flag, a variable or the file.

use std::fmt::Display;

use figment::value::{Dict, Value};
use hailmesh_market::matching::hour_value;
use hailmesh_types::{Amount, Currency, Message, Money, MoneyError, Tariff, TariffError, messages};

use super::KEYS;
use super::TariffSettings;
use super::convert::{ValueError, small, span};

/// The keys of `driver.tariff` that a driver must choose.
pub const REQUIRED_PRICES: [&str; 5] = ["base", "per_km", "per_min", "minimum", "currency"];
/// The keys of `driver.tariff` whose bounds follow from the other prices (P4.4).
pub const FEES: [&str; 3] = ["wait_per_min", "cancel_fee", "no_show_fee"];
/// Ends the refusal of prices that are in doubt. The words hold for a flag, a setting and a query alike.
pub const CONFIRM_PRICES: &str = "if that is right, confirm the tariff with sure=true";
/// Ends what an error says about a price without a decimal point.
pub const WHOLE_NUMBER: &str = "a whole number counts the smallest unit";
/// A whole number below a third of the usual price is refused: the user may have meant euros, not cents.
const WHOLE_NUMBER_DIVISOR: u64 = 3;
/// `1.200` is a decimal price if it is at least a tenth of the usual one.
const DECIMAL_DIVISOR: u64 = 10;
/// Any price needs a confirmation below the usual one divided by the first of these, and above it times the second.
const UNUSUAL_PRICE_FACTORS: (u64, u64) = (20, 100);

messages! {
    /// What a driver is told of a tariff. `field` is the name of a price.
    pub enum TariffNotice {
        FeeCapped { field: &'static str, asked: Money, most: Money } = "fee_capped" =>
            format!("{field} of {asked} is capped at {most}, the most that the other prices allow"),
        Price { field: &'static str, sum: Money } = "price" => format!("{field} is {sum}"),
    }
}

messages! {
    /// Why new prices are refused until the driver confirms them.
    pub enum PriceDoubt {
        UnknownCurrency { currency: String } = "unknown_currency" =>
            format!("{currency} is no currency that Hailmesh knows"),
        FreeRides = "free_rides" => "all four prices are 0, so every ride would be free",
        UnusualPrices { prices: Vec<Message> } = "unusual_prices" =>
            format!("check your prices, which are far from the usual ones: {}", in_words(prices)),
        LowPrices { prices: Vec<Message> } = "low_prices" =>
            format!("check your prices, which are low because {WHOLE_NUMBER}: {}", in_words(prices)),
    }
}

impl PriceDoubt {
    /// The doubt about a tariff, however its prices were written. `kept` names the values that the driver has chosen
    /// before, which are not questioned again.
    #[must_use]
    pub fn of(tariff: &Tariff, kept: &[&str]) -> Option<Self> {
        let currency = tariff.currency;
        if hour_value(None, currency).is_none() && !kept.contains(&"currency") {
            return Some(Self::UnknownCurrency { currency: currency.to_string() });
        }
        let rates = || named_prices(tariff).into_iter().filter(|(name, _)| !FEES.contains(name));
        if rates().all(|(_, minor)| minor == 0) && rates().any(|(name, _)| !kept.contains(&name)) {
            return Some(Self::FreeRides);
        }
        let prices = new_prices(tariff, kept, |name, minor| {
            let usual = usual_price(name, currency);
            let is_far = minor * UNUSUAL_PRICE_FACTORS.0 < usual || minor > usual * UNUSUAL_PRICE_FACTORS.1;
            is_far && minor > 0 && !FEES.contains(&name)
        });
        (!prices.is_empty()).then_some(Self::UnusualPrices { prices })
    }

    /// As [`PriceDoubt::of`], for prices that were written as whole numbers. It adds those that [`price`] refuses.
    #[must_use]
    pub fn of_whole_numbers(tariff: &Tariff, kept: &[&str]) -> Option<Self> {
        let prices = new_prices(tariff, kept, |name, minor| {
            is_too_low(name, minor, tariff.currency, WHOLE_NUMBER_DIVISOR)
        });
        Self::of(tariff, kept).or((!prices.is_empty()).then_some(Self::LowPrices { prices }))
    }

    /// The refusal of a setting or a flag, with its remedy.
    pub(super) fn refusal(&self) -> String {
        format!("{}; {CONFIRM_PRICES} in --tariff or [driver.tariff]", self.message())
    }
}

fn in_words(prices: &[Message]) -> String {
    Vec::from_iter(prices.iter().map(Message::to_string)).join(", ")
}

const fn named_prices(tariff: &Tariff) -> [(&'static str, u32); 7] {
    [
        ("base", tariff.base),
        ("per_km", tariff.per_km),
        ("per_min", tariff.per_min),
        ("minimum", tariff.minimum),
        ("wait_per_min", tariff.wait_per_min),
        ("cancel_fee", tariff.cancel_fee),
        ("no_show_fee", tariff.no_show_fee),
    ]
}

/// Names each price that is in doubt and is not kept.
fn new_prices(tariff: &Tariff, kept: &[&str], is_in_doubt: impl Fn(&str, u64) -> bool) -> Vec<Message> {
    let new = named_prices(tariff).into_iter().filter(|(name, _)| !kept.contains(name));
    let said = |(field, minor): (&'static str, u32)| {
        let sum = money(minor.into(), tariff.currency);
        is_in_doubt(field, minor.into()).then(|| TariffNotice::Price { field, sum }.message())
    };
    new.filter_map(said).collect()
}

/// The names of the currency, the prices and the fees in which two tariffs agree. In another currency none does.
#[must_use]
pub fn unchanged_prices(tariff: &Tariff, before: &Tariff) -> Vec<&'static str> {
    let same = named_prices(tariff).into_iter().filter(|price| named_prices(before).contains(price));
    same.map(|(name, _)| name).chain(["currency"]).filter(|_| tariff.currency == before.currency).collect()
}

impl TariffSettings {
    /// The tariff that a driver publishes, with its fees lowered to their bounds (P4.4).
    ///
    /// # Errors
    /// The first other value outside its bounds.
    pub fn tariff(&self) -> Result<Tariff, ValueError> {
        self.tariff_keeping(&FEES)
    }

    /// As [`TariffSettings::tariff`], but only the fees in `kept` are lowered.
    ///
    /// # Errors
    /// The first other value outside its bounds.
    pub fn tariff_keeping(&self, kept: &[&str]) -> Result<Tariff, ValueError> {
        let mut tariff = self.as_written()?;
        fit_tariff_messages(&mut tariff, kept).map_err(|error| out_of_bounds(&error, tariff.currency))?;
        Ok(tariff)
    }

    /// As [`TariffSettings::tariff_keeping`], for a tariff whose values are new but for those in `kept`.
    ///
    /// # Errors
    /// Also a [`PriceDoubt`] about the new values, unless the driver is [sure](TariffSettings::sure).
    pub fn new_tariff(&self, kept: &[&str]) -> Result<Tariff, String> {
        let tariff = self.tariff_keeping(kept).map_err(|error| error.to_string())?;
        PriceDoubt::of(&tariff, kept).filter(|_| !self.sure).map_or(Ok(tariff), |doubt| Err(doubt.refusal()))
    }

    /// The [warnings](tariff_warnings) of this tariff.
    #[must_use]
    pub fn warnings(&self) -> Vec<String> {
        self.as_written().map_or_default(tariff_warnings)
    }

    /// The tariff with the fees that the driver has chosen, even if they are above their bounds.
    ///
    /// # Errors
    /// The first value that cannot be read.
    pub fn as_written(&self) -> Result<Tariff, ValueError> {
        let currency = self.currency.parse().map_err(|_| {
            let allowed = "three upper-case letters (ISO 4217)";
            ValueError::new("driver.tariff.currency", &self.currency, allowed)
        })?;
        let rate = |name: &str, text: &String| price(name, text, Some(currency));
        let given =
            |name: &str, text: &Option<String>| text.as_ref().map(|text| rate(name, text)).transpose();
        let (base, per_km) = (rate("base", &self.base)?, rate("per_km", &self.per_km)?);
        let (per_min, minimum) = (rate("per_min", &self.per_min)?, rate("minimum", &self.minimum)?);
        let fees = Tariff::usual_fees(base, per_min, minimum);
        Ok(Tariff {
            currency,
            base,
            per_km,
            per_min,
            minimum,
            wait_per_min: given("wait_per_min", &self.wait_per_min)?.unwrap_or(fees.wait_per_min),
            wait_free: span("driver.tariff.wait_free_ms", self.wait_free_ms)?,
            cancel_fee: given("cancel_fee", &self.cancel_fee)?.unwrap_or(fees.cancel_fee),
            cancel_free: span("driver.tariff.cancel_free_ms", self.cancel_free_ms)?,
            no_show_fee: given("no_show_fee", &self.no_show_fee)?.unwrap_or(fees.no_show_fee),
            surge: small("driver.tariff.surge", self.surge, "1000 to 5000")?,
        })
    }
}

/// The warnings of a tariff whose fees are not capped yet: about those fees, and about prices in doubt.
#[must_use]
pub fn tariff_warnings(mut tariff: Tariff) -> Vec<String> {
    let capped = fit_tariff_messages(&mut tariff, &FEES).into_iter().flatten();
    capped.chain(PriceDoubt::of(&tariff, &[]).map(Message::from)).map(|message| message.text).collect()
}

/// Lowers the fees of a tariff to their bounds, and checks the rest (P4.4). Returns a message for each fee
/// that it has lowered.
///
/// # Errors
/// The first field outside its bounds. Only the fees in `kept`, which the driver chose for other prices, are lowered
/// instead.
pub fn fit_tariff_messages(tariff: &mut Tariff, kept: &[&str]) -> Result<Vec<Message>, TariffError> {
    let capped = tariff.cap_fees();
    tariff.check()?;
    let said = |fee: TariffError| {
        if !kept.contains(&fee.field) {
            return Err(fee);
        }
        let (asked, most) = (money(fee.value, tariff.currency), money(fee.max, tariff.currency));
        Ok(TariffNotice::FeeCapped { field: fee.field, asked, most }.message())
    };
    capped.into_iter().map(said).collect()
}

/// The error of a tariff in the words of the settings, with its sums as money.
#[must_use]
pub fn out_of_bounds(error: &TariffError, currency: Currency) -> ValueError {
    let key = format!("driver.tariff.{}", error.field);
    let range = format!("{} to {}", error.min, error.max);
    match error.field {
        "wait_free" | "cancel_free" => ValueError::new(key + "_ms", error.value, range),
        "surge" => ValueError::new(key, error.value, range),
        _ => {
            let allowed =
                format!("at most {}, which follows from the other prices", money(error.max, currency));
            ValueError::new(key, money(error.value, currency), allowed)
        }
    }
}

/// Reads a price of a tariff, in minor units: money as people write it, such as `2.50` or
/// `2.50USD`. A whole number is one of the smallest unit: `250` for 2.50 USD.
///
/// # Errors
/// When it is neither, or in another currency than that of the tariff, if that is known. Also for a whole
/// number that may have been meant as whole units, such as `3` for USD or `2500` for IDR.
pub fn price(name: &str, text: &str, currency: Option<Currency>) -> Result<u32, ValueError> {
    let key = format!("driver.tariff.{name}");
    let bad = |why: &dyn Display| {
        let example = if currency.is_some_and(|currency| currency.digits() == 0) { "250" } else { "2.50" };
        ValueError::new(&key, text, format!("a price such as {example} ({why})"))
    };
    let minor = match (whole_number(text), currency) {
        (Some(number), Some(currency)) if is_too_low(name, number, currency, WHOLE_NUMBER_DIVISOR) => {
            return Err(ValueError::new(&key, text, both_readings(number, currency)));
        }
        (Some(number), _) => number,
        (None, _) => {
            let money = decimal(name, text, currency).map_err(|error| bad(&error))?;
            if let Some(other) = currency.filter(|currency| *currency != money.currency) {
                return Err(bad(&format!("the tariff is in {other}")));
            }
            money.amount.minor()
        }
    };
    small(&key, minor, "0 to 4000000000 of the smallest unit")
}

/// Money as it is read everywhere. A tariff also tells what `1.200` USD means: 1.20 is a price there.
fn decimal(name: &str, text: &str, currency: Option<Currency>) -> Result<Money, MoneyError> {
    Money::read(text, currency).or_else(|error| {
        let is_price =
            |money: &Money| !is_too_low(name, money.amount.minor(), money.currency, DECIMAL_DIVISOR);
        let is_unclear_point = matches!(error, MoneyError::Unclear(_)) && text.contains('.');
        let as_decimal = Money::read(&format!("{}0", text.trim()), currency).ok();
        as_decimal.filter(|money| is_unclear_point && is_price(money)).ok_or(error)
    })
}

fn whole_number(text: &str) -> Option<u64> {
    let digits = text.trim().replace('_', "");
    digits.bytes().all(|byte| byte.is_ascii_digit()).then(|| digits.parse().ok())?
}

/// Whether `minor` minor units are less than the usual price divided by `part`. Zero is never too low.
fn is_too_low(name: &str, minor: u64, currency: Currency, part: u64) -> bool {
    currency.digits() > 0 && minor > 0 && minor.saturating_mul(part) < usual_price(name, currency)
}

/// The usual value of the price of this name, in minor units. A fee is like the flat charge.
fn usual_price(name: &str, currency: Currency) -> u64 {
    let default = Tariff::default();
    let cents = match name {
        "per_km" => default.per_km,
        "per_min" | "wait_per_min" => default.per_min,
        "minimum" => default.minimum,
        _ => default.base,
    };
    usual(cents, currency).amount.minor()
}

fn both_readings(number: u64, currency: Currency) -> String {
    let (whole, minor) = (money(number.saturating_mul(currency.unit()), currency), money(number, currency));
    format!("{} if you mean {whole}, or {}: {WHOLE_NUMBER}", whole.number(), minor.number())
}

/// A price in US cents as one in another currency, by what an hour is worth there: 1.20 of another money for a
/// kilometre would be next to nothing, or a fortune. A currency of unknown value counts like the dollar.
pub(super) fn usual(cents: u32, currency: Currency) -> Money {
    let hour = |currency| hour_value(None, currency).map(Amount::minor);
    let (from, to) =
        hour(Currency::USD).zip(hour(currency)).unwrap_or((Currency::USD.unit(), currency.unit()));
    money(u64::from(cents) * to / from, currency)
}

fn money(minor: u64, currency: Currency) -> Money {
    Money { amount: Amount::from_minor(minor).unwrap_or(Amount::MAX), currency }
}

/// Reads the value of `--tariff`, such as `base=2.50,km=1.20,min=0.30,minimum=5.00`, into the
/// section `driver.tariff` of the overrides. `km`, `min`, `wait` are short for `per_km`,
/// `per_min`, `wait_per_min`, and `example` and `sure` for `example=true` and `sure=true`. A price with a currency sets
/// that of the tariff.
///
/// # Errors
/// When a part is not NAME=VALUE or a name is unknown.
pub fn tariff_overrides(text: &str) -> Result<Dict, ValueError> {
    let mut tariff: Vec<(String, String)> = Vec::new();
    for part in text.split(',').map(str::trim).filter(|part| !part.is_empty()) {
        let bad = || {
            let allowed = "example, sure, or NAME=VALUE of base, km, min, minimum, currency, wait, wait_free_ms, cancel_fee, \
                           cancel_free_ms, no_show_fee, surge, such as base=2.50,km=1.20";
            ValueError::new("driver.tariff", part, allowed)
        };
        // `base=2,50` and `base=2.500,-`: a decimal comma.
        if let Some((_, before)) = tariff.last_mut()
            && part.starts_with(|c: char| c.is_numeric() || c == '-')
            && !part.contains('=')
        {
            before.push(',');
            before.push_str(part);
            continue;
        }
        let is_switch = ["example", "sure"].iter().any(|switch| part.eq_ignore_ascii_case(switch));
        let (name, value) = part.split_once('=').or(is_switch.then_some((part, "true"))).ok_or_else(bad)?;
        let name = match name.trim().to_ascii_lowercase().as_str() {
            "km" => "per_km".to_owned(),
            "min" => "per_min".to_owned(),
            "wait" => "wait_per_min".to_owned(),
            same => same.to_owned(),
        };
        if !KEYS.iter().any(|key| key.path.strip_prefix("driver.tariff.") == Some(&name)) {
            return Err(bad());
        }
        let value =
            if name == "currency" { value.trim().to_ascii_uppercase() } else { value.trim().to_owned() };
        tariff.push((name, value));
    }
    if !tariff.iter().any(|(name, _)| name == "currency") {
        let named = tariff.iter().find_map(|(_, value)| Money::read(value, None).ok());
        tariff.extend(named.map(|money| ("currency".to_owned(), money.currency.to_string())));
    }
    Ok(tariff.into_iter().map(|(name, value)| (name, Value::from(value))).collect())
}
