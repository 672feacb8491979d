//! Live positions of the parties to a firm ride (P8.10): unsigned, never stored, only to
//! the other party. A driver's flows from FIRM on; a rider's only while its user shares it.

use hailmesh_types::{Cell, Duration, GeoPoint, Private, Resolution, Role, Timestamp};
use hailmesh_wire::{Fault, Frame, FrameContent, Kind, PickupPlace, Position, RejectReason, RideState};

use super::agreement::Agreement;
use super::boarding::Boarding;
use super::motion::STALL_TIMEOUT;
use super::track::Track;
use super::waiting::Absences;
use super::{MarketMut, Rides, RidesMut, RidesView};
use crate::context::Context;
use crate::input::Origin;
use crate::journal::{Record, SecretPurpose, SlotRef};
use crate::matching::{Spot, desk_pickup_at};
use crate::peers::{About, Responder};
use crate::seeded_bug::ServiceBug;
use crate::timers::Timer;
use crate::topics::published_cell::START_RESOLUTION;
use crate::update::Update;
use crate::whereabouts::{FASTEST_M_MS, Seen, Whereabouts};

/// Least time between two positions to the other side.
const POSITION_INTERVAL: Duration = Duration::from_secs(5);
/// The interval between positions over a relay, which limits the bytes of a ride.
pub(super) const RELAYED_POSITION_INTERVAL: Duration = Duration::from_secs(15);
/// How long after FIRM the first position follows: by then the other side is firm, too.
const FIRST_POSITION_DELAY: Duration = Duration::from_secs(1);
/// A car that was farther away than this, metres, and than it can have driven since, is not there.
const AWAY_M: f64 = 500.0;
/// A silent car is near the pickup from so long before it is expected.
const NEAR_DRIVE_MAX: Duration = Duration::from_mins(2);
/// Within this distance of the pickup the rider sees the car itself, metres.
pub(super) const IN_SIGHT_M: f64 = 200.0;
/// The accuracy that is stated, since none is measured, metres.
const ACCURACY_M: u16 = 10;
/// The accuracy with which a car repeats its last position when it has entered a cell where a shift began, metres.
/// It is about the radius of that cell.
const HIDDEN_ACCURACY_M: u16 = 500;
/// A car is at the pickup within so many metres, or in sight of it and within so short a drive: the pickup may be
/// off the road.
const AT_PICKUP_M: f64 = 50.0;
const AT_PICKUP_DRIVE: Duration = Duration::from_secs(5);

/// Where a car roughly is while its rider does not learn its position (P8.10).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct CarArea {
    /// The middle of the area, which need not be on a road.
    pub centre: Private<GeoPoint>,
    /// The area's radius, metres.
    pub radius_m: u32,
    /// Since when the rider has known only this area.
    pub since: Timestamp,
    /// By then a car that moves has told its position, or a new time of arrival. The time of arrival counts
    /// down until then.
    pub until: Timestamp,
}

#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "at most half the globe")]
pub(super) const fn metres(distance_m: f64) -> u32 {
    distance_m as u32
}

impl Agreement {
    /// Whether the next position of the other side counts. An impossible one does not, unless the one before it
    /// was there, too, or the ride leads there: then the last that counted was the wrong one.
    fn believes(&mut self, next: Seen) -> bool {
        let follows = |before: Seen| next.is_reachable_from(&before);
        let is_possible =
            self.seen.is_none_or(follows) || self.jump.is_some_and(follows) || self.leads_to(next.point.0);
        self.jump = (!is_possible).then_some(next);
        is_possible
    }

    /// Whether the car's next goal in this ride is in sight of a place.
    fn leads_to(&self, point: GeoPoint) -> bool {
        let goal = if self.is_in_progress() {
            self.next_stop().or_else(|| self.destination())
        } else {
            self.pickup().map(|it| it.point)
        };
        goal.is_some_and(|goal| goal.distance_m(point) < IN_SIGHT_M)
    }

