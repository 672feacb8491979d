//! The fare function (P9): the same integers on both sides.

use crate::{Amount, CashStep, Currency, Duration, MoneyError};

/// Greatest rate or fee per unit, in minor units (P4.4): about 36 USD in Iranian rials.
const RATE_MAX: u32 = 4_000_000_000;
/// The price of this many minutes of waiting is at most the least fare (P4.4).
const WAIT_MIN: u32 = 5;
/// Greatest free waiting time (P4.4).
const WAIT_FREE_MAX_MS: u32 = 900_000;
/// Greatest waiting time that is charged (P9.3).
const WAIT_MAX_MS: u32 = 3_600_000;
/// Bounds of the time in which a rider cancels free of charge (P4.4).
const CANCEL_FREE_MS: std::ops::RangeInclusive<u32> = 30_000..=600_000;
/// A surge factor of one, in thousandths.
pub const SURGE_ONE: u16 = 1_000;
/// Greatest surge, in thousandths (P4.4).
pub const SURGE_MAX: u16 = 5_000;

/// What a driver charges (P4.4). Rates are minor units of `currency`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Tariff {
    /// Currency of every amount.
    pub currency: Currency,
    /// The flat charge of every ride.
    pub base: u32,
    /// The price of a kilometre.
    pub per_km: u32,
    /// The price of a minute under way.
    pub per_min: u32,
    /// The least fare, before waiting.
    pub minimum: u32,
    /// The price of a minute of waiting beyond `wait_free`: at most that of a minute under
    /// way, or a fifth of max(minimum, base).
    pub wait_per_min: u32,
    /// Free waiting time, at most 15 min.
    pub wait_free: Duration,
    /// The fee of a rider who cancels late, at most max(minimum, base).
    pub cancel_fee: u32,
    /// How long after the ACK the rider cancels free of charge, 30 s to 10 min.
    pub cancel_free: Duration,
    /// The fee of a rider who does not come, at most max(minimum, base).
    pub no_show_fee: u32,
    /// Factor on base, distance and time, in thousandths, 1,000 to 5,000.
    pub surge: u16,
}

/// A value of a tariff outside its bounds.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("tariff {field} {value}: expected {min} to {max}")]
pub struct TariffError {
    /// The field as P4.4 names it.
    pub field: &'static str,
    /// The value found.
    pub value: u64,
    /// The least value allowed.
    pub min: u64,
    /// The greatest value allowed.
    pub max: u64,
}

/// A fare that cannot be computed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum FareError {
    /// The result is above the greatest amount of a statement.
    #[error("fare: {0}")]
    TooMuch(#[from] MoneyError),
}

/// The parts of a fare (P9.1); `total` is their sum.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FareBreakdown {
    /// Item 1: the flat charge.
    pub base: Amount,
    /// Item 2: the distance.
    pub distance: Amount,
    /// Item 3: the time under way.
    pub time: Amount,
    /// Item 4: what surge adds.
    pub surge: Amount,
    /// Item 5: what raises the fare to the minimum.
    pub minimum_top_up: Amount,
    /// Item 6: waiting.
    pub waiting: Amount,
    /// The fare.
    pub total: Amount,
}

impl FareBreakdown {
    /// The fare without waiting.
    #[must_use]
    pub fn ride(&self) -> Amount {
        self.total.saturating_sub(self.waiting)
    }
}

impl Default for Tariff {
    /// The example tariff of the documentation: 2.50 + 1.20 a km + 0.30 a minute, at least
    /// 5.00 USD. Three minutes of waiting are free, and so is cancelling within five
    /// minutes.
    fn default() -> Self {
        Self {
            currency: Currency::USD,
            base: 250,
            per_km: 120,
            per_min: 30,
            minimum: 500,
            wait_per_min: 30,
            wait_free: Duration::from_mins(3),
            cancel_fee: 300,
            cancel_free: Duration::from_mins(5),
            no_show_fee: 500,
            surge: SURGE_ONE,
        }
    }
}

/// The shortest time of free cancelling that counts as usual.
const CANCEL_FREE_USUAL: Duration = Duration::from_mins(2);
/// The shortest free waiting time that counts as usual.
const WAIT_FREE_USUAL: Duration = Duration::from_mins(2);

/// `a / b` rounded half up (P9.1).
const fn rd(a: u128, b: u128) -> u128 {
    (2 * a + b) / (2 * b)
}

fn amount(minor: u128) -> Result<Amount, FareError> {
    let small = u64::try_from(minor).map_err(|_| MoneyError::Amount(minor))?;
    Ok(Amount::from_minor(small)?)
}

