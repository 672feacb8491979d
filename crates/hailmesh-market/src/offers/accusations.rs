//! What a node does with evidence: it stores it, bans the accused, and gossips what it found itself
//! (P18.3).

use std::sync::Arc;

use ed25519_dalek::SigningKey;
use hailmesh_types::{PublicKey, Timestamp};
use hailmesh_wire::{Evidence, EvidenceKind, Topic, Verified, evidence};

use super::Offers;
use crate::context::Context;
use crate::journal::Record;
use crate::output::Output;
use crate::signing::Signing;
use crate::timers::Timer;
use crate::trust::certificates::Level;
use crate::trust::witness::Witness;
use crate::update::Update;

/// Maximum number of pieces of evidence that wait to be gossiped.
const PENDING_MAX: usize = 256;

/// Evidence that waits to be gossiped.
pub(super) struct PendingEvidence {
    at: Timestamp,
    bytes: Arc<[u8]>,
}

impl Offers {
    /// Compares the statements that this node sees. What it finds goes to [`Self::accuse`].
    pub(crate) const fn witness(&mut self) -> &mut Witness {
        &mut self.witness
    }

    pub(crate) const fn evidence_count(&self) -> usize {
        self.evidence_count
    }

    /// The journal holds a piece of evidence.
    pub(crate) const fn count_evidence(&mut self) {
        self.evidence_count += 1;
    }

    /// Stores, bans and, in a while, gossips what the witness has found.
    pub(crate) fn accuse(&mut self, found: Vec<Evidence>, context: &mut Context, signing: &Signing) {
        for evidence in found {
            let identity = self.book.driver(&evidence.accused).and_then(|booked| booked.identity().copied());
            self.store_evidence(evidence, identity, context, signing);
        }
    }

    fn store_evidence(
        &mut self,
        found: Evidence,
        identity: Option<PublicKey>,
        context: &mut Context,
        signing: &Signing,
    ) {
        let (accused, kind) = (found.accused, found.kind);
        if self.admission.knows_evidence(identity.as_ref().unwrap_or(&accused), kind)
            || signing.holds_key(&accused)
        {
            return;
        }
        // A throw-away key: the report must not show who rode (P18.3).
        let seed = context.random();
        let statement = signing.sign(&SigningKey::from_bytes(&seed), found);
        let bytes = Arc::clone(statement.bytes());
        self.convict(accused, identity, kind, Arc::clone(&bytes), context);
        if evidence::gossipable(kind) && self.evidence.len() < PENDING_MAX {
            let at = context.now() + context.jitter(context.config().timers.evidence);
            self.evidence.push(PendingEvidence { at, bytes });
            context.set_timer_by(Timer::Evidence, at);
        }
    }

    /// Acts on evidence from others, which admission has checked.
    pub(crate) fn note_evidence(&mut self, found: &Verified<Evidence>, context: &mut Context) {
        let body = found.body();
        self.admission.purge(&mut self.book, context.now());
        let identity = self.book.driver(&body.accused).and_then(|booked| booked.identity().copied());
        self.convict(body.accused, identity, body.kind, Arc::clone(found.bytes()), context);
    }

    /// Bans the accused, keeps the proof and tells the user.
    fn convict(
        &mut self,
        accused: PublicKey,
        identity: Option<PublicKey>,
        kind: EvidenceKind,
        bytes: Arc<[u8]>,
        context: &mut Context,
    ) {
        let until = self.ban(&accused, identity, kind, context);
        let ban = |key| Record::Ban { key, until };
        let proof = Record::Evidence { accused, kind: kind.code(), bytes, at: context.now() };
        context.persist([proof, ban(accused)].into_iter().chain(identity.map(ban)));
        self.evidence_count += 1;
        context.tell(Update::Evidence { accused, kind: kind.code() });
    }

    fn ban(
        &mut self,
        accused: &PublicKey,
        identity: Option<PublicKey>,
        kind: EvidenceKind,
        context: &Context,
    ) -> Option<Timestamp> {
        let now = context.now();
        let level = self.book.driver(accused).map_or(Level::L0, |booked| booked.level);
        // Without issuers no key is credentialed, and the kind alone says whether a ban is for
        // good or for a day.
        let credentialed = level >= Level::L2 || context.config().issuers.is_empty();
        let until = self.admission.punish(now, accused, identity.as_ref(), credentialed, kind);
        // The key as well: an accuser could name a throw-away identity for it.
        self.admission.ban(now, accused, until, credentialed);
        self.admission.purge(&mut self.book, now);
        until
    }

    pub(crate) fn gossip_evidence(&mut self, context: &mut Context) {
        let topic = Topic::evidence(&context.config().network);
        let (due, later): (Vec<_>, Vec<_>) =
            std::mem::take(&mut self.evidence).into_iter().partition(|pending| pending.at <= context.now());
        self.evidence = later;
        for pending in due {
            context.out(Output::Publish { topic: topic.clone(), bytes: pending.bytes });
        }
        if let Some(next) = self.evidence.iter().map(|pending| pending.at).min() {
            context.set_timer(Timer::Evidence, next);
        }
    }
}
