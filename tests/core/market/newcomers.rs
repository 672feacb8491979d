//! Nodes that have just come, and what they ask (P15.4, P15.5).

use hailmesh_market::{Action, Config, Input, MessageRef, NetworkPath, Origin, OutboundId, RideOrder};
use hailmesh_types::{Cell, Duration, NetworkName, PeerKey, Resolution, Role};
use hailmesh_wire::{Address, DriverOffer, Frame, FrameContent, Near, RideState, Signed, Topic};

use crate::scenarios::{HERE, NEAR, THERE};
use crate::start_cells::north;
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
        FrameContent::None => Vec::new(),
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
fn a_new_key_offers_nothing_until_it_has_addresses_of_its_own() {
    let mut world = World::of(702);
    let driver = world.driver(HERE);
    let [old, new] = [1, 2].map(|last| vec![Address::new([4, 192, 0, 2, last]).unwrap()]);
    world.input(driver, Input::Addresses(old));
    let old_key = world.peer(driver);
    assert!(world.run_until(12 * 3_600_000, |world| world.peer(driver) != old_key));
    let told = |world: &mut World| -> Vec<_> {
        world.run(200);
        let offers =
            near(world, driver, HERE).into_iter().map(|offer| Signed::<DriverOffer>::decode(offer).unwrap());
        offers
            .filter(|offer| offer.signer().to_peer_key() != old_key)
            .map(|offer| offer.body().addrs.clone())
            .collect()
    };
    assert_eq!(told(&mut world), Vec::<Vec<Address>>::new());
    world.input(driver, Input::Addresses(new.clone()));
    assert_eq!(told(&mut world), [new]);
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

/// A newcomer orders as gossip brings it the offer of a far car. A peer that knows a near car is connected after
/// `connect_ms`, and its answer takes `answer_ms`. Returns whether only the near car agrees.
fn takes_the_near_car(has_relay: bool, connect_ms: u64, answer_ms: u64) -> bool {
    let mut world = World::of(704);
    let relay = world.join(None, Config::default());
    let near = world.driver(&north(100.0));
    let far = world.join(Some(Role::Driver), Config::default());
    // The far car knows no other.
    world.network.cut.extend([(relay, far), (near, far)]);
    world.go_online_at(far, &north(2_000.0), profile());
    world.run(30_000);
    let rider = world.rider();
    let path = NetworkPath::new(Duration::from_millis(400), has_relay);
    world.hosts[rider].market.as_mut().unwrap().set_path(path);
    for other in [relay, near, far] {
        world.input(rider, Input::PeerGone { peer: world.peer(other) });
    }
    world.input(rider, Input::PeerConnected { peer: world.peer(far), origin: Origin::Loopback });
    world.network.cut.extend([(relay, rider), (near, rider)]);
    world.network.deaf.insert(rider);
    // The cluster would tell the rider of each node that shares a topic with it.
    let topics = world.hosts[relay].topics.clone();
    for other in [relay, near, far] {
        world.hosts[other].topics.clear();
    }
    world.execute(rider, Action::Move(place(&north(0.0)))).unwrap();

    let offer = world.hosts[far].offer.clone().unwrap();
    let cell = Signed::<DriverOffer>::decode(offer.clone()).unwrap().body().cell;
    let message = MessageRef { id: [0; 16], source: world.peer(far) };
    let topic = Topic::drivers(&NetworkName::default(), cell);
    world.input(rider, Input::Gossip { message, topic, heard: offer.to_vec().into() });
    assert_eq!(known(&world, rider), 1);
    world.ask(rider, RideOrder { change_car: false, ..ride_request(&north(0.0), THERE) });

    world.run(connect_ms);
    world.network.cut.retain(|(_, to)| *to != rider);
    world.network.latency_ms = (answer_ms / 2, answer_ms / 2);
    let peer = world.peer(relay);
    world.input(rider, Input::PeerConnected { peer, origin: Origin::Loopback });
    for topic in topics {
        world.input(rider, Input::PeerSubscribed { peer, topic });
    }
    world.run(answer_ms * 3 / 4);
    world.network.latency_ms = (20, 20);
    world.run(10_000);
    world.last_state(near) == Some(RideState::EnRoute) && world.rides(far).is_empty()
}

#[test]
fn a_first_offer_does_not_overtake_the_first_peer_of_a_mesh() {
    assert!(takes_the_near_car(false, 1_000, 400));
}

#[test]
fn a_first_offer_does_not_overtake_the_answer_of_a_relay() {
    assert!(takes_the_near_car(true, 200, 400));
}

#[test]
fn a_newcomer_with_a_far_car_waits_seconds_for_a_late_relay_and_no_longer() {
    assert!(takes_the_near_car(true, 0, 3_000));
    assert!(!takes_the_near_car(true, 20_000, 400));
}
