//! What a marketplace shows of one ride beyond its view: details, notes and route.

use hailmesh_types::{Class, Duration, GeoPoint, Money, Private, Timestamp};
use hailmesh_wire::{RideState, tariff_of};

use super::{Marketplace, Side};
use crate::codes::{Refusal, WaitsFor};
use crate::command::{Completion, TaximeterReading};
use crate::journal::{Record, RideId};
use crate::matching::{desk_pickup_at, desk_priced_at};
use crate::order::Waypoint;
use crate::ride::agreement::Agreement;
use crate::ride::details::RideDetails;
use crate::ride::fare::Fare;
use crate::ride::notes::RideNotes;
use crate::ride::possible::PossibleAction;
use crate::ride::route::{ChangeQuote, Itinerary, NewRoute};
use crate::rider::Rider;

impl Marketplace {
    /// What a rider's search [waits for](RideDetails::waits_for). No event tells of a change.
    #[must_use]
    pub fn waits_for(&self, ride: RideId) -> Option<&WaitsFor> {
        let Side::Rider(rider) = &self.side else { return None };
        rider.waits_for(ride)
    }

    /// The [agreement](crate::RideView::agreement) of an open ride, without the cost of its view.
    #[must_use]
    pub fn agreement_of(&self, ride: RideId) -> Option<hailmesh_types::AgreementId> {
        Some(self.shared.rides.agreement_of(ride)?.bound.agreement)
    }

    /// The details of a ride; none when this node does not remember it, or has forgotten its statements.
    pub(super) fn details(&self, ride: RideId, now: Timestamp) -> Option<RideDetails> {
        let shared = &self.shared;
        let mut details = shared.view().details(ride, now)?;
        let agreement = shared.rides.agreement_of(ride);
        details.is_asking = matches!(&self.side, Side::Rider(rider) if rider.is_asking(ride));
        details.is_declined = matches!(&self.side, Side::Rider(rider) if rider.is_declined(ride));
        details.waits_for = self.waits_for(ride).cloned();
        details.fare = self.fare(ride);
        if let Side::Driver(driver) = &self.side
            && let Some(request) = driver.pending_request(ride)
        {
            details.pickup_cell = Some(Private(request.pickup_cell));
            if agreement.is_none() {
                details.is_finishing_another_ride = driver.chain.on_board.is_some();
            }
            details.is_by_taximeter = driver.is_asked_by_taximeter(&shared.context, &shared.coop, ride);
            details.drop_cell = request.drop_cell.map(Private);
            if agreement.is_none() {
                details.actions = vec![PossibleAction::Accept, PossibleAction::Decline];
                details.actions.extend((!details.is_by_taximeter).then_some(PossibleAction::Counter));
            }
            details.pickup_at = desk_pickup_at(request);
            details.period = driver.period_name_of(&shared.context, &shared.signing, &shared.coop, request);
        }
        let Some(agreement) = agreement else { return Some(details) };
        details.period = self.period_name(agreement);
        if let Side::Rider(rider) = &self.side {
            details.watch =
                shared.view().watch_facts(now, agreement, rider.verdicts(shared.view(), now, agreement));
            details.delay = Rider::delay(shared.view(), now, agreement);
            details.is_delayed = details.delay.is_some();
            shared.view().add_rider_details(&mut details, agreement);
        }
        Some(details)
    }

    /// The rides in which an action is possible now, the newest first.
    #[must_use]
    pub fn rides_with_action(&self, action: PossibleAction, now: Timestamp) -> Vec<RideId> {
        let rides = &self.shared.rides;
        let may_change = |ride: RideId| {
            rides.agreement_of(ride).is_none_or(|it| it.ended.is_none() || it.takes_notes(now))
        };
        let lists_it = |ride| self.ride(ride, now).is_some_and(|view| view.details.actions.contains(&action));
        rides
            .iter()
            .rev()
            .map(|(ride, _)| *ride)
            .filter(|ride| may_change(*ride) && lists_it(*ride))
            .collect()
    }

    /// The total that a bill with these figures would have now, and that total before it is rounded. It puts nothing out.
    ///
    /// # Errors
    /// Why no such bill can be sent.
    pub fn preview_bill(
        &self,
        ride: RideId,
        reading: Option<TaximeterReading>,
        figures: Completion,
    ) -> Result<[Money; 2], Refusal> {
        let Side::Driver(driver) = &self.side else { return Err(Refusal::DriversOnly) };
        let slot = self.shared.view().permit(ride, PossibleAction::Complete)?;
        let agreement = self.shared.rides.agreement(&slot).ok_or(Refusal::UnknownRide { ride })?;
        let draft = driver.draft_bill(self.shared.view(), agreement, reading, figures)?;
        Ok([draft.fare.total, draft.exact_total].map(|amount| agreement.money(amount)))
    }

