//! How gossip spreads: a model of gossipsub as the node configures it (P13.5), without
//! its mechanics.
//!
//! An author floods its offer to its peers in the topic, and they pass it on along meshes of degree
//! D. A listener gets several copies over one or more hops, and the first one counts. If all copies
//! are lost, or no mesh leads to the listener, IHAVE and IWANT bring the offer within the next
//! heartbeats.
//!
//! The parameters are measured with 50 to 200 real nodes: `hailmesh sim live` prints what the
//! model says beside what it measures.

use super::settings::Settings;
use crate::draws::Draws;

/// Parameters of the gossip model.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Overlay {
    /// Mesh degree that nodes really have, 2 to 12: up to D = 6, and fewer where too few
    /// of a node's peers are in the topic.
    pub mesh: u32,
    /// Peers in a topic to which an author sends its own offers at once (flood
    /// publishing), 1 to 1,000.
    pub flood: u32,
    /// Time between two heartbeats, milliseconds.
    pub heartbeat_ms: u32,
    /// What a node needs to judge a message before it passes it on, milliseconds.
    pub judge_ms: u32,
    /// Copies that reach a node in all for each message that it takes, at least 1.
    pub copies: f64,
    /// Share of the listeners beyond the author's own peers that only IHAVE and IWANT
    /// reach, 0 to 1: their mesh is in the making, or in pieces.
    pub lazy: f64,
    /// Share of the listeners beyond the author's peers that a message misses while it is announced, 0 to 1, though
    /// no link loses anything.
    pub unheard: f64,
    /// Peers in a topic that a node knows when it joins the topic.
    pub known_listeners: u32,
}

impl Default for Overlay {
    fn default() -> Self {
        Self {
            mesh: 4,
            flood: 8,
            heartbeat_ms: 700,
            judge_ms: 5,
            copies: 3.0,
            lazy: 0.11,
            unheard: 0.03,
            known_listeners: 4,
        }
    }
}

/// Copies of one message that are on their way to a node independently of each other;
/// more of them come, but share links with these.
const INDEPENDENT_COPIES: u32 = 3;
/// Heartbeats in which a missed message is still announced (history 6, 2 gossiped).
const GOSSIP_HEARTBEATS: u32 = 2;

impl Overlay {
    /// The overlay where a relay passes each message on: every listener hears as soon as an author's own peers do.
    pub(super) const fn through_relay(self) -> Self {
        Self { flood: u32::MAX, ..self }
    }

    /// Samples of the gossip delay to one of `listeners` nodes, the author included if it
    /// listens, milliseconds; no link loses anything. `latency_ms` is that of a link, evenly
    /// spread. The same seed gives the same delays.
    pub fn delays_ms(self, latency_ms: (u32, u32), listeners: u32, seed: u64) -> impl Iterator<Item = u32> {
        let settings = Settings { loss: 0.0, latency_ms, ..Settings::default() };
        (0..).filter_map(move |number| {
            self.delay_ms(&settings, listeners, &mut Draws::of(seed, number, listeners.into(), 0))
        })
    }

    /// Share of `listeners` nodes that a message reaches when no link loses anything, 0 to 1.
    #[must_use]
    pub fn heard_share(self, listeners: u32) -> f64 {
        let beyond = f64::from(listeners.saturating_sub(self.flood));
        1.0 - self.unheard * beyond / f64::from(listeners.max(1))
    }

