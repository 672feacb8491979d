//! The places of a town, and the search among them.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use hailmesh_types::GeoPoint;

use crate::corner::{Divisions, StreetPair};
use crate::house::{estimated, leading, named_at};
use crate::index::{EntryRef, Group, PlaceIndex, Word, street_of};
use crate::kinds::{Naming, Prominence, WORSHIP};
use crate::matching::{Grade, Query, Setting, Verdict, WORDS_MAX};
use crate::names::{Judgement, Names};
use crate::ranking::{Match, sort};
use crate::vocabulary::Vocabulary;
use crate::words::{is_number, words};
use crate::{Entry, Fit, Found};

/// Maximum number of ways to read a search as a corner, and of streets for each of its two parts.
const STREET_PAIRS_MAX: usize = 3;
const STREETS_MAX: usize = 200;
/// A long street has several entries. A house has the other names of the nearest one, and of those that are at most so
/// much farther away, metres.
const SAME_STREET_M: f64 = 1_500.0;

/// The places of a town.
#[derive(Debug)]
pub struct Gazetteer {
    indexes: Vec<Arc<PlaceIndex>>,
}

impl Gazetteer {
    /// Indexes places.
    #[must_use]
    pub fn new(entries: Vec<Entry>) -> Self {
        Self::of(PlaceIndex::partition(&entries, |_| ()).into_values().map(Arc::new).collect())
    }

    /// The places of these indexes.
    #[must_use]
    pub const fn of(indexes: Vec<Arc<PlaceIndex>>) -> Self {
        Self { indexes }
    }

    /// The places that match a text best; of equal ones the best known and the nearest first. Similar places come
    /// only if none has all that was typed.
    #[must_use]
    pub fn search(&self, text: &str, near: GeoPoint, limit: usize) -> Vec<Found> {
        listed(&self.ranked(text, &Query::all(&words(text), &self.indexes), near), limit)
    }

    /// [`Gazetteer::search`], and the streets whose corner the text may mean instead, the likeliest first. Only
    /// their lines can say whether they meet.
    #[must_use]
    pub fn search_with_streets(
        &self,
        text: &str,
        near: GeoPoint,
        limit: usize,
    ) -> (Vec<Found>, Vec<StreetPair>) {
        let typed: Vec<String> = words(text).into_iter().take(WORDS_MAX).collect();
        let queries = Query::all(&typed, &self.indexes);
        let matches = self.ranked(text, &queries, near);
        let Divisions { parts, is_stated, has_sign } = Divisions::of(text, &typed);
        let is_answered = matches.iter().any(|Match { verdict, .. }| match (is_stated, has_sign) {
            (false, _) => verdict.grade <= Grade::Mistyped && !verdict.ignores_ending,
            (true, false) => verdict.grade <= Grade::Words && !verdict.needs_surroundings,
            (true, true) => verdict.grade <= Grade::Short && !verdict.needs_surroundings,
        });
        let pair = |[first, second]: [_; 2]| {
            let (first, second) =
                (streets(&queries, first, near, is_stated)?, streets(&queries, second, near, is_stated)?);
            Some(((first.0.max(second.0), first.0.min(second.0)), [first.1, second.1]))
        };
        let mut pairs: Vec<_> = parts.into_iter().filter(|_| !is_answered).filter_map(pair).collect();
        // After a comma comes a town, unless the text says "corner" or has the whole names of two streets.
        let names_street = matches.iter().any(|candidate| candidate.verdict.ignores_ending);
        if !is_stated {
            pairs.retain(|((worse, _), _)| *worse == Grade::Exact || !names_street);
        }
        pairs.sort_by_key(|(grades, _)| *grades);
        (listed(&matches, limit), pairs.into_iter().take(STREET_PAIRS_MAX).map(|(_, pair)| pair).collect())
    }

