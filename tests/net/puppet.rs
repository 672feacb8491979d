//! A puppet: a real marketplace with a real network service, which sends only the
//! statements that the test allows. So a test can stop a handshake at any step.

use std::collections::BTreeSet;

use ed25519_dalek::SigningKey;
use hailmesh_net::{Command as Net, Config as NetConfig, Event, Events, Handle, MessageToken, Service};
use hailmesh_node::clock::Clock;
use hailmesh_node::config::Settings;
use hailmesh_node::market::codes::Refusal;
use hailmesh_node::market::{
    Action, Config, InboundId, Input, Keys, Marketplace, MessageRef, Origin, OutboundId, Output, Response,
    RideView, Role,
};
use hailmesh_node::wire::{Address, AnyStatement, Frame, FrameContent, Kind, RideState};
use hailmesh_types::{NetworkName, PeerKey};
use rand::RngExt as _;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::{sleep_until, timeout};

use crate::city::{DEADLINE, NETWORK, Spec};

type Reply = oneshot::Sender<Result<Response, Refusal>>;

enum Pull {
    Command(Box<Action>, Reply),
    Mute(BTreeSet<Kind>),
    Forge(Option<Forger>),
}

/// Makes another frame of one that a driver is about to send. The key is the driver's.
pub(crate) type Forger = fn(&SigningKey, &Frame) -> Option<Frame>;

/// The controls of a puppet.
pub(crate) struct Puppet {
    pulls: mpsc::UnboundedSender<Pull>,
    rides: watch::Receiver<Vec<RideView>>,
}

impl Puppet {
    /// Starts a puppet with the settings of this node, which never sends statements of
    /// these kinds.
    pub(crate) async fn start(role: Role, spec: &Spec, mute: impl IntoIterator<Item = Kind>) -> Self {
        let seeds: [[u8; 32]; 3] = [(); 3].map(|()| rand::rng().random());
        println!("seeds of the puppet: {seeds:?}");
        let own = SigningKey::from_bytes(&seeds[0]);
        let keys = Keys {
            role: Some(role),
            identity: SigningKey::from_bytes(&seeds[1]),
            transport: Some(PeerKey::from_bytes(own.verifying_key().to_bytes())),
            lost: false,
            new_host: false,
        };
        let clock = Clock::start();
        let config: Config = spec.settings.market_config().unwrap();
        let market = Marketplace::new(config, keys, seeds[2], clock.now()).unwrap();
        let seed = market.transport_seed().map_or(seeds[0], |seed| seed.0);
        let (handle, events, _task) = Service::start(net_config(&spec.settings), &seed, None).await.unwrap();
        let (pulls, inbox) = mpsc::unbounded_channel();
        let (seen, rides) = watch::channel(Vec::new());
        let mute = mute.into_iter().collect();
        let stage = Stage { market, clock, handle, mute, forger: None, seen };
        tokio::spawn(stage.run(events, inbox));
        Self { pulls, rides }
    }

    pub(crate) async fn execute(&self, command: Action) -> Response {
        let (reply, answer) = oneshot::channel();
        assert!(self.pulls.send(Pull::Command(Box::new(command), reply)).is_ok(), "the puppet runs");
        answer.await.unwrap().unwrap()
    }

    /// From now on it sends all statements.
    pub(crate) fn let_speak(&self) {
        assert!(self.pulls.send(Pull::Mute(BTreeSet::new())).is_ok(), "the puppet runs");
    }

    /// From now on the forger may replace every request frame that the puppet sends.
    pub(crate) fn forge(&self, forger: Option<Forger>) {
        assert!(self.pulls.send(Pull::Forge(forger)).is_ok(), "the puppet runs");
    }

    /// Waits until any of its rides is in one of these states.
    pub(crate) async fn until(&mut self, states: &[RideState]) -> RideView {
        let wanted = |view: &&RideView| states.contains(&view.state);
        let waiting = self.rides.wait_for(|rides| rides.iter().any(|view| wanted(&view)));
        let rides = timeout(DEADLINE, waiting).await;
        let rides = rides.unwrap_or_else(|_| panic!("no ride of the puppet became {states:?}")).unwrap();
        rides.iter().find(wanted).expect("it was just there").clone()
    }
}

/// The network configuration for these settings, for peers that are not nodes.
pub(crate) fn net_config(settings: &Settings) -> NetConfig {
    let name: NetworkName = NETWORK.parse().unwrap();
    let mut config = NetConfig {
        network: name,
        listen: settings.network.listen_addrs().unwrap(),
        bootstrap: settings.network.bootstrap_addrs().unwrap(),
        mdns: false,
        ..NetConfig::default()
    };
    config.discovery.redial_min = std::time::Duration::from_millis(100);
    config
}

struct Stage {
    market: Marketplace,
    clock: Clock,
    handle: Handle,
    mute: BTreeSet<Kind>,
    forger: Option<Forger>,
    seen: watch::Sender<Vec<RideView>>,
}

