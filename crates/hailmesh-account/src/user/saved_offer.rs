//! Keeps a driver's offer over a restart.
//!
//! What was set last counts, by a flag, a variable, the configuration file, `hailmesh
//! offer` or the API. The file holds the last offer, and what the configuration said then:
//! a value that the configuration does not name, or names as before, stays as it was
//! offered.

use std::sync::Arc;

use hailmesh_node::config::{DriverSettings, price_warning};
use hailmesh_node::market::DriverProfile;
use hailmesh_types::{Amount, Features, Money, Tariff};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use crate::storage::{Document, Storage};

/// Names of the features, by bit, in the document and in the API.
pub const FEATURE_NAMES: [(&str, Features); 6] = [
    ("ramp", Features::RAMP),
    ("child-seat", Features::CHILD_SEAT),
    ("pets", Features::PETS),
    ("luggage", Features::LUGGAGE),
    ("quiet", Features::QUIET),
    ("transfers", Features::TRANSFERS),
];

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
struct StoredOffer {
    /// What the configuration says about the offer; null where it says nothing.
    configured: Value,
    /// The last offer, with the keys of the configuration and amounts in minor units.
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
        let StoredOffer { configured, mut offered } = serde_json::from_slice(&found).map_err(unreadable)?;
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

    /// Stores the current offer.
    pub(crate) fn save(&self, offered: &DriverProfile) -> Result<(), String> {
        self.document.write(&StoredOffer { configured: self.configured.clone(), offered: stored(offered) })
    }
}

/// The names of some features; `bit-N` for one that has none.
#[must_use]
pub fn feature_names(features: Features) -> Vec<String> {
    let known = FEATURE_NAMES.iter().filter(|(_, bit)| features.contains(*bit));
    let mut names: Vec<String> = known.map(|(name, _)| (*name).to_owned()).collect();
    let all = FEATURE_NAMES.iter().fold(Features::NONE, |all, (_, bit)| all.union(*bit));
    let others = features.bits() & !all.bits();
    names.extend((0..32).filter(|bit| others & (1 << bit) != 0).map(|bit| format!("bit-{bit}")));
    names
}

/// An offer in the document. Fees that follow from the prices are left out, so that they follow other prices,
/// too.
fn stored(offer: &DriverProfile) -> Value {
    let DriverProfile { tariff, vehicle, .. } = offer;
    let usual = Tariff::usual_fees(tariff.base, tariff.per_min, tariff.minimum);
    let own = |fee: fn(&Tariff) -> u32| Some(fee(tariff)).filter(|own| *own != fee(&usual));
    json!({
        "class": offer.class.to_string(),
        "seats": offer.seats.get(),
        "features": feature_names(offer.features),
        "tariff": {
            "currency": tariff.currency.to_string(),
            "base": tariff.base,
            "per_km": tariff.per_km,
            "per_min": tariff.per_min,
            "minimum": tariff.minimum,
            "wait_per_min": own(|it| it.wait_per_min),
            "wait_free_ms": tariff.wait_free.as_millis(),
            "cancel_fee": own(|it| it.cancel_fee),
            "cancel_free_ms": tariff.cancel_free.as_millis(),
            "no_show_fee": own(|it| it.no_show_fee),
            "surge": tariff.surge,
        },
        "accept": offer.accept_mode.name(),
        "precision": offer.precision.get(),
        "discount": offer.discount,
        "vehicle": {
            "plate": vehicle.plate.as_str(),
            "model": vehicle.model.as_str(),
            "colour": vehicle.colour.as_str(),
        },
    })
}

/// The document counts minor units. Low prices get their decimals, or the settings would take them for a slip.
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
    use super::*;

    #[test]
    fn features_have_names_and_strange_ones_their_bit() {
        let both = Features::RAMP.union(Features::from_bits(1 << 9));
        assert_eq!(feature_names(both), ["ramp", "bit-9"]);
        assert!(feature_names(Features::NONE).is_empty());
    }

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