    /// The matches of all readings of the typed words, the best first.
    fn ranked<'g>(&'g self, text: &str, queries: &[Query<'g>], near: GeoPoint) -> Vec<Match<'g>> {
        let Some(query) = queries.first() else { return Vec::new() };
        let mut matches = matches_of(queries);
        let is_found = matches.iter().any(|candidate| candidate.verdict.grade <= Grade::Words);
        for reading in Vocabulary(&self.indexes).readings(&query.words, !is_found) {
            let more = matches_of(&Query::all(&reading, &self.indexes)).into_iter();
            let fitting = more.filter(|candidate| candidate.verdict.grade <= Grade::Begun);
            matches.extend(fitting.map(|candidate| Match { is_respaced: true, ..candidate }));
        }
        if !matches.iter().any(|candidate| candidate.verdict.grade <= Grade::Begun) {
            matches.extend(self.before_comma(text));
        }
        sort(&mut matches, near);
        matches
    }

    /// The places whose whole name comes before a comma. Postcode, town and country follow, which a map may lack.
    fn before_comma(&self, text: &str) -> Vec<Match<'_>> {
        let Some((first, rest)) = text.split_once(',') else { return Vec::new() };
        let name = words(first);
        let with_number = [name.clone(), words(rest.split(',').next().unwrap_or_default())].concat();
        let without_number = name.iter().filter(|word| !is_number(word)).cloned().collect();
        let whole_names = |typed: Vec<String>| {
            let mut matches = matches_of(&Query::all(&typed, &self.indexes));
            matches.retain(|candidate| {
                matches!(candidate.verdict.grade, Grade::Exact | Grade::Short | Grade::Estimated)
                    && !candidate.verdict.is_kind_only
            });
            let best = matches.iter().map(|candidate| candidate.verdict.grade).min()?;
            matches.retain(|candidate| candidate.verdict.grade == best);
            Some(matches)
        };
        let mut readings = [with_number, name, without_number].into_iter().filter(|typed| !typed.is_empty());
        let mut matches = readings.find_map(whole_names).unwrap_or_default();
        for Match { verdict, .. } in &mut matches {
            // The place may be in another town, so it is never sure.
            if verdict.grade != Grade::Estimated {
                verdict.grade = Grade::Begun;
            }
            verdict.ignores_ending = true;
        }
        matches
    }
}

fn matches_of<'g>(queries: &[Query<'g>]) -> Vec<Match<'g>> {
    let mut search = Search::default();
    queries.iter().for_each(|query| search.index(query));
    std::mem::take(&mut search.streets).values().for_each(|street| search.houses(street));
    search.matches
}

/// The streets that have all typed words, or else those with a typing error, and the best of their grades.
fn streets(
    queries: &[Query<'_>],
    part: Range<usize>,
    near: GeoPoint,
    is_stated: bool,
) -> Option<(Grade, Vec<Found>)> {
    let queries: Vec<_> = queries.iter().map(|query| query.part(part.clone())).collect();
    if queries.first()?.is_generic() {
        return None;
    }
    let mut matches = matches_of(&queries);
    matches
        .retain(|candidate| candidate.entry.kind() == "street" && candidate.verdict.grade <= Grade::Mistyped);
    // A town after a street is often a word of some long street name, and makes no corner with that street.
    matches.retain(|candidate| is_stated || candidate.verdict.missing <= 1);
    sort(&mut matches, near);
    let best = matches.iter().map(|candidate| candidate.verdict.grade).min()?;
    let kept = matches
        .iter()
        .filter(|candidate| candidate.verdict.grade <= best.max(Grade::Begun))
        .take(STREETS_MAX);
    Some((
        best,
        kept.map(|candidate| {
            found(candidate, candidate.verdict.grade <= Grade::Words && !candidate.is_rewritten())
        })
        .collect(),
    ))
}

/// The first of sorted matches, each place once.
fn listed(matches: &[Match<'_>], limit: usize) -> Vec<Found> {
    let Some(first) = matches.first() else { return Vec::new() };
    let is_sure = first.verdict.grade <= Grade::Words
        && !first.is_rewritten()
        && !matches.iter().any(|candidate| candidate.rivals(first));
    let is_listed = |candidate: &&Match<'_>| {
        candidate.verdict.grade <= Grade::InStreet || first.verdict.grade > Grade::InStreet
    };
    let mut kept: Vec<&Match<'_>> = Vec::new();
    for candidate in matches.iter().take_while(is_listed) {
        if kept.len() == limit {
            break;
        }
        if !kept.iter().any(|earlier| candidate.repeats(earlier)) {
            kept.push(candidate);
        }
    }
    kept.iter().enumerate().map(|(rank, candidate)| explained(candidate, is_sure && rank == 0)).collect()
}

/// A result whose detail begins with the other name that it matches by.
fn explained(candidate: &Match<'_>, is_sure: bool) -> Found {
    let mut found = found(candidate, is_sure);
    if let Some(name) = candidate.other_name {
        let detail = &mut found.entry.detail;
        *detail =
            if detail.is_empty() { format!("“{name}”") } else { format!("“{name}” · {detail}") };
    }
    found
}

fn found(candidate: &Match<'_>, is_sure: bool) -> Found {
    let mut entry = candidate.entry.to_entry();
    if let Some((number, at)) = candidate.estimate {
        let name = format!("{} {number}", street_of(&entry.name, &entry.number));
        entry = Entry { name, kind: "estimate".to_owned(), number: number.to_string(), at, ..entry };
    }
    let fit = match candidate.verdict.grade {
        _ if is_sure => Fit::Sure,
        _ if candidate.verdict.ignores_ending => Fit::Similar,
        Grade::Estimated | Grade::Mistyped | Grade::Lacks(_) => Fit::Similar,
        _ => Fit::Possible,
    };
    Found { entry, fit }
}

/// A place, with its names and the typed words as its index knows them.
#[derive(Clone, Copy)]
struct Candidate<'g, 'q> {
    query: &'q Query<'g>,
    group: Group<'g>,
    entry: EntryRef<'g>,
}

impl<'g> Candidate<'g, '_> {
    /// That of a street.
    fn setting(self) -> Setting<'g> {
        Setting {
            around: self.entry.surroundings(),
            kind: 0,
            number: 0,
            is_street: true,
            borrows_name: false,
        }
    }

    fn names(self) -> Names<'g> {
        Names::new(self.query, self.entry, self.entry.other_names())
    }

    /// How a name matches as that of its street. `number` are the typed words that are its number, as bits.
    fn judge_street(self, name: &[Word], number: u32) -> Verdict {
        self.query.judge(name, Setting { number, ..self.setting() })
    }

    /// How it matches at best: by the names of all streets that are called as its own.
    fn judge_namesakes(self, number: u32) -> Verdict {
        self.group.names().map(|name| self.judge_street(name, number)).min().unwrap_or(Verdict::NO_MATCH)
    }
}

