//! What this node knows of other nodes' offers, and how it comes to know it.
//!
//! * `listening`: the topics that it joins; `catch_up`: the offers that it has missed; `state`: what both remember.
//! * `withdrawals`: what a relay tells a phone that was away; `accusations`: evidence and bans.

mod accusations;
pub(crate) mod catch_up;
mod listening;
mod state;
mod withdrawals;

use std::sync::Arc;

use hailmesh_types::{Cell, Duration, PeerKey, PublicKey, Timestamp};
use hailmesh_wire::{Evidence, EvidenceKind, Fault, Heard, Signatures, Topic, evidence};

use crate::admission::{Admission, Judgement, News, Stop};
use crate::book::OfferBook;
use crate::context::Context;
use crate::coop::Coop;
use crate::matching::Exclusion;
use crate::output::Output;
use crate::signing::Signing;
use crate::timers::Timer;
use crate::trust::witness::Witness;
use accusations::PendingEvidence;
use state::Listening;

/// Time between two searches for ended offers.
const EXPIRY_PAUSE: Duration = Duration::from_secs(30);
/// Time between two clean-ups of the tables of admission and witness, milliseconds.
const TIDY_EVERY_MS: u64 = 60_000;

pub(crate) struct Offers {
    book: OfferBook,
    admission: Admission,
    witness: Witness,
    listening: Listening,
    /// The offer of this node that is out, for peers that ask (P15.4).
    own_offer: Option<Arc<[u8]>>,
    /// Evidence that this node found, on its way out.
    evidence: Vec<PendingEvidence>,
    evidence_count: usize,
    /// When admission last dropped expired entries.
    tidied: Timestamp,
    read_offer: fn(&[u8]) -> Heard,
}

impl Offers {
    pub(crate) fn new(context: &Context, signatures: Arc<dyn Signatures>) -> Self {
        let (limits, hash_key) = (&context.config().limits, context.hash_key());
        Self {
            book: OfferBook::with_hash_key(limits, hash_key),
            admission: Admission::of(Arc::clone(context.config()), hash_key)
                .with_signatures(Arc::clone(&signatures)),
            witness: Witness::new(limits.witnessed_accepts, limits.witness_span)
                .with_signatures(signatures)
                .with_hash_key(hash_key),
            listening: Listening::new(limits.topics),
            own_offer: None,
            evidence: Vec::new(),
            evidence_count: 0,
            tidied: context.now(),
            read_offer: |bytes| Heard::new(bytes),
        }
    }

    /// Gossips an offer of this node, or its withdrawal.
    pub(crate) fn publish_offer(
        &mut self,
        cell: Cell,
        bytes: &Arc<[u8]>,
        is_live: bool,
        context: &mut Context,
    ) {
        self.own_offer = is_live.then(|| Arc::clone(bytes));
        let topic = context.offer_topic(context.own_side(), cell);
        context.out(Output::Publish { topic, bytes: Arc::clone(bytes) });
    }

    // ---- into the book ----

    pub(crate) const fn admission(&self) -> &Admission {
        &self.admission
    }

    pub(crate) const fn admission_mut(&mut self) -> &mut Admission {
        &mut self.admission
    }

    pub(crate) const fn set_offer_reader(&mut self, read: fn(&[u8]) -> Heard) {
        self.read_offer = read;
    }

    /// Reads an offer that has come in a frame.
    pub(crate) fn read_offer(&self, bytes: &[u8]) -> Heard {
        (self.read_offer)(bytes)
    }

    /// Admits a message of gossip, or says why not (P13.7).
    pub(crate) fn judge(
        &mut self,
        source: PeerKey,
        topic: &Topic,
        heard: &Heard,
        context: &mut Context,
        signing: &Signing,
    ) -> Judgement {
        let check =
            |found: &Evidence| evidence::check(found, signing.network(), signing.signatures()).map(|_| ());
        let judged = self.admission.judge(&mut self.book, context.now(), source, topic, heard, &check);
        note_stop(judged.stop, heard, context);
        judged
    }

    /// Judges an offer that has come in a frame.
    pub(crate) fn admit_direct(
        &mut self,
        source: PeerKey,
        heard: &Heard,
        context: &mut Context,
    ) -> Judgement {
        let judged = self.admission.admit_direct(&mut self.book, context.now(), source, heard);
        note_stop(judged.stop, heard, context);
        judged
    }

    /// From now on only the credentials of these issuers count.
    pub(crate) fn admit_members_of(&mut self, issuers: Vec<PublicKey>) {
        self.admission.admit_members_of(&mut self.book, issuers);
    }

    /// Takes a REVOCATION that did not come by gossip. Returns whether it is valid and new.
    pub(crate) fn take_revocation(&mut self, bytes: &Arc<[u8]>, context: &Context) -> bool {
        self.admission.take_revocation(&mut self.book, context.now(), bytes)
    }

    /// Acts on the contradictions that admitted news shows.
    pub(crate) fn examine(&mut self, news: &News, context: &mut Context, signing: &Signing) {
        match news {
            // A refresh contradicts nothing that the offer before it did not, if that is still
            // remembered.
            News::Driver(booked)
                if booked.repeats && self.witness.observe_refresh(context.now(), booked.key()) => {}
            News::Driver(booked) => {
                let found = self.witness.observe_offer(context.now(), &booked.offer);
                self.accuse(found, context, signing);
            }
            // Two of one identity that overlap: E7.
            News::Shift(cert) => {
                let found = self.witness.observe_cert(context.now(), cert);
                self.accuse(found, context, signing);
            }
            News::Equivocation { accused, first, second } => {
                let both = vec![first.to_vec(), second.to_vec()];
                let (network, signatures) = (signing.network(), signing.signatures());
                let found =
                    evidence::build(EvidenceKind::E6, *accused, both, Vec::new(), network, signatures);
                self.accuse(found.into_iter().collect(), context, signing);
            }
            News::Evidence(found) => self.note_evidence(found, context),
            _ => {}
        }
    }

