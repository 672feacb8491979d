//! The files of the account and of the certificate. They are stored data, so their names and forms are fixed.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use hailmesh_node::home::{Existing, SMALL_FILE_LIMIT, read_within, write_private};
use instant_acme::Key;
use sha2::{Digest as _, Sha256};

use crate::certificate::CertificateState;

const CERTIFICATE_PREFIX: &str = "cached_cert_";

#[derive(Debug)]
pub(super) struct Cache {
    /// The key of the account, PKCS #8.
    account: PathBuf,
    /// The key and the chain, PEM.
    certificate: PathBuf,
}

/// The files of the certificates in a folder, for any name and authority.
fn stored_certificates(folder: &Path) -> impl Iterator<Item = PathBuf> {
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    entries
        .filter(|entry| entry.file_name().to_string_lossy().starts_with(CERTIFICATE_PREFIX))
        .map(|entry| entry.path())
}

impl Cache {
    pub(super) fn new(folder: &Path, host: &str, directory: &str) -> Self {
        let hash = |text: &str| BASE64_URL_SAFE_NO_PAD.encode(Sha256::digest(text));
        Self {
            account: folder.join(format!("cached_account_{}", hash(directory))),
            certificate: folder
                .join(format!("{CERTIFICATE_PREFIX}{}", hash(&format!("{host}\0{directory}")))),
        }
    }

    pub(super) fn certificate(&self) -> Result<Option<Vec<u8>>, String> {
        read(&self.certificate)
    }

    pub(super) fn store_certificate(&self, pem: &[u8]) -> Result<(), String> {
        write(&self.certificate, pem)
    }

    /// The stored key, or a new one. An account holds nothing of worth, so neither a damaged file nor a full disk
    /// stops an order.
    pub(super) fn account_key(&self) -> Result<Vec<u8>, String> {
        if let Some(stored) = read(&self.account)? {
            if Key::from_pkcs8_der(stored[..].into()).is_ok() {
                return Ok(stored);
            }
            tracing::warn!(file = %self.account.display(), "the ACME account is damaged; the relay makes a new one");
        }
        let (_, key) = Key::generate_pkcs8().map_err(|error| error.to_string())?;
        if let Err(error) = write(&self.account, key.secret_pkcs8_der()) {
            tracing::warn!(error, "the ACME account cannot be stored");
        }
        Ok(key.secret_pkcs8_der().to_vec())
    }
}

fn read(path: &Path) -> Result<Option<Vec<u8>>, String> {
    match read_within(path, SMALL_FILE_LIMIT) {
        Ok(bytes) => Ok(Some(bytes)),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(format!("{}: {error}", path.display())),
    }
}

fn write(path: &Path, bytes: &[u8]) -> Result<(), String> {
    write_private(path, bytes, Existing::Replace).map_err(|error| format!("{}: {error}", path.display()))
}

impl CertificateState {
    /// Reads the longest lasting certificate in the folder of ACME, if it has one.
    #[must_use]
    pub fn of_acme_folder(folder: &Path) -> Option<Self> {
        let stored = stored_certificates(folder).map(|path| Self::of_file(&path));
        let last = stored.max_by_key(|state| state.validity.map(|validity| validity.until))?;
        Some(Self { is_automatic: true, ..last })
    }
}
