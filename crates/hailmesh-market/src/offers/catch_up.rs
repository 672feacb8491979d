//! What a node has missed (P15.4): gossip has no history, so a newcomer asks its peers which offers
//! are near. It asks again after growing pauses, so a peer that hides offers does not hide them for long.
//!
//! A peer knows only the topics that it listens to. So after the first peers that it meets, a node asks
//! those that listen nearest to it.

use hailmesh_types::{Cell, Duration, PeerKey, Resolution, Role};
use hailmesh_wire::limits::{FRAME_BYTES_MAX, NEAR_OFFERS_MAX, STATEMENT_BYTES_MAX};
use hailmesh_wire::{
    DriverOffer, Fault, Frame, FrameContent, Near, RejectReason, RiderOffer, Signed, Subject, Topic,
};

use super::Offers;
use super::state::INITIAL_PAUSE;
use crate::book::Offer;
use crate::context::Context;
use crate::matching::CONTESTED_RIDERS_MIN;
use crate::peers::{Peers, Responder};
use crate::signing::Signing;
use crate::timers::Timer;
use crate::topics::published_cell::START_RESOLUTION;

/// Peers that a node asks as soon as it listens at a place: one may know nothing, or hide what it knows.
const INITIAL_PEERS: usize = 4;
/// How many peers are also asked for offers of the node's own side, among which it waits its turn.
const INITIAL_OWN_SIDE_PEERS: usize = 2;
/// After the first pause it asks the nearest peers until so many have told it something.
const ANSWERING_PEERS_MIN: usize = 3;
/// The longest pause between two rounds of questions.
const PAUSE_MAX: Duration = Duration::from_mins(5);
/// The shortest pause once all peers have been asked behind a relay, whose gossip brings every new offer.
const RELAY_PAUSE_MIN: Duration = Duration::from_secs(30);
/// No offer from farther away is near: an hour on a motorway, metres.
const ANSWER_RANGE_M: f64 = 130_000.0;
/// Further cars of one coarse cell come after all others.
const COARSE_CELL_OFFERS_MAX: usize = 8;
/// Room that an answer leaves for the frame around its offers, bytes.
const FRAME_OVERHEAD_BYTES: usize = 64;
/// The size of the length in front of each offer, bytes.
const LENGTH_BYTES_MAX: usize = 3;

impl Offers {
    /// The node listens around this place. It has missed everything if it did not listen near there
    /// before, or did not look as closely.
    pub(crate) fn catch_up_around(
        &mut self,
        here: Cell,
        is_new: bool,
        context: &mut Context,
        peers: &mut Peers,
    ) {
        let cell = if self.listening.is_idle { here.parent(Resolution::TOPIC) } else { here };
        let catch_up = &mut self.listening.catch_up;
        catch_up.here = Some(here);
        let before = catch_up.around.replace(cell);
        if is_new {
            (catch_up.asked, catch_up.turn, catch_up.pause) = (0, 0, INITIAL_PAUSE);
            peers.forget_asked();
            for source in &mut catch_up.sources {
                (source.topic, source.far_m) = (None, f64::INFINITY);
            }
            let first = catch_up.sources.iter().take(INITIAL_PEERS).map(|source| source.peer);
            for peer in first.collect::<Vec<_>>() {
                self.ask_first(peer, cell, context, peers);
            }
        } else if before.is_some_and(|before| before.resolution() < cell.resolution()) {
            (catch_up.turn, catch_up.pause) = (0, INITIAL_PAUSE);
            context.set_timer_by(Timer::CatchUp, context.now());
        }
    }

    /// Asks as a newcomer does.
    pub(crate) fn catch_up_again(&mut self, context: &mut Context, peers: &mut Peers) {
        if let Some(here) = self.listening.catch_up.here {
            self.catch_up_around(here, true, context, peers);
        }
    }

    /// Asks for the offers that a gap has hidden, once the window has room. Returns whether it has asked.
    pub(crate) fn catch_up_after_gap(&mut self, context: &mut Context, peers: &mut Peers) -> bool {
        let is_due = peers.take_catch_up(context);
        if is_due {
            self.catch_up_again(context, peers);
        }
        is_due
    }

