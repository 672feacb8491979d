//! When a node posts its letters, and fetches those of the other sides (P33.4).

use std::cmp::Reverse;

use hailmesh_types::{Duration, PeerKey, Role, Timestamp};
use hailmesh_wire::mail::{FETCHED_MAILBOXES_MAX, LetterTag, MailFrame, Mailbox, tag_of};
use hailmesh_wire::{AnyStatement, Frame, FrameContent, Kind, RejectReason};

use super::letter::is_mailed;
use super::{MAIL_PERIOD, MailRelay, PostedLetter, ReadLetter};
use crate::exchange::About;
use crate::journal::SlotRef;
use crate::marketplace::Marketplace;
use crate::output::Event;
use crate::ride::Agreement;
use crate::shared::Shared;

/// Maximum number of relays whose mail a node uses.
const MAIL_RELAYS_MAX: usize = 8;
/// How long a connected peer has to answer, beyond two round trips, before a statement goes by mail.
const POST_DELAY: Duration = Duration::from_secs(1);
/// How often a node fetches the mail of rides that are open, or have ended within [`RECENT_PERIOD`].
const FETCH_INTERVAL: Duration = Duration::from_secs(60);
const RECENT_PERIOD: Duration = Duration::from_secs(24 * 3_600);
/// How often it fetches that of all rides.
const FETCH_ALL_INTERVAL: Duration = Duration::from_secs(3_600);
/// Maximum number of FETCHes of one round. Each brings one letter, and the next round brings the rest.
const FETCHES_PER_ROUND_MAX: usize = 1_024;
/// The pause after an exchange with a relay has failed.
const RETRY_DELAY: Duration = Duration::from_secs(10);

impl Agreement {
    /// Whether the ride has become firm, and is open or has ended within a period.
    pub(crate) fn has_mail(&self, now: Timestamp, period: Duration) -> bool {
        self.firm_at.is_some() && self.ended.is_none_or(|ended| now < ended.at + period)
    }
}

impl MailRelay {
    /// Makes a round of FETCHes due, and the POSTs that follow from it.
    fn begin_round(&mut self, period: Duration) {
        let unfinished = if self.fetches_left > 0 { self.fetched_period } else { Duration::ZERO };
        self.fetched_period = period.max(unfinished);
        self.fetches_left = FETCHES_PER_ROUND_MAX;
        self.fetched_rides = 0;
        self.post_again();
    }

    /// Makes POSTs due, also of the letters that the relay has refused.
    fn post_again(&mut self) {
        self.posted.retain(|_, letter| letter.is_stored);
        self.is_post_due = true;
    }
}

impl Shared {
    /// A statement of this slot is first sent at `due`. It goes by mail if it has not arrived a moment later.
    pub(crate) fn post_unless_delivered(&mut self, slot: SlotRef, kind: Kind, due: Timestamp) {
        if self.mail.relays.is_empty() || !is_mailed(kind) {
            return;
        }
        let is_connected = self.agreements.get(&slot).is_some_and(|one| self.peers.contains_key(&one.peer()));
        let at = if is_connected { due + POST_DELAY + self.round_trips(2) } else { self.now };
        self.mail.post_at = Some(self.mail.post_at.map_or(at, |earlier| earlier.min(at)));
    }

    /// Posts at once what has not arrived, since the node is about to end.
    pub(crate) fn post_before_end(&mut self) {
        self.mail.relays.values_mut().for_each(MailRelay::post_again);
        self.serve_mail_relays();
    }

    /// A peer is connected, perhaps a relay whose mail this node uses. It may have lost its letters meanwhile.
    pub(crate) fn resume_at_relay(&mut self, peer: PeerKey) {
        let Some(relay) = self.mail.relays.get_mut(&peer) else { return };
        relay.posted.clear();
        relay
            .read
            .retain(|slot, read| read.tag != LetterTag::default() && self.agreements.contains_key(slot));
        relay.is_busy = false;
        relay.is_read = false;
        relay.begin_round(MAIL_PERIOD);
        self.mail.fetch_at.get_or_insert(self.now + FETCH_INTERVAL);
        self.catch_up_at_relay(peer);
        self.serve_mail_relay(peer);
        self.arm_outbox();
    }

