//! An ended booking follows its rides for as long as they can be corrected (P35).

use hailmesh_coop::booking::{Settlement, SumBasis};
use hailmesh_market::{Action, Correction, RideId};
use hailmesh_sim::cluster::Name;
use hailmesh_sim::cluster::people::{HERE, place};
use hailmesh_sim_tools::day::{BookingId, BookingNews, BookingState, Habits, Town};
use hailmesh_types::Amount;

use super::bookings::{settle, trip};

fn sum(minor: u64) -> Amount {
    Amount::from_minor(minor).unwrap()
}

fn ending(town: &mut Town, id: BookingId) -> (BookingState, Option<u64>, SumBasis) {
    let status = town.status(id).unwrap();
    (status.state, status.fare, status.settlement.unwrap().basis)
}

fn settlement(town: &mut Town, id: BookingId) -> Settlement {
    town.status(id).unwrap().settlement.unwrap()
}

fn first_ride(town: &Town, host: Name) -> RideId {
    town.cluster.rides(host).iter().map(|view| view.ride).min().unwrap()
}

/// A host acts in its first ride, and the desk gets the time to see that.
fn act(town: &mut Town, host: Name, action: impl FnOnce(RideId) -> Action) {
    let action = action(first_ride(town, host));
    town.cluster.execute(host, action).unwrap();
    town.run_minutes(3);
}

/// A town whose one car has driven a caller.
fn driven() -> (Town, Name, BookingId) {
    let mut town = Town::new(49);
    let car = town.add_car(place(HERE).0, Habits::RELIABLE);
    let id = town.call(trip()).unwrap();
    assert_eq!(settle(&mut town).calls.served, 1);
    (town, car, id)
}

/// A town whose one car is on its way to a caller.
fn firm() -> (Town, Name, BookingId) {
    let mut town = Town::new(49);
    let car = town.add_car(place(HERE).0, Habits::RELIABLE);
    let id = town.call(trip()).unwrap();
    let is_firm = (0..120).any(|_| {
        town.tick();
        town.status(id).unwrap().state == BookingState::Firm
    });
    assert!(is_firm);
    (town, car, id)
}

#[test]
fn a_booking_takes_each_correction_also_after_a_restart() {
    let (mut town, car, id) = driven();
    let (desk, fare) = (town.desk(), town.status(id).unwrap().fare.unwrap());
    assert_eq!(ending(&mut town, id), (BookingState::Completed, Some(fare), SumBasis::Agreed));
    town.switch_off(desk, 1);
    town.run_minutes(3);

    act(&mut town, car, |ride| Action::Correct(ride, Correction::new(sum(fare - 100))));
    assert_eq!(ending(&mut town, id), (BookingState::Completed, Some(fare - 100), SumBasis::Correction));

    act(&mut town, desk, |ride| Action::Correct(ride, Correction::new(sum(0)).took_place(false)));
    assert_eq!(settlement(&mut town, id).proposed.map(|it| it.took_place), Some(false));
    assert_eq!(town.status(id).unwrap().state, BookingState::Completed);
    act(&mut town, car, |ride| Action::AcceptFare(ride, sum(0)));
    assert_eq!(ending(&mut town, id), (BookingState::Cancelled, None, SumBasis::Correction));

    act(&mut town, car, |ride| Action::Correct(ride, Correction::new(sum(fare)).took_place(true)));
    assert_eq!(ending(&mut town, id), (BookingState::Cancelled, Some(fare), SumBasis::Claim));
    act(&mut town, desk, |ride| Action::AcceptFare(ride, sum(fare)));
    assert_eq!(ending(&mut town, id), (BookingState::Completed, Some(fare), SumBasis::Correction));
    let status = town.status(id).unwrap();
    assert!(status.car.is_some());
    assert!(status.news.ends_with(&[BookingNews::Completed, BookingNews::Cancelled, BookingNews::Completed]));
}

#[test]
fn a_higher_sum_waits_for_a_clerk_until_notes_no_longer_pass() {
    let (mut town, car, id) = driven();
    let fare = town.status(id).unwrap().fare.unwrap();
    act(&mut town, car, |ride| Action::Correct(ride, Correction::new(sum(fare + 500))));
    assert_eq!(ending(&mut town, id), (BookingState::Completed, Some(fare), SumBasis::Agreed));
    let waiting = settlement(&mut town, id);
    assert!(waiting.is_waiting && waiting.asked.unwrap().total == fare + 500, "{waiting:?}");

    town.switch_off(car, 30 * 60);
    town.switch_off(town.desk(), 26 * 60);
    town.run_minutes(26 * 60 + 3);
    let late = settlement(&mut town, id);
    assert!(!late.is_waiting && !late.is_open && !late.can_correct && late.asked.is_none(), "{late:?}");
}

#[test]
fn a_failed_booking_is_completed_by_the_car_that_the_desk_had_given_up() {
    let (mut town, car, id) = firm();
    let desk = town.desk();
    town.switch_off(car, 40);
    town.run_minutes(45);
    assert_eq!(town.status(id).unwrap().news.last(), Some(&BookingNews::NoCar));

    act(&mut town, car, |ride| {
        Action::Correct(ride, Correction::new(sum(1_830)).took_place(true)).confirmed()
    });
    let waiting = settlement(&mut town, id);
    assert!(waiting.is_waiting && waiting.asked.unwrap().is_of_earlier_car, "{waiting:?}");
    assert_eq!(ending(&mut town, id), (BookingState::Failed, None, SumBasis::Agreed));
    act(&mut town, desk, |ride| Action::AcceptFare(ride, sum(1_830)));
    assert_eq!(ending(&mut town, id), (BookingState::Completed, Some(1_830), SumBasis::Correction));
    assert_eq!(town.status(id).unwrap().car.unwrap().plate, format!("HM {car}"));
}

#[test]
fn an_abandoned_ride_without_a_passenger_counts_as_a_silent_driver() {
    let (mut town, car, id) = firm();
    town.switch_off(car, 600);
    town.switch_off(town.desk(), 420);
    town.run_minutes(440);
    let status = town.status(id).unwrap();
    assert_eq!((status.state, status.fare), (BookingState::Failed, None));
    assert!(status.news.contains(&BookingNews::DriverSilent), "{:?}", status.news);
}
