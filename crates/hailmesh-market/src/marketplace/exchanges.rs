//! Takes the frames of exchanges (P5), and hands each statement to the side or to the rides.

use hailmesh_types::PeerKey;
use hailmesh_wire::{
    AnyStatement, AnyVerified, Attachment, CardFrame, Fault, Frame, FrameContent, Kind, NoteContent,
    RejectReason,
};

use super::{Marketplace, Side};
use crate::codes::BoardingRefusal;
use crate::driver::boarding_refused;
use crate::input::{InboundId, OutboundId};
use crate::peers::link_check::retry_link_check;
use crate::peers::{About, Responder};
use crate::ride::Agreement;
use crate::rider::AskFailure;

impl Marketplace {
    /// Handles a frame with which a peer begins an exchange.
    pub(super) fn on_request(&mut self, exchange: InboundId, peer: PeerKey, frame: &[u8]) {
        let mut to = Responder::asked_by(peer, exchange);
        let shared = &mut self.shared;
        match Frame::decode(frame) {
            Err(error) => match CardFrame::decode(frame) {
                Ok(CardFrame::Who(agreement)) => shared.rides_mut().answer_who(&mut to, peer, &agreement),
                _ => {
                    shared.peers.blame(Some(peer), &mut shared.context);
                    to.refuse(RejectReason::Bad, (&error).into());
                }
            },
            // P20: exchanges that one peer begins.
            Ok(_) if !shared.peers.allows_exchange(&peer, &shared.context) => {
                to.refuse(RejectReason::Rate, Fault::new("P20", "rate of exchanges"))
            }
            Ok(frame) => {
                to.attachments = frame.attachments;
                match frame.content {
                    FrameContent::Statement(bytes) => self.receive(&mut to, bytes),
                    FrameContent::Position(position) => shared.rides_mut().on_position(&mut to, &position),
                    FrameContent::Near(near) => {
                        shared.offers.answer_near(&mut to, &near, &shared.context, &mut shared.peers)
                    }
                    // P8.17: the peer checks its link.
                    FrameContent::None => to.nothing(),
                    _ => to.refuse(RejectReason::Bad, Fault::new("P5.4", "code")),
                }
                self.receive_attached(&to);
            }
        }
        to.conclude(&mut self.shared.context);
    }

    /// Handles a peer's answer in an exchange that this node began.
    pub(super) fn on_response(&mut self, id: OutboundId, peer: PeerKey, frame: &[u8]) {
        self.shared.peers.measure_answer(id, &mut self.shared.context);
        let Some((asked, about)) = self.shared.peers.answered(id, &self.shared.context) else { return };
        if asked != peer {
            return;
        }
        match about {
            About::Card(slot) => return self.shared.rides.take_card(slot, frame, &mut self.shared.context),
            About::Mail(posted) => return self.on_mail_answer(peer, posted, frame),
            _ => {}
        }
        self.shared.rides.end_row_exchange(id);
        let mut from = Responder::answered_by(peer, about);
        match Frame::decode(frame) {
            Err(error) => {
                self.shared.context.note_refusal("frame", (&error).into());
                self.on_no_answer(about, AskFailure::NoAnswer);
            }
            Ok(frame) => {
                from.attachments = frame.attachments;
                match frame.content {
                    FrameContent::Statement(bytes) => self.receive(&mut from, bytes),
                    FrameContent::None => self.on_acknowledged(&from, about),
                    FrameContent::Wait { ms } => {
                        if let (Side::Rider(rider), About::Request(request)) = (&mut self.side, about) {
                            rider.on_wait(
                                &mut self.shared.context,
                                &self.shared.signing,
                                &mut self.shared.peers,
                                request,
                                ms,
                            );
                        }
                    }
                    FrameContent::Refused(reason) => self.on_refused(peer, about, reason),
                    FrameContent::Offers(offers) => {
                        if let About::Near(near) = about {
                            self.on_offers(peer, near, offers);
                        }
                    }
                    FrameContent::Position(_) | FrameContent::Near(_) => {
                        self.shared.context.note_refusal("frame", Fault::new("P5.4", "code"))
                    }
                }
                self.receive_attached(&from);
            }
        }
        self.shared.rides.arm_outbox(&mut self.shared.context);
    }

    pub(super) fn on_send_failed(&mut self, id: OutboundId) {
        let Some((peer, about)) = self.shared.peers.answered(id, &self.shared.context) else { return };
        self.shared.rides.end_row_exchange(id);
        match about {
            About::Reader(statement) if self.shared.peers.is_connected(&peer) => {
                self.shared.rides.seek_again(&statement, &peer)
            }
            About::LinkCheck => retry_link_check(&mut self.shared.context),
            About::Mail(posted) => self.shared.rides.on_mail_failed(peer, posted, &mut self.shared.context),
            _ => self.on_no_answer(about, AskFailure::Unreachable),
        }
        self.shared.rides.arm_outbox(&mut self.shared.context);
    }

