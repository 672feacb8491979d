//! Nodes that have just come, and what they ask (P15.4, P15.5).

use hailmesh_market::{Action, Input, Origin, OutboundId};
use hailmesh_types::{Cell, NetworkName, PeerKey, Resolution, Role};
use hailmesh_wire::{Address, DriverOffer, Frame, FrameContent, Near, Signed, Topic};

use crate::scenarios::{HERE, NEAR};
use crate::world::*;

fn known(world: &World, name: Name) -> usize {
    world.hosts[name].market.as_ref().unwrap().snapshot(world.time(name)).drivers
}

/// What a node answers about the cars near a place.
fn near(world: &mut World, name: Name, at: &str) -> Vec<Vec<u8>> {
    let cell = Cell::at(*place(at).expose(), Resolution::RIDER);
    let question = Frame::new(FrameContent::Near(Near { side: Role::Driver, cell, skip: 0 }));
    match world.say_frame(PeerKey::from_bytes([8; 32]), name, question.encode()).unwrap().content {
        FrameContent::Offers(offers) => offers,
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_newcomer_knows_all_cars_around_within_a_second() {
    let mut world = World::of(700);
    for car in 0..60 {
        world.driver(&format!("40.75{:02},-73.98{:02}", 40 + car % 10, 30 + car / 10));
    }
    // No car offers anything new in this second.
    world.run(30_000);
    let newcomer = world.rider();
    world.execute(newcomer, Action::Move(place(NEAR))).unwrap();
    world.run(1_000);
    assert_eq!(known(&world, newcomer), 60);
}

#[test]
fn a_newcomer_asks_the_peers_of_its_own_cell_however_many_others_came_first() {
    let mut world = World::of(703);
    let rider = world.rider();
    world.execute(rider, Action::Move(place(NEAR))).unwrap();
    let home = Cell::at(*place(NEAR).expose(), Resolution::TOPIC);
    let far = home.disk(2).into_iter().filter(|cell| !home.disk(1).contains(cell));
    // None of them answers.
    for (number, cell) in (0..).zip(far.cycle().take(30).chain([home; 5])) {
        let (peer, topic) =
            (PeerKey::from_bytes([number; 32]), Topic::drivers(&NetworkName::default(), cell));
        world.input(rider, Input::PeerConnected { peer, origin: Origin::Loopback });
        world.input(rider, Input::PeerSubscribed { peer, topic });
    }
    world.run(5_000);
    for number in 30..35 {
        assert!(
            world.sent.iter().any(|(_, to, _)| *to == PeerKey::from_bytes([number; 32])),
            "peer {number}"
        );
    }
}

#[test]
fn a_peer_cannot_fill_a_newcomer_with_lies() {
    let mut world = World::of(701);
    let (here, far) = (world.driver(HERE), world.driver("48.8566,2.3522"));
    world.run(1_000);
    let genuine = near(&mut world, here, HERE);
    assert_eq!(genuine.len(), 1, "its own offer");
    let elsewhere = near(&mut world, far, "48.8566,2.3522");
    world.crash(here);
    world.crash(far);
    let mut forged = genuine.clone();
    *forged[0].last_mut().unwrap() ^= 1;

    let rider = world.rider();
    world.execute(rider, Action::Move(place(NEAR))).unwrap();
    let mut liars = 10;
    let mut told = |world: &mut World, offers: &[Vec<u8>]| {
        liars += 1;
        let peer = PeerKey::from_bytes([liars; 32]);
        let topic =
            Topic::drivers(&NetworkName::default(), Cell::at(*place(NEAR).expose(), Resolution::TOPIC));
        world.input(rider, Input::PeerConnected { peer, origin: Origin::Loopback });
        world.input(rider, Input::PeerSubscribed { peer, topic });
        let frame = Frame::new(FrameContent::Offers(offers.to_vec())).encode();
        // Only the answer to its own question counts.
        for ask in 0..100 {
            world.input(rider, Input::Response { ask: OutboundId(ask), peer, frame: frame.clone() });
        }
        known(world, rider)
    };
    assert_eq!(told(&mut world, &forged), 0, "a forged offer");
    assert_eq!(told(&mut world, &elsewhere), 0, "an offer from another town");
    assert_eq!(told(&mut world, &genuine), 1);
}

#[test]
fn a_driver_that_finds_a_relay_says_so_at_once() {
    let mut world = World::of(702);
    let driver = world.driver(HERE);
    world.run(1_000);
    let relayed = Address::new([4, 192, 0, 2, 1]).unwrap();
    world.input(driver, Input::Addresses(vec![relayed.clone()]));
    world.run(200);
    let offer = near(&mut world, driver, HERE).remove(0);
    let offer = Signed::<DriverOffer>::decode(offer).unwrap();
    assert_eq!(offer.body().addrs, [relayed]);
}

#[test]
fn an_old_offer_from_a_peer_leaves_its_author_the_whole_burst() {
    use crate::common::{Node, driver_offer, home, key, peer, secs, sign, start};
    let mut node = Node::new(Default::default());
    let old = sign(&key(1), driver_offer(1, start() - secs(40), home()));
    node.admission.admit_direct(&mut node.book, start(), peer(2), &old.into());
    for seq in 2..5 {
        node.hear(&sign(&key(1), driver_offer(seq, start(), home())));
    }
    assert_eq!(node.admission.stats().accepted(), 4);
}
