//! The commands of the driver's user during a ride (P8, P9).

use hailmesh_types::{Amount, Cell, Duration, Money, Resolution, StatementId, Timestamp};
use hailmesh_wire::{
    Arrived, Complete, EnRoute, EndReason, Extensions, FareKind, Figures, FinalFare, ItemCode, Kind,
    NoteContent, RideState, final_fare, tariff_of,
};

use super::Driver;
use super::next_ride::tell_if_late;
use super::taximeter::sum_to_bill;
use crate::action::Response;
use crate::codes::{Notice, Refusal};
use crate::command::{Completion, TaximeterReading};
use crate::context::Context;
use crate::handshake::DriverEvent;
use crate::journal::{RideId, SlotRef};
use crate::matching::{DECISION_PERIOD, TimeExtension};
use crate::output::Event;
use crate::peers::Responder;
use crate::ride::departure::PARKING_RADIUS_M;
use crate::ride::ending::{EndingTerms, NoShowTerms};
use crate::ride::{Agreement, MarketMut, OffersMut, Rides, RidesMut};
use crate::timers::Timer;
use crate::whereabouts::Whereabouts;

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
const ETA_REFRESH_INTERVAL: Duration = Duration::from_secs(120);
/// Longest ride that a COMPLETE states without figures of the user.
const RIDE_MAX: Duration = Duration::from_secs(12 * 3_600);
/// How much longer than planned a ride may take after a declined bill.
const TRAFFIC_MARGIN: Duration = Duration::from_secs(1_800);

impl Driver {
    /// P8.2: on the way.
    pub(super) fn set_out(
        &mut self,
        shared: &mut RidesMut<'_>,
        ride: RideId,
        eta: Duration,
    ) -> Result<Response, Refusal> {
        let slot = shared.rides.firm_slot(ride, &[RideState::Firm, RideState::EnRoute])?;
        say_en_route(shared, slot, eta);
        Ok(Response::Ride(ride))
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
        let drive = || {
            let known = if shared.rides.hides_drop_off(agreement, shared.context) {
                self.wait_from_drop_off(shared.context, shared.estimator, shared.rides, agreement)
            } else {
                shared.view().drive_from_fix(agreement)
            };
            known.unwrap_or(counted)
        };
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
        let has_receiver = Some(here.at) > agreement.firm_at && !self.is_position_lost && !self.is_background;
        let is_old = now >= here.at + FIX_INTERVAL_MAX && shared.peers.presence().can_judge(now);
        (has_receiver && is_old).then(|| shared.note_motion(slot, here.point.0))?
    }

    /// P8.3: at the pickup.
    pub(super) fn arrive(&mut self, shared: &mut MarketMut<'_>, ride: RideId) -> Result<Response, Refusal> {
        let slot = shared.rides.firm_slot(ride, &[RideState::Firm, RideState::EnRoute])?;
        self.end_ride_on_board(shared)?;
        let agreement = shared.rides.agreement(&slot).ok_or(Refusal::UnknownRide { ride })?;
        let pickup = agreement.pickup().map(|pickup| pickup.point);
        let pickup_cell = agreement.request.body().pickup_cell;
        let (to, agreement_id) = (agreement.counterparty(), agreement.bound.agreement);
        // A car without positions of its own was put at the last destination, after this ride was agreed.
        let was_put =
            shared.rides.ride_before(agreement).is_some_and(|before| before.destination() == self.place());
        self.move_with_ride(
            shared,
            if was_put { Some(shared.context.now()) } else { agreement.firm_at },
            pickup,
        );
        let cell = self.place().or(pickup).map_or(pickup_cell, |point| Cell::at(point, Resolution::PICKUP));
        if let Some(agreement) = shared.rides.agreement_mut(&slot) {
            agreement.arrived_at = Some(shared.context.now());
        }
        shared.context.clear_timer(Timer::EnRoute(slot));
        let progress = shared.rides.enter(slot, RideState::Arrived, shared.context);
        let body = Arrived { to, issued: shared.context.now(), agreement_id, cell, ext: Extensions::NONE };
        shared.rides_mut().sign_and_send(slot, body, progress);
        self.apply(shared, &mut Responder::none(), slot.key, DriverEvent::Arrived);
        shared.rides.set_ride(ride, RideState::Arrived, None, shared.context);
        self.begin_on_riders_word(shared, slot);
        Ok(Response::Ride(ride))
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
        self.expect_end(shared.context, shared.offers, shared.rides, self.current_slot());
        self.follow_drop_off(shared);
    }

