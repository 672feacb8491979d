//! When a node posts its letters, and fetches those of the other sides (P33.4).

use std::cmp::Reverse;

use hailmesh_types::{Duration, PeerKey, Role, Timestamp};
use hailmesh_wire::mail::{FETCHED_MAILBOXES_MAX, MailFrame, Mailbox, MessageTag, QueuedMessage, tag_of};
use hailmesh_wire::relays::{GroupRelay, KNOWN_RELAYS_MAX};
use hailmesh_wire::{AnyStatement, Kind};

use super::queued_message::is_mailed;
use super::{MAIL_PERIOD, MailRelay, PostedMessage, RECENT_PERIOD, ReadMessage};
use crate::context::Context;
use crate::journal::SlotRef;
use crate::peers::About;
use crate::ride::{Agreement, OffersMut, Rides, RidesMut, RidesView};
use crate::update::Update;

/// Maximum number of relays whose mail a node uses in one run, in which relays may also be replaced.
const MAIL_RELAYS_MAX: usize = 2 * KNOWN_RELAYS_MAX;
/// How long a connected peer has to answer, beyond two round trips, before a statement goes by mail.
const POST_DELAY: Duration = Duration::from_secs(1);
/// How often a node fetches the mail of rides that are open, or have ended within [`RECENT_PERIOD`].
pub const FETCH_INTERVAL: Duration = Duration::from_mins(1);
/// How often it fetches that of all rides.
pub const FETCH_ALL_INTERVAL: Duration = Duration::from_hours(1);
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

/// The letter of a ride that a relay has given.
pub(crate) struct FetchedMessage {
    pub(crate) slot: SlotRef,
    /// None if the letter does not open. It counts as read, so that the relay does not give it again.
    pub(crate) letter: Option<QueuedMessage>,
    read: ReadMessage,
}

impl Rides {
    /// Takes up a relay that keeps mail. Returns whether it is new, and there was room.
    pub(crate) fn add_mail_relay(&mut self, peer: PeerKey) -> bool {
        let relays = &mut self.mail.relays;
        relays.len() < MAIL_RELAYS_MAX
            && !relays.contains_key(&peer)
            && relays.insert(peer, MailRelay::default()).is_none()
    }

    pub(crate) fn is_exchanging_mail(&self) -> bool {
        self.mail.relays.values().any(|relay| relay.is_busy)
    }

    /// Whether a ride is open or has ended within a period. A driver's unsigned claims and unanswered endings always
    /// count, since a rider may return and sign after days.
    pub(super) fn is_fetched(&self, agreement: &Agreement, period: Duration, now: Timestamp) -> bool {
        agreement.has_mail(now, period)
            || agreement.role() == Role::Driver
                && agreement.has_mail(now, MAIL_PERIOD)
                && (agreement.open_claim().is_some() || self.outbox.holds_row_of(agreement.slot()))
    }

    /// Whether the other side may lack something that no relay holds for it.
    pub(crate) fn awaits_post(&self, agreement: &Agreement) -> bool {
        let mut letters = self.mail.relays.values().filter_map(|relay| relay.posted.get(&agreement.slot()));
        self.is_undelivered(agreement) && !letters.any(|letter| letter.is_stored)
    }

    /// The rides whose mail is fetched, the newest first.
    fn rides_with_mail(&self, period: Duration, context: &Context) -> Vec<&Agreement> {
        let mut rides: Vec<&Agreement> = self
            .agreements
            .values()
            .filter(|agreement| self.is_fetched(agreement, period, context.now()))
            .collect();
        rides.sort_by_key(|agreement| Reverse(agreement.bound.at));
        rides
    }

    /// The ride whose other side posts to this address, and that mailbox.
    fn mailbox_at(&self, address: &[u8; 16], context: &Context) -> Option<(SlotRef, Mailbox)> {
        let rides = self.rides_with_mail(MAIL_PERIOD, context).into_iter();
        let mut mailboxes = rides.filter_map(|agreement| Some((agreement.slot(), agreement.mailbox(false)?)));
        mailboxes.find(|(_, mailbox)| mailbox.address() == *address)
    }

