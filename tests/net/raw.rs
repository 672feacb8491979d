//! A raw libp2p peer: it speaks the protocols of a node, but has none of a node's validation and rate
//! limits.
#![expect(unreachable_code, reason = "libp2p derives a conversion for behaviours without events")]

use std::io;
use std::time::Duration;

use futures::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, StreamExt};
use hailmesh_net::{MATCH_PROTOCOL, Multiaddr};
use hailmesh_node::wire::{message_id, pad, unpad};
use libp2p::gossipsub::{self, MessageAuthenticity, MessageId, ValidationMode};
use libp2p::identity::Keypair;
use libp2p::request_response::{self, Codec, ProtocolSupport};
use libp2p::swarm::behaviour::toggle::Toggle;
use libp2p::swarm::{NetworkBehaviour, Swarm, SwarmEvent};
use libp2p::{PeerId, StreamProtocol, SwarmBuilder, identify, noise, ping, tcp, yamux};
use tokio::time::timeout;

use crate::city::{DEADLINE, NETWORK};

/// Maximum number of bytes that are read from a stream without framing.
const STREAM_BYTES: u64 = 100_000;
/// Largest frame with its length and padding (P5.1).
const FRAME_BYTES: u64 = 8_192;
/// A node closes a gossip stream with a larger packet.
const PACKET_BYTES: usize = 65_536;
/// How long an attacker waits for an answer: longer than a node takes to give up (P5.1).
const ATTACKER_TIMEOUT: Duration = Duration::from_secs(20);
/// How long an attacker keeps an idle connection.
const ATTACKER_IDLE: Duration = Duration::from_mins(5);

/// The codec of requests and responses.
#[derive(Clone, Copy)]
pub(crate) enum Framing {
    /// The test gives and gets the exact bytes of a stream, valid or not.
    Verbatim,
    /// The codec adds and removes length and padding, as that of a node does.
    Padded,
}

fn no_frame(error: impl Into<Box<dyn std::error::Error + Send + Sync>>) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, error)
}

impl Codec for Framing {
    type Protocol = StreamProtocol;
    type Request = Vec<u8>;
    type Response = Vec<u8>;

    async fn read_request<T>(&mut self, _: &StreamProtocol, io: &mut T) -> io::Result<Vec<u8>>
    where
        T: AsyncRead + Unpin + Send,
    {
        let mut bytes = Vec::new();
        match self {
            Self::Verbatim => {
                io.take(STREAM_BYTES).read_to_end(&mut bytes).await?;
                Ok(bytes)
            }
            Self::Padded => {
                io.take(FRAME_BYTES).read_to_end(&mut bytes).await?;
                Ok(unpad(&bytes).map_err(no_frame)?.to_vec())
            }
        }
    }

    async fn read_response<T>(&mut self, protocol: &StreamProtocol, io: &mut T) -> io::Result<Vec<u8>>
    where
        T: AsyncRead + Unpin + Send,
    {
        let bytes = self.read_request(protocol, io).await?;
        match self {
            // The stream was closed without an answer.
            Self::Verbatim if bytes.is_empty() => Err(io::ErrorKind::UnexpectedEof.into()),
            _ => Ok(bytes),
        }
    }

    async fn write_request<T>(&mut self, _: &StreamProtocol, io: &mut T, bytes: Vec<u8>) -> io::Result<()>
    where
        T: AsyncWrite + Unpin + Send,
    {
        match self {
            Self::Verbatim => io.write_all(&bytes).await,
            Self::Padded => io.write_all(&pad(&bytes).map_err(no_frame)?).await,
        }
    }

    async fn write_response<T>(
        &mut self,
        protocol: &StreamProtocol,
        io: &mut T,
        bytes: Vec<u8>,
    ) -> io::Result<()>
    where
        T: AsyncWrite + Unpin + Send,
    {
        self.write_request(protocol, io, bytes).await
    }
}

/// The protocols of a raw peer.
#[derive(NetworkBehaviour)]
pub(crate) struct Protocols {
    pub(crate) exchange: request_response::Behaviour<Framing>,
    gossip: Toggle<gossipsub::Behaviour>,
    identify: Toggle<identify::Behaviour>,
    ping: Toggle<ping::Behaviour>,
}

impl Protocols {
    fn exchange_only(framing: Framing, config: request_response::Config) -> Self {
        Self {
            exchange: exchange(framing, config),
            gossip: None.into(),
            identify: None.into(),
            ping: None.into(),
        }
    }

    fn with_gossip(self, config: &mut gossipsub::ConfigBuilder) -> Self {
        config.protocol_id_prefix("/hailmesh/gossip").validation_mode(ValidationMode::Anonymous);
        let gossip = gossipsub::Behaviour::new(MessageAuthenticity::Anonymous, config.build().unwrap());
        Self { gossip: Some(gossip.unwrap()).into(), ..self }
    }

    fn with_identify(self, config: identify::Config) -> Self {
        Self { identify: Some(identify::Behaviour::new(config)).into(), ..self }
    }

    pub(crate) fn gossip(&mut self) -> &mut gossipsub::Behaviour {
        self.gossip.as_mut().expect("this peer speaks gossipsub")
    }
}

