//! Addresses with names (P15.12).
//!
//! The system's resolver looks a name up at each dial, so the settings of that moment count: a node may
//! start before the network does, and move to another one.

use std::collections::{BTreeSet, VecDeque};
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, ToSocketAddrs, UdpSocket};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use futures::FutureExt;
use hailmesh_rt::time::timeout;
use libp2p::core::muxing::StreamMuxerBox;
use libp2p::core::transport::{Boxed, DialOpts, ListenerId, TransportError, TransportEvent};
use libp2p::multiaddr::Protocol;
use libp2p::{Multiaddr, PeerId, Transport, dns};
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::{Semaphore, oneshot};

use crate::address::{self, Scope};
use crate::shared_transport::Shared;

/// Time for a lookup, including the wait for its turn. A resolver tries its second server after 5 s.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(8);
/// Time for one address of a name while others wait.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(4);
/// Maximum number of addresses of one name that are dialled.
const ADDRS_MAX: usize = 16;
/// Maximum number of remembered names from commands.
const USER_NAMES_MAX: usize = 64;
/// Maximum number of lookups at a time in this process, for the user's names and again for those of strangers: a
/// stranger's name server may never answer.
const LOOKUPS_MAX: usize = 8;

static USER_LOOKUPS: Semaphore = Semaphore::const_new(LOOKUPS_MAX);
static STRANGER_LOOKUPS: Semaphore = Semaphore::const_new(LOOKUPS_MAX);

type Connection = (PeerId, StreamMuxerBox);
type IpTransport = Boxed<Connection>;
type Upgrade = <IpTransport as Transport>::ListenerUpgrade;

/// The names that the user has given. All others come from strangers.
#[derive(Clone)]
pub(crate) struct UserNames {
    bootstrap: BTreeSet<String>,
    dialled: Arc<Mutex<VecDeque<String>>>,
}

impl UserNames {
    pub(crate) fn new(bootstrap: &[Multiaddr]) -> Self {
        Self { bootstrap: bootstrap.iter().filter_map(name).collect(), dialled: Arc::default() }
    }

    /// A command dials this address.
    pub(crate) fn add(&self, addr: &Multiaddr) {
        let Some(name) = name(addr) else { return };
        let mut dialled = locked(&self.dialled);
        dialled.retain(|other| *other != name);
        dialled.push_front(name);
        dialled.truncate(USER_NAMES_MAX);
    }

    fn contains(&self, name: &String) -> bool {
        self.bootstrap.contains(name) || locked(&self.dialled).contains(name)
    }
}

/// A transport that dials names over one that dials numeric addresses.
pub(crate) struct DnsTransport {
    numeric: Shared<IpTransport>,
    of_user: UserNames,
    listeners: Vec<Multiaddr>,
}

impl DnsTransport {
    pub(crate) fn new(numeric: IpTransport, of_user: UserNames) -> Self {
        Self { numeric: Shared::new(numeric), of_user, listeners: Vec::new() }
    }
}

impl Transport for DnsTransport {
    type Output = Connection;
    type Error = io::Error;
    type ListenerUpgrade = Upgrade;
    type Dial = <IpTransport as Transport>::Dial;

    fn listen_on(&mut self, id: ListenerId, addr: Multiaddr) -> Result<(), TransportError<io::Error>> {
        self.numeric.listen_on(id, addr)
    }

    fn remove_listener(&mut self, id: ListenerId) -> bool {
        self.numeric.remove_listener(id)
    }

    fn dial(&mut self, addr: Multiaddr, opts: DialOpts) -> Result<Self::Dial, TransportError<io::Error>> {
        let Some(name) = name(&addr) else { return self.numeric.dial(addr, opts) };
        let is_users = self.of_user.contains(&name);
        let numeric = self.numeric.clone();
        if let Some(Protocol::Dnsaddr(_)) = addr.iter().next() {
            // Its records may name any address.
            return if is_users {
                Ok(dial_listed(numeric, addr, opts).boxed())
            } else {
                Err(TransportError::MultiaddrNotSupported(addr))
            };
        }
        let listeners = self.listeners.clone();
        let turns = if is_users { &USER_LOOKUPS } else { &STRANGER_LOOKUPS };
        Ok(Box::pin(async move {
            let host = name.clone();
            let ips = look_up(turns, move || ips_of(&host)).await.map_err(|error| {
                io::Error::other(format!("the name {} is not resolved: {error}", name.escape_debug()))
            })?;
            let addrs = with_ips(&addr, &ips).filter(|addr| is_users || is_allowed(addr, &listeners));
            let addrs = addrs.take(ADDRS_MAX).collect();
            dial_in_turn(numeric, addrs, opts).await
        }))
    }

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<TransportEvent<Upgrade, io::Error>> {
        let event = Pin::new(&mut self.numeric).poll(context);
        match &event {
            Poll::Ready(TransportEvent::NewAddress { listen_addr, .. }) => {
                self.listeners.push(listen_addr.clone());
            }
            Poll::Ready(TransportEvent::AddressExpired { listen_addr, .. }) => {
                self.listeners.retain(|addr| addr != listen_addr);
            }
            _ => {}
        }
        event
    }
}

