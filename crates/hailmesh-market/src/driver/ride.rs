//! The commands of the driver's user during a ride (P8, P9).

use hailmesh_types::{Cell, Duration, Resolution};
use hailmesh_wire::{Arrived, EnRoute, EndReason, Extensions, Kind, RideState};

use super::Driver;
use super::next_ride::tell_if_late;
use crate::action::Response;
use crate::codes::{Notice, Refusal};
use crate::handshake::DriverEvent;
use crate::journal::{RideId, SlotRef};
use crate::matching::{DECISION_PERIOD, TimeExtension};
use crate::peers::Responder;
use crate::ride::ending::EndingTerms;
use crate::ride::possible::PossibleAction;
use crate::ride::{Agreement, MarketMut, OffersMut, RidesMut};
use crate::timers::Timer;
use crate::topics::published_cell::START_RESOLUTION;

/// Least time between two EN_ROUTE (P8.2).
const EN_ROUTE_EVERY_MS: u64 = 30_000;
/// How long after the agreement the first EN_ROUTE waits for a route that is still being searched.
const ROUTE_TIMEOUT: Duration = Duration::from_secs(2);
/// How often a car on its way looks at its last fix, and how far its drive may differ from its rider's countdown.
const ETA_CHECK_INTERVAL: Duration = Duration::from_secs(10);
const ETA_ERROR_MAX_MS: u32 = 20_000;
/// A moving car has a new fix within this time.
const FIX_INTERVAL_MAX: Duration = Duration::from_secs(30);
/// How often a next rider hears EN_ROUTE at least. A countdown stops after three minutes without one (P8.10).
const ETA_REFRESH_INTERVAL: Duration = Duration::from_mins(2);

impl Driver {
    /// P8.2: on the way. Without a time, the node tells its own estimate as soon as it has one.
    pub(super) fn set_out(
        &mut self,
        shared: &mut RidesMut<'_>,
        ride: RideId,
        eta: Option<Duration>,
    ) -> Result<Response, Refusal> {
        let slot = shared.rides.firm_slot(ride, &[RideState::Firm, RideState::EnRoute])?;
        let under_way =
            shared.rides.agreement(&slot).filter(|agreement| agreement.phase == RideState::EnRoute);
        match eta.or_else(|| self.estimated_drive(shared, under_way?)) {
            Some(eta) => say_en_route(shared, slot, eta),
            None => self.on_en_route_due(shared, slot),
        }
        Ok(Response::Ride(ride))
    }

    fn estimated_drive(&self, shared: &RidesMut<'_>, agreement: &Agreement) -> Option<Duration> {
        if shared.rides.hides_drop_off(agreement, shared.context) {
            self.wait_from_drop_off(shared.context, shared.estimator, shared.rides, agreement)
        } else {
            shared.view().drive_from_fix(agreement)
        }
    }

    /// Tells the rider the drive between the exact places: once, and again whenever the rider counts down a wrong
    /// time for a car that it cannot see (P8.10).
    pub(super) fn on_en_route_due(&mut self, shared: &mut RidesMut<'_>, slot: SlotRef) {
        let is_coming = |agreement: &&Agreement| {
            agreement.is_firm() && matches!(agreement.phase, RideState::Firm | RideState::EnRoute)
        };
        let Some(agreement) = shared
            .rides
            .agreement(&slot)
            .filter(|agreement| is_coming(agreement) && agreement.pickup().is_some())
        else {
            return;
        };
        let now = shared.context.now();
        let told = agreement.eta.unwrap_or_default();
        let counted = told.saturating_sub(Duration::between(agreement.en_route_at.unwrap_or(now), now));
        let drive = || self.estimated_drive(shared, agreement).unwrap_or(counted);
        let is_next_ride = agreement.is_next_ride();
        let eta = if agreement.phase == RideState::Firm {
            let may_wait = agreement.firm_at.is_some_and(|at| now < at + ROUTE_TIMEOUT);
            if may_wait && shared.estimator.unless_guessed(drive).is_none() {
                return shared.context.set_timer(Timer::EnRoute(slot), now + DECISION_PERIOD);
            }
            Some(drive())
        } else {
            // A car without positions of its own would repeat its first drive, and so seem to stand.
            let is_tracked = is_next_ride
                || shared.whereabouts.here().is_some_and(|here| Some(here.at) > agreement.firm_at);
            let is_hidden =
                is_tracked && self.place().is_some_and(|here| !shared.view().is_shown(agreement, here));
            let is_due =
                is_next_ride && agreement.en_route_at.is_some_and(|at| now >= at + ETA_REFRESH_INTERVAL);
            is_hidden
                .then(drive)
                .filter(|drive| is_due || drive.as_millis().abs_diff(counted.as_millis()) >= ETA_ERROR_MAX_MS)
        };
        if let Some(wait) = shared.estimator.unless_guessed(|| is_next_ride.then(drive)).flatten() {
            tell_if_late(shared, slot, wait);
        }
        eta.into_iter().for_each(|eta| say_en_route(shared, slot, eta));
        self.repeat_old_fix(shared, slot);
        shared.context.set_timer(Timer::EnRoute(slot), now + ETA_CHECK_INTERVAL);
    }

