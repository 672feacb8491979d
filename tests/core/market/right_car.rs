//! Nobody signs for a car that they were not in (P8.23).

use hailmesh_market::codes::{Objection, Refusal};
use hailmesh_market::{Action, Boarding, Completion, Config, NoteCommand, RideDetails, RideId, RideOrder};
use hailmesh_types::{AgreementId, Duration, Role, Text};
use hailmesh_wire::{PaymentMethod, RideState};

use crate::matching::off;
use crate::scenarios::{HERE, THERE};
use crate::world::*;

/// A rider whose first car, 300 m away, has fallen silent, while a second one is free.
struct Street {
    world: World,
    rider: Name,
    ride: RideId,
    first: Name,
    second: Name,
}

impl Street {
    fn with_silent_car(asks_about_silent_car: bool) -> Self {
        Self::with_silent_car_at(300.0, asks_about_silent_car)
    }

    fn with_silent_car_at(away_m: f64, asks_about_silent_car: bool) -> Self {
        let mut world = World::of(114);
        world.join(None, Config::default());
        let car = |world: &mut World, at: &str, plate: &'static str| {
            world.driver_with(at, |_| {}, |profile| profile.vehicle.plate = Text::new(plate).unwrap())
        };
        let first = car(&mut world, &off(away_m, 0.0), "AA-11");
        let second = car(&mut world, &off(0.0, away_m + 400.0), "BB-22");
        let rider = world.rider();
        world.execute(rider, Action::Move(place(HERE))).unwrap();
        world.run(30_000);
        let patience = Duration::from_mins(10);
        let mut order = RideOrder { patience, ..ride_request(HERE, THERE) };
        order.asks_about_silent_car = asks_about_silent_car;
        world.execute(rider, order).unwrap();
        world.run(20_000);
        let ride = world.last_ride(rider).unwrap().ride;
        let mut street = Self { world, rider, ride, first, second };
        assert_eq!(street.plate(), "AA-11");
        street.world.freeze(first);
        street
    }

    /// The same, once the node has replaced the first car, and the second one has arrived.
    fn with_second_car() -> Self {
        let mut street = Self::with_silent_car(false);
        let (rider, ride, second) = (street.rider, street.ride, street.second);
        assert!(
            street.world.run_until(900_000, |world| world.last_state(second) == Some(RideState::EnRoute))
        );
        street.drive(second, Action::Arrive);
        assert_eq!(street.world.state(rider, ride), Some(RideState::Arrived));
        street
    }

    fn plate(&self) -> String {
        self.world.view(self.rider, self.ride).vehicle.unwrap().0.plate.to_string()
    }

    fn details(&self) -> RideDetails {
        let market = self.world.hosts[self.rider].market.as_ref().unwrap();
        market.ride(self.ride, self.world.time(self.rider)).unwrap().details
    }

    fn drive(&mut self, car: Name, action: impl Fn(RideId) -> Action) {
        self.world.execute(car, action(self.world.last_ride(car).unwrap().ride)).unwrap();
        self.world.run(15_000);
    }

    fn bill(&mut self, car: Name) {
        self.drive(car, |job| Action::Complete(job, Completion::default()));
    }

    fn agree(&mut self) -> Result<(), Refusal> {
        let view = self.world.view(self.rider, self.ride);
        let total = view.claimed.or(view.total).or(view.fare.map(|(fare, _)| fare)).unwrap();
        self.world.execute(self.rider, Action::AcceptFare(self.ride, total)).map(drop)
    }

    /// The second car's trip begins without the code, on the word of one side.
    fn begin_second_on_word(&mut self, side: Role) {
        if side == Role::Driver {
            return self.drive(self.second, Action::BoardUnconfirmed);
        }
        self.drive(self.second, |job| Action::Board(job, "000000".to_owned()));
        self.world.execute(self.rider, Action::AnswerBoarding(self.ride, true)).unwrap();
        self.world.run(1_000);
    }

    fn earlier_car(&self) -> AgreementId {
        self.details().other_cars[0].agreement
    }

    fn answer_about(&mut self, car: AgreementId, is_aboard: bool) {
        let answer = Action::ForCar(car, Box::new(Action::AnswerBoarding(self.ride, is_aboard)));
        self.world.execute(self.rider, answer).unwrap();
    }

    fn restart_rider(&mut self) {
        self.world.crash(self.rider);
        self.world.start(self.rider);
        self.world.run(15_000);
    }
}

