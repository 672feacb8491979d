//! The money that changes hands in the street, and how careful people bring their phones in step with it.

use hailmesh_market::PossibleAction;
use hailmesh_types::Amount;
use hailmesh_wire::Balance;

use super::phone::{Entry, Screen};
use super::story::{Cash, Person};
use super::street::Street;
use crate::world::usd;

/// A tip, and a part of the fare, in cents.
pub(super) const TIP: u64 = 100;
const PART: u64 = 350;

/// What has changed hands in one ride, in cents.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Purse {
    /// At the end of the ride, and when the two meet again.
    pub(super) paid: [u64; 2],
    /// The part of that which the rider has meant as a tip.
    pub(super) tip: u64,
    pub(super) returned: u64,
}

impl Purse {
    pub(super) const fn received(self) -> u64 {
        self.paid[0] + self.paid[1]
    }

    /// Who owes whom, if the ride costs this much.
    pub(super) fn balance(self, cost: u64) -> Balance {
        let (liable, held) = (cost + self.tip, self.received() - self.returned);
        match liable.cmp(&held) {
            std::cmp::Ordering::Equal => Balance::Settled,
            std::cmp::Ordering::Greater => Balance::RiderOwes(usd(liable - held)),
            std::cmp::Ordering::Less => Balance::DriverOwes(usd(held - liable)),
        }
    }
}

impl Street<'_> {
    /// The passenger pays. `asked` is what the driver's phone asks, if it is on and asks anything.
    pub(super) fn hand_over_cash(&mut self, asked: Option<Amount>) {
        let fare = self.story.fare();
        (self.purse.paid[0], self.purse.tip) = match self.story.cash {
            Cash::Fare => (fare, 0),
            Cash::FareAndTip => (fare + TIP, TIP),
            Cash::Part => (PART, 0),
            Cash::AsAsked => (asked.map_or(fare, Amount::minor), 0),
        };
        self.log.push(format!("the passenger hands over {:?}", self.purse));
    }

    /// The rest is paid, or the surplus given back.
    pub(super) fn meet_again(&mut self) {
        match self.purse.balance(self.story.fare()) {
            Balance::RiderOwes(rest) => self.purse.paid[1] = rest.amount.minor(),
            Balance::DriverOwes(surplus) => self.purse.returned = surplus.amount.minor(),
            _ => {}
        }
    }

    /// What has changed hands in a car.
    pub(super) fn purse_of(&self, screen: &Screen) -> Purse {
        if Some(screen.agreement) == self.true_ride { self.purse } else { Purse::default() }
    }

    /// The action that brings the money on a phone nearer to the street, once that phone shows the true ending.
    pub(super) fn money_wish(&self, person: Person, screen: &Screen) -> Option<(PossibleAction, Entry)> {
        use PossibleAction::{ConfirmRefund, CorrectPayment, Paid, Refund, Tip};
        let (truth, shown) = (self.purse_of(screen), screen.money);
        let wish = |action, sum| screen.offers(action).then(|| (action, self.entry_of(sum)));
        if person == Person::Rider {
            let is_tip_missed = shown.tip < truth.tip && shown.received() > 0;
            let is_promise_wrong =
                screen.promised_tip != truth.tip && (screen.promised_tip > 0 || is_tip_missed);
            return wish(Tip, truth.tip).filter(|_| is_promise_wrong).or_else(|| {
                wish(ConfirmRefund, truth.returned).filter(|_| shown.returned == truth.returned)
            });
        }
        let is_tip_wrong = shown.tip > truth.tip && screen.promised_tip <= truth.tip;
        match shown.received() {
            0 if truth.received() > 0 => wish(Paid, truth.paid[0]),
            recorded if recorded == truth.paid[0] && truth.paid[1] > 0 && shown.tip == truth.tip => {
                wish(Paid, truth.paid[1])
            }
            recorded if recorded != truth.received() || is_tip_wrong => {
                wish(CorrectPayment, truth.received())
            }
            _ if shown.returned > truth.returned => wish(CorrectPayment, truth.returned)
                .map(|(action, entry)| (action, Entry { is_refund: true, ..entry })),
            _ if shown.returned < truth.returned => wish(Refund, truth.returned - shown.returned),
            _ => None,
        }
    }
}
