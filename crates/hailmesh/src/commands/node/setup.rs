//! What a node's account reads from its home before the node starts.

use std::sync::Arc;

use hailmesh_account::{AccountSetup, Coop, MapSource, Storage, check_documents};
use hailmesh_market::Role;
use hailmesh_node::config::{SettingSource, Settings};
use hailmesh_sdk::joining::OfficeClient;

/// Completes the settings by the co-op and the documents. Also returns what a driver should know of its prices.
pub(super) async fn read(
    role: Option<Role>,
    documents: Arc<dyn Storage>,
    coop: Option<Coop>,
    map: Arc<dyn MapSource>,
    settings: &mut Settings,
    source: impl Fn(&str) -> SettingSource,
) -> Result<(AccountSetup, Vec<String>), String> {
    check_documents(&documents)?;
    let mut setup = AccountSetup::read(role, documents, coop, map, settings, source)?;
    setup.transport = Some(Box::new(OfficeClient));
    let mut warnings = Vec::new();
    if setup.saved_offer.is_some() {
        warnings = settings.driver.tariff.warnings();
        if let Some(periods) = setup.read_periods(&settings.driver).await? {
            periods.check_zone()?;
            warnings.extend(periods.warnings);
        }
    }
    Ok((setup, warnings))
}
