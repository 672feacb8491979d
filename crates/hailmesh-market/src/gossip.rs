//! Incoming gossip and its consequences: offers, copies of this node's keys, evidence.

use hailmesh_types::{Duration, PeerKey};
use hailmesh_wire::{AnyStatement, DecodeError, Evidence, EvidenceKind, Heard, Topic, evidence};

use crate::admission::{News, Stop};
use crate::book::BookedDriver;
use crate::driver::Driver;
use crate::input::MessageRef;
use crate::journal::SlotRef;
use crate::marketplace::{Marketplace, Side};
use crate::output::{Event, Output, Verdict};
use crate::rider::Rider;
use crate::seeded_bug::ServiceBug;
use crate::shared::{Halt, Shared};
use crate::timers::Timer;

/// Time between two searches for ended offers.
const EXPIRY_PAUSE: Duration = Duration::from_secs(10);
/// Time between two clean-ups of the tables of admission and witness, milliseconds.
const TIDY_EVERY_MS: u64 = 60_000;

impl Marketplace {
    pub(crate) fn on_gossip(&mut self, message: MessageRef, topic: &Topic, heard: &Heard) {
        let shared = &mut self.shared;
        if heard.header().is_ok_and(|header| shared.keys.signs_as(&header.signer)) {
            if shared.admission.affords(&message.source, shared.now) {
                self.watch_for_copies(heard);
            }
            return self.shared.out(Output::Judge { message, verdict: Verdict::Ignore });
        }
        let (network, signatures) = (shared.network, &*shared.signatures);
        let check = |found: &Evidence| -> Result<(), DecodeError> {
            evidence::check(found, network, signatures).map(|_| ())
        };
        let judged =
            shared.admission.judge(&mut shared.book, shared.now, message.source, topic, heard, &check);
        // P13.6: by the rules of its own release, the peer saw no fault.
        let is_excused = judged.stop == Stop::Body && shared.is_incompatible(&message.source);
        let verdict = if is_excused { Verdict::Ignore } else { judged.verdict };
        shared.out(Output::Judge { message, verdict });
        if let (Side::Relay, Verdict::Accept) = (&self.side, verdict)
            && let Ok(AnyStatement::DriverOffer(offer)) = heard.statement()
        {
            shared.listening.withdrawals.note(offer);
        }
        self.on_news(judged.news);
    }

    /// P11.9: a verified offer of one of this node's keys, with a sequence number that the node did
    /// not use.
    fn watch_for_copies(&mut self, heard: &Heard) {
        let shared = &mut self.shared;
        match (&mut self.side, heard.statement()) {
            (Side::Driver(driver), Ok(AnyStatement::DriverOffer(offer))) => {
                if offer.network() == shared.network
                    && let Ok(offer) = offer.clone().verify_with(&*shared.signatures)
                {
                    driver.check_own_offer(shared, offer.body().seq, offer.body().slot);
                }
            }
            (Side::Rider(rider), Ok(AnyStatement::RiderOffer(offer))) => {
                if offer.network() == shared.network
                    && let Ok(offer) = offer.clone().verify_with(&*shared.signatures)
                    && rider.is_copied(&offer)
                {
                    shared.notify(Event::Cloned { key: *offer.signer() });
                    shared.halted = Some(Halt::Cloned);
                }
            }
            _ => {}
        }
    }

    /// A peer has left a topic. A relay leaves it too, unless another peer needs it.
    pub fn peer_unsubscribed(&mut self, peer: PeerKey, topic: &Topic) {
        self.shared.unfollow_listener(topic, &peer);
    }

    pub(crate) fn on_peer_subscribed(&mut self, peer: PeerKey, topic: Topic) {
        let shared = &mut self.shared;
        if topic.network() != &shared.config.network {
            return;
        }
        if !shared.is_incompatible(&peer) {
            shared.note_source(peer, &topic);
        }
        if let Side::Relay = self.side {
            shared.follow_listener(topic, peer);
        }
    }
}

