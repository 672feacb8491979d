//! The settings as they are written, in plain types; `convert` makes domain types of
//! them and checks bounds.

mod convert;
mod error;
mod lenient;
mod periods;
mod tariff;
pub(crate) mod template;

use std::collections::BTreeSet;
use std::fmt;

use hailmesh_market::{Config as MarketConfig, Timers};
use hailmesh_types::{Currency, PeerKey, Resolution, Tariff};
use serde::{Deserialize, Serialize};

pub use convert::ValueError;
pub(crate) use convert::{INVITE_PREFIX, dialable};
pub use error::ConfigError;
pub(crate) use error::clipped;
pub use periods::{WrittenPeriod, WrittenPeriods};
pub use tariff::{
    CONFIRM_PRICES, FEES, PriceDoubt, REQUIRED_PRICES, TariffNotice, WHOLE_NUMBER, fit_tariff_messages,
    out_of_bounds, price, tariff_overrides, tariff_warnings, unchanged_prices,
};
pub use template::{ENV_PREFIX, KEYS, Key, example_toml};

/// Where the value of a setting comes from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SettingSource {
    /// Nothing names it.
    Default,
    /// A file, a variable or a program.
    Configuration,
    /// The command line.
    Flag,
}

impl SettingSource {
    /// The source of a setting for a caller that has no flags.
    #[must_use]
    pub const fn configured(is_set: bool) -> Self {
        if is_set { Self::Configuration } else { Self::Default }
    }
}

/// Everything that can be set. `Default` holds the embedded defaults.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Settings {
    /// The network, and how to connect to it.
    pub network: NetworkSettings,
    /// Where the journal is kept.
    pub store: StoreSettings,
    /// The local HTTP API.
    pub api: ApiSettings,
    /// The web app.
    pub app: AppSettings,
    /// The offer of a driver.
    pub driver: DriverSettings,
    /// The data of a rider.
    pub rider: RiderSettings,
    /// The rules of matching.
    pub policy: PolicySettings,
    /// Time constants (P12).
    pub timers: TimerSettings,
    /// The level and format of the log.
    pub log: LogSettings,
}

/// The network, and how to connect to it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct NetworkSettings {
    /// Name of the network, 1 to 16 of a-z, 0-9 and '-' (P2.12).
    #[serde(deserialize_with = "lenient::text")]
    pub name: String,
    /// Addresses to listen on, as multiaddresses; port 0 takes a free one.
    #[serde(deserialize_with = "lenient::list")]
    pub listen: Vec<String>,
    /// Public addresses at which others reach this node, where a router or a cloud passes them on.
    #[serde(deserialize_with = "lenient::list")]
    pub external: Vec<String>,
    /// Addresses to dial first, with `/p2p/…` when the peer is known; lines of `hailmesh
    /// invite` work too.
    #[serde(deserialize_with = "lenient::list")]
    pub bootstrap: Vec<String>,
    /// Whether to find peers on the local network by itself.
    #[serde(deserialize_with = "lenient::flag")]
    pub mdns: bool,
    /// Whether the node wakes up less often, for a device on battery.
    #[serde(deserialize_with = "lenient::flag")]
    pub saver: bool,
    /// Leading zero bits of the proof of work, 0 to 32; absent: 20 on `main`, 0
    /// elsewhere (P2.12).
    #[serde(deserialize_with = "lenient::optional_number", skip_serializing_if = "Option::is_none")]
    pub pow_bits: Option<u64>,
    /// Keys whose credentials count, 64 hexadecimal digits each.
    #[serde(deserialize_with = "lenient::list")]
    pub issuers: Vec<String>,
    /// How many phones a relay carries, 1 to 32,768; absent: the default number.
    #[serde(deserialize_with = "lenient::phone_count", skip_serializing_if = "Option::is_none")]
    pub relay_phones: Option<u32>,
}

impl Default for NetworkSettings {
    fn default() -> Self {
        Self {
            name: MarketConfig::default().network.to_string(),
            listen: hailmesh_net::LISTEN.map(str::to_owned).into(),
            external: Vec::new(),
            bootstrap: Vec::new(),
            mdns: true,
            saver: false,
            pow_bits: None,
            issuers: Vec::new(),
            relay_phones: None,
        }
    }
}