/// A listening swarm with this transport key that publishes anything at any rate, and forwards only
/// what its owner accepts.
pub(crate) fn attacker(seed: [u8; 32]) -> Swarm<Protocols> {
    let keypair = Keypair::ed25519_from_bytes(seed).unwrap();
    let mut gossip = gossipsub::ConfigBuilder::default();
    gossip
        .validate_messages()
        .message_id_fn(|message: &gossipsub::Message| {
            MessageId::from(message_id(message.topic.as_str(), &message.data).to_vec())
        })
        .heartbeat_interval(Duration::from_millis(700))
        // So that it can publish the same message again.
        .duplicate_cache_time(Duration::from_millis(1))
        .flood_publish(true)
        .max_transmit_size(PACKET_BYTES);
    let exchange = request_response::Config::default()
        .with_request_timeout(ATTACKER_TIMEOUT)
        .with_max_concurrent_streams(1_000);
    let mut protocols = Protocols::exchange_only(Framing::Padded, exchange)
        .with_gossip(&mut gossip)
        .with_identify(identify_config(&keypair));
    protocols.ping = Some(ping::Behaviour::default()).into();
    listening(swarm(keypair, protocols, ATTACKER_IDLE))
}

/// A swarm as a library sets it up: it names no network, and has no ping. Perhaps it does not even speak our protocol.
pub(crate) fn stock(protocol: &'static str) -> Swarm<Protocols> {
    let keypair = Keypair::generate_ed25519();
    let protocols = [(StreamProtocol::new(protocol), ProtocolSupport::Full)];
    let exchange = request_response::Behaviour::with_codec(Framing::Verbatim, protocols, Default::default());
    let protocols = Protocols { exchange, gossip: None.into(), identify: None.into(), ping: None.into() }
        .with_identify(identify::Config::new("ipfs/0.1.0".to_owned(), keypair.public()));
    swarm(keypair, protocols, ATTACKER_IDLE)
}

/// The request-response protocol of nodes, with this codec.
pub(crate) fn exchange<C>(codec: C, config: request_response::Config) -> request_response::Behaviour<C>
where
    C: Codec<Protocol = StreamProtocol> + Clone + Send + 'static,
{
    let protocols = [(StreamProtocol::new(MATCH_PROTOCOL), ProtocolSupport::Full)];
    request_response::Behaviour::with_codec(codec, protocols, config)
}

/// A swarm with a new transport key that is connected to this address.
pub(crate) async fn connected<B: NetworkBehaviour>(behaviour: B, addr: Multiaddr) -> Swarm<B> {
    let mut swarm = swarm(Keypair::generate_ed25519(), behaviour, DEADLINE);
    swarm.dial(addr).unwrap();
    until(&mut swarm, |event| matches!(event, SwarmEvent::ConnectionEstablished { .. }).then_some(())).await;
    swarm
}

/// Runs a swarm until `pick` returns a value for one of its events.
pub(crate) async fn until<B: NetworkBehaviour, T>(
    swarm: &mut Swarm<B>,
    mut pick: impl FnMut(SwarmEvent<B::ToSwarm>) -> Option<T>,
) -> T {
    let waiting = async {
        loop {
            if let Some(found) = pick(swarm.select_next_some().await) {
                return found;
            }
        }
    };
    timeout(DEADLINE, waiting).await.expect("an event of the raw peer in time")
}

fn identify_config(keypair: &Keypair) -> identify::Config {
    identify::Config::new(format!("/hailmesh/1/{NETWORK}"), keypair.public())
}

fn swarm<B: NetworkBehaviour>(keypair: Keypair, behaviour: B, idle: Duration) -> Swarm<B> {
    SwarmBuilder::with_existing_identity(keypair)
        .with_tokio()
        .with_tcp(tcp::Config::default(), noise::Config::new, yamux::Config::default)
        .unwrap()
        .with_behaviour(|_| behaviour)
        .unwrap()
        .with_swarm_config(|config| config.with_idle_connection_timeout(idle))
        .build()
}

fn listening(mut swarm: Swarm<Protocols>) -> Swarm<Protocols> {
    swarm.listen_on("/ip4/127.0.0.1/tcp/0".parse().unwrap()).unwrap();
    swarm
}

/// A raw peer that only sends requests, to one node.
pub(crate) struct Raw {
    swarm: Swarm<Protocols>,
    peer: PeerId,
}

impl Raw {
    /// Connects to a node.
    pub(crate) async fn connect(addr: Multiaddr, peer: PeerId) -> Self {
        let protocols = Protocols::exchange_only(Framing::Verbatim, request_response::Config::default());
        Self { swarm: connected(protocols, addr).await, peer }
    }

    /// Sends these bytes on a new stream, and returns the raw answer, if there is one.
    pub(crate) async fn ask(&mut self, bytes: Vec<u8>) -> Option<Vec<u8>> {
        use request_response::{Event, Message};
        let asked = self.swarm.behaviour_mut().exchange.send_request(&self.peer, bytes);
        until(&mut self.swarm, |event| {
            let SwarmEvent::Behaviour(ProtocolsEvent::Exchange(event)) = event else { return None };
            match event {
                Event::Message { message: Message::Response { request_id, response }, .. }
                    if request_id == asked =>
                {
                    Some(Some(response))
                }
                Event::OutboundFailure { request_id, .. } if request_id == asked => Some(None),
                _ => None,
            }
        })
        .await
    }
}
