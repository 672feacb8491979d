//! Keeps a driver's offer over a restart.
//!
//! What was said last counts, by a flag, a variable, the configuration file, `hailmesh
//! offer` or the API. The file holds the last offer, and what the configuration said then:
//! a value that the configuration does not name, or names as before, stays as it was
//! offered.

use std::path::PathBuf;

use hailmesh_node::config::{DriverSettings, price_warning};
use hailmesh_node::home::{Existing, SMALL_FILE_LIMIT, read_within, write_private};
use hailmesh_node::market::DriverProfile;
use hailmesh_types::{Amount, Money, Tariff};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::convert::profile_json;

/// The file with the offer of a driver.
#[derive(Debug)]
pub struct KeptOffer {
    path: PathBuf,
    configured: Value,
    /// Whether the file is based on another configuration.
    is_old: bool,
    changed: Vec<(String, Value)>,
}

#[derive(Debug, Serialize, Deserialize)]
struct Content {
    /// What the configuration says about the offer; null where it says nothing.
    configured: Value,
    /// The last offer in the format of the API.
    offered: Value,
}

impl KeptOffer {
    /// Reads the file, if there is one, and applies the last offer to the settings.
    /// `is_said` tells whether the configuration names a key, such as `driver.seats`.
    ///
    /// # Errors
    /// The error in the file or the settings, with what to do.
    pub fn open(
        path: PathBuf,
        settings: &mut DriverSettings,
        is_said: impl Fn(&str) -> bool,
    ) -> Result<Self, String> {
        let now = serde_json::to_value(&*settings).map_err(|error| error.to_string())?;
        let configured = said(&now, "driver", &is_said);
        let mut kept = Self { path, configured, is_old: true, changed: Vec::new() };
        let found = match read_within(&kept.path, SMALL_FILE_LIMIT) {
            Ok(found) => found,
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
                kept.is_old = says_anything(&kept.configured);
                return Ok(kept);
            }
            Err(error) => return Err(format!("{}: {error}", kept.path.display())),
        };
        let unreadable = |error: serde_json::Error| {
            format!("{}: {error}; remove the file to use the configured offer", kept.path.display())
        };
        let Content { configured, mut offered } = serde_json::from_slice(&found).map_err(unreadable)?;
        prices_as_text(&mut offered);
        let latest = latest(&now, &kept.configured, &configured, &offered);
        *settings = serde_json::from_value(latest).map_err(unreadable)?;
        let after = serde_json::to_value(&*settings).map_err(unreadable)?;
        kept.changed = changes("driver", &now, &after);
        kept.is_old = kept.configured != configured;
        Ok(kept)
    }

    /// The keys of the configuration whose values come from the last offer, and these values.
    #[must_use]
    pub fn changed(&self) -> &[(String, Value)] {
        &self.changed
    }

    /// Called after the start of the node: stores what the configuration has changed.
    pub(crate) fn renew(&self, offered: &DriverProfile) -> Result<(), String> {
        if self.is_old { self.keep(offered) } else { Ok(()) }
    }

    /// Stores the current offer. Fees that follow from the prices are left out, so that they
    /// follow other prices, too.
    pub(crate) fn keep(&self, offered: &DriverProfile) -> Result<(), String> {
        let mut json = profile_json(offered);
        let usual = Tariff::usual_fees(offered.tariff.base, offered.tariff.per_min, offered.tariff.minimum);
        if let Some(tariff) = &mut json.tariff {
            tariff.wait_per_min = tariff.wait_per_min.filter(|fee| *fee != usual.wait_per_min);
            tariff.cancel_fee = tariff.cancel_fee.filter(|fee| *fee != usual.cancel_fee);
            tariff.no_show_fee = tariff.no_show_fee.filter(|fee| *fee != usual.no_show_fee);
        }
        let offered = serde_json::to_value(json).map_err(|error| error.to_string())?;
        let content = Content { configured: self.configured.clone(), offered };
        let text = serde_json::to_string(&content).map_err(|error| error.to_string())?;
        write_private(&self.path, format!("{text}\n").as_bytes(), Existing::Replace)
            .map_err(|error| format!("{}: {error}", self.path.display()))
    }
}

