//! The HTTP server.

use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use futures::FutureExt as _;
use futures::future::{BoxFuture, join_all};
use hailmesh_node::NodeHandle;
use hyper::server::conn::http1;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::server::graceful::GracefulShutdown;
use hyper_util::service::TowerToHyperService;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::task::JoinHandle;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use crate::app::App;
use crate::auth::{Scope, Token};
use crate::config::ApiConfig;
use crate::outside::Certificate;
use crate::problem::Problem;
use crate::{hours, router};

/// Most connections at a time. Further ones wait, so that a program on this machine cannot use up the
/// files that the node needs for its network.
const CONNECTIONS_MAX: usize = 256;
/// The same for connections from other machines, so that strangers leave enough of the others.
const OUTSIDE_MAX: usize = 64;
/// How long a client may take to send the head of a request.
const HEAD_WITHIN: Duration = Duration::from_secs(5);
/// Pause after a connection could not be taken: there may be no file left for it.
const PAUSE: Duration = Duration::from_millis(100);

/// Why a server does not start.
#[derive(Debug, thiserror::Error)]
pub enum ServeError {
    /// The address can be reached from other machines.
    #[error(
        "api address {0}: expected a loopback address such as 127.0.0.1:0; other machines need TLS: set \
         app.url, app.cert and app.key"
    )]
    NotLoopback(SocketAddr),
    /// The address for phones, or its certificate, cannot be used.
    #[error("the app on phones: {0}")]
    Outside(String),
    /// The server cannot listen on the address.
    #[error("api address {addr}: {source}")]
    Bind {
        /// The address.
        addr: SocketAddr,
        /// The error of the system.
        source: io::Error,
    },
}

/// A running server. Dropping it does not stop it; [`Server::stop`] does.
pub struct Server {
    addr: SocketAddr,
    app: App,
    closing: CancellationToken,
    task: JoinHandle<()>,
}

impl std::fmt::Debug for Server {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Server").field("addr", &self.addr).finish_non_exhaustive()
    }
}

impl Server {
    /// The address it listens on, with the real port.
    #[must_use]
    pub const fn addr(&self) -> SocketAddr {
        self.addr
    }

    /// `http://` and the address.
    #[must_use]
    pub fn url(&self) -> String {
        format!("http://{}", self.addr)
    }

    /// Accepts only this administrator's token and those derived from it from now on.
    /// Returns whether the token is new. Open streams continue.
    pub fn replace_token(&self, token: Token) -> bool {
        self.app.replace_token(token)
    }

    /// A link that signs one browser of this machine in as an administrator.
    ///
    /// # Errors
    /// When the operating system gives no random numbers.
    pub fn link(&self) -> Result<String, Problem> {
        self.app.link(Scope::Admin, false)
    }

    /// Ends event streams, lets requests in flight finish for at most two seconds, stops.
    pub async fn stop(mut self) {
        self.closing.cancel();
        let grace = Duration::from_secs(2);
        if timeout(grace, &mut self.task).await.is_err() {
            self.task.abort();
        }
    }
}

/// Serves the API of `node`.
///
/// # Errors
/// When the address is not a loopback address or cannot be bound.
#[must_use]
pub fn serve(node: NodeHandle, config: ApiConfig) -> BoxFuture<'static, Result<Server, ServeError>> {
    // Boxed, so that the program does not compile the whole router again.
    Box::pin(serve_here(node, config))
}

