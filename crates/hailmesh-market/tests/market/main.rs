//! The market through its public contract: its parts alone, and marketplaces against each other on
//! simulated time.

mod admission;
mod arrival;
mod bills;
mod book;
mod cards;
mod clocks;
mod common;
mod currencies;
mod edges;
mod estimates;
mod fake_demand;
mod faults;
mod ghosts;
mod handshake;
mod history;
mod matching;
mod nearer;
mod newcomers;
mod notes;
mod outbox;
mod prices;
mod ride;
mod scenarios;
mod sharing;
mod signatures;
mod sleep;
mod strangers;
mod tables;
mod told;
mod verdicts;
mod witness;
mod work;
mod world;
