//! A rider's bookings. Each is durable before the desk hears of it (P31.1).

use std::sync::Arc;

use futures::future::join_all;
use hailmesh_coop::booking::{
    BOOKINGS_PATH, BookingAnswer, BookingId, BookingQuestion, BookingRefusal, BookingState, LATE_MAX, Order,
    Source,
};
use hailmesh_node::contacts::Retention;
use hailmesh_node::market::RideId;
use hailmesh_rt::time::{Duration, sleep};
use hailmesh_types::{Hash, Message, Timestamp};

use super::DeskClient;
use super::own_booking::OwnBooking;
use crate::clock::now;
use crate::coop::office::SyncError;
use crate::error::{AccountRefusal, Error};
use crate::random::random;

/// Maximum number of bookings that are still to come.
const OPEN_BOOKINGS_MAX: usize = 20;
/// Maximum number of bookings in all. The oldest that has ended is removed.
const BOOKINGS_MAX: usize = 100;
/// How often contact details are checked against the node's retention.
const EXPIRY_INTERVAL: Duration = Duration::from_hours(1);

impl DeskClient {
    /// Open bookings by their time, and then ended ones, the newest first.
    ///
    /// # Errors
    /// When their document is damaged.
    pub fn bookings(&self) -> Result<Vec<OwnBooking>, Error> {
        let mut all: Vec<_> =
            self.records.read(|records| records.bookings.iter().rev().cloned().collect())?;
        all.sort_by_key(|booking| (booking.is_over(), (!booking.is_over()).then(|| booking.pickup_at())));
        Ok(all)
    }

    /// One of them.
    ///
    /// # Errors
    /// When there is none.
    pub fn booking(&self, id: BookingId) -> Result<OwnBooking, Error> {
        let found = self
            .records
            .read(|records| records.bookings.iter().find(|booking| booking.id() == id).cloned())?;
        Ok(found.ok_or(BookingRefusal::Unknown)?)
    }

    /// Stores a booking, unless one has this idempotency key, and waits a while for the desk.
    ///
    /// # Errors
    /// When the time is not allowed, the co-op is not known to take bookings, or it is not stored.
    pub async fn book(
        self: &Arc<Self>,
        key: &str,
        order: Order,
        is_for_passenger: bool,
        follows: bool,
    ) -> Result<OwnBooking, Error> {
        self.require_desk().await?;
        let question =
            BookingQuestion { follows, ..BookingQuestion::new(Hash::from_bytes(random()?), order) };
        let new = OwnBooking::new(key, question, is_for_passenger);
        let stored = self.records.commit(|records| {
            let (all, id, now) = (&mut records.bookings, new.id(), now());
            if let Some(known) = all.iter().find(|booking| booking.key == key) {
                return Ok(known.id());
            }
            new.question
                .order
                .pickup_time(now, &Source::Rider(String::new()))
                .map_err(|refusal| Error::BadValue(refusal.into()))?;
            if all.iter().filter(|booking| booking.is_current(now)).count() >= OPEN_BOOKINGS_MAX {
                return Err(Error::WrongState(
                    AccountRefusal::TooManyBookings { max: OPEN_BOOKINGS_MAX }.into(),
                ));
            }
            if let Some(oldest) =
                all.iter().position(|booking| !booking.is_current(now)).filter(|_| all.len() >= BOOKINGS_MAX)
            {
                all.remove(oldest);
            }
            all.push(new);
            Ok(id)
        });
        let id = stored.await?;
        self.refresh().await;
        self.booking(id)
    }

    /// Stores that the rider cancels, and waits a while for the desk.
    ///
    /// # Errors
    /// When the booking is unknown, it is too late, or that is not stored.
    pub async fn cancel(self: &Arc<Self>, id: BookingId) -> Result<OwnBooking, Error> {
        let stored = self.records.commit(|records| {
            let own = records
                .bookings
                .iter_mut()
                .find(|booking| booking.id() == id)
                .ok_or(BookingRefusal::Unknown)?;
            match own.state() {
                Some(BookingState::Cancelled) => {}
                state if own.is_over() || state == Some(BookingState::InProgress) => {
                    return Err(BookingRefusal::Over.into());
                }
                _ => own.question.cancel = true,
            }
            Ok(())
        });
        stored.await?;
        self.refresh().await;
        self.booking(id)
    }

