//! A drive from a GPX or GeoJSON file, replayed with its times or at a speed.

mod file;
mod times;

use std::path::Path;

use hailmesh_types::{GeoPoint, Place};

use crate::exit::Failure;
use crate::output::inert::{one_line, shortened};

/// Speed for tracks without times when none is given, km/h.
pub(crate) const SPEED_KMH: u16 = 25;
/// Longest pause that is replayed, ms: a longer one separates the drives of two days.
const PAUSE_MAX_MS: i64 = 6 * 3_600_000;
/// If all other points of a track are farther than this from 0,0, a point at 0,0 is an
/// error, metres.
const NULL_ISLAND_M: f64 = 100_000.0;

/// A place and the time at which the car is there.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Stop {
    /// Since the start of the drive.
    pub at_ms: u64,
    /// The place.
    pub point: GeoPoint,
}

/// A drive: at least one stop, in the order of their times, the first at 0.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Track {
    stops: Vec<Stop>,
    remarks: Vec<String>,
}

/// A point of a file.
#[derive(Debug, Clone, Copy)]
struct Fix {
    /// Its number in the file, from 1 on.
    number: usize,
    point: GeoPoint,
    /// Milliseconds since 1970, if the file has a time.
    ms: Option<i64>,
}

/// The contents of a file: the lines of its tracks, and the parts that could not be used.
#[derive(Debug, Default)]
struct Lines {
    lines: Vec<Vec<Fix>>,
    left_out: LeftOut,
    /// Set when the file is truncated or damaged.
    damage: Option<String>,
}

/// Points that are left out, each with the reason.
#[derive(Debug, Default)]
struct LeftOut {
    count: usize,
    first: Vec<String>,
}

impl LeftOut {
    /// Number of reasons that are shown; the others are counted.
    const REASONS_SHOWN: usize = 3;

    fn add(&mut self, number: usize, why: &str) {
        self.count += 1;
        if self.first.len() < Self::REASONS_SHOWN {
            self.first.push(format!("point {number}: {why}"));
        }
    }

    fn remarks(self) -> Vec<String> {
        let more = self.count - self.first.len();
        let more = (more > 0).then(|| format!("{more} more points"));
        self.first.into_iter().chain(more).map(|what| format!("left out {what}")).collect()
    }
}

impl Track {
    /// Reads a file. The drive keeps the times of the file; it goes at `speed_kmh` when
    /// that is given, and at [`SPEED_KMH`] where times are missing. `known` is the driver's
    /// position as the user gives it: a track near it is accepted without the check for
    /// exchanged coordinates.
    ///
    /// # Errors
    /// Code 2, naming the file and what is wrong with it.
    pub(crate) fn read(
        path: &Path,
        speed_kmh: Option<u16>,
        known: Option<GeoPoint>,
    ) -> Result<Self, Failure> {
        file::read(path)
            .and_then(|lines| Self::new(lines, speed_kmh, known))
            .map_err(|what| Failure::usage(format!("--route {}: {}", path.display(), quoted(&what))))
    }

