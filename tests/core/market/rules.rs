//! Rules of one's own, also wild ones (P32).

use std::collections::BTreeSet;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::sync::Arc;
use std::time::Duration;

use hailmesh_market::coop::CoopCommand;
use hailmesh_market::rules::{Car, DriverRule, NodeRules, Request, RiderRule, Surroundings};
use hailmesh_market::{Config, Role};
use hailmesh_sim::cluster::people::{HERE, NEAR, THERE, place, profile, ride_request, was_firm};
use hailmesh_sim::cluster::{Cluster, Name};
use hailmesh_types::{Cell, GeoPoint, Resolution, Seats};
use hailmesh_wire::{AcceptMode, AnyStatement, SimulatedSignatures};

/// Every answer is a hash of all that the rule can see, so whatever it knows of a place shows in what its node does.
struct Wild(u64);

impl Wild {
    fn pick<T: Copy>(&self, seen: &str, answers: &[T]) -> T {
        let mut hasher = DefaultHasher::new();
        (self.0, seen).hash(&mut hasher);
        answers[usize::from(hasher.finish().to_le_bytes()[0]) % answers.len()]
    }
}

fn degrees(at: GeoPoint) -> (f64, f64) {
    (at.lat(), at.lon())
}

fn all_of(around: &Surroundings<'_>) -> String {
    let places: Vec<_> = around.riders().chain([around.here()]).map(degrees).collect();
    let drives = [NEAR, THERE].map(|goal| around.drive_to(place(goal).0));
    format!(
        "{:?}",
        (places, drives, around.now(), around.idle_time(), around.waiting_riders(), around.free_cars())
    )
}

impl DriverRule for Wild {
    fn takes(&self, request: &Request, around: &Surroundings<'_>) -> bool {
        let places = (degrees(request.pickup), request.destination.map(degrees));
        self.pick(&format!("{request:?} {places:?} {}", all_of(around)), &[true, true, false])
    }

    fn surge(&self, around: &Surroundings<'_>) -> Option<f64> {
        Some(self.pick(&all_of(around), &[f64::NAN, f64::INFINITY, -3.0, 0.0, 1.05, 1.1, 1.2, 1e300]))
    }

    fn waits_at(&self, _: Option<GeoPoint>, around: &Surroundings<'_>) -> Option<GeoPoint> {
        Some(place(self.pick(&all_of(around), &["89.9,179.9", "-40.7,106.0", THERE])).0)
    }
}

impl RiderRule for Wild {
    fn cost(&self, car: &Car, usual: Duration) -> Option<Duration> {
        assert_eq!(car.drive.as_millis() % 30_000, 0, "exact drives would locate the rider");
        self.pick(&format!("{car:?}"), &[None, Some(Duration::ZERO), Some(Duration::MAX), Some(usual)])
    }
}

fn cluster(seed: u64) -> Cluster {
    Cluster::new(Arc::new(SimulatedSignatures::new([7; 32])), seed)
}

fn add(cluster: &mut Cluster, role: Role, rule: impl DriverRule + RiderRule) -> Name {
    let (host, rule, mut rules) =
        (cluster.add(Some(role), Config::default()), Arc::new(rule), NodeRules::default());
    (rules.driver, rules.rider) = (Some(Arc::clone(&rule) as _), Some(rule as _));
    cluster.start(host);
    cluster.hosts[host].market.as_mut().unwrap().set_rules(rules);
    host
}

fn surge_of(cluster: &Cluster, car: Name) -> Option<u16> {
    let offer = AnyStatement::decode(cluster.hosts[car].offer.as_ref()?.to_vec()).expect("a valid offer");
    let AnyStatement::DriverOffer(offer) = offer else { return None };
    Some(offer.body().live.as_ref()?.tariff.surge)
}

