//! The money of one ride: what is owed, proposed, paid, tipped and returned, and who has signed what (P36).
//!
//! Every reader of a sum takes it from a [`RideAccount`]. Nodes build one from their journal, and statements and
//! `hailmesh verify` from signed files.
//!
//! * `sums`: the values that an account is made of.
//! * `notes`: what the notes of a ride say about money; `ledger`: which corrections count.
//! * `typed`: which sums are unusual, and how a payment or a refund changes the totals.
//! * `proven`: the account that a receipt and its files prove.

mod ledger;
mod notes;
mod proven;
mod sums;
mod typed;

use hailmesh_types::{Amount, CashStep, Currency, Money, Role, Timestamp};

pub use ledger::{CorrectionLedger, PROPOSALS_MAX, Proposal};
pub use notes::MoneyNotes;
pub use sums::{Balance, FareBasis, Movement, Signers, Sum};
pub use typed::TypedSum;

use crate::{BillParts, MovementKind, PaymentMethod, RideEnding};

/// What the statements of an agreement say about money.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StatedSums {
    /// The agreed fare, its limit or its estimate, in the currency of the ride.
    pub fare: Money,
    /// The cash step of the REQUEST (P9.9).
    pub cash_step: CashStep,
    /// Whether the car charges by its taximeter.
    pub is_by_taximeter: bool,
    /// Whether the passenger rode in this car. None while the ride is open.
    pub took_place: Option<bool>,
    /// The driver's bill, unless it is withdrawn.
    pub bill: Option<BillParts>,
    /// Whether the rider has signed that bill.
    pub is_cosigned: bool,
    /// What the driver's VOID claims, unless that has lapsed (P9.13).
    pub claim: Option<Amount>,
    /// What the rider's RELEASE concedes, and whether that is the fare and not a fee.
    pub conceded: Option<(Amount, bool)>,
}

/// The money of one ride. Both sides come to the same account once they hold the same statements and notes.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct RideAccount {
    /// The fare or fee that binds the rider: what it has signed, or less if the driver has offered less since.
    pub owed: Option<Sum>,
    /// The bill, the claim and the corrections that only one side has signed. The driver's comes first.
    pub proposals: Vec<Sum>,
    /// What the rider has promised on top, or has paid beyond the sum that the driver asked at the time.
    pub tip: Money,
    /// The payments and refunds, the oldest first.
    pub movements: Vec<Movement>,
    /// Who owes whom.
    pub balance: Balance,
    /// Whether both sides have signed a correction of the ending.
    pub is_corrected: bool,
    stated: StatedSums,
    /// The tip that the rider has signed. One that only a mistyped payment has made is no guide to the right payment.
    promised_tip: Amount,
    /// The part of the payments that is the tip.
    tipped: Amount,
    /// The most that the driver may have collected as the fare. A bill's extras are in no claim, but can be paid.
    collectible: Amount,
    lacks_sum: bool,
    /// What the driver has given back in its own books, without owing it.
    credit: Amount,
}

impl RideAccount {
    /// The account of a ride with these statements and notes.
    #[must_use]
    pub fn new(stated: StatedSums, notes: &MoneyNotes) -> Self {
        let money = |amount| Money { amount, currency: stated.fare.currency };
        let signed = stated.signed_sum(notes);
        let drivers = stated.drivers_proposal(notes, signed);
        let owed = match (signed, drivers) {
            (Some(signed), Some(lower)) if lower.total.amount < signed.total.amount => {
                Some(Sum { basis: FareBasis::Discount, ..lower })
            }
            _ => signed,
        };
        let riders = stated.took_place.and(notes.corrections.open(Role::Rider));
        let riders = riders.map(|(_, ending)| stated.sum_of(ending, FareBasis::Claim, Signers::Rider));
        let tipped = notes.tipped(stated.first_sum());
        let is_stated = drivers.is_some()
            || signed.is_some_and(|sum| sum.took_place)
            || stated.claim.is_some()
            || stated.bill.is_some_and(|bill| bill.total.amount == Amount::ZERO);
        let mut account = Self {
            owed,
            proposals: drivers.into_iter().chain(riders).collect(),
            tip: money(notes.tip.max(tipped)),
            movements: notes.movements(stated.fare.currency),
            balance: Balance::Unknown,
            is_corrected: notes.corrections.signed().is_some(),
            stated,
            promised_tip: notes.tip,
            tipped,
            collectible: stated.collectible(notes, signed, drivers),
            lacks_sum: stated.took_place == Some(true) && !is_stated,
            credit: Amount::ZERO,
        };
        account.balance = account.strike_balance();
        account
    }

