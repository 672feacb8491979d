//! Keeps a driver's offer over a restart.
//!
//! A flag always counts. Otherwise what was set last counts, by a variable, the configuration file, `hailmesh offer` or
//! the API. The file holds the last offer, and what the configuration said then: a value that the configuration does not
//! name, or names as before, stays as it was offered. The offer has no tariff until the driver has chosen one.
//!
//! A fleet's configuration gives only defaults: it never replaces a value that a car was given as its own.

use std::collections::BTreeSet;
use std::sync::Arc;

use hailmesh_node::config::{DriverSettings, FEES, REQUIRED_PRICES, SettingSource};
use hailmesh_node::market::DriverProfile;
use hailmesh_types::{Amount, Features, Money, Tariff};
use parking_lot::Mutex;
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

const EXAMPLE_KEY: &str = "driver.tariff.example";

/// The last offer of a driver.
#[derive(Debug)]
pub struct SavedOffer {
    document: Document,
    configured: Value,
    /// Whether the file is based on another configuration.
    is_old: bool,
    changed: Vec<(String, Value)>,
    /// The currency, the prices and the fees that this start does not set anew.
    kept_prices: Vec<&'static str>,
    /// Whether the settings have their prices from the last offer.
    has_prices: bool,
    /// As [`StoredOffer::own`].
    own: Mutex<BTreeSet<String>>,
}

#[derive(Debug, Default, Serialize, Deserialize)]
struct StoredOffer {
    /// What the configuration says about the offer; null where it says nothing.
    configured: Value,
    /// The last offer, with the keys of the configuration and amounts in minor units.
    offered: Value,
    /// The keys for which a fleet's car has values of its own.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    own: BTreeSet<String>,
}

impl SavedOffer {
    /// Reads the last offer, if there is one, and applies it to the settings. `source` tells where a key such as
    /// `driver.seats` comes from.
    ///
    /// # Errors
    /// The error in the document or the settings, with what to do.
    pub fn read(
        storage: Arc<dyn Storage>,
        settings: &mut DriverSettings,
        source: impl Fn(&str) -> SettingSource,
    ) -> Result<Self, String> {
        Self::of(Document::new(Some(storage), "offer.json"), settings, source)
    }

    pub(crate) fn of(
        document: Document,
        settings: &mut DriverSettings,
        source: impl Fn(&str) -> SettingSource,
    ) -> Result<Self, String> {
        let unreadable = |error: serde_json::Error| {
            document.explain(format!("{error}; remove the file to use the configured offer"))
        };
        let stored = document.bytes()?.map(|found| serde_json::from_slice(&found)).transpose();
        let StoredOffer { configured: was, mut offered, own } =
            stored.map_err(unreadable)?.unwrap_or_default();
        let types_example = settings.tariff.example && source(EXAMPLE_KEY) == SettingSource::Flag;
        let source = |key: &str| match key.strip_prefix("driver.tariff.") {
            _ if own.contains(key) => SettingSource::Default,
            Some(name) if types_example && REQUIRED_PRICES.contains(&name) => SettingSource::Flag,
            _ => source(key),
        };
        let now = serde_json::to_value(&*settings).map_err(|error| error.to_string())?;
        let configured = explicit(&now, "driver", &|key| source(key) != SettingSource::Default);
        // A flag is news at every start.
        let was = explicit(&was, "driver", &|key| source(key) != SettingSource::Flag);
        if !offered.is_null() {
            prices_as_text(&mut offered);
            if document.is_of_fleet() {
                drop_configured(&mut offered, &was, "driver", &own);
            }
            let offer =
                serde_json::from_value(latest(&now, &configured, &was, &offered)).map_err(unreadable)?;
            let DriverSettings { customers, next_ride, taximeter, time_zone, periods, .. } =
                std::mem::take(settings);
            *settings = DriverSettings { customers, next_ride, taximeter, time_zone, periods, ..offer };
            settings.tariff.sure = now["tariff"]["sure"] == true;
        }
        let after = serde_json::to_value(&*settings).map_err(unreadable)?;
        let has_all =
            !document.is_of_fleet() || REQUIRED_PRICES.iter().all(|name| !offered["tariff"][name].is_null());
        let has_prices = offered["tariff"]["currency"] == settings.tariff.currency && has_all;
        let is_kept = |name: &&str| {
            let said = &configured["tariff"][name];
            said.is_null() || has_prices && !is_new(said, &was["tariff"][name])
        };
        Ok(Self {
            is_old: if was.is_null() { sets_anything(&configured) } else { configured != was },
            changed: changes("driver", &now, &after),
            kept_prices: REQUIRED_PRICES.into_iter().chain(FEES).filter(is_kept).collect(),
            has_prices,
            own: Mutex::new(own),
            document,
            configured,
        })
    }

