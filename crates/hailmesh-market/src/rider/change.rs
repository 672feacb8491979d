//! A nearer car while the first one is on its way (P7.24, P7.25).
//!
//! Cars that become free are often nearer than the one that is coming. The rider changes only while
//! leaving is free by the tariff that its driver has signed, and never to a higher fare: so it pays
//! nothing for it, and a driver who dislikes it shortens the free time. The car that is left is free
//! again and nearer to another rider, which is why the whole city waits less.
//!
//! The nearer car may be false. If it does not come, or the user disputes it, the rider changes back in the same way.

use hailmesh_types::{Amount, Duration, Money, PublicKey};
use hailmesh_wire::{Accept, EndReason, Outcome, RideState, Verified};

use super::Rider;
use super::certificates::Certificates;
use super::choice::Ranked;
use super::deciding::ANSWER_TIME;
use super::drives::ToldDrive;
use super::rule::added_cost_ms;
use super::search::{CHANGES_MAX, Search};
use super::wait::Wait;
use crate::action::Response;
use crate::book::BookedDriver;
use crate::codes::Refusal;
use crate::coop::credential::credential_of;
use crate::journal::{Record, RideId, SlotRef};
use crate::matching::{ETA_STEP, Spot, busy_time, fare_as_time};
use crate::order::RideOrder;
use crate::ride::Agreement;
use crate::ride::boarding::Boarding;
use crate::ride::ending::EndingTerms;
use crate::shared::Shared;
use crate::timers::Timer;
use crate::trust::certificates::Level;

/// Longest drive of a car that is worth a change.
const DRIVE_MAX: Duration = Duration::from_secs(600);
/// The nearest topics (P13.2) have the cars within this drive.
const NEAR_TOPICS_DRIVE_MAX: Duration = Duration::from_secs(180);
/// What the first change has to save; each later one as much more.
const GAIN_MIN: Duration = Duration::from_secs(30);
/// Maximum number of open REQUESTs for a nearer car. All but one wait behind those of other riders.
const ASKS_MAX: usize = 4;
/// How often the search for a nearer car looks for room in the window (P12.4).
const WINDOW_RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// The car that is on its way and may be left.
pub(super) struct ReplaceableCar {
    slot: SlotRef,
    /// The longest drive to the pickup of a car that may replace this one.
    within: Duration,
    /// The car that was left for this one, if this one is stuck or disputed. No other may then replace it.
    fallback: Option<PublicKey>,
}

impl ReplaceableCar {
    /// Whether the cars that could replace this one are beside the rider.
    pub(super) fn is_near(&self) -> bool {
        self.within <= NEAR_TOPICS_DRIVE_MAX
    }

    fn is_beaten_by(&self, drive: Duration) -> bool {
        drive <= self.within.min(DRIVE_MAX)
    }
}

/// What is left of the agreed car's drive at the rider's pace. Until the car shows a position, its time has its own pace.
fn drive_left(shared: &Shared, agreed: &Agreement) -> Option<Duration> {
    let left = shared.eta_left(shared.now, agreed)?;
    let is_by_position = agreed.seen.is_some_and(|seen| Some(seen.at) > agreed.en_route_at);
    Some(if is_by_position {
        left
    } else {
        ToldDrive::new(left, &agreed.accept.body().ext).at_own_pace(shared)
    })
}

impl Search {
    /// Whether the rider's own map puts a car behind the agreed one. Where nodes learn the town's pace (P14.10), one
    /// that has not heard it yet names far longer times than its neighbours.
    fn is_farther_by_map(&self, shared: &Shared, car: &BookedDriver, agreed: &Agreement) -> bool {
        if !shared.travel.learns() {
            return false;
        }
        let request = &self.order.request;
        let drive = |from| [shared.drive_by(request.class, from, Spot::Point(request.from.0)); 2];
        let range = |cell| {
            shared.drive_range(request.class, cell, request.from.0).unwrap_or_else(|| drive(Spot::Cell(cell)))
        };
        let [least, _] = range(car.cell());
        let [_, most] = agreed
            .seen
            .map_or_else(|| range(agreed.offer.body().cell), |seen| drive(Spot::Point(seen.point.0)));
        least > most.saturating_add(GAIN_MIN).saturating_add(busy_time(agreed.offer.body(), shared.now))
    }
}

