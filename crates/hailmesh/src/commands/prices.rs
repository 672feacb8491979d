//! `hailmesh prices`: the prices of the next seven days, from the files that a start or a signature would read.

use std::path::Path;

use hailmesh_account::{
    Joined, MapFiles, MapSource as _, PeriodZone, SavedOffer, apply_profile, apply_waiting_price,
    missing_prices, now, own_periods,
};
use hailmesh_api::schemas::{CheckJson, StateJson};
use hailmesh_node::config::{FEES, Loaded, REQUIRED_PRICES};
use hailmesh_node::home::{MAP_FILE, OFFER_FILE};
use hailmesh_node::market::coop::ClassPrices;
use hailmesh_office::{DRAFT_FILE, Office};
use hailmesh_types::{Amount, Class, GeoPoint, Money, Period, Periods, Place, Tariff};
use jiff::ToSpan as _;
use jiff::civil::Date;
use serde_json::json;

use super::{joined, settings};
use crate::cli::{Global, RoleArg};
use crate::client::Client;
use crate::exit::{Exit, Failure};
use crate::fleet_home;
use crate::homes::Homes;
use crate::output::{Output, say};

/// What `config check` and `doctor` say of a driver without prices, and what its user does before the next start.
pub(super) const NO_PRICES: &str = "this driver has no prices, so it offers no rides";
pub(super) const SET_PRICES: &str = "set `driver.tariff` in the configuration, or start the node with --tariff; `--tariff example` is for a trial";

const DAYS: usize = 7;
const DAY_MINUTES: i32 = 24 * 60;

/// The prices of one class at all times.
struct Schedule {
    class: Class,
    usual: Tariff,
    periods: Periods,
    /// None without periods.
    zone: Option<PeriodZone>,
}

/// The prices of a driver's settings.
struct DriverPrices {
    schedule: Schedule,
    /// Whether the driver or its co-op has chosen them.
    is_chosen: bool,
    /// The car's place, or else the middle of its map.
    town: Option<GeoPoint>,
    /// Why a start on this machine would refuse the zone of the driver's own periods.
    zone_refusal: Option<String>,
    /// Those of the prices and the periods' times.
    warnings: Vec<String>,
}

/// A part of a day with one tariff, in minutes since midnight.
struct Stretch<'a> {
    day: Date,
    minutes: [i32; 2],
    period: Option<&'a Period>,
}

pub(super) async fn run(global: &Global, homes: &Homes, out: Output) -> Result<Exit, Failure> {
    let office = homes.of(RoleArg::Relay);
    let (schedules, warnings) = if office.join(DRAFT_FILE).exists() {
        out.remark(format!(
            "the prices of {}; a change counts once it is signed",
            office.join(DRAFT_FILE).display()
        ));
        let office = Office::open(office).await?;
        let list = office.draft_price_list()?;
        let schedule = |ClassPrices { class, usual, periods, .. }| Schedule {
            class,
            usual,
            periods,
            zone: PeriodZone::of_coop(&list),
        };
        (list.classes.iter().cloned().map(schedule).collect(), warnings_of_office(&office, homes).await?)
    } else {
        let home = homes.of(RoleArg::Driver);
        if fleet_home::is_fleet(&home) || !home.is_dir() && fleet_home::is_fleet(&homes.of(RoleArg::Fleet)) {
            return Err(Failure::usage("each car of a fleet has its own prices")
                .hint("`hailmesh offer --car NAME` prints them while the fleet runs"));
        }
        let loaded = settings::load(global, homes, &home, settings::of_global(global))?;
        let prices = DriverPrices::read(&loaded, homes, &home).await?;
        if !prices.is_chosen {
            out.remark("these are example prices: this driver offers nothing until it has chosen its own with --tariff");
        }
        let warnings = prices.all_warnings();
        (vec![prices.schedule], warnings)
    };
    warnings.iter().for_each(|warning| say(format!("warning: {warning}")));
    if out.json {
        let items = Vec::from_iter(schedules.iter().flat_map(Schedule::to_json));
        let time_zone = schedules.iter().find_map(|schedule| Some(schedule.zone.as_ref()?.name()));
        out.document(&json!({ "items": items, "time_zone": time_zone }))?;
    } else {
        schedules.iter().try_for_each(|schedule| schedule.print(out))?;
    }
    Ok(Exit::Ok)
}

/// The warnings about the prices, the periods and the time zone of `coop.toml`.
pub(super) async fn warnings_of_office(office: &Office, homes: &Homes) -> Result<Vec<String>, Failure> {
    Ok(office.draft_warnings()?.into_iter().chain(misfit_of_office(homes).await).collect())
}

/// Why the time zone of `coop.toml` cannot be that of the co-op's map, with the remedy.
pub(super) async fn misfit_of_office(homes: &Homes) -> Option<String> {
    let maps = MapFiles::new(vec![homes.of(RoleArg::Relay).join(MAP_FILE), homes.map()]);
    let town = maps.open().await.and_then(|map| map.about().middle());
    hailmesh_office::zone_misfit(&homes.of(RoleArg::Relay), town)
}

