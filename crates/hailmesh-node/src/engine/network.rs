//! The network side of the loop: passes the events of the link to the marketplace, and replaces the service.

use hailmesh_market::admission::Stop;
use hailmesh_market::{Input, MessageRef, NetworkPath, Origin, Verdict};
use hailmesh_net::{self as net, Event};
use hailmesh_types::PeerKey;
use hailmesh_wire::mail::MailFrame;
use hailmesh_wire::relays::GroupRelay;
use hailmesh_wire::{AnyStatement, Heard, Topic};
use zeroize::Zeroizing;

use super::Asker;
use super::mail::{MailRequest, Reply};
use super::translate;
use super::{Engine, PEER_SAVE_DELAY, PEER_SAVE_INTERVAL};
use crate::events::NodeEvent;

impl Engine {
    pub(super) async fn on_network(&mut self, event: Event) {
        match &event {
            // The fleet's node reports these peers, whatever connections the car has made to them.
            Event::Connected { peer, .. } | Event::Disconnected { peer } if self.link.is_shared(peer) => {
                return;
            }
            Event::Connected { .. } | Event::Disconnected { .. } | Event::Request { .. } => {
                self.link.note_use()
            }
            _ => {}
        }
        match event {
            Event::Unsubscribed { peer, topic } => {
                if self.halt.is_none() {
                    self.market.peer_unsubscribed(peer, &topic);
                    self.drain().await;
                }
            }
            Event::Path { round_trip, has_relay } => {
                let round_trip_ms = u32::try_from(round_trip.as_millis()).unwrap_or(u32::MAX);
                self.path = NetworkPath::new(
                    hailmesh_types::Duration::from_millis(round_trip_ms),
                    has_relay || self.link.car.is_some(),
                );
                self.market.set_path(self.path);
            }
            Event::KeepsMail { peer } => self.on_mail_relay(peer).await,
            Event::Relays { groups, record } => {
                self.link.store_relays(record);
                self.on_relay_groups(groups).await;
            }
            Event::Origin { peer, pseudonym } => {
                self.peers.entry(peer).and_modify(|origin| *origin = Origin::Relay(pseudonym));
                self.market.peer_comes_from(peer, Origin::Relay(pseudonym));
            }
            Event::Gossip { message, topic, data } => {
                self.link.tap(net::Tapped::Received { id: message.id, data: &data });
                let heard = Heard::new(data);
                let message = translate::message_ref(message);
                let ignored = self.offers_beyond_rate();
                if self.admits(message, topic.clone(), &heard).await {
                    self.pass_to_cars(message, &topic, &heard);
                }
                if self.link.config.is_relay && self.offers_beyond_rate() > ignored {
                    self.link.handle().note_ignored_offers();
                }
                if let Ok(said @ (AnyStatement::DriverOffer(_) | AnyStatement::RiderOffer(_))) =
                    heard.statement()
                    && let Some(issued) = said.issued()
                {
                    self.skew.hear(self.clock.now(), said.signer().to_peer_key(), issued);
                }
            }
            Event::Request { exchange, peer, frame } => {
                self.link.tap(net::Tapped::Asked { peer, frame: &frame });
                if let Some((mail, origin)) = self.mail.as_ref().zip(self.peers.get(&peer).copied())
                    && let Ok(frame) = MailFrame::decode(&frame)
                {
                    let reply = Reply::Exchange(exchange);
                    let request = MailRequest { frame, peer, origin, reply, net: self.link.handle() };
                    return mail.answer(self.clock.now(), request);
                }
                let exchange = self.link.exchange(exchange);
                if self.link.car.is_none() || Box::pin(self.prepare_for(&frame)).await {
                    self.input(Input::Request { exchange, peer, frame }).await;
                }
            }
            Event::Response { ask, peer, frame } => match self.link.answered(ask) {
                Some(Asker::Market(ask)) => {
                    self.link.tap(net::Tapped::Answered { peer, frame: &frame });
                    self.input(Input::Response { ask, peer, frame }).await;
                }
                Some(Asker::Post(reply)) => drop(reply.send(frame)),
                None => {}
            },
            Event::SendFailed { ask, peer, reason } => {
                tracing::debug!(reason = reason.as_str(), "an exchange has no answer");
                if let Some(Asker::Market(ask)) = self.link.answered(ask) {
                    self.send_failed(ask, peer).await;
                }
            }
            Event::Connected { peer, addr, .. } => {
                let bare = bare(&addr);
                self.seen.bootstrap_failed.retain(|failed, _| *failed != bare);
                self.on_connected(peer, translate::origin(&addr)).await;
            }
            Event::Disconnected { peer } => self.on_disconnected(peer).await,
            Event::Subscribed { peer, topic } => self.input(Input::PeerSubscribed { peer, topic }).await,
            Event::Listening { .. } | Event::Addresses => self.tell_addresses().await,
            Event::PeersWanted => {
                for (peer, addrs) in self.market.offerers(self.clock.now()) {
                    self.link.send(net::Command::Learn { peer, addrs: translate::hints(&addrs) }).await;
                }
            }
            Event::Moved => {
                tracing::info!("the network has changed: all connections are made anew");
                self.reconnect().await;
            }
            Event::ListenFailed { .. } | Event::DialFailed { .. } if hailmesh_rt::fd_limit::none_left() => {
                self.on_lack_of_files();
            }
            Event::ListenFailed { addr, reason } => {
                let at = addr.map_or_else(|| "an address".to_owned(), |addr| addr.to_string());
                self.problem(
                    &format!("no longer listening on {at}: {reason}"),
                    "check the network of this machine",
                );
                self.tell_addresses().await;
            }
            Event::DialFailed { .. } if self.link.car.is_some() => {}
            Event::DialFailed { addr, reason, .. } => self.on_dial_failed(addr, reason),
            Event::WrongNetwork { theirs, .. } => {
                if theirs.starts_with("/hailmesh/") {
                    tracing::debug!(theirs, "a peer of another network");
                } else {
                    tracing::debug!(theirs, "a peer that handles no protocol of Hailmesh");
                }
                self.seen.stranger(&theirs, &self.link.config.network, self.clock.now());
            }
            Event::Published { outcome, .. } => self.metrics.published(outcome.as_str()),
            Event::SlowPeer { dropped, .. } => tracing::debug!(dropped, "a peer is slow"),
        }
    }

