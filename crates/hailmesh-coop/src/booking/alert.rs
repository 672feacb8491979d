//! What has changed around an open booking (P31.11).

use hailmesh_types::messages;
use serde::{Deserialize, Serialize};

messages! {
    /// A change that clerk and rider are told of.
    #[derive(Copy, Serialize, Deserialize)]
    #[serde(rename_all = "snake_case")]
    pub enum BookingAlert {
        Restored = "booking_restored" =>
            "the desk was restored from a backup, and sends no car until the booking is confirmed",
        MayHaveCar = "booking_may_have_car" =>
            "the desk was restored from a backup and may have sent a car before: it sends none until a clerk confirms",
        HasCar = "booking_has_car" =>
            "the desk was restored from a backup after it had sent a car: agree on the ride with that driver",
        Confirmed = "booking_confirmed" => "the booking is confirmed again",
        Reopened = "booking_reopened" => "the desk's clock was wrong: the booking still stands",
        DriverRevoked = "booking_driver_revoked" =>
            "the driver is no longer a member: do not get into that car; the desk looks for another",
        RevokedOnBoard = "booking_revoked_on_board" => "the co-op has revoked the driver during this ride",
        VehicleChanged = "booking_vehicle_changed" => "the driver has changed vehicle: expect another plate",
        PricesRisen = "booking_prices_risen" =>
            "prices have risen above the quote: no car may come until the co-op and the passenger agree on a new one",
        Edited = "booking_edited" => "a clerk has changed the booking: check time, places and fare",
        StillSearching = "booking_still_searching" => "the desk has searched for some minutes, and has no car yet",
        TimeZoneChanged = "booking_zone_changed" => "the desk's time zone has changed: check the time of the pickup",
        /// An alert of a later release.
        #[serde(other)]
        Other = "booking_changed" => "something about the booking has changed: telephone the co-op",
    }
}

/// An alert, and its place among the news of its booking.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct RaisedAlert {
    /// What has changed.
    pub alert: BookingAlert,
    /// How many news came before the alert.
    pub news_count: u32,
}
