//! The places of a town, and the search among them.

use std::collections::BTreeMap;

use hailmesh_types::GeoPoint;

use crate::house::{estimated, leading, named_at};
use crate::lexicon::names_kind;
use crate::matching::{Grade, Query, Setting, Vocabulary, Word};
use crate::words::{is_number, spelled_out};
use crate::{Entry, Fit, Found};

/// Equally good matches within this distance are one place, such as a station and its entrance, metres.
const SAME_PLACE_M: f64 = 100.0;

/// The places of a town.
#[derive(Debug)]
pub struct Gazetteer {
    vocabulary: Vocabulary,
    /// Each with the number of its list in `surroundings`.
    entries: Vec<(Entry, usize)>,
    surroundings: Vec<Vec<Word>>,
    groups: Vec<Group>,
}

/// The places of one name, and the houses of the streets among them.
#[derive(Debug, Default)]
struct Group {
    /// The name in all its forms.
    names: Vec<Vec<Word>>,
    places: Vec<usize>,
    houses: Vec<usize>,
}

/// A match, in the order of the results.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Match {
    grade: Grade,
    weight: u8,
    away_m: u64,
    entry: usize,
    /// The number and position of a house that is estimated beside the entry.
    estimate: Option<(u32, GeoPoint)>,
}

fn street_of(house: &Entry) -> &str {
    house.name.strip_suffix(&house.number).unwrap_or(&house.name).trim_end()
}

impl Gazetteer {
    /// Indexes places.
    #[must_use]
    pub fn new(entries: Vec<Entry>) -> Self {
        let mut vocabulary = Vocabulary::default();
        let mut surroundings = Vec::new();
        let mut known: BTreeMap<[&str; 2], usize> = BTreeMap::new();
        let mut around = Vec::with_capacity(entries.len());
        // Streets of one name share their other names, for the sake of their houses. Other places do not.
        let mut groups: BTreeMap<(&str, &[String]), Group> = BTreeMap::new();
        for (at, entry) in entries.iter().enumerate() {
            around.push(*known.entry([&entry.detail, &entry.postal]).or_insert_with(|| {
                let text = format!("{} {}", entry.detail, entry.postal);
                let forms = spelled_out(&text).into_iter().chain([text]);
                surroundings.push(forms.flat_map(|form| vocabulary.learn(&form)).collect());
                surroundings.len() - 1
            }));
            let (name, is_house) = (street_of(entry), !entry.number.is_empty());
            let own_names = if entry.kind == "street" { &[][..] } else { &entry.other_names };
            let group = groups.entry((name, own_names)).or_default();
            let first = group.names.is_empty().then_some(name);
            for name in first.into_iter().chain(entry.other_names.iter().map(String::as_str)) {
                group.names.extend(spelled_out(name).map(|name| vocabulary.learn(&name)));
                group.names.push(vocabulary.learn(name));
            }
            if is_house { &mut group.houses } else { &mut group.places }.push(at);
        }
        let mut groups: Vec<Group> = groups.into_values().collect();
        for group in &mut groups {
            group.names.sort_unstable();
            group.names.dedup();
        }
        Self { vocabulary, entries: entries.into_iter().zip(around).collect(), surroundings, groups }
    }

    /// The places that match a text best; of equal ones the nearest first. Similar places come only if none
    /// has all that was typed.
    #[must_use]
    pub fn search(&self, text: &str, near: GeoPoint, limit: usize) -> Vec<Found> {
        let query = Query::new(text, &self.vocabulary);
        let mut search = Search { gazetteer: self, query, near, kinds: BTreeMap::new(), matches: Vec::new() };
        self.groups.iter().for_each(|group| search.group(group));
        let mut matches = search.matches;
        matches.sort_unstable();
        let Some(best) = matches.first() else { return Vec::new() };
        let at = |one: &Match| self.entries[one.entry].0.at;
        let mut equals = matches.iter().take_while(|one| one.grade == best.grade);
        let is_sure =
            best.grade <= Grade::Words && equals.all(|one| at(one).distance_m(at(best)) <= SAME_PLACE_M);
        let worst = if best.grade <= Grade::InStreet { Grade::InStreet } else { Grade::WORST };
        let found = |(rank, one): (usize, &Match)| {
            let mut entry = self.entries[one.entry].0.clone();
            if let Some((number, at)) = one.estimate {
                let name = format!("{} {number}", street_of(&entry));
                entry = Entry { name, kind: "estimate".to_owned(), number: number.to_string(), at, ..entry };
            }
            let fit = match one.grade {
                _ if is_sure && rank == 0 => Fit::Sure,
                Grade::Estimated | Grade::Mistyped(_) | Grade::Lacks(..) => Fit::Similar,
                _ => Fit::Possible,
            };
            Found { entry, fit }
        };
        matches.iter().take_while(|one| one.grade <= worst).take(limit).enumerate().map(found).collect()
    }
}

