//! Plays a story on real marketplaces. People who make no mistake do what the street demands, if the phone offers it.

use std::sync::Arc;

use hailmesh_market::journal::SecretPurpose;
use hailmesh_market::{Action, Input, PossibleAction, Preferences, Record, RideId, RideOrder, Role, SlotRef};
use hailmesh_types::{AgreementId, Amount, Duration};
use hailmesh_wire::{Ack, Ed25519, RideState, Signatures, SimulatedSignatures};

use super::cash::{Purse, TIP};
use super::phone::{Ending, Entry, Screen, screens};
use super::story::{DRIVERS, Deed, Mistake, PEOPLE, PHASES, Person, Phase, Story, Typed};
use crate::matching::off;
use crate::scenarios::{HERE, THERE};
use crate::world::*;

const MINUTE_MS: u64 = 60_000;
/// How long a person takes for one button.
const PRESS_MS: u64 = 2_000;
/// How far a mistyped sum lies from the true one, in cents.
const TYPING_ERROR: u64 = 300;

pub(super) struct Street<'a> {
    pub(super) story: &'a Story,
    pub(super) world: World,
    names: [Name; 3],
    /// The agreement of the car that has the passenger.
    pub(super) true_ride: Option<AgreementId>,
    /// The latest code that the rider has read for each car.
    codes: [Option<String>; 2],
    /// What has changed hands in that car.
    pub(super) purse: Purse,
    /// Where each car is, and from when to when it has stood at the pickup.
    places: [String; 2],
    pub(super) stays_ms: [Vec<(u64, u64)>; 2],
    /// Whether each mistake that its maker wanted to take back could be taken back.
    pub(super) is_all_taken_back: bool,
    /// The mistakes that were made and taken back.
    pub(super) taken_back: Vec<Mistake>,
    /// Every mistake that was possible.
    pub(super) choices: Vec<Mistake>,
    pub(super) log: Vec<String>,
    pub(super) faults: Vec<String>,
}

impl<'a> Street<'a> {
    /// The first car has agreed, and the second one is free.
    pub(super) fn new(story: &'a Story) -> Self {
        let signatures: Arc<dyn Signatures> = if story.has_real_signatures {
            Arc::new(Ed25519)
        } else {
            Arc::new(SimulatedSignatures::new([7; 32]))
        };
        let mut world = World::new(signatures, 121);
        world.network.latency_ms = (5, 20);
        let places = [off(300.0, 0.0), off(0.0, 700.0)];
        let [first, second] = places.each_ref().map(|at| world.driver(at));
        for car in [first, second] {
            world.execute(car, preferences(story)).unwrap();
        }
        let rider = world.rider();
        world.execute(rider, Action::Move(place(HERE))).unwrap();
        world.run(10_000);
        let mut street = Self {
            story,
            world,
            names: [first, second, rider],
            true_ride: None,
            codes: [None, None],
            purse: Purse::default(),
            places,
            stays_ms: Default::default(),
            is_all_taken_back: true,
            taken_back: Vec::new(),
            choices: Vec::new(),
            log: Vec::new(),
            faults: Vec::new(),
        };
        street.order().unwrap();
        street.pass(5_000);
        assert!(street.ride_of(Person::FirstDriver).is_some());
        street
    }

    pub(super) fn order(&mut self) -> Result<(), hailmesh_market::codes::Refusal> {
        let max_fare = self.story.has_limit.then(|| usd(4_000));
        let request = RideOrder { patience: Duration::from_mins(10), max_fare, ..ride_request(HERE, THERE) };
        let mut order = request;
        order.allows_taximeter = self.story.is_by_taximeter;
        self.world.execute(self.name(Person::Rider), order).map(drop)
    }

    /// Plays all phases. Afterwards every phone is on.
    pub(super) fn play(&mut self) {
        for phase in PHASES {
            let silence = self.story.silence;
            if let Some(silence) = silence.filter(|silence| silence.from == phase) {
                self.world.freeze(self.name(silence.person));
            }
            self.play_phase(phase);
            if let Some(silence) = silence.filter(|silence| silence.through == phase) {
                self.world.thaw(self.name(silence.person));
                self.world.reconnect(self.name(silence.person));
                self.pass(15_000);
            }
        }
    }