/// The streets of one name, and their houses.
#[derive(Default)]
struct Street<'g, 'q> {
    entries: Vec<EntryRef<'g>>,
    houses: Vec<Candidate<'g, 'q>>,
}

impl<'g, 'q> Street<'g, 'q> {
    /// How a house matches by the names of the street that it stands in. None if no word of them was typed.
    fn judge(&self, house: Candidate<'g, 'q>, number: u32) -> Option<Judgement<'g>> {
        let away_m = |street: &EntryRef<'_>| street.at().distance_m(house.entry.at());
        let Some(nearest_m) = self.entries.iter().map(away_m).reduce(f64::min) else {
            // Its street is in a part of the map that is not searched.
            return Some(Judgement::of(house.judge_namesakes(number)));
        };
        let near = self.entries.iter().filter(|street| away_m(street) <= nearest_m + SAME_STREET_M);
        let others = near.chain([&house.entry]).flat_map(|entry| entry.other_names());
        let names = Names::new(house.query, house.entry, others);
        let is_touched = names.forms().any(|name| house.query.touches(name));
        is_touched.then(|| names.best(house.query, true, |name| house.judge_street(name, number)))
    }

    /// The houses whose street matches with this grade or a better one, each with the other name that it matches by.
    fn houses_matching(&self, grade: Grade, number: u32) -> Vec<(Candidate<'g, 'q>, Option<&'g str>)> {
        let first = self.houses.first().filter(|first| first.judge_namesakes(number).grade <= grade);
        let Some(first) = first else { return Vec::new() };
        if first.names().forms().any(|name| first.judge_street(name, number).grade <= grade) {
            return self.houses.iter().map(|house| (*house, None)).collect();
        }
        let judged = self.houses.iter().filter_map(|house| Some((*house, self.judge(*house, number)?)));
        let matching = judged.filter(|(_, judgement)| judgement.verdict.grade <= grade);
        matching.map(|(house, judgement)| (house, judgement.other_name)).collect()
    }
}

/// A search under way.
#[derive(Default)]
struct Search<'g, 'q> {
    kinds: BTreeMap<&'g str, (Naming, Prominence)>,
    /// The streets that may have been typed. A street may run through several indexes.
    streets: BTreeMap<&'g str, Street<'g, 'q>>,
    matches: Vec<Match<'g>>,
}

impl<'g, 'q> Search<'g, 'q> {
    fn index(&mut self, query: &'q Query<'g>) {
        let judged = |kind| {
            *self.kinds.entry(kind).or_insert_with(|| (Naming::of(kind, &query.words), Prominence::of(kind)))
        };
        let kinds: Vec<_> = query.index.kinds.iter().map(judged).collect();
        for group in query.index.groups() {
            let is_touched = group.names().any(|name| query.touches(name));
            for entry in group.places() {
                self.place(Candidate { query, group, entry }, kinds[entry.kind_number()], is_touched);
                if is_touched && entry.kind() == "street" {
                    self.streets.entry(entry.name()).or_default().entries.push(entry);
                }
            }
            if let Some(first) = group.houses().next().filter(|_| is_touched) {
                let street = self.streets.entry(street_of(first.name(), first.number())).or_default();
                street.houses.extend(group.houses().map(|entry| Candidate { query, group, entry }));
            }
        }
    }

