//! How the connection to a database server is protected.

use crate::StoreUrl;

/// How the connection to a database server is protected, by the `sslmode` of its address. With `sslrootcert`,
/// `allow`, `prefer` and `require` count as `verify-full`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Tls {
    /// `disable`, `allow`: not encrypted.
    Off,
    /// `prefer`, the default on loopback: encrypted if the server offers it; any certificate is accepted.
    Optional,
    /// `require`: encrypted; any certificate is accepted.
    Unverified,
    /// `verify-ca`: the certificate has a trusted issuer, but may be that of another host.
    IssuerVerified,
    /// `verify-full`, the default for other hosts: the certificate has a trusted issuer and names the host.
    Verified,
}

impl StoreUrl {
    /// How a connection to this store is protected. None where it crosses no network (memory, a
    /// file, a Unix socket), and for an address that this program cannot use.
    #[must_use]
    pub fn tls(&self) -> Option<Tls> {
        #[cfg(feature = "postgres")]
        if let Self::Postgres(address) = self {
            return super::postgres::tls(address.expose());
        }
        None
    }
}
