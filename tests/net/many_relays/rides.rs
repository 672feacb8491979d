//! Rides and mail of whole nodes whose relays differ, change or die.

use std::process::Command;

use futures::future::join_all;
use hailmesh_node::market::{Action, Completion, NoteCommand, RideOrder};
use hailmesh_tests::process::Process;
use hailmesh_types::{Amount, Cell, GeoPoint, PeerKey};
use hailmesh_wire::relays::{GroupRelay, mail_relays};
use hailmesh_wire::{PaymentMethod, RideState};
use tokio::time::Instant;

use super::town::{Town, middle, rider_at, village};
use crate::city::{NETWORK, Person, Ride, Spec, eventually, point, ride_request};

/// The ride is so short that its rider signs the bill without a question, however soon it ends.
async fn boarded(driver: &Person, rider: &Person, at: Cell) -> Ride {
    let to = GeoPoint::from_degrees(at.centre().lat() + 0.001, at.centre().lon()).unwrap();
    let order = RideOrder { patience: ride_request().patience, ..RideOrder::new(at.centre(), Some(to)) };
    let ride = Ride::agreed(driver, rider, rider.request_as(order).await).await;
    ride.arrive(driver, rider).await;
    ride.board(driver, rider).await;
    ride
}

async fn end_alone(driver: &Person, ride: &Ride) {
    driver.execute(Action::Complete(ride.at_driver, Completion::default())).await;
    driver.execute(Action::EndAlone(ride.at_driver)).await;
    let paid = NoteCommand::Paid(ride.at_driver, Amount::from_minor(900).unwrap(), PaymentMethod::Cash);
    driver.execute(paid.into()).await;
}

async fn reads_the_end(rider: &Person, ride: &Ride) {
    rider.until(ride.at_rider, &[RideState::Completed]).await;
    eventually("the payment", async || rider.node.notes(ride.at_rider).await.unwrap().payment).await;
}

fn keepers(town: &Town, driver: &Person) -> Vec<PeerKey> {
    let group: Vec<_> = town.keys.iter().map(|key| GroupRelay { key: *key, has_socket: true }).collect();
    mail_relays(&group, &driver.node.net().local_peer())
}

/// Waits until a node is connected to the running relays that keep its mail.
async fn meets_its_keepers(town: &Town, driver: &Person) {
    let running = town.relays.iter().flatten().map(|relay| relay.node.net().local_peer());
    for keeper in running.filter(|key| keepers(town, driver).contains(key)) {
        let peer = async || driver.node.net().peers().await.into_iter().find(|it| it.key == keeper)?.agent;
        eventually("a relay for mail", peer).await;
    }
}

