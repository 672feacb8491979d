//! Detects that a home has moved to another host (P11.9).
//!
//! The home keeps a hash of the host's machine id. If the two differ, the whole home was
//! moved or copied, and its start marks still agree. The node then waits before it offers,
//! so that it hears the original if that still runs. A host without a machine id (most
//! containers) cannot be recognised, and only the start marks of P11.8 protect it.

use std::io;
use std::path::Path;

use hailmesh_wire::prefixed;

use super::home::{Home, HomeError, read_small, write_small};
use crate::error::StartError;

/// Where Linux keeps the id of the machine.
const MACHINE_ID_FILE: &str = "/etc/machine-id";

/// The mark of this host, if it has one.
fn current() -> Option<[u8; 32]> {
    let id = std::fs::read_to_string(MACHINE_ID_FILE).ok()?;
    let id = id.trim();
    (!id.is_empty()).then(|| prefixed("hailmesh-host-v1", &[id.as_bytes()]))
}

impl Home {
    /// Whether this home was last used on another host. Notes this one.
    pub(crate) fn is_on_new_host(&self) -> Result<bool, StartError> {
        let path = self.host_mark();
        Ok(compare(&path, current()).map_err(HomeError::io("update", &path))?)
    }
}

fn compare(path: &Path, current: Option<[u8; 32]>) -> io::Result<bool> {
    let Some(current) = current else { return Ok(false) };
    let known = read_small(path)?;
    if known.as_deref() == Some(&current[..]) {
        return Ok(false);
    }
    write_small(path, &current)?;
    Ok(known.is_some())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_known_home_on_another_host_is_new() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("host-mark");
        assert!(!compare(&path, Some([1; 32])).unwrap(), "the first start");
        assert!(!compare(&path, Some([1; 32])).unwrap());
        assert!(compare(&path, Some([2; 32])).unwrap(), "moved");
        assert!(!compare(&path, Some([2; 32])).unwrap(), "and known from then on");
        assert!(!compare(&path, None).unwrap(), "no machine id, no verdict");
    }
}
