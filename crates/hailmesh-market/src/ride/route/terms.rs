//! The route and the fare in force (P30.7).

use hailmesh_types::{Amount, Duration, GeoPoint, Money, StatementId};
use hailmesh_wire::route::{Progress, RouteNote};
use hailmesh_wire::{Accept, Request, tariff_of};

use super::state::{Path, Proposal};
use crate::order::Waypoint;
use crate::ride::Agreement;

impl Agreement {
    /// Whether a note of the other side counts.
    pub(crate) fn takes_route_note(&self, note: &RouteNote) -> bool {
        let route = &self.route;
        match note {
            RouteNote::Stops(stops) => {
                let is_first = route.stops.is_empty() && route.changes.is_empty();
                self.is_firm() && is_first && stops.len() == self.request.body().ext.stop_count()
            }
            RouteNote::Places(_) => self.is_firm(),
            RouteNote::Change(change) => usize::from(change.number) == route.changes.len() + 1,
            RouteNote::Answer(id, is_accepted) => route.unanswered(*id).is_some_and(|change| {
                // An answer that the bill has overtaken must agree with it.
                let (number, billed) = (change.terms.number, self.progress().route);
                self.complete.is_none() || number < billed || *is_accepted == (number == billed)
            }),
            RouteNote::Progress(_) => true,
        }
    }

    /// The last change that the driver has accepted: by its answer, or by a bill that came before the answer.
    pub(super) fn change_in_force(&self) -> Option<&Proposal> {
        let billed = self.complete.as_ref().and_then(|bill| bill.body().ext.billed_change());
        billed.and_then(|id| self.route.unanswered(id)).or_else(|| self.route.last_accepted())
    }

    /// The id of its note.
    pub(crate) fn change_id(&self) -> Option<StatementId> {
        self.change_in_force().map(|change| change.note.id())
    }

    /// The change that the driver can still answer.
    pub(super) fn pending_change(&self) -> Option<&Proposal> {
        self.route
            .changes
            .last()
            .filter(|last| last.answer.is_none() && self.is_firm() && self.complete.is_none())
    }

    /// Whether the driver can still answer a change.
    pub(crate) fn awaits_answer_to_change(&self) -> bool {
        self.pending_change().is_some()
    }

    /// Whether the driver's node follows P30.
    pub(super) fn supports_routes(&self) -> bool {
        self.accept.body().ext.supports_routes()
    }

    pub(crate) fn money(&self, amount: Amount) -> Money {
        Money { amount, currency: self.bound.currency }
    }

    /// The fare in force, without waiting.
    pub(crate) fn fare(&self) -> Amount {
        self.change_in_force().map_or(self.bound.fare, |change| change.terms.total)
    }

    /// The expected time of the ride in force.
    pub(crate) fn ride_time(&self) -> Duration {
        self.change_in_force().map_or(self.request.body().ride_time, |change| change.terms.ride_time)
    }

    /// REQUEST and ACCEPT as P9 reads them: with the figures and the total of the change in force (P30.8).
    pub(crate) fn terms(&self) -> (Request, Accept) {
        let (mut request, mut accept) = (self.request.body().clone(), self.accept.body().clone());
        if let Some(Proposal { terms, .. }) = self.change_in_force() {
            let for_waiting = request.max_fare.saturating_sub(accept.fare);
            request.max_fare = terms.total.checked_add(for_waiting).unwrap_or(Amount::MAX);
            (request.dist, request.ride_time, accept.fare) = (terms.dist, terms.ride_time, terms.total);
        }
        (request, accept)
    }

    /// The total of a change with these figures. A fare that was agreed below the tariff keeps its share (P30.5).
    pub(super) fn total_for(&self, dist: u32, ride_time: Duration) -> Option<Amount> {
        let (tariff, request) = (tariff_of(self.offer.body())?, self.request.body());
        let step = request.ext.cash_step();
        let fare =
            |dist, time| tariff.fare(dist, time, Duration::ZERO).ok().map(|fare| step.round(fare.total));
        let (new, old) = (fare(dist, ride_time)?, fare(request.dist, request.ride_time)?);
        if self.bound.fare >= old {
            return Some(new);
        }
        let share = u128::from(new.minor()) * u128::from(self.bound.fare.minor()) / u128::from(old.minor());
        Some(step.round(Amount::from_minor(share.try_into().ok()?).ok()?))
    }

    /// The stops in force, with those that are passed.
    pub(crate) fn stops(&self) -> &[Waypoint] {
        match self.change_in_force() {
            Some(change) => change.places.as_ref().map_or(&[], |places| &places.via),
            None => &self.route.stops,
        }
    }

    /// The destination of the change in force.
    pub(crate) fn changed_destination(&self) -> Option<&Waypoint> {
        Some(&self.change_in_force()?.places.as_ref()?.to)
    }

    /// How far the car has come on the route in force.
    pub(crate) fn progress(&self) -> Progress {
        let route = self.change_in_force().map_or(0, |change| change.terms.number);
        let known = self.route.progress;
        let is_valid = known.route == route && usize::from(known.passed) <= self.stops().len();
        if is_valid { known } else { Progress { route, passed: 0 } }
    }

    pub(crate) fn next_stop(&self) -> Option<GeoPoint> {
        self.stops().get(usize::from(self.progress().passed)).map(|stop| stop.point.0)
    }

    /// The ride from its pickup up to there. A change follows a route with a lower number, so this ends.
    pub(super) fn path_to(&self, progress: Progress) -> Option<Path> {
        let passed = ..usize::from(progress.passed);
        if progress.route == 0 {
            let start = Path { points: Vec::new(), stops: Vec::new() };
            return Some(start.over(self.pickup()?.point, self.route.stops.get(passed)?));
        }
        let change = self.route.change(progress.route)?;
        let places = change.places.as_ref()?;
        Some(self.path_to(change.terms.after)?.over(places.from.0, places.via.get(passed)?))
    }
}
