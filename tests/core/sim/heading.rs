//! A city in which some drivers are going somewhere.

use hailmesh_sim::City;

#[test]
fn rides_bring_cars_nearer_to_their_goals_and_refusals_break_no_promise() {
    let city = || City::grid().drivers(30).riders_per_hour(90.0).minutes(60).next_ride();
    assert_eq!(city().run().heading_rides().rides, 0);
    let report = city().heading(0.5).run();
    report.assert_sound();
    assert_eq!(report.service_faults(), []);
    let rides = report.heading_rides();
    assert!(rides.nearer > 0 && rides.nearer > 3 * rides.farther, "{rides}");
}
