//! What has to reach beyond a phone's own two relays: the search for a far car, and a revocation.

use futures::future::join_all;
use hailmesh_net::Command;
use hailmesh_node::keys::IdentityKey;
use hailmesh_node::market::{Action, RideOrder};
use hailmesh_types::{Cell, Duration, GeoPoint, Resolution};
use hailmesh_wire::{Extensions, NetworkId, Revocation, Topic, Verified};

use super::town::{Town, middle, rider_at, village};
use crate::city::{NETWORK, Person, Ride, Spec, eventually, ride_request};

/// Ten kilometres, which is beyond all topics that a rider listens to.
const FAR_DEGREES: f64 = 0.09;

/// The rider comes after the car's offer, so only its relays can tell it of the car.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_only_car_comes_from_far_away_and_from_two_other_relays() {
    let town = Town::start(5, 0, 4_096).await;
    let north =
        |cell: Cell| GeoPoint::from_degrees(cell.centre().lat() + FAR_DEGREES, cell.centre().lon()).unwrap();
    let mut pairs = (0..).map(village).map(|here| (here, Cell::at(north(here), Resolution::RIDER)));
    let (here, there) = pairs.find(|(here, there)| town.shares_no_relay(*here, *there)).unwrap();
    let driver = town.phone(Spec::driver_at(&middle(there)), 0).await;
    let mut preferences = driver.node.preferences().await.unwrap();
    preferences.far_pickups = true;
    driver.execute(Action::Prefer(preferences)).await;
    town.until_at_home(&driver.node.net(), there).await;
    join_all(town.relays.iter().flatten().map(|relay| relay.sees_drivers(1))).await;
    let rider = town.phone(rider_at(here), 0).await;
    town.until_at_home(&rider.node.net(), here).await;
    let order = RideOrder {
        patience: ride_request().patience,
        pickup_within: Some(Duration::from_hours(1)),
        ..RideOrder::new(here.centre(), None)
    };
    Ride::agreed(&driver, &rider, rider.request_as(order).await).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_revocation_from_one_relay_reaches_the_phones_of_all_and_a_phone_that_comes_later() {
    let issuer = IdentityKey::ephemeral().unwrap();
    let issuers = vec![issuer.public().to_string()];
    let of_coop = |spec: Spec| spec.with(|settings| settings.network.issuers.clone_from(&issuers));
    let town = Town::start_as(of_coop(Spec::relay()), 5, 0, 4_096).await;
    // One rider for each relay, in a village for which that relay comes first.
    let rider_of = async |relay: usize| {
        let cell = (0..).map(village).find(|cell| town.relays_for(*cell)[0] == relay).unwrap();
        let rider = town.phone(of_coop(rider_at(cell)), relay).await;
        town.until_at_home(&rider.node.net(), cell).await;
        rider
    };
    let riders = join_all((0..5).map(&rider_of)).await;

    let network = NETWORK.parse().unwrap();
    let issued = riders[0].node.now().await.unwrap();
    let until = issued + Duration::from_hours(1);
    let body = Revocation { seq: 1, issued, until, serials: vec![1], ext: Extensions::NONE };
    let data = Verified::sign(issuer.signing_key(), NetworkId::of(&network), body).bytes().to_vec();
    let first = town.relays[0].as_ref().unwrap();
    first.node.net().send(Command::Publish { topic: Topic::evidence(&network), data }).await.unwrap();
    let has_it = async |rider: &Person| {
        eventually("the revocation", async || rider.node.coop_view().await.unwrap().revocations.pop()).await
    };
    join_all(riders.iter().map(has_it)).await;
    has_it(&rider_of(4).await).await;
}
