//! Tariffs by the hour in a co-op (P9.14). The town's clock starts at 08:00.

use hailmesh_market::coop::{ClassPrices, OwnPeriods};
use hailmesh_sim::cluster::Name;
use hailmesh_sim::cluster::people::{HERE, place};
use hailmesh_sim_tools::day::{Day, Habits, Town};
use hailmesh_types::{Class, Currency, Period, Periods, Tariff, Timestamp};
use proptest::prelude::*;

use super::bookings::{settle, trip};

const USUAL_PER_KM: u32 = 120;

/// A town with one car, and prices at `percent` between two times.
fn town(hours: [&str; 2], percent: u32, promises: f64) -> (Town, Name) {
    let mut town = Town::new(107);
    town.add_period("night", hours, percent).unwrap();
    let mut habits = Habits::RELIABLE;
    habits.promises = promises;
    let car = town.add_car(place(HERE).0, habits);
    (town, car)
}

fn signed_per_km(town: &Town, car: Name) -> Vec<u32> {
    town.cluster
        .rides(car)
        .iter()
        .filter(|ride| ride.total.is_some())
        .map(|ride| ride.tariff.unwrap().per_km)
        .collect()
}

#[test]
fn a_booking_has_the_tariff_of_its_pickup_whenever_its_car_is_called() {
    for (hours, per_km) in [(["09:00", "12:00"], 2 * USUAL_PER_KM), (["06:00", "09:00"], USUAL_PER_KM)] {
        for promises in [0.0, 1.0] {
            let (mut town, car) = town(hours, 200, promises);
            let id = town.book(trip().in_minutes(62)).unwrap();
            let report = settle(&mut town);
            let status = town.status(id).unwrap();
            assert_eq!((report.on_time, report.across_periods), (1, 1), "{report}");
            assert_eq!(
                (status.fare, signed_per_km(&town, car)),
                (Some(status.quote.usual_fare), vec![per_km])
            );
        }
    }
}

#[test]
fn an_overdue_booking_keeps_the_tariff_of_its_time() {
    let (mut town, car) = town(["09:00", "12:00"], 200, 0.0);
    town.book(trip().in_minutes(58)).unwrap();
    town.run_minutes(30);
    town.switch_off(car, 35);
    assert_eq!(settle(&mut town).bookings.served, 1);
    assert_eq!(signed_per_km(&town, car), [USUAL_PER_KM]);
}

#[test]
fn a_ride_keeps_its_tariff_and_the_same_rider_gets_a_far_dearer_one_after_the_change() {
    let (mut town, car) = town(["08:05", "12:00"], 300, 0.0);
    town.run_minutes(4);
    for _ in 0..2 {
        town.request(trip()).unwrap();
        settle(&mut town);
    }
    let mut signed = signed_per_km(&town, car);
    signed.sort_unstable();
    assert_eq!(signed, [USUAL_PER_KM, 3 * USUAL_PER_KM]);
}

#[test]
fn an_offer_changes_within_seconds_of_a_period() {
    let (mut town, car) = town(["08:05", "12:00"], 150, 0.0);
    town.run_minutes(5);
    (0..2).for_each(|_| town.tick());
    town.request(trip()).unwrap();
    settle(&mut town);
    assert_eq!(signed_per_km(&town, car), [180]);
}

#[test]
fn a_rider_refuses_the_night_price_by_day() {
    let (mut town, car) = town(["21:00", "06:00"], 150, 0.0);
    town.run_minutes(1);
    let list = vec![Period::new("always").unwrap().with_price("per_km", 180).unwrap()];
    let own = OwnPeriods { currency: Currency::USD, periods: Periods { list, utc_offsets: Vec::new() } };
    town.cluster.hosts[car].market.as_mut().unwrap().set_own_periods(Some(own.into()));
    town.run_minutes(5);
    town.request(trip()).unwrap();
    assert_eq!(settle(&mut town).street.unserved, 1);
}

#[test]
fn a_day_has_bookings_across_a_change() {
    let mut day = Day::default();
    (day.hours, day.cars, day.bookings, day.street_rides, day.calls) = (3, 12, 30, 10, 5);
    (day.crashes, day.changes, day.desk_off_minutes) = (10, 0, 0);
    let report = day.run();
    assert!(report.across_periods > 0 && report.violations.is_empty(), "{report}");
}

#[test]
fn a_period_follows_summer_time_and_the_day_on_which_it_starts() {
    let night = Period::new("night")
        .and_then(|it| it.on_dates(&["03-27"])?.starting("21:00")?.ending("06:00"))
        .unwrap();
    let lisbon = jiff::tz::TimeZone::posix("WET0WEST,M3.5.0/1,M10.5.0").unwrap();
    let periods = Periods::in_zone(vec![night], &lisbon, "2027-01-01T00:00Z".parse().unwrap());
    let at = |text: &str| {
        Timestamp::from_millis(text.parse::<jiff::Timestamp>().unwrap().as_millisecond() as u64).unwrap()
    };
    let changes = Vec::from_iter(periods.changes(at("2027-03-26T00:00Z"), at("2027-03-30T00:00Z")));
    assert_eq!(changes, [at("2027-03-27T21:00Z"), at("2027-03-28T05:00Z")]);
}

proptest! {
    #[test]
    fn a_member_within_the_usual_band_is_within_that_of_each_period(usual in 1..300_u32, night in 1..900_u32, percent in 80..=120_u32) {
        let list = vec![Period::new("night").unwrap().with_price("per_km", night).unwrap()];
        let tariff = |per_km| Tariff { per_km, ..Tariff::default() };
        let periods = Periods { list, utc_offsets: Vec::new() };
        let prices = ClassPrices { class: Class::STANDARD, usual: tariff(usual), band_percent: [80, 120], periods, has_taximeter: false };
        let own = tariff((usual * percent + 50) / 100);
        let asked = prices.periods_for(&own).tariff_at(&own, Timestamp::MIN);
        prop_assert!(prices.band_of(prices.periods.list.first()).allows(&asked));
    }
}
