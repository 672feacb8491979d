//! The outbox: statements that the node repeats until an answer shows that they arrived (P5.5,
//! P11.3).

use std::sync::Arc;

use hailmesh_types::{Duration, PeerKey, StatementId, Timestamp};
use hailmesh_wire::Kind;

use crate::config::Timers as Periods;
use crate::input::OutboundId;
use crate::journal::SlotRef;
use crate::tables::sorted::SortedMap;

/// After this long a row is sent only when STATUS asks for it, milliseconds (P12). The sum of the
/// pauses counts, so that a jump of the clock by a day does not silence a row. A note is repeated while notes pass.
const ROW_LIFE_MS: u64 = 24 * 3_600_000;

/// The pause of a row that waits at a relay. The other side's node may fetch no mail.
const POSTED_PAUSE: Duration = Duration::from_mins(15);

/// Whether a statement of this kind is still to be delivered when the ride is over.
pub(crate) const fn outlives_end(kind: Kind) -> bool {
    matches!(kind, Kind::NoShow | Kind::Dispute | Kind::Note)
}

/// One statement on its way.
#[derive(Debug, Clone)]
pub(crate) struct Row {
    pub(crate) slot: SlotRef,
    pub(crate) statement: StatementId,
    pub(crate) kind: Kind,
    pub(crate) peer: PeerKey,
    pub(crate) bytes: Arc<[u8]>,
    pub(crate) since: Timestamp,
    /// The connected peers and the cars that have been asked whether they are the reader of this statement.
    pub(crate) asked: Vec<PeerKey>,
    next: Timestamp,
    pause: Duration,
    waited_ms: u64,
    in_flight: Option<OutboundId>,
    is_postponed: bool,
}

/// All of them, by statement id.
#[derive(Debug, Clone, Default)]
pub(crate) struct Outbox {
    rows: SortedMap<StatementId, Row>,
}

impl Outbox {
    pub(crate) fn holds_row_of(&self, slot: SlotRef) -> bool {
        self.rows.values().any(|row| row.slot == slot)
    }

    pub(crate) fn holds(&self, slot: SlotRef, kind: Kind) -> bool {
        self.rows.values().any(|row| row.slot == slot && row.kind == kind)
    }

    /// Adds a row; it is first due at `due`.
    #[expect(clippy::too_many_arguments, reason = "a row is all of these")]
    pub(crate) fn put(
        &mut self,
        slot: SlotRef,
        statement: StatementId,
        kind: Kind,
        peer: PeerKey,
        bytes: Arc<[u8]>,
        due: Timestamp,
        periods: &Periods,
    ) {
        let pause = if kind == Kind::Confirm { periods.confirm_retry } else { periods.outbox };
        let row = Row {
            slot,
            statement,
            kind,
            peer,
            bytes,
            since: due,
            asked: Vec::new(),
            next: due,
            pause,
            waited_ms: 0,
            in_flight: None,
            is_postponed: false,
        };
        self.rows.insert(statement, row);
    }

    /// The rows that the journal holds. A note that waits must not keep a node from new rides.
    pub(crate) fn len(&self) -> usize {
        self.rows.values().filter(|row| row.kind != Kind::Note).count()
    }

    /// Removes a row that has no record, and gives its slot.
    pub(crate) fn forget(&mut self, statement: &StatementId) -> Option<SlotRef> {
        self.rows.remove(statement).map(|row| row.slot)
    }

    pub(crate) fn contains(&self, statement: &StatementId) -> bool {
        self.rows.contains_key(statement)
    }

    /// Whether a statement of this key is on its way.
    pub(crate) fn has_key(&self, key: &hailmesh_types::PublicKey) -> bool {
        self.rows.values().any(|row| row.slot.key == *key)
    }

    /// Removes a row that has arrived. Returns whether it was there.
    pub(crate) fn done(&mut self, statement: &StatementId) -> bool {
        self.rows.remove(statement).is_some()
    }

    /// Removes every row of a slot that `which` selects, and returns their statements.
    pub(crate) fn done_where(&mut self, slot: &SlotRef, which: impl Fn(Kind) -> bool) -> Vec<StatementId> {
        let of_slot = self.rows.values().filter(|row| row.slot == *slot && which(row.kind));
        let ids: Vec<StatementId> = of_slot.map(|row| row.statement).collect();
        for id in &ids {
            self.done(id);
        }
        ids
    }

    /// When something is next due.
    pub(crate) fn next_due(&self) -> Option<Timestamp> {
        self.rows.values().filter(|row| row.in_flight.is_none()).map(|row| row.next).min()
    }

