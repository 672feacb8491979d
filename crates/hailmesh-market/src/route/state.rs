//! What the notes of a slot say of its route, and the terms in force (P30.7).

use std::sync::Arc;

use hailmesh_types::{Amount, Duration, GeoPoint, Money, StatementId, Timestamp};
use hailmesh_wire::route::{Change, ChangePlaces, Progress, RouteNote};
use hailmesh_wire::{Accept, Note, Request, Signed, tariff_of};

use crate::order::Waypoint;
use crate::ride::Agreement;

/// The stops and changes of a ride, decoded once. All but the last three fields follow from its notebook.
#[derive(Debug, Clone, Default)]
pub(crate) struct Route {
    /// The stops of the REQUEST, as far as this side has them.
    pub(super) stops: Vec<Waypoint>,
    /// In the order of their numbers.
    pub(super) changes: Vec<Proposal>,
    progress: Progress,
    /// The car has been at the stop that follows this.
    pub(super) reached: Option<Progress>,
    /// The rider's last quote.
    pub(super) draft: Option<Box<Draft>>,
    /// The last change that the driver's user was asked about.
    pub(super) announced: u8,
}

/// A change that the rider has signed.
#[derive(Debug, Clone)]
pub(super) struct Proposal {
    pub(super) note: Signed<Note>,
    pub(super) terms: Change,
    /// None once they are erased.
    pub(super) places: Option<ChangePlaces>,
    /// Whether the driver has accepted it, and that note.
    pub(super) answer: Option<(bool, Arc<[u8]>)>,
}

/// A change that is priced, and not signed yet.
#[derive(Debug, Clone)]
pub(super) struct Draft {
    pub(super) at: Timestamp,
    pub(super) after: Progress,
    pub(super) places: ChangePlaces,
    pub(super) dist: u32,
    pub(super) ride_time: Duration,
    pub(super) total: Amount,
}

/// A ride from its pickup on.
pub(super) struct Path {
    pub(super) points: Vec<GeoPoint>,
    /// How many of them are stops. At the others in between, the route has changed.
    pub(super) stops: u32,
}

impl Path {
    fn over<'a>(mut self, from: GeoPoint, stops: impl IntoIterator<Item = &'a Waypoint>) -> Self {
        // A leg without length would still cost a way to the road and back.
        if self.points.last() != Some(&from) {
            self.points.push(from);
        }
        for stop in stops {
            self.points.push(stop.point.0);
            self.stops += 1;
        }
        self
    }

    /// The whole ride, if it goes on from there to these places.
    pub(super) fn then(self, from: GeoPoint, places: &ChangePlaces) -> Self {
        let mut path = self.over(from, &places.via);
        path.points.push(places.to.point.0);
        path
    }
}

impl Route {
    /// Takes up a notebook: what this side keeps for itself, and the notes that count, places before changes.
    pub(crate) fn read<'a>(
        &mut self,
        own_stops: &[Waypoint],
        progress: Progress,
        notes: impl Iterator<Item = (&'a Signed<Note>, &'a RouteNote)>,
    ) {
        (self.stops, self.progress, self.changes) = (own_stops.to_vec(), progress, Vec::new());
        let mut known = Vec::new();
        for (note, content) in notes {
            match content {
                RouteNote::Stops(stops) => self.stops.clone_from(stops),
                RouteNote::Places(places) => known.push((note.id(), places)),
                RouteNote::Change(terms) => {
                    let places =
                        known.iter().find(|(id, _)| *id == terms.places).map(|(_, it)| (*it).clone());
                    self.changes.push(Proposal { note: note.clone(), terms: *terms, places, answer: None });
                }
                RouteNote::Answer(id, is_accepted) => {
                    if let Some(change) = self.changes.iter_mut().find(|change| change.note.id() == *id) {
                        change.answer = Some((*is_accepted, Arc::clone(note.bytes())));
                    }
                }
                RouteNote::Progress(_) => {}
            }
        }
    }

    pub(super) fn change(&self, number: u8) -> Option<&Proposal> {
        self.changes.get(usize::from(number.checked_sub(1)?))
    }

    /// The change in this note, unless it or a later one is answered.
    fn unanswered(&self, id: StatementId) -> Option<&Proposal> {
        self.changes.iter().rev().take_while(|it| it.answer.is_none()).find(|it| it.note.id() == id)
    }

    fn last_accepted(&self) -> Option<&Proposal> {
        self.changes.iter().rfind(|change| matches!(change.answer, Some((true, _))))
    }
}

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

    /// Whether the driver's node follows P30.
    pub(super) fn supports_routes(&self) -> bool {
        self.accept.body().ext.supports_routes()
    }

    pub(super) fn money(&self, amount: Amount) -> Money {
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
    pub(super) fn progress(&self) -> Progress {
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
            let start = Path { points: Vec::new(), stops: 0 };
            return Some(start.over(self.pickup()?.point, self.route.stops.get(passed)?));
        }
        let change = self.route.change(progress.route)?;
        let places = change.places.as_ref()?;
        Some(self.path_to(change.terms.after)?.over(places.from.0, places.via.get(passed)?))
    }
}
