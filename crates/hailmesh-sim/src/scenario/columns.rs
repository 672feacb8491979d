//! Recognises the columns of a trip file by the words of their names.

use super::ScenarioError;
use super::sheet::{Finding, FoundColumn, name};
use super::times::{DATE, TIME};
use crate::quoted::quoted;

/// What the columns of a trip file can hold. `o` and `d` are places in one column, and `route` is a line of places.
pub const TRIP_COLUMNS: [&str; 11] =
    [TIME, DATE, "o_lat", "o_lon", "d_lat", "d_lon", "o", "d", "route", "passengers", "request_id"];

/// What a word in a column's name says.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Word {
    Request,
    Origin,
    Destination,
    Booking,
    Trip,
    Date,
    Time,
    Latitude,
    Longitude,
    Place,
    Route,
    People,
    Id,
    /// A word that adds no meaning.
    Filler,
}

const WORDS: [(Word, &str); 14] = [
    (Word::Request, "request requested req"),
    (Word::Origin, "o origin orig pickup pick pu start started begin from source src departure"),
    (Word::Destination, "d destination dest dst dropoff drop do end ended stop to arrival"),
    (Word::Booking, "booking booked order ordered created call"),
    (Word::Trip, "trip ride tpep lpep job"),
    (Word::Date, "date day"),
    (Word::Time, "time datetime timestamp stamp ts t at on when"),
    (Word::Latitude, "lat latitude y"),
    (Word::Longitude, "lon lng long longitude x"),
    (Word::Place, "location point position coordinates coords geometry"),
    (Word::Route, "polyline route"),
    (Word::People, "passengers passenger pax people persons party riders"),
    (Word::Id, "id key ref reference"),
    (Word::Filler, "up off of s tr utc local centroid block station gps deg count num number no size total"),
];

fn word(text: &str) -> Option<Word> {
    WORDS.iter().find(|(_, spellings)| spellings.split(' ').any(|one| one == text)).map(|(word, _)| *word)
}

/// The words of a text without separators, such as `pickuplat`.
fn joined_words(text: &str) -> Option<Vec<Word>> {
    if let Some(word) = word(text) {
        return Some(vec![word]);
    }
    (2..text.len().saturating_sub(1)).rev().find_map(|at| {
        let (first, rest) = text.split_at_checked(at)?;
        Some([vec![word(first)?], joined_words(rest)?].concat())
    })
}

/// The longest name that is taken apart.
const NAME_BYTES_MAX: usize = 64;

/// What the words of a name say, each once and in their order in [`Word`]; none if a word is unknown.
fn words(field: &str) -> Option<Vec<Word>> {
    let lower = Some(field.to_lowercase()).filter(|lower| lower.len() <= NAME_BYTES_MAX)?;
    let parts = lower.split(|c: char| !c.is_alphanumeric()).filter(|part| !part.is_empty());
    let mut words = parts.map(joined_words).collect::<Option<Vec<_>>>()?.concat();
    words.retain(|word| *word != Word::Filler);
    words.sort_unstable();
    words.dedup();
    Some(words)
}

/// The column that a name stands for, and its rank among the names for that column: the lowest counts.
fn meaning(field: &str) -> Option<(&'static str, u8)> {
    use Word::{
        Booking, Date, Destination, Id, Latitude, Longitude, Origin, People, Place, Request, Route, Time,
        Trip,
    };
    if let Some(own) = TRIP_COLUMNS.iter().find(|own| **own == name(field) && **own != DATE) {
        return Some((own, 0));
    }
    let mut words = words(field)?;
    // The time of a trip is how long it took.
    let is_duration = words == [Trip, Time] && !name(field).contains("date");
    words.retain(|word| *word != Trip);
    let is_coordinate = words.contains(&Latitude) || words.contains(&Longitude);
    words.retain(|word| *word != Place || !is_coordinate);
    let (subject, what) = match &words[..] {
        [first @ (Request | Origin | Destination | Booking), what @ ..] => (Some(*first), what),
        what => (None, what),
    };
    let rank = match subject {
        Some(Request) => 1,
        Some(Origin) => 2,
        None => 3,
        _ => 4,
    };
    let column = match (subject, what) {
        _ if is_duration => return None,
        (Some(Destination), [Latitude]) => "d_lat",
        (Some(Destination), [Longitude]) => "d_lon",
        (Some(Destination), [Place]) => "d",
        (Some(Destination), _) => return None,
        (Some(Origin | Request) | None, [Latitude]) => "o_lat",
        (Some(Origin | Request) | None, [Longitude]) => "o_lon",
        (Some(Origin), [Place]) => "o",
        (_, [Time] | [Date, Time]) => TIME,
        (_, [Date]) => DATE,
        (None, [Route]) => "route",
        (None, [People]) => "passengers",
        (Some(Request | Booking) | None, [Id]) => "request_id",
        _ => return None,
    };
    Some((column, rank))
}