    /// The rows that are due now, in order of their age.
    pub(crate) fn due(&self, now: Timestamp) -> Vec<Row> {
        let ready = |row: &&Row| row.in_flight.is_none() && row.next <= now;
        let mut rows: Vec<Row> = self.rows.values().filter(ready).cloned().collect();
        rows.sort_by_key(|row| (row.since, row.statement));
        rows
    }

    /// A row was sent: the pause doubles. `ask` is absent when it went as a reply.
    pub(crate) fn sent(
        &mut self,
        statement: &StatementId,
        exchange: Option<OutboundId>,
        now: Timestamp,
        periods: &Periods,
    ) {
        if let Some(row) = self.rows.get_mut(statement) {
            row.in_flight = exchange;
            row.is_postponed = false;
            let most = if row.kind == Kind::Confirm { periods.confirm_retry_max } else { periods.outbox_max };
            row.next = now + row.pause;
            row.waited_ms += u64::from(row.pause.as_millis());
            row.pause = row.pause.saturating_mul(2).min(most);
            if row.waited_ms > ROW_LIFE_MS && row.kind != Kind::Note {
                row.next = Timestamp::MAX;
            }
        }
    }

    /// Lengthens the pause of a row that waits at a relay. Returns false once that pause is over.
    pub(crate) fn postpone(&mut self, statement: &StatementId, now: Timestamp) -> bool {
        let Some(row) = self.rows.get_mut(statement).filter(|row| !row.is_postponed) else { return false };
        row.is_postponed = true;
        row.next = now + POSTED_PAUSE;
        row.waited_ms += u64::from(POSTED_PAUSE.as_millis());
        true
    }

    /// The exchange that carried a row is over, with or without success.
    pub(crate) fn answered(&mut self, exchange: OutboundId) {
        if let Some(row) = self.rows.values_mut().find(|row| row.in_flight == Some(exchange)) {
            row.in_flight = None;
        }
    }

    /// Everything for a peer that has just become reachable is due at once.
    pub(crate) fn wake(&mut self, peer: &PeerKey, now: Timestamp) {
        for row in self.rows.values_mut().filter(|row| row.peer == *peer && row.next != Timestamp::MAX) {
            row.next = now;
            row.in_flight = None;
        }
    }

    pub(crate) fn set_asked(&mut self, statement: &StatementId, peers: Vec<PeerKey>) {
        if let Some(row) = self.rows.get_mut(statement) {
            row.asked = peers;
        }
    }

    pub(crate) fn forget_asked(&mut self, statement: &StatementId, peer: &PeerKey) {
        if let Some(row) = self.rows.get_mut(statement) {
            row.asked.retain(|asked| asked != peer);
        }
    }

    /// The other side of a slot is now reached at another transport identity.
    pub(crate) fn redirect(&mut self, slot: &SlotRef, peer: PeerKey, now: Timestamp) {
        for row in self.rows.values_mut().filter(|row| row.slot == *slot && row.peer != peer) {
            row.peer = peer;
            row.next = now;
            row.in_flight = None;
        }
    }
}

#[cfg(test)]
mod tests {
    use ed25519_dalek::SigningKey;
    use hailmesh_types::PublicKey;

    use super::*;

    fn at(ms: u64) -> Timestamp {
        Timestamp::from_millis(1_800_000_000_000 + ms).unwrap()
    }

    const fn id(number: u8) -> StatementId {
        StatementId::from_bytes([number; 32])
    }

    const fn peer(number: u8) -> PeerKey {
        PeerKey::from_bytes([number; 32])
    }

    fn key(number: u8) -> PublicKey {
        SigningKey::from_bytes(&[number; 32]).verifying_key().into()
    }

    fn slot(number: u64) -> SlotRef {
        SlotRef { key: key(1), lane: 0, slot: number }
    }

    /// An outbox with a VOID (1) and an ACK (2) of slot 1 and a CONFIRM (3) of slot 2, to peers
    /// 1, 2 and 1, first due at 1,000, 900 and 800.
    fn three() -> Outbox {
        let (mut outbox, periods) = (Outbox::default(), Periods::default());
        for (number, kind, of, to, due) in
            [(1, Kind::Void, 1, 1, 1_000), (2, Kind::Ack, 1, 2, 900), (3, Kind::Confirm, 2, 1, 800)]
        {
            outbox.put(slot(of), id(number), kind, peer(to), Arc::from([number]), at(due), &periods);
        }
        outbox
    }

    fn due(outbox: &Outbox, ms: u64) -> Vec<StatementId> {
        outbox.due(at(ms)).iter().map(|row| row.statement).collect()
    }

