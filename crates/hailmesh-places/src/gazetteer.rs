//! The places of a town, and the search among them.

use std::collections::BTreeMap;

use hailmesh_types::GeoPoint;

use crate::corner::{Divisions, StreetPair};
use crate::house::{estimated, leading, named_at};
use crate::kinds::{Naming, Prominence, WORSHIP};
use crate::matching::{Grade, Query, Setting, Verdict};
use crate::ranking::{Match, sort};
use crate::vocabulary::{Vocabulary, Word};
use crate::words::{is_number, other_spellings, words};
use crate::{Entry, Fit, Found};

/// Most ways to read a search as a corner, and most streets for each of its two parts.
const STREET_PAIRS_MAX: usize = 3;
const STREETS_MAX: usize = 200;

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
                let mut words = vocabulary.learn(&text);
                words.extend(other_spellings(&text).flat_map(|form| vocabulary.learn(&form)));
                surroundings.push(words);
                surroundings.len() - 1
            }));
            let (name, is_house) = (street_of(entry), !entry.number.is_empty());
            let own_names = if entry.kind == "street" { &[][..] } else { &entry.other_names };
            let group = groups.entry((name, own_names)).or_default();
            let first = group.names.is_empty().then_some(name);
            for name in first.into_iter().chain(entry.other_names.iter().map(String::as_str)) {
                group.names.extend(other_spellings(name).map(|name| vocabulary.learn(&name)));
                group.names.push(vocabulary.learn(name));
            }
            if is_house { &mut group.houses } else { &mut group.places }.push(at);
        }
        let mut groups: Vec<Group> = groups.into_values().collect();
        for group in &mut groups {
            group.names.sort_unstable();
            group.names.dedup();
        }
        vocabulary.classify();
        Self { vocabulary, entries: entries.into_iter().zip(around).collect(), surroundings, groups }
    }

    /// The places that match a text best; of equal ones the best known and the nearest first. Similar places come
    /// only if none has all that was typed.
    #[must_use]
    pub fn search(&self, text: &str, near: GeoPoint, limit: usize) -> Vec<Found> {
        listed(&self.ranked(&Query::new(words(text), &self.vocabulary), near), limit)
    }

    /// [`Gazetteer::search`], and the streets whose corner the text may mean instead, the likeliest first. Only
    /// their lines can say whether they meet.
    #[doc(hidden)]
    #[must_use]
    pub fn search_with_streets(
        &self,
        text: &str,
        near: GeoPoint,
        limit: usize,
    ) -> (Vec<Found>, Vec<StreetPair>) {
        let query = Query::new(words(text), &self.vocabulary);
        let matches = self.ranked(&query, near);
        let Divisions { parts, is_stated, has_sign } = Divisions::of(text, &query.words);
        let is_answered = matches.iter().any(|Match { verdict, .. }| match (is_stated, has_sign) {
            (false, _) => verdict.grade <= Grade::Mistyped,
            (true, false) => verdict.grade <= Grade::Words && !verdict.needs_surroundings,
            (true, true) => verdict.grade <= Grade::Short && !verdict.needs_surroundings,
        });
        let pair = |[first, second]: [_; 2]| {
            let (first, second) =
                (self.streets(query.part(first), near)?, self.streets(query.part(second), near)?);
            Some(((first.0.max(second.0), first.0.min(second.0)), [first.1, second.1]))
        };
        let mut pairs: Vec<_> = parts.into_iter().filter(|_| !is_answered).filter_map(pair).collect();
        pairs.sort_by_key(|(grades, _)| *grades);
        (listed(&matches, limit), pairs.into_iter().take(STREET_PAIRS_MAX).map(|(_, pair)| pair).collect())
    }

    /// The matches of all readings of the typed words, the best first.
    fn ranked<'g>(&'g self, query: &Query<'_>, near: GeoPoint) -> Vec<Match<'g>> {
        let mut matches = self.matches(query);
        let is_found = matches.iter().any(|one| one.verdict.grade <= Grade::Words);
        for reading in self.vocabulary.readings(&query.words, !is_found) {
            let more = self.matches(&Query::new(reading, &self.vocabulary)).into_iter();
            let fitting = more.filter(|one| one.verdict.grade <= Grade::Begun);
            matches.extend(fitting.map(|one| Match { is_respaced: true, ..one }));
        }
        sort(&mut matches, near);
        matches
    }

    fn matches<'g>(&'g self, query: &Query<'_>) -> Vec<Match<'g>> {
        let mut search = Search { gazetteer: self, query, kinds: BTreeMap::new(), matches: Vec::new() };
        self.groups.iter().for_each(|group| search.group(group));
        search.matches
    }

    /// The streets that have all typed words, or else those with a typing error, and the best of their grades.
    fn streets(&self, query: Query<'_>, near: GeoPoint) -> Option<(Grade, Vec<Found>)> {
        if query.is_generic() {
            return None;
        }
        let mut matches = self.matches(&query);
        matches.retain(|one| one.entry.kind == "street" && one.verdict.grade <= Grade::Mistyped);
        sort(&mut matches, near);
        let best = matches.iter().map(|one| one.verdict.grade).min()?;
        let kept = matches.iter().filter(|one| one.verdict.grade <= best.max(Grade::Begun)).take(STREETS_MAX);
        Some((best, kept.map(|one| found(one, one.verdict.grade <= Grade::Words)).collect()))
    }
}

