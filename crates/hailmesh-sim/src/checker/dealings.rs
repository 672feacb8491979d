//! What riders and cars have told each other before a ride: the answers that excuse a car in the checks of service.

use std::collections::BTreeMap;

use hailmesh_wire::{AnyStatement, Frame, FrameContent, Kind, Outcome, RejectReason};

use super::story::Stories;

/// The longest time for which a rider compares a yes with the cars that may yet answer (P7.23), milliseconds.
const YES_WAIT_MAX_MS: u64 = 11_000;

/// A frame of a search.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Message {
    Statement(Kind),
    /// An ACCEPT, with the longest time to the pickup that it promises, milliseconds.
    Accept(u64),
    Wait,
    Refusal(RejectReason),
    Void(Outcome),
}

impl Message {
    /// None for a frame that belongs to no search.
    pub(crate) fn of(frame: &[u8]) -> Option<Self> {
        match Frame::peek_kind(frame) {
            Some(
                kind @ (Kind::Request
                | Kind::Invite
                | Kind::Confirm
                | Kind::Ack
                | Kind::EnRoute
                | Kind::Release),
            ) => {
                return Some(Self::Statement(kind));
            }
            Some(Kind::Accept | Kind::Reject | Kind::Void) | None => {}
            Some(_) => return None,
        }
        match Frame::decode(frame).ok()?.content {
            FrameContent::Wait { .. } => Some(Self::Wait),
            FrameContent::Refused(reason) => Some(Self::Refusal(reason)),
            FrameContent::Statement(bytes) => match AnyStatement::decode(bytes).ok()? {
                AnyStatement::Accept(accept) => {
                    Some(Self::Accept(accept.body().pickup_by.millis_since(accept.body().issued)))
                }
                AnyStatement::Reject(reject) => Some(Self::Refusal(reject.body().reason)),
                AnyStatement::Void(void) => Some(Self::Void(void.body().outcome)),
                _ => None,
            },
            _ => None,
        }
    }

    pub(super) fn in_words(self) -> String {
        match self {
            Self::Statement(kind) => format!("{kind:?}").to_uppercase(),
            Self::Accept(_) => "ACCEPT".to_owned(),
            Self::Wait => "WAIT".to_owned(),
            Self::Refusal(reason) => format!("refusal ({reason})"),
            Self::Void(outcome) => format!("VOID ({outcome})"),
        }
    }
}

/// What has become of a frame.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Fate {
    Delivered,
    /// The network has lost the frame, although both nodes may be well.
    Lost,
    /// One of the two nodes has no signal.
    NoSignal,
}

/// One frame between two hosts.
#[derive(Clone, Copy)]
pub(crate) struct Step {
    pub(crate) at_ms: u64,
    pub(crate) from: u32,
    pub(crate) to: u32,
    pub(crate) message: Message,
    pub(crate) fate: Fate,
}

/// When things last happened between a rider and a car, milliseconds.
#[derive(Clone, Copy, Default)]
struct Pair {
    lost_ms: u64,
    /// The driver's node has taken a request for its user to decide.
    shown_ms: u64,
    /// The driver has declined or cancelled.
    declined_ms: u64,
    /// The latest time of pickup that the car's last ACCEPT has promised.
    due_ms: Option<u64>,
    is_firm: bool,
    /// Firm rides that the rider has cancelled or missed.
    left_rides: u32,
}

#[derive(Default)]
pub(crate) struct Dealings {
    pairs: BTreeMap<(u32, u32), Pair>,
    /// For each car, the rider who has last wanted it, and when.
    wanted: BTreeMap<u32, (u32, u64)>,
    /// When each rider has last become firm.
    firm_ms: BTreeMap<u32, u64>,
    /// When each rider has got a yes, if it has declined none since.
    yes_ms: BTreeMap<u32, u64>,
    pub(super) stories: Stories,
}

