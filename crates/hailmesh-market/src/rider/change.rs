//! Another car while the first one is on its way (P7.24, P7.25): whom the rider asks once `leaving` allows a change.
//!
//! Cars that become free are often nearer than the one that is coming. The car that is left is free again and nearer
//! to another rider, which is why the whole city waits less. Only a failing car is left for a dearer one, and only with
//! consent (`choice::fare_limit`).
//!
//! The nearer car may be false. If it does not come, or the user disputes it, the rider changes back in the same way,
//! to the nearest of the cars that it has left.

use hailmesh_types::{Amount, Duration, Money, PublicKey, Resolution};
use hailmesh_wire::{Accept, EndReason, Outcome, RideState, Verified, tariff_of};

use super::certificates::Certificates;
use super::choice::{Experience, Ranked, Survey, rank};
use super::leaving::{Progress, ReplaceableCar, told_drive};
use super::planner::ANSWER_TIME;
use super::rule::added_cost_ms;
use super::search::{FAILED_CHANGES_MAX, Search};
use super::{Asked, Rider};
use crate::action::Response;
use crate::book::BookedDriver;
use crate::codes::{Refusal, WaitsFor};
use crate::context::Context;
use crate::estimator::Estimator;
use crate::journal::{Record, RideId, SlotRef};
use crate::matching::{ETA_STEP, Spot, ToldDrive, busy_time, fare_as_time};
use crate::order::RideOrder;
use crate::ride::ending::EndingTerms;
use crate::ride::{Agreement, MarketMut, RidesMut, RidesView};
use crate::shared::Shared;
use crate::trust::certificates::Level;

/// The nearest topics (P13.2) have the cars within this drive.
const NEAR_TOPICS_DRIVE_MAX: Duration = Duration::from_mins(3);
/// What a change to a car that hides its place has to save besides. That car may be farther than the one it replaces.
const HIDDEN_CAR_DOUBT: Duration = Duration::from_secs(15);

impl ReplaceableCar {
    /// Whether the cars that could replace this one are beside the rider.
    pub(super) fn is_near(&self) -> bool {
        !self.seems_false && self.within <= Some(NEAR_TOPICS_DRIVE_MAX)
    }
}

impl Search {
    /// Whether the rider's own map puts a car behind the agreed one. Where nodes learn the town's pace (P14.10), one
    /// that has not heard it yet names far longer times than its neighbours.
    fn is_farther_by_map(
        &self,
        context: &Context,
        estimator: &Estimator,
        car: &BookedDriver,
        agreed: &Agreement,
    ) -> bool {
        if !estimator.travel().learns() {
            return false;
        }
        let request = &self.order;
        let drive = |from| [estimator.drive_by(request.class, from, Spot::Point(request.from.0), context); 2];
        let range = |cell| {
            estimator
                .drive_range(request.class, cell, request.from.0, context)
                .unwrap_or_else(|| drive(Spot::Cell(cell)))
        };
        let [least, _] = range(car.cell());
        let [_, most] = agreed
            .seen
            .map_or_else(|| range(agreed.offer.body().cell), |seen| drive(Spot::Point(seen.point.0)));
        least > most.saturating_add(ETA_STEP).saturating_add(busy_time(agreed.offer.body(), context.now()))
    }
}

/// Compares other cars with the agreed one.
struct Change<'a> {
    shared: RidesView<'a>,
    experience: &'a Experience,
    search: &'a Search,
    car: &'a ReplaceableCar,
    agreed: &'a Agreement,
}

