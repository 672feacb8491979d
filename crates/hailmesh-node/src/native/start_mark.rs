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

use super::home::{Home, HomeError, read_small, write_small};
use crate::error::StartError;
use crate::home_types::Mark;

impl Home {
    /// None when there is no file. Damaged content matches no journal, which is the safe result.
    pub(crate) fn start_marks(&self) -> Result<Vec<Mark>, StartError> {
        let path = self.start_mark();
        let bytes = read_small(&path).map_err(HomeError::io("read", &path))?;
        Ok(bytes.unwrap_or_default().as_chunks().0.to_vec())
    }

    pub(crate) fn set_start_marks(&self, marks: &[Mark]) -> Result<(), StartError> {
        let path = self.start_mark();
        Ok(write_small(&path, marks.as_flattened()).map_err(HomeError::io("write", &path))?)
    }
}
