//! A relay's mail on its disk: a file for each mailbox, named by its address (P33.6).

use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;

use hailmesh_market::mail::{StoredMessage, mailboxes_for};
use hailmesh_types::Timestamp;
use hailmesh_wire::mail::SEALED_BYTES_MAX;

use super::home::{Existing, Home, SMALL_FILE_LIMIT, read_within, write_private};

const MAIL_FOLDER: &str = "mail";
/// A file holds this byte, the time of expiry as `u64be` milliseconds, and the sealed letter.
const FILE_VERSION: u8 = 1;
/// More than `network.relay_phones` can have been in the last run.
const PHONES_MAX: usize = 65_536;

impl Home {
    /// The stored letters. A file that is no letter stays where it is: its sender posts the letter again.
    pub(crate) fn letters(&self) -> Vec<StoredMessage> {
        let files = fs::read_dir(self.dir().join(MAIL_FOLDER)).into_iter().flatten().flatten();
        let files = files.filter(|file| file.file_type().is_ok_and(|kind| kind.is_file()));
        files.filter_map(|file| read_letter(&file.path())).take(mailboxes_for(PHONES_MAX)).collect()
    }

    /// Stores a letter, or deletes the file of an empty one.
    pub(crate) fn set_letter(&self, letter: &StoredMessage) -> io::Result<()> {
        let folder = self.dir().join(MAIL_FOLDER);
        let path = folder.join(file_name(letter.address));
        if letter.sealed.is_empty() {
            return fs::remove_file(path)
                .or_else(|error| if error.kind() == ErrorKind::NotFound { Ok(()) } else { Err(error) });
        }
        fs::create_dir_all(folder)?;
        let bytes = [&[FILE_VERSION][..], &letter.expires.as_millis().to_be_bytes(), &letter.sealed].concat();
        write_private(&path, &bytes, Existing::Replace)
    }
}

fn file_name(address: [u8; 16]) -> String {
    format!("{:032x}", u128::from_be_bytes(address))
}

fn read_letter(path: &Path) -> Option<StoredMessage> {
    let name = path.file_name()?.to_str()?;
    let address = u128::from_str_radix(name, 16).ok()?.to_be_bytes();
    let bytes = read_within(path, SMALL_FILE_LIMIT).ok()?;
    let (expires, sealed) = bytes.strip_prefix(&[FILE_VERSION])?.split_first_chunk()?;
    let expires = Timestamp::from_millis(u64::from_be_bytes(*expires)).ok()?;
    let is_letter = name == file_name(address) && (1..=SEALED_BYTES_MAX).contains(&sealed.len());
    is_letter.then(|| StoredMessage::new(address, expires, sealed.to_vec()))
}
