//! What a search without a car waits for.

use hailmesh_types::{Duration, Money, messages};

fn minutes(time: Duration) -> u32 {
    time.as_millis().div_ceil(60_000)
}

messages! {
    /// Why a search has no car yet. It follows from public offers and from the answers to the rider's own questions.
    /// Times are rounded up to whole minutes.
    pub enum WaitsFor {
        // ---- the node itself ----
        NoConnection = "no_connection" => "the node is connected to no peer",
        SlowConnection = "slow_connection" => "the connection is slow",
        LookingAround = "looking_around" => "the node is still hearing which cars are around",

        // ---- cars that are asked, or will be ----
        ComparingCars = "comparing_cars" => "the node is finding out which car is nearest",
        CarAnswering = "car_answering" => "a car has been asked",
        DriverDeciding = "driver_deciding" => "a driver is deciding",
        RivalsTurn = "rivals_turn" => "riders who are nearer to a car, or have waited longer, ask it first",
        CarFreeSoon { time_ms: Duration } = "car_free_soon" =>
            format!("a car is free in {} min", minutes(*time_ms)),

        // ---- no car to ask ----
        NoCarKnown = "no_car_known" => "no car is known here",
        NoFittingCar = "no_fitting_car" => "no free car fits this ride",
        CarsBusy = "cars_busy" => "no car is free now",
        NoCarAnswers = "no_car_answers" => "the cars that were asked do not answer",
        DriversDeclined = "drivers_declined" => "no driver has taken the ride yet",
        CarTooDear { sum: Money, time_ms: Duration } = "car_too_dear" =>
            format!("a car is {} min away for {sum}, which is above the limit", minutes(*time_ms)),
        CarTooFar { sum: Money, time_ms: Duration } = "car_too_far" =>
            format!("the nearest car is {} min away, which is too far; it asks {sum}", minutes(*time_ms)),
        TaximeterCar { sum: Money, time_ms: Duration } = "taximeter_car" => format!(
            "a car is {} min away for about {sum}, by the taximeter, which the order does not allow",
            minutes(*time_ms)
        ),
    }
}

impl WaitsFor {
    /// The time as an argument, so that it seldom changes.
    pub(crate) fn rounded(time: Duration) -> Duration {
        Duration::from_mins(1).saturating_mul(minutes(time).max(1))
    }
}