    // ---- in the book ----

    pub(crate) const fn book(&self) -> &OfferBook {
        &self.book
    }

    /// Why this node never deals with a key; none if it may.
    pub(crate) fn exclusion(
        &self,
        key: &PublicKey,
        now: Timestamp,
        context: &Context,
        signing: &Signing,
        coop: &Coop,
    ) -> Option<Exclusion> {
        let identity = || self.book.driver(key)?.identity();
        if signing.holds_key(key) {
            Some(Exclusion::Own)
        } else if self.admission.bans() > 0 && self.admission.is_banned(key, identity(), now) {
            Some(Exclusion::Banned)
        } else if context.config().issuers.is_empty() {
            None
        } else if coop.is_blocked(identity()) {
            Some(Exclusion::Banned)
        } else {
            // For the others each search has its own least level.
            let member = self.book.driver(key).filter(|booked| booked.level.is_credentialed())?;
            coop.flaw_of(member, now, context).map(|_| Exclusion::Level)
        }
    }

    /// Keeps the offer of a driver with which this node has an agreement, however full the book is.
    pub(crate) fn pin(&mut self, driver: &PublicKey) {
        self.book.pin(driver);
    }

    pub(crate) fn unpin(&mut self, driver: &PublicKey) {
        self.book.unpin(driver);
    }

    // ---- out of the book ----

    pub(crate) fn remove(&mut self, author: &PublicKey) {
        self.book.remove(author);
    }

    /// Drops offers that have ended. Returns whether there were any: with fewer offers, the node
    /// may have to listen farther.
    pub(crate) fn expire(&mut self, context: &mut Context) -> bool {
        let now = context.now();
        let ended = !self.book.expire(now).is_empty();
        if now.millis_since(self.tidied) >= TIDY_EVERY_MS {
            self.tidied = now;
            self.admission.expire(now);
            self.witness.forget_silent(now);
        }
        if self.book.is_empty() {
            self.book.forget_authors(now);
        }
        self.arm_expiry(context);
        ended
    }

    /// The book hides ended offers, so removing them is not urgent.
    pub(crate) fn arm_expiry(&self, context: &mut Context) {
        if context.timers().has_expiry() {
            return;
        }
        if let Some(next) = self.book.next_expiry() {
            context.set_timer(Timer::Expiry, next.max(context.now() + EXPIRY_PAUSE));
        } else if self.book.authors() > 0 {
            // A node that has stopped listening need not remember authors for ever.
            context.set_timer(
                Timer::Expiry,
                context.now() + context.config().limits.author_grace.max(EXPIRY_PAUSE),
            );
        }
    }
}

/// Notes for the log why admission has stopped a message. Gossip repeats itself, which is no refusal.
fn note_stop(stop: Stop, heard: &Heard, context: &mut Context) {
    let fault = match (stop, heard.statement().err()) {
        (Stop::None | Stop::Duplicate | Stop::EvidenceKnown, _) => return,
        (Stop::Envelope | Stop::Unsupported | Stop::Key | Stop::Body, Some(error)) => error.into(),
        _ => Fault::new(stop.clause(), stop.name()),
    };
    context.note_refusal("offer", fault);
}

#[cfg(test)]
mod tests {
    use hailmesh_types::{Resolution, Role};
    use hailmesh_wire::{Ed25519, Frame, FrameContent, Near};

    use super::*;
    use crate::input::InboundId;
    use crate::peers::{Peers, Responder};

    fn parts(role: Option<Role>) -> (Offers, Context, Peers, Cell) {
        let context = Context::of_test(role);
        let cell = Cell::at("41.15,-8.61".parse().unwrap(), Resolution::TOPIC);
        let peers = Peers::new(&context);
        (Offers::new(&context, Arc::new(Ed25519)), context, peers, cell)
    }

    #[test]
    fn a_relay_listens_to_a_topic_while_one_of_its_peers_does() {
        let (mut offers, mut context, mut peers, cell) = parts(None);
        let (topic, listeners) =
            (context.offer_topic(Role::Driver, cell), [[1; 32], [2; 32]].map(PeerKey::from_bytes));
        for peer in listeners {
            offers.follow_listener(topic.clone(), peer, &mut context, &mut peers);
        }
        offers.unfollow_listener(&topic, &listeners[0], &mut context);
        assert_eq!(context.outputs(), [Output::Subscribe(topic.clone())]);
        offers.forget_listener(&listeners[1], &mut context);
        assert_eq!(context.outputs(), [Output::Unsubscribe(topic)]);
    }

    #[test]
    fn a_newcomer_is_told_of_the_own_offer_until_that_is_withdrawn() {
        let (mut offers, mut context, mut peers, cell) = parts(Some(Role::Driver));
        for (is_live, content) in [(true, FrameContent::Offers(vec![vec![7]])), (false, FrameContent::None)] {
            offers.publish_offer(cell, &Arc::from([7]), is_live, &mut context);
            let mut newcomer = Responder::asked_by(PeerKey::from_bytes([1; 32]), InboundId(0));
            offers.answer_near(
                &mut newcomer,
                &Near { side: Role::Driver, cell, skip: 0 },
                &context,
                &mut peers,
            );
            newcomer.conclude(&mut context);
            let reply = Output::Reply { exchange: InboundId(0), frame: Frame::new(content).encode() };
            assert_eq!(context.outputs().pop(), Some(reply));
        }
    }
}
