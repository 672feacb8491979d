//! Bookings and calls, from the desk to the end of their rides (P31).

use hailmesh_market::coop::CoopCommand;
use hailmesh_market::journal::SecretSeed;
use hailmesh_market::{Action, DeskTerms, PossibleAction, RideId, Role};
use hailmesh_sim::cluster::people::{HERE, NEAR, THERE, place, profile, ride_request};
use hailmesh_sim::cluster::{Name, StoreFault};
use hailmesh_sim_tools::day::BookingNews::{
    Arrived, Cancelled, Completed, DeskOff, DriverSilent, DriverWithdrew, Firm, Late, NoCar, Noted, Promised,
    Reminder, Unpromised,
};
use hailmesh_sim_tools::day::{BookingId, BookingNews, BookingState, Day, DayReport, Habits, Town, Trip};
use hailmesh_types::{Amount, Currency, Duration, Private, Text};
use hailmesh_wire::{AcceptMode, RideState};

pub(super) fn trip() -> Trip {
    Trip::new(place(NEAR).0, place(THERE).0)
}

fn add_car(town: &mut Town, change: impl FnOnce(&mut Habits)) -> Name {
    let mut habits = Habits::RELIABLE;
    change(&mut habits);
    town.add_car(place(HERE).0, habits)
}

/// A town whose one car has promised a ride in 90 minutes.
fn promised(change: impl FnOnce(&mut Habits)) -> (Town, Name, BookingId) {
    let mut town = Town::new(49);
    let car = add_car(&mut town, change);
    let id = town.book(trip().in_minutes(100)).unwrap();
    town.run_minutes(10);
    assert_eq!(state(&mut town, id), BookingState::Promised);
    (town, car, id)
}

fn state(town: &mut Town, id: BookingId) -> BookingState {
    town.status(id).unwrap().state
}

fn news(town: &mut Town, id: BookingId) -> Vec<BookingNews> {
    town.status(id).unwrap().news
}

#[track_caller]
pub(super) fn settle(town: &mut Town) -> DayReport {
    for _ in 0..240 {
        town.run_minutes(u32::from(!town.is_settled()));
    }
    let report = town.report();
    assert!(report.unsettled == 0 && report.violations.is_empty(), "{report}");
    report
}

#[test]
fn a_promise_becomes_a_ride_at_its_fare_and_an_early_car_charges_no_waiting() {
    let (mut town, car, id) = promised(|_| {});
    town.add_car(place(NEAR).0, Habits::RELIABLE);
    let before = town.status(id).unwrap();
    let mut dearer = profile(AcceptMode::Ask);
    dearer.vehicle.plate = Text::new(format!("HM {car}")).unwrap();
    dearer.tariff.per_km += 20;
    town.cluster.execute(car, Action::GoOnline(dearer)).unwrap();
    town.run_minutes(85);
    let ride = town.cluster.rides(car)[0].clone();
    assert_eq!(ride.state, RideState::Arrived);
    assert!(town.cluster.execute(car, Action::NoShow(ride.ride)).is_err());
    assert_eq!(settle(&mut town).on_time, 1);
    let after = town.status(id).unwrap();
    assert_eq!(after.news, [Noted, Promised, Reminder, Firm, Arrived, Completed]);
    assert_eq!((after.fare, after.car.unwrap().plate), (before.fare, format!("HM {car}")));
}

#[test]
fn a_far_car_is_called_in_time_with_or_without_a_promise() {
    for promises in [0.0, 1.0] {
        let mut town = Town::new(49);
        let mut habits = Habits::RELIABLE;
        habits.promises = promises;
        town.add_car(place("40.8200,-73.9776").0, habits);
        town.book(trip().in_minutes(70)).unwrap();
        assert_eq!(settle(&mut town).on_time, 1, "{promises}");
    }
}

