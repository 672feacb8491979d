//! An account on an operating system: its documents and its map as files.

mod folder;
mod map_files;
mod periods;

pub use folder::folder;
pub use map_files::MapFiles;
pub use periods::{DriverPeriods, own_periods};
