//! What a node has missed (P15.4): gossip has no history, so a newcomer asks its peers which offers
//! are near. It asks again after growing pauses, so a peer that hides offers does not hide them for long.

use hailmesh_types::{Cell, Duration, PeerKey, Resolution, Role};
use hailmesh_wire::limits::{FRAME_BYTES_MAX, NEAR_OFFERS_MAX};
use hailmesh_wire::{
    AnyStatement, DriverOffer, Frame, FrameContent, Near, RejectReason, RiderOffer, Subject, Topic,
};

use crate::admission::News;
use crate::book::Offer;
use crate::exchange::{About, Responder};
use crate::marketplace::{Marketplace, Side};
use crate::output::Verdict;
use crate::shared::Shared;
use crate::timers::Timer;

/// Peers that a node asks as soon as it listens at a place: one may know nothing, or hide what it knows.
const FIRST: usize = 4;
/// So many of them are also asked for offers of the node's own side: it waits its turn among them.
const FIRST_OF_OWN: usize = 2;
/// Pause after the first questions at a place; it doubles up to the longest.
const PAUSE: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(300);
/// A node asks for more as long as half of an answer is news, up to this many offers.
const ENOUGH: u16 = 128;
/// Peers remembered that may know more.
const SOURCES_MAX: usize = 16;
/// Room that an answer leaves for the frame around its offers, bytes.
const AROUND: usize = 64;

/// Whom a node asks, and about which place.
pub(crate) struct CatchUp {
    /// Peers that listen to offers around.
    sources: Vec<PeerKey>,
    around: Option<Cell>,
    /// Peers asked since the node came there.
    asked: usize,
    pause: Duration,
}

impl CatchUp {
    pub(crate) const fn new() -> Self {
        Self { sources: Vec::new(), around: None, asked: 0, pause: PAUSE }
    }

    pub(crate) fn forget(&mut self, peer: &PeerKey) {
        self.sources.retain(|source| source != peer);
        if self.sources.is_empty() {
            (self.asked, self.pause) = (0, PAUSE);
        }
    }
}

impl Shared {
    /// The node listens around this place. It has missed everything if it did not listen near there
    /// before, or did not look as closely.
    pub(crate) fn catch_up_around(&mut self, cell: Cell, is_new: bool) {
        let before = self.listening.catch_up.around.replace(cell);
        if is_new {
            (self.listening.catch_up.asked, self.listening.catch_up.pause) = (0, PAUSE);
            let first = self.listening.catch_up.sources.iter().take(FIRST).copied();
            for peer in first.collect::<Vec<_>>() {
                self.ask_first(peer, cell);
            }
        } else if before.is_some_and(|before| before.resolution() < cell.resolution()) {
            self.listening.catch_up.pause = PAUSE;
            self.timers.set_by(Timer::CatchUp, self.now);
        }
    }

    /// A peer listens to offers here, too.
    pub(crate) fn note_source(&mut self, peer: PeerKey, topic: &Topic) {
        // Who listens to the other side there is of that side, and has an offer.
        let shares = match topic.subject() {
            Subject::Drivers(cell) | Subject::Riders(cell) => self.listening.partners.holds(cell),
            Subject::Evidence => false,
        };
        let catch_up = &mut self.listening.catch_up;
        if shares && catch_up.sources.len() < SOURCES_MAX && !catch_up.sources.contains(&peer) {
            catch_up.sources.push(peer);
            if let Some(cell) = catch_up.around.filter(|_| catch_up.asked < FIRST) {
                self.ask_first(peer, cell);
            }
        }
    }

    fn ask_first(&mut self, peer: PeerKey, cell: Cell) {
        let side = self.own_side();
        self.listening.catch_up.asked += 1;
        self.ask_near(peer, Near { side: side.other(), cell, skip: 0 });
        if self.listening.catch_up.asked <= FIRST_OF_OWN {
            self.ask_near(peer, Near { side, cell, skip: 0 });
        }
        self.timers.set_by(Timer::CatchUp, self.now + PAUSE);
    }

    /// Asks a peer again, and sets when to ask the next one.
    pub(crate) fn catch_up(&mut self) {
        let catch_up = &self.listening.catch_up;
        let listens = !self.listening.partners.is_empty() && self.halted.is_none();
        let Some(cell) = catch_up.around.filter(|_| listens && !catch_up.sources.is_empty()) else { return };
        let random = u32::from_le_bytes(self.random()) as usize;
        let catch_up = &mut self.listening.catch_up;
        let peer = catch_up.sources[random % catch_up.sources.len()];
        let pause = catch_up.pause.saturating_mul(2).min(PAUSE_MAX);
        catch_up.pause = pause;
        self.ask_near(peer, Near { side: self.own_side().other(), cell, skip: 0 });
        let jitter = self.jitter(pause);
        self.timers.set(Timer::CatchUp, self.now + pause.saturating_add(jitter));
    }

