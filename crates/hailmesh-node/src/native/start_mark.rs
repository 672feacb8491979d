//! Detects a restored, copied or lost journal (P11.8, P16.3).
//!
//! At each start a new random mark goes into the journal and into a file beside it. If the
//! two differ at the next start, one of them is older or comes from another home, and the
//! keys may have signed statements that the journal does not hold. The file holds the old
//! mark as well until the journal has the new one, so that a crash between the two writes
//! does not look like a copy.
//!
//! The code that makes an identity writes the first file, with the mark for "no journal
//! yet", because the key has signed nothing. So a home with an identity but without the
//! file has lost its journal, and so has one whose journal was in memory.

use std::io;
use std::path::Path;

use super::home::{Existing, Home, write_private};
use crate::error::StartError;
use crate::home_types::Mark;

impl Home {
    pub(crate) fn start_marks(&self) -> Result<Vec<Mark>, StartError> {
        read(&self.start_mark()).map_err(|source| StartError::Mark { path: self.start_mark(), source })
    }

    pub(crate) fn set_start_marks(&self, marks: &[Mark]) -> Result<(), StartError> {
        write(&self.start_mark(), marks)
            .map_err(|source| StartError::Mark { path: self.start_mark(), source })
    }
}

/// The marks in the side file; none when there is no file.
pub(crate) fn read(path: &Path) -> io::Result<Vec<Mark>> {
    let bytes = match crate::native::home::read_within(path, crate::native::home::SMALL_FILE_LIMIT) {
        Ok(bytes) => bytes,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        Err(error) => return Err(error),
    };
    // Damaged content matches no journal, which is the safe result.
    Ok(bytes.as_chunks().0.to_vec())
}

/// Writes marks to the side file.
pub(crate) fn write(path: &Path, marks: &[Mark]) -> io::Result<()> {
    write_private(path, marks.as_flattened(), Existing::Replace)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::home_types::agree;

    #[test]
    fn round_trip_and_damage() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("start-mark");
        assert!(read(&path).unwrap().is_empty());
        write(&path, &[[1; 32], [2; 32]]).unwrap();
        assert_eq!(read(&path).unwrap(), [[1; 32], [2; 32]]);
        std::fs::write(&path, b"short").unwrap();
        assert!(!agree(Some([1; 32]), &read(&path).unwrap()));
    }
}