    /// P9.3: proposes the final fare.
    pub(super) fn complete(
        &mut self,
        shared: &mut MarketMut<'_>,
        ride: RideId,
        reading: Option<TaximeterReading>,
        figures: Completion,
    ) -> Result<Response, Refusal> {
        let unknown = || Refusal::UnknownRide { ride };
        let slot = shared.rides.firm_slot(ride, &[RideState::InProgress])?;
        let agreement = shared.rides.agreement(&slot).ok_or_else(unknown)?;
        if agreement.completes().len() >= usize::from(shared.context.config().limits.complete) {
            return Err(Refusal::TooManyBills);
        }
        // A driver who presses the button twice does not want another bill, without the tolls.
        let is_repeated = figures == Completion::default()
            && reading.is_none_or(|reading| agreement.taximeter_sum() == Some(reading.sum));
        if is_repeated && agreement.complete.is_some() && !agreement.is_declined() {
            return Ok(Response::Ride(ride));
        }
        let (request, accept) = &agreement.terms();
        // Another bill for the same drive needs no figures again.
        let last = agreement.complete.as_ref().map(|complete| complete.body());
        let dist = figures.dist_m.or(last.map(|last| last.dist));
        let (tariff, confirm) =
            tariff_of(agreement.offer.body()).zip(agreement.confirm.as_ref()).ok_or_else(unknown)?;
        let driven =
            || Duration::between(agreement.boarded_at.unwrap_or(shared.context.now()), shared.context.now());
        let is_metered = accept.fare_kind == FareKind::Metered;
        let under_way = if is_metered { driven() } else { request.ride_time };
        let driven_m =
            if is_metered { agreement.driven_m(shared.whereabouts.here().as_ref()) } else { request.dist };
        let measured = Figures {
            dist: dist.unwrap_or(driven_m),
            ride_time: figures
                .ride_time
                .or(last.map(|last| last.ride_time))
                .unwrap_or(under_way)
                .min(RIDE_MAX),
            wait: agreement.billed_wait(),
        };
        // A driver who corrects the taximeter's sum still means the toll and the discount of the last bill.
        let is_new_sum = reading.is_some_and(|reading| agreement.taximeter_sum() != Some(reading.sum));
        let figures = match last.filter(|_| is_new_sum) {
            Some(last) => Completion {
                extra: figures.extra.or(Some(extra_of(last))),
                discount: figures.discount.or(discount_given(agreement, last, extra_of(last))),
                ..figures
            },
            None => figures,
        };
        let is_plain = figures.extra.is_none() && figures.discount.is_none();
        let shortfall =
            super::misstated::shortfall(shared.estimator, shared.whereabouts, agreement).filter(|_| is_plain);
        let extra = figures.extra.or(shortfall).unwrap_or(Amount::ZERO);
        let taximeter_sum = sum_to_bill(agreement, reading, measured)?;
        let fare = match taximeter_sum {
            Some(sum) => FinalFare::of_taximeter(sum, extra, request.ext.cash_step()),
            None => final_fare(tariff, request, accept, agreement.counter.is_some(), measured, extra),
        };
        let fare = fare.map_err(|error| Refusal::FareTooLarge { detail: error.to_string() })?;
        if let Some(discount) = figures.discount.filter(|discount| *discount > fare.total) {
            let currency = tariff.currency;
            let money = |amount| Money { amount, currency };
            return Err(Refusal::DiscountAboveFare { discount: money(discount), fare: money(fare.total) });
        }
        let fare = fare.less(figures.discount.unwrap_or(Amount::ZERO)).rounded(request.ext.cash_step());
        let body = Complete {
            to: agreement.counterparty(),
            // The rider orders bills by this time, since they may overtake each other.
            issued: last.map_or(shared.context.now(), |last| {
                shared.context.now().max(last.issued + Duration::from_millis(1))
            }),
            agreement_id: agreement.bound.agreement,
            confirm_id: confirm.id(),
            board_secret: agreement.boarding_secret(),
            dist: measured.dist,
            ride_time: measured.ride_time,
            wait: measured.wait,
            items: fare.items,
            total: fare.total,
            amended: fare.amended || agreement.change_id().is_some(),
            ext: Extensions::of_billed_change(agreement.change_id())
                .with_typed_code(agreement.typed_code().map(|ask| ask.body().code)),
        };
        let complete = shared.rides_mut().sign_and_send(slot, body, []).ok_or_else(unknown)?;
        let id: StatementId = complete.id();
        if let Some(agreement) = shared.rides.agreement_mut(&slot) {
            agreement.complete = Some(complete);
        }
        self.apply(shared, &mut Responder::none(), slot.key, DriverEvent::Complete { complete: id });
        shared
            .context
            .set_timer(Timer::Cosign(slot), shared.context.now() + shared.context.config().timers.cosign);
        if is_metered && taximeter_sum.is_none() && dist.is_none() && driven_m == 0 {
            shared.context.tell(Notice::DistanceUnknown { ride: shared.rides.name_of(ride) });
        }
        self.follow_drop_off(&mut shared.offers_mut());
        self.apply_deferred_release(shared);
        Ok(Response::Ride(ride))
    }

