//! A driver's application and pass, kept in `member.json`, and the offer that follows from them.

use hailmesh_coop::{Application, MEMBER_PATH, MemberState, MemberStatus, PriceList, Question, Sealed};
use hailmesh_node::market::DriverProfile;
use hailmesh_node::market::coop::{Ineligibility, Membership};
use hailmesh_node::wire::Ed25519;
use hailmesh_types::{Amount, Class, Money, Seats, Tariff};
use serde::{Deserialize, Serialize};

use super::Coop;
use super::office::SyncError;
use crate::clock::now;
use crate::error::{AccountRefusal, Error};

/// How long before the end of its papers a driver is warned.
const EXPIRY_WARNING_DAYS: u64 = 14;

/// What a driver has told its co-op, and heard from it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct MembershipState {
    /// The root key of the co-op that all this is about.
    coop: String,
    /// Sent with every question until the staff have decided.
    pub application: Option<Application>,
    /// The office's last answer.
    pub status: MemberStatus,
    /// The default prices that the offer last got; it follows them until the driver sets its own.
    usual: Option<[u32; 4]>,
    /// Likewise, the price for waiting that the co-op has stated.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    stated_waiting: Option<u32>,
}

impl MembershipState {
    /// The whole days until a member's licence or insurance ends, once it is time for a warning.
    #[must_use]
    pub fn ends_in_days(&self) -> Option<u64> {
        let end = self.status.papers_end.filter(|_| self.status.state == MemberState::Member)?;
        Some(end.saturating_sub(now().as_millis()) / 86_400_000).filter(|days| *days < EXPIRY_WARNING_DAYS)
    }
}

const fn prices(tariff: &Tariff) -> [u32; 4] {
    [tariff.base, tariff.per_km, tariff.per_min, tariff.minimum]
}

impl Coop {
    /// What this driver has told this co-op, and heard from it.
    ///
    /// # Errors
    /// When the document is damaged.
    pub fn membership_state(&self) -> Result<MembershipState, Error> {
        Ok(Some(self.member.get()?)
            .filter(|stored| stored.coop == self.root().to_string())
            .unwrap_or_default())
    }

    fn change_state(&self, change: impl FnOnce(&mut MembershipState)) -> Result<(), Error> {
        let coop = self.root().to_string();
        let changed = self.member.change(|stored| {
            if stored.coop != coop {
                *stored = MembershipState { coop, ..MembershipState::default() };
            }
            change(stored);
            Ok(())
        });
        changed.map(drop)
    }

    /// Keeps an application for the next sync.
    ///
    /// # Errors
    /// When a field is not allowed, or it is not stored.
    pub fn apply(&self, application: &Application) -> Result<(), Error> {
        let application = Some(application.checked(&self.profile()).map_err(Error::BadValue)?);
        self.change_state(|stored| {
            if stored.application != application {
                (stored.application, stored.status.code) = (application, None);
            }
        })
    }

    /// Whether this driver has ever been approved by this co-op.
    #[must_use]
    pub fn has_pass(&self) -> bool {
        self.membership_state().is_ok_and(|stored| stored.status.pass.is_some())
    }

    /// What the stored pass makes of this driver.
    ///
    /// # Errors
    /// When the document or the pass is damaged.
    pub fn membership(&self) -> Result<Option<Membership>, Error> {
        let opened = self.membership_state()?.status.pass.map(|pass| pass.open(&self.identity(), &Ed25519));
        opened.transpose().map_err(|error| Error::WrongState(error.into()))
    }

    /// Asks the office for this driver's status, and keeps the answer.
    pub(crate) async fn ask_status(&self) -> Result<(), SyncError> {
        let sent = self.membership_state()?.application;
        let question = Question { coop: self.root(), at: now().as_millis(), application: sent.clone() };
        let mut status: MemberStatus =
            self.post(MEMBER_PATH, &Sealed::new(&self.identity, &question)).await?;
        if let Some(Err(error)) = status.pass.as_ref().map(|pass| pass.open(&self.identity(), &Ed25519)) {
            return Err(SyncError::Refused(error.into()));
        }
        Ok(self.change_state(|stored| {
            if stored.application != sent {
                status.code = None;
            } else if status.code.is_none() {
                stored.application = None;
            }
            // Only the next application, or an approval, takes away the word of why the last was declined.
            let is_news = sent.is_some() || status.state != stored.status.state;
            status.reason = status.reason.or(stored.status.reason.take().filter(|_| !is_news));
            // A credential that was issued stays valid, also if the office has lost its records.
            status.pass = status.pass.or(stored.status.pass.take());
            stored.status = status;
        })?)
    }

