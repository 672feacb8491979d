//! What a person reads on the phone about one car, and what the buttons do.

use hailmesh_market::codes::Refusal;
use hailmesh_market::route::{NewRoute, RouteCommand};
use hailmesh_market::{
    Action, Boarding, Completion, Correction, NoteCommand, PossibleAction, RideId, TaximeterReading,
};
use hailmesh_types::{AgreementId, Amount, Text};
use hailmesh_wire::{PaymentMethod, RideEnding, RideState};

use crate::stops::{AIRPORT, named};
use crate::world::*;

/// Whether a ride took place, and its total.
pub(super) type Ending = (bool, Amount);

/// One agreement, as one phone shows it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Screen {
    pub(super) ride: RideId,
    pub(super) agreement: AgreementId,
    pub(super) state: RideState,
    pub(super) boarding: Boarding,
    /// The agreed fare or estimate.
    pub(super) fare: Amount,
    /// The last bill, while the ride is open.
    pub(super) bill: Option<Amount>,
    pub(super) signed: Option<Amount>,
    pub(super) claimed: Option<Amount>,
    pub(super) paid: Option<Amount>,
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
    pub(super) is_by_taximeter: bool,
}

/// All agreements of a node, the newest first.
pub(super) fn screens(world: &World, name: Name) -> Vec<Screen> {
    let market = world.hosts[name].market.as_ref().unwrap();
    let ending = |said: Option<RideEnding>| said.map(|ending| (ending.took_place, ending.total));
    let mut screens = Vec::new();
    for view in world.rides(name) {
        let details = market.details(view.ride, world.time(name)).unwrap();
        if let Some((agreement, (fare, _))) = view.agreement.zip(view.fare) {
            screens.push(Screen {
                ride: view.ride,
                agreement,
                state: view.state,
                boarding: details.boarding,
                fare,
                bill: view.total.filter(|_| view.state.is_open()),
                signed: view.total.filter(|_| view.signed).or(view.conceded),
                claimed: view.claimed,
                paid: view.account.as_ref().unwrap().paid().map(|paid| paid.amount),
                question: ending(details.corrections.asked),
                proposal: ending(details.corrections.proposed),
                actions: details.actions.clone(),
            });
        }
        screens.extend(details.other_cars.into_iter().map(|car| Screen {
            ride: view.ride,
            agreement: car.agreement,
            state: car.state,
            boarding: car.boarding,
            fare: Amount::ZERO,
            bill: None,
            signed: car.account.owed.map(|sum| sum.total.amount).filter(|sum| *sum > Amount::ZERO),
            claimed: car.account.claim().map(|sum| sum.total.amount),
            paid: car.account.paid().map(|sum| sum.amount),
            question: ending(car.corrections.asked),
            proposal: ending(car.corrections.proposed),
            actions: car.actions,
        }));
    }
    screens
}

impl Screen {
    pub(super) fn offers(&self, action: PossibleAction) -> bool {
        self.actions.contains(&action)
    }

    /// The ending to which `Accept` agrees.
    pub(super) fn asked_ending(&self) -> Option<Ending> {
        let claim = self.claimed.map(|sum| (self.state == RideState::Completed, sum));
        self.question.or(self.bill.map(|sum| (true, sum))).or(claim)
    }

    /// Presses a button. The stories have no requests that wait.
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
        let action = match button {
            PossibleAction::Accept => {
                for_car(Action::AcceptFare(ride, self.asked_ending().unwrap_or_default().1))
            }
            PossibleAction::Correct => {
                for_car(Action::Correct(ride, Correction::new(sum).took_place(took_place)))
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
            PossibleAction::Complete if entry.is_by_taximeter => Action::CompleteByTaximeter(
                ride,
                TaximeterReading::new(sum).confirmed(),
                Completion::default(),
            ),
            PossibleAction::Complete => {
                let extra = Some(sum.saturating_sub(self.fare));
                let discount = Some(self.fare.saturating_sub(sum));
                Action::Complete(ride, Completion { extra, discount, ..Completion::default() })
            }
            PossibleAction::WithdrawBill => Action::WithdrawBill(ride),
            PossibleAction::End => Action::EndAlone(ride),
            PossibleAction::EndAsAgreed => Action::EndAsAgreed(ride),
            PossibleAction::Cancel => Action::Cancel(ride),
            PossibleAction::Leave => Action::Leave(ride),
            PossibleAction::NoShow => Action::NoShow(ride),
            PossibleAction::Paid => NoteCommand::Paid(ride, sum, PaymentMethod::Cash).into(),
            PossibleAction::Tip => NoteCommand::Tip(ride, usd(100).amount).into(),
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
                let number = route.unwrap().change.unwrap().number;
                let answer = if button == PossibleAction::AcceptChange {
                    RouteCommand::Accept
                } else {
                    RouteCommand::Decline
                };
                answer(ride, number).into()
            }
            other => panic!("no story knows the action {other:?}"),
        };
        world.execute(name, action).map(drop)
    }
}