    fn play_phase(&mut self, phase: Phase) {
        self.log.push(format!("-- {phase:?}"));
        let idles = self
            .story
            .mistakes
            .iter()
            .any(|mistake| mistake.phase == phase && mistake.deed == Deed::IdlesForAnHour);
        // No hour passes between the true arrival and the boarding, so that the true waiting is free.
        if idles && phase <= Phase::Arrival {
            self.pass(60 * MINUTE_MS);
        }
        self.move_cars(phase);
        for person in
            PEOPLE.into_iter().filter(|person| !self.story.is_silent(*person, phase)).collect::<Vec<_>>()
        {
            self.note_choices(phase, person);
            self.try_unlisted_actions(person);
            let is_now = |mistake: &&Mistake| mistake.phase == phase && mistake.person == person;
            let deeds: Vec<Deed> =
                self.story.mistakes.iter().filter(is_now).map(|mistake| mistake.deed).collect();
            for deed in &deeds {
                match *deed {
                    Deed::Takes(action, typed, driver) => {
                        self.press_if_offered(person, driver, action, typed)
                    }
                    Deed::TakesBack(action, typed, driver) => {
                        self.take_back(phase, person, driver, action, typed)
                    }
                    Deed::Hesitates => self.pass(2 * PRESS_MS),
                    Deed::LeavesAfterArriving => self.leave_after_arriving(person),
                    Deed::TypesTheCodeLate => self.drive_off(person, THERE),
                    Deed::Restarts => self.restart(person),
                    Deed::Erases => self.erase(person),
                    Deed::IdlesForAnHour => {}
                }
            }
            if !deeds.iter().any(|deed| deed.replaces_right_deed()) {
                self.act_rightly(phase, person);
            }
        }
        if idles && phase > Phase::Arrival {
            self.pass(60 * MINUTE_MS);
        }
        if phase == Phase::Approach && self.story.carrier == Some(Person::SecondDriver) {
            self.wait_for_second_car();
        }
        self.pass(match phase {
            Phase::Approach | Phase::Arrival => 30_000,
            Phase::Boarding => 5 * MINUTE_MS,
            Phase::Drive => 4 * MINUTE_MS,
            Phase::Bill => 3 * MINUTE_MS,
            Phase::Payment => MINUTE_MS,
        });
    }

    /// The first car has broken down. The rider's node replaces it, or else the rider orders again.
    fn wait_for_second_car(&mut self) {
        let [second, rider] = [Person::SecondDriver, Person::Rider].map(|person| self.name(person));
        let is_over = self.world.last_state(rider).is_some_and(RideState::is_over);
        if is_over && !self.story.is_silent(Person::Rider, Phase::Approach) {
            self.order().unwrap();
        }
        self.world.run_until(15 * MINUTE_MS, |world| world.last_state(second) == Some(RideState::EnRoute));
    }

    /// What happens in the street, whatever the phones show. A passenger gets only into a car that has agreed.
    fn move_cars(&mut self, phase: Phase) {
        let driver = self.story.carrier.unwrap_or(Person::FirstDriver);
        let is_expected = self.story.carrier.is_some() && self.codes[driver as usize].is_some();
        match phase {
            Phase::Arrival => self.reach_pickup(driver),
            Phase::Boarding if is_expected => self.true_ride = self.last_agreement(driver),
            Phase::Bill if self.true_ride.is_some() => THERE.clone_into(&mut self.places[driver as usize]),
            Phase::Payment if self.true_ride.is_some() => {
                let phone = self.screen(driver, driver).filter(|_| !self.story.is_silent(driver, phase));
                let due =
                    phone.filter(|screen| screen.money == Purse::default()).and_then(|screen| screen.due);
                self.hand_over_cash(due.filter(|due| *due > Amount::ZERO));
            }
            _ => {}
        }
        if phase > Phase::Approach && !self.story.is_silent(driver, phase) {
            self.locate(driver);
        }
    }

    fn reach_pickup(&mut self, driver: Person) {
        HERE.clone_into(&mut self.places[driver as usize]);
        self.stays_ms[driver as usize].push((self.world.now_ms, u64::MAX));
    }