    pub(super) fn report_refusals(&mut self) {
        for (what, fault) in self.market.take_refusals() {
            self.link.handle().note_refusal(what, &fault);
        }
    }

    fn offers_beyond_rate(&self) -> u64 {
        let stats = self.market.admission_stats();
        stats.count(Stop::PeerRate) + stats.count(Stop::VerificationRate)
    }

    /// Whether one of the peers is this relay's own desk.
    pub(super) fn is_desk_connected(&self) -> bool {
        self.link.desk.as_ref().and_then(net::peer_key).is_some_and(|desk| self.peers.contains_key(&desk))
    }

    pub(super) fn on_lack_of_files(&mut self) {
        self.seen.files = Some(self.clock.now());
        self.link.handle().note_lack_of_files();
    }

    /// Passes gossip to the marketplace, and returns whether that has accepted it.
    pub(super) async fn admits(&mut self, message: MessageRef, topic: Topic, heard: &Heard) -> bool {
        self.last_verdict = None;
        self.input(Input::Gossip { message, topic, heard: heard.clone() }).await;
        self.last_verdict == Some(Verdict::Accept)
    }

    pub(super) async fn on_mail_relay(&mut self, peer: PeerKey) {
        if self.mail_relays.insert(peer) && self.halt.is_none() {
            self.market.peer_keeps_mail(self.clock.now(), peer);
            self.drain().await;
        }
    }

    pub(super) async fn on_relay_groups(&mut self, groups: Vec<Vec<GroupRelay>>) {
        self.relay_groups = groups;
        if self.halt.is_none() {
            self.market.set_relay_groups(self.clock.now(), &self.relay_groups);
            self.drain().await;
        }
    }

