//! Whether a car gets nearer to its pickup, by the news that reaches its rider (P7.26).

use std::ops::Range;

use hailmesh_types::{Duration, Timestamp};

/// A car that has made no progress for so long is not coming, as far as its rider can tell (P9.5).
pub(crate) const STALL_TIMEOUT: Duration = Duration::from_secs(180);
/// A car has come nearer from this distance on, metres.
const STEP_M: f64 = 50.0;
/// A drive counts as shorter from this difference on.
const DRIVE_STEP: Duration = Duration::from_secs(5);
/// A drive that has grown by more than this is a detour. A stopped car's times waver by up to a minute (P34.4).
const DETOUR_MIN: Duration = Duration::from_secs(120);
/// Maximum number of detours after which progress counts anew. A car that circles must not keep its rider.
const DETOURS_MAX: u8 = 3;

/// How far a position is from the pickup.
#[derive(Debug, Clone, Copy)]
pub(super) struct Remainder {
    pub(super) away_m: f64,
    /// None while the route is unknown.
    pub(super) drive: Option<Duration>,
}

/// The record lows of a car's distance and drive. Only a new low is progress.
#[derive(Debug, Clone, Default)]
pub(crate) struct Approach {
    last_position: Option<Remainder>,
    least_away_m: Option<f64>,
    least_drive: Option<Duration>,
    detours: u8,
    progress_at: Option<Timestamp>,
    /// From the last progress, or else from the first news, to the latest news.
    standing: Option<Range<Timestamp>>,
}

impl Approach {
    /// Notes the drive that an EN_ROUTE names.
    pub(crate) fn note_en_route(&mut self, now: Timestamp, drive: Duration) {
        let is_sooner = self.note_drives([drive; 2]);
        self.note_news(now, is_sooner);
    }

    /// Notes a position. One fix can be hundreds of metres off, so only what two in a row show counts.
    pub(super) fn note_position(&mut self, now: Timestamp, position: Remainder) {
        let before = self.last_position.replace(position).unwrap_or(position);
        let is_sooner =
            before.drive.zip(position.drive).is_some_and(|drives| self.note_drives(drives.into()));
        let is_nearer = self.note_distance(before.away_m.max(position.away_m));
        self.note_news(now, is_sooner || is_nearer);
    }

    fn note_news(&mut self, now: Timestamp, is_progress: bool) {
        if is_progress {
            self.progress_at = Some(now);
            self.standing = None;
        }
        self.standing.get_or_insert(now..now).end = now;
    }

    fn note_drives(&mut self, mut drives: [Duration; 2]) -> bool {
        drives.sort();
        let [shorter, longer] = drives;
        let least = *self.least_drive.get_or_insert(longer);
        let is_sooner = longer.saturating_add(DRIVE_STEP.saturating_mul(self.steps_for_progress())) <= least;
        let is_detour = shorter > least.saturating_add(DETOUR_MIN) && self.detours < DETOURS_MAX;
        self.detours += u8::from(is_detour);
        if is_sooner || is_detour {
            self.least_drive = Some(longer);
        }
        is_sooner
    }

    fn note_distance(&mut self, away_m: f64) -> bool {
        let gain_m = STEP_M * f64::from(self.steps_for_progress());
        let is_nearer = self.least_away_m.is_none_or(|least_m| away_m < least_m - gain_m);
        if is_nearer {
            self.least_away_m = Some(away_m);
        }
        is_nearer
    }

    /// A car may have stopped just short of its next step, where the least drift of a fix would end its standstill.
    fn steps_for_progress(&self) -> u32 {
        if self.stood_since(Timestamp::MIN) < STALL_TIMEOUT { 1 } else { 2 }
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
