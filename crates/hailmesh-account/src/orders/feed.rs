//! The feed: a numbered entry for each change of a ride or an order.

use std::collections::{BTreeMap, VecDeque};
use std::fmt;

use hailmesh_node::market::{Boarding, RideId, Role};
use hailmesh_node::orders::FEED_ENTRIES_KEPT;
use hailmesh_node::wire::{Balance, RideEnding, RideState, VehicleCard};
use hailmesh_order::{Order, OrderKind, OrderReason, OrderState, RideReport, stored};
use hailmesh_types::{AgreementId, Amount, Message, Money, Timestamp};
use serde::{Deserialize, Serialize};

/// Maximum number of entries in one answer.
pub(crate) const ANSWER_ENTRIES_MAX: usize = 256;

/// A ride and its order just after a change. It replaces all earlier entries of that ride.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct FeedEntry {
    /// The entry's place in the feed, from 1.
    pub number: u64,
    /// When the node noted the change.
    #[serde(with = "stored")]
    pub at: Timestamp,
    /// The ride, job or search.
    #[serde(with = "stored")]
    pub ride: RideId,
    /// The ride's state. A search is `Requested`.
    #[serde(with = "stored")]
    pub state: RideState,
    /// The key of the ride's order, if it has one.
    pub order_key: Option<String>,
    /// The order's state; none for a ride that the order has replaced.
    pub order_state: Option<OrderState>,
    /// Why the order is searching again, or has failed.
    pub order_reason: Option<OrderReason>,
    /// The agreement, which is the same on both sides. Each car has another.
    #[serde(with = "stored")]
    pub agreement: Option<AgreementId>,
    /// A rider's car, unless its details are erased or another car has taken over the ride since.
    #[serde(skip)]
    pub vehicle: Option<VehicleCard>,
    /// The six digits that the passenger gives this car's driver. The rider's node checks them.
    pub boarding_code: Option<String>,
    /// The long boarding code of 26 characters, which also works while the rider's node is down.
    pub boarding_secret: Option<String>,
    /// The agreed fare, or the limit of a metered one.
    #[serde(with = "stored")]
    pub fare: Option<Money>,
    /// The total of a bill that waits for the rider's consent.
    #[serde(with = "stored")]
    pub bill: Option<Money>,
    /// What the rider has signed to pay for a ride that is over: the fare, or a fee.
    #[serde(with = "stored")]
    pub signed: Option<Money>,
    /// What only the driver has signed.
    #[serde(with = "stored")]
    pub claimed: Option<Money>,
    /// All that the driver has received, by its own word.
    #[serde(with = "stored")]
    pub paid: Option<Money>,
    /// Whether the passenger has boarded; none for a search, and in an entry from a file of version 2.
    #[serde(default, with = "stored")]
    pub boarding: Option<Boarding>,
    /// Why a rider's node has not signed `bill` or `claimed` by itself.
    #[serde(default)]
    pub objections: Vec<Message>,
    /// Whether the car charges by its taximeter, so that `fare` is only an estimate.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_by_taximeter: bool,
    /// Whether rider and driver have signed a correction of the ending, so that `signed` replaces an earlier sum.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_corrected: bool,
    /// What the rider has meant as a tip.
    #[serde(default, with = "stored", skip_serializing_if = "Option::is_none")]
    pub tip: Option<Money>,
    /// All that the driver has given back, by its own word.
    #[serde(default, with = "stored", skip_serializing_if = "Option::is_none")]
    pub refunded: Option<Money>,
    /// Whether the rider has signed that it has got all of `refunded`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_refund_confirmed: bool,
    /// The total of the other side's correction, while it waits for an answer.
    #[serde(default, with = "stored", skip_serializing_if = "Option::is_none")]
    pub asked: Option<Money>,
    /// The total of this side's correction, while it waits for an answer.
    #[serde(default, with = "stored", skip_serializing_if = "Option::is_none")]
    pub proposed: Option<Money>,
    /// Who owes whom. It is unknown until the ride has ended with a sum.
    #[serde(default, with = "hailmesh_coop::balance", skip_serializing_if = "Balance::is_unknown")]
    pub balance: Balance,
    /// Whether a side disputes the ride.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_disputed: bool,
    /// How many messages the other side has sent; none in a stored entry that did not count them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub messages: Option<u8>,
    /// Why a fleet has handed the ride to this car: `breakdown` or `nearer`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub handover: Option<String>,
    /// The agreement with the car that has handed the ride over.
    #[serde(default, with = "stored", skip_serializing_if = "Option::is_none")]
    pub replaces: Option<AgreementId>,
}

/// Shows no key, plate or code, which a log must not get by accident.
impl fmt::Debug for FeedEntry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("FeedEntry")
            .field("number", &self.number)
            .field("ride", &self.ride)
            .field("state", &self.state)
            .field("order_state", &self.order_state)
            .finish_non_exhaustive()
    }
}

