//! The values that an account is made of.

use hailmesh_types::{Amount, Money, Role, Timestamp};

use crate::{BillParts, MovementKind, PaymentMethod};

/// A fare or a fee, with its meaning and its signers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct Sum {
    /// The whole sum, without a tip.
    pub total: Money,
    /// The part of the total that is for tolls and other additions.
    pub extras: Amount,
    /// What the driver has taken off in its bill.
    pub discount: Amount,
    /// Whether the passenger rode in this car. Otherwise the total is a fee.
    pub took_place: bool,
    /// What the sum means.
    pub basis: FareBasis,
    /// Who has signed exactly this sum.
    pub signers: Signers,
}

impl Sum {
    pub(super) const fn of_bill(bill: &BillParts, basis: FareBasis, signers: Signers) -> Self {
        let (extras, discount) = (bill.extra.amount, bill.discount.amount);
        Self { total: bill.total, extras, discount, took_place: true, basis, signers }
    }

    /// The parts of a sum that has no items, such as a correction.
    #[must_use]
    pub const fn parts(&self) -> BillParts {
        let nothing = Money { amount: Amount::ZERO, ..self.total };
        let extra = Money { amount: self.extras, ..self.total };
        BillParts { ride: self.fare(), waiting: nothing, extra, discount: nothing, total: self.total }
    }

    /// The total without the extras.
    #[must_use]
    pub const fn fare(&self) -> Money {
        Money { amount: self.total.amount.saturating_sub(self.extras), ..self.total }
    }
}

/// Who has signed a sum, a payment or a refund.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Signers {
    /// Only the driver.
    Driver,
    /// Only the rider.
    Rider,
    /// Rider and driver.
    Both,
}

impl Signers {
    /// The word in JSON.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Driver => "driver",
            Self::Rider => "rider",
            Self::Both => "both",
        }
    }
}

/// What a sum means.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum FareBasis {
    /// A fixed price. After the end, it is the fare or fee that the rider has signed.
    Agreed,
    /// The most that a ride by the nodes' meter costs, without waiting.
    Limit,
    /// An estimate, which binds neither side: the taximeter decides.
    Estimate,
    /// A sum that only one side has signed. As the price of a ride, it is the driver's.
    Claim,
    /// A sum that both sides have signed in place of an earlier ending (P35).
    Correction,
    /// The driver has lowered a sum that the rider had signed, and the rider has not answered yet (P35.5).
    Discount,
}

impl FareBasis {
    /// All bases.
    pub const ALL: &[Self] =
        &[Self::Agreed, Self::Limit, Self::Estimate, Self::Claim, Self::Correction, Self::Discount];

    /// The basis's word in JSON.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Agreed => "agreed",
            Self::Limit => "limit",
            Self::Estimate => "estimate",
            Self::Claim => "claim",
            Self::Correction => "correction",
            Self::Discount => "discount",
        }
    }
}

/// A payment or a refund. No bank has confirmed it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct Movement {
    /// Which way the money has gone.
    pub kind: MovementKind,
    /// How much has changed hands. A payment includes the tip.
    pub sum: Money,
    /// How it has changed hands. A payment file names only the method of its last movement.
    pub method: Option<PaymentMethod>,
    /// When the driver has recorded it.
    pub at: Timestamp,
    /// The driver, or both once the rider has confirmed a refund.
    pub signers: Signers,
}

/// Who owes whom: the sum owed and the tip, less payments, plus refunds.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Balance {
    /// The ride is open, or neither side has stated its sum.
    #[default]
    Unknown,
    /// Neither the rider nor the driver owes anything.
    Settled,
    /// The rider has this much left to pay.
    RiderOwes(Money),
    /// The driver has this much to give back.
    DriverOwes(Money),
    /// The rider owes nothing that it has signed, and the driver claims this much.
    Claimed(Money),
}

impl Balance {
    /// The word in JSON.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Unknown => "unknown",
            Self::Settled => "settled",
            Self::RiderOwes(_) => "rider_owes",
            Self::DriverOwes(_) => "driver_owes",
            Self::Claimed(_) => "claimed",
        }
    }

    /// The balance with this [name](Self::name) and [amount](Self::amount).
    #[must_use]
    pub fn from_parts(name: &str, amount: Option<Money>) -> Option<Self> {
        let all = match amount {
            Some(sum) => &[Self::RiderOwes(sum), Self::DriverOwes(sum), Self::Claimed(sum)][..],
            None => &[Self::Unknown, Self::Settled],
        };
        all.iter().copied().find(|balance| balance.name() == name)
    }

    /// Whether the ride is open, or lacks its sum.
    #[must_use]
    pub const fn is_unknown(&self) -> bool {
        matches!(self, Self::Unknown)
    }

    /// The sum that is open.
    #[must_use]
    pub const fn amount(self) -> Option<Money> {
        match self {
            Self::Unknown | Self::Settled => None,
            Self::RiderOwes(sum) | Self::DriverOwes(sum) | Self::Claimed(sum) => Some(sum),
        }
    }

    /// What the rider has left to pay.
    #[must_use]
    pub const fn left_to_pay(self) -> Amount {
        if let Self::RiderOwes(sum) = self { sum.amount } else { Amount::ZERO }
    }

    /// What the driver has to give back.
    #[must_use]
    pub const fn to_refund(self) -> Amount {
        if let Self::DriverOwes(sum) = self { sum.amount } else { Amount::ZERO }
    }

    /// The balance in English for one side of the ride, or without one for an onlooker. None if it is unknown.
    #[must_use]
    pub fn in_words(self, reader: Option<Role>) -> Option<String> {
        Some(match (self, reader) {
            (Self::Unknown, _) => return None,
            (Self::Settled, _) => "settled".to_owned(),
            (Self::RiderOwes(sum), _) => format!("{sum} left to pay"),
            (Self::DriverOwes(sum), Some(Role::Driver)) => format!("you owe the rider {sum}"),
            (Self::DriverOwes(sum), Some(Role::Rider)) => format!("the driver owes you {sum}"),
            (Self::DriverOwes(sum), None) => format!("the driver owes the rider {sum}"),
            (Self::Claimed(sum), _) => format!("{sum} claimed and not paid"),
        })
    }
}
