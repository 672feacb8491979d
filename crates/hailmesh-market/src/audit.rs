//! Audits the receipts of many nodes: together they show whether a key or a person was bound twice.

use std::collections::{BTreeMap, BTreeSet};

use hailmesh_types::{AgreementId, PublicKey, Role};
use hailmesh_wire::{AnyStatement, DecodeError, Receipt, ReceiptFacts};

use crate::matching::free_at;

/// When a person was bound, milliseconds since 1970.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Span {
    from: u64,
    until: u64,
}

/// The stages of one agreement. A driver may have one rider in each stage (P34.1).
#[derive(Debug, Clone, Copy)]
struct Stages {
    /// Until the boarding.
    waiting: Span,
    /// All of the agreement, but of a driver's next ride only what follows the boarding.
    served: Option<Span>,
}

/// The hosts that hold a receipt of an agreement, and whether it shows the ride completed.
#[derive(Debug, Default)]
struct Copies {
    drivers: BTreeMap<usize, bool>,
    riders: BTreeMap<usize, bool>,
}

/// What the receipts of all honest hosts show together. A host is not believed: everything here
/// comes from signed statements.
#[derive(Debug, Default)]
pub struct Receipts {
    /// Agreements by the driver's slot that they use.
    driver_slots: BTreeMap<(PublicKey, u8, u64), BTreeSet<AgreementId>>,
    /// Agreements by the rider's slot that they use.
    rider_slots: BTreeMap<(PublicKey, u64), BTreeSet<AgreementId>>,
    /// When the person at each host was bound, over all keys of that host.
    spans: BTreeMap<usize, BTreeMap<AgreementId, Stages>>,
    copies: BTreeMap<AgreementId, Copies>,
}

impl Receipts {
    /// Takes in a receipt that a host holds. A later receipt of the same agreement replaces it.
    ///
    /// # Errors
    /// The first clause that fails.
    pub fn add(&mut self, host: usize, role: Role, file: &[u8]) -> Result<ReceiptFacts, DecodeError> {
        self.add_of_side(host, Some(role), file)
    }

    /// As [`add`](Self::add). A host whose side is unknown counts as bound while both sides were.
    ///
    /// # Errors
    /// The first clause that fails.
    pub fn add_of_side(
        &mut self,
        host: usize,
        role: Option<Role>,
        file: &[u8],
    ) -> Result<ReceiptFacts, DecodeError> {
        let receipt = Receipt::decode(file)?;
        let facts = receipt.verify(&[])?;
        let (mut accept, mut confirm) = (None, None);
        let (mut void, mut release, mut cosign) = (None, None, None);
        let (mut boarded, mut is_next_ride) = (None, false);
        for bytes in &receipt.statements {
            let statement = AnyStatement::decode(bytes.clone())?;
            let issued = statement.issued().map(|at| at.as_millis());
            match statement {
                AnyStatement::Accept(statement) => {
                    accept = Some((statement.body().lane, statement.body().slot, issued));
                }
                AnyStatement::Confirm(statement) => confirm = Some((statement.body().slot, issued)),
                AnyStatement::DriverOffer(offer) => is_next_ride = free_at(offer.body()).is_some(),
                AnyStatement::Boarded(_) => boarded = issued,
                AnyStatement::Void(_) => void = issued,
                AnyStatement::Release(_) => release = issued,
                AnyStatement::Cosign(_) => cosign = issued,
                _ => {}
            }
        }
        let missing = || DecodeError::new("P10.2", "an agreement without ACCEPT and CONFIRM");
        let (accept, confirm) = accept.zip(confirm).ok_or_else(missing)?;
        let agreement = facts.agreement;
        let copies = self.copies.entry(agreement).or_default();
        // A person is bound from their own signature until their own end. The other side's end
        // counts only where the receipt lacks it.
        let (from, end, other) = match role {
            Some(Role::Driver) => {
                copies.drivers.insert(host, facts.cosigned);
                (accept.2, void, release)
            }
            Some(Role::Rider) => {
                copies.riders.insert(host, facts.cosigned);
                (confirm.1, release, void)
            }
            None => (confirm.1, void.into_iter().chain(release).min(), None),
        };
        let until = end.into_iter().chain(cosign).min().or(other).unwrap_or(u64::MAX);
        let from = from.unwrap_or(u64::MAX);
        let served_from = if is_next_ride && role != Some(Role::Rider) { boarded } else { Some(from) };
        let stages = Stages {
            waiting: Span { from, until: boarded.unwrap_or(until).min(until) },
            served: served_from.map(|from| Span { from, until }),
        };
        self.driver_slots.entry((facts.driver, accept.0, accept.1)).or_default().insert(agreement);
        self.rider_slots.entry((facts.rider, confirm.0)).or_default().insert(agreement);
        self.spans.entry(host).or_default().insert(agreement, stages);
        Ok(facts)
    }

