//! What a member and the desk tell each other (P31.3, P31.4).

use std::collections::BTreeMap;

use hailmesh_types::{Class, Duration, Message, PublicKey, Timestamp};
use serde::{Deserialize, Serialize};

use super::order::{BookingId, Place, Quote};
use super::times::{self, HAIL_LEAD_TIME, minutes};
use crate::messages::QUESTION_LIFE;
use crate::refusal::OfficeRefusal;
use crate::sealed::{Sealable, Sealed};
use crate::text;

/// Where a member posts a sealed [`BoardQuestion`].
pub const PROMISES_PATH: &str = "/coop/promises";
/// Maximum number of promises of one member that are open at once.
pub(super) const PROMISES_MAX: usize = 32;
/// What the window of a promise adds to its ride, for boarding, traffic and paying.
const WINDOW_MARGIN: Duration = minutes(5);

/// A member's word to drive a booking, or its withdrawal. Its identity key seals it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Promise {
    /// Rises with each promise and withdrawal of a member.
    pub number: u64,
    /// The booking.
    pub booking: BookingId,
    /// The start of the time that the member keeps free.
    #[serde(with = "times")]
    pub from: Timestamp,
    /// Its end.
    #[serde(with = "times")]
    pub until: Timestamp,
    /// The fare without waiting, minor units.
    pub fare: u64,
    /// Whether it takes the earlier promises for this booking back.
    pub withdrawn: bool,
}

impl Sealable for Promise {
    const PREFIX: &'static str = "hailmesh-promise-v1";
}

impl Promise {
    pub(super) fn window(pickup_at: Timestamp, quote: &Quote) -> (Timestamp, Timestamp) {
        (pickup_at - HAIL_LEAD_TIME, pickup_at + quote.figures.ride_time() + WINDOW_MARGIN)
    }

    /// Whether one member cannot keep both.
    #[must_use]
    pub fn overlaps(&self, other: &Self) -> bool {
        self.from < other.until && other.from < self.until
    }
}

/// A member asks for open bookings, and how its promises stand. It can be repeated.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct BoardQuestion {
    /// The root key of the co-op.
    #[serde(with = "text")]
    pub coop: PublicKey,
    /// When it was asked.
    #[serde(with = "times")]
    pub at: Timestamp,
    /// The promises that the member repeats (P31.4), the oldest first.
    pub promises: Vec<Sealed<Promise>>,
    /// The numbers of the promises that the desk has called kept.
    #[serde(default)]
    pub kept: Vec<u64>,
    /// The middle of the member's topic cell, in the last hour before a promised pickup.
    pub area: Option<Place>,
    /// How many open bookings to leave out.
    #[serde(default)]
    pub skip: usize,
    /// A push subscription as in P29.3, for reminders.
    pub push: Option<serde_json::Value>,
}

impl Sealable for BoardQuestion {
    const PREFIX: &'static str = "hailmesh-board-question-v1";
}

impl Sealed<BoardQuestion> {
    /// The question, if its signer has asked it of this co-op a moment ago.
    ///
    /// # Errors
    /// Why it gets no answer.
    pub fn checked(&self, root: &PublicKey, now: Timestamp) -> Result<BoardQuestion, Message> {
        let question = self.open().and_then(Result::ok).filter(|question| question.coop == *root);
        let question = question.ok_or_else(|| Message::plain("expected a signed question for this co-op"))?;
        let is_fresh = (now - QUESTION_LIFE..=now + QUESTION_LIFE).contains(&question.at);
        if is_fresh { Ok(question) } else { Err(OfficeRefusal::ClockWrong.into()) }
    }
}

/// The desk's answer to a [`BoardQuestion`].
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Board {
    /// One for each valid promise of the question whose booking the desk knows.
    pub verdicts: Vec<Verdict>,
    /// The bookings of the member's class that have no promise, the soonest first.
    pub open: Vec<OpenBooking>,
    /// Whether later ones follow.
    pub has_more: bool,
    /// For each agreement by which the member is bound to the desk now, whether its rider follows the ride.
    #[serde(default)]
    pub followed: BTreeMap<String, bool>,
    /// Whether the desk leaves a member who is online free until shortly before the pickup (P31.6).
    #[serde(default)]
    pub hails_late: bool,
}

/// What members see of a booking: no address, and no name.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct OpenBooking {
    /// The booking.
    pub id: BookingId,
    /// When the passenger is ready.
    #[serde(with = "times")]
    pub pickup_at: Timestamp,
    /// The middle of the pickup's cell of resolution 8, with its district.
    pub from: Place,
    /// The same of the destination, of resolution 7.
    pub to: Place,
    /// The number of stops.
    pub stops: usize,
    /// The class of vehicle.
    #[serde(with = "text")]
    pub class: Class,
    /// The seats needed.
    pub seats: u8,
    /// The bits of P4.3.
    pub features: u32,
    /// Its figures and prices.
    pub quote: Quote,
    /// Whether the pickup is after the end of the papers of the member who has asked.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_after_papers: bool,
}

/// How a promise stands at the desk.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Verdict {
    /// The number of the promise.
    pub number: u64,
    /// How it stands.
    pub state: PromiseState,
}

/// How a promise stands.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PromiseState {
    /// The desk has not answered the promise, or its withdrawal.
    Pending,
    /// It was the first, and the desk counts on it.
    Promised,
    /// It has become a firm ride.
    Kept,
    /// Another member was first, or the desk is searching already.
    Taken,
    /// It does not fit the booking, or overlaps another.
    Refused,
    /// The member has taken it back.
    Withdrawn,
    /// It did not become a ride in time.
    Lapsed,
    /// The booking is cancelled.
    Cancelled,
    /// The desk has answered without a verdict: it has lost the booking, which its rider may bring back.
    Unknown,
}

impl PromiseState {
    /// Whether it can still change.
    #[must_use]
    pub const fn is_open(self) -> bool {
        matches!(self, Self::Pending | Self::Promised | Self::Unknown)
    }
}
