//! What an issuer adds to the market (P27): a driver that presents a credential, and a rider that checks it.
//!
//! * `ineligibility`: why riders do not take a driver; `checks`: how a node finds that out.
//! * `prices`: the band at a time, and the periods that a driver follows.
//! * `booking`: the times that a driver keeps free.
//!
//! The journal keeps none of this. The caller gives it again after each start.

mod booking;
mod checks;
pub(crate) mod credential;
mod ineligibility;
mod prices;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use hailmesh_types::{Amount, CashStep, Cell, Class, Currency, Private, PublicKey, Tariff, Timestamp};
use hailmesh_wire::{Credential, MemberCard, VehicleCard, Verified};

use crate::order::RideOrder;

pub use ineligibility::Ineligibility;
pub use prices::{ClassPrices, OwnPeriods};

/// Keeps the signature of a complaint from counting for anything else (P28.6).
pub const COMPLAINT_PREFIX: &str = "hailmesh-complaint-v1";

/// Hailed identities that a rider remembers.
const HAILED_MAX: usize = 16;

/// The rules of a co-op. Under them a node takes offers of members only.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Rules {
    /// The keys whose credentials count, in place of the configured ones.
    pub issuers: Vec<PublicKey>,
    /// The allowed prices; a class without a band has no limit.
    pub bands: Vec<FareBand>,
}

/// The prices that drivers of one class may ask.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FareBand {
    /// The class.
    pub class: Class,
    /// The currency, and the lowest base, price per kilometre and minute, and minimum.
    pub least: Tariff,
    /// The highest base, price per kilometre and minute, and minimum, surge included.
    pub most: Tariff,
}

impl FareBand {
    /// Whether every fare of a tariff is in the band.
    #[must_use]
    pub fn allows(&self, tariff: &Tariff) -> bool {
        let prices = |tariff: &Tariff| {
            let surged = |price: u32| u64::from(price) * u64::from(tariff.surge);
            [surged(tariff.base), surged(tariff.per_km), surged(tariff.per_min), tariff.minimum.into()]
        };
        let limits = prices(&self.least).into_iter().zip(prices(&self.most));
        tariff.currency == self.least.currency
            && prices(tariff).iter().zip(limits).all(|(price, (least, most))| (least..=most).contains(price))
    }
}

/// What makes a driver a member.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Membership {
    /// The credential of this node's identity.
    pub credential: Verified<Credential>,
    /// The salt of the credential's `vehicle_commit`.
    pub salt: Private<[u8; 32]>,
    /// What riders see of the driver.
    pub card: MemberCard,
}

/// The drivers that a rider has chosen, by their identity keys.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Choices {
    /// Drivers that are asked first, if they cost at most 5 min more than the best car.
    pub favourites: BTreeSet<PublicKey>,
    /// Drivers that are never asked.
    pub blocked: BTreeSet<PublicKey>,
}

/// The time that a driver keeps free for a booking that it has promised (P31.5).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PromisedTime {
    /// The time by which other rides must have ended.
    pub from: Timestamp,
    /// The time of the pickup.
    pub pickup_at: Timestamp,
    /// The latest time at which the desk asks for the ride.
    pub until: Timestamp,
    /// The cell of the pickup.
    pub pickup: Private<Cell>,
    /// The promised fare.
    pub fare: Amount,
}

/// What a node is told of its issuer and its members.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum CoopCommand {
    /// The rules from now on.
    Rules(Rules),
    /// The credential that a driver presents from now on.
    Member(Option<Membership>),
    /// A REVOCATION that did not come by gossip. The node passes it on if it is new, and ignores it otherwise.
    Revocation(Arc<[u8]>),
    /// A rider's favourite and blocked drivers from now on.
    Choices(Choices),
    /// A street hail: a [`RideOrder`] whose `first` is this identity key asks that driver alone.
    Hail(PublicKey),
    /// The co-op's cash step in this currency from now on, minor units; none for that of the currency (P9.9).
    CashStep(Currency, Option<u32>),
    /// The times that a driver keeps free from now on.
    PromisedTimes(Vec<PromisedTime>),
    /// The prices of each class from now on. They replace the bands of the rules.
    Prices(Vec<ClassPrices>),
}

/// What a node knows of its issuers and their members.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct CoopView {
    /// The keys whose credentials count.
    pub issuers: Vec<PublicKey>,
    /// The newest REVOCATION of each issuer.
    pub revocations: Vec<Arc<[u8]>>,
    /// The signer that the last REVOCATION of any other issuer names. It is unproven, but the co-op may have a new
    /// issuer (P27.7).
    pub unknown_issuer: Option<PublicKey>,
    /// Why riders do not take this driver.
    pub flaw: Option<Ineligibility>,
    /// How many drivers in the book this node would not ask, by reason.
    pub passed_over: BTreeMap<Ineligibility, u32>,
}

/// What an issuer vouches for about the driver of a ride.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Vouched {
    /// The key that the credential is for: a member's identity key.
    pub identity: PublicKey,
    /// The issuer of the credential.
    pub issuer: PublicKey,
    /// The vehicle, once it is shown and is that of the credential.
    pub vehicle: Option<VehicleCard>,
    /// The card that this vehicle names, once it has come. The journal does not keep it.
    pub card: Option<Arc<MemberCard>>,
    /// Whether the issuer has revoked the credential, while the ride is under way (P27.6).
    pub is_revoked: bool,
}

/// What the commands have set.
#[derive(Default)]
pub(crate) struct Coop {
    rules: Option<Rules>,
    prices: Vec<ClassPrices>,
    cash_step: Option<(Currency, CashStep)>,
    member: Option<Membership>,
    own_periods: Option<Arc<OwnPeriods>>,
    choices: Choices,
    promised_times: Vec<PromisedTime>,
    /// The last identities that the user has hailed: a quote for one must not widen the search for another.
    hailed: VecDeque<PublicKey>,
    /// Drivers that have shown this rider another vehicle than that of their credential, and when.
    misstated: VecDeque<(PublicKey, Timestamp)>,
}

