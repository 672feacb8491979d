//! What a node does with evidence: it stores it, bans the accused, and gossips what it found itself
//! (P18.3).

use std::sync::Arc;

use ed25519_dalek::SigningKey;
use hailmesh_types::{PublicKey, Timestamp};
use hailmesh_wire::{Evidence, EvidenceKind, Topic, Verified, evidence};

use super::certificates::Level;
use crate::journal::Record;
use crate::output::{Event, Output};
use crate::shared::{PendingEvidence, Shared};
use crate::timers::Timer;

/// Maximum number of pieces of evidence that wait to be gossiped.
const PENDING_MAX: usize = 256;

impl Shared {
    /// Stores, bans and, in a while, gossips what the witness has found.
    pub(crate) fn accuse(&mut self, found: Vec<Evidence>) {
        for evidence in found {
            let identity = self.book.driver(&evidence.accused).and_then(|booked| booked.identity().copied());
            self.store_evidence(evidence, identity);
        }
    }

    fn store_evidence(&mut self, found: Evidence, identity: Option<PublicKey>) {
        let (accused, kind) = (found.accused, found.kind);
        if self.admission.knows_evidence(identity.as_ref().unwrap_or(&accused), kind)
            || self.keys.holds(&accused)
        {
            return;
        }
        // A throw-away key: the report must not show who rode (P18.3).
        let seed = self.random();
        let statement = self.sign(&SigningKey::from_bytes(&seed), found);
        let bytes = Arc::clone(statement.bytes());
        self.convict(accused, identity, kind, Arc::clone(&bytes));
        if evidence::gossipable(kind) && self.evidence.len() < PENDING_MAX {
            let at = self.now + self.jitter(self.config.timers.evidence);
            self.evidence.push(PendingEvidence { at, bytes });
            self.timers.set_by(Timer::Evidence, at);
        }
    }

    /// Acts on evidence from others, which admission has checked.
    pub(crate) fn note_evidence(&mut self, found: &Verified<Evidence>) {
        let body = found.body();
        self.admission.purge(&mut self.book, self.now);
        let identity = self.book.driver(&body.accused).and_then(|booked| booked.identity().copied());
        self.convict(body.accused, identity, body.kind, Arc::clone(found.bytes()));
    }

    /// Bans the accused, keeps the proof and tells the user.
    fn convict(
        &mut self,
        accused: PublicKey,
        identity: Option<PublicKey>,
        kind: EvidenceKind,
        bytes: Arc<[u8]>,
    ) {
        let until = self.ban(&accused, identity, kind);
        let ban = |key| Record::Ban { key, until };
        let proof = Record::Evidence { accused, kind: kind.code(), bytes, at: self.now };
        self.persist([proof, ban(accused)].into_iter().chain(identity.map(ban)));
        self.evidence_count += 1;
        self.notify(Event::Evidence { accused, kind: kind.code() });
    }

    fn ban(
        &mut self,
        accused: &PublicKey,
        identity: Option<PublicKey>,
        kind: EvidenceKind,
    ) -> Option<Timestamp> {
        let now = self.now;
        let level = self.book.driver(accused).map_or(Level::L0, |booked| booked.level);
        // Without issuers no key is credentialed, and the kind alone says whether a ban is for
        // good or for a day.
        let credentialed = level >= Level::L2 || self.config.issuers.is_empty();
        let until = self.admission.punish(now, accused, identity.as_ref(), credentialed, kind);
        // The key as well: an accuser could name a throw-away identity for it.
        self.admission.ban(now, accused, until, credentialed);
        self.admission.purge(&mut self.book, now);
        until
    }

    pub(crate) fn gossip_evidence(&mut self) {
        let topic = Topic::evidence(&self.config.network);
        let (due, later): (Vec<_>, Vec<_>) =
            std::mem::take(&mut self.evidence).into_iter().partition(|pending| pending.at <= self.now);
        self.evidence = later;
        for pending in due {
            self.out(Output::Publish { topic: topic.clone(), bytes: pending.bytes });
        }
        if let Some(next) = self.evidence.iter().map(|pending| pending.at).min() {
            self.timers.set(Timer::Evidence, next);
        }
    }
}
