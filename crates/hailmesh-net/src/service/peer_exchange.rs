//! Tells peers of the drivers and relays that this node is connected to, and dials those that it lacks (P15.15).

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use hailmesh_rt::time::{Duration, Instant};
use hailmesh_types::{Cell, PeerKey};
use hailmesh_wire::{Subject, Topic};
use libp2p::PeerId;
use libp2p::request_response::{Event, Message};

use super::{EventLoop, Peer};
use crate::address::{self, peer_id, peer_key};
use crate::discovery::peer_exchange::{ENTRIES_MAX, Listing, PeerList};
use crate::gossip;

/// Time between two rounds while no peer says anything new.
const ROUND_INTERVAL: Duration = Duration::from_secs(1);
/// Time between lists to one peer, and between dials, that are not urgent. The time grows with the number of peers,
/// because every ride changes what each peer of its driver would tell all its own peers.
const ROUTINE_INTERVAL_PER_PEER: Duration = Duration::from_secs(3);
const ROUTINE_INTERVAL_MAX: Duration = Duration::from_secs(60);
/// How long a node waits for the first list of a peer that has dialled it.
const FIRST_LIST_TIMEOUT: Duration = Duration::from_secs(3);
/// A driver is sought when it has not been reached for this long. A dial that is merely slow must not alarm all peers.
const SEEK_DELAY: Duration = Duration::from_secs(5);
/// A driver is sought until the node has not tried to reach it for this long.
const SEEK_TTL: Duration = Duration::from_secs(120);
/// How many drivers of one cell, and how many relays, are enough: they pass on the offers of the others.
const PEERS_OF_CELL: usize = 2;
/// With so many peers that it has dialled, a node dials no more drivers around it, and none farther away.
const NEAR_PEERS_MAX: usize = 32;
const FAR_PEERS_MAX: usize = 8;
/// Most dials in a round.
const ROUND_DIALS_MAX: usize = 4;
/// A listing is dialled once in this time. One peer causes at most [`ENTRIES_MAX`] dials in it.
const REDIAL_INTERVAL: Duration = Duration::from_secs(60);

/// The state of the exchange with one peer.
#[derive(Default)]
pub(crate) struct PeerLists {
    pub(crate) is_supported: bool,
    /// What the peer is taken to have, and since when; none if that is unknown.
    pub(crate) sent: Option<(PeerList, Instant)>,
    heard: PeerList,
    /// The peer's listings that this node has dialled lately.
    dialled: Vec<(PeerKey, Listing, Instant)>,
}

/// This node's own part.
#[derive(Default)]
pub(crate) struct PeerSearch {
    pub(crate) is_driver: bool,
    /// Peers without a connection, with the first and the last attempt to reach each.
    missing: BTreeMap<PeerKey, (Instant, Instant)>,
    next_round: Option<Instant>,
    last_dial: Option<Instant>,
}

/// The cells in which a node listens to drivers.
type Cells = BTreeSet<Cell>;

fn driver_cell(topic: &Topic) -> Option<Cell> {
    match topic.subject() {
        Subject::Drivers(cell) => Some(cell),
        _ => None,
    }
}

/// Whether a list gives its reader something to act on that the last list did not. `lacks` says whether the reader
/// listens to a cell whose offers the sender does not forward.
fn is_urgent(list: &PeerList, last: &PeerList, reader: &Peer, lacks: impl Fn(Cell) -> bool) -> bool {
    let has_moved = list.own.as_ref().is_some_and(|own| {
        last.own
            .as_ref()
            .is_none_or(|old| own.addrs != old.addrs || own.cell.is_some() && own.cell != old.cell)
    });
    let is_needed = |(key, listing): &(PeerKey, Listing)| {
        let is_first_of_cell = last.others.iter().all(|(_, old)| old.cell != listing.cell);
        reader.inbound && last.others.is_empty()
            || listing.is_relay
            || reader.lists.heard.sought.contains(key)
            || is_first_of_cell && listing.cell.is_some_and(&lacks)
    };
    // Newcomers join through the peers that this node has dialled.
    has_moved && !reader.inbound
        || list.wants_peers && !last.wants_peers
        || list.sought.iter().any(|key| !last.sought.contains(key))
        || list.others.iter().filter(|entry| !last.others.contains(entry)).any(is_needed)
}

impl Peer {
    /// A peer that has dialled sends its list first, so that one answer is enough.
    fn is_awaited(&self, now: Instant) -> bool {
        self.inbound && self.lists.heard == PeerList::default() && now < self.since + FIRST_LIST_TIMEOUT
    }

    /// Gossip needs a direct connection, so only such peers take part.
    fn is_direct(&self) -> bool {
        !self.links.values().all(address::is_indirect)
    }
}

