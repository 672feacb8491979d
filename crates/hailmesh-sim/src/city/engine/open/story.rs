//! The story of a ride: what its node did and was told, and the faults that struck the node meanwhile.

use std::cmp::Reverse;
use std::fmt::Write as _;

use hailmesh_market::codes::Refusal;
use hailmesh_market::{Action, MovementEntry, NoteCommand, Response, RideId, RideView, Update};
use hailmesh_types::{Money, visible};
use hailmesh_wire::{MovementKind, RideState};

use super::rides::RideLog;
use super::{ExternalId, OpenRun};
use crate::start_time::WARM_UP_MS;

/// Maximum number of stories that a failure prints.
const STORIES_MAX: usize = 4;

/// One step of a story.
pub(super) struct Line {
    at_ms: u64,
    /// Orders the lines of one moment.
    number: u64,
    text: String,
    is_fault: bool,
}

impl OpenRun {
    fn line(&mut self, text: String, is_fault: bool) -> Line {
        self.next_due += 1;
        Line { at_ms: self.now_ms, number: self.next_due, text, is_fault }
    }

    /// Adds something that has happened to a node to the stories of its open rides.
    pub fn note(&mut self, id: ExternalId, what: &str) {
        let line = self.line(format!("the node {what}"), false);
        self.nodes[id.0].lines.push(line);
    }

    /// As [`OpenRun::note`], for a fault. The rides that it affects are the first suspects of a failure.
    pub fn note_fault(&mut self, id: ExternalId, what: &str) {
        let line = self.line(format!("the node {what}"), true);
        self.nodes[id.0].lines.push(line);
    }

    /// Adds a fault that was aimed at a ride to its story, even after its end. That ride is the very first suspect.
    pub fn note_fault_of_ride(&mut self, id: ExternalId, ride: RideId, text: String) {
        let line = self.line(text, true);
        self.rides.entry((id, ride)).or_default().lines.push(line);
    }

    fn note_of_ride(&mut self, id: ExternalId, ride: RideId, text: String) {
        let line = self.line(text, false);
        self.rides.entry((id, ride)).or_default().lines.push(line);
    }

    pub(super) fn tell_of_action(
        &mut self,
        id: ExternalId,
        action: &Action,
        result: &Result<Response, Refusal>,
    ) {
        let (ride, verb) = match (action, result) {
            (Action::GoOnline(_), Ok(_)) => return self.note(id, "goes online"),
            (Action::GoOffline, Ok(_)) => return self.note(id, "goes offline"),
            (Action::Order(_), Err(refusal)) => {
                return self.note(id, &format!("refuses an order: {refusal}"));
            }
            (Action::Order(_), Ok(Response::Ride(ride))) => (*ride, "orders"),
            (Action::ForCar(_, action), _) => return self.tell_of_action(id, action, result),
            // The SDK asks early to learn how long it has to wait.
            (Action::NoShow(_), Err(Refusal::TooEarly { .. })) => return,
            _ => {
                let Some(step) = Self::step_of(action) else { return };
                step
            }
        };
        let refused = result.as_ref().err().map(|refusal| format!("; refused: {refusal}"));
        self.note_of_ride(id, ride, format!("the application {verb}{}", refused.unwrap_or_default()));
    }

    /// The ride of an action, and what the application does by it, as in "the application sends a bill".
    #[must_use]
    pub const fn step_of(action: &Action) -> Option<(RideId, &'static str)> {
        let (ride, verb) = match action {
            Action::Accept(ride) | Action::AcceptFare(ride, _) => (ride, "accepts"),
            Action::Decline(ride) => (ride, "declines"),
            Action::Cancel(ride) | Action::CancelWithin(ride, _) => (ride, "cancels"),
            Action::Arrive(ride) => (ride, "reports the arrival"),
            Action::Board(ride, _) => (ride, "enters a code"),
            Action::BoardUnconfirmed(ride) => (ride, "boards without a code"),
            Action::Complete(ride, _) | Action::CompleteByTaximeter(ride, ..) => (ride, "sends a bill"),
            Action::AnswerBoarding(ride, true) => (ride, "confirms the boarding"),
            Action::AnswerBoarding(ride, false) => (ride, "denies the boarding"),
            Action::Correct(ride, _) => (ride, "proposes a correction"),
            Action::NoShow(ride) => (ride, "claims a no-show"),
            Action::Note(NoteCommand::Text(ride, _)) => (ride, "sends a message"),
            Action::Note(NoteCommand::Record(ride, MovementEntry { kind: MovementKind::Refund, .. })) => {
                (ride, "records a refund")
            }
            Action::Note(NoteCommand::Paid(ride, ..) | NoteCommand::Record(ride, _)) => {
                (ride, "records the payment")
            }
            Action::Confirmed(action) => return Self::step_of(action),
            Action::Note(NoteCommand::CorrectPayment(ride, ..)) => (ride, "corrects the payment"),
            _ => return None,
        };
        Some((*ride, verb))
    }

