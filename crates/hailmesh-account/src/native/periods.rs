//! A driver's own periods, on the clock of its town.

use std::sync::Arc;

use hailmesh_coop::PriceList;
use hailmesh_node::config::{AddedSettings, DriverSettings};
use hailmesh_node::market::coop::OwnPeriods;
use hailmesh_types::Periods;
use jiff::Timestamp;
use jiff::tz::TimeZone;

use crate::map::MapSource;
use crate::setup::AccountSetup;

/// The periods of a driver's settings, and the name of their clock. That is the zone of the settings, or else the
/// co-op's, a fitted map's or this machine's.
///
/// # Errors
/// The first mistake, with its origin.
#[doc(hidden)]
pub async fn own_periods(
    added: &AddedSettings,
    driver: &DriverSettings,
    coop: Option<&PriceList>,
    map: &dyn MapSource,
) -> Result<Option<(OwnPeriods, String)>, String> {
    let unknown = |name| format!("driver.time_zone = {name:?}: expected a time zone such as Europe/Lisbon");
    let named =
        added.time_zone().map(|name| TimeZone::get(name.trim()).map_err(|_| unknown(name))).transpose()?;
    let Some((written, origin)) = &added.periods else { return Ok(None) };
    let currency = driver.tariff.tariff().map_err(|error| error.to_string())?.currency;
    let list = written.read(currency).map_err(|why| format!("driver.periods ({origin}): {why}"))?;
    let zone = named.or_else(|| TimeZone::get(coop?.time_zone.as_deref()?).ok());
    if zone.is_none()
        && let Some(utc_offsets) = offsets_of(map).await
    {
        return Ok(Some((
            OwnPeriods { currency, periods: Periods { list, utc_offsets } },
            "that of the map".to_owned(),
        )));
    }
    let zone = zone.unwrap_or_else(TimeZone::system);
    let periods = Periods::in_zone(list, &zone, Timestamp::now());
    Ok(Some((
        OwnPeriods { currency, periods },
        zone.iana_name().unwrap_or("that of this machine").to_owned(),
    )))
}

async fn offsets_of(map: &dyn MapSource) -> Option<Vec<(i64, i64)>> {
    let roads = map.open().await?.roads().await.ok()??;
    Some(roads.times()?.utc_offsets().to_vec()).filter(|offsets| !offsets.is_empty())
}

impl AccountSetup {
    /// Gives a node that is about to start the periods of its first offer.
    #[doc(hidden)]
    pub fn give_periods(&self, options: &mut hailmesh_node::StartOptions) {
        options.periods.clone_from(&self.periods);
        options.coop_prices = self.coop.as_ref().map(|coop| coop.price_list().command());
    }

    /// Reads a driver's own periods for this account and its node, and returns a warning for each that never applies.
    ///
    /// # Errors
    /// As [`own_periods`].
    #[doc(hidden)]
    pub async fn read_periods(
        &mut self,
        added: &AddedSettings,
        driver: &DriverSettings,
    ) -> Result<Vec<String>, String> {
        let prices = self.coop.as_ref().map(|coop| coop.price_list());
        let own = own_periods(added, driver, prices.as_ref(), &*self.map).await?;
        self.periods = own.map(|(own, _)| Arc::new(own));
        Ok(self.periods.iter().flat_map(|own| own.periods.warnings(crate::now())).collect())
    }
}
