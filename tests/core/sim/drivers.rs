//! Drivers who decide by hand, at nodes and under dispatchers.

use std::sync::Arc;

use hailmesh_sim::City;
use hailmesh_sim::city::{self, Options, Settings};
use hailmesh_sim::report::{DriverFigures, Figures};
use hailmesh_sim::scenario::{GridCity, Operations};
use hailmesh_sim::{DriverCounts, DriverModel, Report, RunOutcome, Scenario, baseline};

use crate::baseline::{pickups, street};

const DISPATCHERS: [&str; 4] = ["first-come", "batched:5", "nearest-pair:5", "rematch:5"];

fn drivers(decision_s: u32, declined: f64, unanswered: f64) -> DriverModel {
    let mut model = DriverModel::CO_OP;
    model.decision_ms = (decision_s * 1_000, decision_s * 1_000);
    (model.declined, model.unanswered, model.follow) = (declined, unanswered, 0.0);
    model
}

fn run(
    scenario: &Scenario,
    policy: &str,
    drivers: DriverModel,
    most: Option<u8>,
) -> (RunOutcome, DriverCounts) {
    let fleet = u32::try_from(scenario.vehicles.len()).unwrap();
    let mut options = Options::default();
    (options.drivers, options.is_relayed) = (Some(drivers), true);
    let settings = Settings { loss: 0.0, verify_receipts: true, ..Settings::default() };
    let scenario = Arc::new(scenario.clone());
    let case = (policy.parse().unwrap(), fleet, 0);
    let report =
        Report::of_policy(&scenario, &Operations::default(), &settings, &options, case, most, &mut |_| {})
            .unwrap();
    assert_eq!(report.run.violations, []);
    (report.run.outcome, report.asked.unwrap())
}

fn town() -> Scenario {
    let size = GridCity { blocks_x: 12, blocks_y: 8, hours: 0.5, ..GridCity::default() };
    GridCity { vehicles: 30, riders_per_hour: 220.0, ..size }.generate().unwrap()
}

#[test]
fn the_time_to_decide_delays_the_pickup_on_both_sides() {
    let scenario = street(3, &[0], &[(1, 1, 2)]);
    for policy in DISPATCHERS.into_iter().chain(["p2p"]) {
        let pickup_ms = |seconds| {
            let (outcome, counts) = run(&scenario, policy, drivers(seconds, 0.0, 0.0), None);
            assert_eq!((counts.shown, counts.yeses), (1, 1), "{policy}");
            outcome.rides[0].picked_up_ms.unwrap()
        };
        let delay_ms = pickup_ms(12) - pickup_ms(2);
        assert!(delay_ms.abs_diff(10_000) < 1_000, "{policy}: {delay_ms} ms");
    }
}

#[test]
fn a_driver_who_has_declined_is_not_shown_that_rider_again() {
    let scenario = street(4, &[0, 1, 2], &[(1, 1, 3)]);
    for policy in DISPATCHERS.into_iter().chain(["p2p"]) {
        let (outcome, counts) = run(&scenario, policy, drivers(3, 1.0, 0.0), None);
        assert_eq!((pickups(&outcome), counts.shown, counts.yeses), (vec![None], 3, 0), "{policy}");
    }
}

#[test]
fn a_driver_sees_one_request_at_a_time() {
    // The first trip outlasts the patience of the others.
    let scenario = street(14, &[0], &[(1, 0, 13); 3]);
    for policy in DISPATCHERS.into_iter().chain(["p2p"]) {
        let (outcome, counts) = run(&scenario, policy, drivers(8, 0.0, 0.0), None);
        let served = pickups(&outcome).into_iter().flatten().count();
        assert_eq!((served, counts.shown, counts.yeses), (1, 1, 1), "{policy}");
    }
}

#[test]
fn an_unanswered_offer_keeps_the_screen_until_it_expires() {
    // Offers at 5 s, 20 s and so on, while 3 s to decide and a drive of 60 s end by 601 s. The second rider
    // adds none.
    let scenario = street(3, &[0], &[(1, 1, 2), (1, 1, 2)]);
    let (outcome, counts) = run(&scenario, "batched:5", drivers(3, 0.0, 1.0), None);
    assert_eq!((pickups(&outcome), counts.shown), (vec![None, None], 36));
}