/// Entries of the feed, the oldest first.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct FeedPage {
    /// The entries.
    pub entries: Vec<FeedEntry>,
    /// The `after` of the next call. Store it together with what you have done for these entries.
    pub next: u64,
    /// Whether entries were lost: `after` was over 16,384 entries old, or belongs to another feed.
    pub has_gap: bool,
    /// The id of the feed, which lasts as long as the journal. A cursor is valid only under the same id.
    pub feed_id: String,
}

impl FeedEntry {
    /// An entry without a car, and not yet in the feed.
    const fn new(ride: RideId, state: RideState) -> Self {
        Self {
            number: 0,
            at: Timestamp::MIN,
            ride,
            state,
            order_key: None,
            order_state: None,
            order_reason: None,
            agreement: None,
            vehicle: None,
            boarding_code: None,
            boarding_secret: None,
            fare: None,
            bill: None,
            signed: None,
            claimed: None,
            paid: None,
            boarding: None,
            objections: Vec::new(),
            is_by_taximeter: false,
            is_corrected: false,
            tip: None,
            refunded: None,
            is_refund_confirmed: false,
            asked: None,
            proposed: None,
            balance: Balance::Unknown,
            is_disputed: false,
            messages: None,
            handover: None,
            replaces: None,
        }
    }

    fn of(RideReport { view, .. }: &RideReport) -> Self {
        let details = &view.details;
        use RideState::{Arrived, Committed, EnRoute, Firm, Held, Requested};
        // The vehicle may follow the agreement by a message.
        let lacks_vehicle =
            matches!(view.state, Firm | EnRoute) && view.role == Role::Rider && view.vehicle.is_none();
        if matches!(view.state, Requested | Held | Committed) || lacks_vehicle {
            return Self::new(view.ride, Requested);
        }
        let Some(account) = &view.account else {
            return Self { agreement: view.agreement, ..Self::new(view.ride, view.state) };
        };
        let money = |amount| Money { amount, currency: account.currency() };
        let total = |ending: Option<RideEnding>| Some(money(ending?.total));
        let [boarding_code, boarding_secret] = [&view.boarding_code, &view.boarding_secret].map(|code| {
            code.as_ref()
                .filter(|_| {
                    matches!(view.state, Firm | EnRoute | Arrived)
                        || view.state.is_open() && details.is_on_riders_word
                })
                .map(|code| code.0.clone())
        });
        Self {
            agreement: view.agreement,
            boarding_code,
            boarding_secret,
            fare: view.fare.map(|(fare, _)| money(fare)),
            bill: account.bill().filter(|_| !view.declined).map(|bill| bill.total),
            signed: account
                .owed
                .map(|owed| owed.total)
                .filter(|cost| view.signed || cost.amount > Amount::ZERO),
            claimed: account.claim().map(|claim| claim.total),
            paid: account.paid(),
            tip: Some(account.tip).filter(|tip| tip.amount > Amount::ZERO),
            refunded: account.refunded(),
            is_refund_confirmed: account.refunded().is_some() && !account.has_unconfirmed_refund(),
            asked: total(details.corrections.asked),
            proposed: total(details.corrections.proposed),
            balance: account.balance,
            boarding: view.agreement.map(|_| details.boarding),
            objections: details.objections.iter().map(|objection| objection.message()).collect(),
            is_by_taximeter: details.is_by_taximeter,
            is_corrected: account.is_corrected,
            is_disputed: !view.disputes.is_empty(),
            messages: Some(details.messages_heard),
            handover: details.replaces.map(|(cause, _)| cause.name().to_owned()),
            replaces: details.replaces.map(|(_, agreement)| agreement),
            ..Self::new(view.ride, view.state)
        }
    }
}

#[derive(Default)]
pub(crate) struct Feed {
    pub(super) id: String,
    entries: VecDeque<FeedEntry>,
    /// The number of each ride's latest entry.
    latest: BTreeMap<RideId, u64>,
    /// The number of the last entry that is durable. Readers get no later one.
    pub(super) stored: u64,
}

impl Feed {
    /// The entry that follows the last one of a ride without an order, if the ride has changed. It has no number yet.
    pub(crate) fn next_entry(
        before: Option<FeedEntry>,
        now: Timestamp,
        report: &RideReport,
    ) -> Option<FeedEntry> {
        let mut feed = Self { stored: before.as_ref().map_or(0, |entry| entry.number), ..Self::default() };
        before.into_iter().for_each(|entry| feed.push(entry));
        feed.note_ride(now, report);
        feed.after(feed.stored).next().cloned()
    }

    pub(super) fn last(&self) -> u64 {
        self.entries.back().map_or(0, |entry| entry.number)
    }

    pub(super) fn after(&self, number: u64) -> impl Iterator<Item = &FeedEntry> {
        self.entries.range(self.entries.partition_point(|entry| entry.number <= number)..)
    }

