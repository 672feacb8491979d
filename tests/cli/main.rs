//! Tests with real processes of the `hailmesh` program: the example with two terminals,
//! killed processes, exit codes, bad input, logs, and faults of the machine.

mod app;
mod bad_input;
mod bookings;
mod certificates;
mod client;
mod compat;
mod containers;
mod coop;
mod database;
mod exits;
mod far_car;
mod files;
mod fleet_size;
mod itinerary;
mod live;
mod logs;
mod machine;
mod manual;
mod maps;
mod money;
mod names;
mod next_ride;
mod notes;
mod one_price;
mod order_store;
mod orders;
mod overwriting;
mod own_trips;
mod package;
mod partners;
mod payment_codes;
mod people;
mod periods;
mod phones;
mod process;
mod push;
mod recorded_times;
mod releases;
mod restart;
mod routers;
mod screens;
mod served_city;
#[expect(dead_code, reason = "shared with the tests of the store")]
#[path = "../store/server.rs"]
mod server;
mod service;
mod settings;
mod shift_start;
mod sim;
mod site;
mod strangers;
mod surface;
mod upgrade;
mod upgrade_coop;
mod walk;
