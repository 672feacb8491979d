//! Drivers who decide by hand (P5.8, P5.15): how many phones ring at once, and how long an ACCEPT waits for a better one.
//!
//! Most people answer within seconds, and most accept. So the rider begins with the best driver and asks more only as
//! time passes. An ACCEPT binds its driver, so the rider keeps it waiting only briefly, and only for a better car.

use hailmesh_types::{Duration, Timestamp};

use super::{Pause, Planner, Question};
use crate::matching::DECISION_PERIOD;
use crate::rider::asked::Asked;
use crate::rider::choice::Ranked;
use crate::rider::search::Search;

/// The time in which a driver who looks at the phone answers. After it the rider asks [`DECIDING_MAX`] drivers.
pub(in crate::rider) const ANSWER_TIME: Duration = Duration::from_secs(8);
/// How long after [`ANSWER_TIME`] the rider still waits for a better car. Then it takes the next ACCEPT.
const WIDENED_CHOICE_TIME: Duration = Duration::from_secs(3);
/// The maximum number of drivers who decide at once, until several have declined.
const DECIDING_MAX: usize = 4;
/// How many REQUESTs can wait behind those of other riders, before they count against K.
pub(in crate::rider) const QUEUED_MAX: usize = 12;
/// A car that is better by this much is asked at once, and is worth keeping an ACCEPT waiting. Closer cars are equal.
const BETTER_BY_MIN: Duration = Duration::from_secs(15);
/// A car that is better by this much is still asked after another one has accepted.
pub(in crate::rider) const FAR_BETTER_BY_MIN: Duration = Duration::from_mins(2);
/// Such a car's link may be the slowest, whatever the rider's is: three round trips of a second, and a margin.
pub(in crate::rider) const SLOWEST_ANSWER_TIME: Duration = Duration::from_millis(3_500);

fn is_clearly_better(cost: u64, than: u64) -> bool {
    cost.saturating_add(BETTER_BY_MIN.as_millis().into()) <= than
}

fn is_far_better(cost: u64, than: u64) -> bool {
    cost.saturating_add(FAR_BETTER_BY_MIN.as_millis().into()) <= than
}

impl<'a> Planner<'_, 'a> {
    /// A search with a pending ACCEPT asks only a far better car, and confirms once no better one may still accept.
    pub(super) fn weigh_pending_accept(&mut self) -> Result<(), Pause> {
        let Self { search, now, .. } = *self;
        let Some(pending) = search.stage.pending_accept() else { return Ok(()) };
        if let Some(car) = self.far_better_car(&pending.asked).filter(|_| now < pending.until) {
            if self.fit_window().is_ok() {
                self.ask(Question::Request { limit: None }, car);
            }
            return Err(Pause { until: Some(pending.until.min(now + DECISION_PERIOD)) });
        }
        let until = search.awaits_better(&pending.asked, now).filter(|_| now < pending.until);
        self.confirms = until.is_none();
        Err(Pause { until: until.map(|until| until.min(pending.until)) })
    }

    /// After a gap in the signal, an ACCEPT may answer a REQUEST of last resort. Where a crowd competes, any ACCEPT is good.
    fn far_better_car(&self, than: &Asked) -> Option<&'a Ranked> {
        let Self { search, cars, link, now, .. } = *self;
        let is_in_crowd = link.is_congested() && search.has_met_busy_car;
        let may_ask =
            !is_in_crowd && search.escalation(now) == 0 && search.unanswered_count(now) < DECIDING_MAX;
        cars.ranked.iter().find(|car| car.booked.key() != than.offer.key()).filter(|best| {
            may_ask
                && is_far_better(best.preference(), than.preference)
                && best.due <= now
                && search.has_room_for(best, now)
        })
    }
}

impl Search {
    /// The open REQUESTs that are, or will soon be, on a driver's screen or first in a car's queue.
    pub(super) fn deciding(&self, now: Timestamp) -> impl Iterator<Item = &Asked> + Clone {
        self.asks
            .values()
            .filter(move |asked| asked.takes_time() && !asked.is_queued && asked.is_awaited(now))
    }

    /// How many open REQUESTs count against K: not those that wait for a person.
    pub(super) fn unanswered_count(&self, now: Timestamp) -> usize {
        let queued = self.asks.values().filter(|asked| asked.is_queued).count();
        self.asks.len() - self.deciding(now).count() - queued.min(QUEUED_MAX)
    }

    /// When the rider asks further drivers.
    pub(super) fn widens_at(&self, now: Timestamp) -> Option<Timestamp> {
        let first = self.deciding(now).map(|asked| asked.request.body().issued).min()?;
        // The answers of a gap in the signal are lost, so its time counts against no driver.
        let first = first.max(self.informed).max(self.online_since.unwrap_or(first));
        Some(first + ANSWER_TIME)
    }

    /// Whether a node is about to answer. That takes a moment, so no phone rings meanwhile.
    pub(super) fn awaits_node(&self, now: Timestamp) -> bool {
        self.asks.values().any(|asked| !asked.takes_time() && asked.is_awaited(now))
    }

    /// Whether the drivers who are deciding leave room for this one.
    pub(super) fn has_room_for(&self, car: &Ranked, now: Timestamp) -> bool {
        let Some(widened) = self.widens_at(now) else { return true };
        let count = self.deciding(now).count();
        // A decline restarts the time of the first driver. So from the first one on, two more phones ring for each
        // further decline, and for each answer time that the rider has waited.
        let waited = now.millis_since(self.started) / u64::from(ANSWER_TIME.as_millis());
        let steps = self.decline_count.saturating_add(waited as usize).min(DECIDING_MAX);
        if self.decline_count > 0 && count + 1 < 2 * steps {
            return true;
        }
        if now >= widened
            || self.deciding(now).all(|asked| is_clearly_better(car.preference(), asked.preference))
        {
            return count < DECIDING_MAX || !car.is_human();
        }
        // Two equal cars ring together: whichever driver is quicker, the rider loses nothing.
        let is_equal =
            |asked: &Asked| car.is_human() && !is_clearly_better(asked.preference, car.preference());
        self.deciding(now).all(is_equal) && count < 2
    }

    /// Until when a better car than this one may still accept.
    fn awaits_better(&self, than: &Asked, now: Timestamp) -> Option<Timestamp> {
        // Where cars stay silent, one that has said nothing yet is unlikely to exist. But lost messages look the
        // same, so a far better car keeps its usual time.
        let are_answering = self.escalation(now) == 0;
        let answer_due = |asked: &Asked| {
            let sent = asked.request.body().issued;
            let usual = asked.is_awaited(now).then(|| asked.silent_at().unwrap_or(sent + ANSWER_TIME));
            usual.max(
                (is_far_better(asked.preference, than.preference)
                    && are_answering
                    && !asked.offer.is_background())
                .then(|| sent + SLOWEST_ANSWER_TIME),
            )
        };
        let is_worth_waiting = |asked: &Asked| {
            are_answering || asked.takes_time() || is_far_better(asked.preference, than.preference)
        };
        let awaited = self.asks.values().filter(|asked| !asked.is_queued && is_worth_waiting(asked));
        let better = awaited.filter(|asked| is_clearly_better(asked.preference, than.preference));
        let answered = better.filter_map(answer_due).max()?;
        let latest = self
            .widens_at(now)
            .map_or(answered, |widened| if than.human { widened + WIDENED_CHOICE_TIME } else { widened });
        Some(answered.min(latest)).filter(|until| now < *until)
    }
}
