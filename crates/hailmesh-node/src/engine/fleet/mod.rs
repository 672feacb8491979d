//! What the cars of a fleet share with its own node, which is a relay (P15.20).
//!
//! Only that node gossips, keeps a book of offers, and exchanges mail with relays. A car is an ordinary engine, whose
//! [`CarLink`] stands in for most of the network.
//!
//! * `hub`: the node's side; `car`: a car's side; `eviction`: the ended rides that a car keeps only in the journal.
//! * `post`: the mail of all cars; `pacer`: keeps within the rates of relays.

mod car;
mod eviction;
mod hub;
mod pacer;
mod post;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use hailmesh_market::Origin;
use hailmesh_market::book::BookedDriver;
use hailmesh_market::journal::RideName;
use hailmesh_net as net;
use hailmesh_types::PeerKey;
use hailmesh_wire::mail::MailFrame;
use hailmesh_wire::relays::GroupRelay;
use hailmesh_wire::{Address, Topic};
use parking_lot::RwLock;
use tokio::sync::{mpsc, oneshot, watch};

pub(crate) use self::car::{Berth, CarLink};
pub(crate) use self::eviction::Eviction;
pub(crate) use self::hub::Hub;
pub(crate) use self::post::Post;
use super::Request;
use crate::error::NodeError;

/// What a car asks of its fleet's node.
pub(crate) enum ToHub {
    Publish {
        car: PeerKey,
        topic: Topic,
        data: Vec<u8>,
        wants_pace: bool,
    },
    /// Exchanges a frame of mail with a relay, which may be this node.
    Mail {
        relay: PeerKey,
        frame: MailFrame,
        reply: oneshot::Sender<Vec<u8>>,
    },
}

/// What a fleet tells a car.
pub(crate) enum ToCar {
    Event(net::Event),
    Circuit(net::Circuit),
    /// Cars nearby, which know the town's pace.
    Neighbours(Vec<BookedDriver>),
    Reload(RideName, Option<oneshot::Sender<Result<(), NodeError>>>),
}

/// The fleet's connection to the network, as each car follows it.
#[derive(Default, PartialEq)]
pub(crate) struct Uplink {
    /// The connected relays that keep mail. The fleet's node is one, if it has a port.
    relays: BTreeMap<PeerKey, Origin>,
    groups: Vec<Vec<GroupRelay>>,
    /// The stored groups of relays, for a car that connects to relays itself.
    stored_relays: Vec<u8>,
    /// The relays at which the fleet's node has a reservation. Such a car turns to them when it lacks others.
    reserved_relays: Vec<(PeerKey, Vec<u8>)>,
    /// The addresses for the cars' offers.
    addresses: Vec<Address>,
    revocations: Vec<Arc<[u8]>>,
}

/// Finds the running cars.
#[derive(Default)]
pub(crate) struct Directory {
    by_key: RwLock<BTreeMap<PeerKey, mpsc::WeakSender<Request>>>,
    by_name: RwLock<BTreeMap<String, mpsc::WeakSender<Request>>>,
    uplink: watch::Sender<Arc<Uplink>>,
    /// Whether riders reach the cars at the fleet's port.
    pub(crate) has_port: AtomicBool,
}

/// Gives a car something that it can do without, unless its queue is full.
fn offer(car: Option<&mpsc::WeakSender<Request>>, news: ToCar) {
    if let Some(car) = car.and_then(mpsc::WeakSender::upgrade) {
        let _busy = car.try_send(Request::OfFleet(Box::new(news)));
    }
}

impl Directory {
    fn has(&self, car: &PeerKey) -> bool {
        self.by_key.read().contains_key(car)
    }

    fn tell(&self, car: &PeerKey, news: ToCar) {
        offer(self.by_key.read().get(car), news);
    }
}

impl net::Cars for Directory {
    fn is_at_port(&self, car: &PeerKey) -> bool {
        self.has_port.load(Ordering::Relaxed) && self.has(car)
    }

    fn connect(&self, car: &PeerKey, circuit: net::Circuit) {
        self.tell(car, ToCar::Circuit(circuit));
    }
}

impl std::fmt::Debug for Directory {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Directory")
    }
}
