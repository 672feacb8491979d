//! The mail that a relay keeps (P33.6). It never drops a letter before its time to make room for another.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use hailmesh_types::{PeerKey, Timestamp};
use hailmesh_wire::mail::{LETTER_LIFETIME, MailFrame, MessageTag, tag_of};
use hailmesh_wire::site::{Token, public_token};
use hailmesh_wire::{Frame, FrameContent, RejectReason};

use crate::input::Origin;
use crate::limits::Rate;
use crate::tables::HashKey;
use crate::tables::rates::{Bucket, Buckets};

/// Maximum number of mailboxes that hold a letter, unless the relay is for more phones than by default.
pub const MAILBOXES_MAX: usize = 16_384;
/// Maximum number of mailboxes that one address has opened since the relay's start, once half of all are taken.
pub const MAILBOXES_PER_ORIGIN_MAX: usize = 512;

const MAILBOXES_PER_PHONE: usize = 4;
/// The frames of one peer.
const FRAME_RATE: Rate = Rate::per_second(10, 64);
/// The letters that one address has written to the disk.
const WRITE_RATE: Rate = Rate::per_second(2, 128);
/// The letters that all addresses together may write beyond their shares.
const SPARE_WRITE_RATE: Rate = Rate::per_second(10, 512);
/// Maximum number of peers, and of addresses, whose rates are counted.
const RATE_BUCKETS_MAX: usize = 8_192;

/// Maximum number of mailboxes of a relay for so many phones.
#[must_use]
pub fn mailboxes_for(phones: usize) -> usize {
    MAILBOXES_MAX.max(phones.saturating_mul(MAILBOXES_PER_PHONE))
}

/// What a relay stores of a letter. It names no key, no address of the network and no other letter.
#[derive(Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct StoredMessage {
    /// The mailbox's address.
    pub address: Token,
    /// When the relay drops the letter.
    pub expires: Timestamp,
    /// The sealed letter; empty for one that is to be deleted.
    pub sealed: Vec<u8>,
}

impl StoredMessage {
    /// A letter as it was stored.
    #[must_use]
    pub const fn new(address: Token, expires: Timestamp, sealed: Vec<u8>) -> Self {
        Self { address, expires, sealed }
    }
}

/// What follows from a frame of mail.
#[derive(Debug)]
#[non_exhaustive]
pub struct MailAnswer {
    /// What to make durable before the reply.
    pub change: Option<StoredMessage>,
    /// The frame to reply with.
    pub reply: Vec<u8>,
    /// Whether a limit has refused the frame.
    pub is_limited: bool,
}

impl MailAnswer {
    fn done(change: Option<StoredMessage>) -> Self {
        Self { change, reply: Frame::new(FrameContent::None).encode(), is_limited: false }
    }

    /// A refusal. After RATE a node tries again soon.
    #[must_use]
    pub fn refused(reason: RejectReason) -> Self {
        let reply = Frame::new(FrameContent::Refused(reason)).encode();
        Self { change: None, reply, is_limited: reason != RejectReason::Bad }
    }
}

/// The mailboxes of a relay.
pub struct MailStore {
    /// Each letter, and from where its mailbox was opened. That is not stored, since it would link rides.
    letters: BTreeMap<Token, (StoredMessage, Option<Origin>)>,
    mailboxes_max: usize,
    by_expiry: BTreeSet<(Timestamp, Token)>,
    opened: BTreeMap<Origin, usize>,
    frames: Buckets<PeerKey>,
    writes: Buckets<Origin>,
    spare_writes: Bucket,
}

impl MailStore {
    /// A store with the letters of the last run. `hash_key` is random.
    #[must_use]
    pub fn new(letters: impl IntoIterator<Item = StoredMessage>, hash_key: HashKey) -> Self {
        let mut store = Self {
            letters: BTreeMap::new(),
            mailboxes_max: MAILBOXES_MAX,
            by_expiry: BTreeSet::new(),
            opened: BTreeMap::new(),
            frames: Buckets::new(FRAME_RATE, RATE_BUCKETS_MAX, hash_key),
            spare_writes: Bucket::FULL,
            writes: Buckets::new(WRITE_RATE, RATE_BUCKETS_MAX, hash_key),
        };
        for letter in letters {
            store.insert(letter, None);
        }
        store
    }

    /// Gives the store room for a number of phones. Letters beyond that room stay until their time is over.
    #[must_use]
    pub fn for_phones(self, phones: usize) -> Self {
        Self { mailboxes_max: mailboxes_for(phones), ..self }
    }