impl Change<'_> {
    /// Whether a car would be worth the change, if its fare were no obstacle.
    fn is_sooner(&self, other: &Ranked) -> bool {
        let Self { shared, search, car, agreed, .. } = *self;
        let (key, now) = (other.booked.key(), shared.context.now());
        // A driver who decides is asked only if leaving is still free when the answer comes.
        let has_time =
            || !other.is_human() || shared.fee_to_cancel(now + ANSWER_TIME, agreed) == Amount::ZERO;
        // A sure car is not left for one that may not come. A failing car is not sure.
        let level =
            shared.offers.book().driver(&agreed.counterparty()).map_or(Level::L0, |booked| booked.level);
        let is_trusted =
            (other.booked.level >= level || car.is_failing()) && !self.experience.standings.is_poor(now, key);
        let is_hidden = other.booked.cell().resolution() < Resolution::DRIVER && !car.is_failing();
        let doubted = other.drive.max(other.compared_drive).saturating_add(HIDDEN_CAR_DOUBT);
        car.is_beaten_by(if is_hidden { doubted } else { other.drive })
            && *key != agreed.counterparty()
            && is_trusted
            && has_time()
            && self.cost_by_rule(other).is_none_or(|most| other.cost() <= most)
            && (car.is_failing()
                || !search.is_farther_by_map(shared.context, shared.estimator, &other.booked, agreed))
    }

    /// What keeping the agreed car costs by the user's own rule, if there is one, milliseconds.
    fn cost_by_rule(&self, other: &Ranked) -> Option<u64> {
        let Self { shared, agreed, .. } = *self;
        let rule = shared.context.rules().rider.as_deref()?;
        let left = self.car.progress?.wait();
        let fare = Money { amount: agreed.bound.fare, currency: agreed.bound.currency };
        let fare_ms = fare_as_time(shared.context.config().hour_value, fare).unwrap_or(other.fare_ms);
        let added = added_cost_ms(rule, &agreed.offer, left, (fare, fare_ms))?;
        Some(fare_ms.saturating_add(left.as_millis().into()).saturating_add_signed(added))
    }

    fn is_affordable(&self, other: &Ranked) -> bool {
        // A taximeter may show more than any fixed fare.
        let is_open_ended = other.booked.offer.body().has_taximeter() && !self.agreed.is_by_taximeter();
        (self.car.is_failing() || !is_open_ended)
            && other.fare.is_some_and(|fare| self.search.pays(self.car, self.agreed, fare))
    }

    /// The best sooner car at any fare. A desk has promised its fare, and cannot consent to another.
    fn dearer_car(&self) -> Option<WaitsFor> {
        let Self { shared, experience, search, .. } = *self;
        let mut unlimited = search.order.desk.is_none().then(|| search.order.clone())?;
        unlimited.max_fare = None;
        let cars = rank(shared, experience, shared.context.now(), &unlimited, Some(search));
        let sooner = cars.ranked.iter().chain(&cars.above_own_limit).filter(|other| self.is_sooner(other));
        let best = sooner.min_by_key(|other| other.cost())?;
        Some(WaitsFor::CarTooDear { sum: best.fare?, time_ms: WaitsFor::rounded(best.drive) })
    }
}

impl Rider {
    /// Judges the car of this slot again. While it is failing, the rider looks for another, also a far one.
    pub(crate) fn replace_if_failing(&mut self, shared: &mut Shared, slot: SlotRef) {
        let Some(ride) = self.ride_of_key(&slot.key) else { return };
        let car = self.leavable(shared.view(), ride);
        let Some(search) = self.searches.get_mut(&ride).filter(|search| search.stage.is_agreed()) else {
            return;
        };
        search.change_within = car.as_ref().and_then(|car| car.within);
        if !car.is_some_and(|car| car.is_failing() || car.is_handed_over) {
            (search.need, search.dearer_car) = (None, None);
            return;
        }
        let survey = search.rank_drivers(shared.view(), &self.experience);
        let needs_far_cars = search.note_need(&shared.context, &survey);
        self.away = false;
        self.listen(&mut shared.offers_mut());
        if needs_far_cars {
            self.ask_for_far_cars(&mut shared.rides_mut());
        }
        self.continue_search(shared, ride);
    }

    /// Lets a firm ride change from a failing car from now on, also if a restart has ended its search.
    pub(super) fn seek_nearer_car(
        &mut self,
        shared: &mut Shared,
        ride: RideId,
        order: RideOrder,
    ) -> Result<Response, Refusal> {
        let slot =
            shared.rides.firm_slot(ride, &[RideState::Firm, RideState::EnRoute, RideState::Arrived])?;
        if self.searches.get(&ride).is_none_or(|search| !search.may_change()) {
            self.has_parallel_rides |= order.is_parallel;
            let certificates = order.desk.as_ref().map(|desk| {
                Certificates::issue(&mut shared.context, &shared.signing, &desk.issuer, slot.key)
            });
            let mut search = Search::new(
                ride,
                slot.key,
                order,
                certificates.unwrap_or_default(),
                &shared.context.config().timers,
                shared.context.now(),
            );
            search.stage.agree();
            search.is_watched = true;
            self.searches.insert(ride, Box::new(search));
        }
        self.replace_if_failing(shared, slot);
        Ok(Response::Ride(ride))
    }

    /// The user consents to a dearer car.
    pub(super) fn allow_fare(
        &mut self,
        shared: &mut Shared,
        ride: RideId,
        fare: Money,
    ) -> Result<Response, Refusal> {
        let Some(search) = self.searches.get_mut(&ride) else {
            return Err(shared.rides.wrong_state(ride, &[RideState::Requested]));
        };
        search.allow_fare(fare);
        self.continue_search(shared, ride);
        Ok(Response::Ride(ride))
    }