/// Two neighbouring cells that share no relay.
fn border(town: &Town) -> (Cell, Cell) {
    let pairs = village(0)
        .disk(40)
        .into_iter()
        .flat_map(|cell| cell.disk(1).into_iter().map(move |next| (cell, next)));
    pairs.into_iter().find(|(cell, next)| town.shares_no_relay(*cell, *next)).unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_ride_crosses_a_border_and_its_letter_waits_at_two_relays_for_a_rider_whose_own_has_died() {
    let mut town = Town::start(5, 0, 4_096).await;
    let (here, there) = border(&town);
    let driver = town.phone(Spec::driver_at(&middle(here)), town.relays_for(here)[0]).await;
    let own = town.relays_for(there)[0];
    let rider = town.phone(rider_at(there).at_home(&town.folder.path().join("rider")), own).await;
    town.until_at_home(&driver.node.net(), here).await;
    town.until_at_home(&rider.node.net(), there).await;
    let ride = boarded(&driver, &rider, there).await;
    let away = rider.kill().await;

    meets_its_keepers(&town, &driver).await;
    end_alone(&driver, &ride).await;
    let keepers = keepers(&town, &driver);
    driver.stop().await;
    let expected: Vec<usize> = town.keys.iter().map(|key| keepers.contains(key).into()).collect();
    eventually("two letters", async || (town.letters() == expected).then_some(())).await;
    town.kill(own).await;
    let rider = away.start().await;
    reads_the_end(&rider, &ride).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_car_keeps_its_relays_during_a_ride_and_then_takes_those_of_its_new_area() {
    let town = Town::start(5, 0, 4_096).await;
    let (here, there) = border(&town);
    let (driver, rider) =
        tokio::join!(town.phone(Spec::driver_at(&middle(here)), 0), town.phone(rider_at(here), 0));
    town.until_at_home(&driver.node.net(), here).await;
    let ride = boarded(&driver, &rider, here).await;
    driver.execute(Action::Move(point(&middle(there)))).await;
    meets_its_keepers(&town, &driver).await;
    assert_eq!(town.relays_of(&driver.node.net()), town.relays_for(here).into());
    driver.execute(Action::Complete(ride.at_driver, Completion::default())).await;
    ride.is_completed(&driver, &rider).await;
    town.until_at_home(&driver.node.net(), there).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(lacks = "example-rider", ignore = "needs Node 26 and the packages of the example rider")]
async fn the_example_rider_gets_a_car_at_another_relay() {
    let (town, cell) = (Town::start(3, 0, 4_096).await, village(0));
    let [first, second] = town.relays_for(cell);
    let driver = town.phone(Spec::driver_at(&middle(cell)), first).await;
    town.until_at_home(&driver.node.net(), cell).await;
    let other = 3 - first - second;
    let relay = format!("{}/p2p/{}", town.addrs[other], hailmesh_net::peer_id(&town.keys[other]));
    let mut command = Command::new("node");
    command.arg(concat!(env!("CARGO_MANIFEST_DIR"), "/../crates/hailmesh-wire/examples/rider/rider.js"));
    command.args([NETWORK, &relay, &middle(cell), "10.01,0"]).arg(town.folder.path().join("receipt"));
    let _rider = Process::spawn(&mut command).unwrap();
    driver.any("whose pickup is known", |view| view.pickup.is_some()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(lacks = "time", ignore = "slow; set HAILMESH_TEST_ALL=1")]
async fn a_relay_dies_during_a_hundred_rides_and_no_ride_or_letter_is_lost() {
    const RIDES: usize = 100;
    /// So many riders are away when their rides end.
    const AWAY: usize = 20;
    let mut town = Town::start(6, 0, 4_096).await;
    let begin = async |number: usize| {
        let (cell, home) = (village(number), town.folder.path().join(format!("rider-{number}")));
        let spec = if number < AWAY { rider_at(cell).at_home(&home) } else { rider_at(cell) };
        let (driver, rider) =
            tokio::join!(town.phone(Spec::driver_at(&middle(cell)), 0), town.phone(spec, 0));
        town.until_at_home(&driver.node.net(), cell).await;
        town.until_at_home(&rider.node.net(), cell).await;
        let ride = boarded(&driver, &rider, cell).await;
        (driver, rider, ride)
    };
    let mut rides = Vec::new();
    for first in (0..RIDES).step_by(20) {
        rides.extend(join_all((first..first + 20).map(&begin)).await);
    }
    let killed = Instant::now();
    town.kill(0).await;
    let has_two = |phone: &&Person| {
        let relays = town.relays_of(&phone.node.net());
        relays.len() == 2 && !relays.contains(&0)
    };
    let phones = || rides.iter().flat_map(|(driver, rider, _)| [driver, rider]);
    eventually("two relays for each", async || phones().all(|phone| has_two(&phone)).then_some(())).await;
    println!("all phones have two relays again after {:.1?}", killed.elapsed());

    let present = rides.split_off(AWAY);
    for wave in present.chunks(20) {
        join_all(wave.iter().map(|(driver, rider, ride)| ride.complete(driver, rider))).await;
    }
    let leave = async |(driver, rider, ride): (Person, Person, Ride)| {
        let away = rider.kill().await;
        meets_its_keepers(&town, &driver).await;
        end_alone(&driver, &ride).await;
        driver.stop().await;
        (away, ride)
    };
    let away = join_all(rides.into_iter().map(leave)).await;
    println!("letters of {AWAY} rides that have ended by mail: {:?}", town.letters());
    let come_back = async |(spec, ride): (Spec, Ride)| {
        let rider = spec.start().await;
        reads_the_end(&rider, &ride).await;
        rider.stop().await;
    };
    join_all(away.into_iter().map(come_back)).await;
    println!("letters after the riders have answered: {:?}", town.letters());
}
