//! All bookings of a co-op. They are indexed, so a step costs no more for those that are not due.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use hailmesh_market::journal::SecretSeed;
use hailmesh_market::{Action, RideId};
use hailmesh_order::RideReport;
use hailmesh_types::{Class, Duration, Hash, Message, PublicKey, Timestamp};

use super::answer::BookingQuestion;
use super::order::{BookingId, Quote, Source};
use super::record::Booking;
use super::recovery::DeskTime;
use super::refusal::BookingRefusal;
use super::status::{BookingNews, BookingState};
use super::times::LATE_MAX;

/// Maximum number of open bookings of all riders' nodes together. Those of clerks do not count.
const RIDER_BOOKINGS_MAX: usize = 5_000;
/// Maximum number of open bookings from one network address, which many phones may share, once cars are scarce.
const ADDRESS_BOOKINGS_MAX: usize = 20;
/// Maximum number of bookings from one address within so long of a new one. Each sends a car, also if it is a prank.
const SIMULTANEOUS_BOOKINGS_MAX: usize = 5;
const SIMULTANEOUS_SPAN: Duration = Duration::from_hours(1);
/// Cars are scarce from so many open bookings of riders for each car, or so few cars for each simultaneous booking.
const SCARCE_BOOKINGS_PER_CAR: usize = 2;
const SCARCE_CARS_PER_BOOKING: usize = 2;
/// Maximum number of ended bookings of riders' nodes that had no car. The oldest is erased early.
const UNSERVED_BOOKINGS_MAX: usize = 5_000;

pub(super) const FIRST_ID: BookingId = BookingId(Hash::from_bytes([0; 32]));

/// The bookings of a co-op.
///
/// After each call that takes `&mut self`, the caller makes [`Desk::take_writes`] durable before it answers anybody or
/// gives the node an action. If that fails, it drops the desk and restores it from the store.
#[derive(Default)]
pub struct Desk {
    bookings: BTreeMap<BookingId, Booking>,
    due: BTreeSet<(Timestamp, BookingId)>,
    /// Those that a member can promise.
    pub(super) open: BTreeSet<(Class, Timestamp, BookingId)>,
    promised: BTreeSet<(PublicKey, BookingId)>,
    by_rider: BTreeSet<(Source, BookingId)>,
    unserved: BTreeSet<(Timestamp, BookingId)>,
    unwritten: BTreeSet<BookingId>,
    time: Option<DeskTime>,
    cars: usize,
    /// The ended booking after which the next turn begins.
    pub(super) last_followed: Option<BookingId>,
}

/// A change for the store.
pub enum Write {
    /// Insert or replace it.
    Put(Box<Booking>),
    /// Erase it.
    Erase(BookingId),
}

impl Desk {
    /// A desk that goes on with what it has stored.
    pub fn restore(now: Timestamp, bookings: impl IntoIterator<Item = Booking>) -> Self {
        let mut desk = Self::default();
        bookings.into_iter().for_each(|booking| desk.insert(booking));
        for id in desk.ids(|booking| booking.is_restored && !booking.status.state.is_over()) {
            let _known = desk.change(id, |booking| booking.hold_restored(now));
        }
        desk
    }

    /// One booking.
    #[must_use]
    pub fn get(&self, id: BookingId) -> Option<&Booking> {
        self.bookings.get(&id)
    }

    /// All bookings.
    pub fn bookings(&self) -> impl Iterator<Item = &Booking> {
        self.bookings.values()
    }

    pub(super) fn bookings_from(&self, start: Bound<BookingId>) -> impl Iterator<Item = &Booking> {
        self.bookings.range((start, Bound::Unbounded)).map(|(_, booking)| booking)
    }

    pub(super) fn ids(&self, is_wanted: impl Fn(&Booking) -> bool) -> Vec<BookingId> {
        self.bookings().filter(|booking| is_wanted(booking)).map(|booking| booking.status.id).collect()
    }

