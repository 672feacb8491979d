//! The fleet's own node: it publishes the offers of all cars, and passes to each what concerns it.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use hailmesh_market::{MessageRef, Origin, Record};
use hailmesh_net as net;
use hailmesh_rt::time::{Duration, Instant};
use hailmesh_types::PeerKey;
use hailmesh_wire::relays::RelayNeeds;
use hailmesh_wire::{AnyStatement, Heard, Subject, Topic, message_id};

use super::pacer::{Pace, Pacer};
use super::{Directory, ToCar, ToHub, Uplink};
use crate::engine::mail::{MailRequest, Reply};
use crate::engine::{Asker, Engine, translate};

/// Below what a relay takes of one peer in one topic, and below its share of the verifications (P20).
const TOPIC_PACE: Pace = Pace { interval: Duration::from_millis(25), burst: 100 };
const TOTAL_PACE: Pace = Pace { interval: Duration::from_millis(1), burst: 500 };
/// How many free cars hear of a waiting rider, among how many of the nearest cars.
const INVITING_CARS: usize = 3;
const NEAREST_CARS_MAX: usize = 256;
/// From how many cars a car learns the town's pace.
const NEIGHBOURS: usize = 8;

/// A car, and the topic in which it publishes.
type Turn = (PeerKey, Topic);

pub(crate) struct Hub {
    directory: Arc<Directory>,
    /// This node's transport identity, from which the cars' offers come.
    pub(in crate::engine) key: PeerKey,
    /// The offers that wait for their turn: the latest of each car in each topic, and whether it wants the pace.
    waiting: BTreeMap<Turn, (Vec<u8>, bool)>,
    turns: VecDeque<Turn>,
    total: Pacer,
    by_topic: BTreeMap<Topic, Pacer>,
    /// When to look at the waiting offers again.
    pub(in crate::engine) next_turn: Option<Instant>,
}

impl Hub {
    pub(crate) fn new(directory: Arc<Directory>, key: PeerKey) -> Self {
        let (waiting, turns, total, by_topic) = Default::default();
        Self { directory, key, waiting, turns, total, by_topic, next_turn: None }
    }

    /// Takes the offers whose turn has come, each with its car.
    fn take_due(&mut self) -> Vec<(Turn, (Vec<u8>, bool))> {
        let (now, mut due) = (Instant::now(), Vec::new());
        self.turns.retain(|turn| {
            let is_due = self.total.delay(TOTAL_PACE, now).is_zero()
                && self.by_topic.entry(turn.1.clone()).or_default().take(TOPIC_PACE, now)
                && self.total.take(TOTAL_PACE, now);
            due.extend(is_due.then(|| self.waiting.remove_entry(turn)).flatten());
            !is_due
        });
        self.next_turn = (!self.turns.is_empty()).then(|| now + TOPIC_PACE.interval);
        due
    }

    /// A car that evidence accuses hears of it. The others ask for bans when a rider comes.
    pub(in crate::engine) fn pass_evidence(&self, records: &[Record], topic: impl Fn() -> Topic) {
        for record in records {
            if let Record::Evidence { accused, bytes, .. } = record {
                self.pass(&accused.to_peer_key(), [0; 16], topic(), bytes);
            }
        }
    }

    fn pass(&self, car: &PeerKey, id: [u8; 16], topic: Topic, data: &[u8]) {
        let message = net::MessageToken { id, source: self.key };
        self.directory.tell(car, ToCar::Event(net::Event::Gossip { message, topic, data: data.to_vec() }));
    }
}

impl Engine {
    /// The cars' offers come at the rate of a partner, outside the budget for verifications.
    pub(in crate::engine) fn admit_cars(&mut self) {
        self.hub.iter().for_each(|hub| self.market.peer_keeps_mail(self.clock.now(), hub.key));
    }

    pub(in crate::engine) async fn on_car(&mut self, request: ToHub) {
        let Some(hub) = &mut self.hub else { return };
        match request {
            ToHub::Publish { topic, data, .. } if topic.subject() == Subject::Evidence => {
                self.publish_for_car(topic, data).await;
            }
            ToHub::Publish { car, topic, data, wants_pace } => {
                if hub.waiting.insert((car, topic.clone()), (data, wants_pace)).is_none() {
                    hub.turns.push_back((car, topic));
                }
                if hub.next_turn.is_none() {
                    self.publish_due_offers().await;
                }
            }
            ToHub::Mail { relay, frame, reply } => match self.mail.as_ref().filter(|_| relay == hub.key) {
                Some(mail) => {
                    let (reply, net) = (Reply::Local(reply), self.link.handle());
                    mail.answer(
                        self.clock.now(),
                        MailRequest { frame, peer: relay, origin: Origin::Loopback, reply, net },
                    );
                }
                None => self.link.ask(Asker::Post(reply), relay, Vec::new(), frame.encode()).await,
            },
        }
    }

