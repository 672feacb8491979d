//! What a node tells its user unasked.

use hailmesh_types::{Duration, Money, Role, messages};

messages! {
    /// Something that the user should know. An argument `ride` is the name of a ride (P8.13), or its id before it
    /// has one.
    pub enum Notice {
        // ---- for a driver ----
        AtHome = "at_home" =>
            "no offer goes out near the home that you have named (`driver.home`): drive on, and riders see you again",
        HeadingReached = "heading_reached" => "you have reached the area of your goal, so your heading has ended",
        HeadingExpired = "heading_expired" => "two hours have passed, so your heading has ended",
        HeadingOffline = "heading_offline" => "you are offline now, as you chose with your heading",
        MisstatedBilled { ride: String, dist_m: u32, stated_m: u32, sum: Money } = "misstated_billed" => format!(
            "{ride}: {}, which cannot be true: your bill will ask for {sum} more",
            distances(*dist_m, *stated_m)
        ),
        Underpriced { ride: String, dist_m: u32, stated_m: u32, sum: Money } = "underpriced" => format!(
            "{ride}: {}: by your tariff it is worth {sum} more, which you can ask for as an extra",
            distances(*dist_m, *stated_m)
        ),
        MisstatedEnded { ride: String } = "misstated_ended" => format!(
            "{ride}: the rider asked for a shorter or another ride than this one, so your node has ended it: do not \
             drive, nobody owes anything"
        ),
        PickupMissing { ride: String } = "pickup_missing" => format!(
            "{ride}: the rider's node has not said where to come, so yours has cancelled: you are free again"
        ),
        PricesHigh = "prices_high" =>
            "your prices are more than ten times what other cars near you ask: `hailmesh offer` shows and changes them",
        PricesLow = "prices_low" =>
            "your prices are less than a tenth of what other cars near you ask: `hailmesh offer` shows and changes them",
        RidersRefused { time_ms: Duration } = "riders_refused" => format!(
            "riders who share an address have booked this car and left it again, so your node refuses riders from \
             there for {} min",
            time_ms.as_millis().div_ceil(60_000)
        ),
        EndedUnsigned { ride: String, sum: Money, time_ms: Duration } = "ended_unsigned" => format!(
            "{ride}: the rider ended the ride without signing a bill, and the receipt claims {sum}; your next offer \
             goes out in at most {} s, or as soon as you offer rides again",
            time_ms.as_millis() / 1_000
        ),
        ChangeAsked { ride: String, sum: Money } = "change_asked" =>
            format!("{ride}: the rider asks for another route, for {sum} in all: accept or decline the change"),
        ChangeRunsIntoPromise { ride: String } = "change_runs_into_promise" =>
            format!("{ride}: with this change you would be late for a booking or next ride that you have promised"),

        // ---- for a rider ----
        AllDeclined = "all_declined" =>
            "no driver near you has taken the ride; your node asks any car that becomes free, until you cancel or \
             your patience ends",
        CarsSilent { count: u32 } = "cars_silent" =>
            format!("{count} cars near you do not answer and may not exist; keep waiting while your node asks others"),
        FareHigh { sum: Money } = "fare_high" => format!(
            "your node asks a car for {sum}, more than ten times what others near you take: your limit allows it, so \
             cancel the ride if that is too much"
        ),
        LeftSilentDriver { ride: String } = "left_silent_driver" => format!(
            "{ride}: the driver's node has said nothing since it agreed, so yours has left that car at no cost: ask \
             again for another"
        ),
        LeftSilentDriverSearching { ride: String } = "left_silent_driver_searching" => format!(
            "{ride}: the driver's node has said nothing since it agreed, so yours has left that car at no cost and \
             looks for another"
        ),
        ArrivedElsewhere { ride: String, away_m: u32 } = "arrived_elsewhere" =>
            format!("{ride}: the driver says that it has arrived, but its car was {away_m} m away"),
        ArrivalTooFar { ride: String, away_m: u32 } = "arrival_too_far" => format!(
            "{ride}: your last position is {away_m} m from the pickup, so waiting counts only once the car is there"
        ),
        BoardingLocked { ride: String, count: u8 } = "boarding_locked" => format!(
            "{ride}: {count} wrong boarding codes were typed, and no more are taken; show the driver the 26 characters \
             of the ride instead"
        ),
        RequestsRefused { time_ms: Duration } = "requests_refused" => format!(
            "a driver near you refuses your requests for {} min, after rides that were booked from your connection \
             and not taken",
            time_ms.as_millis().div_ceil(60_000)
        ),
        DriverRevoked { ride: String } = "driver_revoked" =>
            format!("{ride}: the credential of your driver has been revoked; do not get in, and cancel for free"),
        DriverRevokedOnBoard { ride: String } = "driver_revoked_on_board" =>
            format!("{ride}: the credential of your driver has been revoked; ask to get out where it is safe"),
        LeftOtherVehicle { ride: String } = "left_other_vehicle" => format!(
            "{ride}: the vehicle is not the one that its issuer has checked, so do not get in; you owe nothing"
        ),
        CancelledTwice = "cancelled_twice" =>
            "two drivers have cancelled after they learned where you wait; if that worries you, wait somewhere else \
             and ask for a ride from there",
        CompletedEarly { ride: String, time_ms: Duration } = "completed_early" => format!(
            "{ride}: completed {} s after you boarded; if you are not where you wanted to go, dispute the ride",
            time_ms.as_millis() / 1_000
        ),
        StopsUnsupported { ride: String } = "stops_unsupported" => format!(
            "{ride}: the driver's app is too old to show stops; they are in the fare, so tell the driver where to stop"
        ),
        ChangeDeclined { ride: String, sum: Money } = "change_declined" =>
            format!("{ride}: the driver has declined the change; the fare stays {sum}"),

        // ---- for both ----
        ChangeAccepted { ride: String, sum: Money } = "change_accepted" =>
            format!("{ride}: the route has changed; the fare is now {sum}"),
        Disputed { ride: String, by: Role } = "disputed" => format!("{ride}: the {} disputes this ride", by.name()),
        OutOfReach { ride: String, time_ms: Duration } = "out_of_reach" => format!(
            "{ride}: the other side has been out of reach for {} s; before boarding you can cancel without blame",
            time_ms.as_millis() / 1_000
        ),
        NewMessage { ride: String, from: Role } = "new_message" =>
            format!("{ride}: a new message from the {}", from.name()),
        MessageUndeliverable { ride: String, to: Role } = "message_undeliverable" =>
            format!("{ride}: the {}'s app is too old to take messages", to.name()),
        ContactsErased { count: usize, retention: String } = "contacts_erased" => format!(
            "erased other people's contact details from {count} {} that ended more than {retention} ago",
            if *count == 1 { "ride" } else { "rides" }
        ),

        // ---- about a boarding ----
        BoardingUnconfirmed { ride: String } = "boarding_unconfirmed" => format!(
            "{ride}: the driver has started the ride without the code: say whether the passenger is in this car, with \
             `hailmesh ride confirm-boarding` or `deny-boarding`"
        ),
        WrongPassenger { ride: String } = "wrong_passenger" =>
            format!(
            "{ride}: the rider is not in your car, so you have the wrong passenger: the rider owes nothing; \
             offer rides again when your car is empty"
        ),
        CancelledAboard { ride: String } = "cancelled_aboard" => format!(
            "{ride}: the rider's node cancelled before it knew of the boarding: drive on, and finish the ride as usual"
        ),
        DistanceUnknown { ride: String } = "distance_unknown" =>
            format!("{ride}: your node has had no position on the way, so the bill charges no distance"),
        LinkCongested = "link_congested" =>
            "your connection is overloaded or weak, so finding a car takes longer; keep waiting, or try another network",
        ExtraUnsigned { ride: String, sum: Money } = "extra_unsigned" =>
            format!("{ride}: the rider has not agreed to the extra of {sum}, so only the fare is owed"),

        // ---- for either ----
        CarStanding { ride: String, time_ms: Duration } = "car_standing" => format!(
            "{ride}: your car has stood for {} min, so the rider may take another car at no cost; drive on, or send a \
             message",
            time_ms.as_millis() / 60_000
        ),
        CarChanged { ride: String, plate: String, earlier_plate: String } = "car_changed" => format!(
            "{ride}: your car has changed from {earlier_plate} to {plate}; if you already sit in {earlier_plate}, \
             cancel this ride"
        ),
        OtherCarDenied { ride: String, plate: String } = "other_car_denied" => format!(
            "{ride}: {plate} has started without your code, while you may be in another car, so your node has denied \
             that ride: you owe {plate} nothing"
        ),
        EstimateChanged { ride: String, sum: Money } = "estimate_changed" =>
            format!("{ride}: the route has changed; the fare is now about {sum}, by the taximeter"),
        EstimateAsked { ride: String, sum: Money } = "estimate_asked" => format!(
            "{ride}: the rider asks for another route, for about {sum}, by the taximeter: accept or decline the change"
        ),
        EstimateKept { ride: String, sum: Money } = "estimate_kept" =>
            format!("{ride}: the driver has declined the change; the fare stays about {sum}, by the taximeter"),
        CorrectionAsked { ride: String, by: &'static str, sum: Money } = "correction_asked" => format!(
            "{ride}: the {} says that the ride took place and costs {sum}: accept or decline this correction",
            party(by)
        ),
        NoRideAsked { ride: String, by: &'static str, sum: Money } = "no_ride_asked" => format!(
            "{ride}: the {} says that the ride did not take place, and that {sum} is owed: accept or decline this \
             correction",
            party(by)
        ),
        Corrected { ride: String, sum: Money } = "corrected" =>
            format!("{ride}: both sides have signed a correction; the total is now {sum}"),
        CorrectionDeclined { ride: String, by: &'static str, sum: Money } = "correction_declined" =>
            format!("{ride}: the {} has declined your correction to {sum}", party(by)),
        CorrectionWithdrawn { ride: String, by: &'static str, sum: Money } = "correction_withdrawn" =>
            format!("{ride}: the {} has withdrawn the correction to {sum}", party(by)),
        SumMissing { ride: String } = "sum_missing" => format!(
            "{ride}: the ride has ended before your bill: state what it costs with `hailmesh ride correct {ride} --total SUM`"
        ),
        BoardingConfirmed { ride: String } = "boarding_confirmed" =>
            format!("{ride}: the rider confirms that the passenger is in your car, so waiting has ended"),
        BoardingTakenBack { ride: String } = "boarding_taken_back" =>
            format!("{ride}: the rider has confirmed the boarding by mistake, and is not in your car"),
        RideOverdue { ride: String } = "ride_overdue" =>
            format!("{ride}: this ride should be over by now; if it is, finish it: `hailmesh ride show {ride}` says how"),
        EarlierCode { ride: String, plate: String, earlier_plate: String } = "earlier_code" => format!(
            "{ride}: the driver of {plate} has typed the code of your earlier car {earlier_plate}; if the passenger is in \
             {plate}, say so with `hailmesh ride confirm-boarding`"
        ),
    }
}

/// The other side of a correction in words: `rider`, `driver`, or `coop` for the desk of a booked ride.
fn party(by: &str) -> &str {
    if by == "coop" { "co-op" } else { by }
}

fn distances(dist_m: u32, stated_m: u32) -> String {
    let [own, stated] = [dist_m, stated_m].map(|metres| f64::from(metres) / 1_000.0);
    format!("this ride is about {own:.1} km, and the rider's node has stated {stated:.1} km")
}
