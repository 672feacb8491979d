//! What a ride costs in time and money together (P14.7).
//!
//! A fare is turned into time by the value of an hour to the rider. So the rider can compare a
//! nearer car with a cheaper one in any currency. The same figure shows which fare is out of all
//! proportion: a node agrees to such a fare only if its user has set a limit.

use hailmesh_types::{Amount, Currency, Duration, Money};

/// What an hour of a rider's time is worth, in whole units of each currency: about what an
/// hour of work brings where that currency is used, or a short ride in a taxi if that is more. These
/// are rough estimates, which inflation outdates: the cars around correct them ([`inflated`]), and a
/// rider can set its own ([`Config::hour_value`]).
///
/// [`Config::hour_value`]: crate::Config::hour_value
const HOUR_VALUES: [(u64, &str); 33] = [
    (3, "JOD"),
    (5, "BHD KWD OMR"),
    (8, "TND AZN"),
    (10, "BAM GEL BYN FJD BGN PAB CUC"),
    (15, "GBP GIP FKP SHP KYD LYD WST TOP"),
    (20, "USD EUR CAD SGD BMD BND BSD BBD BZD"),
    (25, "PEN BOB MYR TJS AED QAR SAR RON AUD NZD AWG ANG XCG PGK"),
    (40, "CHF CNY PLN TMT BRL GTQ XCD"),
    (60, "ILS MVR MDL TTD BWP ZMW SVC GHS MOP SBD SLE"),
    (100, "MXN THB HNL NIO MAD ERN STN HKD ZAR NAD SZL LSL"),
    (150, "PHP ZWG EGP AFN"),
    (200, "INR BTN TWD UAH KGS MKD SCR GMD"),
    (300, "NOK SEK DKK CZK BDT SRD MRU"),
    (400, "TRY DZD UYU DOP ETB MUR CVE NPR MZN"),
    (600, "RUB KES PKR HTG LRD"),
    (1_000, "LKR ALL DJF RSD VUV JMD GYD KPW"),
    (1_500, "JPY AMD KMF CUP"),
    (2_000, "XAF XOF XPF KZT VES VED"),
    (3_000, "NGN AOA YER"),
    (4_000, "HUF ISK CRC RWF"),
    (6_000, "CLP IQD"),
    (8_000, "KRW TZS MMK MWK SDG BIF"),
    (10_000, "MNT KHR ARS CDF"),
    (12_000, "COP UGX MGA"),
    (15_000, "SYP SSP"),
    (25_000, "UZS PYG"),
    (35_000, "IDR GNF"),
    (50_000, "SOS SLL"),
    (60_000, "LAK"),
    (80_000, "VND"),
    (100_000, "ZWL"),
    (500_000, "LBP"),
    (2_000_000, "IRR"),
];

/// Currencies that have kept their value for decades, and those that are pegged to one of them.
const STABLE_CURRENCIES: &str =
    "USD EUR GBP CHF JPY CAD AUD NZD SGD HKD NOK SEK DKK AED SAR QAR BHD KWD OMR JOD";
/// How many times too low the table may be for a stable currency, and for another one. This bounds what a
/// stranger with several keys gets from a rider who has heard no other car.
const INFLATION_MAX: (u64, u64) = (3, 30);
/// So many cars show what is usual in a place.
pub(crate) const COMPARED_CARS_MIN: usize = 3;

/// A fare of more than so many tenths of the median of cars nearby needs the user's agreement, unless it
/// is usual for such a ride.
const MEDIAN_FACTOR_TENTHS: u64 = 15;
/// The same for a fare above so many times the usual one. The median says nothing about a single
/// car, and nothing true about many false ones.
const HIGH_FARE_FACTOR: u64 = 3;
/// A usual ride costs what the rider earns in so many times its duration, and [`BASE_FARE_MS`].
const RIDE_TIME_FACTOR: u64 = 2;
/// See [`RIDE_TIME_FACTOR`].
const BASE_FARE_MS: u64 = 900_000;
/// An agreed fare may grow by this many thousandths through waiting before the node asks its user
/// (P9.4), unless the user has set a limit.
const HEADROOM_PER_MILLE: u64 = 250;

/// The value of an hour to a rider: its own setting for that currency, or else the table's. None
/// for money that people do not earn, such as gold.
#[must_use]
pub fn hour_value(own: Option<Money>, currency: Currency) -> Option<Amount> {
    if let Some(own) = own.filter(|own| own.currency == currency) {
        return Some(own.amount);
    }
    let (units, _) = HOUR_VALUES.iter().find(|(_, codes)| currency.is_among(codes))?;
    Amount::from_minor(units * currency.unit()).ok()
}

/// The most that an hour can be worth in a place where every car costs more than the table allows. None if
/// the user has said what an hour is worth.
pub(crate) fn inflated(own: Option<Money>, currency: Currency) -> Option<Money> {
    if own.is_some_and(|own| own.currency == currency) {
        return None;
    }
    let times = if currency.is_among(STABLE_CURRENCIES) { INFLATION_MAX.0 } else { INFLATION_MAX.1 };
    let amount = Amount::from_minor(hour_value(None, currency)?.minor() * times).ok()?;
    Some(Money { amount, currency })
}

