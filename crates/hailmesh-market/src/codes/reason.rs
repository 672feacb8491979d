//! Why a ride has changed or ended.

use hailmesh_types::{Money, messages};
use hailmesh_wire::Dispute;

messages! {
    /// Why a ride has entered a state, where that is not obvious, or why a node has signed a DISPUTE.
    pub enum Reason {
        // ---- for a driver ----
        RequestExpired = "request_expired" => "no answer in time",
        RequestWithdrawn = "request_withdrawn" => "the rider has another car, or has stopped asking",
        NoLongerFree = "no_longer_free" => "you have taken another ride, or have gone offline",
        OfferChanged = "offer_changed" => "the request no longer fits the offer",
        Countered = "countered" => "another fare was proposed",
        LostToNearerCar = "lost_to_nearer_car" =>
            "a nearer car took the rider, while cancelling was free by your tariff",
        Misstated = "misstated" => "the rider's request did not fit its real pickup or destination",

        // ---- for a rider ----
        DriverCountered = "driver_countered" => "a driver proposed another fare",
        NearerCar = "nearer_car" =>
            "a nearer car comes instead: leaving the first one is free, and the fare is not higher",
        OtherCar { sum: Money } = "other_car" => format!("another car comes, for {sum}"),
        NoOtherCar = "no_other_car" => "no other car was found within the limit",
        OtherVehicle = "other_vehicle" => "the vehicle is not the one that its issuer has checked",
        DriverSilent = "driver_silent" => "the driver's node has said nothing since it agreed",
        NoAck = "no_ack" => "the driver did not acknowledge in time",
        HoldLapsed = "hold_lapsed" => "the driver's hold had run out",
        DriverCancelled = "driver_cancelled" => "the driver cancelled",
        NoShowClaimed = "no_show_claimed" => "the driver says that you did not come",
        DriverEndedAlone = "driver_ended_alone" => "the driver ended the ride alone",
        DriverEnded = "driver_ended" => "the driver ended the agreement",
        JournalRestored = "journal_restored" => "the journal was restored or copied: its keys sign nothing any more",
        NodeStopped = "node_stopped" => "the node stopped",

        // ---- of a DISPUTE ----
        BillDeclined = "bill_declined" => Dispute::DECLINED,
        BillInvalid = "bill_invalid" => Dispute::WRONG_SUM,
        NotAboard = "not_aboard" => Dispute::NOT_ABOARD,

        // ---- after the end ----
        Corrected = "ending_corrected" => "rider and driver have corrected the ending",
        RiderConfirmed = "rider_confirmed" => "the rider says that the passenger was in this car",
        OtherCarCounts = "other_car_counts" => "the ride now shows another of its cars",
        ClockJumped = "clock_jumped" => "the clock of this machine has jumped (after sleep, or it was set)",
    }
}

impl Reason {
    /// The reason of a DISPUTE that a node has worded, not its user. The protocol fixes these words (P8.14).
    pub(crate) fn of_dispute(dispute: &Dispute) -> Option<Self> {
        match dispute.text.as_str() {
            Dispute::DECLINED => Some(Self::BillDeclined),
            Dispute::WRONG_SUM => Some(Self::BillInvalid),
            Dispute::NOT_ABOARD => Some(Self::NotAboard),
            _ => None,
        }
    }
}
