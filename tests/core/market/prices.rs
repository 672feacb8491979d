//! What a car costs and how far it is away decide whether it is asked at all.

use hailmesh_market::{Action, Config, RideOrder, RideView, Role, Update};
use hailmesh_types::{Currency, Duration, Money, Tariff};
use hailmesh_wire::RideState;

use crate::scenarios::{HERE, NEAR, THERE, firm_pair};
use crate::world::*;

/// Beside [`NEAR`].
const DOOR: &str = "40.7613,-73.9779";

pub(crate) fn priced(world: &mut World, at: &str, tariff: Tariff) -> Name {
    world.driver_with(at, |_| {}, |profile| profile.tariff = tariff)
}

/// 80,000 USD for getting in.
fn absurd() -> Tariff {
    Tariff { base: 8_000_000, minimum: 8_000_000, ..Tariff::default() }
}

/// What becomes of a ride that is asked for when every car is heard.
pub(crate) fn ride(world: &mut World, request: RideOrder, ms: u64) -> RideView {
    let cars = world.hosts.iter().filter(|host| host.role == Some(Role::Driver)).count();
    let rider = world.rider();
    world.execute(rider, Action::Move(request.from)).unwrap();
    let heard = |world: &World| {
        world.hosts[rider].market.as_ref().unwrap().snapshot(world.time(rider)).drivers == cars
    };
    assert!(world.run_until(60_000, heard), "{}", world.transcript());
    let ride = world.ask(rider, request);
    world.run_until(ms, |world| world.state(rider, ride) != Some(RideState::Requested));
    world.view(rider, ride)
}

#[test]
fn a_cheap_car_beside_an_absurd_one_is_taken_every_time() {
    for seed in 320..328 {
        let mut world = World::of(seed);
        priced(&mut world, DOOR, absurd());
        priced(&mut world, HERE, Tariff::default());
        world.run(500);
        let view = ride(&mut world, ride_request(NEAR, THERE), 10_000);
        assert_eq!(view.fare.map(|(fare, _)| fare.minor()), Some(686), "seed {seed}");
    }
}

#[test]
fn a_rider_pays_only_so_much_for_a_nearer_car() {
    // Three minutes are worth a dollar.
    for (extra, taken) in [(20, "the near one"), (500, "the cheap one")] {
        let mut world = World::of(330);
        let near = Tariff { base: 250 + extra, minimum: 500 + extra, ..Tariff::default() };
        priced(&mut world, DOOR, near);
        priced(&mut world, HERE, Tariff::default());
        world.run(500);
        let view = ride(&mut world, ride_request(NEAR, THERE), 10_000);
        let is_near = view.fare.unwrap().0.minor() > 686;
        assert_eq!(if is_near { "the near one" } else { "the cheap one" }, taken);
    }
}

#[test]
fn an_absurd_fare_needs_the_users_limit() {
    let asked = |max_fare| {
        let mut world = World::of(331);
        priced(&mut world, DOOR, absurd());
        priced(&mut world, HERE, Tariff { currency: "XAU".parse().unwrap(), ..Tariff::default() });
        let wanted = RideOrder { patience: Duration::from_secs(20), max_fare, ..ride_request(NEAR, THERE) };
        ride(&mut world, wanted, 30_000)
    };
    let view = asked(None);
    assert_eq!((view.state, view.asked), (RideState::Expired, 0));
    let explain = view.no_match.unwrap().explain;
    let excluded = explain.excluded_by_name();
    assert_eq!((excluded.get("fare"), excluded.get("currency")), (Some(&1), Some(&1)), "{excluded:?}");
    assert!(explain.passed_over.is_some(), "the user learns what it would cost");
    // A limit is of one currency: 90,000 dollars buy no gold, and 10 ounces no dollars.
    for (limit, currency) in [("90000 USD", Currency::USD), ("10 XAU", "XAU".parse().unwrap())] {
        let view = asked(Some(Money::read(limit, None).unwrap()));
        assert_eq!(view.fare.map(|(_, currency)| currency), Some(currency), "{limit}");
    }
}

#[test]
fn a_fare_far_above_the_others_needs_the_users_limit() {
    let mut world = World::of(332);
    let dear = Tariff { base: 2_500, minimum: 2_500, ..Tariff::default() };
    priced(&mut world, DOOR, dear);
    for at in ["40.7585,-73.9860", "40.7575,-73.9850"] {
        world.driver_with(at, |_| {}, |profile| profile.accept_mode = hailmesh_wire::AcceptMode::Ask);
    }
    world.run(500);
    // The two ordinary drivers let the phone ring.
    let view = ride(
        &mut world,
        RideOrder { patience: Duration::from_secs(25), ..ride_request(NEAR, THERE) },
        40_000,
    );
    assert_eq!(view.state, RideState::Expired, "{:?}", view.fare);
    assert_eq!(
        view.no_match.unwrap().explain.passed_over.map(|fare| fare.amount.minor() > 2_500),
        Some(true)
    );
}

