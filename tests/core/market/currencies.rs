//! Which fares a rider's node auto-accepts in other currencies than the dollar (P14.7).

use hailmesh_market::{RideOrder, RideView};
use hailmesh_types::{Duration, Money, Tariff};

use crate::prices::{priced, ride};
use crate::scenarios::{HERE, NEAR};
use crate::world::*;

/// A ride of 5.8 km from [`NEAR`].
const FAR: &str = "40.8014,-73.9776";

/// A tariff from `base km min minimum CODE`, in whole units, and so many times that.
fn tariff(prices: &str, times: u32) -> Tariff {
    let words: Vec<&str> = prices.split(' ').collect();
    let currency = words[4].parse().unwrap();
    let price = |at: usize| {
        u32::try_from(Money::read(words[at], Some(currency)).unwrap().amount.minor()).unwrap() * times
    };
    let (base, per_km, per_min, minimum) = (price(0), price(1), price(2), price(3));
    Tariff { currency, base, per_km, per_min, minimum, ..Tariff::usual_fees(base, per_min, minimum) }
}

/// A ride without a limit among cars with these tariffs.
fn among(tariffs: &[Tariff]) -> RideView {
    let mut world = World::of(340);
    for tariff in tariffs {
        priced(&mut world, HERE, *tariff);
    }
    ride(&mut world, RideOrder { patience: Duration::from_secs(30), ..ride_request(NEAR, FAR) }, 40_000)
}

/// The price of a kilometre in the car that comes.
fn taken(tariffs: &[Tariff]) -> Option<u32> {
    among(tariffs).tariff.map(|tariff| tariff.per_km)
}

#[test]
fn an_ordinary_taxi_is_taken_even_if_it_is_the_only_car() {
    for prices in [
        "54 36 3 175 TRY",
        "800 350 60 1500 ISK",
        "1100 440 110 1100 HUF",
        "12000 15000 400 25000 VND",
        "8000 5000 300 15000 IDR",
        "1000 400 50 2000 NGN",
        "2000 1000 200 2500 ARS",
        "4500 1200 120 6000 COP",
        "500 400 0 500 JPY",
        "50 20 2 100 INR",
        "100 60 4 250 KES",
        "6 4 1 10 CHF",
        "2000 600 50 3000 IQD",
    ] {
        let tariff = tariff(prices, 1);
        assert_eq!(taken(&[tariff]), Some(tariff.per_km), "{prices}");
    }
}

#[test]
fn three_cars_show_that_prices_have_risen() {
    let risen = tariff("54 36 3 175 TRY", 20);
    let absurd = tariff("54 36 3 175 TRY", 200);
    assert_eq!(taken(&[absurd, risen, risen, risen]), Some(risen.per_km));
    // Two are too few to compare, so the user hears the price.
    let view = among(&[risen, risen]);
    assert_eq!(view.asked, 0);
    assert_eq!(view.no_match.unwrap().explain.passed_over.unwrap().currency, risen.currency);
}

#[test]
fn many_cars_do_not_make_an_absurd_price_usual() {
    let (lira, dollars) = ("54 36 3 175 TRY", "2.50 1.20 0.30 5 USD");
    assert_eq!(taken(&[tariff(lira, 1_000); 5]), None);
    assert_eq!(taken(&[tariff(dollars, 20); 5]), None, "the dollar has not lost that much");
    let (dear, honest) = (tariff(lira, 20), tariff(lira, 1));
    assert_eq!(taken(&[dear, dear, dear, dear, honest]), Some(honest.per_km));
}

#[test]
fn the_user_hears_a_price_in_a_currency_that_is_newer_than_the_table() {
    let new = tariff("2 1 0 5 QQQ", 1);
    let view = among(&[new]);
    assert_eq!(view.asked, 0);
    assert_eq!(view.no_match.unwrap().explain.passed_over.unwrap().currency, new.currency);
}
