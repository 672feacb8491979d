//! The certificate of the site: from files, or by ACME.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use futures::StreamExt as _;
use hailmesh_api::{Certificate, certificates};
use hailmesh_node::home::Home;
use rustls_acme::acme::{ACME_TLS_ALPN_NAME, LETS_ENCRYPT_PRODUCTION_DIRECTORY};
use rustls_acme::caches::DirCache;
use rustls_acme::{AcmeConfig, AcmeState, EventOk};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::crypto::aws_lc_rs::default_provider;
use tokio_rustls::rustls::{ClientConfig, RootCertStore, ServerConfig};

use crate::Link;

/// Where the certificate of an `https` link comes from.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum CertificateSource {
    /// The files of a chain and of its key, PEM. They are read again when they change.
    Files(PathBuf, PathBuf),
    /// An authority that checks the name on the site's own port (TLS-ALPN-01).
    Acme(Acme),
}

/// An ACME authority.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Acme {
    /// Its directory; none for Let's Encrypt.
    pub directory: Option<String>,
    /// The certificate that the directory is trusted by, if no public authority has signed it.
    pub root: Option<PathBuf>,
    /// The folder for the account and the certificate.
    pub folder: PathBuf,
}

impl Acme {
    /// Let's Encrypt.
    #[must_use]
    pub const fn new(folder: PathBuf) -> Self {
        Self { directory: None, root: None, folder }
    }

    fn state(self, link: &Link) -> Result<AcmeState<io::Error>, String> {
        // The port outside may differ from 443 only for an authority of the user's own.
        let is_public = link.host.contains('.') && link.to_string() == format!("https://{}", link.host);
        if link.ip().is_some() || self.directory.is_none() && !is_public {
            return Err(format!(
                "{link}: Let's Encrypt certifies a public name on port 443; for any other, name the files of a \
                 certificate with --web-cert and --web-key"
            ));
        }
        // Only the user may read the keys.
        Home::open(&self.folder).map_err(|error| error.to_string())?;
        let mut config = AcmeConfig::new([&link.host])
            .directory(self.directory.as_deref().unwrap_or(LETS_ENCRYPT_PRODUCTION_DIRECTORY))
            .cache(DirCache::new(self.folder));
        if let Some(root) = &self.root {
            let mut roots = RootCertStore::empty();
            roots.add_parsable_certificates(certificates(root)?);
            let client = ClientConfig::builder_with_provider(Arc::new(default_provider()))
                .with_safe_default_protocol_versions()
                .map_err(|error| error.to_string())?;
            config = config
                .client_tls_config(Arc::new(client.with_root_certificates(roots).with_no_client_auth()));
        }
        Ok(config.state())
    }
}

#[derive(Debug)]
pub(crate) enum Tls {
    None,
    Files(Certificate),
    Acme(Box<AcmeState<io::Error>>),
}

pub(crate) enum Acceptor {
    Files(Certificate),
    Acme(TlsAcceptor),
}

impl Tls {
    pub(crate) fn new(link: &Link, source: CertificateSource) -> Result<Self, String> {
        match source {
            CertificateSource::Files(..) if !link.is_tls => Err(format!("{link}: a certificate needs https")),
            CertificateSource::Acme(_) if !link.is_tls => Ok(Self::None),
            CertificateSource::Files(chain, key) => Certificate::read(chain, key).map(Self::Files),
            CertificateSource::Acme(acme) => Ok(Self::Acme(Box::new(acme.state(link)?))),
        }
    }

    /// What answers connections, and the work that keeps its certificate fresh.
    pub(crate) fn start(self) -> (Option<Acceptor>, impl Future<Output = ()>) {
        let (acceptor, state) = match self {
            Self::None => (None, None),
            Self::Files(certificate) => (Some(Acceptor::Files(certificate)), None),
            Self::Acme(state) => {
                let mut config = ServerConfig::clone(&state.default_rustls_config());
                config.alpn_protocols = vec![b"http/1.1".to_vec(), ACME_TLS_ALPN_NAME.to_vec()];
                (Some(Acceptor::Acme(Arc::new(config).into())), Some(state))
            }
        };
        (acceptor, renew(state))
    }
}

/// Orders a certificate when there is none, and another after two thirds of its life.
async fn renew(state: Option<Box<AcmeState<io::Error>>>) {
    let Some(mut state) = state else { return };
    while let Some(event) = state.next().await {
        match event {
            Ok(EventOk::DeployedCachedCert) => tracing::info!("the site has its stored certificate"),
            Ok(EventOk::CertCacheStore) => tracing::info!("the site has a new certificate"),
            Ok(_) => {}
            Err(error) => tracing::warn!(
                %error,
                "no new certificate for the site; the relay tries again. Its name must lead to this machine, and \
                 its port must be open"
            ),
        }
    }
}

impl Acceptor {
    pub(crate) fn current(&self) -> TlsAcceptor {
        match self {
            Self::Files(certificate) => certificate.acceptor(),
            Self::Acme(acceptor) => acceptor.clone(),
        }
    }
}
