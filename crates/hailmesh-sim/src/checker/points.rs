//! Persistence points: a node makes batches of records durable, and a clause of P11.1 asks for
//! each of them. Crash tests and kill tests stop a node at every one.

use std::collections::{BTreeMap, BTreeSet};

use hailmesh_market::{Record, Role};
use hailmesh_types::{PublicKey, StatementId};
use hailmesh_wire::Outcome;

/// A batch that a host makes durable.
#[derive(Debug, Clone)]
pub struct Point {
    /// The host.
    pub host: usize,
    /// The number of the batch, counted over all runs of the host.
    pub batch: usize,
    /// The clause of P11.1 that requires the batch.
    pub clause: Clause,
    /// Whether the batch puts something into the outbox.
    pub queued: bool,
}

/// The clause that asks for a batch, and what the records say.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Clause {
    /// W1 to W12, or `-` for a note that nothing waits for: that something was heard.
    pub name: &'static str,
    /// The kinds of the records.
    pub records: String,
}

/// The clause that asks for a batch. `roles` has the keys of the journal so far.
#[must_use]
pub fn clause_of(records: &[Record], roles: &BTreeMap<PublicKey, Role>) -> Clause {
    let is_driver = |key: &PublicKey| roles.get(key) == Some(&Role::Driver);
    // The batch is named after its most important record.
    let rank = |record: &Record| match record {
        Record::OutboxPut { .. } | Record::OutboxDone { .. } => (0, "-"),
        Record::Statement { .. } | Record::Secret { .. } | Record::Progress { .. } => (1, "W7"),
        Record::SeqReserved { .. } => (2, "W10"),
        Record::Peer { .. } => (2, "W12"),
        Record::Key(_) | Record::KeyErased { .. } => (3, "W9"),
        Record::Evidence { .. } | Record::Ban { .. } => (4, "W11"),
        Record::Firm { slot, .. } => (5, if is_driver(&slot.key) { "W2" } else { "W5" }),
        Record::Bound(bound) => (6, if bound.role == Role::Driver { "W1" } else { "W4" }),
        Record::Ended { slot, outcome, .. } => match (is_driver(&slot.key), *outcome) {
            (true, Outcome::Completed) => (7, "W8"),
            (true, _) => (7, "W3"),
            (false, _) => (7, "W6"),
        },
    };
    let name = records.iter().map(rank).max().map_or("-", |(_, clause)| clause);
    let mut words: Vec<String> = Vec::new();
    for record in records {
        let word = match record {
            Record::Statement { kind, own, .. } => format!("{}{kind}", if *own { "own " } else { "" }),
            Record::Ended { outcome, .. } => format!("{outcome:?}"),
            Record::Bound(_) => "Bound".to_owned(),
            Record::Firm { .. } => "Firm".to_owned(),
            Record::Peer { .. } => "Peer".to_owned(),
            Record::Key(_) => "Key".to_owned(),
            Record::KeyErased { .. } => "KeyErased".to_owned(),
            Record::SeqReserved { .. } => "SeqReserved".to_owned(),
            Record::Progress { phase, .. } => phase.to_string(),
            Record::Secret { purpose, .. } => format!("{purpose:?} secret"),
            Record::OutboxDone { .. } => "OutboxDone".to_owned(),
            Record::Evidence { .. } => "Evidence".to_owned(),
            Record::Ban { .. } => "Ban".to_owned(),
            // The statement in the outbox says it already.
            Record::OutboxPut { .. } => continue,
        };
        if !words.contains(&word) {
            words.push(word);
        }
    }
    Clause { name, records: words.join(", ") }
}

/// Statements that a batch puts into the outbox.
#[must_use]
pub fn queued(records: &[Record]) -> BTreeSet<StatementId> {
    let put = |record: &Record| match record {
        Record::OutboxPut { statement, .. } => Some(*statement),
        _ => None,
    };
    records.iter().filter_map(put).collect()
}

/// Whether a batch takes one of these statements out of the outbox for good. A statement that
/// goes elsewhere now is taken out and put in again.
#[must_use]
pub fn clears(records: &[Record], statements: &BTreeSet<StatementId>) -> bool {
    let put = queued(records);
    let done = |record: &Record| match record {
        Record::OutboxDone { statement } => statements.contains(statement) && !put.contains(statement),
        _ => false,
    };
    records.iter().any(done)
}

/// The names of all clauses, from the tables of the protocol.
#[must_use]
pub fn clauses_of(protocol: &str) -> BTreeSet<String> {
    let row = |line: &str| {
        let name = line.strip_prefix("| W")?.split(' ').next()?;
        name.bytes().all(|byte| byte.is_ascii_digit()).then(|| format!("W{name}"))
    };
    protocol.lines().filter_map(row).collect()
}
