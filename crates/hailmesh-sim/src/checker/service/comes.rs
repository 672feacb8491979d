//! The check *comes*: a rider does not keep a car that has stopped, or is far too late, while a better one is free.
//! The measure of lost minutes gets the same truth about the car.

use super::{CELL_DRIVE_MS, Car, Case, FARTHER_MAX_MS, ms};
use crate::checker::losses::{Alternatives, ComingCar, Situation};
use crate::checker::story::Sighting;

/// How long a car may stand before its rider must prefer another, and how much of that it may need to notice.
const STANDING_MAX_MS: u64 = 360_000;
const NOTICE_MS: u64 = 120_000;
/// How long after its latest promised time a car may be expected before its rider must prefer another.
const DELAY_MAX_MS: u64 = 420_000;

/// The car that a rider waits for. Times are in milliseconds.
#[derive(Clone, Copy)]
pub(crate) struct Awaited {
    /// Whether the car no longer holds the agreement, as after a restart from a backup. Its rider has not heard that.
    pub(crate) is_abandoned: bool,
    /// Whether the driver has reported its arrival. The further fields serve only the story of a failure.
    pub(crate) has_arrived: bool,
    pub(crate) shown_ms: Option<u64>,
    /// The distance of the car's last position from the pickup, metres.
    pub(crate) seen_m: Option<f64>,
    pub(crate) standstill_ms: u64,
    pub(crate) overdue_ms: u64,
}

impl Case<'_> {
    /// The truth about the awaited car, beside the rider's view of it.
    pub(super) fn sighting(&self) -> Option<Sighting> {
        let (host, awaited) = self.order.car.zip(self.order.awaited)?;
        let car = self.cars.get(&host)?;
        Some(Sighting {
            car: host,
            left_ms: self.left_ms(car),
            due_ms: self.due_ms(host)?,
            is_stopped: car.rest_of_drive.standing_since_ms.is_some(),
            awaited,
        })
    }

    /// Shows the measure of lost minutes this order's car, and those that it could have.
    pub(super) fn compare_with(&self, alternatives: &mut Alternatives) {
        let Self { order, now_ms, .. } = *self;
        let coming = |host| {
            let car = self.cars.get(&host)?;
            Some(ComingCar {
                host,
                drive_ms: self.drive_ms(car),
                left_ms: self.left_ms(car),
                held_up_ms: car.rest_of_drive.held_up_ms,
                standstill_ms: car
                    .rest_of_drive
                    .standing_since_ms
                    .map_or(0, |at_ms| now_ms.saturating_sub(at_ms)),
                due_ms: self.due_ms(host),
                is_silent: car.reachable_ms > now_ms,
                is_abandoned: order.awaited.is_some_and(|awaited| awaited.is_abandoned),
            })
        };
        let tariff = order.signed_tariff.as_ref().unwrap_or(&self.town.tariff);
        let others = self.able_cars().filter(|(host, _)| order.car != Some(*host));
        alternatives.look(&Situation {
            now_ms,
            is_reachable: order.reachable_ms <= now_ms,
            car: order.car.and_then(coming),
            free_time_ms: if order.request.change_car { ms(tariff.cancel_free) } else { 0 },
            free_cars: others.map(|(host, car)| (host, self.drive_ms(car))).collect(),
            has_declined: &|car| self.service.dealings.has_declined(order.host, car, order.first_placed_ms),
        });
    }

    /// The car's true drive to the pickup, after the one that it is on.
    fn left_ms(&self, car: &Car) -> u64 {
        let rest = car.rest_of_drive;
        rest.ahead_ms + u64::from(self.town.roads.drive_at(rest.end, self.pickup, self.now_ms).ms)
    }

    /// The latest time that a car has promised to this rider.
    fn due_ms(&self, car: u32) -> Option<u64> {
        self.service.dealings.due_ms(self.order.host, car)
    }

    /// Names a free car that would come far sooner than an agreed one that is failing.
    pub(super) fn kept_failing_car(&self) -> Option<String> {
        let order = self.order;
        let (agreed_host, awaited) =
            order.car.zip(order.awaited).filter(|(_, awaited)| !awaited.has_arrived)?;
        let (agreed, due_ms) = self.cars.get(&agreed_host).zip(self.due_ms(agreed_host))?;
        let dealings = &self.service.dealings;
        let heard_ms = if awaited.is_abandoned { 0 } else { agreed.reachable_ms };
        let watched_ms = order.reachable_ms.max(heard_ms).max(dealings.firm_ms(order.host));
        let standing_since_ms = agreed.rest_of_drive.standing_since_ms;
        let stood_ms = standing_since_ms.map_or(0, |at_ms| self.now_ms.saturating_sub(at_ms.max(watched_ms)));
        // A rider cannot tell a car that has abandoned it from a silent one, which is lost only once it is due.
        let (left_ms, is_failing) = if awaited.is_abandoned {
            (u32::MAX.into(), due_ms.max(watched_ms).saturating_add(NOTICE_MS) < self.now_ms)
        } else {
            let left_ms = self.left_ms(agreed);
            let is_far_too_late = due_ms + DELAY_MAX_MS < self.now_ms + left_ms;
            (left_ms, stood_ms > STANDING_MAX_MS || is_far_too_late)
        };
        if !is_failing || !order.request.change_car || !self.has_lasted(watched_ms) {
            return None;
        }

        let to_beat_ms = left_ms + if stood_ms > STANDING_MAX_MS { stood_ms - NOTICE_MS } else { 0 };
        let is_far_better = |host: u32, car: &Car| {
            let wait_ms = self.drive_ms(car).max(self.expected_ms(car) + self.penalty_ms(car));
            wait_ms + FARTHER_MAX_MS + CELL_DRIVE_MS < to_beat_ms
                && !dealings.has_left(order.host, host)
                && self.costs_at_most(car, self.signed_fare(agreed), 100)
        };
        let (host, car) = self.able_cars().find(|(host, car)| is_far_better(*host, car))?;
        let [stood_s, left_s, nearer_s] = [stood_ms, left_ms, self.drive_ms(car)].map(|ms| ms / 1_000);
        let trouble = if awaited.is_abandoned {
            "no longer comes".to_owned()
        } else {
            format!("has stood for {stood_s} s and is {left_s} s away")
        };
        Some(format!("keeps car {agreed_host}, which {trouble}, while car {host} is free {nearer_s} s away"))
    }
}
