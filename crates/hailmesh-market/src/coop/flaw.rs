//! Why riders do not take a driver where issuers vouch for drivers (P27.2).

use std::fmt;

use hailmesh_types::{Class, Tariff, Timestamp};
use hailmesh_wire::Credential;

use super::credential_of;
use super::vehicle::SHUNNED_FOR;
use crate::book::BookedDriver;
use crate::marketplace::{Marketplace, Side};
use crate::shared::Shared;

/// What is wrong with a driver. `Display` is a sentence for that driver.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum Flaw {
    /// It shows no credential of an issuer that counts here.
    NoCredential,
    /// Its credential has ended.
    Ended,
    /// Its issuer has revoked it.
    Revoked,
    /// It offers a class that its credential does not name.
    OtherClass,
    /// Its vehicle is not that of its credential.
    OtherVehicle,
    /// Its prices are outside the fare band.
    OutsideBand,
}

impl Flaw {
    /// A stable name in snake case.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::NoCredential => "no_credential",
            Self::Ended => "ended",
            Self::Revoked => "revoked",
            Self::OtherClass => "other_class",
            Self::OtherVehicle => "other_vehicle",
            Self::OutsideBand => "outside_band",
        }
    }
}

impl fmt::Display for Flaw {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::NoCredential => "riders here take only drivers with a credential, and you have none",
            Self::Ended => "your credential has ended",
            Self::Revoked => "your credential is revoked",
            Self::OtherClass => "your credential is for another class of vehicle",
            Self::OtherVehicle => "your credential is for another vehicle",
            Self::OutsideBand => "your prices are outside the co-op's fare band",
        })
    }
}

impl Shared {
    /// What is wrong with the offer of a driver, as far as this node can tell before it asks.
    pub(crate) fn flaw_of(&self, booked: &BookedDriver, now: Timestamp) -> Option<Flaw> {
        if self.config.issuers.is_empty() {
            return None;
        }
        if !booked.level.is_credentialed() {
            return (booked.level < self.config.driver_level).then_some(Flaw::NoCredential);
        }
        // An offer without its credential would leave the vehicle unchecked and the receipt without an identity.
        let Some(credential) = credential_of(&booked.offer) else { return Some(Flaw::NoCredential) };
        let (credential, terms) = (credential.body(), booked.offer.body().live.as_ref()?);
        let is_shunned = |(key, at): &(_, Timestamp)| *key == credential.subject && now < *at + SHUNNED_FOR;
        if self.coop.misstated.iter().any(is_shunned) {
            return Some(Flaw::OtherVehicle);
        }
        self.flaw_of_terms(credential, terms.class, &terms.tariff, now)
    }

    fn flaw_of_terms(
        &self,
        credential: &Credential,
        class: Class,
        tariff: &Tariff,
        now: Timestamp,
    ) -> Option<Flaw> {
        if now > credential.until {
            Some(Flaw::Ended)
        } else if !credential.classes.is_empty() && !credential.classes.contains(&class) {
            Some(Flaw::OtherClass)
        } else {
            self.coop.band(class).filter(|band| !band.allows(tariff)).map(|_| Flaw::OutsideBand)
        }
    }
}

impl Marketplace {
    /// Why riders do not take this driver; none for other nodes, and where no issuer is configured.
    #[must_use]
    pub fn own_flaw(&self, now: Timestamp) -> Option<Flaw> {
        let shared = &self.shared;
        let (Side::Driver(driver), false) = (&self.side, shared.config.issuers.is_empty()) else {
            return None;
        };
        let member = shared.coop.member.as_ref();
        let Some(member) = member.filter(|it| shared.config.issuers.contains(it.credential.signer())) else {
            return shared.config.driver_level.is_credentialed().then_some(Flaw::NoCredential);
        };
        let credential = member.credential.body();
        if shared.admission.certificates().is_revoked(member.credential.signer(), credential.serial) {
            return Some(Flaw::Revoked);
        }
        // An offline driver may have changed its offer since.
        let Some(profile) = driver.profile().filter(|_| driver.online) else {
            return (now > credential.until).then_some(Flaw::Ended);
        };
        let shown = shared.vehicle_to_show(&profile.vehicle).credential_commit();
        let is_other = credential.vehicle_commit.is_some_and(|promised| shown != Some(promised));
        shared
            .flaw_of_terms(credential, profile.class, &profile.tariff, now)
            .or(is_other.then_some(Flaw::OtherVehicle))
    }
}
