//! A driver who is going somewhere (P32.6). It waits where it is, and has a new goal as soon as it has reached one.

use hailmesh_market::Action;
use hailmesh_market::rules::Heading;
use hailmesh_types::GeoPoint;

use super::{DriverPerson, Task};
use crate::city::host::Host;
use crate::city::shared::Shared;
use crate::draws::Draws;
use crate::roads::Junction;

/// In a town of one cell, no draw gives a goal elsewhere.
const GOAL_DRAWS_MAX: usize = 8;

/// Where a driver is going.
#[derive(Clone, Copy)]
pub(super) struct Goal {
    place: GeoPoint,
    heading: Heading,
    /// How far the place was when the car set out for its ride, metres.
    before_m: Option<f64>,
}

impl DriverPerson {
    /// Counts a ride that has reached its destination.
    pub(super) fn count_heading_ride(&mut self, shared: &Shared) {
        if let (Task::Paying(trip), Some(Goal { place, before_m: Some(before_m), .. })) =
            (&self.task, self.goal)
        {
            self.heading_rides.add(before_m - shared.roads().point(trip.leg.to).distance_m(place));
        }
    }
}

impl Host {
    /// A driver whose node has ended the heading chooses the next goal.
    pub(super) fn renew_goal(&mut self, shared: &Shared, at_ms: u64) {
        if self.driver().goal.is_some() && !self.is_heading() {
            self.driver().goal = None;
            let at = self.driver().at(shared, at_ms);
            self.choose_goal(shared, at_ms, at);
        }
    }

    /// Notes how far the goal is at the start of a ride that the heading has let through.
    pub(super) fn note_way_to_goal(&mut self, shared: &Shared, from: Junction) {
        let is_heading = self.is_heading();
        if let Some(goal) = &mut self.driver().goal {
            goal.before_m = is_heading.then(|| shared.roads().point(from).distance_m(goal.place));
        }
    }

    fn is_heading(&self) -> bool {
        self.market.as_ref().is_some_and(|market| market.heading().is_some())
    }

    /// Gives the node the driver's goal, or a new one: the destination of any request.
    pub(super) fn choose_goal(&mut self, shared: &Shared, at_ms: u64, at: Junction) {
        if !Draws::of(shared.seed, 0x60a1, self.id.into(), 0).chance(shared.options.heading) {
            return;
        }
        let now = self.clock.reads(at_ms);
        let is_ahead =
            |goal: &Goal| now < goal.heading.until && !goal.heading.is_reached_at(shared.roads().point(at));
        let mut draws = Draws::of(shared.seed, 0x60a2, self.id.into(), at_ms);
        let draw = |_| {
            let count = u32::try_from(shared.scenario.requests.len()).ok().filter(|count| *count > 0)?;
            let place = shared.roads().point(shared.request(draws.between(1, count) - 1).to_junction);
            Some(Goal { place, heading: Heading::toward(place, now), before_m: None })
        };
        let goal = self.driver().goal.into_iter().chain((0..GOAL_DRAWS_MAX).filter_map(draw)).find(is_ahead);
        self.driver().goal = goal;
        self.execute(shared, at_ms, Action::Head(goal.map(|goal| goal.heading)));
    }
}
