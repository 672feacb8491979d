//! A driver's own periods, on the clock of its town.

use std::sync::Arc;

use hailmesh_coop::PriceList;
use hailmesh_node::config::DriverSettings;
use hailmesh_node::market::coop::OwnPeriods;
use hailmesh_node::roads::times::{TimeModel, ZoneOrigin};
use hailmesh_types::{GeoPoint, Periods, zones};
use jiff::Timestamp;
use jiff::tz::TimeZone;

use crate::map::MapSource;
use crate::period_zone::{PeriodZone, ZoneSource};
use crate::setup::AccountSetup;

/// The periods of a driver's settings.
#[derive(Debug, Clone)]
pub struct DriverPeriods {
    /// The periods on their clock.
    pub own: Arc<OwnPeriods>,
    /// The zone of that clock.
    pub zone: PeriodZone,
    /// The car's place, or else the middle of its map.
    pub town: Option<GeoPoint>,
    /// What the driver should know of their prices and times.
    pub warnings: Vec<String>,
}

impl PeriodZone {
    /// A zone that a co-op has named.
    #[must_use]
    pub fn of_office(zone: &TimeZone) -> Self {
        in_zone(zone, ZoneSource::Coop)
    }
}

impl DriverPeriods {
    /// Checks that the periods begin at the town's hours.
    ///
    /// # Errors
    /// Why their zone is a guess or does not fit the town, with the remedy.
    pub fn check_zone(&self) -> Result<(), String> {
        let doubt = self.zone.doubt(self.town);
        doubt.map_or(Ok(()), |doubt| {
            Err(format!("{doubt}; set driver.time_zone to the town's zone, such as Europe/Lisbon"))
        })
    }
}

/// Reads the periods of a driver's settings, if those have any.
///
/// # Errors
/// The first mistake, with its origin.
pub async fn own_periods(
    driver: &DriverSettings,
    coop: Option<&PriceList>,
    map: &dyn MapSource,
) -> Result<Option<DriverPeriods>, String> {
    let named = driver.time_zone.as_deref().map(|name| by_name(name, ZoneSource::Settings)).transpose();
    let named = named.map_err(|why| format!("driver.time_zone = {why}"))?;
    let Some((written, origin)) = &driver.periods else { return Ok(None) };
    let usual = driver.tariff.tariff().map_err(|error| error.to_string())?;
    let refuse = |why| format!("driver.periods ({origin}): {why}");
    let list = written.read(usual.currency).map_err(refuse)?;
    written.check_order(&list, crate::now()).map_err(refuse)?;
    if !driver.tariff.sure {
        written.check_prices(&list, &usual).map_err(refuse)?;
    }
    let map = map.open().await;
    let town = driver.position().ok().flatten().or_else(|| map.as_ref()?.about().middle());
    let roads = async { map.as_ref().filter(|_| named.is_none())?.roads().await.ok()? }.await;
    let zone =
        named.unwrap_or_else(|| choose_zone(coop, roads.as_ref().and_then(|roads| roads.times()), town));
    let periods = Periods { list, ..zone.clock.clone() };
    let warnings = [written.warnings(&usual), periods.warnings(crate::now())].concat();
    let own = Arc::new(OwnPeriods { currency: usual.currency, periods });
    Ok(Some(DriverPeriods { own, zone, town, warnings }))
}

/// The zone for a driver who has named none: the one named for its co-op or its map, or else its machine's if that
/// fits the town. Only then come the map's guess and the machine's zone as it is.
fn choose_zone(coop: Option<&PriceList>, map: Option<&TimeModel>, town: Option<GeoPoint>) -> PeriodZone {
    let of_coop = coop.and_then(|prices| {
        let named = by_name(prices.time_zone.as_deref()?, ZoneSource::Coop);
        Some(named.or_else(|why| PeriodZone::of_coop(prices).ok_or(format!("the co-op's zone is {why}"))))
    });
    let of_machine = of_machine(town);
    let unread = of_coop.iter().chain([&of_machine]).find_map(|zone| zone.as_ref().err().cloned());
    let utc = || in_zone(&TimeZone::UTC, ZoneSource::Fallback);
    let rank = |zone: &PeriodZone| match zone.source {
        ZoneSource::Settings | ZoneSource::Coop | ZoneSource::Map => 0,
        ZoneSource::Machine if zone.fits(town) => 1,
        ZoneSource::MapGuess => 2,
        ZoneSource::Machine | ZoneSource::Fallback => 3,
    };
    let candidates = [of_coop.and_then(Result::ok), map.and_then(of_map), of_machine.ok()];
    let best = candidates.into_iter().flatten().min_by_key(rank).unwrap_or_else(utc);
    PeriodZone { unread: unread.filter(|_| rank(&best) > 0).map(|why| format!("because {why}")), ..best }
}