#[test]
fn a_promise_keeps_its_driver_only_from_rides_that_would_run_into_it() {
    let (mut town, car, _) = promised(|_| {});
    town.request(trip()).unwrap();
    town.run_minutes(64);
    town.switch_off(car, 1);
    town.run_minutes(2);
    town.request(trip()).unwrap();
    let report = settle(&mut town);
    assert_eq!((report.street.served, report.street.unserved, report.on_time), (1, 1, 1));
}

#[test]
fn a_member_near_the_pickup_is_free_until_shortly_before_and_so_is_the_cancellation() {
    let (mut town, _, id) = promised(|_| {});
    town.run_minutes(71);
    assert_eq!(state(&mut town, id), BookingState::Promised, "19 minutes before");
    town.request(Trip::new(place(NEAR).0, place(HERE).0)).unwrap();
    town.run_minutes(7);
    let is_firm = (0..120).any(|_| {
        town.tick();
        state(&mut town, id) == BookingState::Firm
    });
    assert!(is_firm);
    let desk = town.desk();
    let pickup_at = town.status(id).unwrap().pickup_at;
    let ride = town.cluster.rides(desk)[0].ride;
    let now = town.cluster.time(desk);
    let details = town.cluster.hosts[desk].market.as_ref().unwrap().ride(ride, now).unwrap().details;
    assert!(details.cancel_free_until.unwrap() > pickup_at - Duration::from_mins(5), "{details:?}");
    let report = settle(&mut town);
    assert_eq!((report.street.served, report.on_time), (1, 1));
}

#[test]
fn a_member_beyond_the_topics_of_the_pickup_is_asked_in_time_for_the_drive() {
    let mut town = Town::new(49);
    town.add_car(place("40.845,-73.98").0, Habits::RELIABLE);
    let id = town.book(trip().in_minutes(120)).unwrap();
    assert_eq!(settle(&mut town).on_time, 1, "{:?}", news(&mut town, id));
}

#[test]
fn another_car_comes_if_the_promised_one_fails() {
    type Failure = (fn(&mut Habits), fn(&mut Town, Name), BookingNews);
    let failures: [Failure; 4] = [
        (|habits| habits.withdraws = 1.0, |_, _| {}, DriverWithdrew),
        (|habits| habits.oversleeps = 1.0, |_, _| {}, DriverSilent),
        (|_| {}, |town, car| town.switch_off(car, 600), DriverSilent),
        (
            |_| {},
            |town, car| {
                _ = town.cluster.execute(car, Action::Cancel(town.cluster.rides(car)[0].ride)).unwrap()
            },
            DriverWithdrew,
        ),
    ];
    for (habits, when_firm, told) in failures {
        let (mut town, car, id) = promised(habits);
        town.run_minutes(79);
        (0..20).for_each(|_| town.tick());
        when_firm(&mut town, car);
        let other = town.add_car(place(THERE).0, Habits::RELIABLE);
        assert_eq!(settle(&mut town).bookings.served, 1);
        let status = town.status(id).unwrap();
        assert!(status.news.contains(&told), "{:?}", status.news);
        assert_eq!(status.car.unwrap().plate, format!("HM {other}"), "{:?}", status.news);
    }
}

#[test]
fn a_caller_without_a_car_is_warned_an_hour_before_and_told_in_the_end() {
    let mut town = Town::new(49);
    let id = town.call(trip().in_minutes(70)).unwrap();
    assert_eq!(settle(&mut town).bookings.unserved, 1);
    assert_eq!(news(&mut town, id), [Noted, Unpromised, Late, NoCar]);
}

#[test]
fn a_desk_that_was_off_sends_no_car_hours_late() {
    for minutes_on in [60, 75] {
        let (mut town, car, id) = promised(|_| {});
        town.run_minutes(minutes_on);
        town.switch_off(town.desk(), 180);
        settle(&mut town);
        assert_eq!(news(&mut town, id).last(), Some(&DeskOff));
        assert!(town.cluster.rides(car).len() <= 1);
    }
}