    /// Adds a payment or a refund that only the driver's own books hold. A refund beyond what the driver owes is a credit.
    pub fn add_late(&mut self, kind: MovementKind, amount: Amount, method: PaymentMethod, at: Timestamp) {
        if kind == MovementKind::Refund {
            self.credit = self.credit.saturating_add(amount.saturating_sub(self.balance.to_refund()));
        }
        let (sum, method) = (self.money(amount), Some(method));
        self.movements.push(Movement { kind, sum, method, at, signers: Signers::Driver });
        self.balance = self.strike_balance();
    }

    /// The part of the refunds that lowers the driver's earnings, although no signed sum has changed.
    #[must_use]
    pub const fn credit(&self) -> Amount {
        self.credit
    }

    /// The currency of all sums.
    #[must_use]
    pub const fn currency(&self) -> Currency {
        self.stated.fare.currency
    }

    /// The bill of an open ride.
    #[must_use]
    pub fn bill(&self) -> Option<Sum> {
        self.proposal_of(Signers::Driver).filter(|_| self.stated.took_place.is_none())
    }

    /// What the driver of an ended ride asks in place of [`owed`](Self::owed), if that is more.
    #[must_use]
    pub fn claim(&self) -> Option<Sum> {
        let is_more = |claim: &Sum| claim.total.amount > self.owed_amount();
        self.stated.took_place.and(self.proposal_of(Signers::Driver)).filter(is_more)
    }

    /// By how much the bill or the claim of a fare is above the agreed fare.
    #[must_use]
    pub fn excess(&self) -> Option<Money> {
        let asked = self.bill().or(self.claim()).filter(|sum| sum.took_place)?;
        Some(self.money(asked.total.amount.saturating_sub(self.stated.fare.amount)))
            .filter(|excess| excess.amount > Amount::ZERO)
    }

    /// What an ended ride costs as far as the rider is bound. None for a fare or a claim that it has not signed.
    #[must_use]
    pub fn cost(&self) -> Option<Money> {
        let is_free = self.stated.took_place == Some(false) && self.claim().is_none();
        self.owed.map(|owed| owed.total).or(is_free.then(|| self.money(Amount::ZERO)))
    }

    /// The sum that both sides have signed, unless the driver has lowered it since.
    #[must_use]
    pub fn agreed(&self) -> Option<Sum> {
        self.owed.filter(|owed| owed.signers == Signers::Both)
    }

    /// The sum by which an ended ride is shown, with its meaning. None if neither side has stated one.
    #[must_use]
    pub fn price(&self) -> Option<(Money, FareBasis)> {
        let took_place = self.stated.took_place.filter(|_| !self.lacks_sum)?;
        let nothing =
            (self.money(Amount::ZERO), if took_place { FareBasis::Claim } else { FareBasis::Agreed });
        Some(self.claim().or(self.owed).map_or(nothing, |sum| (sum.total, sum.basis)))
    }

    /// Whether the ride is completed, and neither side has stated what it costs.
    #[must_use]
    pub const fn lacks_sum(&self) -> bool {
        self.lacks_sum
    }

    /// All that the driver has received, with the tip, by its own word. None before the first payment.
    #[must_use]
    pub fn paid(&self) -> Option<Money> {
        Some(self.money(self.total_of(MovementKind::Payment))).filter(|sum| sum.amount > Amount::ZERO)
    }

    /// All that the driver has returned, by its own word. None before the first refund.
    #[must_use]
    pub fn refunded(&self) -> Option<Money> {
        Some(self.money(self.total_of(MovementKind::Refund))).filter(|sum| sum.amount > Amount::ZERO)
    }

    /// Whether a refund is only the driver's word.
    #[must_use]
    pub fn has_unconfirmed_refund(&self) -> bool {
        self.movements.iter().any(|it| it.kind == MovementKind::Refund && it.signers != Signers::Both)
    }

    /// Whether the ride is paid: there is a payment, and it leaves the account settled.
    #[must_use]
    pub fn is_paid(&self) -> bool {
        self.balance == Balance::Settled && self.paid().is_some()
    }

