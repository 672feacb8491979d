//! The web app of riders and drivers: the files of `web/`, embedded in the program.
//!
//! For the crates of this workspace only. A debug build reads the files from the folder, so that a change
//! needs no build.
#![forbid(unsafe_code)]

use std::borrow::Cow;

use rust_embed::RustEmbed;

#[derive(RustEmbed)]
#[folder = "web/"]
struct Files;

/// The content of the file with this path below `web/`.
#[must_use]
pub fn file(path: &str) -> Option<Cow<'static, [u8]>> {
    Files::get(path).map(|file| file.data)
}

/// The codes of the languages that have a catalogue, in order.
#[must_use]
pub fn languages() -> Vec<String> {
    let code = |path: &str| Some(path.strip_prefix("words/")?.strip_suffix(".json")?.to_owned());
    let mut codes: Vec<String> = Files::iter().filter_map(|path| code(&path)).collect();
    codes.sort();
    codes
}
