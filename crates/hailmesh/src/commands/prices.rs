//! `hailmesh prices`: the prices of the next seven days, from the files that a start or a signature would read.

use std::path::Path;

use hailmesh_account::{Joined, MapFiles, SavedOffer, apply_profile, now, own_periods};
use hailmesh_node::config::Loaded;
use hailmesh_node::home::OFFER_FILE;
use hailmesh_node::market::coop::ClassPrices;
use hailmesh_office::{DRAFT_FILE, Office};
use hailmesh_types::{Amount, Class, Money, Period, Periods, Tariff};
use jiff::ToSpan as _;
use jiff::civil::Date;
use serde_json::json;

use super::{joined, settings};
use crate::cli::{Global, RoleArg};
use crate::exit::{Exit, Failure};
use crate::homes::Homes;
use crate::output::{Output, say};

const DAYS: usize = 7;
const DAY_MINUTES: i32 = 24 * 60;

/// The prices of one class at all times.
struct Schedule {
    class: Class,
    usual: Tariff,
    periods: Periods,
    time_zone: Option<String>,
}

/// A part of a day with one tariff, in minutes since midnight.
struct Stretch<'a> {
    day: Date,
    minutes: [i32; 2],
    period: Option<&'a Period>,
}

pub(super) async fn run(global: &Global, homes: &Homes, out: Output) -> Result<Exit, Failure> {
    let office = homes.of(RoleArg::Relay);
    let schedules = if office.join(DRAFT_FILE).exists() {
        out.remark(format!(
            "the prices of {}; a change counts once it is signed",
            office.join(DRAFT_FILE).display()
        ));
        let list = Office::open(office).await?.draft_price_list()?;
        let schedule = |ClassPrices { class, usual, periods, .. }| Schedule {
            class,
            usual,
            periods,
            time_zone: list.time_zone.clone(),
        };
        list.classes.iter().cloned().map(schedule).collect()
    } else {
        let home = homes.of(RoleArg::Driver);
        vec![
            of_driver(&settings::load(global, homes, &home, settings::of_global(global))?, homes, &home)
                .await?,
        ]
    };
    for warning in schedules.iter().flat_map(|schedule| schedule.periods.warnings(now())) {
        say(format!("warning: {warning}"));
    }
    if out.json {
        out.document(&json!({ "items": Vec::from_iter(schedules.iter().flat_map(Schedule::to_json)) }))?;
    } else {
        schedules.iter().try_for_each(|schedule| schedule.print(out))?;
    }
    Ok(Exit::Ok)
}

/// Checks the periods of a driver's settings, and returns their warnings.
pub(super) async fn check_periods(
    loaded: &Loaded,
    homes: &Homes,
    home: &Path,
) -> Result<Vec<String>, Failure> {
    if loaded.added.periods.is_none() && loaded.added.time_zone().is_none() {
        return Ok(Vec::new());
    }
    Ok(of_driver(loaded, homes, home).await?.periods.warnings(now()))
}

async fn of_driver(loaded: &Loaded, homes: &Homes, home: &Path) -> Result<Schedule, Failure> {
    let bad = |error: String| Failure::new(Exit::BadConfig, error);
    let mut settings = loaded.settings.clone();
    let joined = joined::read(homes, &settings, loaded)?;
    joined
        .iter()
        .for_each(|joined| apply_profile(joined.profile(), &mut settings, |key| loaded.is_said(key)));
    SavedOffer::open(&home.join(OFFER_FILE), &mut settings.driver, |key| loaded.is_said(key)).map_err(bad)?;
    let offer = settings.driver.profile().map_err(|error| bad(error.to_string()))?;
    let list = joined.as_ref().map(Joined::price_list);
    let maps = settings
        .app
        .map
        .as_ref()
        .map_or_else(|| vec![home.join(hailmesh_node::home::MAP_FILE), homes.map()], |map| vec![map.into()]);
    let own = own_periods(&loaded.added, &settings.driver, list.as_ref(), &MapFiles::new(maps))
        .await
        .map_err(bad)?;
    let (own, own_zone) = own.unzip();
    let of_coop = list.as_ref().and_then(|list| list.of(offer.class));
    let periods = ClassPrices::followed(of_coop, own.as_ref(), &offer.tariff).into_owned();
    Ok(Schedule {
        class: offer.class,
        usual: offer.tariff,
        periods,
        time_zone: own_zone.or_else(|| list?.time_zone),
    })
}

impl Schedule {
    fn stretches(&self) -> Vec<Stretch<'_>> {
        let mut all: Vec<Stretch<'_>> = Vec::new();
        for day in self.periods.wall_time(now()).date().series(1.day()).take(DAYS) {
            for minute in 0..DAY_MINUTES {
                let period = self.periods.at_wall_time(day.at(0, 0, 0, 0).saturating_add(minute.minutes()));
                match all.last_mut().filter(|last| last.day == day && last.period == period) {
                    Some(last) => last.minutes[1] = minute + 1,
                    None => all.push(Stretch { day, minutes: [minute, minute + 1], period }),
                }
            }
        }
        all
    }

    fn tariff(&self, period: Option<&Period>) -> Tariff {
        period.map_or(self.usual, |period| period.tariff(&self.usual))
    }

    fn to_json(&self) -> Vec<serde_json::Value> {
        let item = |stretch: Stretch<'_>| {
            let Tariff { currency, base, per_km, per_min, minimum, wait_per_min, .. } =
                self.tariff(stretch.period);
            let [from, to] = stretch.minutes.map(clock);
            json!({
                "class": self.class.to_string(), "date": stretch.day.to_string(), "from": from, "to": to,
                "period": stretch.period.map(Period::name), "currency": currency.as_str(), "base": base,
                "per_km": per_km, "per_min": per_min, "minimum": minimum, "wait_per_min": wait_per_min,
            })
        };
        self.stretches().into_iter().map(item).collect()
    }

    fn print(&self, out: Output) -> Result<(), Failure> {
        let currency = self.usual.currency;
        let zone = self.time_zone.as_ref().map(|zone| format!("; time zone: {zone}")).unwrap_or_default();
        out.line(format!("{}, in {currency}{zone}", self.class))?;
        let row = |Stretch { day, minutes, period }| {
            let [from, to] = minutes.map(clock);
            let name = period.map_or("usual", Period::name);
            let times = [day.strftime("%a %m-%d").to_string(), format!("{from}-{to}"), name.to_owned()];
            let number = |minor: u32| {
                Money { amount: Amount::from_minor(minor.into()).unwrap_or(Amount::MAX), currency }.number()
            };
            times.into_iter().chain(self.tariff(period).period_prices().map(number)).collect()
        };
        let heads = ["DAY", "HOURS", "PERIOD", "BASE", "KM", "MINUTE", "LEAST", "WAITING"];
        out.table(&heads, self.stretches().into_iter().map(row).collect())
    }
}

fn clock(minutes: i32) -> String {
    format!("{:02}:{:02}", minutes / 60, minutes % 60)
}