    /// What a ride costs, with the meaning of that sum. None for a search, and for an unknown ending.
    fn fare(&self, ride: RideId) -> Option<Fare> {
        let shared = &self.shared;
        if shared.rides.get(&ride)?.state != RideState::Requested {
            let agreement = shared.rides.agreement_of(ride)?;
            let fare = Fare { period: self.period_name(agreement), ..agreement.fare_shown() };
            return (agreement.state() != RideState::Unknown).then_some(fare);
        }
        let Side::Driver(driver) = &self.side else { return None };
        let (_, wanted) = driver.wanted(ride)?;
        let period = driver.period_name_of(
            &shared.context,
            &shared.signing,
            &shared.coop,
            driver.pending_request(ride)?,
        );
        let is_by_taximeter = driver.is_asked_by_taximeter(&shared.context, &shared.coop, ride);
        let sum = Money { amount: wanted.fare, currency: wanted.currency };
        Some(Fare::asked(sum, is_by_taximeter, wanted.trip.is_some(), period))
    }

    fn period_name(&self, agreement: &Agreement) -> Option<String> {
        let tariff = tariff_of(agreement.offer.body())?;
        let priced_at = desk_priced_at(agreement.request.body()).unwrap_or(agreement.offer.body().issued);
        if let Side::Driver(driver) = &self.side {
            return driver.period_name(&self.shared.coop, tariff, priced_at);
        }
        let prices = self.shared.coop.prices(agreement.request.body().class)?;
        Some(prices.periods.period_of(tariff, &prices.usual, priced_at)?.name().to_owned())
    }

    /// The earliest time at which a rider's node can have a verdict on the car of a ride, or can count that car as
    /// silent, unless the ride changes. The time may be past.
    #[must_use]
    pub fn verdicts_hold_until(&self, ride: RideId) -> Option<Timestamp> {
        let Side::Rider(rider) = &self.side else { return None };
        rider.verdicts_hold_until(self.shared.view(), self.shared.rides.agreement_of(ride)?)
    }

    /// The ride that a record of the journal changes.
    #[must_use]
    pub fn ride_changed_by(&self, record: &Record) -> Option<RideId> {
        let (Record::Statement { slot, .. } | Record::Secret { slot, .. } | Record::Progress { slot, .. }) =
            record
        else {
            return None;
        };
        Some(self.shared.rides.agreement(slot)?.bound.ride)
    }

    /// The length in metres and the time that a REQUEST with this pickup, stops and destination would state (P4.5).
    #[must_use]
    pub fn estimate_ride(&self, points: &[GeoPoint], class: Class) -> (u32, Duration) {
        self.estimate_ride_at(points, class, self.shared.context.now())
    }

    /// Estimates the metres and the duration of a ride that starts at this time.
    #[must_use]
    pub fn estimate_ride_at(&self, points: &[GeoPoint], class: Class, start: Timestamp) -> (u32, Duration) {
        self.shared.estimator.estimate_route(points, class, start)
    }

    /// What a ride would cost with another route from here on. It puts nothing out.
    ///
    /// # Errors
    /// Why the ride cannot be changed so.
    pub fn quote_change(
        &mut self,
        now: Timestamp,
        ride: RideId,
        route: &NewRoute,
    ) -> Result<ChangeQuote, Refusal> {
        self.shared.rides_mut().quote_change(now, ride, route)
    }

    /// The notes of a ride; none while this node holds no agreement of it.
    #[must_use]
    pub fn notes(&self, ride: RideId, now: Timestamp) -> Option<RideNotes> {
        self.shared.view().notes(ride, now)
    }

    /// Forgets the other party's contact details ([`SecretPurpose::of_counterparty`](crate::journal::SecretPurpose::of_counterparty)), the passenger's, and the personal
    /// notes in the ended slots of these rides, after the store has erased them. It puts nothing out.
    pub fn forget_contacts(&mut self, rides: &[RideId]) {
        self.shared.rides.forget_contacts(rides);
    }

    /// The route of a ride; none when this node does not remember it, or has forgotten its statements.
    #[must_use]
    pub fn itinerary(&self, ride: RideId, now: Timestamp) -> Option<Itinerary> {
        let shared = &self.shared;
        let entry = shared.rides.get(&ride)?;
        let Some(slot) = entry.slot.filter(|_| entry.state != RideState::Requested) else {
            return Some(self.requested_itinerary(ride));
        };
        let agreement = shared.rides.agreement(&slot)?;
        Some(shared.view().itinerary(agreement, now))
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
                    let label = self.shared.rides.prepared_drop_label(ride);
                    view.to = order.to.map(|to| Waypoint::new(to.0, label));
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
