//! Decides the role of each column of a trip file. Names propose a role, and the first values confirm it.

use std::collections::BTreeMap;

use hailmesh_sim::quoted::quoted;
use hailmesh_sim::scenario::ScenarioError;
use hailmesh_sim::scenario::sheet::{FoundColumn, name};
use jiff::tz::TimeZone;

use super::doubts::{Doubts, both_readings, flag};
use super::evidence::{ROUNDING_S, mostly};
use super::field::{Field, fields};
use super::names::{Known, Word};
use super::sample;
use super::timeline::Timeline;
use super::times::RowTime;
use super::values::{self, Kind};
use super::zones::ZoneLabel;

/// The time of the request, and a date that stands apart from it.
pub(super) const TIME: &str = "t_s";
pub(super) const DATE: &str = "date";
/// The time for which a trip was booked, and a date that stands apart from it.
pub(super) const BOOKED_FOR: &str = "booked_for";
pub(super) const BOOKED_DATE: &str = "booked_for_date";
pub(super) const BOOKED_AT: &str = "booked_at";
pub(super) const PICKED_UP: &str = "picked_up";
pub(super) const DROPPED: &str = "dropped";
pub(super) const DURATION: &str = "duration";
pub(super) const STATUS: &str = "status";
pub(super) const CANCELLED: &str = "cancelled";

/// What the columns of a trip file can hold. `o` and `d` are places in one column, and `route` is a line of places.
pub const TRIP_COLUMNS: [&str; 11] =
    [TIME, DATE, "o_lat", "o_lon", "d_lat", "d_lon", "o", "d", "route", "passengers", "request_id"];

/// What further columns can hold: bookings, the times that were recorded, and what became of an order.
pub const RECORD_COLUMNS: &[&str] =
    &[BOOKED_FOR, BOOKED_DATE, BOOKED_AT, PICKED_UP, DROPPED, DURATION, STATUS, CANCELLED];

/// What was decided about the times of a table, beside the roles of its columns.
#[derive(Default)]
pub(super) struct TimeReading {
    /// By role, the clock that the name of its column claims.
    pub(super) zone_labels: BTreeMap<&'static str, ZoneLabel>,
    /// Whether the table has local times beside times in UTC.
    pub(super) has_two_clocks: bool,
    /// The town's zone, if it has to join those.
    pub(super) joining_zone: Option<TimeZone>,
    /// The unit that the name of the durations has, in seconds.
    pub(super) duration_unit_s: Option<f64>,
    pub(super) doubts: Doubts,
}

impl TimeReading {
    /// A time of a column on the clock that its name claims.
    pub(super) fn labelled(&self, column: &str, time: RowTime) -> RowTime {
        time.with_offset(|written| match (self.zone_labels.get(column), &self.joining_zone) {
            (Some(ZoneLabel::Local), Some(zone)) => written.in_zone(zone).offset,
            (Some(label), _) => label.offset(written.offset),
            (None, _) => written.offset,
        })
    }
}

/// The columns of a header.
struct Search<'a> {
    file: &'a str,
    fields: Vec<Field<'a>>,
    /// The columns that the user has named. An empty name turns a column off.
    named: &'a [(String, String)],
}

impl<'a> Search<'a> {
    fn named(&self, column: &str) -> Option<&str> {
        self.named.iter().rfind(|(own, _)| own == column).map(|(_, wanted)| wanted.as_str())
    }

    /// The fields that the user has named for a column, or else those of the lowest rank.
    fn best_by<R: Ord>(&self, column: &str, rank: impl Fn(&Field<'a>) -> Option<R>) -> Vec<&Field<'a>> {
        if let Some(wanted) = self.named(column) {
            return self
                .fields
                .iter()
                .filter(|field| !wanted.is_empty() && name(field.text) == name(wanted))
                .collect();
        }
        let is_free = |field: &&Field<'a>| {
            !field.is_excluded && self.named.iter().all(|(_, taken)| name(taken) != name(field.text))
        };
        let free = self.fields.iter().filter(is_free);
        let least = free.clone().filter_map(&rank).min();
        free.filter(|field| least.is_some() && rank(field) == least).collect()
    }

    fn best(&self, column: &str) -> Vec<&Field<'a>> {
        self.best_by(column, |field| {
            let is_silent = column == STATUS && !field.cells.iter().any(|cell| values::is_cancelled(cell));
            (field.meaning() == Some(column))
                .then(|| (is_silent, !field.is_certain(), field.name.known, field.subject_rank()))
        })
    }

