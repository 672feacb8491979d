//! A driver records cash and answers for a day, whatever becomes of its shift key (P17.5).

use hailmesh_market::Record;

use super::*;

#[test]
fn a_driver_records_cash_and_answers_after_its_key_has_changed() {
    for absence in [Absence::Locked, Absence::Closed] {
        let mut phones = Phones::new(8210, absence);
        let driver = phones.driver;
        phones.leave(phones.rider);
        [Step::Arrive, Step::Board, Step::Bill].into_iter().for_each(|step| phones.take(step));
        phones.act(driver, Action::EndAlone(phones.at_driver));
        let old_key = phones.world.peer(driver);
        let is_erased = |phones: &Phones| {
            let erases =
                |record: &Record| matches!(record, Record::KeyErased { key } if key.to_peer_key() == old_key);
            phones.world.hosts[driver].journal.records.iter().any(erases)
        };
        for _ in 0..2 {
            phones.leave(driver);
            phones.world.run(7 * HOUR_MS);
            phones.come_back(driver);
        }
        assert_ne!(phones.world.peer(driver), old_key);
        [Step::Collect, Step::RiderWrites, Step::DriverWrites, Step::Rate]
            .into_iter()
            .for_each(|step| phones.take(step));
        phones.take_turns(driver);
        phones.assert_ended_alike("a new key");
        assert!(!is_erased(&phones));
        phones.leave(driver);
        phones.world.run(2 * DAY_MS);
        phones.assert_ride_again("a third key");
        assert!(is_erased(&phones));
    }
}

#[test]
fn a_clock_that_shows_the_wrong_day_for_a_moment_costs_no_payment() {
    for days in [-1, 1] {
        let mut phones = Phones::new(8211, Absence::Closed);
        let driver = phones.driver;
        phones.leave(phones.rider);
        [Step::Arrive, Step::Board, Step::Bill].into_iter().for_each(|step| phones.take(step));
        phones.act(driver, Action::EndAlone(phones.at_driver));
        let keys = [days, 0, 0].map(|days| {
            phones.leave(driver);
            phones.world.hosts[driver].skew_ms = days * DAY_MS.cast_signed();
            phones.come_back(driver);
            phones.world.peer(driver)
        });
        assert!(keys[0] != keys[1] && keys[1] == keys[2], "a start goes on with the last key");
        phones.take(Step::Collect);
    }
}

#[test]
fn a_payment_reaches_a_desk_that_has_had_600_rides_since() {
    let mut phones = Phones::new(8212, Absence::Locked);
    let desk = phones.rider;
    phones.take(Step::Board);
    phones.leave(phones.driver);
    phones.act(desk, Action::EndAsAgreed(phones.ride));
    let other_car = phones.world.driver(NEAR);
    for _ in 0..600 {
        let ride = phones.world.request(desk, NEAR, THERE);
        assert!(phones.world.run_until(60_000, |world| world.state(desk, ride) == Some(RideState::Firm)));
        let job = phones.world.last_ride(other_car).unwrap().ride;
        phones.act(other_car, Action::Cancel(job));
        phones.act(desk, Action::Cancel(ride));
        phones.world.run(10_000);
    }
    phones.switch_to(phones.driver);
    phones.take(Step::Collect);
    phones.switch_to(desk);
    assert!(phones.is_paid_at_rider());
}

#[test]
fn a_signature_after_more_than_a_day_reaches_the_driver_within_minutes() {
    let mut phones = Phones::new(9104, Absence::Closed);
    let Phones { driver, rider, at_driver, .. } = phones;
    phones.take(Step::Arrive);
    phones.take(Step::Board);
    phones.world.run(600_000);
    phones.leave(rider);
    phones.take(Step::Bill);
    phones.take(Step::Collect);
    phones.world.run(DAY_MS + HOUR_MS);
    phones.world.network.cut.extend([(driver, rider), (rider, driver)]);
    phones.come_back(rider);
    assert!(phones.world.run_until(120_000, |world| world.view(driver, at_driver).claimed.is_none()));
}
