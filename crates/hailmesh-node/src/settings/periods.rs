//! Reads the periods of a tariff from TOML: a driver's settings, a co-op's draft, or a scenario.

use std::collections::BTreeMap;
use std::ops::Range;

use hailmesh_types::{Currency, PERIODS_MAX, Period, PeriodError, Periods, Tariff, Timestamp};
use serde::Deserialize;
use toml::{Spanned, Value};

use super::tariff::{PriceDoubt, unchanged_prices};

/// One table of `[[periods]]`.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct WrittenPeriod {
    name: Spanned<String>,
    days: Option<Spanned<Value>>,
    dates: Option<Spanned<Value>>,
    from: Option<Spanned<Value>>,
    to: Option<Spanned<Value>>,
    tariff: BTreeMap<String, Spanned<Value>>,
}

/// Periods whose prices wait for their currency, with the text in which they stand.
#[derive(Debug, Clone, Default)]
pub struct WrittenPeriods {
    /// The whole text.
    pub text: String,
    /// The periods in their order.
    pub list: Vec<WrittenPeriod>,
}

/// The list follows from the text.
impl PartialEq for WrittenPeriods {
    fn eq(&self, other: &Self) -> bool {
        self.text == other.text
    }
}

impl Eq for WrittenPeriods {}

impl WrittenPeriods {
    /// The `[[prices.periods]]` of a scenario.
    ///
    /// # Errors
    /// The first mistake, with its line.
    pub fn of_scenario(text: &str) -> Result<Self, String> {
        #[derive(Deserialize)]
        struct Scenario {
            prices: Prices,
        }
        #[derive(Deserialize)]
        struct Prices {
            periods: Vec<WrittenPeriod>,
        }
        let empty = Self { text: text.to_owned(), list: Vec::new() };
        match toml::from_str::<Scenario>(text) {
            Ok(scenario) => Ok(Self { list: scenario.prices.periods, ..empty }),
            Err(error) => {
                Err(empty.locate(error.span().unwrap_or_default(), &super::clipped(error.message())))
            }
        }
    }

    /// The periods, with prices as a driver writes them.
    ///
    /// # Errors
    /// The first mistake, with its line.
    pub fn read(&self, currency: Currency) -> Result<Vec<Period>, String> {
        let list = self.read_with(|name, text| {
            super::price(name, text, Some(currency)).map_err(|error| format!("expected {}", error.allowed))
        })?;
        let periods = Periods { list, utc_offsets: Vec::new() };
        periods.gap_warnings().into_iter().next().map_or(Ok(periods.list), Err)
    }

    /// The periods, with a function that reads a price from its name and its text.
    ///
    /// # Errors
    /// The first mistake, with its line.
    pub fn read_with(
        &self,
        price: impl Fn(&str, &str) -> Result<u32, String>,
    ) -> Result<Vec<Period>, String> {
        if self.list.len() > PERIODS_MAX {
            return Err(self.mistake(PERIODS_MAX, &format!("expected at most {PERIODS_MAX} periods")));
        }
        self.list.iter().map(|written| self.read_one(written, &price)).collect()
    }

    /// Checks that none of the periods that were read from this text is hidden by earlier ones from `now` on.
    ///
    /// # Errors
    /// The first that is, with its line.
    pub fn check_order(&self, periods: &[Period], now: Timestamp) -> Result<(), String> {
        // The first period has none before it.
        if periods.len() < 2 {
            return Ok(());
        }
        let covered = Periods { list: periods.to_vec(), utc_offsets: Vec::new() }.first_covered(now);
        covered.map_or(Ok(()), |(index, why)| Err(self.mistake(index, &why)))
    }