    /// Some receivers report only moves, so a car without a new fix stands at the last one.
    fn repeat_old_fix(&self, shared: &mut RidesMut<'_>, slot: SlotRef) -> Option<()> {
        let agreement = shared.rides.agreement(&slot)?;
        let here = shared.whereabouts.here()?;
        let now = shared.context.now();
        let has_receiver =
            Some(here.at) > agreement.firm_at && !self.is_position_lost() && !self.is_background;
        let is_old = now >= here.at + FIX_INTERVAL_MAX && shared.peers.presence().can_judge(now);
        (has_receiver && is_old).then(|| shared.note_motion(slot, here.point.0))?
    }

    /// P8.3: at the pickup. The waiting of a car that is elsewhere by its own position begins once it is there.
    pub(super) fn arrive(&mut self, shared: &mut MarketMut<'_>, ride: RideId) -> Result<Response, Refusal> {
        let slot = shared.view().permit(ride, PossibleAction::Arrive)?;
        self.end_ride_on_board(shared);
        let agreement = shared.rides.agreement(&slot).ok_or(Refusal::UnknownRide { ride })?;
        let pickup = agreement.pickup().map(|pickup| pickup.point);
        let pickup_cell = agreement.request.body().pickup_cell;
        let (to, agreement_id) = (agreement.counterparty(), agreement.bound.agreement);
        let elsewhere_m = shared.view().own_distance_to_pickup(agreement);
        let is_hidden = self.place().is_some_and(|here| !shared.view().is_shown(agreement, here));
        let resolution =
            if is_hidden && elsewhere_m.is_some() { START_RESOLUTION } else { Resolution::PICKUP };
        if elsewhere_m.is_none() {
            self.move_with_ride(shared, agreement.firm_at, pickup);
        }
        let cell = self.place().or(pickup).map_or(pickup_cell, |point| Cell::at(point, resolution));
        let now = shared.context.now();
        let elsewhere = shared.rides.agreement_mut(&slot).and_then(|agreement| {
            (agreement.arrived_at, agreement.elsewhere_m) = (Some(now), elsewhere_m);
            elsewhere_m.map(|_| agreement.keep_arrival())
        });
        shared.context.clear_timer(Timer::EnRoute(slot));
        let progress = shared.rides.enter(slot, RideState::Arrived, shared.context);
        let body = Arrived { to, issued: now, agreement_id, cell, ext: Extensions::NONE };
        shared.rides_mut().sign_and_send(slot, body, progress.into_iter().chain(elsewhere));
        self.apply(shared, &mut Responder::none(), slot.key, DriverEvent::Arrived);
        shared.rides.set_ride(ride, RideState::Arrived, None, shared.context);
        self.begin_on_riders_word(shared, slot);
        Ok(Response::Ride(ride))
    }

    /// The user reports the arrival, and is told if that starts no waiting.
    pub(super) fn report_arrival(
        &mut self,
        shared: &mut MarketMut<'_>,
        ride: RideId,
    ) -> Result<Response, Refusal> {
        let response = self.arrive(shared, ride)?;
        if let Some(away_m) = shared.rides.agreement_of(ride).and_then(|agreement| agreement.elsewhere_m) {
            shared.context.tell(Notice::ArrivalTooFar { ride: shared.rides.name_of(ride), away_m });
        }
        Ok(response)
    }

