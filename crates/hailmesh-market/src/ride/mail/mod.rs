//! Mail: what the outbox cannot deliver waits at a relay for the absent side of a ride (P33).
//!
//! * `queued_message`: what a side writes into its message, the *letter* of P33, and what it takes from one.
//! * `delivery`: when a node posts and fetches.
//! * `placement`: which relays keep the letters of a ride.
//! * `store`: what a relay keeps.

mod delivery;
mod placement;
mod queued_message;
mod store;

use std::collections::BTreeMap;

use hailmesh_types::{Duration, PeerKey, StatementId, Timestamp};
use hailmesh_wire::mail::{LETTER_LIFETIME, MessageTag};
use hailmesh_wire::relays::GroupRelay;

use crate::journal::SlotRef;

pub use delivery::{FETCH_ALL_INTERVAL, FETCH_INTERVAL};
pub use store::{
    MAILBOXES_MAX, MAILBOXES_PER_ORIGIN_MAX, MailAnswer, MailStore, StoredMessage, mailboxes_for,
};

/// For so long after its end, a ride has mail: a letter may wait for a week, and so may its answer.
pub const MAIL_PERIOD: Duration = LETTER_LIFETIME.saturating_mul(2);
/// Maximum number of rides that have mail, the newest. A node keeps them in memory, and its store gives them back at a start.
pub const MAIL_RIDES_MAX: usize = 4_096;

/// For so long after its end, the mail of a ride is fetched often.
pub const RECENT_PERIOD: Duration = Duration::from_hours(24);

/// What a node remembers of its relays' mailboxes. After a restart it finds that out again.
#[derive(Default)]
pub(crate) struct Mail {
    relays: BTreeMap<PeerKey, MailRelay>,
    /// The groups of relays that are too large for each to keep every letter.
    groups: Vec<Vec<GroupRelay>>,
    /// When to post what has not arrived by then.
    post_at: Option<Timestamp>,
    /// When to fetch next, and from when that includes older rides.
    fetch_at: Option<Timestamp>,
    fetch_all_at: Option<Timestamp>,
}

/// A relay that keeps mail.
#[derive(Default)]
struct MailRelay {
    /// The letters that this node has posted on the present connection.
    posted: BTreeMap<SlotRef, PostedMessage>,
    /// The letters that this node has read there.
    read: BTreeMap<SlotRef, ReadMessage>,
    /// Whether an exchange is open. With one at a time, no letter overtakes a later one.
    is_busy: bool,
    is_post_due: bool,
    /// Whether a round of FETCHes has ended on the present connection.
    is_read: bool,
    /// How many more FETCHes may follow now. A relay cannot keep a node asking.
    fetches_left: usize,
    /// How long after their end those FETCHes ask about rides.
    fetched_period: Duration,
    /// How many of those rides, the newest, have no further mail in this round.
    fetched_rides: usize,
}

struct PostedMessage {
    tag: MessageTag,
    statements: Vec<StatementId>,
    /// Whether the relay has answered that the letter is durable.
    is_stored: bool,
}

#[derive(Clone, Copy, Default)]
struct ReadMessage {
    tag: MessageTag,
    /// Whether the letter had statements, which this side then acknowledges.
    has_statements: bool,
}

impl Mail {
    pub(crate) fn has_relay(&self) -> bool {
        !self.relays.is_empty()
    }

    /// Whether a relay has stored this statement for the other side of a slot.
    pub(crate) fn holds(&self, slot: SlotRef, statement: &StatementId) -> bool {
        let mut letters = self.relays.values().filter_map(|relay| relay.posted.get(&slot));
        letters.any(|letter| letter.is_stored && letter.statements.contains(statement))
    }

    /// Forgets what this node has posted and read of a ride.
    pub(super) fn forget(&mut self, slot: &SlotRef) {
        for relay in self.relays.values_mut() {
            relay.posted.remove(slot);
            relay.read.remove(slot);
        }
    }

    /// The relays whose mail this node has not read since it last connected to them.
    pub(crate) fn unread_relays(&self) -> impl Iterator<Item = &PeerKey> {
        self.relays.iter().filter(|(_, relay)| !relay.is_read).map(|(peer, _)| peer)
    }

    pub(crate) fn next_due(&self) -> Option<Timestamp> {
        self.post_at.into_iter().chain(self.fetch_at).min()
    }
}
