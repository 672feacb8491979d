//! The HTTP server.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use futures::FutureExt as _;
use futures::future::{BoxFuture, join_all};
use hailmesh_account::Account;
use hailmesh_rt::JoinHandle;
use hyper::server::conn::http1;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::server::graceful::GracefulShutdown;
use hyper_util::service::TowerToHyperService;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use super::config::ApiConfig;
use super::error::ServeError;
use super::map_import::MapFileImporter;
use super::tls::Certificate;
use super::web_files;
use crate::app::{App, AppConfig};
use crate::auth::{Scope, Token, digest};
use crate::router::router;
use crate::schemas::{CheckJson, Problem};

/// Maximum number of connections at a time. Further ones wait, so that a program on this machine cannot use up the
/// files that the node needs for its network.
const CONNECTIONS_MAX: usize = 256;
/// Maximum number of connections from other machines, so that strangers leave enough for local programs.
const PUBLIC_CONNECTIONS_MAX: usize = 64;
/// How long a client may take to send the head of a request.
const REQUEST_HEAD_TIMEOUT: Duration = Duration::from_secs(5);
/// Pause after a connection could not be taken: there may be no file left for it.
const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(100);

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
    /// Serves the API of a running account, and stops the account when it stops. The fields `profile`, `kept` and
    /// `home` of `config` describe an account, and are not read.
    ///
    /// # Errors
    /// When the address is not a loopback address or cannot be bound.
    pub fn start(account: Account, config: ApiConfig) -> BoxFuture<'static, Result<Self, ServeError>> {
        // Boxed, so that the program does not compile the whole router again.
        Box::pin(listen(account, config))
    }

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

    /// Sets the checks of the program around the node, for `/readyz` and `/v1/diagnostics`.
    pub fn report(&self, checks: Vec<CheckJson>) {
        self.app.checks.send_replace(checks);
    }

    /// A link that signs one browser of this machine in as an administrator.
    ///
    /// # Errors
    /// When the operating system gives no random numbers.
    pub fn sign_in_link(&self) -> Result<String, Problem> {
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

async fn listen(account: Account, config: ApiConfig) -> Result<Server, ServeError> {
    if !config.addr.ip().is_loopback() {
        return Err(ServeError::NotLoopback(config.addr));
    }
    let bind = |source| ServeError::Bind { addr: config.addr, source };
    let listener = match config.addr.port() {
        0 => match TcpListener::bind(SocketAddr::new(config.addr.ip(), default_port(&config.token))).await {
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
    let mut public_origin = None;
    // The streams of a fleet's cars must leave room for its backend.
    let of_cars = config.fleet.as_ref().map_or(0, |_| super::fleet::CAR_STREAMS_MAX);
    let mut endpoints =
        vec![Endpoint { listener, slots: slots(CONNECTIONS_MAX + of_cars), certificate: None }];
    if let Some(outside) = &config.outside {
        let (host, port) = outside.host()?;
        origins.push(format!("https://{host}"));
        public_origin = Some(format!("https://{host}"));
        hosts.push(host);
        if let Some((chain, key)) = outside.certificate.clone() {
            let certificate = Some(Certificate::read(chain, key).map_err(ServeError::Outside)?);
            endpoints.push(Endpoint {
                listener: listen_everywhere(port).await?,
                slots: slots(PUBLIC_CONNECTIONS_MAX + of_cars),
                certificate,
            });
        }
    }
    let closing = account.closing().clone();
    let ApiConfig { token, rider, maps, fleet, .. } = config;
    let importer = Box::new(MapFileImporter::new(maps));
    let app = App::new(
        account,
        AppConfig { token, hosts, origins, public_origin, rider, importer: Some(importer) },
    );
    let service = match fleet {
        Some((fleet, workbook)) => super::fleet::router(app.clone(), fleet, workbook),
        None => router(app.clone(), web_files::routes()),
    };
    let endpoints = endpoints.into_iter().map(|endpoint| answer(endpoint, service.clone(), closing.clone()));
    let task = hailmesh_rt::spawn(join_all(endpoints).map(drop));
    tracing::debug!(%addr, "api serves");
    Ok(Server { addr, app, closing, task })
}

/// Where connections come in.
struct Endpoint {
    listener: TcpListener,
    slots: Arc<Semaphore>,
    /// None on loopback.
    certificate: Option<Certificate>,
}

fn slots(most: usize) -> Arc<Semaphore> {
    Arc::new(Semaphore::new(most))
}

/// Listens on all addresses of this machine.
///
/// # Errors
/// When the port cannot be bound.
pub async fn listen_everywhere(port: u16) -> Result<TcpListener, ServeError> {
    // This takes IPv4 as well, unless the system has no IPv6.
    let both = SocketAddr::from((Ipv6Addr::UNSPECIFIED, port));
    if let Ok(listener) = listen_at(both) {
        return Ok(listener);
    }
    let addr = SocketAddr::from((Ipv4Addr::UNSPECIFIED, port));
    listen_at(addr).map_err(|source| ServeError::Bind { addr, source })
}

/// Listens with room for a burst of connections.
///
/// # Errors
/// When the address cannot be bound.
pub fn listen_at(addr: SocketAddr) -> std::io::Result<TcpListener> {
    /// Beyond this many connections that wait for `accept`, a client loses a second or more. The usual number is 128.
    const BACKLOG_LENGTH: u32 = 2_048;
    let socket = if addr.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    socket.set_reuseaddr(true)?;
    socket.bind(addr)?;
    socket.listen(BACKLOG_LENGTH)
}

trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

/// Answers requests until `closing`, and then those in flight.
async fn answer(endpoint: Endpoint, service: Router, closing: CancellationToken) {
    let connections = GracefulShutdown::new();
    let mut http = http1::Builder::new();
    http.timer(TokioTimer::new()).header_read_timeout(REQUEST_HEAD_TIMEOUT);
    while let Some(Some((stream, slot))) = closing.run_until_cancelled(next(&endpoint)).await {
        let acceptor = endpoint.certificate.as_ref().map(Certificate::acceptor);
        let service = TowerToHyperService::new(service.clone());
        let (http, connections) = (http.clone(), connections.watcher());
        hailmesh_rt::spawn(async move {
            let stream: Box<dyn Stream> = match acceptor {
                None => Box::new(stream),
                Some(acceptor) => match timeout(REQUEST_HEAD_TIMEOUT, acceptor.accept(stream)).await {
                    Ok(Ok(stream)) => Box::new(stream),
                    _ => return,
                },
            };
            // Connection errors are ignored.
            let _ = connections.watch(http.serve_connection(TokioIo::new(stream), service)).await;
            drop(slot);
        });
    }
    drop(endpoint);
    connections.shutdown().await;
}

/// The next connection, once there is a slot for it.
async fn next(endpoint: &Endpoint) -> Option<(TcpStream, OwnedSemaphorePermit)> {
    let slot = Arc::clone(&endpoint.slots).acquire_owned().await.ok()?;
    loop {
        match endpoint.listener.accept().await {
            Ok((stream, _)) => return Some((stream, slot)),
            Err(error) => {
                tracing::debug!(%error, "a connection to the api was not taken");
                hailmesh_rt::time::sleep(ACCEPT_RETRY_DELAY).await;
            }
        }
    }
}

/// The default port of a server with this token: always the same, and below the range that systems use for
/// outgoing connections.
fn default_port(token: &Token) -> u16 {
    let [high, low, ..] = digest(&format!("port {}", token.expose()));
    20_000 + u16::from_be_bytes([high, low]) % 12_000
}
