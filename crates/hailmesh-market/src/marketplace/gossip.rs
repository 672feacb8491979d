//! Incoming gossip and its consequences: offers, copies of this node's keys, evidence.

use hailmesh_types::PeerKey;
use hailmesh_wire::{AnyStatement, Heard, Topic};

use super::{Marketplace, Side};
use crate::admission::News;
use crate::driver::Driver;
use crate::input::MessageRef;
use crate::output::{Output, Verdict};
use crate::ride::MarketMut;
use crate::rider::Rider;
use crate::seeded_bug::ServiceBug;
use crate::signing::Halt;
use crate::update::Update;

impl Marketplace {
    pub(crate) fn on_gossip(&mut self, message: MessageRef, topic: &Topic, heard: &Heard) {
        let shared = &mut self.shared;
        if heard.header().is_ok_and(|header| shared.signing.signs_as(&header.signer)) {
            if shared.offers.admission_mut().affords(&message.source, shared.context.now()) {
                self.watch_for_copies(heard);
            }
            return self.shared.context.out(Output::Judge { message, verdict: Verdict::Ignore });
        }
        let judged = shared.offers.judge(message.source, topic, heard, &mut shared.context, &shared.signing);
        let verdict = judged.verdict;
        shared.context.out(Output::Judge { message, verdict });
        if let (Side::Relay, Verdict::Accept) = (&self.side, verdict)
            && let Ok(AnyStatement::DriverOffer(offer)) = heard.statement()
        {
            shared.offers.note_withdrawal(offer);
        }
        self.on_news(judged.news);
    }

    /// P11.9: a verified offer of one of this node's keys, with a sequence number that the node did
    /// not use.
    fn watch_for_copies(&mut self, heard: &Heard) {
        let shared = &mut self.shared;
        match (&mut self.side, heard.statement()) {
            (Side::Driver(driver), Ok(AnyStatement::DriverOffer(offer))) => {
                if offer.network() == shared.signing.network()
                    && let Ok(offer) = offer.clone().verify_with(shared.signing.signatures())
                {
                    driver.check_own_offer(shared, offer.body().seq, offer.body().slot);
                }
            }
            (Side::Rider(rider), Ok(AnyStatement::RiderOffer(offer))) => {
                if offer.network() == shared.signing.network()
                    && let Ok(offer) = offer.clone().verify_with(shared.signing.signatures())
                    && rider.is_copied(&offer)
                {
                    shared.context.tell(Update::Cloned { key: *offer.signer() });
                    shared.signing.halt(Halt::Cloned);
                }
            }
            _ => {}
        }
    }

    /// A peer has left a topic. A relay leaves it too, unless another peer needs it.
    pub fn peer_unsubscribed(&mut self, peer: PeerKey, topic: &Topic) {
        self.shared.offers.unfollow_listener(topic, &peer, &mut self.shared.context);
    }

    pub(crate) fn on_peer_subscribed(&mut self, peer: PeerKey, topic: Topic) {
        let shared = &mut self.shared;
        if topic.network() != &shared.context.config().network {
            return;
        }
        shared.offers.note_source(peer, &topic, &mut shared.context, &mut shared.peers);
        if let Side::Relay = self.side {
            shared.offers.follow_listener(topic, peer, &mut shared.context, &mut shared.peers);
        }
    }
}

impl MarketMut<'_> {
    /// Examines what admission has let in, and passes each piece to the side.
    pub(super) fn learn(
        &mut self,
        news: impl IntoIterator<Item = News>,
        mut pass_on: impl FnMut(&mut Self, &News),
    ) {
        for piece in news {
            self.offers.examine(&piece, self.context, self.signing);
            pass_on(self, &piece);
        }
        self.offers.arm_expiry(self.context);
    }
}

impl Driver {
    pub(crate) fn on_news(&mut self, shared: &mut MarketMut<'_>, news: impl IntoIterator<Item = News>) {
        shared.learn(news, |shared, news| match news {
            News::Rider(_) => self.on_rider_heard(shared.context),
            News::Driver(booked) => shared.estimator.note_pace(booked, shared.context),
            _ => {}
        });
        if shared.offers.knows_more() {
            self.on_more_known(shared.context, shared.peers, shared.offers);
        }
    }
}

impl Rider {
    pub(crate) fn on_news(&mut self, shared: &mut MarketMut<'_>, news: impl IntoIterator<Item = News>) {
        shared.learn(news, |shared, news| {
            if let News::Driver(booked) = news {
                shared.estimator.note_pace(booked, shared.context);
                shared.rides_mut().watch_counterparty(booked);
                let rides = self.searching_rides().filter(|_| !ServiceBug::IgnoresNewOffers.is_active());
                rides.for_each(|ride| self.on_driver_heard(&mut shared.rides_mut(), ride, booked));
            }
        });
        if shared.offers.knows_more() {
            self.on_more_known(&mut shared.offers_mut());
        }
    }
}
