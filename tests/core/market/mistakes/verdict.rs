//! What must hold at every moment of a story, and at its end.

use hailmesh_coop::{RideProof, SignedRide};
use hailmesh_market::{Action, Boarding, PossibleAction, StoredRide};
use hailmesh_types::{Amount, Duration, Timestamp};
use hailmesh_wire::{Balance, Complete, Outcome, RideState, StoredSignatures, Void};

use super::cash::Purse;
use super::phone::{Ending, Screen};
use super::story::{DRIVERS, PEOPLE, Person};
use super::street::Street;
use crate::history::of_ride;
use crate::scenarios::HERE;
use crate::world::*;

const NO_SHOW_WAIT: Duration = Duration::from_mins(3);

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

    /// Who owes whom in the street. A car without the passenger is owed the fee that its phone shows.
    fn true_balance(&self, screen: &Screen) -> Balance {
        match (self.true_ending(screen), screen.signed, screen.claimed) {
            ((true, fare), ..) => self.purse.balance(fare.minor()),
            (_, None, Some(claim)) => Balance::Claimed(usd(claim.minor())),
            (_, fee, _) => Purse::default().balance(fee.unwrap_or_default().minor()),
        }
    }

    fn shows_true_money(&self, screen: &Screen) -> bool {
        let truth = self.purse_of(screen);
        screen.money == Purse { paid: [truth.received(), 0], ..truth }
            && screen.balance == self.true_balance(screen)
            && !screen.offers(PossibleAction::ConfirmRefund)
    }

    /// The other readers of a ride show the true balance too: its notes, the store, the saved files and a statement.
    fn reader_faults(&self, person: Person) -> Vec<String> {
        let name = self.name(person);
        let host = &self.world.hosts[name];
        let mut faults = Vec::new();
        for screen in
            self.screens(person).into_iter().filter(|screen| screen.is_shown && screen.state.is_over())
        {
            let notes = self.world.notes(name, screen.ride).unwrap();
            let stored = StoredRide::read(of_ride(&self.world, name, screen.ride), &StoredSignatures)
                .unwrap()
                .unwrap()
                .view();
            let mut balances = vec![("notes", notes.account.as_ref().map(|it| it.balance))];
            balances.extend(
                (stored.agreement == Some(screen.agreement))
                    .then(|| ("store", stored.account.map(|it| it.balance))),
            );
            if Some(screen.agreement) == self.true_ride && self.story.has_real_signatures {
                let receipt = host.market.as_ref().unwrap().receipt(screen.ride).unwrap();
                let files = RideProof::of_account(receipt.clone(), &notes).verify();
                balances.push(("files", files.ok().map(|(_, account)| account.balance)));
                let row = SignedRide::of(&RideProof::of_income(receipt, &notes)).ok().flatten();
                if row.as_ref().map(|row| row.amount.minor()) != Some(self.story.fare()) {
                    faults.push(format!("the {person:?}'s files give a statement {row:?}"));
                }
            }
            let wrong =
                balances.into_iter().filter(|(_, balance)| *balance != Some(self.true_balance(&screen)));
            faults.extend(wrong.map(|(reader, balance)| {
                format!("the {person:?}'s {reader} show {balance:?} for {screen:?}")
            }));
        }
        faults
    }

    pub(super) fn ending_faults(&self) -> Vec<String> {
        let mut faults = Vec::new();
        let riders = self.screens(Person::Rider);
        for job in DRIVERS.into_iter().flat_map(|driver| self.screens(driver)) {
            let ride = riders.iter().find(|ride| ride.agreement == job.agreement);
            let is_settled = |screen: &Screen| {
                self.is_shown_truly(screen)
                    && screen.question.or(screen.proposal).is_none()
                    && self.shows_true_money(screen)
            };
            let sums = |screen: &Screen| [screen.signed, screen.claimed];
            let is_true_ride = Some(job.agreement) == self.true_ride;
            let agrees = ride.map_or(!is_true_ride && sums(&job) == [None; 2], |ride| {
                is_settled(ride) && sums(ride) == sums(&job)
            });
            if !is_settled(&job) || !agrees {
                faults.push(format!(
                    "the truth is {:?} with {:?}, but the driver has {job:?}, and the rider {ride:?}",
                    self.true_ending(&job),
                    self.purse_of(&job)
                ));
            }
        }
        faults
    }

    /// The last checks: the truth outlasts an erasure and a restart, no false claim was signed, no promise of safety is broken, and another ride is possible.
    pub(super) fn judge(&mut self) {
        self.faults.extend(self.ending_faults());
        if self.faults.is_empty() {
            for person in PEOPLE {
                self.erase(person);
                self.restart(person);
            }
            self.faults.extend(self.ending_faults());
            self.faults.extend(PEOPLE.map(|person| self.reader_faults(person)).concat());
        }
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

    /// No claim is above its bill, and no taximeter's ride has a claim of a fare without a bill. A charge for
    /// waiting, or for not coming, rests only on the time that the car has stood at the pickup.
    fn check_claims(&mut self, driver: Person) {
        let bills = self.world.statements::<Complete>(self.name(driver), Whose::Own);
        let now = self.world.time(self.name(driver));
        let waited_by = |at: Timestamp| {
            let at_ms = self.world.now_ms - now.millis_since(at);
            let stays = self.stays_ms[driver as usize].iter();
            let waited_ms: u64 = stays.map(|(from, until)| at_ms.min(*until).saturating_sub(*from)).sum();
            Duration::from_millis(u32::try_from(waited_ms).unwrap())
        };
        for bill in bills.iter().map(|bill| bill.body()).filter(|bill| bill.wait > waited_by(bill.issued)) {
            self.faults.push(format!("the {driver:?} bills {:?} of waiting away from the pickup", bill.wait));
        }
        for void in self.world.statements::<Void>(self.name(driver), Whose::Own) {
            let void = void.body();
            // A ride on the driver's word ends with the same outcome, and needs no wait.
            let is_fee = void.fee > Amount::ZERO && !void.ends_unconfirmed_ride();
            let wait_min = if is_fee { NO_SHOW_WAIT } else { Duration::from_millis(1) };
            if void.outcome == Outcome::NoShowClaimed && waited_by(void.issued) < wait_min {
                self.faults
                    .push(format!("the {driver:?} claims a no-show, and has not waited at the pickup"));
            }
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
