//! A co-operative, as its staff, members and riders use it. The numbers are those of its six checks; the fifth,
//! with fake cars, is a test of the simulator.
//!
//! * `fleet`: fifty drivers enrol (1), and two are revoked (2).
//! * `refusals`: each wrong profile, credential, vehicle and price has its own error (3).
//! * `outage`: rides go on without the co-op's machine (4); its sign-in and its logs (6).
//! * `desk`: calls and bookings; `corrections`: how their rides are settled after the end.
//! * `edits`: what clerks change in a booking, and what the log says of it; `copies`: a moved or copied office.
//! * `headless`: a member's node without its API.
//! * `maps`: a new map waits for the next profile.
//! * `faults`: a revocation under a full disk, a wrong clock and a restore.
//! * `health`, `backups`: what an operator is told, and what it keeps.
//! * `statements`: a driver's statement, and the co-op's report.

mod backups;
mod copies;
mod corrections;
pub(crate) mod desk;
mod edits;
mod faults;
mod fleet;
mod headless;
mod health;
mod mail;
mod maps;
pub(crate) mod office;
mod outage;
pub(crate) mod people;
pub(crate) mod periods;
mod refusals;
mod statements;
