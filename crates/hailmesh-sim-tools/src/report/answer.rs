//! How many cars a taxi company needs, in its owner's words.

use std::collections::{BTreeMap, BTreeSet};

use hailmesh_sim::quoted::counted;
use hailmesh_sim::scenario::{DEFAULT_SEATS, LeftOut, VehicleStart};
use hailmesh_sim::{Reason, RideOutcome, RunOutcome, Unserved};
use serde::{Deserialize, Serialize};

use crate::trip_files::Reading;

/// An answer above this multiple of the minimum fleet, plus one car, gets an explanation.
const UNEXPLAINED_FACTOR_MAX: f64 = 1.3;

/// Which car takes which trip moves an answer by one car in so many.
const CARS_PER_NOISE_CAR: u32 = 10;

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
    /// How far below the answer a fleet comes within a standard error of the level, and at least the usual noise.
    fn noise_cars(&self, level: ServiceLevel, trips: usize) -> Option<u32> {
        let cars = self.cars?;
        let standard_error =
            (level.share * (1.0 - level.share)).max(1.0 / trips as f64).sqrt() / (trips as f64).sqrt();
        let nearly_enough = self.tried.iter().find(|tried| tried.worst() >= level.share - standard_error)?;
        Some(Answer::usual_noise_cars(cars).max(cars - nearly_enough.fleet))
    }

    /// The fleet that suffices, or else the smallest with the best service.
    fn chosen(&self) -> Option<&Tried> {
        let best = self.tried.iter().rev().max_by(|left, right| left.worst().total_cmp(&right.worst()));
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
    /// The requests that count in no share. Only a stored report can have any.
    #[serde(default)]
    unservable: BTreeSet<u32>,
    /// The fewest cars for all trips, with full foresight and no waiting.
    minimum_fleet: Option<u32>,
    /// By how many cars chance can move the answer of a search.
    noise_cars: Option<u32>,
    /// How many cars fewer a dispatcher needs with fixed stands that are chosen from all trips.
    #[serde(default)]
    fixed_stands_saving: u32,
    /// Why the next smaller fleet has lost customers.
    #[serde(default)]
    unserved_with_fewer: Unserved,
    #[serde(default)]
    booked_share: f64,
    /// The hours and seats of the cars, and the rows that were left out.
    #[serde(default)]
    conditions: String,
}

impl Answer {
    /// An answer without runs. `notes` say how the input was understood.
    #[must_use]
    pub fn new(level: ServiceLevel, searched: bool, notes: Vec<String>) -> Self {
        Self { level, searched, notes, ..Self::default() }
    }

    /// Takes what a search has found beside its runs.
    pub const fn set_bounds(&mut self, minimum_fleet: u32, fixed_stands_saving: u32) {
        self.minimum_fleet = Some(minimum_fleet);
        self.fixed_stands_saving = fixed_stands_saving;
    }

    /// Whether a fleet is so far above the minimum that this needs an explanation.
    #[must_use]
    pub fn is_far_above(cars: u32, minimum_fleet: u32) -> bool {
        f64::from(cars) - 1.0 > UNEXPLAINED_FACTOR_MAX * f64::from(minimum_fleet)
    }

    /// By how many cars chance can move any answer of a search.
    #[must_use]
    pub const fn usual_noise_cars(cars: u32) -> u32 {
        cars.div_ceil(CARS_PER_NOISE_CAR)
    }

