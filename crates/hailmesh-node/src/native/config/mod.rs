//! Reads the settings from the configuration file, the environment and flags.

mod file;
mod layers;
mod paths;
mod retired;

use std::collections::BTreeMap;
use std::path::Path;

use figment::error::Kind;
use figment::value::{Dict, Value};
use figment::{Figment, Metadata, Provider as _};
use hailmesh_store::StoreUrl;
use hailmesh_types::Private;

use crate::settings::{
    ConfigError, ENV_PREFIX, KEYS, SettingSource, Settings, ValueError, WrittenPeriods, clipped,
};
use layers::{Flags, One};
pub use paths::expand_home;

/// Settings with the origin of each value.
#[derive(Debug, Clone)]
pub struct Loaded {
    /// The settings, merged from all layers.
    pub settings: Settings,
    figment: Figment,
    warnings: Vec<String>,
}

impl Loaded {
    /// What the user should know of keys that have no effect, and of paths that can mean two files. The tariff
    /// has [its own](crate::config::TariffSettings::warnings).
    #[must_use]
    pub fn warnings(&self) -> &[String] {
        &self.warnings
    }

    /// Where the value of `key` (`network.name`) was set: `default`, `file PATH`,
    /// `environment HAILMESH_NETWORK__NAME`, `flag --network`.
    #[must_use]
    pub fn origin(&self, key: &str) -> String {
        origin(&self.figment, key)
    }

    /// Whether a file, a variable or a flag names the key.
    #[must_use]
    pub fn is_said(&self, key: &str) -> bool {
        self.origin(key) != "default"
    }

    /// The kind of layer that names the key.
    #[must_use]
    pub fn source(&self, key: &str) -> SettingSource {
        match self.figment.find_metadata(key) {
            Some(layer) if layer.name == layers::FLAGS_LAYER => SettingSource::Flag,
            _ => SettingSource::configured(self.is_said(key)),
        }
    }

    /// Every key with its value as TOML writes it and its origin, for
    /// `config show`. Keys without a value say `-`, and the address of the store has no password.
    #[must_use]
    pub fn entries(&self) -> Vec<(&'static str, String, String)> {
        let show = |path: &str| match self.figment.find_value(path) {
            Ok(Value::String(_, url)) if path == "store.url" && url.starts_with("postgres") => {
                format!("{:?}", StoreUrl::Postgres(Private(url)).to_string())
            }
            Ok(value) => shown(&value),
            Err(_) => "-".to_owned(),
        };
        KEYS.iter().map(|key| (key.path, show(key.path), self.origin(key.path))).collect()
    }
}

/// Reads every layer. `config_file` replaces the `config.toml` of the home and must then
/// exist; `overrides` are the flags, nested as in the file.
///
/// # Errors
/// [`ConfigError`] for the first error.
pub fn load(
    home: impl AsRef<Path>,
    config_file: Option<&Path>,
    overrides: Dict,
) -> Result<Loaded, ConfigError> {
    let variables = std::env::vars_os().filter_map(|(name, value)| {
        let name = name.to_str()?.to_owned();
        name.starts_with(ENV_PREFIX).then(|| (name, value.to_string_lossy().into_owned()))
    });
    load_with(home.as_ref(), config_file, variables, overrides)
}

/// Loads the settings like [`load`], with the environment as an argument.
///
/// # Errors
/// As [`load`].
pub fn load_with(
    home: &Path,
    config_file: Option<&Path>,
    environment: impl IntoIterator<Item = (String, String)>,
    overrides: Dict,
) -> Result<Loaded, ConfigError> {
    let (mut figment, mut warnings) = (Figment::new(), Vec::new());
    let mut periods = WrittenPeriods::default();
    if let Some((mut file, of_file)) = file::read(home, config_file)? {
        periods = of_file;
        let retired = retired::remove(&mut file.table);
        if !retired.is_empty() {
            warnings.push(retired::warning(&retired, &file.metadata().name));
        }
        figment = figment.merge(file);
    }
    let mut variables: Vec<(String, String)> = environment.into_iter().collect();
    variables.sort();
    for (name, value) in variables {
        match One::variable(name, value)? {
            Some(file) if retired::is_retired(&file.path) => {
                warnings.push(retired::warning(&[&file.path], &file.origin))
            }
            Some(file) => figment = figment.merge(file),
            None => {}
        }
    }
    figment = figment.merge(Flags(overrides));
    let file_dir = config_file.and_then(Path::parent).unwrap_or(home);
    figment = with_whole_paths(figment, home, file_dir, &mut warnings);
    with_defaults(figment, periods, warnings)
}