    /// Checks the places and the change that the rider has newly sent (P9.8, P30.6).
    pub(crate) fn check_route(&mut self, shared: &mut MarketMut<'_>) {
        let slot = self.current_slot();
        let auto_accepts = self.profile.is_some() && !self.decides();
        if !self.end_if_misstated(shared)
            && shared.signing.halted().is_none()
            && shared.rides_mut().consider_change(slot, auto_accepts)
        {
            self.follow_change(&mut shared.offers_mut());
        }
        self.follow_drop_off(&mut shared.offers_mut());
    }

    /// The ride under way may end at another time now.
    pub(crate) fn follow_change(&mut self, shared: &mut OffersMut<'_>) {
        self.expect_end(shared.context, shared.peers, shared.offers, shared.rides, self.current_slot());
        self.follow_drop_off(shared);
    }

    // ---- ends ----

    /// P6.14: ends a ride before boarding, or declines one that waits for the user.
    pub(super) fn cancel(&mut self, shared: &mut MarketMut<'_>, ride: RideId) -> Result<Response, Refusal> {
        match shared.rides.slot_to_cancel(ride, shared.context)? {
            Some(slot) => {
                let rider = shared.rides.agreement(&slot).map(Agreement::counterparty);
                rider.into_iter().for_each(|rider| self.requests.decline_for_good(rider));
                self.apply(shared, &mut Responder::none(), slot.key, DriverEvent::Cancel);
                Ok(Response::Ride(ride))
            }
            None => self.decline_request(&mut shared.rides_mut(), ride),
        }
    }

    /// P8.15: there is no way to the rider.
    pub(crate) fn leave_silent(&mut self, shared: &mut MarketMut<'_>, slot: SlotRef) {
        let waiting = shared.rides.agreement(&slot).filter(|_| Some(slot) != self.slot_on_board());
        let Some(ride) = waiting.map(|agreement| agreement.bound.ride) else { return };
        shared.context.tell(Notice::PickupMissing { ride: shared.rides.name_of(ride) });
        let terms = EndingTerms { reason: EndReason::Unreachable, ..EndingTerms::default() };
        self.apply_with(shared, &mut Responder::none(), slot.key, DriverEvent::Cancel, None, terms);
    }

    /// P6.15, P9.6: the rider did not come.
    pub(super) fn claim_no_show(
        &mut self,
        shared: &mut MarketMut<'_>,
        ride: RideId,
    ) -> Result<Response, Refusal> {
        let (slot, ending) = shared.rides_mut().claim_no_show(ride)?;
        self.apply_with(shared, &mut Responder::none(), slot.key, DriverEvent::NoShow, None, ending);
        Ok(Response::Ride(ride))
    }

    /// P6.18: ends a ride after boarding without the rider's signature.
    pub(super) fn end_alone(
        &mut self,
        shared: &mut MarketMut<'_>,
        ride: RideId,
    ) -> Result<Response, Refusal> {
        let slot = shared.view().permit(ride, PossibleAction::End)?;
        self.apply(shared, &mut Responder::none(), slot.key, DriverEvent::EndAlone);
        Ok(Response::Ride(ride))
    }
}

fn say_en_route(shared: &mut RidesMut<'_>, slot: SlotRef, eta: Duration) {
    let most = usize::from(shared.context.config().limits.en_route);
    let now = shared.context.now();
    // The times of a long outage would all arrive at its end, and exceed the rider's limit.
    let is_undelivered = shared.rides.outbox().holds(slot, Kind::EnRoute);
    let Some(agreement) = shared.rides.agreement_mut(&slot) else { return };
    let said = agreement.own_statements().filter(|stored| stored.kind == Kind::EnRoute).count();
    let recent = agreement.en_route_at.is_some_and(|at| now.millis_since(at) < EN_ROUTE_EVERY_MS);
    if said >= most || recent || is_undelivered {
        return;
    }
    agreement.en_route_at = Some(now);
    agreement.eta = Some(eta);
    let (ride, to, agreement_id) =
        (agreement.bound.ride, agreement.counterparty(), agreement.bound.agreement);
    let progress = shared.rides.enter(slot, RideState::EnRoute, shared.context);
    let ext = TimeExtension::Pace.append(Extensions::NONE, shared.estimator.applied_pace(shared.context));
    let body = EnRoute { to, issued: now, agreement_id, eta, ext };
    shared.sign_and_send(slot, body, progress);
    if !shared.rides.agreement(&slot).is_some_and(Agreement::is_next_ride) {
        shared.context.clear_timer(Timer::EnRoute(slot));
    }
    shared.rides.set_ride(ride, RideState::EnRoute, None, shared.context);
}
