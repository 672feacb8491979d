//! Where this machine can listen, and why it cannot.

use std::io;
use std::net::{IpAddr, SocketAddr, TcpListener, UdpSocket};

use libp2p::Multiaddr;
use libp2p::multiaddr::Protocol;
use rustix::io::Errno;

use crate::address;
use crate::error::{Error, ListenReason};

impl From<io::Error> for ListenReason {
    fn from(error: io::Error) -> Self {
        match Errno::from_io_error(&error) {
            Some(Errno::ADDRINUSE) => Self::InUse,
            Some(Errno::ADDRNOTAVAIL | Errno::AFNOSUPPORT) => Self::NotAvailable,
            _ if error.kind() == io::ErrorKind::PermissionDenied => Self::NotPermitted,
            Some(Errno::MFILE) => Self::TooManyFiles,
            #[cfg(unix)]
            Some(Errno::NFILE) => Self::TooManyFiles,
            _ => Self::Other(error.to_string()),
        }
    }
}

/// The addresses that this machine supports. `::` without IPv6 (and `0.0.0.0` without IPv4)
/// is left out, which is an error only when no address is left.
pub(crate) fn listenable(addrs: &[Multiaddr]) -> Result<Vec<Multiaddr>, Error> {
    let mut left = Vec::new();
    let mut absent = None;
    for addr in addrs {
        match probe(addr) {
            Ok(()) => left.push(addr.clone()),
            Err(error @ Error::Listen { reason: ListenReason::NotAvailable, .. })
                if address::ip(addr).is_some_and(|ip| ip.is_unspecified()) =>
            {
                absent = Some(error);
            }
            Err(error) => return Err(error),
        }
    }
    match absent {
        Some(error) if left.is_empty() => Err(error),
        _ => Ok(left),
    }
}

/// Binds `addr` for a moment to test it. libp2p lets several processes of one user share a
/// TCP port, so two nodes on one port would each get some of the connections without an
/// error. Also, libp2p's errors do not give their kind.
fn probe(addr: &Multiaddr) -> Result<(), Error> {
    let socket = |port| address::ip(addr).map(|ip: IpAddr| SocketAddr::new(ip, port));
    let bound = addr.iter().find_map(|part| match part {
        Protocol::Tcp(port) => Some(TcpListener::bind(socket(port)?).map(drop)),
        Protocol::Udp(port) => Some(UdpSocket::bind(socket(port)?).map(drop)),
        _ => None,
    });
    match bound {
        Some(Err(error)) => Err(Error::Listen { addr: addr.clone(), reason: error.into() }),
        _ => Ok(()),
    }
}
