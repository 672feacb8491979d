//! How frames to and from one peer are sent, refused and opened.

use hailmesh_types::{Duration, PeerKey, PublicKey, Role, StatementId, Timestamp};
use hailmesh_wire::{
    Address, AnyStatement, Attachment, Extensions, Fault, Frame, Header, Kind, Reject, RejectReason,
};

use super::exchanges::Open;
use super::{About, Peers, Responder, SILENCE_THRESHOLD};
use crate::context::Context;
use crate::input::OutboundId;
use crate::output::Output;
use crate::signing::{Signer, Signing};
use crate::timers::TimerKey;

/// The longest `retry` of a REJECT (P4.8), and the extension that holds a longer one (P20.2).
const RETRY_MAX: Duration = Duration::from_mins(10);
const LONG_RETRY_EXTENSION: u16 = 0x0050;

/// After which time a REJECT says that it is worth asking again.
pub(crate) fn retry_of(reject: &Reject) -> Duration {
    let long = reject.ext.get(LONG_RETRY_EXTENSION).and_then(|bytes| bytes.try_into().ok());
    long.map_or(reject.retry, |bytes| Duration::from_millis(u32::from_be_bytes(bytes)))
}

/// A refusal, and what it says beside its reason.
pub(crate) struct Rejection {
    pub(crate) to: PublicKey,
    pub(crate) about: StatementId,
    pub(crate) reason: RejectReason,
    /// The driver's open slot.
    pub(crate) slot: Option<u64>,
    /// After which time it is worth asking again; zero: not said.
    pub(crate) retry: Duration,
}

impl Peers {
    /// Sends a frame to a peer: as the answer if the peer waits for one, otherwise in a new
    /// exchange.
    pub(crate) fn send(
        &mut self,
        to: &mut Responder,
        peer: PeerKey,
        addrs: Vec<Address>,
        frame: Frame,
        about: About,
        context: &mut Context,
    ) -> Option<OutboundId> {
        if to.answers(&peer) {
            to.answer(frame);
            return None;
        }
        Some(self.begin_exchange(peer, addrs, frame.encode(), about, context))
    }

    /// Sends an encoded frame in a new exchange.
    pub(crate) fn begin_exchange(
        &mut self,
        peer: PeerKey,
        addrs: Vec<Address>,
        frame: Vec<u8>,
        about: About,
        context: &mut Context,
    ) -> OutboundId {
        let ask = OutboundId(self.exchanges.next);
        self.exchanges.next += 1;
        self.link.on_sent(context.now(), ask, about.traffic());
        let is_judged = match about {
            About::Request(_) | About::Row(_, Kind::Confirm) => true,
            About::Near(near) => context.role() == Some(Role::Rider) && near.side == Role::Driver,
            About::Status { is_unheard, .. } => context.role() == Some(Role::Rider) && is_unheard,
            _ => false,
        };
        let due = is_judged.then(|| context.now() + SILENCE_THRESHOLD.max(self.answer_time(&peer, context)));
        if let Some(due) = due {
            context.set_timer_by(TimerKey::LINK_CHECK, due);
        }
        self.exchanges.open.insert(ask, Open { peer, about, sent_at: context.now(), due });
        context.out(Output::Send { ask, peer, addrs, frame });
        ask
    }

    /// An exchange that this node began has an answer, whose time measures the link.
    pub(crate) fn measure_answer(&mut self, id: OutboundId, context: &mut Context) {
        self.link.on_answer(context.now(), id, |most| context.jitter(most));
    }

    /// A REQUEST of this time has found its car taken by another rider.
    pub(crate) fn measure_rival(&mut self, sent_at: Timestamp, context: &mut Context) {
        self.link
            .on_rival(context.now(), Duration::between(sent_at, context.now()), |most| context.jitter(most));
    }

    /// An exchange that this node began is over. Returns its purpose.
    pub(crate) fn answered(&mut self, id: OutboundId, context: &Context) -> Option<(PeerKey, About)> {
        self.link.on_ended(context.now(), id);
        self.exchanges.open.remove(&id).map(|open| (open.peer, open.about))
    }

    /// Sends a refusal.
    pub(crate) fn reject(
        &mut self,
        responder: &mut Responder,
        signer: &Signer,
        refusal: &Rejection,
        context: &mut Context,
        signing: &Signing,
    ) {
        let Rejection { to, about, reason, slot, retry } = *refusal;
        let long =
            (retry > RETRY_MAX).then(|| (LONG_RETRY_EXTENSION, retry.as_millis().to_be_bytes().to_vec()));
        let ext = Extensions::new(long.into_iter().collect()).unwrap_or(Extensions::NONE);
        let body =
            Reject { to, issued: context.now(), about, reason, slot, retry: retry.min(RETRY_MAX), ext };
        self.send_reject(responder, signer, body, context, signing);
    }

    /// Refuses a REQUEST because its offer does not hold for it, with one that does (P31.8).
    pub(crate) fn reject_with_offer(
        &mut self,
        responder: &mut Responder,
        signer: &Signer,
        body: Reject,
        offer: &[u8],
        context: &mut Context,
        signing: &Signing,
    ) {
        self.send_reject_with(
            responder,
            signer,
            body,
            Some(Attachment::DriverOffer(offer.to_vec())),
            context,
            signing,
        );
    }

