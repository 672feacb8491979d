//! Tests with whole nodes, real sockets, real stores and the real clock. The tests of the
//! market have the same scenarios on simulated time.
//!
//! Every node listens on a free port of the loopback interface and finds the others only by
//! the addresses it is given, so all tests can run in parallel.

mod approval;
mod attack;
mod bills;
mod book;
mod city;
mod clocks;
mod crowd;
mod deciding;
mod disk;
mod endings;
mod finding;
mod full_relay;
mod hostile;
mod many_relays;
mod partners;
mod privacy;
mod puppet;
mod raw;
mod restart;
mod settle;
mod stalls;
mod stock;
