//! The minutes that riders lose: each order's true pickup, beside the best that another car could have done.
//!
//! A car counts if it is free, fitting and reachable at a moment at which the rider could take it without a fee, and no
//! other rider takes it just then. What befalls a car on its way to the rider would have befallen it in any case, so
//! that delays its own best pickup too. An order that gets no car loses the time until its rider gives up.
//!
//! That comparison has hindsight: a rider whose car breaks down has lost minutes, whatever its node does. So a second
//! one counts other cars only from the moment at which the trouble shows.

use std::collections::BTreeMap;
use std::fmt;

use super::{Case, LOOK_INTERVAL_MS, ms};

/// An order that loses more than this counts, milliseconds.
const LOSS_MAX_MS: u64 = 180_000;
/// A standstill of this length shows that a car is in trouble, milliseconds.
const STANDSTILL_MAX_MS: u64 = 180_000;
/// A car counts once it has stayed free for so long, milliseconds. Otherwise two riders could both have had it.
const UNCONTESTED_MS: u64 = 3 * LOOK_INTERVAL_MS;

/// How many orders have lost over three minutes against the best car that they could have had.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Losses {
    /// All orders.
    pub orders: u64,
    /// The orders that have lost over three minutes.
    pub in_hindsight: u64,
    /// Those that have lost as much after their car's trouble had shown, or without such trouble.
    pub avoidable: u64,
    /// What the orders of `in_hindsight` have lost together, milliseconds.
    pub lost_ms: u64,
    /// The stories of the first avoidable losses of one town.
    pub stories: Vec<String>,
}

impl Losses {
    /// Adds the counts of other orders.
    pub const fn add(&mut self, other: &Self) {
        self.orders += other.orders;
        self.in_hindsight += other.in_hindsight;
        self.avoidable += other.avoidable;
        self.lost_ms += other.lost_ms;
    }

    /// A number of orders, for each 10,000 of all.
    #[must_use]
    pub fn rate(&self, count: u64) -> u64 {
        count * 10_000 / self.orders.max(1)
    }
}

impl fmt::Display for Losses {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "of each 10,000 orders, {} lose over three minutes, and {} avoidably; they lose {} minutes ({} orders in all)",
            self.rate(self.in_hindsight),
            self.rate(self.avoidable),
            self.rate(self.lost_ms) / 60_000,
            self.orders
        )
    }
}

/// The earliest time at which each car could have picked a rider up, milliseconds.
#[derive(Default)]
struct BestPickups(BTreeMap<u32, u64>);

impl BestPickups {
    fn note(&mut self, car: u32, pickup_ms: u64) {
        let best_ms = self.0.entry(car).or_insert(pickup_ms);
        *best_ms = pickup_ms.min(*best_ms);
    }

    /// Moves the pickups of some cars by as much as an arrival has moved.
    fn shift(&mut self, [before_ms, after_ms]: [u64; 2], is_affected: impl Fn(u32) -> bool) {
        for (_, pickup_ms) in self.0.iter_mut().filter(|(car, _)| is_affected(**car)) {
            *pickup_ms = (*pickup_ms + after_ms).saturating_sub(before_ms);
        }
    }

    /// The best car, and what a rider who has waited until this time has lost against it, if that is too much.
    fn loss(&self, end_ms: u64) -> Option<(u32, u64)> {
        let (car, best_ms) = self.0.iter().min_by_key(|(_, pickup_ms)| **pickup_ms)?;
        Some((*car, end_ms.saturating_sub(*best_ms))).filter(|(_, lost_ms)| *lost_ms > LOSS_MAX_MS)
    }
}

/// An order's car at the last look. Times are in milliseconds.
#[derive(Clone, Copy)]
struct Agreed {
    car: u32,
    since_ms: u64,
    /// When the car should have been at the pickup, when it will be, and when it would be if nothing held it up now.
    planned_ms: u64,
    true_ms: u64,
    expected_ms: u64,
    is_in_trouble: bool,
    is_abandoned: bool,
    /// A car that is lost at the pickup has taken another person.
    is_at_pickup: bool,
}

impl Agreed {
    /// The delay that the car has had so far, unless it has shown.
    const fn unseen_delay_ms(self) -> u64 {
        if self.is_in_trouble { 0 } else { self.expected_ms.saturating_sub(self.planned_ms) }
    }
}

/// What one waiting order could have had so far.
#[derive(Default)]
pub(super) struct Alternatives {
    in_hindsight: BestPickups,
    since_trouble: BestPickups,
    /// The cars that do not count yet: since when each is free for this order, and its pickup from then.
    candidates: BTreeMap<u32, (u64, u64)>,
    agreed: Option<Agreed>,
}

