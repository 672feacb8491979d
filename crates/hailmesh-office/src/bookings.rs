//! The stored bookings, as commands and checks read them beside a running desk, or without one.

use hailmesh_coop::booking::{Booking, BookingId, BookingState, REMINDER_LEAD_TIME};
use hailmesh_types::{Duration, PublicKey, Timestamp};
use sqlx::SqliteConnection;

use crate::Office;
use crate::error::{OfficeError, Result};
use crate::store::OfficeTransaction;

/// How long a failed booking is counted.
const FAILURE_SPAN: Duration = Duration::from_hours(24);

/// How many bookings an operator has to know of.
#[derive(Debug, Clone, Copy, Default)]
#[non_exhaustive]
pub struct BookingCounts {
    /// The bookings that need a clerk.
    pub waiting: u32,
    /// The open bookings that come from a backup, and get no car until they are confirmed.
    pub unconfirmed: u32,
    /// The bookings that have failed in the last 24 hours.
    pub failed: u32,
    /// The open bookings whose pickup is within the hour, or has passed.
    pub due: u32,
}

impl BookingCounts {
    pub(crate) fn of<'a>(now: Timestamp, bookings: impl IntoIterator<Item = &'a Booking>) -> Self {
        let mut counts = Self::default();
        for booking in bookings {
            let (state, is_open) = (booking.status.state, !booking.status.state.is_over());
            counts.waiting +=
                u32::from(booking.needs_clerk || booking.awaits_answer() || is_open && booking.is_restored);
            counts.unconfirmed += u32::from(booking.is_unconfirmed() || is_open && booking.is_restored);
            counts.failed +=
                u32::from(state == BookingState::Failed && now < booking.updated_at + FAILURE_SPAN);
            counts.due += u32::from(is_open && now + REMINDER_LEAD_TIME >= booking.status.pickup_at);
        }
        counts
    }
}

impl Office {
    /// The short ids of the open bookings that members would not take at the present prices.
    ///
    /// # Errors
    /// When the store fails.
    pub async fn outpriced_bookings(&self) -> Result<Vec<String>> {
        let mut tx = self.begin_read().await?;
        let prices = tx.sealed.price_list(&tx.profile);
        let found = short_ids(&all(&mut tx.sql).await?, |booking| booking.is_outpriced(&prices));
        tx.commit().await.map(|()| found)
    }
}

impl OfficeTransaction {
    /// The short ids of the bookings that a member has promised, or is bound to.
    pub(crate) async fn bookings_of(&mut self, member: PublicKey) -> Result<Vec<String>> {
        Ok(short_ids(&all(&mut self.sql).await?, |booking| booking.expected_driver() == Some(member)))
    }
}

/// The start of an id, by which clerks name a booking.
pub(crate) fn short_id(id: BookingId) -> String {
    format!("{:.8}", id.0.to_string())
}

fn short_ids(bookings: &[Booking], is_wanted: impl Fn(&Booking) -> bool) -> Vec<String> {
    bookings.iter().filter(|booking| is_wanted(booking)).map(|booking| short_id(booking.status.id)).collect()
}

pub(crate) async fn all(store: &mut SqliteConnection) -> Result<Vec<Booking>> {
    let records: Vec<String> = sqlx::query_scalar("SELECT record FROM booking").fetch_all(store).await?;
    records.iter().map(|record| read(record)).collect()
}

/// The error of serde would quote a name.
pub(crate) fn read(record: &str) -> Result<Booking> {
    serde_json::from_str(record).map_err(|_| OfficeError::damaged("a booking"))
}
