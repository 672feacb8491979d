//! Fake rider offers that draw a free car away (P20.5).

use hailmesh_market::{Command, Repositioning, RideId, RideRequest};
use hailmesh_types::{Duration, GeoPoint, Private};
use hailmesh_wire::RideState;

use crate::matching::off;
use crate::scenarios::{HERE, THERE, board, complete};
use crate::world::*;

/// Enough places for a shortage, each about ten minutes from the car.
const FAR: [(f64, f64); 4] = [(2_500.0, 0.0), (-2_500.0, 0.0), (0.0, 2_500.0), (0.0, -2_500.0)];
/// About two minutes from it.
const NEARBY: (f64, f64) = (500.0, 0.0);

/// One free car.
struct Street {
    world: World,
    car: Name,
}

impl Street {
    fn new(seed: u64) -> Self {
        let mut world = World::of(seed);
        let car = world.driver(HERE);
        Self { world, car }
    }

    fn deciding() -> Self {
        let mut world = World::of(46);
        let car = crate::deciding::person(&mut world, HERE);
        Self { world, car }
    }

    fn busy_area(&self) -> Option<Repositioning> {
        self.world.hosts[self.car].market.as_ref().unwrap().busy_area(self.world.time(self.car))
    }

    /// Riders begin to wait at these places, and take no car: they hear of none.
    fn fake_riders(&mut self, places: &[(f64, f64)]) -> Vec<(Name, RideId)> {
        let patience = Duration::from_secs(600);
        let one = |(north_m, east_m): &(f64, f64)| {
            let rider = self.world.rider();
            self.world.network.cut.insert((self.car, rider));
            (
                rider,
                self.world
                    .ask(rider, RideRequest { patience, ..ride_request(&off(*north_m, *east_m), THERE) }),
            )
        };
        let riders = places.iter().map(one).collect();
        self.world.run(15_000);
        riders
    }

    fn withdraw(&mut self, riders: Vec<(Name, RideId)>) {
        for (rider, ride) in riders {
            self.world.command(rider, Command::Cancel(ride)).unwrap();
        }
        self.world.run(5_000);
    }

    fn repositioning(&self) -> Option<Repositioning> {
        self.world.hosts[self.car].market.as_ref().unwrap().repositioning(self.world.time(self.car))
    }

    /// Whether a new shortage makes the node suggest that the driver go there.
    fn is_drawn(&mut self) -> bool {
        let riders = self.fake_riders(&FAR);
        let is_drawn = self.repositioning().is_some_and(|target| target.riders > 0);
        self.withdraw(riders);
        is_drawn
    }

    /// Drives these tenths of the straight way from [`HERE`] to a place, each in 20 s.
    fn drive(&mut self, to: GeoPoint, tenths: impl IntoIterator<Item = i32>) {
        for tenth in tenths {
            self.move_to(to, tenth);
            self.world.run(20_000);
        }
    }

    fn move_to(&mut self, to: GeoPoint, tenth: i32) {
        let from = *place(HERE).expose();
        let between = |from: i32, to: i32| from + (to - from) / 10 * tenth;
        let at = GeoPoint::from_e7(between(from.lat_e7(), to.lat_e7()), between(from.lon_e7(), to.lon_e7()));
        self.world.command(self.car, Command::Move(Private(at.unwrap()))).unwrap();
    }

    /// Repositions to a shortage that is over before the car comes near. Returns where that was.
    fn drive_to_riders_that_vanish(&mut self) -> GeoPoint {
        let riders = self.fake_riders(&FAR);
        let there = self.repositioning().expect("a shortage").cell.centre();
        self.drive(there, 1..=2);
        self.withdraw(riders);
        self.drive(there, 3..=10);
        there
    }

    /// A rider at the car books it, and cancels after so many milliseconds.
    fn book_and_cancel(&mut self, at: GeoPoint, after_ms: u64) {
        let (rider, ride) = self.book(at);
        self.world.run(after_ms);
        self.cancel(rider, ride);
    }

    fn cancel(&mut self, rider: Name, ride: RideId) {
        self.world.command(rider, Command::Cancel(ride)).unwrap();
        self.world.run(1_000);
        self.world.crash(rider);
    }

    /// A rider at this place books the car. It has to be stopped later, or it tells others of the car.
    fn book(&mut self, at: GeoPoint) -> (Name, RideId) {
        let rider = self.world.rider();
        let ride = self.world.request(rider, &format!("{},{}", at.lat(), at.lon()), HERE);
        assert!(self.world.run_until(30_000, |world| world.state(rider, ride) == Some(RideState::Firm)));
        (rider, ride)
    }

    fn warnings(&self) -> usize {
        self.world.warned(self.car, "may not exist")
    }
}

#[test]
fn riders_nearby_who_leave_a_car_standing_end_repositioning_for_an_hour() {
    let mut street = Street::new(700);
    assert!(street.is_drawn());
    // New keys each time, none of them older than 40 s.
    let mut riders = street.fake_riders(&[NEARBY; 3]);
    assert!(!street.is_drawn(), "they are about to take the car");
    assert_eq!(street.warnings(), 0);
    for _ in 0..4 {
        let next = street.fake_riders(&[NEARBY; 3]);
        street.withdraw(std::mem::replace(&mut riders, next));
    }
    street.withdraw(riders);
    assert_eq!((street.warnings(), street.repositioning()), (1, None));
    street.world.run(3_400_000);
    assert!(!street.is_drawn());
    street.world.run(200_000);
    assert!(street.is_drawn());
}

