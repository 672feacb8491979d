//! When a rider leaves a car that does not come (P7.26).

use hailmesh_market::{Action, CarVerdict, RideDetails};
use hailmesh_types::{Amount, Duration};
use hailmesh_wire::{EnRoute, RideState};

use super::{Party, Taxi};
use crate::matching::off;
use crate::scenarios::{HERE, NEAR};
use crate::world::*;

impl Taxi {
    fn details(&self, party: Party) -> RideDetails {
        let market = self.world.hosts[party.rider].market.as_ref().unwrap();
        market.ride(party.ride, self.world.time(party.rider)).unwrap().details
    }

    fn stand(&mut self, at: &str, minutes: u32) {
        (0..4 * minutes).for_each(|_| self.drive_to(at, 15));
    }
}

#[test]
fn a_stopped_car_is_left_for_a_far_one_and_is_asked_again_only_as_a_last_resort() {
    let (mut taxi, _, next) = Taxi::with_two_rides();
    let far = taxi.world.driver(&off(-5_000.0, 0.0));
    taxi.stand(NEAR, 2);
    assert!(!taxi.details(next).is_delayed && taxi.world.last_ride(far).is_none());
    taxi.stand(NEAR, 10);
    let job = taxi.world.last_ride(far).unwrap();
    assert_eq!(job.agreement, taxi.view(next).agreement);
    assert_eq!(taxi.world.view(taxi.driver, next.job).conceded, None);

    let farther = taxi.world.driver(&off(-6_000.0, 0.0));
    taxi.stand(NEAR, 1);
    taxi.world.execute(far, Action::Cancel(job.ride)).unwrap();
    taxi.stand(NEAR, 1);
    assert_eq!(taxi.world.last_ride(taxi.driver).unwrap().ride, next.job);
    assert_eq!(taxi.world.last_ride(farther).unwrap().agreement, taxi.view(next).agreement);
}

#[test]
fn a_stopped_car_is_free_to_leave_at_all_times_and_lost_ten_minutes_after_its_latest_time() {
    let (mut taxi, _, next) = Taxi::with_two_rides();
    let lost_at = taxi.view(next).late_at.unwrap() + Duration::from_mins(10);
    while taxi.world.time(next.rider) < lost_at {
        assert_eq!(taxi.details(next).watch.verdict_after_deadline, CarVerdict::Keep);
        assert_eq!(taxi.view(next).cancel_fee, Some(Amount::ZERO));
        taxi.stand(NEAR, 1);
    }
    let details = taxi.details(next);
    assert!(details.is_delayed && details.watch.verdict_after_deadline == CarVerdict::Replace);
    assert_eq!(details.watch.verdict, CarVerdict::Keep);
}

#[test]
fn a_car_that_sends_no_positions_is_trusted_until_its_time() {
    let mut taxi = Taxi::new(None);
    taxi.world.execute(taxi.driver, Action::HideStart(true)).unwrap();
    let party = taxi.agree(&off(-4_000.0, 0.0), HERE, None);
    let other = taxi.world.driver(&off(-8_000.0, 0.0));
    taxi.world.run(u64::from(taxi.view(party).eta.unwrap().as_millis()));
    assert_eq!((taxi.view(party).state, taxi.world.last_ride(other)), (RideState::EnRoute, None));
}

/// A car 3 km from its rider, and a free one a little farther.
fn car_with_rival() -> (Taxi, Party, Name) {
    let mut taxi = Taxi::new(None);
    let party = taxi.agree(&off(-3_000.0, 0.0), HERE, None);
    let rival = taxi.world.driver(&off(-3_000.0, 1_000.0));
    (taxi, party, rival)
}

