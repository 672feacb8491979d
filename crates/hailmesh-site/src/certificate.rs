//! How long the certificate of a site lasts, for the checks of its machine.

use std::path::Path;

use hailmesh_api::certificates;
use jiff::Timestamp;

/// The certificate that a site serves.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct CertificateState {
    /// None while the site has no certificate.
    pub validity: Option<Validity>,
    /// Whether the site renews it by ACME.
    pub is_automatic: bool,
    /// Why the last order failed, or its certificate is not stored.
    pub problem: Option<String>,
}

/// When a certificate counts.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct Validity {
    /// Its first moment.
    pub from: Timestamp,
    /// Its last moment.
    pub until: Timestamp,
}

impl CertificateState {
    /// That of a PEM file.
    #[must_use]
    pub fn of_file(chain: &Path) -> Self {
        match certificates(chain) {
            Ok(chain) => Self { validity: Validity::of(&chain[0]), ..Self::default() },
            Err(why) => Self { problem: Some(why), ..Self::default() },
        }
    }
}

impl Validity {
    pub(crate) fn of(der: &[u8]) -> Option<Self> {
        let (_, certificate) = x509_parser::parse_x509_certificate(der).ok()?;
        let validity = certificate.validity();
        // A certificate without an end names the last second of 9999, which is beyond the range of jiff.
        let [from, until] = [validity.not_before, validity.not_after]
            .map(|at| Timestamp::from_second(at.timestamp()).unwrap_or(Timestamp::MAX));
        Some(Self { from, until })
    }
}
