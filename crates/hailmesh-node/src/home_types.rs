//! What all platforms know of a home: its errors, and the marks that reveal a restored journal (P11.8).

use std::io;
use std::path::PathBuf;

/// Name of the journal.
pub const STORE_FILE: &str = "hailmesh.db";

/// Why a home cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum HomeError {
    /// Another process uses the home.
    #[error("{path} is in use by process {}", pid.map_or_else(|| "(unknown)".to_owned(), |pid| pid.to_string()))]
    AlreadyRunning {
        /// The path of the locked home.
        path: PathBuf,
        /// The id of the process that uses the home, if known.
        pid: Option<u32>,
    },
    /// Other users could read secret files.
    #[error("{path} has mode {mode:o}: others could read it; run `chmod {wanted:o} {path}`", path = path.display())]
    Loose {
        /// The file or folder whose permissions are too loose.
        path: PathBuf,
        /// The permission bits found.
        mode: u32,
        /// The permission bits required.
        wanted: u32,
    },
    /// An error of the system.
    #[error("{action} {path}: {source}", path = path.display())]
    Io {
        /// The failed action.
        action: &'static str,
        /// The file or folder on which the action failed.
        path: PathBuf,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// The system has no default place for a home.
    #[error("no home directory is known: set HAILMESH_HOME or give --home DIR")]
    Nowhere,
}

/// What a home knows that its journal lacks.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Losses {
    /// The period in which rides may be missing, in milliseconds since 1970.
    pub rides_in: Option<std::ops::Range<u64>>,
    /// Whether an earlier store may still hold contact details.
    pub has_earlier_store: bool,
}

pub(crate) const MARK_BYTES: usize = 32;

/// A start mark.
pub(crate) type Mark = [u8; MARK_BYTES];

/// The mark for "no journal yet".
pub(crate) const ABSENT_MARK: Mark = [0; MARK_BYTES];

/// Whether the marks of journal and file agree.
pub(crate) fn agree(journal: Option<Mark>, file: &[Mark]) -> bool {
    file.contains(&journal.unwrap_or(ABSENT_MARK))
}

/// A mark begins with a count of the starts, which tells an older home from an older journal.
fn count_of(mark: &Mark) -> u64 {
    mark.first_chunk().copied().map_or(0, u64::from_be_bytes)
}

/// The mark of the next start.
pub(crate) fn mark_after(last: Option<Mark>, mut random: Mark) -> Mark {
    if let Some((last, count)) = last.zip(random.first_chunk_mut()) {
        *count = count_of(&last).wrapping_add(1).to_be_bytes();
    }
    random
}

/// Whether a journal has had further starts since the last one that a home knows.
pub(crate) fn is_later(journal: Option<Mark>, file: &[Mark]) -> bool {
    let starts =
        journal.zip(file.last()).map(|(journal, home)| count_of(&journal).wrapping_sub(count_of(home)));
    starts.is_some_and(|starts| (1..u64::from(u32::MAX)).contains(&starts))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_crash_between_the_writes_is_forgiven() {
        let (old, new, other) = ([1; 32], [2; 32], [3; 32]);
        assert!(agree(None, &[ABSENT_MARK]));
        assert!(agree(Some(old), &[old]));
        assert!(agree(None, &[ABSENT_MARK, new]));
        assert!(agree(Some(old), &[old, new]) && agree(Some(new), &[old, new]));
        assert!(!agree(Some(other), &[old, new]));
        assert!(!agree(Some(old), &[]) && !agree(None, &[old]));
        // An identity without a known history.
        assert!(!agree(None, &[]));
    }
}
