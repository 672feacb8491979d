//! Offers that a phone does not forward, because all its other listeners are relays that have them (P13.14).

use std::collections::HashMap;

use hailmesh_rt::time::{Duration, Instant};
use libp2p::gossipsub::MessageId;

/// A later verdict comes too late for the router anyway.
const VERDICT_TIMEOUT: Duration = Duration::from_secs(30);
/// Further offers are forwarded.
const WAITING_MAX: usize = 4_096;

/// The messages that wait for their verdict.
#[derive(Default)]
pub(crate) struct Echoes(HashMap<MessageId, Instant>);

impl Echoes {
    pub(crate) fn add(&mut self, id: MessageId, now: Instant) {
        if self.0.len() < WAITING_MAX {
            self.0.insert(id, now);
        }
    }

    pub(crate) fn take(&mut self, id: &MessageId) -> bool {
        self.0.remove(id).is_some()
    }

    pub(crate) fn expire(&mut self, now: Instant) {
        self.0.retain(|_, since| now < *since + VERDICT_TIMEOUT);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn offers_without_a_verdict_are_bounded_and_expire() {
        let (mut echoes, now) = (Echoes::default(), Instant::now());
        let id = |number: usize| MessageId::new(&number.to_be_bytes());
        (0..=WAITING_MAX).for_each(|number| echoes.add(id(number), now));
        assert!(echoes.take(&id(0)) && !echoes.take(&id(WAITING_MAX)));
        echoes.expire(now + VERDICT_TIMEOUT);
        assert!(!echoes.take(&id(1)));
    }
}
