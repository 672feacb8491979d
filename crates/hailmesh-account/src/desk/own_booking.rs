//! One booking, as its rider's node keeps it (P31.2).

use hailmesh_coop::booking::{
    BookedRide, BookingAlert, BookingAnswer, BookingId, BookingQuestion, BookingState, LATE_MAX, Place,
    REMINDER_LEAD_TIME, Settlement,
};
use hailmesh_node::market::RideId;
use hailmesh_types::{Duration, Message, Timestamp};
use serde::{Deserialize, Serialize};

use super::notice::BookingNotice;

/// So long after its time, a booking whose end is not known is asked about only seldom.
const OVERDUE_TIME: Duration = Duration::from_hours(3);
/// Maximum time after its pickup for which a rider asks about an ended booking that can still be corrected.
const SETTLING_TIME_MAX: Duration = Duration::from_hours(7 * 24);
/// A shorter silence of the desk is no reason for a warning.
const SILENCE_MIN: Duration = Duration::from_secs(30);

/// By so long before the pickup, a desk whose clock is right has a confirmed car or is searching.
const DISPATCH_LEAD_TIME: Duration = Duration::from_mins(10);

/// Maximum number of rides of one booking. The desk replaces a car three times.
const RIDES_MAX: usize = 8;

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
    /// The ids of the rides that the desk has named.
    #[serde(default)]
    rides: Vec<String>,
    /// Whether its contact details are erased, so that no later answer brings them back.
    #[serde(default)]
    is_erased: bool,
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
    is_overdue: bool,
}

