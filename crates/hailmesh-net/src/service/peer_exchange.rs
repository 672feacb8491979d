//! Tells peers of the drivers and relays that this node is connected to (P15.15).

use std::cell::LazyCell;
use std::collections::BTreeMap;

use hailmesh_rt::time::{Duration, Instant};
use hailmesh_types::{Cell, GeoPoint, PeerKey};
use hailmesh_wire::{Subject, Topic};
use libp2p::PeerId;
use libp2p::request_response::{Event, Message};

use super::neighbours::{HOME_PEERS, PEERS_OF_CELL};
use super::{EventLoop, Peer};
use crate::address::{self, peer_id, peer_key};
use crate::discovery::peer_exchange::{ENTRIES_MAX, Listing, Partner, PeerList};
use crate::gossip::cell_of;
use crate::platform::WEB_ONLY;

/// Time between two rounds while the node waits for a dial, a list or a sought driver.
const ROUND_INTERVAL: Duration = Duration::from_secs(1);
/// Time between two rounds while nothing changes.
const IDLE_ROUND_INTERVAL: Duration = Duration::from_secs(15);
/// With more peers than this, a round costs too much to be run for each new one.
const PROMPT_ROUND_PEERS_MAX: usize = 40;
/// Time between lists to one peer that are not urgent. The time grows with the number of peers,
/// because every ride changes what each peer of its driver would tell all its own peers.
const ROUTINE_INTERVAL_PER_PEER: Duration = Duration::from_secs(3);
const ROUTINE_INTERVAL_MAX: Duration = Duration::from_mins(1);
/// A list waits so many times as long if only its suggestions have changed.
const SUGGESTIONS_WAIT_FACTOR: u32 = 4;
/// How long a node waits for the first list of a peer that has dialled it.
const FIRST_LIST_TIMEOUT: Duration = Duration::from_secs(3);
/// A driver is sought when it has not been reached for this long. A dial that is merely slow must not alarm all peers.
const SEEK_DELAY: Duration = Duration::from_secs(5);
/// The delay before a driver is sought on a congested link, where the answer would only repeat a slow dial.
const CONGESTED_SEEK_DELAY: Duration = Duration::from_secs(30);
/// A rider dials far drivers only after this time, in which a newcomer hears of the near ones.
const FAR_CARS_DELAY: Duration = Duration::from_secs(2);
/// A driver is sought until the node has not tried to reach it for this long.
const SEEK_TTL: Duration = Duration::from_mins(2);

/// The state of the exchange with one peer.
#[derive(Default)]
pub(crate) struct PeerLists {
    pub(crate) is_supported: bool,
    /// What the peer is taken to have, and since when; none if that is unknown.
    pub(crate) sent: Option<(PeerList, Instant)>,
    pub(super) heard: PeerList,
    has_heard: bool,
    /// Whether a list is on its way. A relay sends no second one meanwhile, which could overtake it: the peer would
    /// then keep the older partners.
    is_under_way: bool,
    /// Until when the peer's list need not be drawn up again, unless what it is made of changes.
    pub(super) current_until: Option<Instant>,
    /// The peer's listings that this node has dialled lately.
    pub(super) dialled: Vec<(PeerKey, Listing, Instant)>,
}

/// This node's own part.
#[derive(Default)]
pub(crate) struct PeerSearch {
    pub(crate) is_driver: bool,
    /// Since when a search or a quote has had no near car.
    pub(crate) lacks_car_since: Option<Instant>,
    pub(super) seeks_far_cars: bool,
    /// Peers without a connection, with the first and the last attempt to reach each.
    missing: BTreeMap<PeerKey, (Instant, Instant)>,
    next_round: Option<Instant>,
    /// The cell in which this node has last listened or published for its own side.
    pub(super) home: Option<Cell>,
    /// This node's own part of a list and the listings of its peers, in the last round.
    last_sources: (PeerList, Vec<(PeerId, Listing)>),
}

impl PeerSearch {
    /// Makes a round due at the next tick.
    pub(super) const fn wake(&mut self) {
        self.next_round = None;
    }
}

/// The connected relays and drivers, by their kind and cell, with the middle of that cell.
type Groups = BTreeMap<(bool, Option<Cell>), (Option<GeoPoint>, Vec<PeerKey>)>;

