//! What ten times as many bookings cost: `cargo bench -p hailmesh-sim-tools --bench bookings`.
//!
//! All days have the same cars and faults, and no other rides.

use hailmesh_sim_tools::day::Day;

#[expect(clippy::disallowed_methods, clippy::disallowed_types, reason = "a benchmark reads the clock")]
fn main() {
    let [none, few, many] = [0, 60, 600].map(|bookings| {
        let mut day = Day::default();
        (day.street_rides, day.calls, day.bookings) = (0, 0, bookings);
        let start = std::time::Instant::now();
        let report = day.run();
        let seconds = start.elapsed().as_secs_f64();
        println!("{bookings} bookings, {seconds:.1} s\n{report}\n");
        seconds
    });
    println!(
        "{:.1} times the time; {:.1} times without that of the empty day",
        many / few,
        (many - none) / (few - none)
    );
    assert!(many <= 10.0 * few);
}
