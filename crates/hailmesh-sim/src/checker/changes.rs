//! P30.7: what honest hosts sign about the changes of a ride gives one total.

use std::collections::BTreeMap;

use hailmesh_wire::route::RouteNote;
use hailmesh_wire::{AnyVerified, NoteContent};

use super::Checker;

impl Checker {
    /// A number has one change and a change one answer, and no bill goes back behind an accepted change.
    pub(super) fn check_changes(&mut self) {
        let (mut changes, mut answers, mut found) = (BTreeMap::new(), BTreeMap::new(), Vec::new());
        for statement in self.said.values() {
            let AnyVerified::Note(note) = statement else { continue };
            let is_second = match note.body().read() {
                Some(NoteContent::Route(RouteNote::Change(change))) => {
                    changes.insert((note.body().agreement_id, change.number), note.id()).is_some()
                }
                Some(NoteContent::Route(RouteNote::Answer(id, yes))) => answers.insert(id, yes).is_some(),
                _ => false,
            };
            found.extend(is_second.then_some("a change is signed or answered twice"));
        }
        for statement in self.said.values() {
            let AnyVerified::Complete(bill) = statement else { continue };
            let (agreement, billed) = (bill.body().agreement_id, bill.body().ext.billed_change());
            let newest_first = changes.range((agreement, 0)..=(agreement, u8::MAX)).rev().map(|(_, id)| id);
            let mut later = newest_first.take_while(|id| Some(**id) != billed);
            let is_declined = billed.is_some_and(|id| answers.get(&id) == Some(&false));
            if is_declined || later.any(|id| answers.get(id) == Some(&true)) {
                found.push("a bill does not rest on the last accepted change");
            }
        }
        for what in found {
            self.violation("P30.7", what);
        }
    }
}