    /// How far the car was from the pickup when it was last seen, metres, if that is too far to be there
    /// now.
    fn elsewhere(&self, now: Timestamp) -> Option<u32> {
        let seen = self.seen?;
        let away = self.pickup()?.point.distance_m(*seen.point.expose());
        #[expect(clippy::cast_precision_loss, reason = "hours, in milliseconds")]
        let driven = now.millis_since(seen.at) as f64 * FASTEST_M_MS;
        (away > AWAY_M + driven).then_some(metres(away))
    }

    /// How far the cell of an ARRIVED puts the car from the pickup, metres, if it cannot be there. A car in sight of the
    /// pickup never hides, so one that names only a coarse cell is out of sight.
    fn elsewhere_by_cell(&self, cell: Cell) -> Option<u32> {
        let pickup = self.pickup()?.point;
        let is_in_sight = self.seen.is_some_and(|seen| seen.point.0.distance_m(pickup) < IN_SIGHT_M);
        let is_hidden = cell.resolution() < Resolution::PICKUP && !is_in_sight;
        (is_hidden || cell.bounds(pickup).lower_m > AWAY_M)
            .then(|| metres(cell.centre().distance_m(pickup).max(IN_SIGHT_M)))
    }

    /// Where the car roughly is, if its rider knows no better: in the cell of its offer before its first position,
    /// and near its last position while it is hidden. No rule of the ride uses this.
    pub(super) fn car_area(&self) -> Option<CarArea> {
        if self.role() != Role::Rider || !self.is_firm() || self.phase == RideState::Arrived {
            return None;
        }
        let (centre, radius_m, since) = match self.seen {
            Some(seen) => (seen.point, HIDDEN_ACCURACY_M.into(), self.hidden_since?),
            None if self.is_in_progress() => return None,
            None => {
                let cell = self.offer.body().cell;
                #[expect(
                    clippy::cast_possible_truncation,
                    clippy::cast_sign_loss,
                    reason = "some kilometres"
                )]
                (Private(cell.centre()), cell.radius_m().ceil() as u32, self.firm_at?)
            }
        };
        let told_at = self
            .en_route_at
            .filter(|_| self.count_heard(Kind::EnRoute) > 1 && self.motion.told == Duration::ZERO);
        let until = told_at.map_or(since, |at| at.max(since)) + STALL_TIMEOUT;
        Some(CarArea { centre, radius_m, since, until })
    }

    /// A rider hears ARRIVED. Waiting begins with the first one of a car that can be there. Returns the
    /// record of that: positions are not stored, and the time in the statement is only the driver's claim.
    /// `said` is the cell of an ARRIVED.
    pub(crate) fn note_arrival(&mut self, now: Timestamp, said: Option<Cell>) -> Option<Record> {
        let elsewhere_m = self.elsewhere(now).or_else(|| self.elsewhere_by_cell(said?));
        let has_come = self.elsewhere_m.is_some() && elsewhere_m.is_none() && !self.is_in_progress();
        (self.arrived_at.is_none() || has_come).then(|| {
            (self.arrived_at, self.elsewhere_m) = (Some(now), elsewhere_m);
            self.was_elsewhere |= elsewhere_m.is_some();
            self.keep_arrival()
        })
    }

    /// The record of what this side has seen of the car's coming.
    pub(crate) fn keep_arrival(&mut self) -> Record {
        let mut bytes: Vec<u8> =
            self.arrived_at.into_iter().flat_map(|at| at.as_millis().to_be_bytes()).collect();
        bytes.extend(self.elsewhere_m.into_iter().flat_map(u32::to_be_bytes));
        bytes.extend(self.was_late.then_some(1));
        self.keep(SecretPurpose::Arrival, bytes)
    }

    /// Takes up what [`Agreement::keep_arrival`] has recorded, and the car's absences since.
    pub(super) fn restore_arrival(&mut self) {
        let absences = self.secrets.get(&SecretPurpose::Absences);
        self.absences = absences.and_then(|record| Absences::decode(record.expose())).unwrap_or_default();
        let kept = self.secrets.get(&SecretPurpose::Arrival);
        self.was_late = kept.is_some_and(|bytes| bytes.expose().len() % 2 == 1);
        if let Some((at, away)) = kept.and_then(|bytes| bytes.expose().split_first_chunk()) {
            self.arrived_at = Timestamp::from_millis(u64::from_be_bytes(*at)).ok();
            self.elsewhere_m = away.first_chunk().copied().map(u32::from_be_bytes);
        }
    }
}