/// Where the journal is kept.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct StoreSettings {
    /// `sqlite:PATH`, `postgres://…` or `memory`; absent: `hailmesh.db` in the home.
    #[serde(deserialize_with = "lenient::optional_text", skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
    /// Maximum number of bytes that a SQLite journal may grow to; its log of a few MiB comes on top.
    /// When it is full, the node signs nothing more, but it loses nothing. Absent: no
    /// limit.
    #[serde(deserialize_with = "lenient::optional_number", skip_serializing_if = "Option::is_none")]
    pub max_bytes: Option<u64>,
    /// How long after a ride the node keeps the other person's contact details: a period such as `30d`, or
    /// `never`. Absent: what the journal was created with.
    #[serde(deserialize_with = "lenient::optional_text", skip_serializing_if = "Option::is_none")]
    pub forget_contacts_after: Option<String>,
}

/// The web app.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct AppSettings {
    /// The map of the town, made by `hailmesh map import`; absent: `town.map` in the home or in the
    /// data folder of the user.
    #[serde(deserialize_with = "lenient::optional_text", skip_serializing_if = "Option::is_none")]
    pub map: Option<String>,
    /// Where phones open the app, such as `https://car.example.org:7880`; absent: nowhere.
    #[serde(deserialize_with = "lenient::optional_text", skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
    /// The certificate of `url` with its chain, PEM. The node then serves `url` itself; absent: a proxy
    /// of yours does.
    #[serde(deserialize_with = "lenient::optional_text", skip_serializing_if = "Option::is_none")]
    pub cert: Option<String>,
    /// The key of the certificate, PEM.
    #[serde(deserialize_with = "lenient::optional_text", skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
}

/// The local HTTP API.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ApiSettings {
    /// Where the API listens, `IP:PORT`; port 0 takes a free one.
    #[serde(deserialize_with = "lenient::text")]
    pub addr: String,
    /// Whether the node has a local API.
    #[serde(deserialize_with = "lenient::flag")]
    pub enabled: bool,
    /// Values of the `Host` header to accept besides the address itself.
    #[serde(deserialize_with = "lenient::list")]
    pub allow_hosts: Vec<String>,
    /// Values of the `Origin` header to accept besides its own.
    #[serde(deserialize_with = "lenient::list")]
    pub allow_origins: Vec<String>,
}

impl Default for ApiSettings {
    fn default() -> Self {
        Self {
            addr: "127.0.0.1:0".to_owned(),
            enabled: true,
            allow_hosts: Vec::new(),
            allow_origins: Vec::new(),
        }
    }
}

/// The offer of a driver. Only the keys that a saved offer may replace are serialised.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct DriverSettings {
    /// Where the driver is at the start, `LAT,LON` in degrees.
    #[serde(deserialize_with = "lenient::optional_text", skip_serializing_if = "Option::is_none")]
    pub at: Option<String>,
    /// Where the driver lives, `LAT,LON` in degrees. No offer goes out from that cell of 5 km², so that
    /// listeners do not learn the place.
    #[serde(deserialize_with = "lenient::optional_text", skip_serializing_if = "Option::is_none")]
    pub home: Option<String>,
    /// Seats for passengers, 1 to 16.
    #[serde(deserialize_with = "lenient::number")]
    pub seats: u64,
    /// Class of the vehicle.
    #[serde(deserialize_with = "lenient::text")]
    pub class: String,
    /// What the vehicle has: `ramp`, `child-seat`, `pets`, `luggage`, `quiet`.
    #[serde(deserialize_with = "lenient::list")]
    pub features: Vec<String>,
    /// How requests are accepted: `auto` by the node, `ask` by its user.
    #[serde(deserialize_with = "lenient::text")]
    pub accept: String,
    /// Precision of the published position: resolution 7 (5.16 km²) to 10 (0.015 km²).
    #[serde(deserialize_with = "lenient::number")]
    pub precision: u64,
    /// Greatest discount on the fare, thousandths, 0 to 1000 (P5.10): if a rider's limit is
    /// lower than the fare by at most this, the driver makes a counter-offer at the limit
    /// instead of declining.
    #[serde(deserialize_with = "lenient::number")]
    pub discount: u64,
    /// The peer ids of riders that are exempt from the limits against abuse (P32.5).
    #[serde(deserialize_with = "lenient::peer_keys", skip_serializing)]
    pub customers: BTreeSet<PeerKey>,
    /// Whether the driver takes a next ride with a passenger on board (P34), if its user has chosen.
    #[serde(deserialize_with = "lenient::optional_flag", skip_serializing)]
    pub next_ride: Option<bool>,
    /// Whether the driver charges by its taximeter (P9.15).
    #[serde(deserialize_with = "lenient::flag", skip_serializing)]
    pub taximeter: bool,
    /// The time zone of the periods, and of the days in earnings and statements.
    #[serde(deserialize_with = "lenient::optional_text", skip_serializing)]
    pub time_zone: Option<String>,
    /// The times with other prices, and where they were set. They are read from their text, so that a mistake has a line.
    #[serde(skip)]
    pub periods: Option<(WrittenPeriods, String)>,
    /// What a ride costs.
    pub tariff: TariffSettings,
    /// The vehicle, which the rider sees once the ride is confirmed.
    pub vehicle: VehicleSettings,
}

