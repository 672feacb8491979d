//! How many cars a firm needs, in its owner's words.

use serde::{Deserialize, Serialize};

use crate::quoted::counted;
use crate::{Reason, RideOutcome, RunOutcome, Unserved};

/// The share of customers who are to be picked up within a time.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ServiceLevel {
    /// 0 to 1.
    pub share: f64,
    /// The longest wait, seconds.
    pub within_s: u32,
}

impl Default for ServiceLevel {
    fn default() -> Self {
        Self { share: 0.95, within_s: 900 }
    }
}

impl ServiceLevel {
    fn is_on_time(self, ride: &RideOutcome) -> bool {
        ride.wait_ms().is_some_and(|ms| ms <= u64::from(self.within_s) * 1_000)
    }

    /// The share of a run's customers who were picked up within the time.
    #[must_use]
    pub fn share_of(self, run: &RunOutcome) -> f64 {
        run.rides.iter().filter(|ride| self.is_on_time(ride)).count() as f64 / run.rides.len().max(1) as f64
    }
}

/// The service of one number of cars under one policy.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Tried {
    pub(super) fleet: u32,
    /// For each seed that ran.
    on_time_shares: Vec<f64>,
}

impl Tried {
    pub(super) fn worst(&self) -> f64 {
        self.on_time_shares.iter().copied().fold(1.0, f64::min)
    }

    /// The customers of 100 who were on time, over the seeds.
    fn spread(&self) -> String {
        let [worst, best] =
            [self.worst(), self.on_time_shares.iter().copied().fold(0.0, f64::max)].map(of_100);
        if worst == best { worst } else { format!("{worst} to {best}") }
    }
}

/// The fleets that one policy has run, the smallest first.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct PolicyAnswer {
    pub(super) policy: String,
    /// The smallest of them that met the level with every seed.
    cars: Option<u32>,
    pub(super) tried: Vec<Tried>,
}

impl PolicyAnswer {
    /// The fleet that suffices, or else the smallest with the best service.
    fn chosen(&self) -> Option<&Tried> {
        let best = self.tried.iter().rev().max_by(|one, other| one.worst().total_cmp(&other.worst()));
        self.tried.iter().find(|tried| Some(tried.fleet) == self.cars).or(best)
    }
}

/// The trips of one hour of the day, summed over all days.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Hour {
    pub(super) trips: u32,
    pub(super) on_time: u32,
}

/// The smallest fleet that meets a level of service, under each policy.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Answer {
    pub(super) level: ServiceLevel,
    /// Whether the fleets were searched for, and not named by the user.
    searched: bool,
    patience_s: u64,
    /// The first is the one that the user asks about.
    pub(super) policies: Vec<PolicyAnswer>,
    /// Of one run of [`Answer::fleet`].
    pub(super) hours: [Hour; 24],
    unserved: Unserved,
    /// What the owner must know about the input.
    notes: Vec<String>,
}

impl Answer {
    /// An answer without runs. `notes` say how the input was understood.
    #[must_use]
    pub fn new(level: ServiceLevel, searched: bool, notes: Vec<String>) -> Self {
        Self { level, searched, notes, ..Self::default() }
    }

    /// Adds a run. The answer is about the policy of the first.
    pub fn add(&mut self, run: &RunOutcome) {
        self.patience_s = run.patience_ms / 1_000;
        let policy = run.policy.to_string();
        let at = self.policies.iter().position(|known| known.policy == policy).unwrap_or_else(|| {
            self.policies.push(PolicyAnswer { policy, cars: None, tried: Vec::new() });
            self.policies.len() - 1
        });
        let own = &mut self.policies[at];
        let share = self.level.share_of(run);
        match own.tried.binary_search_by_key(&run.fleet, |tried| tried.fleet) {
            Ok(at) => own.tried[at].on_time_shares.push(share),
            Err(at) => own.tried.insert(at, Tried { fleet: run.fleet, on_time_shares: vec![share] }),
        }
        own.cars = own.tried.iter().find(|tried| tried.worst() >= self.level.share).map(|tried| tried.fleet);
    }

    /// The fleet that the answer is about: the smallest that suffices, or else the best.
    #[must_use]
    pub fn fleet(&self) -> Option<u32> {
        Some(self.policies.first()?.chosen()?.fleet)
    }

    /// Whether the fleets were searched for.
    #[must_use]
    pub const fn is_searched(&self) -> bool {
        self.searched
    }

    /// Takes the hours and the reasons from a run of [`Answer::fleet`], which starts at this hour of the day.
    pub fn illustrate(&mut self, run: &RunOutcome, unserved: Unserved, start_hour: u64) {
        self.unserved = unserved;
        self.hours = Default::default();
        for ride in &run.rides {
            let hour = &mut self.hours[((start_hour + ride.requested_ms / 3_600_000) % 24) as usize];
            hour.trips += 1;
            hour.on_time += u32::from(self.level.is_on_time(ride));
        }
    }