/// Checks the periods and the prices of a driver's settings. Returns the warnings of all its prices; none
/// if it has neither.
pub(super) async fn check_prices(
    loaded: &Loaded,
    homes: &Homes,
    home: &Path,
) -> Result<Option<Vec<String>>, Failure> {
    let has_price =
        REQUIRED_PRICES.iter().chain(&FEES).any(|name| loaded.is_said(&format!("driver.tariff.{name}")));
    let driver = &loaded.settings.driver;
    if driver.periods.is_none() && driver.time_zone.is_none() && !has_price {
        return Ok(None);
    }
    let prices = DriverPrices::read(loaded, homes, home).await?;
    Ok(Some(prices.all_warnings()))
}

/// Whether a home is a driver's, and neither its settings, its last offer nor its co-op give it prices. `role` is
/// that of the command line or of the home's folder.
pub(super) async fn are_missing(loaded: &Loaded, homes: &Homes, home: &Path, role: Option<RoleArg>) -> bool {
    let is_driver = role.map_or_else(|| home.join(OFFER_FILE).exists(), |role| role == RoleArg::Driver);
    is_driver && DriverPrices::read(loaded, homes, home).await.is_ok_and(|prices| !prices.is_chosen)
}

/// The check of the zone in which a driver's periods would count after a start; none without periods.
pub(super) async fn zone_check(
    loaded: &Loaded,
    homes: &Homes,
    home: &Path,
) -> Result<Option<CheckJson>, Failure> {
    let DriverPrices { schedule, town, .. } = DriverPrices::read(loaded, homes, home).await?;
    Ok(schedule.zone.map(|zone| hailmesh_api::zone_check(&zone, town)))
}

impl DriverPrices {
    async fn read(loaded: &Loaded, homes: &Homes, home: &Path) -> Result<Self, Failure> {
        let bad = |error: String| Failure::new(Exit::BadConfig, error);
        let is_said = |key: &str| loaded.is_said(key);
        let mut settings = loaded.settings.clone();
        let joined = joined::read(homes, &settings, loaded)?;
        if let Some(joined) = &joined {
            apply_profile(joined.profile(), &mut settings, is_said);
            apply_waiting_price(&joined.price_list(), &mut settings, is_said);
        }
        let saved = SavedOffer::open(&home.join(OFFER_FILE), &mut settings.driver, |key| loaded.source(key));
        let saved = saved.map_err(bad)?;
        saved.check_prices(&settings.driver).map_err(bad)?;
        let is_chosen = joined.is_some()
            || saved.has_prices()
            || missing_prices(&settings.driver.tariff, is_said).is_empty();
        if let Some(point) = place_of_running_car(home).await {
            settings.driver.at = Some(Place { point, sure: true }.to_string());
        }
        let offer = settings.driver.profile().map_err(|error| bad(error.to_string()))?;
        let list = joined.as_ref().map(Joined::price_list);
        let maps = settings.app.map.as_ref().map(|map| vec![map.into()]);
        let maps = MapFiles::new(maps.unwrap_or_else(|| vec![home.join(MAP_FILE), homes.map()]));
        let own = own_periods(&settings.driver, list.as_ref(), &maps).await.map_err(bad)?;
        let of_coop = list.as_ref().and_then(|list| list.of(offer.class));
        let periods =
            ClassPrices::followed(of_coop, own.as_ref().map(|own| &*own.own), &offer.tariff).into_owned();
        let zone_refusal = own.as_ref().and_then(|own| own.check_zone().err());
        let (zone, town, of_periods) = match own {
            Some(own) => (Some(own.zone), own.town, own.warnings),
            None => (
                list.as_ref().and_then(PeriodZone::of_coop),
                settings.driver.position().ok().flatten(),
                Vec::new(),
            ),
        };
        let schedule = Schedule { class: offer.class, usual: offer.tariff, periods, zone };
        Ok(Self {
            schedule,
            is_chosen,
            town,
            zone_refusal,
            warnings: [settings.driver.tariff.warnings(), of_periods].concat(),
        })
    }

    fn all_warnings(&self) -> Vec<String> {
        let refusal =
            self.zone_refusal.as_ref().map(|why| format!("a driver cannot start here, because {why}"));
        let of_zone = refusal.or_else(|| self.schedule.zone.as_ref()?.warning(self.town));
        self.warnings.iter().cloned().chain(of_zone).collect()
    }
}

async fn place_of_running_car(home: &Path) -> Option<GeoPoint> {
    let (client, _) = Client::open(home).await.ok()?;
    super::status::position(&client.get::<StateJson>("/v1/state").await.ok()?)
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
        let zone = self.zone.as_ref().map_or_default(|zone| format!("; time zone: {zone}"));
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