/// The cell of a peer: that of a driver's listing, or else the one in which it listens to both sides.
pub(super) fn home_of(peer: &Peer) -> Option<Cell> {
    let cells = || peer.topics.iter().filter_map(|subject| cell_of(*subject));
    let of_both_sides = || cells().find(|cell| peer.topics.contains(&Subject::Riders(*cell)));
    peer.listing().and_then(|listing| listing.cell).or_else(of_both_sides).or_else(|| cells().next())
}

/// Whether a list gives its reader something to act on that the last list did not.
fn is_urgent(list: &PeerList, last: &PeerList, reader: &Peer) -> bool {
    let has_moved = list.own.as_ref().is_some_and(|own| {
        last.own
            .as_ref()
            .is_none_or(|old| own.addrs != old.addrs || own.cell.is_some() && own.cell != old.cell)
    });
    let is_needed = |(key, listing): &(PeerKey, Listing)| {
        let named_before = last.others.iter().filter(|(_, old)| old.cell == listing.cell).count();
        // Cars of one cell that do not learn of each other form islands, which miss each other's offers.
        let is_own_cell = reader.listing().is_some_and(|own| own.cell == listing.cell);
        let is_first_of_cell = named_before < if is_own_cell { HOME_PEERS } else { 1 };
        reader.inbound && last.others.is_empty()
            || listing.is_relay
            || reader.lists.heard.sought.contains(key)
            || is_first_of_cell
                && listing
                    .cell
                    .is_some_and(|cell| reader.lists.heard.seeks_far_cars || reader.hears_drivers_of(cell))
    };
    // Newcomers join through the peers that this node has dialled.
    has_moved && !reader.inbound
        || list.partners != last.partners
        || list.wants_peers && !last.wants_peers
        || list.seeks_far_cars && !last.seeks_far_cars
        || list.sought.iter().any(|key| !last.sought.contains(key))
        || list.others.iter().filter(|entry| !last.others.contains(entry)).any(is_needed)
}

impl Peer {
    pub(super) const fn listing(&self) -> Option<&Listing> {
        self.lists.heard.own.as_ref()
    }

    /// Whether the peer's list shows that it is a driver or a rider.
    pub(super) fn is_member(&self) -> bool {
        self.listing().map_or(self.lists.heard.wants_peers, |listing| !listing.is_relay)
    }

    pub(super) fn hears_drivers_of(&self, cell: Cell) -> bool {
        self.topics.contains(&Subject::Drivers(cell))
    }

    /// A peer that has dialled sends its list first, so that one answer is enough.
    fn is_awaited(&self, now: Instant) -> bool {
        self.inbound && !self.lists.has_heard && now < self.since + FIRST_LIST_TIMEOUT
    }

    /// Gossip needs a direct connection, so only such peers take part.
    pub(super) fn is_direct(&self) -> bool {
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
        self.search.wake();
        let missing = &mut self.search.missing;
        missing.entry(key).or_insert((now, now)).1 = now;
        if missing.len() > ENTRIES_MAX
            && let Some((&stalest, _)) = missing.iter().min_by_key(|(_, (_, last))| *last)
        {
            missing.remove(&stalest);
        }
    }

    pub(crate) fn on_peer_list(&mut self, event: Event<PeerList, ()>, now: Instant) {
        match event {
            Event::Message { peer, message: Message::Request { mut request, channel, .. }, .. } => {
                let _gone = self.swarm.behaviour_mut().peer_exchange.send_response(channel, ());
                // A relay forwards the offers of every cell, so it neither dials nor suggests drivers.
                if self.config.is_relay {
                    (request.others, request.wants_peers) = (Vec::new(), false);
                }
                if let Some(state) = self.peers.get_mut(&peer).filter(|state| state.is_direct()) {
                    // Only a phone or a fleet dials partners, and only those of its own relays. Their addresses fill most of a list.
                    if !self.config.follows_partners() || state.inbound && !self.discovery.is_bootstrap(&peer)
                    {
                        let bare = |partner: &Partner| Partner { addrs: Vec::new(), ..*partner };
                        request.partners = request.partners.iter().map(bare).collect();
                    }
                    state.lists.heard = request;
                    state.lists.current_until = None;
                    let is_first = !std::mem::replace(&mut state.lists.has_heard, true);
                    self.follow_partners(peer, now);
                    self.report_path();
                    self.exchange_peers_soon(is_first, now);
                }
            }
            Event::Message { peer, message: Message::Response { .. }, .. } => {
                let Some(Peer { lists, .. }) = self.peers.get_mut(&peer) else { return };
                if std::mem::take(&mut lists.is_under_way) && lists.current_until.is_none() {
                    self.search.wake();
                }
            }
            Event::OutboundFailure { peer, .. } => {
                self.peers.entry(peer).and_modify(|state| {
                    state.lists.sent = None;
                    state.lists.is_under_way = false;
                });
                self.search.next_round = self.search.next_round.min(Some(now + ROUND_INTERVAL));
            }
            _ => {}
        }
    }

