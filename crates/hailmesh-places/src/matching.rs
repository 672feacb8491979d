//! How well typed words match one name.

use std::ops::Range;
use std::sync::Arc;

use crate::index::{PlaceIndex, Word};
use crate::kinds::{kind_words, translations};
use crate::lexicon::{SIDE_STREETS, equivalents, has, is_filler, is_generic};
use crate::words::{is_number, is_unspaced};

/// Maximum number of words of a search that count.
pub(crate) const WORDS_MAX: usize = 16;
/// A word of so many letters may have a typing error.
const TYPO_FROM: usize = 4;
/// A word of so many letters may have two.
const TWO_TYPOS_FROM: usize = 7;
/// Fewer initials than these fit too many names.
const INITIALS_MIN: usize = 3;
/// A number of so many digits may be a postcode.
const POSTCODE_DIGITS: usize = 4;

/// How a typed word is like a word of a name; the closest first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Likeness {
    Same,
    /// A part of a name in a script without spaces.
    Inside,
    Translation,
    Beginning,
    Typo,
    TwoTypos,
}

fn likeness(typed: &str, word: &str) -> Option<Likeness> {
    if is_number(typed) {
        // House 1 is not house 12, but "5 Avenue" is the fifth.
        return (word.strip_suffix("th") == Some(typed)).then_some(Likeness::Same);
    }
    let letters = typed.chars().count();
    if is_unspaced(typed) && letters > 1 && word.contains(typed) {
        Some(Likeness::Inside)
    } else if word.starts_with(typed) {
        Some(Likeness::Beginning)
    } else {
        // One error leaves one end as it is.
        let shares_end =
            typed.chars().next() == word.chars().next() || typed.chars().last() == word.chars().last();
        let allowed =
            if letters >= TWO_TYPOS_FROM && typed.chars().next() == word.chars().next() { 2 } else { 1 };
        let is_near = shares_end && letters >= TYPO_FROM && letters.abs_diff(word.chars().count()) <= allowed;
        let is_longer = is_unspaced(word) && word.chars().count() > 1 && typed.contains(word);
        match is_near.then(|| strsim::osa_distance(typed, word)) {
            _ if is_longer => Some(Likeness::Typo),
            Some(1) => Some(Likeness::Typo),
            errors => (errors == Some(allowed)).then_some(Likeness::TwoTypos),
        }
    }
}

/// How well a place matches; the best first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Grade {
    /// Its whole name was typed but for articles, or its kind and nothing else.
    Exact,
    /// The same without words such as "street" or "hotel", without its town, or with an article that it lacks.
    Short,
    /// Whole words of its name were typed, or its kind and where it is.
    Words,
    /// The house is not on the map, but its neighbours are.
    Estimated,
    /// Beginnings of words or its initials were typed, or the name of the place that it is named after.
    Begun,
    /// It is a house in the street that was typed.
    InStreet,
    /// It matches but for a typing error.
    Mistyped,
    /// Typed words do not fit: one for each such as "street" or "hotel", two for each other, and one more for
    /// the first of those, since people begin with the name. Zero is a word with two typing errors.
    Lacks(usize),
}

/// A grade, and what tells matches of one grade apart; the best first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Verdict {
    pub(crate) grade: Grade,
    /// Whether a word of its name was typed in another language.
    pub(crate) is_translated: bool,
    /// Whether typed words are not in its name, but say where it is.
    pub(crate) needs_surroundings: bool,
    /// How many telling words of its name were not typed.
    pub(crate) missing: u8,
    /// Whether a kind of place was typed that it is not, as "hospital" for Hospital Road.
    pub(crate) is_named_after: bool,
    /// Whether its name says that it is a side street, and the typed words do not.
    pub(crate) is_side_street: bool,
    /// Whether it is a street, or a house in one, that matches only by another name than the street's own.
    pub(crate) is_other_name: bool,
    /// Whether nothing but its kind was typed.
    pub(crate) is_kind_only: bool,
    /// Whether it matches only what was typed before a comma.
    pub(crate) ignores_ending: bool,
}

impl Verdict {
    pub(crate) const NO_MATCH: Self = Self::of(Grade::Lacks(usize::MAX));

    pub(crate) const fn of(grade: Grade) -> Self {
        Self {
            grade,
            is_translated: false,
            needs_surroundings: false,
            missing: 0,
            is_named_after: false,
            is_side_street: false,
            is_other_name: false,
            is_kind_only: false,
            ignores_ending: false,
        }
    }
}

