//! What the riders of a co-op can count on.

use hailmesh_market::coop::Ineligibility;
use hailmesh_market::{Action, Role};
use hailmesh_sim::cluster::people::{HERE, profile};
use hailmesh_wire::AcceptMode;

use super::town::{ISSUER_KEY, Town};

const DAY_MS: u64 = 86_400_000;

#[test]
fn a_newcomer_sees_all_fifty_members_within_five_seconds() {
    let mut town = Town::of_coop(1);
    town.cluster.network.latency_ms = (50, 150);
    let at = |car: u32| format!("40.7{},-73.9{}", 500 + car % 10 * 20, 700 + car / 10 * 40);
    let members: Vec<_> = (0..50).map(|car| town.driver(&at(car), ISSUER_KEY)).collect();
    town.cluster.run(20_000);
    for peers in ["all members", "the relay alone"] {
        let (newcomer, since_ms) = (town.rider(), town.cluster.now_ms);
        town.cluster.network.deaf.insert(newcomer);
        while town.cars(newcomer) < members.len() {
            assert!(town.cluster.now_ms < since_ms + 5_000, "{} cars from {peers}", town.cars(newcomer));
            town.cluster.run(100);
        }
        println!("from {peers} after {} ms", town.cluster.now_ms - since_ms);
        // Their offers last, and they tell the next newcomer nothing themselves.
        for name in members.iter().chain([&newcomer]) {
            town.cluster.crash(*name);
        }
    }
}

#[test]
fn rides_go_on_without_the_co_op_until_the_credentials_end() {
    let mut town = Town::of_coop(2);
    let (member, revoked) = (town.driver(HERE, ISSUER_KEY), town.driver(HERE, ISSUER_KEY));
    town.join(None);
    town.revoke(revoked);
    town.cluster.run(1_000);
    town.cluster.crash(town.relay);
    let mut rides = Vec::new();
    for day in 1..=8 {
        if day == 8 {
            assert_eq!(town.cluster.coop_view(member).flaw, Some(Ineligibility::Ended));
            town.cluster.start(town.relay);
        }
        for driver in [member, revoked] {
            town.cluster.execute(driver, Action::GoOffline).unwrap();
            town.cluster.crash(driver);
        }
        town.cluster.run(DAY_MS - town.cluster.now_ms % DAY_MS);
        for driver in [member, revoked] {
            town.cluster.start(driver);
            if day == 8 {
                town.enrol(driver, ISSUER_KEY);
            }
            town.cluster.go_online(driver, HERE, profile(AcceptMode::Auto));
        }
        let rider = town.join(Some(Role::Rider));
        rides.push(town.ride(rider).1);
        assert_eq!(town.requests(rider, revoked), 0, "day {day}");
        town.cluster.crash(rider);
    }
    assert_eq!(rides, [[Some(member); 6].as_slice(), &[None, Some(member)]].concat());
    assert_eq!(town.cluster.rides(member).len(), 7);
    town.cluster.checker.check_evidence(|_| true);
    assert_eq!(town.cluster.checker.violations, []);
}