    /// A car leaves the pickup for a place, and stays there for longer than waiting is free.
    fn drive_off(&mut self, driver: Person, to: &str) {
        self.log.push(format!("{driver:?}: drives off"));
        if let Some((_, until_ms)) = self.stays_ms[driver as usize].last_mut() {
            *until_ms = self.world.now_ms.min(*until_ms);
        }
        to.clone_into(&mut self.places[driver as usize]);
        self.pass(MINUTE_MS);
        self.locate(driver);
        self.pass(5 * MINUTE_MS);
    }

    fn leave_after_arriving(&mut self, driver: Person) {
        self.act_rightly(Phase::Arrival, driver);
        self.drive_off(driver, &off(1_000.0, 0.0));
        self.press_if_offered(driver, driver, PossibleAction::NoShow, Typed::Truth);
        self.reach_pickup(driver);
        self.locate(driver);
    }

    /// A driver's phone gets a fix.
    fn locate(&mut self, driver: Person) {
        self.world.execute(self.name(driver), Action::Move(place(&self.places[driver as usize]))).unwrap();
    }

    /// The last agreement that a driver has made firm, by its own signature.
    fn last_agreement(&self, driver: Person) -> Option<AgreementId> {
        self.world.statements::<Ack>(self.name(driver), Whose::Own).last().map(|ack| ack.body().agreement_id)
    }

    pub(super) fn restart(&mut self, person: Person) {
        self.log.push(format!("{person:?}: restarts"));
        let name = self.name(person);
        self.world.crash(name);
        self.world.start(name);
        if person != Person::Rider {
            self.world.execute(name, preferences(self.story)).unwrap();
            self.world.go_online_at(name, &self.places[person as usize], profile());
        }
        self.pass(2_000);
    }

    /// Does to the journal and the marketplace what a node's erasure does.
    pub(super) fn erase(&mut self, person: Person) {
        self.log.push(format!("{person:?}: erases"));
        let name = self.name(person);
        let rides = self.world.rides(name).into_iter().filter(|ride| ride.state.is_over());
        let rides: Vec<RideId> = rides.map(|ride| ride.ride).collect();
        let host = &mut self.world.hosts[name];
        let slot_of = |record: &Record| match record {
            Record::Bound(bound) if rides.contains(&bound.ride) => Some(bound.slot),
            _ => None,
        };
        let slots: Vec<SlotRef> = host.journal.records.iter().filter_map(slot_of).collect();
        let role = if person == Person::Rider { Role::Rider } else { Role::Driver };
        let personal =
            [SecretPurpose::of_counterparty(role), SecretPurpose::Contact, SecretPurpose::PersonalNotes];
        host.journal.records.retain(
            |record| !matches!(record, Record::Secret { slot, purpose, .. } if slots.contains(slot) && personal.contains(purpose)),
        );
        host.market.as_mut().unwrap().forget_contacts(&rides);
        self.world.input(name, Input::Timeout);
    }

    /// Makes a mistake, and presses what undoes it.
    fn take_back(
        &mut self,
        phase: Phase,
        person: Person,
        driver: Person,
        action: PossibleAction,
        typed: Typed,
    ) {
        let Some(before) = self.screen(person, driver).filter(|screen| screen.offers(action)) else { return };
        self.press_if_offered(person, driver, action, typed);
        // Withdrawing takes back all bills, so a driver undoes a further one by billing the earlier sum again.
        let earlier_bill = before.bill.filter(|_| action == PossibleAction::Complete);
        let undo = if earlier_bill.is_some() { action } else { undo_of(action).unwrap() };
        let Some(screen) = self.screen(person, driver).filter(|screen| screen.offers(undo)) else {
            self.is_all_taken_back = false;
            return;
        };
        let sum = if undo == PossibleAction::Tip { before.promised_tip } else { before.money.received() };
        let sum = earlier_bill.map_or(sum, Amount::minor);
        self.press(person, &screen, undo, self.entry_of(sum));
        self.taken_back.push(Mistake { phase, person, deed: Deed::TakesBack(action, typed, driver) });
    }

    /// A node refuses every action that it does not list, unless that repeats what is done and changes nothing.
    fn try_unlisted_actions(&mut self, person: Person) {
        let name = self.name(person);
        for screen in self.screens(person).into_iter().filter(|screen| screen.is_shown) {
            // Without a payment to replace, its correction is the first payment.
            let is_listed = |action| {
                screen.offers(action)
                    || action == PossibleAction::CorrectPayment && screen.offers(PossibleAction::Paid)
            };
            for action in PossibleAction::ALL.iter().copied().filter(|action| !is_listed(*action)) {
                let written = self.world.hosts[name].journal.records.len();
                let entry = self.entry_of(self.story.fare());
                let outcome = screen.press(&mut self.world, name, action, entry);
                if self.world.hosts[name].journal.records.len() > written {
                    self.faults.push(format!(
                        "the {person:?}'s node hides `{}` on {screen:?}, and acts: {outcome:?}",
                        action.name()
                    ));
                    return;
                }
            }
        }
    }

