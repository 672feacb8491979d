//! Timers that follow the measured round trip (P12.2), and what a newcomer waits for (P15.4).

use hailmesh_market::{Action, Config, Input, NetworkPath, Output, RideOrder, Role};
use hailmesh_types::{Cell, Duration, PeerKey, Resolution};
use hailmesh_wire::{Frame, FrameContent, Kind, RejectReason, RideState, Topic};

use crate::scenarios::{HERE, THERE, firm_pair};
use crate::start_cells::north;
use crate::world::*;

pub(crate) fn set_latency(world: &mut World, one_way_ms: u32) {
    world.network.latency_ms = (one_way_ms.into(), one_way_ms.into());
    for market in world.hosts.iter_mut().flat_map(|host| &mut host.market) {
        market.set_path(NetworkPath::new(Duration::from_millis(2 * one_way_ms), true));
    }
}

#[test]
fn on_a_slow_link_one_car_is_asked_and_its_shortest_hold_is_enough() {
    let mut world = World::of(71);
    for metres in [0.0, 300.0, 600.0] {
        world.driver_with(&north(metres), |config| config.timers.hold = Duration::from_secs(2), |_| {});
    }
    let rider = world.rider();
    world.execute(rider, Action::Move(place(&north(0.0)))).unwrap();
    world.run(15_000);
    set_latency(&mut world, 1_200);
    let ride = world.request(rider, &north(0.0), THERE);
    world.run(30_000);
    let view = world.ride(rider, ride).unwrap();
    assert_eq!((view.state, view.asked), (RideState::EnRoute, 1));
}

/// Five cars in a row, and riders at the first one who have heard them. A message takes 650 ms.
fn slow_street(riders: usize) -> (World, Vec<Name>) {
    let mut world = World::of(76);
    for metres in [0.0, 400.0, 800.0, 1_000.0, 1_200.0] {
        world.driver(&north(metres));
    }
    let riders: Vec<Name> = (0..riders).map(|_| world.rider()).collect();
    for rider in &riders {
        world.execute(*rider, Action::Move(place(&north(0.0)))).unwrap();
    }
    world.run(15_000);
    set_latency(&mut world, 650);
    (world, riders)
}

#[test]
fn on_a_slow_link_a_rider_connects_to_its_three_best_cars_ahead() {
    let (mut world, riders) = slow_street(1);
    for car in world.names(Role::Driver) {
        world.input(riders[0], Input::PeerGone { peer: world.peer(car) });
    }
    let now = world.time(riders[0]);
    let market = world.hosts[riders[0]].market.as_mut().unwrap();
    market.execute(now, ride_request(&north(0.0), THERE)).unwrap();
    let outputs = std::iter::from_fn(|| market.poll_output());
    let empty = Frame::new(FrameContent::None).encode();
    assert_eq!(
        outputs.filter(|output| matches!(output, Output::Send { frame, .. } if *frame == empty)).count(),
        3
    );
}

/// A rider among eight cars whose drivers decide, on a quick link whose messages now take this long.
fn cars_behind_a_queue(one_way_ms: u64) -> (World, Name) {
    let mut world = World::of(78);
    for _ in 0..8 {
        crate::probes::standing(&mut world, &north(600.0));
    }
    let rider = crate::probes::listening(&mut world, HERE);
    set_latency(&mut world, 20);
    world.network.latency_ms = (one_way_ms, one_way_ms);
    world.run(1_500);
    (world, rider)
}

fn look_at_price(world: &mut World, rider: Name, time_ms: u32) {
    for _ in 0..time_ms / 50 {
        world.execute(rider, Action::Probe(Box::new(ride_request(HERE, THERE)))).unwrap();
        world.run(50);
    }
}

#[test]
fn an_order_sends_no_burst_of_probes_into_a_queue_that_its_quote_has_met() {
    let (mut world, rider) = cars_behind_a_queue(300);
    look_at_price(&mut world, rider, 50);
    world.run(700);
    world.request(rider, HERE, THERE);
    world.run(300);
    assert!(world.times_sent(rider, Kind::Request) <= 3, "{}", world.transcript());
}

#[test]
fn a_short_queue_that_never_empties_is_congestion() {
    let (mut world, rider) = cars_behind_a_queue(300);
    look_at_price(&mut world, rider, 4_000);
    let ride = world.request(rider, HERE, THERE);
    let ringing = |world: &World| (0..8).find_map(|car| Some((car, crate::deciding::shown(world, car)?)));
    assert!(world.run_until(15_000, |world| ringing(world).is_some()));
    let (car, asked) = ringing(&world).unwrap();
    world.execute(car, Action::Accept(asked)).unwrap();
    assert!(world.run_until(5_000, |world| world.state(rider, ride) == Some(RideState::EnRoute)));
    assert_eq!(world.warned(rider, "overloaded"), 1);
}

#[test]
fn a_rider_whose_link_stalls_is_told_before_any_answer_comes() {
    let (mut world, rider) = cars_behind_a_queue(20);
    let relay = world.join(None, Config::default());
    world.execute(relay, Action::Move(place(HERE))).unwrap();
    world.run(5_000);
    world.network.latency_ms = (20_000, 20_000);
    world.request(rider, HERE, THERE);
    world.run(12_000);
    assert_eq!(["overloaded or weak", "may not exist"].map(|text| world.warned(rider, text)), [1, 0]);
}

