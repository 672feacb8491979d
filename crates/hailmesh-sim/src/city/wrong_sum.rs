//! Two people of a town put a wrong or missing sum right (P35). They know the true one from the street.

use hailmesh_market::{Action, Correction, Corrections, NoteCommand, PossibleAction, RideId, Role};
use hailmesh_types::{AgreementId, Amount};
use hailmesh_wire::{PaymentMethod, RideState};

use super::host::Host;
use super::shared::Shared;

/// What a person's screen shows of one car of a ride.
struct Shown {
    state: RideState,
    corrections: Corrections,
    actions: Vec<PossibleAction>,
    paid: Option<Amount>,
}

impl Host {
    /// The person looks at each ride of which it knows the true sum.
    pub(super) fn settle_sums(&mut self, shared: &Shared, at_ms: u64) {
        for ride in self.true_sums.keys().copied().collect::<Vec<_>>() {
            self.settle_sum(shared, at_ms, ride);
        }
    }

    /// Answers the other side's proposal, or else proposes the true sum, or else mends the record of the payment.
    /// Each step changes the ride, so the person looks again.
    pub(super) fn settle_sum(&mut self, shared: &Shared, at_ms: u64, ride: RideId) -> Option<()> {
        let truth = *self.true_sums.get(&ride)?;
        let Shown { state, corrections, actions, paid } = self.shown(at_ms, ride, truth.agreement)?;
        let is_stated = corrections.signed.or(corrections.proposed).is_some();
        let has_noticed = truth.corrector == self.role() && at_ms >= truth.noticed_ms;
        let of_car = |action| Action::ForCar(truth.agreement, Box::new(action));
        let action = match corrections.asked {
            Some(asked) if asked.total != truth.total => of_car(Action::Decline(ride)),
            Some(_) if actions.contains(&PossibleAction::Accept) => {
                of_car(Action::AcceptFare(ride, truth.total))
            }
            // The app first asks whether the passenger was in this car.
            Some(_) if actions.contains(&PossibleAction::ConfirmBoarding) => {
                of_car(Action::AnswerBoarding(ride, true))
            }
            None if !is_stated && has_noticed && state == RideState::Completed => {
                of_car(Action::Correct(ride, Correction::new(truth.total).with_extras(truth.toll)))
            }
            None if is_stated
                && self.role() == Role::Driver
                && paid.is_some_and(|paid| paid != truth.total) =>
            {
                NoteCommand::CorrectPayment(ride, truth.total, PaymentMethod::Cash).into()
            }
            _ => return None,
        };
        self.note_answer(truth);
        // The person knows the sum from the street, and says so if the node asks.
        self.execute(shared, at_ms, action.confirmed()).map(drop)
    }

    fn shown(&self, at_ms: u64, ride: RideId, agreement: AgreementId) -> Option<Shown> {
        let view = self.market.as_ref()?.ride(ride, self.clock.reads(at_ms))?;
        let details = view.details;
        match details.other_cars.into_iter().find(|car| car.agreement == agreement) {
            Some(car) => Some(Shown {
                state: car.state,
                corrections: car.corrections,
                actions: car.actions,
                paid: None,
            }),
            None => (view.agreement == Some(agreement)).then_some(Shown {
                state: view.state,
                corrections: details.corrections,
                actions: details.actions,
                paid: view.account.and_then(|account| Some(account.paid()?.amount)),
            }),
        }
    }
}
