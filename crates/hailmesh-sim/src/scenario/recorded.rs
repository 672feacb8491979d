//! A trip file as the source of a map's times.

use hailmesh_roads::times::{MODEL_SPEED_KMH, RoutedDrive, TimeModel};
use hailmesh_roads::{Network, Vehicle};
use hailmesh_types::{Duration, Timestamp};
use jiff::SignedDuration;
use jiff::tz::TimeZone;

use super::tables::TableFile;
use super::times::Clock;
use super::trips::{self, Trip, TripFormat};
use super::{Geocoder, RoadReading, ScenarioError};
use crate::fit::{Fit, Sample};

/// More trips do not improve a fit.
pub(super) const TRIPS_MAX: usize = 5_000;
/// How far ahead a map knows its town's changes of the clocks.
const CLOCK_HORIZON: SignedDuration = SignedDuration::from_hours(10 * 365 * 24);

/// The trips of a file that have a recorded time.
#[doc(hidden)]
pub struct RecordedTrips {
    /// How the file was read.
    pub remarks: Vec<String>,
    trips: Vec<Trip>,
    clock: Clock,
    map: Option<Network>,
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
        let mut read =
            trips::read(tables, &roads, &TripFormat { is_for_map: true, ..format.clone() }, geocoder)?;
        read.trips.retain(|trip| trip.timing.took_ms.is_some());
        Ok(Self { remarks: read.remarks, trips: read.trips, clock: read.clock, map: roads.known_map() })
    }

    /// Whether no trip has a recorded time.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.trips.is_empty()
    }

    /// Fits the map to the trips. Times without an offset are in the town's zone, and without dates all hours are alike.
    #[must_use]
    pub fn fit(self, zone: &TimeZone, now: jiff::Timestamp) -> Option<Fit> {
        let start_of = |trip: &Trip| match trip.timing.wanted {
            at if self.clock.is_local() => zone.to_timestamp(at.local()?).ok(),
            at => jiff::Timestamp::from_millisecond(at.ms).ok(),
        };
        let sample = |trip: &Trip| {
            let start = time_of_week(zone, start_of(trip)?);
            let drive =
                RoutedDrive { ends: [trip.request.from, trip.request.to], start, time: Duration::ZERO };
            Some(Sample { drive, took: Duration::from_millis(trip.timing.took_ms?.try_into().ok()?) })
        };
        let first = self.trips.first()?;
        let since = start_of(first).filter(|_| self.clock.is_absolute(first.timing.wanted));
        let samples = self.trips.iter().step_by(self.trips.len().div_ceil(TRIPS_MAX)).filter_map(sample);
        let local_clock = since.map(|_| vec![(0, 0)]).unwrap_or_default();
        let fit = fit_map(
            self.map?,
            &TimeModel::around(first.request.from).with_utc_offsets(local_clock),
            samples,
        )?;
        let offsets = since.map(|since| utc_offsets(zone, since, now + CLOCK_HORIZON)).unwrap_or_default();
        Some(Fit { model: fit.model.map(|model| model.with_utc_offsets(offsets)), ..fit })
    }
}

/// Routes these trips on a plain map, and fits a model to those that have a route.
pub(super) fn fit_map(map: Network, town: &TimeModel, samples: impl Iterator<Item = Sample>) -> Option<Fit> {
    let roads = hailmesh_roads::Roads::new(map, MODEL_SPEED_KMH);
    let routed = |mut sample: Sample| {
        let [from, to] = sample.drive.ends;
        sample.drive.time = roads.ride(from, to, Vehicle::Car).ok()?.time;
        Some(sample)
    };
    Fit::of(town, samples.filter_map(routed).collect())
}

/// A time whose weekday and hour in UTC are those of `at` in the town. Trips may be older than any [`Timestamp`].
fn time_of_week(zone: &TimeZone, at: jiff::Timestamp) -> Timestamp {
    const WEEK_MS: i64 = 7 * 24 * 3_600_000;
    let local_ms = at.as_millisecond() + i64::from(zone.to_offset(at).seconds()) * 1_000;
    let ms = (local_ms - Timestamp::MIN.as_millis().cast_signed()).rem_euclid(WEEK_MS);
    Timestamp::MIN + Duration::from_millis(ms as u32)
}

fn utc_offsets(zone: &TimeZone, since: jiff::Timestamp, until: jiff::Timestamp) -> Vec<(i64, i64)> {
    let changes = zone.following(since).map(|change| change.timestamp()).take_while(|at| *at < until);
    let offsets = changes.map(|at| (at.as_second(), zone.to_offset(at).seconds().into()));
    [(0, zone.to_offset(since).seconds().into())].into_iter().chain(offsets).collect()
}