    fn place(
        &mut self,
        place: Candidate<'g, 'q>,
        (naming, prominence): (Naming, Prominence),
        is_group_touched: bool,
    ) {
        let Candidate { query, group, entry } = place;
        let abbreviates =
            |name: &[Word]| prominence <= Prominence::Landmark && query.abbreviates(name, naming.words);
        if !(is_group_touched || naming.is_all || naming.is_named || group.names().any(abbreviates)) {
            return;
        }
        let names = place.names();
        let is_touched = names.forms().any(|name| query.touches(name));
        let Judgement { verdict, other_name } = if naming.is_all && (is_touched || entry.kind() != WORSHIP) {
            Judgement::of(Verdict { is_kind_only: true, ..Verdict::of(Grade::Exact) })
        } else if is_touched || naming.is_named || names.forms().any(abbreviates) {
            let (is_street, borrows_name) = (entry.kind() == "street", prominence.borrows_name());
            // The code of an airport is typed together with words of its other names.
            let of_airport = names.forms().filter(|_| entry.kind() == "aerodrome");
            let kind = of_airport.fold(naming.words, |bits, name| bits | query.shared_with(name));
            let setting = Setting { kind, is_street, borrows_name, ..place.setting() };
            names.best(query, is_street, |name| {
                let verdict = query.judge(name, setting);
                if abbreviates(name) { verdict.min(Verdict::of(Grade::Begun)) } else { verdict }
            })
        } else {
            return;
        };
        if is_touched || verdict.grade < Grade::InStreet {
            self.matches.push(Match {
                entry,
                prominence,
                verdict,
                other_name,
                is_respaced: false,
                estimate: None,
            });
        }
    }

    fn houses(&mut self, street: &Street<'g, 'q>) {
        let Some(first) = street.houses.first() else { return };
        let words: Vec<&str> = first.query.words.iter().map(String::as_str).collect();
        if !words.iter().any(|word| is_number(word)) {
            for (house, other_name) in street.houses_matching(Grade::Begun, 0) {
                self.add(Judgement { verdict: Verdict::of(Grade::InStreet), other_name }, house, None);
            }
            return;
        }
        let mut is_found = false;
        for &house in &street.houses {
            let number = house.entry.number();
            let bits = named_at(number, &words).into_iter().map(|at| (1 << at.end) - (1 << at.start));
            let same =
                bits.filter_map(|bits| street.judge(house, bits)).min_by_key(|judgement| judgement.verdict);
            // 12 for 12a, or the other way round.
            let similar = || {
                let at = words
                    .iter()
                    .position(|word| leading(number).is_some_and(|own| word.parse() == Ok(own)))?;
                let judgement = street.judge(house, 1 << at)?;
                Some(Judgement { verdict: judgement.verdict.max(Verdict::of(Grade::Mistyped)), ..judgement })
            };
            is_found |= same.is_some_and(|judgement| judgement.verdict.grade <= Grade::Words);
            if let Some(judgement) = same.or_else(similar) {
                self.add(judgement, house, None);
            }
        }
        if !is_found {
            self.estimate(street, &words);
        }
    }

    /// Adds a house that the map lacks, if its street was typed.
    fn estimate(&mut self, street: &Street<'g, 'q>, words: &[&str]) -> Option<()> {
        let numbers = (0..).zip(words).filter_map(|(at, word)| Some((at, word.parse::<u32>().ok()?)));
        let mut readings =
            numbers.map(|(at, wanted)| (wanted, street.houses_matching(Grade::Short, 1 << at)));
        let (wanted, houses) = readings.find(|(_, houses)| !houses.is_empty())?;
        let numbered = houses
            .iter()
            .filter_map(|(house, _)| Some((house.entry.number().parse().ok()?, house.entry.at())));
        let at = estimated(wanted, numbered)?;
        let &(nearest, other_name) = houses.iter().min_by_key(|(house, _)| whole_m(house.entry.at(), at))?;
        self.add(
            Judgement { verdict: Verdict::of(Grade::Estimated), other_name },
            nearest,
            Some((wanted, at)),
        );
        Some(())
    }

    fn add(&mut self, judgement: Judgement<'g>, house: Candidate<'g, 'q>, estimate: Option<(u32, GeoPoint)>) {
        let Judgement { verdict, other_name } = judgement;
        let (entry, prominence) = (house.entry, Prominence::Ordinary);
        self.matches.push(Match { entry, prominence, verdict, other_name, is_respaced: false, estimate });
    }
}

#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "at most half the globe")]
fn whole_m(from: GeoPoint, to: GeoPoint) -> u64 {
    from.distance_m(to) as u64
}
