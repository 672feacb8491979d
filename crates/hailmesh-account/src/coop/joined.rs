//! The profile that a node has accepted, kept in `coop.json`, and the settings that follow from it.

use std::sync::Arc;

use hailmesh_coop::{PriceList, Profile, Sealed};
use hailmesh_node::config::Settings;
use hailmesh_types::{Amount, Class, Message, Money, PublicKey};

use crate::storage::{Document, Storage};

/// The co-op that a device has joined.
#[derive(Debug, Clone)]
pub struct Joined {
    document: Document,
    sealed: Sealed<Profile>,
    profile: Profile,
}

impl Joined {
    /// The name of the document.
    pub const FILE: &str = "coop.json";

    /// The co-op in a storage, if there is one.
    ///
    /// # Errors
    /// When the document is damaged: the node must not fall back to a network without rules.
    pub fn read(storage: Arc<dyn Storage>) -> Result<Option<Self>, String> {
        Self::of(Document::new(Some(storage), Self::FILE))
    }

    fn of(document: Document) -> Result<Option<Self>, String> {
        let Some(sealed) = document.read_whole::<Sealed<Profile>>()? else { return Ok(None) };
        let profile = sealed.accept(&sealed.signer, None).map_err(|error| document.explain(error))?;
        Ok(Some(Self { document, sealed, profile }))
    }

    /// Joins the co-op of a root key with the profile that its site offers, in place of any other.
    ///
    /// # Errors
    /// Why the profile is refused or not stored; the storage is as before then.
    pub fn join(
        storage: Arc<dyn Storage>,
        root: &PublicKey,
        offered: Sealed<Profile>,
    ) -> Result<Self, String> {
        Self::store(Document::new(Some(storage), Self::FILE), root, offered)
    }

    fn store(document: Document, root: &PublicKey, offered: Sealed<Profile>) -> Result<Self, String> {
        // Other nodes of this device share the document.
        let known = Self::of(document.clone()).ok().flatten().filter(|known| known.sealed.signer == *root);
        let profile =
            offered.accept(root, known.as_ref().map(Self::profile)).map_err(|error| error.to_string())?;
        if known.is_none_or(|known| known.sealed != offered) {
            document.write(&offered)?;
        }
        Ok(Self { document, sealed: offered, profile })
    }

    /// Takes a later profile of the same co-op. Returns whether it is one.
    pub(super) fn update(&mut self, offered: Sealed<Profile>) -> Result<bool, Message> {
        let root = self.sealed.signer;
        let profile = offered.accept(&root, Some(&self.profile))?;
        if profile == self.profile {
            return Ok(false);
        }
        // The user may have left this co-op, or joined another, while the node runs.
        let stored = Self::of(self.document.clone()).map_err(Message::plain)?;
        if stored.is_some_and(|stored| stored.sealed.signer == root) {
            Self::store(self.document.clone(), &root, offered.clone()).map_err(Message::plain)?;
        }
        (self.sealed, self.profile) = (offered, profile);
        Ok(true)
    }

    /// Its profile.
    #[must_use]
    pub const fn profile(&self) -> &Profile {
        &self.profile
    }

    /// The prices of its profile.
    #[must_use]
    pub fn price_list(&self) -> PriceList {
        self.sealed.price_list(&self.profile)
    }

    /// The co-op's profile as it was signed; the signer is the root key.
    #[must_use]
    pub const fn sealed(&self) -> &Sealed<Profile> {
        &self.sealed
    }
}

/// Sets network and issuers by a profile, and what `is_set` does not name of a driver's class and prices.
pub fn apply_profile(profile: &Profile, settings: &mut Settings, is_set: impl Fn(&str) -> bool) {
    settings.network.name = profile.network.to_string();
    settings.network.issuers = profile.issuers.iter().map(ToString::to_string).collect();
    // Every node of a network must ask for the same work.
    settings.network.pow_bits = None;
    let driver = &mut settings.driver;
    let chosen = driver.class.parse().ok().filter(|_| is_set("driver.class"));
    let Some(fares) = chosen.and_then(|class| profile.fares_of(class)).or(profile.fares.first()) else {
        return;
    };
    if fares.class == Class::TWO_WHEELER && !is_set("driver.seats") {
        driver.seats = 1;
    }
    let currency = profile.currency;
    let price = |minor: u32| {
        Money { amount: Amount::from_minor(minor.into()).unwrap_or(Amount::MAX), currency }.number()
    };
    for (key, value, usual) in [
        ("driver.class", &mut driver.class, fares.class.to_string()),
        ("driver.tariff.currency", &mut driver.tariff.currency, currency.to_string()),
        ("driver.tariff.base", &mut driver.tariff.base, price(fares.base)),
        ("driver.tariff.per_km", &mut driver.tariff.per_km, price(fares.per_km)),
        ("driver.tariff.per_min", &mut driver.tariff.per_min, price(fares.per_min)),
        ("driver.tariff.minimum", &mut driver.tariff.minimum, price(fares.minimum)),
    ] {
        if !is_set(key) {
            *value = usual;
        }
    }
}

/// Completes [`apply_profile`] by the co-op's price for waiting, which a [`Profile`] does not hold.
pub fn apply_waiting_price(prices: &PriceList, settings: &mut Settings, is_set: impl Fn(&str) -> bool) {
    let of_class = settings.driver.class.parse().ok().and_then(|class| prices.of(class));
    let stated = of_class.and_then(|prices| Amount::from_minor(prices.stated_waiting()?.into()).ok());
    if let Some(amount) = stated.filter(|_| !is_set("driver.tariff.wait_per_min")) {
        settings.driver.tariff.wait_per_min = Some(Money { amount, currency: prices.currency }.number());
    }
}