    /// Runs a round at the next tick, or at once for a new peer: a newcomer may need several in a row to find its cell.
    pub(super) fn exchange_peers_soon(&mut self, is_new_peer: bool, now: Instant) {
        self.search.wake();
        if !WEB_ONLY && is_new_peer && self.peers.len() <= PROMPT_ROUND_PEERS_MAX {
            self.exchange_peers(now);
        }
    }

    /// Sends each peer its list if that has changed, and dials from the lists of peers.
    pub(crate) fn exchange_peers(&mut self, now: Instant) {
        if self.search.next_round.is_some_and(|at| now < at) {
            return;
        }
        let delay = if self.are_relays_slow() { CONGESTED_SEEK_DELAY } else { SEEK_DELAY };
        let missing = &mut self.search.missing;
        missing.retain(|key, (_, last)| now < *last + SEEK_TTL && !self.peers.contains_key(&peer_id(key)));
        let overdue = missing.iter().filter(|(_, (first, _))| *first + delay <= now);
        let sought = overdue.map(|(key, _)| *key).collect();
        let wants_peers = self.wants_peers();
        let lacks_car_since = self.search.lacks_car_since.filter(|_| wants_peers);
        let seeks_far_cars = lacks_car_since.is_some_and(|since| since + FAR_CARS_DELAY <= now);
        self.search.seeks_far_cars = seeks_far_cars;
        let own = PeerList {
            wants_peers,
            seeks_far_cars,
            own: self.own_listing(),
            sought,
            others: Vec::new(),
            partners: self.own_partners(),
        };
        self.send_lists(&own, now);
        let is_dialling = !self.config.is_relay && self.dial_neighbours(&own, now);
        let is_waiting = is_dialling
            || lacks_car_since.is_some()
            || !self.search.missing.is_empty()
            || self.peers.values().any(|state| state.is_awaited(now));
        let pause = if is_waiting {
            ROUND_INTERVAL
        } else {
            self.routine_wait().clamp(ROUND_INTERVAL, IDLE_ROUND_INTERVAL)
        };
        self.search.next_round = Some(now + pause);
    }

    fn routine_wait(&self) -> Duration {
        let peer_count = u32::try_from(self.peers.len()).unwrap_or(u32::MAX);
        ROUTINE_INTERVAL_MAX.min(ROUTINE_INTERVAL_PER_PEER * peer_count)
    }

    fn send_lists(&mut self, own: &PeerList, now: Instant) {
        let listings = self.peers.iter().filter_map(|(peer, state)| Some((*peer, state.listing()?.clone())));
        let (last_own, last_listings) =
            std::mem::replace(&mut self.search.last_sources, (own.clone(), listings.collect()));
        let is_own_new = *own != last_own;
        let are_listings_new = self.search.last_sources.1 != last_listings;
        let is_outdated = |lists: &PeerLists| {
            let names_others = lists.heard.wants_peers || !lists.heard.sought.is_empty();
            is_own_new
                || are_listings_new && names_others
                || lists.sent.is_none()
                || lists.current_until.is_none_or(|until| until <= now)
        };
        let groups = LazyCell::new(|| self.groups());
        let partners = self.peers.iter().filter(|(_, state)| {
            state.lists.is_supported
                && is_outdated(&state.lists)
                && state.is_direct()
                && (self.config.is_relay || !state.is_awaited(now))
        });
        let drawn_up = partners.filter_map(|(peer, state)| {
            let asked = &state.lists.heard;
            let suggested =
                if asked.wants_peers { suggest(&groups, peer_key(peer)?, state) } else { Vec::new() };
            let list =
                PeerList { others: self.listings_of(asked.sought.iter().chain(&suggested)), ..own.clone() };
            let is_due = state.lists.sent.as_ref().is_none_or(|(last, at)| {
                let wait =
                    self.routine_wait() * if list.own == last.own { SUGGESTIONS_WAIT_FACTOR } else { 1 };
                list != *last && (*at + wait <= now || is_urgent(&list, last, state))
            });
            Some((*peer, is_due.then_some(list)))
        });
        let current_until = Some(now + self.routine_wait());
        for (peer, due) in drawn_up.collect::<Vec<_>>() {
            let Some(Peer { lists, .. }) = self.peers.get_mut(&peer) else { continue };
            lists.current_until = current_until.filter(|_| !lists.is_under_way);
            if let Some(list) = due.filter(|_| !lists.is_under_way) {
                lists.is_under_way = self.config.is_relay;
                self.metrics.peer_lists.inc();
                self.swarm.behaviour_mut().peer_exchange.send_request(&peer, list.clone());
                lists.sent = Some((list, now));
            }
        }
    }

