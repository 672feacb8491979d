//! A co-op's day: street rides with stops and changes, bookings and calls (P30, P31).
//!
//! Marketplaces, the desk and the members' schedules are the production code, in a [cluster](hailmesh_sim::cluster). Cars
//! drive straight lines in changing traffic, and questions to the desk are calls that can be lost either way.
//!
//! [`Day`] draws demand and faults, and runs them. In a [`Town`], a test chooses its own:
//!
//! ```
//! use hailmesh_sim::cluster::people::{HERE, NEAR, THERE, place};
//! use hailmesh_sim_tools::day::{Habits, Town, Trip};
//!
//! let mut town = Town::new(1);
//! town.add_car(place(HERE).0, Habits::RELIABLE);
//! let there_and_back = Trip::new(place(NEAR).0, place(NEAR).0).via(place(THERE).0);
//! town.book(there_and_back.in_minutes(45)).unwrap();
//! town.run_minutes(120);
//! let report = town.report();
//! assert_eq!((report.on_time, report.violations.len()), (1, 0));
//! ```

mod car;
mod changes;
mod office;
mod passenger;
mod plan;
mod report;
mod town;

pub use car::Habits;
#[doc(inline)]
pub use hailmesh_coop::booking::{BookingId, BookingNews, BookingState, BookingStatus};
pub use office::profile;
pub use passenger::Trip;
pub use plan::Day;
pub use report::{DayReport, RideCounts};
pub use town::Town;

const MINUTE_MS: u64 = 60_000;
