//! Rules, prices and dispatchers of one's own in small cities.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::time::Duration;

use hailmesh_market::rules::{Car, DriverRule, Request, RiderRule, Surroundings};
use hailmesh_sim::scenario::GridCity;
use hailmesh_sim::{Batch, BuiltIn, City, Dispatcher, Order, Report};
use hailmesh_types::{GeoPoint, Money, Tariff};

fn grid() -> GridCity {
    GridCity {
        blocks_x: 10,
        blocks_y: 8,
        riders_per_hour: 90.0,
        hours: 0.2,
        vehicles: 16,
        ..GridCity::default()
    }
}

fn town() -> City {
    City::of(grid())
}

fn corner() -> GeoPoint {
    GeoPoint::from_degrees(40.0, -74.0).unwrap()
}

/// The share of rides whose car set out near the corner.
fn from_corner(report: &Report) -> f64 {
    let roads = grid().generate().unwrap().roads;
    let starts = report.outcome().rides.iter().filter_map(|ride| ride.set_out);
    starts.filter(|start| roads.point(*start).distance_m(corner()) < 500.0).count() as f64
        / report.served() as f64
}

struct Surge(f64);
impl DriverRule for Surge {
    fn surge(&self, _: &Surroundings<'_>) -> Option<f64> {
        Some(self.0)
    }
}

#[test]
fn rules_that_override_nothing_change_nothing() {
    struct Plain;
    impl DriverRule for Plain {}
    impl RiderRule for Plain {}
    for follow in [0.0, 0.5] {
        let city =
            town().riders_per_hour(400.0).churn_per_min(0.05).with(|settings| settings.follow = follow);
        assert_eq!(city.run().figures(), city.driver_rule(1.0, Plain).rider_rule(1.0, Plain).run().figures());
    }
}

#[test]
fn a_car_refuses_by_its_rule_also_after_a_restart() {
    struct Never;
    impl DriverRule for Never {
        fn takes(&self, _: &Request, _: &Surroundings<'_>) -> bool {
            false
        }
    }
    let report = town().driver_rule(0.25, Never).restart_all(2).run();
    let rules = report.by_rule();
    assert_eq!((rules["Never"].cars, rules["Never"].rides), (4, 0), "{report}");
    assert!(report.served_share() > 0.9 && report.to_string().contains("\nNever "), "{report}");
}

#[test]
fn a_car_drives_to_where_its_rule_waits() {
    struct Rank;
    impl DriverRule for Rank {
        fn waits_at(&self, _: Option<GeoPoint>, _: &Surroundings<'_>) -> Option<GeoPoint> {
            Some(corner())
        }
    }
    let city = town().minutes(30).riders_per_hour(40.0).with(|settings| settings.follow = 0.0);
    let shares = [city.run(), city.driver_rule(1.0, Rank).run()].map(|report| from_corner(&report));
    assert!(shares[1] > shares[0] + 0.2, "{shares:?}");
}

#[test]
fn a_surge_earns_more_and_a_riders_rule_chooses_among_prices() {
    struct Dearest;
    impl RiderRule for Dearest {
        fn cost(&self, car: &Car, _: Duration) -> Option<Duration> {
            Some(Duration::from_secs(100_000 - 10 * car.fare.amount.minor()))
        }
    }
    let city = town().fare_limit(4.0).driver_rule(0.5, Surge(1.0)).driver_rule(0.5, Surge(2.0));
    let (usual, lavish) = (city.run(), city.rider_rule(1.0, Dearest).run());
    assert!(lavish.by_rule()["Surge 2"].rides > usual.by_rule()["Surge 2"].rides, "{usual}\n{lavish}");
    assert!(lavish.by_rider_rule()["Dearest"].earnings > 1.2 * usual.earnings(), "{usual}\n{lavish}");
}

#[test]
fn tariffs_and_limits_matter_at_nodes_and_under_dispatchers() {
    let runs: [fn(City) -> Report; 2] = [|city| city.run(), |city| city.dispatch(5, BuiltIn::Batched)];
    for run in runs {
        let (usual, dear) = (run(town()), town().tariff(Tariff { surge: 2_000, ..Tariff::default() }));
        let [rich, mixed, poor] =
            [4.0..=4.0, 1.0..=3.0, 1.1..=1.1].map(|limit| run(dear.clone().fare_limit(limit)));
        assert!(rich.earnings() > 1.7 * usual.earnings(), "{usual}\n{rich}");
        assert!(poor.served() == 0 && (1..rich.served()).contains(&mixed.served()), "{poor}\n{mixed}");
        let limit = Money::read("6 USD", None).unwrap();
        let short = run(town().fare_limit(limit));
        assert!((1..usual.served()).contains(&short.served()), "{short}");
        assert!((0..100).filter_map(|request| short.fare(request)).all(|fare| fare.amount <= limit.amount));
    }
}

/// Answers that depend on a seed and on the question.
struct Wild(u64);

impl Wild {
    fn pick<T: Copy>(&self, question: impl Hash, answers: &[T]) -> T {
        let mut hasher = DefaultHasher::new();
        (self.0, question).hash(&mut hasher);
        answers[hasher.finish() as usize % answers.len()]
    }
}