    /// Notes a topic that this node joins, or publishes on.
    pub(super) fn note_home(&mut self, topic: &Topic) {
        if let (Subject::Drivers(cell), true) | (Subject::Riders(cell), false) =
            (topic.subject(), self.search.is_driver)
        {
            self.search.home = Some(cell);
        }
    }

    /// The cell of this node, unless it listens to no offers. A desk has none of its own, and takes any.
    pub(super) fn home(&self) -> Option<Cell> {
        let cells = || self.topics.keys().filter_map(|topic| cell_of(topic.subject()));
        cells().find(|cell| Some(*cell) == self.search.home).or_else(|| cells().next())
    }

    pub(super) fn has_bootstrap_relay(&self) -> bool {
        self.peers.iter().any(|(peer, state)| {
            state.listing().is_some_and(|it| it.is_relay) && self.discovery.is_bootstrap(peer)
        })
    }

    /// A relay that the user has named makes other peers needless. A node that listens nowhere keeps one driver
    /// or relay, for the nodes that join through it.
    fn wants_peers(&self) -> bool {
        let has_way_in = || self.peers.values().any(|state| state.listing().is_some());
        !self.config.is_relay && !self.has_bootstrap_relay() && (self.home().is_some() || !has_way_in())
    }

    fn own_listing(&self) -> Option<Listing> {
        let is_relay = self.config.is_relay;
        (is_relay || self.search.is_driver).then(|| Listing {
            is_relay,
            cell: if is_relay { None } else { self.home() },
            addrs: self.reach.borrow().offered(&self.config.external, self.config.tell_listeners),
        })
    }

    fn listings_of<'k>(&self, keys: impl Iterator<Item = &'k PeerKey>) -> Vec<(PeerKey, Listing)> {
        let listed = keys.filter_map(|key| Some((*key, self.peers.get(&peer_id(key))?.listing()?.clone())));
        listed.take(ENTRIES_MAX).collect()
    }

    fn groups(&self) -> Groups {
        let mut groups = Groups::new();
        for (peer, state) in &self.peers {
            if let Some(&Listing { is_relay, cell, .. }) = state.listing() {
                let (_, keys) =
                    groups.entry((is_relay, cell)).or_insert_with(|| (cell.map(Cell::centre), Vec::new()));
                keys.extend(peer_key(peer));
            }
        }
        groups
    }
}

/// The peers for a reader: relays, drivers of its cell, and then one driver of each other cell before a second, the
/// nearest first. Each reader gets other drivers of a cell, so that no driver is dialled by all.
fn suggest(groups: &Groups, key: PeerKey, reader: &Peer) -> Vec<PeerKey> {
    let home = home_of(reader).map(Cell::centre);
    let mut ranked = Vec::new();
    for ((is_relay, _), (centre, keys)) in groups {
        let far_m = centre.zip(home).map_or(u32::MAX, |(centre, home)| centre.distance_m(home) as u32);
        let mut others: Vec<PeerKey> = keys.iter().copied().filter(|other| *other != key).collect();
        others.sort_by_key(|other| other.as_bytes()[0] ^ key.as_bytes()[0]);
        others.truncate(if far_m == 0 { HOME_PEERS } else { PEERS_OF_CELL });
        ranked.extend(
            others
                .into_iter()
                .enumerate()
                .map(|(place, other)| ((!is_relay, far_m > 0, place, far_m), other)),
        );
    }
    ranked.sort_unstable();
    ranked.into_iter().map(|(_, other)| other).collect()
}
