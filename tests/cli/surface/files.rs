//! Migrations and golden vectors, by their SHA-256. Each vector has its own, so that a file may
//! gain vectors.

use std::fs;

use serde_json::Value;
use sha2::{Digest as _, Sha256};

use super::facts::Facts;
use super::{assert_kept, root};

/// Hexadecimal digits that are kept of a hash: enough against accidents.
const HASH_DIGITS: usize = 10;

#[test]
fn released_migrations_and_golden_vectors_are_unchanged() {
    let mut now = Facts::default();
    for (path, bytes) in
        ["migrations/office", "migrations/postgres", "migrations/sqlite"].into_iter().flat_map(files)
    {
        now.of(&path).insert(hash(&bytes));
    }
    for (path, bytes) in files("crates/hailmesh-wire/tests/vectors") {
        let mut file: Value = serde_json::from_slice(&bytes).expect(&path);
        file.sort_all_objects();
        for (section, vectors) in file.as_object().expect("sections of vectors") {
            let vectors = vectors.as_array().map_or(std::slice::from_ref(vectors), Vec::as_slice);
            let hashes = vectors.iter().map(|vector| hash(vector.to_string().as_bytes()));
            now.of(&format!("{path} {section}")).extend(hashes);
        }
    }
    assert_kept("files.txt", || now.to_string(), |released| Facts::read(released).broken_by(&now));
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
