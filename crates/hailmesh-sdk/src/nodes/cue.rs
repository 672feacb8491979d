//! The moments at which a city aims its faults: a program has called its node, or has been told something.
#![cfg_attr(not(feature = "sim"), expect(dead_code, reason = "only a city reads cues"))]

use std::fmt;
use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};

use crate::FeedEntry;
use crate::node::{Action, RideId, RideState, RideView};

/// Something that has just happened between a program and one of its nodes.
#[derive(Debug, Clone, Copy)]
pub(super) struct Cue {
    pub(super) kind: CueKind,
    pub(super) ride: Option<RideId>,
    /// The hash of an order's key, for an order that has no ride yet.
    pub(super) key_hash: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum CueKind {
    NodeStarted,
    /// The program is about to make a call, or has made it, such as "sends a bill".
    Calls(&'static str),
    Called(&'static str),
    /// A ride has entered this state in the node. The program may learn of that much later.
    Changed(&'static str),
    /// A call has returned a ride or an order in this state.
    Told(&'static str),
}

impl Cue {
    pub(super) const fn new(kind: CueKind, ride: Option<RideId>) -> Self {
        Self { kind, ride, key_hash: 0 }
    }

    pub(super) const fn changed(ride: RideId, state: &'static str) -> Self {
        Self::new(CueKind::Changed(state), Some(ride))
    }

    pub(super) const fn told(ride: RideId, state: &'static str) -> Self {
        Self::new(CueKind::Told(state), Some(ride))
    }

    /// The beginning of a call about the order with this key.
    pub(super) fn of_order_call(verb: &'static str, key: &str) -> Self {
        Self {
            key_hash: BuildHasherDefault::<DefaultHasher>::default().hash_one(key),
            ..Self::new(CueKind::Calls(verb), None)
        }
    }

    /// The end of the call that this cue begins. By then a new order has its ride.
    pub(super) fn returned(self, ride: Option<RideId>) -> Self {
        let kind = if let CueKind::Calls(verb) = self.kind { CueKind::Called(verb) } else { self.kind };
        Self { kind, ride: ride.or(self.ride), ..self }
    }

    /// The beginning of a call; none for an action that is no step of a ride, such as a new position.
    #[cfg(feature = "sim")]
    pub(super) fn of_action(action: &Action) -> Option<Self> {
        hailmesh_sim::city::OpenRun::step_of(action)
            .map(|(ride, verb)| Self::new(CueKind::Calls(verb), Some(ride)))
    }

    #[cfg(not(feature = "sim"))]
    pub(super) const fn of_action(_: &Action) -> Option<Self> {
        None
    }

    pub(super) const fn of_view(view: &RideView) -> Self {
        Self::told(view.ride, view.state.name())
    }

    /// A new sum is news of its own, although the ride's state stays.
    pub(super) const fn of_entry(entry: &FeedEntry) -> Self {
        let state = match entry {
            FeedEntry { is_corrected: true, .. } => "corrected",
            FeedEntry { paid: Some(_), .. } => "paid",
            FeedEntry { signed: None, claimed: Some(_), .. } => "claimed",
            FeedEntry { signed: None, bill: Some(_), .. } => "billed",
            _ => entry.state.name(),
        };
        Self::told(entry.ride, state)
    }
}

impl CueKind {
    /// Whether a rider's car may still be on its way.
    pub(super) fn is_before_boarding(self) -> bool {
        let states = [RideState::Firm, RideState::EnRoute, RideState::Arrived];
        matches!(self, Self::Changed(name) | Self::Told(name) if states.iter().any(|state| state.name() == name))
    }
}

impl fmt::Display for CueKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NodeStarted => f.write_str("after the program starts a node"),
            Self::Calls(verb) => write!(f, "before the program {verb}"),
            Self::Called(verb) => write!(f, "after the program {verb}"),
            Self::Changed(state) => write!(f, "after a ride becomes `{state}`"),
            Self::Told(state) => write!(f, "after the program is told that a ride is `{state}`"),
        }
    }
}
