//! What the notes of a slot say of its route.

use std::sync::Arc;

use hailmesh_types::{Amount, Duration, GeoPoint, StatementId, Timestamp};
use hailmesh_wire::route::{Change, ChangePlaces, Progress, RouteNote};
use hailmesh_wire::{Note, Signed};

use crate::order::Waypoint;

/// The stops and changes of a ride, decoded once. All but the last three fields follow from its notebook.
#[derive(Debug, Clone, Default)]
pub(crate) struct Route {
    /// The stops of the REQUEST, as far as this side has them.
    pub(super) stops: Vec<Waypoint>,
    /// In the order of their numbers.
    pub(super) changes: Vec<Proposal>,
    pub(super) progress: Progress,
    /// The car has been at the stop that follows this.
    pub(crate) reached: Option<Progress>,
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
    /// Those of them that are stops. At the others in between, the route has changed.
    pub(super) stops: Vec<Waypoint>,
}

impl Path {
    pub(super) fn over<'a>(mut self, from: GeoPoint, stops: impl IntoIterator<Item = &'a Waypoint>) -> Self {
        // A leg without length would still cost a way to the road and back.
        if self.points.last() != Some(&from) {
            self.points.push(from);
        }
        for stop in stops {
            self.points.push(stop.point.0);
            self.stops.push(stop.clone());
        }
        self
    }

    pub(super) fn stop_count(&self) -> u32 {
        self.stops.len().try_into().unwrap_or(u32::MAX)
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
    pub(super) fn unanswered(&self, id: StatementId) -> Option<&Proposal> {
        self.changes.iter().rev().take_while(|it| it.answer.is_none()).find(|it| it.note.id() == id)
    }

    pub(super) fn last_accepted(&self) -> Option<&Proposal> {
        self.changes.iter().rfind(|change| matches!(change.answer, Some((true, _))))
    }
}