impl Default for DriverSettings {
    fn default() -> Self {
        Self {
            at: None,
            home: None,
            seats: 4,
            class: "standard".to_owned(),
            features: Vec::new(),
            accept: "auto".to_owned(),
            precision: Resolution::DRIVER.get().into(),
            discount: 0,
            customers: BTreeSet::new(),
            next_ride: None,
            taximeter: false,
            time_zone: None,
            periods: None,
            tariff: TariffSettings::default(),
            vehicle: VehicleSettings::default(),
        }
    }
}

/// Positions stay out of logs.
impl fmt::Debug for DriverSettings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { seats, class, features, accept, precision, discount, tariff, vehicle, .. } = self;
        f.debug_struct("DriverSettings")
            .field("seats", seats)
            .field("class", class)
            .field("features", features)
            .field("accept", accept)
            .field("precision", precision)
            .field("discount", discount)
            .field("tariff", tariff)
            .field("vehicle", vehicle)
            .finish_non_exhaustive()
    }
}

/// What a ride costs (P4.4). Prices are money as people write it, `2.50`, or a whole number
/// of the smallest unit of `currency`, `250`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct TariffSettings {
    /// Whether the driver takes the example prices for those that it does not name.
    #[serde(deserialize_with = "lenient::flag")]
    pub example: bool,
    /// Whether the driver confirms prices that are in doubt, such as ones far from the usual ones.
    #[serde(deserialize_with = "lenient::flag", skip_serializing_if = "std::ops::Not::not")]
    pub sure: bool,
    /// The currency code: ISO 4217, three upper-case letters.
    #[serde(deserialize_with = "lenient::text")]
    pub currency: String,
    /// The flat charge of every ride.
    #[serde(deserialize_with = "lenient::text")]
    pub base: String,
    /// The price of a kilometre.
    #[serde(deserialize_with = "lenient::text")]
    pub per_km: String,
    /// The price of a minute under way.
    #[serde(deserialize_with = "lenient::text")]
    pub per_min: String,
    /// The least fare, before waiting.
    #[serde(deserialize_with = "lenient::text")]
    pub minimum: String,
    /// The price of a minute of waiting beyond the free time; absent: that of a minute
    /// under way.
    #[serde(deserialize_with = "lenient::optional_text", skip_serializing_if = "Option::is_none")]
    pub wait_per_min: Option<String>,
    /// Free waiting time, ms.
    #[serde(deserialize_with = "lenient::number")]
    pub wait_free_ms: u64,
    /// The fee of a rider who cancels late; absent: three fifths of the least fare.
    #[serde(deserialize_with = "lenient::optional_text", skip_serializing_if = "Option::is_none")]
    pub cancel_fee: Option<String>,
    /// How long after the agreement the rider cancels free of charge, ms.
    #[serde(deserialize_with = "lenient::number")]
    pub cancel_free_ms: u64,
    /// The fee of a rider who does not come; absent: the least fare.
    #[serde(deserialize_with = "lenient::optional_text", skip_serializing_if = "Option::is_none")]
    pub no_show_fee: Option<String>,
    /// Factor on base, distance and time, thousandths, 1000 to 5000. Above 1500, riders without a
    /// fare limit may pass over the car, even if it is the only one (P14.7).
    #[serde(deserialize_with = "lenient::number")]
    pub surge: u64,
}

impl Default for TariffSettings {
    fn default() -> Self {
        Self::usual(Currency::USD)
    }
}

impl TariffSettings {
    /// The default prices in a currency.
    #[must_use]
    pub fn usual(currency: Currency) -> Self {
        let tariff = Tariff::default();
        let price = |cents: u32| tariff::usual(cents, currency).number();
        Self {
            example: false,
            sure: false,
            currency: currency.to_string(),
            base: price(tariff.base),
            per_km: price(tariff.per_km),
            per_min: price(tariff.per_min),
            minimum: price(tariff.minimum),
            wait_per_min: None,
            wait_free_ms: tariff.wait_free.as_millis().into(),
            cancel_fee: None,
            cancel_free_ms: tariff.cancel_free.as_millis().into(),
            no_show_fee: None,
            surge: tariff.surge.into(),
        }
    }
}

