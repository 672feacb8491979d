//! Which two relays of each group a node keeps, and which others it visits (P15.19).

use std::collections::BTreeMap;

use hailmesh_rt::time::{Duration, Instant};
use hailmesh_types::PeerKey;
use hailmesh_wire::relays::{CHOSEN_RELAYS, RelayOrder};
use libp2p::swarm::dial_opts::{DialOpts, PeerCondition};
use libp2p::{Multiaddr, PeerId};

use super::partners::Group;
use super::{Backoff, jitter};
use crate::address::{self, peer_id};
use crate::config::DiscoveryConfig;
use crate::platform::WEB_ONLY;

/// After so long without a connection the next relay is tried. The dial goes on, and a late success counts.
const CONNECT_PATIENCE: Duration = Duration::from_secs(5);
/// For about so long a full or unreachable relay comes after the others.
const SETBACK_TIME: Duration = Duration::from_mins(5);
/// A node that finds all relays full stays so long at one before it asks the next.
const FULL_RELAY_TIME: Duration = Duration::from_secs(15);

/// Why a relay is passed over; the lesser reason first. Among equals the oldest comes first, so that a node which
/// finds no better one tries them all in turn.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Setback {
    Full { since: Instant },
    Unreachable { since: Instant },
}

/// A relay that the node trusts.
#[derive(Debug)]
pub(crate) struct KnownRelay {
    pub(crate) key: PeerKey,
    /// Where this node can dial it.
    pub(crate) addrs: Vec<Multiaddr>,
    pub(crate) socket: Option<Multiaddr>,
    /// Whether it is one of the two of its group that the node keeps.
    pub(crate) is_chosen: bool,
    /// Whether the node has mail to exchange with it.
    pub(crate) has_mail: bool,
    /// Until when the node does not leave it.
    pub(crate) kept_until: Instant,
    chosen_at: Instant,
    backoff: Backoff,
    awaited_since: Option<Instant>,
    /// With its end.
    setback: Option<(Setback, Instant)>,
}

#[derive(Debug, Default)]
pub(crate) struct RelayChoice {
    pub(crate) relays: BTreeMap<PeerId, KnownRelay>,
    groups: Vec<Vec<PeerId>>,
}

impl KnownRelay {
    pub(crate) fn keep_until(&mut self, until: Instant) {
        self.kept_until = self.kept_until.max(until);
    }

    pub(crate) const fn is_unreachable(&self) -> bool {
        matches!(self.setback, Some((Setback::Unreachable { .. }, _)))
    }

    pub(crate) fn note_unreachable(&mut self, now: Instant) {
        self.set_back(Setback::Unreachable { since: now }, now);
    }

    pub(crate) fn note_reservation(&mut self, is_granted: bool, now: Instant) {
        if is_granted {
            self.setback = None;
        } else {
            self.set_back(Setback::Full { since: now }, now);
        }
    }

    pub(crate) fn dial(&self, peer: PeerId) -> DialOpts {
        DialOpts::peer_id(peer)
            .condition(PeerCondition::DisconnectedAndNotDialing)
            .addresses(self.addrs.clone())
            .build()
    }

    fn set_back(&mut self, setback: Setback, now: Instant) {
        self.setback = Some((setback, now + SETBACK_TIME.mul_f64(jitter())));
        self.awaited_since = None;
    }

    fn follow_connection(&mut self, is_connected: bool, now: Instant) {
        if is_connected && self.is_unreachable() || self.setback.is_some_and(|(_, end)| end <= now) {
            self.setback = None;
        }
        if is_connected {
            self.backoff = Backoff::new(now);
        }
        if is_connected || !self.is_chosen {
            self.awaited_since = None;
        } else if *self.awaited_since.get_or_insert(now) + CONNECT_PATIENCE <= now {
            self.note_unreachable(now);
        }
    }
}

