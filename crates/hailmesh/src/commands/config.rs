//! `hailmesh config`.

use std::path::Path;

use hailmesh_account::SavedOffer;
use hailmesh_node::config::{DriverSettings, Loaded, example_toml};
use hailmesh_node::home::{Existing, Home, OFFER_FILE, write_private};
use serde_json::json;

use super::prices::{self, NO_PRICES, SET_PRICES};
use super::{role_of, settings};
use crate::cli::{ConfigAction, ConfigArgs, Global};
use crate::exit::{Exit, Failure};
use crate::homes::Homes;
use crate::output::Output;

pub(super) async fn run(
    global: &Global,
    homes: &Homes,
    args: &ConfigArgs,
    out: Output,
) -> Result<Exit, Failure> {
    let dir = homes.single(args.role)?;
    match args.action {
        ConfigAction::Init => {
            let home = Home::open(&dir).map_err(|error| Failure::new(Exit::BadConfig, error))?;
            let path = home.config();
            write_private(&path, example_toml().as_bytes(), Existing::Keep).map_err(|error| {
                if error.kind() == std::io::ErrorKind::AlreadyExists {
                    Failure::failed(format!("{} exists already and is not overwritten", path.display()))
                } else {
                    Failure::failed(format!("{}: {error}", path.display()))
                }
            })?;
            if out.json {
                out.document(&json!({ "path": path }))?;
            } else {
                out.line(path.display().to_string())?;
                out.remark("it lists all defaults as comments; check changes with `hailmesh config check`");
            }
        }
        ConfigAction::Show => {
            let entries = in_force(&settings::load(global, homes, &dir, settings::of_global(global))?, &dir)?;
            if out.json {
                let items: Vec<_> = entries
                    .iter()
                    .map(|(key, value, from)| json!({ "key": key, "value": value, "origin": from }))
                    .collect();
                out.document(&json!({ "items": items }))?;
            } else {
                for (key, value, from) in entries {
                    out.line(format!("{key} = {value}  # {from}"))?;
                }
            }
        }
        ConfigAction::Check => {
            let loaded = settings::load(global, homes, &dir, settings::of_global(global))?;
            let (driver, _) = offer_in_force(&loaded, &dir)?;
            let of_prices = prices::check_prices(&loaded, homes, &dir).await?;
            let mut warnings =
                [loaded.warnings(), &of_prices.unwrap_or_else(|| driver.tariff.warnings())].concat();
            if prices::are_missing(&loaded, homes, &dir, args.role.or_else(|| role_of(&dir))).await {
                warnings.push(format!("{NO_PRICES}; {SET_PRICES}"));
            }
            warnings.iter().for_each(|warning| out.remark(format!("warning: {warning}")));
            if out.json {
                out.document(&json!({ "ok": true, "warnings": warnings }))?;
            } else {
                out.line("ok")?;
            }
        }
    }
    Ok(Exit::Ok)
}

/// Every value that a start would use now, and where it comes from. Of a driver's offer, the
/// last one counts.
fn in_force(loaded: &Loaded, dir: &Path) -> Result<Vec<(&'static str, String, String)>, Failure> {
    let file = dir.join(OFFER_FILE);
    let (_, saved) = offer_in_force(loaded, dir)?;
    let mut entries = loaded.entries();
    for (key, value) in saved.changed() {
        if let Some(entry) = entries.iter_mut().find(|(known, ..)| known == key) {
            (entry.1, entry.2) = (value.to_string(), format!("the last offer, {}", file.display()));
        }
    }
    Ok(entries)
}

/// The settings of a driver with its last offer applied.
fn offer_in_force(loaded: &Loaded, dir: &Path) -> Result<(DriverSettings, SavedOffer), Failure> {
    let mut driver = loaded.settings.driver.clone();
    let saved = SavedOffer::open(&dir.join(OFFER_FILE), &mut driver, |key| loaded.source(key));
    Ok((driver, saved.map_err(|error| Failure::new(Exit::BadConfig, error))?))
}
