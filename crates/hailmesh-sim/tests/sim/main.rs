//! The simulator through its public interface, and marketplaces in it under crashes, faults and attacks.

mod adversaries;
mod baseline;
mod coop;
mod crashes;
mod faults;
mod scenario;
