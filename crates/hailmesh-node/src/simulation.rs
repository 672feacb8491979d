//! A node in a simulated city. Its engine is the usual one; the city stands in for libp2p, the disk, the time of day
//! and the system's random numbers. These items may change in any release.

use std::fmt;
use std::net::Ipv6Addr;
use std::sync::Arc;
use std::time::Duration;

use hailmesh_market::codes::Refusal;
use hailmesh_market::matching::TravelTime;
use hailmesh_market::{Action, InboundId, Input, Origin, OutboundId, Output, Response, RideView};
use hailmesh_net::detached::{self, Reporter};
use hailmesh_net::{self as net, Command, Event, MessageToken, Multiaddr, SendFailure};
pub use hailmesh_store::Store;
use hailmesh_types::{PeerKey, Timestamp};
use hailmesh_wire::Signatures;

use crate::events::NodeEvent;

/// What a simulated city gives a node at its start.
#[derive(Clone)]
pub struct Simulation {
    /// The city's time of day.
    pub now: Timestamp,
    /// All randomness of this start.
    pub seed: [u8; 32],
    /// The journal, which the city keeps over restarts.
    pub store: Store,
    /// The signature scheme of all nodes in the city.
    pub signatures: Arc<dyn Signatures>,
    /// The driving times that the city's nodes expect.
    pub travel: Arc<dyn TravelTime>,
    /// The way to the city.
    pub link: Arc<dyn CityLink>,
}

impl fmt::Debug for Simulation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Simulation").finish_non_exhaustive()
    }
}

/// The network of one run of a node, and a witness of what the node does. The node drops it when it ends.
pub trait CityLink: Send + Sync {
    /// The node joins under this transport key, and takes its inputs from the inbox.
    fn connect(&self, peer: PeerKey, inbox: Inbox);
    /// The node sends something, or joins or leaves a topic.
    fn send(&self, output: Output);
    /// The node has closed its connections.
    fn disconnect(&self);
    /// The node tells its user of an event, which may have changed a ride.
    fn observe_event(&self, event: &NodeEvent, ride: Option<&RideView>);
    /// The node has taken or refused an action of its user.
    fn observe_action(&self, action: &Action, result: &Result<Response, Refusal>);
    /// The node's rule has panicked.
    fn observe_rule_panic(&self, what: &str);
}

/// Where a city puts what reaches a node.
#[derive(Debug)]
pub struct Inbox(Reporter);

impl Inbox {
    /// Reports an input of the network as libp2p would.
    pub fn deliver(&self, input: Input) {
        let event = match input {
            Input::Gossip { message, topic, heard } => {
                let message = MessageToken { id: message.id, source: message.source };
                Event::Gossip { message, topic, data: heard.bytes().to_vec() }
            }
            Input::Request { exchange, peer, frame } => Event::Request { exchange: exchange.0, peer, frame },
            Input::Response { ask, peer, frame } => Event::Response { ask: ask.0, peer, frame },
            Input::SendFailed { ask, peer } => {
                Event::SendFailed { ask: ask.0, peer, reason: SendFailure::Timeout }
            }
            Input::PeerConnected { peer, origin } => {
                Event::Connected { peer, addr: address_of(origin), inbound: false }
            }
            Input::PeerGone { peer } => Event::Disconnected { peer },
            Input::PeerSubscribed { peer, topic } => Event::Subscribed { peer, topic },
            Input::Addresses(_) | Input::Work { .. } | Input::Timeout => return,
        };
        self.0.report(event);
    }

    /// Reports that a connected relay keeps mail.
    pub fn report_mail_relay(&self, peer: PeerKey) {
        self.0.report_mail_relay(peer);
    }

    /// Reports what the node's pings would measure.
    pub fn set_round_trip(&self, round_trip: Duration) {
        self.0.report_path(round_trip);
    }
}

/// An address from which a node reads this origin.
fn address_of(origin: Origin) -> Multiaddr {
    let Origin::Prefix(prefix) = origin else { return Ipv6Addr::LOCALHOST.into() };
    Ipv6Addr::from(u128::from(u64::from_be_bytes(prefix)) << 64).into()
}

/// Starts a network service that leads into the city.
pub(crate) fn service(config: &net::Config, peer: PeerKey, link: Arc<dyn CityLink>) -> net::Started {
    let ((handle, events), (mut commands, reporter)) = detached::open(config, peer);
    link.connect(peer, Inbox(reporter));
    let task = hailmesh_rt::spawn(async move {
        while let Some(command) = commands.next().await {
            output_of(command).into_iter().for_each(|output| link.send(output));
        }
        link.disconnect();
    });
    (handle, events, task)
}

/// The city finds peers by their keys, and passes on every valid message without a verdict.
fn output_of(command: Command) -> Option<Output> {
    Some(match command {
        Command::Publish { topic, data } => Output::Publish { topic, bytes: data.into() },
        Command::Subscribe(topic) => Output::Subscribe(topic),
        Command::Unsubscribe(topic) => Output::Unsubscribe(topic),
        Command::Send { ask, peer, frame, .. } => {
            Output::Send { ask: OutboundId(ask), peer, addrs: Vec::new(), frame }
        }
        Command::Reply { exchange, frame } => Output::Reply { exchange: InboundId(exchange), frame },
        Command::Reach { peer, .. } => Output::Dial { peer, addrs: Vec::new() },
        _ => return None,
    })
}
