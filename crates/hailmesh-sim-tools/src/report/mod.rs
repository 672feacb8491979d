//! The reports of runs, drawn from the simulator's figures. The same figures always give the same bytes.
//!
//! * [`verdict()`], [`UnservedTable`]: how the policies compare, and why riders got no car;
//! * [`Answer`]: how many cars a taxi company needs;
//! * [`html()`], [`markdown()`], [`trips_geojson`]: files of `--out`.

mod answer;
mod charts;
mod columns;
mod html;
mod markdown;
mod trips;
mod verdict;

pub use answer::{Answer, ServiceLevel};
pub use columns::{Column, LEGEND, NODES, PEOPLE};
pub use html::html;
pub use markdown::markdown;
pub use trips::{EPOCH_S, trips_geojson};
pub use verdict::{UnservedTable, verdict};
