//! Finds the other side of an ended ride without a relay, after both have changed their transport identities (P26.3).

use hailmesh_types::{AgreementId, PeerKey};
use hailmesh_wire::CardFrame;
use hailmesh_wire::mail::alias;

use crate::journal::SecretPurpose;
use crate::peers::About;
use crate::ride::outbox::Row;
use crate::ride::{Agreement, RidesMut};

impl RidesMut<'_> {
    /// The alias by which `asker` seeks a ride, if that has ended, its notes pass, and no other peer is its present one.
    fn alias_of(&self, agreement: &Agreement, asker: &PeerKey) -> Option<AgreementId> {
        let is_sought = agreement.ended.is_some()
            && agreement.takes_notes(self.context.now())
            && (agreement.peer() == *asker || !self.peers.is_connected(&agreement.peer()));
        let pickup = is_sought.then(|| agreement.opening(SecretPurpose::Pickup))??;
        Some(alias(&agreement.bound.agreement, &pickup, asker))
    }

    /// Asks each connected peer once whether it is the reader of an undelivered note.
    pub(crate) fn seek_reader(&mut self, row: &Row) {
        let agreement = self.rides.agreements.get(&row.slot).filter(|_| !self.rides.mail.has_relay());
        let Some(alias) = agreement.and_then(|agreement| self.alias_of(agreement, &self.signing.transport()))
        else {
            return;
        };
        let connected: Vec<PeerKey> = self.peers.connected().collect();
        for &peer in connected.iter().filter(|peer| !row.asked.contains(peer)) {
            let frame = CardFrame::Who(alias).encode();
            self.peers.begin_exchange(peer, Vec::new(), frame, About::Reader(row.statement), self.context);
        }
        self.rides.outbox.set_asked(&row.statement, connected);
    }

    /// If `peer` seeks a ride of this node by its alias, that ride follows the peer, which a STATUS tells so.
    pub(crate) fn follow_seeker(&mut self, peer: PeerKey, alias: &AgreementId) {
        let is_named = |agreement: &&Agreement| self.alias_of(agreement, &peer) == Some(*alias);
        let sought = self.rides.agreements().find(is_named).map(Agreement::slot);
        if let Some(slot) = sought {
            self.move_peer(slot, peer);
            self.send_status(slot);
        }
    }
}