    fn act_rightly(&mut self, phase: Phase, person: Person) {
        use PossibleAction::{
            Accept, Arrive, Board, BoardUnconfirmed, Cancel, Complete, ConfirmBoarding, NoShow, Paid,
        };
        let carrier = self.story.carrier.filter(|_| phase < Phase::Boarding || self.true_ride.is_some());
        if person == Person::Rider {
            let Some(driver) = carrier.filter(|_| phase >= Phase::Boarding) else { return };
            self.press_if_offered(person, driver, ConfirmBoarding, Typed::Truth);
            let is_true = |screen: &Screen| screen.asked_ending() == Some(self.true_ending(screen));
            if self.screen(person, driver).as_ref().is_some_and(is_true) {
                self.press_if_offered(person, driver, Accept, Typed::Truth);
            }
            if phase == Phase::Payment && self.purse.tip > 0 {
                self.press_if_offered(person, driver, PossibleAction::Tip, Typed::Truth);
            }
            return;
        }
        let has_broken_down =
            person == Person::FirstDriver && self.story.carrier == Some(Person::SecondDriver);
        let buttons: &[PossibleAction] = match (phase, carrier == Some(person)) {
            _ if has_broken_down => &[Cancel],
            (Phase::Approach, _) => &[],
            (Phase::Arrival, _) => &[Arrive],
            (Phase::Boarding, true) => &[Board, BoardUnconfirmed],
            (Phase::Drive, true) => &[BoardUnconfirmed],
            (Phase::Bill, true) => &[BoardUnconfirmed, Complete],
            (Phase::Payment, true) => &[Paid],
            (_, false) => &[NoShow, Arrive],
        };
        for button in buttons {
            self.press_if_offered(person, person, *button, Typed::Truth);
        }
    }

    fn note_choices(&mut self, phase: Phase, person: Person) {
        let mut deeds = vec![Deed::IdlesForAnHour, Deed::Restarts, Deed::Erases];
        let is_at_pickup = person == self.story.carrier.unwrap_or(Person::FirstDriver);
        match phase {
            Phase::Arrival if is_at_pickup => deeds.push(Deed::LeavesAfterArriving),
            Phase::Boarding if is_at_pickup && self.true_ride.is_some() => deeds.push(Deed::TypesTheCodeLate),
            _ => {}
        }
        for driver in DRIVERS {
            for action in self.screen(person, driver).map_or_default(|screen| screen.actions) {
                let entries: &[Typed] = match action.name() {
                    "board" if driver == Person::SecondDriver => &[Typed::MistypedCode, Typed::EarlierCode],
                    "board" => &[Typed::MistypedCode],
                    "complete" => &[Typed::Truth, Typed::HigherSum, Typed::LowerSum],
                    "correct" => &[Typed::HigherSum, Typed::LowerSum, Typed::NoRide],
                    "paid" | "correct-payment" => &[Typed::HigherSum, Typed::LowerSum],
                    _ => &[Typed::Truth],
                };
                deeds.extend(entries.iter().map(|typed| Deed::Takes(action, *typed, driver)));
                let undone = entries.iter().filter(|_| undo_of(action).is_some());
                deeds.extend(undone.map(|typed| Deed::TakesBack(action, *typed, driver)));
            }
        }
        self.choices.extend(deeds.into_iter().map(|deed| Mistake { phase, person, deed }));
    }

