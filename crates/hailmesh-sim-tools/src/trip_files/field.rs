//! A column of a trip file, and the role that its name proposes.

use hailmesh_sim::quoted::quoted;
use hailmesh_sim::scenario::sheet::{FoundColumn, MAX_PEOPLE, name};
use jiff::tz::TimeZone;

use super::columns::{
    BOOKED_AT, BOOKED_DATE, BOOKED_FOR, CANCELLED, DATE, DROPPED, DURATION, PICKED_UP, STATUS, TRIP_COLUMNS,
};
use super::dates::Written;
use super::durations::WrittenDuration;
use super::evidence::{self, Moment};
use super::names::{Known, Name, Word, whole_words};
use super::values::{self, Kind};

/// Two coordinates of one place differ by less, degrees.
const SAME_PLACE_DEGREES: f64 = 0.005;
const SAME_TIME_S: f64 = 60.0;
/// A street ride is picked up within this time of its order, seconds.
const WAIT_MAX_S: f64 = 3_600.0;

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
pub(super) struct Field<'a> {
    pub(super) index: usize,
    pub(super) text: &'a str,
    pub(super) name: Name,
    /// What the name is about, and its other words.
    pub(super) subject: Option<Word>,
    pub(super) what: Vec<Word>,
    pub(super) cells: &'a [String],
    pub(super) kind: Kind,
    /// The cells as times. Empty unless most are.
    pub(super) moments: Vec<Option<Moment>>,
    /// Whether the values speak against any role, so that only the user can give the field one.
    pub(super) is_excluded: bool,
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
            [word] => Some(word),
            _ if own.has(Word::Destination) => Some(Word::Destination),
            // As in "requested pickup time" and "booked for".
            _ if own.has(Word::Scheduled) || own.has(Word::Origin) => Some(Word::Scheduled),
            [first, ..] => Some(first),
        };
        if subjects.len() > 1 {
            // An arrival that is requested or scheduled has not happened.
            let is_plan = subjects.iter().any(|word| !matches!(word, Word::Booking | Word::Destination));
            let is_unknown = subject == Some(Word::Destination) && is_plan;
            own.known = own.known.max(if is_unknown { Known::Partly } else { Known::Further });
        }
        if TRIP_COLUMNS.contains(&&*name(text)) && name(text) != DATE {
            own.known = Known::Exact;
        }
        let kind = Kind::of(cells);
        let moments = Vec::new();
        let mut field =
            Self { index, text, name: own, subject, what, cells, kind, moments, is_excluded: false };
        if field.has_times_of_day() || field.is_named_as_time() && kind == Kind::Number {
            field.moments = cells.iter().map(|cell| Moment::read(cell)).collect();
        }
        field
    }

    /// Reads the cells again as times on the town's clocks.
    pub(super) fn set_zone(&mut self, zone: &TimeZone) {
        self.moments = self.cells.iter().map(|cell| Moment::read_in(cell, zone)).collect();
    }

    /// Replaces what the name says by what the values have shown.
    pub(super) fn reread(&mut self, subject: Option<Word>, what: Word) {
        self.subject = subject;
        self.what = vec![what];
        self.name.known = Known::Further;
    }

    /// Whether the cells are points in time.
    pub(super) fn is_clock(&self) -> bool {
        !self.is_excluded && !self.what.contains(&Word::Duration) && self.moments.iter().any(Option::is_some)
    }

    pub(super) fn durations(&self) -> Vec<Option<WrittenDuration>> {
        self.cells.iter().map(|cell| WrittenDuration::read(cell)).collect()
    }

    /// For each row, the seconds from this field's time to that of another.
    pub(super) fn spans_to(&self, later: &Self) -> Vec<Option<f64>> {
        self.moments.iter().zip(&later.moments).map(|(own, later)| Some((*own)?.until((*later)?))).collect()
    }

    /// [`Field::spans_to`] that also takes the difference of two times that are plain numbers, in their own unit.
    pub(super) fn differences_to(&self, later: &Self) -> Vec<Option<f64>> {
        if [self.kind, later.kind] != [Kind::Number; 2] || self.has_times_of_day() {
            return self.spans_to(later);
        }
        let difference =
            |(own, later): (&String, &String)| Some(values::number(later)? - values::number(own)?);
        self.cells.iter().zip(later.cells).map(difference).collect()
    }

    /// Whether most times of another field follow this one's as a pickup follows its order.
    pub(super) fn is_shortly_before(&self, later: &Self) -> bool {
        evidence::mostly(&self.spans_to(later), |seconds| (0.0..=WAIT_MAX_S).contains(&seconds))
    }

    /// Whether it makes little difference which of two fields is read.
    pub(super) fn agrees_with(&self, other: &Self) -> bool {
        let is_coordinate = self.name.has(Word::Latitude) || self.name.has(Word::Longitude);
        let is_same = |(own, other): (&String, &String)| {
            let is_near = |(own, other): (f64, f64)| (own - other).abs() < SAME_PLACE_DEGREES;
            let is_equal = own == other
                || is_coordinate && values::number(own).zip(values::number(other)).is_some_and(is_near);
            (!values::is_blank(own) && !values::is_blank(other)).then_some(is_equal)
        };
        evidence::mostly(&Vec::from_iter(self.cells.iter().zip(other.cells).map(is_same)), |is_same| is_same)
            || evidence::mostly(&self.spans_to(other), |seconds| seconds.abs() < SAME_TIME_S)
    }

    pub(super) fn filled_cells(&self) -> usize {
        self.cells.iter().filter(|cell| !values::is_blank(cell)).count()
    }

    /// Whether most filled cells meet a condition.
    pub(super) fn mostly(&self, condition: impl Fn(&str) -> bool) -> bool {
        let filled = || self.cells.iter().filter(|cell| !values::is_blank(cell));
        2 * filled().filter(|cell| condition(cell)).count() > filled().count()
    }

    pub(super) fn subject_rank(&self) -> Option<usize> {
        SUBJECTS.iter().position(|subject| *subject == self.subject)
    }

    pub(super) fn is_named_as_time(&self) -> bool {
        let says_time = self.what.iter().all(|word| matches!(word, Word::Date | Word::Time));
        let is_implied = self.subject.is_some() && self.kind.is_time();
        self.name.known < Known::Partly && says_time && (!self.what.is_empty() || is_implied)
    }

    /// Whether the name has a word for time, even among unknown words, as "inVehicleTravelTime" does.
    pub(super) fn speaks_of_time(&self) -> bool {
        let mut names = whole_words(self.text).into_iter().map(|word| Name::of(&word));
        names.any(|name| name.has(Word::Time) || name.has(Word::Duration))
    }

    pub(super) fn has_dates(&self) -> bool {
        matches!(self.kind, Kind::Date | Kind::DateTime)
            || self.name.has(Word::Date) && self.mostly(|cell| Written::read_day(cell).is_some())
    }

    pub(super) fn has_times_of_day(&self) -> bool {
        matches!(self.kind, Kind::DateTime | Kind::TimeOfDay)
            || self.kind == Kind::Number && self.mostly(|cell| Written::read(cell).is_some())
    }

    /// How badly the column suits as the time of the request.
    pub(super) fn time_rank(&self) -> Option<impl Ord + use<>> {
        let is_plain_number = self.kind == Kind::Number && !self.has_times_of_day();
        let is_date = self.what == [Word::Date];
        let tier = match self.subject {
            Some(Word::Destination) => return None,
            _ if self.meaning() == Some(DURATION) => return None,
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
    pub(super) fn meaning(&self) -> Option<&'static str> {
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
            && (self.what.contains(&Time) || self.has_times_of_day());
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
    pub(super) fn precedes(&self, pickup: &Self) -> bool {
        let may_be_order = match self.subject {
            Some(Word::Request | Word::Booking) => self.filled_cells() >= pickup.filled_cells(),
            None => self.filled_cells() > pickup.filled_cells(),
            _ => false,
        };
        may_be_order && self.is_clock() && self.is_shortly_before(pickup)
    }

    fn are_cells_distinct(&self) -> bool {
        self.cells.array_windows().all(|[before, after]| before != after || before.is_empty())
    }

    /// Whether the name leaves no doubt, so that a second such name is an error.
    pub(super) fn is_certain(&self) -> bool {
        self.name.known == Known::Exact || self.name.known == Known::Usual && !self.what.is_empty()
    }

    pub(super) fn read_as(&self, column: &'static str) -> FoundColumn {
        FoundColumn { name: column, index: self.index, shown: quoted(self.text) }
    }
}

pub(super) fn fields<'a>(header: &[&'a str], sample: &'a [Vec<String>]) -> Vec<Field<'a>> {
    let cells = |index: usize| sample.get(index).map_or(&[][..], Vec::as_slice);
    header.iter().enumerate().map(|(index, text)| Field::new(index, text, cells(index))).collect()
}

