//! What an account is told at its start.

use std::fmt;
use std::sync::{Arc, OnceLock};

use hailmesh_node::config::{DriverSettings, REQUIRED_PRICES, SettingSource, Settings, TariffSettings};
use hailmesh_node::market::coop::OwnPeriods;
use hailmesh_node::market::{DriverProfile, Role};

use crate::coop::Coop;
use crate::coop::office::OfficeTransport;
use crate::map::MapSource;
use crate::period_zone::PeriodZone;
use crate::storage::Storage;
use crate::user::saved_offer::SavedOffer;
use crate::user::shift::Shift;

/// What an account needs besides its node. The default stores nothing and has no map.
#[non_exhaustive]
pub struct AccountSetup {
    /// Where the documents are.
    pub storage: Option<Arc<dyn Storage>>,
    /// The driver's offer at the start, with the fees that it has chosen.
    pub offer: Option<DriverProfile>,
    /// Whether that offer has only example prices, which the driver has not chosen. Its node must then start offline.
    pub lacks_prices: bool,
    /// The offer of the settings alone, and whether it has only example prices.
    pub(crate) usual_offer: Option<(DriverProfile, bool)>,
    /// The IANA name of the zone of the driver's days, if its settings have one.
    pub(crate) time_zone: Option<String>,
    /// Where changes of the offer are saved.
    pub saved_offer: Option<SavedOffer>,
    /// A driver's own periods, which its node has too.
    pub periods: Option<Arc<OwnPeriods>>,
    /// The zone of those periods.
    pub(crate) period_zone: Option<PeriodZone>,
    /// A driver's shift.
    pub shift: Shift,
    /// The co-op that the node has joined.
    pub coop: Option<Arc<Coop>>,
    /// Where the map comes from.
    pub map: Arc<dyn MapSource>,
    /// How the sites of relays are asked. Without it there are no pushes and no live links.
    pub transport: Option<Box<dyn OfficeTransport>>,
}

impl AccountSetup {
    /// Completes the settings of a node that is about to start: by the profile of its co-op, and then by a
    /// driver's last offer and place. `source` tells where a key such as `driver.seats` comes from.
    ///
    /// # Errors
    /// The error in the saved offer or in the prices of this start, with what to do.
    pub fn read(
        role: Option<Role>,
        storage: Arc<dyn Storage>,
        coop: Option<Coop>,
        map: Arc<dyn MapSource>,
        settings: &mut Settings,
        source: impl Fn(&str) -> SettingSource,
    ) -> Result<Self, String> {
        let is_set = |key: &str| source(key) != SettingSource::Default;
        if let Some(coop) = &coop {
            coop.configure(settings, is_set);
        }
        let (mut offer, mut saved_offer, mut lacks_prices) = (None, None, false);
        let (mut shift, mut usual_offer) = (Shift::default(), None);
        if role == Some(Role::Driver) {
            let missing = missing_prices(&settings.driver.tariff, is_set);
            usual_offer =
                offer_of(&settings.driver).map(|offer| (offer, !missing.is_empty() && coop.is_none()));
            let saved = SavedOffer::read(Arc::clone(&storage), &mut settings.driver, &source)?;
            lacks_prices = !missing.is_empty() && coop.is_none() && !saved.has_prices();
            let is_typed = |name: &&str| source(&format!("driver.tariff.{name}")) == SettingSource::Flag;
            if lacks_prices && REQUIRED_PRICES.iter().any(is_typed) {
                return Err(format!(
                    "--tariff lacks {}: add them, or add `example` to take example prices for them",
                    missing.join(", ")
                ));
            }
            saved.check_prices(&settings.driver)?;
            saved_offer = Some(saved);
            shift = Shift::read(Arc::clone(&storage), &mut settings.driver)?;
            offer = offer_of(&settings.driver);
        }
        Ok(Self {
            storage: Some(storage),
            offer,
            usual_offer,
            lacks_prices,
            time_zone: None,
            saved_offer,
            periods: None,
            period_zone: None,
            shift,
            coop: coop.map(Arc::new),
            map,
            transport: None,
        })
    }
}

/// None with a wrong value. The node then does not start, and names it.
fn offer_of(driver: &DriverSettings) -> Option<DriverProfile> {
    Some(DriverProfile { tariff: driver.tariff.as_written().ok()?, ..driver.profile().ok()? })
}

/// The keys of a tariff that its driver has yet to choose.
pub fn missing_prices(tariff: &TariffSettings, is_set: impl Fn(&str) -> bool) -> Vec<&'static str> {
    let is_missing = |name: &&str| !tariff.example && !is_set(&format!("driver.tariff.{name}"));
    REQUIRED_PRICES.into_iter().filter(is_missing).collect()
}

impl Default for AccountSetup {
    fn default() -> Self {
        Self {
            storage: None,
            offer: None,
            usual_offer: None,
            lacks_prices: false,
            time_zone: None,
            saved_offer: None,
            periods: None,
            period_zone: None,
            shift: Shift::default(),
            coop: None,
            map: Arc::new(OnceLock::new()),
            transport: None,
        }
    }
}

impl fmt::Debug for AccountSetup {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("AccountSetup").field("storage", &self.storage).finish_non_exhaustive()
    }
}