impl Tariff {
    /// A tariff with these prices and the usual ones for the rest: a minute of waiting
    /// costs as much as one under way, a late cancellation three fifths of the least fare,
    /// a no-show the whole of it. The other fields have their defaults.
    #[must_use]
    pub fn usual_fees(base: u32, per_min: u32, minimum: u32) -> Self {
        let least = minimum.max(base);
        // Below 2^32, because it is three fifths of a `u32`.
        let cancel_fee = u32::try_from(u64::from(least) * 3 / 5).unwrap_or(least);
        Self { wait_per_min: per_min, cancel_fee, no_show_fee: least, ..Self::default() }
    }

    /// Whether waiting costs no more than usual at such fares, and is free for two minutes.
    #[must_use]
    pub fn has_usual_waiting(&self) -> bool {
        let usual = Self::usual_fees(self.base, self.per_min, self.minimum);
        let is_late = self.wait_free >= WAIT_FREE_USUAL;
        self.wait_per_min == 0 || self.wait_per_min <= usual.wait_per_min && is_late
    }

    /// Whether a late cancellation costs no more than usual at such fares, and is free for two minutes.
    #[must_use]
    pub fn has_usual_cancelling(&self) -> bool {
        let usual = Self::usual_fees(self.base, self.per_min, self.minimum);
        let is_late = self.cancel_free >= CANCEL_FREE_USUAL;
        self.cancel_fee == 0 || self.cancel_fee <= usual.cancel_fee && is_late
    }

    /// The same tariff in which cancelling is free for this much longer, up to its bound.
    #[must_use]
    pub fn with_longer_cancel_free(self, time: Duration) -> Self {
        let cancel_free =
            self.cancel_free.saturating_add(time).min(Duration::from_millis(*CANCEL_FREE_MS.end()));
        Self { cancel_free, ..self }
    }

    /// Whether the terms for waiting and for cancelling are each usual, or no worse than in the `known` tariff.
    #[must_use]
    pub fn has_known_fees(&self, known: &Self) -> bool {
        let waits_like = self.wait_per_min <= known.wait_per_min && self.wait_free >= known.wait_free;
        let cancels_like = self.cancel_fee <= known.cancel_fee && self.cancel_free >= known.cancel_free;
        (waits_like || self.has_usual_waiting()) && (cancels_like || self.has_usual_cancelling())
    }

    /// Lowers the price of waiting and the fees to their bounds (P4.4), which follow from the other prices.
    /// Returns the fields that were above them.
    pub fn cap_fees(&mut self) -> Vec<TariffError> {
        let (wait_max, fee_max) = (self.wait_max(), self.fee_max());
        let fees = [
            ("wait_per_min", &mut self.wait_per_min, wait_max),
            ("cancel_fee", &mut self.cancel_fee, fee_max),
            ("no_show_fee", &mut self.no_show_fee, fee_max),
        ];
        let cap = |(field, fee, max): (_, &mut u32, u32)| {
            let value = std::mem::replace(fee, max.min(*fee));
            (value > max).then_some(TariffError { field, value: value.into(), min: 0, max: max.into() })
        };
        fees.into_iter().filter_map(cap).collect()
    }

    /// The tariff with its cancellation and no-show fees rounded down to the cash step (P9.9).
    #[must_use]
    pub fn with_fees_in(self, step: CashStep) -> Self {
        let round = |fee: u32| {
            let rounded = Amount::from_minor(fee.into()).map(|fee| step.round(fee).minor());
            rounded.ok().and_then(|minor| u32::try_from(minor).ok()).unwrap_or(fee)
        };
        Self { cancel_fee: round(self.cancel_fee), no_show_fee: round(self.no_show_fee), ..self }
    }

    fn fee_max(&self) -> u32 {
        self.minimum.max(self.base)
    }

    fn wait_max(&self) -> u32 {
        self.per_min.max(self.fee_max() / WAIT_MIN)
    }

    /// Checks the bounds of P4.4.
    ///
    /// # Errors
    /// The first field outside its bounds.
    pub fn check(&self) -> Result<(), TariffError> {
        let within = |field, value: u64, min: u64, max: u64| {
            if (min..=max).contains(&value) { Ok(()) } else { Err(TariffError { field, value, min, max }) }
        };
        for (field, value) in [
            ("base", self.base),
            ("per_km", self.per_km),
            ("per_min", self.per_min),
            ("minimum", self.minimum),
        ] {
            within(field, value.into(), 0, RATE_MAX.into())?;
        }
        within("wait_per_min", self.wait_per_min.into(), 0, self.wait_max().into())?;
        within("wait_free", self.wait_free.as_millis().into(), 0, WAIT_FREE_MAX_MS.into())?;
        let fee_max = u64::from(self.fee_max());
        within("cancel_fee", self.cancel_fee.into(), 0, fee_max)?;
        let (least, most) = (*CANCEL_FREE_MS.start(), *CANCEL_FREE_MS.end());
        within("cancel_free", self.cancel_free.as_millis().into(), least.into(), most.into())?;
        within("no_show_fee", self.no_show_fee.into(), 0, fee_max)?;
        within("surge", self.surge.into(), SURGE_ONE.into(), SURGE_MAX.into())
    }

