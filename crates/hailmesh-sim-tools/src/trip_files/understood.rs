//! Tells the user how a trip file was read.

use hailmesh_sim::quoted::{counted, quoted};
use hailmesh_sim::scenario::LeftOut;
use hailmesh_sim::scenario::sheet::{FoundColumn, name};
use hailmesh_sim::start_time::DAY_MS;
use jiff::SignedDuration;

use super::columns::TIME;
use super::period::{HOUR_MS, Instant};
use super::records::Source;
use super::times::Clock;
use super::trips::Trip;

fn by_hour(trips: &[Trip]) -> impl DoubleEndedIterator<Item = &[Trip]> {
    trips.chunk_by(|trip, next| trip.request.t_ms / HOUR_MS == next.request.t_ms / HOUR_MS)
}

/// An hour as the file would write it.
fn hour(at: Instant, clock: &Clock) -> String {
    if clock.has_dates() {
        at.written("%F %H:00")
    } else {
        format!("{:02}:00", at.ms / HOUR_MS.cast_signed())
    }
}

/// What was understood: the trips, their days, the busiest hour, and the trips of each sheet.
pub(super) fn summary(file: &str, trips: &[Trip], clock: &Clock, sources: &[Source]) -> String {
    let day = |trip: &Trip| (trip.timing.wanted.ms + trip.timing.wanted.offset_ms).div_euclid(DAY_MS);
    let days = trips.chunk_by(|trip, next| day(trip) == day(next)).count();
    let mut text =
        format!("{file}: {} on {}", counted(trips.len() as u64, "trip"), counted(days as u64, "day"));
    if let Some(busiest) = by_hour(trips).rev().max_by_key(|hour| hour.len()) {
        text += &format!(
            ", at most {} in an hour (from {})",
            busiest.len(),
            hour(busiest[0].timing.wanted, clock)
        );
    }
    if let booked @ 1.. = trips.iter().filter(|trip| trip.timing.notice_ms > 0).count() {
        text += &format!("; {booked} booked ahead");
    }
    let mut counts = vec![0; sources.len()];
    trips.iter().for_each(|trip| counts[trip.source] += 1);
    let of_sheet =
        |(source, count): (&Source, u32)| Some(format!("{count} in \"{}\"", quoted(source.sheet.as_ref()?)));
    let sheets: Vec<String> = sources.iter().zip(counts).filter_map(of_sheet).collect();
    if !sheets.is_empty() {
        text += &format!("; by sheet, {}", sheets.join(", "));
    }
    text
}

/// The rows that are left out, by their reasons. Without any, "all rows are used" unless `is_part_unused`.
pub(super) fn rows_used(left_out: &[LeftOut], has_sheets: bool, is_part_unused: bool) -> Option<String> {
    let reasons: Vec<String> =
        left_out.iter().map(|rows| format!("{} ({})", rows.rows, rows.reason)).collect();
    if reasons.is_empty() {
        return (!is_part_unused)
            .then(|| format!("all rows{} are used", if has_sheets { " of these" } else { "" }));
    }
    Some(format!("rows left out: {}", reasons.join(", ")))
}

/// One trip as it was understood, with a recorded time if any has one.
pub(super) fn example(trips: &[Trip], clock: &Clock, sources: &[Source]) -> Option<String> {
    let Trip { request, timing, line, source, .. } =
        trips.iter().find(|trip| trip.timing.took_ms.is_ok()).or(trips.first())?;
    let time = |at: Instant| at.written(if clock.has_dates() { "%F %T" } else { "%T" });
    let mut parts = vec![format!(
        "{} {}",
        if timing.notice_ms > 0 { "booked for" } else { "wanted at" },
        time(timing.wanted)
    )];
    parts.extend(
        timing
            .picked_up
            .filter(|at| *at != timing.wanted)
            .map(|at| format!("picked up at {}", at.written("%T"))),
    );
    let [from, to] = [request.from, request.to].map(|place| format!("{},{}", place.lat(), place.lon()));
    parts.push(format!("from {from} to {to} ({:.1} km apart)", request.from.distance_m(request.to) / 1e3));
    parts.push(counted(request.party.into(), "passenger"));
    parts.push(timing.took_ms.map_or_else(
        |_| "no recorded time".to_owned(),
        |ms| format!("took {:#}", SignedDuration::from_secs((ms / 1_000).cast_signed())),
    ));
    Some(format!("for example, line {line} of {}: {}", sources[*source].label, parts.join(", ")))
}

/// Which column was read as what, and when the run starts.
pub(super) fn how_read(file: &str, used: &[&FoundColumn], clock: &Clock, start: Option<Instant>) -> String {
    let is_time_again = |column: &&&FoundColumn| column.name != TIME && column.index == used[0].index;
    let (own, renamed): (Vec<&FoundColumn>, Vec<_>) = used
        .iter()
        .filter(|column| !is_time_again(column))
        .partition(|column| name(&column.shown) == column.name);
    let mut parts: Vec<String> =
        renamed.iter().map(|column| format!("{} is \"{}\"", column.name, column.shown)).collect();
    if !own.is_empty() {
        parts.push(format!(
            "as named: {}",
            own.iter().map(|column| column.name).collect::<Vec<_>>().join(", ")
        ));
    }
    if !used.iter().any(|column| column.name == "passengers") {
        parts.push("each trip has one passenger".to_owned());
    }
    parts.push(format!("each time is {}", clock.words()));
    parts.extend(start.map(|start| format!("the run starts at {}", hour(start, clock))));
    format!("columns of {file}: {}", parts.join("; "))
}

/// A remark on hours without a request, which lower the earnings of an hour.
pub(super) fn empty_hours(trips: &[Trip]) -> Option<String> {
    let hours = trips.last()?.request.t_ms / HOUR_MS + 1;
    let empty = hours - by_hour(trips).count() as u64;
    (empty * 4 > hours).then(|| format!("{empty} of {hours} hours have no trip, and count in earned/h"))
}