impl Rides {
    /// A ride is over: the node forgets the other side's position, and the consent ends.
    pub(super) fn end_sharing(
        &mut self,
        slot: &SlotRef,
        context: &mut Context,
        whereabouts: &mut Whereabouts,
    ) {
        if let Some(agreement) = self.agreements.get_mut(slot) {
            (agreement.seen, agreement.jump, agreement.hidden_since) = (None, None, None);
            agreement.track = Track::default();
        }
        if self.firm_slots(None).iter().all(|firm| firm == slot) {
            context.clear_timer(Timer::Share);
        }
        whereabouts.set_shares_position(context.config().share_position);
    }
}

impl RidesView<'_> {
    /// Whether this node sends its position to the other side of an agreement.
    pub(crate) fn shares_with(&self, agreement: &Agreement) -> bool {
        let willing = agreement.role() == Role::Driver
            || self.whereabouts.shares_position() && !agreement.is_for_passenger();
        // After the bill, the car's way leads to its next rider (P34.6).
        willing
            && agreement.is_firm()
            && (agreement.complete.is_none() || self.rides.ride_after(agreement).is_none())
    }

    /// Whether a rider may see the car there. Anybody can book it, and where its shift begins its driver
    /// may live (P14.9). The way of an earlier passenger stays hidden, too (P34.6).
    pub(crate) fn is_shown(&self, agreement: &Agreement, car: GeoPoint) -> bool {
        let is_near = |place: &PickupPlace| place.point.distance_m(car) < IN_SIGHT_M;
        let is_start = self.whereabouts.hidden_cells().contains(&Cell::at(car, START_RESOLUTION));
        let is_private = is_start && !agreement.pickup().is_some_and(is_near)
            || self.rides.hides_drop_off(agreement, self.context);
        agreement.role() == Role::Rider || !is_private
    }

    /// Where the car was last and when, if its rider may see it there.
    pub(crate) fn shown_car(&self, agreement: &Agreement) -> Option<(Private<GeoPoint>, Timestamp)> {
        self.last_fix(agreement)
            .filter(|car| self.is_shown(agreement, car.point.0))
            .map(|car| (car.point, car.at))
    }

    /// Whether the car of a ride keeps its place from its rider, and is known to be under way all the same.
    pub(super) fn is_car_hidden(&self, now: Timestamp, agreement: &Agreement) -> bool {
        match agreement.role() {
            Role::Driver => self
                .whereabouts
                .here()
                .is_some_and(|car| now < car.at + STALL_TIMEOUT && !self.is_shown(agreement, car.point.0)),
            Role::Rider => agreement.car_area().is_some_and(|area| now < area.until),
        }
    }

    /// Whether a rider's car has fallen silent so near the pickup that its passenger may sit in it by now.
    pub(crate) fn is_silent_near_pickup(&self, now: Timestamp, agreement: &Agreement) -> bool {
        let was_near = agreement
            .seen
            .filter(|_| agreement.hidden_since.is_none())
            .zip(agreement.pickup())
            .is_some_and(|(car, pickup)| car.point.0.distance_m(pickup.point) <= AWAY_M);
        // A car drives on while its phone is off.
        let is_near = || was_near || self.eta_left(now, agreement) <= Some(NEAR_DRIVE_MAX);
        let is_awaited =
            agreement.role() == Role::Rider && agreement.is_firm() && agreement.boarding() == Boarding::No;
        let is_due = desk_pickup_at(agreement.request.body()).is_none_or(|at| at <= now);
        is_awaited
            && is_due
            && self.is_out_of_reach(now, agreement)
            && (agreement.is_car_there() || is_near())
    }

    /// Whether it is time to ask the user about such a car. One that is not late yet will most likely come, and a user
    /// who is asked earlier leaves it for a farther one.
    pub(super) fn is_missed_at_pickup(&self, now: Timestamp, agreement: &Agreement) -> bool {
        let is_late = || {
            let eta = self.eta_counted(now, agreement);
            now > agreement.due()
                || eta.is_some_and(|(drive, gone)| gone >= drive.saturating_add(STALL_TIMEOUT))
        };
        self.is_silent_near_pickup(now, agreement)
            && (agreement.is_car_there() || self.was_within(agreement, AT_PICKUP_M) || is_late())
    }

    /// Whether the car was last seen where its rider can see it, and walk to it.
    pub(super) fn is_in_sight(&self, agreement: &Agreement) -> bool {
        self.was_within(agreement, IN_SIGHT_M)
    }

    fn was_within(&self, agreement: &Agreement, distance_m: f64) -> bool {
        let car = self.last_fix(agreement).filter(|_| agreement.hidden_since.is_none());
        car.zip(agreement.pickup())
            .is_some_and(|(car, pickup)| pickup.point.distance_m(car.point.0) < distance_m)
    }

    /// How far this driver's car is from the pickup by its own position, metres, if that is out of sight.
    pub(crate) fn own_distance_to_pickup(&self, agreement: &Agreement) -> Option<u32> {
        let here = self.whereabouts.here().filter(|_| agreement.role() == Role::Driver)?;
        let away_m = here.point.0.distance_m(agreement.pickup()?.point);
        (away_m >= IN_SIGHT_M && !ServiceBug::WaitsAnywhere.is_active()).then_some(metres(away_m))
    }

    /// Whether the car is at the pickup, and its driver has not said so yet.
    pub(crate) fn is_at_pickup(&self, agreement: &Agreement) -> bool {
        let is_coming =
            agreement.is_firm() && matches!(agreement.phase, RideState::Firm | RideState::EnRoute);
        let car = self.last_fix(agreement).filter(|_| is_coming && agreement.hidden_since.is_none());
        let Some((car, pickup)) = car.zip(agreement.pickup()) else { return false };
        let (car, pickup) = (*car.point.expose(), pickup.point);
        let drive = || {
            self.estimator.drive_by(
                agreement.request.body().class,
                Spot::Point(car),
                Spot::Point(pickup),
                self.context,
            )
        };
        let away_m = pickup.distance_m(car);
        away_m <= AT_PICKUP_M || away_m < IN_SIGHT_M && drive() <= AT_PICKUP_DRIVE
    }
}

