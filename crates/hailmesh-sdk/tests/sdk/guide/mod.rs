//! The examples of `docs/test-in-a-city.md`.

mod cut;
mod faults;
mod ride;
