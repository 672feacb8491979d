//! Open bookings follow the co-op's members, prices and time zone, and a clerk's corrections (P31.11).

use std::collections::{BTreeMap, BTreeSet};

use hailmesh_types::{Message, PublicKey, Timestamp};

use super::alert::BookingAlert;
use super::board::Member;
use super::desk::Desk;
use super::order::{BookingId, Order, Place, Quote, Source};
use super::promise::PromiseState;
use super::record::{AttemptPhase, Booking};
use super::refusal::BookingRefusal;
use super::status::{BookingNews, BookingState};
use super::town_clock::TownClock;
use crate::prices::PriceList;
use crate::profile::Profile;

/// What the office knows now, and a booking relies on.
pub struct Conditions {
    /// The signed profile.
    pub profile: Profile,
    /// The profile's prices.
    pub prices: PriceList,
    /// The members that are not revoked.
    pub members: BTreeMap<PublicKey, Member>,
    /// The former members whose personal details are erased.
    pub erased: BTreeSet<PublicKey>,
    /// The town's time zone, unless its setting is invalid.
    pub clock: Option<TownClock>,
}

impl Desk {
    /// Compares the bookings with the conditions. Call it before each [`Desk::advance`].
    pub fn review(&mut self, now: Timestamp, conditions: &Conditions) {
        for id in self.ids(|booking| !booking.status.state.is_over() || booking.has_erased_driver(conditions))
        {
            let _known = self.change(id, |booking| {
                if booking.status.state.is_over() {
                    booking.status.car = None;
                    return;
                }
                booking.review_driver(now, conditions);
                booking.review_prices(now, &conditions.prices);
            });
        }
        conditions.clock.iter().for_each(|clock| self.review_time_zone(clock));
    }

    /// Compares the open bookings with the town's time zone. A new booking takes it as the zone of its pickup time.
    pub fn review_time_zone(&mut self, clock: &TownClock) {
        for id in self.ids(|booking| !booking.status.state.is_over()) {
            let _known = self.change(id, |booking| booking.review_time_zone(clock));
        }
    }

    /// A clerk corrects a booking. With another trip it gets `quote` and loses its promise; its code stays.
    ///
    /// # Errors
    /// When the order is not allowed, or the trip changes while a car is bound.
    pub fn edit(&mut self, now: Timestamp, id: BookingId, order: Order, quote: Quote) -> Result<(), Message> {
        let order = order.cleaned()?;
        self.change(id, |booking| {
            let trip = |order: &Order| {
                (
                    order.ride_order().ok().and_then(|ride| ride.points()),
                    order.pickup_at,
                    order.class,
                    order.seats,
                    order.features,
                    order.max_fare,
                    order.allows_taximeter,
                )
            };
            let is_same_trip = trip(&booking.order) == trip(&order);
            match booking.status.state {
                state if state.is_over() => return Err(BookingRefusal::Over),
                _ if is_same_trip => booking.order = order,
                state if state >= BookingState::Firm => return Err(BookingRefusal::Firm),
                _ => {
                    booking.status.pickup_at = order.pickup_time(now, &Source::Clerk)?;
                    (booking.order, booking.status.quote, booking.utc_offset_s) = (order, quote, None);
                    booking.settle_promise(PromiseState::Cancelled);
                    booking.begin_again(now);
                }
            }
            booking.raise(BookingAlert::Edited);
            Ok(())
        })??;
        Ok(())
    }

    /// Notes the destination that driver and desk have agreed on during the booking's ride.
    pub fn note_destination(&mut self, id: BookingId, to: Place) {
        let point = |place: &Place| place.waypoint().ok().map(|waypoint| waypoint.point.0);
        // The node erases the names of places, and must not take that of a known one with it.
        if self.get(id).is_some_and(|booking| point(booking.destination()) != point(&to)) {
            let _known = self.change(id, |booking| booking.changed_destination = Some(to));
        }
    }

    /// The passenger agrees to today's prices, up to `max_fare`.
    ///
    /// # Errors
    /// When the booking has no new quote within that sum.
    pub fn requote(
        &mut self,
        id: BookingId,
        prices: &PriceList,
        max_fare: u64,
    ) -> Result<(), BookingRefusal> {
        self.change(id, |booking| {
            let quote = booking.new_quote(prices).filter(|quote| quote.max_fare <= max_fare);
            booking.status.quote = quote.ok_or(BookingRefusal::NoNewQuote)?;
            booking.order.max_fare = None;
            booking.order.allows_taximeter = booking.status.quote.is_by_taximeter;
            booking.set_phase(AttemptPhase::Ending);
            booking.raise(BookingAlert::Edited);
            Ok(())
        })?
    }
}

