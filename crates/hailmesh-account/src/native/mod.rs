//! An account on an operating system: its documents and its map as files.

mod folder;
mod map_files;

pub use folder::folder;
pub use map_files::MapFiles;
