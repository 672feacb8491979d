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

/// An order that loses more than this counts, milliseconds.
const LOSS_MAX_MS: u64 = 180_000;
/// A standstill of this length shows that a car is in trouble, milliseconds.
const STANDSTILL_MAX_MS: u64 = 180_000;
/// A car counts once it has stayed free for so long, milliseconds. Otherwise two riders could both have had it.
const UNCONTESTED_MS: u64 = 15_000;
/// A car with so short a drive is at the pickup, milliseconds.
const AT_PICKUP_MS: u64 = 5_000;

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
    /// The rides that a company has handed to another car, after a breakdown and to a nearer car.
    pub handovers: [u64; 2],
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
        self.handovers = [self.handovers[0] + other.handovers[0], self.handovers[1] + other.handovers[1]];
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

/// The truth about a waiting order at one moment. Times are in milliseconds.
pub(super) struct Situation<'a> {
    pub(super) now_ms: u64,
    pub(super) is_reachable: bool,
    pub(super) car: Option<ComingCar>,
    /// For how long after an agreement the rider would change its car, and could without a fee.
    pub(super) free_time_ms: u64,
    /// The other cars that could serve the order, each with its drive.
    pub(super) free_cars: Vec<(u32, u64)>,
    pub(super) has_declined: &'a dyn Fn(u32) -> bool,
}

/// The truth about an order's car. Times are in milliseconds.
#[derive(Clone, Copy, Default)]
pub(super) struct ComingCar {
    pub(super) host: u32,
    /// The whole drive without traffic, what is left of it with traffic, and what stops and detours will add.
    pub(super) drive_ms: u64,
    pub(super) left_ms: u64,
    pub(super) held_up_ms: u64,
    pub(super) standstill_ms: u64,
    /// The car's latest promised time.
    pub(super) due_ms: Option<u64>,
    pub(super) is_silent: bool,
    /// Whether the car no longer holds the agreement.
    pub(super) is_abandoned: bool,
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
    fn of(car: ComingCar, now_ms: u64, before: Option<Self>) -> Self {
        let expected_ms = now_ms + car.left_ms;
        let known_ms = if car.is_silent || car.is_abandoned { now_ms } else { expected_ms };
        Self {
            car: car.host,
            since_ms: before.map_or(now_ms, |before| before.since_ms),
            planned_ms: before.map_or(now_ms + car.drive_ms, |before| before.planned_ms),
            true_ms: expected_ms + car.held_up_ms,
            expected_ms,
            is_in_trouble: car.due_ms.is_some_and(|due_ms| due_ms < known_ms)
                || car.standstill_ms >= STANDSTILL_MAX_MS,
            is_abandoned: car.is_abandoned,
            is_at_pickup: car.left_ms + car.held_up_ms <= AT_PICKUP_MS,
        }
    }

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
    pub(super) fn look(&mut self, now: &Situation<'_>) {
        let (before, has_declined) = (self.agreed, now.has_declined);
        let present = now.car.map(|car| car.host);
        let kept = before.filter(|before| present == Some(before.car) && !before.is_abandoned);
        self.agreed = now.car.map(|car| Agreed::of(car, now.now_ms, kept));
        let is_gone = |before: &Agreed| {
            has_declined(before.car)
                || present != Some(before.car) && before.is_at_pickup
                || before.is_abandoned
        };
        if let Some(gone) = before.filter(is_gone) {
            self.in_hindsight.0.remove(&gone.car);
            self.since_trouble.0.retain(|car, _| gone.is_in_trouble && *car != gone.car);
        }
        if let Some(agreed) = self.agreed.filter(|agreed| !agreed.is_abandoned) {
            self.follow_car(kept, agreed);
        }
        if now.is_reachable {
            self.note_free_cars(now);
        } else {
            self.since_trouble.0.clear();
            self.candidates.clear();
        }
        for pickups in [&mut self.in_hindsight, &mut self.since_trouble] {
            pickups.0.retain(|car, _| !has_declined(*car));
        }
    }

    fn note_free_cars(&mut self, now: &Situation<'_>) {
        let may_change = self
            .agreed
            .is_none_or(|agreed| agreed.is_in_trouble || now.now_ms < agreed.since_ms + now.free_time_ms);
        let before = std::mem::take(&mut self.candidates);
        for &(host, drive_ms) in &now.free_cars {
            let mut candidate = before.get(&host).copied();
            if let Some((_, pickup_ms)) =
                candidate.take_if(|(since_ms, _)| *since_ms + UNCONTESTED_MS <= now.now_ms)
            {
                self.in_hindsight.note(host, pickup_ms);
                self.since_trouble.note(host, pickup_ms + self.agreed.map_or(0, Agreed::unseen_delay_ms));
            }
            let fresh = may_change.then(|| (now.now_ms, now.now_ms + drive_ms));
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

#[cfg(test)]
mod tests {
    use super::*;

    const MINUTE_MS: u64 = 60_000;

    /// Whether an order that waits for so many minutes loses in hindsight, and avoidably. Car 2 is free, two minutes away.
    fn loses(minutes: u64, car_at: impl Fn(u64) -> Option<ComingCar>) -> [bool; 2] {
        let mut alternatives = Alternatives::default();
        for now_ms in (0..minutes * MINUTE_MS).step_by(5_000) {
            let car = car_at(now_ms);
            let free_cars = Vec::from_iter(car.is_none_or(|car| car.host != 2).then_some((2, 2 * MINUTE_MS)));
            let has_declined = &|_| false;
            alternatives.look(&Situation {
                now_ms,
                is_reachable: true,
                car,
                free_time_ms: 0,
                free_cars,
                has_declined,
            });
        }
        let mut losses = Losses::default();
        alternatives.end(minutes * MINUTE_MS, &mut losses);
        [losses.in_hindsight == 1, losses.avoidable == 1]
    }

    #[test]
    fn a_rider_without_a_car_loses_what_exceeds_the_drive_of_a_free_one() {
        assert_eq!(loses(5, |_| None), [false; 2]);
        assert_eq!(loses(6, |_| None), [true; 2]);
    }

    #[test]
    fn a_breakdown_is_an_avoidable_loss_only_if_the_rider_stays_long_after_it_has_shown() {
        let changing_at = |minute: u64| {
            loses(minute + 2, |now_ms| {
                let drive = ComingCar { drive_ms: 2 * MINUTE_MS, ..ComingCar::default() };
                let standing = ComingCar {
                    left_ms: MINUTE_MS,
                    held_up_ms: 99 * MINUTE_MS,
                    standstill_ms: now_ms,
                    ..drive
                };
                let second = ComingCar { host: 2, left_ms: (minute + 2) * MINUTE_MS - now_ms, ..drive };
                (now_ms > 20_000).then_some(if now_ms < minute * MINUTE_MS { standing } else { second })
            })
        };
        assert_eq!([changing_at(4), changing_at(10)], [[true, false], [true, true]]);
    }
}
