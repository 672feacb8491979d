//! The fit of a map's times.

use hailmesh_roads::times::{RoutedDrive, TimeModel};
use hailmesh_sim_tools::fit::{Fit, Sample};
use hailmesh_types::{Duration, GeoPoint, Timestamp};

#[test]
fn a_model_tells_nothing_of_a_place_with_under_ten_trips() {
    let [centre, station, farm] =
        ["41.15,-8.61", "41.16,-8.58", "41.35,-8.4"].map(|at| at.parse::<GeoPoint>().unwrap());
    for visits in [9, 10] {
        let trip = |number: u32| {
            let ends = [centre, if number < visits { farm } else { station }];
            let drive = RoutedDrive { ends, start: Timestamp::MIN, time: Duration::from_mins(10) };
            Sample { drive, took: Duration::from_mins(15) }
        };
        let model =
            Fit::of(&TimeModel::around(centre), (0..50).map(trip).collect(), None).unwrap().model.unwrap();
        assert_eq!(model.places_of(farm).any(|place| model.has(place)), visits == 10);
    }
}