    /// The one of the best fields that holds `column`.
    fn sole_field(&self, column: &'static str, best: &[&Field<'a>]) -> Result<FoundColumn, ScenarioError> {
        let file = self.file.to_owned();
        match best {
            [only] => Ok(only.read_as(column)),
            [] => {
                let column = quoted(self.named(column).filter(|wanted| !wanted.is_empty()).unwrap_or(column));
                let names: Vec<String> = self.fields.iter().map(|field| name(field.text)).collect();
                Err(ScenarioError::MissingColumn { file, column, found: quoted(&names.join(",")) })
            }
            [field, other, ..] if name(field.text) == name(other.text) => {
                Err(ScenarioError::DuplicateColumn { file, column: quoted(&name(field.text)) })
            }
            [first, others @ ..] => match others.iter().find(|other| !first.agrees_with(other)) {
                Some(other) => Err(ScenarioError::Unreadable {
                    file,
                    reason: both_readings(column, first.text, other.text),
                }),
                None => {
                    let fullest = others.iter().find(|other| other.filled_cells() > first.filled_cells());
                    Ok(fullest.unwrap_or(first).read_as(column))
                }
            },
        }
    }

    /// The time of the request. A "date" may have the time too.
    fn time(&self) -> Result<FoundColumn, ScenarioError> {
        let best = self.best_by(TIME, Field::time_rank);
        if let [pickup] = best[..]
            && pickup.subject == Some(Word::Origin)
            && let [order, ..] =
                self.best_by(TIME, |field| field.precedes(pickup).then(|| field.subject_rank()))[..]
        {
            return Ok(order.read_as(TIME));
        }
        let is_doubtful = |field: &&Field<'a>| !field.is_certain() || field.subject == Some(Word::Booking);
        if self.named(TIME).is_none() && best.iter().all(is_doubtful) {
            let dates = self.best(DATE);
            if dates.first().is_some_and(|date| best.is_empty() || date.has_times_of_day()) {
                return self.sole_field(TIME, &dates);
            }
        }
        // The only time of a file may be named as its pickup or its booking.
        let named = [PICKED_UP, BOOKED_FOR].into_iter().filter(|role| self.named(role).is_some());
        match named.flat_map(|role| self.best(role)).next() {
            Some(only) if best.is_empty() && self.named(TIME).is_none() => Ok(only.read_as(TIME)),
            _ => self.sole_field(TIME, &best),
        }
    }

    /// The date of travel for the times of a field.
    fn date(&self, time: &Field<'a>) -> Vec<&Field<'a>> {
        let is_seconds = time.name.known == Known::Exact && time.kind == Kind::Number;
        self.best_by(DATE, |field| {
            let is_other = field.subject != time.subject;
            let is_remote = is_other && matches!(field.subject, Some(Word::Booking | Word::Destination));
            let rank = (
                !field.is_named_as_time() || is_remote,
                is_remote,
                is_other,
                field.name.known,
                field.subject_rank(),
            );
            (field.index != time.index && field.has_dates() && !is_seconds).then_some(rank)
        })
    }

    /// The columns of the pickup (`o`) or of the destination (`d`): two, one, or the route.
    fn place(&self, [lat, lon, both]: [&'static str; 3]) -> Vec<&'static str> {
        let doubt = |column: &&str| match self.best(column).first() {
            Some(_) if self.named(column).is_some() => 0,
            Some(field) if field.is_certain() => 1,
            Some(_) => 2,
            None => 3,
        };
        let forms = [vec![lat, lon], vec![both], vec!["route"]];
        forms.into_iter().min_by_key(|form| form.iter().map(doubt).max()).unwrap_or_default()
    }

    /// A column that may be missing. Of several that the user has not named, the first counts.
    fn optional(
        &self,
        column: &'static str,
        best: &[&Field<'a>],
    ) -> Option<Result<FoundColumn, ScenarioError>> {
        let is_exact = best.first().is_some_and(|field| field.name.known == Known::Exact);
        if is_exact || self.named(column).is_some_and(|wanted| !wanted.is_empty()) {
            return Some(self.sole_field(column, best));
        }
        best.first().map(|field| Ok(field.read_as(column)))
    }

    /// For each row, the straight line between its places in metres, if those are coordinates.
    fn distances_m(&self, places: &[Result<FoundColumn, ScenarioError>]) -> Vec<Option<f64>> {
        let distance_m = |row: usize| {
            let cells = places.iter().flatten().map(|column| self.fields[column.index].cells.get(row));
            values::distance_m(&cells.map(|cell| Some(cell?.as_str())).collect::<Option<Vec<_>>>()?)
        };
        (0..self.fields.first().map_or(0, |field| field.cells.len())).map(distance_m).collect()
    }

    /// The pickup of a file that has an arrival, but no column for the pickup: a time that is neither an order's nor
    /// a booking's.
    fn implied_pickup(&self, found: &[FoundColumn], doubts: &mut Doubts) -> Option<FoundColumn> {
        let has = |column| found.iter().any(|own| own.name == column);
        if !has(DROPPED) || has(PICKED_UP) || has(BOOKED_FOR) || self.named(PICKED_UP).is_some() {
            return None;
        }
        let time = &self.fields[found.first()?.index];
        if matches!(time.subject, None | Some(Word::Origin)) && time.name.known != Known::Exact {
            return Some(time.read_as(PICKED_UP));
        }
        if !has(DURATION) {
            let question = format!(
                "the arrivals give driving times only if \"{}\" is the pickup: add {} if it is, or {} if it is the order",
                quoted(time.text),
                flag(PICKED_UP, time.text),
                flag(PICKED_UP, "")
            );
            doubts.ask(PICKED_UP, question);
        }
        None
    }

    /// Asks about each recorded time that two columns give differently.
    fn ask_about_rivals(&self, doubts: &mut Doubts) {
        for column in [BOOKED_FOR, PICKED_UP, DROPPED, DURATION] {
            if let [first, others @ ..] = &self.best(column)[..]
                && let Some(other) = others.iter().find(|other| !first.agrees_with(other))
            {
                doubts.ask_which(column, first.text, other.text);
            }
        }
    }

    /// Asks about each unused column that may tell what no other does: that an order was cancelled, that a trip was
    /// wanted later, or on which day.
    fn ask_about_unused(&self, found: &[FoundColumn], doubts: &mut Doubts) {
        let lacks = |roles: &[&str]| found.iter().all(|column| !roles.contains(&column.name));
        let time = &self.fields[found[0].index];
        // Of a date, the time of day is not read.
        let is_unused = |field: &&Field<'a>| {
            let reads_it = |own: &FoundColumn| {
                own.index == field.index && !(own.name == DATE && field.has_times_of_day())
            };
            !field.is_excluded && !found.iter().any(reads_it)
        };
        for field in self.fields.iter().filter(is_unused) {
            let has = |condition: fn(&str) -> bool| field.cells.iter().any(|cell| condition(cell));
            let lacks_outcome = lacks(&[STATUS, CANCELLED]);
            if lacks_outcome && has(values::is_cancelled) {
                doubts.ask_whether(STATUS, field.text, "may say which orders were cancelled");
            } else if lacks_outcome
                && field.name.has(Word::Cancelled)
                && !field.name.is_other_quantity
                && has(values::is_yes)
            {
                doubts.ask_whether(CANCELLED, field.text, "may say which orders were cancelled");
            } else if lacks(&[BOOKED_FOR, PICKED_UP, DROPPED]) && follows(field, time) {
                let doubt = format!("may be when trips were wanted, later than \"{}\"", quoted(time.text));
                doubts.ask_whether(BOOKED_FOR, field.text, &doubt);
            } else if lacks(&[DATE])
                && time.kind == Kind::TimeOfDay
                && field.name.has(Word::Date)
                && field.cells.array_windows().any(|[before, after]| before != after)
            {
                let question = format!(
                    "the days in \"{}\" cannot be read: write them as 2026-03-18, or run all trips on one day with {}",
                    quoted(field.text),
                    flag(DATE, "")
                );
                doubts.ask(DATE, question);
            }
        }
    }
}

/// Whether a field has times that do not precede those of the requests, and of which some are clearly later.
fn follows(field: &Field<'_>, time: &Field<'_>) -> bool {
    let spans_s = time.differences_to(field);
    (field.is_clock() || field.speaks_of_time())
        && mostly(&spans_s, |seconds| seconds >= 0.0)
        && spans_s.iter().flatten().any(|seconds| *seconds > ROUNDING_S)
}

/// Whether a header names a time and a place, so that its table is meant to hold trips.
pub(super) fn suggests_trips(header: &[&str], sample: &[Vec<String>]) -> bool {
    let fields = fields(header, sample);
    let is_place =
        |field: &Field<'_>| matches!(field.meaning(), Some("o_lat" | "d_lat" | "o" | "d" | "route"));
    fields.iter().any(is_place) && fields.iter().any(Field::is_named_as_time)
}

/// Finds the columns of trips in a header, with the first cells of each field. `named` has the user's own choices, each
/// as column and name.
pub(super) fn find(
    file: &str,
    header: &[&str],
    sample: &[Vec<String>],
    named: &[(String, String)],
    zone: Option<&TimeZone>,
) -> Result<(Vec<FoundColumn>, TimeReading), (usize, ScenarioError)> {
    let sample = sample::of_trips(header, sample);
    let mut search = Search { file, fields: fields(header, &sample), named };
    let places = [["o_lat", "o_lon", "o"], ["d_lat", "d_lon", "d"]].map(|end| search.place(end)).concat();
    let places: Vec<_> =
        places.into_iter().map(|column| search.sole_field(column, &search.best(column))).collect();
    let distances_m = search.distances_m(&places);
    let mut doubts = Timeline::confirm(&mut search.fields, &distances_m, named, zone);
    let time = search.time();
    let date =
        time.as_ref().ok().and_then(|time| search.optional(DATE, &search.date(&search.fields[time.index])));
    let optional = ["passengers", "request_id"].iter().chain(RECORD_COLUMNS);
    let optional = optional.filter_map(|column| search.optional(column, &search.best(column)));
    let mut found = Vec::new();
    let mut errors = Vec::new();
    for column in [time].into_iter().chain(date).chain(places).chain(optional) {
        match column {
            Ok(column) => found.push(column),
            Err(error) => errors.push(error),
        }
    }
    found.dedup_by_key(|column| column.name);
    let known =
        search.fields.iter().filter(|field| field.is_named_as_time() || field.meaning().is_some()).count();
    if let Some(error) = first_with_missing(errors) {
        return Err((known, error));
    }
    found.extend(search.implied_pickup(&found, &mut doubts));
    search.ask_about_rivals(&mut doubts);
    search.ask_about_unused(&found, &mut doubts);
    let name_of = |column: &FoundColumn| &search.fields[column.index].name;
    let zone_labels: BTreeMap<_, _> =
        found.iter().filter_map(|column| Some((column.name, name_of(column).zone_label?))).collect();
    // An arrival on another clock seems impossible, and so is not among the found columns.
    let lacks_drive = found.iter().all(|column| ![DROPPED, DURATION].contains(&column.name));
    let arrivals = search.fields.iter().filter(|field| lacks_drive && field.meaning() == Some(DROPPED));
    let labels: Vec<_> =
        arrivals.filter_map(|field| field.name.zone_label).chain(zone_labels.values().copied()).collect();
    let has_two_clocks = labels.contains(&ZoneLabel::Local) && labels.contains(&ZoneLabel::Utc);
    let duration_unit_s =
        found.iter().find(|column| column.name == DURATION).and_then(|column| name_of(column).unit_s);
    let joining_zone = zone.filter(|_| has_two_clocks).cloned();
    Ok((found, TimeReading { zone_labels, has_two_clocks, joining_zone, duration_unit_s, doubts }))
}

/// The first error. That of a missing column names the other missing ones too.
fn first_with_missing(errors: Vec<ScenarioError>) -> Option<ScenarioError> {
    let mut errors = errors.into_iter();
    let mut first = errors.next()?;
    let missing = errors.filter_map(|error| match error {
        ScenarioError::MissingColumn { column, .. } => Some(column),
        _ => None,
    });
    let missing: Vec<String> = missing.collect();
    if let ScenarioError::MissingColumn { found, .. } = &mut first
        && !missing.is_empty()
    {
        *found += &format!("; also missing: {}", missing.join(", "));
    }
    Some(first)
}
