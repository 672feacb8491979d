//! Small JSON documents that outlast a restart.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::io;
use std::sync::Arc;

use futures::future::BoxFuture;
use hailmesh_types::plain_text;
use parking_lot::Mutex;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::error::Error;

/// Keeps bytes under names: the files of a home, or what a browser offers.
pub trait Storage: Debug + Send + Sync {
    /// The bytes under a name; none if there are none.
    ///
    /// # Errors
    /// When they cannot be read.
    fn read(&self, name: &str) -> io::Result<Option<Vec<u8>>>;

    /// As [`Self::read`], for a document that grows with the history, and may not be in memory.
    fn load<'a>(&'a self, name: &'a str) -> BoxFuture<'a, io::Result<Option<Vec<u8>>>> {
        Box::pin(async { self.read(name) })
    }

    /// Replaces the bytes under a name, wholly or not at all. Only the user may read them.
    ///
    /// # Errors
    /// When they are not stored.
    fn write(&self, name: &str, bytes: &[u8]) -> io::Result<()>;

    /// Ends when what was just written is durable, where [`Self::write`] returns earlier.
    fn flush(&self) -> BoxFuture<'_, io::Result<()>> {
        Box::pin(async { Ok(()) })
    }

    /// Where a name is, for messages.
    fn describe(&self, name: &str) -> String;

    /// Whether these are the documents of a fleet's car, which follows the fleet's settings.
    fn is_of_fleet(&self) -> bool {
        false
    }

    /// The names in a folder, each with that folder in front.
    fn list(&self, _folder: &str) -> io::Result<Vec<String>> {
        Ok(Vec::new())
    }

    /// Removes a document, and its folder once that is empty.
    fn remove(&self, _name: &str) -> io::Result<()> {
        Ok(())
    }
}

/// Documents in memory, in one flat folder.
#[derive(Debug, Default)]
pub struct MemoryStorage(Mutex<BTreeMap<String, Vec<u8>>>);

impl Storage for MemoryStorage {
    fn read(&self, name: &str) -> io::Result<Option<Vec<u8>>> {
        Ok(self.0.lock().get(name).cloned())
    }

    fn write(&self, name: &str, bytes: &[u8]) -> io::Result<()> {
        self.0.lock().insert(name.to_owned(), bytes.to_vec());
        Ok(())
    }

    fn describe(&self, name: &str) -> String {
        name.to_owned()
    }
}

/// One document. Without a storage it is empty, and writing it does nothing.
#[derive(Debug, Clone)]
pub struct Document {
    storage: Option<Arc<dyn Storage>>,
    name: String,
}

impl Document {
    /// The document of this name.
    #[must_use]
    pub fn new(storage: Option<Arc<dyn Storage>>, name: &str) -> Self {
        Self { storage, name: name.to_owned() }
    }

    /// A sentence that names the document and what is wrong with it.
    pub(crate) fn explain(&self, error: impl std::fmt::Display) -> String {
        let place = self.storage.as_ref().map_or_else(|| self.name.clone(), |it| it.describe(&self.name));
        format!("{place}: {error}")
    }

    pub(crate) fn is_of_fleet(&self) -> bool {
        self.storage.as_ref().is_some_and(|it| it.is_of_fleet())
    }

    pub(crate) fn bytes(&self) -> Result<Option<Vec<u8>>, String> {
        self.storage.as_ref().map_or(Ok(None), |it| it.read(&self.name)).map_err(|error| self.explain(error))
    }

    /// The content; none if it is missing. It is for documents that the start has [checked](crate::check_documents).
    #[must_use]
    pub fn read<T: DeserializeOwned>(&self) -> Option<T> {
        self.read_whole().inspect_err(|error| tracing::warn!(error, "a file of the home is not read")).ok()?
    }

    /// The content; none if it is missing.
    pub(crate) fn read_whole<T: DeserializeOwned>(&self) -> Result<Option<T>, String> {
        self.parse(self.bytes()?)
    }

    /// The content of a document that grows with the history; none if it is missing.
    pub(crate) async fn load<T: DeserializeOwned>(&self) -> Result<Option<T>, String> {
        let Some(storage) = &self.storage else { return Ok(None) };
        self.parse(storage.load(&self.name).await.map_err(|error| self.explain(error))?)
    }

    fn parse<T: DeserializeOwned>(&self, bytes: Option<Vec<u8>>) -> Result<Option<T>, String> {
        let Some(bytes) = bytes else { return Ok(None) };
        let text = plain_text(&bytes).map_err(|error| self.explain(error.to_string()))?;
        serde_json::from_str(&text)
            .map(Some)
            // The parser's own message may quote a place.
            .map_err(|error| self.explain(format!("damaged in line {}; repair or remove it", error.line())))
    }

    /// Replaces the content.
    ///
    /// # Errors
    /// A sentence that names the document.
    pub fn write(&self, content: &impl Serialize) -> Result<(), String> {
        let Some(storage) = &self.storage else { return Ok(()) };
        let text = serde_json::to_string(content).map_err(|error| self.explain(error))? + "\n";
        storage.write(&self.name, text.as_bytes()).map_err(|error| self.explain(error))
    }

    /// The same, and waits until it would outlast a crash.
    pub(crate) async fn write_durably(&self, content: &(impl Serialize + Sync)) -> Result<(), String> {
        self.write(content)?;
        let Some(storage) = &self.storage else { return Ok(()) };
        storage.flush().await.map_err(|error| self.explain(error))
    }
}

/// A value and its document. One that cannot be read is never overwritten.
#[derive(Debug)]
pub struct Saved<T> {
    document: Document,
    value: Mutex<Result<T, String>>,
}

impl<T: Clone + Default + PartialEq + Serialize + DeserializeOwned> Saved<T> {
    /// Reads the value; a missing document has the default.
    #[must_use]
    pub fn open(document: Document) -> Self {
        Self { value: Mutex::new(document.read_whole().map(Option::unwrap_or_default)), document }
    }

    /// The value, unless its document is damaged.
    pub fn get(&self) -> Result<T, Error> {
        self.value.lock().clone().map_err(Error::Storage)
    }

    /// Changes the value, once the change is stored.
    pub fn change(&self, change: impl FnOnce(&mut T) -> Result<(), Error>) -> Result<T, Error> {
        let mut known = self.value.lock();
        let known = known.as_mut().map_err(|error| Error::Storage(error.clone()))?;
        let mut changed = known.clone();
        change(&mut changed)?;
        if changed != *known {
            self.document.write(&changed).map_err(Error::Storage)?;
            *known = changed.clone();
        }
        Ok(changed)
    }
}
