//! Two people correct how their ride has ended (P35). Nothing that was signed is edited: each side adds notes.
//!
//! The ride's [account](hailmesh_wire::RideAccount) decides which of them count. `commands` has how a user proposes and
//! answers, and when a rider's node agrees by itself.

mod commands;

use hailmesh_types::{Amount, Money, Role};
use hailmesh_wire::{Proposal, RideEnding, RideState};

use super::Agreement;
use super::boarding::Boarding;

pub(crate) use commands::HeardCorrection;

/// How a user says that a ride has really ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct Correction {
    /// All that the rider owes, with the extras and without a tip, minor units. It is rounded down to the cash step.
    pub total: Amount,
    /// The part of the total that is for tolls and other additions. By default the ride keeps its extras.
    pub extras: Option<Amount>,
    /// Whether the passenger rode in this car. By default that holds if the boarding is proven, or if the total is
    /// above the fee that stands. Otherwise the total is a fee.
    pub took_place: Option<bool>,
}

impl Correction {
    /// A correction of the total alone.
    #[must_use]
    pub const fn new(total: Amount) -> Self {
        Self { total, extras: None, took_place: None }
    }

    /// Names the part of the total that is for tolls and other additions.
    #[must_use]
    pub const fn with_extras(self, extras: Amount) -> Self {
        Self { extras: Some(extras), ..self }
    }

    /// Says whether the ride took place.
    #[must_use]
    pub const fn took_place(self, took_place: bool) -> Self {
        Self { took_place: Some(took_place), ..self }
    }

    /// Whether the user means this ending, as far as it has said.
    fn fits(&self, ending: &RideEnding) -> bool {
        self.total == ending.total
            && self.extras.is_none_or(|extras| extras == ending.extras)
            && self.took_place.is_none_or(|took_place| took_place == ending.took_place)
    }
}

/// The corrections of a ride. Their sums are in the ride's currency.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Corrections {
    /// The latest ending that both sides have signed. It replaces every earlier sum, claim and denial.
    pub signed: Option<RideEnding>,
    /// The other side's proposal, while it waits for this user's answer.
    pub asked: Option<RideEnding>,
    /// This user's proposal, while it waits for the other side's answer.
    pub proposed: Option<RideEnding>,
    /// This user's last proposal, if the other side has refused it.
    pub declined: Option<RideEnding>,
    /// The sum that a waiting proposal would replace, if the ride has one.
    pub before: Option<Money>,
}

impl Agreement {
    /// The ending that both sides have signed last.
    pub(crate) fn corrected_ending(&self) -> Option<RideEnding> {
        self.money.corrections.signed().map(|(_, ending)| ending)
    }

    pub(super) fn corrections_shown(&self) -> Corrections {
        let open = |side| self.ended.and(self.money.corrections.open(side)).map(|(_, ending)| ending);
        let asked = open(self.other_role());
        let proposed = open(self.role());
        let before = asked.or(proposed).and(self.standing_sum()).map(|sum| self.money(sum));
        let declined = self.money.corrections.declined(self.role()).map(|(_, ending)| ending);
        Corrections { signed: self.corrected_ending(), asked, proposed, declined, before }
    }

    /// The driver's proposal that takes the place of its claim (P35.5).
    pub(crate) fn claimed_proposal(&self) -> Option<Proposal> {
        self.money
            .corrections
            .standing(Role::Driver)
            .and_then(|_| self.stated_sums().claimed_proposal(&self.money))
    }

    /// What the rider has signed last, without regard to proposals.
    fn signed_sum(&self) -> Option<Amount> {
        self.stated_sums().signed_sum(&self.money).map(|sum| sum.total.amount)
    }

    /// What is signed or claimed, without regard to proposals.
    fn standing_sum(&self) -> Option<Amount> {
        self.open_claim_of_void().max(self.signed_sum())
    }

    /// The ending that a user means. None if its extras are above its total.
    pub(crate) fn ending_of(&self, correction: Correction) -> Option<RideEnding> {
        let fee = self.standing_sum().filter(|_| self.state() != RideState::Completed).unwrap_or_default();
        let took_place =
            correction.took_place.unwrap_or(self.boarding() == Boarding::Proven || correction.total > fee);
        let billed = || self.complete.as_ref().map(|bill| self.parts(bill.body()).extra.amount);
        let kept = self.corrected_ending().map(|ending| ending.extras).or_else(billed);
        let kept = kept.filter(|extras| took_place && *extras < correction.total).unwrap_or_default();
        let ending = RideEnding::new(took_place, correction.total, correction.extras.unwrap_or(kept))?;
        let total = self.request.body().ext.cash_step().round(ending.total);
        RideEnding::new(took_place, total, ending.extras.min(total))
    }
}
