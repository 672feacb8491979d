//! Tests with real processes of the `hailmesh` program: the example with two terminals,
//! killed processes, exit codes, bad input, logs, and faults of the machine.

mod app;
mod bad_input;
mod bookings;
mod certificates;
mod client;
mod containers;
mod coop;
mod exits;
mod files;
mod itinerary;
mod logs;
mod machine;
mod maps;
mod money;
mod names;
mod notes;
mod one_price;
mod package;
mod payment_codes;
mod people;
mod phones;
mod process;
mod push;
mod releases;
mod restart;
mod routers;
mod screens;
mod settings;
mod sim;
mod site;
mod strangers;
mod surface;
mod upgrade;
mod upgrade_coop;
mod walk;
