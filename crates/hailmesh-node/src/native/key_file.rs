//! The file of the identity key (P17).
//!
//! By default the file is plain text that only its owner may read, as in Syncthing and
//! kubo, so that the first start needs no input. With a passphrase it is an age file,
//! which the caller's [`Passphrase`] encrypts and decrypts. A damaged file is refused.

use std::fs;
use std::io;
use std::path::Path;

use data_encoding::HEXLOWER_PERMISSIVE;
use ed25519_dalek::SigningKey;
use hailmesh_types::plain_text;
use zeroize::{Zeroize, Zeroizing};

use super::home::{Existing, Home, check_private, read_within, write_private};
use crate::home_types::ABSENT_MARK;
use crate::keys::{IdentityKey, KEY_FILE_LIMIT, KeyFileError, Passphrase};

/// First line of a plain key file.
const MAGIC: &str = "hailmesh-key-v1";
/// First bytes of every age file.
const AGE_MAGIC: &[u8] = b"age-encryption.org/v1";
const TOO_LARGE_TEXT: &str = "it is larger than the limit of 16 KiB";

impl KeyFileError {
    fn io(action: &'static str, path: &Path) -> impl FnOnce(io::Error) -> Self {
        move |source| Self::Io { action, path: path.to_owned(), source }
    }
}

impl IdentityKey {
    /// The key of a home. If there is none, makes one, encrypted if there is a passphrase.
    ///
    /// # Errors
    /// Any [`KeyFileError`] but [`KeyFileError::Missing`].
    pub fn load_or_create(home: &Home, passphrase: Option<Passphrase>) -> Result<Self, KeyFileError> {
        match Self::load(home, passphrase.clone()) {
            Err(KeyFileError::Missing { .. }) => Self::create(home, passphrase),
            other => other,
        }
    }

    /// The key of a home.
    ///
    /// # Errors
    /// Any [`KeyFileError`].
    pub fn load(home: &Home, passphrase: Option<Passphrase>) -> Result<Self, KeyFileError> {
        let path = home.key();
        check_private(&path)?;
        let bytes = read(&path)?;
        Self::open(&bytes, passphrase, &path)
    }

    /// The key in a file outside a home. Its permissions are not checked: a removable drive may have none.
    ///
    /// # Errors
    /// Any [`KeyFileError`].
    pub fn read_file(path: &Path, passphrase: Option<Passphrase>) -> Result<Self, KeyFileError> {
        Self::open(&read(path)?, passphrase, path)
    }

    /// A new key in a home that has none.
    ///
    /// # Errors
    /// [`KeyFileError::Exists`] when it has one.
    pub fn create(home: &Home, passphrase: Option<Passphrase>) -> Result<Self, KeyFileError> {
        let key = Self::ephemeral()?;
        key.save(home, passphrase)?;
        // The mark says that the key has signed nothing yet. An imported key has no mark,
        // because it may have signed statements elsewhere.
        let path = home.start_mark();
        super::home::write_small(&path, &ABSENT_MARK).map_err(KeyFileError::io("write", &path))?;
        Ok(key)
    }

