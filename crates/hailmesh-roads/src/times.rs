//! A town's recorded driving times, as a correction of routed ones.
//!
//! The logarithm of recorded ÷ routed time is a weighted sum of [`Term`]s: the drive's length, its hour, and the
//! places of both ends. `hailmesh-sim` fits the weights.

use std::collections::BTreeMap;

use hailmesh_market::matching::StraightLine;
use hailmesh_types::{Duration, GeoPoint, Timestamp};
use serde::{Deserialize, Serialize};

use crate::casts::whole;
use crate::plane::Plane;

const VERSION: u8 = 1;
const APPENDIX_VERSION: u8 = 1;
const DAY_S: i64 = 86_400;
/// The mean speed at which a fitted map routes, whatever its node's setting, km/h.
pub const MODEL_SPEED_KMH: u16 = 20;
/// The unit of a stored weight.
const WEIGHT_UNIT: f64 = 0.001;
/// No correction exceeds this factor, up or down.
pub const FACTOR_MAX: f64 = 8.0;
/// The drive whose length needs no correction, and the range of lengths that recorded trips cover, seconds.
const USUAL_DRIVE_S: f64 = 500.0;
const DRIVE_RANGE_S: (f64, f64) = (60.0, 3_600.0);
const PERIOD_HOURS: u8 = 4;
const GRID_SPACINGS_KM: [u8; 2] = [1, 4];

/// A drive with its time on a plain map.
#[derive(Clone, Copy)]
pub struct RoutedDrive {
    /// Where the drive begins and ends.
    pub ends: [GeoPoint; 2],
    /// When the drive begins.
    pub start: Timestamp,
    /// The time of its route at [`MODEL_SPEED_KMH`].
    pub time: Duration,
}

/// The days on which a term applies.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum DayKind {
    /// Every day.
    Any,
    /// A working day.
    Weekday,
    /// One of the town's [`DaysOff`].
    Weekend,
}

/// A set of weekdays, by default Saturday and Sunday. Monday is day 0, and the lowest bit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DaysOff(u8);

impl Default for DaysOff {
    fn default() -> Self {
        Self(0b110_0000)
    }
}

impl DaysOff {
    /// Every set that has a day.
    pub fn all() -> impl Iterator<Item = Self> {
        (1..1 << 7).map(Self)
    }

    /// Whether a weekday is off.
    #[must_use]
    pub const fn contains(self, weekday: u8) -> bool {
        self.0 >> (weekday % 7) & 1 == 1
    }

    /// The days of the set.
    pub fn weekdays(self) -> impl Iterator<Item = u8> {
        (0..7).filter(move |day| self.contains(*day))
    }

    /// How far a clock must be ahead, in whole days, for most of these days to fall on its Saturday and Sunday.
    fn weekend_lead_s(self) -> i64 {
        let missed = |lead: &u8| self.weekdays().filter(|day| !Self::default().contains(day + lead)).count();
        i64::from((0..7).min_by_key(missed).unwrap_or(0)) * DAY_S
    }
}

/// Where the clock of a model came from.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum ZoneOrigin {
    /// The stored model does not say.
    #[default]
    Unknown,
    /// From the importing machine, or from the town's longitude.
    Guessed,
    /// The user has named this zone.
    Named(String),
}

/// A feature of a drive.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Term {
    /// The intercept.
    Constant,
    /// The logarithm of the routed time.
    Length,
    /// The logarithm of the routed time over that of the straight line.
    Detour,
    /// One of six overlapping periods of the day.
    Period(DayKind, u8),
    /// An hour of the day.
    Hour(DayKind, u8),
    /// A point of a grid: its spacing in kilometres, its row and its column.
    Place(u8, i32, i32),
}

/// The corrections for one town.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TimeModel {
    /// The latitude at which the cells of the grids are square, in whole degrees.
    latitude: i32,
    /// The town's offsets from UTC, each after the Unix time from which it holds, in seconds. Phones have no zone data.
    utc_offsets: Vec<(i64, i64)>,
    weights: BTreeMap<Term, i16>,
    #[serde(skip)]
    days_off: DaysOff,
    #[serde(skip)]
    zone_origin: ZoneOrigin,
}

