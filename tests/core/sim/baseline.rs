//! Dispatchers: their rules on cities that fit on a page.

use std::assert_matches;
use std::sync::Arc;

use hailmesh_sim::baseline;
use hailmesh_sim::city::RunError;
use hailmesh_sim::outcome::RunOutcome;
use hailmesh_sim::report::Figures;
use hailmesh_sim::roads::{Junction, Link, Roads};
use hailmesh_sim::scenario::{GridCity, Scenario, ScenarioError, TripRequest, VehicleStart};
use hailmesh_types::GeoPoint;

/// A street of junctions 0, 1, 2 …, a minute apart in both directions.
pub(crate) fn street(junctions: u32, cars: &[u32], requests: &[(u64, u32, u32)]) -> Scenario {
    let point = |number: u32| GeoPoint::from_degrees(40.0, -74.0 + f64::from(number) * 0.01).unwrap();
    let link = |from, to| Link { from: Junction(from), to: Junction(to), length_km: 0.5, speed_kmh: 30.0 };
    let links = (1..junctions).flat_map(|to| [link(to - 1, to), link(to, to - 1)]).collect();
    let roads = Roads::new((0..junctions).map(point).collect(), links).unwrap();
    let vehicle = |&number: &u32| VehicleStart { point: point(number), junction: Junction(number), seats: 4 };
    let request = |&(t_s, from, to): &(u64, u32, u32)| TripRequest {
        t_ms: t_s * 1_000,
        from: point(from),
        to: point(to),
        from_junction: Junction(from),
        to_junction: Junction(to),
        party: 1,
    };
    Scenario {
        name: "street".to_owned(),
        roads: Arc::new(roads),
        requests: requests.iter().map(request).collect(),
        vehicles: cars.iter().map(vehicle).collect(),
        hour_ms: 3_600_000,
        drain_ms: 600_000,
        patience_ms: 600_000,
        boarding_ms: 30_000,
        left_out: Vec::new(),
    }
}

fn run(scenario: &Scenario, policy: &str) -> RunOutcome {
    let fleet = u32::try_from(scenario.vehicles.len()).unwrap();
    baseline::run(scenario, fleet, 0, policy.parse().unwrap()).unwrap()
}

/// Car and pickup in seconds of each request.
pub(crate) fn pickups(outcome: &RunOutcome) -> Vec<Option<(u32, u64)>> {
    outcome.rides.iter().map(|ride| Some((ride.vehicle?, ride.picked_up_ms? / 1_000))).collect()
}

#[test]
fn first_come_takes_the_nearest_idle_car_at_once() {
    let outcome = run(&street(10, &[0, 4, 9], &[(100, 6, 9), (101, 5, 0)]), "first-come");
    // Car 1 is two minutes from 6; then car 2, four minutes away, is the nearest to 5.
    assert_eq!(pickups(&outcome), [Some((1, 220)), Some((2, 341))]);
    let first = outcome.rides[0];
    assert_eq!(first.matched_ms, Some(100_000));
    assert_eq!(first.dropped_ms, Some(220_000 + 30_000 + 180_000));
    assert_eq!((first.pickup_ms, first.pickup_m, first.trip_m), (120_000, 1_000, 1_500));
    assert_eq!(first.set_out, Some(Junction(4)));
    assert_eq!((outcome.empty_m, outcome.full_m), (1_000 + 2_000, 1_500 + 2_500));
}

#[test]
fn a_freed_car_goes_to_the_oldest_request_that_it_reaches_in_time() {
    // The only car is at 6 at 390 s. Request 1, six minutes away, would be late by then;
    // request 2 is in time, and older than 3, though 3 is nearer.
    let requests = [(0, 0, 6), (20, 0, 1), (60, 9, 8), (70, 6, 5)];
    let outcome = run(&street(10, &[0], &requests), "first-come");
    // 2 ends at 8 at 570 + 30 + 60 s: 3, two minutes away, was lost at 670 s.
    assert_eq!(pickups(&outcome), [Some((0, 0)), None, Some((0, 570)), None]);
}

#[test]
fn a_car_may_arrive_in_the_last_millisecond_of_patience_but_not_later() {
    let scenario = street(12, &[0], &[(50, 10, 11)]);
    assert_eq!(pickups(&run(&scenario, "first-come")), [Some((0, 650))], "exactly 600 s");
    assert_eq!(pickups(&run(&scenario, "batched:10")), [None], "sent 10 s later it is late");
    let mut impatient = scenario;
    impatient.patience_ms -= 1;
    assert_eq!(pickups(&run(&impatient, "first-come")), [None]);
}

#[test]
fn batches_run_at_multiples_of_the_interval_and_see_earlier_events() {
    let scenario = street(5, &[0], &[(9, 1, 2)]);
    assert_eq!(run(&scenario, "batched:10").rides[0].matched_ms, Some(10_000));
    let scenario = street(5, &[0], &[(10, 1, 2)]);
    assert_eq!(
        run(&scenario, "batched:10").rides[0].matched_ms,
        Some(20_000),
        "in that very moment is too late"
    );
}