impl Rider {
    /// The agreement that the rider can leave for a nearer car, if it has one.
    pub(super) fn leavable(&self, shared: &Shared, ride: RideId) -> Option<ReplaceableCar> {
        let search = self.searches.get(&ride).filter(|search| search.order.request.change_car)?;
        let one = shared
            .agreements
            .get(&self.bound_slot(&search.key)?)
            .filter(|one| one.is_firm() && one.boarding() == Boarding::No)?;
        // A silent car may have a passenger who is not at this node.
        if one.is_for_passenger() && shared.is_out_of_reach(shared.now, one) {
            return None;
        }
        if shared.coop.is_favourite(credential_of(&one.offer).map(|credential| &credential.body().subject)) {
            return None;
        }
        let is_free = shared.fee_to_cancel(shared.now, one) == Amount::ZERO;
        // Only the user can tell that a car which has reported its arrival is not there.
        let has_failed = || one.is_car_stuck(shared.now) || one.has_own_dispute();
        let fallback = search.left_car.filter(|_| is_free && has_failed());
        if fallback.is_some() {
            return Some(ReplaceableCar { slot: one.slot(), within: shared.config.pickup_max, fallback });
        }
        let left = drive_left(shared, one).filter(|_| is_free && search.changes < CHANGES_MAX)?;
        let within = left.saturating_sub(GAIN_MIN.saturating_mul(search.changes + 1));
        (within > Duration::ZERO).then(|| ReplaceableCar { slot: one.slot(), within, fallback })
    }

    /// Asks the car that was left for the car of this slot, if that one is stuck or disputed.
    pub(crate) fn change_back_if_failed(&mut self, shared: &mut Shared, slot: SlotRef) {
        if let Some(ride) = self.ride_of_key(&slot.key)
            && self.leavable(shared, ride).is_some_and(|car| car.fallback.is_some())
        {
            self.away = false;
            self.listen(shared);
            self.look_for_nearer(shared, ride);
        }
    }

    /// Lets a firm ride change to a nearer car from now on, also if a restart has ended its search.
    pub(super) fn seek_nearer_car(
        &mut self,
        shared: &mut Shared,
        ride: RideId,
        mut order: RideOrder,
    ) -> Result<Response, Refusal> {
        let slot = shared.firm_slot(ride, &[RideState::Firm, RideState::EnRoute])?;
        if self.searches.get(&ride).is_none_or(|search| !search.order.request.change_car) {
            order.request.change_car = true;
            self.has_parallel_rides |= order.is_parallel;
            let certificates =
                order.desk.as_ref().map(|desk| Certificates::issue(shared, &desk.issuer, slot.key));
            let wait = Wait::after(None, order.request.from, shared.now);
            let mut search =
                Search::new(ride, slot.key, order, certificates.unwrap_or_default(), wait, shared.now);
            search.paused = true;
            self.searches.insert(ride, Box::new(search));
        }
        self.away = false;
        self.listen(shared);
        self.look_for_nearer(shared, ride);
        Ok(Response::Ride(ride))
    }

    /// A driver's offer came in while another car is on its way.
    pub(super) fn on_nearer_heard(
        &self,
        shared: &mut Shared,
        ride: RideId,
        booked: &BookedDriver,
        drive: Duration,
    ) {
        if drive <= DRIVE_MAX
            && self.leavable(shared, ride).is_some_and(|car| car.is_beaten_by(drive))
            && let Some(search) = self.searches.get(&ride)
        {
            shared.timers.set_by(Timer::Decide.of(ride), search.turn_with(shared, booked, drive));
        }
    }

