//! Recognises the columns of a trip file by their names and their first values.

use super::ScenarioError;
use super::dates::{self, Written};
use super::names::{Known, Name, Word};
use super::sheet::{Finding, FoundColumn, MAX_PEOPLE, name};
use super::values::{self, Kind};
use crate::quoted::quoted;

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

/// The subjects of a name, the likeliest for the time of a request first.
const SUBJECTS: [Option<Word>; 6] = [
    Some(Word::Request),
    Some(Word::Origin),
    None,
    Some(Word::Booking),
    Some(Word::Scheduled),
    Some(Word::Destination),
];

/// A column of the file.
struct Field<'a> {
    index: usize,
    text: &'a str,
    name: Name,
    /// What the name is about, and its other words.
    subject: Option<Word>,
    what: Vec<Word>,
    cells: &'a [String],
    kind: Kind,
}

impl<'a> Field<'a> {
    fn new(index: usize, text: &'a str, cells: &'a [String]) -> Self {
        let mut own = Name::of(text);
        let mut what = own.words.clone();
        let is_coordinate = own.has(Word::Latitude) || own.has(Word::Longitude);
        what.retain(|word| *word != Word::Trip && (*word != Word::Place || !is_coordinate));
        let subjects: Vec<Word> = what.extract_if(.., |word| SUBJECTS.contains(&Some(*word))).collect();
        let subject = match subjects[..] {
            [] => None,
            [one] => Some(one),
            _ if own.has(Word::Destination) => Some(Word::Destination),
            // As in "requested pickup time" and "booked for".
            _ if own.has(Word::Scheduled) || own.has(Word::Origin) => Some(Word::Scheduled),
            [first, ..] => Some(first),
        };
        if subjects.len() > 1 {
            own.known = own.known.max(if subject == Some(Word::Destination) {
                Known::Partly
            } else {
                Known::Further
            });
        }
        if TRIP_COLUMNS.contains(&&*name(text)) && name(text) != DATE {
            own.known = Known::Exact;
        }
        Self { index, text, name: own, subject, what, cells, kind: Kind::of(cells) }
    }

    /// Whether most filled cells meet a condition.
    fn mostly(&self, condition: impl Fn(&str) -> bool) -> bool {
        let filled = || self.cells.iter().filter(|cell| !values::is_blank(cell));
        2 * filled().filter(|cell| condition(cell)).count() > filled().count()
    }

    fn subject_rank(&self) -> Option<usize> {
        SUBJECTS.iter().position(|subject| *subject == self.subject)
    }

    fn is_named_as_time(&self) -> bool {
        let says_time = self.what.iter().all(|word| matches!(word, Word::Date | Word::Time));
        let is_implied = self.subject.is_some() && self.kind.is_time();
        self.name.known < Known::Partly && says_time && (!self.what.is_empty() || is_implied)
    }

    fn has_dates(&self) -> bool {
        matches!(self.kind, Kind::Date | Kind::DateTime)
            || self.name.has(Word::Date) && self.mostly(|cell| Written::read_day(cell).is_some())
    }

    fn has_times_of_day(&self) -> bool {
        matches!(self.kind, Kind::DateTime | Kind::TimeOfDay)
            || self.kind == Kind::Number && self.mostly(|cell| Written::read(cell).is_some())
    }

    /// How badly the column suits as the time of the request.
    fn time_rank(&self) -> Option<impl Ord + use<>> {
        let is_plain_number = self.kind == Kind::Number && !self.has_times_of_day();
        let is_date = self.what == [Word::Date];
        let tier = match self.subject {
            Some(Word::Destination) => return None,
            _ if !self.is_named_as_time() => {
                matches!(self.kind, Kind::DateTime | Kind::TimeOfDay).then_some(3)?
            }
            _ if self.name.known == Known::Exact => 0,
            _ if matches!(self.kind, Kind::Empty | Kind::Text) => 5,
            _ if self.kind == Kind::Date || is_plain_number && is_date => 4,
            Some(Word::Booking | Word::Scheduled) => 2,
            _ => 1,
        };
        // A bare "time" with plain numbers may be a duration.
        Some((
            tier,
            is_plain_number && self.subject.is_none(),
            self.what.is_empty(),
            self.name.known,
            is_date,
            self.subject_rank(),
        ))
    }

