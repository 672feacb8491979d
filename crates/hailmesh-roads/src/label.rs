//! What directions need to know of a road. No route depends on it.

use std::collections::BTreeMap;

use hailmesh_osm::{Tags, tag};
use serde::{Deserialize, Serialize};

use crate::network::number;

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
/// Most characters of a text.
const TEXT_CHARS_MAX: usize = 100;
/// Most bytes of all texts of a network. Further roads have none. Those of Porto take 0.15 MB.
const TEXT_BYTES_MAX: usize = 16 << 20;

/// The names and the kind of a road.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Label {
    pub(crate) name: String,
    /// Its number, such as `A 20`.
    pub(crate) reference: String,
    /// Where the signs of a ramp point to.
    pub(crate) destinations: String,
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
    rank: STREET_RANK,
    is_ramp: false,
    is_roundabout: false,
};

impl Label {
    pub(crate) fn of(tags: Tags<'_>) -> Self {
        let highway = tag(tags, "highway").unwrap_or_default();
        let text = |key| tag(tags, key).unwrap_or_default().chars().take(TEXT_CHARS_MAX).collect::<String>();
        let rank = (0..).zip(RANKS).find(|(_, kinds)| kinds.contains(&highway.trim_end_matches("_link")));
        Self {
            name: text("name"),
            reference: text("ref"),
            destinations: text("destination").split(';').map(str::trim).collect::<Vec<_>>().join(", "),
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
        let bytes = label.name.len() + label.reference.len() + label.destinations.len();
        if self.text_bytes + bytes > TEXT_BYTES_MAX {
            let [name, reference, destinations] = [const { String::new() }; 3];
            return self.number_of(&Label { name, reference, destinations, ..*label });
        }
        self.text_bytes += bytes;
        self.labels.push(label.clone());
        *self.numbers.entry(label.clone()).or_insert(number(self.labels.len() - 1))
    }
}
