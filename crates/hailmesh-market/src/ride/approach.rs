//! Whether a car gets nearer to its pickup, by the news that reaches its rider (P7.26).

use std::ops::Range;

use hailmesh_types::{Duration, Timestamp};

/// A car has moved, or come nearer, from this distance on, metres.
pub(super) const STEP_M: f64 = 50.0;
/// A drive counts as shorter from this difference on.
const DRIVE_STEP: Duration = Duration::from_secs(5);
/// A drive that has grown by more than this is a detour. A stopped car's times waver by up to a minute (P34.4).
const DETOUR_MIN: Duration = Duration::from_secs(120);
/// Maximum number of detours after which progress counts anew. A car that circles must not keep its rider.
const DETOURS_MAX: u8 = 3;

/// The record lows of a car's distance and drive. Only a new low is progress.
#[derive(Debug, Clone, Default)]
pub(crate) struct Approach {
    least_away_m: Option<f64>,
    least_drive: Option<Duration>,
    detours: u8,
    progress_at: Option<Timestamp>,
    /// From the last progress, or else from the first news, to the latest news.
    standing: Option<Range<Timestamp>>,
}

impl Approach {
    /// Notes an EN_ROUTE or a position: the drive to the pickup, and with a position the distance.
    pub(crate) fn note(&mut self, now: Timestamp, drive: Option<Duration>, away_m: Option<f64>) {
        let is_sooner = drive.is_some_and(|drive| self.note_drive(drive));
        let is_nearer = away_m.is_some_and(|away_m| self.note_distance(away_m));
        if is_sooner || is_nearer {
            self.progress_at = Some(now);
            self.standing = None;
        }
        self.standing.get_or_insert(now..now).end = now;
    }

    fn note_drive(&mut self, drive: Duration) -> bool {
        let least = *self.least_drive.get_or_insert(drive);
        let is_sooner = drive.saturating_add(DRIVE_STEP) <= least;
        let is_detour = drive > least.saturating_add(DETOUR_MIN) && self.detours < DETOURS_MAX;
        self.detours += u8::from(is_detour);
        if is_sooner || is_detour {
            self.least_drive = Some(drive);
        }
        is_sooner
    }

    fn note_distance(&mut self, away_m: f64) -> bool {
        let is_nearer = self.least_away_m.is_none_or(|least_m| away_m < least_m - STEP_M);
        if is_nearer {
            self.least_away_m = Some(away_m);
        }
        is_nearer
    }

    /// When the car has last made progress.
    pub(crate) const fn progress_at(&self) -> Option<Timestamp> {
        self.progress_at
    }

    /// For how long after a time the car's news has shown no progress. A car without news may well be driving.
    pub(crate) fn stood_since(&self, since: Timestamp) -> Duration {
        self.standing
            .as_ref()
            .map_or(Duration::ZERO, |time| Duration::between(time.start.max(since), time.end))
    }
}