impl Stage {
    async fn run(mut self, mut events: Events, mut inbox: mpsc::UnboundedReceiver<Pull>) {
        let addresses = self.handle.addresses();
        self.input(Input::Addresses(known(addresses))).await;
        loop {
            let due = self.market.poll_timeout().map(|(at, _)| self.clock.instant_of(at).into());
            let timer = async {
                match due {
                    Some(due) => sleep_until(due).await,
                    None => std::future::pending().await,
                }
            };
            tokio::select! {
                pull = inbox.recv() => match pull {
                    Some(Pull::Command(command, reply)) => {
                        let answer = self.market.execute(self.clock.now(), *command);
                        self.drain().await;
                        // The test may have ended.
                        let _ = reply.send(answer);
                    }
                    Some(Pull::Mute(kinds)) => self.mute = kinds,
                    Some(Pull::Forge(forger)) => self.forger = forger,
                    None => return,
                },
                event = events.next() => match event {
                    Some(event) => self.on_event(event).await,
                    None => return,
                },
                () = timer => self.input(Input::Timeout).await,
            }
        }
    }

    async fn on_event(&mut self, event: Event) {
        let input = match event {
            Event::Gossip { message, topic, data } => {
                let message = MessageRef { id: message.id, source: message.source };
                Input::Gossip { message, topic, heard: data.into() }
            }
            Event::Request { exchange, peer, frame } => {
                Input::Request { exchange: InboundId(exchange), peer, frame }
            }
            Event::Response { ask, peer, frame } => Input::Response { ask: OutboundId(ask), peer, frame },
            Event::SendFailed { ask, peer, .. } => Input::SendFailed { ask: OutboundId(ask), peer },
            Event::Connected { peer, .. } => Input::PeerConnected { peer, origin: Origin::Loopback },
            Event::Disconnected { peer } => Input::PeerGone { peer },
            Event::Subscribed { peer, topic } => Input::PeerSubscribed { peer, topic },
            Event::Listening { .. } => Input::Addresses(known(self.handle.addresses())),
            _ => return,
        };
        self.input(input).await;
    }

    async fn input(&mut self, input: Input) {
        self.market.handle_input(self.clock.now(), input);
        self.drain().await;
    }

    fn is_mute(&self, frame: &[u8]) -> bool {
        let Ok(Frame { content: FrameContent::Statement(bytes), .. }) = Frame::decode(frame) else {
            return false;
        };
        AnyStatement::decode(bytes).is_ok_and(|statement| self.mute.contains(&statement.kind()))
    }

    fn forged(&self, frame: &[u8]) -> Option<Vec<u8>> {
        let key = SigningKey::from_bytes(&self.market.transport_seed()?.0);
        Some(self.forger?(&key, &Frame::decode(frame).ok()?)?.encode())
    }

    async fn drain(&mut self) {
        while let Some(output) = self.market.poll_output() {
            let command = match output {
                Output::Publish { topic, bytes } => Net::Publish { topic, data: bytes.to_vec() },
                Output::Send { ask, peer, frame, .. } if self.is_mute(&frame) => {
                    // The marketplace sees this as a lost message.
                    self.market.handle_input(self.clock.now(), Input::SendFailed { ask, peer });
                    continue;
                }
                Output::Send { ask, peer, addrs, frame } => {
                    let addrs = addrs.iter().map(|addr| addr.as_bytes().to_vec()).collect();
                    let frame = self.forged(&frame).unwrap_or(frame);
                    Net::Send { ask: ask.0, peer, addrs, frame }
                }
                Output::Reply { exchange, frame } => {
                    let frame =
                        if self.is_mute(&frame) { Frame::new(FrameContent::None).encode() } else { frame };
                    Net::Reply { exchange: exchange.0, frame }
                }
                Output::Judge { message, verdict } => {
                    let message = MessageToken { id: message.id, source: message.source };
                    Net::Judge { message, verdict: judged(verdict) }
                }
                Output::Subscribe(topic) => Net::Subscribe(topic),
                Output::Unsubscribe(topic) => Net::Unsubscribe(topic),
                Output::Dial { peer, addrs } => {
                    self.dial(&peer, &addrs).await;
                    continue;
                }
                // The puppet has no journal and no user.
                Output::Persist(_) | Output::Notify(_) | Output::Score { .. } | Output::Work(_) => continue,
            };
            self.send(command).await;
        }
        self.seen.send_replace(self.market.rides(self.clock.now()));
    }

    async fn dial(&self, peer: &PeerKey, addrs: &[Address]) {
        for addr in addrs {
            let Ok(addr) = hailmesh_net::Multiaddr::try_from(addr.as_bytes().to_vec()) else { continue };
            let pinned = format!("{addr}/p2p/{}", hailmesh_net::peer_id(peer));
            if let Ok(addr) = pinned.parse() {
                self.send(Net::Dial { addr }).await;
            }
        }
    }

    async fn send(&self, command: Net) {
        // If the service has ended, the test is over.
        let _ = self.handle.send(command).await;
    }
}

fn known(addresses: Vec<Vec<u8>>) -> Vec<Address> {
    addresses.into_iter().filter_map(|bytes| Address::new(bytes).ok()).collect()
}

fn judged(verdict: hailmesh_node::market::Verdict) -> hailmesh_net::Verdict {
    use hailmesh_node::market::Verdict;
    match verdict {
        Verdict::Accept => hailmesh_net::Verdict::Accept,
        Verdict::Ignore => hailmesh_net::Verdict::Ignore,
        Verdict::Reject => hailmesh_net::Verdict::Reject,
    }
}
