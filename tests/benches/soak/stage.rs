//! The shared state of a soak: the nodes, the observations, and the meetings of riders and
//! drivers.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use hailmesh::client::Client;
use hailmesh_market::Role as Side;
use hailmesh_sim::checker::Receipts;
use serde_json::{Value, json};
use tokio::sync::{Notify, broadcast};

use crate::node::{Node, ProcessMessage, Role, command};

/// How long a running node may be silent, or refuse to sign.
const SILENCE_TIMEOUT: Duration = Duration::from_mins(1);

/// An event that a kill may wait for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum KillTrigger {
    /// A rider has just asked for a ride.
    Asked(usize),
    /// A driver has just signed an ACCEPT.
    Held(usize),
}

/// An ended ride, as one side reports it.
#[derive(Debug, Clone)]
pub(crate) struct Ended {
    pub(crate) state: String,
    pub(crate) reason: String,
    pub(crate) was_firm: bool,
    pub(crate) is_verified: bool,
}

/// The observations so far.
#[derive(Default)]
pub(crate) struct Observations {
    /// Ended rides, by node and name.
    pub(crate) ended: BTreeMap<(usize, String), Ended>,
    /// Agreements that are binding now, by node.
    pub(crate) bound: BTreeMap<usize, String>,
    /// Numbers of open rides and of unanswered statements, by node.
    pub(crate) open: BTreeMap<usize, (usize, u64)>,
    pub(crate) kills: BTreeMap<&'static str, u64>,
    pub(crate) restarts: u64,
    /// Times from the restart of a killed process to `Ready.`.
    pub(crate) ready: Vec<Duration>,
    pub(crate) receipts: Receipts,
    pub(crate) violations: Vec<String>,
    /// Other observations, with their number.
    pub(crate) notes: BTreeMap<String, u64>,
    answered: BTreeMap<usize, Instant>,
    halted: BTreeMap<usize, Instant>,
}

/// Rider and driver of an agreement, and the rider's boarding code.
#[derive(Debug, Default, Clone)]
pub(crate) struct Meeting {
    pub(crate) rider: Option<usize>,
    pub(crate) driver: Option<usize>,
    pub(crate) code: Option<String>,
}

pub(crate) struct SharedState {
    pub(crate) nodes: Vec<Node>,
    pub(crate) folder: PathBuf,
    pub(crate) seed: u64,
    pub(crate) begun: Instant,
    pub(crate) moments: broadcast::Sender<KillTrigger>,
    /// Set at the end: no more rides and no more kills.
    pub(crate) is_closing: AtomicBool,
    pub(crate) closing: Notify,
    board: Mutex<Observations>,
    kerb: Mutex<BTreeMap<String, Meeting>>,
}

impl SharedState {
    pub(crate) fn new(nodes: Vec<Node>, folder: PathBuf, seed: u64) -> Self {
        Self {
            nodes,
            folder,
            seed,
            begun: Instant::now(),
            moments: broadcast::Sender::new(64),
            is_closing: AtomicBool::new(false),
            closing: Notify::new(),
            board: Mutex::default(),
            kerb: Mutex::default(),
        }
    }

    pub(crate) fn board(&self) -> MutexGuard<'_, Observations> {
        self.board.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn kerb(&self) -> MutexGuard<'_, BTreeMap<String, Meeting>> {
        self.kerb.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn close(&self) {
        self.is_closing.store(true, Ordering::SeqCst);
        self.closing.notify_waiters();
    }

    pub(crate) fn is_closing(&self) -> bool {
        self.is_closing.load(Ordering::SeqCst)
    }

    /// Reports a violation.
    pub(crate) fn violation(&self, what: String) {
        let mut board = self.board();
        if !board.violations.contains(&what) {
            println!("{}", json!({ "violation": what, "at_s": self.begun.elapsed().as_secs() }));
            board.violations.push(what);
        }
    }