    /// A policy in the owner's words.
    pub(super) fn label(&self, policy: &str) -> String {
        match self.policies.iter().filter(|one| one.policy != "p2p").count() {
            _ if policy == "p2p" => "Hailmesh".to_owned(),
            1 => "A central dispatcher".to_owned(),
            _ => format!("A central dispatcher ({policy})"),
        }
    }

    pub(super) fn within(&self) -> String {
        format!("within {}", span(self.level.within_s.into()))
    }

    /// The answer: "12 cars pick up 95 of 100 customers within 15 minutes. A central dispatcher needs 11."
    #[must_use]
    pub fn headline(&self) -> String {
        let Some((first, others)) = self.policies.split_first() else { return String::new() };
        let level = format!("{} of 100 customers {}", of_100(self.level.share), self.within());
        let mut text = match first.cars {
            Some(1) => format!("1 car picks up {level}."),
            Some(cars) => format!("{cars} cars pick up {level}."),
            None if self.searched => format!("No fleet picks up {level}."),
            None => format!("No fleet that you named picks up {level}."),
        };
        for other in others {
            let who = self.label(&other.policy);
            text += &match other.cars {
                Some(cars) if self.searched => format!(" {who} needs {cars}."),
                Some(cars) => format!(" {who} does so with {cars}."),
                None => format!(
                    " {who} reaches {} of 100 at best.",
                    other.chosen().map(Tried::spread).unwrap_or_default()
                ),
            };
        }
        text
    }

    /// How sure the answer is, and why no fleet suffices if none does.
    #[must_use]
    pub fn explanation(&self) -> String {
        let Some((first, chosen)) = self.policies.first().and_then(|first| Some((first, first.chosen()?)))
        else {
            return String::new();
        };
        let runs = match chosen.on_time_shares.len() {
            1 => "one run".to_owned(),
            seeds => format!("{seeds} runs with different seeds"),
        };
        let mut text = format!(
            "With {}, {} of 100 were on time in {runs}",
            counted(chosen.fleet.into(), "car"),
            chosen.spread()
        );
        let other = match first.cars {
            Some(cars) => first.tried.iter().rfind(|tried| tried.fleet < cars),
            None => first.tried.last().filter(|last| last.fleet > chosen.fleet),
        };
        text.extend(
            other.map(|other| format!("; with {}, {}", counted(other.fleet.into(), "car"), other.spread())),
        );
        if first.cars.is_none() {
            text += &format!(". The commonest reason: {}", self.reason());
        }
        if !self.searched {
            text += ". Without --fleet and --cars, the smallest fleet is searched for";
        }
        text + &format!(". Customers give up after {}.", span(self.patience_s))
    }

    fn reason(&self) -> &'static str {
        let commonest = self
            .unserved
            .counts()
            .into_iter()
            .filter(|(_, count)| *count > 0)
            .max_by_key(|(_, count)| *count);
        match commonest.map(|(reason, _)| reason) {
            Some(Reason::TooManyPeople) => "parties have more people than a car has seats",
            Some(Reason::TooDear) => "the fare is more than customers accept",
            Some(Reason::Declined) => "drivers decline, or do not answer",
            Some(Reason::NoFreeCar) => "the cars within reach are busy",
            Some(Reason::TooFar) | None => "pickups lie too far from where free cars wait",
            Some(Reason::Missed) => "a free car could have come in time, and was not sent",
        }
    }

    pub(super) fn notes(&self) -> &[String] {
        &self.notes
    }

    /// The customers of 100 who were on time: the heads, and a row for each fleet. The caller must escape the heads.
    #[must_use]
    pub fn table(&self) -> (Vec<String>, Vec<Vec<String>>) {
        let fleets: std::collections::BTreeSet<u32> =
            self.policies.iter().flat_map(|one| &one.tried).map(|tried| tried.fleet).collect();
        let row = |fleet: u32| {
            let cell = |one: &PolicyAnswer| {
                one.tried
                    .iter()
                    .find(|tried| tried.fleet == fleet)
                    .map_or_else(|| "not run".to_owned(), |tried| tried.spread() + " %")
            };
            [fleet.to_string()].into_iter().chain(self.policies.iter().map(cell)).collect()
        };
        let heads = self.policies.iter().map(|one| format!("{}: on time", self.label(&one.policy)));
        (["Cars".to_owned()].into_iter().chain(heads).collect(), fleets.into_iter().map(row).collect())
    }
}

/// A share in per cent, rounded down so that a miss never reads as the level.
fn of_100(share: f64) -> String {
    ((share * 1e3 + 1e-6).floor() / 10.0).to_string()
}

fn span(seconds: u64) -> String {
    if seconds.is_multiple_of(60) { counted(seconds / 60, "minute") } else { counted(seconds, "second") }
}