    /// Asks a nearer car, one at a time.
    pub(super) fn look_for_nearer(&mut self, shared: &mut Shared, ride: RideId) {
        let Some(car) = self.leavable(shared, ride) else { return };
        let has_room = |search: &Search| {
            search.asks.len() < ASKS_MAX && search.asks.values().all(|asked| asked.is_queued)
        };
        let Some(search) = self.searches.get(&ride).filter(|search| has_room(search)) else { return };
        let now = shared.now;
        if shared.spare_room() == 0 {
            return shared.timers.set_by(Timer::Decide.of(ride), now + WINDOW_RETRY_INTERVAL);
        }
        let Some(agreed) = shared.agreements.get(&car.slot) else { return };
        let level = shared.book.driver(&agreed.counterparty()).map_or(Level::L0, |booked| booked.level);
        // A car that did not answer at first may be far nearer.
        search.next_retry(now).into_iter().for_each(|at| shared.timers.set_by(Timer::Decide.of(ride), at));
        let survey = search.rank_drivers(shared, &self.experience);
        // A driver who decides is asked only if leaving is still free when the answer comes.
        let has_time = shared.fee_to_cancel(now + ANSWER_TIME, agreed) == Amount::ZERO;
        let cost_of_agreed = |other: &Ranked| {
            let (rule, left) = (shared.rules.rider.as_deref()?, shared.eta_left(now, agreed)?);
            let fare = Money { amount: agreed.bound.fare, currency: agreed.bound.currency };
            let fare_ms = fare_as_time(shared.config.hour_value, fare).unwrap_or(other.fare_ms);
            let added = added_cost_ms(rule, &agreed.offer, left, (fare, fare_ms))?;
            Some(fare_ms.saturating_add(left.as_millis().into()).saturating_add_signed(added))
        };
        let is_better = |one: &&Ranked| {
            if let Some(fallback) = car.fallback {
                return *one.booked.key() == fallback;
            }
            let is_no_dearer = one.fare.is_some_and(|fare| {
                fare.currency == agreed.bound.currency && fare.amount <= agreed.bound.fare
            });
            let key = one.booked.key();
            let is_other = *key != agreed.counterparty() && (has_time || !one.is_human());
            // A sure car is not left for one that may not come.
            let is_trusted = one.booked.level >= level && !self.experience.standings.is_poor(now, key);
            car.is_beaten_by(one.drive.saturating_add(one.penalty))
                && is_no_dearer
                && is_other
                && is_trusted
                && cost_of_agreed(one).is_none_or(|most| one.cost() <= most)
                && !search.is_farther_by_map(shared, &one.booked, agreed)
        };
        let ringing = self.ringing_for_others(ride);
        let better = survey.ranked.iter().filter(is_better).filter(|one| !ringing.contains(one.booked.key()));
        let Some((at, chosen)) = better
            .map(|one| (search.turn_with(shared, &one.booked, one.drive).max(now), one))
            .min_by_key(|(at, one)| (*at, one.drive))
        else {
            return;
        };
        if at > now {
            return shared.timers.set_by(Timer::Decide.of(ride), at);
        }
        self.ask(shared, ride, (chosen.booked.clone(), chosen.preference()), Some(car.within), None);
    }

    /// Whether this ACCEPT is of a car that is worth the change.
    pub(super) fn is_better(&self, shared: &Shared, ride: RideId, accept: &Verified<Accept>) -> bool {
        let car = self.leavable(shared, ride);
        if let Some(fallback) = car.as_ref().and_then(|car| car.fallback) {
            return *accept.signer() == fallback;
        }
        let agreed = car.as_ref().and_then(|car| shared.agreements.get(&car.slot));
        agreed.is_some_and(|one| {
            // The car's cell can be false. Times are rounded up on the wire, so the least possible time counts.
            let eta = accept.body().eta.saturating_sub(ETA_STEP);
            let eta = ToldDrive::new(eta, &accept.body().ext).at_own_pace(shared);
            accept.body().fare <= one.bound.fare && drive_left(shared, one).is_some_and(|left| eta < left)
        })
    }

    /// Ends the agreement with the car that is left. The records become durable with the CONFIRM to
    /// the nearer one, so the rider is never without a car.
    pub(super) fn leave_for_nearer(
        &mut self,
        shared: &mut Shared,
        ride: RideId,
        nearer: PublicKey,
    ) -> Vec<Record> {
        let now = shared.now;
        let left = shared
            .agreements
            .values()
            .find(|one| one.bound.ride == ride && one.ended.is_none() && one.is_firm());
        let Some(left) = left else { return Vec::new() };
        let (slot, driver) = (left.slot(), left.counterparty());
        if let Some(search) = self.searches.get_mut(&ride) {
            if let Some(drive) = shared.eta_left(now, left) {
                search.drives.note_told(
                    driver,
                    left.offer.body(),
                    ToldDrive::new(drive, &left.accept.body().ext),
                    now,
                );
            }
            search.changes += 1;
            search.left_car = search.left_car.or(Some(driver)).filter(|first| *first != nearer);
            search.attempt = search.attempt.saturating_add(1);
            // If the nearer car fails, the rider asks the first one again before any other.
            search.order.request.first.get_or_insert(driver);
            search.deadline = now + search.order.request.patience;
        }
        let terms = EndingTerms { reason: EndReason::NearerCar, ..EndingTerms::default() };
        self.end_slot(shared, slot, Outcome::RiderCancelled, false, terms)
    }
}