#[test]
fn a_cancelled_booking_frees_its_driver() {
    for cancelled_after_min in [20, 45] {
        let mut town = Town::new(49);
        add_car(&mut town, |_| {});
        let id = town.book(trip().in_minutes(60).cancelled_after_s(cancelled_after_min * 60)).unwrap();
        town.run_minutes(47);
        assert_eq!(news(&mut town, id).last(), Some(&Cancelled));
        town.request(trip()).unwrap();
        assert_eq!(settle(&mut town).street.served, 1);
    }
}

#[test]
fn a_desk_serves_many_callers_at_once_each_under_its_own_key() {
    let mut town = Town::new(49);
    let cars: Vec<_> = (0..12).map(|_| add_car(&mut town, |_| {})).collect();
    town.run_minutes(1);
    // No car is there, and its search must not hold up the others.
    town.call(Trip::new(place("41.2,-73.9").0, place(THERE).0)).unwrap();
    let calls: Vec<_> = cars.iter().map(|_| town.call(trip()).unwrap()).collect();
    town.run_minutes(1);
    assert!(calls.iter().all(|id| state(&mut town, *id) >= BookingState::Firm));
    let live = town.cluster.hosts[town.desk()].journal.live();
    assert_eq!(live.map(|slot| slot.bound.slot.key).collect::<std::collections::BTreeSet<_>>().len(), 12);
    town.switch_off(town.desk(), 1);
    assert_eq!(settle(&mut town).calls.served, 12);
}

#[test]
fn no_call_is_lost_at_whichever_write_the_desk_fails() {
    for fault in
        [StoreFault::Fails, StoreFault::FailsAndKeeps, StoreFault::CrashAfter, StoreFault::CrashAfterSends]
    {
        for write in 0..20 {
            let mut town = Town::new(49);
            let desk = town.desk();
            town.cluster.hosts[desk].storage.fail(write, fault);
            for _ in 0..2 {
                add_car(&mut town, |_| {});
                town.call(trip()).unwrap();
            }
            assert_eq!(settle(&mut town).calls.served, 2, "{fault:?} at write {write}");
        }
    }
}

#[test]
fn cancellations_shut_out_a_rider_and_not_the_desk() {
    let firm_rides = |ask: fn(&mut Town, Trip)| {
        let mut town = Town::new(49);
        let car = town.add_car(place("40.79,-73.98").0, Habits::RELIABLE);
        for _ in 0..8 {
            ask(&mut town, trip().cancelled_after_s(40));
            town.run_minutes(1);
        }
        town.cluster.hosts[car].journal.slots.values().filter(|slot| slot.firm).count()
    };
    assert_eq!(firm_rides(|town, trip| _ = town.call(trip).unwrap()), 8);
    assert!(firm_rides(|town, trip| _ = town.request(trip).unwrap()) < 8);
}

#[test]
fn a_stranger_cannot_pass_for_the_desk() {
    let (mut town, car, id) = promised(|_| {});
    town.run_minutes(65);
    let pickup_at = town.status(id).unwrap().pickup_at;
    let stranger = town.cluster.add(Some(Role::Rider), hailmesh_market::Config::default());
    town.cluster.start(stranger);
    let ride = RideId::new(town.cluster.clock(), 1);
    let mut order = ride_request(NEAR, THERE);
    order.desk = Some(Box::new(DeskTerms {
        ride,
        issuer: SecretSeed([66; 32]),
        code: Private(0),
        estimate: (9_000, Duration::from_mins(20)),
        fare_max: Amount::MAX,
        pickup_at,
        member: Some(town.cluster.identity(car)),
        member_area: None,
    }));
    town.cluster.execute(stranger, order).unwrap();
    assert_eq!(settle(&mut town).on_time, 1);
    let answers = town.cluster.ride(stranger, ride).unwrap().no_match.unwrap().answers;
    assert_eq!(answers.keys().collect::<Vec<_>>(), ["credential"]);
}