impl EventLoop {
    /// Notes that the node has something to say to this peer.
    pub(crate) fn seek(&mut self, key: PeerKey, now: Instant) {
        // A driver speaks to riders, which have no listings.
        if self.search.is_driver || self.peers.contains_key(&peer_id(&key)) {
            return;
        }
        let missing = &mut self.search.missing;
        missing.entry(key).or_insert((now, now)).1 = now;
        if missing.len() > ENTRIES_MAX
            && let Some((&stalest, _)) = missing.iter().min_by_key(|(_, (_, last))| *last)
        {
            missing.remove(&stalest);
        }
    }

    pub(crate) fn on_peer_list(&mut self, event: Event<PeerList, ()>) {
        match event {
            Event::Message { peer, message: Message::Request { mut request, channel, .. }, .. } => {
                let _gone = self.swarm.behaviour_mut().peer_exchange.send_response(channel, ());
                // A relay forwards the offers of every cell, so it neither dials nor suggests drivers.
                if self.config.is_relay {
                    (request.others, request.wants_peers) = (Vec::new(), false);
                }
                if let Some(state) = self.peers.get_mut(&peer).filter(|state| state.is_direct()) {
                    state.lists.heard = request;
                    self.search.next_round = None;
                }
            }
            Event::OutboundFailure { peer, .. } => {
                self.peers.entry(peer).and_modify(|state| state.lists.sent = None);
            }
            _ => {}
        }
    }

    /// Sends each peer its list if that has changed, and dials from the lists of peers.
    pub(crate) fn exchange_peers(&mut self, now: Instant) {
        if self.search.next_round.is_some_and(|at| now < at) {
            return;
        }
        self.search.next_round = Some(now + ROUND_INTERVAL);
        let missing = &mut self.search.missing;
        missing.retain(|key, (_, last)| now < *last + SEEK_TTL && !self.peers.contains_key(&peer_id(key)));
        let sought = missing
            .iter()
            .filter(|(_, (first, _))| *first + SEEK_DELAY <= now)
            .map(|(key, _)| *key)
            .collect();
        let cells: Cells = self.topics.keys().filter_map(driver_cell).collect();
        let wants_peers = self.wants_peers(&cells);
        let own = PeerList { wants_peers, own: self.own_listing(&cells), sought, others: Vec::new() };
        let partners = self
            .peers
            .iter()
            .filter(|(_, state)| state.lists.is_supported && state.is_direct() && !state.is_awaited(now));
        let peer_count = u32::try_from(self.peers.len()).unwrap_or(u32::MAX);
        let routine_wait = ROUTINE_INTERVAL_MAX.min(ROUTINE_INTERVAL_PER_PEER * peer_count);
        let changed = partners.filter_map(|(peer, state)| {
            let list = PeerList { others: self.listings_for(peer, &state.lists.heard), ..own.clone() };
            let lacks = |cell| !cells.contains(&cell) && self.cells_of(peer).contains(&cell);
            let is_due = state.lists.sent.as_ref().is_none_or(|(last, at)| {
                list != *last && (*at + routine_wait <= now || is_urgent(&list, last, state, lacks))
            });
            is_due.then_some((*peer, list))
        });
        for (peer, list) in changed.collect::<Vec<_>>() {
            self.metrics.peer_lists.inc();
            self.swarm.behaviour_mut().peer_exchange.send_request(&peer, list.clone());
            self.peers.entry(peer).and_modify(|state| state.lists.sent = Some((list, now)));
        }
        for state in self.peers.values_mut() {
            state.lists.dialled.retain(|(_, _, at)| now < *at + REDIAL_INTERVAL);
        }
        let is_routine_due = *self.search.last_dial.get_or_insert(now) + routine_wait <= now;
        for (key, (source, listing)) in self.listings_to_dial(&own, &cells, is_routine_due) {
            self.search.last_dial = Some(now);
            self.reach_peer(key, &listing.addrs, now);
            self.peers.entry(source).and_modify(|state| state.lists.dialled.push((key, listing, now)));
        }
    }

    /// The connected drivers and relays.
    fn listed(&self) -> impl Iterator<Item = (&PeerId, &Listing)> {
        self.peers.iter().filter_map(|(peer, state)| Some((peer, state.lists.heard.own.as_ref()?)))
    }

    /// A relay that the user has named makes other peers needless. A node that listens nowhere keeps one driver
    /// or relay, for the nodes that join through it.
    fn wants_peers(&self, cells: &Cells) -> bool {
        !self.config.is_relay
            && !self.listed().any(|(peer, listing)| {
                cells.is_empty() || listing.is_relay && self.discovery.is_bootstrap(peer)
            })
    }

