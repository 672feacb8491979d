//! Traffic in simulated cities, and the fit of a map's times.

use hailmesh_roads::times::{RoutedDrive, TimeModel};
use hailmesh_sim::fit::{Fit, Sample};
use hailmesh_sim::{BuiltIn, City, RideOutcome};
use hailmesh_types::{Duration, GeoPoint, Timestamp};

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

#[test]
fn a_model_tells_nothing_of_a_place_with_under_ten_trips() {
    let [centre, station, farm] =
        ["41.15,-8.61", "41.16,-8.58", "41.35,-8.4"].map(|at| at.parse::<GeoPoint>().unwrap());
    for visits in [9, 10] {
        let trip = |number: u32| {
            let ends = [centre, if number < visits { farm } else { station }];
            let drive = RoutedDrive { ends, start: Timestamp::MIN, time: Duration::from_secs(600) };
            Sample { drive, took: Duration::from_secs(900) }
        };
        let model =
            Fit::of(&TimeModel::around(centre), (0..50).map(trip).collect(), None).unwrap().model.unwrap();
        assert_eq!(model.places_of(farm).any(|place| model.has(place)), visits == 10);
    }
}