#[test]
fn a_line_that_has_just_filled_is_not_taken_for_a_gap_that_needs_a_catch_up() {
    let (mut world, riders) = slow_street(1);
    set_latency(&mut world, 20);
    world.network.latency_ms = (2_500, 2_500);
    world.request(riders[0], &north(0.0), THERE);
    world.run(2_000);
    world.sent.clear();
    world.run(7_000);
    let is_near = |frame: &[u8]| matches!(Frame::decode(frame).unwrap().content, FrameContent::Near(_));
    assert!(
        !world.sent.iter().any(|(from, _, frame)| *from == riders[0] && is_near(frame)),
        "{}",
        world.transcript()
    );
}

#[test]
fn on_a_slow_link_two_taken_cars_cost_a_rider_less_than_two_round_trips() {
    let (mut world, riders) = slow_street(3);
    world.request(riders[0], &north(0.0), THERE);
    world.request(riders[1], &north(400.0), THERE);
    world.run(100);
    let ride = world.request(riders[2], &north(0.0), THERE);
    assert!(world.run_until(4_500, |world| world.state(riders[2], ride) == Some(RideState::Firm)));
    assert!(world.view(riders[2], ride).asked >= 3);
}

#[test]
fn a_newcomer_among_idle_cars_neither_publishes_its_offer_nor_waits_for_a_nearer_car() {
    let mut world = World::of(72);
    for number in 0..12 {
        world.driver(&north(600.0 + 20.0 * f64::from(number)));
    }
    world.run(15_000);
    let rider = world.rider();
    set_latency(&mut world, 20);
    let ride = world.request(rider, &north(0.0), THERE);
    assert!(!world.run_until(2_000, |world| world.hosts[rider].offer.is_some()));
    assert_eq!(world.ride(rider, ride).unwrap().state, RideState::EnRoute);
}

#[test]
fn a_rider_among_far_cars_that_stand_asks_one_at_once() {
    let mut world = World::of(77);
    let rider = world.rider();
    world.execute(rider, Action::Move(place(&north(0.0)))).unwrap();
    for number in 0..7 {
        world.driver(&north(3_500.0 + 20.0 * f64::from(number)));
    }
    world.run(3_000);
    let patience = Duration::from_secs(10);
    let ride = world.ask(rider, RideOrder { patience, open: false, ..ride_request(&north(0.0), THERE) });
    world.run(2_000);
    assert_eq!(world.ride(rider, ride).unwrap().state, RideState::EnRoute);
}

#[test]
fn a_relay_leaves_a_topic_with_its_last_listener() {
    let mut world = World::of(73);
    let relay = world.join(None, Config::default());
    let topic =
        Topic::riders(&world.hosts[relay].config.network, Cell::at(HERE.parse().unwrap(), Resolution::TOPIC));
    let peers = [1, 2].map(|byte| PeerKey::from_bytes([byte; 32]));
    for peer in peers {
        world.input(relay, Input::PeerSubscribed { peer, topic: topic.clone() });
    }
    for peer in peers {
        assert!(world.hosts[relay].topics.contains(&topic));
        world.hosts[relay].market.as_mut().unwrap().peer_unsubscribed(peer, &topic);
        world.input(relay, Input::Timeout);
    }
    assert!(!world.hosts[relay].topics.contains(&topic));
}

#[test]
fn a_limit_on_the_rate_only_delays_the_right_boarding_code() {
    let mut world = World::of(74);
    let (driver, rider, ride) = firm_pair(&mut world);
    world.run(2_000);
    world.network.latency_ms = (1, 1);
    let peer = world.ride(rider, ride).unwrap().counterparty.unwrap().to_peer_key();
    let ask = Frame::new(FrameContent::None).encode();
    let limited = Frame::new(FrameContent::Refused(RejectReason::Rate)).encode();
    assert!((0..100).any(|_| world.ask_by_hand(peer, rider, ask.clone()).as_ref() == Some(&limited)));
    let code = world.ride(rider, ride).unwrap().boarding_code.unwrap().0;
    let job = world.rides(driver)[0].ride;
    world.execute(driver, Action::Board(job, code)).unwrap();
    let has_boarded = |world: &World| world.ride(driver, job).unwrap().state == RideState::InProgress;
    assert!(!world.run_until(500, has_boarded));
    assert!(world.run_until(2_000, has_boarded));
}

#[test]
fn a_crowd_of_cars_invites_a_rider_over_fewer_circuits_than_a_relay_allows() {
    let mut world = World::of(75);
    let cars: Vec<Name> = (0..90).map(|number| world.driver(&north(25.0 * f64::from(number)))).collect();
    world.run(15_000);
    let rider = world.rider();
    // No car is near enough for this rider, so it asks none and publishes its offer.
    let pickup_within = Some(Duration::from_secs(1));
    world.ask(rider, RideOrder { pickup_within, ..ride_request(&north(-1_500.0), THERE) });
    let invites = |world: &World| cars.iter().map(|car| world.times_sent(*car, Kind::Invite)).sum::<usize>();
    // The circuit of an INVITE stays open for ten seconds.
    for _ in 0..6 {
        let before = invites(&world);
        world.run(10_000);
        assert!(invites(&world) - before <= 24, "{before}, then {}", invites(&world));
    }
    assert!(invites(&world) > 0);
}