    #[test]
    fn rows_are_due_by_age_and_gone_when_heard() {
        let mut outbox = three();
        assert_eq!((outbox.len(), outbox.next_due()), (3, Some(at(800))));
        assert_eq!(due(&outbox, 799), []);
        assert_eq!(due(&outbox, 900), [id(3), id(2)]);
        assert_eq!(due(&outbox, 5_000), [id(3), id(2), id(1)]);
        assert!(outbox.contains(&id(3)) && !outbox.contains(&id(4)));
        assert!(outbox.has_key(&key(1)) && !outbox.has_key(&key(2)));
        assert!(outbox.done(&id(3)) && !outbox.done(&id(3)));
        assert_eq!(outbox.len(), 2);
        assert_eq!(outbox.done_where(&slot(2), |_| true), [], "another slot");
        assert_eq!(outbox.done_where(&slot(1), |kind| kind == Kind::Confirm), [], "another kind");
        assert_eq!(outbox.done_where(&slot(1), |kind| kind == Kind::Ack), [id(2)]);
        assert_eq!(due(&outbox, 5_000), [id(1)]);
        assert_eq!(outbox.done_where(&slot(1), |_| true), [id(1)]);
        assert!(!outbox.has_key(&key(1)));
    }

    #[test]
    fn the_pause_doubles_up_to_a_bound_and_repetition_ends_after_a_day() {
        let periods = Periods::default();
        for (number, first, most) in
            [(1, periods.outbox, periods.outbox_max), (3, periods.confirm_retry, periods.confirm_retry_max)]
        {
            let mut outbox = three();
            for other in [1, 2, 3].into_iter().filter(|other| *other != number) {
                outbox.done(&id(other));
            }
            let (mut now, mut pause, mut waited) = (at(1_000), first, 0);
            while let Some(next) = outbox.next_due().filter(|next| *next != Timestamp::MAX) {
                now = now.max(next);
                outbox.sent(&id(number), None, now, &periods);
                waited += u64::from(pause.as_millis());
                let expected = if waited > ROW_LIFE_MS { Timestamp::MAX } else { now + pause };
                assert_eq!(outbox.next_due(), Some(expected), "after {waited} ms");
                pause = pause.saturating_mul(2).min(most);
            }
            let day = 24 * 3_600 * 1_000;
            assert!(waited > day && waited - u64::from(most.as_millis()) <= day, "{waited}");
            // Only STATUS asks for it now, but the row stays.
            outbox.wake(&peer(1), now);
            assert_eq!((outbox.next_due(), outbox.len()), (Some(Timestamp::MAX), 1));
        }
        // A pause of exactly one day is not beyond it.
        let mut outbox = three();
        let day = Periods { outbox: Duration::from_hours(24), ..periods };
        outbox.put(slot(9), id(9), Kind::Void, peer(9), Arc::from([9]), at(0), &day);
        outbox.sent(&id(9), None, at(0), &day);
        assert_eq!(outbox.rows.get(&id(9)).unwrap().next, at(0) + Duration::from_hours(24));
    }

    #[test]
    fn a_row_waits_while_its_exchange_is_open() {
        let (mut outbox, periods) = (three(), Periods::default());
        outbox.sent(&id(3), Some(OutboundId(7)), at(800), &periods);
        outbox.sent(&id(2), Some(OutboundId(8)), at(900), &periods);
        assert_eq!((due(&outbox, 99_000), outbox.next_due()), (vec![id(1)], Some(at(1_000))));
        outbox.answered(OutboundId(7));
        assert_eq!(due(&outbox, 99_000), [id(3), id(1)]);
        outbox.answered(OutboundId(8));
        assert_eq!(due(&outbox, 99_000), [id(3), id(2), id(1)]);
    }

    #[test]
    fn a_peer_that_is_back_gets_its_rows_at_once() {
        let (mut outbox, periods) = (three(), Periods::default());
        for number in 1..=3 {
            outbox.sent(&id(number), Some(OutboundId(number.into())), at(1_000), &periods);
        }
        outbox.wake(&peer(1), at(1_001));
        assert_eq!((due(&outbox, 1_001), outbox.next_due()), (vec![id(3), id(1)], Some(at(1_001))));
        assert_eq!(due(&outbox, 1_000), []);
    }

    #[test]
    fn a_slot_follows_its_other_side_to_a_new_peer() {
        let (mut outbox, periods) = (three(), Periods::default());
        for number in 1..=3 {
            outbox.sent(&id(number), Some(OutboundId(number.into())), at(1_000), &periods);
        }
        outbox.redirect(&slot(1), peer(1), at(1_001));
        assert_eq!(due(&outbox, 1_001), [id(2)], "what went there already is under way");
        assert_eq!(outbox.rows.get(&id(2)).unwrap().peer, peer(1));
        outbox.redirect(&slot(1), peer(3), at(1_002));
        assert_eq!(due(&outbox, 1_002), [id(2), id(1)]);
        assert_eq!(outbox.rows.get(&id(3)).unwrap().peer, peer(1), "another slot");
    }
}