    pub(super) async fn on_connected(&mut self, peer: PeerKey, origin: Origin) {
        self.peers.insert(peer, origin);
        let now = self.clock.now();
        self.connected_since.get_or_insert(now);
        self.log.push(now, NodeEvent::PeerUp { peers: self.peers.len() });
        self.remember_within(if self.market.is_bound_to(&peer) {
            PEER_SAVE_DELAY
        } else {
            PEER_SAVE_INTERVAL
        });
        self.input(Input::PeerConnected { peer, origin }).await;
    }

    pub(super) async fn on_disconnected(&mut self, peer: PeerKey) {
        if self.peers.remove(&peer).is_none() {
            return;
        }
        if self.peers.is_empty() {
            self.connected_since = None;
        }
        self.log.push(self.clock.now(), NodeEvent::PeerDown { peers: self.peers.len() });
        self.input(Input::PeerGone { peer }).await;
    }

    fn on_dial_failed(&mut self, addr: Option<net::Multiaddr>, reason: String) {
        let Some(failed) = addr.as_ref().map(bare) else { return };
        if self.link.config.bootstrap.iter().any(|known| bare(known) == failed)
            && self.seen.bootstrap_failed.insert(failed.clone(), reason.clone()).is_none()
        {
            let hint = "check that its node runs and that the address is right; this node tries it again";
            self.problem(&format!("bootstrap address {failed} does not answer: {reason}"), hint);
        }
    }

    /// Gives the marketplace the addresses of the service, unless that still has the key before the marketplace's.
    pub(super) async fn tell_addresses(&mut self) {
        if self.market.transport_seed().is_none_or(|seed| seed.0 == *self.link.seed) {
            self.input(Input::Addresses(self.link.offered())).await;
        }
    }

    /// Takes over the transport identity of the marketplace.
    pub(super) async fn follow_key(&mut self) {
        let Some(seed) = self.market.transport_seed() else { return };
        let seed = Zeroizing::new(seed.0);
        if *seed == *self.link.seed {
            return self.tell_addresses().await;
        }
        tracing::info!("the transport identity follows the shift key");
        self.replace_service(seed).await;
    }

    /// Handles a service that has ended by itself or could not start.
    pub(super) async fn on_network_ended(&mut self) {
        if self.link.is_running() {
            self.problem(
                "the network service has ended",
                "the node starts it again; if this repeats, please report it",
            );
        }
        self.reconnect().await;
    }

    /// Makes all connections anew.
    pub(super) async fn reconnect(&mut self) {
        self.replace_service(self.link.seed.clone()).await;
    }

    /// All connections and exchanges have ended with the service.
    pub(super) async fn forget_connections(&mut self) {
        for peer in Vec::from_iter(self.peers.keys().copied().filter(|peer| !self.link.is_shared(peer))) {
            self.on_disconnected(peer).await;
        }
        for (ask, peer) in self.link.forget_asks() {
            self.send_failed(ask, peer).await;
        }
    }

    async fn replace_service(&mut self, seed: Zeroizing<[u8; 32]>) {
        let started = Box::pin(self.link.restart(seed)).await;
        self.forget_connections().await;
        match started {
            Ok(()) => {
                for topic in self.topics.clone() {
                    self.link.send(net::Command::Subscribe(topic)).await;
                }
                self.tell_addresses().await;
            }
            Err(error) => {
                let now = self.clock.now();
                self.link.retry_at = Some(now + hailmesh_types::Duration::from_secs(1));
                let is_own_port =
                    matches!(error, net::Error::Listen { reason: net::ListenReason::InUse, .. })
                        && self.link.has_just_ended();
                if !is_own_port {
                    let hint = "free the port or the address; the node tries again every second";
                    self.problem(&error.to_string(), hint);
                }
            }
        }
    }
}

/// An address without the peer id at its end.
fn bare(addr: &net::Multiaddr) -> String {
    let text = addr.to_string();
    text.rsplit_once("/p2p/").map_or(text.clone(), |(bare, _)| bare.to_owned())
}
