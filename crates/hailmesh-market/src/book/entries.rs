//! One row per author: its last sequence number, how much it may say, and its offer.
//!
//! One row holds everything that a message of a known author touches, so one look-up finds it. A
//! row stays for a while after its last offer has ended, so that an old offer cannot come again.

use std::cmp::Ordering;
use std::hash::BuildHasher;

use hailmesh_types::{Duration, StatementId, Timestamp};
use hashbrown::HashTable;

use super::{BookedDriver, BookedRider};
use crate::limits::Rate;
use crate::tables::Author;
use crate::tables::hashed::HashKey;
use crate::tables::rates::Bucket;

/// With fewer authors than this, the table is not searched for expired ones.
const SWEEP_MIN: usize = 1_024;
/// Time after which it is searched in any case.
const SWEEP_PERIOD: Duration = Duration::from_mins(1);
/// Least time between two searches.
const SWEEP_PAUSE: Duration = Duration::from_secs(1);
/// Least number of rows by which the table grows.
const GROWTH_MIN: usize = 8;

/// The time of a row that is in no queue.
pub(super) const NEVER: Timestamp = Timestamp::MAX;

/// How an offer relates to the last one of its author.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Sequence {
    /// There is none.
    Unheard,
    /// Higher.
    New,
    /// The last one itself.
    Same,
    /// The number of the last one with another content.
    Fork,
    /// Lower.
    Old,
}

/// The number of a row. It stays the same as long as the row exists.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct EntryId(u32);

impl EntryId {
    /// For indexes that are used without a book.
    #[must_use]
    pub const fn of(number: u32) -> Self {
        Self(number)
    }
}

/// What an author offers.
#[derive(Debug, Clone)]
pub(super) enum Posted {
    Nothing,
    Driver(BookedDriver),
    Rider(BookedRider),
}

/// One author.
#[derive(Debug, Clone)]
pub(super) struct Entry {
    pub(super) author: Author,
    seq: u64,
    /// The first bytes of the last offer's id. A fork with the same bytes costs its author 2^64
    /// tries, and hides only that author's own fault.
    id: [u8; 8],
    keep_until: Timestamp,
    bucket: Bucket,
    /// Withdrawals have their own rate limit, so that one whose live offer was missed costs no later live offer.
    withdrawal_bucket: Bucket,
    /// Whether a withdrawal costs no token: none has come since the last live offer.
    has_free_withdrawal: bool,
    pub(super) posted: Posted,
    /// When the queue of ends looks at it next; [`NEVER`] when it is not in the queue.
    pub(super) queued: Timestamp,
}

impl Entry {
    /// Whether the row holds nothing worth keeping.
    fn is_over(&self, now: Timestamp) -> bool {
        self.keep_until <= now && self.queued == NEVER && matches!(self.posted, Posted::Nothing)
    }
}

/// Known authors, up to a limit.
#[derive(Clone)]
pub(super) struct Entries {
    rows: Vec<Option<Entry>>,
    vacant: Vec<EntryId>,
    by_author: HashTable<EntryId>,
    hash_key: HashKey,
    limit: usize,
    grace: Duration,
    rate: Rate,
    sweep_len: usize,
    swept: Timestamp,
}

impl Entries {
    pub(super) const fn new(limit: usize, grace: Duration, rate: Rate, hash_key: HashKey) -> Self {
        Self {
            rows: Vec::new(),
            vacant: Vec::new(),
            by_author: HashTable::new(),
            hash_key,
            limit,
            grace,
            rate,
            sweep_len: SWEEP_MIN,
            swept: Timestamp::MIN,
        }
    }

    /// How many authors there are.
    pub(super) fn len(&self) -> usize {
        self.by_author.len()
    }

    pub(super) fn find(&self, author: &Author) -> Option<EntryId> {
        if self.by_author.is_empty() {
            return None;
        }
        let is_author = |id: &EntryId| at(&self.rows, *id).is_some_and(|entry| entry.author == *author);
        self.by_author.find(self.hash_key.hash_one(author), is_author).copied()
    }

    pub(super) fn get(&self, id: EntryId) -> Option<&Entry> {
        at(&self.rows, id)
    }

    pub(super) fn get_mut(&mut self, id: EntryId) -> Option<&mut Entry> {
        self.row_mut(id)?.as_mut()
    }

    fn row_mut(&mut self, id: EntryId) -> Option<&mut Option<Entry>> {
        self.rows.get_mut(id.0 as usize)
    }

    /// Every row with its id, in no particular order.
    pub(super) fn iter(&self) -> impl Iterator<Item = (EntryId, &Entry)> {
        let ids = (0_u32..).map(EntryId);
        ids.zip(&self.rows).filter_map(|(id, entry)| Some((id, entry.as_ref()?)))
    }

