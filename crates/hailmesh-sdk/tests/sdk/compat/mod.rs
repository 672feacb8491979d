//! The deprecated ways to order keep working.
#![expect(deprecated, reason = "the subject of these tests")]

mod late_cars;
mod released;
mod searches;
