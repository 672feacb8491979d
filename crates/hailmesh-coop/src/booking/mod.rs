//! Rides that are booked through a co-op's desk, ahead or by telephone (P31).
//!
//! * `order`, `status`, `answer`: what a rider sends, and gets back.
//! * `promise`: what a member sends, and gets back; `schedule`: what its node keeps.
//! * `desk`: all bookings of a co-op; `record`: one of them; `board`: the desk's answer to a member.
//! * `handover`: how a booking becomes a ride of the desk's node; `ride_access`: how its rider takes part in that.
//! * `ending`: how an ended booking follows its rides; `settlement`: what its sum means.
//! * `review`, `recovery`: what changes under an open booking; `alert`: what people are told of that.
//! * `town_clock`: the desk's time zone.

mod alert;
mod answer;
mod board;
mod desk;
mod ending;
mod handover;
mod order;
mod promise;
mod record;
mod recovery;
mod refusal;
mod review;
mod ride_access;
mod schedule;
mod settlement;
mod status;
mod times;
mod town_clock;

pub use alert::{BookingAlert, RaisedAlert};
pub use answer::{BookedRide, BookingAnswer, BookingQuestion, DESK_PATH, DeskInfo};
pub use board::Member;
pub use desk::{Desk, Write};
pub use ending::SettlingCar;
pub use order::{BOOKINGS_PATH, BookingId, Order, Place, Quote, RideFigures, Source};
pub use promise::{Board, BoardQuestion, OpenBooking, PROMISES_PATH, Promise, PromiseState, Verdict};
pub use record::Booking;
pub use refusal::BookingRefusal;
pub use review::Conditions;
pub use ride_access::{
    CORRECTION_PART, RIDE_PARTS, RIDE_PATH, RideAction, RideAnswer, RideQuestion, RideReply,
};
pub use schedule::{OwnPromise, Schedule};
pub use settlement::{ProposedEnding, RidersAnswer, Settlement, SumBasis};
pub use status::{BookedCar, BookingNews, BookingState, BookingStatus};
pub use times::{
    ATTEMPT_INTERVAL_MIN, HAIL_LEAD_TIME, LATE_MAX, LEAD_TIME_MAX, LEAD_TIME_MIN, ON_TIME_TOLERANCE,
    REMINDER_LEAD_TIME, RETENTION_TIME, SEARCH_TIME,
};
pub use town_clock::{TownClock, UtcOffset};
