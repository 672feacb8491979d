//! One fault: its kind, its moment and its words.

use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use crate::node::{RideId, RideState};
use crate::nodes::cue::CueKind;

/// A kind of fault that [`OpenCity::explore`](crate::OpenCity::explore) injects.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum FaultKind {
    /// The program and its nodes are killed, and start again after an outage.
    Crash,
    /// One of the program's nodes is partitioned from all others for a while.
    CutLink,
    /// Each message from and to one of the program's nodes takes up to 3 s longer for a while.
    SlowLink,
    /// The simulated driver who fetches one of the program's passengers cancels.
    CarCancels,
    /// A simulated car stands for some minutes on its way to one of the program's passengers. Its node still answers.
    CarStalls,
    /// A simulated car stops for good before the program's passenger boards, and its node is silent.
    CarVanishes,
}

impl FaultKind {
    /// All kinds. A later release may add some.
    pub const ALL: &[Self] =
        &[Self::Crash, Self::CutLink, Self::SlowLink, Self::CarCancels, Self::CarStalls, Self::CarVanishes];

    pub(in crate::nodes::city) const fn strikes_car(self) -> bool {
        matches!(self, Self::CarCancels | Self::CarStalls | Self::CarVanishes)
    }
}

impl fmt::Display for FaultKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Crash => "crash",
            Self::CutLink => "cut link",
            Self::SlowLink => "slow link",
            Self::CarCancels => "car cancels",
            Self::CarStalls => "car stalls",
            Self::CarVanishes => "car vanishes",
        })
    }
}

/// Names a fault by its cue and not by its time, so that it still strikes there when earlier faults are left out.
/// Together with the seed, it decides everything about the fault.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::nodes::city) struct FaultId {
    /// A hash of the cue's kind and of how many rides have had such a cue before.
    pub(in crate::nodes::city) site: u32,
    /// How often that cue has come before, in earlier starts of the program.
    pub(in crate::nodes::city) repeat: u32,
    /// The `repeat` for which the fault was drawn. Shrinking may move a fault to an earlier one.
    pub(in crate::nodes::city) variant: u32,
}

impl fmt::Display for FaultId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:08x}.{}.{}", self.site, self.repeat, self.variant)
    }
}

impl FromStr for FaultId {
    type Err = std::num::ParseIntError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let mut parts = text.splitn(3, '.');
        let mut next = |radix| u32::from_str_radix(parts.next().unwrap_or_default(), radix);
        Ok(Self { site: next(16)?, repeat: next(10)?, variant: next(10)? })
    }
}

/// How long after its cue a fault strikes.
#[derive(Debug, Clone, Copy)]
pub(in crate::nodes::city) enum Delay {
    Time(Duration),
    /// The program first takes so many steps. A step ends at an `await`, and at both ends of a call to a node. So a
    /// fault finds the gap between two statements even if no simulated time passes there.
    Steps(u32),
}

#[derive(Debug, Clone, Copy)]
pub(in crate::nodes::city) struct Fault {
    pub(in crate::nodes::city) id: FaultId,
    pub(in crate::nodes::city) kind: FaultKind,
    pub(super) delay: Delay,
    /// How long the outage, the fault of the link or the stall lasts.
    pub(super) length: Duration,
    /// What a slow link adds to each message.
    pub(super) latency: Duration,
}

/// A fault that has struck.
#[derive(Debug, Clone)]
pub(in crate::nodes::city) struct Strike {
    pub(in crate::nodes::city) fault: Fault,
    pub(super) at: Duration,
    pub(super) cue: CueKind,
    pub(super) cued_at: Duration,
    /// The ride of the cue.
    pub(super) ride: Option<RideId>,
    /// The name of the cue's node.
    pub(super) node: String,
    /// The states of the rides that it has affected.
    pub(in crate::nodes::city) states: BTreeSet<RideState>,
}

impl Strike {
    /// What has happened, as in "the car vanishes".
    pub(super) fn effect(&self) -> String {
        let Self { fault: Fault { kind, length, latency, .. }, node, .. } = self;
        let length = in_words(*length);
        match kind {
            FaultKind::Crash => format!("the program crashes and is down for {length}"),
            FaultKind::CutLink => format!("{node} is cut off for {length}"),
            FaultKind::SlowLink => {
                format!("the messages of {node} take {} longer for {length}", in_words(*latency))
            }
            FaultKind::CarCancels => "the driver cancels".to_owned(),
            FaultKind::CarStalls => format!("the car stands for {length}"),
            FaultKind::CarVanishes => "the car vanishes".to_owned(),
        }
    }
}

/// One line with the time, as in a ride's story.
impl fmt::Display for Strike {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let tenths = self.at.as_millis() / 100;
        let clock = format!("{}:{:02}.{}", tenths / 600, tenths / 10 % 60, tenths % 10);
        let delay = self.at - self.cued_at;
        let delay = if delay.is_zero() { "just".to_owned() } else { in_words(delay) };
        write!(f, "{clock:>8}  {}, {delay} {}", self.effect(), self.cue)
    }
}

fn in_words(time: Duration) -> String {
    match time.as_millis() {
        ..1_000 => format!("{} ms", time.as_millis()),
        1_000..120_000 => format!("{:.1} s", time.as_secs_f64()),
        _ => format!("{:.1} min", time.as_secs_f64() / 60.0),
    }
}