    /// A driver's offer came in while another car is on its way.
    pub(super) fn on_nearer_heard(&self, shared: &mut RidesMut<'_>, search: &Search, booked: &BookedDriver) {
        let Some(within) = search.change_within else { return };
        if search.drives.is_beyond(shared.view(), booked, within) {
            return;
        }
        let [_, drive] = search.drives.of(shared.view(), booked);
        if drive <= within {
            shared.context.wake_search(search.ride, search.turn_with(shared.context, booked, drive));
        }
    }

    /// The cars for which the rider would leave the agreed one, each with its turn. None while it would not leave.
    /// Its `shortage` names a car that the rider would take with its user's consent.
    pub(super) fn better_cars(&self, shared: RidesView<'_>, ride: RideId) -> Option<Survey> {
        let car = self.leavable(shared, ride)?;
        let search = self.searches.get(&ride)?;
        let agreed = shared.rides.agreement(&car.slot)?;
        let change = Change { shared, experience: &self.experience, search, car: &car, agreed };
        let mut survey = search.rank_drivers(shared, &self.experience);
        let is_left =
            |other: &Ranked| search.left_cars.contains(other.booked.key()) && other.booked.is_free();
        if car.is_handed_over {
            return Some(Survey { change_limit: car.within, ..survey });
        }
        let goes_back = car.seems_false && survey.ranked.iter().any(is_left);
        survey.ranked.retain(|other| {
            if goes_back { is_left(other) } else { change.is_sooner(other) && change.is_affordable(other) }
        });
        survey.shortage =
            (survey.ranked.is_empty() && car.is_failing()).then(|| change.dearer_car()).flatten();
        for car in &mut survey.ranked {
            car.due = search.turn_with(shared.context, &car.booked, car.drive);
        }
        survey.change_limit =
            Some(car.within.filter(|_| !goes_back).unwrap_or(shared.context.config().pickup_max));
        Some(survey)
    }

    /// Whether this ACCEPT is of a car that is worth the change.
    pub(super) fn is_better(
        &self,
        shared: RidesView<'_>,
        ride: RideId,
        asked: &Asked,
        accept: &Verified<Accept>,
    ) -> bool {
        let Some(currency) = tariff_of(asked.offer.offer.body()).map(|tariff| tariff.currency) else {
            return false;
        };
        let Some(car) = self.leavable(shared, ride) else { return false };
        // The car's cell can be false. Times are rounded up on the wire, so the least possible time counts.
        let eta = accept.body().eta.saturating_sub(ETA_STEP);
        let eta = ToldDrive::new(eta, &accept.body().ext)
            .at_own_pace(shared.estimator.applied_pace(shared.context));
        let is_sooner =
            car.within.zip(car.progress).is_some_and(|(within, progress)| eta < progress.wait().max(within));
        let Some((search, agreed)) = self.searches.get(&ride).zip(shared.rides.agreement(&car.slot)) else {
            return false;
        };
        car.seems_false && search.left_cars.contains(accept.signer())
            || is_sooner && search.pays(&car, agreed, Money { amount: accept.body().fare, currency })
    }

    /// Ends the agreement with the car that is left. The records become durable with the CONFIRM to
    /// the nearer one, so the rider is never without a car.
    pub(super) fn leave_for_nearer(
        &mut self,
        shared: &mut MarketMut<'_>,
        ride: RideId,
        nearer: PublicKey,
    ) -> Vec<Record> {
        let now = shared.context.now();
        let left = shared.rides.agreements().find(|agreement| {
            agreement.bound.ride == ride && agreement.ended.is_none() && agreement.is_firm()
        });
        let Some(left) = left else { return Vec::new() };
        let (slot, driver) = (left.slot(), left.counterparty());
        let is_failing = Progress::of(shared.view(), now, left).is_some_and(Progress::is_failing);
        if let Some(search) = self.searches.get_mut(&ride) {
            if let Some(drive) = shared.view().eta_left(now, left) {
                search.drives.note_told(driver, left.offer.body(), told_drive(drive, left), now);
            }
            let has_failed = is_failing || left.has_own_dispute();
            search.failed_changes += usize::from(has_failed && search.has_changed);
            search.has_changed = true;
            search.change_within = None;
            search.attempt = search.attempt.saturating_add(1);
            if has_failed {
                self.experience.standings.stalled(now, driver);
            } else if search.left_cars.len() < FAILED_CHANGES_MAX && !search.left_cars.contains(&driver) {
                search.left_cars.push(driver);
            }
            search.stage.change_car((!is_failing).then_some(driver), nearer);
            search.deadline = now + search.order.patience;
        }
        let reason = if is_failing { EndReason::Late } else { EndReason::NearerCar };
        let terms = EndingTerms { reason, ..EndingTerms::default() };
        self.end_slot(shared, slot, Outcome::RiderCancelled, false, terms)
    }
}
