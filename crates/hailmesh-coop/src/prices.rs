//! A co-op's periods, prices for waiting and taximeters: a later field of the signed profile (P28.3).
//!
//! The band of a class with periods is that of this field, because a stored profile may have a wider one in [`Fares`].

use hailmesh_market::coop::{ClassPrices, CoopCommand};
use hailmesh_types::{CashStep, Class, Currency, Period, Periods};
use serde::{Deserialize, Serialize};

use crate::{Fares, Profile, Sealed, text};

const VERSION: u32 = 1;

/// The prices of all classes at all times.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PriceList {
    /// The currency of every fare.
    pub currency: Currency,
    /// The smallest sum that is paid in cash.
    pub cash_step: CashStep,
    /// The first class is the usual one.
    pub classes: Vec<ClassPrices>,
    /// The town's time zone when the profile was signed; none in a profile without the field `periods`.
    pub time_zone: Option<String>,
}

impl From<&Profile> for PriceList {
    fn from(Profile { currency, cash_step, fares, .. }: &Profile) -> Self {
        Self {
            currency: *currency,
            cash_step: cash_step.and_then(CashStep::from_minor).unwrap_or_else(|| CashStep::of(*currency)),
            classes: fares.iter().map(|fares| fares.prices(*currency)).collect(),
            time_zone: None,
        }
    }
}

impl PriceList {
    /// The prices of a class; none if members do not drive it.
    #[must_use]
    pub fn of(&self, class: Class) -> Option<&ClassPrices> {
        self.classes.iter().find(|prices| prices.class == class)
    }

    /// The classes whose members charge by their taximeters.
    pub fn taximeter_classes(&self) -> impl Iterator<Item = Class> {
        self.classes.iter().filter(|prices| prices.has_taximeter).map(|prices| prices.class)
    }

    /// What gives a node these prices. The rules say all about a profile without the field `periods`.
    #[must_use]
    pub fn command(&self) -> CoopCommand {
        CoopCommand::Prices(self.time_zone.as_ref().map_or_default(|_| self.classes.clone()))
    }

    pub(crate) fn to_field(&self) -> Option<PeriodsField> {
        let with_periods = self.classes.iter().filter(|prices| !prices.periods.list.is_empty());
        let class = |ClassPrices { class, band_percent, periods, .. }: &ClassPrices| ClassPeriods {
            class: *class,
            band_percent: *band_percent,
            list: periods.list.clone(),
        };
        let waiting = |prices: &ClassPrices| {
            Some(ClassWaiting { class: prices.class, wait_per_min: prices.stated_waiting()? })
        };
        Some(PeriodsField {
            version: VERSION,
            time_zone: self.time_zone.clone()?,
            utc_offsets: with_periods
                .clone()
                .next()
                .map_or_default(|first| first.periods.utc_offsets.clone()),
            classes: with_periods.map(class).collect(),
            waiting: self.classes.iter().filter_map(waiting).collect(),
            taximeter: self.taximeter_classes().collect(),
        })
    }
}

#[derive(Serialize, Deserialize)]
pub(crate) struct PeriodsField {
    version: u32,
    time_zone: String,
    utc_offsets: Vec<(i64, i64)>,
    classes: Vec<ClassPeriods>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    waiting: Vec<ClassWaiting>,
    #[serde(default, with = "text::list", skip_serializing_if = "Vec::is_empty")]
    taximeter: Vec<Class>,
}

#[derive(Serialize, Deserialize)]
struct ClassWaiting {
    #[serde(with = "text")]
    class: Class,
    wait_per_min: u32,
}

#[derive(Serialize, Deserialize)]
struct ClassPeriods {
    #[serde(with = "text")]
    class: Class,
    band_percent: [u16; 2],
    list: Vec<Period>,
}

#[derive(Deserialize)]
struct WithPeriods {
    periods: PeriodsField,
}

impl Sealed<Profile> {
    /// The prices of this profile, which was accepted. Periods out of bounds do not count, and leave the profile valid.
    #[must_use]
    pub fn price_list(&self, profile: &Profile) -> PriceList {
        let mut list = PriceList::from(profile);
        let field = serde_json::from_str::<WithPeriods>(&self.text).ok().map(|read| read.periods);
        let Some(PeriodsField { time_zone, utc_offsets, classes, waiting, taximeter, .. }) =
            field.filter(|it| it.version == VERSION)
        else {
            return list;
        };
        for ClassPeriods { class, band_percent, list: periods } in classes {
            let periods = Periods { list: periods, utc_offsets: utc_offsets.clone() };
            if let Some(prices) =
                list.classes.iter_mut().find(|prices| prices.class == class && periods.is_valid())
            {
                prices.band_percent = band_percent;
                prices.periods = periods;
            }
        }
        for prices in &mut list.classes {
            let stated = waiting.iter().find(|stated| stated.class == prices.class);
            prices.state_waiting(stated.map(|stated| stated.wait_per_min));
            prices.has_taximeter = taximeter.contains(&prices.class);
        }
        PriceList { time_zone: Some(hailmesh_types::visible(&time_zone)), ..list }
    }
}

impl Fares {
    /// These prices, without periods.
    #[must_use]
    pub fn prices(&self, currency: Currency) -> ClassPrices {
        let band_percent = [self.low_percent, self.high_percent];
        ClassPrices {
            class: self.class,
            usual: self.tariff(currency),
            band_percent,
            periods: Periods::default(),
            has_taximeter: false,
        }
    }
}
