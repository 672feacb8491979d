//! Marketplaces against each other, on simulated time, through their public contract.

mod arrival;
mod bills;
mod clocks;
mod faults;
mod ghosts;
mod history;
mod lures;
mod matching;
mod nearer;
mod newcomers;
mod outbox;
mod prices;
mod ride;
mod scenarios;
mod sharing;
mod signatures;
mod strangers;
mod told;
mod witness;
mod work;
mod world;