/// The columns of a header that are found so far.
struct Search<'a> {
    file: &'a str,
    header: &'a [&'a str],
    /// The columns that the user has named.
    named: &'a [(String, String)],
    meanings: Vec<Option<(&'static str, u8)>>,
}

impl Search<'_> {
    /// The best fields for a column, with their rank.
    fn best(&self, column: &str) -> (Vec<usize>, u8) {
        let indices = 0..self.header.len();
        if let Some((_, wanted)) = self.named.iter().rfind(|(own, _)| own == column) {
            return (indices.filter(|index| name(self.header[*index]) == name(wanted)).collect(), 0);
        }
        let is_named =
            |index: usize| self.named.iter().any(|(_, taken)| name(taken) == name(self.header[index]));
        let rank = |index: usize| {
            self.meanings[index].filter(|(own, _)| *own == column && !is_named(index)).map(|(_, rank)| rank)
        };
        let least = indices.clone().filter_map(rank).min();
        (indices.filter(|index| least.is_some() && rank(*index) == least).collect(), least.unwrap_or(u8::MAX))
    }

    fn has(&self, column: &str) -> bool {
        !self.best(column).0.is_empty()
    }

    /// The one field that holds `column`, which is read as `read_as`.
    fn one(&self, column: &str, read_as: &'static str) -> Result<FoundColumn, ScenarioError> {
        let file = self.file.to_owned();
        match self.best(column).0[..] {
            [index] => Ok(FoundColumn { name: read_as, index, shown: quoted(self.header[index]) }),
            [] => {
                let named = self.named.iter().rfind(|(own, _)| own == column);
                let column = named.map_or_else(|| column.to_owned(), |(_, wanted)| quoted(wanted));
                let names: Vec<String> = self.header.iter().map(|field| name(field)).collect();
                Err(ScenarioError::MissingColumn { file, column, found: quoted(&names.join(",")) })
            }
            [one, other, ..] if name(self.header[one]) == name(self.header[other]) => {
                Err(ScenarioError::DuplicateColumn { file, column: quoted(&name(self.header[one])) })
            }
            [one, other, ..] => {
                let [one, other] = [one, other].map(|index| quoted(self.header[index]));
                let reason =
                    format!("the columns \"{one}\" and \"{other}\" may both be {column}: name one of them");
                Err(ScenarioError::Unreadable { file, reason })
            }
        }
    }

    /// A time, a time with its date, or a "date" that has the time too.
    fn time(&self) -> Result<Vec<FoundColumn>, ScenarioError> {
        let ((_, time_rank), (dates, date_rank)) = (self.best(TIME), self.best(DATE));
        let is_named = |column: &str| self.named.iter().any(|(own, _)| own == column);
        if date_rank < time_rank && (time_rank > 3 || is_named(DATE) && !self.has(TIME)) {
            return Ok(vec![self.one(DATE, TIME)?]);
        }
        let has_date = is_named(DATE) || dates.len() == 1 && (time_rank > 0 || is_named(TIME));
        let date = has_date.then(|| self.one(DATE, DATE));
        [self.one(TIME, TIME)].into_iter().chain(date).collect()
    }

    /// The columns of the pickup (`o`) or of the destination (`d`).
    fn place(&self, [lat, lon, both]: [&'static str; 3]) -> Result<Vec<FoundColumn>, ScenarioError> {
        let single = [both, "route"].into_iter().find(|column| self.has(column));
        match single.filter(|_| !self.has(lat) && !self.has(lon)) {
            Some(column) => Ok(vec![self.one(column, column)?]),
            None => Ok(vec![self.one(lat, lat)?, self.one(lon, lon)?]),
        }
    }

    /// A column that may be missing. Of several ids, the first counts.
    fn optional(&self, column: &'static str) -> Result<Vec<FoundColumn>, ScenarioError> {
        let is_named = self.named.iter().any(|(own, _)| own == column);
        match self.best(column) {
            (fields, _) if fields.is_empty() && !is_named => Ok(Vec::new()),
            (fields, 1..) if column == "request_id" => Ok(vec![FoundColumn {
                name: column,
                index: fields[0],
                shown: quoted(self.header[fields[0]]),
            }]),
            _ => Ok(vec![self.one(column, column)?]),
        }
    }
}

/// Finds the columns of trips in a header. `named` has the user's own choices, each as column and name.
pub(super) fn find(file: &str, header: &[&str], named: &[(String, String)]) -> Finding {
    let search =
        Search { file, header, named, meanings: header.iter().map(|field| meaning(field)).collect() };
    let parts = [
        search.time(),
        search.place(["o_lat", "o_lon", "o"]),
        search.place(["d_lat", "d_lon", "d"]),
        search.optional("passengers"),
        search.optional("request_id"),
    ];
    let count = TRIP_COLUMNS.iter().filter(|column| search.has(column)).count();
    let parts: Vec<_> = parts.into_iter().collect::<Result<_, _>>().map_err(|error| (count, error))?;
    let mut found: Vec<FoundColumn> = parts.into_iter().flatten().collect();
    found.dedup_by_key(|column| column.name);
    Ok(found)
}
