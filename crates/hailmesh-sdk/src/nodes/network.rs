//! The network that a node joins.

use hailmesh_coop::Link;
use hailmesh_node::config::{NetworkSettings, Settings};
use hailmesh_node::{Node, NodeConfig, NodeHandle};

use super::Error;

/// The network that a node joins. There is no default, so a test cannot call a real car by accident. A program that
/// takes its network as an argument also runs in a simulated city, whose network is `OpenCity::network`.
///
/// ```no_run
#[doc = include_str!("../../tests/sdk/rustdoc/network.rs")]
/// ```
#[derive(Debug, Clone)]
pub struct Network(pub(super) Kind);

#[derive(Debug, Clone)]
pub(super) enum Kind {
    Local(NodeHandle),
    Open {
        name: String,
        invite: String,
    },
    Coop(Link),
    /// With the program whose crash kills the nodes on this network.
    #[cfg(feature = "sim")]
    City(std::sync::Arc<super::city::World>, Option<super::city::ProgramStart>),
}

impl Network {
    /// Whether people ride on it.
    pub(super) const fn is_real(&self) -> bool {
        matches!(self.0, Kind::Open { .. } | Kind::Coop(_))
    }

    /// Starts a network for tests, which uses only loopback. Its relay runs until it and its nodes are dropped.
    ///
    /// If the future is dropped, no relay runs.
    pub async fn local() -> Result<Self, Error> {
        let settings = Settings { network: loopback(Vec::new()), ..Settings::default() };
        let config = NodeConfig::ephemeral(None, settings).map_err(Error::start)?;
        let starting = Node::start_with_network(config, |net| net.limits.memory_bytes = None);
        Ok(Self(Kind::Local(starting.await.map_err(Error::start)?.0)))
    }

    /// Selects a real network; the default one is named `main`. `invite` is a line of `hailmesh invite`, or a peer's
    /// multiaddress. Nodes listen on all interfaces, and connect in the background.
    #[must_use]
    pub fn join(name: &str, invite: &str) -> Self {
        Self(Kind::Open { name: name.to_owned(), invite: invite.to_owned() })
    }

    /// Selects the network of a co-op by the link on its poster. Each node needs a [home](crate::Builder::home), into
    /// which it downloads the co-op's profile and map. A driver must also [enrol](crate::Driver::enrol).
    pub fn coop(link: &str) -> Result<Self, Error> {
        Ok(Self(Kind::Coop(link.parse().map_err(Error::invalid)?)))
    }

    /// Whether the network decides a key of the configuration.
    pub(super) fn decides(&self, key: &str) -> bool {
        match self.0 {
            Kind::Local(_) => key.starts_with("network."),
            Kind::Open { .. } => key == "network.name",
            Kind::Coop(_) => ["network.name", "network.issuers", "network.pow_bits"].contains(&key),
            #[cfg(feature = "sim")]
            Kind::City(..) => false,
        }
    }

    pub(super) async fn configure(&self, settings: &mut NetworkSettings) -> Result<(), Error> {
        match &self.0 {
            Kind::Local(relay) => *settings = loopback(vec![relay.invite().await?]),
            Kind::Open { name, invite } => {
                settings.name.clone_from(name);
                settings.bootstrap.push(invite.clone());
            }
            // The account applies the co-op's profile.
            Kind::Coop(_) => {}
            // The program's settings for its real network do not count here.
            #[cfg(feature = "sim")]
            Kind::City(world, _) => {
                *settings =
                    NetworkSettings { name: world.network_name(), pow_bits: Some(0), ..loopback(Vec::new()) };
            }
        }
        Ok(())
    }
}

fn loopback(bootstrap: Vec<String>) -> NetworkSettings {
    let listen = vec!["/ip4/127.0.0.1/tcp/0".to_owned()];
    NetworkSettings { name: "local".to_owned(), listen, bootstrap, mdns: false, ..NetworkSettings::default() }
}
