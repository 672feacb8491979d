//! Positions on the command line, in the forms that people type.

use std::ffi::OsString;
use std::fmt;

use hailmesh_types::Place;

/// The flags and commands that take a position.
const POSITION_ARGS: [&str; 8] =
    ["--heading", "--at", "--depot", "--from", "--via", "--to", "--near", "here"];

/// Reads a position.
///
/// # Errors
/// What is wrong with it, and what was probably meant.
pub(crate) fn position(text: &str) -> Result<Place, String> {
    let place: Place = text.parse().map_err(|error: hailmesh_types::GeoError| {
        let unsigned = text.replace(['-', '\u{2212}'], "");
        match unsigned.parse::<Place>() {
            Ok(place) if place.sure => format!("write a sign or a letter, not both: did you mean {place}?"),
            _ => error.to_string(),
        }
    })?;
    place.check(None).map_err(|error| error.to_string())?;
    Ok(place)
}

/// A place as a user names it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Spot {
    /// In degrees.
    Point(Place),
    /// `home`, `work`, or a name on the map of the town.
    Named(String),
}

impl fmt::Display for Spot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Point(place) => write!(f, "{place}"),
            Self::Named(name) => write!(f, "{name:?}"),
        }
    }
}

/// Reads a position, the link of another map, or the name of a place.
///
/// # Errors
/// As [`position`], for a text without a word; and for a link that names no place.
pub(crate) fn spot(text: &str) -> Result<Spot, String> {
    // `inf` and `nan` are numbers, too, and N, S, E and W belong to positions.
    let is_word = |word: &str| {
        let letters = || word.chars().filter(|c| c.is_alphabetic());
        word.parse::<f64>().is_err() && (letters().count() > 2 || letters().any(|c| !"NSEWnsewº".contains(c)))
    };
    let error = match position(text) {
        Ok(place) => return Ok(Spot::Point(place)),
        Err(error) => error,
    };
    match hailmesh_region::places::position(text).map_err(|error| error.to_string())? {
        Some(place) if place.sure => Ok(Spot::Point(place)),
        None if text.split(|c: char| !c.is_alphanumeric()).any(is_word) => {
            Ok(Spot::Named(text.trim().to_owned()))
        }
        _ => Err(error),
    }
}

/// Joins positions that the shell has split: `--at 40.7580 -73.9855` is one.
pub fn joined(arguments: impl IntoIterator<Item = OsString>) -> Vec<OsString> {
    let mut all: Vec<OsString> = Vec::new();
    let mut open = false;
    for argument in arguments {
        let text = argument.to_str().unwrap_or_default();
        if open && (is_part(text) || matches!(text, "," | ";" | "/")) {
            let last = all.last_mut().expect("a place is open");
            last.push(" ");
            last.push(text);
            continue;
        }
        let before = all.last().and_then(|last| last.to_str()).unwrap_or_default();
        let value = match text.split_once('=') {
            Some((flag, value)) if POSITION_ARGS.contains(&flag) => value,
            _ if POSITION_ARGS.contains(&before) => text,
            _ => "",
        };
        open = is_part(value);
        // `hailmesh driver 40.7580,-73.9855`
        if matches!(before, "driver" | "rider") && is_part(text) {
            open = true;
            all.push("--at".into());
        }
        all.push(argument);
    }
    all
}

/// Whether this can be a part of a position: digits, or N, S, E or W.
fn is_part(text: &str) -> bool {
    let is_letter = |c: char| "NSEWnsew".contains(c);
    let is_mark =
        |c: char| "+-\u{2010}\u{2011}\u{2012}\u{2013}\u{2014}\u{2212}.,;/ °º'\"′″’”()[]".contains(c);
    let has_figure = text.contains(|c: char| c.is_ascii_digit());
    text.chars().all(|c| c.is_ascii_digit() || is_letter(c) || is_mark(c))
        && (has_figure || text.trim_matches(is_mark).len() == 1)
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;
    use crate::cli::command::{Command, CommandLine};

    fn read(line: &[&str]) -> Result<Place, String> {
        let line = ["hailmesh"].iter().chain(line).map(OsString::from);
        match CommandLine::try_parse_from(line).map_err(|error| error.to_string())?.command {
            Command::Driver { args, .. } => Ok(args.at.unwrap()),
            Command::Here { place: Spot::Point(place) } => Ok(place),
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn places_are_understood_as_people_type_them() {
        for line in [
            &["driver", "--at", "-33.9,18.4", "--seats", "4"][..],
            &["driver", "--at", "-33.9", "18.4", "--seats", "4"],
            &["driver", "--at=-33.9", "18.4"],
            &["driver", "-33.9", "18.4"],
            &["driver", "--at", "-33.9,", "18.4", "-v"],
            &["driver", "--at", "\u{2013}33.9", ",", "18.4", "-v"],
            &["driver", "--at", "-33,9", "18,4"],
            &["driver", "--at", "33.9°", "S", "18.4°", "E", "--no-mdns"],
            &["here", "-33.9,18.4", "--json"],
            &["here", "-33.9", "18.4", "--json"],
            &["--json", "here", "-33.9", "18.4"],
        ] {
            let place = read(line).unwrap_or_else(|error| panic!("{line:?}: {error}"));
            assert_eq!(place.point, "-33.9,18.4".parse().unwrap(), "{line:?}");
        }
    }

    #[test]
    fn a_place_may_have_a_name() {
        assert_eq!(spot("Elm Street 12"), Ok(Spot::Named("Elm Street 12".to_owned())));
        for name in ["home", "30 W 26th St", "350 5th Av", "BP", "桜川"] {
            assert_eq!(spot(name), Ok(Spot::Named(name.to_owned())));
        }
        assert_eq!(spot("geo:40.7580,-73.9855?z=17"), spot("40.7580N,73.9855W"));
        assert_matches!(spot("40.7580N, 73.9855W"), Ok(Spot::Point(_)));
        assert!(spot("91,0").is_err() && spot("0,inf").is_err() && spot("40.7580N -73.9855W").is_err());
    }

    #[test]
    fn invalid_places_are_explained() {
        for (line, what) in [
            (&["driver", "--at", "91,0"][..], "latitude 91: expected a number from -90 to 90"),
            (&["driver", "--at", "40.7580"], "expected LAT,LON"),
            (&["driver", "--at", "40.7580N -73.9855W"], "did you mean 40.7580N,73.9855W?"),
            (&["here", "-73.9855", "40.7580"], "did you mean 40.7580,-73.9855?"),
        ] {
            let error = read(line).unwrap_err();
            assert!(error.contains(what), "{line:?}: {error}");
        }
    }
}