impl TimeModel {
    /// A model that corrects nothing yet, for the town around a place.
    #[must_use]
    pub fn around(place: GeoPoint) -> Self {
        Self {
            latitude: place.lat_e7() / 10_000_000,
            utc_offsets: Vec::new(),
            weights: BTreeMap::new(),
            days_off: DaysOff::default(),
            zone_origin: ZoneOrigin::Unknown,
        }
    }

    /// Sets the town's clock, the earliest offset first. Without an offset, all hours are alike.
    #[must_use]
    pub fn with_utc_offsets(self, utc_offsets: Vec<(i64, i64)>) -> Self {
        Self { utc_offsets, ..self }
    }

    /// Notes where the town's clock came from.
    #[must_use]
    pub fn with_zone_origin(self, zone_origin: ZoneOrigin) -> Self {
        Self { zone_origin, ..self }
    }

    /// Where the town's clock came from.
    #[must_use]
    pub const fn zone_origin(&self) -> &ZoneOrigin {
        &self.zone_origin
    }

    /// Sets the days on which the terms of the weekend apply.
    #[must_use]
    pub fn with_days_off(self, days_off: DaysOff) -> Self {
        Self { days_off, ..self }
    }

    /// The town's days off; none if all hours are alike.
    #[must_use]
    pub fn days_off(&self) -> Option<DaysOff> {
        (!self.utc_offsets.is_empty()).then_some(self.days_off)
    }

    /// The town's offsets from UTC, each after the Unix time from which it holds, in seconds.
    #[must_use]
    pub fn utc_offsets(&self) -> &[(i64, i64)] {
        &self.utc_offsets
    }

    /// Replaces the weights.
    #[must_use]
    #[expect(clippy::cast_possible_truncation, reason = "the cast saturates")]
    pub fn with_weights(self, weights: impl Iterator<Item = (Term, f64)>) -> Self {
        Self {
            weights: weights.map(|(term, weight)| (term, (weight / WEIGHT_UNIT).round() as i16)).collect(),
            ..self
        }
    }

    /// Whether the model has a weight for a term.
    #[must_use]
    pub fn has(&self, term: Term) -> bool {
        self.weights.contains_key(&term)
    }

    /// The expected time of a drive. It is the same throughout an hour, so that a quoted fare holds.
    #[must_use]
    pub fn estimate(&self, drive: RoutedDrive) -> Duration {
        let parts =
            self.terms(drive).filter_map(|(term, value)| Some(f64::from(*self.weights.get(&term)?) * value));
        let factor = (parts.sum::<f64>() * WEIGHT_UNIT).exp().clamp(1.0 / FACTOR_MAX, FACTOR_MAX);
        Duration::from_millis(whole(f64::from(drive.time.as_millis()) * factor))
    }

    /// The terms of a drive, each with its value.
    pub fn terms(&self, RoutedDrive { ends, start, time }: RoutedDrive) -> impl Iterator<Item = (Term, f64)> {
        let line = StraightLine { speed_kmh: MODEL_SPEED_KMH }.over(ends[0].distance_m(ends[1]));
        let seconds =
            |time: Duration| (f64::from(time.as_millis()) / 1e3).clamp(DRIVE_RANGE_S.0, DRIVE_RANGE_S.1);
        let of_length = [
            (Term::Constant, 1.0),
            (Term::Length, (seconds(time) / USUAL_DRIVE_S).ln()),
            (Term::Detour, (seconds(time) / seconds(line)).ln()),
        ];
        let of_ends = ends.into_iter().flat_map(|end| self.grid_points(end)).flatten();
        of_length.into_iter().chain(self.hour_terms(start).into_iter().flatten()).chain(of_ends)
    }

    /// The nearest point of each grid.
    pub fn places_of(&self, end: GeoPoint) -> impl Iterator<Item = Term> {
        let nearest =
            |points: [(Term, f64); 4]| points.into_iter().max_by(|left, right| left.1.total_cmp(&right.1));
        self.grid_points(end).into_iter().filter_map(nearest).map(|(term, _)| term)
    }

