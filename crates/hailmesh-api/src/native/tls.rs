//! The address at which phones open the app, and its certificate.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::SystemTime;

use axum::http::Uri;
use hailmesh_node::home::read_within;
use hailmesh_types::{FileLimit, plain_text};
use parking_lot::Mutex;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::crypto::aws_lc_rs::default_provider;
use tokio_rustls::rustls::pki_types::pem::PemObject as _;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};

use super::error::ServeError;

/// The largest file of a certificate chain or its key; all certificates that a system trusts have 250 KiB.
const PEM_LIMIT: FileLimit = FileLimit::mib(1);

/// An address for devices other than this machine.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PublicAddress {
    /// `https://NAME` or `https://NAME:PORT`.
    pub url: String,
    /// The files of the certificate chain and of its key, PEM. With them the server itself listens on
    /// the port of the address. Without them a proxy does, which passes requests on to the API.
    pub certificate: Option<(PathBuf, PathBuf)>,
}

impl PublicAddress {
    /// The name and the port if it is not 443, as browsers send them.
    pub(crate) fn host(&self) -> Result<(String, u16), ServeError> {
        let bad =
            || ServeError::Outside(format!("{:?}: expected https://NAME or https://NAME:PORT", self.url));
        let url: Uri = self.url.parse().map_err(|_| bad())?;
        let is_plain = url.scheme_str() == Some("https") && url.path() == "/" && url.query().is_none();
        let authority =
            url.authority().filter(|it| is_plain && !it.as_str().contains('@')).ok_or_else(bad)?;
        let port = authority.port_u16().unwrap_or(443);
        let host = authority.host().to_ascii_lowercase();
        Ok((if port == 443 { host } else { format!("{host}:{port}") }, port))
    }
}

/// When both files were written.
type Written = [Option<SystemTime>; 2];

/// A certificate that is read again once its files have changed.
#[derive(Debug)]
pub struct Certificate {
    chain: PathBuf,
    key: PathBuf,
    open: Mutex<(Written, Loaded)>,
}

#[derive(Debug, Clone)]
struct Loaded {
    config: Arc<ServerConfig>,
    leaf: Arc<[u8]>,
}

impl Certificate {
    /// Reads the files of a chain and of its key.
    ///
    /// # Errors
    /// The file that cannot be used, and why.
    pub fn read(chain: PathBuf, key: PathBuf) -> Result<Self, String> {
        let open = Mutex::new((written(&chain, &key), read(&chain, &key)?));
        Ok(Self { chain, key, open })
    }

    /// What answers the next connection.
    pub fn acceptor(&self) -> TlsAcceptor {
        TlsAcceptor::from(self.current().config)
    }

    /// The certificate that the next connection gets, DER.
    pub fn leaf(&self) -> Arc<[u8]> {
        self.current().leaf
    }

    fn current(&self) -> Loaded {
        let mut open = self.open.lock();
        let written = written(&self.chain, &self.key);
        if written != open.0 {
            open.0 = written;
            match read(&self.chain, &self.key) {
                Ok(loaded) => open.1 = loaded,
                Err(error) => tracing::warn!(error, "the old certificate stays in use"),
            }
        }
        open.1.clone()
    }
}

fn written(chain: &Path, key: &Path) -> Written {
    [chain, key].map(|path| std::fs::metadata(path).ok()?.modified().ok())
}

fn read(chain: &Path, key: &Path) -> Result<Loaded, String> {
    let certificates = certificates(chain)?;
    let leaf = Arc::from(&certificates[0][..]);
    let secret =
        pem(key, "private key without a passphrase", |text| PrivateKeyDer::from_pem_slice(text).ok())?;
    let config = ServerConfig::builder_with_provider(Arc::new(default_provider()))
        .with_safe_default_protocol_versions()
        .and_then(|config| config.with_no_client_auth().with_single_cert(certificates, secret))
        .map_err(|error| format!("{}: {error}", chain.display()))?;
    Ok(Loaded { config: Arc::new(config), leaf })
}

/// The certificates of a PEM file.
///
/// # Errors
/// A sentence that names the file.
pub fn certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>, String> {
    pem(path, "certificate", |text| {
        let all: Vec<_> = CertificateDer::pem_slice_iter(text).collect::<Result<_, _>>().ok()?;
        (!all.is_empty()).then_some(all)
    })
}

/// What a PEM file holds. The error quotes nothing of the file, which may be a secret.
fn pem<T>(path: &Path, what: &str, parse: impl FnOnce(&[u8]) -> Option<T>) -> Result<T, String> {
    let bytes = read_within(path, PEM_LIMIT).map_err(|error| format!("{}: {error}", path.display()))?;
    let text = plain_text(&bytes).map_err(|error| format!("{}: {error}", path.display()))?;
    let lines: Vec<String> = text.lines().map(|line| format!("{}\n", line.trim())).collect();
    parse(lines.concat().as_bytes()).ok_or_else(|| {
        format!("{}: expected a {what} as PEM, between lines -----BEGIN … and -----END …", path.display())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_is_a_name_and_a_port() {
        let host = |url: &str| PublicAddress { url: url.to_owned(), certificate: None }.host();
        assert_eq!(
            host("https://car.example.org:7880/").unwrap(),
            ("car.example.org:7880".to_owned(), 7_880)
        );
        assert_eq!(host("https://Car.example.org:443").unwrap(), ("car.example.org".to_owned(), 443));
        for bad in ["http://a.org", "a.org", "https://a.org/app", "https://me@a.org", "https://a.org?x", ""] {
            assert!(host(bad).is_err(), "{bad}");
        }
    }
}