/// Five riders compete for three cars, which stand so many degrees north of the middle of their cells. Returns
/// what others see of the cars, and how many rides are firm.
fn compete(seed: u64, north: f64) -> (Vec<String>, usize) {
    let (mut cluster, mut seen) = (cluster(seed), Vec::new());
    (cluster.network.loss, cluster.network.duplication) = (0.1, 0.1);
    let cars = [HERE, NEAR, THERE].map(|at| {
        let (car, middle) =
            (add(&mut cluster, Role::Driver, Wild(seed)), Cell::at(place(at).0, Resolution::PICKUP).centre());
        cluster.go_online(
            car,
            &format!("{:.6},{:.6}", middle.lat() + north, middle.lon()),
            profile(AcceptMode::Auto),
        );
        car
    });
    let riders = [1, 2, 3, 4, 5].map(|number| {
        let rider = add(&mut cluster, Role::Rider, Wild(seed * 8 + number));
        cluster.execute(rider, ride_request(NEAR, THERE)).unwrap();
        rider
    });
    let mut firm = 0;
    for _ in 0..600 {
        cluster.run(100);
        let drivers = riders
            .iter()
            .flat_map(|rider| cluster.rides(*rider))
            .filter(was_firm)
            .map(|ride| ride.counterparty);
        let drivers: Vec<_> = drivers.collect();
        // A driver shows its exact place to the rider of a firm ride, and from then on the two runs may differ.
        if firm == 0 {
            seen.push(format!("{:?} {drivers:?}", cars.map(|car| cluster.hosts[car].offer.clone())));
        }
        firm = firm.max(drivers.iter().collect::<BTreeSet<_>>().len());
        for car in cars {
            assert!(surge_of(&cluster, car).is_none_or(|surge| (1_000..=5_000).contains(&surge)));
            let advice = cluster.hosts[car].market.as_ref().unwrap().repositioning(cluster.time(car));
            assert!(advice.is_none_or(|advice| advice.cell == Cell::at(place(THERE).0, Resolution::PICKUP)));
        }
    }
    assert!(cluster.checker.violations.is_empty(), "seed {seed}: {:?}", cluster.checker.violations);
    (seen, firm)
}

#[test]
fn wild_rules_bind_no_person_twice_and_reveal_no_place() {
    let mut rides = 0;
    for seed in 0..24 {
        let [(seen, firm), (elsewhere, _)] = [0.0, 0.000_5].map(|north| compete(seed, north));
        assert!(seen == elsewhere, "seed {seed}: what a rule does depends on the exact place");
        rides += firm;
    }
    assert!(rides > 24, "{rides}");
}

/// A driver who asks three times its tariff, and a rider who waits an hour longer for a van.
struct Choosy;

impl DriverRule for Choosy {
    fn surge(&self, _: &Surroundings<'_>) -> Option<f64> {
        Some(3.0)
    }
}

impl RiderRule for Choosy {
    fn cost(&self, car: &Car, usual: Duration) -> Option<Duration> {
        Some(usual + Duration::from_secs(if car.seats > 4 { 0 } else { 3_600 }))
    }
}

#[test]
fn a_surge_ends_at_the_band_of_the_co_op() {
    let mut cluster = cluster(1);
    let car = add(&mut cluster, Role::Driver, Choosy);
    cluster.tell_coop(car, CoopCommand::Rules(crate::coop::rules(1))).unwrap();
    cluster.go_online(car, HERE, profile(AcceptMode::Auto));
    cluster.run(1_000);
    assert_eq!(surge_of(&cluster, car), Some(1_200));
}

#[test]
fn a_rider_takes_the_car_that_its_rule_prefers_and_does_not_leave_it_for_a_nearer_one() {
    let mut cluster = cluster(1);
    let [near, van] = [(NEAR, 4), ("40.775,-73.9776", 7)].map(|(at, seats)| {
        let car = cluster.add(Some(Role::Driver), Config::default());
        let mut offer = profile(AcceptMode::Auto);
        offer.seats = Seats::new(seats).unwrap();
        cluster.start(car);
        cluster.go_online(car, at, offer);
        car
    });
    let rider = add(&mut cluster, Role::Rider, Choosy);
    cluster.execute(rider, hailmesh_market::Action::Move(place(NEAR))).unwrap();
    cluster.run(40_000);
    cluster.execute(rider, ride_request(NEAR, THERE)).unwrap();
    cluster.run(90_000);
    assert_eq!([near, van].map(|car| cluster.rides(car).iter().any(was_firm)), [false, true]);
}