    /// Asks a connected relay at once. It knows every offer, whichever topics it has joined so far.
    pub(crate) fn catch_up_at_relay(&mut self, relay: PeerKey, context: &mut Context, peers: &mut Peers) {
        let catch_up = &mut self.listening.catch_up;
        if peers.is_connected(&relay)
            && catch_up.add(relay, None)
            && !self.listening.partners.is_empty()
            && let Some(cell) = catch_up.around.filter(|_| catch_up.asked < INITIAL_PEERS)
        {
            self.ask_first(relay, cell, context, peers);
        }
    }

    /// A peer listens to offers here, too.
    pub(crate) fn note_source(
        &mut self,
        peer: PeerKey,
        topic: &Topic,
        context: &mut Context,
        peers: &mut Peers,
    ) {
        let (side, cell) = match topic.subject() {
            Subject::Drivers(cell) => (Role::Driver, cell),
            Subject::Riders(cell) => (Role::Rider, cell),
            Subject::Evidence => return,
        };
        peers.note_topic(&peer, side, context);
        // A peer that listens to this node's side may be of the other one, and then has its own offer.
        let topic = (side != context.own_side()).then_some(cell);
        let catch_up = &mut self.listening.catch_up;
        if self.listening.partners.holds(cell)
            && catch_up.add(peer, topic)
            && let Some(cell) = catch_up.around.filter(|_| catch_up.asked < INITIAL_PEERS)
        {
            self.ask_first(peer, cell, context, peers);
        }
        // Without a relay, each peer knows only the cars of its own cells, and either node may have just driven into this one.
        if let Some(around) = self.listening.catch_up.around
            && side == Role::Driver
            && self.listens_in(side, cell, context)
            && peers.link().path.is_some_and(|path| !path.has_relay)
            && (peers.mark_asked(&peer)
                || context.role() == Some(Role::Driver) && peers.may_ask_near(&peer, context))
        {
            peers.ask_near(peer, Near { side, cell: around, skip: 0 }, context);
        }
    }

    fn ask_first(&mut self, peer: PeerKey, cell: Cell, context: &mut Context, peers: &mut Peers) {
        if self.listening.catch_up.asked == 0 {
            self.listening.catch_up.since = Some(context.now());
        }
        let side = context.own_side();
        self.listening.catch_up.asked += 1;
        peers.ask_near(peer, Near { side: side.other(), cell, skip: 0 }, context);
        if self.listening.catch_up.asked <= INITIAL_OWN_SIDE_PEERS {
            peers.ask_near(peer, Near { side, cell, skip: 0 }, context);
        }
        context.set_timer_by(Timer::CatchUp, context.now() + INITIAL_PAUSE);
    }

    /// Asks the peers whose turn it is, and sets when to ask the next one.
    pub(crate) fn catch_up(&mut self, context: &mut Context, signing: &Signing, peers: &mut Peers) {
        let catch_up = &self.listening.catch_up;
        let listens = !self.listening.partners.is_empty() && signing.halted().is_none();
        let Some(cell) = catch_up.around.filter(|_| listens && !catch_up.sources.is_empty()) else { return };
        let catch_up = &mut self.listening.catch_up;
        if catch_up.turn == 0 {
            catch_up.informed = 0;
        }
        let untried = catch_up.sources.len().saturating_sub(catch_up.turn);
        let lacking = ANSWERING_PEERS_MIN.saturating_sub(catch_up.informed).min(untried);
        let number = lacking.max(1);
        let next = catch_up.sources.iter().cycle().skip(catch_up.turn % catch_up.sources.len());
        let sources: Vec<PeerKey> = next.take(number).map(|source| source.peer).collect();
        let doubled = catch_up.pause.saturating_mul(2).min(PAUSE_MAX);
        let pause = if peers.link().has_relay() && number >= untried {
            doubled.max(RELAY_PAUSE_MIN)
        } else if lacking > 0 {
            INITIAL_PAUSE
        } else {
            doubled
        };
        (catch_up.turn, catch_up.pause) = (catch_up.turn + number, pause);
        for peer in sources.into_iter().take(peers.link().spare_room(context.now())) {
            peers.ask_near(peer, Near { side: context.own_side().other(), cell, skip: 0 }, context);
        }
        let jitter = context.jitter(pause);
        context.set_timer(Timer::CatchUp, context.now() + pause.saturating_add(jitter));
    }

    /// A peer has told of more offers than its own.
    pub(crate) const fn count_informed_source(&mut self) {
        self.listening.catch_up.informed += 1;
    }

    /// A peer has told of an offer that no honest node passes on, and is not asked again.
    pub(crate) fn distrust_source(&mut self, peer: PeerKey, context: &mut Context, peers: &mut Peers) {
        self.listening.catch_up.forget(&peer);
        peers.distrust(peer, context);
    }

