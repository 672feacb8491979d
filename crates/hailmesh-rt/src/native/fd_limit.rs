//! Limits of this process: every connection needs an open file, and many systems allow only few by
//! default. Windows has no such limits.

use std::fs::File;
use std::io;

use rustix::io::Errno;
#[cfg(unix)]
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// Limits to try: more than a node needs, and that of macOS when it reports none.
#[cfg(unix)]
const WANTED_FILE_COUNTS: [u64; 2] = [65_536, 10_240];
/// The errors for too many open files, of the process and of the system.
const LACK_ERRORS: &[Errno] = &[
    Errno::MFILE,
    #[cfg(unix)]
    Errno::NFILE,
];

/// Raises the soft limit of open files to the hard limit. If that fails, the limit stays.
pub fn raise_limit() {
    #[cfg(unix)]
    for wanted in WANTED_FILE_COUNTS {
        let now = getrlimit(Resource::Nofile);
        let wanted = now.maximum.map_or(wanted, |maximum| maximum.min(wanted));
        if now.current.is_none_or(|current| current >= wanted) {
            return;
        }
        if setrlimit(Resource::Nofile, Rlimit { current: Some(wanted), ..now }).is_ok() {
            return;
        }
    }
}

/// Lets no crash write memory to a disk: it holds keys and tokens.
pub fn forbid_core_dumps() {
    // Without this limit a crash only writes more than it should.
    #[cfg(unix)]
    let _ = setrlimit(Resource::Core, Rlimit { current: Some(0), ..getrlimit(Resource::Core) });
}

/// The limit of open files of this process, if there is one.
#[must_use]
pub fn limit() -> Option<u64> {
    cfg_select! {
        unix => getrlimit(Resource::Nofile).current,
        _ => None,
    }
}

/// Whether this process cannot open another file now.
#[must_use]
pub fn none_left() -> bool {
    File::open("/dev/null")
        .is_err_and(|error| Errno::from_io_error(&error).is_some_and(|errno| LACK_ERRORS.contains(&errno)))
}

/// Whether a text holds the system's own words for too many open files.
#[must_use]
pub fn are_lacking(reason: &str) -> bool {
    LACK_ERRORS
        .iter()
        .any(|errno| reason.contains(&io::Error::from_raw_os_error(errno.raw_os_error()).to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_limit_goes_up_and_never_down() {
        let before = limit();
        raise_limit();
        let after = limit();
        assert!(after >= before || after.is_none(), "{before:?}, then {after:?}");
        assert!(!none_left());
        let lack = io::Error::from_raw_os_error(Errno::MFILE.raw_os_error());
        assert!(are_lacking(&format!("transport: {lack}")) && !are_lacking("connection refused"));
    }
}