#[test]
fn a_rider_whose_limit_allows_ten_times_the_usual_fare_is_told() {
    for (base, warnings) in [(2_500, 0), (25_000, 1)] {
        let mut world = World::of(332);
        let dear = priced(&mut world, DOOR, Tariff { base, minimum: base, ..Tariff::default() });
        let others = ["40.7585,-73.9860", "40.7575,-73.9850"].map(|at| {
            world.driver_with(at, |_| {}, |profile| profile.accept_mode = hailmesh_wire::AcceptMode::Ask)
        });
        world.run(500);
        ride(&mut world, RideOrder { max_fare: Some(usd(50_000)), ..ride_request(NEAR, THERE) }, 1_000);
        for other in others {
            world.execute(other, Action::GoOffline).unwrap();
        }
        assert!(world.run_until(60_000, |world| world.last_state(dear).is_some()), "{}", world.transcript());
        assert_eq!(world.warned(world.hosts.len() - 1, "more than ten times"), warnings);
    }
}

#[test]
fn the_quoted_fare_is_the_agreed_fare() {
    let mut world = World::of(333);
    for (at, base) in [(DOOR, 317), (HERE, 263), ("40.7612,-73.9861", 401)] {
        priced(&mut world, at, Tariff { base, ..Tariff::default() });
    }
    let rider = world.rider();
    world.execute(rider, Action::Move(place(NEAR))).unwrap();
    world.run(1_000);
    let now = world.time(rider);
    let wanted = ride_request(NEAR, "40.7484,-73.9857");
    let (quotes, _) = world.hosts[rider].market.as_mut().unwrap().quote_order(now, &wanted);
    assert_eq!(quotes.len(), 3);
    let ride = world.ask(rider, wanted);
    assert!(world.run_until(5_000, |world| world.state(rider, ride) == Some(RideState::Firm)));
    let view = world.view(rider, ride);
    let quote = quotes.iter().find(|quote| Some(quote.driver) == view.counterparty).unwrap();
    assert_eq!(view.fare, Some((quote.fare.amount, quote.fare.currency)));
    assert_eq!(quote.driver, quotes[0].driver, "the first one is asked first");
}

#[test]
fn a_car_in_another_town_is_neither_asked_nor_does_it_come() {
    // Gossip goes by place; these two met all the same, as any two may.
    let mut world = World::of(334);
    let driver = world.driver(HERE);
    let boston = "42.3601,-71.0589";
    let rider = world.rider();
    world.execute(rider, Action::Move(place(HERE))).unwrap();
    world.run(1_000);
    let wanted = RideOrder { patience: Duration::from_secs(20), ..ride_request(boston, "42.3501,-71.0789") };
    let ride = world.ask(rider, wanted.clone());
    world.run(30_000);
    let view = world.view(rider, ride);
    assert_eq!((view.state, view.asked), (RideState::Expired, 0));
    let explain = view.no_match.unwrap().explain;
    assert_eq!((explain.heard, explain.in_range), (1, 0));
    assert_eq!(explain.excluded_by_name().get("too_far"), Some(&1));
    assert!(explain.nearest_m.is_some_and(|metres| (300_000..320_000).contains(&metres)), "{explain:?}");
    assert_eq!(world.last_state(driver), None, "and it has invited no rider");

    // A rider that asks for it anyway is refused by the driver.
    let careless = Config { pickup_max: Duration::from_hours(2), ..Config::default() };
    let strict = Config { pickup_max: Duration::from_mins(1), ..Config::default() };
    let mut world = World::of(335);
    let driver = world.driver_with(HERE, |config| *config = strict.clone(), |_| {});
    let rider = world.join(Some(Role::Rider), careless);
    world.execute(rider, Action::Move(place(NEAR))).unwrap();
    world.run(1_000);
    let ride = world.ask(rider, RideOrder { patience: Duration::from_secs(20), ..ride_request(NEAR, THERE) });
    world.run(30_000);
    let view = world.view(rider, ride);
    assert_eq!(view.no_match.unwrap().answers.get("too_far"), Some(&1), "{}", world.transcript());
    assert_eq!(world.last_state(driver), None);
}