    /// Takes a booking, unless it has it already. One that its rider has had an answer about was lost in a restore,
    /// and is taken until it is too late for a car.
    ///
    /// # Errors
    /// Why it is refused.
    pub fn book(
        &mut self,
        now: Timestamp,
        question: &BookingQuestion,
        quote: Quote,
        source: Source,
    ) -> Result<(), Message> {
        let id = BookingId::of(&question.secret);
        if self.bookings.contains_key(&id) {
            return Ok(());
        }
        let order = question.order.clone().cleaned()?;
        let pickup_at = match (order.pickup_time(now, &source), question.known) {
            (_, Some(state)) if state.is_over() => return Err(BookingRefusal::Unknown.into()),
            (Err(BookingRefusal::TooSoon), Some(_)) if order.pickup_at.is_some() => {
                order.pickup_time(now - LATE_MAX, &Source::Clerk)?
            }
            (time, _) => time?,
        };
        if source != Source::Clerk && !self.has_room_for(&source, pickup_at) {
            return Err(BookingRefusal::Full.into());
        }
        let mut booking = Booking::new(now, id, (order, quote), source, pickup_at, question.boarding_code());
        booking.rider_follows = question.follows;
        booking.is_restored = question.known.is_some();
        booking.hold_restored(now);
        self.insert(booking);
        self.unwritten.insert(id);
        Ok(())
    }

    /// Tells the desk how many members are in good standing. Until then, it takes cars for scarce.
    pub const fn set_cars(&mut self, cars: usize) {
        self.cars = cars;
    }

    fn has_room_for(&self, source: &Source, pickup_at: Timestamp) -> bool {
        let around = pickup_at - SIMULTANEOUS_SPAN..pickup_at + SIMULTANEOUS_SPAN;
        let is_then = |(_, id): &&(Source, BookingId)| {
            self.get(*id).is_some_and(|booking| around.contains(&booking.status.pickup_at))
        };
        let from_there =
            self.by_rider.range((source.clone(), FIRST_ID)..).take_while(|(from, _)| from == source);
        let is_within_share = from_there.clone().filter(is_then).count() < SIMULTANEOUS_BOOKINGS_MAX
            && from_there.count() < ADDRESS_BOOKINGS_MAX;
        let are_cars_scarce = || {
            self.by_rider.len() >= self.cars * SCARCE_BOOKINGS_PER_CAR
                || self.by_rider.iter().filter(is_then).count() * SCARCE_CARS_PER_BOOKING >= self.cars
        };
        self.by_rider.len() < RIDER_BOOKINGS_MAX && (is_within_share || !are_cars_scarce())
    }

    /// Takes what a rider says of a booking that the desk has. Its status shows if a cancellation is too late.
    pub fn hear_rider(&mut self, now: Timestamp, question: &BookingQuestion) {
        let id = BookingId::of(&question.secret);
        if question.cancel {
            let _too_late = self.cancel(now, id);
        } else if let Some(known) = question.known {
            let _unknown = self.change(id, |booking| booking.recall(now, known));
        }
    }

    /// Rider or clerk cancels. A booking with a ride ends when that has.
    ///
    /// # Errors
    /// When it is unknown, or it is too late.
    pub fn cancel(&mut self, now: Timestamp, id: BookingId) -> Result<(), BookingRefusal> {
        self.change(id, |booking| {
            match booking.status.state {
                BookingState::Cancelled => {}
                state if state >= BookingState::InProgress => return Err(BookingRefusal::Over),
                _ if booking.live_attempt().is_some() => booking.status.is_cancelling = true,
                _ => booking.end(now, BookingNews::Cancelled, None),
            }
            Ok(())
        })?
    }

    /// A clerk has dealt with so many news and alerts of a booking. That confirms one from a backup.
    ///
    /// # Errors
    /// When it is unknown.
    pub fn acknowledge(
        &mut self,
        id: BookingId,
        news_count: u32,
        alerts: usize,
    ) -> Result<(), BookingRefusal> {
        self.change(id, |booking| {
            if news_count >= booking.status.news_count && alerts >= booking.alerts.len() {
                booking.confirm();
                (booking.needs_clerk, booking.acknowledged_alerts) = (false, booking.alerts.len());
            }
        })
    }

    /// A member's clock shows this time. If that agrees with the desk's, the desk no longer doubts a jump.
    pub fn compare_clock(&mut self, members_time: Timestamp) {
        self.time.iter_mut().for_each(|time| time.compare(members_time));
    }

    /// Whether the clock is steady enough to erase by.
    #[must_use]
    pub fn may_erase(&self) -> bool {
        self.time.is_some_and(|time| time.may_erase(false))
    }

    /// The rides that [`Desk::advance`] will ask about.
    pub fn live_rides(&self) -> impl Iterator<Item = RideId> {
        let live = self.due_by(Timestamp::MIN).filter_map(|id| self.get(id));
        live.flat_map(|booking| booking.ride().into_iter().chain(booking.replaced_ride))
    }

