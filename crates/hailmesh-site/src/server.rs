//! Takes connections, within bounds.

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
use tower::Layer as _;

use crate::crowd::{Crowd, Seat};
use crate::tls::Acceptor;

/// Most connections that download files or are not yet peers. Peers have the limits of the node (P15.10).
pub const CONNECTIONS_MAX: usize = 1_024;
/// Time for the handshake of TLS, for the head of a request, and for the handshake of libp2p, each.
pub const GREETING: Duration = Duration::from_secs(10);
/// How long a connection may download: enough for a large map at 1 Mbit/s.
const LIFE: Duration = Duration::from_secs(1_200);
/// Most bytes of the head of a request.
const HEAD_BYTES_MAX: usize = 16 << 10;
/// Pause after a connection could not be taken: there may be no file left for it.
const PAUSE: Duration = Duration::from_millis(100);

/// Who is at the other end of a request.
#[derive(Debug, Clone)]
pub(crate) struct Visitor {
    pub(crate) from: SocketAddr,
    pub(crate) seat: Arc<Seat>,
}

pub(crate) async fn answer(listener: TcpListener, acceptor: Option<Acceptor>, router: Router) {
    let (crowd, mut connections) = (Crowd::new(CONNECTIONS_MAX), JoinSet::new());
    loop {
        let Ok((stream, from)) = listener.accept().await else {
            sleep(PAUSE).await;
            continue;
        };
        while connections.try_join_next().is_some() {}
        let _slower = stream.set_nodelay(true);
        let visitor = Visitor { from, seat: Arc::new(crowd.seat(from.ip())) };
        let (tls, router) = (acceptor.as_ref().map(Acceptor::current), router.clone());
        connections.spawn(async move {
            let seat = Arc::clone(&visitor.seat);
            let talk = async {
                match tls {
                    None => http(stream, router, visitor).await,
                    Some(tls) => {
                        if let Ok(Ok(stream)) = timeout(GREETING, tls.accept(stream)).await {
                            http(stream, router, visitor).await;
                        }
                    }
                }
            };
            seat.keep_for(timeout(LIFE, talk)).await;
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
    http.timer(TokioTimer::new()).header_read_timeout(GREETING).max_buf_size(HEAD_BYTES_MAX);
    // How a connection ends is the client's affair.
    let _ended = http.serve_connection(TokioIo::new(stream), service).with_upgrades().await;
}