    /// Honest keys with a slot that two agreements use, and people who were bound twice at a time. A driver's
    /// next ride is no double booking (P34.1).
    #[must_use]
    pub fn double_bookings(&self, honest: impl Fn(&PublicKey) -> bool) -> Vec<String> {
        let mut found = Vec::new();
        for ((key, lane, slot), agreements) in self.driver_slots.iter().filter(|((key, ..), _)| honest(key)) {
            if agreements.len() > 1 {
                found.push(format!("driver {key}, lane {lane}, slot {slot}: {agreements:?}"));
            }
        }
        for ((key, slot), agreements) in self.rider_slots.iter().filter(|((key, _), _)| honest(key)) {
            if agreements.len() > 1 {
                found.push(format!("rider {key}, slot {slot}: {agreements:?}"));
            }
        }
        for (agreement, copies) in &self.copies {
            if copies.drivers.len() > 1 || copies.riders.len() > 1 {
                found.push(format!("several hosts of one side hold {agreement}: {copies:?}"));
            }
        }
        for (host, spans) in &self.spans {
            let mut pairs = overlaps(spans.iter().map(|(id, stages)| (stages.waiting, *id)));
            pairs.extend(overlaps(spans.iter().filter_map(|(id, stages)| Some((stages.served?, *id)))));
            found
                .extend(pairs.values().map(|pair| format!("host {host} is bound twice at a time: {pair:?}")));
        }
        found
    }

    /// Completed rides of which only one side holds a receipt that shows it.
    #[must_use]
    pub fn one_sided(&self) -> Vec<String> {
        let one_sided = self.copies.iter().filter(|(_, copies)| {
            let completed = |side: &BTreeMap<usize, bool>| side.values().any(|cosigned| *cosigned);
            completed(&copies.drivers) != completed(&copies.riders)
        });
        one_sided.map(|(agreement, copies)| format!("{agreement}: {copies:?}")).collect()
    }

    /// The number of agreements, and of those that both sides show completed.
    #[must_use]
    pub fn counts(&self) -> (usize, usize) {
        let completed = |copies: &&Copies| {
            copies.drivers.values().any(|cosigned| *cosigned)
                && copies.riders.values().any(|cosigned| *cosigned)
        };
        (self.copies.len(), self.copies.values().filter(completed).count())
    }

    /// The number of receipts.
    #[must_use]
    pub fn len(&self) -> usize {
        self.spans.values().map(BTreeMap::len).sum()
    }

    /// Whether no receipt has been added.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.spans.is_empty()
    }
}

/// Each agreement that begins before an earlier one has ended, with the spans of both.
fn overlaps(
    spans: impl Iterator<Item = (Span, AgreementId)>,
) -> BTreeMap<AgreementId, [(Span, AgreementId); 2]> {
    let mut by_start: Vec<_> = spans.collect();
    by_start.sort_unstable();
    let overlapping = by_start.array_windows().filter(|[before, after]| after.0.from < before.0.until);
    overlapping.map(|pair| (pair[1].1, [pair[0], pair[1]])).collect()
}
