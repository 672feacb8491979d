//! `hailmesh store backup`: a copy of the home of a running fleet.

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::path::Path;

use hailmesh_node::home::{Existing, Home, STORE_FILE, write_private_with};
use serde_json::json;

use super::statement::REQUEST_TIMEOUT;
use crate::client::Client;
use crate::exit::{Exit, Failure};
use crate::fleet_home;
use crate::output::Output;
use crate::output::file::unwritable;

/// The files that describe the running process.
const PROCESS_FILES: [&str; 2] = ["lock", "api.json"];

pub(super) async fn run(home: &Path, dir: &Path, out: Output) -> Result<Exit, Failure> {
    if !fleet_home::is_fleet(home) {
        return Err(Failure::usage(format!("{} is no fleet's home", home.display()))
            .hint("name the fleet's home with --home; to back up a single node, stop it and copy its home"));
    }
    if dir.symlink_metadata().is_ok() {
        return Err(Failure::failed(format!("{} exists already and is not overwritten", dir.display()))
            .hint("name a new folder"));
    }
    // The parent of a bare name is empty.
    let parent = dir.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let parent = parent.canonicalize().map_err(|error| unwritable(parent, &error))?;
    if home.canonicalize().is_ok_and(|home| parent.starts_with(home)) {
        return Err(Failure::usage(format!("{} is inside the fleet's home", dir.display()))
            .hint("name a folder elsewhere, best on another disk"));
    }
    let (fleet, _) = Client::open(home).await?;
    let failed = |error: io::Error| unwritable(dir, &error);
    let draft =
        tempfile::Builder::new().prefix("hailmesh-unfinished-").tempdir_in(&parent).map_err(failed)?;
    // The files come first, because a start refuses a journal that is older than they say.
    copy_folder(home, draft.path(), true)?;
    let mut journal =
        write_private_with(&draft.path().join(STORE_FILE), Existing::Replace, |_| Ok(())).map_err(failed)?;
    fleet.download("/v1/backup", REQUEST_TIMEOUT, &mut journal).await?;
    let bytes = journal.sync_all().and_then(|()| journal.metadata()).map_err(failed)?.len();
    drop(journal);
    fs::rename(draft.path(), dir).map_err(failed)?;
    drop(draft.keep());
    sync_folder(&parent).map_err(failed)?;
    if out.json {
        out.document(&json!({ "dir": dir.display().to_string(), "journal_bytes": bytes }))?;
    } else {
        out.line(format!("the backup is in {}; it holds the keys of all cars", dir.display()))?;
        out.remark(
            "to restore it: put it in the home's place, run `hailmesh store forget`, and start the fleet",
        );
    }
    Ok(Exit::Ok)
}

/// Copies a folder with private modes. A file that the fleet removes meanwhile is left out.
fn copy_folder(from: &Path, to: &Path, has_open_journal: bool) -> Result<(), Failure> {
    let failed = |path: &Path, error: io::Error| {
        Failure::failed(format!("cannot copy {} to the backup: {error}", path.display()))
    };
    // This makes the folder, or an empty one private.
    Home::open(to).map_err(Failure::failed)?;
    for entry in fs::read_dir(from).map_err(|error| failed(from, error))? {
        let name = entry.map_err(|error| failed(from, error))?.file_name();
        let is_journal = has_open_journal && name.to_string_lossy().starts_with(STORE_FILE);
        if is_journal || PROCESS_FILES.iter().any(|file| name == *file) {
            continue;
        }
        let (source, target) = (from.join(&name), to.join(&name));
        if source.is_dir() {
            copy_folder(&source, &target, false)?;
        } else if source.is_file() {
            copy_file(&source, &target).map_err(|error| failed(&source, error))?;
        }
    }
    sync_folder(to).map_err(|error| failed(from, error))
}

fn copy_file(from: &Path, to: &Path) -> io::Result<()> {
    let mut source = match File::open(from) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
        opened => opened?,
    };
    write_private_with(to, Existing::Replace, |file| io::copy(&mut source, file).map(drop)).map(drop)
}

fn sync_folder(path: &Path) -> io::Result<()> {
    if cfg!(unix) { File::open(path)?.sync_all() } else { Ok(()) }
}