    /// The column that this field can be read as, other than the time of the request.
    fn meaning(&self) -> Option<&'static str> {
        use Word::{
            Booking, Cancelled, Date, Destination, Duration, Id, Latitude, Longitude, Origin, People, Place,
            Request, Route, Scheduled, Status, Time,
        };
        let is_party = |cell: &str| {
            values::number(cell)
                .is_some_and(|count| count.fract() == 0.0 && (0.0..=MAX_PEOPLE as f64).contains(&count))
        };
        let has_times = self.is_named_as_time()
            && self.kind != Kind::Date
            && (self.name.has(Time) || self.has_times_of_day());
        Some(match (self.subject, &self.what[..]) {
            _ if self.name.known == Known::Exact => {
                *TRIP_COLUMNS.iter().find(|own| **own == name(self.text))?
            }
            _ if self.name.known == Known::Partly => return None,
            (Some(Destination), [Latitude]) => "d_lat",
            (Some(Destination), [Longitude]) => "d_lon",
            (Some(Origin | Request) | None, [Latitude]) => "o_lat",
            (Some(Origin | Request) | None, [Longitude]) => "o_lon",
            (Some(Scheduled), _) if has_times => BOOKED_FOR,
            (Some(Scheduled), [Date]) => BOOKED_DATE,
            (Some(Booking), _) if has_times => BOOKED_AT,
            (Some(Origin), _) if has_times => PICKED_UP,
            (Some(Destination), _) if has_times => DROPPED,
            (Some(Origin), [Place] | []) if self.kind != Kind::Number => "o",
            (Some(Destination), [Place] | []) if self.kind != Kind::Number => "d",
            (None, [Duration] | [Time, Duration]) => DURATION,
            (None, [Route]) => "route",
            (None, [People]) if self.kind == Kind::Empty || self.mostly(is_party) => "passengers",
            (Some(Request | Booking) | None, [Id]) => "request_id",
            (None, []) if self.name.has(Word::Trip) && self.are_cells_distinct() => "request_id",
            (Some(Request | Booking) | None, [Status]) if self.kind != Kind::Number => STATUS,
            (Some(Request | Booking) | None, [Cancelled] | [Time | Date, Cancelled]) => CANCELLED,
            _ => return None,
        })
    }

    /// Whether this field has the times at which the pickups of another were ordered: they come shortly before, and
    /// also for callers who got no car.
    fn precedes(&self, pickup: &Self) -> bool {
        let filled = |field: &Self| field.cells.iter().filter(|cell| !values::is_blank(cell)).count();
        let may_be_order = match self.subject {
            Some(Word::Request) => filled(self) >= filled(pickup),
            Some(Word::Booking) | None => filled(self) > filled(pickup),
            _ => false,
        };
        let is_shortly_before = |(own, later): &(&String, &String)| {
            dates::seconds(own)
                .zip(dates::seconds(later))
                .is_some_and(|(own, later)| (0.0..=3_600.0).contains(&(later - own)))
        };
        may_be_order
            && 2 * self.cells.iter().zip(pickup.cells).filter(is_shortly_before).count() > filled(pickup)
    }

    fn are_cells_distinct(&self) -> bool {
        self.cells.windows(2).all(|pair| pair[0] != pair[1] || pair[0].is_empty())
    }

    /// Whether the name leaves no doubt, so that a second such name is an error.
    fn is_certain(&self) -> bool {
        self.name.known == Known::Exact || self.name.known == Known::Usual && !self.what.is_empty()
    }

    fn read_as(&self, column: &'static str) -> FoundColumn {
        FoundColumn { name: column, index: self.index, shown: quoted(self.text) }
    }
}