/// The IP addresses of the host of an address that a stranger has named.
pub(super) async fn resolve(addr: &Multiaddr) -> Vec<IpAddr> {
    match name(addr) {
        Some(name) => look_up(&STRANGER_LOOKUPS, move || ips_of(&name)).await.unwrap_or_default(),
        None => address::ip(addr).into_iter().collect(),
    }
}

/// The name at the head of an address.
fn name(addr: &Multiaddr) -> Option<String> {
    match addr.iter().next()? {
        Protocol::Dns(name) | Protocol::Dns4(name) | Protocol::Dns6(name) | Protocol::Dnsaddr(name) => {
            Some(name.into_owned())
        }
        _ => None,
    }
}

/// Runs a lookup on a thread of its own. The system cannot cancel one, so it keeps its turn until it
/// ends; on a thread of the runtime it would also delay the end of the program.
async fn look_up(
    turns: &'static Semaphore,
    lookup: impl FnOnce() -> io::Result<Vec<IpAddr>> + Send + 'static,
) -> io::Result<Vec<IpAddr>> {
    let looking = async {
        let turn = turns.acquire().await.map_err(io::Error::other)?;
        let (reply, answer) = oneshot::channel();
        std::thread::Builder::new().name("name lookup".to_owned()).spawn(move || {
            let _gone = reply.send(lookup());
            drop(turn);
        })?;
        answer.await.map_err(io::Error::other)?
    };
    timeout(LOOKUP_TIMEOUT, looking).await.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()))
}

fn ips_of(name: &str) -> io::Result<Vec<IpAddr>> {
    Ok((name, 0).to_socket_addrs()?.map(|socket| socket.ip()).collect())
}

/// The address with each IP address of its family in place of the name.
fn with_ips(addr: &Multiaddr, ips: &[IpAddr]) -> impl Iterator<Item = Multiaddr> {
    ips.iter().filter_map(|ip| {
        addr.replace(0, |host| match (host, ip) {
            (Protocol::Dns4(_), IpAddr::V6(_)) | (Protocol::Dns6(_), IpAddr::V4(_)) => None,
            _ => Some(Protocol::from(*ip)),
        })
    })
}

/// Whether a stranger's name may lead to this address (P20.3): to a private one only in a network of
/// this node, to loopback only if this node has no other address.
fn is_allowed(addr: &Multiaddr, listeners: &[Multiaddr]) -> bool {
    address::dialable(addr, false)
        && match address::scope(addr) {
            Scope::Loopback => listeners.iter().all(|own| address::scope(own) == Scope::Loopback),
            Scope::Private => listeners.iter().any(|own| address::are_neighbours(addr, own)),
            Scope::Global => true,
        }
}

/// Whether this machine has a route to an address. Connecting a UDP socket sends nothing, so any port will do.
fn has_route(ip: IpAddr) -> bool {
    let any = if ip.is_ipv4() { IpAddr::from(Ipv4Addr::UNSPECIFIED) } else { Ipv6Addr::UNSPECIFIED.into() };
    UdpSocket::bind((any, 0)).and_then(|socket| socket.connect((ip, 1))).is_ok()
}

