//! Scenarios described in TOML.

use serde::{Deserialize, Deserializer, de};

use super::number::some_count;
use super::{DESCRIPTION_LIMIT, GridCity, Scenario, ScenarioError};
use crate::quoted::quoted;

/// A scenario as a TOML file describes it: a folder, or a synthetic city, and what
/// differs from the defaults.
///
/// ```toml
/// name = "small town"
/// patience_s = 300        # default 600
/// boarding_s = 30
/// drain_s = 600
/// uniform_speed_kmh = 20  # instead of all speeds
/// roads = "porto"         # instead of the streets of [grid]
///
/// [prices]
/// currency = "INR"
/// per_km = 20             # also base, per_min and minimum
///
/// [grid]                  # or: folder = "data/manhattan-rush-hour"
/// blocks_x = 12
/// blocks_y = 8
/// riders_per_hour = 200
/// vehicles = 60
/// ```
#[derive(Debug, Clone, PartialEq)]
pub struct Description {
    /// What the scenario is called; none: by its folder, or `grid`.
    pub name: Option<String>,
    /// Where demand, cars and roads come from.
    pub source: Source,
    /// One speed instead of all speeds, km/h.
    pub uniform_speed_kmh: Option<f64>,
    /// A map, or a folder with `nodes.csv` and `edges.csv`, named as in [`Source::Folder`]. The riders and cars of
    /// the synthetic city are in the middle of these roads.
    pub roads: Option<String>,
    prices: Prices,
    patience_s: Option<u32>,
    boarding_s: Option<u32>,
    drain_s: Option<u32>,
}

/// What all cars charge, as far as a user has said it. Sums are in whole units, as people write them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct Prices {
    /// The code of the currency.
    pub currency: Option<String>,
    /// The price of starting a ride.
    #[serde(deserialize_with = "sum")]
    pub base: Option<String>,
    /// The price of a kilometre.
    #[serde(deserialize_with = "sum")]
    pub per_km: Option<String>,
    /// The price of a minute.
    #[serde(deserialize_with = "sum")]
    pub per_min: Option<String>,
    /// The lowest fare.
    #[serde(deserialize_with = "sum")]
    pub minimum: Option<String>,
    /// Whether there are `[[prices.periods]]`, which the program reads from the file's text.
    #[serde(rename = "periods", deserialize_with = "is_there")]
    pub has_periods: bool,
}

fn is_there<'de, D: Deserializer<'de>>(from: D) -> Result<bool, D::Error> {
    de::IgnoredAny::deserialize(from).map(|_| true)
}

/// A sum in TOML: a number or a text.
fn sum<'de, D: Deserializer<'de>>(from: D) -> Result<Option<String>, D::Error> {
    match toml::Value::deserialize(from)? {
        toml::Value::String(text) => Ok(Some(text)),
        toml::Value::Integer(number) => Ok(Some(number.to_string())),
        // With four decimals, 1.125 dinars cannot be taken for 1,125.
        toml::Value::Float(number) => Ok(Some(format!("{number:.4}"))),
        _ => Err(de::Error::custom("expected a sum such as 2.50")),
    }
}

/// The source of a scenario's demand, cars and roads.
#[derive(Debug, Clone, PartialEq)]
pub enum Source {
    /// A scenario folder, relative to the folder of the description; `~` is the home of the user.
    Folder(String),
    /// A synthetic city.
    Grid(GridCity),
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct RawDescription {
    name: Option<String>,
    folder: Option<String>,
    grid: Option<GridCity>,
    roads: Option<String>,
    #[serde(default)]
    prices: Prices,
    uniform_speed_kmh: Option<f64>,
    #[serde(default, deserialize_with = "some_count")]
    patience_s: Option<u32>,
    #[serde(default, deserialize_with = "some_count")]
    boarding_s: Option<u32>,
    #[serde(default, deserialize_with = "some_count")]
    drain_s: Option<u32>,
}

/// The longest patience, boarding and drain: a day.
const MAX_SPAN_S: u32 = 86_400;

impl Description {
    /// Reads a description; `file` names it in errors.
    ///
    /// # Errors
    /// When it is larger than [`DESCRIPTION_LIMIT`] or not TOML, has unknown keys or values out of range, or does not name
    /// exactly one of `folder` and `[grid]`.
    pub fn from_toml(file: &str, text: &str) -> Result<Self, ScenarioError> {
        let refuse = |reason: String| ScenarioError::Toml { file: file.to_owned(), reason };
        DESCRIPTION_LIMIT.check(text.len() as u64).map_err(|error| refuse(error.to_string()))?;
        let written: RawDescription = toml::from_str(text).map_err(|error| refuse(explain(text, &error)))?;
        if let Some(roads) = written.roads.as_ref().filter(|_| written.grid.is_none()) {
            return Err(refuse(format!(
                "roads = \"{}\": expected [grid] with its riders and cars",
                quoted(roads)
            )));
        }
        let source = match (written.folder, written.grid) {
            (Some(folder), None) => Source::Folder(folder),
            (None, Some(grid)) => Source::Grid(grid),
            (None, None) => {
                return Err(refuse("it names no roads: expected folder = \"…\" or [grid]".to_owned()));
            }
            (Some(folder), Some(_)) => {
                return Err(refuse(format!(
                    "folder = \"{}\" and [grid]: expected one of them",
                    quoted(&folder)
                )));
            }
        };
        let spans = [
            ("patience_s", written.patience_s, 1),
            ("boarding_s", written.boarding_s, 0),
            ("drain_s", written.drain_s, 0),
        ];
        for (key, span, low) in spans {
            if let Some(value) = span.filter(|span| !(low..=MAX_SPAN_S).contains(span)) {
                return Err(refuse(format!("{key} = {value}: expected {low} to {MAX_SPAN_S} seconds")));
            }
        }
        Ok(Self {
            name: written.name,
            source,
            roads: written.roads,
            prices: written.prices,
            uniform_speed_kmh: written.uniform_speed_kmh,
            patience_s: written.patience_s,
            boarding_s: written.boarding_s,
            drain_s: written.drain_s,
        })
    }

    /// The table `[prices]`. The caller makes a tariff of it.
    #[must_use]
    pub const fn prices(&self) -> &Prices {
        &self.prices
    }

    /// Applies name, patience, boarding and drain to a scenario made from the source. The
    /// caller applies the uniform speed when it makes the scenario.
    #[must_use]
    pub fn adjust(&self, mut scenario: Scenario) -> Scenario {
        let ms = |span: Option<u32>, default: u64| span.map_or(default, |span| u64::from(span) * 1_000);
        scenario.patience_ms = ms(self.patience_s, scenario.patience_ms);
        scenario.boarding_ms = ms(self.boarding_s, scenario.boarding_ms);
        scenario.drain_ms = ms(self.drain_s, scenario.drain_ms);
        if let Some(name) = &self.name {
            scenario.name.clone_from(name);
        }
        scenario
    }
}

/// An error of TOML on one short line, with the line of the file that it is in.
fn explain(text: &str, error: &toml::de::Error) -> String {
    let what = quoted(error.message());
    let Some((before, after)) = error.span().and_then(|span| text.split_at_checked(span.start)) else {
        return what;
    };
    let start = before.rsplit('\n').next().unwrap_or_default();
    let written = quoted(format!("{start}{}", after.lines().next().unwrap_or_default()).trim());
    let (line, column) = (before.matches('\n').count() + 1, start.chars().count() + 1);
    format!("line {line}, column {column}: `{written}`: {what}")
}
