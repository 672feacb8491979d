//! A busy city, with next rides and without, under nodes and dispatchers.

use std::time::Duration;

use hailmesh_sim::scenario::GridCity;
use hailmesh_sim::{Batch, BuiltIn, City, Dispatcher, Order, Reason, Report};

fn busy() -> City {
    City::grid().drivers(30).riders_per_hour(150.0).minutes(60).traffic()
}

#[test]
fn more_riders_have_a_car_at_once_and_fewer_give_up() {
    let policies: [fn(City) -> Report; 3] = [
        |city| city.run(),
        |city| city.dispatch(5, BuiltIn::Batched),
        |city| city.dispatch(5, BuiltIn::Rematch),
    ];
    for run in policies {
        let [without, with] = [busy(), busy().next_ride()].map(run);
        with.assert_sound();
        assert_eq!(with.service_faults(), []);
        let shares = [&without, &with].map(|report| report.first_car().all_within_30s);
        assert!(shares[1] > shares[0] + 0.1, "{}: {shares:?}", with.name());

        let [without, with] =
            [busy(), busy().next_ride()].map(|city| run(city.search_limit(Duration::from_secs(30))));
        assert_eq!(without.first_car().served_within_30s, 1.0);
        assert!(with.figures().served > without.figures().served, "{with}\n{without}");
    }
}

#[test]
fn a_users_own_dispatcher_sees_only_free_cars() {
    struct Own;
    impl Dispatcher for Own {
        fn assign(&mut self, batch: &Batch<'_>) -> Vec<Order> {
            BuiltIn::Batched.assign(batch)
        }
    }
    let [without, with] = [busy(), busy().next_ride()].map(|city| city.dispatch(5, Own).outcome().trace_hash);
    assert_eq!(without, with);
}

#[test]
fn a_rider_lacks_a_free_car_while_the_only_near_one_rides_past_the_end_of_the_run() {
    let mut scenario =
        GridCity { vehicles: 6, riders_per_hour: 30.0, ..GridCity::default() }.generate().unwrap();
    scenario.boarding_ms = 24 * 3_600_000;
    scenario.patience_ms = 180_000;
    let report = City::from_scenario(scenario.into()).dispatch(5, BuiltIn::Batched);
    assert!(report.reasons().contains(&Some(Reason::NoFreeCar)));
}