/// The vehicle, which the rider sees once the ride is confirmed.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct VehicleSettings {
    /// Number plate, at most 16 characters.
    #[serde(deserialize_with = "lenient::text")]
    pub plate: String,
    /// Make and model, at most 32 characters.
    #[serde(deserialize_with = "lenient::text")]
    pub model: String,
    /// Colour, at most 16 characters.
    #[serde(deserialize_with = "lenient::text")]
    pub colour: String,
}

impl fmt::Debug for VehicleSettings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<vehicle>")
    }
}

/// The data of a rider.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct RiderSettings {
    /// Position of the rider at the start, `LAT,LON`; the node then listens before the
    /// first request.
    #[serde(deserialize_with = "lenient::optional_text", skip_serializing_if = "Option::is_none")]
    pub at: Option<String>,
    /// Name; only the chosen driver sees it; at most 32 characters.
    #[serde(deserialize_with = "lenient::text")]
    pub name: String,
    /// Telephone number; only the chosen driver sees it; at most 24 characters.
    #[serde(deserialize_with = "lenient::text")]
    pub phone: String,
    /// The value of an hour to the rider, such as `20 USD`: the node compares cars by their
    /// fare and the value of the waiting time. Absent: a default for each currency.
    #[serde(deserialize_with = "lenient::optional_text", skip_serializing_if = "Option::is_none")]
    pub hour_value: Option<String>,
    /// Whether the node gossips an offer with a coarse position when no driver accepts at
    /// first (P5.13).
    #[serde(deserialize_with = "lenient::flag")]
    pub open: bool,
    /// Whether the driver of a confirmed ride sees the position of this rider (P8.10).
    #[serde(deserialize_with = "lenient::flag")]
    pub share_position: bool,
    /// Whether the node changes to a nearer car that costs no more while the first one is on its way and
    /// leaving it is free (P7.24).
    #[serde(deserialize_with = "lenient::flag")]
    pub change_car: bool,
    /// Whether the rider has the same transport key at each start, so that drivers know it (P32.5).
    #[serde(deserialize_with = "lenient::flag", skip_serializing_if = "std::ops::Not::not")]
    pub known_customer: bool,
    /// Whether a driver may offer a next ride during this rider's rides (P34.3), if its user has chosen.
    #[serde(deserialize_with = "lenient::optional_flag", skip_serializing_if = "Option::is_none")]
    pub allow_next_ride: Option<bool>,
}

impl Default for RiderSettings {
    fn default() -> Self {
        Self {
            at: None,
            name: String::new(),
            phone: String::new(),
            hour_value: None,
            open: true,
            share_position: false,
            change_car: true,
            known_customer: false,
            allow_next_ride: None,
        }
    }
}

/// Place, name and telephone number stay out of logs.
impl fmt::Debug for RiderSettings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RiderSettings")
            .field("open", &self.open)
            .field("share_position", &self.share_position)
            .field("change_car", &self.change_car)
            .finish_non_exhaustive()
    }
}

/// The rules of matching.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct PolicySettings {
    /// Least level of the drivers that a rider asks, `l0` to `l3`; without issuers it is l0
    /// (P16.5).
    #[serde(deserialize_with = "lenient::text")]
    pub driver_level: String,
    /// Least level of the riders that a driver accepts, `l0` to `l3`.
    #[serde(deserialize_with = "lenient::text")]
    pub rider_level: String,
    /// Assumed speed of cars for estimated times, km/h, 1 to 200.
    #[serde(deserialize_with = "lenient::number")]
    pub speed_kmh: u64,
    /// The longest drive to a pickup, ms, 60,000 to 7,200,000: riders ask no car beyond it,
    /// and drivers invite and accept no rider beyond it.
    #[serde(deserialize_with = "lenient::number")]
    pub pickup_max_ms: u64,
    /// A busy driver stops listening when it knows this many live offers.
    #[serde(deserialize_with = "lenient::number")]
    pub listen_crowd: u64,
    /// A free driver stops listening to other cars for a while when it knows this many free
    /// cars nearby.
    #[serde(deserialize_with = "lenient::number")]
    pub idle_crowd: u64,
}

impl Default for PolicySettings {
    fn default() -> Self {
        let market = MarketConfig::default();
        Self {
            driver_level: convert::level_name(market.driver_level).to_owned(),
            rider_level: convert::level_name(market.rider_level).to_owned(),
            speed_kmh: market.speed_kmh.into(),
            pickup_max_ms: market.pickup_max.as_millis().into(),
            listen_crowd: market.listen_crowd as u64,
            idle_crowd: market.idle_crowd as u64,
        }
    }
}

