//! What the address of a server says about the connection to it, above all its TLS.

use std::net::IpAddr;
use std::str::FromStr;
use std::{env, io};

use sqlx::postgres::{PgConnectOptions, PgSslMode};
use url::Url;

use crate::Tls;

/// The options of a connection to this address, or what is wrong with it.
///
/// The journal holds keys and contact details. So a server on another machine is verified unless the user has named a
/// mode, and so is any server for which the user has named an issuer.
pub(super) fn options(address: &str) -> Result<PgConnectOptions, &'static str> {
    // The parser may quote the address in its message, including the password.
    let options = PgConnectOptions::from_str(address).map_err(|_| "the address cannot be read")?;
    if has_socket(&options) {
        return Ok(options);
    }
    let has_mode = setting(address, &["sslmode", "ssl-mode"], "PGSSLMODE")
        .is_some_and(|mode| PgSslMode::from_str(&mode).is_ok());
    let issuer_names = ["sslrootcert", "ssl-root-cert", "ssl-ca"];
    let has_issuer = setting(address, &issuer_names, "PGSSLROOTCERT").is_some();
    let host = setting(address, &["hostaddr"], "PGHOSTADDR").unwrap_or_else(|| options.get_host().to_owned());
    match options.get_ssl_mode() {
        PgSslMode::Disable if parameter(address, &issuer_names).is_some() => {
            Err("sslmode=disable would ignore sslrootcert: remove one of them")
        }
        // `verify-ca` would be no check, since it takes any host's certificate from a public issuer.
        PgSslMode::Allow | PgSslMode::Prefer | PgSslMode::Require
            if has_issuer || !has_mode && !is_loopback(&host) =>
        {
            Ok(options.ssl_mode(PgSslMode::VerifyFull))
        }
        _ => Ok(options),
    }
}

/// How a connection to this address is protected; none for a Unix socket.
pub(crate) fn tls(address: &str) -> Option<Tls> {
    let options = options(address).ok().filter(|options| !has_socket(options))?;
    Some(match options.get_ssl_mode() {
        PgSslMode::Disable | PgSslMode::Allow => Tls::Off,
        PgSslMode::Prefer => Tls::Optional,
        PgSslMode::Require => Tls::Unverified,
        PgSslMode::VerifyCa => Tls::IssuerVerified,
        PgSslMode::VerifyFull => Tls::Verified,
    })
}

/// What to do about a connection that has failed for its TLS.
pub(super) fn tls_remedy(error: &sqlx::Error) -> Option<&'static str> {
    match error {
        sqlx::Error::Tls(cause) if cause.to_string().contains("does not support TLS") => Some(
            "Switch TLS on at the server, or add sslmode=disable to the address if nobody else can read that network",
        ),
        // This is how rustls reports a failed handshake.
        sqlx::Error::Io(cause) if cause.kind() == io::ErrorKind::InvalidData => Some(
            "Use the host name that the certificate has, and name its issuer with sslrootcert=FILE in the address",
        ),
        _ => None,
    }
}

fn has_socket(options: &PgConnectOptions) -> bool {
    options.get_socket().is_some() || options.get_host().starts_with('/')
}

fn is_loopback(host: &str) -> bool {
    host.eq_ignore_ascii_case("localhost")
        || IpAddr::from_str(host.trim_matches(['[', ']'])).is_ok_and(|ip| ip.is_loopback())
}

/// The last value of a parameter with one of these names.
fn parameter(address: &str, names: &[&str]) -> Option<String> {
    let url = Url::parse(address).ok()?;
    Some(url.query_pairs().filter(|(name, _)| names.contains(&&**name)).last()?.1.into_owned())
}

/// That value, or else the one of the environment.
fn setting(address: &str, names: &[&str], variable: &str) -> Option<String> {
    let value = parameter(address, names).or_else(|| env::var(variable).ok());
    value.filter(|value| !value.is_empty())
}
