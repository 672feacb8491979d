//! What happens in one story: the truth with its fare and its cash, the people's mistakes, and a phone's silence.

use std::fmt;

use hailmesh_market::PossibleAction;

/// The fixed fare of the trip, and what a taximeter shows for it, in cents.
const FIXED_FARE: u64 = 542;
const TAXIMETER_SUM: u64 = 672;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Person {
    FirstDriver,
    SecondDriver,
    Rider,
}

pub(super) const DRIVERS: [Person; 2] = [Person::FirstDriver, Person::SecondDriver];
pub(super) const PEOPLE: [Person; 3] = [Person::FirstDriver, Person::SecondDriver, Person::Rider];

/// The phases of a story. In each, every person acts once.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Phase {
    /// The first car is on its way. If the passenger is to ride in the second, the first one breaks down.
    Approach,
    Arrival,
    Boarding,
    Drive,
    Bill,
    Payment,
}

pub(super) const PHASES: [Phase; 6] =
    [Phase::Approach, Phase::Arrival, Phase::Boarding, Phase::Drive, Phase::Bill, Phase::Payment];

/// What a person types with an action.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Typed {
    Truth,
    HigherSum,
    LowerSum,
    /// The code with one wrong digit.
    MistypedCode,
    /// The code of the first car, in the second.
    EarlierCode,
    /// A correction which says that the ride did not take place.
    NoRide,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Deed {
    /// The person takes an action about the ride with this driver.
    Takes(PossibleAction, Typed, Person),
    /// The same, but the person at once takes it back if the phone offers that, and then does the right thing.
    TakesBack(PossibleAction, Typed, Person),
    /// The person presses nothing for as long as a mistake and its taking back last, and then does the right thing.
    Hesitates,
    IdlesForAnHour,
    /// The driver reports the arrival, drives off, claims a no-show if the phone offers that, and comes back.
    LeavesAfterArriving,
    /// The driver sets out with the passenger, and types the code only at the destination.
    TypesTheCodeLate,
    /// The node is killed and started again, and then the person does the right thing.
    Restarts,
    /// The person erases the contact details of all ended rides, and then does the right thing.
    Erases,
}

impl Deed {
    pub(super) const fn replaces_right_deed(self) -> bool {
        matches!(self, Self::Takes(..) | Self::IdlesForAnHour | Self::LeavesAfterArriving)
    }
}

/// What the passenger hands over at the end of the ride.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Cash {
    Fare,
    /// The fare, and a tip that the rider has also typed into the phone.
    FareAndTip,
    /// A part of the fare.
    Part,
    /// Whatever the driver's phone asks, which a mistake may have raised or lowered.
    AsAsked,
}

pub(super) const CASH: [Cash; 4] = [Cash::Fare, Cash::FareAndTip, Cash::Part, Cash::AsAsked];

/// What a person does in a phase instead of the right thing.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Mistake {
    pub(super) phase: Phase,
    pub(super) person: Person,
    pub(super) deed: Deed,
}

/// A phone is off from the start of one phase to the end of another.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Silence {
    pub(super) person: Person,
    pub(super) from: Phase,
    pub(super) through: Phase,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Story {
    /// The driver in whose car the passenger rides.
    pub(super) carrier: Option<Person>,
    pub(super) is_by_taximeter: bool,
    /// Whether the order has a limit, within which the rider's node signs a taximeter's sum.
    pub(super) has_limit: bool,
    pub(super) cash: Cash,
    /// Whether the two meet again afterwards, to pay a rest or to give a surplus back.
    pub(super) meets_again: bool,
    /// Whether the nodes sign with Ed25519, which is slower, and lets others read their files.
    pub(super) has_real_signatures: bool,
    pub(super) silence: Option<Silence>,
    pub(super) mistakes: Vec<Mistake>,
}

impl Story {
    pub(super) const fn fixed_fare(carrier: Option<Person>) -> Self {
        Self {
            carrier,
            is_by_taximeter: false,
            has_limit: false,
            cash: Cash::Fare,
            meets_again: true,
            has_real_signatures: true,
            silence: None,
            mistakes: Vec::new(),
        }
    }

    pub(super) fn taximeter(carrier: Option<Person>) -> Self {
        Self { is_by_taximeter: true, ..Self::fixed_fare(carrier) }
    }

    pub(super) fn with_limit(self) -> Self {
        Self { has_limit: true, ..self }
    }

    pub(super) fn paying(self, cash: Cash, meets_again: bool) -> Self {
        Self { cash, meets_again, ..self }
    }

    /// What the order agrees on, in cents. A taximeter's ride has it as its estimate.
    pub(super) const fn agreed_fare(&self) -> u64 {
        FIXED_FARE
    }

    /// What the trip really costs, in cents.
    pub(super) const fn fare(&self) -> u64 {
        if self.is_by_taximeter { TAXIMETER_SUM } else { FIXED_FARE }
    }

    /// This story without the mistakes that their makers take back. The time of those that were `made` passes all the
    /// same, so that the nodes' deadlines fall between the same deeds.
    pub(super) fn without_taken_back(&self, made: &[Mistake]) -> Self {
        let replace = |mistake: &Mistake| match mistake.deed {
            Deed::TakesBack(..) => {
                made.contains(mistake).then_some(Mistake { deed: Deed::Hesitates, ..*mistake })
            }
            _ => Some(*mistake),
        };
        Self { mistakes: self.mistakes.iter().filter_map(replace).collect(), ..self.clone() }
    }

    pub(super) fn silent(self, person: Person, from: Phase, through: Phase) -> Self {
        Self { silence: Some(Silence { person, from, through }), ..self }
    }

    pub(super) fn with(mut self, mistake: Mistake) -> Self {
        self.mistakes.push(mistake);
        self
    }

    pub(super) fn is_silent(&self, person: Person, phase: Phase) -> bool {
        self.silence.is_some_and(|silence| {
            silence.person == person && (silence.from..=silence.through).contains(&phase)
        })
    }

    /// Every truth with every silence, and without one.
    pub(super) fn all_without_mistakes() -> Vec<Self> {
        let carriers = [Some(Person::FirstDriver), Some(Person::SecondDriver), None];
        let truths = carriers.into_iter().flat_map(|carrier| {
            [Self::fixed_fare(carrier), Self::taximeter(carrier), Self::taximeter(carrier).with_limit()]
        });
        let mut stories = Vec::new();
        for truth in truths {
            for person in PEOPLE {
                for from in PHASES {
                    let ends = PHASES.into_iter().filter(|through| *through >= from);
                    stories.extend(ends.map(|through| truth.clone().silent(person, from, through)));
                }
            }
            stories.push(truth);
        }
        stories
    }
}

impl fmt::Display for Story {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.carrier {
            Some(driver) => write!(f, "The passenger rides with the {driver:?}")?,
            None => write!(f, "The passenger rides in neither car")?,
        }
        f.write_str(if self.is_by_taximeter { ", by the taximeter" } else { ", for a fixed fare" })?;
        f.write_str(if self.has_limit { " and with a limit." } else { "." })?;
        write!(
            f,
            " The cash is {:?}{}.",
            self.cash,
            if self.meets_again { ", and the two meet again" } else { "" }
        )?;
        if let Some(Silence { person, from, through }) = self.silence {
            write!(f, " The {person:?}'s phone is off from {from:?} through {through:?}.")?;
        }
        for Mistake { phase, person, deed } in &self.mistakes {
            write!(f, " In {phase:?}, the {person:?} {deed:?}.")?;
        }
        Ok(())
    }
}
