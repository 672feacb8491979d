//! A relay's web server. On one port, it serves the app with the node as WebAssembly, the map of the town, and libp2p
//! over WebSocket (P15.13).
//!
//! The site writes nothing of its visitors to disk; subscriptions and live links (P29) are in memory. [`Site::open`]
//! validates the configuration before a node starts; [`Site::serve`] then answers for that node.
#![forbid(unsafe_code)]

mod acme;
mod bundle;
mod certificate;
mod health;
mod https;
mod link;
mod live;
mod local;
mod map;
mod push;
mod redirect;
mod routes;
mod table;
mod tls;
mod town;

use std::path::PathBuf;
use std::sync::Arc;

use axum::Router;
use futures::future::OptionFuture;
use hailmesh_coop::{Profile, Sealed};
use hailmesh_listener::{local_names, server};
use hailmesh_net::Multiaddr;
use hailmesh_node::NodeHandle;
use hailmesh_node::config::Settings;
use hailmesh_node::keys::IdentityKey;
use tokio::net::TcpListener;
use tokio::sync::watch;

pub use bundle::Bundle;
pub use certificate::{CertificateState, Validity};
pub use link::Link;
pub use local::LocalSite;
pub use map::MapCertifier;
pub use push::{PushOutcome, PushServices};
pub use tls::{Acme, CertificateSource};

/// Why a site cannot be served.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum SiteError {
    /// The link, or the certificate that goes with it, cannot be used.
    #[error("{0}")]
    Config(String),
    /// The folder holds no bundle.
    #[error("{}: {why}", folder.display())]
    Bundle {
        /// The folder.
        folder: PathBuf,
        /// What is wrong with it.
        why: String,
    },
    /// The port cannot be bound.
    #[error("port {port}: {source}")]
    Bind {
        /// The port.
        port: u16,
        /// The error of the system.
        source: std::io::Error,
    },
}

/// A site whose port is bound.
#[derive(Debug)]
pub struct Site {
    link: Link,
    listener: TcpListener,
    tls: tls::Tls,
    bundle: Bundle,
    profile: Option<watch::Receiver<Sealed<Profile>>>,
    office: Router,
    live: Router,
    certifier: Option<MapCertifier>,
    push: Option<Arc<push::Push>>,
    /// Port 80.
    redirect: Option<TcpListener>,
    is_ready: watch::Receiver<bool>,
}

impl Site {
    /// Binds the port of the link; port 0 takes a free one.
    ///
    /// # Errors
    /// When the certificate or the port cannot be used.
    pub async fn open(link: Link, certificate: CertificateSource, bundle: Bundle) -> Result<Self, SiteError> {
        let tls = tls::Tls::new(&link, certificate).map_err(SiteError::Config)?;
        let (listener, link) = link.bind().await?;
        let (office, (_, is_ready)) = (Router::new(), watch::channel(true));
        Ok(Self {
            link,
            listener,
            tls,
            bundle,
            profile: None,
            office,
            live: live::routes(),
            certifier: None,
            push: None,
            redirect: None,
            is_ready,
        })
    }

    /// Also binds port 80 and redirects it, if the link is `https` on port 443. A failure is logged.
    #[must_use]
    pub async fn with_redirect(self) -> Self {
        if tls::has_usual_port(&self.link) { Self { redirect: redirect::bind().await, ..self } } else { self }
    }

    /// Notifies phones through these services, with a key that follows from the relay's identity.
    ///
    /// # Errors
    /// When that key or the client cannot be made.
    pub fn with_push(self, identity: &IdentityKey, services: PushServices) -> Result<Self, SiteError> {
        let push = push::Push::new(self.link.to_string(), identity.signing_key().as_bytes(), services);
        Ok(Self { push: push.map_err(SiteError::Config)?, ..self })
    }

    /// Sets what `/readyz` answers.
    #[must_use]
    pub fn with_readiness(self, is_ready: watch::Receiver<bool>) -> Self {
        Self { is_ready, ..self }
    }

    /// What tells the state of the certificate at any time; none without TLS.
    #[must_use]
    pub fn certificate(&self) -> Option<Box<dyn Fn() -> CertificateState + Send + Sync>> {
        let acceptor = self.tls.acceptor.clone()?;
        Some(Box::new(move || acceptor.state()))
    }

    /// The site of a co-op's relay: browsers get the newest profile, and the routes of `office`, whose requests
    /// carry a [`ConnectInfo`](axum::extract::ConnectInfo).
    #[must_use]
    pub fn of_coop(self, profile: watch::Receiver<Sealed<Profile>>, office: Router) -> Self {
        Self { profile: Some(profile), office, ..self }
    }

    /// Sets who signs the pieces of a co-op's map. Without one, browsers ask the co-op's own site.
    #[must_use]
    pub fn with_certifier(self, certifier: Option<MapCertifier>) -> Self {
        Self { certifier, ..self }
    }

    /// The site's live links and its push sender, for the desk of a co-op.
    #[must_use]
    pub fn local(&self) -> LocalSite {
        LocalSite { url: self.link.to_string(), live: self.live.clone(), push: self.push.clone() }
    }

    /// The link, with the real port.
    #[must_use]
    pub const fn link(&self) -> &Link {
        &self.link
    }

    /// The address of the WebSocket. The node must have it among its external addresses.
    #[must_use]
    pub fn socket(&self) -> Multiaddr {
        self.link.socket()
    }

    /// The bundle.
    #[must_use]
    pub const fn bundle(&self) -> &Bundle {
        &self.bundle
    }

    /// Answers browsers until it is dropped. They get the network and the prices of `settings`, and the first
    /// of `maps` that exists.
    pub async fn serve(self, node: NodeHandle, settings: Settings, maps: Vec<PathBuf>) {
        let town = town::Town::new(
            &self.link,
            &settings,
            self.bundle.hash(),
            maps,
            node.clone(),
            self.profile,
            self.certifier,
        );
        let of_rides = self.live.merge(self.push.clone().map_or_default(push::routes));
        let office = self.office.merge(health::routes(self.is_ready)).merge(routes::for_any_origin(of_rides));
        let pushing = OptionFuture::from(self.push.map(|push| push.run(node.clone())));
        let router = routes::router(&self.link, self.bundle, town, node, office);
        let router = if self.link.is_tls {
            redirect::require_tls(router)
        } else {
            local_names::require_local_origin(router)
        };
        let acceptor = || self.tls.acceptor.as_ref().map(tls::Acceptor::current);
        tokio::join!(
            server::serve(self.listener, &acceptor, router),
            redirect::answer(self.redirect, &self.link),
            OptionFuture::from(self.tls.renewal.map(acme::Renewal::run)),
            pushing,
        );
    }
}
