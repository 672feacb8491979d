//! The tests of the journal in memory, a key-value store, SQLite and Postgres.
//!
//! `conformance` is the suite that all four pass alike; `random`
//! compares the databases with memory over long random histories. `raw` tests the schema
//! itself, without our code. The rest tests the errors of a single kind: torn, cut or
//! locked files, killed processes, lost servers. `upgrade` opens journals of other versions;
//! `contacts` and `retention` erase contact details.
//!
//! The Postgres tests run against a private server of their own, made with the `initdb` and
//! `postgres` of the machine, or against the address in `HAILMESH_TEST_POSTGRES_URL`: a
//! database made for the purpose, as they leave their schemas there and cut connections.
#![forbid(unsafe_code)]

mod conformance;
mod contacts;
mod crash;
mod files;
mod fleet;
mod key_value;
mod next_ride;
mod orders;
mod place;
mod pooler;
mod postgres;
mod random;
mod raw;
mod released;
mod retention;
mod sample;
mod server;
mod torn;
mod upgrade;
