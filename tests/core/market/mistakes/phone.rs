//! What a person reads on the phone about one car, and what the buttons do.

use hailmesh_market::codes::Refusal;
use hailmesh_market::route::{NewRoute, RouteCommand};
use hailmesh_market::{
    Action, Boarding, Completion, Correction, Corrections, MovementEntry, NoteCommand, OtherCar,
    PossibleAction, RideId, TaximeterReading,
};
use hailmesh_types::{AgreementId, Amount, Money, Text};
use hailmesh_wire::{
    Balance, MovementKind, Note, NoteContent, PaymentMethod, RideAccount, RideEnding, RideState, Signed,
};

use super::cash::Purse;
use crate::stops::{AIRPORT, named};
use crate::world::*;

/// Whether a ride took place, and its total.
pub(super) type Ending = (bool, Amount);

/// One agreement, as one phone shows it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Screen {
    pub(super) ride: RideId,
    pub(super) agreement: AgreementId,
    /// Whether the ride shows this car, and not another.
    pub(super) is_shown: bool,
    pub(super) state: RideState,
    pub(super) boarding: Boarding,
    /// The last bill, while the ride is open.
    pub(super) bill: Option<Amount>,
    pub(super) signed: Option<Amount>,
    pub(super) claimed: Option<Amount>,
    /// The payments, the tip and the refunds.
    pub(super) money: Purse,
    /// The rider's last word on a tip, in cents.
    pub(super) promised_tip: u64,
    pub(super) due: Option<Amount>,
    pub(super) balance: Balance,
    /// The correction that waits for this person's answer.
    pub(super) question: Option<Ending>,
    /// This person's correction that waits for an answer.
    pub(super) proposal: Option<Ending>,
    pub(super) actions: Vec<PossibleAction>,
}

/// What a person has entered before pressing a button.
pub(super) struct Entry {
    pub(super) ending: Ending,
    pub(super) code: String,
    /// The fare from which a bill's extra or discount leads to the sum. A taximeter's bill has none.
    pub(super) fixed_fare: Option<Amount>,
    /// Whether a correction of the payment is about the refunds.
    pub(super) is_refund: bool,
}

/// All agreements of a node, the newest first.
pub(super) fn screens(world: &World, name: Name) -> Vec<Screen> {
    let mut screens = Vec::new();
    for view in world.rides(name) {
        let details = view.details;
        if let Some((agreement, account)) = view.agreement.zip(view.account.as_ref()) {
            let tip_note = world.notes(name, view.ride).and_then(|notes| notes.tip_note);
            let tip = tip_note.and_then(|note| Signed::<Note>::decode(note).unwrap().body().read());
            screens.push(Screen {
                is_shown: true,
                bill: account.bill().map(|bill| bill.total.amount),
                promised_tip: if let Some(NoteContent::Tip(tip)) = tip { tip.minor() } else { 0 },
                ..Screen::new(
                    view.ride,
                    agreement,
                    (view.state, details.boarding),
                    account,
                    details.corrections,
                    details.actions,
                )
            });
        }
        let of_car = |car: OtherCar| {
            Screen::new(
                view.ride,
                car.agreement,
                (car.state, car.boarding),
                &car.account,
                car.corrections,
                car.actions,
            )
        };
        screens.extend(details.other_cars.into_iter().map(of_car));
    }
    screens
}

impl Screen {
    fn new(
        ride: RideId,
        agreement: AgreementId,
        (state, boarding): (RideState, Boarding),
        account: &RideAccount,
        corrections: Corrections,
        actions: Vec<PossibleAction>,
    ) -> Self {
        let ending = |said: Option<RideEnding>| said.map(|ending| (ending.took_place, ending.total));
        let cents = |sum: Option<Money>| sum.map_or(0, |sum| sum.amount.minor());
        Self {
            ride,
            agreement,
            is_shown: false,
            state,
            boarding,
            bill: None,
            signed: account.owed.map(|owed| owed.total.amount).filter(|sum| *sum > Amount::ZERO),
            claimed: account.claim().map(|claim| claim.total.amount),
            money: Purse {
                paid: [cents(account.paid()), 0],
                tip: cents(Some(account.tip)),
                returned: cents(account.refunded()),
            },
            promised_tip: 0,
            due: account.due().map(|due| due.amount),
            balance: account.balance,
            question: ending(corrections.asked),
            proposal: ending(corrections.proposed),
            actions,
        }
    }

    pub(super) fn offers(&self, action: PossibleAction) -> bool {
        self.actions.contains(&action)
    }

