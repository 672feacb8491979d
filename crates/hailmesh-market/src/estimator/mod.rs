//! A node's estimates of drives and rides: its [`TravelTime`] at their starting time. Without recorded
//! times, its [`EtaCorrection`] corrects the drives to pickups.

mod eta_correction;

use std::sync::Arc;

use hailmesh_types::{Cell, Class, Duration, GeoPoint, Resolution, Timestamp};
use hailmesh_wire::Request;
use itertools::Itertools as _;

use crate::book::BookedDriver;
use crate::context::Context;
use crate::matching::{
    DETOUR_FACTOR, DRIVE_MAX, FinePickup, RIDE_MAX_M, Spot, StraightLine, TOLD_DRIVE_STEP, TimeExtension,
    ToldDrive, TravelTime, least_ride_time, ride_length, rounded_up,
};
use crate::seeded_bug::ServiceBug;
use crate::topics::published_cell::START_RESOLUTION;
use eta_correction::{EtaCorrection, TownEtaCorrection};

/// The longest drive that is expected of a car in the fine cell of its pickup. The junctions of a cell can be far
/// apart by road, but such a car is most likely in the pickup's street.
pub(crate) const BESIDE_DRIVE_MAX: Duration = Duration::from_secs(20);
/// The greatest time that a REQUEST can state (P4.5).
const RIDE_MAX: Duration = Duration::from_hours(12);
/// The time at a stop that the fare includes.
pub(crate) const STOP_TIME: Duration = Duration::from_mins(3);
/// The time between the boarding code and the bill in which a car stands. A drive to a pickup has none of it.
const STANDING_TIME: Duration = Duration::from_secs(30);
/// How far a stated distance may be below the great circle, for rounding, metres.
const ROUNDING_M: f64 = 10.0;

/// A car publishes its own cell if the drive to it and back takes at most this long.
const OWN_CELL_ROUND_TRIP_MAX: Duration = Duration::from_mins(4);

pub(crate) struct Estimator {
    travel: Arc<dyn TravelTime>,
    /// The mean speed without a map.
    speed_kmh: u16,
    eta_correction: EtaCorrection,
    town_eta_correction: TownEtaCorrection,
    /// The class of a driver's own vehicle.
    class: Class,
}

impl Estimator {
    pub(crate) fn new(speed_kmh: u16) -> Self {
        Self {
            travel: Arc::new(StraightLine { speed_kmh }),
            speed_kmh,
            eta_correction: EtaCorrection::default(),
            town_eta_correction: TownEtaCorrection::default(),
            class: Class::STANDARD,
        }
    }

    pub(crate) fn travel(&self) -> &dyn TravelTime {
        &*self.travel
    }

    /// Uses another map, and forgets the pace that this node has learned by the last one.
    pub(crate) fn set_travel(&mut self, travel: Arc<dyn TravelTime>) {
        self.travel = travel;
        self.eta_correction = EtaCorrection::default();
    }

    pub(crate) const fn class(&self) -> Class {
        self.class
    }

    pub(crate) const fn set_class(&mut self, class: Class) {
        self.class = class;
    }

    /// An estimate, unless it rests on a route that is still being searched.
    pub(crate) fn unless_guessed<T>(&self, estimate: impl FnOnce() -> T) -> Option<T> {
        let before = self.travel.guesses();
        let estimate = estimate();
        (self.travel.guesses() == before).then_some(estimate)
    }

    /// The expected drive of a vehicle that sets out now.
    pub(crate) fn drive_by(&self, class: Class, from: Spot, to: Spot, context: &Context) -> Duration {
        match self.travel.drive_by(class, from, to) {
            DRIVE_MAX => DRIVE_MAX,
            time => {
                self.at_pace(self.travel.in_traffic([from, to], context.now(), time).min(DRIVE_MAX), context)
            }
        }
    }

    /// Whether [`Estimator::drive_by`] surely exceeds a time. That costs far less than the route of a distant car.
    pub(crate) fn is_beyond(
        &self,
        class: Class,
        [from, to]: [Spot; 2],
        time: Duration,
        context: &Context,
    ) -> bool {
        let by_map =
            ToldDrive { time, pace: self.applied_pace(context) }.at_own_pace(Some(Duration::from_mins(1)));
        self.travel.is_beyond(class, from, to, by_map.saturating_add(TOLD_DRIVE_STEP))
    }