    /// The four points of each grid around a place, with their bilinear shares.
    #[expect(clippy::cast_possible_truncation, reason = "at most half the globe, in kilometres")]
    fn grid_points(&self, place: GeoPoint) -> [[(Term, f64); 4]; 2] {
        let metres = Plane::at(self.latitude.into()).position_m(place);
        GRID_SPACINGS_KM.map(|km| {
            let [north, east] = metres.map(|metres| metres / 1e3 / f64::from(km));
            [(0.0, 0.0), (0.0, 1.0), (1.0, 0.0), (1.0, 1.0)].map(|(up, right)| {
                let row = north.floor() + up;
                let column = east.floor() + right;
                let share = (1.0 - (north - row).abs()) * (1.0 - (east - column).abs());
                (Term::Place(km, row as i32, column as i32), share)
            })
        })
    }

    /// The whole hours since 1970 on the town's clocks.
    fn local_hours(&self, at: Timestamp) -> Option<i64> {
        let unix_s = (at.as_millis() / 1_000).cast_signed();
        let begun = self.utc_offsets.partition_point(|(from_s, _)| *from_s <= unix_s);
        let (_, offset_s) = self.utc_offsets.get(begun.saturating_sub(1))?;
        Some(unix_s.saturating_add(*offset_s).div_euclid(3_600))
    }

    /// The days since 1970 on the town's clocks; none if all hours are alike.
    #[must_use]
    pub fn day_number(&self, at: Timestamp) -> Option<i64> {
        Some(self.local_hours(at)?.div_euclid(24))
    }

    /// The weekday and the hour on the town's clocks; none if all hours are alike.
    #[must_use]
    pub fn weekday_and_hour(&self, at: Timestamp) -> Option<(u8, u8)> {
        let hours = self.local_hours(at)?;
        // Day 0 of Unix time was a Thursday.
        let weekday = (hours.div_euclid(24) + 3).rem_euclid(7);
        u8::try_from(weekday).ok().zip(u8::try_from(hours.rem_euclid(24)).ok())
    }

    fn hour_terms(&self, start: Timestamp) -> Option<impl Iterator<Item = (Term, f64)>> {
        let (weekday, hour) = self.weekday_and_hour(start)?;
        let day = if self.days_off.contains(weekday) { DayKind::Weekend } else { DayKind::Weekday };
        let into_period = f64::from(hour % PERIOD_HOURS) / f64::from(PERIOD_HOURS);
        Some([DayKind::Any, day].into_iter().flat_map(move |days| {
            [
                (Term::Hour(days, hour), 1.0),
                (Term::Period(days, hour / PERIOD_HOURS), 1.0 - into_period),
                (Term::Period(days, (hour + PERIOD_HOURS) % 24 / PERIOD_HOURS), into_period),
            ]
        }))
    }

    fn with_clock_ahead(mut self, lead_s: i64) -> Self {
        self.utc_offsets.iter_mut().for_each(|(_, offset_s)| *offset_s = offset_s.saturating_add(lead_s));
        self
    }

    /// A version, the model in the format of `postcard`, and an appendix with the days off and the zone's origin. The
    /// model itself has a fixed weekend, so the stored clock is ahead by the days that turn the days off into that.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let stored = self.clone().with_clock_ahead(self.days_off.weekend_lead_s());
        // Writing to memory cannot fail.
        let mut bytes = postcard::to_vec(&(VERSION, stored)).unwrap_or_default();
        if self.days_off != DaysOff::default() || self.zone_origin != ZoneOrigin::Unknown {
            let appendix = (APPENDIX_VERSION, self.days_off.0, &self.zone_origin);
            bytes.extend(postcard::to_vec(&appendix).unwrap_or_default());
        }
        bytes
    }

    /// Reads a model of this version. With any other bytes, a map counts as plain.
    #[must_use]
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (stored, appendix): (Self, _) =
            postcard::take_from_bytes(bytes.strip_prefix(&[VERSION])?).ok()?;
        let [APPENDIX_VERSION, days, origin @ ..] = appendix else { return Some(stored) };
        let model = stored.with_clock_ahead(-DaysOff(*days).weekend_lead_s()).with_days_off(DaysOff(*days));
        Some(model.with_zone_origin(postcard::from_bytes(origin).unwrap_or_default()))
    }
}