#[test]
fn a_price_raised_after_the_quote_needs_the_users_limit() {
    for has_quote in [false, true] {
        let mut world = World::of(336);
        let driver = priced(&mut world, HERE, Tariff::default());
        let rider = world.rider();
        world.execute(rider, Action::Move(place(NEAR))).unwrap();
        world.run(1_000);
        let now = world.time(rider);
        if has_quote {
            let (quotes, _) =
                world.hosts[rider].market.as_mut().unwrap().quote_order(now, &ride_request(NEAR, THERE));
            assert_eq!(quotes[0].fare, usd(686));
        }
        let raised = Tariff { base: 1_600, minimum: 1_600, ..Tariff::default() };
        let profile = hailmesh_market::DriverProfile { tariff: raised, ..profile() };
        world.execute(driver, Action::GoOnline(profile)).unwrap();
        world.run(5_000);
        let ride = world.ask(rider, ride_request(NEAR, THERE));
        let is_firm = |world: &World| world.state(rider, ride) == Some(RideState::Firm);
        assert_eq!(world.run_until(29_000, is_firm), !has_quote, "{}", world.transcript());
    }
}

#[test]
fn a_rate_from_before_the_half_hour_does_not_bar_the_night_price() {
    // The day's offer is 10 s older than the half hour, and the rider sees it before or after.
    for (age_ms, is_searching) in [(5_000, false), (5_000, true), (12_000, false), (12_000, true)] {
        let mut world = World::of(336);
        let day = Tariff { base: 1_000, ..Tariff::default() };
        let driver = priced(&mut world, HERE, day);
        let rider = world.rider();
        world.execute(rider, Action::Move(place(NEAR))).unwrap();
        world.run(1_800_000 - world.time(rider).as_millis() % 1_800_000 - 10_000);
        let by_hand = hailmesh_wire::AcceptMode::Ask;
        let unattended = hailmesh_market::DriverProfile { tariff: day, accept_mode: by_hand, ..profile() };
        world.execute(driver, Action::GoOnline(unattended)).unwrap();
        world.run(age_ms);
        let request = RideOrder { patience: Duration::from_mins(2), ..ride_request(NEAR, THERE) };
        let mut ride = world.ask(rider, request.clone());
        world.run(1_000);
        world.execute(driver, Action::GoOffline).unwrap();
        if !is_searching {
            world.execute(rider, Action::Cancel(ride)).unwrap();
        }
        world.run(10_000);
        priced(&mut world, HERE, Tariff { surge: 1_600, ..day });
        if !is_searching {
            ride = world.ask(rider, request);
        }
        let is_firm = |world: &World| world.state(rider, ride) == Some(RideState::Firm);
        assert!(world.run_until(60_000, is_firm), "{age_ms}, {is_searching}: {}", world.transcript());
    }
}

#[test]
fn drivers_who_let_the_phone_ring_do_not_hold_a_rider_up() {
    let mut world = World::of(337);
    for at in [DOOR, "40.7614,-73.9778", "40.7612,-73.9780", "40.7611,-73.9781"] {
        world.driver_with(at, |_| {}, |profile| profile.accept_mode = hailmesh_wire::AcceptMode::Ask);
    }
    let honest = world.driver(HERE);
    world.run(500);
    let view = ride(&mut world, ride_request(NEAR, THERE), 9_000);
    assert!(view.state != RideState::Requested, "{}", world.transcript());
    assert!(world.last_state(honest).is_some());
}

#[test]
fn a_rider_whose_driver_cancels_gets_another_car_once() {
    let mut world = World::of(338);
    let cars = [DOOR, HERE, HERE].map(|at| world.driver(at));
    let rider = world.rider();
    world.execute(rider, Action::Move(place(NEAR))).unwrap();
    world.run(1_000);
    let ride = world.request(rider, NEAR, THERE);
    let is_firm = |world: &World| world.state(rider, ride) == Some(RideState::Firm);
    for left in 0..2 {
        assert!(world.run_until(10_000, is_firm), "{}", world.transcript());
        // The user needs longer than the patience of the search.
        world.run(90_000);
        let car = *cars.iter().find(|car| world.last_state(**car) == Some(RideState::EnRoute)).unwrap();
        assert_eq!(car == cars[0], left == 0, "a driver that has cancelled is not asked again");
        let at_driver = world.last_ride(car).unwrap().ride;
        world.execute(car, Action::Cancel(at_driver)).unwrap();
        let is_left = |world: &World| world.state(rider, ride) != Some(RideState::EnRoute);
        assert!(world.run_until(5_000, is_left));
        let view = world.view(rider, ride);
        // Two drivers now know where the rider waits: the user decides about the next one.
        let expected = if left == 0 { RideState::Requested } else { RideState::Cancelled };
        assert_eq!((view.state, view.counterparty.is_none()), (expected, left == 0));
        assert_eq!(world.warned(rider, "two drivers have cancelled"), left);
    }
    world.run(60_000);
    assert_eq!(world.state(rider, ride), Some(RideState::Cancelled));
}

