//! Everyday trouble on the way to a pickup (P7.26): when a rider keeps its car, and what another one may cost (P14.7).

use hailmesh_market::codes::WaitsFor;
use hailmesh_market::{Action, CarVerdict, Response, RideDetails, RideId, RideOrder};
use hailmesh_types::{Duration, Money, Tariff};
use hailmesh_wire::{Kind, RideState};

use crate::matching::off;
use crate::prices::priced;
use crate::scenarios::HERE;
use crate::world::*;

const FIX_INTERVAL_S: u32 = 5;

/// A rider who waits [`HERE`] without a limit, and its first car, which has come into sight of it.
struct Wait {
    world: World,
    car: Name,
    rider: Name,
    ride: RideId,
}

impl Wait {
    fn new(car_m: f64, change: impl FnOnce(&mut RideOrder)) -> Self {
        let mut world = World::of(1_240);
        let car = world.driver(&off(car_m, 0.0));
        let rider = world.rider();
        world.execute(rider, Action::Move(place(HERE))).unwrap();
        world.run(30_000);
        let request = RideOrder { max_fare: None, ..ride_request(HERE, &off(-6_000.0, 0.0)) };
        let mut order = request;
        change(&mut order);
        let Ok(Response::Ride(ride)) = world.execute(rider, order) else { panic!("no ride") };
        assert!(world.run_until(20_000, |world| world.state(rider, ride) == Some(RideState::EnRoute)));
        let mut wait = Self { world, car, rider, ride };
        wait.drive(10, |_| (car_m, 0.0));
        wait
    }

    /// For a time, the first car reports these metres north and east of the pickup for each second.
    fn drive(&mut self, time_s: u32, place_at: impl Fn(f64) -> (f64, f64)) {
        for at_s in (0..time_s).step_by(FIX_INTERVAL_S as usize) {
            let (north_m, east_m) = place_at(at_s.into());
            self.world.execute(self.car, Action::Move(place(&off(north_m, east_m)))).unwrap();
            self.world.run(u64::from(FIX_INTERVAL_S) * 1_000);
        }
    }

    fn details(&self) -> RideDetails {
        let market = self.world.hosts[self.rider].market.as_ref().unwrap();
        market.ride(self.ride, self.world.time(self.rider)).unwrap().details
    }

    fn is_coming(&self, car: Name) -> bool {
        let job = self.world.last_ride(car).filter(|job| job.state == RideState::EnRoute);
        job.is_some_and(|job| job.agreement == self.world.view(self.rider, self.ride).agreement)
    }

    fn dearer_car(&mut self) -> Name {
        priced(&mut self.world, &off(300.0, 0.0), Tariff { per_km: 190, ..Tariff::default() })
    }

    fn named_fare(&self) -> Money {
        match self.details().waits_for {
            Some(WaitsFor::CarTooDear { sum, .. }) => sum,
            other => panic!("{other:?}"),
        }
    }

    fn allow(&mut self, fare: Money) {
        self.world.execute(self.rider, Action::AllowFare(self.ride, fare)).unwrap();
    }
}

#[test]
fn the_only_car_is_kept_through_a_detour_or_at_a_ferry_and_its_delay_is_told() {
    let round_the_bridge = |at_s: f64| (600.0, 8.0 * at_s.min(1_200.0 - at_s));
    let at_the_ferry = |_| (600.0, 0.0);
    for way in [&round_the_bridge as &dyn Fn(f64) -> (f64, f64), &at_the_ferry] {
        let mut wait = Wait::new(600.0, |_| {});
        for minute in 0..20 {
            wait.drive(60, |at_s| way(f64::from(60 * minute) + at_s));
            assert_eq!(wait.details().watch.verdict, CarVerdict::Keep);
        }
        let details = wait.details();
        assert!(wait.is_coming(wait.car) && details.is_delayed);
        assert!(
            (19 * 60_000..22 * 60_000).contains(&details.delay.unwrap().as_millis()),
            "{:?}",
            details.delay
        );
        assert_eq!(details.watch.verdict_after_deadline, CarVerdict::Replace);
    }
}

#[test]
fn a_car_that_still_stands_when_it_is_lost_is_left_for_a_far_one() {
    let mut wait = Wait::new(600.0, |_| {});
    let far = wait.world.driver(&off(-7_000.0, 0.0));
    wait.drive(600, |_| (600.0, 0.0));
    assert!(wait.is_coming(wait.car));
    wait.drive(420, |_| (600.0, 0.0));
    assert!(wait.is_coming(far));
}

