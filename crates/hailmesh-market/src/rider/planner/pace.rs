//! The stages from a picked car to its REQUEST: the open REQUESTs (P5.14) and the window (P12.4) must leave room and time.

use hailmesh_types::Duration;

use super::deciding::FAR_BETTER_BY_MIN;
use super::{Pause, Planner, Question};
use crate::matching::DECISION_PERIOD;
use crate::peers::link::LinkState;
use crate::rider::choice::Ranked;

impl<'a> Planner<'_, 'a> {
    /// At most K REQUESTs are without an answer, until silence escalates the search.
    pub(super) fn limit_open_requests(&self) -> Result<(), Pause> {
        let Self { search, now, .. } = *self;
        let has_room = search.escalation(now) > 0 || search.unanswered_count(now) < search.hedge_max;
        has_room.then_some(()).ok_or_else(|| self.pause_for_answers())
    }

    /// A REQUEST without an answer has some time to itself. Drivers who decide have their own pauses (P5.15).
    pub(super) fn keep_pace(&self, car: &Ranked) -> Result<(), Pause> {
        let last = self.search.last_request.filter(|_| !self.rings(car) && !self.search.asks.is_empty());
        let until = last.map(|last| last + self.interval(car)).filter(|until| self.now < *until);
        until.map_or(Ok(()), |_| Err(Pause { until }))
    }

    /// A WAIT ends an exchange, but the driver's answer still has to cross a congested link.
    pub(super) fn fit_window(&mut self) -> Result<(), Pause> {
        let deferred = self.search.asks.values().filter(|asked| asked.human && asked.waits);
        if self.link.room > if self.link.is_congested() { deferred.count() } else { 0 } {
            return Ok(());
        }
        self.lacks_room = true;
        Err(Pause { until: Some(self.now + DECISION_PERIOD.max(self.link.round_trip.half())) })
    }

    pub(super) fn request(&mut self, car: &'a Ranked) -> Pause {
        // A car that is asked early because it may be near is to agree only if it is near.
        let is_early = self.cars.may_lack_better && car.may_be_nearer();
        let limit = self.limit_for(car).into_iter().chain(is_early.then_some(FAR_BETTER_BY_MIN)).min();
        // On a congested link, a refusal would cost the rider its turn (P12.4).
        self.ask(Question::Request { limit: limit.filter(|_| !self.link.is_congested()) }, car);
        let interval = if car.booked.is_background() { Duration::ZERO } else { self.interval(car) };
        Pause { until: Some(self.now + interval) }
    }

    fn rings(&self, car: &Ranked) -> bool {
        car.is_human() && self.search.escalation(self.now) == 0
    }

    /// The time from one REQUEST to the next while the first has no answer (P5.8). Each escalation halves it.
    fn interval(&self, car: &Ranked) -> Duration {
        let Self { search, link, now, .. } = *self;
        // Rivals take the cars here, and after a long round trip the rider hears of that late.
        let is_racing =
            link.has_long_round_trip() && search.has_met_busy_car && link.state == LinkState::Clear;
        let answer_times = search.asks.values().filter(|_| !is_racing).map(|asked| asked.answer_time);
        let step = answer_times.fold(search.hedge_step, Duration::max);
        let interval = Duration::from_millis(step.as_millis() >> search.escalation(now));
        if self.rings(car) { interval.min(DECISION_PERIOD) } else { interval }
    }
}
