//! What attackers do in a run, which honest nodes have read it, and which keys these accuse.
//!
//! An attacker's program reports its own keys and contradictions, so that the checker knows
//! what must be exposed.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use hailmesh_types::{NetworkName, PublicKey, StatementId};
use hailmesh_wire::{Evidence, NetworkId, Signatures, Signed, evidence};

use crate::adversary::{Attacker, Behaviour, Exposure};

/// An honest node that has read all statements of a contradiction must expose it within this
/// time, milliseconds.
pub const EXPOSED_WITHIN_MS: u64 = 60_000;

/// What became of one attack, over all nodes that tried it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AttackTally {
    /// The attack.
    pub behaviour: Behaviour,
    /// Nodes that tried the attack.
    pub nodes: u32,
    /// Attempts, as the attackers count them.
    pub attempts: u64,
    /// What stopped the attack, and how often: steps of admission at honest nodes, and frames that honest
    /// nodes answered.
    pub met: BTreeMap<String, u64>,
    /// Contradictions that the attackers reported.
    pub contradictions: u64,
    /// Contradictions of which an honest node has read all statements.
    pub complete: u64,
    /// Contradictions that an honest node has read in full and that were exposed in time.
    pub exposed: u64,
    /// The longest time from the moment at which an honest node had read all statements until the
    /// first evidence, milliseconds.
    pub slowest_ms: u64,
    /// The most honest nodes that came to hold evidence against one key.
    pub known_to: usize,
}

impl fmt::Display for AttackTally {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let met: Vec<String> = self.met.iter().map(|(what, count)| format!("{what} {count}")).collect();
        write!(f, "{}: {} attempts, met with {}; ", self.behaviour, self.attempts, met.join(", "))?;
        match self.behaviour.exposure() {
            _ if self.exposed > 0 => write!(
                f,
                "exposed in {}.{:03} s ({} of {} contradictions read, evidence at up to {} nodes)",
                self.slowest_ms / 1_000,
                self.slowest_ms % 1_000,
                self.exposed,
                self.complete,
                self.known_to
            ),
            Exposure::Proof(kind) => write!(f, "not exposed: no node had read both sides of {kind}"),
            Exposure::None(why) => write!(f, "not exposable: {why}"),
        }
    }
}

impl AttackTally {
    /// How often the attack was stopped by the admission steps or frames named in `any`.
    #[must_use]
    pub fn met_with(&self, any: &[&str]) -> u64 {
        any.iter().filter_map(|name| self.met.get(*name)).sum()
    }
}

struct Claim {
    host: u32,
    accused: PublicKey,
    statements: Vec<StatementId>,
}

/// When a key was first exposed, and which hosts know.
struct Exposed {
    first_ms: u64,
    hosts: BTreeSet<u32>,
}

/// Checks that attackers are exposed and honest keys are not accused (S6).
///
/// The caller numbers the hosts, honest and hostile. Times are milliseconds since the start of
/// the run.
#[derive(Default)]
pub struct Attacks {
    keys: BTreeSet<PublicKey>,
    claims: Vec<Claim>,
    /// Which host has read which statement of which attacker, and when first. A statement that a
    /// third host passes on is not addressed to its reader, which refuses it (P5.6).
    reads: BTreeMap<(u32, StatementId), BTreeMap<u32, u64>>,
    exposed: BTreeMap<PublicKey, Exposed>,
    /// Evidence that has been verified.
    sound: BTreeSet<[u8; 32]>,
    by_host: BTreeMap<u32, Behaviour>,
    tallies: BTreeMap<Behaviour, AttackTally>,
}

impl Attacks {
    /// Records that this key belongs to an attacker, so that it may be accused.
    pub fn key(&mut self, key: PublicKey) {
        self.keys.insert(key);
    }

    /// Whether a key belongs to an attacker.
    #[must_use]
    pub fn is_hostile(&self, key: &PublicKey) -> bool {
        self.keys.contains(key)
    }

    /// An attacker reports that these statements of this key contradict each other.
    pub fn claim(&mut self, host: u32, accused: PublicKey, statements: Vec<StatementId>) {
        self.claims.push(Claim { host, accused, statements });
    }

    /// Records that an honest host has read a statement that an attacker sent to it, or published.
    pub fn read(&mut self, at_ms: u64, host: u32, from: u32, statement: StatementId) {
        self.reads.entry((from, statement)).or_default().entry(host).or_insert(at_ms);
    }

    /// Records that an honest host accuses this key. Returns a violation if the key is honest.
    pub fn accused(&mut self, at_ms: u64, host: u32, accused: PublicKey) -> Option<String> {
        let entry = self.exposed.entry(accused);
        let exposed = entry.or_insert_with(|| Exposed { first_ms: at_ms, hosts: BTreeSet::new() });
        exposed.hosts.insert(host);
        (!self.keys.contains(&accused)).then(|| format!("host {host} accuses an honest key"))
    }

