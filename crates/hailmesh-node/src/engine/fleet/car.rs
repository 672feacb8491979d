//! A car's side of its fleet.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use hailmesh_market::Marketplace;
use hailmesh_market::coop::CoopCommand;
use hailmesh_net::{self as net, Command, Event, FleetRole, SendFailure};
use hailmesh_rt::time::{Duration, Instant};
use hailmesh_types::{PeerKey, PublicKey};
use hailmesh_wire::mail::MailFrame;
use hailmesh_wire::{Address, Frame, FrameContent, Header, Kind, RejectReason};
use tokio::sync::{mpsc, oneshot, watch};

use super::post::Post;
use super::{Directory, ToCar, ToHub, Uplink};
use crate::engine::{Current, Engine, Lookup, Request};

/// How often a car learns the town's pace from its neighbours.
const PACE_INTERVAL: Duration = Duration::from_mins(5);

/// What all cars of a fleet get from its node.
pub(crate) struct Berth {
    pub(crate) directory: Arc<Directory>,
    pub(crate) node: mpsc::Sender<Request>,
    pub(crate) current: watch::Sender<Current>,
    pub(crate) post: Post,
    /// The network of a car.
    pub(crate) config: Arc<net::Config>,
    /// The network of a car that keeps reservations at the fleet's relays.
    pub(crate) at_relays: Arc<net::Config>,
    /// The transport identity of the node.
    pub(crate) key: PeerKey,
}

/// Keeps a car in its fleet's directory.
pub(crate) struct CarLink {
    berth: Arc<Berth>,
    config: Arc<net::Config>,
    name: String,
    requests: mpsc::WeakSender<Request>,
    key: Option<PeerKey>,
    news: watch::Receiver<Arc<Uplink>>,
    /// The uplink as the car's marketplace knows it.
    uplink: Arc<Uplink>,
    pace_due: Instant,
}

impl CarLink {
    pub(crate) fn new(
        berth: Arc<Berth>,
        name: String,
        requests: mpsc::WeakSender<Request>,
        market: &Marketplace,
    ) -> Self {
        let config = berth.config_for(market);
        berth.directory.by_name.write().insert(name.clone(), requests.clone());
        let news = berth.directory.uplink.subscribe();
        Self {
            berth,
            config,
            name,
            requests,
            key: None,
            news,
            uplink: Arc::default(),
            pace_due: Instant::now(),
        }
    }

    /// From now on riders reach the car under this key.
    pub(in crate::engine) fn register(&mut self, key: PeerKey) {
        let mut cars = self.berth.directory.by_key.write();
        self.key.replace(key).and_then(|former| cars.remove(&former));
        cars.insert(key, self.requests.clone());
    }

    pub(in crate::engine) const fn key(&self) -> Option<PeerKey> {
        self.key
    }

    /// A car that connects to relays itself begins with those that the fleet knows.
    pub(in crate::engine) fn net_config(&self) -> Arc<net::Config> {
        let mut config = Arc::clone(&self.config);
        if !self.is_at_port() {
            Arc::make_mut(&mut config).stored_relays.clone_from(&self.news.borrow().stored_relays);
        }
        config
    }

    pub(in crate::engine) fn current(&self) -> watch::Sender<Current> {
        self.berth.current.clone()
    }

    pub(in crate::engine) fn is_at_port(&self) -> bool {
        matches!(self.config.fleet, Some(FleetRole::CarAtPort))
    }

    /// The addresses at the fleet's port, if riders can reach that.
    pub(in crate::engine) fn addresses_at_port(&self) -> &[Address] {
        if self.berth.directory.has_port.load(Ordering::Relaxed) { &self.uplink.addresses } else { &[] }
    }

    pub(in crate::engine) fn shares(&self, peer: &PeerKey) -> bool {
        self.is_at_port() && self.uplink.relays.contains_key(peer)
    }

    pub(in crate::engine) async fn changed(&mut self) {
        // The directory, and so the sender, lives as long as this link.
        let _never = self.news.changed().await;
    }

    /// Gives the fleet's node a command that is its job. Returns one that is for the car's own service.
    pub(in crate::engine) async fn pass_on(&mut self, command: Command) -> Option<Command> {
        let request = match command {
            Command::Publish { topic, data } => {
                let wants_pace = self.pace_due <= Instant::now();
                if wants_pace {
                    self.pace_due = Instant::now() + PACE_INTERVAL;
                }
                Request::OfCar(Box::new(ToHub::Publish { car: self.key?, topic, data, wants_pace }))
            }
            Command::Dial { addr } => {
                let _ended = self.berth.node.send(Request::Dial(addr.clone())).await;
                return (!self.is_at_port()).then_some(Command::Dial { addr });
            }
            Command::Learn { .. } => return (!self.is_at_port()).then_some(command),
            Command::Send { .. }
            | Command::Reply { .. }
            | Command::Reach { .. }
            | Command::Disconnect { .. } => {
                return Some(command);
            }
            _ => return None,
        };
        let _ended = self.berth.node.send(request).await;
        None
    }

