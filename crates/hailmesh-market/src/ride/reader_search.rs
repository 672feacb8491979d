//! How the two sides of an ended ride find each other after they have changed their transport identities (P26.3).
//!
//! A side with a new identity tells the other at that side's last one. If both have changed, the writer of an undelivered
//! statement asks other peers for its reader.

use std::collections::BTreeMap;

use hailmesh_types::{AgreementId, Duration, PeerKey, Role, Timestamp};
use hailmesh_wire::mail::alias;
use hailmesh_wire::{Address, CardFrame};

use super::outbox::Row;
use super::{Agreement, RidesMut, RidesView};
use crate::journal::{SecretPurpose, SlotRef};
use crate::output::Output;
use crate::peers::About;
use crate::timers::Timer;

/// Maximum number of cars that one repetition of a row dials.
const DIALS_MAX: usize = 8;
/// How long after a ride's end its rider dials no cars. One that has just left a silent car needs its link for the next.
const DIAL_DELAY: Duration = Duration::from_mins(10);

impl Agreement {
    /// The alias by which `asker` seeks this ride, while its notes are delivered.
    fn alias_for(&self, asker: &PeerKey, now: Timestamp) -> Option<AgreementId> {
        let pickup = self.delivers_notes(now).then(|| self.opening(SecretPurpose::Pickup))??;
        Some(alias(&self.bound.agreement, &pickup, asker))
    }
}

impl RidesView<'_> {
    /// Whether this node has another transport identity than at the end of a ride whose notes are still delivered. A
    /// rider's changes with each run, and a driver's with its key.
    pub(crate) fn has_new_identity(&self, agreement: &Agreement) -> bool {
        let is_new = agreement.ended.is_some_and(|ended| match agreement.role() {
            Role::Rider => ended.at <= self.context.started(),
            Role::Driver => agreement.slot().key.to_peer_key() != self.signing.transport(),
        });
        is_new && agreement.delivers_notes(self.context.now())
    }

    /// The cars on offer, of which one may be an ended ride's driver under a new key. Only a rider without mail dials them.
    fn cars_to_ask(&self, agreement: &Agreement) -> BTreeMap<PeerKey, Vec<Address>> {
        let is_due = agreement.role() == Role::Rider
            && !self.rides.mail.has_relay()
            && agreement.ended.is_some_and(|ended| ended.at + DIAL_DELAY <= self.context.now());
        let cars = self.offers.book().drivers().take_while(|_| is_due);
        cars.map(|car| (car.key().to_peer_key(), car.offer.body().addrs.clone())).collect()
    }
}

impl RidesMut<'_> {
    /// Has a driver tell its earlier riders of its key, one STATUS period from now, when its network runs under that key.
    pub(crate) fn plan_to_announce_key(&mut self) {
        let due = self.context.now() + self.context.config().timers.status;
        let view = self.view();
        let earlier = self.rides.agreements().filter(|agreement| view.has_new_identity(agreement));
        for slot in earlier.map(Agreement::slot).collect::<Vec<_>>() {
            self.context.set_timer(Timer::Status(slot), due);
        }
    }

    /// Tells the other side of an ended ride of this node's identity. A new connection brings a STATUS by itself, and
    /// mail needs none.
    pub(super) fn announce_identity(&mut self, slot: SlotRef) {
        let Some(agreement) = self.rides.agreement(&slot) else { return };
        if self.peers.is_connected(&agreement.peer()) {
            self.send_status(slot);
        } else if !self.rides.mail.has_relay() {
            self.context.out(Output::Dial { peer: agreement.peer(), addrs: agreement.addrs.clone() });
        }
    }

    /// Asks each connected peer, and each car on offer, once whether it is the reader of a row. Only a ride that
    /// has ended, and whose peer is gone, has its reader sought.
    pub(super) fn seek_reader(&mut self, row: &Row) -> Option<()> {
        let is_sought =
            |agreement: &&Agreement| agreement.ended.is_some() && !self.peers.is_connected(&agreement.peer());
        let agreement = self.rides.agreement(&row.slot).filter(is_sought)?;
        let question = CardFrame::Who(agreement.alias_for(&self.signing.transport(), self.context.now())?);
        let mut cars = self.view().cars_to_ask(agreement);
        cars.retain(|car, _| !self.peers.is_connected(car));
        let mut asked = row.asked.clone();
        asked.retain(|peer| self.peers.is_connected(peer) || cars.contains_key(peer));
        let connected =
            self.peers.connected().filter(|peer| !asked.contains(peer)).map(|peer| (peer, Vec::new()));
        let dialled = cars.into_iter().filter(|(car, _)| !asked.contains(car)).take(DIALS_MAX);
        for (peer, addrs) in connected.chain(dialled).collect::<Vec<_>>() {
            self.peers.begin_exchange(
                peer,
                addrs,
                question.encode(),
                About::Reader(row.statement),
                self.context,
            );
            asked.push(peer);
        }
        self.rides.outbox.set_asked(&row.statement, asked);
        Some(())
    }

    /// Returns whether `peer` seeks a ride of this node by its alias. That ride follows the peer once its earlier one is
    /// gone, which a STATUS tells so. The ride may be open here, since its end can be what the peer has to deliver.
    pub(super) fn follow_seeker(&mut self, peer: PeerKey, alias: &AgreementId) -> bool {
        let is_named =
            |agreement: &&Agreement| agreement.alias_for(&peer, self.context.now()) == Some(*alias);
        let Some(agreement) = self.rides.agreements().find(is_named) else { return false };
        let slot = agreement.slot();
        if agreement.peer() == peer || !self.peers.is_connected(&agreement.peer()) {
            self.move_peer(slot, peer);
            self.send_status(slot);
        }
        true
    }
}