impl DriverRule for Wild {
    fn takes(&self, _: &Request, around: &Surroundings<'_>) -> bool {
        self.pick(around.idle_time(), &[true, true, false])
    }

    fn surge(&self, around: &Surroundings<'_>) -> Option<f64> {
        Some(self.pick(around.idle_time(), &[f64::NAN, f64::INFINITY, f64::MIN, 0.0, 1.3, 1e300]))
    }

    fn waits_at(&self, _: Option<GeoPoint>, around: &Surroundings<'_>) -> Option<GeoPoint> {
        let (lat, lon) =
            self.pick(around.idle_time(), &[(90.0, 0.0), (-40.0, 106.0), (0.0, 180.0), (39.995, -74.0)]);
        GeoPoint::from_degrees(lat, lon).ok()
    }
}

impl RiderRule for Wild {
    fn cost(&self, car: &Car, usual: Duration) -> Option<Duration> {
        self.pick((car.driver, usual), &[None, Some(Duration::ZERO), Some(Duration::MAX), Some(usual)])
    }
}

#[test]
fn wild_rules_keep_a_city_sound() {
    for seed in 0..4 {
        let city = town()
            .seed(seed)
            .demand_seed(seed)
            .churn_per_min(0.05)
            .loss(0.05)
            .acceptance(Wild(seed).pick(0, &[0.8, 1.0]));
        let report = city.driver_rule(0.8, Wild(seed)).rider_rule(0.8, Wild(seed)).run();
        report.assert_sound();
        assert!(report.by_rule()["Wild"].rides > 0, "{report}");
    }
}

struct Mine(fn(&Batch<'_>) -> Vec<Order>);
impl Dispatcher for Mine {
    fn assign(&mut self, batch: &Batch<'_>) -> Vec<Order> {
        self.0(batch)
    }
}

#[test]
fn a_dispatcher_runs_under_its_own_name() {
    let mine = town().dispatch(5, Mine(|batch| BuiltIn::Batched.assign(batch)));
    let batched = town().dispatch(5, BuiltIn::Batched);
    mine.assert_that("Mine.wait_s.mean == batched.wait_s.mean", &[&batched]);
    assert!(mine.rides_csv(&[]).contains("\nMine,16,") && mine.to_string().starts_with("Mine"));
    let moved = town().dispatch(
        5,
        Mine(|batch| match batch.requests().len() {
            0 => batch.cars().map(|car| Order::Move { car: car.id, to: corner() }).collect(),
            _ => BuiltIn::FirstCome.assign(batch),
        }),
    );
    assert!(from_corner(&moved) > from_corner(&mine) + 0.2);
}

#[test]
fn impossible_orders_and_ignored_settings_are_errors() {
    let order = |assign| town().try_dispatch(5, Mine(assign));
    for (result, named) in [
        (order(|_| vec![Order::Serve { car: 99, request: 0 }]), "(Mine at 5 s): expected a car of the batch"),
        (order(|_| vec![Order::Serve { car: 0, request: 999 }]), "a request of the batch"),
        (order(|batch| BuiltIn::Batched.assign(batch).repeat(2)), "one order for each car"),
        (order(|_| vec![Order::Move { car: 0, to: corner().swapped().unwrap() }]), "5 km"),
        (town().try_dispatch(0, BuiltIn::Batched), "1 to 600"),
        (town().loss(0.2).try_dispatch(5, BuiltIn::Batched), "runs no nodes"),
        (town().driver_rule(0.6, Surge(1.0)).driver_rule(0.6, Surge(1.0)).try_run(), "at most 1"),
        (town().driver_rule(0.01, Surge(1.0)).try_run(), "one node"),
        (town().fare_limit(f64::NAN).try_run(), "fare limit"),
    ] {
        let error = result.unwrap_err().to_string();
        assert!(error.contains(named), "{error}");
    }
}

#[test]
fn a_city_can_have_the_settings_of_real_nodes() {
    let _city = City::grid()
        .with(|settings| settings.node.hide_start = false)
        .real_node_settings()
        .with(|settings| assert!(settings.has_real_node_settings()));
}

#[test]
fn given_trips_run_whatever_is_set_of_made_up_ones() {
    let given = City::from_scenario(grid().generate().unwrap().into());
    let changed = given.clone().minutes(1).riders_per_hour(1.0);
    assert_eq!(changed.run().outcome().rides, given.run().outcome().rides);
}

#[test]
fn the_checks_of_service_pass_in_a_town_and_tell_the_story_of_a_rider_whom_a_limit_refuses() {
    town().run().assert_served();
    let one_request = hailmesh_market::limits::Rate { every_us: 3_600_000_000, burst: 1 };
    // Drivers who decide get a probe before the REQUEST.
    let report =
        town().acceptance(0.9).with(|settings| settings.node.limits.requests_per_origin = one_request).run();
    report.assert_sound();
    let first = &report.service_faults()[0];
    assert!(first.property == "unharmed" && first.what.contains("REQUEST to"), "{first}");
}

#[test]
#[should_panic(expected = "has had no car for 30 s")]
fn the_checks_of_service_fail_where_riders_trust_no_driver() {
    let issuer = ed25519_dalek::SigningKey::from_bytes(&[9; 32]).verifying_key().into();
    town().with(|settings| settings.node.issuers = vec![issuer]).run().assert_served();
}
