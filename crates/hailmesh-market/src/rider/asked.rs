//! A REQUEST that a rider has sent, and what can become of it.

use hailmesh_types::{Duration, PublicKey, StatementId, Timestamp};
use hailmesh_wire::{Accept, Counter, RejectReason, Request, Verified};

use super::conduct::Cause;
use crate::book::BookedDriver;
use crate::peers::SILENCE_THRESHOLD;

/// The silence threshold for a driver who decides: each further REQUEST rings a phone, and phones connect slowly.
const MANUAL_SILENCE_THRESHOLD: Duration = Duration::from_secs(2);

/// A REQUEST that was sent.
#[derive(Clone)]
pub(crate) struct Asked {
    pub(super) offer: BookedDriver,
    pub(super) request: Verified<Request>,
    pub(super) counter: Option<Verified<Counter>>,
    pub(super) human: bool,
    /// How long the network needs for the answer of the driver's node.
    pub(super) answer_time: Duration,
    /// The driver's node has answered WAIT.
    pub(super) waits: bool,
    /// The REQUEST waits behind another one (P5.9).
    pub(super) is_queued: bool,
    /// The car's rank, least first: see [`Ranked::preference`](super::choice::Ranked::preference).
    pub(super) preference: u64,
}

impl Asked {
    pub(super) fn is(&self, request: &StatementId, driver: &PublicKey) -> bool {
        self.request.id() == *request && self.offer.key() == driver
    }

    /// When the driver begins to count as silent; never, if its node has said anything.
    pub(super) fn silent_at(&self) -> Option<Timestamp> {
        let threshold = if self.human { MANUAL_SILENCE_THRESHOLD } else { SILENCE_THRESHOLD };
        (!self.waits).then(|| self.request.body().issued + threshold.max(self.answer_time))
    }

    /// Whether the answer takes longer than a round trip: a person decides, or the car waits for other riders.
    pub(super) const fn takes_time(&self) -> bool {
        self.human || self.waits
    }

    pub(super) fn is_silent(&self, now: Timestamp) -> bool {
        self.silent_at().is_some_and(|at| now >= at)
    }

    /// Whether the rider counts on an answer, and so holds back other REQUESTs.
    pub(super) fn is_awaited(&self, now: Timestamp) -> bool {
        self.waits || !(self.is_silent(now) || self.offer.is_background())
    }
}

/// Why a driver that was asked does not come.
#[derive(Clone, Copy)]
pub(crate) enum AskFailure {
    NoAnswer,
    Unreachable,
    /// The rider's own link was too slow to tell.
    SlowLink,
    Refused(RejectReason),
    /// The driver's answer did not fit, or it did not do what it agreed to.
    Misfit(&'static str),
}

impl AskFailure {
    pub(super) const fn is_silence(self) -> bool {
        matches!(self.cause(), Cause::Silence)
    }

    pub(super) const fn cause(self) -> Cause {
        match self {
            Self::NoAnswer | Self::Unreachable | Self::SlowLink => Cause::Silence,
            Self::Refused(RejectReason::Busy | RejectReason::SlotAhead | RejectReason::Expired) => {
                Cause::Busy
            }
            Self::Refused(_) | Self::Misfit(_) => Cause::Refusal,
        }
    }

    /// A stable name in snake case.
    pub(super) fn name(self) -> String {
        match self {
            Self::NoAnswer => "no_answer".to_owned(),
            Self::Unreachable => "unreachable".to_owned(),
            Self::SlowLink => "slow_link".to_owned(),
            Self::Refused(reason) => reason.to_string(),
            Self::Misfit(what) => what.replace(' ', "_"),
        }
    }
}

/// An ACCEPT that waits for the answer of a better car.
pub(super) struct PendingAccept {
    pub(super) asked: Asked,
    pub(super) accept: Verified<Accept>,
    /// The end of the wait, at half of the ACCEPT's hold: the CONFIRM must still arrive in time.
    pub(super) until: Timestamp,
}
