//! Makes the itinerary of a ride.

use hailmesh_types::{Role, Text, Timestamp};
use hailmesh_wire::ChangeProof;

use super::state::Proposal;
use super::view::{ChangeState, ChangeView, Itinerary};
use crate::journal::RideId;
use crate::order::Waypoint;
use crate::ride::{Agreement, Rides, RidesView};

impl Rides {
    /// The label that the user has given to the destination of a ride without an agreement.
    pub(crate) fn prepared_drop_label(&self, ride: RideId) -> Text<200> {
        self.prepared.drop_label(ride).unwrap_or_default()
    }

    /// The destination in force, with its label even if that is not sent yet.
    pub(super) fn destination_of(&self, agreement: &Agreement) -> Option<Waypoint> {
        agreement.labelled_destination(self.prepared.drop_label(agreement.bound.ride))
    }
}

impl RidesView<'_> {
    /// The route of an agreed ride.
    pub(crate) fn itinerary(&self, agreement: &Agreement, now: Timestamp) -> Itinerary {
        let mut view = Itinerary { to: self.rides.destination_of(agreement), ..agreement.itinerary() };
        view.can_change = self.check_change(agreement, now).is_ok();
        let pending = agreement.pending_change().filter(|_| agreement.role() == Role::Driver);
        if let Some((change, review)) =
            view.change.as_mut().zip(pending.and_then(|it| self.review(agreement, it)))
        {
            change.own_total = review.is_low.then(|| agreement.money(review.own_total));
            change.runs_into_promise = review.runs_into_promise;
        }
        view
    }
}

impl Agreement {
    fn labelled_destination(&self, unsent: Option<Text<200>>) -> Option<Waypoint> {
        let label = || self.notebook().drop_label().or(unsent).unwrap_or_default();
        self.changed_destination().cloned().or_else(|| Some(Waypoint::new(self.destination()?, label())))
    }

    /// What follows from its records.
    pub(crate) fn itinerary(&self) -> Itinerary {
        let (in_force, progress) = (self.change_in_force(), self.progress());
        let behind = in_force.and_then(|change| self.path_to(change.terms.after));
        Itinerary {
            earlier_stops: behind.map_or_default(|path| path.stops),
            stops: if in_force.is_some() { self.stops().len() } else { self.request.body().ext.stop_count() },
            via: self.stops().to_vec(),
            passed: progress.passed.into(),
            is_at_stop: self.is_firm() && self.route.reached == Some(progress),
            has_destination: in_force.is_some() || self.request.body().drop_cell.is_some(),
            to: self.labelled_destination(None),
            total: Some(self.money(self.fare())),
            is_by_taximeter: self.is_by_taximeter(),
            is_supported: self.supports_routes(),
            can_change: false,
            is_for_passenger: self.is_for_passenger(),
            change: self.route.changes.split_last().map(|(last, earlier)| self.change_view(last, earlier)),
            proof: in_force.and_then(|it| Some(ChangeProof::new(it.note.bytes(), &it.answer.as_ref()?.1))),
        }
    }

    fn change_view(&self, last: &Proposal, earlier: &[Proposal]) -> ChangeView {
        let state = match last.answer {
            _ if self.change_id() == Some(last.note.id()) => ChangeState::Accepted,
            Some(_) => ChangeState::Declined,
            None if self.pending_change().is_some() => ChangeState::Pending,
            None => ChangeState::Lapsed,
        };
        let before = earlier.iter().rfind(|change| matches!(change.answer, Some((true, _))));
        ChangeView {
            number: last.terms.number,
            state,
            via: last.places.as_ref().map_or_default(|places| places.via.clone()),
            to: last.places.as_ref().map(|places| places.to.clone()),
            total: self.money(last.terms.total),
            before: self.money(before.map_or(self.bound.fare, |change| change.terms.total)),
            dist_m: last.terms.dist,
            ride_time: last.terms.ride_time,
            own_total: None,
            runs_into_promise: false,
        }
    }
}
