//! What a driver has earned. The API, the app and the command line show these sums, and add none of their own.

use hailmesh_node::market::{RideView, Role};
use hailmesh_node::wire::RideState;
use hailmesh_types::{Amount, Currency};

use crate::account::Account;
use crate::error::Error;
pub use crate::sums::{signed_cost, unsigned_claim};

/// Rides that are read at a time. The app asks for a week after every event.
const RIDES_PER_PAGE: usize = 100;

/// What one ride has brought, in minor units.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct RideEarnings {
    /// The ride.
    pub ride: RideView,
    /// The currency of its fare.
    pub currency: Currency,
    /// The fare or fee, without the tip.
    pub total: u64,
    /// The rider's tip; after the payment, what the driver has received beyond `total`.
    pub tip: u64,
    /// What the driver claims besides, and the rider has neither signed nor paid.
    pub claimed: u64,
    /// Whether only the driver has signed `total`, and has collected it.
    pub is_driver_signed: bool,
    /// Whether the fare came from a taximeter.
    pub is_by_taximeter: bool,
    /// The part of `total` that a taximeter has shown, which leaves out tolls and extras.
    pub taximeter_sum: u64,
    /// Whether rider and driver have signed a correction of the ending.
    pub is_corrected: bool,
    /// The rider's stars, 1 to 5.
    pub stars: Option<u8>,
}

/// The sums of rides in one currency, in minor units.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Totals {
    /// The currency.
    pub currency: Currency,
    /// Rides with a fare, a fee or a claim.
    pub rides: u64,
    /// Completed rides.
    pub completed: u64,
    /// Fares and fees, without tips.
    pub total: u64,
    /// Tips.
    pub tips: u64,
    /// Open claims.
    pub claimed: u64,
    /// The part of `total` that only the driver has signed.
    pub driver_signed: u64,
    /// The part of `total` that came from rides by the taximeter.
    pub by_taximeter: u64,
    /// The part of `by_taximeter` that the taximeter has shown, which leaves out tolls and extras.
    pub taximeter_sum: u64,
    /// The part of `total` that comes from signed corrections.
    pub corrected: u64,
}

impl Account {
    /// What each ride of [`Account::ended_rides`] has brought, if it was ever agreed. A fare or fee counts once the
    /// rider has signed it, also if it is disputed. A claim counts as far as the driver has received it, and so does
    /// a toll in the unsigned bill behind it.
    ///
    /// # Errors
    /// When the node is no driver, or its rides cannot be read.
    pub async fn earnings(&self, from_ms: u64, to_ms: u64) -> Result<Vec<RideEarnings>, Error> {
        let mut all = Vec::new();
        for ride in self.ended_rides(from_ms, to_ms).await? {
            all.extend(self.earned_by(ride).await?);
        }
        Ok(all)
    }

    /// The rides that this driver began in a period and that are over, newest first.
    ///
    /// # Errors
    /// When the node is no driver, or its rides cannot be read.
    pub async fn ended_rides(&self, from_ms: u64, to_ms: u64) -> Result<Vec<RideView>, Error> {
        self.require_driver().map_err(|_| Error::WrongRole("only a driver has earnings and a statement"))?;
        let counts = |ride: &RideView| {
            ride.role == Role::Driver
                && ride.state.is_over()
                && (from_ms..to_ms).contains(&ride.created.as_millis())
        };
        let (mut rides, mut before) = (Vec::new(), None);
        loop {
            let page = self.node().rides_page(before, RIDES_PER_PAGE).await?;
            before = page.next.filter(|last| last.made().is_none_or(|made| made.as_millis() >= from_ms));
            rides.extend(page.items.into_iter().filter(counts));
            if before.is_none() {
                return Ok(rides);
            }
        }
    }

    async fn earned_by(&self, ride: RideView) -> Result<Option<RideEarnings>, Error> {
        let sums = [signed_cost(&ride), unsigned_claim(&ride)];
        let Some((_, currency)) = ride.fare.filter(|_| sums != [None, None]) else { return Ok(None) };
        let notes = self.node().notes(ride.ride).await?;
        let [signed, claim] = sums.map(|sum| sum.map_or(0, Amount::minor));
        let paid = notes.paid.map(|paid| paid.amount.amount.minor());
        // A toll is in the bill, but in no claim.
        let billed = notes.billed.map_or(0, |bill| bill.amount.minor());
        let total = signed.max(claim.max(billed).min(paid.unwrap_or(0)));
        // What is rounded off a payment is no open claim, and no smaller tip.
        let step = self.cash_step(currency);
        let is_paid = |sum: u64| {
            let least = Amount::from_minor(sum).map_or(sum, |sum| step.round(sum).minor());
            paid.is_some_and(|paid| (least..=sum).contains(&paid))
        };
        let promised = notes.tip.minor();
        let tip =
            paid.filter(|_| !is_paid(total + promised)).map_or(promised, |paid| paid.saturating_sub(total));
        let claimed = if is_paid(claim) { 0 } else { claim.saturating_sub(total) };
        let is_driver_signed = total > signed;
        Ok(Some(RideEarnings {
            ride,
            currency,
            total,
            tip,
            claimed,
            is_driver_signed,
            is_by_taximeter: notes.is_fare_by_taximeter,
            taximeter_sum: notes.taximeter_sum.map_or(0, Amount::minor).min(total),
            is_corrected: notes.is_corrected,
            stars: notes.stars,
        }))
    }
}

/// The sums of rides, one for each currency, in the order in which the currencies first appear.
pub fn totals<'a>(rides: impl IntoIterator<Item = &'a RideEarnings>) -> Vec<Totals> {
    let mut all: Vec<Totals> = Vec::new();
    for earned in rides {
        let currency = earned.currency;
        let at = all.iter().position(|sum| sum.currency == currency).unwrap_or_else(|| {
            all.push(Totals {
                currency,
                rides: 0,
                completed: 0,
                total: 0,
                tips: 0,
                claimed: 0,
                driver_signed: 0,
                by_taximeter: 0,
                taximeter_sum: 0,
                corrected: 0,
            });
            all.len() - 1
        });
        let sum = &mut all[at];
        sum.rides += u64::from(earned.total + earned.claimed > 0);
        sum.completed += u64::from(earned.ride.state == RideState::Completed);
        sum.total += earned.total;
        sum.tips += earned.tip;
        sum.claimed += earned.claimed;
        sum.driver_signed += if earned.is_driver_signed { earned.total } else { 0 };
        sum.corrected += if earned.is_corrected { earned.total } else { 0 };
        sum.by_taximeter += if earned.is_by_taximeter { earned.total } else { 0 };
        sum.taximeter_sum += earned.taximeter_sum;
    }
    all
}
