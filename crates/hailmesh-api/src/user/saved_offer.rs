//! Keeps a driver's offer over a restart.
//!
//! What was set last counts, by a flag, a variable, the configuration file, `hailmesh
//! offer` or the API. The file holds the last offer, and what the configuration said then:
//! a value that the configuration does not name, or names as before, stays as it was
//! offered.

use std::sync::Arc;

use hailmesh_node::config::{DriverSettings, price_warning};
use hailmesh_node::market::DriverProfile;
use hailmesh_types::{Amount, Money, Tariff};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::json::to_json::profile_json;
use crate::storage::{Document, Storage};

/// The last offer of a driver.
#[derive(Debug)]
pub struct SavedOffer {
    document: Document,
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

impl SavedOffer {
    /// Reads the last offer, if there is one, and applies it to the settings. `is_set` tells whether the
    /// configuration names a key, such as `driver.seats`.
    ///
    /// # Errors
    /// The error in the document or the settings, with what to do.
    pub fn read(
        storage: Arc<dyn Storage>,
        settings: &mut DriverSettings,
        is_set: impl Fn(&str) -> bool,
    ) -> Result<Self, String> {
        Self::of(Document::new(Some(storage), "offer.json"), settings, is_set)
    }

    pub(crate) fn of(
        document: Document,
        settings: &mut DriverSettings,
        is_set: impl Fn(&str) -> bool,
    ) -> Result<Self, String> {
        let now = serde_json::to_value(&*settings).map_err(|error| error.to_string())?;
        let configured = explicit(&now, "driver", &is_set);
        let mut saved = Self { document, configured, is_old: true, changed: Vec::new() };
        let Some(found) = saved.document.bytes()? else {
            saved.is_old = sets_anything(&saved.configured);
            return Ok(saved);
        };
        let unreadable = |error: serde_json::Error| {
            saved.document.explain(format!("{error}; remove the file to use the configured offer"))
        };
        let Content { configured, mut offered } = serde_json::from_slice(&found).map_err(unreadable)?;
        prices_as_text(&mut offered);
        let latest = latest(&now, &saved.configured, &configured, &offered);
        *settings = serde_json::from_value(latest).map_err(unreadable)?;
        let after = serde_json::to_value(&*settings).map_err(unreadable)?;
        saved.changed = changes("driver", &now, &after);
        saved.is_old = saved.configured != configured;
        Ok(saved)
    }

    /// The keys of the configuration whose values come from the last offer, and these values.
    #[must_use]
    pub fn changed(&self) -> &[(String, Value)] {
        &self.changed
    }

    /// Called after the start of the node: stores what the configuration has changed.
    pub(crate) fn renew(&self, offered: &DriverProfile) -> Result<(), String> {
        if self.is_old { self.save(offered) } else { Ok(()) }
    }

    /// Stores the current offer. Fees that follow from the prices are left out, so that they
    /// follow other prices, too.
    pub(crate) fn save(&self, offered: &DriverProfile) -> Result<(), String> {
        let mut json = profile_json(offered);
        let usual = Tariff::usual_fees(offered.tariff.base, offered.tariff.per_min, offered.tariff.minimum);
        if let Some(tariff) = &mut json.tariff {
            tariff.wait_per_min = tariff.wait_per_min.filter(|fee| *fee != usual.wait_per_min);
            tariff.cancel_fee = tariff.cancel_fee.filter(|fee| *fee != usual.cancel_fee);
            tariff.no_show_fee = tariff.no_show_fee.filter(|fee| *fee != usual.no_show_fee);
        }
        let offered = serde_json::to_value(json).map_err(|error| error.to_string())?;
        self.document.write(&Content { configured: self.configured.clone(), offered })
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
fn explicit(settings: &Value, path: &str, is_set: &impl Fn(&str) -> bool) -> Value {
    match settings {
        Value::Object(all) => {
            let below = |(key, value): (&String, &Value)| {
                (key.clone(), explicit(value, &format!("{path}.{key}"), is_set))
            };
            all.iter().map(below).collect()
        }
        value if path != "driver.at" && is_set(path) => value.clone(),
        _ => Value::Null,
    }
}

fn sets_anything(explicit: &Value) -> bool {
    match explicit {
        Value::Object(all) => all.values().any(sets_anything),
        value => !value.is_null(),
    }
}

/// The latest value of each key: `now` if the configuration says something new, otherwise
/// `offered`.
fn latest(now: &Value, explicit: &Value, was: &Value, offered: &Value) -> Value {
    let (Value::Object(all), Value::Object(last)) = (now, offered) else {
        let is_new = !explicit.is_null() && explicit != was;
        return if is_new { now.clone() } else { offered.clone() };
    };
    // An amount has no meaning in another currency, so such tariffs are replaced as a whole.
    let currency = &explicit["currency"];
    if !currency.is_null() && *currency != offered["currency"] {
        return if explicit == was { offered.clone() } else { now.clone() };
    }
    let mut result: Map<String, Value> = all.clone();
    for (key, offered) in last {
        let latest = latest(all.get(key).unwrap_or(&Value::Null), &explicit[key], &was[key], offered);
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
    fn what_was_set_last_counts() {
        let tariff = |currency: Value, base: Value, per_km: Value| json!({ "at": "x", "tariff": { "currency": currency, "base": base, "per_km": per_km } });
        let none = || Value::Null;
        let default = tariff(json!("USD"), json!("2.50"), json!("1.20"));
        let offered =
            json!({ "tariff": { "currency": "USD", "base": 300, "per_km": 130, "cancel_fee": null } });
        let silent = tariff(none(), none(), none());
        let first = tariff(none(), json!("3.00"), none());
        let saved = tariff(json!("USD"), json!(300), json!(130));
        assert_eq!(latest(&default, &silent, &first, &offered), saved, "started again without the flag");
        assert_eq!(latest(&default, &first, &first, &offered), saved, "started again as before");
        let second = tariff(none(), json!("4.00"), none());
        let now = tariff(json!("USD"), json!("4.00"), json!("1.20"));
        let both = tariff(json!("USD"), json!("4.00"), json!(130));
        assert_eq!(latest(&now, &second, &first, &offered), both, "another value is set");
        let yen = tariff(json!("JPY"), json!("500"), json!("120"));
        assert_eq!(latest(&yen, &yen, &first, &offered), yen, "130 cents are no 130 yen");
    }
}
