//! Other names for a part of [`checker`].

use std::collections::BTreeMap;
use std::ops::{Deref, DerefMut};
use std::sync::Arc;

use hailmesh_market::{Record, Role, SlotRef};
use hailmesh_types::{PublicKey, StatementId};
use hailmesh_wire::AnyVerified;

use crate::checker::{self, Checker, Journal};

pub type Slot = checker::Slot;
pub type Violation = checker::Violation;
pub type Watch = Checker;

/// A [`Journal`] that keeps no times.
#[derive(Debug, Clone, Default)]
pub struct Ledger {
    journal: Journal,
    /// Slots that were bound twice, or while another one was live ([`Journal::double`]).
    pub rebound: Vec<SlotRef>,
}

impl Ledger {
    /// The ledger of these records ([`Journal::of`]).
    #[must_use]
    pub fn of(records: Vec<Record>) -> Self {
        let mut ledger = Self::default();
        ledger.append(records);
        ledger
    }

    /// Adds a durable batch of records at the time 0 ([`Journal::append`]).
    pub fn append(&mut self, records: Vec<Record>) {
        self.journal.append(0, records);
        self.rebound.clone_from(&self.journal.double);
    }
}

impl Deref for Ledger {
    type Target = Journal;

    fn deref(&self) -> &Journal {
        &self.journal
    }
}

impl DerefMut for Ledger {
    fn deref_mut(&mut self) -> &mut Journal {
        &mut self.journal
    }
}

impl Checker {
    /// Checks a frame that a host sends ([`Checker::sent`]).
    pub fn send(&mut self, host: usize, ledger: &Ledger, frame: &[u8]) {
        self.sent(host, ledger, frame);
    }

    pub fn sign(&mut self, host: usize, bytes: &Arc<[u8]>) -> Option<AnyVerified> {
        self.signed(host, bytes)
    }

    pub fn keep(&mut self, host: usize, records: &[Record]) {
        self.kept(host, records);
    }

    /// Checks S1, S4 and S5 over these ledgers ([`Checker::check_journals`]).
    pub fn look(&mut self, drivers: &[&Ledger], riders: &[&Ledger]) {
        self.check_journals(&journals(drivers), &journals(riders));
    }

    /// Checks L1 and S5 after every ride has ended ([`Checker::check_endings`]).
    pub fn look_at_ends(&mut self, drivers: &[&Ledger], riders: &[&Ledger]) {
        self.check_endings(&journals(drivers), &journals(riders));
    }

    pub fn look_for_evidence(&mut self, honest: impl Fn(&PublicKey) -> bool) {
        self.check_evidence(honest);
    }
}

/// Splits ledgers into those of drivers and those of riders ([`checker::sides`]).
#[must_use]
pub fn sides<'l>(hosts: impl IntoIterator<Item = (Role, &'l Ledger)>) -> (Vec<&'l Ledger>, Vec<&'l Ledger>) {
    let (mut drivers, mut riders) = (Vec::new(), Vec::new());
    for (role, ledger) in hosts {
        let side = if role == Role::Driver { &mut drivers } else { &mut riders };
        side.push(ledger);
    }
    (drivers, riders)
}

/// The slots of these ledgers by their ACCEPT ([`checker::by_accept`]).
#[must_use]
pub fn by_accept<'l>(ledgers: &[&'l Ledger]) -> BTreeMap<StatementId, &'l Slot> {
    checker::by_accept(&journals(ledgers))
}

/// Whether both sides of one ACCEPT tell the same end (L1). `None`: this side was never bound.
#[must_use]
pub fn agree(driver: Option<&Slot>, rider: Option<&Slot>) -> bool {
    checker::agree(driver, rider)
}

fn journals<'l>(ledgers: &[&'l Ledger]) -> Vec<&'l Journal> {
    ledgers.iter().map(|ledger| &ledger.journal).collect()
}

/// Other names for a part of [`cluster::people`](crate::cluster::people).
pub mod cast {
    use hailmesh_market::{Keys, RideRequest, Role};

    use crate::cluster::people;
    pub use crate::cluster::people::{HERE, NEAR, THERE, place, profile};

    /// What a rider wants: from [`NEAR`] to [`THERE`] for at most `max_fare` cents, made known to drivers or
    /// not. The rider keeps its first car.
    ///
    /// # Panics
    /// When `max_fare` exceeds the largest amount.
    #[must_use]
    pub fn wish(max_fare: Option<u64>, open: bool) -> RideRequest {
        RideRequest {
            max_fare: max_fare.map(people::usd),
            open,
            change_car: false,
            ..people::ride_request(NEAR, THERE)
        }
    }

    /// The keys of a host: one identity for ever, and a transport identity for each process.
    #[must_use]
    pub fn keys(host: usize, role: Role, process: u64) -> Keys {
        people::keys(0, host, Some(role), usize::try_from(process).unwrap_or(usize::MAX))
    }

    /// The seed of a host's marketplace in this run.
    #[must_use]
    pub fn randomness(host: usize, run: u64) -> [u8; 32] {
        people::randomness(0, host, run)
    }
}