    fn press_if_offered(&mut self, person: Person, driver: Person, action: PossibleAction, typed: Typed) {
        let Some(screen) = self.screen(person, driver).filter(|screen| screen.offers(action)) else { return };
        let sum = match action {
            PossibleAction::Paid | PossibleAction::CorrectPayment if self.purse.paid[0] > 0 => {
                self.purse.paid[0]
            }
            PossibleAction::Refund => screen.balance.to_refund().minor(),
            PossibleAction::Tip => TIP,
            _ => self.story.fare(),
        };
        let ending = match typed {
            Typed::HigherSum => (true, usd(sum + TYPING_ERROR).amount),
            Typed::LowerSum => (true, usd(sum.saturating_sub(TYPING_ERROR)).amount),
            Typed::NoRide => (false, Amount::ZERO),
            _ => (true, usd(sum).amount),
        };
        let car = if typed == Typed::EarlierCode { Person::FirstDriver } else { driver };
        let mut code = self.codes[car as usize].clone().unwrap_or_else(|| "000000".to_owned());
        if typed == Typed::MistypedCode {
            code.replace_range(..1, if code.starts_with('7') { "1" } else { "7" });
        }
        self.press(person, &screen, action, Entry { ending, code, ..self.entry_of(0) });
    }

    /// What a person enters who types this sum, in cents.
    pub(super) fn entry_of(&self, sum: u64) -> Entry {
        let fixed_fare = (!self.story.is_by_taximeter).then(|| usd(self.story.agreed_fare()).amount);
        Entry { ending: (true, usd(sum).amount), code: "000000".to_owned(), fixed_fare, is_refund: false }
    }

    /// A node must carry out every action that it lists.
    pub(super) fn press(&mut self, person: Person, screen: &Screen, action: PossibleAction, entry: Entry) {
        self.log.push(format!("{person:?}: {} {:?} on {screen:?}", action.name(), entry.ending));
        let name = self.name(person);
        if let Err(refusal) = screen.press(&mut self.world, name, action, entry) {
            self.faults
                .push(format!("the {person:?}'s node lists `{}`, and refuses it: {refusal}", action.name()));
        }
        if action == PossibleAction::ConfirmBoarding {
            self.check_confirmation(screen);
        }
        self.pass(PRESS_MS);
    }

    /// Lets time pass, and then checks what must hold at every moment.
    pub(super) fn pass(&mut self, ms: u64) {
        self.world.run(ms);
        let rides = self.world.rides(self.name(Person::Rider));
        for driver in DRIVERS {
            let Some(job) = self.ride_of(driver) else { continue };
            let ride = rides
                .iter()
                .find(|ride| ride.agreement == Some(job.agreement) && ride.state != RideState::Requested);
            if let Some(code) = ride.and_then(|ride| ride.boarding_code.as_ref()) {
                self.codes[driver as usize] = Some(code.0.clone());
            }
        }
        self.check_moment();
    }

    pub(super) const fn name(&self, person: Person) -> Name {
        self.names[person as usize]
    }

    pub(super) fn screens(&self, person: Person) -> Vec<Screen> {
        screens(&self.world, self.name(person))
    }

    /// The driver's ride with the passenger, or else its latest one.
    fn ride_of(&self, driver: Person) -> Option<Screen> {
        let jobs = self.screens(driver);
        jobs.iter().find(|job| Some(job.agreement) == self.true_ride).or(jobs.first()).cloned()
    }

    /// What a person's phone shows of the ride with this driver.
    fn screen(&self, person: Person, driver: Person) -> Option<Screen> {
        let agreement = self.ride_of(driver)?.agreement;
        self.screens(person).into_iter().find(|screen| screen.agreement == agreement)
    }

    /// How an agreement has really ended. A car without the passenger may be owed a fee instead of nothing.
    pub(super) fn true_ending(&self, screen: &Screen) -> Ending {
        if Some(screen.agreement) == self.true_ride {
            (true, usd(self.story.fare()).amount)
        } else {
            (false, Amount::ZERO)
        }
    }
}

fn preferences(story: &Story) -> Action {
    let mut preferences = Preferences::default();
    preferences.taximeter = story.is_by_taximeter;
    Action::Prefer(preferences)
}

/// The action by which a person takes this one back.
const fn undo_of(action: PossibleAction) -> Option<PossibleAction> {
    Some(match action {
        PossibleAction::ConfirmBoarding => PossibleAction::DenyBoarding,
        PossibleAction::Complete => PossibleAction::WithdrawBill,
        PossibleAction::Correct => PossibleAction::Decline,
        PossibleAction::Paid | PossibleAction::CorrectPayment => PossibleAction::CorrectPayment,
        PossibleAction::Tip => PossibleAction::Tip,
        _ => return None,
    })
}
