//! Ended rides that a fleet's car keeps only in its journal (P11.10).

use std::collections::{BTreeMap, BTreeSet};

use hailmesh_types::{Duration, PublicKey, Timestamp};

use super::history::add_to_draft;
use super::mail::MAIL_PERIOD;
use super::{Agreement, Rides, RidesMut};
use crate::journal::{Record, RecoverError, RideId, RideName, SlotRef};

/// For so long after its end, a ride stays in memory. Most payments and corrections come within it.
const ENDED_RIDE_TIME: Duration = Duration::from_mins(10);

impl Rides {
    pub(crate) fn knows(&self, name: RideName) -> bool {
        match name {
            RideName::Id(ride) => self.contains(&ride),
            RideName::Accept(accept) => self.slot_by_accept(&accept).is_some(),
            RideName::Agreement(agreement) => self.slot_by_agreement(&agreement).is_some(),
        }
    }

    /// The rides that are over, but for the last one of the key in use, from which a start finds the next slot.
    pub(crate) fn evictable(&self, key: PublicKey) -> impl Iterator<Item = RideId> {
        let last = self.agreements().rfind(|it| it.slot().key == key).map(|it| it.bound.ride);
        self.iter().filter(move |(id, ride)| ride.state.is_over() && Some(**id) != last).map(|(id, _)| *id)
    }

    /// Whether a ride has been over for a while, and its rider has all of it or can fetch it from a relay.
    pub(crate) fn is_at_rest(&self, ride: RideId, now: Timestamp) -> bool {
        let is_old = |at: Timestamp| at + ENDED_RIDE_TIME <= now;
        let is_done = |it: &Agreement| {
            it.ended.is_some_and(|ended| is_old(ended.at))
                && !(it.has_mail(now, MAIL_PERIOD) && self.awaits_post(it))
        };
        self.get(&ride).and_then(|it| it.history.first()).is_some_and(|first| is_old(first.at))
            && self.agreements().filter(|it| it.bound.ride == ride).all(is_done)
    }

    /// Forgets a ride with its rows of the outbox. Returns whether the journal has it.
    pub(crate) fn evict(&mut self, ride: RideId) -> bool {
        let slots: BTreeSet<SlotRef> =
            self.agreements().filter(|it| it.bound.ride == ride).map(Agreement::slot).collect();
        for slot in &slots {
            self.agreements.remove(slot);
            self.outbox.done_where(slot, |_| true);
            self.mail.forget(slot);
        }
        self.by_id.remove(&ride);
        !slots.is_empty()
    }
}

impl RidesMut<'_> {
    /// Takes up an evicted ride as a start would, unless it is too old to change. Returns its id.
    pub(crate) fn reload(&mut self, records: Vec<Record>) -> Result<Option<RideId>, RecoverError> {
        let now = self.context.now();
        let may_change =
            |record: &Record| matches!(record, Record::Ended { at, .. } if now < *at + MAIL_PERIOD);
        let ride = match records.first() {
            Some(Record::Bound(bound))
                if !self.rides.contains(&bound.ride) && records.iter().any(may_change) =>
            {
                bound.ride
            }
            _ => return Ok(None),
        };
        let (mut drafts, mut rows) = (BTreeMap::new(), Vec::new());
        for record in records {
            match record {
                Record::OutboxPut { slot, statement, peer, bytes, at, .. } => {
                    rows.push((slot, statement, peer, bytes, at));
                }
                of_slot => add_to_draft(&mut drafts, of_slot),
            }
        }
        let slots: Vec<SlotRef> = drafts.keys().copied().collect();
        for (slot, draft) in drafts {
            self.restore_slot(slot, draft)?;
        }
        for (slot, statement, peer, bytes, at) in rows {
            self.rides.restore_row(slot, statement, peer, bytes, at, self.context);
        }
        for slot in slots {
            self.rides.queue_note(slot, self.context);
        }
        self.fetch_all_mail();
        self.rides.arm_outbox(self.context);
        Ok(Some(ride))
    }
}