/// What is known of a place beside its name.
#[derive(Clone, Copy)]
pub(crate) struct Setting<'a> {
    /// Its street or part of the town, its postcode and its town.
    pub(crate) around: &'a [Word],
    /// The typed words that name its kind, as bits.
    pub(crate) kind: u32,
    /// The typed words that are its house number, as bits.
    pub(crate) number: u32,
    /// Whether the name is that of a street.
    pub(crate) is_street: bool,
    /// Whether such places take their names from others.
    pub(crate) borrows_name: bool,
}

/// Typed words, compared with all words of an index.
pub(crate) struct Query<'v> {
    pub(crate) words: Vec<String>,
    typed: Vec<Typed>,
    pub(crate) index: &'v PlaceIndex,
}

/// What is known of a typed word.
#[derive(Clone)]
struct Typed {
    /// For each word of the index.
    likeness: Vec<Option<Likeness>>,
    is_generic: bool,
    is_filler: bool,
    is_kind: bool,
}

impl<'v> Query<'v> {
    /// One for each index.
    pub(crate) fn all(words: &[String], indexes: &'v [Arc<PlaceIndex>]) -> Vec<Self> {
        let words = &words[..words.len().min(WORDS_MAX)];
        let mut all: Vec<_> =
            indexes.iter().map(|index| Self { words: words.to_vec(), typed: Vec::new(), index }).collect();
        for word in words {
            let equivalents: Vec<&str> = equivalents(word).collect();
            let translations: Vec<&str> = translations(word).collect();
            let (is_generic, is_filler) = (is_generic(word), is_filler(word) && word.len() > 1);
            let is_kind = kind_words().any(|kind| kind == word);
            for Self { typed, index, .. } in &mut all {
                let mut likeness: Vec<_> = index.words.iter().map(|known| likeness(word, known)).collect();
                for number in translations.iter().filter_map(|word| index.words.find(word)) {
                    likeness[number] = Some(Likeness::Translation);
                }
                for number in equivalents.iter().filter_map(|word| index.words.find(word)) {
                    likeness[number] = Some(Likeness::Same);
                }
                typed.push(Typed { likeness, is_generic, is_filler, is_kind });
            }
        }
        all
    }

    /// Some of the typed words alone.
    pub(crate) fn part(&self, range: Range<usize>) -> Self {
        let (words, typed) = (self.words[range.clone()].to_vec(), self.typed[range].to_vec());
        Self { words, typed, index: self.index }
    }

    /// Whether nothing but words such as "street" were typed.
    pub(crate) fn is_generic(&self) -> bool {
        self.typed.iter().all(|typed| typed.is_generic)
    }

    /// Whether a typed word is like a word that tells this name from others.
    pub(crate) fn touches(&self, name: &[Word]) -> bool {
        let is_generic = |word: &Word| self.index.traits[*word].is_generic;
        let counts = |word: &Word| !is_generic(word) || self.is_generic() || name.iter().all(is_generic);
        name.iter().any(|word| self.typed.iter().any(|typed| typed.likeness[*word].is_some()) && counts(word))
    }

    /// The typed words that a name has, as bits.
    pub(crate) fn shared_with(&self, name: &[Word]) -> u32 {
        let is_shared = |typed: &Typed| name.iter().any(|word| typed.likeness[*word] == Some(Likeness::Same));
        (0..).zip(&self.typed).filter(|(_, typed)| is_shared(typed)).map(|(at, _)| 1 << at).sum()
    }

    /// Whether the initials of a name were typed, with or without its articles, and else only the words in `kind`.
    pub(crate) fn abbreviates(&self, name: &[Word], kind: u32) -> bool {
        let mut rest = (0..).zip(&self.words).filter(|(at, _)| kind >> at & 1 == 0);
        let (Some((_, typed)), None) = (rest.next(), rest.next()) else { return false };
        let fits = |has_articles: bool| {
            let words = name.iter().filter(|word| has_articles || !self.index.traits[**word].is_filler);
            words.filter_map(|word| self.index.words.get(*word).chars().next()).eq(typed.chars())
        };
        typed.chars().count() >= INITIALS_MIN && (fits(false) || fits(true))
    }