    /// How an offer relates to the last one of its author, and whether the author's rate limit allows it
    /// now. The withdrawal of a live offer is free (P20). Changes nothing.
    pub(super) fn classify(
        &self,
        known: Option<EntryId>,
        seq: u64,
        id: &StatementId,
        is_live: bool,
        now: Timestamp,
    ) -> (Sequence, bool) {
        let Some(entry) = known.and_then(|known| self.get(known)) else { return (Sequence::Unheard, true) };
        let sequence = match seq.cmp(&entry.seq) {
            Ordering::Less => Sequence::Old,
            Ordering::Greater => Sequence::New,
            Ordering::Equal if entry.id == first_bytes(id) => Sequence::Same,
            Ordering::Equal => Sequence::Fork,
        };
        let is_free = !is_live && entry.has_free_withdrawal;
        let bucket = if is_live { entry.bucket } else { entry.withdrawal_bucket };
        (sequence, is_free || bucket.has_token(self.rate, now))
    }

    /// Charges an author for an offer that was not admitted in the end.
    pub(super) fn charge(&mut self, known: EntryId, is_live: bool, now: Timestamp) {
        let rate = self.rate;
        if let Some(entry) = self.get_mut(known) {
            entry.charge(is_live, rate, now);
        }
    }

    /// Whether there is room for one more author, after the removal of expired ones.
    pub(super) fn has_room(&mut self, now: Timestamp) -> bool {
        // A search of the full table for every stranger would let strangers slow the node down.
        let is_crowded = self.len() >= self.sweep_len.min(self.limit);
        let pause = if is_crowded { SWEEP_PAUSE } else { SWEEP_PERIOD };
        if now >= self.swept + pause {
            self.sweep(now);
        }
        self.len() < self.limit
    }

    /// Removes expired authors.
    pub(super) fn sweep(&mut self, now: Timestamp) {
        let gone: Vec<EntryId> =
            self.iter().filter(|(_, entry)| entry.is_over(now)).map(|(id, _)| id).collect();
        for id in gone {
            self.forget(id);
        }
        if self.by_author.is_empty() {
            // No author is left, perhaps for long, so the memory is freed, too.
            (self.rows, self.vacant, self.by_author) = (Vec::new(), Vec::new(), HashTable::new());
        }
        self.sweep_len = (2 * self.len()).max(SWEEP_MIN);
        self.swept = now;
    }

    /// A row for a new author.
    pub(super) fn enrol(&mut self, author: &Author) -> EntryId {
        let entry = Entry {
            author: *author,
            seq: 0,
            id: [0; 8],
            keep_until: Timestamp::MIN,
            bucket: Bucket::default(),
            withdrawal_bucket: Bucket::default(),
            has_free_withdrawal: true,
            posted: Posted::Nothing,
            queued: NEVER,
        };
        let id = self.vacant.pop().unwrap_or_else(|| {
            if self.rows.len() == self.rows.capacity() {
                // A quarter more than there is, where a vector would double.
                self.rows.reserve_exact(GROWTH_MIN.max(self.rows.len() / 4));
            }
            self.rows.push(None);
            // The limit of authors is far below 2^32.
            EntryId(u32::try_from(self.rows.len() - 1).unwrap_or(u32::MAX))
        });
        if let Some(row) = self.row_mut(id) {
            *row = Some(entry);
        }
        let (rows, hash_key) = (&self.rows, self.hash_key);
        let hash_of = |id: &EntryId| at(rows, *id).map_or(0, |entry| hash_key.hash_one(entry.author));
        self.by_author.insert_unique(hash_key.hash_one(author), id, hash_of);
        id
    }

    /// Takes a row out.
    pub(super) fn forget(&mut self, id: EntryId) {
        let Some(entry) = self.row_mut(id).and_then(Option::take) else { return };
        let hash = self.hash_key.hash_one(entry.author);
        if let Ok(found) = self.by_author.find_entry(hash, |other| *other == id) {
            found.remove();
        }
        self.vacant.push(id);
    }

    /// Remembers an admitted offer and charges its author.
    pub(super) fn record(
        &mut self,
        known: EntryId,
        seq: u64,
        id: &StatementId,
        expires: Timestamp,
        is_live: bool,
        now: Timestamp,
    ) {
        let (rate, grace) = (self.rate, self.grace);
        let Some(entry) = self.get_mut(known) else { return };
        entry.seq = seq;
        entry.id = first_bytes(id);
        entry.keep_until = entry.keep_until.max(expires + grace);
        entry.has_free_withdrawal |= is_live;
        entry.charge(is_live, rate, now);
    }
}

impl Entry {
    fn charge(&mut self, is_live: bool, rate: Rate, now: Timestamp) {
        if is_live || !std::mem::take(&mut self.has_free_withdrawal) {
            let bucket = if is_live { &mut self.bucket } else { &mut self.withdrawal_bucket };
            bucket.take(rate, now);
        }
    }
}

fn at(rows: &[Option<Entry>], id: EntryId) -> Option<&Entry> {
    rows.get(id.0 as usize)?.as_ref()
}

fn first_bytes(id: &StatementId) -> [u8; 8] {
    let mut first = [0; 8];
    first.copy_from_slice(&id.as_bytes()[..8]);
    first
}