impl MarketMut<'_> {
    /// Notes where this node is now, and tells the other side of a firm ride.
    pub(crate) fn moved(&mut self, point: Private<GeoPoint>) {
        // The first position after a start is where the last shift began, even in the middle of a
        // ride. So it counts as older than the places of the ride.
        let is_under_way =
            |agreement: &&Agreement| agreement.role() == Role::Driver && agreement.ended.is_none();
        let under_way = self.rides.agreements.values().find(is_under_way);
        let slot = under_way.map(Agreement::slot);
        let is_first = self.whereabouts.here().is_none();
        let ride_at = under_way.and_then(|agreement| {
            let boarded = agreement.boarded_at.or_else(|| Some(agreement.typed_code()?.body().issued));
            boarded.or(agreement.firm_at.filter(|_| agreement.is_car_waiting()))
        });
        let at = ride_at.filter(|_| is_first).unwrap_or(self.context.now());
        let drive_max =
            under_way.and_then(|agreement| self.view().next_drive_max(agreement, Seen { point, at }));
        if let Some(agreement) = slot.and_then(|slot| self.rides.agreements.get_mut(&slot)) {
            agreement.drive_max = drive_max;
        }
        for car in
            self.whereabouts.here().iter().map(|before| before.point.0).chain([point.0]).collect::<Vec<_>>()
        {
            self.rides.follow_departure(car, self.context);
        }
        self.whereabouts.move_to(Seen { point, at });
        self.rides_mut().share_position();
        if self.context.role() == Some(Role::Driver) {
            for slot in self.rides.firm_slots(None) {
                self.rides_mut().note_motion(slot, point.0);
                self.rides_mut().begin_waiting_if_there(slot);
                if !is_first && let Some(pickup) = self.rides.agreement(&slot).and_then(Agreement::pickup) {
                    let away_m = pickup.point.distance_m(point.0);
                    self.rides_mut().follow_wait(slot, away_m);
                }
            }
        }
        if let Some(slot) = slot {
            let car = Seen { point, at: self.context.now() };
            self.rides_mut().follow_car(slot, car);
        }
    }

    /// Notes a position that the user or its receiver has given.
    pub(crate) fn located(&mut self, point: Private<GeoPoint>) {
        let is_on_the_way = |agreement: &Agreement| {
            agreement.ended.is_none() && (agreement.is_in_progress() || agreement.leads_to(point.0))
        };
        self.whereabouts.correct_start(
            point.0,
            || self.rides.agreements.values().any(is_on_the_way),
            self.context,
        );
        self.moved(point);
    }
}