    /// The length and the expected time of a ride, if the map has its route.
    fn ride_by_road(
        &self,
        from: GeoPoint,
        to: GeoPoint,
        class: Class,
        start: Timestamp,
    ) -> Option<(u32, Duration)> {
        let (dist_m, time) = self.travel.ride(from, to, class)?;
        Some((dist_m, self.travel.in_traffic([from, to].map(Spot::Point), start, time)))
    }

    /// The time of a drive by the map, corrected by the pace of this node and its town (P14.10).
    pub(crate) fn at_pace(&self, time: Duration, context: &Context) -> Duration {
        if ServiceBug::HalvesEstimates.is_active() {
            return time.half();
        }
        // The longest drive stands for all that are too long.
        if time < DRIVE_MAX && self.travel.learns() {
            self.eta_correction.correct(&self.town_eta_correction, context.now(), time).min(DRIVE_MAX)
        } else {
            time
        }
    }

    /// P14.10: how long this node expects a minute of its map to take, unless the map has the town's speeds.
    pub(crate) fn applied_pace(&self, context: &Context) -> Option<Duration> {
        self.travel.learns().then(|| self.at_pace(Duration::from_mins(1), context))
    }

    /// The shortest and the longest drive that a car is likely to have, if it shows a cell that hides minutes.
    pub(crate) fn drive_range(
        &self,
        class: Class,
        from: Cell,
        pickup: GeoPoint,
        context: &Context,
    ) -> Option<[Duration; 2]> {
        let parts = parts_of_coarse(from)?.into_iter().chain([from]);
        let drives = parts.map(|part| self.drive_by(class, Spot::Cell(part), Spot::Point(pickup), context));
        let (least, most) = drives.minmax().into_option()?;
        let is_inside = from.centre().distance_m(pickup) <= from.radius_m();
        Some([if is_inside { Duration::ZERO } else { least }, most])
    }

    /// The mean of the drives from the parts of a cell that hides minutes.
    pub(crate) fn mean_drive(
        &self,
        class: Class,
        from: Cell,
        pickup: GeoPoint,
        context: &Context,
    ) -> Option<Duration> {
        let parts = parts_of_coarse(from)?;
        let drive_ms =
            |part: &Cell| self.drive_by(class, Spot::Cell(*part), Spot::Point(pickup), context).as_millis();
        let sum_ms: u32 = parts.iter().map(drive_ms).sum();
        Some(Duration::from_millis(sum_ms / u32::try_from(parts.len()).ok()?))
    }

    /// The block of a place: of its fine cell and the six around it, the one with the shortest drive there and back
    /// (P5.20). The streets of its own cell may lie across a railway, or on the bridge above it.
    pub(crate) fn block_of(&self, class: Class, place: GeoPoint) -> Cell {
        let own = Cell::at(place, Resolution::DRIVER);
        let rank = |cell: &Cell| (self.round_trip(class, place, *cell), *cell != own);
        self.unless_guessed(|| own.disk(1).into_iter().min_by_key(rank)).flatten().unwrap_or(own)
    }

    /// The block of this node's car, if its own cell would put it minutes away (P14.2).
    pub(crate) fn block_if_cut_off(&self, place: GeoPoint) -> Option<Cell> {
        self.is_cut_off(place, Cell::at(place, Resolution::DRIVER)).then(|| self.block_of(self.class, place))
    }

    /// Whether a fine cell would put this node's car minutes away from its place.
    pub(crate) fn is_cut_off(&self, place: GeoPoint, cell: Cell) -> bool {
        self.unless_guessed(|| self.round_trip(self.class, place, cell)) > Some(OWN_CELL_ROUND_TRIP_MAX)
    }

    fn round_trip(&self, class: Class, place: GeoPoint, cell: Cell) -> Duration {
        let place = Spot::Point(place);
        let cell = Spot::Cell(cell);
        self.travel.drive_by(class, place, cell).saturating_add(self.travel.drive_by(class, cell, place))
    }

