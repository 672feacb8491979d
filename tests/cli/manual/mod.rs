//! The manual says what the program does: its reference pages are generated, and the README's commands run.

mod commands;
mod guides;
mod readme;
mod reference;

use std::path::{Path, PathBuf};

fn path(from_root: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(from_root)
}

fn read(from_root: &str) -> String {
    std::fs::read_to_string(path(from_root)).expect(from_root)
}