impl RidesMut<'_> {
    /// A car that was elsewhere when its driver reported the arrival may have reached the pickup now.
    fn begin_waiting_if_there(&mut self, slot: SlotRef) -> Option<()> {
        let agreement =
            self.rides.agreements.get(&slot).filter(|it| it.elsewhere_m.is_some() && !it.is_in_progress())?;
        let elsewhere_m = self.view().own_distance_to_pickup(agreement);
        let agreement = self.rides.agreements.get_mut(&slot)?;
        agreement.elsewhere_m = elsewhere_m;
        if elsewhere_m.is_none() {
            agreement.arrived_at = Some(self.context.now());
            self.context.persist([agreement.keep_arrival()]);
            self.context.tell(Update::Seen { ride: agreement.bound.ride });
        }
        Some(())
    }

    /// The car of a ride is here. An impossible position that this one refutes has reached no stop.
    fn follow_car(&mut self, slot: SlotRef, car: Seen) {
        let Some(agreement) =
            self.rides.agreements.get_mut(&slot).filter(|agreement| agreement.is_in_progress())
        else {
            return;
        };
        let start = agreement
            .pickup()
            .zip(agreement.boarded_at)
            .map(|(pickup, at)| Seen { point: Private(pickup.point), at });
        if agreement.track.extend(start, car) {
            agreement.route.reached = None;
        }
        self.follow_stops(slot, car.point.0);
    }

    /// A ride is firm: from now on this node may send its position to the other side.
    pub(crate) fn begin_sharing(&mut self) {
        self.context.set_timer(Timer::Share, self.context.now() + FIRST_POSITION_DELAY);
    }

    /// Sends this node's position to the other side of each firm ride.
    pub(crate) fn share_position(&mut self) {
        self.rides.firm_slots(None).into_iter().for_each(|slot| self.share_position_in(slot));
    }

    /// Sends this node's position to the other side of a ride, if it is new. A car that becomes hidden repeats
    /// its last position instead, with the time of then: that changes nothing for a rider who ignores the accuracy.
    fn share_position_in(&mut self, slot: SlotRef) {
        let Some(here) = self.whereabouts.here() else { return };
        let Some(agreement) =
            self.rides.agreements.get(&slot).filter(|agreement| self.view().shares_with(agreement))
        else {
            return;
        };
        let peer = agreement.peer();
        let agreement_id = agreement.bound.agreement;
        let (last, is_hidden) = (
            agreement.shared_position.map(|(_, last)| last),
            !self.view().is_shown(agreement, *here.point.expose()),
        );
        let news = if is_hidden {
            last.filter(|_| !agreement.has_shared_hidden)
        } else {
            last.is_none_or(|last| last.at < here.at).then_some(here)
        };
        let Some(news) = news else { return };
        let apart = match self.peers.origin(Some(peer)) {
            None => return,
            Some(Origin::Relay(_)) => RELAYED_POSITION_INTERVAL,
            Some(_) => POSITION_INTERVAL,
        };
        if let Some((last, _)) = agreement.shared_position
            && last + apart > self.context.now()
        {
            return self.context.set_timer(Timer::Share, last + apart);
        }
        if let Some(agreement) = self.rides.agreements.get_mut(&slot) {
            (agreement.shared_position, agreement.has_shared_hidden) =
                (Some((self.context.now(), news)), is_hidden);
        }
        let (point, accuracy) =
            (*news.point.expose(), if is_hidden { HIDDEN_ACCURACY_M } else { ACCURACY_M });
        let position = Position { agreement_id, point, heading: 0, speed: 0, accuracy, time: news.at };
        let frame = Frame::new(FrameContent::Position(position));
        self.peers.send(&mut Responder::none(), peer, Vec::new(), frame, About::Position(slot), self.context);
    }

    /// The other side has sent its position.
    pub(crate) fn on_position(&mut self, to: &mut Responder, position: &Position) {
        let rate = self.context.config().limits.position;
        let slot = self.rides.slot_by_agreement(&position.agreement_id);
        let agreement = slot.and_then(|slot| self.rides.agreements.get_mut(&slot));
        let Some(agreement) =
            agreement.filter(|agreement| agreement.is_firm() && Some(agreement.peer()) == to.peer)
        else {
            return to.refuse(RejectReason::Unknown, Fault::new("P8.10", "agreement_id"));
        };
        if !agreement.positions.take(rate, self.context.now()) {
            return to.refuse(RejectReason::Rate, Fault::new("P20", "rate of POSITION"));
        }
        agreement.heard = self.context.now();
        let fix = Seen { point: Private(position.point), at: position.time.min(self.context.now()) };
        // A newer position may have come before this one.
        if agreement.seen.is_none_or(|seen| seen.at <= fix.at) && agreement.believes(fix) {
            let slot = agreement.slot();
            self.take_position(slot, fix, position.accuracy);
        }
        to.nothing();
    }

    fn take_position(&mut self, slot: SlotRef, fix: Seen, accuracy: u16) -> Option<()> {
        self.note_lateness(slot);
        let agreement = self.rides.agreements.get(&slot)?;
        let is_car = agreement.role() == Role::Rider;
        let drive_max = if is_car { self.view().next_drive_max(agreement, fix) } else { agreement.drive_max };
        let agreement = self.rides.agreements.get_mut(&slot)?;
        // A car that was not there at its ARRIVED comes later: it drives there, and does not jump.
        let is_in_sight = |place: &PickupPlace| place.point.distance_m(fix.point.0) < IN_SIGHT_M;
        let has_come = agreement.elsewhere_m.is_some()
            && agreement.elsewhere(self.context.now()).is_none()
            && agreement.pickup().is_some_and(is_in_sight);
        agreement.seen = Some(fix);
        agreement.drive_max = drive_max;
        let is_hidden = is_car && accuracy >= HIDDEN_ACCURACY_M;
        agreement.hidden_since = is_hidden.then(|| agreement.hidden_since.unwrap_or(self.context.now()));
        let arrival = has_come.then(|| agreement.note_arrival(self.context.now(), None)).flatten();
        let ride = agreement.bound.ride;
        if is_car {
            // A car in sight of the pickup never hides.
            let away_m = |pickup: &PickupPlace| {
                if is_hidden { IN_SIGHT_M } else { pickup.point.distance_m(fix.point.0) }
            };
            if let Some(away_m) = agreement.pickup().map(away_m) {
                self.follow_wait(slot, away_m);
            }
            if is_hidden {
                self.rides.agreements.get_mut(&slot)?.motion.note_hidden();
            } else {
                self.note_motion(slot, fix.point.0);
            }
            self.follow_car(slot, fix);
        }
        if arrival.is_some() {
            self.context.persist(arrival);
        }
        self.note_lateness(slot);
        self.context.tell(Update::Seen { ride });
        Some(())
    }
}
