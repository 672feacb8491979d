//! Questions a typed sum that looks like a slip, before anything is signed (P36.4).

use hailmesh_wire::{MovementKind, TypedSum};

use super::{Marketplace, Side};
use crate::action::Action;
use crate::codes::Refusal;
use crate::command::{Completion, TaximeterReading};
use crate::journal::RideId;
use crate::ride::notes::{MovementEntry, NoteCommand};
use crate::ride::possible::PossibleAction;

impl Marketplace {
    /// Why the user should look at the sum of an action again. An action that is not possible gets its own refusal.
    pub(super) fn question(&self, action: &Action) -> Option<Refusal> {
        let (car, action) = match action {
            Action::ForCar(car, action) => (Some(*car), &**action),
            action => (None, action),
        };
        let slot = |ride| self.shared.rides.slot_of_car(ride, car).ok();
        let agreement = |ride| self.shared.rides.agreement(&slot(ride)?);
        let of_movement = |ride, entry: MovementEntry| {
            let action = entry.action(&agreement(ride)?.account()).ok()??;
            Some((ride, action, TypedSum::Movement(entry.kind, entry.amount?)))
        };
        let (ride, action, typed) = match *action {
            Action::Complete(ride, figures) => return self.question_bill(ride, None, figures),
            Action::CompleteByTaximeter(ride, reading, figures) => {
                return self.question_bill(ride, Some(reading), figures);
            }
            Action::Correct(ride, correction) => {
                (ride, PossibleAction::Correct, TypedSum::Correction(agreement(ride)?.ending_of(correction)?))
            }
            Action::Note(NoteCommand::Tip(ride, tip)) => (ride, PossibleAction::Tip, TypedSum::Tip(tip)),
            Action::Note(NoteCommand::CorrectPayment(ride, total, _))
                if agreement(ride)?.account().paid().is_some() =>
            {
                (ride, PossibleAction::CorrectPayment, TypedSum::PaidInAll(total))
            }
            Action::Note(
                NoteCommand::Paid(ride, amount, method) | NoteCommand::CorrectPayment(ride, amount, method),
            ) => of_movement(ride, MovementEntry::new(MovementKind::Payment, method).of(amount))?,
            Action::Note(NoteCommand::Record(ride, entry)) => of_movement(ride, entry)?,
            _ => return None,
        };
        self.shared.view().permit_in(slot(ride)?, action).ok()?;
        let account = agreement(ride)?.account();
        let is_refused = matches!(typed, TypedSum::Movement(MovementKind::Refund, sum) if sum > account.balance.to_refund());
        let [sum, expected] = account.question(typed).filter(|_| !is_refused)?;
        Some(Refusal::SumUnusual { sum, expected })
    }

    fn question_bill(
        &self,
        ride: RideId,
        reading: Option<TaximeterReading>,
        figures: Completion,
    ) -> Option<Refusal> {
        let Side::Driver(driver) = &self.side else { return None };
        let agreement =
            self.shared.rides.agreement(&self.shared.view().permit(ride, PossibleAction::Complete).ok()?)?;
        let draft = driver.draft_bill(self.shared.view(), agreement, reading, figures).ok()?;
        let account = agreement.account();
        // The driver has been asked about what its last bill has.
        let is_new = |reading: &TaximeterReading| {
            !reading.is_confirmed && agreement.taximeter_sum() != Some(reading.sum)
        };
        let estimate = agreement.estimate_for(Some((draft.measured.dist, draft.measured.ride_time)));
        let of_reading = reading.filter(is_new).zip(estimate).and_then(|(reading, expected)| {
            let [sum, estimate] = account.question(TypedSum::Bill { sum: reading.sum, expected })?;
            Some(Refusal::TaximeterSumUnusual { sum, estimate })
        });
        let is_typed =
            figures.extra.or(figures.discount).is_some() && agreement.total() != Some(draft.fare.total);
        of_reading.or_else(|| {
            let typed = TypedSum::Bill { sum: draft.fare.total, expected: draft.plain_total };
            let [sum, expected] = account.question(typed).filter(|_| is_typed)?;
            Some(Refusal::SumUnusual { sum, expected })
        })
    }
}
