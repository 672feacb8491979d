//! What follows from the corrections that both sides have sent (P35.2).
//!
//! Notes of the two sides may cross. So nothing here depends on the order between the sides, and both nodes come to the
//! same result once they hold the same notes.

use std::cmp::Reverse;

use hailmesh_types::Role;

use crate::{CorrectionNote, CorrectionStep, RideEnding};

/// Maximum number of endings that one side proposes for a ride.
pub const PROPOSALS_MAX: usize = 4;

/// The number of a proposal, and its ending.
pub type Proposal = (u8, RideEnding);

/// The corrections of one agreement with their signers, those of each side in their order.
#[derive(Debug, Clone, Default)]
pub struct CorrectionLedger(Vec<(Role, CorrectionNote)>);

impl CorrectionLedger {
    pub(super) fn add(&mut self, by: Role, note: CorrectionNote) {
        self.0.push((by, note));
    }

    /// Whether neither side has sent a correction.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The number of the next proposal. A higher one would keep later proposals from replacing it.
    #[must_use]
    pub fn next_number(&self) -> u8 {
        self.0.iter().map(|(_, note)| note.number).max().unwrap_or(0).saturating_add(1)
    }

    /// The correction in force. If both sides have agreed to proposals that crossed, the lower total counts.
    #[must_use]
    pub fn signed(&self) -> Option<Proposal> {
        let by_both =
            self.signed_by(Role::Driver).filter(|said| self.signed_by(Role::Rider).any(|also| also == *said));
        by_both.max_by_key(|(number, ending)| (*number, Reverse(*ending)))
    }

    /// A side's last proposal.
    #[must_use]
    pub fn last(&self, side: Role) -> Option<Proposal> {
        self.of(side, CorrectionStep::Proposes).last()
    }

    /// A side's last proposal, unless that side has withdrawn it or a correction has replaced it.
    #[must_use]
    pub fn standing(&self, side: Role) -> Option<Proposal> {
        let proposal = self.last(side)?;
        let is_withdrawn = self.of(side, CorrectionStep::Declines).any(|declined| declined == proposal);
        (!is_withdrawn && self.signed().is_none_or(|(number, _)| number < proposal.0)).then_some(proposal)
    }

    /// A side's standing proposal, while the other side has neither declined it nor made a later one.
    #[must_use]
    pub fn open(&self, side: Role) -> Option<Proposal> {
        let (number, ending) = self.standing(side)?;
        let answers = |note: &CorrectionNote| {
            note.number > number || *note == CorrectionNote { step: CorrectionStep::Declines, number, ending }
        };
        (!self.0.iter().any(|(by, note)| *by != side && answers(note))).then_some((number, ending))
    }

    /// A side's standing proposal, if the other side has refused it.
    #[must_use]
    pub fn declined(&self, side: Role) -> Option<Proposal> {
        self.standing(side)
            .filter(|proposal| self.of(side.other(), CorrectionStep::Declines).any(|it| it == *proposal))
    }

    /// The latest ending that a side has signed and not withdrawn.
    pub(super) fn last_signed_by(&self, side: Role) -> Option<RideEnding> {
        let is_kept =
            |proposal: &Proposal| !self.of(side, CorrectionStep::Declines).any(|it| it == *proposal);
        self.signed_by(side).filter(is_kept).max_by_key(|(number, _)| *number).map(|(_, ending)| ending)
    }

    fn signed_by(&self, side: Role) -> impl Iterator<Item = Proposal> {
        self.of(side, CorrectionStep::Proposes).chain(self.of(side, CorrectionStep::Agrees))
    }

    fn of(&self, side: Role, step: CorrectionStep) -> impl Iterator<Item = Proposal> {
        let notes = self.0.iter().filter(move |(by, note)| *by == side && note.step == step);
        notes.map(|(_, note)| (note.number, note.ending))
    }
}
