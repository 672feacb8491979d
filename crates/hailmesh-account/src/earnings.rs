//! The rides of a period, and what a driver has earned with them. Earnings, exports and statements show these sums, and
//! add none of their own.

use std::ops::Range;

use hailmesh_coop::RideProof;
use hailmesh_node::RIDES_MAX;
use hailmesh_node::market::{RideId, RideNotes, RideView};
use hailmesh_node::wire::{Balance, RideAccount, RideState};
use hailmesh_types::{Amount, Currency, Timestamp};

use crate::account::Account;
use crate::error::{AccountRefusal, Error};

/// The rides that are read first. The app asks for a week after every event. Further pages are as long as pages get.
const FIRST_PAGE_RIDES: usize = 100;
/// A period's rides are sought among the ids from so long before its start to so long after its end.
const CLOCK_STEP_MAX_MS: u64 = 24 * 3_600_000;

/// What one ride has brought, in minor units.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct RideEarnings {
    /// The ride.
    pub ride: RideView,
    /// The currency of its fare.
    pub currency: Currency,
    /// The fare or fee, without the tip, and less a late refund that was not owed.
    pub total: u64,
    /// What the rider has meant as a tip.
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
    /// Who owes whom.
    pub balance: Balance,
}

impl RideEarnings {
    /// The sums of a ride. None for one that was never agreed, is not over, or has no sum.
    #[must_use]
    pub fn of(ride: RideView) -> Option<Self> {
        let account = ride.account.as_ref().filter(|account| ride.state.is_over() && has_sum(account))?;
        let taximeter_sum = account.taximeter_sum();
        Some(Self {
            currency: account.currency(),
            total: account.income().amount.saturating_sub(account.credit()).minor(),
            tip: account.tip.amount.minor(),
            claimed: account.uncollected_claim().amount.minor(),
            is_driver_signed: account.is_income_unsigned(),
            is_by_taximeter: taximeter_sum.is_some(),
            taximeter_sum: taximeter_sum.map_or(0, Amount::minor),
            is_corrected: account.is_corrected,
            stars: ride.stars,
            balance: account.balance,
            ride,
        })
    }

    /// Whether the ride neither took place nor involves any money, as after a free cancellation or a request that
    /// came to nothing.
    #[must_use]
    pub fn is_void(&self) -> bool {
        let has_movement = self.ride.account.as_ref().is_some_and(|account| !account.movements.is_empty());
        self.ride.state != RideState::Completed && self.total + self.claimed + self.tip == 0 && !has_movement
    }
}

fn has_sum(account: &RideAccount) -> bool {
    account.cost().is_some() || account.claim().is_some()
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
    /// What riders have left to pay of `total` and `tips`.
    pub left_to_pay: u64,
    /// What the driver has to give back.
    pub to_refund: u64,
}

impl Account {
    /// What each ride of a period has brought, newest first, if it was agreed and is over. A fare or fee counts
    /// once the rider has signed it, also if it is disputed. A claim counts as far as the driver has received it, and so
    /// does a toll in the unsigned bill behind it.
    ///
    /// # Errors
    /// When the node is no driver, and as [`Account::rides_of_period`].
    pub async fn earnings(&self, from_ms: u64, to_ms: u64) -> Result<Vec<RideEarnings>, Error> {
        self.require_earnings()?;
        Ok(self.rides_of_period(from_ms, to_ms).await?.into_iter().filter_map(RideEarnings::of).collect())
    }

    /// All rides that began in a period, newest first. Their accounts have the late entries.
    ///
    /// # Errors
    /// When the journal may lack some of them, or cannot be read.
    pub async fn rides_of_period(&self, from_ms: u64, to_ms: u64) -> Result<Vec<RideView>, Error> {
        let page = |before, limit| async move {
            Ok(self.node().rides_page(before, limit).await.map(|page| (page.items, page.next))?)
        };
        let (mut rides, late) =
            (self.read_period(from_ms..to_ms, page, |ride| ride).await?, self.late_entries().await?);
        rides.iter_mut().for_each(|view| late.add_to(view.ride, &mut view.account));
        Ok(rides)
    }

    /// What proves the rows of a statement for a period, and the account of each, newest first.
    ///
    /// # Errors
    /// As [`Account::earnings`].
    pub async fn statement_rows(
        &self,
        from_ms: u64,
        to_ms: u64,
    ) -> Result<Vec<(RideProof, Option<RideAccount>)>, Error> {
        self.require_earnings()?;
        let page = |before, limit| async move { Ok(self.node().proven_rides_page(before, limit).await?) };
        let rides = self.read_period(from_ms..to_ms, page, |(ride, _)| ride).await?;
        let late = self.late_entries().await?;
        let row = |(ride, proof): (RideView, Option<(_, RideNotes)>)| {
            let (receipt, notes) = proof?;
            let mut account = notes.account.clone();
            late.add_to(ride.ride, &mut account);
            let has_row = ride.state == RideState::Unknown || RideEarnings::of(ride).is_some();
            has_row.then(|| (RideProof::of_income(receipt, &notes), account))
        };
        Ok(rides.into_iter().filter_map(row).collect())
    }

    fn require_earnings(&self) -> Result<(), Error> {
        self.require_driver().map_err(|_| Error::WrongRole("only a driver has earnings and a statement"))
    }

    /// Reads the rides of a period whole or not at all, and only the pages that may hold them.
    async fn read_period<T, Page: Future<Output = Result<(Vec<T>, Option<RideId>), Error>>>(
        &self,
        period: Range<u64>,
        page: impl Fn(Option<RideId>, usize) -> Page,
        view: impl Fn(&T) -> &RideView,
    ) -> Result<Vec<T>, Error> {
        if self
            .node()
            .losses()
            .rides_in
            .as_ref()
            .is_some_and(|gap| gap.start < period.end && period.start < gap.end)
        {
            return Err(Error::WrongState(AccountRefusal::BooksIncomplete.into()));
        }
        // An id may be later than its ride's start, if the clock was set back between the two. It is earlier if an order
        // has waited for its search.
        let end = Timestamp::from_millis(period.end.saturating_add(CLOCK_STEP_MAX_MS));
        let (mut rides, mut before, mut limit) =
            (Vec::new(), end.ok().map(|end| RideId::new(end, 0)), FIRST_PAGE_RIDES);
        loop {
            let (items, next) = page(before, limit).await?;
            // An old ride that is still open comes with the first page, and again with its own.
            let counts = |ride: &RideView| {
                next.is_none_or(|last| ride.ride >= last) && period.contains(&ride.created.as_millis())
            };
            rides.extend(items.into_iter().filter(|item| counts(view(item))));
            let start_ms = period.start.saturating_sub(CLOCK_STEP_MAX_MS);
            before = next.filter(|last| last.made().is_none_or(|made| made.as_millis() >= start_ms));
            if before.is_none() {
                return Ok(rides);
            }
            limit = RIDES_MAX;
        }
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
                left_to_pay: 0,
                to_refund: 0,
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
        sum.left_to_pay += earned.balance.left_to_pay().minor();
        sum.to_refund += earned.balance.to_refund().minor();
    }
    all
}