    /// Asks a peer which offers are near a place.
    pub(crate) fn ask_near(&mut self, peer: PeerKey, near: Near) {
        let frame = Frame::new(FrameContent::Near(near));
        self.send(&mut Responder::none(), peer, Vec::new(), frame, About::Near(near));
    }

    /// A peer asks: the nearest offers that this node knows, and its own.
    pub(crate) fn answer_near(&mut self, to: &mut Responder, near: &Near) {
        let may_ask = to.peer.is_some_and(|peer| self.exchanges.nears.take(&peer, self.now));
        if !may_ask {
            return to.refuse(RejectReason::Rate);
        }
        let offers = match near.side {
            Role::Driver => self.offers_near::<DriverOffer>(near),
            Role::Rider => self.offers_near::<RiderOffer>(near),
        };
        if offers.is_empty() {
            return to.nothing();
        }
        to.answer(Frame::new(FrameContent::Offers(offers)));
    }

    fn offers_near<O: Offer>(&self, near: &Near) -> Vec<Vec<u8>> {
        let own = self.own_offer.iter().filter(|_| near.side == self.own_side() && near.skip == 0);
        let known =
            self.book.nearest::<O>(near.cell.centre(), self.now).map(|(booked, _)| booked.offer.bytes());
        let mut room = FRAME_BYTES_MAX - AROUND;
        let mut offers = Vec::new();
        for bytes in own.chain(known.skip(near.skip.into())).take(NEAR_OFFERS_MAX) {
            // Each has up to three bytes for its length in front.
            let Some(left) = room.checked_sub(bytes.len() + 3) else { break };
            room = left;
            offers.push(bytes.to_vec());
        }
        offers
    }

    /// Whether an offer belongs to what this node listens to.
    fn listens_to(&self, offer: &AnyStatement) -> bool {
        let (side, cell) = match offer {
            AnyStatement::DriverOffer(offer) => (Role::Driver, offer.body().cell),
            AnyStatement::RiderOffer(offer) => (Role::Rider, offer.body().cell),
            _ => return false,
        };
        let cell = cell.parent(Resolution::TOPIC);
        let is_near = if side == self.own_side() {
            self.listening.own == Some(cell)
        } else {
            self.listening.partners.holds(cell)
        };
        is_near || self.listening.follows(&self.offer_topic(side, cell))
    }
}

impl Marketplace {
    /// A peer has told which offers are near. They pass the same checks as any other (P15.5).
    pub(crate) fn on_offers(&mut self, peer: PeerKey, asked: Near, offers: Vec<Vec<u8>>) {
        let count = u16::try_from(offers.len()).unwrap_or(u16::MAX);
        let mut fresh = 0;
        for bytes in offers {
            let shared = &mut self.shared;
            let heard = (shared.read_offer)(&bytes);
            // Several peers send the same offers: reading one that is known takes longer than to find it.
            let is_known = heard.header().is_ok_and(|header| {
                shared.keys.signs_as(&header.signer) || shared.book.holds(&header.signer, heard.bytes())
            });
            if is_known || heard.statement().is_ok_and(|offer| !shared.listens_to(offer)) {
                continue;
            }
            let judged = shared.admission.admit_direct(&mut shared.book, shared.now, peer, &heard);
            if judged.verdict == Verdict::Reject {
                shared.listening.catch_up.forget(&peer);
                return shared.blame(Some(peer));
            }
            fresh += u16::from(judged.verdict == Verdict::Accept);
            self.on_news(judged.news);
        }
        let skip = asked.skip.saturating_add(count);
        if fresh > 0 && fresh >= count / 2 && skip < ENOUGH {
            self.shared.ask_near(peer, Near { skip, ..asked });
        }
    }

    /// Both sides and a relay learn from what admission has let in.
    pub(crate) fn on_news(&mut self, news: impl IntoIterator<Item = News>) {
        let shared = &mut self.shared;
        match &mut self.side {
            Side::Driver(driver) => driver.on_news(shared, news),
            Side::Rider(rider) => rider.on_news(shared, news),
            Side::Relay => shared.learn(news, |_, _| {}),
        }
    }
}