#[test]
fn both_sides_have_the_shares_of_the_model() {
    for policy in ["p2p", "batched:5"] {
        // Without time to decide no request is withdrawn before its answer.
        let (outcome, counts) = run(&town(), policy, drivers(0, 0.2, 0.1), Some(1));
        let yes_share = counts.yeses as f64 / counts.shown as f64;
        assert!((0.6..0.8).contains(&yes_share), "{policy}: {counts:?}");
        assert!(Figures::of(&outcome, 0.0).served_share > Some(0.9), "{policy}");
    }
}

#[test]
fn the_first_yes_of_several_wins_and_clears_the_other_screens() {
    let scenario = street(9, &[0, 0, 0, 0, 8], &[(1, 1, 2)]);
    for policy in DISPATCHERS {
        for (most, shown) in [(1, 1), (3, 3), (5, 4)] {
            let (outcome, counts) = run(&scenario, policy, drivers(3, 0.0, 0.0), Some(most));
            assert_eq!((counts.shown, counts.yeses), (shown, 1), "{policy}: the far car gets no offer");
            assert!(outcome.rides[0].picked_up_ms.is_some());
        }
    }
}

#[test]
fn the_better_way_to_offer_is_reported() {
    let plenty =
        GridCity { blocks_x: 4, blocks_y: 4, vehicles: 100, ..GridCity::default() }.generate().unwrap();
    for (scenario, model, better) in
        [(&plenty, DriverModel::CO_OP, baseline::SEVERAL_DRIVERS), (&town(), drivers(0, 0.0, 0.0), 1)]
    {
        let ways = [1, baseline::SEVERAL_DRIVERS].map(|most| run(scenario, "batched:5", model, Some(most)));
        let best = run(scenario, "batched:5", model, None);
        let wait_s = |outcome| Figures::of(outcome, 0.0).wait_s.all_mean;
        assert_eq!(best.1.offered_to, Some(better));
        assert!(ways.contains(&best) && ways.iter().all(|way| wait_s(&best.0) <= wait_s(&way.0)));
    }
}

/// Otherwise the luck of a small fleet's first answers repeats in every town and demand, and no mean evens it out.
#[test]
fn a_drivers_first_answer_differs_between_demands() {
    let is_served = |at_s: &u64| {
        let (outcome, _) = run(&street(3, &[0], &[(*at_s, 1, 2)]), "p2p", drivers(2, 0.5, 0.0), None);
        outcome.rides[0].picked_up_ms.is_some()
    };
    let served = (1..=40).filter(is_served).count();
    assert!((10..=30).contains(&served), "{served}");
}

#[test]
fn rematch_lets_a_car_go_only_at_the_yes_of_the_next() {
    // Car 0 is on its way to 5 when car 1 gets idle there, at 98 s.
    let scenario = street(10, &[0, 6], &[(0, 6, 5), (1, 5, 9)]);
    let (outcome, counts) = run(&scenario, "rematch:5", drivers(3, 0.0, 0.0), Some(1));
    assert_eq!(pickups(&outcome), [Some((1, 8)), Some((1, 103))]);
    let figures = DriverFigures::of(&outcome, &counts);
    assert_eq!(figures.requests_shown_per_ride, Some(1.5));
    assert_eq!(
        (figures.yeses_in_vain_per_ride, figures.yeses_lost_to_changes_per_ride),
        (Some(0.5), Some(0.5))
    );

    let (outcome, _) = run(&town(), "rematch:5", DriverModel::CO_OP, None);
    assert!(outcome.rides.iter().filter(|ride| ride.changes > 0).count() > 5, "the town is no test");
    assert!(outcome.rides.iter().all(|ride| ride.promised_ms.is_some() == ride.picked_up_ms.is_some()));
}

#[test]
fn no_car_of_a_dispatcher_has_two_rides_and_none_is_late() {
    for policy in DISPATCHERS.into_iter().chain(["first-come+move", "rematch:5+move"]) {
        for most in [1, 3] {
            let (outcome, _) = run(&town(), policy, DriverModel::CO_OP, Some(most));
            let mut rides: Vec<_> = outcome.rides.iter().filter(|ride| ride.vehicle.is_some()).collect();
            rides.sort_by_key(|ride| (ride.vehicle, ride.matched_ms));
            assert!(rides.len() > 80 && rides.iter().all(|ride| ride.wait_ms() <= Some(600_000)), "{policy}");
            for pair in rides.array_windows().filter(|[before, after]| before.vehicle == after.vehicle) {
                assert!(pair[0].dropped_ms.unwrap() <= pair[1].matched_ms.unwrap(), "{policy}: {pair:?}");
            }
        }
    }
}