impl OwnBooking {
    pub(super) fn new(key: &str, question: BookingQuestion, is_for_passenger: bool) -> Self {
        Self {
            key: key.to_owned(),
            question,
            is_for_passenger,
            answer: None,
            refusal: None,
            rides: Vec::new(),
            is_erased: false,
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

    /// The ride with the car that comes, or with which the booking has ended.
    #[must_use]
    pub fn ride(&self) -> Option<RideId> {
        self.answer.as_ref()?.ride.id
    }

    pub(super) fn rides(&self) -> impl Iterator<Item = RideId> {
        self.rides.iter().filter_map(|id| id.parse().ok())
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

    /// The news and alerts that the desk has kept, the oldest first.
    #[must_use]
    pub fn news(&self) -> Vec<Message> {
        let mut all = self.news_after(0, 0);
        all.extend(self.live.is_overdue.then(|| self.overdue()));
        all
    }

    fn overdue(&self) -> Message {
        BookingNotice::Overdue { booking: self.id().0.to_string() }.message()
    }

    fn news_after(&self, news_count: u32, alerts: usize) -> Vec<Message> {
        let Some(answer) = &self.answer else { return Vec::new() };
        let numbered = (news_count..answer.status.news_count).rev().zip(answer.status.news.iter().rev());
        let news =
            numbered.map(|(before, news)| (before, BookingNotice::of_news(self.id(), *news).message()));
        let alerts = answer.alerts.iter().skip(alerts).map(|alert| {
            (
                alert.news_count,
                BookingNotice::Alert { booking: self.id().0.to_string(), alert: alert.alert }.message(),
            )
        });
        let mut all: Vec<_> = alerts.chain(news).collect();
        all.sort_by_key(|(before, _)| *before);
        all.into_iter().map(|(_, message)| message).collect()
    }

    /// Whether the node still asks. Until the pickup has passed, a restored desk must hear of an end, and one whose
    /// clock was wrong may take a failure back. Afterwards a correction may still change the ending.
    pub(super) fn is_followed(&self, now: Timestamp) -> bool {
        let is_open = self.settlement().is_some_and(|settlement| settlement.is_open);
        let until = self.pickup_at() + if is_open { SETTLING_TIME_MAX } else { LATE_MAX };
        !self.is_over() || self.refusal.is_none() && now < until
    }

    /// Whether an answer counts. Only a later ending replaces a cancellation or a completed ride, whatever a restored
    /// desk says.
    pub(super) fn takes(&self, answer: &BookingAnswer) -> bool {
        let revision = |settlement: Option<Settlement>| settlement.map_or(0, |it| it.revision);
        let is_settled = matches!(self.state(), Some(BookingState::Cancelled | BookingState::Completed));
        let is_later = revision(answer.status.settlement) > revision(self.settlement());
        answer.status.id == self.id() && (!is_settled || is_later)
    }

    fn settlement(&self) -> Option<Settlement> {
        self.answer.as_ref()?.status.settlement
    }

    pub(super) fn next_question(&self) -> BookingQuestion {
        let cancel = self.question.cancel || self.state() == Some(BookingState::Cancelled);
        BookingQuestion { cancel, known: self.state(), ..self.question.clone() }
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
    pub(super) fn take_answer(&mut self, now: Timestamp, mut answer: BookingAnswer) -> Vec<Message> {
        let (mut news_count, mut alerts) = (0, 0);
        if let Some(before) = self.answer.take() {
            let has_lost_ride = answer.alerts.last().is_some_and(|last| last.alert == BookingAlert::HasCar);
            if has_lost_ride && before.status.state >= BookingState::Firm && !answer.status.state.is_over() {
                // The passenger still needs the plate and the long code.
                (answer.status.state, answer.status.car) = (before.status.state, before.status.car);
                answer.ride = before.ride;
            } else if before.status.state.is_over() && answer.status.state.is_over() {
                answer.ride = with_kept(answer.ride, before.ride, answer.status.car == before.status.car);
            }
            // A desk that has gone back to a backup counts anew.
            news_count =
                Some(before.status.news_count).filter(|it| *it <= answer.status.news_count).unwrap_or(0);
            alerts = before.alerts.iter().zip(&answer.alerts).take_while(|(old, new)| old == new).count();
        }
        if let Some(order) = answer.order.take().filter(|_| !answer.status.state.is_over()) {
            self.question.order = order;
        }
        let (state, was_overdue) = (answer.status.state, self.live.is_overdue);
        self.live = LiveState {
            car_at: answer.ride.car_at.take(),
            eta_ms: answer.ride.eta_ms.take(),
            was_answered: true,
            is_overdue: state < BookingState::Searching
                && now + DISPATCH_LEAD_TIME >= answer.status.pickup_at,
            ..LiveState::default()
        };
        let ride = answer.ride.id.map(|id| id.to_string());
        self.rides.extend(ride.filter(|id| !self.rides.contains(id) && self.rides.len() < RIDES_MAX));
        self.answer = Some(answer);
        self.is_erased &= state.is_over();
        if self.is_erased {
            self.erase_contacts();
        }
        let mut notices = self.news_after(news_count, alerts);
        notices.extend((self.live.is_overdue && !was_overdue).then(|| self.overdue()));
        if matches!(state, BookingState::InProgress | BookingState::Completed)
            && std::mem::take(&mut self.question.cancel)
        {
            notices.push(BookingNotice::CancelTooLate { booking: self.id().0.to_string() }.message());
        }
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
        self.is_erased = true;
        let order = &mut self.question.order;
        (order.name, order.phone, order.note) = Default::default();
        (order.from.label, order.via, order.to.label) = Default::default();
        if let Some(answer) = &mut self.answer {
            (answer.status.car, answer.ride.driver_name, answer.ride.driver_phone) = (None, None, None);
        }
    }
}

/// An ended ride, with what the desk's node has forgotten of it since, in a restart or a restore.
fn with_kept(ride: BookedRide, before: BookedRide, is_same_car: bool) -> BookedRide {
    if ride.id.is_some() && ride.id != before.id {
        return ride;
    }
    BookedRide {
        id: before.id,
        driver_name: ride.driver_name.or(before.driver_name.filter(|_| is_same_car)),
        driver_phone: ride.driver_phone.or(before.driver_phone.filter(|_| is_same_car)),
        receipt: ride.receipt.or(before.receipt),
        ..ride
    }
}
