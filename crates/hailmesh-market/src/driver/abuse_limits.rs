//! What protects a driver from riders that flood it with REQUESTs or hold it without riding (P20).

use std::collections::VecDeque;

use hailmesh_types::{Duration, PeerKey, PublicKey, Role, Timestamp};
use hailmesh_wire::RejectReason;

use super::hold_budget::HoldBudget;
use super::terms::{Unmet, refuse};
use crate::context::Context;
use crate::input::Origin;
use crate::journal::SlotRef;
use crate::limits::{Limits, Rate};
use crate::offers::Offers;
use crate::peers::{Peers, Responder};
use crate::ride::Agreement;
use crate::tables::HashKey;
use crate::tables::rates::{Bucket, Buckets};
use crate::trust::certificates::Level;

/// REQUESTs that all addresses together may send beyond their shares. A crowd may have one address.
const SPARE_REQUEST_RATE: Rate = Rate::per_second(20, 400);
/// Lapses remembered; more than this many in ten minutes change nothing further.
const LAPSES_MAX: usize = 1_024;

/// How long after a rider has shown a credential the driver assumes that riders can get one (P20.1).
const CREDENTIAL_SEEN_TTL: Duration = Duration::from_hours(24);

/// A hold that has lapsed (P20).
struct Lapse {
    slot: SlotRef,
    at: Timestamp,
    held_ms: u32,
    identity: Option<PublicKey>,
    credentialed: bool,
}

/// Rate limits of REQUESTs, and budgets of holds that lead to no ride.
pub(super) struct AbuseLimits {
    /// The rate limit of riders that an issuer vouches for.
    pub(super) by_identity: Buckets<PublicKey>,
    /// The rate limit of uncredentialed riders, by their address.
    by_origin: Buckets<Origin>,
    /// The rate limit of uncredentialed riders, by their node.
    by_peer: Buckets<PeerKey>,
    spare: Bucket,
    lapses: VecDeque<Lapse>,
    /// When a rider last showed a credential.
    vouched_at: Option<Timestamp>,
    pub(super) hold_budget: HoldBudget,
}

impl AbuseLimits {
    pub(super) fn new(limits: &Limits, hash_key: HashKey) -> Self {
        Self {
            by_identity: Buckets::new(limits.requests_per_identity, limits.request_buckets, hash_key),
            by_origin: Buckets::new(limits.requests_per_origin, limits.request_buckets, hash_key),
            by_peer: Buckets::new(limits.requests_per_origin, limits.request_buckets, hash_key),
            spare: Bucket::FULL,
            lapses: VecDeque::new(),
            vouched_at: None,
            hold_budget: HoldBudget::default(),
        }
    }

    /// Counts a REQUEST against the rate limit of its sender's address. Returns whether it is within it.
    pub(super) fn allows_origin(&mut self, context: &Context, peers: &Peers, from: &Responder) -> bool {
        match peers.origin(from.peer) {
            None | Some(Origin::Loopback) => true,
            Some(_) if context.is_customer(from.peer) => true,
            Some(origin) => {
                from.peer.is_none_or(|peer| self.by_peer.take(&peer, context.now()))
                    && (self.by_origin.take(&origin, context.now())
                        || self.spare.take(SPARE_REQUEST_RATE, context.now()))
            }
        }
    }

    /// A rider of this level has asked.
    pub(super) fn note_level(&mut self, now: Timestamp, level: Level) {
        if level.is_credentialed() {
            self.vouched_at = Some(now);
        }
    }

    /// How long this rider may hold the lane, by the budgets of P20 and P20.1.
    pub(super) fn hold_for(
        &self,
        context: &Context,
        level: Level,
        identity: Option<PublicKey>,
    ) -> Result<Duration, Unmet> {
        let limits = &context.config().limits;
        let span = u64::from(limits.lapse_span.as_millis());
        let recent = || self.lapses.iter().filter(|lapse| context.now().millis_since(lapse.at) <= span);
        if let Some(identity) = identity {
            let lapsed = recent().filter(|lapse| lapse.identity == Some(identity)).count();
            if lapsed >= limits.lapsed_holds_per_identity as usize {
                return refuse(RejectReason::Rate, "P20.1", "lapsed holds");
            }
        }
        let separate =
            self.vouched_at.is_some_and(|at| context.now() < at + CREDENTIAL_SEEN_TTL) && level < Level::L2;
        if separate {
            let used: u64 =
                recent().filter(|lapse| !lapse.credentialed).map(|lapse| u64::from(lapse.held_ms)).sum();
            if used >= u64::from(limits.lapsed_uncredentialed.as_millis()) {
                return refuse(RejectReason::Rate, "P20.1", "lapsed holds");
            }
        }
        let used: u64 = recent().map(|lapse| u64::from(lapse.held_ms)).sum();
        if used >= u64::from(limits.lapsed_all.as_millis()) && level < Level::L3 {
            return Ok(limits.hold_short);
        }
        let timers = &context.config().timers;
        Ok(if separate { timers.hold_uncredentialed } else { timers.hold })
    }

    /// The rider of a slot has answered. If the slot has ended for its silence, it was merely late.
    pub(super) fn note_answer(&mut self, now: Timestamp, slot: SlotRef) {
        if self.hold_budget.note_answer(now, slot) {
            self.lapses.retain(|lapse| lapse.slot != slot);
        }
    }

    /// A hold has lapsed: it counts against the budgets of P20.
    pub(super) fn note_lapse(&mut self, context: &Context, offers: &mut Offers, agreement: &Agreement) {
        let request = &agreement.request;
        let body = request.body();
        let standing = offers.admission_mut().verify_certificates(
            context.now(),
            request.signer(),
            Role::Rider,
            body.issued,
            body.cert_id,
            &body.certs,
        );
        self.lapses.push_back(Lapse {
            slot: agreement.slot(),
            at: context.now(),
            held_ms: agreement.accept.body().hold.as_millis(),
            identity: standing.as_ref().ok().and_then(|standing| standing.identity),
            credentialed: standing.is_ok_and(|standing| standing.level >= Level::L2),
        });
        if self.lapses.len() > LAPSES_MAX {
            self.lapses.pop_front();
        }
    }
}