    /// P9.12: takes the bills back. The ride needs another one to end.
    pub(super) fn withdraw_bill(&self, shared: &mut RidesMut<'_>, ride: RideId) -> Result<Response, Refusal> {
        let slot = shared.rides.firm_slot(ride, &[RideState::InProgress])?;
        let Some(agreement) = shared.rides.agreement(&slot).filter(|agreement| agreement.complete.is_some())
        else {
            return Ok(Response::Ride(ride));
        };
        let bills = agreement.completes();
        if bills.len() >= usize::from(shared.context.config().limits.complete) {
            return Err(Refusal::TooManyBills);
        }
        shared.send_note(slot, NoteContent::BillsWithdrawn(bills))?;
        shared.rides.note_delivered_where(&slot, |kind| kind == Kind::Complete, shared.context);
        shared.context.clear_timer(Timer::Cosign(slot));
        Ok(Response::Ride(ride))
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
        let (slot, ending) = shared.rides_mut().claim_no_show(ride, |agreement: &Agreement| NoShowTerms {
            since: agreement.waits_since(),
            wait: agreement.no_show_wait(),
            fee: agreement.no_show_fee().unwrap_or_default(),
            allowed: &[RideState::Arrived],
        })?;
        self.apply_with(shared, &mut Responder::none(), slot.key, DriverEvent::NoShow, None, ending);
        Ok(Response::Ride(ride))
    }

    /// P6.18: ends a ride after boarding without the rider's signature.
    pub(super) fn end_alone(
        &mut self,
        shared: &mut MarketMut<'_>,
        ride: RideId,
    ) -> Result<Response, Refusal> {
        let slot = shared.rides.slot_of_ride(ride)?;
        let agreement = shared
            .rides
            .agreement(&slot)
            .filter(|agreement| agreement.is_in_progress() && agreement.ended.is_none());
        let Some(agreement) = agreement else {
            return Err(shared.rides.wrong_state(ride, &[RideState::InProgress]));
        };
        if agreement.complete.is_none() {
            return Err(Refusal::NotCompleted);
        }
        self.apply(shared, &mut Responder::none(), slot.key, DriverEvent::EndAlone);
        Ok(Response::Ride(ride))
    }

