//! The check *told*, and the offers' part of *private*, for cars that offer a next ride (P34).

use std::collections::BTreeMap;

use hailmesh_market::matching::free_at;
use hailmesh_types::{Amount, Duration, Resolution};
use hailmesh_wire::{DriverOffer, RideState};

use super::Engine;
use super::service::ServiceLog;
use crate::checker::{Car, Order};
use crate::city::host::{Host, Person};
use crate::city::shard::Shard;

/// How long two reachable nodes may take to pass the news of a delay.
const NEWS_DELAY_MAX: Duration = Duration::from_mins(2);

impl ServiceLog {
    pub(super) fn note_mark(&mut self, at_ms: u64, car: u32, offer: &DriverOffer) {
        if let Some(free_at) = free_at(offer) {
            self.free_ms.insert(car, at_ms + free_at.millis_since(offer.issued));
            if offer.cell.resolution() > Resolution::PICKUP || !free_at.as_millis().is_multiple_of(60_000) {
                self.checks.fail(at_ms, "private", car, "publishes more than a cell and a minute");
            }
        } else if offer.live.is_some() {
            self.free_ms.remove(&car);
        }
    }
}

impl Engine {
    /// Checks what the riders see whose cars are finishing another ride.
    pub(super) fn check_next_riders(
        &mut self,
        shards: &[Shard],
        at_ms: u64,
        cars: &BTreeMap<u32, Car>,
        orders: &[Order],
    ) {
        let host = |id| shards.iter().flat_map(Shard::hosts).find(|host| host.id == id);
        let calm_ms = self.shared.calm_since_ms(at_ms);
        let fault = |order: &Order| {
            let car = cars.get(&order.car?).filter(|car| car.finishing.is_some())?;
            let in_touch_ms = at_ms.saturating_sub(car.reachable_ms.max(order.reachable_ms).max(calm_ms));
            fault_of(host(order.host)?, host(order.car?)?, at_ms, in_touch_ms)
        };
        for order in orders {
            if let Some(((check, what), log)) = fault(order).zip(self.service.as_mut()) {
                log.checks.fail(at_ms, check, order.host, what);
            }
        }
    }
}

fn fault_of(rider: &Host, car: &Host, at_ms: u64, in_touch_ms: u64) -> Option<(&'static str, &'static str)> {
    let (Person::Rider(person), Person::Driver(driver)) = (&rider.person, &car.person) else { return None };
    let on_board = car.ride(at_ms, driver.drop_off()?.0)?;
    let next = rider.ride(at_ms, person.ride?)?;
    let now = rider.clock.reads(at_ms);
    let is_next = |view: &hailmesh_market::RideView| {
        view.agreement == next.agreement && view.state == RideState::EnRoute
    };
    if on_board.state != RideState::InProgress
        || !car.market.as_ref()?.rides(car.clock.reads(at_ms)).iter().any(is_next)
    {
        return None;
    }
    if next.cancel_fee.is_some_and(|fee| fee > Amount::ZERO) {
        return Some(("told", "would pay for leaving a car that has another passenger"));
    }
    let must_know = next.late_at? + NEWS_DELAY_MAX < now && in_touch_ms > NEWS_DELAY_MAX.as_millis().into();
    let is_told = !rider.market.as_ref()?.notes(next.ride, now)?.messages.is_empty();
    (must_know && !is_told).then_some(("told", "has a late car, and no message"))
}
