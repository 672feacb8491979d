//! Where riders have lately looked for a car, as advice for a driver who decides (ADR 0027).
//!
//! Few people follow advice, and not at once. Pairing each waiting rider with a car would send too few cars, too
//! late. So each node draws one of the places of the last minutes, the busier and the nearer the likelier.

use std::collections::{BTreeMap, VecDeque};

use hailmesh_types::{Cell, Duration, Role, Timestamp};

use super::Driver;
use super::repositioning::{SHORTAGE_THRESHOLD, suggestion};
use super::request::rider_level;
use crate::book::BookedRider;
use crate::shared::Shared;
use crate::view::Repositioning;

/// How long a rider counts, and how many do.
const RIDER_TTL: Duration = Duration::from_secs(300);
const RIDERS_MAX: usize = 256;
/// So many of the cars around are advised for each rider: about one in five follows.
const CARS_PER_RIDER: u32 = 5;
/// A place that is so much farther is less likely by the factor e, metres.
const DISTANCE_SCALE_M: f64 = 3_000.0;

/// When and where riders began to wait, the last one heard first.
#[derive(Default)]
pub(super) struct RecentRiders(VecDeque<(Timestamp, Cell)>);

impl Driver {
    /// Remembers a rider who wants such a car.
    pub(super) fn note_rider(&mut self, shared: &Shared, rider: &BookedRider) {
        let offer = rider.offer.body();
        let suits = offer.live.as_ref().is_some_and(|terms| terms.class == shared.class);
        let entry = (rider.since, offer.cell);
        if self.decides() && suits && rider.level >= rider_level(shared) && !self.recent.0.contains(&entry) {
            self.recent.0.truncate(RIDERS_MAX - 1);
            self.recent.0.push_front(entry);
        }
    }

    /// The place that this car draws from `here`. The draws stay the same until its next ride, so that the advice
    /// changes only with the demand.
    pub(super) fn busy_area_from(
        &self,
        shared: &Shared,
        here: Cell,
        now: Timestamp,
    ) -> Option<Repositioning> {
        let mut places: BTreeMap<Cell, u32> = BTreeMap::new();
        for (_, place) in self.recent.0.iter().filter(|(since, _)| now < *since + RIDER_TTL) {
            *places.entry(*place).or_default() += 1;
        }
        let most = u32::try_from(places.len()).ok()?.saturating_sub(SHORTAGE_THRESHOLD);
        let advised: u32 = places.values().map(|riders| most.min(*riders) * CARS_PER_RIDER).sum();
        let cars = u32::try_from(shared.book.live_count(Role::Driver, now) + 1).ok()?;
        if self.draw(0) * f64::from(cars) >= f64::from(advised) {
            return None;
        }
        // Weighted rendezvous hashing.
        let rank = |place: Cell, riders: u32| {
            let far = here.centre().distance_m(place.centre()) / DISTANCE_SCALE_M;
            -self.draw(place.index()).ln() * far.exp() / f64::from(riders)
        };
        let ranked = places.into_iter().map(|(place, riders)| (rank(place, riders), place, riders));
        let (_, place, riders) = ranked.min_by(|a, b| a.0.total_cmp(&b.0))?;
        suggestion(shared, here, place, riders)
    }

    /// A number above 0 and up to 1 for this shift, slot and subject.
    fn draw(&self, subject: u64) -> f64 {
        let mix = |state: u64, word: u64| {
            let product = (state ^ word).wrapping_mul(0x9e37_79b9_7f4a_7c15);
            product ^ product >> 29
        };
        let key = self.shift.key.as_bytes().as_chunks().0.iter().copied().map(u64::from_le_bytes);
        let [.., a, b, c, d] = [subject, self.lane.slot].into_iter().chain(key).fold(0, mix).to_le_bytes();
        (f64::from(u32::from_le_bytes([a, b, c, d])) + 1.0) / (f64::from(u32::MAX) + 1.0)
    }
}
