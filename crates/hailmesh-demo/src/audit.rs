//! Checks every receipt of every node, without trusting any of them.

use std::collections::BTreeMap;

use hailmesh_market::audit::Receipts;
use hailmesh_node::NodeHandle;
use hailmesh_terminal::exit::Failure;
use hailmesh_types::{AgreementId, Role, Timestamp};
use hailmesh_wire::{DecodeError, RideState};

/// The contents of a city's receipts.
#[derive(Debug, Default)]
pub(crate) struct Audit {
    receipts: Receipts,
    /// How many valid receipts each completed agreement has: two is right.
    completed: BTreeMap<AgreementId, u32>,
    /// Rides agreed before this time belong to an earlier run, from journals on disk: they
    /// count for double bookings only.
    since: Option<Timestamp>,
    refused: u32,
}

impl Audit {
    /// Collects and checks the receipts of these nodes.
    pub(super) async fn of(nodes: &[&NodeHandle], since: Option<Timestamp>) -> Result<Self, Failure> {
        let mut audit = Self { since, ..Self::default() };
        for (number, node) in nodes.iter().enumerate() {
            for (role, receipt) in receipts(node).await? {
                if let Err(error) = audit.add(number, role, &receipt) {
                    tracing::error!(node = number, clause = error.clause, what = %error.what, "a receipt is refused");
                    audit.refused += 1;
                }
            }
        }
        Ok(audit)
    }

    /// Checks and adds a receipt of the node with this number.
    ///
    /// # Errors
    /// The first clause that fails.
    fn add(&mut self, holder: usize, role: Role, bytes: &[u8]) -> Result<(), DecodeError> {
        let facts = self.receipts.add_of_side(holder, Some(role), bytes)?;
        let is_of_this_run = self.since.is_none_or(|since| facts.agreed_at >= since);
        if is_of_this_run && facts.cosigned && facts.states.contains(&RideState::Completed) {
            *self.completed.entry(facts.agreement).or_default() += 1;
        }
        Ok(())
    }

    /// Slots that were used twice, and people who had two rides at the same time.
    #[must_use]
    pub(crate) fn double_bookings(&self) -> usize {
        self.receipts.double_bookings(|_| true).len()
    }

    /// Completed rides of which both sides hold a receipt that verifies.
    #[must_use]
    pub(crate) fn verified(&self) -> usize {
        self.completed.values().filter(|copies| **copies == 2).count()
    }

    /// Receipts that do not verify.
    #[must_use]
    pub(crate) const fn refused(&self) -> u32 {
        self.refused
    }
}

async fn receipts(node: &NodeHandle) -> Result<Vec<(Role, Vec<u8>)>, Failure> {
    let mut receipts = Vec::new();
    for ride in node.rides().await.map_err(Failure::failed)? {
        if ride.has_receipt
            && let Some(receipt) = node.receipt(ride.ride).await.map_err(Failure::failed)?
        {
            receipts.push((ride.role, receipt));
        }
    }
    Ok(receipts)
}
