//! The planner decides which of the ranked cars a search asks now (P5.8). It is given each car's turn (`turn`) and the
//! backoffs after refusals (`conduct`).
//!
//! [`plan`] is pure. Each of its stages lets the search go on to the next, or pauses it. `evaluation` sends the questions.

mod change;
mod deciding;
mod drives;
mod pace;
mod pick;
mod reason;
#[cfg(test)]
mod tests;

use hailmesh_types::{Duration, Timestamp};

use super::choice::{Ranked, Survey};
use super::search::Search;
use crate::codes::WaitsFor;
use crate::matching::DECISION_PERIOD;
use crate::peers::link::LinkSnapshot;

pub(super) use self::deciding::{ANSWER_TIME, FAR_BETTER_BY_MIN, QUEUED_MAX, SLOWEST_ANSWER_TIME};

/// The longest time between two evaluations of a search without a car.
const EVALUATION_INTERVAL_MAX: Duration = Duration::from_secs(5);

/// What a search does now.
pub(super) struct Plan<'a> {
    pub(super) questions: Vec<(Question, &'a Ranked)>,
    /// Whether the rider confirms the pending ACCEPT.
    pub(super) confirms: bool,
    /// Whether a REQUEST waits for room in the window.
    pub(super) lacks_room: bool,
    /// None if only news can change the plan.
    pub(super) next_evaluation_at: Option<Timestamp>,
    pub(super) waits_for: WaitsFor,
}

/// What a rider can ask of a car.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Question {
    /// An empty frame, which opens a connection ahead of a REQUEST (P12.3).
    Dial,
    /// How far the car is (P5.20).
    Probe,
    /// Whether it takes the ride. A car that tells its drive is to agree only within the limit.
    Request { limit: Option<Duration> },
}

/// A search asks no further car until this time, or until news comes.
struct Pause {
    until: Option<Timestamp>,
}

struct Planner<'s, 'a> {
    search: &'s Search,
    cars: &'a Survey,
    link: LinkSnapshot,
    now: Timestamp,
    /// Orders the cars where chance decides.
    salt: u64,
    questions: Vec<(Question, &'a Ranked)>,
    confirms: bool,
    lacks_room: bool,
    awaits_drives: bool,
}

pub(super) fn plan<'a>(
    search: &Search,
    cars: &'a Survey,
    link: LinkSnapshot,
    now: Timestamp,
    salt: u64,
) -> Plan<'a> {
    let mut planner = Planner {
        search,
        cars,
        link,
        now,
        salt,
        questions: Vec::new(),
        confirms: false,
        lacks_room: false,
        awaits_drives: false,
    };
    let (Ok(pause) | Err(pause)) = planner.run_stages();
    let next_evaluation_at = pause.until.into_iter().chain(next_turn(search, cars, now)).min();
    let waits_for = planner.waits_for();
    let Planner { questions, confirms, lacks_room, .. } = planner;
    Plan { questions, confirms, lacks_room, next_evaluation_at, waits_for }
}

impl<'a> Planner<'_, 'a> {
    fn run_stages(&mut self) -> Result<Pause, Pause> {
        self.change_car()?;
        self.weigh_pending_accept()?;
        self.dial_ahead();
        let drives_due = self.learn_drives();
        self.awaits_drives = drives_due.is_some();
        let car = self.pick(drives_due)?;
        self.limit_open_requests()?;
        self.keep_pace(car)?;
        self.fit_window()?;
        Ok(self.request(car))
    }

    fn ask(&mut self, question: Question, car: &'a Ranked) {
        self.link.room = self.link.room.saturating_sub(1);
        self.link.spare_room = self.link.spare_room.min(self.link.room);
        self.questions.push((question, car));
    }

    /// The pause until an open REQUEST counts as silent, or lets a further phone ring.
    fn pause_for_answers(&self) -> Pause {
        let silent = self.search.asks.values().filter_map(|asked| asked.silent_at());
        let changes = silent.chain(self.search.widens_at(self.now));
        Pause { until: changes.filter(|at| *at > self.now).min() }
    }
}

/// When the next car's turn comes or a backoff ends. A search without a car also evaluates the market again without a cause.
fn next_turn(search: &Search, cars: &Survey, now: Timestamp) -> Option<Timestamp> {
    let turns = cars.ranked.iter().map(|car| car.due).filter(|due| *due > now);
    let retries = search.conducts.backoffs(now).map(|backoff| backoff.until);
    let latest = cars.change_limit.is_none().then(|| now + EVALUATION_INTERVAL_MAX);
    turns.chain(retries).chain(latest).min().map(|at| at.max(now + DECISION_PERIOD))
}