    /// The fare of P9.1 for a distance in metres, a ride time and a waiting time.
    ///
    /// # Errors
    /// [`FareError::TooMuch`] when the result is above [`crate::AMOUNT_MAX`].
    pub fn fare(&self, dist_m: u32, ride_time: Duration, wait: Duration) -> Result<FareBreakdown, FareError> {
        let base = u128::from(self.base);
        let distance = rd(u128::from(self.per_km) * u128::from(dist_m), 1_000);
        let time = rd(u128::from(self.per_min) * u128::from(ride_time.as_millis()), 60_000);
        let subtotal = base + distance + time;
        let surged = rd(subtotal * u128::from(self.surge), 1_000);
        let ride = surged.max(u128::from(self.minimum));
        let waiting = self.waiting(wait);
        Ok(FareBreakdown {
            base: amount(base)?,
            distance: amount(distance)?,
            time: amount(time)?,
            // `check` keeps surge at one or more, so a checked tariff never underflows
            // here; an unchecked one gets zero.
            surge: amount(surged.saturating_sub(subtotal))?,
            minimum_top_up: amount(ride - surged)?,
            waiting: amount(waiting)?,
            total: amount(ride + waiting)?,
        })
    }

    /// What waiting costs (P9.1), with the wait cut at one hour (P9.3).
    fn waiting(&self, wait: Duration) -> u128 {
        let charged = wait.as_millis().min(WAIT_MAX_MS).saturating_sub(self.wait_free.as_millis());
        rd(u128::from(self.wait_per_min) * u128::from(charged), 60_000)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn worked_example() {
        // 250 + 120 × 6.2 + 30 × 14 = 250 + 744 + 420 = 1414; × 1.5 = 2121; 2 min over: 60.
        let tariff = Tariff { surge: 1_500, ..Tariff::default() };
        let fare = tariff.fare(6_200, Duration::from_mins(14), Duration::from_mins(5)).unwrap();
        assert_eq!(fare.total.minor(), 2_181);
        assert_eq!(fare.surge.minor(), 707);
        assert_eq!(fare.waiting.minor(), 60);
        assert_eq!(fare.minimum_top_up.minor(), 0);
    }

    #[test]
    fn half_is_rounded_up_and_the_minimum_lifts() {
        assert_eq!((rd(5, 10), rd(4, 10), rd(15, 10)), (1, 0, 2));
        let fare = Tariff::default().fare(0, Duration::ZERO, Duration::ZERO).unwrap();
        assert_eq!((fare.total.minor(), fare.minimum_top_up.minor()), (500, 250));
    }

    #[test]
    fn fees_follow_from_the_prices() {
        let usual = |base, per_min, minimum| {
            let fees = Tariff::usual_fees(base, per_min, minimum);
            Tariff { base, per_km: 0, per_min, minimum, ..fees }
        };
        assert_eq!(Tariff { per_km: 120, ..usual(250, 30, 500) }, Tariff::default());
        assert_eq!(usual(0, 0, 0).check(), Ok(()), "a free ride");
        assert_eq!(usual(4_000_000_000, 0, 0).check(), Ok(()));
        let greedy = Tariff { wait_per_min: 101, ..Tariff::default() };
        assert_eq!(greedy.check().unwrap_err().to_string(), "tariff wait_per_min 101: expected 0 to 100");
    }

    #[test]
    fn bounds_name_the_field() {
        let tariff = Tariff { surge: 999, ..Tariff::default() };
        assert_eq!(tariff.check().unwrap_err().to_string(), "tariff surge 999: expected 1000 to 5000");
        let tariff = Tariff { cancel_fee: 501, ..Tariff::default() };
        assert_eq!(tariff.check().unwrap_err().field, "cancel_fee");
    }

    proptest! {
        /// The items always add up, nothing overflows, and more never costs less.
        #[test]
        fn items_add_up(
            rates in prop::array::uniform5(0..=RATE_MAX),
            surge in SURGE_ONE..=SURGE_MAX,
            dist in 0..=500_000_u32,
            ride_ms in 0..=43_200_000_u32,
            wait_ms in any::<u32>(),
        ) {
            let [base, per_km, per_min, minimum, wait_per_min] = rates;
            let tariff = Tariff { base, per_km, per_min, minimum, wait_per_min, surge, ..Tariff::default() };
            let (ride, wait) = (Duration::from_millis(ride_ms), Duration::from_millis(wait_ms));
            if let Ok(fare) = tariff.fare(dist, ride, wait) {
                let sum: u64 = [fare.base, fare.distance, fare.time, fare.surge, fare.minimum_top_up, fare.waiting]
                    .iter().map(|item| item.minor()).sum();
                prop_assert_eq!(sum, fare.total.minor());
                if let Ok(farther) = tariff.fare(dist + 1, ride, wait) {
                    prop_assert!(farther.total >= fare.total);
                }
            }
        }
    }
}