    /// Posts and fetches, as far as that is due.
    pub(crate) fn on_mail_due(&mut self) {
        let now = self.now;
        let mail = &mut *self.mail;
        let is_post_due = mail.post_at.take_if(|at| *at <= now).is_some();
        let is_fetch_due = mail.fetch_at.is_some_and(|at| at <= now);
        if is_fetch_due {
            let fetches_all = mail.fetch_all_at.is_none_or(|at| at <= now);
            if fetches_all {
                mail.fetch_all_at = Some(now + FETCH_ALL_INTERVAL);
            }
            mail.fetch_at = Some(now + FETCH_INTERVAL);
            for relay in mail.relays.values_mut() {
                relay.posted.retain(|slot, _| self.agreements.contains_key(slot));
                relay.begin_round(if fetches_all { MAIL_PERIOD } else { RECENT_PERIOD });
            }
        }
        if is_post_due || is_fetch_due {
            mail.relays.values_mut().for_each(|relay| relay.is_post_due = true);
            self.serve_mail_relays();
        }
    }

    fn serve_mail_relays(&mut self) {
        for peer in self.mail.relays.keys().copied().collect::<Vec<_>>() {
            self.serve_mail_relay(peer);
        }
    }

    /// Begins the next exchange with a relay, if one is due. A node reads before it writes, since its letter answers.
    fn serve_mail_relay(&mut self, peer: PeerKey) {
        let is_ready = |relay: &&MailRelay| !relay.is_busy && self.peers.contains_key(&peer);
        let Some(relay) = self.mail.relays.get(&peer).filter(is_ready) else { return };
        let fetch = self.next_fetch(relay);
        let post = if fetch.is_none() && relay.is_post_due { self.next_post(relay) } else { None };
        let Some(relay) = self.mail.relays.get_mut(&peer) else { return };
        relay.fetches_left = if fetch.is_some() { relay.fetches_left - 1 } else { 0 };
        relay.is_read |= fetch.is_none();
        let (frame, about) = match (fetch, post) {
            (Some(fetch), _) => (fetch, About::Mail(None)),
            (None, Some((slot, letter, post))) => {
                relay.posted.insert(slot, letter);
                (post, About::Mail(Some(slot)))
            }
            (None, None) => return relay.is_post_due = false,
        };
        relay.is_busy = true;
        self.begin_exchange(peer, Vec::new(), frame.encode(), about);
    }

    /// The rides that are open or have ended within a period, the newest first. A driver's unsigned claims and
    /// unanswered endings are always among them, since a rider may return and sign after days.
    fn rides_with_mail(&self, period: Duration) -> Vec<&Agreement> {
        let awaits_signature = |one: &Agreement| {
            one.role() == Role::Driver
                && one.has_mail(self.now, MAIL_PERIOD)
                && (one.open_claim().is_some() || self.outbox.holds_row_of(one.slot()))
        };
        let mut rides: Vec<&Agreement> = self
            .agreements
            .values()
            .filter(|one| one.has_mail(self.now, period) || awaits_signature(one))
            .collect();
        rides.sort_by_key(|one| Reverse(one.bound.at));
        rides
    }

    fn next_fetch(&self, relay: &MailRelay) -> Option<MailFrame> {
        if relay.fetches_left == 0 || self.halted.is_some() {
            return None;
        }
        let known_letter = |one: &Agreement| {
            let read = relay.read.get(&one.slot()).copied().unwrap_or_default();
            Some((one.mailbox(false)?.address(), read.tag))
        };
        let known: Vec<_> = self
            .rides_with_mail(relay.fetched_period)
            .into_iter()
            .skip(relay.fetched_rides)
            .filter_map(known_letter)
            .take(FETCHED_MAILBOXES_MAX)
            .collect();
        (!known.is_empty()).then_some(MailFrame::Fetch(known))
    }

    /// The first letter that differs from the one that the relay holds.
    fn next_post(&self, relay: &MailRelay) -> Option<(SlotRef, PostedLetter, MailFrame)> {
        self.rides_with_mail(MAIL_PERIOD).into_iter().find_map(|one| {
            let posted = relay.posted.get(&one.slot());
            let read = relay.read.get(&one.slot());
            // A ride that has never used mail has no letter to delete.
            let has_used_mail = posted.is_some() || read.is_some();
            let mailbox = (has_used_mail || self.is_undelivered(one)).then(|| one.mailbox(true))??;
            let letter = self.letter(one, read.is_some_and(|read| read.has_statements));
            let sealed = mailbox.seal(&letter);
            let tag = tag_of(&sealed);
            let is_new =
                posted.is_none_or(|posted| posted.tag != tag) && (has_used_mail || !sealed.is_empty());
            let statements = letter
                .statements
                .into_iter()
                .filter_map(|envelope| Some(AnyStatement::decode(envelope).ok()?.id()));
            is_new.then(|| {
                (
                    one.slot(),
                    PostedLetter { tag, statements: statements.collect(), is_stored: false },
                    mailbox.post(sealed),
                )
            })
        })
    }