    /// Signs and sends a REJECT, and repeats the same one for ten minutes (P6.2).
    pub(crate) fn send_reject(
        &mut self,
        responder: &mut Responder,
        signer: &Signer,
        body: Reject,
        context: &mut Context,
        signing: &Signing,
    ) {
        self.send_reject_with(responder, signer, body, None, context, signing);
    }

    fn send_reject_with(
        &mut self,
        responder: &mut Responder,
        signer: &Signer,
        body: Reject,
        attachment: Option<Attachment>,
        context: &mut Context,
        signing: &Signing,
    ) {
        let Reject { about, reason, .. } = body;
        let fault = responder.fault.take().unwrap_or_else(|| usual_fault(reason));
        context.note_refusal(responder.kind.unwrap_or(Kind::Request).name(), fault);
        let statement = signing.sign(signer, body);
        let frame = attachment.into_iter().fold(Frame::statement(statement.bytes()), Frame::with);
        // A wrong or early question gets a new check next time.
        if !matches!(reason, RejectReason::Bad | RejectReason::Unknown) {
            self.remember_answer(about, &frame, context);
        }
        match responder.peer {
            Some(peer) => {
                self.send(responder, peer, Vec::new(), frame, About::Once, context);
            }
            None => responder.answer(frame),
        }
    }

    /// Repeats this answer if the statement comes again (P6.2).
    pub(crate) fn remember_answer(&mut self, about: StatementId, answer: &Frame, context: &Context) {
        self.exchanges.replies.put(context.now(), about, answer.encode(), &context.config().limits);
    }

    /// The checks of P5.6 before the signature. Returns a statement that passes, and answers the
    /// others.
    pub(crate) fn open(
        &mut self,
        to: &mut Responder,
        bytes: Vec<u8>,
        context: &mut Context,
        signing: &Signing,
    ) -> Option<AnyStatement> {
        match Header::peek(&bytes).map(|header| header.kind()) {
            Ok(Ok(kind)) => to.kind = Some(kind),
            // Another version, or a kind that this node does not handle.
            Ok(Err(error)) => {
                to.refuse(RejectReason::Unsupported, (&error).into());
                return None;
            }
            Err(_) => {}
        }
        let statement = AnyStatement::decode(bytes).inspect_err(|error| {
            self.blame(to.peer, context);
            to.refuse(RejectReason::Bad, error.into());
        });
        let statement = statement.ok()?;
        let wrong = |reason, field| Some((reason, Fault::new("P5.6", field)));
        let refused = match statement.to() {
            _ if statement.network() != signing.network() => wrong(RejectReason::Bad, "network_id"),
            None => wrong(RejectReason::Unsupported, "kind"),
            Some(_) if statement.ext().unknown_critical().is_some() => {
                wrong(RejectReason::Unsupported, "ext")
            }
            Some(key) if !signing.holds_key(key) => wrong(RejectReason::Unknown, "to"),
            Some(_) => time_fault(&statement, context).map(|fault| (RejectReason::Expired, fault)),
        };
        if let Some((reason, fault)) = refused {
            to.refuse(reason, fault);
            return None;
        }
        let before = self.exchanges.replies.get(&statement.id());
        if let Some(answer) = before.and_then(|frame| Frame::decode(frame).ok()) {
            to.answer(answer);
            return None;
        }
        Some(statement)
    }
}

/// P5.6: a statement that only invites an action must be recent.
fn time_fault(statement: &AnyStatement, context: &Context) -> Option<Fault> {
    let (issued, lasts) = match statement {
        AnyStatement::Request(request) => (request.body().issued, request.body().ttl),
        AnyStatement::Invite(invite) => (invite.body().issued, invite.body().valid),
        AnyStatement::Counter(counter) => (counter.body().issued, counter.body().valid),
        _ => return None,
    };
    let slack = context.config().limits.clock_tolerance;
    let now = context.now();
    let (off_ms, side, allowed) = if issued > now + slack {
        (issued.millis_since(now), "ahead of", slack)
    } else if now > issued + lasts + slack {
        (now.millis_since(issued), "behind", lasts.saturating_add(slack))
    } else {
        return None;
    };
    let off_s = off_ms.div_ceil(1_000);
    let allowed_s = allowed.as_millis() / 1_000;
    let is_off = format!("is {off_s} s {side} this clock: at most {allowed_s} s are allowed");
    Some(Fault::new("P5.6", "issued").which(is_off))
}

/// Why a driver refuses a REQUEST that breaks no rule.
const fn usual_fault(reason: RejectReason) -> Fault {
    match reason {
        RejectReason::Busy => Fault::new("P6.5", "the car is busy"),
        RejectReason::Ended => Fault::new("P6.4", "the slot has ended"),
        RejectReason::TooFar => Fault::new("P5.16", "pickup_cell"),
        RejectReason::Policy => Fault::new("P6.20", "the driver declines"),
        RejectReason::Rate => Fault::new("P20.2", "rate of requests"),
        other => Fault::new("P6.20", other.name()),
    }
}
