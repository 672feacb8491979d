//! Why a booking or a promise is refused.

use hailmesh_types::messages;

messages! {
    /// Why a desk, or a node by the desk's rules, refuses.
    pub enum BookingRefusal {
        TooSoon = "booking_too_soon" => "a booking must be at least 30 minutes ahead",
        TooFarAhead = "booking_too_far_ahead" => "a booking can be at most 30 days ahead",
        ClassMissing = "booking_class_missing" => "the co-op has no vehicle of this class",
        FareTooLow = "booking_fare_too_low" => "no member may drive this ride for so little",
        Full = "bookings_full" => "the desk takes no more bookings from here: telephone the co-op",
        Unknown = "booking_unknown" => "there is no such booking",
        RideLost = "booking_ride_lost" =>
            "the co-op's desk no longer has this ride, for example after a restore: settle it with the driver, or telephone the co-op",
        ZoneMisfit = "booking_zone_misfit" =>
            "the co-op's time zone is set wrongly, so a car would come at the wrong hour: telephone the co-op",
        Over = "booking_over" => "this booking has ended, or its ride has begun",
        Past = "booking_in_the_past" => "this time has passed",
        Firm = "booking_is_firm" => "a car is coming for this trip: cancel the booking, and book again",
        NoNewQuote = "booking_no_new_quote" => "this booking has no new quote within that sum",
        Open = "booking_is_open" => "this booking is still open: cancel it first",
        Overlap = "promise_overlaps" => "you have promised another ride at that time",
        FareTooHigh = "promise_fare_too_high" => "your fare is above the limit of this booking",
        VehicleUnfit = "promise_vehicle_unfit" => "your vehicle does not fit this booking",
        PapersEnd = "promise_papers_end" =>
            "your licence or insurance ends before this ride: show the new papers to a clerk first",
        TooManyPromises { max: usize } = "too_many_promises" => format!("you can promise at most {max} rides"),
        TaximeterNotAllowed = "booking_taximeter_not_allowed" =>
            "these cars charge by the taximeter, which the booking does not allow: book with that consent, or with a newer app",
        FixedFare = "promise_fixed_fare" => "this booking has a fixed price, and you charge by the taximeter",
    }
}
