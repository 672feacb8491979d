//! The profile: all that the nodes of a co-op have in common (P28.3).

use hailmesh_market::coop::{FareBand, Rules};
use hailmesh_types::{Class, Currency, Hash, Message, NetworkName, PublicKey, Tariff};
use serde::{Deserialize, Serialize};

use crate::OfficeRefusal;
use crate::link::is_origin;
use crate::text::{self, FieldError, required};
use crate::{Link, Sealable, Sealed};

const RELAYS_MAX: usize = 16;
const ISSUERS_MAX: usize = 4;
const CLASSES_MAX: usize = 8;

/// The profile of a co-op.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Profile {
    /// Rises with every change.
    pub number: u64,
    /// What riders read after "Member of", at most 64 characters.
    pub name: String,
    /// The origin of its site, `https://HOST[:PORT]`.
    pub url: String,
    /// Its network.
    #[serde(with = "text")]
    pub network: NetworkName,
    /// Multiaddresses of its relays, at most 16. Browsers dial those that end in `/ws`, native nodes the others.
    pub relays: Vec<String>,
    /// The keys that sign credentials, 1 to 4.
    #[serde(with = "text::list")]
    pub issuers: Vec<PublicKey>,
    /// The currency of every fare.
    #[serde(with = "text")]
    pub currency: Currency,
    /// The smallest sum that is paid in cash, minor units; none: that of the currency.
    pub cash_step: Option<u32>,
    /// The classes that members drive, 1 to 8. The first is the usual one.
    pub fares: Vec<Fares>,
    /// The map of its town.
    pub map: Option<MapHashes>,
    /// What the emergency screen dials; none: the number of the country.
    pub emergency_number: Option<String>,
    /// Where riders call to complain.
    pub complaint_number: Option<String>,
    /// Whether a rider may hail one car by its sticker.
    pub street_hails: bool,
}

/// The default prices of a class in minor units, and how far a member may leave each.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fares {
    /// The class.
    #[serde(with = "text")]
    pub class: Class,
    /// The flat charge.
    pub base: u32,
    /// The price of a kilometre.
    pub per_km: u32,
    /// The price of a minute under way.
    pub per_min: u32,
    /// The least fare.
    pub minimum: u32,
    /// The lowest price in the band, percent of the default, 0 to 100.
    pub low_percent: u16,
    /// The highest one, 100 to 500.
    pub high_percent: u16,
}

/// The SHA-256 of the two forms of a map.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct MapHashes {
    /// Of `town.map`, which native nodes download.
    #[serde(with = "text")]
    pub file: Hash,
    /// Of its pack, which browsers download.
    #[serde(with = "text")]
    pub pack: Hash,
}

/// Why a node refuses a profile.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ProfileError {
    /// Another key than that of the link has signed it.
    #[error("the profile is signed by another key than that of the link")]
    OtherKey,
    /// The signature does not fit.
    #[error("the profile was altered after it was signed")]
    Altered,
    /// The node has a later one, or another one of that number.
    #[error("profile {offered} is not newer than profile {known}, which this node has")]
    Older {
        /// Its number.
        offered: u64,
        /// That of the known one.
        known: u64,
    },
    /// It is signed, but cannot be used.
    #[error("the profile cannot be used: {0}")]
    Invalid(String),
}

impl From<ProfileError> for Message {
    fn from(error: ProfileError) -> Self {
        OfficeRefusal::ProfileUnusable.message().with_text(error)
    }
}

impl Sealable for Profile {
    const PREFIX: &'static str = "hailmesh-profile-v1";
}