    pub(crate) fn note(&self, what: String) {
        *self.board().notes.entry(what).or_default() += 1;
    }

    /// Handles a message of a process.
    pub(crate) fn told(&self, told: &ProcessMessage) {
        match told {
            ProcessMessage::Panic(node, line) => {
                self.violation(format!("{}: {line}", self.nodes[*node].name))
            }
            ProcessMessage::Ended(node) => {
                self.violation(format!("{} ended by itself", self.nodes[*node].name))
            }
            ProcessMessage::Event(node, event) => self.event(&self.nodes[*node], event),
        }
    }

    fn event(&self, node: &Node, event: &Value) {
        match event["type"].as_str().unwrap_or_default() {
            "ride" => {
                if node.role == Role::Driver && event["state"] == "held" {
                    // Usually no kill waits for this moment.
                    let _unheard = self.moments.send(KillTrigger::Held(node.index));
                }
                node.wake.notify_one();
            }
            kind @ ("evidence" | "cloned" | "key_replaced") => {
                self.violation(format!("{}: {kind}: {event}", node.name));
            }
            kind @ ("problem" | "notice" | "fare_disputed" | "boarding_refused") => {
                let words = event["what"].as_str().or_else(|| event["text"].as_str());
                let words = words.or_else(|| event["reason"].as_str()).unwrap_or_default();
                self.note(format!("{kind} ({}): {words}", node.role.name()));
            }
            _ => {}
        }
    }

    /// Checks a node and returns its open rides. None when it does not answer.
    pub(crate) async fn look(&self, node: &Node, client: &Client) -> Option<Vec<Value>> {
        let state: Value = client.get("/v1/state").await.ok()?;
        let rides = state["rides"].as_array().cloned().unwrap_or_default();
        let outbox = state["outbox"].as_u64().unwrap_or_default();
        let mut wrong = Vec::new();
        if state["bans"].as_u64() != Some(0) {
            wrong.push(format!("{} has evidence against another node", node.name));
        }
        let binding: &[&str] = &["committed", "firm", "en_route", "arrived", "in_progress"];
        let binds = |ride: &&Value| {
            let state = ride["state"].as_str().unwrap_or_default();
            binding.contains(&state) || (node.role == Role::Driver && state == "held")
        };
        let bound: Vec<&Value> = rides.iter().filter(binds).collect();
        if bound.len() > 1 {
            wrong.push(format!("{} is bound twice at a time: {bound:?}", node.name));
        }
        {
            let mut board = self.board();
            board.answered.insert(node.index, Instant::now());
            board.open.insert(node.index, (rides.len(), outbox));
            match bound.first().and_then(|ride| ride["agreement"].as_str()) {
                Some(agreement) => board.bound.insert(node.index, agreement.to_owned()),
                None => board.bound.remove(&node.index),
            };
            if state["halted"].is_null() {
                board.halted.remove(&node.index);
            } else {
                board.halted.entry(node.index).or_insert_with(Instant::now);
            }
        }
        for ride in &bound {
            wrong.extend(self.meets(node, ride));
        }
        wrong.into_iter().for_each(|what| self.violation(what));
        Some(rides)
    }

    /// An agreement binds one rider and one driver.
    fn meets(&self, node: &Node, ride: &Value) -> Option<String> {
        let agreement = ride["agreement"].as_str()?;
        let mut kerb = self.kerb();
        let meeting = kerb.entry(agreement.to_owned()).or_default();
        let side = if node.role == Role::Driver { &mut meeting.driver } else { &mut meeting.rider };
        let other = side.replace(node.index)?;
        (other != node.index)
            .then(|| format!("{agreement} binds both {} and {}", self.nodes[other].name, node.name))
    }