impl Booking {
    /// Whether the booking has ended, and still names the car of a member who is erased.
    #[must_use]
    pub fn has_erased_driver(&self, conditions: &Conditions) -> bool {
        self.status.state.is_over()
            && self.status.car.is_some()
            && self.driver.is_some_and(|key| conditions.erased.contains(&key))
    }

    /// Whether the booking still needs a driver, and members at the usual prices would not take it.
    #[must_use]
    pub fn is_outpriced(&self, prices: &PriceList) -> bool {
        let old = &self.status.quote;
        let was_below_usual = self.order.max_fare.is_some_and(|limit| limit <= old.usual_fare);
        matches!(self.status.state, BookingState::Noted | BookingState::Searching)
            && self.quote_by(prices).is_none_or(|new| {
                new.currency != old.currency
                    || self.lacks_taximeter_consent(prices)
                    || old.max_fare < if was_below_usual { new.min_fare } else { new.usual_fare }
            })
    }

    /// The quote that a clerk can offer for a booking that [`is_outpriced`](Self::is_outpriced).
    #[must_use]
    pub fn new_quote(&self, prices: &PriceList) -> Option<Quote> {
        self.quote_by(prices).filter(|_| self.is_outpriced(prices))
    }

    fn quote_by(&self, prices: &PriceList) -> Option<Quote> {
        let Quote { figures, districts, .. } = self.status.quote.clone();
        let allows_taximeter = self.order.allows_taximeter || self.lacks_taximeter_consent(prices);
        let order = Order { max_fare: None, allows_taximeter, ..self.order.clone() };
        Some(Quote {
            districts,
            ..Quote::new(prices, &order, self.status.pickup_at, (figures.dist_m, figures.ride_time())).ok()?
        })
    }

    /// Whether the booking's class has been switched to the taximeter since it was made.
    fn lacks_taximeter_consent(&self, prices: &PriceList) -> bool {
        !self.order.allows_taximeter && prices.taximeter_classes().any(|class| class == self.order.class)
    }

    fn review_prices(&mut self, now: Timestamp, prices: &PriceList) {
        if self.status.state == BookingState::Promised && self.lacks_taximeter_consent(prices) {
            self.lose_driver(now, BookingNews::DriverWithdrew);
        }
        let is_outpriced = self.is_outpriced(prices);
        if !std::mem::replace(&mut self.was_outpriced, is_outpriced) && is_outpriced {
            self.raise(BookingAlert::PricesRisen);
        }
        // After a fall in prices, members promise less than the old band allows.
        if let Some(new) = self.quote_by(prices).filter(|new| new.currency == self.status.quote.currency) {
            self.status.quote.min_fare = self.status.quote.min_fare.min(new.min_fare);
        }
    }

    fn review_driver(&mut self, now: Timestamp, conditions: &Conditions) {
        let Some(key) = self.expected_driver() else { return };
        let is_firm = self.status.state >= BookingState::Firm;
        match conditions.members.get(&key) {
            None if self.status.state == BookingState::InProgress => {
                self.raise_once(BookingAlert::RevokedOnBoard)
            }
            None => {
                self.lose_driver(now, BookingNews::DriverWithdrew);
                self.raise(BookingAlert::DriverRevoked);
            }
            Some(_) if self.status.state == BookingState::InProgress => {}
            Some(member) if is_firm => {
                // The signed ride names the old vehicle, so it is agreed anew.
                if self.status.car.as_ref().is_some_and(|car| car.plate != member.car.plate) {
                    self.lose_driver(now, BookingNews::DriverWithdrew);
                    self.raise(BookingAlert::VehicleChanged);
                }
            }
            // Papers that last until the pickup count whatever the clock says.
            Some(member)
                if member.class != self.order.class || member.papers_end < now.min(self.status.pickup_at) =>
            {
                self.lose_driver(now, BookingNews::DriverWithdrew);
            }
            Some(member) => {
                if self
                    .status
                    .car
                    .replace(member.car.clone())
                    .is_some_and(|car| car.plate != member.car.plate)
                {
                    self.raise(BookingAlert::VehicleChanged);
                }
            }
        }
    }

    /// The passenger has named a time of the town's clocks, which another offset puts at another instant.
    fn review_time_zone(&mut self, clock: &TownClock) {
        let at = jiff::Timestamp::from_millisecond(self.status.pickup_at.as_millis().cast_signed());
        let is_covered = |at: &jiff::Timestamp| clock.covers(*at) && self.order.pickup_at.is_some();
        if let Some(offset_s) = at.ok().filter(is_covered).map(|at| clock.offset(at).seconds())
            && self.utc_offset_s.replace(offset_s).is_some_and(|before| before != offset_s)
        {
            self.raise(BookingAlert::TimeZoneChanged);
        }
    }
}
