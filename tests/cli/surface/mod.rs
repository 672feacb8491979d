//! What a release offered stays: its commands and flags, routes and fields, configuration keys,
//! migrations and golden vectors. Additions pass; a removal, another type or a new required input
//! fails.
//!
//! `tests/released/COMMIT/surface` holds the record of each release. With `HAILMESH_RELEASE=COMMIT`
//! these tests first write the record of a new one from the current code.

mod api;
mod commands;
mod config;
mod facts;
mod files;
mod lines;

use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};

/// Releases whose records must be there.
const RELEASES: [&str; 10] = [
    "3337542", "9cefeb8", "063f4c3", "396fbe8", "a60c066", "a8a16c0", "5c3be22", "21a8b44", "62d4a77",
    "09f21f6",
];

/// Compares the current code with the file `name` of every release. `record` makes that file for a
/// new release; `faults` takes its text and lists what no longer holds.
fn assert_kept(name: &str, record: impl FnOnce() -> String, faults: impl Fn(&str) -> Vec<String>) {
    let released = root().join("tests/released");
    if let Some(commit) = std::env::var_os("HAILMESH_RELEASE") {
        let folder = released.join(commit).join("surface");
        fs::create_dir_all(&folder).expect("a folder in the repository");
        let mut file = fs::File::create_new(folder.join(name)).expect("a record is written only once");
        file.write_all(record().as_bytes()).expect("room for the record");
    }
    let mut found = Vec::new();
    let folders =
        fs::read_dir(&released).expect("tests/released").map(|entry| entry.expect("readable").path());
    let folders: Vec<PathBuf> = folders.filter(|path| path.is_dir()).collect();
    for commit in RELEASES {
        assert!(folders.contains(&released.join(commit)), "tests/released/{commit} is gone");
    }
    for folder in folders {
        let path = folder.join("surface").join(name);
        let text = fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
        let commit = folder.file_name().unwrap_or_default().display();
        found.extend(faults(&text).iter().map(|fault| format!("{commit}: {fault}")));
    }
    assert!(found.is_empty(), "{} promises of releases are broken:\n{}", found.len(), found.join("\n"));
}

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("the tests lie inside the workspace")
}
