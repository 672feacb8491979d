//! What riders and members are told about bookings.

use hailmesh_coop::booking::{BookingAlert, BookingId, BookingNews, PromiseState};
use hailmesh_types::messages;

messages! {
    /// News of a booking, whose id is the argument.
    pub enum BookingNotice {
        Noted { booking: String } = "booking_noted" => "the desk has noted the booking; no driver has promised yet",
        Promised { booking: String } = "booking_promised" => "a driver has promised the ride",
        Reminder { booking: String } = "booking_reminder" => "the pickup is within the hour",
        Unpromised { booking: String } = "booking_unpromised" =>
            "the pickup is within the hour, and no driver has promised: the desk will look for a car",
        DriverWithdrew { booking: String } = "booking_driver_withdrew" => "the driver has withdrawn: the desk looks for another",
        DriverSilent { booking: String } = "booking_driver_silent" => "the driver does not answer: the desk looks for another",
        Firm { booking: String } = "booking_firm" => "the ride is confirmed: a car is coming",
        Late { booking: String } = "booking_late" => "the time has come, and no car is there yet",
        Arrived { booking: String } = "booking_arrived" => "the car is at the pickup",
        Completed { booking: String } = "booking_completed" => "the ride is completed",
        Cancelled { booking: String } = "booking_cancelled" => "the booking is cancelled",
        NoCar { booking: String } = "booking_no_car" => "no car is coming: the desk has found none",
        DeskOff { booking: String } = "booking_desk_off" => "no car is coming: the desk was not running when the ride was due",
        NoShow { booking: String } = "booking_no_show" => "the driver says that the passenger did not come",
        ContactLost { booking: String } = "booking_contact_lost" => "the desk has lost contact with the car",
        Refused { booking: String } = "booking_refused" => "no car is coming: the desk has refused the booking",
        Lost { booking: String } = "booking_lost" => "no car is coming: the desk no longer knows the booking",
        DeskSilent { booking: String } = "booking_desk_silent" =>
            "the pickup is near, and the desk does not answer: telephone the co-op",
        Alert { booking: String, alert: BookingAlert } = "booking_alert" => alert.to_string(),
        Overdue { booking: String } = "booking_overdue" =>
            "the pickup is near, and the desk has not sent a car: telephone the co-op",
        PromiseUnknown { booking: String } = "promise_unknown" =>
            "the desk has lost the booking that you have promised: telephone the co-op",
        CancelTooLate { booking: String } = "booking_cancel_too_late" => "the cancellation came too late: the ride has begun",
        PromiseConfirmed { booking: String } = "promise_confirmed" => "the desk counts on your promise",
        PromiseKept { booking: String } = "promise_kept" => "the ride that you have promised is confirmed",
        PromiseTaken { booking: String } = "promise_taken" => "your promise came too late: the booking is no longer open",
        PromiseRefused { booking: String } = "promise_refused" => "the desk has refused your promise",
        PromiseWithdrawn { booking: String } = "promise_withdrawn" => "your promise is withdrawn",
        PromiseLapsed { booking: String } = "promise_lapsed" => "your promise has lapsed: it did not become a ride in time",
        PromiseCancelled { booking: String } = "promise_cancelled" => "the booking that you have promised is cancelled",
        PromiseReminder { booking: String } = "promise_reminder" => "the pickup that you have promised is within the hour",
        PromiseDue { booking: String } = "promise_due" => "go online now for the ride that you have promised",
    }
}

impl BookingNotice {
    /// For a rider.
    #[must_use]
    pub fn of_news(id: BookingId, news: BookingNews) -> Self {
        let booking = id.0.to_string();
        match news {
            BookingNews::Noted => Self::Noted { booking },
            BookingNews::Promised => Self::Promised { booking },
            BookingNews::Reminder => Self::Reminder { booking },
            BookingNews::Unpromised => Self::Unpromised { booking },
            BookingNews::DriverWithdrew => Self::DriverWithdrew { booking },
            BookingNews::DriverSilent => Self::DriverSilent { booking },
            BookingNews::Firm => Self::Firm { booking },
            BookingNews::Late => Self::Late { booking },
            BookingNews::Arrived => Self::Arrived { booking },
            BookingNews::Completed => Self::Completed { booking },
            BookingNews::Cancelled => Self::Cancelled { booking },
            BookingNews::NoCar => Self::NoCar { booking },
            BookingNews::DeskOff => Self::DeskOff { booking },
            BookingNews::NoShow => Self::NoShow { booking },
            BookingNews::ContactLost => Self::ContactLost { booking },
        }
    }

    pub(super) fn of_verdict(id: BookingId, state: PromiseState) -> Option<Self> {
        let booking = id.0.to_string();
        Some(match state {
            PromiseState::Pending => return None,
            PromiseState::Promised => Self::PromiseConfirmed { booking },
            PromiseState::Kept => Self::PromiseKept { booking },
            PromiseState::Taken => Self::PromiseTaken { booking },
            PromiseState::Refused => Self::PromiseRefused { booking },
            PromiseState::Withdrawn => Self::PromiseWithdrawn { booking },
            PromiseState::Lapsed => Self::PromiseLapsed { booking },
            PromiseState::Unknown => Self::PromiseUnknown { booking },
            PromiseState::Cancelled => Self::PromiseCancelled { booking },
        })
    }
}
