//! The person at a node: looks at what it shows and does what is next, also after a kill. A
//! person remembers what it has seen, and repeats what its node has forgotten.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use hailmesh_market::{Action, RideOrder, RideView, Role, Snapshot};
use hailmesh_node::{NodeError, NodeHandle};
use hailmesh_sim::cluster::people::{DriverHabit, RiderHabit, THERE, ride_request, rides_had, usd, was_firm};
use hailmesh_types::Text;
use hailmesh_wire::RideState;
use serde_json::{Value, json};

use crate::scenario::{CORNER, Scenario};

/// How long before the same thing is tried again.
const REPEAT_INTERVAL: Duration = Duration::from_millis(500);

/// A person and its memory.
pub(crate) struct Person {
    scenario: Scenario,
    role: Role,
    tried: Option<(RideState, Instant)>,
    /// Boarding codes that riders have said, by agreement.
    heard: BTreeMap<String, String>,
    /// The boarding codes that this rider has said.
    told: BTreeSet<String>,
    haggled: bool,
    rated: bool,
    says_rated: bool,
    /// This is its first process.
    is_first: bool,
}

/// How a node stands, as its user sees it.
pub(crate) struct Look;

impl Look {
    /// Everything that the watcher wants to know. `number` is that of its question.
    pub(crate) fn of(rides: &[RideView], snapshot: &Snapshot, done: bool, number: u64) -> Value {
        let rides: Vec<Value> = rides
            .iter()
            .map(|ride| {
                json!({
                    "ride": ride.ride.to_string(),
                    "state": ride.state.to_string(),
                    "agreement": ride.agreement.map(|agreement| agreement.to_string()),
                    "firm": was_firm(ride),
                })
            })
            .collect();
        json!({
            "rides": rides, "outbox": snapshot.outbox, "lane": snapshot.state.name(), "done": done,
            "accused": snapshot.bans + snapshot.evidence, "number": number,
        })
    }
}

impl Person {
    pub(crate) fn new(scenario: Scenario, role: Role, rated: bool, is_first: bool) -> Self {
        let (heard, told) = (BTreeMap::new(), BTreeSet::new());
        Self { scenario, role, tried: None, heard, told, haggled: false, rated, says_rated: false, is_first }
    }

    /// A rider says its code.
    pub(crate) fn hear(&mut self, agreement: &str, code: &str) {
        self.heard.insert(agreement.to_owned(), code.to_owned());
    }

    /// What this person says to the others.
    pub(crate) fn tells(&mut self, rides: &[RideView]) -> Vec<String> {
        let mut lines = Vec::new();
        for ride in rides {
            if let (Some(agreement), Some(code)) = (ride.agreement, &ride.boarding_code)
                && self.role == Role::Rider
                && self.told.insert(agreement.to_string())
            {
                lines.push(format!("CODE {agreement} {}", code.expose()));
            }
        }
        let leaves = self.role == Role::Rider && self.scenario.rider == RiderHabit::StartsAgain;
        let is_firm = |ride: &RideView| was_firm(ride) && !ride.state.is_over();
        if leaves && self.is_first && rides.iter().any(is_firm) {
            self.is_first = false;
            lines.push("AGAIN".to_owned());
        }
        if std::mem::take(&mut self.says_rated) {
            lines.push("RATED".to_owned());
        }
        lines
    }

    /// Whether nothing more is wanted.
    pub(crate) fn is_done(&self, rides: &[RideView]) -> bool {
        let is_over = rides.iter().all(|ride| ride.state.is_over());
        match self.role {
            Role::Driver => is_over,
            Role::Rider => is_over && self.is_satisfied(rides) && self.ask_or_rate(rides).is_none(),
        }
    }

    fn is_satisfied(&self, rides: &[RideView]) -> bool {
        rides_had(rides) > usize::from(self.scenario.again)
    }

    /// Does what is next, if anything.
    pub(crate) async fn act(&mut self, node: &NodeHandle) {
        let Ok(rides) = node.rides().await else { return };
        let open = rides.iter().find(|ride| !ride.state.is_over());
        let (command, state) = match (self.role, open) {
            (_, Some(ride)) => {
                let next = if self.role == Role::Driver {
                    self.drive(ride, &rides)
                } else {
                    self.ride(ride, &rides)
                };
                (next, ride.state)
            }
            (Role::Driver, None) => (None, RideState::Unknown),
            (Role::Rider, None) => (self.ask_or_rate(&rides), RideState::Unknown),
        };
        let Some(command) = command else { return };
        let now = Instant::now();
        if self.tried.is_some_and(|(last, at)| last == state && now < at + REPEAT_INTERVAL) {
            return;
        }
        self.tried = Some((state, now));
        let (rates, haggles) = (matches!(command, Action::Rate(..)), matches!(command, Action::Counter(..)));
        let answer = node.execute(command).await;
        // What is refused is tried again, as long as it is still next; but for an opinion that
        // was given just before the kill.
        let is_said = rates && matches!(answer, Err(NodeError::Refused(_)));
        self.haggled |= haggles && answer.is_ok();
        self.rated |= rates && (answer.is_ok() || is_said);
        self.says_rated |= self.rated && rates;
    }

    fn drive(&self, ride: &RideView, rides: &[RideView]) -> Option<Action> {
        let habit = if rides_had(rides) == 0 { self.scenario.driver } else { DriverHabit::Drives };
        let code = ride.agreement.and_then(|agreement| self.heard.get(&agreement.to_string()));
        habit.next_action(ride, self.haggled, code.cloned())
    }

    fn ride(&self, ride: &RideView, rides: &[RideView]) -> Option<Action> {
        // The driver has cancelled, and there is no other car to wait for.
        if ride.state == RideState::Requested && was_firm(ride) {
            return Some(Action::Cancel(ride.ride));
        }
        // The second ride only shows how the slots go on.
        let habit = if rides_had(rides) == 0 { self.scenario.rider } else { RiderHabit::Cancels };
        habit.next_action(ride, false)
    }

    fn ask_or_rate(&self, rides: &[RideView]) -> Option<Action> {
        if !self.is_satisfied(rides) {
            let max_fare = (self.scenario.driver == DriverHabit::Haggles).then(|| usd(900));
            return Some(Action::from(RideOrder { max_fare, ..ride_request(CORNER, THERE) }));
        }
        if !self.scenario.rates || self.rated {
            return None;
        }
        let completed = rides.iter().find(|ride| ride.state == RideState::Completed)?;
        Some(Action::Rate(completed.ride, 5, Text::default()))
    }
}