#[test]
fn batched_prefers_size_and_then_the_total_and_nearest_pair_the_nearest() {
    // Car 0 at 0, car 1 at 3; requests at 2 and at 11. Only car 1 reaches 11 in time.
    let scenario = street(14, &[0, 3], &[(1, 2, 1), (2, 11, 12)]);
    assert_eq!(pickups(&run(&scenario, "batched:5")), [Some((0, 125)), Some((1, 485))]);
    assert_eq!(pickups(&run(&scenario, "nearest-pair:5")), [Some((1, 65)), None]);
    // Nearest first costs 1 + 5, the other way 2 + 2.
    let scenario = street(14, &[5, 8], &[(1, 7, 1), (2, 10, 12)]);
    assert_eq!(pickups(&run(&scenario, "batched:5")), [Some((0, 125)), Some((1, 125))]);
    assert_eq!(pickups(&run(&scenario, "nearest-pair:5")), [Some((1, 65)), Some((0, 305))]);
}

#[test]
fn a_rider_changes_to_a_car_that_gets_free_nearby() {
    // Car 0 is on its way to 5 when car 1 gets idle there. It has turned round by then, at 2.
    let scenario = street(10, &[0, 6], &[(0, 6, 5), (1, 5, 9), (101, 2, 1)]);
    let outcome = run(&scenario, "rematch:5");
    assert_eq!(pickups(&outcome), [Some((1, 5)), Some((1, 100)), Some((0, 125))]);
    let changed = outcome.rides[1];
    assert_eq!((changed.changes, changed.promised_ms, changed.matched_ms), (1, Some(305_000), Some(100_000)));
    assert_eq!(outcome.rides[2].set_out, Some(Junction(2)));
    assert_eq!(outcome.empty_m, 1_000, "what car 0 drove in vain");
    assert_eq!(pickups(&run(&scenario, "batched:5"))[1], Some((0, 305)));
}

#[test]
fn rematching_leaves_no_matched_rider_without_a_car() {
    // The car passes by request 1 on its way to 0.
    let outcome = run(&street(10, &[5], &[(1, 0, 1), (10, 4, 5)]), "rematch:5");
    assert_eq!(pickups(&outcome), [Some((0, 305)), Some((0, 580))]);
    let city = GridCity { vehicles: 60, riders_per_hour: 500.0, ..GridCity::default() }.generate().unwrap();
    let outcome = run(&city, "rematch:5");
    let changed = outcome.rides.iter().filter(|ride| ride.changes > 0).count();
    assert!(changed > 20, "{changed} changes: the city is no test");
    assert!(outcome.rides.iter().all(|ride| ride.promised_ms.is_some() == ride.picked_up_ms.is_some()));
}

#[test]
fn a_rider_may_get_a_later_car_so_that_another_gets_one_at_all() {
    // Only car 1 reaches 14 in time.
    let scenario = street(20, &[0, 6], &[(1, 4, 3), (6, 14, 15)]);
    let outcome = run(&scenario, "rematch:5");
    assert_eq!(pickups(&outcome), [Some((0, 250)), Some((1, 605))]);
    let figures = Figures::of(&outcome, 0.0);
    assert_eq!((figures.late_share, figures.changes_per_ride), (Some(0.5), Some(0.5)));
    let figures = Figures::of(&run(&scenario, "batched:5"), 0.0);
    assert_eq!((figures.late_share, figures.changes_per_ride), (Some(0.0), Some(0.0)));
}

#[test]
fn idle_cars_come_nearer_to_people_who_wait() {
    // The car is 15 minutes from both requests, which wait for 10.
    let scenario = street(20, &[0], &[(5, 15, 16), (400, 15, 16)]);
    for policy in ["first-come", "batched:5", "rematch:5"] {
        assert_eq!(pickups(&run(&scenario, policy)), [None, None], "{policy}");
        // It sets out after 20 s.
        let outcome = run(&scenario, &format!("{policy}+move"));
        assert_eq!(pickups(&outcome), [None, Some((0, 920))], "{policy}+move");
        assert_eq!(outcome.empty_m, 7_500, "{policy}+move");
    }
}

#[test]
fn drivers_earn_the_fares_of_all_whom_they_picked_up() {
    // 2.50 + 3.60 for 3 km + 1.80 for 6 min. The second ride, 2.50 + 10.80 + 5.40, ends after the run.
    let outcome = run(&street(20, &[1, 1], &[(1, 1, 7), (3_590, 1, 19)]), "batched:5");
    assert_eq!(outcome.rides[1].dropped_ms, None);
    let per_h = (7.90 + 18.70) / 2.0 / (70.0 / 60.0);
    assert_eq!(Figures::of(&outcome, 0.0).earnings_per_h, Some((per_h * 100.0_f64).round() / 100.0));
}