    /// Checks the prices of the periods that were read from this text, as those of a new tariff are checked.
    ///
    /// # Errors
    /// The first doubt, with its line.
    pub fn check_prices(&self, periods: &[Period], usual: &Tariff) -> Result<(), String> {
        periods.iter().enumerate().try_for_each(|(index, period)| {
            let tariff = period.uncapped_tariff(usual);
            let doubt = PriceDoubt::of(&tariff, &unchanged_prices(&tariff, usual));
            doubt.map_or(Ok(()), |doubt| Err(self.mistake(index, &doubt.refusal())))
        })
    }

    /// The warnings that each period's tariff would get as the usual one, except those that `usual` has itself.
    #[must_use]
    pub fn warnings(&self, usual: &Tariff) -> Vec<String> {
        let of_usual = super::tariff_warnings(*usual);
        let periods = self.read(usual.currency).unwrap_or_default();
        let of_period = |period: &Period| {
            let mut warnings = super::tariff_warnings(period.uncapped_tariff(usual));
            warnings.retain(|warning| !of_usual.contains(warning));
            Vec::from_iter(
                warnings.iter().map(|warning| format!("the period {:?}: {warning}", period.name())),
            )
        };
        periods.iter().flat_map(of_period).collect()
    }

    /// A price as it was written. As a number, 4.500 would be four and a half.
    fn price_text<'a>(&'a self, value: &'a Spanned<Value>) -> &'a str {
        value.get_ref().as_str().or(self.text.get(value.span())).unwrap_or_default()
    }

    /// A mistake in the period with this index, after its line.
    #[must_use]
    pub fn mistake(&self, index: usize, what: &str) -> String {
        self.locate(self.list[index].name.span(), what)
    }

    fn locate(&self, span: Range<usize>, what: &str) -> String {
        format!(
            "line {}: {what}",
            self.text.bytes().take(span.start).filter(|byte| *byte == b'\n').count() + 1
        )
    }

    fn read_one(
        &self,
        written: &WrittenPeriod,
        price: &impl Fn(&str, &str) -> Result<u32, String>,
    ) -> Result<Period, String> {
        type Setter = fn(Period, &[&str]) -> Result<Period, PeriodError>;
        let WrittenPeriod { name, days, dates, from, to, tariff } = written;
        if let Some(dates) = days.as_ref().and(dates.as_ref()) {
            return Err(self.locate(dates.span(), "a period has days or dates, not both"));
        }
        if tariff.is_empty() {
            return Err(self.locate(name.span(), "tariff: expected at least one price"));
        }
        let mut period = Period::new(name.get_ref())
            .map_err(|error| self.locate(name.span(), &format!("name {error}")))?;
        let fields: [(&str, _, Setter); 4] = [
            ("days", days, Period::on_days),
            ("dates", dates, Period::on_dates),
            ("from", from, |period, time| period.starting(&time.join(", "))),
            ("to", to, |period, time| period.ending(&time.join(", "))),
        ];
        for (key, value, set) in
            fields.into_iter().filter_map(|(key, value, set)| Some((key, value.as_ref()?, set)))
        {
            let items = value
                .get_ref()
                .as_array()
                .map_or_else(|| std::slice::from_ref(value.get_ref()), Vec::as_slice);
            let texts: Vec<String> = items
                .iter()
                .map(|item| item.as_str().map_or_else(|| item.to_string(), str::to_owned))
                .collect();
            period = set(period, &Vec::from_iter(texts.iter().map(String::as_str)))
                .map_err(|error| self.locate(value.span(), &format!("{key} {error}")))?;
        }
        for (key, value) in tariff {
            let text = self.price_text(value);
            let refuse = |what: String| self.locate(value.span(), &format!("tariff {what}"));
            period.clone().with_price(key, 0).map_err(|error| refuse(error.to_string()))?;
            let minor = price(key, text).map_err(|why| {
                self.locate(value.span(), &format!("{key} = {:?}: {why}", super::clipped(text)))
            })?;
            period = period.with_price(key, minor).map_err(|error| refuse(format!("{key} {error}")))?;
        }
        Ok(period)
    }
}
