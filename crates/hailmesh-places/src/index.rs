//! Places with their names split into words: the form that a map stores and a search reads.

use std::collections::{BTreeMap, BTreeSet};

use hailmesh_types::GeoPoint;
use serde::{Deserialize, Serialize};

use crate::Entry;
use crate::columns::{Lists, Ranges, Series, Texts};
use crate::kinds::{Prominence, kind_words};
use crate::lexicon::{generic_words, is_filler};
use crate::words::{other_spellings, words};

/// Maximum number of towns, stations and other landmarks that have an index of their own.
const LANDMARKS_MAX: usize = 5_000;
/// Maximum number of other names of the streets of one name. Each part with such a street stores them all.
const OTHER_NAMES_MAX: usize = 512;

/// The number of a word in its index.
pub(crate) type Word = usize;

#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub(crate) struct Traits {
    pub(crate) is_generic: bool,
    pub(crate) is_filler: bool,
    pub(crate) is_kind: bool,
    /// How often the names of the index have it.
    pub(crate) count: u32,
}

/// The places of a part of a town. Its bytes are these columns in the format of `postcard`.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct PlaceIndex {
    /// Sorted.
    pub(crate) words: Texts,
    pub(crate) traits: Vec<Traits>,
    pub(crate) kinds: Texts,
    /// Of each locality: its two texts, and their words.
    details: Texts,
    postals: Texts,
    surroundings: Lists,
    /// The words of all forms of names.
    forms: Lists,
    /// Of each [`Group`]: its forms; its places and then its houses.
    group_forms: Ranges,
    group_entries: Ranges,
    /// Of each entry: the numbers of its kind and locality, and its weight.
    rows: Vec<(usize, usize, u8)>,
    names: Texts,
    numbers: Texts,
    lats_e7: Series,
    lons_e7: Series,
    entry_other_names: Ranges,
    other_names: Texts,
}

pub(crate) fn street_of<'n>(name: &'n str, number: &str) -> &'n str {
    name.strip_suffix(number).unwrap_or(name).trim_end()
}

/// The words of all spellings of a text.
pub(crate) fn forms_of(text: &str) -> impl Iterator<Item = Vec<String>> {
    [words(text)].into_iter().chain(other_spellings(text).map(|form| words(&form)))
}

/// An index whose words still have the order in which they came.
#[derive(Default)]
struct IndexBuilder<'e> {
    index: PlaceIndex,
    words: BTreeMap<String, Word>,
    kinds: BTreeMap<&'e str, usize>,
    localities: BTreeMap<[&'e str; 2], usize>,
}

impl<'e> IndexBuilder<'e> {
    fn add_group(&mut self, forms: &BTreeSet<Vec<String>>, entries: &[&'e Entry]) {
        let Self { index, words, kinds, localities } = self;
        let mut number = |word: String| {
            let next = words.len();
            *words.entry(word).or_insert(next)
        };
        forms.iter().for_each(|form| index.forms.push(form.iter().cloned().map(&mut number)));
        index.group_forms.push(index.forms.ranges.len());
        for are_places in [true, false] {
            for entry in entries.iter().filter(|entry| entry.number.is_empty() == are_places) {
                let kind = *kinds.entry(&entry.kind).or_insert_with(|| index.kinds.push(&entry.kind));
                let locality = *localities.entry([&entry.detail, &entry.postal]).or_insert_with(|| {
                    let text = format!("{} {}", entry.detail, entry.postal);
                    index.surroundings.push(forms_of(&text).flatten().map(&mut number));
                    index.postals.push(&entry.postal);
                    index.details.push(&entry.detail)
                });
                index.rows.push((kind, locality, entry.weight));
                index.names.push(&entry.name);
                index.numbers.push(&entry.number);
                index.lats_e7.0.push(entry.at.lat_e7());
                index.lons_e7.0.push(entry.at.lon_e7());
                entry.other_names.iter().for_each(|name| _ = index.other_names.push(name));
                index.entry_other_names.push(index.other_names.len());
            }
            index.group_entries.push(index.rows.len());
        }
    }

    fn finish(self) -> PlaceIndex {
        let (mut index, mut sorted) = (self.index, vec![0; self.words.len()]);
        self.words.iter().for_each(|(word, number)| sorted[*number] = index.words.push(word));
        index.traits = vec![Traits::default(); sorted.len()];
        for word in index.forms.items.iter_mut().chain(&mut index.surroundings.items) {
            *word = sorted[*word];
            index.traits[*word].count += 1;
        }
        for number in generic_words().filter_map(|word| index.words.find(word)) {
            index.traits[number].is_generic = true;
            index.traits[number].is_filler = is_filler(index.words.get(number));
        }
        kind_words()
            .filter_map(|word| index.words.find(word))
            .for_each(|word| index.traits[word].is_kind = true);
        index
    }
}

impl PlaceIndex {
    /// An index for each part of a town, and under no key one of the landmarks of all parts.
    pub fn partition<K: Ord>(
        entries: &[Entry],
        part_of: impl Fn(GeoPoint) -> K,
    ) -> BTreeMap<Option<K>, Self> {
        let mut prominences = BTreeMap::new();
        let mut ranked: Vec<_> = entries
            .iter()
            .map(|entry| {
                (*prominences.entry(&entry.kind).or_insert_with(|| Prominence::of(&entry.kind)), entry)
            })
            .collect();
        ranked.sort_by_key(|(prominence, entry)| (*prominence, entry.name.len(), &entry.name, entry.at));
        // Streets of one name share their other names, for the sake of their houses. Other places do not.
        let mut groups: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (rank, (prominence, entry)) in ranked.into_iter().enumerate() {
            let part =
                (rank >= LANDMARKS_MAX || prominence > Prominence::Landmark).then(|| part_of(entry.at));
            let own_names = if entry.kind == "street" { &[][..] } else { &entry.other_names };
            groups.entry((street_of(&entry.name, &entry.number), own_names)).or_default().push((part, entry));
        }
        let mut builders: BTreeMap<Option<K>, IndexBuilder<'_>> = BTreeMap::new();
        for ((name, _), members) in groups {
            let other_names = members.iter().flat_map(|(_, entry)| &entry.other_names).map(String::as_str);
            let forms = other_names.take(OTHER_NAMES_MAX).chain([name]).flat_map(forms_of).collect();
            let mut parts: BTreeMap<_, Vec<_>> = BTreeMap::new();
            members.into_iter().for_each(|(part, entry)| parts.entry(part).or_default().push(entry));
            parts
                .into_iter()
                .for_each(|(part, own)| builders.entry(part).or_default().add_group(&forms, &own));
        }
        builders.into_iter().map(|(part, builder)| (part, builder.finish())).collect()
    }

