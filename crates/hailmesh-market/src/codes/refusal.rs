//! Why a command is refused.

use std::fmt::Display;

use hailmesh_types::{Arg, Duration, Money, ToArg, messages};
use hailmesh_wire::RideState;
use itertools::Itertools as _;

use super::Objection;
use super::refusal_kind::RefusalKind::{self, *};
use super::refusal_kind::Wording;
use crate::journal::RideId;

/// Declares the refusals, each with a [`Wording`] that gives both its kind and its English.
macro_rules! refusals {
    (
        $(#[$meta:meta])*
        pub enum Refusal { $( $variant:ident $({ $($arg:ident: $type:ty),* })? = $code:literal => $wording:expr, )* }
    ) => {
        messages! {
            $(#[$meta])*
            pub enum Refusal { $( $variant $({ $($arg: $type),* })? = $code => $wording.english, )* }
        }

        impl Refusal {
            /// The kind of this refusal.
            #[must_use]
            pub fn kind(&self) -> RefusalKind {
                match self {
                    $( Self::$variant { $($($arg),*)? } => { $($(let _ = $arg;)*)? $wording.kind } )*
                }
            }
        }
    };
}

refusals! {
    /// Why an action is refused. [`Refusal::kind`] groups the refusals.
    pub enum Refusal {
        // ---- the node and the ride ----
        StoreUnavailable = "store_unavailable" =>
            StoreUnavailable.says("the store is unavailable: nothing is signed until it works again"),
        Cloned = "cloned" => Cloned.says("this home was copied or rolled back: its key signs nothing any more"),
        ShuttingDown = "shutting_down" => ShuttingDown.says("the node is shutting down"),
        UnknownRide { ride: RideId } = "unknown_ride" => UnknownRide.says(format!("no ride {ride} on this node")),
        WrongState { ride: RideId, state: RideState, allowed: Vec<RideState> } = "wrong_state" =>
            wrong_state(*state, allowed),
        StepMissing { ride: RideId, state: RideState, allowed: Vec<RideState> } = "step_missing" =>
            wrong_state(*state, allowed),
        Busy { ride: RideId } = "busy" => Busy.says("another ride is under way: finish or cancel it first"),
        TooEarly { time_ms: Duration } = "too_early" =>
            TooEarly.says(format!("too early: possible in {} s", time_ms.as_millis().div_ceil(1_000))),
        KeyErased = "key_erased" => Feedback.says("the key of this ride is erased"),

        // ---- the other kind of node ----
        Relay = "relay" => WrongRole.says("a relay neither drives nor rides"),
        RiderCannotDrive = "rider_cannot_drive" => WrongRole.says("this node does not drive"),
        DriverCannotRequest = "driver_cannot_request" =>
            WrongRole.says("this node drives: rides are requested from a rider node"),
        DriverAlwaysShares = "driver_always_shares" =>
            WrongRole.says("a driver's position goes to the rider of a confirmed ride by itself"),
        DriversOnly = "drivers_only" => WrongRole.says("this is for the driver: this node rides"),
        RidersOnly = "riders_only" => WrongRole.says("this is for the rider: this node drives"),
        DriversNote = "drivers_note" => WrongRole.says("only the driver can say that"),
        RidersNote = "riders_note" => WrongRole.says("only the rider can say that"),
        RiderCannotJoin = "rider_cannot_join" => WrongRole.says("only a driver is a member"),

        // ---- offers and requests ----
        PositionWithoutFix = "position_without_fix" =>
            BadValue.says("the position 0,0 is not taken: receivers report it until they have a fix, so send the next one"),
        TariffOutOfBounds { field: &'static str, value: String } = "tariff_out_of_bounds" =>
            bad(field, value, "a value within the bounds of P4.4"),
        PrecisionOutOfBounds { value: u8 } = "precision_out_of_bounds" => bad("precision", value, "7 to 10"),
        CredentialOfOtherDriver = "credential_of_other_driver" => bad_credential("of another driver"),
        CredentialOfOtherNetwork = "credential_of_other_network" => bad_credential("of another network"),
        CredentialOfOtherKind = "credential_of_other_kind" => bad_credential("of another kind"),
        PatienceTooShort { time_ms: Duration } = "patience_too_short" =>
            bad("patience", format!("{} ms", time_ms.as_millis()), "at least 1 s"),
        RideTooLong = "ride_too_long" =>
            bad("destination", "more than 500 km away by road", "a ride of at most 500 km"),
        BadStops { count: usize } = "bad_stops" => bad("stops", count, "at most three, and a destination"),
        FareAboveTariff = "fare_above_tariff" => bad(
            "fare",
            "above your tariff",
            "at most what your tariff says; to ask more, change the prices of your offer",
        ),
        FareBelowBand = "fare_below_band" => bad("fare", "below the co-op's fare band", "a fare within it"),

        // ---- boarding ----
        WrongSecret = "wrong_secret" => Boarding.says("these 26 characters are not the secret of this ride"),
        MalformedCode { length: usize } = "malformed_code" => bad(
            "boarding code",
            format!("of {length} characters"),
            "the six digits that the rider says, or the 26 characters of the QR code",
        ),

        // ---- stops and changes ----
        ChangeUnsupported = "change_unsupported" =>
            Change.says("the driver's app is too old to take a change: tell the driver, and agree on an extra"),
        ChangeMetered = "change_metered" => Change.says("this ride goes by the meter: tell the driver where to go"),
        ChangeAfterBill = "change_after_bill" =>
            Change.says("the driver has sent the bill: it is too late for a change"),
        TooManyChanges = "too_many_changes" =>
            Change.says("this ride cannot be changed again: tell the driver, and agree on an extra"),
        ChangeTotalDiffers { sum: Money } = "change_total_differs" =>
            bad("total", format!("other than {sum}"), "that of the present quote"),
        ChangeNotPending = "change_not_pending" =>
            Change.says("this change does not wait for an answer: look at the ride again"),
        NoSuchStop = "no_such_stop" => Change.says("this ride has no such stop"),

        // ---- bills ----
        TooManyBills = "too_many_bills" =>
            Bill.says("no more final fares can be proposed: wait for the rider, or end the ride alone"),
        FareTooLarge { detail: String } = "fare_too_large" =>
            bad("fare", detail, "at most 1,000,000,000,000 minor units"),
        DiscountAboveFare { discount: Money, fare: Money } = "discount_above_fare" =>
            bad("discount", format!("{discount} on a fare of {fare}"), "at most the fare"),
        NotCompleted = "not_completed" => Bill.says("propose the final fare first: complete the ride"),
        NoBill = "no_bill" => Bill.says("the driver has not proposed a final fare yet"),
        SeveralBills = "several_bills" =>
            Bill.says("the driver has sent more than one bill: name the total that you accept"),
        OtherTotal = "other_total" =>
            Bill.says("this is not the total that the driver asks for: look at the ride again"),
        BillUnacceptable { objection: Objection } = "bill_unacceptable" =>
            Bill.says(format!("{objection}: decline it, and the driver can correct it")),
        ClaimNeedsTotal = "claim_needs_total" =>
            Bill.says("the ride has ended with a claim: name the total that you accept"),
        ClaimExpired = "claim_expired" => Bill.says("a claim can be agreed to for a day; you can still pay it"),
        TooManyDisputes = "too_many_disputes" => Feedback.says("the limit of disputes of this ride is reached"),
        StarsOutOfBounds { value: u8 } = "stars_out_of_bounds" => bad("stars", value, "1 to 5"),
        AlreadyRated = "already_rated" => Feedback.says("this ride is rated already"),

        // ---- messages and payment ----
        MessagesClosed = "messages_closed" => Note.says("messages end a day after the ride"),
        MessageMalformed = "message_malformed" => bad("text", "that is empty or too long", "1 to 600 bytes"),
        MessagesUnsupported = "messages_unsupported" => Note.says("the other side's app is too old to take messages"),
        TooManyMessages = "too_many_messages" => Note.says("no more messages can be sent in this ride"),
        PaymentTooEarly = "payment_too_early" => Note.says("a ride is paid after its end"),
        AlreadyPaid = "already_paid" => Note.says("this ride is paid already"),
        TipTooEarly = "tip_too_early" => Note.says("a tip follows a completed ride whose fare you have signed"),
        TooManyTips = "too_many_tips" => Note.says("the tip cannot be changed again"),
        AmountMissing = "amount_missing" => Note.says("this ride has no sum yet: name the amount that you have received"),
        NothingDue = "nothing_due" => Note.says("nothing is due for this ride: correct its sum first"),
        PaidBefore { sum: Money } = "paid_before" =>
            Note.says(format!("{sum} is recorded as paid: a further payment must name that total")),
        RefundedBefore { sum: Money } = "refunded_before" =>
            Note.says(format!("{sum} is recorded as given back: a further refund must name that total")),
        NothingToRefund = "nothing_to_refund" => Note.says("the driver owes nothing: correct the ride's sum first"),
        RefundTooHigh { sum: Money } = "refund_too_high" =>
            Note.says(format!("the driver owes only {sum}: to give back more, correct the ride's sum first")),
        NoRefundToConfirm = "no_refund_to_confirm" => Note.says("no refund waits for your confirmation"),
        OtherRefund { sum: Money } = "other_refund" => Note.says(format!("the driver has recorded {sum} as given back")),
        NoPaymentToCorrect = "no_payment_to_correct" => Note.says("this ride has no payment to correct"),
        TooManyPayments = "too_many_payments" => Note.says("no more payments or refunds can be recorded in this ride"),
        TooManyPaymentCorrections = "too_many_payment_corrections" =>
            Note.says("the payment of a ride allows three corrections, and you have used them"),
        PaymentExpired = "payment_expired" =>
            Note.says("payments and refunds can be recorded for a day after the ride, and for a week only if the ride is partly paid or the driver owes money"),
        SumUnusual { sum: Money, expected: Money } = "sum_unusual" =>
            Bill.says(format!("{sum} is unusual beside {expected}")),

        // ---- fees, taximeters and corrections ----
        NotAtPickup { away_m: u32 } = "not_at_pickup" => TooEarly.says(format!(
            "your last position is {away_m} m from the pickup: a no-show counts only after waiting there"
        )),
        NothingToAnswer = "nothing_to_answer" => WrongState.says("no bill, claim or correction waits for your answer"),
        FeeDue { sum: Money } = "fee_due" => Fee.says(format!("cancelling now costs {sum}")),
        NoBoardingToAnswer = "no_boarding_to_answer" =>
            Bill.says("no boarding of this ride rests on the driver's word alone"),
        TaximeterSumMissing = "taximeter_sum_missing" =>
            Bill.says("this ride goes by the taximeter: name the sum that it shows"),
        TaximeterNotAgreed = "taximeter_not_agreed" =>
            Bill.says("this ride was not agreed by the taximeter: complete it without a sum"),
        TaximeterSumUnusual { sum: Money, estimate: Money } = "taximeter_sum_unusual" =>
            Bill.says(format!("{sum} is far from the estimate of {estimate}")),
        TaximeterFare = "taximeter_fare" => Bill.says("the taximeter decides the fare: accept or decline the request"),
        CorrectionTooEarly = "correction_too_early" =>
            Bill.says("a ride can be corrected once it is billed or has ended: complete, end or cancel it first"),
        CorrectionExpired = "correction_expired" => Bill.says("a ride can be corrected for a day after its end"),
        CorrectionNeedsTotal = "correction_needs_total" =>
            Bill.says("the other side has proposed a correction: name the total that you accept"),
        TooManyCorrections = "too_many_corrections" =>
            Bill.says("you cannot correct this ride again; the other side may still propose a correction"),
        ExtrasAboveTotal = "extras_above_total" => bad("extra", "above the total", "at most the total, which includes it"),
        UnknownCar = "unknown_car" => bad("car", "unknown for this action", "the agreement of one of this ride's cars"),
    }
}

impl std::error::Error for Refusal {}

impl Refusal {
    /// The refusal of a step that a ride in this state does not allow now.
    #[must_use]
    pub fn of_state(ride: RideId, state: RideState, allowed: Vec<RideState>) -> Self {
        if allowed.contains(&state) {
            Self::StepMissing { ride, state, allowed }
        } else {
            Self::WrongState { ride, state, allowed }
        }
    }
}

impl ToArg for RideId {
    fn to_arg(&self) -> Option<Arg> {
        self.to_string().to_arg()
    }
}

fn wrong_state(state: RideState, allowed: &[RideState]) -> Wording {
    let plain = |state: &RideState| match state {
        RideState::Arrived => "at the pickup".to_owned(),
        _ => state.name().replace('_', " "),
    };
    let obstacle = if allowed.contains(&state) {
        "another step comes before this one".to_owned()
    } else {
        format!("this can only be done when it is {}", allowed.iter().map(plain).join(" or "))
    };
    WrongState.says(format!("the ride is {}: {obstacle}", plain(&state)))
}

fn bad(what: &str, value: impl Display, expected: &str) -> Wording {
    BadValue.says(format!("{what} {value}: expected {expected}"))
}

fn bad_credential(value: &str) -> Wording {
    bad("credential", value, "one that was made for this node's identity key")
}

messages! {
    /// Why the rider's node has not taken a boarding code (P8.6). `left` counts the tries that remain.
    #[derive(Copy)]
    pub enum BoardingRefusal {
        WrongCode { left: u8 } = "wrong_code" => match left {
            1 => "wrong code: 1 try is left",
            2 => "wrong code: 2 tries are left",
            _ => "wrong code",
        },
        NoMoreCodes = "no_more_codes" =>
            "no more codes are taken: type the 26 characters that the rider's `hailmesh ride show` prints",
        RiderUnreachable = "rider_unreachable" => "the rider cannot be reached",
        NoSecret = "no_secret" => "the rider's node did not give the secret",
        Refused = "boarding_refused" => "the rider's node refused",
    }
}
