//! Nodes find each other without mDNS: after both sides of a ride restart, and through any member.

use std::net::{Ipv4Addr, TcpListener};

use hailmesh_node::NodeEvent;
use hailmesh_node::config::Settings;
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

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_rider_in_a_mesh_knows_its_nearest_cars() {
    const NEAREST_CARS: usize = 5;
    // Twenty cars stand a kilometre apart around the rider. Everybody joins through the first, at a corner.
    let (mut cars, mut keys) = (Vec::<Person>::new(), Vec::new());
    for number in 0..20_u8 {
        let (row, column) = (f64::from(number / 5), f64::from(number % 5));
        let place = format!("{:.4},{:.4}", 40.744 + 0.009 * row, -74.010 + 0.012 * column);
        let mut spec = Spec::driver_at(&place);
        if let Some(first) = cars.first() {
            spec = spec.knows(first).await;
        }
        let car = spec.start().await;
        eventually("an offer", async || car.status().await.snapshot.offer.map(drop)).await;
        let distance_m = point(&place).0.distance_m(point(NEAR).0);
        keys.push((distance_m, car.status().await.snapshot.key.expect("a car with an offer has a key")));
        cars.push(car);
    }
    keys.sort_by(|left, right| left.0.total_cmp(&right.0));

    // The rider orders nothing, because a node with a ride stops listening (P13.2).
    let rider = Spec::rider().knows(&cars[0]).await.start().await;
    eventually("the nearest cars", async || {
        let book = rider.search().await.items;
        keys[..NEAREST_CARS]
            .iter()
            .all(|(_, key)| book.iter().any(|offer| offer.author == *key))
            .then_some(())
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

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_that_makes_its_connections_anew_does_not_warn_of_its_own_port() {
    let port = std::net::UdpSocket::bind((Ipv4Addr::LOCALHOST, 0)).unwrap().local_addr().unwrap().port();
    let on = |port: u16| {
        move |settings: &mut Settings| {
            settings.network.listen = vec![format!("/ip4/127.0.0.1/udp/{port}/quic-v1")]
        }
    };
    let member = Spec::driver().with(on(0)).start().await;
    let driver = Spec::driver().with(on(port)).knows(&member).await.start().await;
    driver.sees_drivers(1).await;
    let seen = driver.node.last_event_id();
    driver.node.reconnect().await.unwrap();
    let first = driver.event("a new connection", seen, |event| match event {
        NodeEvent::Problem(problem) => Some(Err(problem.what.clone())),
        NodeEvent::PeerUp { .. } => Some(Ok(())),
        _ => None,
    });
    assert_eq!(first.await, Ok(()));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_offer_crosses_each_connection_between_the_cars_of_a_cell_about_once() {
    const CAR_COUNT: usize = 5;
    let mut cars: Vec<Person> = Vec::new();
    for _ in 0..CAR_COUNT {
        let mut spec = Spec::driver();
        for other in &cars {
            spec = spec.knows(other).await;
        }
        cars.push(spec.start().await);
    }
    let total = |name: &str| -> f64 {
        let of = |car: &Person| {
            car.node
                .metrics_text()
                .lines()
                .find_map(|line| line.strip_prefix(name)?.trim().parse::<f64>().ok())
        };
        cars.iter().filter_map(of).sum()
    };
    let counts = || [total("hailmesh_net_gossip_received_total"), total("hailmesh_net_gossip_copies_total")];
    for car in &cars {
        car.sees_drivers(CAR_COUNT - 1).await;
    }
    let before = counts();
    // Each car publishes twice after its start, and four others hear it.
    let after =
        eventually("the refreshes", async || Some(counts()).filter(|now| now[0] >= before[0] + 20.0)).await;
    // Ten connections carry an offer to four cars. Forwarded at once, it would come to each four times.
    let copies = (after[1] - before[1]) / (after[0] - before[0]);
    assert!(copies <= 2.9, "{copies}");
}
