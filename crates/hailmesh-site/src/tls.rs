//! The certificate of the site: from files, or by ACME.

use std::path::PathBuf;
use std::sync::Arc;

use hailmesh_api::Certificate;
use instant_acme::LetsEncrypt;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::crypto::aws_lc_rs::default_provider;

use crate::Link;
use crate::acme::{CHALLENGE_PROTOCOL, Renewal, Resolver};
use crate::certificate::{CertificateState, Validity};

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

    fn renewal(self, link: &Link) -> Result<Renewal, String> {
        // The port outside may differ from 443 only for an authority of the user's own.
        let is_public = link.host.contains('.') && has_usual_port(link);
        if link.ip().is_some() || self.directory.is_none() && !is_public {
            return Err(format!(
                "{link}: Let's Encrypt certifies a public name on port 443; for any other, name the files of a \
                 certificate with --web-cert and --web-key"
            ));
        }
        let directory = self.directory.unwrap_or_else(|| LetsEncrypt::Production.url().to_owned());
        Renewal::new(link.host.clone(), directory, self.root.as_deref(), self.folder)
    }
}

/// Whether a link is `https` on port 443.
pub(crate) fn has_usual_port(link: &Link) -> bool {
    link.to_string() == format!("https://{}", link.host)
}

/// What answers connections, and the work that keeps its certificate fresh.
#[derive(Debug, Default)]
pub(crate) struct Tls {
    pub(crate) acceptor: Option<Acceptor>,
    pub(crate) renewal: Option<Renewal>,
}

#[derive(Debug, Clone)]
pub(crate) enum Acceptor {
    Files(Arc<Certificate>),
    Acme(Arc<ServerConfig>, Arc<Resolver>),
}

impl Tls {
    pub(crate) fn new(link: &Link, source: CertificateSource) -> Result<Self, String> {
        match source {
            CertificateSource::Files(..) if !link.is_tls => Err(format!("{link}: a certificate needs https")),
            CertificateSource::Acme(_) if !link.is_tls => Ok(Self::default()),
            CertificateSource::Files(chain, key) => {
                let acceptor = Acceptor::Files(Arc::new(Certificate::read(chain, key)?));
                Ok(Self { acceptor: Some(acceptor), renewal: None })
            }
            CertificateSource::Acme(acme) => {
                let renewal = acme.renewal(link)?;
                let resolver = Arc::clone(&renewal.resolver);
                let mut config = ServerConfig::builder_with_provider(Arc::new(default_provider()))
                    .with_safe_default_protocol_versions()
                    .map_err(|error| error.to_string())?
                    .with_no_client_auth()
                    .with_cert_resolver(resolver.clone());
                config.alpn_protocols = vec![b"http/1.1".to_vec(), CHALLENGE_PROTOCOL.to_vec()];
                Ok(Self {
                    acceptor: Some(Acceptor::Acme(Arc::new(config), resolver)),
                    renewal: Some(renewal),
                })
            }
        }
    }
}

impl Acceptor {
    pub(crate) fn current(&self) -> TlsAcceptor {
        match self {
            Self::Files(certificate) => certificate.acceptor(),
            Self::Acme(config, _) => Arc::clone(config).into(),
        }
    }

    pub(crate) fn state(&self) -> CertificateState {
        match self {
            Self::Files(certificate) => CertificateState {
                validity: Validity::of(&certificate.leaf()),
                ..CertificateState::default()
            },
            Self::Acme(_, resolver) => resolver.state(),
        }
    }
}
