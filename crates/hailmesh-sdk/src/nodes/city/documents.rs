//! The files of a home in a simulated city.

use std::collections::BTreeMap;
use std::io;
use std::sync::{Mutex, PoisonError};

use hailmesh_account::Storage;

/// Documents in memory, which are durable as soon as they are written.
#[derive(Debug, Default)]
pub(super) struct Documents(Mutex<BTreeMap<String, Vec<u8>>>);

impl Storage for Documents {
    fn read(&self, name: &str) -> io::Result<Option<Vec<u8>>> {
        Ok(self.0.lock().unwrap_or_else(PoisonError::into_inner).get(name).cloned())
    }

    fn write(&self, name: &str, bytes: &[u8]) -> io::Result<()> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).insert(name.to_owned(), bytes.to_vec());
        Ok(())
    }

    fn describe(&self, name: &str) -> String {
        name.to_owned()
    }
}