    pub(in crate::engine) async fn publish_due_offers(&mut self) {
        for ((car, topic), (data, wants_pace)) in self.hub.as_mut().map_or_default(|hub| hub.take_due()) {
            if let Some(heard) = self.publish_for_car(topic, data).await.filter(|_| wants_pace)
                && let (Ok(AnyStatement::DriverOffer(offer)), Some(hub)) = (heard.statement(), &self.hub)
            {
                let near = self.market.cars_near(offer.body().cell.centre(), self.clock.now());
                let others = near.filter(|other| other.key() != offer.signer()).take(NEIGHBOURS);
                hub.directory.tell(&car, ToCar::Neighbours(others.cloned().collect()));
            }
        }
    }

    /// A few invalid messages would silence all cars, so the node publishes only what its own admission takes.
    async fn publish_for_car(&mut self, topic: Topic, data: Vec<u8>) -> Option<Heard> {
        let message =
            MessageRef { id: message_id(&topic.to_string(), &data), source: self.hub.as_ref()?.key };
        let heard = Heard::new(data.as_slice());
        self.admits(message, topic.clone(), &heard).await.then_some(())?;
        self.link.send(net::Command::Publish { topic, data }).await;
        Some(heard)
    }

    /// Passes an admitted offer of another node to the cars that it concerns.
    pub(in crate::engine) fn pass_to_cars(&self, message: MessageRef, topic: &Topic, heard: &Heard) {
        let Some(hub) = &self.hub else { return };
        let pass = |car: PeerKey| hub.pass(&car, message.id, topic.clone(), heard.bytes());
        match heard.statement() {
            // P11.9: a copy of that car may be running.
            Ok(AnyStatement::DriverOffer(offer)) => {
                Some(offer.signer().to_peer_key())
                    .filter(|car| hub.directory.has(car))
                    .into_iter()
                    .for_each(pass);
            }
            Ok(AnyStatement::RiderOffer(offer)) => {
                let near = self
                    .market
                    .cars_near(offer.body().cell.centre(), self.clock.now())
                    .take(NEAREST_CARS_MAX);
                let free = near.filter(|car| car.is_free()).map(|car| car.key().to_peer_key());
                free.filter(|car| hub.directory.has(car)).take(INVITING_CARS).for_each(pass);
            }
            _ => {}
        }
    }

    /// The fleet's node stays at all relays of its groups, since each keeps the mail of some cars.
    pub(in crate::engine) fn relay_needs(&self) -> RelayNeeds {
        match (&self.hub, self.link.is_at_port()) {
            (Some(_), _) => {
                let mail = self.relay_groups.iter().flatten().map(|relay| relay.key).collect();
                RelayNeeds { mail, meeting: Vec::new(), stays_at_bootstrap: true }
            }
            (None, true) => RelayNeeds::default(),
            (None, false) => self.market.relay_needs(),
        }
    }

    /// Tells the cars if the fleet's connection has changed.
    pub(crate) fn update_uplink(&mut self) {
        let Some(hub) = &mut self.hub else { return };
        let now = Instant::now();
        hub.by_topic.retain(|_, pacer| !pacer.is_full(now));
        let own = hub.directory.has_port.load(Ordering::Relaxed).then_some((hub.key, Origin::Loopback));
        let connected = self.mail_relays.iter().filter_map(|relay| Some((*relay, *self.peers.get(relay)?)));
        let uplink = Uplink {
            relays: connected.chain(own).collect(),
            groups: self.relay_groups.clone(),
            stored_relays: self.link.config.stored_relays.clone(),
            reserved_relays: self.link.handle().reserved_relays(),
            addresses: translate::offered(self.link.handle().addresses_of_cars()),
            revocations: self.market.coop_view(self.clock.now()).revocations,
        };
        hub.directory.uplink.send_if_modified(|known| {
            let is_new = **known != uplink;
            if is_new {
                *known = Arc::new(uplink);
            }
            is_new
        });
    }
}
