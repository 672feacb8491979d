//! The simulator's tools: trip files, fitted times, reports, and a co-op's town and day.

mod coop;
mod dispatchers;
mod fit;
mod reports;
mod scenario;
mod trip_files;
