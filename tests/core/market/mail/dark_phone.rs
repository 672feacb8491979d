//! One phone is off at the pickup, or at the end (P8.18 to P8.20).

use std::assert_matches;

use hailmesh_market::RideDetails;
use hailmesh_market::codes::Objection;

use super::*;
use crate::scenarios::receipt;

const TRIP_MS: u64 = 900_000;

impl Phones {
    /// The car is at the pickup, and the rider remembers the digits of a phone that is off.
    fn dark(absence: Absence) -> (Self, String) {
        let mut phones = Self::new(8220, absence);
        let digits = phones.world.view(phones.rider, phones.ride).boarding_code.unwrap().0;
        phones.take(Step::Arrive);
        phones.leave(phones.rider);
        (phones, digits)
    }

    fn drive_off(&mut self, digits: Option<String>) {
        digits.into_iter().for_each(|digits| self.act(self.driver, Action::Board(self.at_driver, digits)));
        self.world.run(15_000);
        self.act(self.driver, Action::BoardUnconfirmed(self.at_driver));
        self.world.run(GLANCE_MS);
    }

    fn agreed(&self) -> Amount {
        self.world.view(self.driver, self.at_driver).fare.unwrap().0
    }

    fn details(&self, name: Name) -> RideDetails {
        let ride = if name == self.driver { self.at_driver } else { self.ride };
        self.world.hosts[name].market.as_ref().unwrap().ride(ride, self.world.time(name)).unwrap().details
    }
}

#[test]
fn a_driver_starts_finishes_and_collects_on_its_own_word() {
    for absence in [Absence::Locked, Absence::Closed] {
        for is_right in [Some(true), Some(false), None] {
            let case = format!("{absence:?}, the right digits: {is_right:?}");
            let (mut phones, digits) = Phones::dark(absence);
            phones.drive_off(is_right.map(|is_right| if is_right { digits } else { "000000".to_owned() }));
            phones.leave(phones.driver);
            phones.world.run(TRIP_MS);
            STORY[2..5].iter().for_each(|step| phones.take(*step));
            assert_eq!(phones.fare(), phones.agreed(), "{case}");
            assert!(
                phones.details(phones.driver).is_unconfirmed
                    && phones.details(phones.driver).unsigned_bill.is_some()
            );
            let facts = receipt(&phones.world, phones.driver, phones.at_driver).verify(&[]).unwrap();
            assert_eq!(
                (facts.states.last(), facts.boarded, facts.cosigned),
                (Some(&RideState::Completed), false, false)
            );

            STORY[5..].iter().for_each(|step| phones.take(*step));
            assert_eq!(
                phones
                    .world
                    .notes(phones.rider, phones.ride)
                    .unwrap()
                    .account
                    .unwrap()
                    .owed
                    .map(|owed| owed.total),
                None,
                "the node cannot vouch"
            );
            let doubts = phones.details(phones.rider).objections == [Objection::BoardingUnconfirmed];
            assert_eq!(doubts, is_right != Some(true), "{case}");
            phones.take_turns(phones.driver);
            phones.assert_ended_alike(&case);
            phones.assert_ride_again(&case);
        }
    }
}

#[test]
fn waiting_ends_when_the_right_code_is_typed_also_through_a_restart() {
    let (mut phones, digits) = Phones::dark(Absence::Closed);
    phones.act(phones.driver, Action::Board(phones.at_driver, digits));
    phones.world.run(TRIP_MS);
    phones.leave(phones.driver);
    phones.come_back(phones.driver);
    assert!(phones.details(phones.driver).is_code_waiting);
    phones.come_back(phones.rider);
    phones.take(Step::Bill);
    assert_eq!(phones.fare(), phones.agreed());
    assert_matches!(phones.details(phones.rider).objections[..], [Objection::RideUnwitnessed { .. }]);
}