#[test]
fn a_driver_who_is_revoked_or_changes_vehicle_does_not_come_under_the_old_plate() {
    // While promised, while firm, and while waiting at the pickup.
    for minutes in [0, 71, 80] {
        for change in [Town::revoke, Town::change_vehicle] {
            let (mut town, car, id) = promised(|_| {});
            town.run_minutes(minutes);
            town.add_car(place(HERE).0, Habits::RELIABLE);
            change(&mut town, car);
            town.tick();
            let is_other = |town: &mut Town| {
                town.status(id).unwrap().car.is_none_or(|it| it.plate != format!("HM {car}"))
            };
            assert!(is_other(&mut town));
            assert_eq!(settle(&mut town).on_time, 1, "after {minutes} min: {:?}", news(&mut town, id));
            assert!(is_other(&mut town));
        }
    }
}

#[test]
fn new_prices_strand_no_booking_and_raise_no_promised_fare() {
    for percent in [50, 122, 133, 300] {
        let (mut town, _, id) = promised(|_| {});
        let fare = town.status(id).unwrap().fare;
        town.call(trip().in_minutes(180)).unwrap();
        town.set_prices(percent);
        assert_eq!(settle(&mut town).on_time, 2, "{percent} %");
        assert_eq!(news(&mut town, id), [Noted, Promised, Reminder, Firm, Arrived, Completed], "{percent} %");
        assert!(town.status(id).unwrap().fare <= fare);
    }
}

#[test]
fn a_wrong_clock_costs_no_booking() {
    for ahead_minutes in [-1_440, -60, 75, 1_440, 525_600] {
        for (after_minutes, seconds) in [(0, 4), (0, 400), (69, 4), (71, 4), (71, 200), (80, 4)] {
            let (mut town, _, id) = promised(|_| {});
            town.run_minutes(after_minutes);
            town.run_with_wrong_clock(ahead_minutes, seconds);
            let (on_time, news) = (settle(&mut town).on_time, news(&mut town, id));
            let is_unnoticed = seconds > 4 || !news.iter().any(|one| one.is_warning());
            assert!(
                on_time == 1 && is_unnoticed,
                "{ahead_minutes} min for {seconds} s after {after_minutes}: {news:?}"
            );
        }
    }
}

#[test]
fn a_restored_desk_sends_no_second_car_and_none_for_a_cancelled_booking() {
    // Before the hail, while the ride is firm, and with the passenger on board.
    for minutes in [30, 75, 95] {
        let (mut town, car, _) = promised(|_| {});
        town.book(trip().in_minutes(120).cancelled_after_s(60)).unwrap();
        town.back_up();
        let other = add_car(&mut town, |habits| habits.promises = 0.0);
        town.run_minutes(minutes);
        town.restore();
        town.run_minutes(150);
        let firm =
            |host: Name| town.cluster.hosts[host].journal.slots.values().filter(|slot| slot.firm).count();
        assert_eq!((firm(car), firm(other)), (1, 0), "after {minutes} min");
        settle(&mut town);
    }
}

#[test]
fn a_restored_desk_does_not_replace_a_revoked_driver_who_may_have_the_passenger() {
    let (mut town, car, _) = promised(|_| {});
    town.run_minutes(75);
    town.back_up();
    let other = add_car(&mut town, |_| {});
    town.run_minutes(17);
    town.revoke(car);
    town.restore();
    settle(&mut town);
    assert!(town.cluster.rides(other).is_empty());
}

#[test]
fn a_passenger_who_has_boarded_unknown_to_the_desk_gets_no_second_car() {
    for change in [Town::revoke, Town::change_vehicle] {
        let (mut town, car, id) = promised(|_| {});
        let other = add_car(&mut town, |_| {});
        town.run_minutes(89);
        town.switch_off(town.desk(), 2);
        town.run_minutes(2);
        assert_eq!(town.cluster.rides(car)[0].state, RideState::InProgress);
        change(&mut town, car);
        settle(&mut town);
        assert!(town.cluster.rides(other).is_empty());
        assert_eq!(news(&mut town, id).last(), Some(&BookingNews::Completed), "mail tells of the boarding");
    }
}

