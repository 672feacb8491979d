//! The layers of the configuration.

use std::path::PathBuf;

use figment::value::{Dict, Map, Value};
use figment::{Error, Metadata, Profile, Provider};
use hailmesh_types::Currency;

use crate::settings::template::env_name;
use crate::settings::{ConfigError, ENV_PREFIX, KEYS, Settings, TariffSettings};

/// Name of the layer of flags; the origin of a value adds the flag.
pub(super) const FLAGS_LAYER: &str = "flag";
/// Begins the name of the layer of a variable.
pub(super) const ENVIRONMENT_LAYER: &str = "environment";

/// The embedded defaults, with prices for this currency.
pub(super) struct Defaults(pub(super) Option<Currency>);

impl Provider for Defaults {
    fn metadata(&self) -> Metadata {
        Metadata::named("default")
    }

    fn data(&self) -> Result<Map<Profile, Dict>, Error> {
        let mut settings = Settings::default();
        if let Some(currency) = self.0 {
            settings.driver.tariff = TariffSettings::usual(currency);
        }
        Ok(Profile::Default.collect(dict_of(&settings)?))
    }
}

/// A configuration file.
pub(super) struct File {
    pub(super) path: PathBuf,
    pub(super) table: toml::Table,
}

impl Provider for File {
    fn metadata(&self) -> Metadata {
        Metadata::named(format!("file {}", self.path.display()))
    }

    fn data(&self) -> Result<Map<Profile, Dict>, Error> {
        Ok(Profile::Default.collect(dict_of(&self.table)?))
    }
}

fn dict_of(values: &impl serde::Serialize) -> Result<Dict, Error> {
    Value::serialize(values)?.into_dict().ok_or_else(|| Error::from("not a table".to_owned()))
}

/// The value of one key. It is always text: a telephone number keeps its zeros.
pub(super) struct One {
    pub(super) origin: String,
    pub(super) path: String,
    pub(super) value: String,
}

impl One {
    /// The layer of an environment variable, when it names a key. `HAILMESH_HOME` and other short
    /// names belong to the command line and name none.
    pub(super) fn variable(name: String, value: String) -> Result<Option<Self>, ConfigError> {
        let rest = name.strip_prefix(ENV_PREFIX).unwrap_or_default().to_ascii_lowercase();
        if rest.contains("__") {
            return Ok(Some(Self {
                origin: format!("{ENVIRONMENT_LAYER} {name}"),
                path: rest.replace("__", "."),
                value,
            }));
        }
        // `HAILMESH_NETWORK_NAME` is a key with too few underscores, not a short name.
        let meant = KEYS.iter().find(|key| key.path.replace('.', "_") == rest);
        match meant {
            Some(key) => Err(ConfigError::Unknown {
                origin: ENVIRONMENT_LAYER.to_owned(),
                key: name,
                suggestion: Some(env_name(key.path)),
            }),
            None => Ok(None),
        }
    }
}

impl Provider for One {
    fn metadata(&self) -> Metadata {
        Metadata::named(self.origin.clone())
    }

    fn data(&self) -> Result<Map<Profile, Dict>, Error> {
        let nested = figment::util::nest(&self.path, Value::from(self.value.as_str()));
        Ok(Profile::Default.collect(nested.into_dict().unwrap_or_default()))
    }
}

/// The flags of the command line.
pub(super) struct Flags(pub(super) Dict);

impl Provider for Flags {
    fn metadata(&self) -> Metadata {
        Metadata::named(FLAGS_LAYER)
    }

    fn data(&self) -> Result<Map<Profile, Dict>, Error> {
        Ok(Profile::Default.collect(self.0.clone()))
    }
}
