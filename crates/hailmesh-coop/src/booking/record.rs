//! One booking, as the desk stores it.

use hailmesh_market::RideId;
use hailmesh_types::{Cell, PublicKey, Timestamp};
use serde::{Deserialize, Serialize};

use super::order::{BookingId, Order, Quote};
use super::promise::{Promise, PromiseState};
use super::status::{BookingNews, BookingState, BookingStatus};
use super::times::{self, LATE_MAX, REMINDER_LEAD_TIME, SEARCH_TIME};
use crate::sealed::Sealed;
use crate::text;

/// Most news that a booking keeps.
const NEWS_MAX: usize = 16;

/// Who has booked.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Source {
    /// A clerk, for a caller.
    Clerk,
    /// A rider's node, with a pseudonym of its network address.
    Rider(String),
}

/// A booking.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct Booking {
    /// What was booked.
    pub order: Order,
    /// By whom.
    pub source: Source,
    /// What its rider sees.
    pub status: BookingStatus,
    /// Whether it has news that no clerk has acknowledged: a warning, or a plate that a caller must be told.
    pub needs_clerk: bool,
    /// When its last news came.
    #[serde(with = "times")]
    pub updated_at: Timestamp,
    /// The last promise of each member who has made one.
    pub(super) promises: Vec<MemberPromise>,
    /// The ride of the desk's node, or the last one.
    pub(super) attempt: Option<Attempt>,
    /// When the desk gives up searching.
    #[serde(with = "times")]
    pub(super) deadline: Timestamp,
    /// How many firm cars have fallen through.
    pub(super) replacements: u32,
    pub(super) is_reminded: bool,
    #[serde(skip)]
    pub(super) member_area: Option<Cell>,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct MemberPromise {
    pub(super) sealed: Sealed<Promise>,
    pub(super) promise: Promise,
    pub(super) state: PromiseState,
}

/// One ride of the desk's node.
#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
pub(super) struct Attempt {
    #[serde(with = "text")]
    pub(super) ride: RideId,
    #[serde(with = "times")]
    pub(super) started: Timestamp,
    /// Whether it asks only the member who has promised.
    pub(super) is_hail: bool,
    pub(super) phase: AttemptPhase,
    /// Whether the node has got the names of the places since the desk started.
    #[serde(skip)]
    pub(super) is_labelled: bool,
    #[serde(skip)]
    pub(super) silent_since: Option<Timestamp>,
}

#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum AttemptPhase {
    Running,
    /// The desk cancels it. The next one begins only when it is over, so a booking never binds two cars.
    Ending,
    Over,
}

impl Booking {
    pub(super) fn new(
        now: Timestamp,
        id: BookingId,
        (order, quote): (Order, Quote),
        source: Source,
        pickup_at: Timestamp,
        code: u64,
    ) -> Self {
        let is_ahead = order.pickup_at.is_some();
        let status = BookingStatus {
            id,
            state: if is_ahead { BookingState::Noted } else { BookingState::Searching },
            pickup_at,
            quote,
            boarding_code: format!("{:06}", code % 1_000_000),
            car: None,
            fare: None,
            news: vec![BookingNews::Noted],
            news_count: 1,
            is_cancelling: false,
        };
        Self {
            order,
            source,
            status,
            needs_clerk: false,
            updated_at: now,
            promises: Vec::new(),
            attempt: None,
            deadline: pickup_at + if is_ahead { LATE_MAX } else { SEARCH_TIME },
            replacements: 0,
            is_reminded: now + REMINDER_LEAD_TIME >= pickup_at,
            member_area: None,
        }
    }

    /// Its ride on the desk's node, or the last one.
    #[must_use]
    pub fn ride(&self) -> Option<RideId> {
        self.attempt.map(|attempt| attempt.ride)
    }

    /// The member on whose promise the desk counts.
    #[must_use]
    pub fn member(&self) -> Option<PublicKey> {
        self.promised().map(|one| one.sealed.signer)
    }

    pub(super) fn promised(&self) -> Option<&MemberPromise> {
        self.promises.iter().find(|one| one.state == PromiseState::Promised)
    }

    pub(super) fn live_attempt(&self) -> Option<Attempt> {
        self.attempt.filter(|attempt| attempt.phase != AttemptPhase::Over)
    }

    pub(super) fn set_phase(&mut self, phase: AttemptPhase) {
        self.attempt
            .iter_mut()
            .filter(|one| one.phase != AttemptPhase::Over)
            .for_each(|one| one.phase = phase);
    }

    pub(super) fn tell(&mut self, now: Timestamp, news: BookingNews) {
        let status = &mut self.status;
        let is_other_car = news == BookingNews::Firm && status.news.iter().any(|before| before.is_warning());
        self.needs_clerk |= news.is_warning() || is_other_car && self.source == Source::Clerk;
        status.news.drain(..(status.news.len() + 1).saturating_sub(NEWS_MAX));
        status.news.push(news);
        status.news_count = status.news_count.saturating_add(1);
        self.updated_at = now;
    }

    pub(super) fn settle_promise(&mut self, state: PromiseState) {
        self.promises.iter_mut().filter(|one| one.state.is_open()).for_each(|one| one.state = state);
        self.member_area = None;
    }

    /// The driver that the rider knows of will not come.
    pub(super) fn lose_driver(&mut self, now: Timestamp, why: BookingNews) {
        self.settle_promise(if why == BookingNews::DriverSilent {
            PromiseState::Lapsed
        } else {
            PromiseState::Withdrawn
        });
        self.set_phase(AttemptPhase::Ending);
        let was_firm = self.status.state >= BookingState::Firm;
        self.replacements += u32::from(was_firm);
        self.deadline = self.deadline.max(now + SEARCH_TIME);
        self.status.state = if was_firm { BookingState::Searching } else { BookingState::Noted };
        (self.status.car, self.status.fare) = (None, None);
        self.tell(now, why);
    }

    /// The only way to an end, so none is without news.
    pub(super) fn end(&mut self, now: Timestamp, why: BookingNews, owed: Option<u64>) {
        let (state, promise) = match why {
            BookingNews::Completed => (BookingState::Completed, PromiseState::Kept),
            BookingNews::Cancelled => (BookingState::Cancelled, PromiseState::Cancelled),
            _ => (BookingState::Failed, PromiseState::Lapsed),
        };
        self.settle_promise(promise);
        (self.status.state, self.status.fare, self.status.is_cancelling) = (state, owed, false);
        self.status.car.take_if(|_| owed.is_none());
        self.needs_clerk = false;
        self.tell(now, why);
    }
}
