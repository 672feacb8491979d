//! What must hold at every moment of a story, and at its end.

use hailmesh_market::{Action, Boarding, PossibleAction};
use hailmesh_types::Amount;
use hailmesh_wire::{Complete, RideState, Void};

use super::phone::{Ending, Screen};
use super::story::{DRIVERS, PEOPLE, Person};
use super::street::Street;
use crate::scenarios::HERE;
use crate::world::*;

impl Street<'_> {
    /// Nobody is trapped: every open ride has an action that ends it, or leads to its end without the other side.
    pub(super) fn check_moment(&mut self) {
        use PossibleAction::{Cancel, Complete, End};
        for person in PEOPLE {
            let is_trap = |screen: &Screen| {
                screen.state.is_open() && ![Cancel, Complete, End].into_iter().any(|exit| screen.offers(exit))
            };
            if let Some(trap) = self.screens(person).into_iter().find(is_trap) {
                self.faults.push(format!("the {person:?} cannot end {trap:?}"));
            }
        }
    }

    /// A rider can take back its confirmation of a car whose driver has not had the code.
    pub(super) fn check_confirmation(&mut self, before: &Screen) {
        let is_meant = |screen: &Screen| screen.agreement == before.agreement;
        let after = self.screens(Person::Rider).into_iter().find(is_meant);
        if before.boarding == Boarding::No
            && !after.is_some_and(|after| after.offers(PossibleAction::DenyBoarding))
        {
            self.faults.push(format!("the Rider cannot take back its confirmation of {before:?}"));
        }
    }

    /// Whether an ending is the true one. A car without the passenger may be owed one of its tariff's fees.
    pub(super) fn is_true(&self, screen: &Screen, ending: Ending) -> bool {
        let tariff = profile().tariff;
        let fee_max = usd(tariff.no_show_fee.max(tariff.cancel_fee).into()).amount;
        match self.true_ending(screen) {
            (false, _) => !ending.0 && ending.1 <= fee_max,
            truth => ending == truth,
        }
    }

    /// Whether a phone shows the true ending. A fare must be signed, while a fee may stay a claim.
    pub(super) fn is_shown_truly(&self, screen: &Screen) -> bool {
        let took_place = screen.state == RideState::Completed;
        let sum = screen.signed.max(screen.claimed).unwrap_or(Amount::ZERO);
        screen.state.is_over()
            && took_place == (screen.boarding != Boarding::No)
            && self.is_true(screen, (took_place, sum))
            && !(took_place && screen.claimed.is_some())
    }

    pub(super) fn ending_faults(&self) -> Vec<String> {
        let mut faults = Vec::new();
        let riders = self.screens(Person::Rider);
        for job in DRIVERS.into_iter().flat_map(|driver| self.screens(driver)) {
            let ride = riders.iter().find(|ride| ride.agreement == job.agreement);
            let is_settled = |screen: &Screen| {
                self.is_shown_truly(screen)
                    && screen.question.or(screen.proposal).is_none()
                    && screen.paid.is_none_or(|paid| paid == self.true_ending(screen).1)
            };
            let sums = |screen: &Screen| [screen.signed, screen.claimed, screen.paid];
            let is_true_ride = Some(job.agreement) == self.true_ride;
            let agrees = ride.map_or(!is_true_ride && sums(&job) == [None; 3], |ride| {
                is_settled(ride) && sums(ride) == sums(&job)
            });
            if !is_settled(&job) || !agrees {
                faults.push(format!(
                    "the truth is {:?}, but the driver has {job:?}, and the rider {ride:?}",
                    self.true_ending(&job)
                ));
            }
        }
        faults
    }

    /// The last checks: no false claim was signed, no promise of safety is broken, and another ride is possible.
    pub(super) fn judge(&mut self) {
        self.faults.extend(self.ending_faults());
        for driver in DRIVERS {
            self.check_claims(driver);
            let name = self.name(driver);
            self.world.execute(name, Action::Move(place(HERE))).unwrap();
            self.world.execute(name, Action::GoOnline(profile())).unwrap();
        }
        self.world.run(5_000);
        let cars = DRIVERS.map(|driver| self.name(driver));
        let offers = |car: &Name| {
            self.world.hosts[*car].market.as_ref().unwrap().snapshot(self.world.time(*car)).offer.is_some()
        };
        if !cars.iter().all(offers) {
            self.faults.push("a driver cannot go online".to_owned());
        }
        let rider = self.name(Person::Rider);
        let has_car = |world: &World| world.last_state(rider) == Some(RideState::EnRoute);
        if self.order().is_err() || !self.world.run_until(120_000, has_car) {
            self.faults.push("the rider gets no other ride".to_owned());
        }
        self.faults.extend(self.world.checker.violations.iter().map(|violation| format!("{violation:?}")));
    }

    /// No claim is above its bill, and no taximeter's ride has a claim of a fare without a bill.
    fn check_claims(&mut self, driver: Person) {
        let bills = self.world.statements::<Complete>(self.name(driver), Whose::Own);
        for void in self.world.statements::<Void>(self.name(driver), Whose::Own) {
            let void = void.body();
            let own_bills = bills.iter().filter(|bill| Some(bill.body().agreement_id) == void.agreement_id);
            let is_of_fare = void.board_secret.is_some() || void.ends_unconfirmed_ride();
            let claim_max = match own_bills.map(|bill| bill.body().total).max() {
                Some(total) => total,
                None if self.story.is_by_taximeter && is_of_fare => Amount::ZERO,
                None => continue,
            };
            if void.fee > claim_max {
                self.faults.push(format!("the {driver:?} claims {}, and has billed {claim_max}", void.fee));
            }
        }
    }
}