async fn serve_here(node: NodeHandle, config: ApiConfig) -> Result<Server, ServeError> {
    if !config.addr.ip().is_loopback() {
        return Err(ServeError::NotLoopback(config.addr));
    }
    let bind = |source| ServeError::Bind { addr: config.addr, source };
    let listener = match config.addr.port() {
        0 => match TcpListener::bind(SocketAddr::new(config.addr.ip(), config.token.port())).await {
            Ok(listener) => Ok(listener),
            Err(_) => TcpListener::bind(config.addr).await,
        },
        _ => TcpListener::bind(config.addr).await,
    };
    let listener = listener.map_err(bind)?;
    let addr = listener.local_addr().map_err(bind)?;
    let mut hosts: Vec<String> =
        ["127.0.0.1", "localhost", "[::1]"].iter().map(|name| format!("{name}:{}", addr.port())).collect();
    let own = addr.to_string();
    if !hosts.contains(&own) {
        hosts.push(own);
    }
    let mut origins: Vec<String> = hosts.iter().map(|host| format!("http://{host}")).collect();
    hosts.extend(config.allow_hosts.iter().cloned());
    origins.extend(config.allow_origins.iter().cloned());
    if let (Some(kept), Some(profile)) = (&config.kept, &config.profile)
        && let Err(error) = kept.renew(profile)
    {
        tracing::warn!(error, "storing the offer failed");
    }
    let mut doors = vec![Door { listener, places: places(CONNECTIONS_MAX), certificate: None }];
    if let Some(outside) = &config.outside {
        let (host, port) = outside.host()?;
        origins.push(format!("https://{host}"));
        hosts.push(host);
        if let Some(files) = &outside.certificate {
            let certificate = Some(Certificate::open(files)?);
            doors.push(Door { listener: everywhere(port).await?, places: places(OUTSIDE_MAX), certificate });
        }
    }
    let closing = CancellationToken::new();
    let app = App::new(node, config, hosts, origins, closing.clone());
    if app.profile().is_some() {
        tokio::spawn(hours::watch(app.clone()));
    }
    tokio::spawn(crate::town::watch(app.clone()));
    let service = router::router(app.clone());
    let doors = doors.into_iter().map(|door| answer(door, service.clone(), closing.clone()));
    let task = tokio::spawn(join_all(doors).map(drop));
    tracing::debug!(%addr, "api serves");
    Ok(Server { addr, app, closing, task })
}

/// Where connections come in.
struct Door {
    listener: TcpListener,
    places: Arc<Semaphore>,
    /// None on loopback.
    certificate: Option<Certificate>,
}

fn places(most: usize) -> Arc<Semaphore> {
    Arc::new(Semaphore::new(most))
}

/// Listens on all addresses of this machine.
async fn everywhere(port: u16) -> Result<TcpListener, ServeError> {
    // This takes IPv4 as well, unless the system has no IPv6.
    let both = SocketAddr::from((Ipv6Addr::UNSPECIFIED, port));
    if let Ok(listener) = TcpListener::bind(both).await {
        return Ok(listener);
    }
    let addr = SocketAddr::from((Ipv4Addr::UNSPECIFIED, port));
    TcpListener::bind(addr).await.map_err(|source| ServeError::Bind { addr, source })
}

trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

/// Answers requests until `closing`, and then those in flight.
async fn answer(door: Door, service: Router, closing: CancellationToken) {
    let connections = GracefulShutdown::new();
    let mut http = http1::Builder::new();
    http.timer(TokioTimer::new()).header_read_timeout(HEAD_WITHIN);
    while let Some(Some((stream, place))) = closing.run_until_cancelled(next(&door)).await {
        let acceptor = door.certificate.as_ref().map(Certificate::acceptor);
        let service = TowerToHyperService::new(service.clone());
        let (http, connections) = (http.clone(), connections.watcher());
        tokio::spawn(async move {
            let stream: Box<dyn Stream> = match acceptor {
                None => Box::new(stream),
                Some(acceptor) => match timeout(HEAD_WITHIN, acceptor.accept(stream)).await {
                    Ok(Ok(stream)) => Box::new(stream),
                    _ => return,
                },
            };
            // How a connection ends is the client's affair.
            let _ = connections.watch(http.serve_connection(TokioIo::new(stream), service)).await;
            drop(place);
        });
    }
    drop(door);
    connections.shutdown().await;
}

/// The next connection, once there is a place for it.
async fn next(door: &Door) -> Option<(TcpStream, OwnedSemaphorePermit)> {
    let place = Arc::clone(&door.places).acquire_owned().await.ok()?;
    loop {
        match door.listener.accept().await {
            Ok((stream, _)) => return Some((stream, place)),
            Err(error) => {
                tracing::debug!(%error, "a connection to the api was not taken");
                tokio::time::sleep(PAUSE).await;
            }
        }
    }
}