    /// Takes the input, the cars of [`Answer::fleet`], and the losses of the next smaller fleet.
    pub fn describe(&mut self, reading: &Reading, cars: &[VehicleStart], unserved_with_fewer: Unserved) {
        let Reading { scenario, operations, .. } = reading;
        self.unserved_with_fewer = unserved_with_fewer;
        self.booked_share = operations.booking_count() as f64 / scenario.requests.len().max(1) as f64;
        let mut sentences = vec![reading.working_hours_in_words()];
        if operations.has_fixed_stands {
            sentences.push("Each car has a fixed stand, and returns to it after a ride.".to_owned());
        }
        let first = self.policies.first().filter(|_| self.searched);
        self.noise_cars = first.and_then(|first| first.noise_cars(self.level, scenario.requests.len()));
        let mut large_cars = BTreeMap::new();
        for car in cars.iter().filter(|car| car.seats > DEFAULT_SEATS) {
            *large_cars.entry(car.seats).or_insert(0) += 1;
        }
        let large_cars =
            large_cars.iter().map(|(seats, count)| format!("{} with {seats} seats", counted(*count, "car")));
        sentences.extend(listed("The fleet includes", large_cars));
        if let hires @ 1.. =
            (0..).take(scenario.requests.len()).filter(|trip| operations.hire_ms(*trip) > 0).count()
        {
            let hires = counted(hires as u64, "trip");
            sentences
                .push(format!("On {hires} the car waits or leaves the map, so the recorded time counts."));
        }
        sentences.extend(listed("Left out:", scenario.left_out.iter().map(LeftOut::in_words)));
        self.conditions = sentences.join(" ");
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
        match self.policies.iter().filter(|answer| answer.policy != "p2p").count() {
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
        if !self.unservable.is_empty() {
            let trips = counted(self.unservable.len() as u64, "trip");
            text += &format!(" This leaves out {trips} that no fleet reaches in time.");
        }
        for other in others {
            let who = self.label(&other.policy);
            text += &match other.cars {
                Some(cars) if self.searched => format!(" {who} needs {cars}."),
                Some(cars) => format!(" {who} does so with {cars}."),
                None => {
                    format!(" {who} reaches {} of 100 at best.", other.chosen().map_or_default(Tried::spread))
                }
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
            text += &format!(". The commonest reason: {}", Self::reason(self.unserved));
        }
        if let Some(cars) = self.noise_cars {
            text += &format!(". Chance can move the answer by {}", counted(cars.into(), "car"));
        }
        if self.noise_cars.is_some() && self.fixed_stands_saving > 0 {
            let cars = counted(self.fixed_stands_saving.into(), "car");
            text += &format!(", and fixed stands that are chosen from these very trips could save {cars}");
        }
        if !self.searched {
            text += ". Without --fleet and --cars, the smallest fleet is searched for";
        }
        text + &format!(". Customers give up after {}.", span(self.patience_s))
    }

    /// The paragraphs below the headline. The caller must escape them.
    #[must_use]
    pub fn paragraphs(&self) -> Vec<String> {
        let all = [Some(self.explanation()), self.comparison_with_minimum(), Some(self.conditions.clone())];
        all.into_iter().flatten().filter(|text| !text.is_empty()).collect()
    }

    fn comparison_with_minimum(&self) -> Option<String> {
        let minimum = self.minimum_fleet?;
        let text = format!(
            "If all trips were known in advance, {} could pick up every customer without any wait.",
            counted(minimum.into(), "car")
        );
        Some(match self.policies.first()?.cars {
            Some(cars) if cars < minimum => {
                format!("{text} Fewer suffice here, because customers wait and a few may be missed.")
            }
            Some(cars) if Self::is_far_above(cars, minimum) => format!(
                "{text} Far more are needed here: {} of 100 trips are booked ahead, and with fewer cars, {}.",
                of_100(self.booked_share),
                Self::reason(self.unserved_with_fewer)
            ),
            _ => text,
        })
    }

    fn reason(unserved: Unserved) -> &'static str {
        let commonest =
            unserved.counts().into_iter().filter(|(_, count)| *count > 0).max_by_key(|(_, count)| *count);
        match commonest.map(|(reason, _)| reason) {
            Some(Reason::TooManyPeople) => "parties have more people than a car has seats",
            Some(Reason::TooDear) => "the fare is more than customers accept",
            Some(Reason::Declined) => "drivers decline, or do not answer",
            Some(Reason::NoFreeCar) => "the cars within reach are busy or off duty",
            Some(Reason::Missed) => "a free car could have come in time, and was not sent",
            _ => "pickups lie too far from where free cars wait",
        }
    }

    pub(super) fn notes(&self) -> &[String] {
        &self.notes
    }

    /// The customers of 100 who were on time: the heads, and a row for each fleet. The caller must escape the heads.
    #[must_use]
    pub fn table(&self) -> (Vec<String>, Vec<Vec<String>>) {
        let fleets: BTreeSet<u32> =
            self.policies.iter().flat_map(|answer| &answer.tried).map(|tried| tried.fleet).collect();
        let row = |fleet: u32| {
            let cell = |answer: &PolicyAnswer| {
                answer
                    .tried
                    .iter()
                    .find(|tried| tried.fleet == fleet)
                    .map_or_else(|| "not run".to_owned(), |tried| tried.spread() + " %")
            };
            [fleet.to_string()].into_iter().chain(self.policies.iter().map(cell)).collect()
        };
        let heads = self.policies.iter().map(|answer| format!("{}: on time", self.label(&answer.policy)));
        (["Cars".to_owned()].into_iter().chain(heads).collect(), fleets.into_iter().map(row).collect())
    }
}

/// A sentence that lists some parts; none without parts.
fn listed(start: &str, parts: impl Iterator<Item = String>) -> Option<String> {
    parts.reduce(|all, part| format!("{all}, {part}")).map(|all| format!("{start} {all}."))
}

/// A share in per cent, rounded down so that a miss never reads as the level.
fn of_100(share: f64) -> String {
    ((share * 1e3 + 1e-6).floor() / 10.0).to_string()
}

fn span(seconds: u64) -> String {
    if seconds.is_multiple_of(60) { counted(seconds / 60, "minute") } else { counted(seconds, "second") }
}
