//! Makes the itinerary of a ride.

use hailmesh_types::{Role, Text, Timestamp};
use hailmesh_wire::{ChangeProof, RideState};

use super::state::Proposal;
use super::view::{ChangeState, ChangeView, Itinerary};
use crate::journal::RideId;
use crate::marketplace::{Marketplace, Side};
use crate::order::Waypoint;
use crate::ride::Agreement;
use crate::shared::Shared;

impl Marketplace {
    /// The route of a ride; none when this node does not remember it, or has forgotten its statements.
    #[must_use]
    pub fn itinerary(&self, ride: RideId, now: Timestamp) -> Option<Itinerary> {
        let shared = &self.shared;
        let entry = shared.rides.get(&ride)?;
        let Some(slot) = entry.slot.filter(|_| entry.state != RideState::Requested) else {
            return Some(self.requested_itinerary(ride));
        };
        let one = shared.agreements.get(&slot)?;
        let mut view = Itinerary { to: shared.destination_of(one), ..one.itinerary() };
        view.can_change = view.is_supported
            && shared.may_sign_notes(one, now)
            && shared.changeable(ride).and_then(Agreement::next_change_number).is_ok();
        let pending = one.pending_change().filter(|_| one.role() == Role::Driver);
        if let Some((change, review)) =
            view.change.as_mut().zip(pending.and_then(|it| shared.review(one, it)))
        {
            change.own_total = review.is_low.then(|| one.money(review.own_total));
            change.runs_into_promise = review.runs_into_promise;
        }
        Some(view)
    }

    fn requested_itinerary(&self, ride: RideId) -> Itinerary {
        let mut view = Itinerary { is_supported: true, ..Itinerary::default() };
        match &self.side {
            Side::Driver(driver) => {
                if let Some(request) = driver.pending_request(ride) {
                    view.stops = request.ext.stop_count();
                    view.has_destination = request.drop_cell.is_some();
                }
            }
            Side::Rider(rider) => {
                if let Some(order) = rider.order_of(ride) {
                    let label = self.shared.prepared.drop_label(ride).unwrap_or_default();
                    view.to = order.request.to.map(|to| Waypoint::new(to.0, label));
                    view.has_destination = view.to.is_some();
                    (view.stops, view.via) = (order.via.len(), order.via.clone());
                    view.is_for_passenger = order.is_for_passenger;
                }
            }
            Side::Relay => {}
        }
        view
    }
}

impl Shared {
    /// The destination in force, with its label even if that is not sent yet.
    pub(super) fn destination_of(&self, one: &Agreement) -> Option<Waypoint> {
        one.labelled_destination(self.prepared.drop_label(one.bound.ride))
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
        Itinerary {
            stops: if in_force.is_some() { self.stops().len() } else { self.request.body().ext.stop_count() },
            via: self.stops().to_vec(),
            passed: progress.passed.into(),
            is_at_stop: self.is_firm() && self.route.reached == Some(progress),
            has_destination: in_force.is_some() || self.request.body().drop_cell.is_some(),
            to: self.labelled_destination(None),
            total: Some(self.money(self.fare())),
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
            via: last.places.as_ref().map(|places| places.via.clone()).unwrap_or_default(),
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
