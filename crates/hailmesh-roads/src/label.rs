//! What directions need to know of a road.

use std::collections::BTreeMap;

use hailmesh_osm::{Tags, tag};
use serde::{Deserialize, Serialize};

use crate::casts::number;

/// Kinds of road by their rank. All others have [`SERVICE_RANK`].
const RANKS: [&[&str]; 7] = [
    &["motorway"],
    &["trunk"],
    &["primary"],
    &["secondary"],
    &["tertiary"],
    &["unclassified", "residential", "road"],
    &["living_street"],
];
const TRUNK_RANK: u8 = 1;
const STREET_RANK: u8 = 5;
const SERVICE_RANK: u8 = 7;
/// Maximum length in characters of a text.
const TEXT_CHARS_MAX: usize = 100;
/// Maximum size in bytes of all texts of a network. Further roads have none. Those of Porto take 0.15 MB.
const TEXT_BYTES_MAX: usize = 16 << 20;

/// The names and the kind of a road.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Label {
    pub(crate) name: String,
    /// Its number, such as `A 20`.
    pub(crate) reference: String,
    /// Where the signs of a one-way road point to, such as `A 20: Port, Zoo`.
    pub(crate) destinations: String,
    /// The number of the exit at which it begins. Stored apart, by [`exits_column`].
    #[serde(skip)]
    pub(crate) exits: String,
    /// The lower, the more important.
    pub(crate) rank: u8,
    pub(crate) is_ramp: bool,
    pub(crate) is_roundabout: bool,
}

/// Of every road in a network without labels.
pub(crate) static UNLABELLED: Label = Label {
    name: String::new(),
    reference: String::new(),
    destinations: String::new(),
    exits: String::new(),
    rank: STREET_RANK,
    is_ramp: false,
    is_roundabout: false,
};

/// The value of a tag as one line of bounded length.
pub(crate) fn short_text(value: &str) -> String {
    value.chars().take(TEXT_CHARS_MAX).map(|c| if c == '\n' { ' ' } else { c }).collect()
}

/// The exits of labels, a line for each.
pub(crate) fn exits_column(labels: &[Label]) -> String {
    labels.iter().flat_map(|label| [&*label.exits, "\n"]).collect::<String>().trim_end().to_owned()
}

/// Reads what [`exits_column`] wrote.
pub(crate) fn set_exits(labels: &mut [Label], column: &str) {
    labels.iter_mut().zip(column.lines()).for_each(|(label, exits)| label.exits = short_text(exits));
}

/// The road numbers and towns on the sign for one direction of a way, or else the streets.
fn destinations(tags: Tags<'_>, direction: usize) -> String {
    let list = |key: &str| {
        let value = tag(tags, &[key, [":forward", ":backward"][direction]].concat()).or(tag(tags, key))?;
        Some(short_text(value).split(';').map(str::trim).collect::<Vec<_>>().join(", "))
    };
    let parts: Vec<String> = ["destination:ref", "destination"].into_iter().filter_map(list).collect();
    if parts.is_empty() { list("destination:street").unwrap_or_default() } else { parts.join(": ") }
}

impl Label {
    /// `one_way` is the only direction of the road. A label serves both, so a two-way road has no signs.
    pub(crate) fn of(tags: Tags<'_>, one_way: Option<usize>) -> Self {
        let highway = tag(tags, "highway").unwrap_or_default();
        let text = |key| short_text(tag(tags, key).unwrap_or_default());
        let rank = (0..).zip(RANKS).find(|(_, kinds)| kinds.contains(&highway.trim_end_matches("_link")));
        Self {
            name: text("name"),
            reference: text("ref"),
            destinations: one_way.map_or_default(|direction| destinations(tags, direction)),
            exits: one_way.map_or_default(|_| text("junction:ref")),
            rank: rank.map_or(SERVICE_RANK, |(rank, _)| rank),
            is_ramp: highway.ends_with("_link"),
            is_roundabout: matches!(tag(tags, "junction"), Some("roundabout" | "circular")),
        }
    }

    pub(crate) const fn is_named(&self) -> bool {
        !self.name.is_empty() || !self.reference.is_empty()
    }

    /// Whether people take the two for one road: by their names, or where one has none by their numbers.
    pub(crate) fn is_same_road(&self, other: &Self) -> bool {
        if self.name.is_empty() || other.name.is_empty() {
            let is_shared = |own: &str| other.reference.split(';').any(|it| it.trim() == own.trim());
            return !self.reference.is_empty() && self.reference.split(';').any(is_shared);
        }
        self.name == other.name
    }

    pub(crate) const fn is_motorway(&self) -> bool {
        self.rank <= TRUNK_RANK && !self.is_ramp
    }

    pub(crate) const fn is_motorway_ramp(&self) -> bool {
        self.rank <= TRUNK_RANK && self.is_ramp
    }

    /// Whether its junctions may be on one level, unlike those of `highway=motorway` and its ramps.
    pub(crate) const fn may_be_at_grade(&self) -> bool {
        self.rank >= TRUNK_RANK
    }

    /// A driveway, an alley or the like.
    pub(crate) const fn is_service(&self) -> bool {
        self.rank >= SERVICE_RANK
    }
}

/// Labels without repetition, numbered in the order in which they first come.
#[derive(Debug, Default)]
pub(crate) struct LabelTable {
    pub(crate) labels: Vec<Label>,
    numbers: BTreeMap<Label, u32>,
    text_bytes: usize,
}

impl LabelTable {
    pub(crate) fn number_of(&mut self, label: &Label) -> u32 {
        if let Some(known) = self.numbers.get(label) {
            return *known;
        }
        let bytes = label.name.len() + label.reference.len() + label.destinations.len() + label.exits.len();
        if self.text_bytes + bytes > TEXT_BYTES_MAX {
            let [name, reference, destinations, exits] = [const { String::new() }; 4];
            return self.number_of(&Label { name, reference, destinations, exits, ..*label });
        }
        self.text_bytes += bytes;
        self.labels.push(label.clone());
        *self.numbers.entry(label.clone()).or_insert(number(self.labels.len() - 1))
    }
}