    /// The ride whose other side posts to this address, and that mailbox.
    fn mailbox_at(&self, address: &[u8; 16]) -> Option<(SlotRef, Mailbox)> {
        let rides = self.rides_with_mail(MAIL_PERIOD).into_iter();
        let mut mailboxes = rides.filter_map(|one| Some((one.slot(), one.mailbox(false)?)));
        mailboxes.find(|(_, mailbox)| mailbox.address() == *address)
    }

    /// An exchange with a relay has failed: `posted` is the ride of its letter.
    pub(crate) fn on_mail_failed(&mut self, peer: PeerKey, posted: Option<SlotRef>) {
        let Some(relay) = self.mail.relays.get_mut(&peer) else { return };
        if let Some(slot) = posted {
            relay.posted.remove(&slot);
        }
        relay.is_busy = false;
        let retry_at = self.now + RETRY_DELAY;
        self.mail.fetch_at = Some(self.mail.fetch_at.map_or(retry_at, |at| at.min(retry_at)));
        self.arm_outbox();
    }
}

impl Marketplace {
    /// A connected relay that the user has named, or a partner of one, says that it keeps mail (P33.4). For a relay, that
    /// makes it a partner (P15.18).
    #[doc(hidden)]
    pub fn peer_keeps_mail(&mut self, now: Timestamp, peer: PeerKey) {
        let shared = &mut self.shared;
        let relays = &mut shared.mail.relays;
        if shared.role.is_none() {
            shared.admission.add_partner(peer);
        } else if relays.len() < MAIL_RELAYS_MAX && !relays.contains_key(&peer) {
            relays.insert(peer, MailRelay::default());
            shared.advance_to(now);
            shared.resume_at_relay(peer);
        }
    }

    /// Whether an exchange of mail is open. A node that ends should wait a moment for it.
    #[doc(hidden)]
    #[must_use]
    pub fn is_exchanging_mail(&self) -> bool {
        self.shared.mail.relays.values().any(|relay| relay.is_busy)
    }

    /// Handles a relay's answer to a POST for the ride `posted`, or else to a FETCH.
    pub(crate) fn on_mail_answer(&mut self, peer: PeerKey, posted: Option<SlotRef>, frame: &[u8]) {
        let answer = Frame::decode(frame).ok().map(|frame| frame.content);
        if answer == Some(FrameContent::Refused(RejectReason::Rate)) {
            return self.shared.on_mail_failed(peer, posted);
        }
        let read =
            MailFrame::decode(frame).ok().filter(|_| posted.is_none()).and_then(|mail| self.read_mail(mail));
        let Some(relay) = self.shared.mail.relays.get_mut(&peer) else { return };
        relay.is_busy = false;
        if posted.is_none() && read.is_none() {
            relay.fetched_rides += FETCHED_MAILBOXES_MAX;
        }
        relay.read.extend(read);
        if let Some(slot) = posted.filter(|_| answer == Some(FrameContent::None)) {
            relay.posted.entry(slot).and_modify(|letter| letter.is_stored = true);
            // The user sees that its message waits safely.
            if let Some(one) = self.shared.agreements.get(&slot).filter(|one| one.has_undelivered_notes()) {
                self.shared.notify(Event::Seen { ride: one.bound.ride });
            }
        }
        self.shared.serve_mail_relay(peer);
        self.shared.arm_outbox();
    }

    /// Takes the letter in a MAIL frame. One that does not open counts as read, so that the relay does not give it again.
    fn read_mail(&mut self, frame: MailFrame) -> Option<(SlotRef, ReadLetter)> {
        let MailFrame::Mail { address, sealed } = frame else { return None };
        let (slot, mailbox) = self.shared.mailbox_at(&address).filter(|_| self.shared.halted.is_none())?;
        let letter = mailbox.open(&sealed);
        let has_statements = letter.as_ref().is_some_and(|letter| !letter.statements.is_empty());
        letter.into_iter().for_each(|letter| self.take_letter(slot, letter));
        Some((slot, ReadLetter { tag: tag_of(&sealed), has_statements }))
    }
}
