//! Reads a table of trips onto roads.

use std::io::Read;

use hailmesh_types::GeoPoint;

use super::dates::{DateOrder, Days, Written};
use super::left_out::RowFilter;
use super::period::HOUR_MS;
use super::places::Places;
use super::sheet::{Row, Sheet};
use super::times::{Clock, DATE, RowTime, TIME};
use super::{LeftOut, ScenarioError, TABLE_LIMIT, TripRequest, columns};
use crate::quoted::quoted;
use crate::roads::Roads;

/// What a user says about a trip file, where the file does not show it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct TripFormat {
    /// For one of the [`TRIP_COLUMNS`](super::TRIP_COLUMNS), its name in the file.
    pub columns: Vec<(String, String)>,
    /// The order in dates such as `3/4/2026`.
    pub date_order: Option<DateOrder>,
    /// The days to run, on the clock of the file.
    pub days: Option<Days>,
}

/// The requests of a file in the order of their times, each with its id.
pub(super) struct Trips {
    pub(super) requests: Vec<(TripRequest, String)>,
    pub(super) left_out: Vec<LeftOut>,
    /// How the file was read.
    pub(super) remarks: Vec<String>,
}

/// A row whose time cannot be judged before the whole file is read.
struct PendingTrip {
    request: TripRequest,
    id: String,
    line: u64,
    time: RowTime,
    time_text: String,
}

pub(super) fn read(
    file: &str,
    reader: impl Read,
    roads: &Roads,
    format: &TripFormat,
) -> Result<Trips, ScenarioError> {
    let expected = "request_id,t_s,o_lat,o_lon,d_lat,d_lon,passengers";
    let find = |header: &[&str]| columns::find(file, header, &format.columns);
    let mut sheet = Sheet::open_with(file, reader, TABLE_LIMIT, expected, &find)?;
    let mut places = Places::new(file, roads);
    let mut filter = RowFilter::default();
    let mut pending = Vec::new();
    while let Some(row) = sheet.next().transpose() {
        pending.extend(filter.sift(row.and_then(|row| read_row(&row, &mut places)))?);
    }
    let time_column =
        sheet.columns().iter().find(|column| column.name == TIME).map_or(TIME, |column| &column.shown);
    let refuse = |trip: &PendingTrip, expected: String| ScenarioError::Value {
        file: file.to_owned(),
        line: trip.line,
        column: time_column.to_owned(),
        value: trip.time_text.clone(),
        expected,
    };
    let times: Vec<RowTime> = pending.iter().map(|trip| trip.time).collect();
    let clock = Clock::of(&times, format.date_order, format.days).map_err(|index| {
        let expected = "YYYY-MM-DD, because no date shows whether the day or the month comes first";
        refuse(&pending[index], expected.to_owned())
    })?;
    let needs_date = pending.iter().any(|trip| Written::read(&trip.time_text).is_none());
    let mut requests = Vec::new();
    for trip in pending {
        match clock.since_start(trip.time) {
            Ok(Some(t_ms)) => requests.push((TripRequest { t_ms, ..trip.request }, trip.id)),
            Ok(None) => filter.skip(refuse(&trip, clock.period.expected.clone())),
            Err(expected) => filter.take_back(refuse(&trip, expected))?,
        }
    }
    let left_out = filter.finish()?;
    requests.sort_by_key(|(request, _)| request.t_ms);
    let remarks =
        [how_read(file, &sheet, &clock, needs_date), empty_hours(&requests, &clock), places.remark()];
    Ok(Trips { requests, left_out, remarks: remarks.into_iter().flatten().collect() })
}

fn read_row(row: &Row<'_>, places: &mut Places<'_>) -> Result<PendingTrip, ScenarioError> {
    let time = RowTime::read(row)?;
    let from = place(row, ["o_lat", "o_lon", "o"])?;
    let to = place(row, ["d_lat", "d_lon", "d"])?;
    let party = row.party("passengers")?;
    let [from_junction, to_junction] = places.junctions(row.line, [from, to])?;
    let request = TripRequest { t_ms: 0, from, to, from_junction, to_junction, party };
    let id =
        if row.has("request_id") { row.text("request_id").to_owned() } else { format!("line {}", row.line) };
    Ok(PendingTrip { request, id, line: row.line, time, time_text: quoted(row.text(TIME)) })
}

/// A place from its two columns, from one, or from an end of the route.
fn place(row: &Row<'_>, [lat, lon, both]: [&str; 3]) -> Result<GeoPoint, ScenarioError> {
    if row.has(lat) {
        return row.point(lat, lon);
    }
    let column = if row.has(both) { both } else { "route" };
    let text = row.text(column);
    let parts =
        text.split(|c: char| !c.is_ascii_digit() && !matches!(c, '.' | '-')).filter(|part| !part.is_empty());
    let numbers: Vec<f64> = parts.map(str::parse).collect::<Result<_, _>>().unwrap_or_default();
    // Well-known text and GeoJSON have the longitude first.
    let is_lon_first = text.starts_with(|c: char| c.is_alphabetic() || matches!(c, '[' | '{'));
    let pair = match (numbers.as_chunks(), both) {
        (([only], []), _) if column == both => Some(*only),
        (([first, _, ..], []), "o") if column != both => Some(*first),
        (([_, .., last], []), "d") if column != both => Some(*last),
        _ => None,
    };
    let point = pair.and_then(|[one, other]| {
        if is_lon_first { GeoPoint::from_degrees(other, one) } else { GeoPoint::from_degrees(one, other) }
            .ok()
    });
    point.ok_or_else(|| {
        row.refuse(column, "coordinates such as 41.15,-8.61, POINT (-8.61 41.15) or [[-8.61,41.15],…]")
    })
}

/// Which column was read as what; nothing for the columns of a scenario folder with plain times.
fn how_read(file: &str, sheet: &Sheet<'_>, clock: &Clock, needs_date: bool) -> Option<String> {
    let used = sheet.columns().iter().filter(|column| needs_date || column.name != DATE);
    let renamed = used.filter(|column| super::sheet::name(&column.shown) != column.name);
    let mut parts: Vec<String> =
        renamed.map(|column| format!("{} is \"{}\"", column.name, column.shown)).collect();
    if !sheet.columns().iter().any(|column| column.name == "passengers") {
        parts.push("each trip has one passenger".to_owned());
    }
    let is_plain = parts.is_empty() && clock.is_plain();
    parts.push(format!("each time is {}", clock.words()));
    parts.extend(clock.start().map(|start| format!("the run starts at {start}")));
    (!is_plain).then(|| format!("{file}: {}", parts.join("; ")))
}

/// A remark on hours without a request, which lower the earnings of an hour.
fn empty_hours(requests: &[(TripRequest, String)], clock: &Clock) -> Option<String> {
    let hour = |(request, _): &(TripRequest, String)| request.t_ms / HOUR_MS;
    let hours = requests.last().map(hour)? + 1;
    let empty = hours - requests.chunk_by(|one, next| hour(one) == hour(next)).count() as u64;
    let skipped = clock.skipped_hours();
    let before = (skipped > 0).then(|| format!("the run skips {skipped} empty hours before the first trip"));
    let within =
        (empty * 4 > hours).then(|| format!("{empty} of {hours} hours have no trip, and count in earned/h"));
    before.into_iter().chain(within).reduce(|first, second| format!("{first}; {second}"))
}
