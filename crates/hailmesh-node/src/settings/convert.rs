//! Converts settings to domain types and checks their bounds.

use std::fmt::Display;
use std::net::SocketAddr;
use std::path::Path;

use hailmesh_market::trust::certificates::Level;
use hailmesh_market::{Config as MarketConfig, ConfigError as MarketConfigError, DriverProfile};
use hailmesh_net::Multiaddr;
use hailmesh_store::{Options, StoreUrl};
use hailmesh_types::{
    Amount, Cell, Duration, Features, GeoError, GeoPoint, Money, NetworkName, PublicKey, Resolution, Seats,
    Text, TextError, visible,
};
use hailmesh_wire::{AcceptMode, VehicleCard};

use super::{DriverSettings, NetworkSettings, RiderSettings, Settings, StoreSettings};
use super::{KEYS, clipped};
use crate::contacts::Retention;

/// Proof of work on the live network (P2.12).
const POW_BITS_MAIN: u8 = 20;
/// The prefix of a line of `hailmesh invite`.
pub(crate) const INVITE_PREFIX: &str = "hailmesh:";

/// A value that is not allowed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{key} = {value}: expected {allowed}")]
pub struct ValueError {
    /// The configuration key whose value is refused.
    pub key: String,
    /// The refused value.
    pub value: String,
    /// A description of the allowed values.
    pub allowed: String,
}

impl ValueError {
    pub(super) fn new(key: impl Into<String>, value: impl Display, allowed: impl Display) -> Self {
        Self { key: key.into(), value: clipped(value), allowed: allowed.to_string() }
    }
}

/// A number as a narrower one.
pub(super) fn small<T: TryFrom<u64>>(key: &str, value: u64, allowed: &str) -> Result<T, ValueError> {
    T::try_from(value).map_err(|_| ValueError::new(key, value, allowed))
}

/// A number of milliseconds.
pub(super) fn span(key: &str, ms: u64) -> Result<Duration, ValueError> {
    small(key, ms, "0 to 4294967295 ms").map(Duration::from_millis)
}

const LEVELS: [(&str, Level); 4] =
    [("l0", Level::L0), ("l1", Level::L1), ("l2", Level::L2), ("l3", Level::L3)];

pub(super) fn level_name(level: Level) -> &'static str {
    LEVELS.iter().find(|(_, known)| *known == level).map_or("l0", |(name, _)| name)
}

fn level(key: &str, text: &str) -> Result<Level, ValueError> {
    let lower = text.to_ascii_lowercase();
    let found = LEVELS.iter().find(|(name, _)| *name == lower);
    found.map(|(_, level)| *level).ok_or_else(|| ValueError::new(key, text, "l0, l1, l2 or l3"))
}

fn text<const N: usize>(key: &str, value: &str) -> Result<Text<N>, ValueError> {
    within(key, value, Text::typed(value))
}

fn within<const N: usize>(
    key: &str,
    value: &str,
    read: Result<Text<N>, TextError>,
) -> Result<Text<N>, ValueError> {
    read.map_err(|_| {
        ValueError::new(key, format!("\"{}\"", visible(value)), format!("at most {N} characters"))
    })
}

fn point(key: &str, text: Option<&String>) -> Result<Option<GeoPoint>, ValueError> {
    let parse = |text: &String| {
        let allowed = "LAT,LON in degrees, -90 to 90 and -180 to 180, for example 40.7580,-73.9855";
        text.parse().map_err(|error| match error {
            GeoError::LatitudeSwapped { .. } | GeoError::Swapped { .. } => {
                ValueError::new(key, text, format!("LAT,LON in degrees; {error}"))
            }
            _ => ValueError::new(key, text, allowed),
        })
    };
    text.map(parse).transpose()
}

impl Settings {
    /// Checks everything that does not depend on the machine.
    ///
    /// # Errors
    /// The first value that is not allowed.
    pub fn check(&self) -> Result<(), ValueError> {
        self.market_config()?;
        self.network.listen_addrs()?;
        self.network.external_addrs()?;
        self.network.bootstrap_addrs()?;
        self.api_addr()?;
        self.driver.profile()?;
        self.driver.position()?;
        self.rider.position()?;
        within::<24>("rider.phone", &self.rider.phone, Text::phone(&self.rider.phone))?;
        self.store.retention()?;
        if !["pretty", "json"].contains(&self.log.format.as_str()) {
            return Err(ValueError::new("log.format", &self.log.format, "pretty or json"));
        }
        if let Some(url) = &self.store.url {
            let known = ["sqlite:", "postgres://", "postgresql://"];
            // Unlike the setting, the store's error holds no password.
            if !known.iter().any(|scheme| url.starts_with(scheme))
                && let Err(hailmesh_store::Error::BadUrl { value, .. }) = url.parse::<StoreUrl>()
            {
                return Err(ValueError::new("store.url", value, "sqlite:PATH, postgres://… or memory"));
            }
        }
        Ok(())
    }