    /// Checks the prices and the fees that this start sets anew.
    ///
    /// # Errors
    /// A fee that is too high, or prices that the driver has to confirm.
    pub fn check_prices(&self, settings: &DriverSettings) -> Result<(), String> {
        settings.tariff.new_tariff(&self.kept_prices).map(drop)
    }

    /// Whether the last offer had prices, in the currency of the settings.
    #[must_use]
    pub const fn has_prices(&self) -> bool {
        self.has_prices
    }

    /// The keys of the configuration whose values come from the last offer, and these values.
    #[must_use]
    pub fn changed(&self) -> &[(String, Value)] {
        &self.changed
    }

    /// Called after the start of the node: stores what the configuration has changed.
    pub(crate) fn renew(&self, offer: &DriverProfile, lacks_prices: bool) -> Result<(), String> {
        if self.is_old { self.save(offer, lacks_prices) } else { Ok(()) }
    }

    /// Adds to the keys that the configuration must not replace. Returns whether one is new.
    pub(crate) fn add_own(&self, keys: Vec<String>) -> bool {
        let mut own = self.own.lock();
        let before = own.len();
        own.extend(keys);
        own.len() > before
    }

    /// Lets the configuration replace every value again.
    pub(crate) fn forget_own(&self) {
        self.own.lock().clear();
    }

    /// Stores the current offer, but no prices that the driver has not chosen.
    pub(crate) fn save(&self, offer: &DriverProfile, lacks_prices: bool) -> Result<(), String> {
        let mut offered = stored(offer);
        if let Some(fields) = offered.as_object_mut().filter(|_| lacks_prices) {
            fields.remove("tariff");
        }
        let own = self.own.lock().clone();
        self.document.write(&StoredOffer { configured: self.configured.clone(), offered, own })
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

/// The document counts minor units. Prices get their decimals, or the settings would take low ones for a slip.
fn prices_as_text(offered: &mut Value) {
    let Some(tariff) = offered.get_mut("tariff").and_then(Value::as_object_mut) else { return };
    let Some(currency) = tariff.get("currency").and_then(|code| code.as_str()?.parse().ok()) else { return };
    for (_, price) in tariff.iter_mut().filter(|(name, _)| !name.ends_with("_ms") && *name != "surge") {
        if let Some(amount) = price.as_u64().and_then(|minor| Amount::from_minor(minor).ok()) {
            *price = Money { amount, currency }.number().into();
        }
    }
}

/// The settings that the user has made. The position and the choice of example prices are no part of an offer.
fn explicit(settings: &Value, path: &str, is_set: &impl Fn(&str) -> bool) -> Value {
    match settings {
        Value::Object(all) => {
            let below = |(key, value): (&String, &Value)| {
                (key.clone(), explicit(value, &format!("{path}.{key}"), is_set))
            };
            all.iter().map(below).collect()
        }
        value if !["driver.at", EXAMPLE_KEY].contains(&path) && is_set(path) => value.clone(),
        _ => Value::Null,
    }
}

/// Removes what a fleet's car had from the fleet's configuration, which may no longer name it. A price keeps its currency.
fn drop_configured(offered: &mut Value, was: &Value, path: &str, own: &BTreeSet<String>) {
    let Some(fields) = offered.as_object_mut() else { return };
    fields.retain(|name, value| {
        let below = format!("{path}.{name}");
        drop_configured(value, &was[name], &below, own);
        value.is_object() || was[name].is_null() || own.contains(&below) || name == "currency"
    });
}

fn sets_anything(explicit: &Value) -> bool {
    match explicit {
        Value::Object(all) => all.values().any(sets_anything),
        value => !value.is_null(),
    }
}

fn is_new(explicit: &Value, was: &Value) -> bool {
    !explicit.is_null() && explicit != was
}

/// The latest value of each key: `now` if the configuration says something new, otherwise
/// `offered`.
fn latest(now: &Value, explicit: &Value, was: &Value, offered: &Value) -> Value {
    let (Value::Object(all), Value::Object(last)) = (now, offered) else {
        return if is_new(explicit, was) { now.clone() } else { offered.clone() };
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