impl Alternatives {
    pub(super) fn look(&mut self, case: &Case<'_>) {
        let before = self.agreed.take();
        self.agreed = case.agreed(before);
        let has_declined =
            |car: u32| case.service.dealings.has_declined(case.order.host, car, case.order.placed_ms);
        let kept = before.filter(|before| case.order.car == Some(before.car) && !before.is_abandoned);
        let is_gone = |before: &Agreed| {
            has_declined(before.car)
                || case.order.car != Some(before.car) && before.is_at_pickup
                || before.is_abandoned
        };
        if let Some(gone) = before.filter(is_gone) {
            self.in_hindsight.0.remove(&gone.car);
            self.since_trouble.0.retain(|car, _| gone.is_in_trouble && *car != gone.car);
        }
        if let Some(agreed) = self.agreed.filter(|agreed| !agreed.is_abandoned) {
            self.follow_car(kept, agreed);
        }
        if case.order.reachable_ms > case.now_ms {
            self.since_trouble.0.clear();
            self.candidates.clear();
        } else {
            self.note_free_cars(case);
        }
        for pickups in [&mut self.in_hindsight, &mut self.since_trouble] {
            pickups.0.retain(|car, _| !has_declined(*car));
        }
    }

    fn note_free_cars(&mut self, case: &Case<'_>) {
        let may_change =
            self.agreed.is_none_or(|agreed| agreed.is_in_trouble || case.is_free_to_leave(agreed));
        let before = std::mem::take(&mut self.candidates);
        for (host, car) in case.able_cars().filter(|(host, _)| case.order.car != Some(*host)) {
            let mut candidate = before.get(&host).copied();
            if let Some((_, pickup_ms)) =
                candidate.take_if(|(since_ms, _)| *since_ms + UNCONTESTED_MS <= case.now_ms)
            {
                self.in_hindsight.note(host, pickup_ms);
                self.since_trouble.note(host, pickup_ms + self.agreed.map_or(0, Agreed::unseen_delay_ms));
            }
            let fresh = may_change.then(|| (case.now_ms, case.now_ms + case.drive_ms(car)));
            self.candidates.extend(candidate.or(fresh).map(|candidate| (host, candidate)));
        }
    }

    fn follow_car(&mut self, before: Option<Agreed>, agreed: Agreed) {
        for pickups in [&mut self.in_hindsight, &mut self.since_trouble] {
            pickups.shift([before.map_or(agreed.planned_ms, |it| it.true_ms), agreed.true_ms], |car| {
                car == agreed.car
            });
            pickups.note(agreed.car, agreed.true_ms);
        }
        if !agreed.is_in_trouble {
            let expected_ms = before.map_or(agreed.planned_ms, |it| it.expected_ms);
            self.since_trouble.shift([expected_ms, agreed.expected_ms], |car| car != agreed.car);
        } else if before.is_none_or(|before| !before.is_in_trouble) {
            self.since_trouble.0.retain(|car, _| *car == agreed.car);
        }
    }

    /// Counts the order, whose rider has boarded or given up. Returns its avoidable loss, and the car that was better.
    pub(super) fn end(&self, end_ms: u64, losses: &mut Losses) -> Option<(u32, u64)> {
        let loss = self.in_hindsight.loss(end_ms);
        let avoidable = loss.and(self.since_trouble.loss(end_ms));
        losses.orders += 1;
        losses.in_hindsight += u64::from(loss.is_some());
        losses.avoidable += u64::from(avoidable.is_some());
        losses.lost_ms += loss.map_or(0, |(_, lost_ms)| lost_ms);
        avoidable
    }
}

impl Case<'_> {
    fn agreed(&self, before: Option<Agreed>) -> Option<Agreed> {
        let host = self.order.car?;
        let car = self.cars.get(&host)?;
        let is_abandoned = self.order.awaited.is_some_and(|awaited| awaited.is_abandoned);
        let expected_ms = self.now_ms + self.left_ms(car);
        let is_late = self.due_ms(host).is_some_and(|due_ms| {
            let is_silent = is_abandoned || car.reachable_ms > self.now_ms;
            due_ms < if is_silent { self.now_ms } else { expected_ms }
        });
        let before = before.filter(|before| before.car == host && !before.is_abandoned);
        Some(Agreed {
            car: host,
            since_ms: before.map_or(self.now_ms, |it| it.since_ms),
            planned_ms: before.map_or(self.now_ms + self.drive_ms(car), |it| it.planned_ms),
            true_ms: expected_ms + car.rest_of_drive.held_up_ms,
            is_abandoned,
            is_at_pickup: self.left_ms(car) + car.rest_of_drive.held_up_ms <= LOOK_INTERVAL_MS,
            expected_ms,
            is_in_trouble: is_late
                || car
                    .rest_of_drive
                    .standing_since_ms
                    .is_some_and(|at_ms| at_ms + STANDSTILL_MAX_MS <= self.now_ms),
        })
    }

    /// Whether the rider allows a change, and the tariff's free time still lasts.
    fn is_free_to_leave(&self, agreed: Agreed) -> bool {
        let tariff = self.order.signed_tariff.as_ref().unwrap_or(&self.town.tariff);
        self.order.request.change_car && self.now_ms < agreed.since_ms + ms(tariff.cancel_free)
    }
}
