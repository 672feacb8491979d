//! One booking, as its rider's node keeps it (P31.2).

use hailmesh_coop::booking::{
    BookingAnswer, BookingId, BookingQuestion, BookingState, Place, REMINDER_LEAD_TIME,
};
use hailmesh_types::{Duration, Message, Timestamp};
use serde::{Deserialize, Serialize};

use super::notice::BookingNotice;

/// So long after its time, a booking whose end is not known is asked about only seldom.
const OVERDUE_TIME: Duration = Duration::from_secs(3 * 3_600);
/// A shorter silence of the desk is no reason for a warning.
const SILENCE_MIN: Duration = Duration::from_secs(30);

/// A booking of this rider.
#[derive(Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct OwnBooking {
    /// The idempotency key of its request.
    pub(super) key: String,
    /// What the rider wants.
    pub question: BookingQuestion,
    /// Whether it is for someone else.
    pub is_for_passenger: bool,
    /// The desk's last answer.
    pub answer: Option<BookingAnswer>,
    /// Why the desk does not have it. That is final.
    pub refusal: Option<Message>,
    /// What is not stored.
    #[serde(skip)]
    pub live: LiveState,
}

/// What holds only for a moment.
#[derive(Clone, Default)]
#[non_exhaustive]
pub struct LiveState {
    /// Where the car is.
    pub car_at: Option<Place>,
    /// What is left of its drive to the pickup.
    pub eta_ms: Option<u32>,
    /// Since when questions have had no answer.
    pub silent_since: Option<Timestamp>,
    was_answered: bool,
    is_warned: bool,
}

impl OwnBooking {
    pub(super) fn new(key: &str, question: BookingQuestion, is_for_passenger: bool) -> Self {
        Self {
            key: key.to_owned(),
            question,
            is_for_passenger,
            answer: None,
            refusal: None,
            live: LiveState::default(),
        }
    }

    /// Its id.
    #[must_use]
    pub fn id(&self) -> BookingId {
        BookingId::of(&self.question.secret)
    }

    /// When the passenger is ready.
    #[must_use]
    pub fn pickup_at(&self) -> Timestamp {
        let wanted = self.question.order.pickup_at.and_then(|ms| Timestamp::from_millis(ms).ok());
        self.answer.as_ref().map(|answer| answer.status.pickup_at).or(wanted).unwrap_or(Timestamp::MIN)
    }

    /// What the desk has last said.
    #[must_use]
    pub fn state(&self) -> Option<BookingState> {
        self.answer.as_ref().map(|answer| answer.status.state)
    }

    /// Whether nothing follows.
    #[must_use]
    pub fn is_over(&self) -> bool {
        self.refusal.is_some() || self.state().is_some_and(BookingState::is_over)
    }

    /// Whether a cancellation waits for the desk, or for its node.
    #[must_use]
    pub fn is_cancelling(&self) -> bool {
        !self.is_over()
            && (self.question.cancel || self.answer.as_ref().is_some_and(|it| it.status.is_cancelling))
    }

    pub(super) fn is_current(&self, now: Timestamp) -> bool {
        !self.is_over() && now < self.pickup_at() + OVERDUE_TIME
    }

    pub(super) fn is_urgent(&self, now: Timestamp) -> bool {
        self.is_current(now) && (self.is_near(now) || self.answer.is_none() || self.is_cancelling())
    }

    fn is_near(&self, now: Timestamp) -> bool {
        now + REMINDER_LEAD_TIME >= self.pickup_at()
    }

    /// Returns what is new in an answer.
    pub(super) fn take_answer(&mut self, mut answer: BookingAnswer) -> Vec<BookingNotice> {
        let (id, status, ride) = (self.id(), &answer.status, &mut answer.ride);
        let before = self.answer.as_ref().map(|before| &before.status);
        // A desk that has gone back to a backup counts anew.
        let told = before
            .filter(|it| it.news_count <= status.news_count && it.boarding_code == status.boarding_code);
        let new = status.news_count - told.map_or(0, |told| told.news_count);
        let news = status.news.iter().skip(status.news.len().saturating_sub(new as usize));
        let mut notices: Vec<_> = news.map(|news| BookingNotice::of_news(id, *news)).collect();
        if matches!(status.state, BookingState::InProgress | BookingState::Completed)
            && std::mem::take(&mut self.question.cancel)
        {
            notices.push(BookingNotice::CancelTooLate { booking: id.0.to_string() });
        }
        self.live = LiveState {
            car_at: ride.car_at.take(),
            eta_ms: ride.eta_ms.take(),
            was_answered: true,
            ..LiveState::default()
        };
        self.answer = Some(answer);
        notices
    }

    /// The desk reads the order only of a booking that it does not know.
    pub(super) fn take_refusal(&mut self, refusal: Message) -> BookingNotice {
        let booking = self.id().0.to_string();
        let (refusal, notice) = match self.answer {
            None => (refusal, BookingNotice::Refused { booking }),
            Some(_) => {
                let lost = BookingNotice::Lost { booking };
                (lost.message(), lost)
            }
        };
        (self.refusal, self.live) = (Some(refusal), LiveState::default());
        notice
    }

    /// Warns once in a silence, when the pickup is near.
    pub(super) fn take_silence(&mut self, now: Timestamp) -> Option<BookingNotice> {
        (self.live.car_at, self.live.eta_ms) = (None, None);
        let since = *self.live.silent_since.get_or_insert(now);
        let is_long = !self.live.was_answered || now >= since + SILENCE_MIN;
        let is_waiting =
            self.is_current(now) && self.is_near(now) && self.state() < Some(BookingState::InProgress);
        (is_long && is_waiting && !std::mem::replace(&mut self.live.is_warned, true))
            .then(|| BookingNotice::DeskSilent { booking: self.id().0.to_string() })
    }

    pub(super) fn erase_contacts(&mut self) {
        let order = &mut self.question.order;
        (order.name, order.phone, order.note) = Default::default();
        if let Some(answer) = &mut self.answer {
            (answer.status.car, answer.ride.driver_name, answer.ride.driver_phone) = (None, None, None);
        }
    }
}