    /// What the driver has yet to collect, with the tip and its claim. None while the ride has no sum.
    #[must_use]
    pub fn due(&self) -> Option<Money> {
        let rest = match self.balance {
            Balance::Unknown => return None,
            Balance::Settled | Balance::DriverOwes(_) => Amount::ZERO,
            Balance::RiderOwes(rest) => rest.amount.saturating_add(self.uncollected_claim().amount),
            Balance::Claimed(rest) => rest.amount,
        };
        Some(self.money(rest))
    }

    /// What the driver has earned, without the tip: the sum owed, or as much of a claim as it has collected.
    #[must_use]
    pub fn income(&self) -> Money {
        let collected = self.held().saturating_sub(self.tip.amount).min(self.collectible);
        self.money(self.owed_amount().max(collected))
    }

    /// Whether the [income](Self::income) is above all that the rider has signed.
    #[must_use]
    pub fn is_income_unsigned(&self) -> bool {
        self.income().amount > self.owed_amount()
    }

    /// The sum whose kind and parts the [income](Self::income) has.
    #[must_use]
    pub fn earned_sum(&self) -> Option<Sum> {
        let sum = self.claim().filter(|_| self.is_income_unsigned()).or(self.owed).or(self.claim())?;
        // Only the extras of an unsigned bill can be collected beyond the sum.
        Some(match self.income().amount.saturating_sub(sum.total.amount) {
            Amount::ZERO => sum,
            extras => Sum { total: self.income(), extras: sum.extras.saturating_add(extras), ..sum },
        })
    }

    /// The part of the [income](Self::income) that a taximeter has shown. None for a fare from no taximeter, and a fee.
    #[must_use]
    pub fn taximeter_sum(&self) -> Option<Amount> {
        let sum = self.earned_sum().filter(|sum| self.stated.is_by_taximeter && sum.took_place)?;
        Some(sum.fare().amount.saturating_add(sum.discount).min(self.income().amount))
    }

    /// What the driver claims beyond its [income](Self::income).
    #[must_use]
    pub fn uncollected_claim(&self) -> Money {
        let claim = self.claim().map_or(Amount::ZERO, |claim| claim.total.amount);
        self.money(self.beyond_rounding(claim.saturating_sub(self.income().amount)))
    }

    fn strike_balance(&self) -> Balance {
        if self.stated.took_place.is_none() || self.lacks_sum {
            return Balance::Unknown;
        }
        let liable = self.income().amount.saturating_add(self.tip.amount);
        let [rest, surplus] = [liable.saturating_sub(self.held()), self.held().saturating_sub(liable)]
            .map(|difference| self.money(self.beyond_rounding(difference)));
        [Balance::RiderOwes(rest), Balance::DriverOwes(surplus), Balance::Claimed(self.uncollected_claim())]
            .into_iter()
            .find(|balance| balance.amount().is_some_and(|sum| sum.amount > Amount::ZERO))
            .unwrap_or(Balance::Settled)
    }

    /// After a payment, a difference below the smallest coin is none.
    fn beyond_rounding(&self, difference: Amount) -> Amount {
        let of_ride = Some(self.stated.cash_step).filter(|step| *step != CashStep::ONE);
        let is_payable =
            || of_ride.unwrap_or_else(|| CashStep::of(self.currency())).floor(difference) > Amount::ZERO;
        if self.movements.is_empty() || is_payable() { difference } else { Amount::ZERO }
    }

    fn proposal_of(&self, signer: Signers) -> Option<Sum> {
        self.proposals.iter().copied().find(|sum| sum.signers == signer)
    }

    fn owed_amount(&self) -> Amount {
        self.owed.map_or(Amount::ZERO, |owed| owed.total.amount)
    }

    /// What the driver has received and kept.
    fn held(&self) -> Amount {
        self.total_of(MovementKind::Payment)
            .saturating_sub(self.total_of(MovementKind::Refund).saturating_sub(self.credit))
    }

    fn total_of(&self, kind: MovementKind) -> Amount {
        let of_kind = self.movements.iter().filter(|movement| movement.kind == kind);
        of_kind.fold(Amount::ZERO, |total, movement| total.saturating_add(movement.sum.amount))
    }

    const fn money(&self, amount: Amount) -> Money {
        Money { amount, currency: self.currency() }
    }
}