    pub(super) fn on_cosign_overdue(&mut self, shared: &mut MarketMut<'_>, slot: SlotRef) {
        if let Some(ended) = shared.rides.agreement(&slot).filter(|agreement| agreement.ended.is_some()) {
            let ride = ended.bound.ride;
            let notice = lapse_of_extra(shared.rides, ended).filter(|_| !ended.is_cosigned());
            notice.into_iter().for_each(|notice| shared.context.tell(notice));
            return shared.context.notify(Event::Seen { ride });
        }
        // The COSIGN may have waited for this node (P8.17).
        if let Some(until) = shared
            .peers
            .presence()
            .grace_until(shared.context.now())
            .or_else(|| self.drives_on_until(shared.context, shared.whereabouts, shared.rides, slot))
        {
            return shared.context.set_timer(Timer::Cosign(slot), until);
        }
        if !self.bill_without_extra(shared, slot) {
            self.apply(shared, &mut Responder::none(), slot.key, DriverEvent::EndAlone);
        }
    }

    /// P9.11: the latest end of a ride whose bill the rider has declined on the way.
    fn drives_on_until(
        &self,
        context: &Context,
        whereabouts: &Whereabouts,
        rides: &Rides,
        slot: SlotRef,
    ) -> Option<Timestamp> {
        let agreement = rides.agreement(&slot).filter(|agreement| agreement.is_declined())?;
        let is_tracked = whereabouts.here()?.at > agreement.boarded_at?;
        let is_on_the_way =
            is_tracked && self.place()?.distance_m(agreement.destination()?) > PARKING_RADIUS_M;
        let until = agreement.complete.as_ref()?.body().issued + agreement.ride_time() + TRAFFIC_MARGIN;
        (is_on_the_way && context.now() < until).then_some(until)
    }

    /// P9.4: an extra that the rider leaves unanswered must not cost the signature of the fare. Returns whether
    /// another bill is on its way.
    fn bill_without_extra(&mut self, shared: &mut MarketMut<'_>, slot: SlotRef) -> bool {
        let Some(agreement) = shared.rides.agreement(&slot).filter(|agreement| !agreement.is_declined())
        else {
            return false;
        };
        let Some(bill) = agreement.complete.as_ref().map(|complete| complete.body()) else { return false };
        let Some(notice) = lapse_of_extra(shared.rides, agreement) else { return false };
        let figures = Completion {
            extra: Some(Amount::ZERO),
            discount: discount_given(agreement, bill, extra_of(bill)),
            ..Completion::default()
        };
        self.complete(shared, agreement.bound.ride, None, figures)
            .map(|_| shared.context.tell(notice))
            .is_ok()
    }
}

fn extra_of(bill: &Complete) -> Amount {
    bill.items.iter().find(|item| item.code == ItemCode::Extra).map_or(Amount::ZERO, |item| item.amount)
}

/// What the driver is told when the time for a bill with an extra is over.
fn lapse_of_extra(rides: &Rides, agreement: &Agreement) -> Option<Notice> {
    let amount = Some(extra_of(agreement.complete.as_ref()?.body())).filter(|extra| *extra > Amount::ZERO)?;
    let sum = Money { amount, currency: agreement.bound.currency };
    Some(Notice::ExtraUnsigned { ride: rides.name_of(agreement.bound.ride), sum })
}

/// What the user has taken off a bill. Item 8 also holds what rounding and a lower agreed fare take off.
fn discount_given(agreement: &Agreement, bill: &Complete, extra: Amount) -> Option<Amount> {
    let figures = Figures { dist: bill.dist, ride_time: bill.ride_time, wait: bill.wait };
    let (tariff, (request, accept)) = (tariff_of(agreement.offer.body())?, &agreement.terms());
    let full = match agreement.taximeter_sum() {
        Some(sum) => FinalFare::of_taximeter(sum, extra, request.ext.cash_step()),
        None => final_fare(tariff, request, accept, agreement.counter.is_some(), figures, extra),
    };
    Some(full.ok()?.total.saturating_sub(bill.total))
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