    fn on_no_answer(&mut self, about: About, why: AskFailure) {
        match (&mut self.side, about) {
            (Side::Rider(rider), About::Request(request)) => {
                rider.on_request_failed(&mut self.shared, request, why);
            }
            (Side::Driver(driver), About::Board(slot)) => {
                driver.on_code_lost(&mut self.shared.context, &mut self.shared.rides, slot)
            }
            _ => {}
        }
    }

    /// NONE: the peer has the statement and adds nothing (P5.5).
    fn on_acknowledged(&mut self, from: &Responder, about: About) {
        let shared = &mut self.shared;
        match (&mut self.side, about) {
            // ACCEPT and CONFIRM are only answered by what follows them.
            (
                _,
                About::Row(_, Kind::Accept | Kind::Confirm)
                | About::Status { .. }
                | About::Invite
                | About::Once,
            ) => {}
            (_, About::Position(slot)) => shared.rides.note_position_taken(slot, &shared.context),
            (_, About::Row(id, Kind::Note)) => shared.rides_mut().on_note_answered(&id, true),
            (_, About::Row(id, _)) => {
                let about_it = |agreement: &&Agreement| !from.attachments.is_empty() && agreement.knows(&id);
                let slot = shared.rides.agreements().find(about_it).map(Agreement::slot);
                if let Some(slot) = slot {
                    shared.rides.take_openings(slot, from, &mut shared.context);
                }
                shared.rides.note_sign_of_life(&id, &shared.context);
                shared.rides.note_delivered(&id, &mut shared.context);
            }
            (Side::Driver(driver), About::Board(slot)) => {
                driver.on_board_answer(&mut shared.market_mut(), slot, from)
            }
            (_, about) => self.on_no_answer(about, AskFailure::NoAnswer),
        }
    }

    fn on_refused(&mut self, peer: PeerKey, about: About, reason: RejectReason) {
        match (&mut self.side, about) {
            (Side::Rider(rider), About::Request(request)) => {
                rider.on_request_refused(&mut self.shared, request, reason, Default::default());
            }
            (_, About::Row(id, Kind::Note)) if reason == RejectReason::Unsupported => {
                self.shared.rides_mut().on_note_answered(&id, false);
            }
            // The note will never be taken, and stays undelivered.
            (_, About::Row(id, Kind::Note))
                if matches!(reason, RejectReason::Expired | RejectReason::Unknown) =>
            {
                self.shared.rides.forget_row(&id);
            }
            (_, About::Status { slot, .. }) if reason == RejectReason::Rate => {
                self.shared.rides_mut().on_status_limited(slot)
            }
            (_, About::Reader(statement)) if matches!(reason, RejectReason::Rate | RejectReason::Busy) => {
                self.shared.rides.seek_again(&statement, &peer)
            }
            (_, About::Board(slot)) if reason == RejectReason::Rate => {
                if let Side::Driver(driver) = &mut self.side {
                    driver.on_code_limited(&mut self.shared.context, &mut self.shared.rides, slot);
                }
            }
            (_, About::Board(slot)) => boarding_refused(
                &mut self.shared.context,
                &mut self.shared.rides,
                slot,
                BoardingRefusal::Refused,
            ),
            _ => {}
        }
    }

    /// Handles attached statements as if each had come alone, but never answers them (P5.3).
    fn receive_attached(&mut self, from: &Responder) {
        let (further, others): (Vec<_>, Vec<_>) = from
            .attachments
            .iter()
            .cloned()
            .partition(|attachment| matches!(attachment, Attachment::Statement(_)));
        for attachment in further.into_iter().take(hailmesh_wire::limits::ATTACHED_STATEMENTS_MAX) {
            if let Attachment::Statement(bytes) = attachment {
                self.receive(&mut from.beside(others.clone()), bytes);
            }
        }
    }

    /// Handles one signed statement.
    fn receive(&mut self, to: &mut Responder, bytes: Vec<u8>) {
        self.check_and_dispatch(to, bytes);
        to.report(&mut self.shared.context);
    }