#[test]
fn a_second_car_with_a_wrong_code_is_denied_only_by_a_person() {
    let (mut town, car, _) = promised(|_| {});
    town.run_minutes(85);
    town.switch_off(car, 600);
    let other = town.add_car(place(THERE).0, Habits::RELIABLE);
    let job = (0..3_600).find_map(|_| {
        town.tick();
        Some(town.cluster.rides(other).into_iter().find(|job| job.state == RideState::EnRoute)?.ride)
    });
    let job = job.expect("a second car");
    for action in [Action::Board(job, "000000".to_owned()), Action::BoardUnconfirmed(job)] {
        town.cluster.execute(other, action).unwrap();
        town.cluster.run(3_000);
    }
    let desk = town.desk();
    let ride = town.cluster.rides(desk).iter().map(|view| view.ride).max().unwrap();
    let is_asked = (0..120).any(|_| {
        town.cluster.run(1_000);
        let details = town.cluster.hosts[desk]
            .market
            .as_ref()
            .unwrap()
            .ride(ride, town.cluster.time(desk))
            .map(|view| view.details);
        details.unwrap().actions.contains(&PossibleAction::DenyBoarding)
    });
    assert!(is_asked);
    town.cluster.execute(desk, Action::AnswerBoarding(ride, false)).unwrap();
    town.cluster.run(3_000);
    town.run_minutes(1);
    let view = town.cluster.rides(other).into_iter().find(|view| view.ride == job).unwrap();
    assert_eq!((view.state, view.claimed), (RideState::Cancelled, None));
}

#[test]
fn a_booking_at_short_notice_is_warned_before_its_time() {
    let mut town = Town::new(49);
    town.call(trip().in_minutes(25)).unwrap();
    assert_eq!(settle(&mut town).bookings.unserved, 1, "the checker has seen the warning");
}

#[test]
fn a_member_can_promise_the_replacement_of_a_cancelled_firm_booking() {
    let mut town = Town::new(49);
    add_car(&mut town, |_| {});
    town.call(trip().in_minutes(60).cancelled_after_s(42 * 60)).unwrap();
    town.run_minutes(43);
    let id = town.call(trip().in_minutes(35)).unwrap();
    town.run_minutes(12);
    assert_eq!(state(&mut town, id), BookingState::Promised);
}

#[test]
fn a_ride_has_the_cash_step_that_its_driver_has_just_learned() {
    let mut town = Town::new(49);
    let car = add_car(&mut town, |_| {});
    let id = town.call(trip()).unwrap();
    town.tick();
    town.cluster.tell_coop(car, CoopCommand::CashStep(Currency::USD, Some(100))).unwrap();
    assert_eq!(settle(&mut town).calls.served, 1);
    assert_eq!(town.status(id).unwrap().fare.unwrap() % 100, 0);
}

/// The default day, or a quarter of it.
fn day() -> Day {
    let mut day = Day::default();
    if cfg!(lacks = "time") {
        for count in
            [&mut day.hours, &mut day.street_rides, &mut day.calls, &mut day.bookings, &mut day.crashes]
        {
            *count /= 4;
        }
    }
    day
}

#[test]
fn in_a_day_with_faults_nobody_is_bound_twice_or_dropped_untold() {
    let report = day().run();
    println!("{report}");
    assert!(report.violations.is_empty() && report.unsettled == 0);
    assert!(report.with_stops > 0 && report.changed > 0 && report.restarts > 10 && report.missed_by_desk > 0);
    let out_of_reach = report.missed_by_desk + report.lost_by_restore + report.contact_lost;
    let reachable = report.bookings.served + report.bookings.unserved - out_of_reach;
    assert!(report.on_time * 10 >= reachable * 8);
}

#[test]
fn members_who_take_next_rides_offer_none_without_their_passengers_consent() {
    let mut day = day();
    day.seed = 1;
    day.habits.takes_next_rides = true;
    let report = day.run();
    assert!(report.violations.is_empty() && report.unsettled == 0, "{report}");
}
