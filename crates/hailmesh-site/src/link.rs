//! The link that people open.

use std::fmt;
use std::net::{IpAddr, Ipv4Addr};
use std::str::FromStr;

use axum::http::Uri;
use hailmesh_api::{ServeError, listen_at, listen_everywhere};
use hailmesh_net::Multiaddr;
use tokio::net::TcpListener;

use crate::SiteError;

/// `https://NAME[:PORT]`; or `http://localhost[:PORT]`, which browsers trust as well.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Link {
    pub(crate) is_tls: bool,
    /// In lower case; an IPv6 address has its brackets.
    pub(crate) host: String,
    port: u16,
}

impl FromStr for Link {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let bad = || {
            "expected https://NAME or https://NAME:PORT; on this machine, http://localhost:PORT".to_owned()
        };
        let url: Uri = text.trim().parse().map_err(|_| bad())?;
        let is_plain = url.path() == "/" && url.query().is_none() && !text.contains(['@', '#']);
        let authority = url.authority().filter(|_| is_plain).ok_or_else(bad)?;
        let host = authority.host().to_ascii_lowercase();
        let is_tls = match url.scheme_str() {
            Some("https") => true,
            Some("http") if host == "localhost" => false,
            _ => return Err(bad()),
        };
        let port = match authority.as_str()[host.len()..].strip_prefix(':') {
            Some(port) => port.parse().map_err(|_| bad())?,
            None => usual_port(is_tls),
        };
        let link = Self { is_tls, host, port };
        let is_name = |name: &str| {
            name.split('.').all(|label| {
                !label.is_empty() && label.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'-')
            })
        };
        if link.ip().is_some() || is_name(&link.host) { Ok(link) } else { Err(bad()) }
    }
}

const fn usual_port(is_tls: bool) -> u16 {
    if is_tls { 443 } else { 80 }
}

impl fmt::Display for Link {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}://{}", if self.is_tls { "https" } else { "http" }, self.host)?;
        if self.port == usual_port(self.is_tls) { Ok(()) } else { write!(f, ":{}", self.port) }
    }
}

impl Link {
    pub(crate) fn ip(&self) -> Option<IpAddr> {
        self.host.trim_matches(['[', ']']).parse().ok()
    }

    pub(crate) fn socket(&self) -> Multiaddr {
        let host =
            self.ip().map_or_else(|| format!("/dns/{}", self.host), |ip| Multiaddr::from(ip).to_string());
        let text = format!("{host}/tcp/{}{}/ws", self.port, if self.is_tls { "/tls" } else { "" });
        text.parse().expect("a link has a name of letters, digits and hyphens")
    }

    /// Without TLS only this machine can connect.
    pub(crate) async fn bind(self) -> Result<(TcpListener, Self), SiteError> {
        let port = self.port;
        let failed = |source| SiteError::Bind { port, source };
        let listener = if self.is_tls {
            listen_everywhere(port).await.map_err(|error| match error {
                ServeError::Bind { source, .. } => failed(source),
                other => SiteError::Config(other.to_string()),
            })?
        } else {
            listen_at((Ipv4Addr::LOCALHOST, port).into()).map_err(failed)?
        };
        let port = listener.local_addr().map_err(failed)?.port();
        Ok((listener, Self { port, ..self }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_is_a_name_and_a_port() {
        for (text, shown, socket) in [
            ("https://Ride.example.org/", "https://ride.example.org", "/dns/ride.example.org/tcp/443/tls/ws"),
            ("https://[2001:db8::1]:8443", "https://[2001:db8::1]:8443", "/ip6/2001:db8::1/tcp/8443/tls/ws"),
            ("http://localhost:8080", "http://localhost:8080", "/dns/localhost/tcp/8080/ws"),
        ] {
            let link: Link = text.parse().unwrap();
            assert_eq!((link.to_string().as_str(), link.socket().to_string().as_str()), (shown, socket));
        }
        for bad in [
            "",
            "a.org",
            "http://a.org",
            "https://a.org/app",
            "https://me@a.org",
            "https://a.org:99999",
            "https://a..org",
            "https://a.org/#x",
            "wss://a.org",
        ] {
            assert!(bad.parse::<Link>().is_err(), "{bad}");
        }
    }
}