impl Sealed<Profile> {
    /// The profile, if `root` has signed it and it is `known` or a later one.
    ///
    /// # Errors
    /// Why it is refused.
    pub fn accept(&self, root: &PublicKey, known: Option<&Profile>) -> Result<Profile, ProfileError> {
        if self.signer != *root {
            return Err(ProfileError::OtherKey);
        }
        let read = self.open().ok_or(ProfileError::Altered)?;
        let profile = read.map_err(|error| ProfileError::Invalid(error.to_string()))?;
        profile.check().map_err(|error| ProfileError::Invalid(error.to_string()))?;
        match known.filter(|known| profile.number <= known.number && profile != **known) {
            Some(known) => Err(ProfileError::Older { offered: profile.number, known: known.number }),
            None => Ok(profile),
        }
    }
}

impl Profile {
    /// Checks every bound.
    ///
    /// # Errors
    /// The first field that breaks one.
    pub fn check(&self) -> Result<(), FieldError> {
        let holds = |it: bool, field, why: &str| if it { Ok(()) } else { Err(FieldError::plain(field, why)) };
        holds(required::<64>("name", &self.name)?.as_str() == self.name, "name", "has hidden characters")?;
        holds(is_origin(&self.url), "url", "expected https://HOST or https://HOST:PORT")?;
        holds(self.relays.len() <= RELAYS_MAX, "relays", "expected at most 16")?;
        holds((1..=ISSUERS_MAX).contains(&self.issuers.len()), "issuers", "expected 1 to 4")?;
        holds(self.cash_step != Some(0), "cash_step", "expected more than 0")?;
        holds((1..=CLASSES_MAX).contains(&self.fares.len()), "fares", "expected 1 to 8 classes")?;
        for fares in &self.fares {
            holds(self.fares_of(fares.class) == Some(fares), "fares", "a class is there twice")?;
            holds(fares.low_percent <= 100, "low_percent", "expected 0 to 100")?;
            holds((100..=500).contains(&fares.high_percent), "high_percent", "expected 100 to 500")?;
            fares.tariff(self.currency).check().map_err(|error| FieldError::plain("fares", error))?;
        }
        check_number("emergency_number", self.emergency_number.as_deref())?;
        check_number("complaint_number", self.complaint_number.as_deref())
    }

    /// The prices of a class; none if members do not drive it.
    #[must_use]
    pub fn fares_of(&self, class: Class) -> Option<&Fares> {
        self.fares.iter().find(|fares| fares.class == class)
    }

    /// The relays that a browser can dial, or those that a native node can.
    pub fn relays_for(&self, is_browser: bool) -> impl Iterator<Item = &String> {
        self.relays
            .iter()
            .filter(move |relay| relay.split('/').any(|part| part == "ws" || part == "wss") == is_browser)
    }

    /// What the market makes of it.
    #[must_use]
    pub fn rules(&self) -> Rules {
        let bands = self.fares.iter().map(|fares| fares.band(self.currency)).collect();
        Rules { issuers: self.issuers.clone(), bands }
    }

    /// Its link, given the key that has signed it.
    #[must_use]
    pub fn link(&self, root: PublicKey) -> Link {
        Link { url: self.url.clone(), root, hail: None }
    }
}

pub(crate) fn check_number(field: &'static str, number: Option<&str>) -> Result<(), FieldError> {
    if number.is_none_or(is_dialable) {
        Ok(())
    } else {
        Err(FieldError::plain(field, "expected 2 to 15 digits, perhaps after a +"))
    }
}

fn is_dialable(number: &str) -> bool {
    let digits = number.strip_prefix('+').unwrap_or(number);
    (2..=15).contains(&digits.len()) && digits.bytes().all(|byte| byte.is_ascii_digit())
}

impl Fares {
    /// The default tariff, with the usual fees.
    #[must_use]
    pub fn tariff(&self, currency: Currency) -> Tariff {
        let Self { base, per_km, per_min, minimum, .. } = *self;
        Tariff { currency, base, per_km, per_min, minimum, ..Tariff::usual_fees(base, per_min, minimum) }
    }

    /// The band.
    #[must_use]
    pub fn band(&self, currency: Currency) -> FareBand {
        FareBand::around(self.class, &self.tariff(currency), [self.low_percent, self.high_percent])
    }
}