#[test]
fn a_car_that_was_left_for_being_late_is_no_lost_driver() {
    let mut wait = Wait::new(600.0, |_| {});
    wait.drive(300, |_| (600.0, 0.0));
    wait.world.execute(wait.rider, Action::Leave(wait.ride)).unwrap();
    wait.world.run(10_000);
    assert_eq!(wait.details().watch.lost_drivers, []);
    wait.ride = wait.world.ask(wait.rider, ride_request(HERE, &off(-6_000.0, 0.0)));
    wait.world.run(20_000);
    assert!(wait.is_coming(wait.car));
}

#[test]
fn a_standing_car_is_replaced_although_its_receiver_reports_only_moves() {
    let mut wait = Wait::new(3_000.0, |_| {});
    wait.drive(130, |at_s| (3_000.0 - 8.0 * at_s, 0.0));
    let other = wait.world.driver(&off(-2_000.0, 0.0));
    wait.world.run(330_000);
    assert!(wait.is_coming(other));
}

#[test]
fn a_standing_car_is_replaced_although_its_fixes_stray_now_and_then() {
    // The car stops at various distances from the place where it has last counted as moving.
    for past_m in [0.0, 30.0, 60.0, 90.0] {
        let mut wait = Wait::new(3_000.0, |_| {});
        wait.drive(130, |at_s| (3_000.0 - 8.0 * at_s, 0.0));
        let other = wait.world.driver(&off(-2_000.0, 0.0));
        wait.drive(330, |at_s| (2_000.0 - past_m, if at_s % 120.0 >= 100.0 { 130.0 } else { 0.0 }));
        assert!(wait.is_coming(other), "{past_m} m");
    }
}

#[test]
fn a_car_that_waits_in_sight_for_its_rider_is_kept_for_five_minutes() {
    let mut wait = Wait::new(2_000.0, |_| {});
    wait.drive(130, |at_s| (2_000.0 - 15.0 * at_s, 0.0));
    let other = wait.world.driver(&off(-100.0, 0.0));
    wait.drive(270, |_| (120.0, 0.0));
    assert!(wait.is_coming(wait.car));
    wait.drive(90, |_| (120.0, 0.0));
    assert!(wait.is_coming(other));
}

#[test]
fn the_countdown_of_a_late_car_follows_its_crawl_but_not_one_stop() {
    let eta_s = |wait: &Wait| wait.world.view(wait.rider, wait.ride).eta.unwrap().as_millis() / 1_000;
    let mut crawl = Wait::new(2_000.0, |_| {});
    crawl.drive(540, |at_s| (2_000.0 - at_s / 0.9, 0.0));
    // The last 1,400 m take 1,260 s at 4 km/h.
    assert!((1_000..1_500).contains(&eta_s(&crawl)), "{} s", eta_s(&crawl));
    let other = crawl.world.driver(&off(-3_000.0, 0.0));
    crawl.drive(60, |at_s| (1_400.0 - at_s / 0.9, 0.0));
    assert!(crawl.is_coming(other));

    let mut stop = Wait::new(2_000.0, |_| {});
    stop.drive(540, |at_s| (2_000.0 - 8.0 * (at_s.min(40.0) + (at_s - 505.0).max(0.0)), 0.0));
    assert!(stop.details().is_delayed && eta_s(&stop) < 400, "{} s", eta_s(&stop));
}

#[test]
fn a_car_in_steady_congestion_is_expected_late_before_its_map_says_so() {
    let mut wait = Wait::new(6_000.0, |_| {});
    wait.drive(240, |at_s| (6_000.0 - 2.0 * at_s, 0.0));
    // The last 5,500 m take 2,760 s at this speed.
    let eta_s = wait.world.view(wait.rider, wait.ride).eta.unwrap().as_millis() / 1_000;
    assert!((2_000..3_200).contains(&eta_s) && wait.details().is_delayed, "{eta_s} s");
}