/// A search under way.
struct Search<'g> {
    gazetteer: &'g Gazetteer,
    query: Query<'g>,
    near: GeoPoint,
    /// For each kind of place, the typed words that name it, as bits.
    kinds: BTreeMap<&'g str, u32>,
    matches: Vec<Match>,
}

impl<'g> Search<'g> {
    fn entry(&self, entry: usize) -> &'g Entry {
        &self.gazetteer.entries[entry].0
    }

    fn group(&mut self, group: &'g Group) {
        let is_touched = group.names.iter().any(|name| self.query.touches(name));
        for &place in &group.places {
            let kind = self.kind(&self.entry(place).kind);
            if is_touched || kind != 0 {
                let grade = self.grade(group, place, kind, 0);
                if is_touched || grade < Grade::InStreet {
                    self.add(grade, place, None);
                }
            }
        }
        if is_touched && !group.houses.is_empty() {
            self.houses(group);
        }
    }

    fn kind(&mut self, kind: &'g str) -> u32 {
        let naming = (0..).zip(&self.query.words).filter(|(_, word)| names_kind(word, kind));
        *self.kinds.entry(kind).or_insert_with(|| naming.map(|(at, _)| 1 << at).sum())
    }

    fn grade(&self, group: &Group, entry: usize, kind: u32, number: u32) -> Grade {
        let around = &self.gazetteer.surroundings[self.gazetteer.entries[entry].1];
        let grades = group.names.iter().map(|name| self.query.grade(name, Setting { around, kind, number }));
        grades.min().unwrap_or(Grade::WORST)
    }

    fn houses(&mut self, group: &Group) {
        let words = self.query.words.clone();
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        if !words.iter().any(|word| is_number(word)) {
            if self.grade(group, group.houses[0], 0, 0) < Grade::InStreet {
                group.houses.iter().for_each(|house| self.add(Grade::InStreet, *house, None));
            }
            return;
        }
        let mut is_found = false;
        for &house in &group.houses {
            let number = &self.entry(house).number;
            let bits = named_at(number, &words).into_iter().map(|at| (1 << at.end) - (1 << at.start));
            let grade = bits.map(|bits| self.grade(group, house, 0, bits)).min();
            // 12 for 12a, or the other way round.
            let begins =
                || words.iter().position(|word| leading(number).is_some_and(|own| word.parse() == Ok(own)));
            let similar = || begins().map(|at| self.grade(group, house, 0, 1 << at).max(Grade::Mistyped(0)));
            is_found |= grade.is_some_and(|grade| grade <= Grade::Words);
            if let Some(grade) = grade.or_else(similar) {
                self.add(grade, house, None);
            }
        }
        if !is_found {
            self.estimate(group, &words);
        }
    }

    /// Adds a house that the map lacks, if its street was typed.
    fn estimate(&mut self, group: &Group, words: &[&str]) -> Option<()> {
        let mut numbers = (0..).zip(words).filter_map(|(at, word)| Some((at, word.parse::<u32>().ok()?)));
        let (_, wanted) =
            numbers.find(|(at, _)| self.grade(group, group.houses[0], 0, 1 << at) <= Grade::Short)?;
        let houses = group.houses.iter().map(|house| self.entry(*house));
        let at = estimated(wanted, houses.filter_map(|house| Some((house.number.parse().ok()?, house.at))))?;
        let away = |house: &&usize| whole_m(self.entry(**house).at, at);
        self.add(Grade::Estimated, *group.houses.iter().min_by_key(away)?, Some((wanted, at)));
        Some(())
    }

    fn add(&mut self, grade: Grade, entry: usize, estimate: Option<(u32, GeoPoint)>) {
        let Entry { weight, at, .. } = *self.entry(entry);
        self.matches.push(Match { grade, weight, away_m: whole_m(at, self.near), entry, estimate });
    }
}

#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "at most half the globe")]
fn whole_m(from: GeoPoint, to: GeoPoint) -> u64 {
    from.distance_m(to) as u64
}