/// The API counts minor units. Low prices get their decimals, or the settings would take them for a slip.
fn prices_as_text(offered: &mut Value) {
    let Some(tariff) = offered.get_mut("tariff").and_then(Value::as_object_mut) else { return };
    let Some(currency) = tariff.get("currency").and_then(|code| code.as_str()?.parse().ok()) else { return };
    for (name, price) in tariff.iter_mut().filter(|(name, _)| !name.ends_with("_ms") && *name != "surge") {
        let is_doubtful = |minor: &u64| price_warning(name, &minor.to_string(), currency).is_some();
        if let Some(amount) =
            price.as_u64().filter(is_doubtful).and_then(|minor| Amount::from_minor(minor).ok())
        {
            *price = Money { amount, currency }.number().into();
        }
    }
}

/// The settings that the user has made. The position is no part of an offer.
fn said(settings: &Value, path: &str, is_said: &impl Fn(&str) -> bool) -> Value {
    match settings {
        Value::Object(all) => {
            let below = |(key, value): (&String, &Value)| {
                (key.clone(), said(value, &format!("{path}.{key}"), is_said))
            };
            all.iter().map(below).collect()
        }
        value if path != "driver.at" && is_said(path) => value.clone(),
        _ => Value::Null,
    }
}

fn says_anything(said: &Value) -> bool {
    match said {
        Value::Object(all) => all.values().any(says_anything),
        value => !value.is_null(),
    }
}

/// The latest value of each key: `now` if the configuration says something new, otherwise
/// `offered`.
fn latest(now: &Value, said: &Value, was: &Value, offered: &Value) -> Value {
    let (Value::Object(all), Value::Object(last)) = (now, offered) else {
        let is_new = !said.is_null() && said != was;
        return if is_new { now.clone() } else { offered.clone() };
    };
    // An amount has no meaning in another currency, so such tariffs are replaced as a whole.
    let currency = &said["currency"];
    if !currency.is_null() && *currency != offered["currency"] {
        return if said == was { offered.clone() } else { now.clone() };
    }
    let mut result: Map<String, Value> = all.clone();
    for (key, offered) in last {
        let latest = latest(all.get(key).unwrap_or(&Value::Null), &said[key], &was[key], offered);
        if latest.is_null() {
            result.remove(key);
        } else {
            result.insert(key.clone(), latest);
        }
    }
    Value::Object(result)
}

/// The values that differ, with the names of their keys.
fn changes(path: &str, before: &Value, after: &Value) -> Vec<(String, Value)> {
    match after {
        Value::Object(all) => all
            .iter()
            .flat_map(|(key, after)| changes(&format!("{path}.{key}"), &before[key], after))
            .collect(),
        after if before != after => vec![(path.to_owned(), after.clone())],
        _ => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn what_was_said_last_counts() {
        let tariff = |currency: Value, base: Value, per_km: Value| json!({ "at": "x", "tariff": { "currency": currency, "base": base, "per_km": per_km } });
        let none = || Value::Null;
        let default = tariff(json!("USD"), json!("2.50"), json!("1.20"));
        let offered =
            json!({ "tariff": { "currency": "USD", "base": 300, "per_km": 130, "cancel_fee": null } });
        let silent = tariff(none(), none(), none());
        let first = tariff(none(), json!("3.00"), none());
        let kept = tariff(json!("USD"), json!(300), json!(130));
        assert_eq!(latest(&default, &silent, &first, &offered), kept, "started again without the flag");
        assert_eq!(latest(&default, &first, &first, &offered), kept, "started again as before");
        let second = tariff(none(), json!("4.00"), none());
        let now = tariff(json!("USD"), json!("4.00"), json!("1.20"));
        let both = tariff(json!("USD"), json!("4.00"), json!(130));
        assert_eq!(latest(&now, &second, &first, &offered), both, "another value is said");
        let yen = tariff(json!("JPY"), json!("500"), json!("120"));
        assert_eq!(latest(&yen, &yen, &first, &offered), yen, "130 cents are no 130 yen");
    }
}