#[test]
fn a_rider_who_says_that_it_sits_in_a_silent_car_gets_no_other_and_signs_its_bill() {
    let mut street = Street::with_silent_car(false);
    street.world.run(70_000);
    street.world.execute(street.rider, Action::AnswerBoarding(street.ride, true)).unwrap();
    street.world.run(600_000);
    street.restart_rider();
    assert_eq!((street.details().boarding, street.world.last_ride(street.second)), (Boarding::Proven, None));

    street.world.thaw(street.first);
    street.world.reconnect(street.first);
    street.drive(street.first, Action::BoardUnconfirmed);
    street.bill(street.first);
    assert!(street.world.view(street.rider, street.ride).signed, "{}", street.world.transcript());
}

#[test]
fn the_user_is_asked_about_a_silent_car_only_once_that_is_at_the_pickup_or_late() {
    for (away_m, is_asked_at_once) in [(20.0, true), (300.0, false)] {
        let mut street = Street::with_silent_car_at(away_m, true);
        street.world.run(70_000);
        assert_eq!(street.details().is_silent_near_pickup, is_asked_at_once, "{away_m} m");
        street.world.run(200_000);
        assert!(street.details().is_silent_near_pickup, "{away_m} m");
    }
}

#[test]
fn a_car_that_is_heard_needs_the_code() {
    let mut street = Street::with_second_car();
    let answer = street.world.execute(street.rider, Action::AnswerBoarding(street.ride, true));
    assert_eq!(answer.unwrap_err(), Refusal::NoBoardingToAnswer);
}

#[test]
fn a_node_whose_user_is_asked_keeps_a_car_that_is_silent_near_the_pickup() {
    let mut street = Street::with_silent_car(true);
    street.world.run(1_200_000);
    assert_eq!((street.plate().as_str(), street.world.last_ride(street.second)), ("AA-11", None));
}

#[test]
fn a_car_that_falls_silent_minutes_from_the_pickup_may_come_anyway_so_its_user_is_asked() {
    let mut street = Street::with_silent_car_at(1_200.0, true);
    street.world.run(1_200_000);
    assert_eq!((street.plate().as_str(), street.world.last_ride(street.second)), ("AA-11", None));
    assert!(street.details().is_silent_near_pickup);
}

#[test]
fn a_change_of_car_is_announced_and_outlasts_a_restart() {
    let mut street = Street::with_second_car();
    assert_eq!(street.world.warned(street.rider, "changed from AA-11 to BB-22"), 1);
    street.restart_rider();
    let earlier = street.details().earlier_car.unwrap();
    assert!(earlier.may_have_passenger && earlier.vehicle.unwrap().0.plate.as_str() == "AA-11");
}

#[test]
fn the_user_is_asked_about_a_second_car_with_a_wrong_code_also_if_it_hears_of_that_only_in_the_bill() {
    for is_asleep in [false, true] {
        let mut street = Street::with_second_car();
        if is_asleep {
            street.world.freeze(street.rider);
        }
        street.drive(street.second, |job| Action::Board(job, "000000".to_owned()));
        street.drive(street.second, Action::BoardUnconfirmed);
        if is_asleep {
            street.bill(street.second);
            street.world.thaw(street.rider);
            street.world.reconnect(street.rider);
            street.world.run(30_000);
        }
        assert_eq!(street.details().boarding, Boarding::DriversWord, "{}", street.world.transcript());
        assert_eq!(street.agree(), Err(Refusal::BillUnacceptable { objection: Objection::OtherCar }));
        street.world.execute(street.rider, Action::AnswerBoarding(street.ride, true)).unwrap();
        if !is_asleep {
            street.bill(street.second);
        }
        assert!(street.world.view(street.rider, street.ride).signed || street.agree().is_ok());
    }
}

#[test]
fn a_second_cars_bill_or_claim_without_a_code_is_signed_only_once_its_plate_is_confirmed() {
    for wait_ms in [0, 180_000] {
        let mut street = Street::with_second_car();
        street.drive(street.second, Action::BoardUnconfirmed);
        street.bill(street.second);
        street.world.run(wait_ms);
        assert_eq!(street.details().objections.first(), Some(&Objection::OtherCar));
        assert_eq!(street.agree(), Err(Refusal::BillUnacceptable { objection: Objection::OtherCar }));
        street.world.execute(street.rider, Action::AnswerBoarding(street.ride, true)).unwrap();
        assert_eq!(street.agree(), Ok(()));
    }
}