    /// When one of `listeners` nodes hears a message, milliseconds after it was
    /// published; nothing when it does not.
    pub(super) fn delay_ms(&self, settings: &Settings, listeners: u32, draws: &mut Draws) -> Option<u32> {
        let hops = self.hops(listeners, draws);
        let (least, most) = settings.latency_ms;
        let mut delay = 0;
        for hop in 0..hops {
            // Over the mesh the fastest of several ways counts.
            let mut latency = draws.between(least, most);
            if hop > 0 {
                latency = latency.min(draws.between(least, most)) + self.judge_ms;
            }
            delay += latency;
        }
        // The author itself sends to its own peers.
        let beyond = hops > 1;
        if beyond && draws.chance(self.unheard) {
            return None;
        }
        let missed = beyond && draws.chance(self.lazy);
        if !missed {
            if settings.loss <= 0.0 {
                return Some(delay);
            }
            let copies = if listeners <= 1 { 1 } else { INDEPENDENT_COPIES };
            for copy in 0..copies {
                if !draws.chance(settings.loss) {
                    return Some(delay + copy * (most - least) / 2);
                }
            }
        }
        for heartbeat in 0..GOSSIP_HEARTBEATS {
            // IHAVE, IWANT and the message itself have to come through.
            let comes = (0..3).all(|_| !draws.chance(settings.loss));
            if comes {
                let wait = heartbeat * self.heartbeat_ms + draws.between(0, self.heartbeat_ms);
                let exchange: u32 = (0..3).map(|_| draws.between(least, most)).sum();
                return Some(delay + wait + exchange);
            }
        }
        None
    }

    /// Over how many links the first copy comes.
    fn hops(&self, listeners: u32, draws: &mut Draws) -> u32 {
        // A node sends a message on to its mesh but for where it has it from; a quarter of
        // them have it, too.
        let sent = u64::from(self.mesh.max(2) - 1);
        let mut ring = u64::from(self.flood.max(1));
        let mut place = u64::from(draws.between(0, listeners.max(1) - 1));
        let mut hops = 1;
        while place >= ring && hops < 12 {
            place -= ring;
            ring = (ring * sent * 3 / 4).max(1);
            hops += 1;
        }
        hops
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn delays(settings: &Settings, listeners: u32) -> Vec<Option<u32>> {
        let overlay = Overlay::default();
        (0..2_000)
            .map(|number| overlay.delay_ms(settings, listeners, &mut Draws::of(1, number, 2, 3)))
            .collect()
    }

    #[test]
    fn far_listeners_hear_later() {
        let settings = Settings { loss: 0.0, latency_ms: (50, 200), ..Settings::default() };
        let mean = |listeners| {
            let heard: Vec<u32> = delays(&settings, listeners).into_iter().flatten().collect();
            let mean = heard.iter().map(|ms| u64::from(*ms)).sum::<u64>() / heard.len() as u64;
            (mean, heard.len())
        };
        let [(few, all), (some, most), (many, _)] = [8, 90, 1_000].map(mean);
        assert_eq!(all, 2_000, "all of an author's peers hear without loss");
        assert!((1_930..1_970).contains(&most), "{most}");
        assert!((120..130).contains(&few), "{few}");
        assert!((330..450).contains(&some), "{some}");
        assert!((600..750).contains(&many), "{many}");
    }

    #[test]
    fn most_lost_messages_are_recovered() {
        let settings = Settings { loss: 0.2, latency_ms: (50, 200), ..Settings::default() };
        let heard = delays(&settings, 200).into_iter().flatten().count();
        assert!((1_880..1_950).contains(&heard), "{heard}");
    }

    /// What 100 and 200 real nodes took over the same links, in the runs that the parameters
    /// were set from: the model is within 20 % of it.
    #[test]
    fn the_model_matches_the_delivery_times_of_real_nodes() {
        let overlay = Overlay::default();
        for (latency_ms, listeners, flood, measured) in [
            ((50, 200), 42, 8, [122, 188, 282, 391, 558, 1_607]),
            ((150, 600), 83, 9, [457, 681, 933, 1_213, 1_571, 2_830]),
        ] {
            let overlay = Overlay { flood, ..overlay };
            let mut delays: Vec<u32> = overlay.delays_ms(latency_ms, listeners, 1).take(20_000).collect();
            delays.sort_unstable();
            for (percent, measured) in [10, 25, 50, 75, 90, 99].into_iter().zip(measured) {
                let found = delays[delays.len() * percent / 100];
                let is_near = found.abs_diff(measured) * 100 <= 20 * measured;
                assert!(is_near, "p{percent} of {listeners}: {found} for {measured}");
            }
        }
    }
}