    /// A pickup as a rider describes it to the car that shows a cell (P5.20).
    pub(crate) fn fine_pickup(
        &self,
        class: Class,
        from: Cell,
        pickup: GeoPoint,
        context: &Context,
    ) -> FinePickup {
        let cell = self.block_of(class, pickup);
        let ms = |to| i64::from(self.drive_by(class, Spot::Cell(from), to, context).as_millis());
        let farther_ms = self.unless_guessed(|| ms(Spot::Point(pickup)) - ms(Spot::Cell(cell))).unwrap_or(0);
        let step_ms = i64::from(TOLD_DRIVE_STEP.as_millis());
        let farther_s = (farther_ms + step_ms / 2).div_euclid(step_ms) * step_ms / 1_000;
        FinePickup { cell, farther_s: i16::try_from(farther_s).unwrap_or(0) }
    }

    /// The expected drive of this node's vehicle to the pickup of a REQUEST.
    pub(crate) fn drive_to_pickup(&self, from: Spot, request: &Request, context: &Context) -> Duration {
        let FinePickup { cell, farther_s } = FinePickup::of(request);
        let to_cell = self.drive_by(self.class, from, Spot::Cell(cell), context);
        let drive =
            Duration::from_millis(to_cell.as_millis().saturating_add_signed(i32::from(farther_s) * 1_000));
        drive.min(if cell == Cell::at(from.centre(), Resolution::DRIVER) {
            BESIDE_DRIVE_MAX
        } else {
            DRIVE_MAX
        })
    }

    /// The expected drive of this node's vehicle from one cell to another.
    pub(crate) fn drive(&self, from: Cell, to: Cell, context: &Context) -> Duration {
        self.drive_by(self.class, Spot::Cell(from), Spot::Cell(to), context)
    }

    /// P14.6: the same, rounded up to 30 s.
    pub(crate) fn eta(&self, from: Cell, to: Cell, context: &Context) -> Duration {
        rounded_up(self.drive(from, to, context))
    }

    /// The expected length in metres and time of a ride (P4.5). The fare follows from them, so no pace counts.
    fn estimate_ride(&self, from: GeoPoint, to: GeoPoint, class: Class, start: Timestamp) -> (u32, Duration) {
        let speed_kmh = self.speed_kmh;
        // A driver sees only cells, and may know of no motorway. It must not take the time for a lie.
        let pickup = Cell::at(from, Resolution::PICKUP);
        let least = least_ride_time(&StraightLine { speed_kmh }, pickup, Cell::at(to, Resolution::TOPIC));
        if let Some((dist_m, time)) = self.ride_by_road(from, to, class, start) {
            return (dist_m.clamp(1, RIDE_MAX_M), time.max(least).min(RIDE_MAX));
        }
        #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "at most half the globe")]
        let dist_m = ((from.distance_m(to) * DETOUR_FACTOR).ceil() as u32).clamp(1, RIDE_MAX_M);
        let drive = self.travel.drive(Spot::Point(from), Spot::Point(to));
        if drive < DRIVE_MAX {
            return (dist_m, drive.max(least));
        }
        // The travel time stops at the longest drive to a pickup, so a longer ride is estimated here.
        (dist_m, ride_length(dist_m, Duration::ZERO, speed_kmh).min(RIDE_MAX))
    }

    /// The time that a quote tells for a ride over these places, if the map has its route. Over fast roads it is less
    /// than the time of the fare, which every driver must accept.
    pub(crate) fn time_by_road(
        &self,
        points: &[GeoPoint],
        class: Class,
        start: Timestamp,
    ) -> Option<Duration> {
        let stops = STOP_TIME.saturating_mul(u32::try_from(points.len().saturating_sub(2)).ok()?);
        points.array_windows().try_fold(stops, |sum, [from, to]| {
            let (_, time) = self.ride_by_road(*from, *to, class, start)?;
            Some(sum.saturating_add(time).min(RIDE_MAX))
        })
    }

    /// The length and time of a ride from the first of these places to the last, with a stop at each of the others.
    pub(crate) fn estimate_route(
        &self,
        points: &[GeoPoint],
        class: Class,
        start: Timestamp,
    ) -> (u32, Duration) {
        self.estimate_path(
            points,
            u32::try_from(points.len().saturating_sub(2)).unwrap_or(u32::MAX),
            class,
            start,
        )
    }

