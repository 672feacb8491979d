//! Which offers a node listens to: those of the other side as far around as it needs, and those of
//! its own side in its own cell.

use std::collections::btree_map::Entry;

use hailmesh_types::{Cell, Duration, GeoPoint, PeerKey, Resolution, Role};
use hailmesh_wire::{DriverOffer, Near, RiderOffer, Subject, Topic};

use super::Offers;
use super::state::{EVIDENCE_TOPICS, Listening};
use crate::book::Offer;
use crate::context::Context;
use crate::matching::DENSE_RADIUS_M;
use crate::output::Output;
use crate::peers::Peers;
use crate::timers::Timer;
use crate::topics::ring::{RingChange, WIDE_RADIUS_M, Width};

/// With fewer live offers than this of each side, a node listens farther around (P13.2). A car among
/// many cars does not: it gains nothing from more of them.
const SPARSE_THRESHOLD: usize = 8;
/// With this many live offers within [`DENSE_RADIUS_M`], a node listens to near topics only.
const DENSE_THRESHOLD: usize = 100;
/// Once it listens less far, the number must fall by this factor before it listens farther again.
/// Otherwise it would join and leave topics in turn.
const HYSTERESIS_FACTOR: usize = 2;

impl Offers {
    pub(crate) const fn listening(&self) -> &Listening {
        &self.listening
    }

    /// An idle node seeks no ride, and tells peers no more of its place than its topics do.
    pub(crate) const fn set_idle(&mut self, is_idle: bool) {
        self.listening.is_idle = is_idle;
    }

    /// Joins the topics around this place and leaves the others (P13.2).
    pub(crate) fn listen_around(&mut self, cell: Cell, context: &mut Context, peers: &mut Peers) {
        self.hear_partners(cell, self.width(cell, context), context, peers);
        self.hear_own_side(Some(cell.parent(Resolution::TOPIC)), context);
    }

    /// Listens to the other side so far around this place.
    pub(crate) fn hear_partners(
        &mut self,
        cell: Cell,
        width: Width,
        context: &mut Context,
        peers: &mut Peers,
    ) {
        self.listening.known = self.book.len();
        let change = self.listening.partners.follow(context.now(), cell, width);
        let is_new_place = !change.join.is_empty() && change.join.len() == self.listening.partners.len();
        join_and_leave(change, context);
        context.set_or_clear_timer(Timer::Ring, self.listening.partners.next_deadline());
        self.catch_up_around(cell, is_new_place, context, peers);
    }

    /// Listens to the other side around all these places, of which the first is the newest.
    pub(crate) fn hear_partners_around_all(
        &mut self,
        places: &[Cell],
        context: &mut Context,
        peers: &mut Peers,
    ) {
        let change = self.listening.partners.follow_all(context.now(), places);
        let newest = places.first().filter(|_| !change.join.is_empty());
        join_and_leave(change, context);
        context.set_or_clear_timer(Timer::Ring, self.listening.partners.next_deadline());
        if let Some(place) = newest {
            self.catch_up_around(*place, true, context, peers);
        }
    }

    /// Listens to its own side in this cell only, or nowhere. The offers there show how many
    /// compete with this node, and by listening it passes them on.
    pub(crate) fn hear_own_side(&mut self, cell: Option<Cell>, context: &mut Context) {
        let before = std::mem::replace(&mut self.listening.own, cell);
        if before == cell {
            return;
        }
        let side = context.own_side();
        if let Some(cell) = cell {
            context.out(Output::Subscribe(context.offer_topic(side, cell)));
        }
        if let Some(before) = before {
            context.out(Output::Unsubscribe(context.offer_topic(side, before)));
        }
    }

    /// Whether a busy node may leave its topics: a relay passes the gossip on, or enough other nodes do.
    pub(crate) fn may_leave_topics(known_offers: usize, context: &Context, peers: &Peers) -> bool {
        context.config().timers.listen_ahead != Duration::ZERO
            && (peers.link().has_relay() || known_offers >= context.config().listen_crowd)
    }

    /// Leaves all topics of offers around this node.
    pub(crate) fn leave_topics(&mut self, context: &mut Context) {
        let change = self.listening.partners.leave_all();
        join_and_leave(change, context);
        self.hear_own_side(None, context);
        context.clear_timer(Timer::Ring);
    }

