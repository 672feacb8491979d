//! Repositioning: where a free driver is of more use than where it stands.
//!
//! When cars are short in one district, others often stand in the next. Demand at only a few places is no
//! shortage: it may be fake, and real riders ask a distant car anyway ([`Reach`](crate::matching::Reach)). So the
//! more places have waiting riders, the more cars are sent to each.

use std::collections::{BTreeMap, BTreeSet};

use hailmesh_types::{Cell, Duration, Timestamp};
use itertools::Itertools as _;

use super::Driver;
use super::fake_demand::are_nearby;
use super::invite::is_near;
use crate::shared::Shared;
use crate::view::Repositioning;

/// How long a car has stood before it is sent elsewhere: most find a rider sooner.
const IDLE_TIME_MIN: Duration = Duration::from_secs(10);
/// A rider so near is about to be served from here.
pub(super) const SERVED_DRIVE_MAX: Duration = Duration::from_secs(60);
/// A rider that has waited longer has drawn its cars, and may not exist.
const RIDER_WAIT_MAX: Duration = Duration::from_secs(180);
/// Most waiting riders that a driver counts. The nearest few are only the edge of a shortage.
const COUNTED_MAX: usize = 512;
/// A place draws a car for every so many riders there, rounded up: cars that drop off serve the others.
const RIDERS_PER_CAR: u32 = 2;
/// Riders at so many places are no shortage. Each further place lets every place draw one car more.
pub(super) const SHORTAGE_THRESHOLD: u32 = 3;

/// The drive to a place with so many riders, unless the car is there or it is too far.
pub(super) fn suggestion(shared: &Shared, here: Cell, cell: Cell, riders: u32) -> Option<Repositioning> {
    let drive = shared.drive(here, cell);
    (drive > SERVED_DRIVE_MAX && is_near(shared, here, cell)).then_some(Repositioning { cell, drive, riders })
}

impl Driver {
    /// Where riders have lately looked for a car, if this one is free and is to go there.
    pub(crate) fn busy_area(&self, shared: &Shared, now: Timestamp) -> Option<Repositioning> {
        let stands = self.online && self.is_free() && now >= self.free_since + IDLE_TIME_MIN;
        let here = self.cell().filter(|_| stands && !self.demand.is_distrusted(now))?;
        self.busy_area_from(shared, here, now)
    }

    /// Where this car is to go, if it is free.
    pub(crate) fn repositioning(&self, shared: &Shared, now: Timestamp) -> Option<Repositioning> {
        let here = self.cell().filter(|_| self.online && self.is_free())?;
        if self.demand.is_distrusted(now) {
            self.way_back(shared, here)
        } else if now >= self.free_since + IDLE_TIME_MIN {
            self.shortage(shared, here, now)
        } else {
            None
        }
    }

    /// Where cars are short, if this one is to go there from `here`.
    ///
    /// The node pairs the places where people wait with the cars that stand, the nearest first. Its
    /// neighbours hear nearly the same offers and come to nearly the same pairs, without a message.
    pub(super) fn shortage(&self, shared: &Shared, here: Cell, now: Timestamp) -> Option<Repositioning> {
        // In a crowd the node does not hear where the others are.
        if self.ignores_other_cars(shared) {
            return None;
        }
        let riders = self.suited(shared, here, now, COUNTED_MAX);
        // They are about to take the car, or to show that their offers are fake.
        if are_nearby(shared, here, &riders) {
            return None;
        }
        let mut waiting: BTreeMap<Cell, u32> = BTreeMap::new();
        for rider in riders.iter().filter(|rider| now < rider.booked.since + RIDER_WAIT_MAX) {
            *waiting.entry(rider.booked.offer.body().cell).or_default() += 1;
        }
        let most = u32::try_from(waiting.len()).unwrap_or(u32::MAX).saturating_sub(SHORTAGE_THRESHOLD);
        let wanted =
            waiting.iter().map(|(place, riders)| (*place, riders.div_ceil(RIDERS_PER_CAR).min(most)));
        let cell = self.place_of(shared, here, wanted.filter(|(_, cars)| *cars > 0).collect(), now)?;
        suggestion(shared, here, cell, waiting[&cell])
    }

    /// The place that still wants a car when all nearer pairs of a place and a car are made.
    fn place_of(
        &self,
        shared: &Shared,
        here: Cell,
        mut wanted: BTreeMap<Cell, u32>,
        now: Timestamp,
    ) -> Option<Cell> {
        let here = here.centre();
        let pairs = wanted.keys().copied().collect_vec().into_iter().map(|place| {
            let centre = place.centre();
            // The bits of numbers that are not negative have the order of the numbers.
            let own = (here.distance_m(centre).to_bits(), self.shift.key, place);
            let others = shared
                .book
                .nearest_drivers(centre, now)
                .filter(move |(car, _)| now >= car.since + IDLE_TIME_MIN);
            let others = others.map(move |(car, far)| (far.centre_m.to_bits(), *car.key(), place));
            others.take_while(move |other| *other < own).chain([own])
        });
        let mut sent = BTreeSet::new();
        for (_, car, place) in pairs.kmerge() {
            let cars = wanted.get_mut(&place)?;
            if *cars > 0 && sent.insert(car) {
                if car == self.shift.key {
                    return Some(place);
                }
                *cars -= 1;
            }
        }
        None
    }
}
