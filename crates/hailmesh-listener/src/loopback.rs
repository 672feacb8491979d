//! A relay's WebSocket without the rest of a site, for programs on the same machine.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;

use axum::extract::ws::WebSocketUpgrade;
use axum::http::{StatusCode, Uri};
use axum::response::IntoResponse as _;
use axum::{Extension, Router};
use hailmesh_api::listen_at;
use hailmesh_net::{BridgeTarget, Handle, Multiaddr};
use tokio::net::TcpListener;

use crate::limiter::ConnectionLimiter;
use crate::local_names;
use crate::server::{self, Visitor};
use crate::socket::{self, BRIDGES_MAX};

/// A WebSocket on a free port of 127.0.0.1. It needs no bundle and no certificate.
#[derive(Debug)]
pub struct LoopbackSocket {
    at: SocketAddr,
    listener: TcpListener,
}

impl LoopbackSocket {
    /// Binds the port.
    ///
    /// # Errors
    /// When the machine has no free port.
    pub fn open() -> io::Result<Self> {
        let listener = listen_at((Ipv4Addr::LOCALHOST, 0).into())?;
        Ok(Self { at: listener.local_addr()?, listener })
    }

    /// The address of the WebSocket. The relay must have it among its external addresses.
    #[must_use]
    pub fn address(&self) -> Multiaddr {
        format!("/ip4/{}/tcp/{}/ws", self.at.ip(), self.at.port()).parse().expect("an address and a port")
    }

    /// Takes peers and bridges for a relay, until it is dropped.
    pub async fn serve(self, net: Handle) {
        let bridges = Arc::new(ConnectionLimiter::new(BRIDGES_MAX));
        let answer =
            async move |Extension(visitor): Extension<Visitor>, url: Uri, upgrade: WebSocketUpgrade| {
                match BridgeTarget::of(url.path()) {
                    Some(target) => socket::bridge(upgrade, &visitor, &bridges, net, target),
                    None if url.path() == "/" => socket::peer(upgrade, visitor, net),
                    None => StatusCode::NOT_FOUND.into_response(),
                }
            };
        server::serve(
            self.listener,
            &|| None,
            local_names::require_local_origin(Router::new().fallback(answer)),
        )
        .await;
    }
}
