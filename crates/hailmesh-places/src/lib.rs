//! An offline geocoder for names, addresses, coordinates and map links.
//!
//! [`position`] reads coordinates and the links of other maps. A [`Gazetteer`] finds names and addresses, and reports
//! whether the best match is unambiguous. The crate uses no files, threads, database or network.
#![forbid(unsafe_code)]

mod columns;
mod corner;
mod gazetteer;
mod house;
mod index;
mod kinds;
mod lexicon;
mod link;
mod matching;
mod names;
mod ranking;
mod vocabulary;
mod words;

use hailmesh_types::GeoPoint;

pub use corner::StreetPair;
pub use gazetteer::Gazetteer;
pub use index::PlaceIndex;
pub use link::{LinkError, position};

/// A place that can be found.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Entry {
    /// Its name; that of an address is its street, a space and its number.
    pub name: String,
    /// `street`, `address`, `estimate` for a house between two known ones, `corner`, or the word of OpenStreetMap, such
    /// as `station` or `cafe`.
    pub kind: String,
    /// The street or the part of the town, and the town.
    pub detail: String,
    /// Where it is.
    pub at: GeoPoint,
    /// Of equally good and equally near matches of one kind, those with a lower weight come first.
    pub weight: u8,
    /// Its names in other languages, its old and short names, and its codes.
    pub other_names: Vec<String>,
    /// The number of an address; empty for other places.
    pub number: String,
    /// What a postal address adds: postcode and town.
    pub postal: String,
}

impl Entry {
    /// A place with nothing but a name.
    #[must_use]
    pub fn new(name: &str, kind: &str, at: GeoPoint, weight: u8) -> Self {
        Self {
            name: name.to_owned(),
            kind: kind.to_owned(),
            detail: String::new(),
            at,
            weight,
            other_names: Vec::new(),
            number: String::new(),
            postal: String::new(),
        }
    }
}

/// How well a place answers a search.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fit {
    /// It is meant: no other place fits as well, so it can be taken without a question.
    Sure,
    /// It has all that was typed.
    Possible,
    /// It is only similar, or its position is estimated.
    Similar,
}

/// A result of a search.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Found {
    /// The place. If it matches by another name than its own, its `detail` begins with that name in quotes.
    pub entry: Entry,
    /// How well it fits.
    pub fit: Fit,
}