#[test]
fn a_dearer_car_replaces_one_that_refuels_only_after_the_user_has_agreed() {
    for (is_order, limit) in [(false, None), (true, None), (true, Some(usd(2_000)))] {
        let mut wait = Wait::new(3_000.0, |order| {
            (order.takes_dearer_replacement, order.max_fare) = (is_order, limit);
        });
        let dearer = wait.dearer_car();
        wait.drive(120, |_| (3_000.0, 0.0));
        assert_eq!(wait.details().waits_for, None);
        wait.drive(120, |_| (3_000.0, 0.0));
        let fare = wait.named_fare();
        assert!(wait.is_coming(wait.car) && wait.world.last_ride(dearer).is_none());

        wait.allow(usd(fare.amount.minor() - 1));
        wait.world.run(10_000);
        assert!(wait.is_coming(wait.car));
        wait.allow(fare);
        wait.world.run(10_000);
        assert!(wait.is_coming(dearer) && wait.details().waits_for.is_none());
    }
}

#[test]
fn a_consent_that_is_taken_back_before_the_other_car_has_answered_keeps_the_first_car() {
    for limit in [None, Some(usd(2_000))] {
        let mut wait = Wait::new(3_000.0, |order| order.max_fare = limit);
        let dearer = wait.dearer_car();
        wait.drive(240, |_| (3_000.0, 0.0));
        wait.allow(wait.named_fare());
        assert!(wait.world.run_until(20_000, |world| world.times_sent(dearer, Kind::Accept) > 0));
        wait.allow(usd(0));
        wait.world.run(10_000);
        assert!(wait.is_coming(wait.car), "{limit:?}");
    }
}

#[test]
fn the_question_about_a_dearer_car_ends_when_the_first_one_drives_on() {
    let mut wait = Wait::new(3_000.0, |_| {});
    wait.dearer_car();
    wait.drive(240, |_| (3_000.0, 0.0));
    wait.named_fare();
    wait.drive(60, |at_s| (3_000.0 - 10.0 * at_s, 0.0));
    assert!(wait.is_coming(wait.car) && wait.details().waits_for.is_none());
}

#[test]
fn only_an_order_takes_a_dearer_car_unasked_once_its_car_has_cancelled_or_is_lost() {
    let cancel = |wait: &mut Wait| {
        let job = wait.world.last_ride(wait.car).unwrap().ride;
        wait.world.execute(wait.car, Action::Cancel(job)).unwrap();
        wait.world.run(10_000);
    };
    let stand = |wait: &mut Wait| wait.drive(1_200, |_| (1_000.0, 0.0));
    for lose_car in [&cancel as &dyn Fn(&mut Wait), &stand] {
        for is_order in [false, true] {
            let mut wait = Wait::new(1_000.0, |order| {
                order.takes_dearer_replacement = is_order;
                order.patience = Duration::from_mins(10);
            });
            let dearer = wait.dearer_car();
            lose_car(&mut wait);
            assert_eq!(wait.is_coming(dearer), is_order);
            if !is_order {
                wait.allow(wait.named_fare());
                wait.world.run(10_000);
                assert!(wait.is_coming(dearer));
            }
        }
    }
}

#[test]
fn a_nearer_car_whose_way_first_leads_away_is_kept_while_it_is_punctual() {
    let mut wait = Wait::new(2_200.0, |_| {});
    let first = wait.car;
    wait.car = wait.world.driver(&off(1_200.0, 0.0));
    wait.world.run(20_000);
    assert!(wait.is_coming(wait.car));
    let (job, released) =
        (wait.world.last_ride(wait.car).unwrap().ride, wait.world.last_ride(first).unwrap().ride);
    wait.drive(240, |at_s| (1_200.0, 3.0 * at_s));
    assert_eq!(wait.world.state(wait.car, job), Some(RideState::EnRoute));
    assert_eq!(wait.world.last_ride(first).unwrap().ride, released);
}

#[test]
fn after_a_cancellation_the_nearest_of_the_cars_that_were_left_comes_and_one_change_remains() {
    let mut wait = Wait::new(5_000.0, |_| {});
    let mut nearer = |metres| {
        let car = wait.world.driver(&off(metres, 0.0));
        wait.world.run(20_000);
        assert!(wait.is_coming(car));
        car
    };
    let [second, third] = [2_500.0, 1_000.0].map(&mut nearer);
    wait.world.execute(third, Action::Cancel(wait.world.last_ride(third).unwrap().ride)).unwrap();
    wait.world.run(10_000);
    assert!(wait.is_coming(second));
    let beside = wait.world.driver(&off(100.0, 0.0));
    wait.world.run(20_000);
    assert!(wait.is_coming(beside));
}