    /// Does what is due, and returns what the desk's node has to do. Call it every second or so.
    ///
    /// `report` gives none only if the node works and knows no such ride, after it has taken all earlier actions.
    pub fn advance(
        &mut self,
        now: Timestamp,
        issuer: &SecretSeed,
        mut report: impl FnMut(RideId) -> Option<RideReport>,
    ) -> Vec<Action> {
        let mut time = DeskTime::after(self.time, now);
        if time.may_act() && !std::mem::replace(&mut time.is_rewound, true) {
            for id in self.ids(|booking| booking.is_ahead_of(now)) {
                let _known = self.change(id, |booking| booking.rewind(now));
            }
            // An end that is dated in the future would put off its erasure.
            for id in self.ids(|booking| booking.updated_at > now.max(booking.status.pickup_at)) {
                let _known =
                    self.change(id, |booking| booking.updated_at = now.max(booking.status.pickup_at));
            }
        }
        self.time = Some(time);
        let mut actions = Vec::new();
        for id in self.due_by(now).collect::<Vec<_>>() {
            let Some(booking) = self.get(id) else { continue };
            if booking.status.state.is_over() {
                if time.may_erase(booking.needs_clerk) {
                    self.erase(id);
                }
                continue;
            }
            let replaced = booking.replaced_ride.and_then(&mut report);
            let report = booking.live_attempt().and_then(|attempt| report(attempt.ride));
            let step =
                |booking: &mut Booking| booking.advance(time, report.as_ref(), replaced.as_ref(), issuer);
            actions.extend(self.change(id, step).ok().flatten());
        }
        actions
    }

    /// What has changed since the last call.
    pub fn take_writes(&mut self) -> Vec<Write> {
        let changed = std::mem::take(&mut self.unwritten).into_iter();
        changed
            .map(|id| self.get(id).map_or(Write::Erase(id), |booking| Write::Put(Box::new(booking.clone()))))
            .collect()
    }

    pub(super) fn promised_by(&self, member: PublicKey) -> impl Iterator<Item = &Booking> + Clone {
        let own = self.promised.range((member, FIRST_ID)..).take_while(move |(by, _)| *by == member);
        own.filter_map(|(_, id)| self.get(*id))
    }

    fn due_by(&self, time: Timestamp) -> impl Iterator<Item = BookingId> {
        self.due.iter().take_while(move |(at, _)| *at <= time).map(|(_, id)| *id)
    }

    pub(super) fn change<T>(
        &mut self,
        id: BookingId,
        change: impl FnOnce(&mut Booking) -> T,
    ) -> Result<T, BookingRefusal> {
        let mut booking = self.get(id).ok_or(BookingRefusal::Unknown)?.clone();
        let result = change(&mut booking);
        if self.get(id) != Some(&booking) {
            self.erase(id);
            self.insert(booking);
        }
        Ok(result)
    }

    fn insert(&mut self, booking: Booking) {
        self.index(&booking, true);
        self.bookings.insert(booking.status.id, booking);
        if let Some((_, oldest)) =
            self.unserved.first().filter(|_| self.unserved.len() > UNSERVED_BOOKINGS_MAX)
        {
            self.erase(*oldest);
        }
    }

    /// Erases a booking. The caller has checked that it has ended.
    pub fn erase(&mut self, id: BookingId) {
        if let Some(booking) = self.bookings.remove(&id) {
            self.index(&booking, false);
            self.unwritten.insert(id);
        }
    }

    /// Adds a booking to the indexes that it belongs in, or takes it out of all.
    fn index(&mut self, booking: &Booking, is_added: bool) {
        fn set<T: Ord>(index: &mut BTreeSet<T>, entry: T, is_in: bool) {
            _ = if is_in { index.insert(entry) } else { index.remove(&entry) };
        }
        let (status, id) = (&booking.status, booking.status.id);
        let (is_riders, is_over) = (is_added && booking.source != Source::Clerk, status.state.is_over());
        set(&mut self.due, (booking.due(), id), is_added);
        set(
            &mut self.open,
            (booking.order.class, status.pickup_at, id),
            is_added && status.state == BookingState::Noted,
        );
        set(&mut self.by_rider, (booking.source.clone(), id), is_riders && !is_over);
        set(&mut self.unserved, (booking.updated_at, id), is_riders && is_over && status.car.is_none());
        if let Some(member) = booking.member() {
            set(&mut self.promised, (member, id), is_added);
        }
    }
}