impl Dealings {
    pub(crate) fn note(&mut self, step: Step) {
        let Step { at_ms, from, to, message, fate } = step;
        if fate == Fate::Lost {
            for pair in [(from, to), (to, from)] {
                self.pairs.entry(pair).or_default().lost_ms = at_ms;
            }
        }
        match message {
            Message::Statement(Kind::Ack) => {
                self.firm_ms.insert(to, at_ms);
                self.pairs.entry((to, from)).or_default().is_firm = true;
            }
            Message::Void(Outcome::RiderReleased | Outcome::NoShowClaimed) => {
                let pair = self.pairs.entry((to, from)).or_default();
                pair.left_rides += u32::from(std::mem::take(&mut pair.is_firm));
            }
            Message::Accept(promised_ms) if fate == Fate::Delivered => {
                self.yes_ms.insert(to, at_ms);
                self.pairs.entry((to, from)).or_default().due_ms = Some(at_ms + promised_ms);
            }
            Message::Statement(Kind::Release) => _ = self.yes_ms.remove(&from),
            Message::Wait => self.pairs.entry((to, from)).or_default().shown_ms = at_ms,
            Message::Refusal(RejectReason::Policy) | Message::Void(Outcome::DriverCancelled) => {
                self.pairs.entry((to, from)).or_default().declined_ms = at_ms;
            }
            _ => {}
        }
        if let Message::Wait | Message::Accept(_) = message {
            self.wanted.insert(from, (to, at_ms));
        }
        self.stories.note_step(step);
    }

    /// Whether a rider holds a driver's yes that it may still confirm.
    pub(super) fn has_yes_in_hand(&self, rider: u32, now_ms: u64) -> bool {
        self.yes_ms.get(&rider).is_some_and(|at_ms| now_ms <= at_ms + YES_WAIT_MAX_MS)
    }

    /// When another order has last wanted a car, or a frame between it and this rider was lost.
    pub(super) fn disturbed_ms(&self, rider: u32, has_other_orders: bool, car: u32) -> u64 {
        let wanted_ms = self
            .wanted
            .get(&car)
            .filter(|(by, _)| *by != rider || has_other_orders)
            .map_or(0, |(_, at_ms)| *at_ms);
        wanted_ms.max(self.pair(rider, car).lost_ms)
    }

    pub(super) fn firm_ms(&self, rider: u32) -> u64 {
        self.firm_ms.get(&rider).copied().unwrap_or(0)
    }

    /// Whether a driver has said no to an order.
    pub(super) fn has_declined(&self, rider: u32, car: u32, placed_ms: u64) -> bool {
        self.pair(rider, car).declined_ms >= placed_ms
    }

    /// A car stands for good on its way to a rider, who need not order it again. That counts as its driver's no.
    pub(super) fn note_stopped(&mut self, at_ms: u64, rider: u32, car: u32) {
        self.pairs.entry((rider, car)).or_default().declined_ms = at_ms;
    }

    pub(super) fn due_ms(&self, rider: u32, car: u32) -> Option<u64> {
        self.pair(rider, car).due_ms
    }

    /// Whether this rider has left the car after an agreement.
    pub(super) fn has_left(&self, rider: u32, car: u32) -> bool {
        self.pair(rider, car).left_rides > 0
    }

    /// When a car has last taken a request of this rider into its queue.
    pub(super) fn shown_ms(&self, rider: u32, car: u32) -> u64 {
        self.pair(rider, car).shown_ms
    }

    /// Counts a car's refusal as its driver's no if this very rider has left it twice after an agreement (P20.2).
    pub(crate) fn excuse_refusal(&mut self, at_ms: u64, rider: u32, car: u32) -> bool {
        let pair = self.pairs.entry((rider, car)).or_default();
        if pair.left_rides >= 2 {
            pair.declined_ms = at_ms;
        }
        pair.left_rides >= 2
    }

    fn pair(&self, rider: u32, car: u32) -> Pair {
        self.pairs.get(&(rider, car)).copied().unwrap_or_default()
    }
}
