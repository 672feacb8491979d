//! What a clerk should know of an order while its caller is on the line.

use hailmesh_coop::booking::{BookingId, Order};
use hailmesh_types::{Class, Duration, Message, Timestamp};

use super::DeskService;
use crate::bookings::short_id;
use crate::error::Result;
use crate::messages::DeskRemark;

/// Bookings of one number within so long of each other may be one call.
const DUPLICATE_SPAN: Duration = Duration::from_hours(1);
/// Bookings within so long of each other compete for cars.
const SAME_TIME_SPAN: Duration = Duration::from_mins(15);
/// The seats of a usual car. The desk does not know those of its members' vehicles.
const USUAL_SEATS: u8 = 4;

impl DeskService {
    /// `own` is the booking of the order, once it has one.
    pub(super) async fn remarks(
        &self,
        order: &Order,
        at: Timestamp,
        own: Option<BookingId>,
    ) -> Result<Vec<Message>> {
        let phones = self.phones();
        let of_others = self.with_desk(|desk| {
            let within = |span: Duration| {
                let others = desk
                    .bookings()
                    .filter(|booking| !booking.status.state.is_over() && Some(booking.status.id) != own);
                others.filter(move |booking| (at - span..=at + span).contains(&booking.status.pickup_at))
            };
            let duplicate =
                within(DUPLICATE_SPAN).find(|booking| phones.is_same(&booking.order.phone, &order.phone));
            (duplicate.map(|booking| short_id(booking.status.id)), within(SAME_TIME_SPAN).count())
        });
        let (duplicate, count) = of_others.await?;
        let usual_seats = if order.class == Class::TWO_WHEELER { 1 } else { USUAL_SEATS };
        let remarks = [
            duplicate.map(|booking| DeskRemark::Duplicate { booking }),
            phones.is_doubtful(&order.phone).then_some(DeskRemark::PhoneDoubtful),
            (order.seats > usual_seats).then_some(DeskRemark::ManySeats),
            (count > 0 && order.pickup_at.is_some()).then_some(DeskRemark::SameTime { count }),
        ];
        Ok(remarks.into_iter().flatten().map(Message::from).collect())
    }
}
