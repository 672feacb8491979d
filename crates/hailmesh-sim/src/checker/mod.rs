//! The checker of invariants: what must hold in every run, with all faults.
//!
//! The protocol promises S1 to S7 and L1 (P1.5). A checker sees what no node sees: every
//! statement that was signed, and every journal. It decides nothing and sends nothing.
//! The [cluster](crate::cluster), the [city](crate::city), the kill tests and the attacks on
//! real nodes all ask this module, so that they agree about what was promised.
//!
//! | file | what it checks | promises |
//! |---|---|---|
//! | `statements` | what honest hosts sign, and that it is durable first | S1, S2, S3, S6, P11.1 |
//! | `journal` | what the journals of both sides say at every moment | S1, S4, S5 |
//! | `endings` | that both sides agree about the end of every ride | L1 |
//! | `receipts` | what both sides signed, read by a stranger | S7 |
//! | `bookings` | what nodes tell their users: one agreement at a time | S1, S3 |
//! | `changes` | that changes, answers and bills give one total | P30.7 |
//! | `attacks` | that attackers are exposed, and honest people are not accused | S6 |
//! | `service`, `dealings` | that a rider who can be served is served | served, near, unharmed |
//! | `points` | which clause asks for a batch of records | P11.1 |

mod attacks;
mod bookings;
mod changes;
mod dealings;
mod endings;
mod journal;
mod losses;
mod points;
mod receipts;
mod service;
pub(crate) mod settlement;
mod statements;
mod story;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

use hailmesh_market::Role;
use hailmesh_types::{AgreementId, PublicKey, StatementId};
use hailmesh_wire::{AnyVerified, Signatures};

pub use attacks::{AttackTally, Attacks, EXPOSED_WITHIN_MS};
pub use bookings::Bookings;
pub(crate) use dealings::{Fate, Message, Step};
pub use endings::{Parties, Settled, settled};
pub use hailmesh_market::audit::Receipts;
pub use journal::{Journal, Slot, by_accept, sides};
pub use losses::Losses;
pub use points::{Clause, Point, clause_of, clauses_of, clears, queued};
pub(crate) use service::{
    Awaited, Car, Finishing, GRACE_MS, LOOK_INTERVAL_MS, Order, RestOfDrive, Service, Town,
};
use statements::Statements;

/// Violations that a run keeps; one is a failure already.
const VIOLATIONS_MAX: usize = 100;

/// A violation of a property that the protocol guarantees.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Violation {
    /// S1 to S7 and L1 of P1.5, E3 and E8 for evidence of that kind, P11.1 for a statement that
    /// was sent before it was durable, P8.7 for something that was never shown, R for a
    /// journal that does not give back what was in it. The checks of service are `served`, `near` and `unharmed`.
    pub property: &'static str,
    /// Milliseconds since the start of the run.
    pub at_ms: u64,
    /// What happened.
    pub what: String,
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} at {} ms: {}", self.property, self.at_ms, self.what)
    }
}

/// Checks a run of honest hosts while it goes on.
///
/// The code that drives the run reports what hosts write ([`Checker::kept`]), send
/// ([`Checker::sent`]) and publish ([`Checker::signed`]). At the end it asks for what holds only
/// then ([`Checker::check_endings`], [`Checker::check_evidence`]).
pub struct Checker {
    /// Milliseconds since the start of the run, for violations found from now on.
    pub now_ms: u64,
    /// What did not hold: each violation once, and at most 100.
    pub violations: Vec<Violation>,
    /// Which host is bound to which agreement, as nodes tell their users.
    pub bookings: Bookings,
    /// What attackers do, and which keys honest nodes accuse.
    pub attacks: Attacks,
    signatures: Arc<dyn Signatures>,
    /// Every statement of an honest host that was sent or written.
    said: BTreeMap<StatementId, AnyVerified>,
    statements: Statements,
    /// By host, and at a desk by ride key: the ACCEPTs that it has confirmed and not ended (S3).
    confirmed: BTreeMap<(usize, Option<PublicKey>), BTreeSet<StatementId>>,
    ended: BTreeSet<(usize, StatementId)>,
    /// The hosts that may have many rides at once (P31.7).
    pub desks: BTreeSet<usize>,
}

impl Checker {
    /// A checker for hosts that use this signature scheme.
    #[must_use]
    pub fn new(signatures: Arc<dyn Signatures>) -> Self {
        Self {
            now_ms: 0,
            violations: Vec::new(),
            bookings: Bookings::default(),
            attacks: Attacks::default(),
            signatures,
            said: BTreeMap::new(),
            statements: Statements::default(),
            confirmed: BTreeMap::new(),
            ended: BTreeSet::new(),
            desks: BTreeSet::new(),
        }
    }

    /// A host tells its user that it is bound to an agreement, or no longer.
    pub fn bound(&mut self, host: u32, role: Role, agreement: AgreementId, live: bool) {
        for what in self.bookings.bound(host, role, agreement, live) {
            self.violation(if role == Role::Driver { "S1" } else { "S3" }, what);
        }
    }

    /// Notes a violation.
    pub fn violation(&mut self, property: &'static str, what: impl Into<String>) {
        let what = what.into();
        let known =
            self.violations.iter().any(|violation| violation.property == property && violation.what == what);
        if !known && self.violations.len() < VIOLATIONS_MAX {
            self.violations.push(Violation { property, at_ms: self.now_ms, what });
        }
    }
}