#[test]
fn instead_of_a_car_that_cancels_comes_one_within_the_limit_whose_fees_are_no_worse() {
    let dear = Tariff { base: 300, ..Tariff::default() };
    let far_dearer = Tariff { base: 1_500, ..Tariff::default() };
    // Waiting costs from the arrival on, and cancelling after half a minute.
    let hard = Tariff { wait_free: Duration::ZERO, ..Tariff::default() };
    let strict = Tariff { cancel_free: Duration::from_secs(30), ..Tariff::default() };
    let usual = Tariff::default();
    for (before, tariff, limit, comes) in [
        (usual, usual, None, true),
        (usual, dear, None, false),
        (usual, far_dearer, None, false),
        (usual, far_dearer, Some(2_500), true),
        (usual, dear, Some(800), true),
        (usual, hard, None, false),
        (usual, hard, Some(800), false),
        (usual, strict, None, false),
        // A town may have one tariff, and not the usual one.
        (hard, hard, None, true),
        (strict, strict, None, true),
    ] {
        let mut world = World::of(339);
        let first = priced(&mut world, DOOR, before);
        priced(&mut world, HERE, tariff);
        world.run(500);
        let max_fare = limit.map(usd);
        let rider = world.rider();
        world.execute(rider, Action::Move(place(NEAR))).unwrap();
        world.run(20_000);
        let ride = world.ask(rider, RideOrder { max_fare, ..ride_request(NEAR, THERE) });
        let is_firm = |world: &World| world.state(rider, ride) == Some(RideState::Firm);
        assert!(world.run_until(20_000, is_firm), "{}", world.transcript());
        let at_driver = world.last_ride(first).unwrap().ride;
        world.execute(first, Action::Cancel(at_driver)).unwrap();
        world.run_until(5_000, |world| world.state(rider, ride) == Some(RideState::Requested));
        assert_eq!(world.run_until(70_000, is_firm), comes, "{before:?} {tariff:?} {limit:?}");
        let view = world.view(rider, ride);
        let reason = view.last_reason().unwrap().to_string();
        assert!(reason.contains(if comes { "another car comes, for " } else { "no other car" }), "{reason}");
    }
}

#[test]
fn a_driver_that_has_cancelled_does_not_get_the_ride_again() {
    let mut world = World::of(337);
    let (driver, rider, ride) = firm_pair(&mut world);
    let at_driver = world.last_ride(driver).unwrap().ride;
    world.execute(driver, Action::Cancel(at_driver)).unwrap();
    world.run(50_000);
    assert_eq!(world.state(rider, ride), Some(RideState::Requested));
    assert_eq!(world.last_ride(driver).unwrap().ride, at_driver);
    world.run(20_000);
    // The driver's node said why.
    let view = world.view(rider, ride);
    assert!(view.no_match.unwrap().answers.contains_key("policy"));
    assert!(!view.state.is_open());
}

#[test]
fn a_rider_pays_for_the_time_that_the_ride_takes() {
    let mut world = World::of(339);
    world.driver(HERE);
    let optimist = world.join(Some(Role::Rider), Config { speed_kmh: 200, ..Config::default() });
    world.execute(optimist, Action::Move(place(NEAR))).unwrap();
    world.run(1_000);
    let ride = world.ask(optimist, ride_request(NEAR, "40.7061,-74.0087"));
    world.run(70_000);
    let answers = world.view(optimist, ride).no_match.unwrap().answers;
    assert!(answers.contains_key("tariff"), "{answers:?}");
}

#[test]
fn a_driver_whose_prices_are_out_of_line_is_told() {
    let says = |base, per_km| {
        let mut world = World::of(290);
        for _ in 0..3 {
            world.driver(HERE);
        }
        let fees = Tariff { cancel_fee: 0, no_show_fee: 0, wait_per_min: 0, ..Tariff::default() };
        let driver = priced(&mut world, HERE, Tariff { base, per_km, per_min: 0, minimum: 0, ..fees });
        world.run(60_000);
        let notices = world.hosts[driver].events.iter().filter_map(|event| match event {
            Update::Notice(notice) => Some(notice.to_string()),
            _ => None,
        });
        notices.collect::<Vec<String>>().join("; ")
    };
    // The others take 13.00 for 5 km.
    assert_eq!(says(250, 1_000), "", "dear, but perhaps a limousine");
    assert!(says(250, 12_000).starts_with("your prices are more than ten times what"));
    assert!(says(10, 10).starts_with("your prices are less than a tenth of what"));
    assert_eq!(says(0, 0), "", "who drives for nothing means it");
}