    /// The same with a stop at only so many of them.
    pub(crate) fn estimate_path(
        &self,
        points: &[GeoPoint],
        stops: u32,
        class: Class,
        start: Timestamp,
    ) -> (u32, Duration) {
        let legs = points.array_windows().map(|[from, to]| self.estimate_ride(*from, *to, class, start));
        legs.fold((0, STOP_TIME.saturating_mul(stops)), |(dist_m, time), (leg_m, leg_time)| {
            ((dist_m + leg_m).min(RIDE_MAX_M), time.saturating_add(leg_time).min(RIDE_MAX))
        })
    }

    /// Learns from a ride without stops, which took so long from the boarding code to the bill.
    pub(crate) fn learn_ride(
        &mut self,
        [from, to]: [GeoPoint; 2],
        class: Class,
        boarded: Timestamp,
        on_board: Duration,
    ) {
        if self.travel.learns()
            && let Some((_, expected)) = self.travel.ride(from, to, class)
        {
            self.eta_correction.learn(boarded, expected, on_board.saturating_sub(STANDING_TIME));
        }
    }

    /// P14.10: the pace for this driver's offers.
    pub(crate) fn pace_to_tell(&self, context: &Context) -> Option<Duration> {
        self.eta_correction.to_tell(context.now())
    }

    /// P14.10: learns from the offer of a driver that a rider would ask.
    pub(crate) fn note_pace(&mut self, driver: &BookedDriver, context: &Context) {
        if let Some(pace) = TimeExtension::Pace.read(&driver.offer.body().ext)
            && (context.config().issuers.is_empty() || driver.level >= context.config().driver_level)
        {
            self.town_eta_correction.note(driver.key(), pace);
        }
    }
}

/// The seven cells of the next resolution that make up a cell, if that is as coarse as a hidden start.
fn parts_of_coarse(cell: Cell) -> Option<Vec<Cell>> {
    let finer = Resolution::new(cell.resolution().get() + 1).ok()?;
    (cell.resolution() <= START_RESOLUTION).then(|| Cell::at(cell.centre(), finer).disk(1))
}

/// Whether a ride over these places is longer than `dist_m` by every map (P9.8).
pub(crate) fn is_understated(dist_m: u32, points: &[GeoPoint]) -> bool {
    let least_m: f64 = points.array_windows().map(|[from, to]| from.distance_m(*to) - ROUNDING_M).sum();
    f64::from(dist_m) < least_m.min(f64::from(RIDE_MAX_M))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn places() -> [GeoPoint; 3] {
        ["41.15,-8.61", "41.17,-8.61", "41.17,-8.58"].map(|place| place.parse().unwrap())
    }

    #[test]
    fn a_ride_with_a_stop_is_its_legs_and_the_time_at_the_stop() {
        let estimate = |points| Estimator::new(20).estimate_route(points, Class::STANDARD, Timestamp::MIN);
        let places = places();
        let [(first_m, first), (second_m, second)] = [&places[..2], &places[1..]].map(estimate);
        assert_eq!(
            estimate(&places),
            (first_m + second_m, first.saturating_add(second).saturating_add(STOP_TIME))
        );
        assert!(!is_understated(first_m + second_m, &places) && is_understated(first_m, &places));
    }

    #[test]
    fn drives_follow_the_present_map_and_a_statement_rounds_them_up() {
        let (mut estimator, context) = (Estimator::new(20), Context::of_test(None));
        let [from, to, _] = places().map(|place| Cell::at(place, Resolution::DRIVER));
        let slow = estimator.drive(from, to, &context);
        estimator.set_travel(Arc::new(StraightLine { speed_kmh: 40 }));
        let fast = estimator.drive(from, to, &context);
        assert!(slow.as_millis().abs_diff(2 * fast.as_millis()) <= 2, "{slow:?} and {fast:?}");
        let stated = estimator.eta(from, to, &context).as_millis();
        assert!(stated.is_multiple_of(30_000) && (0..30_000).contains(&(stated - fast.as_millis())));
    }
}