    /// Erases the names, numbers and plates of ended bookings whose pickup was before this time.
    ///
    /// # Errors
    /// When that is not stored.
    pub async fn erase_contacts(&self, before: Timestamp) -> Result<(), Error> {
        self.erase_ride_contacts(None, before)?;
        self.erase_bookings(|booking| booking.pickup_at() < before).await
    }

    /// Erases the same of one ended ride, and of its booking if that has ended too.
    ///
    /// # Errors
    /// When that is not stored.
    pub async fn erase_contacts_of(&self, ride: RideId) -> Result<(), Error> {
        self.erase_ride_contacts(Some(ride), Timestamp::MAX)?;
        self.erase_bookings(|booking| booking.ride() == Some(ride)).await
    }

    async fn erase_bookings(&self, is_meant: impl Fn(&OwnBooking) -> bool + Sync) -> Result<(), Error> {
        let is_due = |booking: &OwnBooking| booking.is_over() && is_meant(booking);
        if !self.records.read(|records| records.bookings.iter().any(is_due))? {
            return Ok(());
        }
        let erased = self.records.commit(|records| {
            records
                .bookings
                .iter_mut()
                .filter(|booking| is_due(booking))
                .for_each(OwnBooking::erase_contacts);
            Ok(())
        });
        erased.await
    }

    /// Keeps them no longer than the node keeps those of rides.
    pub(super) async fn expire_contacts(&self) {
        let Retention::Limited(period) = self.node.retention() else { return };
        loop {
            let before = now().as_millis().saturating_sub(period.as_millis().try_into().unwrap_or(u64::MAX));
            if now() >= self.node.contacts_spared_until() {
                let _repeated =
                    self.erase_contacts(Timestamp::from_millis(before).unwrap_or(Timestamp::MIN)).await;
            }
            sleep(EXPIRY_INTERVAL).await;
        }
    }

    /// Asks about all open bookings, or only the urgent ones.
    pub(super) async fn ask_bookings(&self, asks_all: bool) -> Result<(), Error> {
        let _one_at_a_time = self.asking.lock().await;
        let questions: Vec<_> = self.records.read(|records| {
            let due = records
                .bookings
                .iter()
                .filter(|booking| asks_all && booking.is_followed(now()) || booking.is_urgent(now()));
            due.map(|booking| BookingQuestion { push: records.push.clone(), ..booking.next_question() })
                .collect()
        })?;
        join_all(questions.iter().map(|question| self.ask_booking(question))).await.into_iter().collect()
    }

    async fn ask_booking(&self, question: &BookingQuestion) -> Result<(), Error> {
        let (id, answer) =
            (BookingId::of(&question.secret), self.coop.post::<BookingAnswer>(BOOKINGS_PATH, question).await);
        self.note_outcome(answer.as_ref().err().filter(|error| matches!(error, SyncError::Unreachable(_))));
        let notices = self.records.update(|records| {
            let Some(own) = records.bookings.iter_mut().find(|booking| booking.id() == id) else {
                return Vec::new();
            };
            match answer {
                Ok(answer) if own.takes(&answer) => own.take_answer(now(), answer),
                _ if own.is_over() => Vec::new(),
                Err(SyncError::Refused(refusal)) if is_final(&refusal, own) => {
                    vec![own.take_refusal(refusal).into()]
                }
                _ => own.take_silence(now()).into_iter().map(Message::from).collect(),
            }
        });
        self.tell(notices.await?);
        Ok(())
    }
}

/// An order that the desk has once taken is given up only on the desk's own word, and not for the desk's clock.
fn is_final(refusal: &Message, own: &OwnBooking) -> bool {
    let is_for_time = [BookingRefusal::Past, BookingRefusal::TooFarAhead]
        .iter()
        .any(|it| it.message().code == refusal.code);
    let is_doubtful = is_for_time && now() < own.pickup_at() + LATE_MAX;
    own.answer.is_none()
        || !is_doubtful && BookingRefusal::CODES.iter().any(|(code, _)| *code == refusal.code)
}