/// The time in which a rider earns a fare, milliseconds. None for an unknown currency.
#[must_use]
pub fn fare_as_time(own: Option<Money>, fare: Money) -> Option<u64> {
    let hour = hour_value(own, fare.currency)?.minor().max(1);
    let ms = u128::from(fare.amount.minor()) * 3_600_000 / u128::from(hour);
    Some(u64::try_from(ms).unwrap_or(u64::MAX))
}

/// The length of a ride by which its fare is judged: its time, or that of its distance at the mean speed. A ride
/// on a motorway costs more for each minute, and is not expensive for that.
pub(crate) fn ride_length(dist_m: u32, ride_time: Duration, speed_kmh: u16) -> Duration {
    let ms = u64::from(dist_m) * 3_600 / u64::from(speed_kmh.max(1));
    ride_time.max(Duration::from_millis(u32::try_from(ms).unwrap_or(u32::MAX)))
}

/// What a ride of this length usually costs, as time.
pub(crate) fn usual_ms(ride_time: Duration) -> u64 {
    RIDE_TIME_FACTOR * u64::from(ride_time.as_millis()) + BASE_FARE_MS
}

/// The most that any ride of this length costs, as time, without a limit of the user's own.
pub(crate) fn dearest_ms(ride_time: Duration) -> u64 {
    HIGH_FARE_FACTOR * usual_ms(ride_time)
}

/// The median fare of the cars nearby, as time. Each fare is compared with it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct GoingRate(u64);

impl GoingRate {
    /// Looks at the fares for one ride, as time, in any order.
    #[must_use]
    pub(crate) fn of(mut fares_ms: Vec<u64>) -> Self {
        fares_ms.sort_unstable();
        // Of two fares the lower one counts, so that one absurd fare does not raise the median.
        Self(fares_ms.get(fares_ms.len().saturating_sub(1) / 2).copied().unwrap_or(0))
    }

    /// Whether a fare is so far above the others, and above what a ride of this length usually
    /// costs, that the user has to set a limit.
    #[must_use]
    pub(crate) fn is_dear(&self, fare_ms: u64, ride_time: Duration) -> bool {
        fare_ms > (self.0.saturating_mul(MEDIAN_FACTOR_TENTHS) / 10).max(usual_ms(ride_time))
    }

    /// The highest rate that is not dear beside this one.
    #[must_use]
    pub(crate) const fn raised(self) -> Self {
        Self(self.0.saturating_mul(MEDIAN_FACTOR_TENTHS) / 10)
    }

    /// Whether a fare is more than ten times this.
    #[must_use]
    pub(crate) const fn is_exceeded_tenfold(&self, fare_ms: u64) -> bool {
        fare_ms / 10 > self.0
    }

    /// Whether a fare is less than a tenth of this.
    #[must_use]
    pub(crate) const fn is_undercut_tenfold(&self, fare_ms: u64) -> bool {
        fare_ms < self.0 / 10
    }

    /// How much farther away a car counts because it is more expensive than others.
    #[must_use]
    pub(crate) fn surplus(&self, fare_ms: u64) -> Duration {
        Duration::from_millis(u32::try_from(fare_ms.saturating_sub(self.0)).unwrap_or(u32::MAX))
    }
}

/// The most that a node auto-accepts for a ride whose agreed fare is this, waiting
/// included, where the user has named no limit.
#[must_use]
pub(crate) fn with_headroom(fare: Amount) -> Amount {
    Amount::from_minor(fare.minor() + fare.minor() * HEADROOM_PER_MILLE / 1_000).unwrap_or(Amount::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn money(text: &str) -> Money {
        Money::read(text, None).unwrap()
    }

    #[test]
    fn every_currency_stands_once() {
        let mut codes: Vec<&str> = HOUR_VALUES.iter().flat_map(|(_, codes)| codes.split(' ')).collect();
        let all = codes.len();
        assert!(all > 140, "{all}");
        codes.sort_unstable();
        codes.dedup();
        assert_eq!(codes.len(), all);
        assert!(codes.iter().all(|code| code.parse::<Currency>().is_ok()));
    }

    #[test]
    fn an_hour_is_worth_what_the_rider_says() {
        let own = Some(money("36 USD"));
        assert_eq!(fare_as_time(own, money("6 USD")), Some(600_000));
        assert_eq!(fare_as_time(own, money("5 EUR")), Some(900_000), "other currencies by the table");
        assert_eq!(fare_as_time(None, money("1 XAU")), None);
    }

    #[test]
    fn one_absurd_fare_says_nothing_of_the_others() {
        let rate = GoingRate::of(vec![40_000_000_000, 900_000]);
        let ride_time = Duration::from_mins(10);
        assert!(rate.is_dear(2_100_001, ride_time) && !rate.is_dear(2_100_000, ride_time), "usual");
        let higher = GoingRate::of(vec![2_000_000]);
        assert!(higher.is_dear(3_000_001, ride_time) && !higher.is_dear(3_000_000, ride_time));
        // Alone, or among equally absurd fares, it is compared with the time of the ride.
        assert_eq!(dearest_ms(ride_time), 6_300_000);
        assert!(rate.is_exceeded_tenfold(9_000_010) && !rate.is_exceeded_tenfold(9_000_009));
        assert!(rate.is_undercut_tenfold(89_999) && !rate.is_undercut_tenfold(90_000));
        assert_eq!(rate.surplus(1_000_000), Duration::from_millis(100_000));
        assert_eq!(rate.surplus(1), Duration::ZERO);
    }
}