    /// A relay has admitted this offer or withdrawal.
    pub(crate) fn note_withdrawal(&mut self, offer: &Signed<DriverOffer>) {
        self.listening.withdrawals.note(offer);
    }

    /// A peer asks: the nearest offers that this node knows, and its own.
    pub(crate) fn answer_near(&self, to: &mut Responder, near: &Near, context: &Context, peers: &mut Peers) {
        let may_ask = to.peer.is_some_and(|peer| peers.allows_near(&peer, context));
        if !may_ask {
            return to.refuse(RejectReason::Rate, Fault::new("P15.5", "rate of NEAR"));
        }
        let offers = match near.side {
            Role::Driver => self.offers_near::<DriverOffer>(near, context),
            Role::Rider => self.offers_near::<RiderOffer>(near, context),
        };
        if offers.is_empty() {
            return to.nothing();
        }
        to.answer(Frame::new(FrameContent::Offers(offers)));
    }

    fn offers_near<O: Offer>(&self, near: &Near, context: &Context) -> Vec<Vec<u8>> {
        let own = self.own_offer.iter().filter(|_| near.side == context.own_side());
        let centre = near.cell.centre();
        // Cars of one coarse cell come in a row, and all seem to stand in its middle. They must not hide the others.
        let nearest = |surplus: bool| {
            let mut row = (None, 0);
            let in_range = self
                .book
                .nearest::<O>(centre, context.now())
                .take_while(|(_, away)| away.centre_m <= ANSWER_RANGE_M);
            in_range.filter(move |(booked, _)| {
                let cell = booked.cell();
                row = (Some(cell), if row.0 == Some(cell) { row.1 + 1 } else { 1 });
                let is_coarse = O::SIDE == Role::Driver && cell.resolution() <= START_RESOLUTION;
                surplus == (is_coarse && row.1 > COARSE_CELL_OFFERS_MAX)
            })
        };
        // Where riders wait, cars are taken within seconds, and the node hears no withdrawal in a topic that it has left.
        let is_contested = O::SIDE == Role::Driver
            && self.book.live_count(Role::Rider, context.now()) >= CONTESTED_RIDERS_MIN;
        let known = [false, true]
            .into_iter()
            .flat_map(nearest)
            .filter(|(booked, _)| !is_contested || self.listens_in(O::SIDE, booked.cell(), context))
            .map(|(booked, _)| booked.offer.bytes());
        let mut room = FRAME_BYTES_MAX - FRAME_OVERHEAD_BYTES;
        let mut offers = Vec::new();
        // They come first, so that a newcomer takes no offer of a revoked driver from any peer (P27.6).
        let revocations =
            self.admission.certificates().revocations().filter(|it| context.now() <= it.body().until);
        let revocations =
            revocations.map(|it| it.bytes()).filter(|it| near.skip == 0 && it.len() <= STATEMENT_BYTES_MAX);
        let live = own.chain(known).skip(near.skip.into());
        let withdrawn = (O::SIDE == Role::Driver).then_some(&self.listening.withdrawals).into_iter();
        let withdrawn = withdrawn.flat_map(|withdrawals| withdrawals.near(centre, context.now()));
        for bytes in revocations.chain(live).chain(withdrawn).take(NEAR_OFFERS_MAX) {
            let Some(left) = room.checked_sub(bytes.len() + LENGTH_BYTES_MAX) else { break };
            room = left;
            offers.push(bytes.to_vec());
        }
        offers
    }

    /// Whether this node hears the offers of a side in a cell.
    pub(crate) fn listens_in(&self, side: Role, cell: Cell, context: &Context) -> bool {
        let cell = cell.parent(Resolution::TOPIC);
        let is_near = if side == context.own_side() {
            self.listening.own == Some(cell)
        } else {
            self.listening.partners.holds(cell)
        };
        is_near || context.role().is_none()
    }
}

/// Whether an answer may have had no room for a further offer.
pub(crate) fn is_full(offers: &[Vec<u8>]) -> bool {
    let bytes: usize = offers.iter().map(|offer| offer.len() + LENGTH_BYTES_MAX).sum();
    offers.len() >= NEAR_OFFERS_MAX
        || bytes + LENGTH_BYTES_MAX + STATEMENT_BYTES_MAX + FRAME_OVERHEAD_BYTES > FRAME_BYTES_MAX
}
