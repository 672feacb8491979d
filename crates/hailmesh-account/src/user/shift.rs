//! What a restart must know of a driver's shift: whether it has ended, where it began, and where the car was last.

use std::sync::Arc;
use std::time::Duration;

use hailmesh_node::config::DriverSettings;
use hailmesh_node::market::START_RESOLUTION;
use hailmesh_types::{Cell, GeoPoint, Place};
use serde::{Deserialize, Serialize};

use crate::clock::now;
use crate::error::Error;
use crate::storage::{Document, Saved, Storage};

const FILE: &str = "shift.json";
/// The version of the file's format. Each version has added fields, which may be absent.
const VERSION: u32 = 3;
/// A position is stored once it is this far from the stored one, metres, or that is this old, milliseconds.
const MOVE_MIN_M: f64 = 200.0;
const REFRESH_INTERVAL_MS: u64 = 600_000;
/// After this time without a position, a start is that of a new shift, at `driver.at`.
const PLACE_TTL_MS: u64 = 3_600_000;

/// Latitude and longitude in 1e-7 degrees.
type Degrees = (i32, i32);

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct ShiftFile {
    version: u32,
    is_offline: bool,
    last_place: Option<LastPlace>,
    /// When the shift ends, unless the driver's device sends another heartbeat.
    attended_until_ms: Option<u64>,
    /// The middles of the cells in which shifts began, the latest first (P14.9).
    #[serde(default)]
    starts: Vec<Degrees>,
}

#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
struct LastPlace {
    /// The `driver.at` that the car has left. Another one is the user's newer word.
    start: Degrees,
    place: Degrees,
    at_ms: u64,
}

/// A driver's shift, across restarts.
#[derive(Debug)]
pub struct Shift {
    file: Saved<ShiftFile>,
    start: Option<Degrees>,
}

fn degrees(point: GeoPoint) -> Degrees {
    (point.lat_e7(), point.lon_e7())
}

impl Default for Shift {
    fn default() -> Self {
        Self { file: Saved::open(Document::new(None, FILE)), start: None }
    }
}

impl Shift {
    /// Reads the shift, and replaces a `driver.at` that the car has just left by its last place.
    pub(crate) fn read(storage: Arc<dyn Storage>, settings: &mut DriverSettings) -> Result<Self, String> {
        let file = Saved::open(Document::new(Some(storage), FILE));
        let shift = Self { file, start: settings.position().ok().flatten().map(degrees) };
        shift.file.get().map_err(|error| error.to_string())?;
        if let Some(point) = shift.place_within(PLACE_TTL_MS) {
            settings.at = Some(Place { point, sure: true }.to_string());
        }
        Ok(shift)
    }

    /// Whether the driver has ended the shift or has been silent too long, so that the node starts offline.
    #[must_use]
    pub fn is_ended(&self) -> bool {
        self.file.get().is_ok_and(|file| file.is_offline) || self.attended_for() == Some(Duration::ZERO)
    }

    /// An end also ends the need for heartbeats.
    pub(crate) fn set_ended(&self, is_ended: bool) -> Result<(), Error> {
        let was_ended = self.is_ended();
        if !is_ended && !was_ended {
            return Ok(());
        }
        let is_over = is_ended || self.attended_for() == Some(Duration::ZERO);
        self.change(|file| {
            file.is_offline = is_ended;
            file.attended_until_ms.take_if(|_| is_over);
        })
    }

    /// How much longer the last heartbeat holds; none without one.
    pub(crate) fn attended_for(&self) -> Option<Duration> {
        let until_ms = self.file.get().ok()?.attended_until_ms?;
        Some(Duration::from_millis(until_ms.saturating_sub(now().as_millis())))
    }

    pub(crate) fn set_attended_for(&self, time: Duration) -> Result<(), Error> {
        let until_ms = now().as_millis().saturating_add(time.as_millis().try_into().unwrap_or(u64::MAX));
        self.change(|file| file.attended_until_ms = Some(until_ms))
    }

    /// The cells in which the last shifts began.
    #[must_use]
    pub fn starts(&self) -> Vec<Cell> {
        let cell =
            |(lat_e7, lon_e7)| Some(Cell::at(GeoPoint::from_e7(lat_e7, lon_e7).ok()?, START_RESOLUTION));
        self.file.get().map_or_default(|file| file.starts).into_iter().filter_map(cell).collect()
    }

    pub(crate) fn set_starts(&self, starts: &[Cell]) -> Result<(), Error> {
        self.change(|file| file.starts = starts.iter().map(|cell| degrees(cell.centre())).collect())
    }

    pub(crate) fn note_place(&self, point: GeoPoint) -> Result<(), Error> {
        let is_known =
            self.place_within(REFRESH_INTERVAL_MS).is_some_and(|last| last.distance_m(point) < MOVE_MIN_M);
        let place = degrees(point);
        // Receivers report 0,0 until they have a fix.
        let Some(start) = self.start.filter(|_| !is_known && place != (0, 0)) else { return Ok(()) };
        self.change(|file| file.last_place = Some(LastPlace { start, place, at_ms: now().as_millis() }))
    }

    fn place_within(&self, age_ms_max: u64) -> Option<GeoPoint> {
        let LastPlace { start, place: (lat_e7, lon_e7), at_ms } = self.file.get().ok()?.last_place?;
        let is_current = Some(start) == self.start && now().as_millis().abs_diff(at_ms) < age_ms_max;
        GeoPoint::from_e7(lat_e7, lon_e7).ok().filter(|_| is_current)
    }

    fn change(&self, change: impl FnOnce(&mut ShiftFile)) -> Result<(), Error> {
        let changed = self.file.change(|file| {
            file.version = VERSION;
            change(file);
            Ok(())
        });
        changed.map(drop)
    }
}
