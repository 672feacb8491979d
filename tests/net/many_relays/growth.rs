//! How many phones a town admits, and where. Most phones here are real network services without a marketplace.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::future::join_all;
use hailmesh_net::{Command, Config, Event, Handle, Service};
use hailmesh_node::keys::IdentityKey;
use hailmesh_types::{Cell, Resolution};
use hailmesh_wire::Topic;
use tokio::sync::mpsc;
use tokio::time::{interval, timeout};

use super::town::{Town, metric, middle, village};
use crate::city::{DEADLINE, NETWORK, Person, Spec, eventually};

/// So many phones start at a time.
const WAVE: usize = 50;

/// A phone that was given the first relay. It returns each request, and passes on whether its own were answered.
async fn light_phone(town: &Town, cell: Cell) -> (Handle, mpsc::UnboundedReceiver<bool>) {
    let network = NETWORK.parse().unwrap();
    let topic = Topic::riders(&network, cell.parent(Resolution::TOPIC));
    let bootstrap = vec![town.addrs[0].parse().unwrap()];
    let mut config =
        Config { network, listen: Vec::new(), mdns: false, bootstrap, ..Config::default() }.saving();
    config.limits.memory_bytes = None;
    let seed = IdentityKey::ephemeral().unwrap().signing_key().to_bytes();
    let (handle, mut events, _) = Service::start(config, &seed, None).await.unwrap();
    handle.send(Command::Subscribe(topic)).await.unwrap();
    let ((tell, outcomes), own) = (mpsc::unbounded_channel(), handle.clone());
    tokio::spawn(async move {
        while let Some(event) = events.next().await {
            match event {
                Event::Request { exchange, frame, .. } => {
                    _ = own.send(Command::Reply { exchange, frame }).await
                }
                Event::Response { .. } => _ = tell.send(true),
                Event::SendFailed { .. } => _ = tell.send(false),
                _ => {}
            }
        }
    });
    (handle, outcomes)
}

/// Starts a phone in each cell, and waits until all have two relays.
async fn admit(town: &Town, cells: &[Cell]) -> Vec<Handle> {
    let mut phones = Vec::new();
    for wave in cells.chunks(WAVE) {
        let wave = join_all(wave.iter().map(async |cell| light_phone(town, *cell).await.0)).await;
        until("two relays for each", async || wave.iter().all(|phone| phone.relayed().len() == 2)).await;
        phones.extend(wave);
    }
    phones
}

/// Polls a state that is costly to read.
async fn until(what: &str, holds: impl AsyncFn() -> bool) {
    let mut every = interval(Duration::from_millis(500));
    let looking = async {
        loop {
            every.tick().await;
            if holds().await {
                return;
            }
        }
    };
    timeout(2 * DEADLINE, looking).await.unwrap_or_else(|_| panic!("waited in vain for {what}"));
}

/// On a busy machine some dials time out, and those phones stay at their next relays for minutes.
async fn until_at_home(town: &Town, phones: &[Handle], cells: &[Cell]) {
    let homes: Vec<_> = cells.iter().map(|cell| BTreeSet::from(town.relays_for(*cell))).collect();
    let away = || phones.iter().zip(&homes).filter(|(phone, home)| town.relays_of(phone) != **home).count();
    until("nine in ten at the relays of their areas", async || away() <= phones.len() / 10).await;
}

/// Waits until the phones have left their first relay, and average at most 2.2 connections.
async fn until_settled(phones: &[Handle]) {
    let connections =
        async || join_all(phones.iter().map(Handle::peers)).await.iter().map(Vec::len).sum::<usize>();
    until("about two connections each", async || connections().await * 10 <= phones.len() * 22).await;
    until("two relays for each", async || phones.iter().all(|phone| phone.relayed().len() == 2)).await;
}

async fn end(town: Town, phones: &[Handle]) {
    join_all(phones.iter().map(Handle::shutdown)).await;
    town.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(lacks = "time", ignore = "slow; set HAILMESH_TEST_ALL=1")]
