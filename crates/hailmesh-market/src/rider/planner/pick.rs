//! Which car a search asks next. Until drivers have been silent, that is the best one whose turn has come.

use hailmesh_types::{Duration, PublicKey, Timestamp};

use super::{Pause, Planner};
use crate::rider::choice::Ranked;
use crate::rider::conduct::neighbourhood;

/// How many drivers a rider chooses among, quadrupled per escalation.
const CANDIDATE_COUNT: usize = 8;
/// From this escalation on the rider asks every second driver at random.
const RANDOM_ESCALATION_MIN: u32 = 4;
/// Of cars farther away than this, fewer are drawn, in proportion.
const NEARBY_DRIVE_MAX: Duration = Duration::from_mins(2);
/// On a congested link, a car that is worse than the best by up to so much counts as equal.
const SPREAD_MARGIN: Duration = Duration::from_mins(2);

impl<'a> Planner<'_, 'a> {
    /// The car to ask next. The best one is known only when the news of cars is due.
    pub(super) fn pick(&self, drives_due: Option<Timestamp>) -> Result<&'a Ranked, Pause> {
        let Self { search, cars, link, now, .. } = *self;
        let candidates = cars.ranked.iter().filter(|car| search.has_room_for(car, now));
        let awaits_node = search.awaits_node(now);
        let may_ask = |car: &&Ranked| !(awaits_node && car.is_human());
        let escalation = search.escalation(now);
        let picked = if link.is_doubted {
            None
        } else if escalation > 0 {
            self.draw(candidates.filter(may_ask), escalation)
        } else if link.is_congested() {
            self.spread(candidates.filter(may_ask).filter(|car| car.due <= now))
        } else if let Some(due) = drives_due {
            return Err(Pause {
                until: Some(self.pause_for_answers().until.map_or(due, |until| until.min(due))),
            });
        } else {
            self.first_due(candidates).filter(may_ask)
        };
        picked.ok_or_else(|| self.pause_for_answers())
    }

    /// The first of these cars whose turn has come. A rider that knows of no other, and has waited for an answer in vain,
    /// waits for no turn.
    fn first_due(&self, mut cars: impl Iterator<Item = &'a Ranked>) -> Option<&'a Ranked> {
        let Self { search, now, .. } = *self;
        let skips_turn = search.other_riders == 0 && search.widens_at(now).is_some_and(|at| now >= at);
        cars.find(|car| car.due <= now || skips_turn)
    }

    /// The cheapest cars may all be fakes. With each escalation the rider looks farther, and at last leaves it to chance.
    fn draw(&self, cars: impl Iterator<Item = &'a Ranked>, escalation: u32) -> Option<&'a Ranked> {
        let is_random = escalation >= RANDOM_ESCALATION_MIN && self.search.asks.len() % 2 == 1;
        let mut silences = self.search.conducts.silences();
        for asked in self.search.asks.values().filter(|asked| asked.is_silent(self.now)) {
            silences.entry(neighbourhood(&asked.offer)).or_default().count += 1;
        }
        cars.take(CANDIDATE_COUNT << (2 * escalation)).min_by_key(|car| {
            let far = u64::from(car.drive.max(NEARBY_DRIVE_MAX).as_millis());
            // A cell is drawn first, so hundreds of cars at one corner count as one.
            let cell = self.shuffled(car.booked.cell().index()).saturating_mul(far);
            let draw = is_random.then(|| (cell, self.shuffled_key(car.booked.key())));
            let silent_beside = silences.get(&neighbourhood(&car.booked)).map_or(0, |silence| silence.count);
            (is_random && !car.is_connected, silent_beside, draw)
        })
    }

    /// P12.4: one of the nearly best cars, a connected one if possible. A crowd that asked the best would take one at a time.
    fn spread(&self, cars: impl Iterator<Item = &'a Ranked>) -> Option<&'a Ranked> {
        let mut cars = cars.peekable();
        let worst = cars.peek()?.preference().saturating_add(SPREAD_MARGIN.as_millis().into());
        cars.filter(|car| car.preference() <= worst)
            .min_by_key(|car| (!car.is_first, !car.is_connected, self.shuffled_key(car.booked.key())))
    }

    /// The rank of a number in a random order that no stranger can foresee.
    const fn shuffled(&self, number: u64) -> u64 {
        (number ^ self.salt).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 32
    }

    fn shuffled_key(&self, key: &PublicKey) -> u64 {
        let [a, b, c, d, e, f, g, h, ..] = *key.as_bytes();
        self.shuffled(u64::from_le_bytes([a, b, c, d, e, f, g, h]))
    }
}
