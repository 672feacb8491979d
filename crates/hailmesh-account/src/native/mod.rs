//! An account on an operating system: its documents and its map as files, and the fleet of many accounts.

mod fleet;
mod folder;
mod map_files;
mod periods;
mod shared_map;

pub use fleet::{
    CARS_MAX, COSTLY_CARS_MAX, Car, CarData, CarHost, FIX_TTL_DEFAULT, FeedCursor, Fleet, FleetEntry,
    FleetEvent, FleetEventPage, FleetFeedPage, HandoverOutcome, NODE_FOLDER, Plates, Unmigrated, car_homes,
    open_fleet_journal,
};
pub use folder::folder;
pub use map_files::MapFiles;
pub use periods::{DriverPeriods, own_periods};
pub use shared_map::SharedMap;
