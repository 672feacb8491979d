//! Why a rider's node leaves a bill to its user (P9.4).

use hailmesh_types::{Duration, Money, messages};

messages! {
    /// Why a rider's node does not auto-accept a bill, so that only the user can agree to it. The user cannot agree to
    /// a bill with the objection `Sum` or `NotArrived` either.
    #[derive(Copy)]
    pub enum Objection {
        Sum = "bill_sum" => "the items of the bill do not make its total",
        NotArrived { sum: Money } = "bill_not_arrived" =>
            format!("the bill charges {sum} for waiting, but the driver never said that the car had arrived"),
        NotBoarded = "bill_not_boarded" => "the driver ends the ride, but you have not boarded",
        Amended { sum: Money } = "bill_amended" => format!("the bill has extras of {sum}, which you have not agreed to"),
        Waiting { charged_ms: Duration, counted_ms: Duration } = "bill_waiting" => format!(
            "the bill charges {} min of waiting, but the car waited {} min", minutes(charged_ms), minutes(counted_ms)
        ),
        AboveLimit { sum: Money } = "bill_above_limit" =>
            format!("the bill is above {sum}, the most that is paid without asking you"),
        Elsewhere { charged: Money, away_m: u32 } = "bill_elsewhere" => format!(
            "the bill charges {charged} for waiting, but the car was {} km away when the driver said that it had arrived",
            kilometres(away_m)
        ),
        LeftEarly { counted_ms: Duration } = "bill_left_early" => format!(
            "the driver says that you did not come, but the car waited only {} min at the pickup", minutes(counted_ms)
        ),
        Early { planned_ms: Duration, on_board_ms: Duration } = "bill_early" => format!(
            "the bill is for a ride of {} min, but you were on board for {} min", minutes(planned_ms), minutes(on_board_ms)
        ),
        Disputed = "bill_disputed" => "you have disputed this ride",
        Declined { sum: Money } = "bill_declined_before" => format!("you have declined a bill of {sum} before"),
        Metered { dist_m: u32, billed_ms: Duration, on_board_ms: Duration } = "bill_metered" => format!(
            "the ride had no destination: only you know whether it was {} km; {} min are billed, and you were on board for {} min",
            kilometres(dist_m), minutes(billed_ms), minutes(on_board_ms)
        ),
        WaitingUnwitnessed { charged_ms: Duration, counted_ms: Duration } = "bill_waiting_unwitnessed" =>
            format!("the driver says that the car waited {} min; this node could not check that", minutes(charged_ms)),
        RideUnwitnessed { planned_ms: Duration, on_board_ms: Duration } = "bill_ride_unwitnessed" =>
            "this node has heard of the boarding late, so it could not check how long the ride took",
        BoardingUnconfirmed = "bill_boarding_unconfirmed" => "only the driver says that you have boarded",
        OtherCar = "bill_other_car" =>
            "your car has changed, and this driver has not had your code: compare the plate, and confirm or deny the boarding",
        Taximeter { sum: Money, estimate: Money } = "bill_taximeter" =>
            format!("the estimate was {estimate}: check that the taximeter shows {sum}"),
        TaximeterHigh { sum: Money, estimate: Money } = "bill_taximeter_high" =>
            format!("{sum} is over one and a half times the estimate of {estimate}: check that the taximeter shows it"),
        Correction { sum: Money } = "bill_correction" =>
            format!("the driver corrects the total to {sum}: check that this is right"),
    }
}

fn minutes(span: &Duration) -> String {
    let seconds = span.as_millis() / 1_000;
    format!("{}:{:02}", seconds / 60, seconds % 60)
}

fn kilometres(dist_m: &u32) -> String {
    format!("{}.{}", dist_m / 1_000, dist_m % 1_000 / 100)
}