    /// A relay listens to the topics of its peers, so that they reach each other through it.
    pub(crate) fn follow_listener(
        &mut self,
        topic: Topic,
        peer: PeerKey,
        context: &mut Context,
        peers: &mut Peers,
    ) {
        let subject = topic.subject();
        let has_room = self.listening.len() < context.config().limits.topics.saturating_sub(EVIDENCE_TOPICS);
        let Listening { followed, followed_for, .. } = &mut self.listening;
        if (has_room || followed.contains_key(&topic))
            && followed_for.entry(peer).or_default().insert(topic.clone())
        {
            let listeners = followed.entry(topic.clone()).or_default();
            *listeners += 1;
            if *listeners == 1 {
                context.out(Output::Subscribe(topic));
            }
        }
        // The peer may have published before this relay was there.
        if let Subject::Drivers(cell) | Subject::Riders(cell) = subject
            && peers.mark_asked(&peer)
        {
            for side in [Role::Driver, Role::Rider] {
                peers.ask_near(peer, Near { side, cell, skip: 0 }, context);
            }
        }
    }

    pub(crate) fn unfollow_listener(&mut self, topic: &Topic, peer: &PeerKey, context: &mut Context) {
        if self.listening.followed_for.get_mut(peer).is_some_and(|topics| topics.remove(topic)) {
            self.release_topic(topic.clone(), context);
        }
    }

    /// A peer has disconnected: a relay leaves the topics that no other peer needs.
    pub(crate) fn forget_listener(&mut self, peer: &PeerKey, context: &mut Context) {
        self.listening.catch_up.forget(peer);
        for topic in self.listening.followed_for.remove(peer).unwrap_or_default() {
            self.release_topic(topic, context);
        }
    }

    /// A relay leaves a topic with its last listener.
    fn release_topic(&mut self, topic: Topic, context: &mut Context) {
        let Entry::Occupied(mut listeners) = self.listening.followed.entry(topic) else { return };
        *listeners.get_mut() -= 1;
        if *listeners.get() == 0 {
            context.out(Output::Unsubscribe(listeners.remove_entry().0));
        }
    }

    /// Whether the node knows a quarter more offers than when it last chose its topics. Then it may
    /// be able to listen less far around.
    pub(crate) fn knows_more(&mut self) -> bool {
        let known = self.listening.known;
        let more = self.book.len() >= known + (known / 4).max(SPARSE_THRESHOLD);
        if more {
            self.listening.known = self.book.len();
        }
        more
    }

    /// How far around its cell this node listens to the other side.
    pub(crate) fn width(&self, cell: Cell, context: &Context) -> Width {
        let width = self.listening.partners.width();
        let slack = |now_less: bool| if now_less { HYSTERESIS_FACTOR } else { 1 };
        let (sparse, crowd) = (slack(width != Width::Wide), slack(width == Width::Near));
        // Other riders are no reason for a rider to listen less far: where many wait, the free cars are far away.
        let counts_riders = context.role() != Some(Role::Rider);
        let enough = SPARSE_THRESHOLD / sparse;
        let has_few = |side| self.book.live_count(side, context.now()) < enough;
        let is_sparse = if counts_riders {
            has_few(Role::Driver) && has_few(Role::Rider)
        } else {
            !self.has_cars_around(cell.centre(), enough, context)
        };
        if is_sparse {
            return Width::Wide;
        }
        let here = cell.centre();
        let riders = || if counts_riders { self.count_near::<RiderOffer>(here, context) } else { 0 };
        let near = || self.count_near::<DriverOffer>(here, context) + riders();
        if self.book.len() >= DENSE_THRESHOLD / 2 && near() >= DENSE_THRESHOLD / crowd {
            Width::Near
        } else {
            Width::Usual
        }
    }

    /// Whether this node knows so many free cars that its topics can reach. Those of a wide search do not count.
    fn has_cars_around(&self, here: GeoPoint, least: usize, context: &Context) -> bool {
        self.book
            .nearest_drivers(here, context.now())
            .filter(|(car, _)| car.is_free())
            .nth(least - 1)
            .is_some_and(|(_, away)| away.centre_m <= WIDE_RADIUS_M)
    }

    /// How many riders, or free cars, are within 1.5 km. Of its own side a node hears one cell, which has
    /// about two thirds of them.
    pub(crate) fn count_near<O: Offer>(&self, here: GeoPoint, context: &Context) -> usize {
        let busy = if O::SIDE == Role::Driver {
            self.book.count_busy_cars(here, DENSE_RADIUS_M, context.now())
        } else {
            0
        };
        let known = self.book.count_within::<O>(here, DENSE_RADIUS_M, context.now()).saturating_sub(busy);
        if O::SIDE == context.own_side() { known + known / 2 } else { known }
    }
}

fn join_and_leave(change: RingChange, context: &mut Context) {
    let side = context.own_side().other();
    for cell in change.join {
        context.out(Output::Subscribe(context.offer_topic(side, cell)));
    }
    for cell in change.leave {
        context.out(Output::Unsubscribe(context.offer_topic(side, cell)));
    }
}
