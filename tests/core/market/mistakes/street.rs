//! Plays a story on real marketplaces. People who make no mistake do what the street demands, if the phone offers it.

use std::collections::BTreeMap;
use std::sync::Arc;

use hailmesh_market::{Action, PossibleAction, Preferences, RideOrder, RideRequest};
use hailmesh_types::{AgreementId, Amount, Duration};
use hailmesh_wire::{RideState, SimulatedSignatures};

use super::phone::{Ending, Entry, Screen, screens};
use super::story::{DRIVERS, Deed, Mistake, PEOPLE, PHASES, Person, Phase, Story, Typed};
use crate::matching::off;
use crate::scenarios::{HERE, THERE};
use crate::world::*;

const MINUTE_MS: u64 = 60_000;
/// How far the taximeter's sum lies above the estimate, and a mistyped sum from the true one, in cents.
const TAXIMETER_EXCESS: u64 = 130;
const TYPING_ERROR: u64 = 300;

pub(super) struct Street<'a> {
    pub(super) story: &'a Story,
    pub(super) world: World,
    names: [Name; 3],
    /// The agreement of the car that has the passenger.
    pub(super) true_ride: Option<AgreementId>,
    /// The latest code that the rider has read for each car.
    codes: [Option<String>; 2],
    /// The fare of each agreement before any change of its route, which no passenger really wants.
    fares: BTreeMap<AgreementId, Amount>,
    /// Every mistake that was possible.
    pub(super) choices: Vec<Mistake>,
    pub(super) log: Vec<String>,
    pub(super) faults: Vec<String>,
}

impl<'a> Street<'a> {
    /// The first car has agreed, and the second one is free.
    pub(super) fn new(story: &'a Story) -> Self {
        let mut world = World::new(Arc::new(SimulatedSignatures::new([7; 32])), 121);
        world.network.latency_ms = (5, 20);
        let mut preferences = Preferences::default();
        preferences.taximeter = story.is_by_taximeter;
        let [first, second] = [off(300.0, 0.0), off(0.0, 700.0)].map(|at| world.driver(&at));
        for car in [first, second] {
            world.execute(car, Action::Prefer(preferences)).unwrap();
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
            fares: BTreeMap::new(),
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
        let request =
            RideRequest { patience: Duration::from_secs(600), max_fare, ..ride_request(HERE, THERE) };
        let mut order = RideOrder::from(request);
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
            let is_now = |mistake: &&Mistake| mistake.phase == phase && mistake.person == person;
            let mistakes: Vec<Mistake> = self.story.mistakes.iter().filter(is_now).copied().collect();
            if mistakes.is_empty() {
                self.act_rightly(phase, person);
            }
            for mistake in mistakes {
                if let Deed::Takes(action, typed, driver) = mistake.deed {
                    self.press_if_offered(person, driver, action, typed);
                }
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
        if phase == Phase::Boarding && self.story.carrier.is_some() {
            let was_told =
                |screen: &Screen| self.codes[driver as usize].is_some() && screen.state != RideState::Held;
            self.true_ride = self.ride_of(driver).filter(was_told).map(|screen| screen.agreement);
        }
        let at = match phase {
            Phase::Arrival => HERE,
            Phase::Bill if self.true_ride.is_some() => THERE,
            _ => return,
        };
        if !self.story.is_silent(driver, phase) {
            self.world.execute(self.name(driver), Action::Move(place(at))).unwrap();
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
        let mut deeds = vec![Deed::IdlesForAnHour];
        for driver in DRIVERS {
            for action in self.screen(person, driver).map(|screen| screen.actions).unwrap_or_default() {
                let entries: &[Typed] = match action.name() {
                    "board" if driver == Person::SecondDriver => &[Typed::MistypedCode, Typed::EarlierCode],
                    "board" => &[Typed::MistypedCode],
                    "complete" => &[Typed::Truth, Typed::HigherSum, Typed::LowerSum],
                    "correct" => &[Typed::HigherSum, Typed::LowerSum, Typed::NoRide],
                    "paid" | "correct-payment" => &[Typed::HigherSum],
                    _ => &[Typed::Truth],
                };
                deeds.extend(entries.iter().map(|typed| Deed::Takes(action, *typed, driver)));
            }
        }
        self.choices.extend(deeds.into_iter().map(|deed| Mistake { phase, person, deed }));
    }

    fn press_if_offered(&mut self, person: Person, driver: Person, action: PossibleAction, typed: Typed) {
        let Some(screen) = self.screen(person, driver).filter(|screen| screen.offers(action)) else { return };
        let sum = self.fare_of(&screen).minor();
        let ending = match typed {
            Typed::HigherSum => (true, usd(sum + TYPING_ERROR).amount),
            Typed::LowerSum => (true, usd(sum - TYPING_ERROR).amount),
            Typed::NoRide => (false, Amount::ZERO),
            _ => (true, usd(sum).amount),
        };
        let car = if typed == Typed::EarlierCode { Person::FirstDriver } else { driver };
        let mut code = self.codes[car as usize].clone().unwrap_or_else(|| "000000".to_owned());
        if typed == Typed::MistypedCode {
            code.replace_range(..1, if code.starts_with('7') { "1" } else { "7" });
        }
        self.press(person, &screen, action, ending, code);
    }

    /// A node must carry out every action that it lists.
    pub(super) fn press(
        &mut self,
        person: Person,
        screen: &Screen,
        action: PossibleAction,
        ending: Ending,
        code: String,
    ) {
        let entry = Entry { ending, code, is_by_taximeter: self.story.is_by_taximeter };
        self.log.push(format!("{person:?}: {} {ending:?} on {screen:?}", action.name()));
        let name = self.name(person);
        if let Err(refusal) = screen.press(&mut self.world, name, action, entry) {
            self.faults
                .push(format!("the {person:?}'s node lists `{}`, and refuses it: {refusal}", action.name()));
        }
        if action == PossibleAction::ConfirmBoarding {
            self.check_confirmation(screen);
        }
        self.pass(2_000);
    }

    /// Lets time pass, and then checks what must hold at every moment.
    pub(super) fn pass(&mut self, ms: u64) {
        self.world.run(ms);
        let rides = self.world.rides(self.name(Person::Rider));
        for driver in DRIVERS {
            let Some(job) = self.ride_of(driver) else { continue };
            self.fares.entry(job.agreement).or_insert(job.fare);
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

    /// What the trip costs in this car.
    fn fare_of(&self, screen: &Screen) -> Amount {
        usd(self.fares.get(&screen.agreement).unwrap_or(&screen.fare).minor()
            + if self.story.is_by_taximeter { TAXIMETER_EXCESS } else { 0 })
        .amount
    }

    /// How an agreement has really ended. A car without the passenger may be owed a fee instead of nothing.
    pub(super) fn true_ending(&self, screen: &Screen) -> Ending {
        if Some(screen.agreement) == self.true_ride {
            (true, self.fare_of(screen))
        } else {
            (false, Amount::ZERO)
        }
    }
}