#[test]
fn a_proven_boarding_in_the_first_car_denies_the_word_of_the_second() {
    let mut street = Street::with_silent_car(false);
    let long_code = street.world.view(street.rider, street.ride).boarding_secret.unwrap().0;
    let second = street.second;
    assert!(street.world.run_until(900_000, |world| world.last_state(second) == Some(RideState::EnRoute)));
    street.drive(second, Action::BoardUnconfirmed);
    assert_eq!(street.details().boarding, Boarding::DriversWord);

    street.world.thaw(street.first);
    street.drive(street.first, |job| Action::Board(job, long_code.clone()));
    street.world.reconnect(street.first);
    street.world.run(30_000);
    assert_eq!(
        street.world.warned(street.rider, "you owe BB-22 nothing"),
        1,
        "{}",
        street.world.transcript()
    );
    assert_eq!(street.world.last_state(second), Some(RideState::Cancelled));
}

/// The first car takes a stranger while it is silent, and the second starts after its driver has typed a wrong code.
/// Returns the state of the first car's ride once the rider has started again and has heard of it.
fn first_car_after_a_wrong_code_in_the_second(
    order: Option<RideOrder>,
    mistype: fn(&mut [u8]),
) -> Option<RideState> {
    let mut street = Street::with_silent_car(false);
    let (first, second) = (street.first, street.second);
    if let Some(order) = order {
        street.world.execute(street.rider, Action::Leave(street.ride)).unwrap();
        street.ride = street.world.ask(street.rider, order);
    }
    assert!(street.world.run_until(900_000, |world| world.last_state(second) == Some(RideState::EnRoute)));
    let mut code = street.world.view(street.rider, street.ride).boarding_code.unwrap().0.into_bytes();
    mistype(&mut code);
    street.drive(second, |job| Action::Board(job, String::from_utf8_lossy(&code).into_owned()));
    street.drive(second, Action::BoardUnconfirmed);
    street.bill(second);
    street.drive(second, Action::EndAlone);
    street.restart_rider();

    street.world.thaw(first);
    street.drive(first, Action::BoardUnconfirmed);
    street.bill(first);
    street.drive(first, Action::EndAlone);
    street.world.reconnect(first);
    street.world.run(120_000);
    assert_eq!(street.world.last_state(second), Some(RideState::Completed));
    assert_eq!(street.details().boarding, Boarding::DriversWord, "a wrong code proves nothing");
    street.world.last_state(first)
}

fn mistype_digit(digit: &mut u8) {
    *digit = if *digit == b'0' { b'1' } else { b'0' };
}

#[test]
fn a_trip_on_a_mistyped_code_denies_the_word_of_an_earlier_car_before_the_rider_can_confirm_it() {
    let swap = |code: &mut [u8]| {
        let at = code.array_windows().position(|[before, after]| before != after).unwrap();
        code.swap(at, at + 1);
    };
    let slips: [fn(&mut [u8]); 2] = [|code| mistype_digit(&mut code[5]), swap];
    for slip in slips {
        for order in [None, Some(ride_request(HERE, THERE))] {
            assert_eq!(first_car_after_a_wrong_code_in_the_second(order, slip), Some(RideState::Cancelled));
        }
    }
}

#[test]
fn neither_a_strangers_code_nor_another_guests_ride_denies_the_word_of_an_earlier_car() {
    let of_stranger =
        first_car_after_a_wrong_code_in_the_second(None, |code| code.iter_mut().for_each(mistype_digit));
    let mut order = ride_request(HERE, THERE);
    order.is_parallel = true;
    let of_guest =
        first_car_after_a_wrong_code_in_the_second(Some(order), |code| mistype_digit(&mut code[5]));
    assert_eq!([of_stranger, of_guest], [Some(RideState::Completed); 2]);
}