#[test]
fn stray_fixes_of_a_stopped_car_are_no_progress() {
    let (mut taxi, party, rival) = car_with_rival();
    let stand = off(-2_000.0, 0.0);
    for stray_m in [80.0, 160.0, 240.0, 320.0, 400.0] {
        taxi.stand(&stand, 2);
        taxi.drive_to(&off(-2_000.0 - stray_m, 0.0), 15);
    }
    assert_eq!(taxi.world.last_ride(rival).unwrap().agreement, taxi.view(party).agreement);
    assert_eq!(taxi.world.view(taxi.driver, party.job).conceded, None);
}

#[test]
fn drift_ends_no_standstill_wherever_the_car_has_stopped_but_driving_on_does() {
    for past_last_low_m in [0.0, 10.0, 20.0, 30.0, 40.0] {
        let mut taxi = Taxi::new(None);
        let party = taxi.agree(&off(-3_000.0, 0.0), HERE, None);
        let beyond_stop = |metres: f64| off(-2_000.0 - past_last_low_m - metres, 0.0);
        taxi.stand(&off(-2_000.0, 0.0), 1);
        taxi.stand(&beyond_stop(0.0), 4);
        taxi.stand(&beyond_stop(15.0), 1);
        assert!(taxi.details(party).is_delayed, "{past_last_low_m} m");
        taxi.stand(&beyond_stop(110.0), 1);
        assert!(!taxi.details(party).is_delayed, "{past_last_low_m} m");
    }
}

#[test]
fn a_car_at_the_pickup_has_five_minutes_to_report_its_arrival() {
    let (mut taxi, party, rival) = car_with_rival();
    let pickup = off(-3_000.0, 0.0);
    taxi.stand(&pickup, 5);
    assert!(taxi.details(party).is_at_pickup && taxi.world.last_ride(rival).is_none());
    taxi.stand(&pickup, 2);
    assert_eq!(taxi.world.last_ride(rival).unwrap().agreement, taxi.view(party).agreement);
}

#[test]
fn a_rider_in_an_outage_gets_no_backlog_of_times() {
    let (mut taxi, _, next) = Taxi::with_two_rides();
    let signed = |taxi: &Taxi| taxi.world.statements::<EnRoute>(taxi.driver, Whose::Own).len();
    taxi.world.crash(next.rider);
    let before = signed(&taxi);
    taxi.stand(NEAR, 8);
    assert_eq!(signed(&taxi) - before, 1);
}

#[test]
fn a_hidden_car_tells_its_standstill_and_its_driver_is_warned_once() {
    let (mut taxi, _, next) = Taxi::with_two_rides();
    taxi.stand(NEAR, 2);
    assert_eq!(taxi.details(next).watch.standstill, Duration::ZERO);
    taxi.stand(NEAR, 3);
    let details = taxi.details(next);
    assert!(details.is_delayed && details.watch.standstill >= Duration::from_mins(3));
    assert_eq!((details.watch.overdue, taxi.view(next).seen_at), (Duration::ZERO, None));
    assert_eq!(taxi.world.warned(taxi.driver, "your car has stood for 3 min"), 1);
}

#[test]
fn a_car_on_a_detour_has_not_stalled_until_it_is_overdue() {
    let mut taxi = Taxi::new(None);
    let party = taxi.agree(&off(-3_000.0, 0.0), HERE, None);
    let due = taxi.view(party).late_at.unwrap();
    for step in 0.. {
        if taxi.world.time(party.rider) > due + Duration::from_secs(200) {
            break;
        }
        taxi.drive_to(&off(0.0, 80.0 * f64::from(step)), 15);
        assert!(taxi.details(party).watch.standstill < Duration::from_mins(1));
    }
    assert!(taxi.details(party).watch.overdue >= Duration::from_mins(3));
}

#[test]
fn a_hidden_car_whose_receiver_reports_only_moves_tells_its_standstill_too() {
    let (mut taxi, _, next) = Taxi::with_two_rides();
    taxi.drive_to(&off(-300.0, 0.0), 300);
    assert!(taxi.details(next).watch.standstill >= Duration::from_mins(3));
}
