//! Traffic in simulated cities.

use hailmesh_sim::{BuiltIn, City, RideOutcome};

#[test]
fn nodes_and_dispatchers_meet_the_same_traffic_and_know_nothing_of_it() {
    let city = City::grid().drivers(30).riders_per_hour(200.0).minutes(40).traffic();
    let scenario = city.scenario().unwrap();
    let reports = [city.run(), city.dispatch(5, BuiltIn::Batched), city.dispatch(5, BuiltIn::Rematch)];
    reports[0].assert_sound();
    let log_ratio = |ride: &RideOutcome| {
        let took_ms = ride.dropped_ms? - ride.picked_up_ms? - scenario.boarding_ms;
        Some((took_ms as f64 / f64::from(scenario.roads.drive(ride.from, ride.to).ms)).ln())
    };
    for rides in reports.iter().map(|report| &report.run.outcome.rides) {
        let squares: Vec<f64> = rides.iter().filter_map(log_ratio).map(|log| log * log).collect();
        let deviation = (squares.iter().sum::<f64>() / squares.len() as f64).sqrt();
        assert!((0.24..0.4).contains(&deviation), "{deviation}");
        assert!(rides.iter().any(RideOutcome::is_late));
        assert!(rides.iter().all(|ride| ride.wait_ms() <= Some(scenario.patience_ms)));
        for (ours, of_nodes) in rides.iter().zip(&reports[0].run.outcome.rides) {
            assert!(
                log_ratio(ours)
                    .zip(log_ratio(of_nodes))
                    .is_none_or(|(one, other)| (one - other).abs() < 0.05)
            );
        }
    }
}