#[test]
fn a_car_without_enough_seats_is_not_sent() {
    let mut scenario = street(10, &[4, 9], &[(1, 5, 6), (2, 5, 6)]);
    scenario.requests[0].party = 5;
    scenario.vehicles[1].seats = 5;
    for policy in ["first-come", "batched:5", "nearest-pair:5", "rematch:5", "rematch:5+move"] {
        let cars: Vec<_> = run(&scenario, policy).rides.iter().map(|ride| ride.vehicle).collect();
        assert_eq!(cars, [Some(1), Some(0)], "{policy}");
    }
}

#[test]
fn every_ride_keeps_the_rules_and_no_car_is_in_two_places() {
    let city = GridCity { vehicles: 60, riders_per_hour: 500.0, ..GridCity::default() }.generate().unwrap();
    for policy in ["first-come", "batched:5", "batched:30", "nearest-pair:7"] {
        let outcome = run(&city, policy);
        let served = outcome.rides.iter().filter(|ride| ride.picked_up_ms.is_some()).count();
        assert!(
            served > 100 && served < city.requests.len(),
            "{policy}: {served} served: scarce, but not nothing"
        );
        let mut by_car = vec![Vec::new(); 60];
        for ride in outcome.rides.iter().filter(|ride| ride.vehicle.is_some()) {
            assert!(ride.wait_ms().unwrap() <= city.patience_ms, "{policy}: {ride:?}");
            by_car[ride.vehicle.unwrap() as usize].push(ride);
        }
        for (car, rides) in by_car.iter_mut().enumerate() {
            rides.sort_by_key(|ride| ride.matched_ms);
            let mut place = city.vehicles[car].junction;
            let mut idle = 0;
            for ride in rides.iter() {
                assert!(ride.matched_ms.unwrap() >= idle, "{policy}: car {car} is sent while at work");
                assert_eq!(ride.set_out, Some(place), "{policy}: car {car}");
                let pickup = city.roads.drive(place, ride.from);
                assert_eq!(ride.picked_up_ms.unwrap(), ride.matched_ms.unwrap() + u64::from(pickup.ms));
                idle =
                    ride.picked_up_ms.unwrap() + 30_000 + u64::from(city.roads.drive(ride.from, ride.to).ms);
                assert!(ride.dropped_ms.is_none_or(|dropped| dropped == idle));
                place = ride.to;
            }
        }
    }
}

#[test]
fn cars_that_turn_and_move_are_never_faster_than_the_roads() {
    let city = GridCity { vehicles: 60, riders_per_hour: 500.0, ..GridCity::default() }.generate().unwrap();
    for policy in ["rematch:5", "rematch:5+move", "batched:30+move", "first-come+move"] {
        let outcome = run(&city, policy);
        let mut places: Vec<_> = city.vehicles.iter().map(|car| (car.junction, 0)).collect();
        let mut served: Vec<_> = outcome.rides.iter().filter(|ride| ride.picked_up_ms.is_some()).collect();
        served.sort_by_key(|ride| ride.picked_up_ms);
        assert!(served.len() > 100, "{policy}: {} served", served.len());
        let mut needed_m = 0;
        for ride in served {
            let (place, idle) = &mut places[ride.vehicle.unwrap() as usize];
            let (picked_up, pickup) = (ride.picked_up_ms.unwrap(), city.roads.drive(*place, ride.from));
            assert!(picked_up >= *idle + u64::from(pickup.ms), "{policy}: {ride:?} from {place} at {idle}");
            assert!(ride.wait_ms().unwrap() <= city.patience_ms, "{policy}: {ride:?}");
            needed_m += u64::from(pickup.m);
            (*place, *idle) = (ride.to, picked_up + 30_000 + u64::from(ride.trip_ms));
        }
        assert!(outcome.empty_m >= needed_m, "{policy}: {} of {needed_m} m", outcome.empty_m);
    }
}

#[test]
fn one_seed_makes_one_trace() {
    let city = GridCity::default().generate().unwrap();
    for policy in ["first-come", "batched:5", "nearest-pair:5", "rematch:5", "first-come+move"] {
        let make = |seed| baseline::run(&city, 100, seed, policy.parse().unwrap()).unwrap();
        assert_eq!(make(3), make(3));
        assert_ne!(make(3).trace_hash, make(4).trace_hash);
    }
}

#[test]
fn invalid_runs_are_refused_with_the_reason() {
    let city = street(3, &[0], &[(1, 0, 1)]);
    let peers = baseline::run(&city, 1, 0, "p2p".parse().unwrap()).unwrap_err();
    assert!(matches!(peers, RunError::Settings(_)) && peers.to_string().contains("first-come"), "{peers}");
    let large = baseline::run(&city, 2, 0, "first-come".parse().unwrap()).unwrap_err();
    assert_matches!(large, RunError::Scenario(ScenarioError::Fleet { fleet: 2, vehicles: 1, .. }));
}
