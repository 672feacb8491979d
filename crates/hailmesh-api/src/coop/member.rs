//! A driver's application and pass, kept in `member.json`, and the offer that follows from them.

use hailmesh_coop::{Application, MEMBER_PATH, MemberState, MemberStatus, Profile, Question, Sealed};
use hailmesh_node::market::DriverProfile;
use hailmesh_node::market::coop::{Flaw, Membership};
use hailmesh_node::wire::Ed25519;
use hailmesh_types::{Amount, Class, Money, Seats, Tariff};
use serde::{Deserialize, Serialize};

use super::Coop;
use super::office::Failure;
use crate::clock::now;
use crate::http::problem::{Code, Problem};

/// How long before the end of its papers a driver is warned.
const WARNED_DAYS: u64 = 14;

/// What a driver has told its co-op, and heard from it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Papers {
    /// The root key of the co-op that all this is about.
    coop: String,
    /// Sent with every question until the staff have decided.
    pub(crate) application: Option<Application>,
    pub(crate) status: MemberStatus,
    /// The default prices that the offer last got; it follows them until the driver sets its own.
    usual: Option<[u32; 4]>,
}

impl Papers {
    /// The whole days until a member's licence or insurance ends, once it is time for a warning.
    pub(crate) fn ends_in_days(&self) -> Option<u64> {
        let end = self.status.papers_end.filter(|_| self.status.state == MemberState::Member)?;
        Some(end.saturating_sub(now().as_millis()) / 86_400_000).filter(|days| *days < WARNED_DAYS)
    }
}

const fn prices(tariff: &Tariff) -> [u32; 4] {
    [tariff.base, tariff.per_km, tariff.per_min, tariff.minimum]
}

impl Coop {
    pub(crate) fn papers(&self) -> Result<Papers, Problem> {
        Ok(Some(self.member.get()?)
            .filter(|papers| papers.coop == self.root().to_string())
            .unwrap_or_default())
    }

    fn change_papers(&self, change: impl FnOnce(&mut Papers)) -> Result<(), Problem> {
        let coop = self.root().to_string();
        let changed = self.member.change(|papers| {
            if papers.coop != coop {
                *papers = Papers { coop, ..Papers::default() };
            }
            change(papers);
            Ok(())
        });
        changed.map(drop)
    }

    /// Keeps an application for the next round.
    pub(crate) fn apply(&self, application: &Application) -> Result<(), Problem> {
        let application = application.cleaned(&self.profile());
        let application = Some(application.map_err(|error| Problem::new(Code::BadValue, error.to_string()))?);
        self.change_papers(|papers| {
            if papers.application != application {
                (papers.application, papers.status.code) = (application, None);
            }
        })
    }

    /// Whether this driver has ever been approved by this co-op.
    #[must_use]
    pub fn has_pass(&self) -> bool {
        self.papers().is_ok_and(|papers| papers.status.pass.is_some())
    }

    /// What the stored pass makes of this driver.
    pub(crate) fn membership(&self) -> Result<Option<Membership>, Problem> {
        let opened = self.papers()?.status.pass.map(|pass| pass.open(&self.identity(), &Ed25519));
        opened.transpose().map_err(|error| Problem::new(Code::WrongState, error.to_string()))
    }

    /// Asks the office for this driver's status, and keeps the answer.
    pub(crate) async fn ask_status(&self) -> Result<(), Failure> {
        let sent = self.papers()?.application;
        let question = Question { coop: self.root(), at: now().as_millis(), application: sent.clone() };
        let mut status: MemberStatus =
            self.post(MEMBER_PATH, &Sealed::new(&self.identity, &question)).await?;
        if let Some(Err(error)) = status.pass.as_ref().map(|pass| pass.open(&self.identity(), &Ed25519)) {
            return Err(Failure::Refused(error.to_string()));
        }
        Ok(self.change_papers(|papers| {
            if papers.application != sent {
                status.code = None;
            } else if status.code.is_none() {
                papers.application = None;
            }
            // Only the next application, or an approval, takes away the word of why the last was declined.
            let is_news = sent.is_some() || status.state != papers.status.state;
            status.reason = status.reason.or(papers.status.reason.take().filter(|_| !is_news));
            // A credential that was issued stays valid, also if the office has lost its records.
            status.pass = status.pass.or(papers.status.pass.take());
            papers.status = status;
        })?)
    }

    /// The offer with the class and the vehicle of the pass, and with prices that go with them.
    pub(crate) fn adopted(&self, offer: &DriverProfile) -> Result<DriverProfile, Problem> {
        let (papers, profile, mut offer) = (self.papers()?, self.profile(), offer.clone());
        let Some(vehicle) = papers.status.pass.map(|pass| pass.vehicle) else { return Ok(offer) };
        if let Some(usual) = profile.fares_of(vehicle.class).map(|fares| fares.tariff(profile.currency)) {
            let follows = papers.usual == Some(prices(&offer.tariff)) && papers.usual != Some(prices(&usual));
            if follows || offer.class != vehicle.class || offer.tariff.currency != usual.currency {
                offer.tariff = usual;
            }
            self.change_papers(|papers| papers.usual = Some(prices(&usual)))?;
        }
        if vehicle.class == Class::TWO_WHEELER {
            offer.seats = Seats::ONE;
        }
        offer.class = vehicle.class;
        offer.vehicle = vehicle.card().unwrap_or(offer.vehicle);
        Ok(offer)
    }

    /// Why the riders of this co-op would not take an offer, and the way out.
    pub(crate) fn misfit(&self, offer: &DriverProfile) -> Result<Option<(Flaw, String)>, Problem> {
        let flaw = match self.papers()?.status.pass.map(|pass| pass.vehicle) {
            Some(vehicle) if offer.class != vehicle.class => Flaw::OtherClass,
            Some(vehicle) if vehicle.card().is_ok_and(|card| card != offer.vehicle) => Flaw::OtherVehicle,
            _ => return Ok(outside_band(&self.profile(), offer).map(|band| (Flaw::OutsideBand, band))),
        };
        Ok(Some((flaw, "enrol again to change it".to_owned())))
    }

    /// Why riders do not take this driver, given what its market knows. The office may know more.
    pub(crate) fn flaw(&self, of_market: Option<Flaw>) -> Option<Flaw> {
        match self.papers().map(|papers| papers.status.state) {
            Ok(MemberState::Revoked) => Some(Flaw::Revoked),
            Ok(MemberState::Ended) => Some(Flaw::Ended),
            _ => of_market,
        }
    }
}

/// The band in words, if an offer is outside it.
fn outside_band(profile: &Profile, offer: &DriverProfile) -> Option<String> {
    let currency = profile.currency;
    let band = profile.fares_of(offer.class)?.band(currency);
    let sum =
        |minor: u32| Money { amount: Amount::from_minor(minor.into()).unwrap_or(Amount::MAX), currency };
    let limits = prices(&band.least).into_iter().zip(prices(&band.most));
    let names = ["base", "a kilometre", "a minute", "minimum"].iter().zip(limits);
    let words = names.map(|(name, (least, most))| format!("{name} {} to {}", sum(least).number(), sum(most)));
    (!band.allows(&offer.tariff)).then(|| words.collect::<Vec<_>>().join(", "))
}