/// The first of sorted matches, each place once.
fn listed(matches: &[Match<'_>], limit: usize) -> Vec<Found> {
    let Some(first) = matches.first() else { return Vec::new() };
    let is_sure = first.verdict.grade <= Grade::Words
        && !first.is_respaced
        && !matches.iter().any(|one| one.rivals(first));
    let is_listed =
        |one: &&Match<'_>| one.verdict.grade <= Grade::InStreet || first.verdict.grade > Grade::InStreet;
    let mut kept: Vec<&Match<'_>> = Vec::new();
    for one in matches.iter().take_while(is_listed) {
        if kept.len() == limit {
            break;
        }
        if !kept.iter().any(|earlier| one.repeats(earlier)) {
            kept.push(one);
        }
    }
    kept.iter().enumerate().map(|(rank, one)| found(one, is_sure && rank == 0)).collect()
}

fn found(one: &Match<'_>, is_sure: bool) -> Found {
    let mut entry = one.entry.clone();
    if let Some((number, at)) = one.estimate {
        let name = format!("{} {number}", street_of(&entry));
        entry = Entry { name, kind: "estimate".to_owned(), number: number.to_string(), at, ..entry };
    }
    let fit = match one.verdict.grade {
        _ if is_sure => Fit::Sure,
        Grade::Estimated | Grade::Mistyped | Grade::Lacks(_) => Fit::Similar,
        _ => Fit::Possible,
    };
    Found { entry, fit }
}

/// A search under way.
struct Search<'g, 'q> {
    gazetteer: &'g Gazetteer,
    query: &'q Query<'q>,
    kinds: BTreeMap<&'g str, (Naming, Prominence)>,
    matches: Vec<Match<'g>>,
}

impl<'g> Search<'g, '_> {
    fn entry(&self, entry: usize) -> &'g Entry {
        &self.gazetteer.entries[entry].0
    }

    fn group(&mut self, group: &'g Group) {
        let is_touched = group.names.iter().any(|name| self.query.touches(name));
        for &place in &group.places {
            let (entry, typed) = (self.entry(place), &self.query.words);
            let kind = entry.kind.as_str();
            let (naming, prominence) =
                *self.kinds.entry(kind).or_insert_with(|| (Naming::of(kind, typed), Prominence::of(kind)));
            let verdict = if naming.is_all && (is_touched || kind != WORSHIP) {
                Verdict::of(Grade::Exact)
            } else if is_touched || naming.is_named {
                let (is_street, borrows_name) = (kind == "street", prominence.borrows_name());
                self.judge(
                    group,
                    Setting { kind: naming.words, is_street, borrows_name, ..self.setting(place) },
                )
            } else {
                continue;
            };
            if is_touched || verdict.grade < Grade::InStreet {
                self.matches.push(Match { entry, prominence, verdict, is_respaced: false, estimate: None });
            }
        }
        if is_touched && !group.houses.is_empty() {
            self.houses(group);
        }
    }

    /// That of a street.
    fn setting(&self, entry: usize) -> Setting<'g> {
        let around = &self.gazetteer.surroundings[self.gazetteer.entries[entry].1];
        Setting { around, kind: 0, number: 0, is_street: true, borrows_name: false }
    }

    fn judge(&self, group: &Group, setting: Setting<'_>) -> Verdict {
        let verdicts = group.names.iter().map(|name| self.query.judge(name, setting));
        verdicts.min().unwrap_or(Verdict::of(Grade::Lacks(usize::MAX)))
    }

    /// `number` are the typed words that are its number, as bits.
    fn judge_house(&self, group: &Group, house: usize, number: u32) -> Verdict {
        self.judge(group, Setting { number, ..self.setting(house) })
    }

    fn houses(&mut self, group: &Group) {
        let words = self.query.words.clone();
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        if !words.iter().any(|word| is_number(word)) {
            if self.judge_house(group, group.houses[0], 0).grade < Grade::InStreet {
                group.houses.iter().for_each(|house| self.add(Verdict::of(Grade::InStreet), *house, None));
            }
            return;
        }
        let mut is_found = false;
        for &house in &group.houses {
            let number = &self.entry(house).number;
            let bits = named_at(number, &words).into_iter().map(|at| (1 << at.end) - (1 << at.start));
            let verdict = bits.map(|bits| self.judge_house(group, house, bits)).min();
            // 12 for 12a, or the other way round.
            let begins =
                || words.iter().position(|word| leading(number).is_some_and(|own| word.parse() == Ok(own)));
            let similar = || {
                begins().map(|at| self.judge_house(group, house, 1 << at).max(Verdict::of(Grade::Mistyped)))
            };
            is_found |= verdict.is_some_and(|verdict| verdict.grade <= Grade::Words);
            if let Some(verdict) = verdict.or_else(similar) {
                self.add(verdict, house, None);
            }
        }
        if !is_found {
            self.estimate(group, &words);
        }
    }

    /// Adds a house that the map lacks, if its street was typed.
    fn estimate(&mut self, group: &Group, words: &[&str]) -> Option<()> {
        let mut numbers = (0..).zip(words).filter_map(|(at, word)| Some((at, word.parse::<u32>().ok()?)));
        let (_, wanted) = numbers
            .find(|(at, _)| self.judge_house(group, group.houses[0], 1 << at).grade <= Grade::Short)?;
        let houses = group.houses.iter().map(|house| self.entry(*house));
        let at = estimated(wanted, houses.filter_map(|house| Some((house.number.parse().ok()?, house.at))))?;
        let away = |house: &&usize| whole_m(self.entry(**house).at, at);
        self.add(Verdict::of(Grade::Estimated), *group.houses.iter().min_by_key(away)?, Some((wanted, at)));
        Some(())
    }

    fn add(&mut self, verdict: Verdict, house: usize, estimate: Option<(u32, GeoPoint)>) {
        let (entry, prominence) = (self.entry(house), Prominence::Ordinary);
        self.matches.push(Match { entry, prominence, verdict, is_respaced: false, estimate });
    }
}

#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "at most half the globe")]
fn whole_m(from: GeoPoint, to: GeoPoint) -> u64 {
    from.distance_m(to) as u64
}
