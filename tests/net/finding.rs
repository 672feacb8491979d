//! Nodes find each other without mDNS: after both sides of a ride restart, and through any member.

use std::net::{Ipv4Addr, TcpListener};

use libp2p::multiaddr::Protocol;

use crate::city::{HERE, NEAR, Person, Ride, Spec, eventually, point};

/// Places 3 km, 30 km and 60 km from the riders.
const NEXT_CELL: &str = "40.7850,-73.9800";
const FAR: &str = "41.0300,-73.9800";
const FARTHER: &str = "41.3000,-73.9800";

/// Kills a node, and binds its port as soon as that is free.
async fn kill_and_take_port(person: Person) -> (Spec, Option<TcpListener>) {
    let listen = person.status().await.listen;
    let spec = person.kill().await;
    let Some(Protocol::Tcp(port)) = listen.first().and_then(|addr| addr.iter().nth(1)) else {
        return (spec, None);
    };
    (
        spec,
        Some(eventually("a free port", async || TcpListener::bind((Ipv4Addr::LOCALHOST, port)).ok()).await),
    )
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn both_sides_restart_without_any_other_peer() {
    let folder = tempfile::tempdir().unwrap();
    let driver = Spec::driver().at_home(&folder.path().join("driver")).start().await;
    let rider = Spec::rider().at_home(&folder.path().join("rider")).knows(&driver).await.start().await;
    let ride = Ride::agreed(&driver, &rider, rider.request().await).await;
    let (driver, _) = kill_and_take_port(driver).await;
    let rider = rider.kill().await;
    let (driver, rider) = (driver.start().await, rider.start().await);
    ride.finish(&driver, &rider).await;
}

async fn both_sides_restart_on_other_ports(common: Spec, rider: Spec) {
    let (folder, common) = (tempfile::tempdir().unwrap(), common.start().await);
    let driver = Spec::driver().at_home(&folder.path().join("driver")).knows(&common).await.start().await;
    let rider = rider.at_home(&folder.path().join("rider")).knows(&common).await.start().await;
    let ride = Ride::agreed(&driver, &rider, rider.request().await).await;
    let (driver, _taken) = kill_and_take_port(driver).await;
    let (rider, _taken) = kill_and_take_port(rider).await;
    let (rider, driver) = (rider.start().await, driver.start().await);
    ride.finish(&driver, &rider).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn both_sides_restart_on_other_ports_and_share_a_member() {
    both_sides_restart_on_other_ports(Spec::driver_at(FAR), Spec::rider()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_desk_without_a_port_and_its_driver_restart() {
    let desk = Spec::rider().with(|settings| settings.network.listen.clear());
    both_sides_restart_on_other_ports(Spec::relay(), desk).await;
}

/// Each member knows only the one before it. The rider joins through the last, and then a car through the first.
async fn a_car_is_heard_through(members: Vec<Spec>) {
    let mut chain: Vec<Person> = Vec::new();
    for mut spec in members.into_iter().chain([Spec::rider()]) {
        if let Some(before) = chain.last() {
            spec = spec.knows(before).await;
        }
        chain.push(spec.start().await);
    }
    let car = Spec::driver_at(HERE).knows(&chain[0]).await.start().await;
    let (rider, key) = (chain.last().unwrap(), car.status().await.snapshot.key);
    eventually("the car", async || {
        rider.search().await.items.into_iter().find(|one| Some(one.author) == key)
    })
    .await;
}

fn rider_without_position() -> Spec {
    Spec::rider().with(|settings| settings.rider.at = None)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn any_member_is_a_way_in() {
    let chains = [
        vec![Spec::driver_at(NEXT_CELL)],
        vec![rider_without_position(), rider_without_position()],
        vec![Spec::driver_at(FARTHER), Spec::driver_at(FAR)],
        vec![Spec::driver_at(FAR), Spec::driver_at(NEXT_CELL)],
        vec![Spec::relay(), Spec::driver_at(FAR)],
    ];
    futures::future::join_all(chains.map(a_car_is_heard_through)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_newcomer_is_not_announced_to_every_peer_at_once() {
    const DRIVER_COUNT: u64 = 12;
    let (member, began) = (Spec::driver().start().await, std::time::Instant::now());
    let lists_sent = || {
        let metrics = member.node.metrics_text();
        let count = metrics.lines().find_map(|line| line.strip_prefix("hailmesh_net_peer_lists_total "));
        count.unwrap().parse::<u64>().unwrap()
    };
    let mut drivers = Vec::new();
    for number in 0..DRIVER_COUNT {
        let (before, place) = (lists_sent(), format!("{},-73.98", 42 + number));
        drivers.push(Spec::driver_at(&place).knows(&member).await.start().await);
        eventually("a list", async || (lists_sent() > before).then_some(())).await;
    }
    // The allowance grows with the time, as the routine lists of P15.15 do.
    assert!(lists_sent() <= 2 * DRIVER_COUNT + began.elapsed().as_secs(), "{}", lists_sent());
}

#[tokio::test]
async fn a_rider_without_a_position_knows_that_it_hears_no_cars() {
    for (spec, hears) in [(rider_without_position(), false), (Spec::rider(), true)] {
        assert_eq!(spec.start().await.node.hears_cars_at(*point(NEAR).expose()).await.unwrap(), hears);
    }
}
