//! Whether riders take a driver, by its credential and its prices (P27.2).

use hailmesh_types::{Class, Duration, PublicKey, Tariff, Timestamp};
use hailmesh_wire::Credential;

use super::credential::credential_of;
use super::{Coop, Ineligibility};
use crate::book::BookedDriver;
use crate::context::Context;

/// How long the rider does not ask a driver that has shown another vehicle, and how many such drivers it remembers.
const MISSTATED_BAN_TIME: Duration = Duration::from_hours(1);
const MISSTATED_MAX: usize = 256;

impl Coop {
    /// A driver has shown this rider another vehicle than that of its credential.
    pub(crate) fn note_misstated(&mut self, identity: PublicKey, context: &Context) {
        if self.misstated.len() >= MISSTATED_MAX {
            self.misstated.pop_front();
        }
        self.misstated.push_back((identity, context.now()));
    }

    /// What is wrong with the offer of a driver, as far as this node can tell before it asks.
    pub(crate) fn flaw_of(
        &self,
        booked: &BookedDriver,
        now: Timestamp,
        context: &Context,
    ) -> Option<Ineligibility> {
        if context.config().issuers.is_empty() {
            return None;
        }
        if !booked.level.is_credentialed() {
            return (booked.level < context.config().driver_level).then_some(Ineligibility::NoCredential);
        }
        // An offer without its credential would leave the vehicle unchecked and the receipt without an identity.
        let Some(credential) = credential_of(&booked.offer) else { return Some(Ineligibility::NoCredential) };
        let (credential, terms) = (credential.body(), booked.offer.body().live.as_ref()?);
        let is_banned =
            |(key, at): &(_, Timestamp)| *key == credential.subject && now < *at + MISSTATED_BAN_TIME;
        if self.misstated.iter().any(is_banned) {
            return Some(Ineligibility::OtherVehicle);
        }
        self.flaw_of_terms(credential, terms.class, &terms.tariff, now)
    }

    pub(crate) fn flaw_of_terms(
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
            self.band(class, now, None)
                .filter(|band| !band.allows(tariff))
                .map(|_| Ineligibility::OutsideBand)
        }
    }
}
