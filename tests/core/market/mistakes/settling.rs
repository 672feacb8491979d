//! After a story the people are careful. Each knows the truth, reads only its own phone, and has three actions
//! for the ending and three for the money.

use hailmesh_market::{Action, PossibleAction};
use hailmesh_wire::RideState;

use super::phone::{Ending, Entry, Screen};
use super::story::{PEOPLE, Person};
use super::street::Street;

const ACTIONS_MAX: usize = 3;
/// The rounds in which people look at their phones. Between two of them a bill's time runs out.
const ROUNDS: usize = 6;
const ROUND_MS: u64 = 140_000;

impl Street<'_> {
    /// Returns how many actions the people have needed.
    pub(super) fn settle(&mut self) -> usize {
        self.log.push("-- careful".to_owned());
        self.pass(30_000);
        if self.story.meets_again && self.true_ride.is_some() {
            self.meet_again();
        }
        let mut counts = [[0; 2]; 3];
        for _ in 0..ROUNDS {
            for person in PEOPLE {
                let [of_ending, of_money] = &mut counts[person as usize];
                while *of_ending < ACTIONS_MAX && self.act_carefully(person) {
                    *of_ending += 1;
                }
                while *of_money < ACTIONS_MAX && self.record_carefully(person) {
                    *of_money += 1;
                }
            }
            if self.ending_faults().is_empty() {
                break;
            }
            self.pass(ROUND_MS);
        }
        counts.as_flattened().iter().sum()
    }

    /// Returns whether the person has recorded or corrected money.
    fn record_carefully(&mut self, person: Person) -> bool {
        let is_final =
            |screen: &Screen| self.is_shown_truly(screen) && screen.question.or(screen.proposal).is_none();
        let mut screens = self.screens(person).into_iter().filter(is_final);
        let Some(((action, entry), screen)) =
            screens.find_map(|screen| Some((self.money_wish(person, &screen)?, screen)))
        else {
            return false;
        };
        self.press(person, &screen, action, entry);
        true
    }

    /// Returns whether the person has taken an action.
    fn act_carefully(&mut self, person: Person) -> bool {
        let name = self.name(person);
        if let Some(search) =
            self.world.rides(name).into_iter().find(|ride| ride.state == RideState::Requested)
        {
            self.log.push(format!("{person:?}: stops the search"));
            return self.world.execute(name, Action::Cancel(search.ride)).is_ok();
        }
        let choice = self.screens(person).into_iter().find_map(|screen| {
            let wishes = self.wishes(person, &screen);
            let action = wishes.iter().copied().find(|action| screen.offers(*action))?;
            Some((screen, action))
        });
        let Some((screen, action)) = choice else { return false };
        self.press(person, &screen, action, Entry { ending: self.true_ending(&screen), ..self.entry_of(0) });
        true
    }

    /// The actions that would bring an agreement nearer to its truth, the best first. The driver states a true ride's
    /// sum, and the rider says which ride did not take place.
    fn wishes(&self, person: Person, screen: &Screen) -> Vec<PossibleAction> {
        let is_rider = person == Person::Rider;
        let (took_place, sum) = self.true_ending(screen);
        let is_true = |ending: Option<Ending>| ending.is_some_and(|ending| self.is_true(screen, ending));
        let names: &[&str] = if screen.state.is_open() {
            match (is_rider, took_place) {
                (true, true) if is_true(screen.asked_ending()) => &["accept", "confirm-boarding"],
                (true, true) => &[],
                (true, false) => &["cancel", "deny-boarding", "end"],
                (false, true) if screen.bill == Some(sum) => &[],
                (false, true) if screen.bill.is_some() => &["correct", "end"],
                (false, true) => &["complete", "board-unconfirmed"],
                (false, false) => &["cancel"],
            }
        } else if is_true(screen.question) {
            &["accept", "correct"]
        } else if is_true(screen.proposal) {
            &[]
        } else if self.is_shown_truly(screen) {
            if screen.question.or(screen.proposal).is_some() { &["decline"] } else { &[] }
        } else {
            match (is_rider, took_place) {
                (true, true) if is_true(screen.asked_ending()) => &["accept", "correct", "confirm-boarding"],
                (true, false) => &["deny-boarding", "correct"],
                (false, true) if !is_true(screen.asked_ending()) || screen.question.is_some() => &["correct"],
                _ => &[],
            }
        };
        let named = |name: &&str| PossibleAction::ALL.iter().copied().find(|action| action.name() == *name);
        names.iter().filter_map(named).collect()
    }
}