    /// Reports nodes that are silent, or refuse to sign, for too long.
    pub(crate) fn look_for_stuck(&self) {
        let mut stuck = Vec::new();
        {
            let board = self.board();
            for node in self.nodes.iter().filter(|node| !node.is_taken()) {
                let too_long = |at: Option<&Instant>| at.is_some_and(|at| at.elapsed() > SILENCE_TIMEOUT);
                if too_long(board.answered.get(&node.index)) {
                    stuck.push(format!("{} does not answer", node.name));
                }
                if too_long(board.halted.get(&node.index)) {
                    stuck.push(format!("{} signs nothing", node.name));
                }
            }
        }
        stuck.into_iter().for_each(|what| self.violation(what));
    }

    /// A stopped node was silent for a good reason.
    pub(crate) fn is_back(&self, node: &Node) {
        let mut board = self.board();
        board.answered.insert(node.index, Instant::now());
        board.halted.remove(&node.index);
    }

    /// Notes how a ride ended, with its receipt. Returns false when the node did not
    /// answer.
    pub(crate) async fn finish(&self, node: &Node, client: &Client, ride: &str, last: &str) -> bool {
        let path = format!("/v1/rides/{ride}");
        let view: Value = match client.get(&path).await {
            Ok(view) => view,
            Err(failure) if failure.message.contains("no ride") => {
                // A search is only in memory and binds neither side; every other state is
                // stored.
                if last != "requested" {
                    self.violation(format!("{} has forgotten {ride}, which was {last}", node.name));
                }
                self.end(node, ride, "forgotten", &format!("killed while {last}"), false, false);
                return true;
            }
            Err(_) => return false,
        };
        let state = view["state"].as_str().unwrap_or_default().to_owned();
        let history = view["history"].as_array().cloned().unwrap_or_default();
        let was_firm = history.iter().any(|step| step["state"] == "firm");
        let mut reason =
            history.last().and_then(|step| step["reason"].as_str()).unwrap_or_default().to_owned();
        let mut is_verified = false;
        if view["has_receipt"] == true {
            let Ok(bytes) = client.receipt(ride).await else { return false };
            match self.check(node, &bytes).await {
                Ok((verified, ends)) => {
                    is_verified = verified;
                    reason = if reason.is_empty() { ends } else { reason };
                }
                Err(why) => self.violation(format!("{}: receipt of {ride}: {why}", node.name)),
            }
        }
        self.end(node, ride, &state, &reason, was_firm, is_verified);
        true
    }

    fn end(&self, node: &Node, ride: &str, state: &str, reason: &str, was_firm: bool, is_verified: bool) {
        let (state, reason) = (state.to_owned(), reason.to_owned());
        let ended = Ended { state, reason, was_firm, is_verified };
        self.board().ended.insert((node.index, ride.to_owned()), ended);
    }

    /// Checks a receipt with `hailmesh verify`. Returns whether it shows a completed ride,
    /// and its signed ends.
    async fn check(&self, node: &Node, bytes: &[u8]) -> Result<(bool, String), String> {
        let role = if node.role == Role::Driver { Side::Driver } else { Side::Rider };
        let facts = self.board().receipts.add(node.index, role, bytes).map_err(|error| error.to_string())?;
        let path = self.folder.join("receipts").join(format!("{}-{}", facts.agreement, node.name));
        let ends = facts.ends.iter().map(|(role, outcome)| format!("{role:?} {}", outcome.name()));
        let ends = ends.collect::<Vec<_>>().join(", ").to_lowercase();
        if !facts.cosigned || path.exists() {
            return Ok((facts.cosigned, ends));
        }
        std::fs::write(&path, bytes).map_err(|error| format!("{}: {error}", path.display()))?;
        let mut verify = command();
        verify.args(["verify", "--json"]).arg(&path);
        let output = tokio::task::spawn_blocking(move || verify.output()).await;
        let output = output.map_err(|error| error.to_string())?.map_err(|error| error.to_string())?;
        let told: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
        if output.status.success() && told["valid"] == true && told["facts"]["cosigned"] == true {
            Ok((true, ends))
        } else {
            Err(format!("`hailmesh verify` ended with {}: {told}", output.status))
        }
    }
}