impl RelayChoice {
    /// Replaces the groups. What is known of a relay that stays is kept.
    pub(crate) fn set_groups(&mut self, groups: &[Group], now: Instant) {
        let mut before = std::mem::take(&mut self.relays);
        for (key, addrs) in groups.iter().flatten() {
            let peer = peer_id(key);
            let addrs = addrs.iter().filter_map(|bytes| Multiaddr::try_from(bytes.clone()).ok());
            let (sockets, native): (Vec<_>, Vec<_>) = addrs.partition(address::web::is_socket);
            let known = before.remove(&peer).unwrap_or_else(|| KnownRelay {
                key: *key,
                addrs: Vec::new(),
                socket: None,
                is_chosen: false,
                has_mail: false,
                kept_until: now,
                chosen_at: now,
                backoff: Backoff::new(now),
                awaited_since: None,
                setback: None,
            });
            let socket = sockets.first().cloned();
            self.relays
                .insert(peer, KnownRelay { socket, addrs: if WEB_ONLY { sockets } else { native }, ..known });
        }
        self.groups = groups.iter().map(|group| group.keys().map(peer_id).collect()).collect();
    }

    /// Chooses in each group: relays that work before those that do not, then by `precedence`, then in `order`.
    pub(crate) fn choose<P: Ord>(
        &mut self,
        order: RelayOrder,
        precedence: impl Fn(&PeerId, &PeerKey) -> P,
        is_connected: impl Fn(&PeerId) -> bool,
        now: Instant,
    ) {
        self.relays.iter_mut().for_each(|(peer, relay)| relay.follow_connection(is_connected(peer), now));
        for group in &mut self.groups {
            group.sort_by_cached_key(|peer| {
                self.relays.get(peer).map(|relay| {
                    let is_out_of_reach = relay.addrs.is_empty() && !is_connected(peer);
                    let setback = relay.setback.map(|(setback, _)| setback);
                    let stays =
                        relay.is_chosen && !relay.is_unreachable() && now < relay.chosen_at + FULL_RELAY_TIME;
                    (
                        is_out_of_reach,
                        setback.map(|setback| (!stays, setback)),
                        precedence(peer, &relay.key),
                        order.rank(&relay.key),
                    )
                })
            });
            for (place, peer) in group.iter().enumerate() {
                let Some(relay) = self.relays.get_mut(peer) else { continue };
                if !std::mem::replace(&mut relay.is_chosen, place < CHOSEN_RELAYS) {
                    relay.chosen_at = now;
                }
            }
        }
    }

    /// The node has a connection again, so the failures before were most likely those of its own network.
    pub(crate) fn forget_failures(&mut self) {
        self.relays
            .values_mut()
            .filter(|relay| relay.is_unreachable())
            .for_each(|relay| relay.setback = None);
    }

    /// Whether some group has more relays than a node keeps.
    pub(crate) fn has_spare_relays(&self) -> bool {
        self.groups.iter().any(|group| group.len() > CHOSEN_RELAYS)
    }

    /// Whether this is a relay that the node has no reason to dial.
    pub(crate) fn is_needless(&self, peer: &PeerId) -> bool {
        self.relays.get(peer).is_some_and(|relay| !relay.is_chosen && !relay.has_mail)
    }

    /// The dials that are due. `is_served` holds for a relay that is connected, or dialled as a bootstrap peer.
    pub(super) fn due(
        &mut self,
        now: Instant,
        is_alone: bool,
        config: &DiscoveryConfig,
        is_served: impl Fn(&PeerId) -> bool,
    ) -> Vec<DialOpts> {
        let mut dials = Vec::new();
        for (peer, relay) in &mut self.relays {
            if (relay.is_chosen || relay.has_mail) && !is_served(peer) && relay.backoff.is_over(now, is_alone)
            {
                relay.backoff.fail(now, config);
                dials.push(relay.dial(*peer));
            }
        }
        dials
    }
}