impl Coop {
    /// Returns whether the issuers differ from those of earlier rules.
    pub(crate) fn set_coop_rules(&mut self, rules: Rules) -> bool {
        let has_other_issuers = self.rules.as_ref().is_some_and(|before| before.issuers != rules.issuers);
        self.rules = Some(rules);
        has_other_issuers
    }

    pub(crate) const fn member(&self) -> Option<&Membership> {
        self.member.as_ref()
    }

    pub(crate) fn set_member(&mut self, member: Option<Membership>) {
        self.member = member;
    }

    /// The vehicle of a driver's profile, with what ties it to the credential.
    pub(crate) fn vehicle_to_show(&self, vehicle: &VehicleCard) -> VehicleCard {
        let Some(member) = &self.member else { return vehicle.clone() };
        let (photo, credential_salt) = (Some(member.card.hash()), Some(*member.salt.expose()));
        VehicleCard { photo, credential_salt, ..vehicle.clone() }
    }

    pub(crate) fn set_choices(&mut self, choices: Choices) {
        self.choices = choices;
    }

    /// The commands that bring a new marketplace to this state, and tell it of these REVOCATIONs.
    pub(crate) fn commands(&self, revocations: impl Iterator<Item = Arc<[u8]>>) -> Vec<CoopCommand> {
        let Self { rules, prices, cash_step, member, choices, hailed, promised_times, .. } = self;
        (rules.clone().map(CoopCommand::Rules).into_iter())
            .chain((!prices.is_empty()).then(|| CoopCommand::Prices(prices.clone())))
            .chain(cash_step.map(|(currency, step)| CoopCommand::CashStep(currency, Some(step.minor()))))
            .chain(revocations.map(CoopCommand::Revocation))
            .chain(member.is_some().then(|| CoopCommand::Member(member.clone())))
            .chain([CoopCommand::Choices(choices.clone())])
            .chain(hailed.iter().copied().map(CoopCommand::Hail))
            .chain((!promised_times.is_empty()).then(|| CoopCommand::PromisedTimes(promised_times.clone())))
            .collect()
    }

    /// Returns whether the step has changed.
    pub(crate) fn set_cash_step(&mut self, currency: Currency, minor: Option<u32>) -> bool {
        let step = minor.and_then(CashStep::from_minor).map(|step| (currency, step));
        std::mem::replace(&mut self.cash_step, step) != step
    }

    /// The step to which fares in this currency are rounded (P9.9).
    pub(crate) fn cash_step(&self, currency: Currency) -> CashStep {
        self.cash_step
            .filter(|(of, _)| *of == currency)
            .map_or_else(|| CashStep::of(currency), |(_, step)| step)
    }

    pub(crate) fn is_favourite(&self, identity: Option<&PublicKey>) -> bool {
        identity.is_some_and(|identity| self.choices.favourites.contains(identity))
    }

    pub(crate) fn is_blocked(&self, identity: Option<&PublicKey>) -> bool {
        identity.is_some_and(|identity| self.choices.blocked.contains(identity))
    }

    pub(crate) fn hail(&mut self, identity: PublicKey) {
        self.hailed.retain(|known| *known != identity);
        if self.hailed.len() >= HAILED_MAX {
            self.hailed.pop_front();
        }
        self.hailed.push_back(identity);
    }

    /// The identity of the only driver that this request is for.
    pub(crate) fn hailed_by(&self, order: &RideOrder) -> Option<PublicKey> {
        let promised = order.desk.as_ref().and_then(|desk| desk.member);
        promised.or(order.first.filter(|first| self.hailed.contains(first)))
    }
}

#[cfg(test)]
mod tests {
    use ed25519_dalek::SigningKey;
    use hailmesh_types::{Duration, Resolution};

    use super::*;
    use crate::context::Context;
    use crate::estimator::Estimator;

    #[test]
    fn the_commands_hold_each_of_the_last_hailed_drivers_once() {
        let driver =
            |seed: usize| SigningKey::from_bytes(&[seed.try_into().unwrap(); 32]).verifying_key().into();
        let mut coop = Coop::default();
        (0..=HAILED_MAX).chain([HAILED_MAX]).for_each(|seed| coop.hail(driver(seed)));
        let hails: Vec<_> = (1..=HAILED_MAX).map(|seed| CoopCommand::Hail(driver(seed))).collect();
        assert_eq!(coop.commands(std::iter::empty())[1..], hails);
    }

    #[test]
    fn a_car_keeps_the_drive_to_a_promised_pickup_free_until_the_promise_ends() {
        let (mut context, estimator, mut coop) =
            (Context::of_test(None), Estimator::new(20), Coop::default());
        let [pickup, far] =
            ["41.15,-8.61", "41.25,-8.61"].map(|place| Cell::at(place.parse().unwrap(), Resolution::PICKUP));
        let [soon, from, pickup_at, until] =
            [600, 1_200, 1_800, 2_400].map(|seconds| context.now() + Duration::from_secs(seconds));
        coop.set_promised_times(vec![PromisedTime {
            from,
            pickup_at,
            until,
            pickup: Private(pickup),
            fare: Amount::ZERO,
        }]);
        let misses = |end, place, context: &Context| coop.runs_into_promise(end, place, context, &estimator);
        assert!(
            !misses(soon, pickup, &context)
                && misses(soon, far, &context)
                && misses(pickup_at, pickup, &context)
        );
        context.pass(2_400);
        assert!(!misses(until, far, &context));
    }
}
