//! An account on an operating system: its documents and its map as files, and the fleet of many accounts.

mod fleet;
mod folder;
mod map_files;
mod periods;
mod shared_map;

pub use fleet::{
    Car, CarHost, FIX_TTL_DEFAULT, Fleet, FleetEntry, FleetEvent, FleetEventPage, FleetFeedPage, Plates,
};
pub use folder::folder;
pub use map_files::MapFiles;
pub use periods::{DriverPeriods, own_periods};
pub use shared_map::SharedMap;
