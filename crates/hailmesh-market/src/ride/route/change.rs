//! A rider prices a change, and signs it (P30.5).

use hailmesh_types::{Amount, Duration, Private, Role, Timestamp};
use hailmesh_wire::route::{CHANGES_MAX, Change, ChangePlaces, RouteNote};
use hailmesh_wire::{FareKind, NoteContent, RideState};

use super::state::Draft;
use super::stops::as_text;
use super::{ChangeQuote, NewRoute};
use crate::codes::Refusal;
use crate::context::Context;
use crate::journal::RideId;
use crate::matching::RIDE_MAX_M;
use crate::order::{STOPS_MAX, Waypoint};
use crate::ride::{Agreement, Rides, RidesMut, RidesView};

/// For so long a quote can be signed, though the car has moved on.
const QUOTE_LIFE: Duration = Duration::from_mins(2);

fn is_same_route(left: &ChangePlaces, right: &ChangePlaces) -> bool {
    left.via == right.via && left.to == right.to
}

impl Agreement {
    pub(super) fn next_change_number(&self) -> Result<u8, Refusal> {
        let last = self.route.changes.last().map_or(0, |change| change.terms.number);
        if last < CHANGES_MAX { Ok(last + 1) } else { Err(Refusal::TooManyChanges) }
    }
}

impl Rides {
    /// The agreement of a rider who is on board for a fixed fare, and has no bill.
    pub(super) fn changeable(&self, ride: RideId, context: &Context) -> Result<&Agreement, Refusal> {
        if context.role() != Some(Role::Rider) {
            return Err(Refusal::RidersOnly);
        }
        match self.agreements.get(&self.firm_slot(ride, &[RideState::InProgress])?) {
            None => Err(Refusal::UnknownRide { ride }),
            Some(agreement) if agreement.complete.is_some() => Err(Refusal::ChangeAfterBill),
            Some(agreement) if agreement.accept.body().fare_kind == FareKind::Metered => {
                Err(Refusal::ChangeMetered)
            }
            Some(agreement) => Ok(agreement),
        }
    }
}

impl RidesView<'_> {
    /// Refuses a change of the route that this rider cannot sign now.
    pub(crate) fn check_change(&self, agreement: &Agreement, now: Timestamp) -> Result<(), Refusal> {
        self.rides.changeable(agreement.bound.ride, self.context)?;
        if !agreement.supports_routes() {
            return Err(Refusal::ChangeUnsupported);
        }
        if !self.may_sign_notes(agreement, now) {
            return Err(Refusal::MessagesClosed);
        }
        agreement.next_change_number().map(drop)
    }

    fn draft_change(
        &self,
        now: Timestamp,
        agreement: &Agreement,
        route: &NewRoute,
    ) -> Result<Draft, Refusal> {
        let (count, after) = (route.via.len(), agreement.progress());
        let to =
            route.to.clone().or_else(|| self.rides.destination_of(agreement)).filter(|_| count <= STOPS_MAX);
        let (to, behind) = to.zip(agreement.path_to(after)).ok_or(Refusal::BadStops { count })?;
        let car = agreement
            .seen
            .filter(|car| agreement.boarded_at.is_some_and(|at| car.at > at))
            .map(|car| car.point.0);
        let from = car.or(behind.points.last().copied()).unwrap_or(to.point.0);
        let places = ChangePlaces {
            salt: Private([0; 16]),
            from: Private(from),
            via: route.via.iter().map(Waypoint::shortened).collect(),
            to: to.shortened(),
        };
        let path = behind.then(from, &places);
        let (dist, ride_time) = self.estimator.estimate_path(
            &path.points,
            path.stop_count(),
            agreement.request.body().class,
            agreement.request.body().issued,
        );
        let total =
            agreement.total_for(dist, ride_time).filter(|_| dist < RIDE_MAX_M).ok_or(Refusal::RideTooLong)?;
        Ok(Draft { at: now, after, places, dist, ride_time, total })
    }

    /// The last quote if it is for this route and still holds, or else a new one.
    fn quoted_change(&self, agreement: &Agreement, route: &NewRoute) -> Result<Draft, Refusal> {
        let fresh = self.draft_change(self.context.now(), agreement, route)?;
        let holds = |last: &&Draft| {
            self.context.now() <= last.at + QUOTE_LIFE && is_same_route(&last.places, &fresh.places)
        };
        Ok(agreement.route.draft.as_deref().filter(holds).cloned().unwrap_or(fresh))
    }
}

impl RidesMut<'_> {
    pub(crate) fn quote_change(
        &mut self,
        now: Timestamp,
        ride: RideId,
        route: &NewRoute,
    ) -> Result<ChangeQuote, Refusal> {
        let agreement = self.rides.changeable(ride, self.context)?;
        agreement.next_change_number()?;
        let (slot, draft) = (agreement.slot(), self.view().draft_change(now, agreement, route)?);
        let quote = ChangeQuote {
            total: agreement.money(draft.total),
            before: agreement.money(agreement.fare()),
            dist_m: draft.dist,
            ride_time: draft.ride_time,
            is_supported: agreement.supports_routes(),
        };
        if let Some(agreement) = self.rides.agreements.get_mut(&slot) {
            agreement.route.draft = Some(Box::new(draft));
        }
        Ok(quote)
    }

    pub(super) fn sign_change(
        &mut self,
        ride: RideId,
        route: &NewRoute,
        total: Amount,
    ) -> Result<(), Refusal> {
        let salt = Private(self.context.random());
        let agreement = self.rides.changeable(ride, self.context)?;
        if !agreement.supports_routes() {
            return Err(Refusal::ChangeUnsupported);
        }
        let Draft { after, places, dist, ride_time, total: quoted, .. } =
            self.view().quoted_change(agreement, route)?;
        let standing = agreement.pending_change().or_else(|| agreement.change_in_force());
        let signed = standing.filter(|last| last.terms.total == total).and_then(|last| last.places.as_ref());
        if signed.is_some_and(|signed| is_same_route(signed, &places)) {
            return Ok(());
        }
        self.view().check_change(agreement, self.context.now())?;
        let (slot, number, mut book) =
            (agreement.slot(), agreement.next_change_number()?, agreement.notebook());
        if quoted != total {
            return Err(Refusal::ChangeTotalDiffers { sum: agreement.money(quoted) });
        }
        let places = RouteNote::Places(ChangePlaces { salt, ..places });
        let places = self.view().sign_note(slot, &mut book, NoteContent::Route(places))?;
        let change = Change { number, after, dist, ride_time, total, places };
        self.view().sign_note(slot, &mut book, NoteContent::Route(RouteNote::Change(change)))?;
        self.keep_notes(slot, &book);
        Ok(())
    }

    pub(super) fn send_change_as_text(&mut self, ride: RideId, route: &NewRoute) -> Result<(), Refusal> {
        let agreement = self.rides.changeable(ride, self.context)?;
        let Draft { places, total, .. } = self.view().quoted_change(agreement, route)?;
        self.send_note(
            agreement.slot(),
            as_text(places.via.iter().chain([&places.to]), Some(agreement.money(total))),
        )
    }
}