fn fields<'a>(header: &[&'a str], sample: &'a [Vec<String>]) -> Vec<Field<'a>> {
    let cells = |index: usize| sample.get(index).map_or(&[][..], Vec::as_slice);
    header.iter().enumerate().map(|(index, text)| Field::new(index, text, cells(index))).collect()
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
        let is_free =
            |field: &&Field<'a>| self.named.iter().all(|(_, taken)| name(taken) != name(field.text));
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
    fn one(&self, column: &'static str, best: &[&Field<'a>]) -> Result<FoundColumn, ScenarioError> {
        let file = self.file.to_owned();
        match best {
            [only] => Ok(only.read_as(column)),
            [] => {
                let column = quoted(self.named(column).filter(|wanted| !wanted.is_empty()).unwrap_or(column));
                let names: Vec<String> = self.fields.iter().map(|field| name(field.text)).collect();
                Err(ScenarioError::MissingColumn { file, column, found: quoted(&names.join(",")) })
            }
            [one, other, ..] if name(one.text) == name(other.text) => {
                Err(ScenarioError::DuplicateColumn { file, column: quoted(&name(one.text)) })
            }
            [one, other, ..] => {
                let [one, other] = [one, other].map(|field| quoted(field.text));
                let reason =
                    format!("the columns \"{one}\" and \"{other}\" may both be {column}: name one of them");
                Err(ScenarioError::Unreadable { file, reason })
            }
        }
    }

    /// The time of the request. A "date" may have the time too.
    fn time(&self) -> Result<FoundColumn, ScenarioError> {
        let mut best = self.best_by(TIME, Field::time_rank);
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
                return self.one(TIME, &dates);
            }
            // Beside a well-known date, a doubt about the time is only a warning.
            if self
                .fields
                .iter()
                .any(|field| field.is_certain() && field.is_named_as_time() && field.has_dates())
            {
                best.truncate(1);
            }
        }
        self.one(TIME, &best)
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
            return Some(self.one(column, best));
        }
        best.first().map(|field| Ok(field.read_as(column)))
    }
}

/// Finds the columns of trips in a header, with the first cells of each field. `named` has the user's own choices, each
/// as column and name.
pub(super) fn find(
    file: &str,
    header: &[&str],
    sample: &[Vec<String>],
    named: &[(String, String)],
) -> Finding {
    let search = Search { file, fields: fields(header, sample), named };
    let time = search.time();
    let date =
        time.as_ref().ok().and_then(|time| search.optional(DATE, &search.date(&search.fields[time.index])));
    let places = [["o_lat", "o_lon", "o"], ["d_lat", "d_lon", "d"]].map(|end| search.place(end)).concat();
    let places = places.into_iter().map(|column| search.one(column, &search.best(column)));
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
    first_with_missing(errors).map_or(Ok(found), |error| Err((known, error)))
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

/// The fields that look like a date, a time or a status, each with its index.
pub(super) fn notable(header: &[&str], sample: &[Vec<String>]) -> Vec<(usize, String)> {
    let is_notable = |field: &Field<'_>| {
        let words = [Word::Date, Word::Time, Word::Duration, Word::Status, Word::Cancelled];
        field.kind.is_time()
            || words.into_iter().any(|word| field.name.has(word))
            || ["date", "time", "status", "minute", "month", "shift"]
                .iter()
                .any(|part| name(field.text).contains(part))
            || field.cells.iter().any(|cell| values::is_cancelled(cell))
    };
    fields(header, sample)
        .into_iter()
        .filter(is_notable)
        .map(|field| (field.index, quoted(field.text)))
        .collect()
}

/// Names those of the [`notable`] fields that are not used.
pub(super) fn unused_remark(
    file: &str,
    notable: &[(usize, String)],
    used: &[&FoundColumn],
) -> Option<String> {
    let unused = notable.iter().filter(|(index, _)| used.iter().all(|column| column.index != *index));
    let names: Vec<String> = unused.map(|(_, name)| format!("\"{name}\"")).collect();
    (!names.is_empty())
        .then(|| format!("warning: {file}: not used, but like a date, time or status: {}", names.join(", ")))
}
