//! The desk's answer to a member: the first promise wins, and the desk chooses nobody (P31.3, P31.4).

use hailmesh_types::{Class, Duration, PublicKey, Resolution, Timestamp};

use super::alert::BookingAlert;
use super::desk::{Desk, FIRST_ID};
use super::order::{BookingId, Place};
use super::promise::{Board, BoardQuestion, OpenBooking, PROMISES_MAX, Promise, PromiseState, Verdict};
use super::record::{Booking, MemberPromise};
use super::status::{BookedCar, BookingNews, BookingState};
use crate::pass::Vehicle;
use crate::sealed::Sealed;

/// Maximum number of open bookings in one answer.
const PAGE_SIZE: usize = 40;
/// The longest text of a promise. The desk stores it.
const PROMISE_BYTES_MAX: usize = 512;

/// A member in good standing, by the co-op's own records.
#[derive(Clone)]
pub struct Member {
    /// The key that has signed the question.
    pub identity: PublicKey,
    /// The class of its vehicle.
    pub class: Class,
    /// The vehicle.
    pub car: BookedCar,
    /// The last moment of its licence or insurance, whichever ends first.
    pub papers_end: Timestamp,
}

impl Member {
    /// The member with this key, this vehicle and this end of its papers.
    #[must_use]
    pub fn new(
        identity: PublicKey,
        Vehicle { class, plate, model, colour }: Vehicle,
        papers_end: Timestamp,
    ) -> Self {
        Self { identity, class, car: BookedCar { plate, model, colour }, papers_end }
    }
}

impl Desk {
    /// Takes the expected time of a booking's [`Booking::approach`], by which the desk calls its member.
    pub fn note_approach(&mut self, id: BookingId, drive: Duration) {
        let _erased = self.change(id, |booking| booking.member_drive = Some(drive));
    }

    /// Takes the drive of the nearest free car to a [`Booking::unpromised_pickup`], by which the search begins in time.
    pub fn note_nearest_car(&mut self, id: BookingId, drive: Option<Duration>) {
        let _erased = self.change(id, |booking| booking.nearest_car_drive = drive);
    }

    /// Takes a member's promises and withdrawals, and lists what is open.
    pub fn answer(&mut self, now: Timestamp, member: &Member, question: &BoardQuestion) -> Board {
        let area = question.area.as_ref().and_then(|area| area.cell(Resolution::TOPIC));
        self.compare_clock(question.at);
        let mut verdicts = Vec::new();
        let is_own = |promise: &&Sealed<Promise>| {
            promise.signer == member.identity && promise.text.len() <= PROMISE_BYTES_MAX
        };
        for sealed in question.promises.iter().take(PROMISES_MAX).filter(is_own) {
            let Some(Ok(promise)) = sealed.open() else { continue };
            let has_time = self.has_time_for(member.identity, &promise);
            // A hail that begins early for the drive must not keep the member from an earlier promise.
            let is_next =
                self.promised_by(member.identity).all(|booking| booking.status.pickup_at >= promise.from);
            let state = self.change(promise.booking, |booking| {
                let mut state = booking.take_promise(now, member, sealed, promise, has_time);
                // Only the desk calls a promise kept, so it has forgotten a ride.
                if state == PromiseState::Promised && question.kept.contains(&promise.number) {
                    state = PromiseState::Kept;
                    booking.settle_promise(state);
                    booking.hold_for(BookingAlert::HasCar);
                    (booking.status.state, booking.driver) = (BookingState::Firm, Some(member.identity));
                }
                let own =
                    booking.promises.iter_mut().filter(|promise| promise.sealed.signer == member.identity);
                own.for_each(|promise| promise.is_told = true);
                if state == PromiseState::Promised && booking.is_reminded && is_next {
                    booking.member_area = area.or(booking.member_area);
                    booking.member_online_until = area.and_then(|_| online_until(now));
                }
                state
            });
            let state = state.ok().or(promise.withdrawn.then_some(PromiseState::Withdrawn));
            verdicts.extend(state.map(|state| Verdict { number: promise.number, state }));
        }
        let of_class =
            self.open.range((member.class, now, FIRST_ID)..).take_while(|(class, ..)| *class == member.class);
        let mut open = of_class.skip(question.skip).filter_map(|(.., id)| self.get(*id)?.listing(member));
        Board {
            verdicts,
            open: open.by_ref().take(PAGE_SIZE).collect(),
            has_more: open.next().is_some(),
            hails_late: true,
            ..Board::default()
        }
    }

    fn has_time_for(&self, member: PublicKey, new: &Promise) -> bool {
        let mut others = self
            .promised_by(member)
            .filter(|booking| booking.status.id != new.booking)
            .filter_map(Booking::promised);
        others.clone().count() < PROMISES_MAX && !others.any(|other| other.promise.overlaps(new))
    }
}

/// A member who asks now counts as online for one or two minutes. Whole minutes spare a write for each question.
fn online_until(now: Timestamp) -> Option<Timestamp> {
    Timestamp::from_millis((now.as_millis() / 60_000 + 2) * 60_000).ok()
}

impl Booking {
    fn take_promise(
        &mut self,
        now: Timestamp,
        member: &Member,
        sealed: &Sealed<Promise>,
        promise: Promise,
        has_time: bool,
    ) -> PromiseState {
        let before = self.promises.iter().find(|promise| promise.sealed.signer == member.identity);
        match before {
            Some(before) if before.promise == promise || before.state == PromiseState::Kept => {
                return before.state;
            }
            // It was overtaken on its way, or is replayed.
            Some(before) if before.promise.number >= promise.number => return PromiseState::Refused,
            Some(before) if before.state.is_open() => self.lose_driver(now, BookingNews::DriverWithdrew),
            _ => {}
        }
        let quote = &self.status.quote;
        let fits = member.class == self.order.class
            && self.status.pickup_at <= member.papers_end
            && (promise.from, promise.until) == Promise::window(self.status.pickup_at, quote)
            && (quote.min_fare..=quote.max_fare).contains(&promise.fare);
        let state = match self.status.state {
            _ if promise.withdrawn => PromiseState::Withdrawn,
            BookingState::Noted if fits && has_time => PromiseState::Promised,
            BookingState::Noted => PromiseState::Refused,
            BookingState::Cancelled => PromiseState::Cancelled,
            _ => PromiseState::Taken,
        };
        self.promises.retain(|promise| promise.sealed.signer != member.identity);
        self.promises.push(MemberPromise { sealed: sealed.clone(), promise, state, is_told: true });
        if state == PromiseState::Promised {
            self.status.state = BookingState::Promised;
            (self.status.car, self.status.fare) = (Some(member.car.clone()), Some(promise.fare));
            self.tell(now, BookingNews::Promised);
        }
        state
    }

    fn listing(&self, member: &Member) -> Option<OpenBooking> {
        let (order, quote) = (&self.order, &self.status.quote);
        Some(OpenBooking {
            id: self.status.id,
            pickup_at: self.status.pickup_at,
            from: Place::middle_of(order.from.cell(Resolution::RIDER)?, &quote.districts[0]),
            to: Place::middle_of(order.to.cell(Resolution::TOPIC)?, &quote.districts[1]),
            stops: order.via.len(),
            class: order.class,
            seats: order.seats,
            features: order.features,
            quote: quote.clone(),
            is_after_papers: self.status.pickup_at > member.papers_end,
        })
    }
}
