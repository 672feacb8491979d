//! A crowd: riders who order at one place and time, over one line with a finite rate, such as a full radio cell.
//!
//! Each phone has a queue in each direction, and the phones with a backlog share the rate evenly, as TCP and QUIC do.
//! Connections and exchanges cross the line. Gossip does not.

use std::collections::BTreeMap;

use hailmesh_wire::limits::FRAME_SIZES;

/// The riders of a crowd order within this time, milliseconds.
pub(super) const CROWD_SPREAD_MS: u32 = 5_000;
/// What a circuit takes in each direction, with its encryption and libp2p's own protocols.
pub(super) const CONNECTION_BYTES: usize = 5_500;
/// The headers and acknowledgements of a frame's stream.
const STREAM_BYTES: usize = 400;
/// A queue takes no further frame beyond this backlog, milliseconds.
const BACKLOG_MAX_MS: u64 = 15_000;
/// The line is congested while a frame takes this long, and for so long afterwards, milliseconds.
const CONGESTED_DELAY_MIN_MS: u64 = 1_000;
const RECOVERY_MS: u64 = 90_000;

#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Crowd {
    pub(super) riders: u32,
    /// When the first rider may order, in the time of the scenario.
    pub(super) at_ms: u64,
    /// The rate of the line in each direction.
    pub(super) kbit_s: u64,
}

impl Crowd {
    /// Whether a rider who orders at this time uses the crowd's line.
    pub(super) fn includes(&self, order_ms: u64) -> bool {
        (self.at_ms..=self.at_ms + u64::from(CROWD_SPREAD_MS)).contains(&order_ms)
    }
}

/// What a frame takes on a line, with its padding (P5.1).
pub(super) fn bytes_on_line(frame: &[u8]) -> usize {
    STREAM_BYTES + FRAME_SIZES.into_iter().find(|size| *size >= frame.len() + 4).unwrap_or(frame.len())
}

/// One direction of a crowd's line.
#[derive(Default)]
pub(super) struct Line {
    /// When the queue of each host is empty.
    drained_ms: BTreeMap<u32, u64>,
    recovered_ms: u64,
}

impl Line {
    /// Queues bytes of a host. Returns after how many milliseconds they have crossed; none if its queue is full.
    pub(super) fn carry(&mut self, crowd: &Crowd, host: u32, at_ms: u64, bytes: usize) -> Option<u64> {
        self.drained_ms.retain(|_, drained_ms| *drained_ms > at_ms);
        let backlog_ms = *self.drained_ms.entry(host).or_insert(at_ms) - at_ms;
        if backlog_ms > BACKLOG_MAX_MS {
            return None;
        }
        let delay_ms = backlog_ms + (8 * bytes * self.drained_ms.len()) as u64 / crowd.kbit_s;
        self.drained_ms.insert(host, at_ms + delay_ms);
        if delay_ms >= CONGESTED_DELAY_MIN_MS {
            self.recovered_ms = at_ms + RECOVERY_MS;
        }
        Some(delay_ms)
    }

    pub(super) const fn is_congested(&self, at_ms: u64) -> bool {
        at_ms < self.recovered_ms
    }
}