#[test]
fn idle_cars_of_a_dispatcher_move_if_their_drivers_follow() {
    // The rider is too far away to be served, but near enough to draw a car.
    let scenario = street(14, &[0], &[(1, 12, 13)]);
    let empty_m = |follow| {
        let mut model = DriverModel::CO_OP;
        model.follow = follow;
        run(&scenario, "batched:5+move", model, None).0.empty_m
    };
    assert_eq!((empty_m(0.0), empty_m(1.0)), (0, 6_000));
}

#[test]
fn attackers_break_no_promise_to_drivers_who_decide() {
    let size = GridCity { blocks_x: 12, blocks_y: 8, ..GridCity::default() };
    let city = City::of(size).drivers(30).riders_per_hour(150.0).minutes(10);
    let report = city.acceptance(0.7).adversaries(0.45).run();
    report.assert_sound();
    assert!(report.served_share() > 0.8, "{report}");
}

#[test]
fn a_car_that_loses_its_rider_drives_on_to_the_next_junction() {
    // Car 0 is in its second street of 500 m when car 1 gets idle beside its rider.
    let scenario = street(10, &[1, 6], &[(0, 6, 5), (10, 5, 9)]);
    for policy in ["rematch:5", "p2p"] {
        let (outcome, _) = run(&scenario, policy, drivers(3, 0.0, 0.0), Some(1));
        assert_eq!((outcome.rides[1].changes, outcome.empty_m), (1, 1_000), "{policy}");
    }
}

#[test]
fn a_trip_under_way_at_the_end_counts_in_full_on_both_sides() {
    let mut scenario = street(14, &[0], &[(1, 1, 13)]);
    (scenario.hour_ms, scenario.drain_ms) = (100_000, 100_000);
    let [nodes, dispatcher] =
        ["p2p", "batched:5"].map(|policy| run(&scenario, policy, drivers(2, 0.0, 0.0), None).0);
    assert!(nodes.rides[0].dropped_ms.is_none() && nodes.full_m > 0);
    assert_eq!((nodes.empty_m, nodes.full_m), (dispatcher.empty_m, dispatcher.full_m));
}

#[test]
fn cars_drive_no_farther_to_pickups_than_a_dispatchers_and_hidden_ones_by_less_than_half_their_cell() {
    /// Half the edge of the cell that hides the start of a shift.
    const HALF_EDGE_M: u64 = 265;
    let size = GridCity { blocks_x: 12, blocks_y: 8, hours: 0.25, ..GridCity::default() };
    let scenario = Arc::new(GridCity { vehicles: 60, riders_per_hour: 160.0, ..size }.generate().unwrap());
    let willing = drivers(3, 0.0, 0.0);
    let dispatcher = run(&scenario, "batched:5", willing, None).0;
    for hide_start in [false, true] {
        let (mut options, mut settings) = (Options::default(), Settings::default());
        (options.drivers, settings.node) =
            (Some(willing), hailmesh_market::Config { hide_start, ..Default::default() });
        assert_eq!(settings.has_real_node_settings(), hide_start);
        let nodes = city::run(&scenario, &settings, &options, 60, 0).unwrap().run.outcome;
        let margin_m =
            if hide_start { HALF_EDGE_M * nodes.rides.len() as u64 } else { dispatcher.empty_m * 15 / 100 };
        println!("{} rides: {} m and {} m", nodes.rides.len(), nodes.empty_m, dispatcher.empty_m);
        assert!(nodes.empty_m <= dispatcher.empty_m + margin_m);
    }
    assert!(Settings::default().has_real_node_settings());
}

#[test]
fn the_promised_time_counts_from_the_start_of_the_run_on_both_sides() {
    let scenario = street(4, &[0], &[(1, 2, 3)]);
    for policy in ["p2p", "batched:5"] {
        let ride = run(&scenario, policy, drivers(2, 0.0, 0.0), None).0.rides[0];
        assert!(
            ride.promised_ms.unwrap().abs_diff(ride.picked_up_ms.unwrap()) <= 31_000,
            "{policy}: {ride:?}"
        );
    }
}
