//! Whether riders take a driver, by its credential and its prices (P27.2).

use hailmesh_types::{Class, Tariff, Timestamp};
use hailmesh_wire::Credential;

use super::Ineligibility;
use super::credential::credential_of;
use super::vehicle::MISSTATED_BAN_TIME;
use crate::book::BookedDriver;
use crate::marketplace::{Marketplace, Side};
use crate::shared::Shared;

impl Shared {
    /// What is wrong with the offer of a driver, as far as this node can tell before it asks.
    pub(crate) fn flaw_of(&self, booked: &BookedDriver, now: Timestamp) -> Option<Ineligibility> {
        if self.config.issuers.is_empty() {
            return None;
        }
        if !booked.level.is_credentialed() {
            return (booked.level < self.config.driver_level).then_some(Ineligibility::NoCredential);
        }
        // An offer without its credential would leave the vehicle unchecked and the receipt without an identity.
        let Some(credential) = credential_of(&booked.offer) else { return Some(Ineligibility::NoCredential) };
        let (credential, terms) = (credential.body(), booked.offer.body().live.as_ref()?);
        let is_banned =
            |(key, at): &(_, Timestamp)| *key == credential.subject && now < *at + MISSTATED_BAN_TIME;
        if self.coop.misstated.iter().any(is_banned) {
            return Some(Ineligibility::OtherVehicle);
        }
        self.flaw_of_terms(credential, terms.class, &terms.tariff, now)
    }

    fn flaw_of_terms(
        &self,
        credential: &Credential,
        class: Class,
        tariff: &Tariff,
        now: Timestamp,
    ) -> Option<Ineligibility> {
        if now > credential.until {
            Some(Ineligibility::Ended)
        } else if !credential.classes.is_empty() && !credential.classes.contains(&class) {
            Some(Ineligibility::OtherClass)
        } else {
            self.coop
                .band(class, now, None)
                .filter(|band| !band.allows(tariff))
                .map(|_| Ineligibility::OutsideBand)
        }
    }
}

impl Marketplace {
    /// Why riders do not take this driver; none for other nodes, and where no issuer is configured.
    #[must_use]
    pub fn own_flaw(&self, now: Timestamp) -> Option<Ineligibility> {
        let shared = &self.shared;
        let (Side::Driver(driver), false) = (&self.side, shared.config.issuers.is_empty()) else {
            return None;
        };
        let member = shared.coop.member.as_ref();
        let Some(member) = member.filter(|it| shared.config.issuers.contains(it.credential.signer())) else {
            return shared.config.driver_level.is_credentialed().then_some(Ineligibility::NoCredential);
        };
        let credential = member.credential.body();
        if shared.admission.certificates().is_revoked(member.credential.signer(), credential.serial) {
            return Some(Ineligibility::Revoked);
        }
        // An offline driver may have changed its offer since.
        let Some(profile) = driver.profile().filter(|_| driver.online) else {
            return (now > credential.until).then_some(Ineligibility::Ended);
        };
        let shown = shared.vehicle_to_show(&profile.vehicle).credential_commit();
        let is_other = credential.vehicle_commit.is_some_and(|promised| shown != Some(promised));
        let tariff = shared.periods_of(profile.class, &profile.tariff).tariff_at(&profile.tariff, now);
        shared
            .flaw_of_terms(credential, profile.class, &tariff, now)
            .or(is_other.then_some(Ineligibility::OtherVehicle))
    }
}
