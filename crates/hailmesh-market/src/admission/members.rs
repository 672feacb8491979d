//! Admission under the rules of a co-op, and revocations that do not come by gossip (P27).

use std::sync::Arc;

use hailmesh_types::{PublicKey, Timestamp};
use hailmesh_wire::{Revocation, Signed};

use super::Admission;
use crate::book::OfferBook;
use crate::coop::credential::credential_of;

impl Admission {
    /// From now on the book takes only drivers for whom one of these issuers vouches.
    pub(crate) fn admit_members_of(&mut self, book: &mut OfferBook, issuers: Vec<PublicKey>) {
        let strangers = book
            .drivers()
            .filter(|booked| credential_of(&booked.offer).is_none_or(|it| !issuers.contains(it.signer())));
        for key in strangers.map(|booked| *booked.key()).collect::<Vec<_>>() {
            book.remove(&key);
        }
        self.certificates.set_issuers(issuers);
        self.is_for_members = true;
    }

    /// Whether a revocation is current, of an issuer that counts, and newer than the known one (P13.8). It notes
    /// any other issuer (P27.7).
    pub(super) fn is_due(&mut self, now: Timestamp, revocation: &Signed<Revocation>) -> bool {
        if !self.certificates.is_issuer(revocation.signer()) {
            self.unknown_issuer = Some(*revocation.signer());
        }
        let body = revocation.body();
        let is_current = body.issued <= now + self.config.limits.clock_tolerance && now <= body.until;
        is_current && revocation.network() == self.network && self.certificates.is_news(revocation)
    }

    /// Applies a revocation if it is due and really signed. Returns whether it is.
    pub(crate) fn take_revocation(
        &mut self,
        book: &mut OfferBook,
        now: Timestamp,
        bytes: &Arc<[u8]>,
    ) -> bool {
        let read = Signed::<Revocation>::decode(Arc::clone(bytes)).ok();
        let due = read.filter(|it| self.is_due(now, it) && it.body().ext.unknown_critical().is_none());
        let Some(revocation) = due.and_then(|it| it.verify_with(&*self.signatures).ok()) else {
            return false;
        };
        self.certificates.revoke(&revocation);
        self.purge(book, now);
        true
    }
}