impl Driver {
    pub(crate) fn on_news(&mut self, shared: &mut Shared, news: impl IntoIterator<Item = News>) {
        shared.learn(news, |shared, one| match one {
            News::Rider(booked) => self.on_rider_heard(shared, booked),
            News::Driver(booked) => shared.note_pace(booked),
            _ => {}
        });
        if shared.knows_more() {
            self.on_more_known(shared);
        }
    }
}

impl Rider {
    pub(crate) fn on_news(&mut self, shared: &mut Shared, news: impl IntoIterator<Item = News>) {
        shared.learn(news, |shared, one| {
            if let News::Driver(booked) = one {
                shared.note_pace(booked);
                shared.watch_counterparty(booked);
                let rides = self.searching_rides().filter(|_| !ServiceBug::IgnoresNewOffers.is_active());
                rides.for_each(|ride| self.on_driver_heard(shared, ride, booked));
            }
        });
        if shared.knows_more() {
            self.on_more_known(shared);
        }
    }
}

impl Shared {
    /// Applies the consequences that both sides share, and passes each change to `tell`.
    pub(crate) fn learn(
        &mut self,
        news: impl IntoIterator<Item = News>,
        mut tell: impl FnMut(&mut Self, &News),
    ) {
        for one in news {
            if let News::Driver(booked) = &one {
                self.screen(booked);
            }
            match &one {
                // A refresh contradicts nothing that the offer before it did not, if that is still
                // remembered.
                News::Driver(booked)
                    if booked.repeats && self.witness.observe_refresh(self.now, booked.key()) => {}
                News::Driver(booked) => {
                    let found = self.witness.observe_offer(self.now, &booked.offer);
                    self.accuse(found);
                }
                // Two of one identity that overlap: E7.
                News::Shift(cert) => {
                    let found = self.witness.observe_cert(self.now, cert);
                    self.accuse(found);
                }
                News::Equivocation { accused, first, second } => {
                    let both = vec![first.to_vec(), second.to_vec()];
                    let (network, signatures) = (self.network, &*self.signatures);
                    let found =
                        evidence::build(EvidenceKind::E6, *accused, both, Vec::new(), network, signatures);
                    self.accuse(found.into_iter().collect());
                }
                News::Evidence(found) => self.note_evidence(found),
                _ => {}
            }
            tell(self, &one);
        }
        self.arm_expiry();
    }

    /// Drops offers that have ended. Returns whether there were any: with fewer offers, the node
    /// may have to listen farther.
    pub(crate) fn expire(&mut self) -> bool {
        let now = self.now;
        let ended = !self.book.expire(now).is_empty();
        if now.millis_since(self.tidied) >= TIDY_EVERY_MS {
            self.tidied = now;
            self.admission.expire(now);
            self.witness.forget_silent(now);
        }
        if self.book.is_empty() {
            self.book.forget_authors(now);
        }
        self.arm_expiry();
        ended
    }

    /// The book hides ended offers, so removing them is not urgent.
    fn arm_expiry(&mut self) {
        if self.timers.has_expiry() {
            return;
        }
        if let Some(next) = self.book.next_expiry() {
            self.timers.set(Timer::Expiry, next.max(self.now + EXPIRY_PAUSE));
        } else if self.book.authors() > 0 {
            // A node that has stopped listening need not remember authors for ever.
            self.timers.set(Timer::Expiry, self.now + self.config.limits.author_grace.max(EXPIRY_PAUSE));
        }
    }

    /// P7.19: the driver of a live agreement says that it is available, with a later
    /// slot: ask at once what it means.
    fn watch_counterparty(&mut self, booked: &BookedDriver) {
        let offer = booked.offer.body();
        let mut suspicious: Vec<SlotRef> = Vec::new();
        let with_it =
            |one: &&mut crate::ride::Agreement| one.counterparty() == *booked.key() && one.ended.is_none();
        for one in self.agreements.values_mut().filter(with_it) {
            if !offer.addrs.is_empty() {
                one.addrs.clone_from(&offer.addrs);
            }
            if offer.is_live() && offer.slot > one.accept.body().slot {
                suspicious.push(one.slot());
            }
        }
        for slot in suspicious {
            self.send_status(slot);
        }
    }
}