/// The fields that look like a date, a time or a status, each with its index.
pub(super) fn notable(header: &[&str], sample: &[Vec<String>]) -> Vec<(usize, String)> {
    let is_notable = |field: &Field<'_>| {
        let words = [Word::Date, Word::Time, Word::Duration, Word::Status, Word::Cancelled];
        field.kind.is_time()
            || field.has_times_of_day()
            || field.mostly(|cell| matches!(WrittenDuration::read(cell), Some(WrittenDuration::Exact(_))))
            || words.into_iter().any(|word| field.name.has(word))
            || whole_words(field.text)
                .iter()
                .any(|word| ["date", "time", "status", "minute", "month", "shift"].contains(&word.as_str()))
            || field.cells.iter().any(|cell| values::is_cancelled(cell))
    };
    fields(header, &super::sample::of_trips(header, sample))
        .into_iter()
        .filter(is_notable)
        .map(|field| (field.index, quoted(field.text)))
        .collect()
}

/// The name of the first field that has times of day, or speaks of a shift.
pub(super) fn first_like_shift(header: &[&str], sample: &[Vec<String>]) -> Option<String> {
    let is_like_shift = |field: &Field<'_>| {
        field.kind == Kind::TimeOfDay
            || field.kind != Kind::Empty
                && whole_words(field.text).iter().any(|word| word.starts_with("shift"))
    };
    fields(header, sample).into_iter().find(is_like_shift).map(|field| quoted(field.text))
}

/// The name of the first field that has numbers, and speaks of seats or passengers.
pub(super) fn first_like_seats(header: &[&str], sample: &[Vec<String>]) -> Option<String> {
    let is_like_seats = |field: &Field<'_>| {
        let name = name(field.text);
        field.mostly(|cell| cell.starts_with(|letter: char| letter.is_ascii_digit()))
            && ["seat", "capacity", "passenger", "pax"].iter().any(|word| name.contains(word))
    };
    fields(header, sample).into_iter().find(is_like_seats).map(|field| quoted(field.text))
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
