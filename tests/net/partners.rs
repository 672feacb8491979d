//! Two relays are one service for phones that were each given only one (P15.18).

use std::net::TcpListener;
use std::path::Path;

use hailmesh_node::market::{Action, Completion, NoteCommand};
use hailmesh_types::Amount;
use hailmesh_wire::{PaymentMethod, RideState};

use crate::city::{Person, Ride, Spec, eventually};

fn free_address() -> String {
    format!("/ip4/127.0.0.1/tcp/{}", TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port())
}

async fn relay(home: &Path, own: &str, named: &[&str]) -> Person {
    let spec = Spec::relay().at_home(home).with(|settings| {
        settings.network.listen = vec![own.to_owned()];
        // A relay serves only at a public address, and a name counts as one.
        settings.network.external = vec![own.replace("/ip4/127.0.0.1", "/dns4/localhost")];
        settings.network.bootstrap = named.iter().map(ToString::to_string).collect();
    });
    spec.start().await
}

/// A node without a port, once so many relays reach it.
async fn phone(mut spec: Spec, relay: &str, relays: usize) -> Person {
    spec.settings.network.listen.clear();
    spec.settings.network.bootstrap = vec![relay.to_owned()];
    let phone = spec.start().await;
    eventually("reservations", async || (phone.node.net().relayed().len() >= relays).then_some(())).await;
    phone
}

fn letters(home: &Path) -> usize {
    std::fs::read_dir(home.join("mail")).map_or(0, Iterator::count)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn mail_crosses_to_the_phones_of_a_second_relay_and_a_stranger_draws_none() {
    let folder = tempfile::tempdir().unwrap();
    let home = |name| folder.path().join(name);
    let [first, second] = [free_address(), free_address()];
    let _first = relay(&home("first"), &first, &[]).await;
    // The first relay has not named the second, which is a stranger to it.
    let _second = relay(&home("second"), &second, &[&first]).await;
    let driver = phone(Spec::driver(), &first, 1).await;
    let rider = phone(Spec::rider().at_home(&home("rider")), &second, 2).await;
    let ride = Ride::agreed(&driver, &rider, rider.request().await).await;
    ride.arrive(&driver, &rider).await;
    ride.board(&driver, &rider).await;
    let away = rider.kill().await;

    driver.execute(Action::Complete(ride.at_driver, Completion::default())).await;
    driver.execute(Action::EndAlone(ride.at_driver)).await;
    driver
        .execute(
            NoteCommand::Paid(ride.at_driver, Amount::from_minor(900).unwrap(), PaymentMethod::Cash).into(),
        )
        .await;
    assert_eq!(driver.node.net().relayed().len(), 1);
    driver.stop().await;
    eventually("a letter", async || (letters(&home("first")) > 0).then_some(())).await;
    assert_eq!(letters(&home("second")), 0);
    let rider = away.start().await;
    rider.until(ride.at_rider, &[RideState::Completed]).await;
    eventually("the payment", async || rider.node.notes(ride.at_rider).await.unwrap().payment).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_free_cars_of_a_dead_relay_are_reached_at_its_partner() {
    let folder = tempfile::tempdir().unwrap();
    let [first, second] = [free_address(), free_address()];
    let dying = relay(&folder.path().join("first"), &first, &[&second]).await;
    let _second = relay(&folder.path().join("second"), &second, &[&first]).await;
    let driver = phone(Spec::driver(), &first, 2).await;
    dying.kill().await;
    let rider = phone(Spec::rider(), &second, 1).await;
    Ride::agreed(&driver, &rider, rider.request().await).await.arrive(&driver, &rider).await;
}
