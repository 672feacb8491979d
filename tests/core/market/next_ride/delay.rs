//! When a rider leaves a car that does not come (P7.26).

use hailmesh_market::{Action, CarVerdict, RideDetails};
use hailmesh_types::Amount;
use hailmesh_wire::RideState;

use super::{Party, Taxi};
use crate::matching::off;
use crate::scenarios::{HERE, NEAR};
use crate::world::*;

impl Taxi {
    fn details(&self, party: Party) -> RideDetails {
        let market = self.world.hosts[party.rider].market.as_ref().unwrap();
        market.details(party.ride, self.world.time(party.rider)).unwrap()
    }

    fn stand(&mut self, at: &str, minutes: u32) {
        (0..4 * minutes).for_each(|_| self.drive_to(at, 15));
    }
}

#[test]
fn a_stopped_car_is_left_for_a_far_one_and_is_not_asked_again() {
    let (mut taxi, _, next) = Taxi::with_two_rides();
    let far = taxi.world.driver(&off(-5_000.0, 0.0));
    taxi.stand(NEAR, 2);
    assert!(!taxi.details(next).is_delayed && taxi.world.last_ride(far).is_none());
    taxi.stand(NEAR, 10);
    let job = taxi.world.last_ride(far).unwrap();
    assert_eq!(job.agreement, taxi.view(next).agreement);
    assert_eq!(taxi.world.view(taxi.driver, next.job).conceded, None);

    taxi.world.execute(far, Action::Cancel(job.ride)).unwrap();
    taxi.stand(NEAR, 1);
    assert_eq!(taxi.world.last_ride(taxi.driver).unwrap().ride, next.job);
}

#[test]
fn a_stopped_car_is_free_to_leave_at_all_times_and_lost_ten_minutes_after_its_latest_time() {
    let (mut taxi, _, next) = Taxi::with_two_rides();
    let lost_at = taxi.view(next).late_at.unwrap() + hailmesh_types::Duration::from_secs(600);
    while taxi.world.time(next.rider) < lost_at {
        assert_eq!(taxi.details(next).watch.verdict, CarVerdict::Keep);
        assert_eq!(taxi.view(next).cancel_fee, Some(Amount::ZERO));
        taxi.stand(NEAR, 1);
    }
    let details = taxi.details(next);
    assert!(details.is_delayed && details.watch.verdict == CarVerdict::Replace);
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