    /// An exchange with a relay has failed: `posted` is the ride of its letter.
    pub(crate) fn on_mail_failed(&mut self, peer: PeerKey, posted: Option<SlotRef>, context: &mut Context) {
        let Some(relay) = self.mail.relays.get_mut(&peer) else { return };
        if let Some(slot) = posted {
            relay.posted.remove(&slot);
        }
        relay.is_busy = false;
        let retry_at = context.now() + RETRY_DELAY;
        self.mail.fetch_at = Some(self.mail.fetch_at.map_or(retry_at, |at| at.min(retry_at)));
        self.arm_outbox(context);
    }
}

impl RidesView<'_> {
    /// Opens the letter in a MAIL frame.
    pub(crate) fn open_mail(&self, frame: &[u8]) -> Option<FetchedMessage> {
        let MailFrame::Mail { address, sealed } = MailFrame::decode(frame).ok()? else { return None };
        let (slot, mailbox) =
            self.rides.mailbox_at(&address, self.context).filter(|_| self.signing.halted().is_none())?;
        let letter = mailbox.open(&sealed);
        let has_statements = letter.as_ref().is_some_and(|letter| !letter.statements.is_empty());
        Some(FetchedMessage { slot, letter, read: ReadMessage { tag: tag_of(&sealed), has_statements } })
    }

    fn next_fetch(&self, peer: &PeerKey, relay: &MailRelay) -> Option<MailFrame> {
        if relay.fetches_left == 0 || self.signing.halted().is_some() {
            return None;
        }
        let known_letter = |agreement: &Agreement| {
            let read = relay.read.get(&agreement.slot()).copied().unwrap_or_default();
            Some((agreement.mailbox(false)?.address(), read.tag))
        };
        let known: Vec<_> = self
            .rides
            .rides_with_mail(relay.fetched_period, self.context)
            .into_iter()
            .filter(|agreement| self.rides.mail.is_kept_at(peer, agreement))
            .skip(relay.fetched_rides)
            .filter_map(known_letter)
            .take(FETCHED_MAILBOXES_MAX)
            .collect();
        (!known.is_empty()).then_some(MailFrame::Fetch(known))
    }

    /// The first letter that differs from the one that the relay holds.
    fn next_post(&self, peer: &PeerKey, relay: &MailRelay) -> Option<(SlotRef, PostedMessage, MailFrame)> {
        self.rides.rides_with_mail(MAIL_PERIOD, self.context).into_iter().find_map(|agreement| {
            let posted = relay.posted.get(&agreement.slot());
            let read = relay.read.get(&agreement.slot());
            // A ride that has never used mail has no letter to delete.
            let has_used_mail = posted.is_some() || read.is_some();
            let begins_mail =
                || self.rides.is_undelivered(agreement) && self.rides.mail.is_kept_at(peer, agreement);
            let mailbox = (has_used_mail || begins_mail()).then(|| agreement.mailbox(true))??;
            let letter = self.letter(agreement, read.is_some_and(|read| read.has_statements));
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
                    agreement.slot(),
                    PostedMessage { tag, statements: statements.collect(), is_stored: false },
                    mailbox.post(sealed),
                )
            })
        })
    }
}

impl OffersMut<'_> {
    /// A peer is connected, perhaps a relay whose mail this node uses. It may have lost its letters meanwhile.
    pub(crate) fn resume_at_relay(&mut self, peer: PeerKey) {
        let Some(relay) = self.rides.mail.relays.get_mut(&peer) else { return };
        relay.posted.clear();
        relay.read.retain(|slot, read| {
            read.tag != MessageTag::default() && self.rides.agreements.contains_key(slot)
        });
        relay.is_busy = false;
        relay.is_read = false;
        relay.begin_round(MAIL_PERIOD);
        self.rides.mail.fetch_at.get_or_insert(self.context.now() + FETCH_INTERVAL);
        self.offers.catch_up_at_relay(peer, self.context, self.peers);
        self.rides_mut().serve_mail_relay(peer);
        self.rides.arm_outbox(self.context);
    }
}