    pub(super) fn page(&self, after: u64) -> FeedPage {
        let start = if after > self.stored { 0 } else { after };
        let durable = self.after(start).take_while(|entry| entry.number <= self.stored);
        let entries: Vec<FeedEntry> = durable.take(ANSWER_ENTRIES_MAX).cloned().collect();
        let next = entries.last().map_or(start, |entry| entry.number);
        FeedPage {
            has_gap: after.checked_add(entries.len() as u64) != Some(next),
            next,
            entries,
            feed_id: self.id.clone(),
        }
    }

    pub(super) fn push(&mut self, entry: FeedEntry) {
        self.latest.insert(entry.ride, entry.number);
        self.entries.push_back(entry);
        if self.entries.len() as u64 > FEED_ENTRIES_KEPT
            && let Some(oldest) = self.entries.pop_front()
            && self.latest.get(&oldest.ride) == Some(&oldest.number)
        {
            self.latest.remove(&oldest.ride);
        }
    }

    pub(super) fn latest_of(&self, ride: RideId) -> Option<&FeedEntry> {
        self.after(self.latest.get(&ride)?.saturating_sub(1)).next()
    }

    /// Adds an entry for an order, if that or its ride has changed.
    pub(super) fn note_order(&mut self, now: Timestamp, order: &Order, report: Option<&RideReport>) {
        match (order.kind(), report) {
            (OrderKind::Personal | OrderKind::Parallel, _) => {}
            (OrderKind::SingleSearch, Some(report)) => return self.note_ride(now, report),
            (OrderKind::SingleSearch, None) if order.is_open() => return,
            (OrderKind::SingleSearch, None) => {
                return self.note(now, FeedEntry::new(order.ride, order.search_state()));
            }
        }
        let entry = report.map_or_else(|| FeedEntry::new(order.ride, order.search_state()), FeedEntry::of);
        self.note(
            now,
            FeedEntry {
                order_key: order.key.clone(),
                order_state: Some(order.state),
                order_reason: order.reason,
                ..entry
            },
        );
    }

    /// Adds an entry for a ride or a search that its order has replaced, if it has changed.
    pub(super) fn note_former(
        &mut self,
        now: Timestamp,
        order: &Order,
        ride: RideId,
        report: Option<&RideReport>,
    ) {
        let entry = report.map_or_else(|| FeedEntry::new(ride, RideState::Expired), FeedEntry::of);
        if self.is_ride_changed(&entry) {
            self.note(now, FeedEntry { order_key: order.key.clone(), ..entry });
        }
    }

    /// Adds an entry for a ride that no order follows, if it has had a car and has changed.
    pub(super) fn note_ride(&mut self, now: Timestamp, report: &RideReport) {
        let entry = FeedEntry::of(report);
        let before = self.latest_of(entry.ride);
        if report.was_firm()
            && (before.is_some() || entry.agreement.is_some())
            && self.is_ride_changed(&entry)
        {
            self.note(
                now,
                FeedEntry { order_key: before.and_then(|before| before.order_key.clone()), ..entry },
            );
        }
    }

    /// Whether a ride differs from its latest entry.
    pub(super) fn lacks(&self, report: &RideReport) -> bool {
        self.is_ride_changed(&FeedEntry::of(report))
    }

    fn is_ride_changed(&self, entry: &FeedEntry) -> bool {
        self.latest_of(entry.ride).is_none_or(|before| {
            let facts = |entry: &FeedEntry| {
                (
                    entry.state,
                    entry.agreement,
                    entry.boarding_code.is_some(),
                    [entry.is_corrected, entry.is_refund_confirmed],
                    [entry.fare, entry.bill, entry.signed, entry.claimed, entry.paid],
                    [entry.tip, entry.refunded, entry.asked, entry.proposed],
                )
            };
            let is_question =
                entry.boarding == Some(Boarding::DriversWord) && entry.state == RideState::Arrived;
            let is_boarding_new =
                before.boarding != entry.boarding && (before.boarding.is_some() || is_question);
            // A sum that could not be signed, as while another car was in doubt, may be acceptable now.
            let has_fewer_objections = entry.objections.len() < before.objections.len();
            // A stored entry without a balance is not repeated for that alone.
            let is_balance_new = !before.balance.is_unknown() && before.balance != entry.balance;
            // Erasing lowers the number of messages, which is no news.
            let has_spoken = before.messages.is_some()
                && (entry.messages > before.messages || entry.is_disputed && !before.is_disputed);
            facts(before) != facts(entry)
                || has_spoken
                || is_balance_new
                || is_boarding_new
                || has_fewer_objections
        })
    }

    fn is_new(&self, entry: &FeedEntry) -> bool {
        let of_order = |it: &FeedEntry| (it.order_state, it.order_reason);
        self.is_ride_changed(entry) || self.latest_of(entry.ride).map(of_order) != Some(of_order(entry))
    }

    fn note(&mut self, at: Timestamp, entry: FeedEntry) {
        if self.is_new(&entry) {
            self.push(FeedEntry { number: self.last() + 1, at, ..entry });
        }
    }
}