    /// The URL of the journal: as set, else `hailmesh.db` in the home, else memory.
    #[must_use]
    pub fn store_url(&self, home: Option<&Path>) -> String {
        match (&self.store.url, home) {
            (Some(url), _) => url.clone(),
            (None, Some(home)) => format!("sqlite:{}", home.join(crate::home_types::STORE_FILE).display()),
            (None, None) => "memory".to_owned(),
        }
    }

    /// Where the API listens.
    ///
    /// # Errors
    /// When it is not `IP:PORT`.
    pub fn api_addr(&self) -> Result<SocketAddr, ValueError> {
        let addr = &self.api.addr;
        addr.parse().map_err(|_| ValueError::new("api.addr", addr, "IP:PORT, for example 127.0.0.1:0"))
    }

    /// Network, policy and timers of the marketplace.
    ///
    /// # Errors
    /// The first value outside its bounds.
    pub fn market_config(&self) -> Result<MarketConfig, ValueError> {
        let network = self.network.network_name()?;
        let by_name = if network == NetworkName::default() { POW_BITS_MAIN } else { 0 };
        let pow_bits = self.network.pow_bits.map(|bits| small("network.pow_bits", bits, "0 to 32"));
        let config = MarketConfig {
            pow_bits: pow_bits.transpose()?.unwrap_or(by_name),
            issuers: self.network.issuer_keys()?,
            driver_level: level("policy.driver_level", &self.policy.driver_level)?,
            rider_level: level("policy.rider_level", &self.policy.rider_level)?,
            rider_name: text("rider.name", &self.rider.name)?,
            share_position: self.rider.share_position,
            timers: self.timers.to_timers()?,
            speed_kmh: small("policy.speed_kmh", self.policy.speed_kmh, "1 to 200")?,
            pickup_max: span("policy.pickup_max_ms", self.policy.pickup_max_ms)?,
            home: point("driver.home", self.driver.home.as_ref())?.map(|at| Cell::at(at, Resolution::TOPIC)),
            hide_start: true,
            hour_value: self.rider.hour_value()?,
            idle_crowd: small::<u32>("policy.idle_crowd", self.policy.idle_crowd, "0 to 4294967295")?
                as usize,
            listen_crowd: small::<u32>("policy.listen_crowd", self.policy.listen_crowd, "0 to 4294967295")?
                as usize,
            network,
            ..MarketConfig::default()
        };
        config.check().map_err(from_market)?;
        Ok(config)
    }
}

/// Translates an error of the marketplace to the key of the configuration.
fn from_market(error: MarketConfigError) -> ValueError {
    let suffix = format!(".{}", error.key);
    let key = KEYS.iter().find(|known| known.path.ends_with(&suffix)).map_or(error.key, |known| known.path);
    ValueError::new(key, error.value, format!("{} to {}", error.min, error.max))
}

impl RiderSettings {
    /// The value of an hour to the rider, if it is set.
    ///
    /// # Errors
    /// When it is not a positive amount of money with a currency.
    pub fn hour_value(&self) -> Result<Option<Money>, ValueError> {
        let Some(text) = &self.hour_value else { return Ok(None) };
        let value = Money::read(text, None).ok().filter(|value| value.amount > Amount::ZERO);
        value.map(Some).ok_or_else(|| ValueError::new("rider.hour_value", text, "money such as 20 USD"))
    }
}

impl StoreSettings {
    /// How the journal is opened.
    #[must_use]
    pub fn options(&self) -> Options {
        Options { max_bytes: self.max_bytes, ..Options::default() }
    }

    /// How long other people's contact details are kept, if the user has said so.
    ///
    /// # Errors
    /// When it is neither a period nor `never`.
    pub fn retention(&self) -> Result<Option<Retention>, ValueError> {
        let allowed = "a period such as 30d or 12h, or never";
        let read = |text: &String| {
            text.parse()
                .map_err(|_| ValueError::new("store.forget_contacts_after", format!("{text:?}"), allowed))
        };
        self.forget_contacts_after.as_ref().map(read).transpose()
    }
}

impl NetworkSettings {
    /// The name of the network.
    ///
    /// # Errors
    /// When it is not 1 to 16 of a-z, 0-9 and '-'.
    pub fn network_name(&self) -> Result<NetworkName, ValueError> {
        let allowed = "1 to 16 of a-z, 0-9 and '-'";
        self.name.parse().map_err(|_| ValueError::new("network.name", format!("{:?}", self.name), allowed))
    }

    fn issuer_keys(&self) -> Result<Vec<PublicKey>, ValueError> {
        let parse = |text: &String| {
            text.parse()
                .map_err(|_| ValueError::new("network.issuers", text, "a key of 64 hexadecimal digits"))
        };
        self.issuers.iter().map(parse).collect()
    }

