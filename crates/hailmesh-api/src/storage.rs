//! Small JSON documents that outlast a restart: the user's details, sessions, time online and the last offer.

use std::fmt::Debug;
use std::io;
use std::sync::Arc;

use hailmesh_types::plain_text;
use serde::Serialize;
use serde::de::DeserializeOwned;

/// Keeps bytes under names: the files of a home, or what a browser offers.
pub trait Storage: Debug + Send + Sync {
    /// The bytes under a name; none if there are none.
    ///
    /// # Errors
    /// When they cannot be read.
    fn read(&self, name: &str) -> io::Result<Option<Vec<u8>>>;

    /// Replaces the bytes under a name, wholly or not at all. Only the user may read them.
    ///
    /// # Errors
    /// When they are not stored.
    fn write(&self, name: &str, bytes: &[u8]) -> io::Result<()>;

    /// Where a name is, for messages.
    fn describe(&self, name: &str) -> String;
}

/// One document. Without a storage it is empty, and writing it does nothing.
#[derive(Debug, Clone)]
pub(crate) struct Document {
    storage: Option<Arc<dyn Storage>>,
    name: String,
}

impl Document {
    pub(crate) fn new(storage: Option<Arc<dyn Storage>>, name: &str) -> Self {
        Self { storage, name: name.to_owned() }
    }

    /// A sentence that names the document and what is wrong with it.
    pub(crate) fn explain(&self, error: impl std::fmt::Display) -> String {
        let place = self.storage.as_ref().map_or_else(|| self.name.clone(), |it| it.describe(&self.name));
        format!("{place}: {error}")
    }

    pub(crate) fn bytes(&self) -> Result<Option<Vec<u8>>, String> {
        self.storage.as_ref().map_or(Ok(None), |it| it.read(&self.name)).map_err(|error| self.explain(error))
    }

    /// The content; none if it is missing, too large or damaged. The node starts all the same.
    pub(crate) fn read<T: DeserializeOwned>(&self) -> Option<T> {
        let bytes = self.bytes().inspect_err(|error| tracing::warn!(error, "a file of the home is not read"));
        serde_json::from_str(&plain_text(&bytes.ok()??)).ok()
    }

    pub(crate) fn write(&self, content: &impl Serialize) -> Result<(), String> {
        let Some(storage) = &self.storage else { return Ok(()) };
        let text = serde_json::to_string(content).map_err(|error| self.explain(error))? + "\n";
        storage.write(&self.name, text.as_bytes()).map_err(|error| self.explain(error))
    }
}
