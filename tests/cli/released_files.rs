//! The migrations and golden vectors of releases never change. `tests/released/COMMIT/files.txt` has their SHA-256, and
//! each vector has its own, so that a file may gain vectors. `HAILMESH_RELEASE=COMMIT` writes that record for a new release.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::Write as _;
use std::path::Path;

use serde_json::Value;
use sha2::{Digest as _, Sha256};

/// Hexadecimal digits that are kept of a hash: enough against accidents.
const HASH_DIGITS: usize = 10;

#[test]
fn released_migrations_and_golden_vectors_are_unchanged() {
    let now = hashes();
    let released = root().join("tests/released");
    if let Some(commit) = std::env::var_os("HAILMESH_RELEASE") {
        fs::create_dir_all(released.join(&commit)).expect("a folder in the repository");
        let mut record = fs::File::create_new(released.join(commit).join("files.txt")).expect("a new record");
        for (name, hashes) in &now {
            writeln!(record, "{name}: {}", Vec::from_iter(hashes.clone()).join("; ")).expect("room");
        }
    }
    let releases = fs::read_dir(&released).expect("tests/released").flatten().map(|entry| entry.path());
    for release in releases.filter(|path| path.is_dir()) {
        let record = fs::read_to_string(release.join("files.txt")).expect("each release has a record");
        for (name, hashes) in record.lines().filter_map(|line| line.split_once(": ")) {
            let is_kept = |hash| now.get(name).is_some_and(|now| now.contains(hash));
            assert!(hashes.split("; ").all(is_kept), "{name} has changed since {}", release.display());
        }
    }
}

/// The hash of each migration, and those of the vectors in each section of a file.
fn hashes() -> BTreeMap<String, BTreeSet<String>> {
    let migrations =
        ["migrations/office", "migrations/postgres", "migrations/sqlite"].into_iter().flat_map(files);
    let mut all: BTreeMap<_, _> = migrations.map(|(path, bytes)| (path, [hash(&bytes)].into())).collect();
    for (path, bytes) in files("crates/hailmesh-wire/tests/vectors") {
        let mut file: Value = serde_json::from_slice(&bytes).expect(&path);
        file.sort_all_objects();
        for (section, vectors) in file.as_object().expect("sections of vectors") {
            let vectors = vectors.as_array().map_or(std::slice::from_ref(vectors), Vec::as_slice);
            let hashes = vectors.iter().map(|vector| hash(vector.to_string().as_bytes()));
            all.insert(format!("{path} {section}"), hashes.collect());
        }
    }
    all
}

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("the tests lie inside the workspace")
}

/// The files of a folder of the repository, each with its path from the root.
fn files(folder: &str) -> Vec<(String, Vec<u8>)> {
    let entries = fs::read_dir(root().join(folder)).expect(folder).map(|entry| entry.expect(folder));
    let read = |entry: fs::DirEntry| {
        (format!("{folder}/{}", entry.file_name().display()), fs::read(entry.path()).expect(folder))
    };
    entries.map(read).collect()
}

fn hash(bytes: &[u8]) -> String {
    let digits = Sha256::digest(bytes).into_iter().flat_map(|byte| [byte >> 4, byte & 15]);
    digits.take(HASH_DIGITS).filter_map(|digit| char::from_digit(digit.into(), 16)).collect()
}