    /// Checks evidence that an honest host holds. Returns the violation, if any.
    pub fn exposed(
        &mut self,
        at_ms: u64,
        host: u32,
        accused: PublicKey,
        bytes: &[u8],
        network: &NetworkName,
        signatures: &dyn Signatures,
    ) -> Option<String> {
        if let Some(wrong) = self.accused(at_ms, host, accused) {
            return Some(wrong);
        }
        let name = *blake3::hash(bytes).as_bytes();
        if !self.sound.contains(&name) {
            if let Err(why) = verify(bytes, accused, NetworkId::of(network), signatures) {
                return Some(format!("host {host} holds evidence that shows nothing: {why}"));
            }
            self.sound.insert(name);
        }
        None
    }

    fn entry(&mut self, behaviour: Behaviour) -> &mut AttackTally {
        self.tallies.entry(behaviour).or_insert_with(|| AttackTally {
            behaviour,
            nodes: 0,
            attempts: 0,
            met: BTreeMap::new(),
            contradictions: 0,
            complete: 0,
            exposed: 0,
            slowest_ms: 0,
            known_to: 0,
        })
    }

    /// Counts what an attacker has done by the end. Without a program it never began.
    pub fn tally(&mut self, host: u32, behaviour: Behaviour, attacker: Option<&Attacker>) {
        self.by_host.insert(host, behaviour);
        let tally = self.entry(behaviour);
        tally.nodes += 1;
        let Some(attacker) = attacker else { return };
        tally.attempts += attacker.attempts();
        for (what, count) in attacker.heard() {
            *tally.met.entry(what.clone()).or_default() += count;
        }
    }

    /// Counts what honest nodes made of an attacker's gossip. Call it after [`Attacks::tally`].
    pub fn judged(&mut self, host: u32, step: &str, count: u64) {
        let Some(behaviour) = self.by_host.get(&host).copied() else { return };
        *self.entry(behaviour).met.entry(step.to_owned()).or_default() += count;
    }

    /// When the first honest node had read all of these statements, and which node.
    fn complete_ms(&self, author: u32, statements: &[StatementId]) -> Option<(u64, u32)> {
        let first = self.reads.get(&(author, *statements.first()?))?;
        let all = |host: &u32| {
            let at =
                statements.iter().map(|statement| self.reads.get(&(author, *statement))?.get(host).copied());
            Some((at.collect::<Option<Vec<u64>>>()?.into_iter().max()?, *host))
        };
        first.keys().filter_map(all).min()
    }

    /// Whether evidence was found against a key of this attacker after an honest host had read a
    /// whole contradiction.
    #[must_use]
    pub fn is_exposed(&self, author: u32) -> bool {
        self.claims.iter().filter(|claim| claim.host == author).any(|claim| {
            self.exposed.contains_key(&claim.accused) && self.complete_ms(author, &claim.statements).is_some()
        })
    }

    /// Contradictions that an honest host has read as a whole, and of which no host holds evidence.
    #[must_use]
    pub fn unexposed(&self) -> usize {
        let open = self.claims.iter().filter(|claim| !self.exposed.contains_key(&claim.accused));
        open.filter(|claim| self.complete_ms(claim.host, &claim.statements).is_some()).count()
    }

    /// Judges the reported contradictions at the end. One that was read less than
    /// [`EXPOSED_WITHIN_MS`] before the end need not be exposed yet. Returns what is wrong, and
    /// when it happened. Call it after [`Attacks::tally`].
    pub fn close(&mut self, end_ms: u64) -> Vec<(u64, String)> {
        let mut wrong = Vec::new();
        for claim in std::mem::take(&mut self.claims) {
            let Some(behaviour) = self.by_host.get(&claim.host).copied() else { continue };
            let complete = self.complete_ms(claim.host, &claim.statements);
            let exposed = self.exposed.get(&claim.accused);
            let known_to = exposed.map_or(0, |exposed| exposed.hosts.len());
            let took = complete.and_then(|(at, _)| Some(exposed?.first_ms.saturating_sub(at)));
            let tally = self.entry(behaviour);
            tally.contradictions += 1;
            tally.known_to = tally.known_to.max(known_to);
            let Some((at_ms, reader)) = complete else { continue };
            // The run ended before the evidence was due.
            if took.is_none() && at_ms + EXPOSED_WITHIN_MS > end_ms {
                continue;
            }
            tally.complete += 1;
            match took {
                Some(took) if took <= EXPOSED_WITHIN_MS => {
                    tally.exposed += 1;
                    tally.slowest_ms = tally.slowest_ms.max(took);
                }
                _ => wrong.push((
                    at_ms,
                    format!(
                        "{behaviour} of host {} is not exposed: host {reader} had read it all",
                        claim.host
                    ),
                )),
            }
        }
        wrong
    }

    /// What became of each attack.
    #[must_use]
    pub fn tallies(self) -> Vec<AttackTally> {
        self.tallies.into_values().collect()
    }
}

/// Checks evidence as a stranger would.
fn verify(
    bytes: &[u8],
    accused: PublicKey,
    network: NetworkId,
    signatures: &dyn Signatures,
) -> Result<(), String> {
    let statement = Signed::<Evidence>::decode(bytes).map_err(|error| error.to_string())?;
    let statement = statement.verify_with(signatures).map_err(|error| error.to_string())?;
    let found = evidence::check(statement.body(), network, signatures).map_err(|error| error.to_string())?;
    if found.accused == accused { Ok(()) } else { Err("it accuses another key".to_owned()) }
}
