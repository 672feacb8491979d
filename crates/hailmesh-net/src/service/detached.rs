//! The channels of a service without libp2p behind them. A simulation holds their other ends.

use std::collections::BTreeMap;
use std::sync::Arc;

use hailmesh_types::PeerKey;
use libp2p::Multiaddr;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::{Semaphore, mpsc, watch};

use super::{Events, Handle, OwnAddresses, ServiceCommand};
use crate::config::Config;
use crate::event::{Command, Event, PeerInfo};
use crate::metrics::Metrics;

/// The commands of a node.
#[derive(Debug)]
pub struct Commands {
    commands: mpsc::Receiver<ServiceCommand>,
    reporter: Reporter,
    _addresses: watch::Sender<OwnAddresses>,
}

/// The way to a node's [`Events`].
#[derive(Debug, Clone)]
pub struct Reporter {
    reports: mpsc::Sender<Event>,
    peers: Arc<Mutex<BTreeMap<PeerKey, PeerInfo>>>,
}

/// The node's ends of the channels, and the simulation's.
#[must_use]
pub fn open(config: &Config, local: PeerKey) -> ((Handle, Events), (Commands, Reporter)) {
    let (commands, inbox) = mpsc::channel(config.limits.commands);
    // A simulation cannot wait for the node, which reads all reports before simulated time goes on.
    let (reports, events) = mpsc::channel(Semaphore::MAX_PERMITS);
    let (_addresses, reach) = watch::channel(OwnAddresses::default());
    let handle = Handle::new(local, config, commands, reach, None, &Metrics::new(None));
    let reporter = Reporter { reports, peers: Arc::default() };
    (
        (handle, Events::new(events)),
        (Commands { commands: inbox, reporter: reporter.clone(), _addresses }, reporter),
    )
}

impl Commands {
    /// The next command; none when the node has ended the service, or is gone.
    pub async fn next(&mut self) -> Option<Command> {
        loop {
            let command = tokio::select! {
                biased;
                command = self.commands.recv() => command?,
                () = self.reporter.reports.closed() => return None,
            };
            match command {
                ServiceCommand::Node(command) => return Some(command),
                ServiceCommand::Shutdown(_) => return None,
                ServiceCommand::Peers(reply) => {
                    drop(reply.send(self.reporter.peers().values().cloned().collect()))
                }
                // A question without an answer counts as an empty list.
                _ => {}
            }
        }
    }
}

impl Reporter {
    /// Gives the node an event, unless it is gone.
    pub fn report(&self, event: Event) {
        match &event {
            Event::Connected { peer, addr, inbound } => {
                self.peers().insert(*peer, connected(*peer, addr.clone(), *inbound));
            }
            Event::Disconnected { peer } => drop(self.peers().remove(peer)),
            _ => {}
        }
        let _gone = self.reports.try_send(event);
    }

    /// Reports that a connected relay keeps mail.
    pub fn report_mail_relay(&self, peer: PeerKey) {
        self.report(Event::KeepsMail { peer });
    }

    /// Tells the node the usual round trip to another one, through a relay that forwards its gossip.
    pub fn report_path(&self, round_trip: std::time::Duration) {
        self.report(Event::Path { round_trip, has_relay: true });
    }

    fn peers(&self) -> MutexGuard<'_, BTreeMap<PeerKey, PeerInfo>> {
        self.peers.lock()
    }
}

fn connected(key: PeerKey, addr: Multiaddr, inbound: bool) -> PeerInfo {
    PeerInfo { key, addrs: vec![addr], connected_ms: 0, inbound, mesh_topics: 1, score: 0.0, agent: None }
}