    /// The ending to which `Accept` agrees.
    pub(super) fn asked_ending(&self) -> Option<Ending> {
        let claim = self.claimed.map(|sum| (self.state == RideState::Completed, sum));
        self.question.or(self.bill.map(|sum| (true, sum))).or(claim)
    }

    /// Presses a button, and says yes if the phone asks about the sum. The stories have no requests that wait.
    pub(super) fn press(
        &self,
        world: &mut World,
        name: Name,
        button: PossibleAction,
        entry: Entry,
    ) -> Result<(), Refusal> {
        let ride = self.ride;
        let (took_place, sum) = entry.ending;
        let for_car = |action| Action::ForCar(self.agreement, Box::new(action));
        let further = |kind, before| {
            NoteCommand::Record(
                ride,
                MovementEntry::new(kind, PaymentMethod::Cash).of(sum).after(usd(before).amount),
            )
            .into()
        };
        let action = match button {
            PossibleAction::Accept => {
                for_car(Action::AcceptFare(ride, self.asked_ending().unwrap_or_default().1))
            }
            PossibleAction::Correct => {
                for_car(Action::Correct(ride, Correction::new(sum).took_place(took_place)))
            }
            PossibleAction::CorrectPayment if entry.is_refund => {
                NoteCommand::CorrectRefund(ride, sum, PaymentMethod::Cash).into()
            }
            PossibleAction::CorrectPayment => {
                NoteCommand::CorrectPayment(ride, sum, PaymentMethod::Cash).into()
            }
            PossibleAction::Decline => for_car(Action::Decline(ride)),
            PossibleAction::Arrive => Action::Arrive(ride),
            PossibleAction::Board => Action::Board(ride, entry.code),
            PossibleAction::BoardUnconfirmed => Action::BoardUnconfirmed(ride),
            PossibleAction::ConfirmBoarding => for_car(Action::AnswerBoarding(ride, true)),
            PossibleAction::DenyBoarding => for_car(Action::AnswerBoarding(ride, false)),
            PossibleAction::Complete => match entry.fixed_fare {
                Some(fare) => {
                    let (extra, discount) = (Some(sum.saturating_sub(fare)), Some(fare.saturating_sub(sum)));
                    Action::Complete(ride, Completion { extra, discount, ..Completion::default() })
                }
                None => Action::CompleteByTaximeter(ride, TaximeterReading::new(sum), Completion::default()),
            },
            PossibleAction::Counter => Action::Counter(ride, sum),
            PossibleAction::WithdrawBill => Action::WithdrawBill(ride),
            PossibleAction::End => Action::EndAlone(ride),
            PossibleAction::EndAsAgreed => Action::EndAsAgreed(ride),
            PossibleAction::Cancel => Action::Cancel(ride),
            PossibleAction::Leave => Action::Leave(ride),
            PossibleAction::NoShow => Action::NoShow(ride),
            PossibleAction::Paid => further(MovementKind::Payment, self.money.received()),
            PossibleAction::Refund => further(MovementKind::Refund, self.money.returned),
            PossibleAction::ConfirmRefund => {
                NoteCommand::ConfirmRefund(ride, usd(self.money.returned).amount).into()
            }
            PossibleAction::Tip => NoteCommand::Tip(ride, sum).into(),
            PossibleAction::Rate => Action::Rate(ride, 1, Text::default()),
            PossibleAction::Dispute => Action::Dispute(ride, Text::new("this is wrong").unwrap()),
            PossibleAction::Message => NoteCommand::Phrase(ride, hailmesh_wire::Phrase::WhereAreYou).into(),
            PossibleAction::Change => {
                let route = NewRoute::new(Vec::new(), Some(named(AIRPORT)));
                let now = world.time(name);
                let quote = world.hosts[name].market.as_mut().unwrap().quote_change(now, ride, &route)?;
                RouteCommand::Change(ride, route, quote.total.amount).into()
            }
            PossibleAction::AcceptChange | PossibleAction::DeclineChange => {
                let route = world.hosts[name].market.as_ref().unwrap().itinerary(ride, world.time(name));
                let number = route.and_then(|route| route.change).map_or(1, |change| change.number);
                let answer = if button == PossibleAction::AcceptChange {
                    RouteCommand::Accept
                } else {
                    RouteCommand::Decline
                };
                answer(ride, number).into()
            }
            other => panic!("no story knows the action {other:?}"),
        };
        world.execute(name, action.confirmed()).map(drop)
    }
}
