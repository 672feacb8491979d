//! Takes what a relay answers about mail, and hands the statements of a letter to the side (P33.4).

use hailmesh_types::{PeerKey, Timestamp};
use hailmesh_wire::mail::QueuedMessage;
use hailmesh_wire::relays::{GroupRelay, RelayNeeds};
use hailmesh_wire::{AnyVerified, Frame, FrameContent, RejectReason};

use super::{Marketplace, Side};
use crate::journal::SlotRef;
use crate::peers::Responder;
use crate::update::Update;

impl Marketplace {
    /// A connected relay that the user has named, or a partner of one, says that it keeps mail (P33.4). For a relay, that
    /// makes it a partner (P15.18).
    pub fn peer_keeps_mail(&mut self, now: Timestamp, peer: PeerKey) {
        let shared = &mut self.shared;
        if shared.context.role().is_none() {
            shared.offers.admission_mut().add_partner(peer);
        } else if shared.rides.add_mail_relay(peer) {
            shared.advance_to(now);
            shared.offers_mut().resume_at_relay(peer);
        }
    }

    /// Sets which of the node's relays name each other as partners. Two of each group keep a ride's mail (P33.7).
    pub fn set_relay_groups(&mut self, now: Timestamp, groups: &[Vec<GroupRelay>]) {
        self.shared.advance_to(now);
        self.shared.rides_mut().set_relay_groups(groups);
    }

    /// What the rides need of those groups. The host connects to the relays that this names.
    #[must_use]
    pub fn relay_needs(&self) -> RelayNeeds {
        RelayNeeds {
            stays_at_bootstrap: matches!(&self.side, Side::Rider(rider) if rider.is_desk()),
            ..self.shared.rides.relay_needs(self.shared.context.now())
        }
    }

    /// Whether an exchange of mail is open. A node that ends should wait a moment for it.
    #[must_use]
    pub fn is_exchanging_mail(&self) -> bool {
        self.shared.rides.is_exchanging_mail()
    }

    /// Handles a relay's answer to a POST for the ride `posted`, or else to a FETCH.
    pub(super) fn on_mail_answer(&mut self, peer: PeerKey, posted: Option<SlotRef>, frame: &[u8]) {
        let answer = Frame::decode(frame).ok().map(|frame| frame.content);
        if answer == Some(FrameContent::Refused(RejectReason::Rate)) {
            return self.shared.rides.on_mail_failed(peer, posted, &mut self.shared.context);
        }
        if let Some(slot) = posted {
            return self.shared.rides_mut().on_posted(peer, slot, answer == Some(FrameContent::None));
        }
        let mut fetched = self.shared.view().open_mail(frame);
        if let Some(fetched) = &mut fetched
            && let Some(letter) = fetched.letter.take()
        {
            self.take_letter(fetched.slot, letter);
        }
        self.shared.rides_mut().on_fetched(peer, fetched);
    }

    /// Handles each statement of a letter as if it had come alone, and then the letter's acknowledgement.
    fn take_letter(&mut self, slot: SlotRef, letter: QueuedMessage) {
        for envelope in letter.statements {
            match self.shared.view().mailed_statement(slot, envelope) {
                Some(AnyVerified::Status(status)) => {
                    self.shared.rides.note_drivers_word(slot, &status, &mut self.shared.context)
                }
                Some(statement) => self.dispatch(&mut Responder::none(), statement),
                None => {}
            }
        }
        self.shared.rides_mut().take_acknowledgement(slot, &letter.heard, letter.notes_heard);
        // A statement after the end changes no state, but what the user sees.
        if let Some(ride) = self.shared.rides.agreement(&slot).map(|agreement| agreement.bound.ride) {
            self.shared.context.tell(Update::Seen { ride });
        }
    }
}
