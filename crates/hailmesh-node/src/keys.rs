//! The identity key (P17).

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use ed25519_dalek::SigningKey;
use hailmesh_types::{FileLimit, PeerKey, PublicKey, Timestamp};
use zeroize::Zeroizing;

use crate::home_types::HomeError;

/// Least work factor accepted for reading (P17.2).
pub const WORK_LOG2_MIN: u8 = 17;
/// Greatest work factor accepted for reading: a file must not block a node. It takes 1 GiB of memory.
pub const WORK_LOG2_MAX: u8 = 20;
/// Greatest size of a key file; real ones are far smaller.
pub const KEY_FILE_LIMIT: FileLimit = FileLimit::kib(16);

/// Why the key cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum KeyFileError {
    /// The file cannot be read or written.
    #[error("{action} key file {path}: {source}", path = path.display())]
    Io {
        /// The failed action.
        action: &'static str,
        /// The path of the key file.
        path: PathBuf,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// Other users can read the home or the file.
    #[error(transparent)]
    Home(#[from] HomeError),
    /// The file is not a key file, or is damaged.
    #[error("key file {path} is damaged: {what}; restore it from a backup", path = path.display())]
    Corrupt {
        /// The path of the key file.
        path: PathBuf,
        /// What is wrong with the key file.
        what: &'static str,
    },
    /// There is no key file.
    #[error("no key file {path}: `hailmesh key new` makes one", path = path.display())]
    Missing {
        /// The expected file.
        path: PathBuf,
    },
    /// The home has a key already, which is not overwritten.
    #[error("key file {path} exists: move it away first, a lost identity key cannot be made again", path = path.display())]
    Exists {
        /// The path of the key file.
        path: PathBuf,
    },
    /// The file is encrypted and no passphrase was given.
    #[error("key file {path} is encrypted: give its passphrase (a prompt, or HAILMESH_PASSPHRASE_FILE)", path = path.display())]
    PassphraseNeeded {
        /// The path of the key file.
        path: PathBuf,
    },
    /// The passphrase does not open the file.
    #[error("wrong passphrase for key file {path}", path = path.display())]
    WrongPassphrase {
        /// The path of the key file.
        path: PathBuf,
    },
    /// The work factor of the encryption is too low to be safe or too high to open.
    #[error("key file {path}: scrypt work 2^{log2}, expected 2^{WORK_LOG2_MIN} to 2^{WORK_LOG2_MAX}", path = path.display())]
    Work {
        /// The path of the key file.
        path: PathBuf,
        /// The key file's scrypt work factor, as a power of two.
        log2: u8,
    },
    /// The system gives no random numbers.
    #[error("no random numbers: {0}")]
    Random(String),
}

/// Encrypts key files. The command line implements it, so that a program which embeds a node compiles no cipher.
pub trait KeyCipher: Send + Sync {
    /// The age file that holds these bytes.
    ///
    /// # Errors
    /// When encryption fails.
    fn encrypt(&self, plain: &[u8]) -> io::Result<Vec<u8>>;

    /// The bytes that an age file holds; `path` names it in errors.
    ///
    /// # Errors
    /// When the passphrase is wrong, or the file is damaged or weakly encrypted.
    fn decrypt(&self, sealed: &[u8], path: &Path) -> Result<Zeroizing<Vec<u8>>, KeyFileError>;
}

/// A user's passphrase, with the cipher that uses it.
pub type Passphrase = Arc<dyn KeyCipher>;

/// The long-lived key of a person (P3). `Debug` shows a short hash only.
#[derive(Clone)]
pub struct IdentityKey(pub(crate) SigningKey);

impl std::fmt::Debug for IdentityKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "IdentityKey({:?})", self.public())
    }
}

impl IdentityKey {
    /// Generates an identity key without storing it.
    ///
    /// # Errors
    /// [`KeyFileError::Random`].
    pub fn ephemeral() -> Result<Self, KeyFileError> {
        let mut seed = Zeroizing::new([0; 32]);
        getrandom::fill(seed.as_mut()).map_err(|error| KeyFileError::Random(error.to_string()))?;
        Ok(Self(SigningKey::from_bytes(&seed)))
    }

    /// The key with this secret, which the caller keeps.
    #[must_use]
    pub fn from_seed(seed: &[u8; 32]) -> Self {
        Self(SigningKey::from_bytes(seed))
    }

    /// The public key.
    #[must_use]
    pub fn public(&self) -> PublicKey {
        PublicKey::from(self.0.verifying_key())
    }

    /// The key for signing.
    #[must_use]
    pub fn signing_key(&self) -> &SigningKey {
        &self.0
    }

    /// The transport key of a relay. It is derived from the identity, because invite lines
    /// and the configuration of other nodes hold its peer id. It does not reveal the
    /// identity.
    pub(crate) fn relay_seed(&self) -> Zeroizing<[u8; 32]> {
        let secret = Zeroizing::new(self.0.to_bytes());
        Zeroizing::new(blake3::derive_key("hailmesh relay transport key, version 1", secret.as_ref()))
    }

    /// The transport key of a rider whom drivers know as a customer (P32.5). It does not reveal the identity.
    pub(crate) fn customer_seed(&self) -> Zeroizing<[u8; 32]> {
        Zeroizing::new(blake3::derive_key("hailmesh customer transport key, version 1", self.0.as_bytes()))
    }

    /// The transport key of a rider in a browser. A page is loaded again and again, so the key lasts for a day
    /// and not for a run. It does not reveal the identity.
    pub(crate) fn seed_of_day(&self, now: Timestamp) -> Zeroizing<[u8; 32]> {
        let mut hasher = blake3::Hasher::new_derive_key("hailmesh browser transport key, version 1");
        hasher.update(self.0.as_bytes()).update(&(now.as_millis() / 86_400_000).to_be_bytes());
        Zeroizing::new(hasher.finalize().into())
    }
}

/// The transport identity with this secret.
pub(crate) fn peer_of(seed: &[u8; 32]) -> PeerKey {
    PeerKey::from_bytes(SigningKey::from_bytes(seed).verifying_key().to_bytes())
}