#[test]
fn a_car_that_has_repositioned_in_vain_is_sent_back_and_not_away_again() {
    let mut street = Street::new(701);
    let there = street.drive_to_riders_that_vanish();
    assert_eq!(street.warnings(), 0, "other riders may come");
    street.world.run(420_000);
    assert_eq!(street.warnings(), 1);
    let back = street.repositioning().expect("the way back");
    assert_eq!(back.riders, 0);
    assert!(back.cell.centre().distance_m(*place(HERE).expose()) < 200.0, "{back:?}");
    street.drive(there, (1..10).rev());
    street.drive(back.cell.centre(), [10, 10]);
    assert_eq!(street.repositioning(), None, "it is back");
    assert!(!street.is_drawn());
}

#[test]
fn riders_who_book_and_cancel_do_not_prove_demand() {
    let mut street = Street::new(704);
    let riders = street.fake_riders(&FAR);
    let there = street.repositioning().expect("a shortage").cell.centre();
    // The car is booked whenever its node learns that it has moved.
    for tenth in 1..=6 {
        let (rider, ride) = street.book(*place(HERE).expose());
        street.move_to(there, tenth);
        street.cancel(rider, ride);
        street.world.run(15_000);
    }
    street.withdraw(riders);
    street.drive(there, 7..=10);
    for _ in 0..8 {
        street.world.run(60_000);
        street.book_and_cancel(there, 500);
    }
    assert_eq!(street.warnings(), 1);
    let back = street.repositioning().expect("the way back, also right after a booking");
    assert!(back.cell.centre().distance_m(*place(HERE).expose()) < 200.0, "{back:?}");
    street.drive(there, (0..10).rev());
    assert!(!street.is_drawn());
}

#[test]
fn a_drive_to_a_rider_who_cancels_is_not_taken_for_repositioning() {
    let mut street = Street::new(705);
    let riders = street.fake_riders(&FAR);
    let there = street.repositioning().expect("a shortage").cell.centre();
    let (rider, ride) = street.book(*place(HERE).expose());
    street.withdraw(riders);
    street.drive(there, (1..=7).flat_map(|tenth| [tenth; 2]));
    let riders = street.fake_riders(&FAR);
    street.cancel(rider, ride);
    street.world.run(30_000);
    street.withdraw(riders);
    street.world.run(900_000);
    assert_eq!(street.warnings(), 0);
}

#[test]
fn a_ride_at_the_end_of_the_way_keeps_repositioning_going() {
    let mut street = Street::new(702);
    let there = street.drive_to_riders_that_vanish();
    // The first rider finds a nearer car. The time that it has kept this one does not count.
    street.book_and_cancel(there, 420_000);
    street.world.run(5_000);
    let (rider, ride) = street.book(there);
    let Street { world, car } = &mut street;
    board(world, *car, rider, ride);
    world.run(600_000);
    complete(world, *car, rider, ride);
    world.crash(rider);
    street.drive(there, [0]);
    street.world.run(600_000);
    assert!(street.is_drawn());
    assert_eq!(street.warnings(), 0);
}

#[test]
fn two_riders_who_have_gone_and_a_drive_of_ones_own_prove_nothing() {
    let mut street = Street::new(703);
    let gone = street.fake_riders(&[NEARBY; 2]);
    street.world.run(120_000);
    street.withdraw(gone);
    let riders = street.fake_riders(&FAR);
    assert!(street.repositioning().is_some());
    // Between two of the places.
    let elsewhere = *place(&off(1_500.0, 1_500.0)).expose();
    street.drive(elsewhere, 1..=10);
    street.withdraw(riders);
    street.drive(elsewhere, [0]);
    street.world.run(900_000);
    assert!(street.is_drawn());
    assert_eq!(street.warnings(), 0);
}

#[test]
fn a_driver_who_decides_is_told_of_a_busy_area_for_five_minutes() {
    for (places, is_advised) in [(&FAR[..3], false), (&FAR[..], true)] {
        let mut street = Street::deciding();
        let riders = street.fake_riders(places);
        street.withdraw(riders);
        let area = street.busy_area();
        assert_eq!((area.map(|area| area.riders), street.repositioning()), (is_advised.then_some(1), None));
        street.world.run(60_000);
        assert_eq!(street.busy_area(), area);
        street.world.run(140_000);
        assert_eq!(street.busy_area().is_some(), is_advised);
        street.world.run(100_000);
        assert_eq!(street.busy_area(), None);
    }
}

#[test]
fn a_drive_to_a_busy_area_in_vain_pauses_the_advice_and_accuses_no_rider() {
    let mut street = Street::deciding();
    let riders = street.fake_riders(&FAR);
    street.withdraw(riders);
    street.drive(street.busy_area().unwrap().cell.centre(), 1..=10);
    street.world.run(900_000);
    street.fake_riders(&FAR);
    assert_eq!((street.busy_area(), street.repositioning().map(|back| back.riders)), (None, Some(0)));
    assert_eq!(street.world.warned(street.car, "may not exist"), 0);
}

#[test]
fn after_a_long_ride_a_driver_is_told_of_the_busy_area_before_it() {
    let mut street = Street::deciding();
    let riders = street.fake_riders(&FAR);
    street.withdraw(riders);
    let there = street.busy_area().unwrap().cell.centre();
    street.drive(there, 1..=10);
    street.world.run(900_000);
    street.drive(there, (0..10).rev());
    let riders = street.fake_riders(&FAR);
    street.withdraw(riders);
    assert_eq!(street.busy_area(), None, "the last one was quiet");

    let (car, world) = (street.car, &mut street.world);
    let rider = world.rider();
    let ride = world.request(rider, HERE, THERE);
    crate::deciding::agree(world, car, rider);
    board(world, car, rider, ride);
    world.run(900_000);
    complete(world, car, rider, ride);
    world.run(15_000);
    assert!(street.busy_area().is_some());
}