/// The settings with only these keys set, such as `driver.seats`. No file and no variable is read.
pub fn from_keys(keys: &BTreeMap<String, String>) -> Result<Loaded, ConfigError> {
    let layers =
        keys.clone().into_iter().map(|(path, value)| One { origin: "program".to_owned(), path, value });
    with_defaults(layers.fold(Figment::new(), Figment::merge), WrittenPeriods::default(), Vec::new())
}

/// Adds the defaults below the other layers, and checks keys and values.
fn with_defaults(
    figment: Figment,
    periods_of_file: WrittenPeriods,
    warnings: Vec<String>,
) -> Result<Loaded, ConfigError> {
    let currency = figment.extract_inner::<String>("driver.tariff.currency").ok();
    let figment = figment.join(layers::Defaults(currency.and_then(|text| text.parse().ok())));
    refuse_unknown(&figment)?;
    let mut settings: Settings =
        without_periods(&figment).deserialize().map_err(|error| explain(&figment, &error))?;
    settings.driver.periods = periods(&figment, periods_of_file)?;
    settings.check().map_err(|ValueError { key, value, allowed }| ConfigError::Value {
        origin: origin(&figment, &key),
        key,
        value,
        allowed,
    })?;
    Ok(Loaded { settings, figment, warnings })
}

/// The periods of the last layer that has any, with that layer's name.
fn periods(
    figment: &Figment,
    of_file: WrittenPeriods,
) -> Result<Option<(WrittenPeriods, String)>, ConfigError> {
    const KEY: &str = "driver.periods";
    let origin = origin(figment, KEY);
    let periods = match figment.extract_inner::<String>(KEY) {
        Ok(value) => file::inline_periods(&value).map_err(|allowed| ConfigError::Value {
            key: KEY.to_owned(),
            value: clipped(value),
            allowed,
            origin: origin.clone(),
        })?,
        Err(_) => of_file,
    };
    Ok((!periods.list.is_empty()).then_some((periods, origin)))
}

fn without_periods(figment: &Figment) -> Value {
    let mut all = figment.find_value("").ok().and_then(Value::into_dict).unwrap_or_default();
    if let Some(Value::Dict(_, driver)) = all.get_mut("driver") {
        driver.remove("periods");
    }
    all.into()
}

/// A relative path starts at the folder of the file that names it, in a variable at the home, and in a flag at
/// the working folder, as on any command line.
fn with_whole_paths(
    mut figment: Figment,
    home: &Path,
    file_dir: &Path,
    warnings: &mut Vec<String>,
) -> Figment {
    for (key, scheme) in paths::KEYS {
        let value = figment.extract_inner::<String>(key).unwrap_or_default();
        // The store explains `sqlite:` and `sqlite::memory:`.
        let is_relative = |path: &&str| !path.is_empty() && !path.starts_with(['/', ':']);
        let path = value.strip_prefix(scheme).filter(is_relative);
        let Some((path, layer)) = path.zip(figment.find_metadata(key)) else { continue };
        let base = match &*layer.name {
            layers::FLAGS_LAYER => Path::new(""),
            name if name.starts_with(layers::ENVIRONMENT_LAYER) => home,
            _ => file_dir,
        };
        let (whole, warning) = paths::resolve(Path::new(path), base);
        warnings.extend(warning.map(|what| format!("{key} = {value:?} ({}): {what}", described(layer, key))));
        let (origin, value) = (layer.name.to_string(), format!("{scheme}{}", whole.display()));
        figment = figment.merge(One { origin, path: key.to_owned(), value });
    }
    figment
}

