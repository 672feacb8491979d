//! What a side of a ride writes into its letter, and what it takes from the other side's (P33.2, P33.5).

use std::sync::Arc;

use hailmesh_types::{Role, StatementId};
use hailmesh_wire::mail::{ACKNOWLEDGED_MAX, Mailbox, QueuedMessage};
use hailmesh_wire::{AnyStatement, AnyVerified, Extensions, Kind, Status};

use crate::journal::{SecretPurpose, SlotRef};
use crate::ride::agreement::StoredStatement;
use crate::ride::{Agreement, Rides, RidesMut, RidesView};

/// Whether statements of a kind go by mail. None of the handshake does, so mail never makes a ride firm.
pub(super) const fn is_mailed(kind: Kind) -> bool {
    use Kind::{Arrived, BoardAsk, Boarded, Complete, Cosign, Dispute, NoShow, Note, Rating, Release, Void};
    matches!(
        kind,
        Arrived | BoardAsk | Boarded | Complete | Cosign | Release | Void | NoShow | Dispute | Rating | Note
    )
}

impl Agreement {
    /// Whether this driver has begun the ride on its own word, and no bill says so yet (P8.19).
    fn mails_its_word(&self) -> bool {
        self.role() == Role::Driver && self.complete.is_none() && self.runs_on_word()
    }

    /// Whether the other side surely knows the ride's mailboxes. A driver sets out only once it has the pickup.
    pub(crate) fn is_mailbox_shared(&self) -> bool {
        self.role() == Role::Driver
            || [Kind::EnRoute, Kind::Arrived, Kind::Boarded, Kind::Complete]
                .iter()
                .any(|kind| self.count_heard(*kind) > 0)
    }

    /// The mailbox into which this side posts, or else the other side. A ride has them once it is firm, and its
    /// driver has the pickup.
    pub(super) fn mailbox(&self, is_own: bool) -> Option<Mailbox> {
        self.firm_at?;
        let sender = if is_own == (self.role() == Role::Driver) { Role::Driver } else { Role::Rider };
        Some(Mailbox::of(&self.bound.agreement, &self.opening(SecretPurpose::Pickup)?, sender))
    }
}

impl Rides {
    /// Whether the other side may lack something that this side has signed.
    pub(super) fn is_undelivered(&self, agreement: &Agreement) -> bool {
        self.outbox.holds_row_of(agreement.slot())
            || agreement.has_undelivered_notes()
            || agreement.mails_its_word()
    }

    /// The statements of the outbox. A VOID brings the steps before it, which its end has taken out of the outbox. It
    /// also answers a RELEASE, which gives it no row (P5.5).
    fn lacking_statements<'a>(
        &'a self,
        agreement: &'a Agreement,
        acknowledges: bool,
    ) -> impl Iterator<Item = &'a StoredStatement> {
        let void = agreement.last_statement(Kind::Void, true);
        let has_void = void.is_some_and(|void| acknowledges || self.outbox.contains(&void.id));
        let bill = agreement.complete.as_ref().map(|bill| bill.id());
        agreement.own_statements().filter(move |stored| match stored.kind {
            Kind::Complete if Some(stored.id) != bill => false,
            Kind::Arrived | Kind::Boarded | Kind::Complete | Kind::Void if has_void => true,
            kind => is_mailed(kind) && self.outbox.contains(&stored.id),
        })
    }
}

impl RidesView<'_> {
    /// The letter of this side. With `acknowledges`, it also answers that of the other side.
    pub(super) fn letter(&self, agreement: &Agreement, acknowledges: bool) -> QueuedMessage {
        let mut letter = QueuedMessage::default();
        let book = agreement.notebook();
        if acknowledges {
            let heard =
                agreement.statements.iter().rev().filter(|stored| !stored.own && is_mailed(stored.kind));
            letter.heard = heard.take(ACKNOWLEDGED_MAX).map(|stored| stored.id).collect();
            letter.notes_heard = book.heard();
        }
        let statements =
            self.rides.lacking_statements(agreement, acknowledges).map(|stored| &stored.bytes[..]);
        let word = self.drivers_word(agreement);
        for envelope in
            statements.chain(word.iter().map(|envelope| &envelope[..])).chain(book.undelivered_envelopes())
        {
            if !letter.add(envelope) {
                break;
            }
        }
        letter
    }

    /// The typed code, and a STATUS that says that the ride has begun. Each call gives the same bytes.
    fn drivers_word(&self, agreement: &Agreement) -> Vec<Arc<[u8]>> {
        if !agreement.mails_its_word() {
            return Vec::new();
        }
        let status = || {
            let body = Status {
                to: agreement.counterparty(),
                issued: agreement.boarded_at?,
                nonce: Default::default(),
                reply_to: None,
                entries: vec![agreement.status_entry()?],
                ext: Extensions::NONE,
            };
            Some(Arc::clone(self.signing.sign(&*self.signing.signer(&agreement.slot().key)?, body).bytes()))
        };
        agreement.typed_code().map(|ask| Arc::clone(ask.bytes())).into_iter().chain(status()).collect()
    }

    /// An envelope of a letter, if it is a new statement of the other side, of a kind that goes by mail.
    pub(crate) fn mailed_statement(&self, slot: SlotRef, envelope: Vec<u8>) -> Option<AnyVerified> {
        let agreement = self.rides.agreements.get(&slot)?;
        let statement = AnyStatement::decode(envelope).ok()?;
        let is_of_ride = statement.network() == self.signing.network()
            && *statement.signer() == agreement.counterparty()
            && statement.to() == Some(&slot.key);
        let is_expected = is_mailed(statement.kind()) || statement.kind() == Kind::Status;
        let is_understood = is_expected && statement.ext().unknown_critical().is_none();
        let is_wanted = is_of_ride && is_understood && !agreement.knows(&statement.id());
        is_wanted.then(|| statement.verify_with(self.signing.signatures()).ok())?
    }
}

impl RidesMut<'_> {
    /// The other side has these statements and so many notes of this side.
    pub(crate) fn take_acknowledgement(
        &mut self,
        slot: SlotRef,
        delivered: &[StatementId],
        delivered_notes: u8,
    ) {
        let Some(agreement) = self.rides.agreements.get(&slot) else { return };
        let own = agreement
            .own_statements()
            .filter(|stored| is_mailed(stored.kind) && delivered.contains(&stored.id));
        for id in own.map(|stored| stored.id).collect::<Vec<_>>() {
            self.rides.note_delivered(&id, self.context);
        }
        self.on_notes_delivered(slot, delivered_notes);
    }
}