async fn villages_spread_evenly_and_each_phone_keeps_two_connections() {
    for count in [4, 8, 16] {
        let town = Town::start(count, 0, 4_096).await;
        let cells: Vec<_> = (0..50 * count).map(village).collect();
        let phones = admit(&town, &cells).await;
        until_at_home(&town, &phones, &cells).await;
        until_settled(&phones).await;
        let mut named = vec![0.0; count];
        phones.iter().flat_map(|phone| town.relays_of(phone)).for_each(|relay| named[relay] += 1.0);
        let (most, mean) =
            (named.iter().copied().fold(0.0, f64::max), 2.0 * phones.len() as f64 / count as f64);
        println!("{count} relays: the fullest has {:.2} times the mean", most / mean);
        assert!(most <= 1.5 * mean, "{named:?}");
        end(town, &phones).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(lacks = "time", ignore = "slow; set HAILMESH_TEST_ALL=1")]
async fn a_town_admits_phones_in_proportion_to_its_relays() {
    const PLACES: usize = 20;
    for count in [2, 4, 8, 16] {
        let town = Town::start(count, 0, PLACES as u32).await;
        // As many phones as would fill every place.
        let phones =
            join_all((0..PLACES * count / 2).map(async |number| light_phone(&town, village(number)).await.0))
                .await;
        let admitted = || phones.iter().filter(|phone| phone.relayed().len() == 2).count();
        until("two relays for four phones in five", async || admitted() * 5 >= phones.len() * 4).await;
        println!("{count} relays admit {} of {} phones: {:?}", admitted(), phones.len(), town.reservations());
        end(town, &phones).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(lacks = "time", ignore = "slow; set HAILMESH_TEST_ALL=1")]
async fn full_relays_pass_an_airport_on_and_every_phone_there_is_reached() {
    let town = Town::start(8, 0, 100).await;
    let cars = admit(&town, &[village(0); 300]).await;
    until_settled(&cars).await;
    for wave in cars.chunks(10) {
        let (rider, mut outcomes) = light_phone(&town, village(0)).await;
        eventually("the rider's relays", async || rider.relayed().pop()).await;
        for (ask, car) in (0..).zip(wave) {
            let (peer, addrs) = (car.local_peer(), car.addresses());
            rider.send(Command::Send { ask, peer, addrs, frame: vec![1] }).await.unwrap();
        }
        for _ in wave {
            assert_eq!(timeout(DEADLINE, outcomes.recv()).await.unwrap(), Some(true));
        }
        rider.shutdown().await;
    }
    end(town, &cars).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(lacks = "time", ignore = "slow; set HAILMESH_TEST_ALL=1")]
async fn a_ninth_relay_takes_its_share_of_the_phones_and_no_more() {
    let mut town = Town::start(8, 1, 4_096).await;
    let cells: Vec<_> = (0..400).map(village).collect();
    let phones = admit(&town, &cells).await;
    until_at_home(&town, &phones, &cells).await;
    until_settled(&phones).await;
    let before: Vec<_> = phones.iter().map(|phone| town.relays_of(phone)).collect();
    town.add_relay().await;
    until_at_home(&town, &phones, &cells).await;
    until_settled(&phones).await;
    let moved = phones.iter().zip(before).filter(|(phone, before)| town.relays_of(phone) != *before).count();
    println!("{moved} of {} phones have moved", phones.len());
    assert!((1..=phones.len() * 3 / 10).contains(&moved));
    end(town, &phones).await;
}

/// The bytes that each of eight whole cars in one cell uploads for an offer of its own.
async fn upload_for_an_offer(relays: usize) -> f64 {
    let (town, cell) = (Town::start(relays, 0, 4_096).await, village(0));
    let first = if relays > 1 { town.relays_for(cell)[0] } else { 0 };
    let spec = Spec::driver_at(&middle(cell)).with(|settings| settings.timers.offer_refresh_ms = 4_000);
    let cars = join_all((0..8).map(|_| town.phone(spec.clone(), first))).await;
    join_all(cars.iter().map(|car| car.sees_drivers(7))).await;
    let total = |name, label| cars.iter().map(|car| metric(car, name, label)).sum::<f64>();
    let offers = || total("hailmesh_net_gossip_published_total", "sent");
    let bytes = || total("hailmesh_libp2p_bandwidth_bytes_total", "Outbound");
    let mut readings = Vec::new();
    for further in [16.0, 32.0] {
        let due = offers() + further;
        until("further offers", async || offers() >= due).await;
        readings.push((bytes(), offers()));
    }
    join_all(cars.into_iter().map(Person::stop)).await;
    town.stop().await;
    (readings[1].0 - readings[0].0) / (readings[1].1 - readings[0].1)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(lacks = "time", ignore = "slow; set HAILMESH_TEST_ALL=1")]
async fn a_car_uploads_to_four_relays_about_twice_as_much_as_to_one() {
    let (one, four) = tokio::join!(upload_for_an_offer(1), upload_for_an_offer(4));
    println!("bytes for each offer: {one:.0} with one relay, {four:.0} with four");
    assert!(four <= 2.5 * one);
}
