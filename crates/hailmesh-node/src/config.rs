//! The configuration of a node, with the origin of each value.
//!
//! Four layers, the later one wins: the embedded defaults, `config.toml` in the home (or
//! the file named with `--config`), variables `HAILMESH_<SECTION>__<KEY>`, flags. An
//! unknown key is an error, and so is a value that is not allowed. The error names the key,
//! the value, its origin and what is allowed.

#[cfg(not(target_family = "wasm"))]
pub use crate::native::config::{Loaded, expand_home, from_keys, load, load_with};
pub use crate::settings::{
    ApiSettings, CONFIRM_PRICES, ConfigError, DriverSettings, ENV_PREFIX, FEES, KEYS, Key, LogSettings,
    NetworkSettings, PolicySettings, PriceDoubt, REQUIRED_PRICES, RiderSettings, SettingSource, Settings,
    StoreSettings, TariffNotice, TariffSettings, TimerSettings, ValueError, VehicleSettings, WHOLE_NUMBER,
    example_toml, fit_tariff_messages, out_of_bounds, price, tariff_overrides, unchanged_prices,
};
pub use crate::settings::{WrittenPeriod, WrittenPeriods, tariff_warnings};
