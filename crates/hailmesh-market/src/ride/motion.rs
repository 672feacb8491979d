//! Whether a car moves on its way to a pickup (P7.26). Only metres and the clock count, because an estimate of the drive
//! also falls while a car stands.

use std::collections::VecDeque;

use hailmesh_types::{Duration, GeoPoint, Private, Timestamp};

use crate::whereabouts::Seen;

/// A car that has stood for so long, or has been overdue, has stalled.
pub(crate) const STALL_TIMEOUT: Duration = Duration::from_mins(3);
/// A car has moved when so many fixes in a row are farther than this from its anchor, metres. Single fixes stray as far.
const MOVE_FIXES: usize = 3;
const MOVE_M: f64 = 100.0;
/// The number of moves by which a car's own pace is judged.
const RECENT_MOVES_MAX: usize = 3;
const MINUTE_MS: u64 = 60_000;

/// Where a car stands or has last stood, and when it has last come nearer. Both sides of a ride keep one.
#[derive(Debug, Clone, Default)]
pub(crate) struct Motion {
    anchor: Option<Anchor>,
    /// The anchors before it, the latest first.
    earlier: VecDeque<Anchor>,
    /// The latest fixes in a row that lie beyond the anchor.
    beyond: Vec<Seen>,
    /// The distance from the pickup of the nearest anchor, metres, and when the car got there.
    nearest: Option<(f64, Timestamp)>,
    /// The standstill that the driver's last STATUS has named.
    pub(super) told: Duration,
}

#[derive(Debug, Clone, Copy)]
struct Anchor {
    point: Private<GeoPoint>,
    since: Timestamp,
    /// The time of the last fix there. A car without fixes may well be driving.
    until: Timestamp,
}

impl Motion {
    pub(super) fn note_fix(&mut self, fix: Seen, pickup: GeoPoint) {
        match &mut self.anchor {
            Some(anchor) if anchor.point.0.distance_m(fix.point.0) <= MOVE_M => {
                anchor.until = fix.at;
                self.beyond.clear();
            }
            Some(_) if self.beyond.len() + 1 < MOVE_FIXES => self.beyond.push(fix),
            _ => {
                let points: Vec<_> = self.beyond.drain(..).chain([fix]).map(|fix| fix.point.0).collect();
                let point = median(&points).unwrap_or(fix.point.0);
                self.move_anchor(point, fix.at);
                if self.is_nearest(point, pickup) {
                    self.nearest = Some((point.distance_m(pickup), fix.at));
                }
            }
        }
    }

    /// A car that is back at its previous anchor has never left it: its fixes have strayed together. It may
    /// stand anywhere within [`MOVE_M`] of that anchor.
    fn move_anchor(&mut self, point: GeoPoint, at: Timestamp) {
        let resumed = self.earlier.pop_front_if(|previous| previous.point.0.distance_m(point) <= MOVE_M);
        let anchor = resumed.unwrap_or(Anchor { point: Private(point), since: at, until: at });
        if let Some(left) = self.anchor.replace(Anchor { until: at, ..anchor }).filter(|_| resumed.is_none())
        {
            self.earlier.push_front(left);
            self.earlier.truncate(RECENT_MOVES_MAX);
        }
    }

    /// The car's latest moves: from where, to where, and in what time.
    pub(super) fn recent_moves(&self) -> impl Iterator<Item = (GeoPoint, GeoPoint, Duration)> {
        let ends = self.anchor.iter().chain(&self.earlier);
        let moves = self.earlier.iter().zip(ends);
        moves.map(|(from, to)| (from.point.0, to.point.0, Duration::between(from.since, to.since)))
    }

    /// The car has moved to a place that its rider does not learn.
    pub(super) fn note_hidden(&mut self) {
        self.anchor = None;
        self.earlier.clear();
        self.beyond.clear();
    }

    /// The margin keeps a car that circles from gaining metre by metre.
    fn is_nearest(&self, point: GeoPoint, pickup: GeoPoint) -> bool {
        self.nearest.is_none_or(|(least_m, _)| point.distance_m(pickup) < least_m - MOVE_M / 2.0)
    }

    /// When the car was last nearer than ever. The latest fix counts until the next one, since a rider may have missed some.
    pub(super) fn neared_at(&self, pickup: GeoPoint) -> Option<Timestamp> {
        let latest = self.beyond.last().filter(|fix| self.is_nearest(fix.point.0, pickup));
        latest.map(|fix| fix.at).or(self.nearest.map(|(_, at)| at))
    }

    /// When the car has last moved; none while it is hidden.
    pub(super) fn moved_at(&self) -> Option<Timestamp> {
        self.anchor.map(|anchor| anchor.since)
    }

    pub(super) fn standstill(&self) -> Duration {
        self.anchor.map_or(Duration::ZERO, |anchor| Duration::between(anchor.since, anchor.until))
    }

    /// The standstill for a STATUS. It counts full minutes of the clock, as the time of a drop-off does (P34.6).
    pub(super) fn standstill_to_tell(&self) -> Option<Duration> {
        let Anchor { since, until, .. } = self.anchor?;
        let minutes = (until.as_millis() / MINUTE_MS).saturating_sub(since.as_millis().div_ceil(MINUTE_MS));
        Some(Duration::from_millis((minutes * MINUTE_MS).try_into().ok()?))
            .filter(|time| *time >= STALL_TIMEOUT)
    }
}

/// The point with the least distance to the others.
fn median(points: &[GeoPoint]) -> Option<GeoPoint> {
    let spread_m = |point: &GeoPoint| points.iter().map(|other| point.distance_m(*other)).sum::<f64>();
    points.iter().min_by(|left, right| spread_m(left).total_cmp(&spread_m(right))).copied()
}