    /// What a map stores.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        // Writing to memory cannot fail.
        postcard::to_vec(self).unwrap_or_default()
    }

    /// Reads what [`PlaceIndex::to_bytes`] wrote. None if the bytes are something else.
    #[must_use]
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        postcard::from_bytes(bytes).ok().filter(Self::is_valid)
    }

    fn is_valid(&self) -> bool {
        self.traits.len() == self.words.len()
            && self.forms.items.iter().chain(&self.surroundings.items).all(|word| *word < self.words.len())
            && self.group_forms.fit(self.forms.ranges.len())
            && self.group_entries.fit(self.rows.len())
            && self.entry_other_names.fit(self.other_names.len())
            && (0..)
                .zip(&self.rows)
                .all(|(row, (kind, ..))| *kind < self.kinds.len() && self.position(row).is_some())
    }

    fn position(&self, row: usize) -> Option<GeoPoint> {
        GeoPoint::from_e7(*self.lats_e7.0.get(row)?, *self.lons_e7.0.get(row)?).ok()
    }

    /// The names and positions of the places of a kind.
    pub fn of_kind<'i>(&'i self, kind: &str) -> impl Iterator<Item = (&'i str, GeoPoint)> + use<'i> {
        let kind = self.kinds.iter().position(|known| known == kind);
        let entries = (0..kind.map_or(0, |_| self.rows.len())).map(|row| EntryRef { index: self, row });
        entries.filter(move |entry| Some(entry.kind_number()) == kind).map(|entry| (entry.name(), entry.at()))
    }

    pub(crate) fn groups(&self) -> impl Iterator<Item = Group<'_>> {
        (0..self.group_forms.len()).map(|number| Group { index: self, number })
    }
}

/// The places of one name, and the houses of the streets among them.
#[derive(Clone, Copy)]
pub(crate) struct Group<'i> {
    index: &'i PlaceIndex,
    number: usize,
}

impl<'i> Group<'i> {
    /// The name in all its forms.
    pub(crate) fn names(self) -> impl Iterator<Item = &'i [Word]> {
        self.index.group_forms.get(self.number).map(|form| self.index.forms.get(form))
    }

    pub(crate) fn places(self) -> impl Iterator<Item = EntryRef<'i>> {
        self.index.group_entries.get(2 * self.number).map(|row| EntryRef { index: self.index, row })
    }

    pub(crate) fn houses(self) -> impl Iterator<Item = EntryRef<'i>> {
        self.index.group_entries.get(2 * self.number + 1).map(|row| EntryRef { index: self.index, row })
    }
}

/// An [`Entry`] in its index.
#[derive(Clone, Copy)]
pub(crate) struct EntryRef<'i> {
    index: &'i PlaceIndex,
    row: usize,
}

impl<'i> EntryRef<'i> {
    pub(crate) fn name(self) -> &'i str {
        self.index.names.get(self.row)
    }

    pub(crate) fn number(self) -> &'i str {
        self.index.numbers.get(self.row)
    }

    pub(crate) fn kind_number(self) -> usize {
        self.index.rows[self.row].0
    }

    pub(crate) fn kind(self) -> &'i str {
        self.index.kinds.get(self.kind_number())
    }

    fn locality(self) -> usize {
        self.index.rows[self.row].1
    }

    pub(crate) fn detail(self) -> &'i str {
        self.index.details.get(self.locality())
    }

    /// The words of its detail and its postal address.
    pub(crate) fn surroundings(self) -> &'i [Word] {
        self.index.surroundings.get(self.locality())
    }

    pub(crate) fn weight(self) -> u8 {
        self.index.rows[self.row].2
    }

    pub(crate) fn at(self) -> GeoPoint {
        self.index.position(self.row).expect("an index is checked when it is read")
    }

    pub(crate) fn other_names(self) -> impl Iterator<Item = &'i str> {
        self.index.entry_other_names.get(self.row).map(|name| self.index.other_names.get(name))
    }

    pub(crate) fn to_entry(self) -> Entry {
        Entry {
            detail: self.detail().to_owned(),
            other_names: self.other_names().map(str::to_owned).collect(),
            number: self.number().to_owned(),
            postal: self.index.postals.get(self.locality()).to_owned(),
            ..Entry::new(self.name(), self.kind(), self.at(), self.weight())
        }
    }
}