impl RidesMut<'_> {
    /// Takes the groups of relays, and exchanges the letters whose place has changed.
    pub(crate) fn set_relay_groups(&mut self, groups: &[Vec<GroupRelay>]) {
        for peer in self.rides.mail.set_groups(groups) {
            self.rides.mail.relays.entry(peer).and_modify(|relay| relay.begin_round(MAIL_PERIOD));
            self.serve_mail_relay(peer);
        }
    }

    /// A relay has answered a FETCH.
    pub(crate) fn on_fetched(&mut self, peer: PeerKey, fetched: Option<FetchedMessage>) {
        let Some(relay) = self.rides.mail.relays.get_mut(&peer) else { return };
        relay.is_busy = false;
        match fetched {
            Some(fetched) => _ = relay.read.insert(fetched.slot, fetched.read),
            None => relay.fetched_rides += FETCHED_MAILBOXES_MAX,
        }
        self.serve_mail_relay(peer);
        self.rides.arm_outbox(self.context);
    }

    /// A relay has answered the POST of the letter about a slot.
    pub(crate) fn on_posted(&mut self, peer: PeerKey, slot: SlotRef, is_stored: bool) {
        let Some(relay) = self.rides.mail.relays.get_mut(&peer) else { return };
        relay.is_busy = false;
        if is_stored {
            relay.posted.entry(slot).and_modify(|letter| letter.is_stored = true);
            // The user sees that its message waits safely.
            if let Some(agreement) =
                self.rides.agreements.get(&slot).filter(|agreement| agreement.has_undelivered_notes())
            {
                self.context.tell(Update::Seen { ride: agreement.bound.ride });
            }
        }
        self.serve_mail_relay(peer);
        self.rides.arm_outbox(self.context);
    }

    /// A statement of this slot is first sent at `due`. It goes by mail if it has not arrived a moment later.
    pub(crate) fn post_unless_delivered(&mut self, slot: SlotRef, kind: Kind, due: Timestamp) {
        if self.rides.mail.relays.is_empty() || !is_mailed(kind) {
            return;
        }
        let is_connected = self
            .rides
            .agreements
            .get(&slot)
            .is_some_and(|agreement| self.peers.is_connected(&agreement.peer()));
        let at = if is_connected {
            due + POST_DELAY + self.peers.round_trips(2, self.context)
        } else {
            self.context.now()
        };
        self.rides.mail.post_at = Some(self.rides.mail.post_at.map_or(at, |earlier| earlier.min(at)));
    }

    /// Posts at once what has not arrived, since the node is about to end.
    pub(crate) fn post_before_end(&mut self) {
        self.rides.mail.relays.values_mut().for_each(MailRelay::post_again);
        self.serve_mail_relays();
    }

    /// Posts and fetches, as far as that is due.
    pub(crate) fn on_mail_due(&mut self) {
        let now = self.context.now();
        let mail = &mut *self.rides.mail;
        let is_post_due = mail.post_at.take_if(|at| *at <= now).is_some();
        let is_fetch_due = mail.fetch_at.is_some_and(|at| at <= now);
        if is_fetch_due {
            let fetches_all = mail.fetch_all_at.is_none_or(|at| at <= now);
            if fetches_all {
                mail.fetch_all_at = Some(now + FETCH_ALL_INTERVAL);
            }
            mail.fetch_at = Some(now + FETCH_INTERVAL);
            for relay in mail.relays.values_mut() {
                relay.posted.retain(|slot, _| self.rides.agreements.contains_key(slot));
                relay.begin_round(if fetches_all { MAIL_PERIOD } else { RECENT_PERIOD });
            }
        }
        if is_post_due || is_fetch_due {
            mail.relays.values_mut().for_each(|relay| relay.is_post_due = true);
            self.serve_mail_relays();
        }
    }

    /// Begins a round of all rides at each relay.
    pub(crate) fn fetch_all_mail(&mut self) {
        self.rides.mail.relays.values_mut().for_each(|relay| relay.begin_round(MAIL_PERIOD));
        self.serve_mail_relays();
    }

    fn serve_mail_relays(&mut self) {
        for peer in self.rides.mail.relays.keys().copied().collect::<Vec<_>>() {
            self.serve_mail_relay(peer);
        }
    }

    /// Begins the next exchange with a relay, if one is due. A node reads before it writes, since its letter answers.
    fn serve_mail_relay(&mut self, peer: PeerKey) {
        let is_ready = |relay: &&MailRelay| !relay.is_busy && self.peers.is_connected(&peer);
        let Some(relay) = self.rides.mail.relays.get(&peer).filter(is_ready) else { return };
        let fetch = self.view().next_fetch(&peer, relay);
        let post =
            if fetch.is_none() && relay.is_post_due { self.view().next_post(&peer, relay) } else { None };
        let Some(relay) = self.rides.mail.relays.get_mut(&peer) else { return };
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
        self.peers.begin_exchange(peer, Vec::new(), frame.encode(), about, self.context);
    }
}
