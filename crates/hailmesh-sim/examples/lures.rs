//! What an hour of fake rider offers costs a quiet town whose drivers reposition half of the times that their
//! nodes suggest it (P20.5).
//!
//! `cargo run --release -p hailmesh-sim --example lures`; it takes some minutes.

use std::sync::Arc;

use hailmesh_sim::adversary::Behaviour;
use hailmesh_sim::city::City;

const CARS: u32 = 140;
/// Each publishes 20 rider offers at its place.
const ATTACKERS: u32 = 12;
const PHASE_MS: u64 = 1_200_000;

fn main() {
    let town = City::grid().drivers(CARS).riders_per_hour(300.0).minutes(60);
    let mut corner = Arc::unwrap_or_clone(town.scenario().expect("a valid grid"));
    // With seed 0 the first cars are the fleet, and attackers stand where the next ones do.
    corner.vehicles[CARS as usize..].sort_by_key(|car| car.point.lat_e7() + car.point.lon_e7());
    let corner = City::from_scenario(Arc::new(corner)).drivers(CARS);
    for (name, city, attackers) in [
        ("no attack", &town, 0),
        ("all over the town", &town, ATTACKERS),
        ("in one corner", &corner, ATTACKERS),
    ] {
        let report = city.clone().adversary(Behaviour::FalseWishes, attackers).seed(0).run();
        let outcome = report.outcome();
        let thirds = [0, 1, 2].map(|third| {
            let rides = outcome.rides.iter().filter(|ride| ride.requested_ms / PHASE_MS == third);
            let waits: Vec<u64> = rides.map(|ride| ride.wait_ms().unwrap_or(outcome.patience_ms)).collect();
            waits.iter().sum::<u64>() / waits.len().max(1) as u64 / 1_000
        });
        println!(
            "{name}: {} of {} served, mean wait {:.0} s (by thirds of the hour {thirds:?}), {} empty km",
            report.served(),
            outcome.rides.len(),
            report.mean_wait_s(),
            outcome.empty_m / 1_000
        );
    }
}
