//! Simulates whole cities with hundreds of production marketplaces, and checks their
//! promises.
//!
//! Each test prints its seed first; the same seed gives the same run.

mod faults;
mod matching;
mod orders;
mod people;