impl StatedSums {
    /// The driver's correction that stands in place of its claim (P35.5). A refusal brings no higher claim back.
    #[must_use]
    pub fn claimed_proposal(&self, notes: &MoneyNotes) -> Option<Proposal> {
        let (number, ending) = self.took_place.and(notes.corrections.standing(Role::Driver))?;
        let counts =
            notes.corrections.open(Role::Driver).is_some() || Some(ending.total) <= self.open_claim(notes);
        counts.then_some((number, ending))
    }

    /// The claim of the VOID, while the rider has signed neither that nor a correction.
    #[must_use]
    pub fn open_claim(&self, notes: &MoneyNotes) -> Option<Amount> {
        let is_open = |claim: &Amount| {
            notes.agreed != Some(*claim)
                && notes.corrections.signed().is_none()
                && self.conceded.is_none_or(|(conceded, _)| conceded < *claim)
        };
        self.claim.filter(is_open)
    }

    /// What the rider has signed last: a correction, the bill, the claim, or what it has conceded.
    #[must_use]
    pub fn signed_sum(&self, notes: &MoneyNotes) -> Option<Sum> {
        let took_place = self.took_place?;
        let corrected = notes.corrections.signed();
        let agreed = self.claim.filter(|claim| notes.agreed == Some(*claim));
        (corrected.map(|(_, ending)| self.sum_of(ending, FareBasis::Correction, Signers::Both)))
            .or(self
                .bill
                .filter(|_| self.is_cosigned)
                .map(|bill| Sum::of_bill(&bill, FareBasis::Agreed, Signers::Both)))
            .or(agreed.map(|total| self.plain_sum(total, took_place, FareBasis::Agreed, Signers::Both)))
            .or(self
                .conceded
                .map(|(total, is_fare)| self.plain_sum(total, is_fare, FareBasis::Agreed, Signers::Rider)))
    }

    /// The bill of an open ride, or else the correction or the claim that only the driver has signed.
    fn drivers_proposal(&self, notes: &MoneyNotes, signed: Option<Sum>) -> Option<Sum> {
        let Some(took_place) = self.took_place else {
            return self.bill.map(|bill| Sum::of_bill(&bill, FareBasis::Claim, Signers::Driver));
        };
        if let Some((_, ending)) = self.claimed_proposal(notes) {
            return Some(self.sum_of(ending, FareBasis::Claim, Signers::Driver));
        }
        let claim =
            self.open_claim(notes).filter(|claim| signed.is_none_or(|sum| sum.total.amount < *claim))?;
        // A stored ride may hold the estimate as the claim of a taximeter's ride without a bill.
        let is_estimate = self.is_by_taximeter && took_place && self.bill.is_none();
        let basis = if is_estimate { FareBasis::Estimate } else { FareBasis::Claim };
        Some(self.plain_sum(claim, took_place, basis, Signers::Driver))
    }

    /// A payment can settle only what the driver had asked by then. Otherwise a proposal would cancel a refund.
    fn collectible(&self, notes: &MoneyNotes, signed: Option<Sum>, drivers: Option<Sum>) -> Amount {
        match drivers.filter(|_| self.claimed_proposal(notes).is_some()) {
            Some(proposal) => {
                let replaces_signed = signed.is_some_and(|sum| sum.took_place == proposal.took_place);
                if replaces_signed && notes.is_proposed_since_payment {
                    Amount::ZERO
                } else {
                    proposal.total.amount
                }
            }
            None if notes.corrections.signed().is_some() => Amount::ZERO,
            None => self.claim.and(self.first_sum()).unwrap_or_default(),
        }
    }

    /// The most that the statements ask of the rider, before any correction.
    fn first_sum(&self) -> Option<Amount> {
        let billed = self.bill.map(|bill| bill.total.amount);
        if self.is_cosigned {
            return billed;
        }
        self.claim.max(self.claim.and(billed)).max(self.conceded.map(|(conceded, _)| conceded))
    }

    fn sum_of(&self, ending: RideEnding, basis: FareBasis, signers: Signers) -> Sum {
        Sum { extras: ending.extras, ..self.plain_sum(ending.total, ending.took_place, basis, signers) }
    }

    const fn plain_sum(&self, amount: Amount, took_place: bool, basis: FareBasis, signers: Signers) -> Sum {
        let total = Money { amount, currency: self.fare.currency };
        Sum { total, extras: Amount::ZERO, discount: Amount::ZERO, took_place, basis, signers }
    }
}