    /// Puts an exported key into a home that has none. The passphrase opens `exported` if
    /// that is encrypted, and protects the file in the home. This node does not know what
    /// the key has signed elsewhere, so its first start reports that as lost (P16.3).
    ///
    /// # Errors
    /// [`KeyFileError::Exists`] when the home has a key, otherwise the error in `exported`.
    pub fn import(
        home: &Home,
        exported: &[u8],
        passphrase: Option<Passphrase>,
    ) -> Result<Self, KeyFileError> {
        if home.key().exists() {
            return Err(KeyFileError::Exists { path: home.key() });
        }
        let key = Self::open(exported, passphrase.clone(), Path::new("(import)"))?;
        let mark = home.start_mark();
        match fs::remove_file(&mark) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => {
                return Err(KeyFileError::io("remove", &mark)(error));
            }
            _ => {}
        }
        key.save(home, passphrase)?;
        Ok(key)
    }

    /// The content of a key file, encrypted if there is a passphrase.
    ///
    /// # Errors
    /// [`KeyFileError::Io`] when encryption fails.
    pub fn export(&self, passphrase: Option<Passphrase>) -> Result<Zeroizing<Vec<u8>>, KeyFileError> {
        let plain = self.to_text();
        let Some(passphrase) = passphrase else {
            return Ok(Zeroizing::new(plain.as_bytes().to_vec()));
        };
        let sealed = passphrase.encrypt(plain.as_bytes());
        sealed.map(Zeroizing::new).map_err(KeyFileError::io("encrypt", Path::new("(export)")))
    }

    /// Whether the key file of a home is encrypted; false when there is none.
    ///
    /// # Errors
    /// When the file cannot be read.
    pub fn is_encrypted(home: &Home) -> Result<bool, KeyFileError> {
        match read(&home.key()) {
            Ok(bytes) => Ok(bytes.starts_with(AGE_MAGIC)),
            Err(KeyFileError::Missing { .. }) => Ok(false),
            Err(error) => Err(error),
        }
    }

    fn save(&self, home: &Home, passphrase: Option<Passphrase>) -> Result<(), KeyFileError> {
        let path = home.key();
        if path.exists() {
            return Err(KeyFileError::Exists { path });
        }
        let bytes = self.export(passphrase)?;
        write_private(&path, &bytes, Existing::Keep).map_err(|source| match source.kind() {
            io::ErrorKind::AlreadyExists => KeyFileError::Exists { path },
            _ => KeyFileError::Io { action: "write", path, source },
        })
    }

    /// The file also holds the public key, so that damage to the secret is noticed.
    fn to_text(&self) -> Zeroizing<String> {
        let mut secret = self.0.to_bytes();
        let digits = Zeroizing::new(HEXLOWER_PERMISSIVE.encode(secret.as_slice()));
        let text = Zeroizing::new(format!("{MAGIC}\nsecret {}\npublic {}\n", *digits, self.public()));
        secret.zeroize();
        text
    }

    fn open(bytes: &[u8], passphrase: Option<Passphrase>, path: &Path) -> Result<Self, KeyFileError> {
        if bytes.starts_with(AGE_MAGIC) {
            let passphrase =
                passphrase.ok_or_else(|| KeyFileError::PassphraseNeeded { path: path.to_owned() })?;
            return Self::parse(&passphrase.decrypt(bytes, path)?, path);
        }
        Self::parse(bytes, path)
    }

    fn parse(bytes: &[u8], path: &Path) -> Result<Self, KeyFileError> {
        let corrupt = |what| KeyFileError::Corrupt { path: path.to_owned(), what };
        // A key may have passed through an editor, a mail or the `>` of PowerShell, which writes UTF-16.
        let text =
            plain_text(bytes).map_err(|_| corrupt("a letter cannot be read; save the file as UTF-8"))?;
        let text = Zeroizing::new(text.into_owned());
        let mut lines = text.split(['\n', '\r']).map(str::trim).filter(|line| !line.is_empty());
        if lines.next() != Some(MAGIC) {
            return Err(corrupt("the first line is not hailmesh-key-v1"));
        }
        let mut field = |name: &str| {
            let line = lines.next().ok_or_else(|| corrupt("a line is missing"))?;
            let value = line.strip_prefix(name).and_then(|rest| rest.strip_prefix(char::is_whitespace));
            value.map(str::trim_start).ok_or_else(|| corrupt("a line has another name than expected"))
        };
        let secret = unhex(field("secret")?).ok_or_else(|| corrupt("the secret is not 64 digits"))?;
        let public = field("public")?;
        if lines.next().is_some() {
            return Err(corrupt("there is something after the key"));
        }
        let key = Self(SigningKey::from_bytes(&secret));
        if key.public().to_string() == public {
            Ok(key)
        } else {
            Err(corrupt("secret and public do not fit"))
        }
    }
}

fn read(path: &Path) -> Result<Zeroizing<Vec<u8>>, KeyFileError> {
    let explain = |source: io::Error| match source.kind() {
        io::ErrorKind::NotFound => KeyFileError::Missing { path: path.to_owned() },
        io::ErrorKind::FileTooLarge => KeyFileError::Corrupt { path: path.to_owned(), what: TOO_LARGE_TEXT },
        _ => KeyFileError::io("read", path)(source),
    };
    read_within(path, KEY_FILE_LIMIT).map(Zeroizing::new).map_err(explain)
}

fn unhex(text: &str) -> Option<Zeroizing<[u8; 32]>> {
    let digits: &[u8; 64] = text.as_bytes().try_into().ok()?;
    let mut out = Zeroizing::new([0; 32]);
    HEXLOWER_PERMISSIVE.decode_mut(digits, &mut *out).ok()?;
    Some(out)
}