    /// The addresses to listen on.
    ///
    /// # Errors
    /// The first that is not a multiaddress.
    pub fn listen_addrs(&self) -> Result<Vec<Multiaddr>, ValueError> {
        let allowed = "a multiaddress, for example /ip4/0.0.0.0/tcp/4001 or /ip4/0.0.0.0/udp/4001/quic-v1";
        let parse =
            |text: &String| text.parse().map_err(|_| ValueError::new("network.listen", text, allowed));
        self.listen.iter().map(parse).collect()
    }

    /// The addresses at which others reach this node.
    ///
    /// # Errors
    /// The first that is not a multiaddress.
    pub fn external_addrs(&self) -> Result<Vec<Multiaddr>, ValueError> {
        self.external.iter().map(|item| dialable("network.external", item)).collect()
    }

    /// The addresses to dial first.
    ///
    /// # Errors
    /// The first that is neither a multiaddress nor an invite line.
    pub fn bootstrap_addrs(&self) -> Result<Vec<Multiaddr>, ValueError> {
        let items = self.bootstrap.iter().flat_map(|line| line.split(','));
        items.map(|item| dialable("network.bootstrap", item)).collect()
    }
}

/// Reads a multiaddress or a piece of an invite line.
pub(crate) fn dialable(key: &str, text: &str) -> Result<Multiaddr, ValueError> {
    let bare = text.trim();
    let bare = bare.strip_prefix(INVITE_PREFIX).unwrap_or(bare);
    let allowed = "a multiaddress, for example /ip4/192.0.2.7/tcp/4001, or a line of `hailmesh invite`";
    // The multiaddr library accepts an empty text.
    let parsed = bare.parse().ok().filter(|_| !bare.is_empty());
    parsed.ok_or_else(|| ValueError::new(key, format!("{text:?}"), allowed))
}

impl RiderSettings {
    /// Where the rider is at the start.
    ///
    /// # Errors
    /// When it is not a position.
    pub fn position(&self) -> Result<Option<GeoPoint>, ValueError> {
        point("rider.at", self.at.as_ref())
    }
}

impl DriverSettings {
    /// Where the driver is at the start.
    ///
    /// # Errors
    /// When it is not a position.
    pub fn position(&self) -> Result<Option<GeoPoint>, ValueError> {
        point("driver.at", self.at.as_ref())
    }

    /// What the driver offers.
    ///
    /// # Errors
    /// The first value outside its bounds.
    pub fn profile(&self) -> Result<DriverProfile, ValueError> {
        let class = self.class.parse().map_err(|_| {
            let allowed = "standard, large, premium, two-wheeler, three-wheeler, wheelchair or a number";
            ValueError::new("driver.class", &self.class, allowed)
        })?;
        let seats: u8 = small("driver.seats", self.seats, "1 to 16")?;
        let precision: u8 = small("driver.precision", self.precision, "7 to 10")?;
        let resolution = Resolution::new(precision).ok().filter(|_| (7..=10).contains(&precision));
        Ok(DriverProfile {
            class,
            seats: Seats::new(seats).map_err(|_| ValueError::new("driver.seats", seats, "1 to 16"))?,
            features: features("driver.features", &self.features)?,
            tariff: self.tariff.tariff()?,
            accept_mode: match self.accept.as_str() {
                "auto" => AcceptMode::Auto,
                "ask" => AcceptMode::Ask,
                other => return Err(ValueError::new("driver.accept", other, "auto or ask")),
            },
            precision: resolution.ok_or_else(|| ValueError::new("driver.precision", precision, "7 to 10"))?,
            discount: small("driver.discount", self.discount, "0 to 1000").and_then(|discount: u16| {
                let fits = (discount <= 1_000).then_some(discount);
                fits.ok_or_else(|| ValueError::new("driver.discount", discount, "0 to 1000"))
            })?,
            vehicle: VehicleCard {
                plate: text("driver.vehicle.plate", &self.vehicle.plate)?,
                model: text("driver.vehicle.model", &self.vehicle.model)?,
                colour: text("driver.vehicle.colour", &self.vehicle.colour)?,
                photo: None,
                credential_salt: None,
            },
        })
    }
}

const FEATURES: [(&str, Features); 6] = [
    ("ramp", Features::RAMP),
    ("child-seat", Features::CHILD_SEAT),
    ("pets", Features::PETS),
    ("luggage", Features::LUGGAGE),
    ("quiet", Features::QUIET),
    ("transfers", Features::TRANSFERS),
];

fn features(key: &str, names: &[String]) -> Result<Features, ValueError> {
    names.iter().try_fold(Features::NONE, |all, name| {
        let known = FEATURES.iter().find(|(known, _)| known == name);
        let allowed = "ramp, child-seat, pets, luggage, quiet or transfers";
        known.map(|(_, bit)| all.union(*bit)).ok_or_else(|| ValueError::new(key, name, allowed))
    })
}
