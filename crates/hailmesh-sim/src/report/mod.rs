//! What came of runs, for people and for programs.
//!
//! Everything here is a function from facts to text: it opens no files and looks at no
//! clock. The same facts always give the same bytes.
//!
//! * [`Figures`]: the figures of one run, named as `hailmesh sim run --json` prints them,
//!   and [`Figures::metric`] to find one by its name;
//! * [`DriverFigures`], [`DriverTable`]: what a run asked of drivers who decide by hand;
//! * [`Group`]: the runs of one policy and one fleet, averaged over their seeds;
//! * [`Summary`], [`Report`]: all runs of a command; a report also holds what its plots and
//!   its map are drawn from, so that it can be drawn again without running anything;
//! * [`rides_csv`], [`Replay`]: files of `--out`;
//! * [`Assertion`], what a run has to reach: `p2p.served_share>=0.98`.

mod assertion;
mod curves;
mod document;
mod drivers;
mod figures;
mod first_car;
mod group;
mod heading;
mod map;
mod replay;
mod rides;
pub mod sample;
mod search_times;

pub use assertion::{Assertion, AssertionError, Failed};
pub use curves::{Bin, Curves, Look};
pub use document::{CURRENCY_LABEL, REPORT_LIMIT, Report, ReportError, Summary};
pub use drivers::{DriverFigures, DriverTable};
pub use figures::{Figures, METRICS, Pickup, Wait, metric_names};
pub use first_car::FirstCar;
pub use group::{Group, groups};
pub use heading::HeadingRides;
pub use map::{Map, MapRide};
pub use replay::Replay;
pub use rides::rides_csv;
pub use search_times::SearchTimes;
