//! One booking, as the desk stores it.

use hailmesh_market::RideId;
use hailmesh_types::{Cell, Duration, GeoPoint, PublicKey, Timestamp};
use serde::{Deserialize, Serialize};

use super::alert::{BookingAlert, RaisedAlert};
use super::order::{BookingId, Order, Place, Quote, Source};
use super::promise::{Promise, PromiseState};
use super::status::{BookingNews, BookingState, BookingStatus};
use super::times::{self, LATE_MAX, REMINDER_LEAD_TIME, SEARCH_TIME};
use crate::sealed::Sealed;
use crate::text;

/// Maximum number of news that a booking keeps.
const NEWS_MAX: usize = 16;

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
    /// What has changed around the booking, the oldest first. Only staff and the desk's own steps cause alerts.
    #[serde(default)]
    pub alerts: Vec<RaisedAlert>,
    /// How many of the alerts a clerk has acknowledged.
    #[serde(default)]
    pub acknowledged_alerts: usize,
    /// Whether the record comes from a backup, and the desk has yet to hold it (P31.12).
    #[serde(default)]
    pub is_restored: bool,
    /// Whether the rider reads the ride's messages and bills (P31.14).
    #[serde(default)]
    pub rider_follows: bool,
    /// The destination that the present driver has accepted in place of the order's, which the quote is for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) changed_destination: Option<Place>,
    /// Why the desk sends no car: the passenger may have one that the desk does not follow.
    pub(super) hold: Option<BookingAlert>,
    /// The identity of the last driver who was bound.
    #[serde(default, with = "text::option")]
    pub(super) driver: Option<PublicKey>,
    /// The rides of the desk's node before that of `attempt`.
    #[serde(default, with = "text::list")]
    pub(super) earlier_rides: Vec<RideId>,
    /// The last firm ride that the desk has cancelled. The passenger may have boarded just before.
    #[serde(default, with = "text::option")]
    pub(super) replaced_ride: Option<RideId>,
    /// The rides that had a firm car and are over, the oldest first.
    #[serde(default, with = "text::list", skip_serializing_if = "Vec::is_empty")]
    pub(super) firm_rides: Vec<RideId>,
    /// The driver's sum that a clerk has refused last, minor units.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) declined_sum: Option<u64>,
    /// The shift keys of the drivers who have cancelled or did not come. The desk does not call them again.
    #[serde(default, with = "text::list", skip_serializing_if = "Vec::is_empty")]
    pub(super) lost_drivers: Vec<PublicKey>,
    /// The town's offset from UTC at the pickup, as of the last review.
    pub(super) utc_offset_s: Option<i32>,
    #[serde(default)]
    pub(super) was_outpriced: bool,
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
    /// The drive from that area to the pickup, by the desk's map.
    #[serde(skip)]
    pub(super) member_drive: Option<Duration>,
    /// The drive of the nearest free car, while no member has promised.
    #[serde(skip)]
    pub(super) nearest_car_drive: Option<Duration>,
    /// Until when the member who has promised counts as online.
    #[serde(skip)]
    pub(super) member_online_until: Option<Timestamp>,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct MemberPromise {
    pub(super) sealed: Sealed<Promise>,
    pub(super) promise: Promise,
    pub(super) state: PromiseState,
    /// Whether the member has been sent the state, since that has last changed.
    #[serde(default)]
    pub(super) is_told: bool,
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
        boarding_code: String,
    ) -> Self {
        let status = BookingStatus {
            id,
            state: BookingState::Noted,
            pickup_at,
            quote,
            boarding_code,
            car: None,
            fare: None,
            news: vec![BookingNews::Noted],
            news_count: 1,
            is_cancelling: false,
            settlement: None,
        };
        let mut booking = Self {
            order,
            source,
            status,
            needs_clerk: false,
            updated_at: now,
            promises: Vec::new(),
            attempt: None,
            alerts: Vec::new(),
            acknowledged_alerts: 0,
            is_restored: false,
            rider_follows: false,
            changed_destination: None,
            hold: None,
            driver: None,
            earlier_rides: Vec::new(),
            replaced_ride: None,
            firm_rides: Vec::new(),
            declined_sum: None,
            lost_drivers: Vec::new(),
            utc_offset_s: None,
            was_outpriced: false,
            deadline: pickup_at,
            replacements: 0,
            is_reminded: false,
            member_area: None,
            member_drive: None,
            nearest_car_drive: None,
            member_online_until: None,
        };
        booking.begin_again(now);
        booking
    }

    /// Gives the booking the state and the times of a new one. A search that runs is ended first.
    pub(super) fn begin_again(&mut self, now: Timestamp) {
        let (is_ahead, status) = (self.order.pickup_at.is_some(), &mut self.status);
        status.state = if is_ahead { BookingState::Noted } else { BookingState::Searching };
        (status.car, status.fare, self.replacements, self.updated_at) = (None, None, 0, now);
        status.settlement = None;
        self.deadline = if is_ahead { status.pickup_at + LATE_MAX } else { now + SEARCH_TIME };
        self.lost_drivers.clear();
        self.is_reminded = now + REMINDER_LEAD_TIME >= status.pickup_at;
        self.attempt.iter_mut().for_each(|attempt| attempt.started = attempt.started.min(now));
        self.set_phase(AttemptPhase::Ending);
    }

    /// The destination that is in force.
    #[must_use]
    pub fn destination(&self) -> &Place {
        self.changed_destination.as_ref().unwrap_or(&self.order.to)
    }

    /// Every ride that the desk's node has had for the booking.
    pub fn rides(&self) -> impl Iterator<Item = RideId> {
        self.earlier_rides.iter().copied().chain(self.ride())
    }

    /// The member who has promised the booking, or is bound to it now.
    #[must_use]
    pub fn expected_driver(&self) -> Option<PublicKey> {
        self.member().or(self.driver.filter(|_| self.has_car()))
    }

    /// Whether a driver is bound to the booking.
    #[must_use]
    pub fn has_car(&self) -> bool {
        (BookingState::Firm..=BookingState::InProgress).contains(&self.status.state)
    }

    /// Whether a member has not heard yet that the trip that it has promised is cancelled.
    #[must_use]
    pub fn has_untold_member(&self) -> bool {
        self.promises.iter().any(|promise| promise.state == PromiseState::Cancelled && !promise.is_told)
    }

    pub(super) fn raise(&mut self, alert: BookingAlert) {
        self.needs_clerk |= !matches!(alert, BookingAlert::Confirmed | BookingAlert::Edited);
        self.alerts.push(RaisedAlert { alert, news_count: self.status.news_count });
    }

    /// Raises an alert, unless the booking has had it since its last news.
    pub(super) fn raise_once(&mut self, alert: BookingAlert) {
        if !self.alerts.contains(&RaisedAlert { alert, news_count: self.status.news_count }) {
            self.raise(alert);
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
        self.promised().map(|promise| promise.sealed.signer)
    }

    /// Where the member who has promised is, roughly, and the pickup.
    #[must_use]
    pub fn approach(&self) -> Option<[GeoPoint; 2]> {
        Some([self.member_area?.centre(), self.order.from.waypoint().ok()?.point.0])
    }

    /// The pickup of a booking that is due within the hour, and that no member has promised.
    #[must_use]
    pub fn unpromised_pickup(&self) -> Option<GeoPoint> {
        let is_due = self.is_reminded && self.status.state == BookingState::Noted;
        Some(is_due.then(|| self.order.from.waypoint().ok())??.point.0)
    }

    pub(super) fn promised(&self) -> Option<&MemberPromise> {
        self.promises.iter().find(|promise| promise.state == PromiseState::Promised)
    }

    pub(super) fn live_attempt(&self) -> Option<Attempt> {
        self.attempt.filter(|attempt| attempt.phase != AttemptPhase::Over)
    }

    pub(super) fn set_phase(&mut self, phase: AttemptPhase) {
        self.attempt
            .iter_mut()
            .filter(|attempt| attempt.phase != AttemptPhase::Over)
            .for_each(|attempt| attempt.phase = phase);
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
        for promise in self
            .promises
            .iter_mut()
            .filter(|promise| promise.state.is_open() || promise.state == PromiseState::Kept)
        {
            // A member whose promise has become a ride hears of its end through that ride.
            (promise.is_told, promise.state) = (promise.state == PromiseState::Kept, state);
        }
        (self.member_area, self.member_online_until) = (None, None);
        self.member_drive = None;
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
        self.changed_destination = None;
        self.status.quote.is_by_taximeter = self.order.allows_taximeter;
        self.tell(now, why);
        // A restored desk cannot cancel that driver's ride, and the passenger may be on board.
        if was_firm && self.hold == Some(BookingAlert::HasCar) {
            self.hold = Some(BookingAlert::MayHaveCar);
            self.raise(BookingAlert::MayHaveCar);
        }
    }

    /// The only way to an end, so none is without news.
    pub(super) fn end(&mut self, now: Timestamp, why: BookingNews, owed: Option<u64>) {
        let (state, promise) = match why {
            BookingNews::Completed => (BookingState::Completed, PromiseState::Kept),
            BookingNews::Cancelled => (BookingState::Cancelled, PromiseState::Cancelled),
            _ => (BookingState::Failed, PromiseState::Lapsed),
        };
        // A member who has come for an absent passenger has kept the promise.
        if promise != PromiseState::Lapsed || !self.has_car() {
            self.settle_promise(promise);
        }
        (self.status.state, self.status.fare, self.status.is_cancelling) = (state, owed, false);
        self.status.car.take_if(|_| owed.is_none());
        let mut unread = self.alerts.iter().skip(self.acknowledged_alerts);
        self.needs_clerk = unread.any(|alert| alert.alert == BookingAlert::RevokedOnBoard);
        if !self.needs_clerk {
            self.acknowledged_alerts = self.alerts.len();
        }
        self.tell(now, why);
    }
}
