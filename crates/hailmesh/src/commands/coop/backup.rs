//! `hailmesh coop backup`.

use std::fs;
use std::path::{Path, PathBuf};

use hailmesh_node::home::Home;
use hailmesh_office::{BackupRecipient, Office, PARTIAL_FILE, STORE_FILE};
use jiff::Timestamp;
use jiff::civil::DateTime;
use serde_json::json;

use super::Maps;
use crate::cli::backup::{BackupArgs, RECIPIENT_VARIABLE};
use crate::exit::Failure;
use crate::output::Output;

/// The name of a backup in a series: its time in UTC.
const NAME_FORMAT: &str = "%Y-%m-%dT%H%M%SZ";

pub(super) async fn run(office: &Office, maps: &Maps, args: &BackupArgs, out: Output) -> Result<(), Failure> {
    let dir = args.dir.as_path();
    let map = maps.find(&office.profile()).await.map_err(|failure| Failure {
        message: format!("no backup is made, since it would lack the signed map: {}", failure.message),
        ..failure
    })?;
    let folder = match args.keep {
        Some(_) => dir.join(Timestamp::now().strftime(NAME_FORMAT).to_string()),
        None => dir.to_owned(),
    };
    let recipient = recipient(office, args)?;
    let files = office.backup(&folder, map.as_deref(), recipient.as_ref()).await?;
    let files: Vec<_> = files.iter().map(|file| file.to_string_lossy()).collect();
    if out.json {
        out.document(&json!({ "files": files }))?;
    } else {
        out.line(files.join("\n"))?;
        out.remark(if recipient.is_some() {
            "the backup is encrypted, and only your secret key opens it: keep both on other machines"
        } else {
            "the backup holds the issuer's key and members' personal details: keep it safe, on another machine"
        });
    }
    let Some(keep) = args.keep else { return Ok(()) };
    for old in surplus(dir, &folder, keep.into()) {
        fs::remove_dir_all(&old).map_err(|error| {
            Failure::failed(format!("the backup is made, but {} is not removed: {error}", old.display()))
        })?;
    }
    Ok(())
}

fn recipient(office: &Office, args: &BackupArgs) -> Result<Option<BackupRecipient>, Failure> {
    if args.plain {
        return Ok(None);
    }
    let Some(named) = &args.encrypt_to else {
        let hint = "name the key again with --encrypt-to, or add --plain";
        return office.backup_recipient().map_err(|error| Failure::failed(error).hint(hint));
    };
    remember(office, named);
    Ok(Some(named.clone()))
}

/// Stores the recipient in the service's environment, which a command in a terminal does not have.
pub(super) fn remember_service_recipient(office: &Office) {
    if let Some(recipient) = std::env::var(RECIPIENT_VARIABLE).ok().and_then(|key| key.parse().ok()) {
        remember(office, &recipient);
    }
}

/// A failure stops neither a backup nor the co-op.
fn remember(office: &Office, recipient: &BackupRecipient) {
    if let Err(error) = office.set_backup_recipient(recipient) {
        crate::output::say(format!("warning: later backups will not know their recipient: {error}"));
    }
}

/// The backups of a series beyond the newest `keep`, and the unfinished ones. The new one always stays, whatever
/// the clock says, and so does one that has been run as a home.
fn surplus(series: &Path, new: &Path, keep: usize) -> Vec<PathBuf> {
    let entries = fs::read_dir(series).into_iter().flatten().flatten();
    let dated = entries
        .filter(|entry| DateTime::strptime(NAME_FORMAT, &*entry.file_name().to_string_lossy()).is_ok());
    let is_unused = |path: &PathBuf| Home::open(path).is_ok_and(|home| !home.lock_file().exists());
    let others =
        dated.map(|entry| entry.path()).filter(|path| path != new && path.is_dir()).filter(is_unused);
    let (mut complete, mut unfinished): (Vec<_>, Vec<_>) = others.partition(|path| {
        let store = path.join(STORE_FILE);
        store.exists() || store.with_added_extension("age").exists()
    });
    unfinished.retain(|path| path.join(PARTIAL_FILE).exists());
    complete.sort_unstable();
    complete.into_iter().rev().skip(keep - 1).chain(unfinished).collect()
}