    /// The checks, in the order of P5.6.
    fn check_and_dispatch(&mut self, to: &mut Responder, bytes: Vec<u8>) {
        let Some(statement) =
            self.shared.peers.open(to, bytes, &mut self.shared.context, &self.shared.signing)
        else {
            return;
        };
        if let (Side::Driver(driver), AnyStatement::Request(request)) = (&mut self.side, &statement)
            && let Err((reason, fault)) = driver.admits(
                &self.shared.context,
                &self.shared.signing,
                &self.shared.peers,
                to,
                request.body(),
                request.signer(),
            )
        {
            return to.refuse(reason, fault);
        }
        let Ok(statement) = statement.verify_with(self.shared.signing.signatures()) else {
            self.shared.peers.blame(to.peer, &mut self.shared.context);
            return to.refuse(RejectReason::Bad, Fault::new("P2.5", "signature"));
        };
        to.signer = Some(*statement.signer());
        self.dispatch(to, statement);
    }

    pub(crate) fn dispatch(&mut self, to: &mut Responder, statement: AnyVerified) {
        let boarding_news = self.shared.rides.slot_with_boarding_news(&statement);
        self.deliver(to, statement);
        if let (Side::Rider(rider), Some(slot)) = (&mut self.side, boarding_news) {
            rider.deny_other_cars(&mut self.shared, slot);
        }
    }

    fn deliver(&mut self, to: &mut Responder, statement: AnyVerified) {
        let shared = &mut self.shared;
        match (&mut self.side, statement) {
            (Side::Driver(driver), AnyVerified::Status(status)) => {
                shared.rides_mut().on_status(to, &status);
                driver.take_secret(&mut shared.market_mut(), to);
            }
            (Side::Driver(driver), AnyVerified::Dispute(said)) => {
                shared.rides_mut().on_opinion(to, &said.body().agreement_id, &said);
                driver.apply_deferred_release(&mut shared.market_mut());
            }
            (_, AnyVerified::Status(status)) => shared.rides_mut().on_status(to, &status),
            (_, AnyVerified::NoShow(said)) => {
                shared.rides_mut().on_opinion(to, &said.body().agreement_id, &said)
            }
            (_, AnyVerified::Dispute(said)) => {
                shared.rides_mut().on_opinion(to, &said.body().agreement_id, &said)
            }
            (_, AnyVerified::Rating(said)) => {
                shared.rides_mut().on_opinion(to, &said.body().agreement_id, &said)
            }
            (_, AnyVerified::Note(note)) => {
                let (agreement, issued) = (note.body().agreement_id, note.body().issued);
                match (shared.rides_mut().on_note(to, note), &mut self.side) {
                    (Some(NoteContent::Passenger(_)), _) => self.follow_riders_word(&agreement),
                    (Some(NoteContent::Handover(handover)), Side::Rider(rider)) => {
                        rider.on_nearer_car_named(shared, &agreement, handover, issued);
                    }
                    _ => {}
                }
            }
            (Side::Driver(driver), statement) => match statement {
                AnyVerified::Request(request) => driver.on_request(&mut shared.market_mut(), to, request),
                AnyVerified::Confirm(confirm) => driver.on_confirm(&mut shared.offers_mut(), to, &confirm),
                AnyVerified::Release(release) => driver.on_release(&mut shared.market_mut(), to, &release),
                AnyVerified::Cosign(cosign) => driver.on_cosign(&mut shared.market_mut(), to, &cosign),
                AnyVerified::Reject(_) if to.is_answer() => {
                    driver.on_reject(&mut shared.context, &mut shared.rides, to)
                }
                AnyVerified::Reject(reject) => {
                    driver.on_request_withdrawn(&mut shared.context, &mut shared.rides, to, &reject)
                }
                _ => to.refuse(RejectReason::Unknown, Fault::new("P5.4", "kind")),
            },
            (Side::Rider(rider), statement) => match statement {
                AnyVerified::Accept(accept) => rider.on_accept(shared, to, &accept),
                AnyVerified::Ack(ack) => rider.on_ack(shared, to, &ack),
                AnyVerified::Void(void) => rider.on_void(shared, to, &void),
                AnyVerified::Counter(counter) => rider.on_counter(shared, to, counter),
                AnyVerified::Invite(invite) => rider.on_invite(&mut shared.market_mut(), to, &invite),
                AnyVerified::EnRoute(en_route) => rider.on_en_route(&mut shared.rides_mut(), to, &en_route),
                AnyVerified::Arrived(arrived) => rider.on_arrived(&mut shared.rides_mut(), to, &arrived),
                AnyVerified::BoardAsk(ask) => rider.on_board_ask(shared, to, &ask),
                AnyVerified::Boarded(boarded) => rider.on_boarded(shared, to, &boarded),
                AnyVerified::Complete(complete) => rider.on_complete(shared, to, &complete),
                AnyVerified::Reject(reject) => rider.on_reject(shared, to, &reject),
                _ => to.refuse(RejectReason::Unknown, Fault::new("P5.4", "kind")),
            },
            (Side::Relay, _) => {
                to.refuse(RejectReason::Unknown, Fault::new("P5.4", "a relay takes no statement"))
            }
        }
    }
}
