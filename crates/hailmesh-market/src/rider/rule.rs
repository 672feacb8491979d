//! Asks the rider's own rule what a car costs (P32.4).

use std::time::Duration as StdDuration;

use hailmesh_types::{Duration, Money};
use hailmesh_wire::{AcceptMode, DriverOffer, Verified};

use crate::matching::ETA_STEP;
use crate::rules::{Car, RiderRule};

/// What a rule adds to the cost of a car, milliseconds; none if it refuses the car. The rule sees a rounded drive,
/// since exact ones to several cars would locate the rider.
pub(super) fn added_cost_ms(
    rule: &dyn RiderRule,
    offer: &Verified<DriverOffer>,
    drive: Duration,
    (fare, fare_ms): (Money, u64),
) -> Option<i64> {
    let terms = offer.body().live.as_ref()?;
    let drive =
        StdDuration::from_millis(u64::from(drive.as_millis()).next_multiple_of(ETA_STEP.as_millis().into()));
    let decides = terms.accept_mode == AcceptMode::Ask;
    let car = Car { driver: *offer.signer(), drive, fare, seats: terms.seats.get(), decides };
    let usual = drive + StdDuration::from_millis(fare_ms);
    let ms = |span: StdDuration| i64::try_from(span.as_millis()).unwrap_or(i64::MAX);
    Some(ms(rule.cost(&car, usual)?) - ms(usual))
}