    fn own_listing(&self, cells: &Cells) -> Option<Listing> {
        let (reach, is_relay) = (self.reach.borrow(), self.config.is_relay);
        (is_relay || self.search.is_driver).then(|| Listing {
            is_relay,
            cell: cells.first().copied().filter(|_| !is_relay),
            addrs: reach.offered(&self.config.external, self.config.tell_listeners),
        })
    }

    fn cells_of(&self, peer: &PeerId) -> Cells {
        let topics = self.swarm.behaviour().gossip.all_peers().find(|(other, _)| *other == peer);
        topics
            .into_iter()
            .flat_map(|(_, topics)| topics)
            .filter_map(|hash| driver_cell(&gossip::parse(hash)?))
            .collect()
    }

    /// The drivers that a peer seeks; if it wants more, then relays, the drivers of its cells, and the nearest others.
    fn listings_for(&self, reader: &PeerId, asked: &PeerList) -> Vec<(PeerKey, Listing)> {
        let mut ranked = Vec::new();
        if asked.wants_peers {
            let (cells, mut counts) = (self.cells_of(reader), BTreeMap::new());
            for (peer, listing) in self.listed().filter(|(peer, _)| *peer != reader) {
                let count = counts.entry((listing.is_relay, listing.cell)).or_insert(0);
                *count += 1;
                if *count <= PEERS_OF_CELL {
                    let is_far = listing.cell.is_none_or(|cell| !cells.contains(&cell));
                    let distance_m = listing
                        .cell
                        .zip(cells.first())
                        .map_or(f64::INFINITY, |(one, other)| one.centre().distance_m(other.centre()));
                    ranked.push(((!listing.is_relay, is_far, *count), distance_m, peer));
                }
            }
            ranked.sort_by(|one, other| one.0.cmp(&other.0).then(one.1.total_cmp(&other.1)));
        }
        let keys =
            asked.sought.iter().copied().chain(ranked.into_iter().filter_map(|(_, _, peer)| peer_key(peer)));
        keys.filter_map(|key| Some((key, self.peers.get(&peer_id(&key))?.lists.heard.own.clone()?)))
            .take(ENTRIES_MAX)
            .collect()
    }

    /// The listings to dial now, each with the peer that has sent it. A driver's listing is urgent only if no peer
    /// listens to its cell, and no driver there was dialled lately.
    fn listings_to_dial(
        &self,
        own: &PeerList,
        cells: &Cells,
        is_routine_due: bool,
    ) -> BTreeMap<PeerKey, (PeerId, Listing)> {
        let is_near =
            |listing: &Listing| listing.is_relay || listing.cell.is_some_and(|cell| cells.contains(&cell));
        // Peers that have dialled this node may all be one stranger.
        let chosen = || self.peers.values().filter(|state| !state.inbound);
        let mut have: Vec<&Listing> = chosen().filter_map(|state| state.lists.heard.own.as_ref()).collect();
        let named =
            self.peers.values().flat_map(|state| &state.lists.heard.others).map(|(_, listing)| listing);
        // With no driver around it, the node dials one farther away in each round, whose peers may be nearer.
        let explores = chosen().count() < FAR_PEERS_MAX && !named.chain(have.iter().copied()).any(is_near);
        let has_room = own.wants_peers && chosen().count() < NEAR_PEERS_MAX;
        let covered = LazyCell::new(|| {
            let dialled =
                self.peers.values().flat_map(|state| &state.lists.dialled).filter_map(|one| one.1.cell);
            self.peers.keys().flat_map(|peer| self.cells_of(peer)).chain(dialled).collect::<Cells>()
        });
        let mut dials = BTreeMap::new();
        for (source, Peer { lists, .. }) in &self.peers {
            let is_new = |(key, listing): &&(PeerKey, Listing)| {
                !self.peers.contains_key(&peer_id(key))
                    && !lists.dialled.iter().any(|(tried, at, _)| tried == key && at.addrs == listing.addrs)
            };
            let budget = ENTRIES_MAX.saturating_sub(lists.dialled.len());
            let most = ROUND_DIALS_MAX.min(dials.len() + budget);
            let forwarded = LazyCell::new(|| self.cells_of(source));
            for (key, listing) in lists.heard.others.iter().filter(is_new) {
                let alike =
                    have.iter().filter(|it| (it.is_relay, it.cell) == (listing.is_relay, listing.cell));
                let is_lacking = if is_near(listing) {
                    alike.count() < PEERS_OF_CELL
                        && listing.cell.is_none_or(|cell| {
                            !forwarded.contains(&cell)
                                && (is_routine_due && dials.is_empty() || !covered.contains(&cell))
                        })
                } else {
                    explores && dials.is_empty()
                };
                if dials.len() < most && (own.sought.contains(key) || has_room && is_lacking) {
                    have.push(listing);
                    dials.insert(*key, (*source, listing.clone()));
                }
            }
        }
        dials
    }
}
