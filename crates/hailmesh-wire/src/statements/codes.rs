//! The codes of P3.6 and P4.

use crate::codec::{codes, open_codes};

codes! {
    /// How a slot ended (P3.6).
    pub enum Outcome {
        /// There is no earlier slot.
        None = 0 "NONE",
        /// No CONFIRM came during the hold.
        HoldLapsed = 1 "HOLD_LAPSED",
        /// The rider released the ACCEPT before any CONFIRM.
        NotChosen = 2 "NOT_CHOSEN",
        /// The rider released a firm agreement.
        RiderReleased = 3 "RIDER_RELEASED",
        /// The driver cancelled: this lowers the reputation.
        DriverCancelled = 4 "DRIVER_CANCELLED",
        /// Both signed the final fare.
        Completed = 5 "COMPLETED",
        /// The other side ended the agreement first, by VOID.
        CounterpartyVoid = 6 "COUNTERPARTY_VOID",
        /// The rider waited too long for the ACK.
        NoAck = 7 "NO_ACK",
        /// One side ended the agreement after boarding, without the other's signature.
        CompletedUnilateral = 8 "COMPLETED_UNILATERAL",
        /// One side claims that the other did not come: this lowers the reputation.
        NoShowClaimed = 9 "NO_SHOW_CLAIMED",
        /// The rider cancelled.
        RiderCancelled = 10 "RIDER_CANCELLED",
        /// The key replaces a lost one: this lowers the reputation.
        KeyReplaced = 11 "KEY_REPLACED",
    }
}

impl Outcome {
    /// The state that users see (last column of P3.6). None for NONE; for COUNTERPARTY_VOID
    /// the outcome of the VOID says more.
    #[must_use]
    pub const fn shown_as(self) -> Option<RideState> {
        Some(match self {
            Self::None => return None,
            Self::HoldLapsed => RideState::Expired,
            Self::NotChosen | Self::NoAck => RideState::Released,
            Self::RiderReleased | Self::DriverCancelled | Self::RiderCancelled | Self::KeyReplaced => {
                RideState::Cancelled
            }
            Self::Completed | Self::CompletedUnilateral => RideState::Completed,
            Self::CounterpartyVoid => RideState::Void,
            Self::NoShowClaimed => RideState::NoShow,
        })
    }
}

open_codes! {
    /// Why a party declines (P4.9), in REJECT and REFUSED.
    pub enum RejectReason {
        /// The party has another ride.
        Busy = 1 "busy",
        /// The slot asked for is not open yet.
        SlotAhead = 2 "slot_ahead",
        /// The statement came too late.
        Expired = 3 "expired",
        /// The party does not know the statement that the sender refers to.
        Unknown = 4 "unknown",
        /// The fare does not fit.
        Tariff = 5 "tariff",
        /// The class of vehicle does not fit.
        Class = 6 "class",
        /// The vehicle has too few seats.
        Seats = 7 "seats",
        /// Too far away.
        TooFar = 8 "too_far",
        /// The node's policy forbids the request.
        Policy = 9 "policy",
        /// The credential is not sufficient.
        Credential = 10 "credential",
        /// The sender asks too often.
        Rate = 11 "rate",
        /// The statement breaks the protocol.
        Bad = 12 "bad",
        /// The agreement has ended.
        Ended = 13 "ended",
        /// This version does not support the statement.
        Unsupported = 14 "unsupported",
    }
}

open_codes! {
    /// Why a party ends an agreement (P4.9), in VOID and RELEASE.
    pub enum EndReason {
        /// The user has asked to end the agreement.
        User = 1 "user",
        /// The other side cannot be reached.
        Unreachable = 2 "unreachable",
        /// The other side is late.
        Late = 3 "late",
        /// The exact place lies outside the named cell.
        PlaceMismatch = 4 "place_mismatch",
        /// Another vehicle came.
        VehicleMismatch = 5 "vehicle_mismatch",
        /// The parties disagree on the fare.
        FareDispute = 6 "fare_dispute",
        /// Safety reasons.
        Safety = 7 "safety",
        /// The node stops.
        Shutdown = 8 "shutdown",
        /// A nearer car has agreed while cancelling was free (P7.24).
        NearerCar = 9 "nearer_car",
    }
}

codes! {
    /// The state of an agreement, in STATUS (P4.10) and as users see it.
    pub enum RideState {
        /// The rider has asked.
        Requested = 1 "requested",
        /// The driver is bound.
        Held = 2 "held",
        /// The rider is bound, too.
        Committed = 3 "committed",
        /// Both sides know that both are bound.
        Firm = 4 "firm",
        /// The driver is on its way.
        EnRoute = 5 "en_route",
        /// The driver is at the pickup.
        Arrived = 6 "arrived",
        /// The rider is on board.
        InProgress = 7 "in_progress",
        /// The ride is over.
        Completed = 8 "completed",
        /// A user cancelled.
        Cancelled = 9 "cancelled",
        /// The rider released the driver.
        Released = 10 "released",
        /// The driver denied the agreement.
        Void = 11 "void",
        /// One side claims that the other did not come.
        NoShow = 12 "no_show",
        /// The hold expired.
        Expired = 13 "expired",
        /// The driver declined.
        Declined = 14 "declined",
        /// In STATUS, the party does not know the agreement. For a user, the node cannot know how the ride has ended.
        Unknown = 15 "unknown",
    }
}

impl RideState {
    /// Whether the ride is wanted or under way.
    #[must_use]
    pub const fn is_open(self) -> bool {
        matches!(
            self,
            Self::Requested
                | Self::Held
                | Self::Committed
                | Self::Firm
                | Self::EnRoute
                | Self::Arrived
                | Self::InProgress
        )
    }

    /// Whether the ride has ended, if only in an unknown way.
    #[must_use]
    pub const fn is_over(self) -> bool {
        !self.is_open()
    }
}

codes! {
    /// Whether node or user decides on requests (P4.3).
    pub enum AcceptMode {
        /// The node decides on requests without asking its user.
        Auto = 1 "auto",
        /// The node asks its user about each request.
        Ask = 2 "ask",
    }
}

codes! {
    /// The meaning of the fare in an ACCEPT (P4.6).
    pub enum FareKind {
        /// The amount is the fare, before waiting.
        Fixed = 1 "fixed",
        /// The amount is the most that the measured ride may cost, before waiting.
        Metered = 2 "metered",
    }
}

codes! {
    /// The code of an item of the final fare (P4.11).
    pub enum ItemCode {
        /// The flat charge.
        Base = 1 "base",
        /// Distance.
        Distance = 2 "distance",
        /// Time under way.
        Time = 3 "time",
        /// What surge adds.
        Surge = 4 "surge",
        /// What raises the fare to the minimum.
        MinimumTopUp = 5 "minimum_top_up",
        /// Waiting.
        Waiting = 6 "waiting",
        /// Tolls and agreed additions.
        Extra = 7 "extra",
        /// A discount, which is subtracted.
        Discount = 8 "discount",
    }
}

impl hailmesh_types::ToArg for RideState {
    fn to_arg(&self) -> Option<hailmesh_types::Arg> {
        self.name().to_arg()
    }
}
