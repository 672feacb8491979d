//! Changes to files, as the operating system reports them.
//!
//! The process has one watcher, since a user may have only 128 on Linux.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use notify::{Config, Event, EventKindMask, RecommendedWatcher, RecursiveMode, Watcher as _};
use parking_lot::Mutex;
use tokio::sync::Notify;

/// A file counts as changed once its writer has paused for this time.
const SETTLE_TIME: Duration = Duration::from_millis(200);

static WATCHER: Mutex<Option<RecommendedWatcher>> = Mutex::new(None);
/// How some watched names begin, and who listens.
type Listener = (OsString, Arc<Notify>);
/// The listeners, by folder. The watcher's thread takes this lock.
static LISTENERS: Mutex<BTreeMap<PathBuf, Vec<Listener>>> = Mutex::new(BTreeMap::new());

/// Tells when one of some files is written, replaced, moved or removed. Neither a file nor its folder need exist yet.
#[derive(Debug, Default)]
pub struct FileWatch {
    files: Vec<PathBuf>,
    folders: Vec<PathBuf>,
    changed: Arc<Notify>,
}

impl FileWatch {
    /// Watches these files, and those whose names begin like theirs.
    ///
    /// # Errors
    /// When the system allows no further watch.
    pub fn new(files: &[PathBuf]) -> io::Result<Self> {
        let mut watch = Self::default();
        watch.files = files.iter().map(std::path::absolute).collect::<io::Result<_>>()?;
        watch.listen().map_err(|error| {
            io::Error::other(format!("{error}; on Linux, raise the limits `fs.inotify` with sysctl"))
        })?;
        Ok(watch)
    }

    /// Waits for a change since the last call.
    pub async fn changed(&mut self) {
        self.changed.notified().await;
        while super::timeout(SETTLE_TIME, self.changed.notified()).await.is_ok() {}
        // A folder may have come or gone.
        let _as_before = self.listen();
    }

    fn listen(&mut self) -> notify::Result<()> {
        let targets = self.files.iter().filter_map(|file| file.canonicalize().ok());
        for (folder, name) in self.files.iter().cloned().chain(targets).filter_map(|it| nearest_folder(&it)) {
            let mut watcher = WATCHER.lock();
            let watcher = match &mut *watcher {
                Some(watcher) => watcher,
                none => none.insert(RecommendedWatcher::new(
                    tell,
                    Config::default().with_event_kinds(EventKindMask::CORE),
                )?),
            };
            watcher.watch(&folder, RecursiveMode::NonRecursive)?;
            let mut all = LISTENERS.lock();
            let listeners = all.entry(folder.clone()).or_default();
            if !listeners.iter().any(|(known, it)| *known == name && Arc::ptr_eq(it, &self.changed)) {
                listeners.push((name, Arc::clone(&self.changed)));
                self.folders.push(folder);
            }
        }
        Ok(())
    }
}

impl Drop for FileWatch {
    fn drop(&mut self) {
        let mut watcher = WATCHER.lock();
        for folder in &self.folders {
            let mut all = LISTENERS.lock();
            let Some(listeners) = all.get_mut(folder) else { continue };
            listeners.retain(|(_, listener)| !Arc::ptr_eq(listener, &self.changed));
            if listeners.is_empty() {
                all.remove(folder);
                drop(all);
                let _gone = watcher.as_mut().map(|watcher| watcher.unwatch(folder));
            }
        }
    }
}

/// The nearest folder above a file that exists, and the name in it that leads to the file.
fn nearest_folder(file: &Path) -> Option<(PathBuf, OsString)> {
    file.ancestors()
        .find_map(|path| Some((path.parent()?.canonicalize().ok()?, path.file_name()?.to_owned())))
}

fn tell(event: notify::Result<Event>) {
    let (all, paths) = (LISTENERS.lock(), event.map_or_default(|event| event.paths));
    // Events have been lost.
    if paths.is_empty() {
        all.values().flatten().for_each(|(_, listener)| listener.notify_one());
    }
    for path in paths {
        let changed = path.file_name().unwrap_or_default().as_encoded_bytes();
        let beside = path.parent().and_then(|folder| all.get(folder)).into_iter().flatten();
        let named = beside.filter(|(name, _)| changed.starts_with(name.as_encoded_bytes()));
        named.chain(all.get(&path).into_iter().flatten()).for_each(|(_, listener)| listener.notify_one());
    }
}
