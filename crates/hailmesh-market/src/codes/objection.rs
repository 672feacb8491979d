//! Why a rider's node leaves a bill to its user (P9.4).

use hailmesh_types::{Amount, Duration, Money};

use super::messages_as;
use crate::view::{BillObjection, minutes};

messages_as! {
    /// Why a rider's node does not auto-accept a bill. [`BillObjection`] explains each one.
    #[derive(Copy)]
    pub enum Objection -> BillObjection {
        Sum = "bill_sum" => BillObjection::Sum,
        NotArrived { sum: Money } = "bill_not_arrived" => BillObjection::NotArrived(*sum),
        NotBoarded = "bill_not_boarded" => BillObjection::NotBoarded,
        Amended { sum: Money } = "bill_amended" => BillObjection::Amended(*sum),
        Waiting { charged_ms: Duration, counted_ms: Duration } = "bill_waiting" =>
            BillObjection::Waiting { charged: *charged_ms, counted: *counted_ms },
        AboveLimit { sum: Money } = "bill_above_limit" => BillObjection::AboveLimit(*sum),
        Elsewhere { charged: Money, away_m: u32 } = "bill_elsewhere" =>
            BillObjection::Elsewhere { charged: *charged, away_m: *away_m },
        Early { planned_ms: Duration, on_board_ms: Duration } = "bill_early" =>
            BillObjection::Early { planned: *planned_ms, on_board: *on_board_ms },
        Disputed = "bill_disputed" => BillObjection::Disputed,
        Declined { sum: Money } = "bill_declined_before" => BillObjection::Declined(*sum),
        Metered { dist_m: u32, billed_ms: Duration, on_board_ms: Duration } = "bill_metered" =>
            BillObjection::Metered { dist_m: *dist_m, billed: *billed_ms, on_board: *on_board_ms },
        WaitingUnwitnessed { charged_ms: Duration, counted_ms: Duration } = "bill_waiting_unwitnessed" =>
            BillObjection::Waiting { charged: *charged_ms, counted: *counted_ms } =>
            format!("the driver says that the car waited {} min; this node could not check that", minutes(charged_ms)),
        RideUnwitnessed { planned_ms: Duration, on_board_ms: Duration } = "bill_ride_unwitnessed" =>
            BillObjection::Early { planned: *planned_ms, on_board: *on_board_ms } =>
            "this node has heard of the boarding late, so it could not check how long the ride took",
        BoardingUnconfirmed = "bill_boarding_unconfirmed" => BillObjection::NotBoarded =>
            "only the driver says that you have boarded",
        OtherCar = "bill_other_car" => BillObjection::NotBoarded =>
            "your car has changed, and this driver has not had your code: compare the plate, and confirm or deny the boarding",
        Taximeter { sum: Money, estimate: Money } = "bill_taximeter" =>
            BillObjection::AboveLimit(Money { amount: Amount::ZERO, ..*sum }) =>
            format!("the estimate was {estimate}: check that the taximeter shows {sum}"),
        TaximeterHigh { sum: Money, estimate: Money } = "bill_taximeter_high" =>
            BillObjection::AboveLimit(*estimate) =>
            format!("{sum} is over one and a half times the estimate of {estimate}: check that the taximeter shows it"),
        Correction { sum: Money } = "bill_correction" => BillObjection::Amended(*sum) =>
            format!("the driver corrects the total to {sum}: check that this is right"),
    }
}
