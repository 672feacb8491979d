//! A trip file as the source of a map's times.

use hailmesh_roads::times::{DaysOff, MODEL_SPEED_KMH, RoutedDrive, TimeModel};
use hailmesh_roads::{Network, Vehicle};
use hailmesh_sim::scenario::{LeftOut, RoadReading, ScenarioError};
use hailmesh_types::{Duration, Timestamp};
use jiff::SignedDuration;
use jiff::tz::TimeZone;

use super::Geocoder;
use super::tables::TableFile;
use super::trips::{self, Trip, TripFormat, Trips};
use super::untimed::{Untimed, UntimedTrips};
use crate::fit::{Fit, Sample, other_days_off};

/// More trips do not improve a fit.
pub(super) const TRIPS_MAX: usize = 5_000;
/// How far ahead a map knows its town's changes of the clocks.
const CLOCK_HORIZON: SignedDuration = SignedDuration::from_hours(10 * 365 * 24);

/// The trips of a file, on the roads of a plain map.
pub struct RecordedTrips {
    read: Trips,
    map: Option<Network>,
}

/// What came of the trips of a file.
pub struct FittedTrips {
    /// None if too few trips have a likely time.
    pub fit: Option<Fit>,
    /// The days off that the trips suggest, if they contradict those of the fit.
    pub other_days_off: Option<DaysOff>,
    /// How the file was read.
    pub remarks: Vec<String>,
    /// The rows that are no trips.
    pub left_out: Vec<LeftOut>,
    /// The trips that the fit has left out.
    pub untimed: UntimedTrips,
}

impl RecordedTrips {
    /// Reads the trips of all days.
    ///
    /// # Errors
    /// As [`Reading::of_trips`](super::Reading::of_trips).
    pub fn read(
        RoadReading { roads, .. }: RoadReading,
        tables: TableFile<'_>,
        format: &TripFormat,
        geocoder: Geocoder<'_>,
    ) -> Result<Self, ScenarioError> {
        let read = trips::read(tables, &roads, &TripFormat { is_for_map: true, ..format.clone() }, geocoder)?;
        Ok(Self { read, map: roads.known_map() })
    }

    /// Whether the file has nothing that could be a recorded time.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        let is_missing = |trip: &Trip| {
            matches!(trip.timing.took_ms, Err(Untimed::NoTime | Untimed::Unreadable | Untimed::OutOfOrder))
        };
        self.read.trips.iter().all(is_missing)
    }

    /// Fits the map to the trips. Times without an offset are in the town's zone, and without dates all hours are alike.
    /// The trips decide on the days off, unless those are given.
    #[must_use]
    pub fn fit(mut self, zone: &TimeZone, days_off: Option<DaysOff>, now: jiff::Timestamp) -> FittedTrips {
        let (samples, untimed) = self.samples(zone);
        let mut suggested = None;
        let fit = self.read.trips.first().and_then(|first| {
            let since =
                self.start_of(first, zone).filter(|_| self.read.clock.is_absolute(first.timing.wanted));
            let local_clock = since.map_or_default(|_| vec![(0, 0)]);
            let town = TimeModel::around(first.request.from).with_utc_offsets(local_clock);
            let fit = Fit::of(&town, samples.clone(), days_off)?;
            suggested = fit.model.as_ref().and_then(|model| other_days_off(model, &samples));
            let offsets = since.map_or_default(|since| utc_offsets(zone, since, now + CLOCK_HORIZON));
            Some(Fit { model: fit.model.map(|model| model.with_utc_offsets(offsets)), ..fit })
        });
        self.read.say_rows_used(!untimed.is_empty() || fit.is_none());
        let Trips { mut remarks, left_out, .. } = self.read;
        remarks.extend(left_out.iter().map(ToString::to_string));
        let warning = if untimed.has_fault() { "warning: " } else { "" };
        remarks.extend((!untimed.is_empty()).then(|| format!("{warning}the fit leaves out {untimed}")));
        FittedTrips { fit, other_days_off: suggested, remarks, left_out, untimed }
    }

    /// The routed drives of up to [`TRIPS_MAX`] trips with a likely time, and the other trips.
    fn samples(&mut self, zone: &TimeZone) -> (Vec<Sample>, UntimedTrips) {
        let route = self.map.take().map(router);
        let trips = &self.read.trips;
        let step = trips.iter().filter(|trip| trip.timing.took_ms.is_ok()).count().div_ceil(TRIPS_MAX);
        let mut timed = 0_usize;
        let mut sample = |trip: &Trip| {
            let took = Duration::from_millis(trip.timing.took_ms?.try_into().unwrap_or(u32::MAX));
            timed += 1;
            if !(timed - 1).is_multiple_of(step) {
                return Err(Untimed::Surplus);
            }
            let start = time_of_year(zone, self.start_of(trip, zone).ok_or(Untimed::Unreadable)?);
            let drive =
                RoutedDrive { ends: [trip.request.from, trip.request.to], start, time: Duration::ZERO };
            let routed =
                route.as_ref().and_then(|route| route(Sample { drive, took })).ok_or(Untimed::NoRoute)?;
            routed.is_likely().then_some(routed).ok_or(Untimed::Unlikely)
        };
        let mut untimed = UntimedTrips::default();
        let samples =
            trips.iter().filter_map(|trip| sample(trip).map_err(|cause| untimed.add(cause, trip.line)).ok());
        (samples.collect(), untimed)
    }

    fn start_of(&self, trip: &Trip, zone: &TimeZone) -> Option<jiff::Timestamp> {
        match trip.timing.picked_up.unwrap_or(trip.timing.wanted) {
            at if self.read.clock.is_local() => zone.to_timestamp(at.local()?).ok(),
            at => jiff::Timestamp::from_millisecond(at.ms).ok(),
        }
    }
}

/// A function that gives a sample the time of its route on a plain map, if it has a route.
pub(super) fn router(map: Network) -> impl Fn(Sample) -> Option<Sample> {
    let roads = hailmesh_roads::Roads::new(map, MODEL_SPEED_KMH);
    move |mut sample: Sample| {
        let [from, to] = sample.drive.ends;
        sample.drive.time = roads.ride(from, to, Vehicle::Car).ok()?.time;
        Some(sample)
    }
}

/// A time whose weekday and hour in UTC are those of `at` in the town, and that tells the days of a year apart. Trips may
/// be older than any [`Timestamp`].
fn time_of_year(zone: &TimeZone, at: jiff::Timestamp) -> Timestamp {
    const CYCLE_MS: i64 = 53 * 7 * 24 * 3_600_000;
    let local_ms = at.as_millisecond() + i64::from(zone.to_offset(at).seconds()) * 1_000;
    let ms = (local_ms - Timestamp::MIN.as_millis().cast_signed()).rem_euclid(CYCLE_MS);
    Timestamp::from_millis(Timestamp::MIN.as_millis() + ms.unsigned_abs()).unwrap_or(Timestamp::MIN)
}

fn utc_offsets(zone: &TimeZone, since: jiff::Timestamp, until: jiff::Timestamp) -> Vec<(i64, i64)> {
    let changes = hailmesh_types::zones::changes(zone, since).take_while(|at| *at < until);
    let offsets = changes.map(|at| (at.as_second(), zone.to_offset(at).seconds().into()));
    [(0, zone.to_offset(since).seconds().into())].into_iter().chain(offsets).collect()
}
