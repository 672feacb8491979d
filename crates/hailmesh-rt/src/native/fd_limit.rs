//! Limits of this process: every connection needs an open file, and many systems allow only few by
//! default.

use std::fs::File;
use std::io;

use rustix::io::Errno;
use rustix::process::{Resource, getrlimit, setrlimit};

/// More than a node needs, and less than the limit of some systems.
const WANTED: u64 = 65_536;
/// The limit of macOS when it reports none.
const WANTED_LESS: u64 = 10_240;

/// Raises the soft limit of open files to the hard limit. If that fails, the limit stays.
pub fn raise_limit() {
    let now = getrlimit(Resource::Nofile);
    for wanted in [WANTED, WANTED_LESS] {
        let wanted = now.maximum.map_or(wanted, |maximum| maximum.min(wanted));
        if now.current.is_none_or(|current| current >= wanted) {
            return;
        }
        let raised = rustix::process::Rlimit { current: Some(wanted), maximum: now.maximum };
        if setrlimit(Resource::Nofile, raised).is_ok() {
            return;
        }
    }
}

/// Lets no crash write memory to a disk: it holds keys and tokens.
pub fn forbid_core_dumps() {
    let now = getrlimit(Resource::Core);
    // Without this limit a crash only writes more than it should.
    let _ = setrlimit(Resource::Core, rustix::process::Rlimit { current: Some(0), maximum: now.maximum });
}

/// The limit of open files of this process, if there is one.
#[must_use]
pub fn limit() -> Option<u64> {
    getrlimit(Resource::Nofile).current
}

/// Whether this process cannot open another file now.
#[must_use]
pub fn none_left() -> bool {
    File::open("/dev/null")
        .is_err_and(|error| matches!(Errno::from_io_error(&error), Some(Errno::MFILE | Errno::NFILE)))
}

/// Whether a text holds the system's own words for too many open files.
#[must_use]
pub fn are_lacking(reason: &str) -> bool {
    [Errno::MFILE, Errno::NFILE]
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
