//! Cars beyond a rider's topics (P15.16).

use std::assert_matches;
use std::sync::Arc;

use hailmesh_market::matching::{DRIVE_MAX, Spot, StraightLine, TravelTime};
use hailmesh_market::{Action, Config, Input, MessageRef, NetworkPath, RideId, RideOrder, Role};
use hailmesh_types::{Cell, Duration, Resolution, Seats};
use hailmesh_wire::{DriverOffer, Frame, FrameContent, Near, NetworkId, RideState, Topic, Verified};

use crate::common::{driver_offer, key, peer};
use crate::scenarios::THERE;
use crate::start_cells::north;
use crate::world::*;

const SPEED_KMH: u16 = 80;

/// A rider on a fast road, whose only peer is a relay.
struct Region {
    world: World,
    relay: Name,
    rider: Name,
}

impl Region {
    fn new() -> Self {
        let mut world = World::of(810);
        let mut config = Config { speed_kmh: SPEED_KMH, ..Config::default() };
        config.limits.topics = 1_000;
        let relay = world.join(None, config.clone());
        let rider = world.join(Some(Role::Rider), config);
        world.hosts[rider]
            .market
            .as_mut()
            .unwrap()
            .set_path(NetworkPath::new(Duration::from_millis(40), true));
        world.execute(rider, Action::Move(place(&north(0.0)))).unwrap();
        Self { world, relay, rider }
    }

    fn car(&mut self, metres: f64) -> Name {
        let car = self.world.driver_with(&north(metres), |config| config.speed_kmh = SPEED_KMH, |_| {});
        self.world.input(self.rider, Input::PeerGone { peer: self.world.peer(car) });
        self.world.run(4_000);
        car
    }

    /// The relay hears of cars that never answer.
    fn false_cars(&mut self, count: u32, metres: f64, seats: u8) {
        let network = Config::default().network;
        for number in 0..count {
            let cell = Cell::at(place(&north(metres + f64::from(number))).0, Resolution::DRIVER);
            let mut offer: DriverOffer = driver_offer(1, self.world.clock(), cell);
            offer.live.as_mut().unwrap().seats = Seats::new(seats).unwrap();
            let heard = Verified::sign(&key(number), NetworkId::of(&network), offer).bytes().to_vec().into();
            let message = MessageRef { id: [0; 16], source: peer(number as u8) };
            self.world
                .input(self.relay, Input::Gossip { message, topic: Topic::drivers(&network, cell), heard });
        }
        let known =
            self.world.hosts[self.relay].market.as_ref().unwrap().snapshot(self.world.clock()).drivers;
        assert!(known >= count as usize, "{known}");
    }

    fn order(&mut self) -> RideId {
        self.world.ask(self.rider, party_of_two())
    }

    fn assert_comes(&mut self, car: Name, within_ms: u64) {
        let comes = |world: &World| world.last_state(car) == Some(RideState::EnRoute);
        assert!(self.world.run_until(within_ms, comes), "{}", self.world.transcript());
    }

    /// The rider's questions for cars since the last call.
    fn take_questions(&mut self) -> Vec<Near> {
        let frames = self.world.sent.drain(..).filter(|(from, ..)| *from == self.rider);
        frames
            .filter_map(|(.., frame)| match Frame::decode(&frame).ok()?.content {
                FrameContent::Near(near) if near.side == Role::Driver => Some(near),
                _ => None,
            })
            .collect()
    }

    fn quoted_drives_s(&mut self) -> Vec<u32> {
        let now = self.world.clock();
        let (quotes, _) =
            self.world.hosts[self.rider].market.as_mut().unwrap().quote_order(now, &party_of_two());
        quotes.iter().map(|quote| quote.drive.as_millis() / 1_000).collect()
    }
}

fn party_of_two() -> RideOrder {
    RideOrder {
        patience: Duration::from_mins(30),
        party: Seats::new(2).unwrap(),
        ..ride_request(&north(0.0), THERE)
    }
}

#[test]
pub(crate) fn the_nearest_far_car_is_quoted_with_its_drive_and_comes() {
    let mut region = Region::new();
    let [_, car, _] = [25_000.0, 15_000.0, 40_000.0].map(|metres| region.car(metres));
    region.world.run(900_000);
    let drives_s = region.quoted_drives_s();
    assert_matches!(drives_s[..], [860..900, 1_440..1_490]);
    region.order();
    region.assert_comes(car, 2_000);
}

#[test]
pub(crate) fn a_far_car_that_is_free_only_later_comes_and_peers_learn_no_finer_place() {
    let mut region = Region::new();
    region.order();
    region.world.run(900_000);
    let questions = region.take_questions();
    assert!((90..110).contains(&questions.len()), "{}", questions.len());
    assert!(questions.iter().all(|near| near.cell.resolution() <= Resolution::RIDER));
    let car = region.car(15_000.0);
    region.assert_comes(car, 12_000);
}

#[test]
fn parallel_orders_each_search_around_their_own_pickup() {
    let mut region = Region::new();
    let cars = [15_000.0, 115_000.0].map(|metres| region.car(metres));
    for metres in [0.0, 100_000.0] {
        let mut order = ride_request(&north(metres), &north(metres + 2_000.0));
        order.is_parallel = true;
        region.world.execute(region.rider, order).unwrap();
    }
    for car in cars {
        region.assert_comes(car, 10_000);
    }
}

#[test]
fn a_rider_beside_a_car_asks_only_as_a_newcomer_and_keeps_no_far_car() {
    let mut region = Region::new();
    region.car(300.0);
    region.car(15_000.0);
    region.world.run(900_000);
    region.take_questions();
    for _ in 0..30 {
        assert_eq!(region.quoted_drives_s().len(), 1);
        region.world.run(10_000);
    }
    assert!(region.take_questions().len() <= 1);
}

#[test]
fn a_town_of_cars_that_do_not_fit_hides_no_car_behind_it() {
    let mut region = Region::new();
    let car = region.car(20_000.0);
    region.false_cars(300, 10_000.0, 1);
    region.order();
    region.assert_comes(car, 20_000);
}

#[test]
fn far_false_cars_hide_no_true_one_before_or_behind_them() {
    for (metres, within_ms) in [(3_000.0, 2_000), (9_000.0, 2_000), (20_000.0, 60_000)] {
        let mut region = Region::new();
        let car = region.car(metres);
        region.false_cars(300, 10_000.0, 4);
        region.order();
        region.assert_comes(car, within_ms);
    }
}

#[test]
fn many_cars_across_a_river_hide_no_farther_one_that_can_come() {
    struct River;
    impl TravelTime for River {
        fn drive(&self, from: Spot, to: Spot) -> Duration {
            let is_across = from.centre().lat() < place(&north(-5_000.0)).0.lat();
            if is_across { DRIVE_MAX } else { StraightLine { speed_kmh: SPEED_KMH }.drive(from, to) }
        }
    }
    let mut region = Region::new();
    region.world.hosts[region.rider].market.as_mut().unwrap().set_travel_time(Arc::new(River));
    let car = region.car(15_000.0);
    region.false_cars(100, -8_000.0, 4);
    region.order();
    region.assert_comes(car, 10_000);
}