fn in_zone(zone: &TimeZone, source: ZoneSource) -> PeriodZone {
    let now = Timestamp::now();
    PeriodZone::new(zones::name(zone, now), source, Periods::in_zone(Vec::new(), zone, now).utc_offsets)
}

fn by_name(name: &str, source: ZoneSource) -> Result<PeriodZone, String> {
    let expected = if jiff::tz::db().is_definitively_empty() {
        "this machine has no time zone data: install the package tzdata"
    } else {
        "expected a time zone such as Europe/Lisbon, from the package tzdata"
    };
    TimeZone::get(name.trim()).map(|zone| in_zone(&zone, source)).map_err(|_| format!("{name:?}: {expected}"))
}

/// Servers run in UTC wherever they are, so that zone is no more than a fallback. So is any other while the town is unknown.
fn of_machine(town: Option<GeoPoint>) -> Result<PeriodZone, String> {
    let zone = TimeZone::try_system().map_err(|_| {
        "this machine's zone cannot be read: check TZ, and install the package tzdata".to_owned()
    })?;
    let is_utc = !zones::is_of_town(&zone) && Periods::default().follows(&zone, Timestamp::now());
    Ok(in_zone(&zone, if is_utc || town.is_none() { ZoneSource::Fallback } else { ZoneSource::Machine }))
}

fn of_map(model: &TimeModel) -> Option<PeriodZone> {
    let clock = Periods { list: Vec::new(), utc_offsets: model.utc_offsets().to_vec() };
    let stored = |name: String, source| PeriodZone::new(name, source, clock.utc_offsets.clone());
    let offset = format!("UTC{}", clock.offset(Timestamp::now()));
    Some(match (model.zone_origin(), &clock.utc_offsets[..]) {
        (_, []) => return None,
        (ZoneOrigin::Named(name), _) => by_name(name, ZoneSource::Map)
            .unwrap_or_else(|_| stored(hailmesh_types::visible(name), ZoneSource::Map)),
        // A guess by the longitude has whole hours and no summer time.
        (ZoneOrigin::Unknown, [(_, offset_s)]) if offset_s % 3_600 == 0 => {
            stored(offset, ZoneSource::MapGuess)
        }
        (ZoneOrigin::Unknown, _) => stored(offset, ZoneSource::Map),
        (ZoneOrigin::Guessed, _) => stored(offset, ZoneSource::MapGuess),
    })
}

impl AccountSetup {
    /// Gives a node that is about to start its shift, and the periods of its first offer.
    pub fn prepare_start(&self, options: &mut hailmesh_node::StartOptions) {
        options.is_offline |= self.shift.is_ended() || self.lacks_prices;
        options.shift_starts = self.shift.starts();
        options.periods.clone_from(&self.periods);
        options.coop_prices = self.coop.as_ref().map(|coop| coop.price_list().command());
    }

    /// Reads a driver's own periods for this account and its node.
    ///
    /// # Errors
    /// As [`own_periods`].
    pub async fn read_periods(&mut self, driver: &DriverSettings) -> Result<Option<DriverPeriods>, String> {
        self.time_zone = driver.time_zone.as_deref().map(|name| name.trim().to_owned());
        let prices = self.coop.as_ref().map(|coop| coop.price_list());
        let periods = own_periods(driver, prices.as_ref(), &*self.map).await?;
        (self.periods, self.period_zone) = periods.clone().map(|periods| (periods.own, periods.zone)).unzip();
        Ok(periods)
    }
}
