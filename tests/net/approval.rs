//! A driver whom a co-op has just approved gets a new key, and with it new addresses.

use std::sync::{Arc, Mutex};

use hailmesh_coop::{Grant, Issuer, Vehicle};
use hailmesh_net::{Multiaddr, Tap, Tapped};
use hailmesh_node::clock::Clock;
use hailmesh_node::market::coop::{CoopCommand, Rules};
use hailmesh_types::{Class, Duration, Text};
use hailmesh_wire::{AnyStatement, Ed25519, Frame, FrameContent, MemberCard, SigningKey};

use crate::city::{NETWORK, Spec};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_first_offer_of_a_new_key_names_its_own_addresses() {
    let issuer = Issuer::new(SigningKey::from_bytes(&[7; 32]), &NETWORK.parse().unwrap());
    let heard = Arc::new(Mutex::new(Vec::new()));
    let tap = Tap::new({
        let heard = Arc::clone(&heard);
        move |tapped| {
            let statements = match tapped {
                Tapped::Received { data, .. } => vec![data.to_vec()],
                // A node asks each new peer for the offers that it knows.
                Tapped::Answered { frame, .. } => match Frame::decode(frame).map(|frame| frame.content) {
                    Ok(FrameContent::Offers(offers)) => offers,
                    _ => Vec::new(),
                },
                _ => Vec::new(),
            };
            for statement in statements {
                if let Ok(AnyStatement::DriverOffer(offer)) = AnyStatement::decode(statement) {
                    heard.lock().unwrap().push(offer);
                }
            }
        }
    });
    let (home, issuers) = (tempfile::tempdir().unwrap(), vec![issuer.public()]);
    let rider = Spec::rider().tapped(tap).start().await;
    let spec = Spec::driver().with(|it| it.network.issuers = vec![issuer.public().to_string()]);
    let spec = spec.at_home(home.path()).knows(&rider).await;
    let driver = spec.clone().start().await;
    rider.sees_drivers(1).await;
    for person in [&rider, &driver] {
        let rules = Rules { issuers: issuers.clone(), bands: Vec::new() };
        person.node.execute(CoopCommand::Rules(rules)).await.unwrap();
    }

    let (now, identity) = (Clock::start().now(), spec.journal().1);
    let vehicle = Vehicle {
        class: Class::STANDARD,
        plate: "HM 1".to_owned(),
        model: String::new(),
        colour: String::new(),
    };
    let card = MemberCard { name: Text::new("Driver").unwrap(), photo: None };
    let papers_end = now + Duration::from_hours(24);
    let pass = issuer.pass(now, &Grant { serial: 1, identity, card, vehicle, salt: [1; 32], papers_end });
    let membership = pass.unwrap().open(&identity, &Ed25519).unwrap();
    driver.node.execute(CoopCommand::Member(Some(membership))).await.unwrap();
    rider.sees_drivers(1).await;

    let status = driver.status().await;
    let of_new_key = heard
        .lock()
        .unwrap()
        .iter()
        .filter(|it| Some(*it.signer()) == status.key)
        .cloned()
        .collect::<Vec<_>>();
    for address in of_new_key.iter().flat_map(|offer| &offer.body().addrs) {
        let address = Multiaddr::try_from(address.as_bytes().to_vec()).unwrap().to_string();
        assert!(status.listen.iter().any(|own| own.to_string().starts_with(&address)), "{address}");
    }
    assert_eq!(rider.until_agreed(rider.request().await).await.asked, 1);
    driver.stop().await;
    rider.stop().await;
}
