//! Encrypts key files with a passphrase, as age files with scrypt (P17.2). A weakly encrypted file is refused.

use std::io;
use std::path::Path;
use std::sync::Arc;

use hailmesh_node::keys::{KeyCipher, KeyFileError, Passphrase, WORK_LOG2_MAX, WORK_LOG2_MIN};
use secrecy::{ExposeSecret as _, SecretString};
use zeroize::Zeroizing;

/// Work factor of scrypt for writing, as a power of two: about a second.
const WORK_LOG2: u8 = 18;
/// Editors of Windows put it before the text of a passphrase file.
const BYTE_ORDER_MARK: char = '\u{feff}';

/// The passphrase that a user has given as this text.
pub(crate) fn passphrase_of(text: &str) -> Passphrase {
    Arc::new(Scrypt(text.into()))
}

struct Scrypt(SecretString);

impl KeyCipher for Scrypt {
    fn encrypt(&self, plain: &[u8]) -> io::Result<Vec<u8>> {
        let mut recipient = age::scrypt::Recipient::new(unmarked(&self.0).unwrap_or_else(|| self.0.clone()));
        recipient.set_work_factor(WORK_LOG2);
        age::encrypt(&recipient, plain).map_err(io::Error::other)
    }

    fn decrypt(&self, sealed: &[u8], path: &Path) -> Result<Zeroizing<Vec<u8>>, KeyFileError> {
        if self.0.expose_secret().is_empty() {
            return Err(KeyFileError::PassphraseNeeded { path: path.to_owned() });
        }
        // A file may have been encrypted with the mark as a part of its passphrase.
        match unmarked(&self.0).map(|typed| decrypt(sealed, typed, path)) {
            None | Some(Err(KeyFileError::WrongPassphrase { .. })) => decrypt(sealed, self.0.clone(), path),
            Some(plain) => plain,
        }
    }
}

/// A passphrase without the byte order mark before it, which no user can type; none if it has no mark.
fn unmarked(passphrase: &SecretString) -> Option<SecretString> {
    let typed = passphrase.expose_secret().strip_prefix(BYTE_ORDER_MARK)?;
    (!typed.is_empty()).then(|| typed.into())
}

fn decrypt(bytes: &[u8], passphrase: SecretString, path: &Path) -> Result<Zeroizing<Vec<u8>>, KeyFileError> {
    let corrupt = |what| KeyFileError::Corrupt { path: path.to_owned(), what };
    let log2 = work_of(bytes).ok_or_else(|| corrupt("it is not encrypted with a passphrase"))?;
    if !(WORK_LOG2_MIN..=WORK_LOG2_MAX).contains(&log2) {
        return Err(KeyFileError::Work { path: path.to_owned(), log2 });
    }
    let mut identity = age::scrypt::Identity::new(passphrase);
    identity.set_max_work_factor(WORK_LOG2_MAX);
    match age::decrypt(&identity, bytes) {
        Ok(plain) => Ok(Zeroizing::new(plain)),
        Err(age::DecryptError::DecryptionFailed | age::DecryptError::KeyDecryptionFailed) => {
            Err(KeyFileError::WrongPassphrase { path: path.to_owned() })
        }
        Err(age::DecryptError::NoMatchingKeys) => {
            Err(KeyFileError::WrongPassphrase { path: path.to_owned() })
        }
        Err(_) => Err(corrupt("its encrypted part is damaged")),
    }
}

/// The work factor in the header of an age file: `-> scrypt SALT LOG2`.
fn work_of(bytes: &[u8]) -> Option<u8> {
    let head = bytes.get(..bytes.len().min(512))?;
    let line = head.split(|byte| *byte == b'\n').find(|line| line.starts_with(b"-> scrypt "))?;
    std::str::from_utf8(line).ok()?.split(' ').nth(3)?.trim().parse().ok()
}

#[cfg(test)]
mod tests {
    use std::assert_matches;
    use std::fs;

    use hailmesh_node::home::{Existing, Home, write_private};
    use hailmesh_node::keys::IdentityKey;

    use super::*;

    fn new_home() -> (tempfile::TempDir, Home) {
        let dir = tempfile::tempdir().unwrap();
        let home = Home::open(dir.path().join("home")).unwrap();
        (dir, home)
    }

    fn pass(text: &str) -> Option<Passphrase> {
        Some(passphrase_of(text))
    }

    #[test]
    fn a_passphrase_protects_the_key() {
        let (_dir, home) = new_home();
        let key = IdentityKey::load_or_create(&home, pass("correct horse")).unwrap();
        assert!(IdentityKey::is_encrypted(&home).unwrap());
        let bytes = fs::read(home.key()).unwrap();
        assert!(bytes.starts_with(b"age-encryption.org/v1"));
        assert_eq!(IdentityKey::load(&home, pass("correct horse")).unwrap().public(), key.public());
        let wrong = IdentityKey::load(&home, pass("battery")).unwrap_err();
        assert_matches!(wrong, KeyFileError::WrongPassphrase { .. });
        for none in [None, pass("")] {
            let missing = IdentityKey::load(&home, none).unwrap_err();
            assert_matches!(missing, KeyFileError::PassphraseNeeded { .. });
        }
        let mut damaged = bytes;
        *damaged.last_mut().unwrap() ^= 1;
        fs::write(home.key(), &damaged).unwrap();
        let refused = IdentityKey::load(&home, pass("correct horse")).unwrap_err();
        assert_matches!(refused, KeyFileError::Corrupt { .. });
    }

    #[test]
    fn cheap_encryption_is_refused() {
        let (_dir, home) = new_home();
        let mut recipient = age::scrypt::Recipient::new(SecretString::from("x".to_owned()));
        recipient.set_work_factor(10);
        let plain = IdentityKey::ephemeral().unwrap().export(None).unwrap();
        let weak = age::encrypt(&recipient, &plain).unwrap();
        write_private(&home.key(), &weak, Existing::Replace).unwrap();
        let refused = IdentityKey::load(&home, pass("x")).unwrap_err();
        assert_matches!(refused, KeyFileError::Work { log2: 10, .. });
    }

    #[test]
    fn export_and_import_carry_a_key_over() {
        let (_dir, first) = new_home();
        let (_other, second) = new_home();
        let key = IdentityKey::load_or_create(&first, None).unwrap();
        let file = key.export(pass("secret")).unwrap();
        // The mark of an earlier key, whose history is unknown.
        fs::write(second.start_mark(), [0; 32]).unwrap();
        let imported = IdentityKey::import(&second, &file, pass("secret")).unwrap();
        assert_eq!(imported.public(), key.public());
        assert!(first.start_mark().exists() && !second.start_mark().exists(), "an imported key is not new");
        assert!(IdentityKey::is_encrypted(&second).unwrap());
        let again = IdentityKey::import(&second, &file, pass("secret")).unwrap_err();
        assert_matches!(again, KeyFileError::Exists { .. });
        assert_matches!(IdentityKey::create(&first, None), Err(KeyFileError::Exists { .. }));
        assert!(!format!("{key:?}").contains(&key.public().to_string()), "Debug shows a short hash only");
    }
}
