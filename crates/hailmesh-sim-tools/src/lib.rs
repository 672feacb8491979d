//! Tools on top of the simulator, for the commands of `hailmesh sim`.
//!
//! * [`trip_files`] reads a user's trips and cars, and [`tlc`] the records of New York's taxis.
//! * [`fit`] fits a map's driving times to recorded trips.
//! * [`report`] draws the reports of runs.
//! * [`day`] runs a co-op's day, with its real booking service.
//!
//! Like the simulator, this crate reads no clock, no files and no entropy.
#![forbid(unsafe_code)]

pub mod day;
pub mod fit;
pub mod report;
pub mod tlc;
pub mod trip_files;