/// The first key of any layer that is not in [`KEYS`].
fn refuse_unknown(figment: &Figment) -> Result<(), ConfigError> {
    let all = figment.find_value("").ok().and_then(Value::into_dict).unwrap_or_default();
    let mut found = Vec::new();
    leaves("", &all, &mut found);
    for key in found {
        if !KEYS.iter().any(|known| known.path == key) {
            return Err(ConfigError::Unknown {
                origin: origin(figment, &key),
                suggestion: suggest(&clipped(&key)),
                key: clipped(key),
            });
        }
    }
    Ok(())
}

fn leaves(prefix: &str, dict: &Dict, found: &mut Vec<String>) {
    for (name, value) in dict {
        let path = if prefix.is_empty() { name.clone() } else { format!("{prefix}.{name}") };
        let section = KEYS.iter().any(|key| key.path.starts_with(&format!("{path}.")));
        match value {
            Value::Dict(_, inner) if section && !inner.is_empty() => leaves(&path, inner, found),
            Value::Dict(_, _) if section => {}
            _ => found.push(path),
        }
    }
}

/// The existing key with the most similar name, if one is close.
fn suggest(key: &str) -> Option<String> {
    let last = key.rsplit('.').next().unwrap_or(key);
    let score = |known: &str| {
        let whole = strsim::jaro_winkler(key, known);
        // A right key in the wrong section is as good as a close spelling.
        if known.rsplit('.').next() == Some(last) { whole.max(0.95) } else { whole }
    };
    let best = KEYS.iter().map(|known| (score(known.path), known.path)).max_by(|a, b| a.0.total_cmp(&b.0))?;
    (best.0 > 0.8).then(|| best.1.to_owned())
}

/// Turns an error of the deserialiser into one that names key, value and origin.
fn explain(figment: &Figment, error: &figment::Error) -> ConfigError {
    let key = error.path.join(".");
    let origin = origin(figment, &key);
    let value = figment.find_value(&key).map_or_else(|_| "?".to_owned(), |value| clipped(shown(&value)));
    let allowed = match &error.kind {
        Kind::InvalidType(_, expected) | Kind::InvalidValue(_, expected) => expected.clone(),
        other => other.to_string(),
    };
    ConfigError::Value { key, value, allowed, origin }
}

fn origin(figment: &Figment, key: &str) -> String {
    figment.find_metadata(key).map_or_else(|| "default".to_owned(), |metadata| described(metadata, key))
}

fn described(metadata: &Metadata, key: &str) -> String {
    if metadata.name == layers::FLAGS_LAYER {
        let flag = KEYS.iter().find(|known| known.path == key).and_then(|known| known.flag);
        return flag.map_or_else(|| "flag".to_owned(), |flag| format!("flag {flag}"));
    }
    metadata.name.clone().into_owned()
}

/// A value as TOML writes it.
fn shown(value: &Value) -> String {
    match value {
        Value::String(_, text) => format!("{text:?}"),
        Value::Char(_, c) => format!("{:?}", c.to_string()),
        Value::Bool(_, flag) => flag.to_string(),
        Value::Num(_, number) => number
            .to_u128()
            .map(|n| n.to_string())
            .or_else(|| number.to_i128().map(|n| n.to_string()))
            .or_else(|| number.to_f64().map(|n| n.to_string()))
            .unwrap_or_default(),
        Value::Array(_, items) => {
            format!("[{}]", items.iter().map(shown).collect::<Vec<_>>().join(", "))
        }
        Value::Dict(_, keys) => keys.get("name").map_or_else(|| "a section".to_owned(), shown),
        Value::Empty(..) => "-".to_owned(),
    }
}
