//! Gets the certificate of the site from an ACME authority, and renews it.

mod cache;
mod client;
mod order;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use hailmesh_node::home::Home;
use jiff::Timestamp;
use parking_lot::{Mutex, MutexGuard};
use tokio::time::{sleep, timeout};
use tokio_rustls::rustls::crypto::aws_lc_rs::default_provider;
use tokio_rustls::rustls::pki_types::pem::PemObject as _;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio_rustls::rustls::server::{ClientHello, ResolvesServerCert};
use tokio_rustls::rustls::sign::CertifiedKey;

use crate::certificate::{CertificateState, Validity};
use cache::Cache;
use client::Client;

/// The protocol by which an authority asks for the certificate of a challenge (RFC 8737).
pub(crate) const CHALLENGE_PROTOCOL: &[u8] = b"acme-tls/1";
/// An order that takes longer is given up.
const ORDER_TIMEOUT: Duration = Duration::from_mins(5);
/// The pause after a failed order, which doubles up to the next. Let's Encrypt allows five failures an hour.
const RETRY_DELAY_MIN: Duration = Duration::from_mins(15);
const RETRY_DELAY_MAX: Duration = Duration::from_hours(1);
/// The wait for a renewal reads the clock this often, since it may have been set.
const CLOCK_INTERVAL: Duration = Duration::from_mins(10);

/// Keeps a certificate for one name.
#[derive(Debug)]
pub(crate) struct Renewal {
    host: String,
    directory: String,
    client: Client,
    cache: Cache,
    pub(crate) resolver: Arc<Resolver>,
}

/// Chooses the certificate for each connection.
#[derive(Debug, Default)]
pub(crate) struct Resolver(Mutex<Certificates>);

#[derive(Debug, Default)]
struct Certificates {
    site: Option<(Arc<CertifiedKey>, Validity)>,
    challenge: Option<Arc<CertifiedKey>>,
    problem: Option<String>,
}

impl Renewal {
    /// Takes up the stored certificate, if there is one.
    pub(crate) fn new(
        host: String,
        directory: String,
        root: Option<&Path>,
        folder: PathBuf,
    ) -> Result<Self, String> {
        // Only the user may read the keys.
        Home::open(&folder).map_err(|error| error.to_string())?;
        let (client, cache) = (Client::new(root)?, Cache::new(&folder, &host, &directory));
        let renewal = Self { host, directory, client, cache, resolver: Arc::default() };
        match renewal.cache.certificate().and_then(|pem| pem.map(|pem| renewal.serve(&pem)).transpose()) {
            Ok(Some(())) => tracing::info!("the site has its stored certificate"),
            Ok(None) => {}
            Err(error) => {
                tracing::warn!(error, "the stored certificate cannot be used; the relay orders one")
            }
        }
        Ok(renewal)
    }

    /// Orders a certificate when there is none, and another after two thirds of its life.
    pub(crate) async fn run(self) {
        let (mut delay, mut account) = (RETRY_DELAY_MIN, None);
        loop {
            while let Some(wait) = self.until_due() {
                sleep(wait.min(CLOCK_INTERVAL)).await;
            }
            match self.order(&mut account).await {
                Ok(pem) => {
                    delay = RETRY_DELAY_MIN;
                    self.store(&pem).await;
                    // A clock that is far ahead finds every new certificate due.
                    if self.until_due().is_none() {
                        sleep(RETRY_DELAY_MAX).await;
                    }
                }
                Err(error) => {
                    let wait = delay.max(self.client.take_retry_after());
                    delay = RETRY_DELAY_MAX.min(2 * delay);
                    let retry_minutes = wait.as_secs().div_ceil(60);
                    tracing::warn!(error, retry_minutes, "no new certificate for the site");
                    self.resolver.served().problem = Some(error);
                    sleep(wait).await;
                }
            }
        }
    }

    /// Orders a certificate and serves it. Returns its key and chain as PEM.
    async fn order(&self, account: &mut Option<Vec<u8>>) -> Result<Vec<u8>, String> {
        let key = match account {
            Some(key) => key,
            None => account.insert(self.cache.account_key()?),
        };
        let ordered = timeout(ORDER_TIMEOUT, order::place(self, key)).await;
        self.resolver.served().challenge = None;
        let pem = ordered.map_err(|_| order::stalled())?.map_err(order::explain)?;
        self.serve(&pem).map_err(|why| format!("the authority's certificate cannot be used: {why}"))?;
        Ok(pem)
    }

    /// Keeps trying until the next renewal is due, since a restart would lose the certificate.
    async fn store(&self, pem: &[u8]) {
        while let Err(error) = self.cache.store_certificate(pem) {
            tracing::warn!(error, "the site has a new certificate, but cannot store it");
            self.resolver.served().problem = Some(error);
            let Some(wait) = self.until_due() else { return };
            sleep(wait.min(RETRY_DELAY_MIN)).await;
        }
        self.resolver.served().problem = None;
        tracing::info!("the site has a new certificate");
    }

    fn serve(&self, pem: &[u8]) -> Result<(), String> {
        let chain: Vec<_> = CertificateDer::pem_slice_iter(pem).map_while(Result::ok).collect();
        let validity = chain.first().and_then(|leaf| Validity::of(leaf)).ok_or("it holds no certificate")?;
        let key = PrivateKeyDer::from_pem_slice(pem).map_err(|_| "it holds no key")?;
        let key =
            CertifiedKey::from_der(chain, key, &default_provider()).map_err(|error| error.to_string())?;
        self.resolver.served().site = Some((Arc::new(key), validity));
        Ok(())
    }

    /// None when a certificate is to be ordered now.
    fn until_due(&self) -> Option<Duration> {
        let Validity { from, until } = self.resolver.state().validity?;
        let wait = until.duration_since(Timestamp::now()) - until.duration_since(from) / 3;
        wait.is_positive().then(|| wait.unsigned_abs())
    }
}

impl Resolver {
    pub(crate) fn state(&self) -> CertificateState {
        let served = self.served();
        let validity = served.site.as_ref().map(|(_, validity)| *validity);
        CertificateState { validity, is_automatic: true, problem: served.problem.clone() }
    }

    fn served(&self) -> MutexGuard<'_, Certificates> {
        self.0.lock()
    }
}

impl ResolvesServerCert for Resolver {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        let served = self.served();
        if hello.alpn().is_some_and(|offered| offered.eq([CHALLENGE_PROTOCOL])) {
            served.challenge.clone()
        } else {
            served.site.as_ref().map(|(key, _)| Arc::clone(key))
        }
    }
}