    fn new(lines: Lines, speed_kmh: Option<u16>, known: Option<GeoPoint>) -> Result<Self, String> {
        let Lines { mut lines, mut left_out, damage } = lines;
        without_fix(&mut lines, &mut left_out);
        if speed_kmh.is_none() {
            for line in &mut lines {
                times::drop_misfits(line, &mut left_out);
            }
            // Programs may write the newest track first, so the tracks are sorted by time.
            let mut start = i64::MIN;
            let mut started = Vec::with_capacity(lines.len());
            for line in lines {
                start = line.iter().find_map(|fix| fix.ms).unwrap_or(start);
                started.push((start, line));
            }
            started.sort_by_key(|(start, _)| *start);
            lines = started.into_iter().map(|(_, line)| line).collect();
        }
        let fixes: Vec<Fix> = lines.into_iter().flatten().collect();
        let Some(first) = fixes.first() else {
            return Err(left_out
                .first
                .into_iter()
                .next()
                .or(damage)
                .unwrap_or_else(|| "no track in it: expected a track, a route or a LineString".to_owned()));
        };
        if let Some(meant) = first.point.likely_swapped(known) {
            let [place, meant] = [first.point, meant].map(|point| Place { point, sure: false });
            return Err(format!(
                "it starts at {place}, far from where people drive: are latitude and longitude exchanged \
                 ({meant})? If it is right, add --at {}",
                Place { sure: true, ..place }
            ));
        }
        let (stops, is_cut) = times::stops(&fixes, speed_kmh);
        let mut remarks = left_out.remarks();
        remarks.extend(damage.map(|what| format!("the rest of the file is left out: {}", quoted(&what))));
        if is_cut {
            remarks.push("pauses of more than 6 hours are left out".to_owned());
        }
        Ok(Self { stops, remarks })
    }

    /// Remarks about the file for the user.
    #[must_use]
    pub(crate) fn remarks(&self) -> &[String] {
        &self.remarks
    }

    /// The first position.
    #[must_use]
    pub(crate) fn start(&self) -> GeoPoint {
        self.stops[0].point
    }

    /// The duration of the drive.
    #[must_use]
    pub(crate) fn duration_ms(&self) -> u64 {
        self.stops[self.stops.len() - 1].at_ms
    }

    /// The position after `ms`: on the straight line between two stops, and at the last
    /// stop after the end.
    #[must_use]
    pub(crate) fn at(&self, ms: u64) -> GeoPoint {
        let after = self.stops.partition_point(|stop| stop.at_ms <= ms);
        if after == 0 {
            return self.start();
        }
        let from = self.stops[after - 1];
        let Some(to) = self.stops.get(after) else { return from.point };
        let (span, gone) = (i128::from(to.at_ms - from.at_ms), i128::from(ms - from.at_ms));
        let between =
            |a: i32, way: i64| i64::from(a) + i64::try_from(i128::from(way) * gone / span).unwrap_or(0);
        let way = |a: i32, b: i32| i64::from(b) - i64::from(a);
        let lat = between(from.point.lat_e7(), way(from.point.lat_e7(), to.point.lat_e7()));
        // The shorter way around the globe, which may cross 180 degrees.
        let east = (way(from.point.lon_e7(), to.point.lon_e7()) + HALF_TURN_E7).rem_euclid(2 * HALF_TURN_E7)
            - HALF_TURN_E7;
        let lon =
            (between(from.point.lon_e7(), east) + HALF_TURN_E7).rem_euclid(2 * HALF_TURN_E7) - HALF_TURN_E7;
        let e7 = |value: i64| i32::try_from(value).unwrap_or_default();
        GeoPoint::from_e7(e7(lat), e7(lon)).unwrap_or(from.point)
    }
}

/// An error of a reader, which may quote any part of the file, on one short line.
fn quoted(what: &str) -> String {
    shortened(&one_line(what))
}

/// 180 degrees in 1e-7 degree.
const HALF_TURN_E7: i64 = 1_800_000_000;

/// Leaves out points at 0,0, which receivers write until they have a position.
fn without_fix(lines: &mut [Vec<Fix>], left_out: &mut LeftOut) {
    let is_null = |fix: &Fix| (fix.point.lat_e7(), fix.point.lon_e7()) == (0, 0);
    let passes_there =
        |fix: &Fix| GeoPoint::from_e7(0, 0).is_ok_and(|null| fix.point.distance_m(null) < NULL_ISLAND_M);
    if lines.iter().flatten().find(|fix| !is_null(fix)).is_some_and(passes_there) {
        return;
    }
    for line in lines {
        line.retain(|fix| {
            if is_null(fix) {
                left_out.add(fix.number, "it is at 0,0, which means that the receiver had no position");
            }
            !is_null(fix)
        });
    }
}

#[cfg(test)]
mod tests;
