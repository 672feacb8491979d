//! Offers that a node forwards only after a pause (P13.13, P13.14).
//!
//! The router leaves out the peers whose copies arrive before the verdict. The cars of a cell get an offer at the same
//! moment, and would all send it to each other, so each waits a random time. A relay that has an offer sends it at once.

use std::collections::HashMap;

use hailmesh_rt::time::{Duration, Instant};
use libp2p::PeerId;
use libp2p::gossipsub::MessageId;

use crate::event::Verdict;

/// The longest pause. With the next tick it stays within the 2 s of P13.5.
const PAUSE_MAX: Duration = Duration::from_secs(1);
/// The time in which the copy of a relay follows the first copy.
pub(crate) const RELAY_COPY_TIME: Duration = Duration::from_millis(500);
/// Further offers are forwarded at once.
const HELD_MAX: usize = 256;

#[derive(Default)]
pub(crate) struct HeldOffers(HashMap<MessageId, Held>);

struct Held {
    source: PeerId,
    until: Instant,
    is_accepted: bool,
}

impl HeldOffers {
    pub(crate) fn hold(&mut self, id: MessageId, source: PeerId, until: Instant) {
        if self.0.len() < HELD_MAX {
            self.0.insert(id, Held { source, until, is_accepted: false });
        }
    }

    /// Returns whether the verdict waits here. Only an acceptance does.
    pub(crate) fn takes_verdict(&mut self, id: &MessageId, verdict: Verdict) -> bool {
        let held = self.0.get_mut(id).filter(|_| verdict == Verdict::Accept);
        held.map(|held| held.is_accepted = true).is_some()
    }

    /// Removes the offers whose pause is over, and returns the accepted ones with their sources.
    pub(crate) fn take_due(&mut self, now: Instant) -> Vec<(MessageId, PeerId)> {
        let due = self.0.extract_if(|_, held| held.until <= now);
        due.filter(|(_, held)| held.is_accepted).map(|(id, held)| (id, held.source)).collect()
    }
}

/// The pause of a car among cars.
pub(crate) fn random_pause() -> Duration {
    PAUSE_MAX.mul_f64(f64::from(getrandom::u32().unwrap_or(0)) / f64::from(u32::MAX))
}