    pub(crate) fn judge(&self, name: &[Word], setting: Setting<'_>) -> Verdict {
        let mut open: Vec<usize> = (0..self.words.len()).filter(|at| setting.number >> at & 1 == 0).collect();
        let mut missing = name.to_vec();
        let mut pair = |open: &mut Vec<usize>, wanted: Likeness| {
            let before = open.len();
            open.retain(|at| {
                let found = missing.iter().position(|word| self.typed[*at].likeness[*word] == Some(wanted));
                found.map(|found| missing.remove(found)).is_none()
            });
            open.len() < before
        };
        pair(&mut open, Likeness::Same);
        let is_inside = pair(&mut open, Likeness::Inside);
        let has_other_filler = open.iter().any(|at| self.typed[*at].is_filler);
        let needs_surroundings = self.explain(&mut open, setting);
        let is_translated = pair(&mut open, Likeness::Translation);
        let is_begun = pair(&mut open, Likeness::Beginning);
        let is_mistyped = pair(&mut open, Likeness::Typo);
        let has_two_typos = pair(&mut open, Likeness::TwoTypos);
        let unexplained = open.len();
        open.retain(|at| !self.typed[*at].is_filler && !self.is_around(*at, setting, Likeness::Beginning));

        let traits = |word: &Word| self.index.traits[*word];
        let is_telling = |word: &&Word| {
            let is_implied = !setting.is_street && (traits(word).is_kind || setting.around.contains(word));
            !traits(word).is_generic && !is_implied
        };
        let telling = missing.iter().filter(is_telling).count();
        let is_other_kind =
            setting.kind == 0 && setting.number == 0 && self.typed.iter().any(|typed| typed.is_kind);
        let is_common = |at: usize| self.typed[at].is_generic || self.typed[at].is_kind;
        let first = (0..self.words.len())
            .find(|at| !is_common(*at) && !is_number(&self.words[*at]) && self.words[*at].len() > 1);
        let lack = |at: &usize| if is_common(*at) { 1 } else { 2 + usize::from(first == Some(*at)) };
        let grade = match open.len() {
            1.. => Grade::Lacks(
                open.iter().map(lack).sum::<usize>() + usize::from(is_mistyped || has_two_typos || is_begun),
            ),
            0 if has_two_typos => Grade::Lacks(0),
            0 if is_mistyped => Grade::Mistyped,
            0 if is_begun || unexplained > 0 => Grade::Begun,
            // "County Hospital" is not the pharmacy that is named after it.
            0 if is_other_kind && missing.iter().any(|word| traits(word).is_kind) => Grade::Begun,
            0 if is_inside || telling > 0 || missing.len() == name.len() => Grade::Words,
            0 if !is_translated && !has_other_filler && missing.iter().all(|word| traits(word).is_filler) => {
                Grade::Exact
            }
            0 => Grade::Short,
        };
        Verdict {
            is_translated,
            needs_surroundings,
            missing: u8::try_from(telling).unwrap_or(u8::MAX),
            is_named_after: is_other_kind && (grade != Grade::Exact || setting.borrows_name),
            is_side_street: setting.is_street
                && grade <= Grade::Begun
                && missing.iter().any(|word| has(SIDE_STREETS, self.index.words.get(*word))),
            ..Verdict::of(grade)
        }
    }

    fn is_around(&self, at: usize, setting: Setting<'_>, likeness: Likeness) -> bool {
        setting.around.iter().any(|word| self.typed[at].likeness[*word] == Some(likeness))
    }

    /// Removes the typed words that say where the place is, what it is, or nothing. Says whether any said where.
    fn explain(&self, open: &mut Vec<usize>, setting: Setting<'_>) -> bool {
        let is_around = |at: usize| self.is_around(at, setting, Likeness::Same);
        // After the town come state and country, which a map does not hold.
        let last_own = (0..self.words.len()).rfind(|at| !open.contains(at));
        let town = open.iter().copied().rfind(|at| is_around(*at) && !self.typed[*at].is_generic);
        let town = town.filter(|town| last_own.is_some_and(|own| own < *town));
        let mut says_where = false;
        open.retain(|&at| {
            let word = self.words[at].as_str();
            // No name ends with an article, so the last word may be a beginning.
            let is_last = at + 1 == self.words.len() && word.is_ascii();
            if self.typed[at].is_filler && !is_last || setting.kind >> at & 1 == 1 {
                return false;
            }
            let is_postal = match town {
                Some(_) if is_number(word) => word.len() >= POSTCODE_DIGITS && setting.number != 0,
                Some(town) => at > town && setting.number != 0,
                None => false,
            };
            let is_place = is_around(at) || is_postal;
            says_where |= is_place;
            !is_place
        });
        says_where
    }
}