#[test]
fn a_rider_who_sits_in_the_earlier_car_leaves_the_later_one_and_the_ride_shows_the_first() {
    let mut street = Street::with_silent_car(false);
    let second = street.second;
    assert!(street.world.run_until(900_000, |world| world.last_state(second) == Some(RideState::EnRoute)));
    street.answer_about(street.earlier_car(), true);
    street.restart_rider();
    street.world.run(46_000);
    assert_eq!(street.plate(), "AA-11");
    assert_eq!(street.world.last_state(second), Some(RideState::Cancelled));
    assert_eq!(street.details().other_cars[0].vehicle.as_ref().unwrap().0.plate.as_str(), "BB-22");

    street.world.thaw(street.first);
    street.world.reconnect(street.first);
    street.world.run(60_000);
    assert_eq!(
        street.world.last_state(street.first),
        Some(RideState::Completed),
        "{}",
        street.world.transcript()
    );
}

#[test]
fn a_confirmation_of_the_earlier_car_that_is_taken_back_leaves_the_later_one_as_it_was() {
    for word in [None, Some(Role::Driver), Some(Role::Rider)] {
        let mut street = Street::with_second_car();
        if let Some(side) = word {
            street.begin_second_on_word(side);
        }
        let shown = |street: &Street| {
            (street.plate(), street.details().boarding, street.world.last_state(street.second))
        };
        let before = shown(&street);
        street.answer_about(street.earlier_car(), true);
        street.world.run(30_000);
        street.answer_about(street.earlier_car(), false);
        street.world.run(90_000);
        assert_eq!(shown(&street), before);
    }
}

#[test]
fn a_confirmation_of_the_earlier_car_that_stands_denies_each_word_about_the_later_one() {
    for side in [Role::Driver, Role::Rider] {
        let mut street = Street::with_second_car();
        street.begin_second_on_word(side);
        street.answer_about(street.earlier_car(), true);
        street.world.run(62_000);
        assert_eq!(street.plate(), "AA-11");
        assert_eq!(street.world.last_state(street.second), Some(RideState::Cancelled));
    }
}

#[test]
fn the_later_car_is_left_before_that_costs_a_fee_however_fresh_the_confirmation_is() {
    for wait_ms in [70_000, 100_000] {
        let mut street = Street::with_second_car();
        street.world.run(wait_ms);
        street.answer_about(street.earlier_car(), true);
        street.world.run(62_000);
        let job = street.world.last_ride(street.second).unwrap();
        assert_eq!((job.state, job.claimed), (RideState::Cancelled, None));
        assert_eq!(street.plate(), "AA-11");
    }
}

#[test]
fn the_code_of_the_earlier_car_is_named_and_the_user_can_confirm_the_car() {
    let mut street = Street::with_silent_car(false);
    let code = street.world.view(street.rider, street.ride).boarding_code.unwrap().0;
    street.world.execute(street.rider, Action::Leave(street.ride)).unwrap();
    street.ride = street.world.request(street.rider, HERE, THERE);
    let second = street.second;
    assert!(street.world.run_until(60_000, |world| world.last_state(second) == Some(RideState::EnRoute)));
    street.drive(second, Action::Arrive);
    street.drive(second, |job| Action::Board(job, code.clone()));
    assert_eq!(street.world.warned(street.rider, "the code of your earlier car AA-11"), 1);
    street.world.execute(street.rider, Action::AnswerBoarding(street.ride, true)).unwrap();
    street.world.run(2_000);
    assert_eq!(street.world.last_state(second), Some(RideState::InProgress));
}

#[test]
fn a_rider_who_has_closed_the_app_hears_of_a_payment_in_the_car_that_its_node_had_left() {
    let mut street = Street::with_second_car();
    let (first, rider) = (street.first, street.rider);
    let job = street.world.last_ride(first).unwrap();
    street.drive(street.second, Action::Cancel);
    street.world.execute(rider, Action::Cancel(street.ride)).unwrap();
    street.world.thaw(first);
    street.drive(first, Action::Arrive);
    street.drive(first, Action::BoardUnconfirmed);
    street.bill(first);
    street.drive(first, Action::EndAlone);
    street.world.reconnect(first);
    street.world.run(300_000);
    street.world.crash(rider);
    let fare = job.fare.unwrap().0;
    street.drive(first, |_| NoteCommand::Paid(job.ride, fare, PaymentMethod::Cash).into());
    street.world.start(rider);
    street.world.run(120_000);
    let paid = street.world.notes(rider, street.ride).unwrap().account.unwrap().paid();
    assert_eq!(paid.map(|paid| paid.amount), Some(fare));
}