/// The level and format of the log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct LogSettings {
    /// The log level: `error`, `warn`, `info`, `debug`, `trace`, or a filter such as
    /// `info,hailmesh_net=debug`.
    #[serde(deserialize_with = "lenient::text")]
    pub level: String,
    /// The log format: `pretty` or `json`.
    #[serde(deserialize_with = "lenient::text")]
    pub format: String,
}

impl Default for LogSettings {
    fn default() -> Self {
        Self { level: "info".to_owned(), format: "pretty".to_owned() }
    }
}

/// Declares the timers once: settings, defaults from the market's timers, and the
/// conversion back.
macro_rules! timer_settings {
    ($($(#[doc = $doc:literal])* $key:ident: $field:ident,)*) => {
        /// Time constants (P12), milliseconds; the bounds are those of P12.
        #[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
        #[serde(default, deny_unknown_fields)]
        pub struct TimerSettings {
            $($(#[doc = $doc])*
            #[serde(deserialize_with = "lenient::number")]
            pub $key: u64,)*
            /// Maximum number of parallel requests, 1 to 5; not a time.
            #[serde(deserialize_with = "lenient::number")]
            pub hedge_max: u64,
        }

        impl Default for TimerSettings {
            fn default() -> Self {
                let timers = Timers::default();
                Self {
                    $($key: timers.$field.as_millis().into(),)*
                    hedge_max: timers.hedge_max.into(),
                }
            }
        }

        impl TimerSettings {
            /// The market's timers.
            fn to_timers(&self) -> Result<Timers, ValueError> {
                Ok(Timers {
                    $($field: convert::span(concat!("timers.", stringify!($key)), self.$key)?,)*
                    hedge_max: convert::small("timers.hedge_max", self.hedge_max, "1 to 5")?,
                })
            }

            /// Keys and their documentation, for the template.
            const DOCS: &'static [(&'static str, &'static str)] = &[
                $((concat!("timers.", stringify!($key)), concat!($($doc),*)),)*
                ("timers.hedge_max", "Most parallel requests, 1 to 5; not a time."),
            ];
        }
    };
}

timer_settings! {
    /// How long a rider waits for the first answer of a node with auto-accept, 1,000 to 30,000.
    ask_auto_ms: ask_auto,
    /// How long a rider waits in a car's queue and for a driver who decides, 1,000 to 30,000.
    ask_human_ms: ask_human,
    /// Time between two parallel requests.
    hedge_step_ms: hedge_step,
    /// How long a driver is bound to a rider who does not answer, 2,000 to 20,000.
    hold_ms: hold,
    /// How long a driver holds for an uncredentialed rider where issuers are configured.
    hold_uncredentialed_ms: hold_uncredentialed,
    /// First pause before a CONFIRM is sent again.
    confirm_retry_ms: confirm_retry,
    /// Longest pause before a CONFIRM is sent again.
    confirm_retry_max_ms: confirm_retry_max,
    /// How long a rider stays committed without an ACK, 2,000 to 30,000.
    doubt_ms: doubt,
    /// STATUS period while confirmed.
    status_ms: status,
    /// Silence after which either side may end the ride without blame, at least 3 STATUS
    /// periods.
    unreach_ms: unreach,
    /// When a rider without an agreement publishes an offer, 0 to 60,000.
    open_after_ms: open_after,
    /// How long a driver waits for the rider's signature at the end.
    cosign_ms: cosign,
    /// First pause before the outbox sends again.
    outbox_ms: outbox,
    /// Longest pause before the outbox sends again.
    outbox_max_ms: outbox_max,
    /// Life of an offer, 10,000 to 120,000.
    offer_ttl_ms: offer_ttl,
    /// Mean time between refreshes of an offer.
    offer_refresh_ms: offer_refresh,
    /// Greatest random delay before a changed offer is published.
    offer_change_ms: offer_change,
    /// Greatest random delay before an offer is withdrawn when a ride is confirmed.
    withdraw_ms: withdraw,
    /// 0: no node waits for a better match. With any other value up to 600,000, nodes wait for their turns.
    turnover_ms: turnover,
    /// Greatest random delay before a driver offers again after a ride, 0 to 3,000.
    offer_freed_ms: offer_freed,
    /// How long before the end of its ride a busy driver listens to offers again, 0 to 3,600,000; 0: it never stops.
    listen_ahead_ms: listen_ahead,
    /// Greatest random delay before evidence is gossiped.
    evidence_ms: evidence,
    /// Time after the latest pickup at which a rider may claim a no-show.
    no_show_late_ms: no_show_late,
}
