//! How a booking stands, for its rider and the clerk (P31.2).

use hailmesh_types::Timestamp;
use serde::{Deserialize, Serialize};

use super::order::{BookingId, Quote};
use super::settlement::Settlement;
use super::times;

/// How far a booking is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum BookingState {
    /// The desk has it, and no driver has promised.
    Noted,
    /// A member has promised, and is not bound yet.
    Promised,
    /// The desk asks the cars around.
    Searching,
    /// A driver is bound by the handshake.
    Firm,
    /// The car is at the pickup.
    Arrived,
    /// The passenger is on board.
    InProgress,
    /// The ride has taken place.
    Completed,
    /// Rider or clerk has cancelled.
    Cancelled,
    /// There was no ride. The news say why.
    Failed,
}

impl BookingState {
    /// Whether the booking has ended. A correction can still change which end it has.
    #[must_use]
    pub fn is_over(self) -> bool {
        self >= Self::Completed
    }
}

/// What the rider is told.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum BookingNews {
    /// The desk has taken the booking.
    Noted,
    /// A member has promised.
    Promised,
    /// The promised ride is in an hour.
    Reminder,
    /// The ride is in an hour, and no member has promised.
    Unpromised,
    /// The driver has withdrawn or cancelled. Another is sought.
    DriverWithdrew,
    /// The driver does not answer, or does not come. Another is sought.
    DriverSilent,
    /// A car is coming.
    Firm,
    /// The time has come, and no car is there.
    Late,
    /// The car is there.
    Arrived,
    /// The ride is over.
    Completed,
    /// Rider or clerk has cancelled.
    Cancelled,
    /// The desk has found no car, and has given up.
    NoCar,
    /// The desk was not running when the ride was due.
    DeskOff,
    /// The driver says that the passenger did not come.
    NoShow,
    /// The car was at the pickup, and has not been heard since.
    ContactLost,
}

impl BookingNews {
    /// Whether the booking is in danger or has failed, which a clerk must know.
    #[must_use]
    pub const fn is_warning(self) -> bool {
        use BookingNews::{Arrived, Cancelled, Completed, Firm, Noted, Promised, Reminder};
        !matches!(self, Noted | Promised | Reminder | Firm | Arrived | Completed | Cancelled)
    }
}

/// The car of a booking.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BookedCar {
    /// Its plate.
    pub plate: String,
    /// Its model.
    pub model: String,
    /// Its colour.
    pub colour: String,
}

/// What the rider of a booking sees.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BookingStatus {
    /// The booking.
    pub id: BookingId,
    /// How far it is.
    pub state: BookingState,
    /// When the passenger is ready.
    #[serde(with = "times")]
    pub pickup_at: Timestamp,
    /// Its figures and prices.
    pub quote: Quote,
    /// The six digits for whichever driver comes.
    pub boarding_code: String,
    /// The promised car, or the one that comes.
    pub car: Option<BookedCar>,
    /// The ride's fare, and at the end what is owed, which may be a fee. `settlement` says whether that is signed.
    pub fare: Option<u64>,
    /// The last news, the oldest first.
    pub news: Vec<BookingNews>,
    /// How many there were in all.
    pub news_count: u32,
    /// Whether a cancellation is on its way to the desk's node.
    pub is_cancelling: bool,
    /// How an ended booking that had a car stands with its driver. A stored status may lack it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub settlement: Option<Settlement>,
}
