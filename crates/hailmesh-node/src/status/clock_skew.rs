//! Estimates from the offers of others whether the clock of this machine is wrong.
//!
//! An offer that comes by gossip is at most some seconds old. If it seems minutes old, or
//! comes from the future, two clocks differ. If most authors show the same difference, the
//! clock of this machine is wrong.

use std::collections::VecDeque;

use hailmesh_types::{PeerKey, Timestamp};

/// Maximum number of authors that are remembered; a new one replaces the one not heard for longest.
const AUTHORS_MAX: usize = 32;
/// Number of offers of an author that count.
const OFFERS_PER_AUTHOR: usize = 3;
/// An author counts for this long after its last offer, milliseconds.
const HEARD_MS: u64 = 300_000;
/// The first offers of an author may be old, because they waited for their first listener.
/// A difference counts only this long after the first offer, milliseconds.
const SETTLED_MS: u64 = 3_000;
/// Greatest harmless difference between two clocks (P12), milliseconds.
const TOLERANCE_MS: i64 = 30_000;
/// An offer may seem up to this old because this machine is too busy to read it in time,
/// milliseconds. That delay varies from offer to offer, while the difference of two clocks
/// is constant.
const BUSY_MS: i64 = 60_000;
/// Greatest variation of a constant difference, milliseconds.
const STEADY_MS: i64 = 3_000;

/// The age of recent offers by author.
#[derive(Debug, Clone, Default)]
pub(crate) struct ClockSkew(VecDeque<Author>);

#[derive(Debug, Clone)]
struct Author {
    key: PeerKey,
    first: Timestamp,
    last: Timestamp,
    /// How old its last offers seemed, milliseconds; negative: made in the future.
    ages_ms: VecDeque<i64>,
}

/// The difference between this clock and those of others.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct ClockOffset {
    /// How far this clock is ahead of the others, milliseconds; negative: behind.
    pub(crate) ahead_ms: i64,
    /// How many others say so.
    pub(crate) authors: usize,
}

impl ClockSkew {
    /// Notes an offer with the time at which its author made it.
    pub(crate) fn hear(&mut self, now: Timestamp, key: PeerKey, issued: Timestamp) {
        let known = self.0.iter().position(|author| author.key == key).and_then(|at| self.0.remove(at));
        let mut author = known.unwrap_or(Author { key, first: now, last: now, ages_ms: VecDeque::new() });
        author.last = now;
        let ms = |at: Timestamp| i64::try_from(at.as_millis()).unwrap_or(i64::MAX);
        author.ages_ms.push_back(ms(now) - ms(issued));
        if author.ages_ms.len() > OFFERS_PER_AUTHOR {
            author.ages_ms.pop_front();
        }
        if self.0.len() >= AUTHORS_MAX {
            self.0.pop_front();
        }
        self.0.push_back(author);
    }

    /// Forgets all offers, because this clock was set.
    pub(crate) fn forget(&mut self) {
        self.0.clear();
    }

    /// The difference, if this clock and those of most others are too far apart.
    pub(crate) fn apart(&self, now: Timestamp) -> Option<ClockOffset> {
        let says = |author: &Author| {
            // The freshest offer is the most reliable: the others may have been delayed.
            let ahead = author.ages_ms.iter().min().copied()?;
            let oldest = author.ages_ms.iter().max().copied()?;
            let steady = author.ages_ms.len() == OFFERS_PER_AUTHOR && oldest - ahead <= STEADY_MS;
            let certain = steady || !(TOLERANCE_MS..=BUSY_MS).contains(&ahead);
            let settled = ahead.abs() <= TOLERANCE_MS || now.millis_since(author.first) >= SETTLED_MS;
            (certain && settled && now.millis_since(author.last) < HEARD_MS).then_some(ahead)
        };
        let mut ahead: Vec<i64> = self.0.iter().filter_map(says).collect();
        ahead.sort_unstable();
        let middle = *ahead.get(ahead.len() / 2)?;
        let authors = ahead.iter().filter(|ms| ms.abs() > TOLERANCE_MS).count();
        (middle.abs() > TOLERANCE_MS && 2 * authors > ahead.len())
            .then_some(ClockOffset { ahead_ms: middle, authors })
    }
}

#[cfg(test)]
mod tests {
    use hailmesh_types::Duration;

    use super::*;

    /// Hears one offer of each author, made so many seconds ago by its clock.
    fn heard(ages_s: &[i64]) -> (ClockSkew, Timestamp) {
        let (mut skew, now) = (ClockSkew::default(), Timestamp::MIN + Duration::from_hours(24));
        for (n, age) in ages_s.iter().enumerate() {
            let issued = i64::try_from(now.as_millis()).unwrap() - 1_000 * age;
            let issued = Timestamp::from_millis(u64::try_from(issued).unwrap()).unwrap();
            skew.hear(now, PeerKey::from_bytes([u8::try_from(n).unwrap(); 32]), issued);
        }
        (skew, now + Duration::from_millis(u32::try_from(SETTLED_MS).unwrap()))
    }

    #[test]
    fn the_clock_is_wrong_when_most_others_say_so() {
        let apart = |ages: &[i64]| {
            let (skew, now) = heard(ages);
            skew.apart(now)
        };
        assert_eq!(apart(&[]), None);
        assert_eq!(apart(&[0, 12, -20]), None);
        assert_eq!(apart(&[300]), Some(ClockOffset { ahead_ms: 300_000, authors: 1 }));
        assert_eq!(apart(&[-300, -301, 0]), Some(ClockOffset { ahead_ms: -300_000, authors: 2 }));
        assert_eq!(apart(&[300, 0, 0]), None, "one of three is wrong, and it is not this one");
    }

    #[test]
    fn a_machine_that_is_too_busy_is_not_a_wrong_clock() {
        let (mut busy, now) = heard(&[40]);
        let mut wrong = busy.clone();
        let key = PeerKey::from_bytes([0; 32]);
        for (waited, again) in [(48_u32, 41_u32), (35, 40)] {
            assert_eq!((busy.apart(now), wrong.apart(now)), (None, None));
            let later = now + Duration::from_mins(1);
            busy.hear(later + Duration::from_secs(waited), key, later);
            wrong.hear(later + Duration::from_secs(again), key, later);
        }
        let now = now + Duration::from_mins(2);
        assert_eq!(busy.apart(now), None);
        assert_eq!(wrong.apart(now), Some(ClockOffset { ahead_ms: 40_000, authors: 1 }));
    }

    #[test]
    fn an_offer_that_waited_for_its_first_listener_proves_nothing() {
        let (mut skew, later) = heard(&[90]);
        let at_once = Timestamp::MIN + Duration::from_hours(24);
        assert_eq!(skew.apart(at_once), None);
        skew.hear(later, PeerKey::from_bytes([0; 32]), later);
        assert_eq!(skew.apart(later), None);
        assert_eq!(skew.0.len(), 1);
    }
}