    pub(super) fn tell_of_event(&mut self, id: ExternalId, event: &Update, view: Option<&RideView>) {
        let (ride, text) = match event {
            Update::Ride { ride, state, reason, .. } => {
                let details =
                    reason.iter().map(ToString::to_string).chain(view.and_then(|view| sum_of(view, *state)));
                (
                    ride,
                    details.fold(state.name().replace('_', " "), |text, detail| format!("{text}: {detail}")),
                )
            }
            Update::FareDisputed { ride, objection, .. } => {
                (ride, format!("the bill needs consent: {objection}"))
            }
            Update::BoardingRefused { ride, refusal } => (ride, format!("boarding is refused: {refusal}")),
            Update::Notice(notice) => return self.tell_of_notice(id, &notice.to_string()),
            _ => return,
        };
        self.note_of_ride(id, *ride, text);
    }

    /// A notice about a ride begins with that ride's name (P8.13).
    fn tell_of_notice(&mut self, id: ExternalId, notice: &str) {
        let of_ride = notice.split_once(": ").and_then(|(name, text)| {
            let views = self
                .rides
                .iter()
                .filter(|((node, _), _)| *node == id)
                .filter_map(|(_, log)| log.view.as_ref());
            Some((views.rev().find(|view| view.name.as_deref() == Some(name))?.ride, text))
        });
        match of_ride {
            Some((ride, text)) => self.note_of_ride(id, ride, format!("the node says: {text}")),
            None => self.note(id, &format!("says: {notice}")),
        }
    }

    /// The story of a ride, with a line for each step.
    #[must_use]
    pub fn story(&self, id: ExternalId, ride: RideId) -> String {
        let Some(log) = self.rides.get(&(id, ride)) else { return String::new() };
        let name = log.view.as_ref().and_then(|view| view.name.clone()).unwrap_or_else(|| ride.to_string());
        let open = if is_open(log) { ", still open" } else { "" };
        let mut lines: Vec<&Line> = log.lines.iter().chain(self.lines_of_node(id, log)).collect();
        lines.sort_by_key(|line| line.number);
        told(format!("ride {name} of {}{open}", self.nodes[id.0].name), lines)
    }

    /// What happened to a node while a ride was open.
    fn lines_of_node<'a>(
        &'a self,
        id: ExternalId,
        log: &RideLog,
    ) -> impl Iterator<Item = &'a Line> + use<'a> {
        let first = log.lines.first().map_or(u64::MAX, |line| line.number);
        let last = log.lines.last().filter(|_| !is_open(log)).map_or(u64::MAX, |line| line.number);
        self.nodes[id.0].lines.iter().filter(move |line| (first..=last).contains(&line.number))
    }

    /// The seeds, and the stories of the rides that a failure at this moment is likely about.
    #[must_use]
    pub fn stories_in_question(&self) -> String {
        format!(
            "the city with {} has failed at {}\n{}",
            self.seeds,
            clock(self.now_ms),
            self.stories_around(self.now_ms)
        )
    }

    /// The stories of the rides that had begun by a time: those that a fault struck, open ones, then the latest.
    pub(super) fn stories_around(&self, at_ms: u64) -> String {
        let begun =
            self.rides.iter().filter(|(_, log)| log.lines.first().is_some_and(|line| line.at_ms <= at_ms));
        let mut suspects: Vec<_> = begun.collect();
        suspects.sort_by_cached_key(|((id, _), log)| {
            let is_struck = self.lines_of_node(*id, log).any(|line| line.is_fault && line.at_ms <= at_ms);
            let last_ms = log.lines.last().map_or(0, |line| line.at_ms);
            let is_aimed_at = log.lines.iter().any(|line| line.is_fault && line.at_ms <= at_ms);
            Reverse((is_aimed_at, is_struck, is_open(log) || last_ms >= at_ms, last_ms.min(at_ms)))
        });
        if suspects.is_empty() {
            return "the application's nodes have had no ride\n".to_owned();
        }
        let stories = suspects.iter().take(STORIES_MAX).map(|((id, ride), _)| self.story(*id, *ride));
        let untold = suspects.len().saturating_sub(STORIES_MAX);
        stories.chain((untold > 0).then(|| format!("and {untold} more rides\n"))).collect()
    }
}

fn is_open(log: &RideLog) -> bool {
    log.view.as_ref().is_some_and(|view| view.state.is_open())
}

/// The sum that matters in a state.
fn sum_of(view: &RideView, state: RideState) -> Option<String> {
    let (fare, currency) = view.fare?;
    let (amount, kind) = match (view.total.filter(|_| view.signed).or(view.conceded), view.claimed) {
        _ if state == RideState::Firm => (fare, "agreed"),
        (Some(signed), _) if state.is_over() => (signed, "signed by both"),
        (_, Some(claimed)) if state.is_over() => (claimed, "claimed by the driver"),
        _ => return None,
    };
    Some(format!("{} {kind}", Money { amount, currency }))
}

fn told(heading: String, lines: Vec<&Line>) -> String {
    let mut story = format!("{}:\n", visible(&heading));
    for line in lines {
        // Writing to a String cannot fail.
        let _ = writeln!(story, "  {:>8}  {}", clock(line.at_ms), visible(&line.text));
    }
    story
}

/// Minutes and seconds since the opening.
fn clock(at_ms: u64) -> String {
    let tenths = at_ms.saturating_sub(WARM_UP_MS) / 100;
    format!("{}:{:02}.{}", tenths / 600, tenths / 10 % 60, tenths % 10)
}