#[test]
fn a_rider_that_wakes_in_the_car_signs_the_bill_by_mail_or_directly() {
    for is_by_mail in [true, false] {
        let (mut phones, digits) = Phones::dark(Absence::Closed);
        phones.drive_off(Some(digits));
        if is_by_mail {
            phones.leave(phones.driver);
        }
        phones.come_back(phones.rider);
        assert_eq!(phones.world.state(phones.rider, phones.ride), Some(RideState::InProgress));
        phones.world.run(TRIP_MS);
        phones.take(Step::Bill);
        let agreed = phones.agreed();
        phones.take_turns(phones.rider);
        assert_eq!(
            phones.outcomes().map(|it| (it.state, it.total)),
            [(RideState::Completed, Some(agreed)); 2]
        );
        phones.assert_ride_again("a confirmed boarding");
    }
}

#[test]
fn a_rider_that_slept_through_the_arrival_shows_the_drivers_time_as_its_word() {
    let mut phones = Phones::new(8221, Absence::Locked);
    phones.leave(phones.rider);
    phones.take(Step::Arrive);
    phones.world.run(600_000);
    phones.come_back(phones.rider);
    let hers = phones.world.notes(phones.rider, phones.ride).unwrap();
    let his = phones.world.notes(phones.driver, phones.at_driver).unwrap();
    assert!(hers.is_waiting_unwitnessed && hers.waiting_free_until.is_none());
    assert!(hers.waiting.unwrap().0.millis_since(his.waiting.unwrap().0) < 1_000);
    phones.take(Step::Board);
    phones.world.run(TRIP_MS);
    phones.take(Step::Bill);
    assert_matches!(phones.details(phones.rider).objections[..], [Objection::WaitingUnwitnessed { .. }, ..]);
}

#[test]
fn a_rider_who_says_that_the_ride_has_ended_signs_the_agreed_fare() {
    let mut phones = Phones::new(8222, Absence::Locked);
    STORY[..2].iter().for_each(|step| phones.take(*step));
    let agreed = phones.agreed();
    phones.leave(phones.driver);
    phones.world.run(TRIP_MS);
    phones.act(phones.rider, Action::EndAsAgreed(phones.ride));
    phones.take_turns(phones.rider);
    assert_eq!(
        phones.outcomes().map(|it| (it.state, it.total, it.claimed)),
        [(RideState::Completed, Some(agreed), None); 2]
    );
}

#[test]
fn a_rider_who_cancels_while_boarding_rides_on() {
    for is_long in [true, false] {
        let mut phones = Phones::new(8223, Absence::Closed);
        let Phones { driver, rider, at_driver, ride, .. } = phones;
        phones.take(Step::Arrive);
        let digits = phones.world.view(rider, ride).boarding_code.unwrap().0;
        phones.act(driver, Action::Board(at_driver, if is_long { phones.long_code.clone() } else { digits }));
        assert!(
            phones
                .world
                .run_until(1_000, |world| world.state(driver, at_driver) == Some(RideState::InProgress))
        );
        assert_eq!(phones.world.execute(rider, Action::Cancel(ride)).is_ok(), is_long);
        phones.world.run(GLANCE_MS);
        let expected = [RideState::InProgress; 2];
        assert_eq!(phones.outcomes().map(|it| it.state), expected);
        phones.take_turns(driver);
        assert_eq!(phones.outcomes().map(|it| it.state), expected, "after restarts");
    }
}

#[test]
fn no_fee_is_due_while_a_ride_goes_on_after_a_late_cancellation() {
    let mut phones = Phones::new(8223, Absence::Closed);
    let Phones { driver, rider, at_driver, ride, .. } = phones;
    phones.take(Step::Arrive);
    phones.world.run(150_000);
    phones.act(driver, Action::Board(at_driver, phones.long_code.clone()));
    assert!(
        phones.world.run_until(1_000, |world| world.state(driver, at_driver) == Some(RideState::InProgress))
    );
    phones.act(rider, Action::Cancel(ride));
    phones.world.run(GLANCE_MS);
    for (name, ride) in [(rider, ride), (driver, at_driver)] {
        assert_eq!(phones.world.notes(name, ride).unwrap().account.unwrap().owed, None);
    }
}