    /// The letters that the relay keeps.
    pub fn letters(&self) -> impl ExactSizeIterator<Item = &StoredMessage> {
        self.letters.values().map(|(letter, _)| letter)
    }

    /// Drops the letters whose time is over, and returns their deletions.
    pub fn expire(&mut self, now: Timestamp) -> Vec<StoredMessage> {
        let over = self.by_expiry.iter().take_while(|(expires, _)| *expires <= now);
        let deletions: Vec<_> =
            over.map(|(_, address)| StoredMessage::new(*address, now, Vec::new())).collect();
        for deletion in &deletions {
            self.remove(&deletion.address);
        }
        deletions
    }

    /// Answers a peer's frame.
    pub fn answer(&mut self, now: Timestamp, peer: PeerKey, origin: Origin, frame: MailFrame) -> MailAnswer {
        if !self.frames.take(&peer, now) {
            return MailAnswer::refused(RejectReason::Rate);
        }
        match frame {
            MailFrame::Post { secret, sealed } => self.post(
                now,
                household(origin),
                StoredMessage::new(public_token(&secret), now + LETTER_LIFETIME, sealed),
            ),
            MailFrame::Fetch(known) => self.fetch(&known),
            _ => MailAnswer::refused(RejectReason::Bad),
        }
    }

    /// Forgets a letter that could not be stored, so that its sender's next POST counts.
    pub fn remove(&mut self, address: &Token) -> Option<Origin> {
        let (letter, origin) = self.letters.remove(address)?;
        self.by_expiry.remove(&(letter.expires, *address));
        let count = self.opened.get_mut(&origin?)?;
        *count -= 1;
        if *count == 0 {
            self.opened.remove(&origin?);
        }
        origin
    }

    fn insert(&mut self, letter: StoredMessage, origin: Option<Origin>) {
        if let Some(origin) = origin {
            *self.opened.entry(origin).or_default() += 1;
        }
        self.by_expiry.insert((letter.expires, letter.address));
        self.letters.insert(letter.address, (letter, origin));
    }

    fn sealed_at(&self, address: &Token) -> &[u8] {
        self.letters.get(address).map_or(&[], |(letter, _)| &letter.sealed)
    }

    fn post(&mut self, now: Timestamp, origin: Origin, letter: StoredMessage) -> MailAnswer {
        if self.sealed_at(&letter.address) == letter.sealed {
            return MailAnswer::done(None);
        }
        let is_new = !self.letters.contains_key(&letter.address);
        if is_new && !self.has_room_for(origin) {
            return MailAnswer::refused(RejectReason::Busy);
        }
        if origin != Origin::Loopback
            && !self.writes.take(&origin, now)
            && !self.spare_writes.take(SPARE_WRITE_RATE, now)
        {
            return MailAnswer::refused(RejectReason::Rate);
        }
        let opened_from = if is_new { Some(origin) } else { self.remove(&letter.address) };
        if !letter.sealed.is_empty() {
            self.insert(letter.clone(), opened_from);
        }
        MailAnswer::done(Some(letter))
    }

    fn has_room_for(&self, origin: Origin) -> bool {
        let opened = self.opened.get(&origin).copied().unwrap_or(0);
        self.letters.len() < self.mailboxes_max
            && (origin == Origin::Loopback
                || self.letters.len() < self.mailboxes_max / 2
                || opened < MAILBOXES_PER_ORIGIN_MAX)
    }

    fn fetch(&self, known: &[(Token, MessageTag)]) -> MailAnswer {
        match known.iter().find(|(address, tag)| tag_of(self.sealed_at(address)) != *tag) {
            Some(&(address, _)) => {
                let mail = MailFrame::Mail { address, sealed: self.sealed_at(&address).to_vec() };
                MailAnswer { change: None, reply: mail.encode(), is_limited: false }
            }
            None => MailAnswer::done(None),
        }
    }
}

/// Counts IPv6 by /48, as the shares of circuits do (P20.6).
const fn household(origin: Origin) -> Origin {
    match origin {
        Origin::Prefix([a, b, c, d, e, f, ..]) => Origin::Prefix([a, b, c, d, e, f, 0, 0]),
        other => other,
    }
}

impl fmt::Debug for StoredMessage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "<a letter of {} bytes>", self.sealed.len())
    }
}

impl fmt::Debug for MailStore {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "<{} letters>", self.letters.len())
    }
}