/// Dials one address after the other. The error is that of the last one with a route, if any has one: resolvers put
/// a family that the machine lacks last (RFC 6724), and its error says nothing about the peer.
async fn dial_in_turn(
    mut numeric: Shared<IpTransport>,
    addrs: Vec<Multiaddr>,
    opts: DialOpts,
) -> io::Result<Connection> {
    let mut last = None;
    let mut addrs = addrs.into_iter().peekable();
    while let Some(addr) = addrs.next() {
        let ip = address::ip(&addr);
        let dialled = match numeric.dial(addr, opts) {
            Err(error) => Err(io::Error::other(error)),
            Ok(dial) if addrs.peek().is_none() => dial.await,
            Ok(dial) => {
                timeout(ATTEMPT_TIMEOUT, dial).await.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()))
            }
        };
        match dialled {
            Ok(connection) => return Ok(connection),
            Err(error) if last.is_none() || ip.is_some_and(has_route) => last = Some(error),
            Err(_) => {}
        }
    }
    Err(last.unwrap_or_else(|| io::Error::other("the name has no address that this node dials")))
}

/// Dials `/dnsaddr`. The system's resolver does not give its text records, so libp2p asks for them,
/// with the settings of this moment.
async fn dial_listed(
    numeric: Shared<IpTransport>,
    addr: Multiaddr,
    opts: DialOpts,
) -> io::Result<Connection> {
    // There libp2p reads the settings from the Java side of an app, and panics in any other program.
    if cfg!(target_os = "android") {
        return Err(io::Error::other("/dnsaddr is not supported on Android: use /dns, /dns4 or /dns6"));
    }
    let mut listed = dns::tokio::Transport::system(numeric)
        .map_err(|error| io::Error::other(format!("this machine names no name server: {error}")))?;
    let dial = listed.dial(addr, opts).map_err(io::Error::other)?;
    dial.await.map_err(io::Error::other)
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn addr(text: &str) -> Multiaddr {
        text.parse().unwrap()
    }

    #[test]
    fn a_name_gives_the_addresses_of_its_family() {
        let ips = ["2001:db8::1".parse().unwrap(), "192.0.2.1".parse().unwrap()];
        let found = |text: &str| with_ips(&addr(text), &ips).collect::<Vec<_>>();
        let (v6, v4) = (addr("/ip6/2001:db8::1/tcp/1"), addr("/ip4/192.0.2.1/tcp/1"));
        assert_eq!(found("/dns/a.example/tcp/1"), [v6.clone(), v4.clone()]);
        assert_eq!((found("/dns6/a.example/tcp/1"), found("/dns4/a.example/tcp/1")), (vec![v6], vec![v4]));
    }

    #[test]
    fn a_strangers_name_leads_into_no_other_private_network() {
        let listeners = [addr("/ip4/127.0.0.1/tcp/1"), addr("/ip4/192.168.1.2/tcp/1")];
        let allows = |host: &str, own: &[Multiaddr]| is_allowed(&addr(&format!("{host}/tcp/80")), own);
        for host in ["/ip4/127.0.0.1", "/ip6/::ffff:127.0.0.1", "/ip4/0.0.0.0", "/ip4/10.0.0.1"] {
            assert!(!allows(host, &listeners), "{host}");
        }
        assert!(allows("/ip4/192.168.1.9", &listeners) && allows("/ip4/203.0.113.1", &listeners));
        assert!(allows("/ip4/127.0.0.1", &listeners[..1]));
    }

    #[test]
    fn the_newest_names_of_commands_and_all_bootstrap_names_are_the_users() {
        let names = UserNames::new(&[addr("/dns4/first.example/tcp/1")]);
        (0..=USER_NAMES_MAX).for_each(|n| names.add(&addr(&format!("/dnsaddr/{n}.example"))));
        let holds = |name: &str| names.contains(&format!("{name}.example"));
        assert!(holds("first") && holds("1") && !holds("0") && !holds("other"));
    }

    #[tokio::test]
    async fn a_lookup_that_hangs_keeps_its_permit_until_it_ends() {
        static PERMITS: Semaphore = Semaphore::const_new(1);
        let (end, ended) = std::sync::mpsc::channel::<()>();
        let hanging = look_up(&PERMITS, move || ended.recv().map(|()| Vec::new()).map_err(io::Error::other));
        // The dial drops the future, and the thread goes on.
        assert!(hanging.now_or_never().is_none());
        assert_eq!(PERMITS.available_permits(), 0);
        end.send(()).unwrap();
        let ips = look_up(&PERMITS, || ips_of("192.0.2.1")).await.unwrap();
        assert_eq!(ips, [IpAddr::from([192, 0, 2, 1])]);
    }
}
