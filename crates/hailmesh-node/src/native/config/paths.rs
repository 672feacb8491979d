//! Makes the paths of the configuration mean one place, whatever the working folder.

use std::path::{Path, PathBuf};

/// The keys that name a file, and what stands before the path.
pub(super) const KEYS: [(&str, &str); 4] =
    [("store.url", "sqlite:"), ("app.map", ""), ("app.cert", ""), ("app.key", "")];

/// A path in which a leading `~` is the user's home folder. No shell expands it in a file, in a variable, or
/// behind `=` and `:`. A file that is only in a folder really named `~` is still found.
#[must_use]
pub fn expand_home(path: &Path) -> PathBuf {
    let expanded = from_home(path).filter(|expanded| !is_only_at(path, expanded));
    expanded.unwrap_or_else(|| path.to_owned())
}

/// The place that a path means if relative ones start at `base`, and a warning if the working folder has a
/// file of that name, too. A file that is only there may hold the user's rides, so it stays in use.
pub(super) fn resolve(path: &Path, base: &Path) -> (PathBuf, Option<String>) {
    let absolute = |path: &Path| std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
    let (meant, here) = (absolute(&from_home(path).unwrap_or_else(|| base.join(path))), absolute(path));
    if !here.exists() || here.canonicalize().ok() == meant.canonicalize().ok() {
        return (meant, None);
    }
    let (used, other) = if is_only_at(&here, &meant) { (here, meant) } else { (meant, here) };
    let warning = format!("this is {}, not {}; write the whole path", used.display(), other.display());
    (used, Some(warning))
}

fn from_home(path: &Path) -> Option<PathBuf> {
    let rest = path.strip_prefix("~").ok()?;
    Some(std::env::home_dir()?.join(rest))
}

fn is_only_at(path: &Path, other: &Path) -> bool {
    path.exists() && !other.exists()
}