    /// Begins an exchange with a relay of the fleet. Only mail goes there; any other frame has its answer at once.
    pub(in crate::engine) fn ask_relay(&self, ask: u64, peer: PeerKey, frame: &[u8]) -> Option<Event> {
        let Ok(mail) = MailFrame::decode(frame) else {
            let is_statement = Frame::peek_kind(frame).is_some();
            let answer =
                if is_statement { FrameContent::Refused(RejectReason::Unknown) } else { FrameContent::None };
            return Some(Event::Response { ask, peer, frame: Frame::new(answer).encode() });
        };
        let (answer, car) = (self.berth.post.exchange(peer, mail), self.requests.clone());
        hailmesh_rt::spawn(async move {
            let event = match answer.await {
                Ok(frame) => Event::Response { ask, peer, frame },
                Err(_) => Event::SendFailed { ask, peer, reason: SendFailure::NoAnswer },
            };
            car.upgrade()?.send(Request::OfFleet(Box::new(ToCar::Event(event)))).await.ok()
        });
        None
    }

    async fn is_banned(&self, key: PublicKey) -> bool {
        let (reply, answer) = oneshot::channel();
        let question = Lookup::at_once(reply, move |node| node.market.is_banned(&key, node.clock.now()));
        self.berth.node.send(Request::Read(question)).await.is_ok() && answer.await == Ok(true)
    }
}

impl Drop for CarLink {
    fn drop(&mut self) {
        let directory = &self.berth.directory;
        directory.by_name.write().remove(&self.name);
        self.key.and_then(|key| directory.by_key.write().remove(&key));
    }
}

impl Berth {
    /// A rider whose ride was agreed without the fleet's port looks for its car at the relays, or at the car's own port.
    fn config_for(&self, market: &Marketplace) -> Arc<net::Config> {
        let is_ours = |address: &[u8]| address.array_windows().any(|key| key == self.key.as_bytes());
        let others = market.addresses_in_open_rides().map(Address::as_bytes).filter(|it| !is_ours(it));
        let others: BTreeSet<net::Multiaddr> = others.filter_map(|it| it.to_vec().try_into().ok()).collect();
        if others.is_empty() {
            return Arc::clone(&self.config);
        }
        let listen = others.into_iter().filter(|it| !it.to_string().contains("/p2p-circuit")).collect();
        Arc::new(net::Config { listen, ..(*self.at_relays).clone() })
    }

    /// Opens the fleet's port to the cars, or has each of them keep its own reservations.
    pub(crate) fn role_of_cars(directory: &Directory, has_port: bool) -> FleetRole {
        directory.has_port.store(has_port, Ordering::Relaxed);
        if has_port { FleetRole::CarAtPort } else { FleetRole::CarAtRelays }
    }
}

/// The signer of a REQUEST, by its own word.
fn requester(frame: &[u8]) -> Option<PublicKey> {
    Frame::peek_kind(frame).filter(|kind| *kind == Kind::Request)?;
    let FrameContent::Statement(request) = Frame::decode(frame).ok()?.content else { return None };
    PublicKey::from_bytes(&Header::peek(&request).ok()?.signer).ok()
}

impl Engine {
    pub(in crate::engine) async fn on_fleet(&mut self, news: ToCar) {
        match news {
            ToCar::Event(event) => self.on_network(event).await,
            ToCar::Circuit(circuit) => self.link.accept(circuit).await,
            ToCar::Neighbours(cars) => self.market.learn_pace_of(&cars),
            ToCar::Reload(name, reply) => {
                let reloaded = self.reload(name).await;
                let _gone = reply.map(|reply| reply.send(reloaded));
            }
        }
    }

    /// Gives a car's marketplace what it needs for a frame. Returns false if the frame must stay unanswered.
    pub(in crate::engine) async fn prepare_for(&mut self, frame: &[u8]) -> bool {
        if let Some((car, rider)) = self.link.car.as_ref().zip(requester(frame))
            && car.is_banned(rider).await
        {
            self.market.share_ban(&rider, self.clock.now());
        }
        self.reload_rides_of(frame).await
    }

    /// Tells a car's marketplace what has changed in the fleet's connection.
    pub(in crate::engine) async fn follow_uplink(&mut self) {
        let Some(car) = &mut self.link.car else { return };
        let new = Arc::clone(&car.news.borrow_and_update());
        let old = std::mem::replace(&mut car.uplink, Arc::clone(&new));
        if Arc::ptr_eq(&old, &new) {
            return;
        }
        for revocation in new.revocations.iter().filter(|it| !old.revocations.contains(it)) {
            // A marketplace that does not know the issuer has no use for it.
            let _ = self.market.execute(self.clock.now(), CoopCommand::Revocation(Arc::clone(revocation)));
        }
        if old.addresses != new.addresses {
            self.tell_addresses().await;
        }
        if !self.link.is_at_port() {
            for (peer, addr) in new.reserved_relays.iter().filter(|it| !old.reserved_relays.contains(it)) {
                self.link.send(Command::Learn { peer: *peer, addrs: vec![addr.clone()] }).await;
            }
            return;
        }
        for gone in old.relays.keys().filter(|relay| !new.relays.contains_key(relay)) {
            self.on_disconnected(*gone).await;
        }
        if old.groups != new.groups {
            self.on_relay_groups(new.groups.clone()).await;
        }
        for (relay, origin) in new.relays.iter().filter(|(relay, _)| !old.relays.contains_key(relay)) {
            self.on_connected(*relay, *origin).await;
            self.on_mail_relay(*relay).await;
        }
    }

    /// Ends the service of a car at a port once it is idle. Returns when to look again.
    pub(in crate::engine) async fn end_idle_service(&mut self) -> Option<Instant> {
        let idle_at = self.link.idle_at(self.peers.keys().any(|peer| !self.link.is_shared(peer)))?;
        if Instant::now() < idle_at {
            return Some(idle_at);
        }
        self.link.shutdown().await;
        self.forget_connections().await;
        self.link.idle_at(false)
    }
}
