//! Accepts connections, within bounds.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::ConnectInfo;
use axum::{Extension, Router};
use hyper::server::conn::http1;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpListener;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use tokio_rustls::TlsAcceptor;
use tower::Layer as _;

use crate::limiter::{ConnectionLimiter, Permit};

/// Maximum number of connections that download files or are not yet peers. Peers have the limits of the node (P15.10).
pub const CONNECTIONS_MAX: usize = 1_024;
/// Time for the handshake of TLS, for the head of a request, and for the handshake of libp2p, each.
pub const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a connection may download: enough for a large map at 1 Mbit/s.
const CONNECTION_DURATION_MAX: Duration = Duration::from_mins(20);
/// Maximum size in bytes of the head of a request.
const HEAD_BYTES_MAX: usize = 16 << 10;
/// Pause after a failed accept: the process may have run out of file descriptors.
const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(100);

/// Who is at the other end of a request.
#[derive(Debug, Clone)]
pub struct Visitor {
    /// The visitor's address.
    pub from: SocketAddr,
    pub(crate) permit: Arc<Permit>,
}

/// Answers connections until it is dropped. `acceptor` gives the TLS of each new connection, if it has any.
pub async fn serve(
    listener: TcpListener,
    acceptor: &(dyn Fn() -> Option<TlsAcceptor> + Sync),
    router: Router,
) {
    let (limiter, mut connections) = (ConnectionLimiter::new(CONNECTIONS_MAX), JoinSet::new());
    loop {
        let Ok((stream, from)) = listener.accept().await else {
            sleep(ACCEPT_RETRY_DELAY).await;
            continue;
        };
        while connections.try_join_next().is_some() {}
        let _slower = stream.set_nodelay(true);
        let visitor = Visitor { from, permit: Arc::new(limiter.acquire(from.ip())) };
        let tls = acceptor();
        let router = router.clone();
        connections.spawn(async move {
            let permit = Arc::clone(&visitor.permit);
            let connection = async {
                match tls {
                    None => http(stream, router, visitor).await,
                    Some(tls) => {
                        if let Ok(Ok(stream)) = timeout(HANDSHAKE_TIMEOUT, tls.accept(stream)).await {
                            http(stream, router, visitor).await;
                        }
                    }
                }
            };
            permit.run(timeout(CONNECTION_DURATION_MAX, connection)).await;
        });
    }
}

async fn http(
    stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
    router: Router,
    visitor: Visitor,
) {
    let service = TowerToHyperService::new(
        Extension(ConnectInfo(visitor.from)).layer(Extension(visitor).layer(router)),
    );
    let mut http = http1::Builder::new();
    http.timer(TokioTimer::new()).header_read_timeout(HANDSHAKE_TIMEOUT).max_buf_size(HEAD_BYTES_MAX);
    // Connection errors are ignored.
    let _ended = http.serve_connection(TokioIo::new(stream), service).with_upgrades().await;
}