    /// The offer with the class and the vehicle of the pass, and with prices that go with them.
    pub(crate) fn fit_offer(&self, offer: &DriverProfile) -> Result<DriverProfile, Error> {
        let stored = self.membership_state()?;
        let mut offer = offer.clone();
        let Some(vehicle) = stored.status.pass.map(|pass| pass.vehicle) else { return Ok(offer) };
        if let Some(of_class) = self.price_list().of(vehicle.class) {
            let usual = of_class.usual;
            let follows = stored.usual == Some(prices(&offer.tariff)) && stored.usual != Some(prices(&usual));
            let follows_waiting = stored.stated_waiting != of_class.stated_waiting()
                && offer.tariff.wait_per_min == stored.stated_waiting.unwrap_or(offer.tariff.per_min);
            if follows || offer.class != vehicle.class || offer.tariff.currency != usual.currency {
                offer.tariff = usual;
            } else if follows_waiting {
                offer.tariff.wait_per_min = of_class.stated_waiting().unwrap_or(offer.tariff.per_min);
            }
            self.change_state(|stored| {
                stored.usual = Some(prices(&usual));
                stored.stated_waiting = of_class.stated_waiting();
            })?;
        }
        if vehicle.class == Class::TWO_WHEELER {
            offer.seats = Seats::ONE;
        }
        offer.class = vehicle.class;
        offer.vehicle = vehicle.card().unwrap_or(offer.vehicle);
        Ok(offer)
    }

    /// Checks that the riders of this co-op would take an offer.
    pub(crate) fn check_offer(&self, offer: &DriverProfile) -> Result<(), Error> {
        Err(Error::BadValue(match self.offer_ineligibility(offer)? {
            None => return Ok(()),
            Some(Ineligibility::OtherClass) => AccountRefusal::OtherClass.into(),
            Some(Ineligibility::OtherVehicle) => AccountRefusal::OtherVehicle.into(),
            Some(reason) => {
                let band = outside_band(&self.price_list(), offer).unwrap_or_default();
                AccountRefusal::OutsideBand.message().with_text(format!("{reason}: {band}"))
            }
        }))
    }

    /// Why they would not.
    ///
    /// # Errors
    /// When the document is damaged.
    pub fn offer_ineligibility(&self, offer: &DriverProfile) -> Result<Option<Ineligibility>, Error> {
        Ok(match self.membership_state()?.status.pass.map(|pass| pass.vehicle) {
            Some(vehicle) if offer.class != vehicle.class => Some(Ineligibility::OtherClass),
            Some(vehicle) if vehicle.card().is_ok_and(|card| card != offer.vehicle) => {
                Some(Ineligibility::OtherVehicle)
            }
            _ => outside_band(&self.price_list(), offer).map(|_| Ineligibility::OutsideBand),
        })
    }

    /// Whether this driver is a member, given its [`Coop::ineligibility`].
    #[must_use]
    pub fn member_state(&self, ineligibility: Option<Ineligibility>) -> MemberState {
        let is_unknown =
            self.membership_state().is_ok_and(|stored| stored.status.state == MemberState::Stranger);
        match ineligibility {
            Some(Ineligibility::Revoked) => MemberState::Revoked,
            Some(Ineligibility::Ended) => MemberState::Ended,
            Some(Ineligibility::NoCredential) if is_unknown => MemberState::Stranger,
            _ if self.membership().ok().flatten().is_none() => MemberState::Stranger,
            _ => MemberState::Member,
        }
    }

    /// Why riders do not take this driver, given what its market knows. The office may know more.
    #[must_use]
    pub fn ineligibility(&self, of_market: Option<Ineligibility>) -> Option<Ineligibility> {
        match self.membership_state().map(|stored| stored.status.state) {
            Ok(MemberState::Revoked) => Some(Ineligibility::Revoked),
            Ok(MemberState::Ended) => Some(Ineligibility::Ended),
            _ => of_market,
        }
    }
}

/// The band in words, if an offer is outside it.
fn outside_band(list: &PriceList, offer: &DriverProfile) -> Option<String> {
    let currency = list.currency;
    let band = list.of(offer.class)?.band_of(None);
    let sum =
        |minor: u32| Money { amount: Amount::from_minor(minor.into()).unwrap_or(Amount::MAX), currency };
    let limits = prices(&band.least).into_iter().zip(prices(&band.most));
    let names = ["base", "a kilometre", "a minute", "minimum"].iter().zip(limits);
    let words = names.map(|(name, (least, most))| format!("{name} {} to {}", sum(least).number(), sum(most)));
    (!band.allows(&offer.tariff)).then(|| words.collect::<Vec<_>>().join(", "))
}
