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
const DISTANCE_SCALE_M: f64 = 1_500.0;
/// A rider who still waits counts once more for each such time.
const WAIT_PER_RIDER: Duration = Duration::from_secs(10);
/// A car that stays free for so long is not needed where it is, and draws again.
const DRAW_PERIOD: Duration = Duration::from_secs(120);

/// When and where riders began to wait, the last one heard first.
#[derive(Default)]
pub(super) struct RecentRiders(VecDeque<(Timestamp, Cell)>);

impl RecentRiders {
    /// The time of a ride does not count: where it has ended, the node may hear of no riders.
    pub(super) fn skip_ride(&mut self, began: Timestamp, now: Timestamp) {
        for (since, _) in self.0.iter_mut().filter(|(since, _)| *since <= began) {
            *since = *since + Duration::between(began, now);
        }
    }
}

/// Whether this car would serve a rider.
fn suits(shared: &Shared, rider: &BookedRider) -> bool {
    let terms = rider.offer.body().live.as_ref();
    terms.is_some_and(|terms| terms.class == shared.class) && rider.level >= rider_level(shared)
}

impl Driver {
    /// Remembers a rider who wants such a car.
    pub(super) fn note_rider(&mut self, shared: &Shared, rider: &BookedRider) {
        let entry = (rider.since, rider.cell());
        if self.decides() && suits(shared, rider) && !self.recent.0.contains(&entry) {
            self.recent.0.truncate(RIDERS_MAX - 1);
            self.recent.0.push_front(entry);
        }
    }

    /// The place that this car draws from `here`. Within a [`DRAW_PERIOD`] it changes only with the demand.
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
        let mut waits: BTreeMap<Cell, u32> = BTreeMap::new();
        for rider in shared.book.riders().filter(|rider| suits(shared, rider)) {
            let waited = Duration::between(rider.since, now).min(RIDER_TTL);
            *waits.entry(rider.cell()).or_default() += waited.as_millis() / WAIT_PER_RIDER.as_millis();
        }
        let period = now.millis_since(self.free_since) / u64::from(DRAW_PERIOD.as_millis());
        // Weighted rendezvous hashing.
        let rank = |place: Cell, riders: u32| {
            let far = here.centre().distance_m(place.centre()) / DISTANCE_SCALE_M;
            let weight = riders + waits.get(&place).unwrap_or(&0);
            -self.draw(place.index() ^ period).ln() * far.exp() / f64::from(weight)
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
