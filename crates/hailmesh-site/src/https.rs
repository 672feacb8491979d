//! The client for the site's own requests. It uses no proxy and follows no redirect.

use std::sync::Arc;
use std::time::Duration;

use tokio_rustls::rustls::crypto::aws_lc_rs::default_provider;
use tokio_rustls::rustls::pki_types::CertificateDer;
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

/// Trusts these certificates, or else the public authorities.
pub(crate) fn client(
    trusted: Option<Vec<CertificateDer<'static>>>,
    timeout: Duration,
) -> Result<reqwest::Client, String> {
    let mut roots = RootCertStore::empty();
    match trusted {
        Some(trusted) => {
            roots.add_parsable_certificates(trusted);
        }
        None => roots.roots = webpki_roots::TLS_SERVER_ROOTS.to_vec(),
    }
    let tls = ClientConfig::builder_with_provider(Arc::new(default_provider()))
        .with_safe_default_protocol_versions()
        .map_err(|error| error.to_string())?;
    reqwest::Client::builder()
        .tls_backend_preconfigured(tls.with_root_certificates(roots).with_no_client_auth())
        .no_proxy()
        .redirect(reqwest::redirect::Policy::none())
        .timeout(timeout)
        .build()
        .map_err(|error| error.to_string())
}
