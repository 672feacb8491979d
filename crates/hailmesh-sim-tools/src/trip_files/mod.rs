//! Reads a user's trips and cars, from tables as programs and spreadsheets write them.
//!
//! [`Reading`] makes a scenario of any such tables, and [`read_folder`] of the four CSV files of a scenario folder.
//! [`minimum_fleet()`] and [`plan_stands`] say how many cars those trips need, and where.

mod cars;
mod columns;
mod dates;
mod doubts;
mod durations;
mod evidence;
mod field;
mod fixed_stands;
mod folder;
mod hires;
mod minimum_fleet;
mod names;
mod period;
mod places;
mod reading;
mod recorded;
mod records;
mod repeats;
mod row_filter;
mod run_clock;
mod sample;
mod speeds;
mod tables;
mod timeline;
mod times;
mod trips;
mod understood;
mod units;
mod untimed;
mod values;
pub mod zones;

pub use columns::{RECORD_COLUMNS, TRIP_COLUMNS};
pub use dates::{DateOrder, Days};
pub use fixed_stands::plan_stands;
pub use folder::{Files, read_folder};
pub use minimum_fleet::minimum_fleet;
pub use places::Geocoder;
pub use reading::Reading;
pub use recorded::{FittedTrips, RecordedTrips};
pub use speeds::TimeCheck;
pub use tables::{Table, TableFile};
pub use trips::TripFormat;
pub use units::TimeUnit;
pub use untimed::UntimedTrips;

pub(crate) use dates::Written;
pub(crate) use row_filter::RowFilter;
