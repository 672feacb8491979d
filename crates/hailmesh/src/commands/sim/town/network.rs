//! How the nodes of a run are connected: as phones behind relays, or as a mesh.

use std::net::{Ipv4Addr, TcpListener};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};

use hailmesh_demo::city::{links, socket, tcp};
use hailmesh_demo::meter::Meter;
use hailmesh_demo::slow_link::{LinkQuality, SlowLink};
use hailmesh_market::Role;
use hailmesh_net::{Tap, Tapped};
use hailmesh_node::config::Settings;
use hailmesh_node::{Node, NodeConfig, NodeHandle};
use hailmesh_types::GeoPoint;
use hailmesh_wire::{Header, Kind};
use tokio::sync::Mutex;

use super::relay::{NETWORK, Relay, hold_ports};
use crate::cli::sim::SimLiveArgs;
use crate::cli::sim_town::TownArgs;
use crate::exit::Failure;

pub(super) struct Network {
    pub(super) relays: Mutex<Vec<Relay>>,
    pub(super) meter: Meter,
    /// The first node of a mesh, through which all others join.
    founder: OnceLock<String>,
    address: Ipv4Addr,
    quality: Option<LinkQuality>,
    seed: u64,
    started: AtomicUsize,
}

/// A running car or rider.
pub(super) struct Member {
    pub(super) node: NodeHandle,
    pub(super) has_revocation: Arc<AtomicBool>,
    number: usize,
    _link: Option<SlowLink>,
}

impl Network {
    pub(super) async fn start(live: &SimLiveArgs, args: &TownArgs) -> Result<Self, Failure> {
        let is_slow =
            live.latency.is_some() || args.kbits.is_some() || !args.jitter.is_zero() || args.gaps > 0.0;
        let latency_ms = live.latency.map_or(0..=0, |latency| latency.least_ms..=latency.most_ms);
        let mut network = Self {
            relays: Mutex::default(),
            meter: Meter::default(),
            founder: OnceLock::new(),
            address: if args.relays == 0 { args.address } else { Ipv4Addr::LOCALHOST },
            quality: is_slow.then_some(LinkQuality {
                latency_ms,
                jitter: args.jitter,
                kbits: args.kbits,
                gaps: args.gaps,
            }),
            seed: live.seed,
            started: AtomicUsize::new(0),
        };
        let program =
            args.relay_program.clone().map_or_else(std::env::current_exe, Ok).map_err(Failure::failed)?;
        let ports = hold_ports(args.relays).map_err(Failure::failed)?;
        let all: Vec<_> =
            ports.iter().map(TcpListener::local_addr).collect::<Result<_, _>>().map_err(Failure::failed)?;
        for (number, port) in ports.into_iter().enumerate() {
            let link = network.slow_link(number).await?;
            drop(port);
            network.relays.get_mut().push(Relay::start(&program, link, all[number], &all).await?);
        }
        Ok(network)
    }

    /// Starts a node with the shipped settings, and a journal in memory.
    pub(super) async fn join(&self, role: Role, at: GeoPoint) -> Result<Member, Failure> {
        let number = self.started.fetch_add(1, Ordering::Relaxed);
        let relay = self.relays.lock().await.first().map(|relay| relay.address.clone());
        let link = if relay.is_none() { self.slow_link(number).await? } else { None };
        let front = link.as_ref().map(|link| tcp(link.at())).transpose()?;
        let mut settings = self.settings(role, at, relay);
        settings.network.external.extend(front.as_ref().map(ToString::to_string));
        let config = NodeConfig::ephemeral(Some(role), settings).map_err(Failure::failed)?;
        let has_revocation = Arc::default();
        let tap = self.tap(number, Arc::clone(&has_revocation));
        let starting = Node::start_with_network(config, move |network| {
            network.tap = Some(tap);
            // No peer may learn a way past the slow link.
            network.tell_listeners = network.external.is_empty();
            // The limit counts the memory of all nodes in this process.
            network.limits.memory_bytes = None;
        });
        let (node, _task) = starting.await.map_err(Failure::failed)?;
        if let Some(own) = node.net().listeners().first() {
            if let Some(link) = &link {
                link.leads_to(socket(own)?);
            }
            self.founder.get_or_init(|| format!("{}/p2p/{}", front.as_ref().unwrap_or(own), node.peer_id()));
        }
        Ok(Member { node, has_revocation, number, _link: link })
    }

    pub(super) async fn leave(&self, member: Member) {
        member.node.shutdown().await;
        self.meter.forget(member.number);
    }

    fn settings(&self, role: Role, at: GeoPoint, relay: Option<String>) -> Settings {
        let mut settings = Settings::default();
        settings.network.name = NETWORK.to_owned();
        settings.network.mdns = false;
        settings.network.listen =
            Vec::from_iter(relay.is_none().then(|| format!("/ip4/{}/tcp/0", self.address)));
        settings.network.bootstrap.extend(relay.or_else(|| self.founder.get().cloned()));
        settings.store.url = Some("memory".to_owned());
        let here = Some(format!("{},{}", at.lat(), at.lon()));
        match role {
            Role::Driver => settings.driver.at = here,
            Role::Rider => settings.rider.at = here,
        }
        settings
    }

    fn tap(&self, number: usize, has_revocation: Arc<AtomicBool>) -> Tap {
        let meter = self.meter.tap(number);
        Tap::new(move |tapped| {
            if let Tapped::Received { data, .. } = tapped
                && Header::peek(data).is_ok_and(|header| matches!(header.kind(), Ok(Kind::Revocation)))
            {
                has_revocation.store(true, Ordering::Relaxed);
            }
            meter.see(tapped);
        })
    }

    async fn slow_link(&self, number: usize) -> Result<Option<SlowLink>, Failure> {
        let Some(quality) = self.quality.clone() else { return Ok(None) };
        SlowLink::open(self.address, quality, links(self.seed, number))
            .await
            .map(Some)
            .map_err(Failure::failed)
    }
}
