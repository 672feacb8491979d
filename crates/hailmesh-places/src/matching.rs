//! How well typed words match one name.

use std::collections::BTreeMap;

use crate::lexicon::{equivalents, is_filler, is_generic, is_kind};
use crate::words::{is_number, is_unspaced, words};

/// Most words of a search that count.
const WORDS_MAX: usize = 16;
/// A word of so many letters may have a typing error.
const TYPO_FROM: usize = 4;
/// A number of so many digits may be a postcode.
const POSTCODE_DIGITS: usize = 4;

/// The number of a word in a [`Vocabulary`].
pub(crate) type Word = usize;

/// All words of a town.
#[derive(Debug, Default)]
pub(crate) struct Vocabulary {
    numbers: BTreeMap<String, Word>,
    traits: Vec<Traits>,
}

#[derive(Debug, Clone, Copy)]
struct Traits {
    is_generic: bool,
    is_kind: bool,
}

impl Vocabulary {
    pub(crate) fn learn(&mut self, text: &str) -> Vec<Word> {
        let number = |word: String| {
            *self.numbers.entry(word).or_insert_with_key(|word| {
                self.traits.push(Traits { is_generic: is_generic(word), is_kind: is_kind(word) });
                self.traits.len() - 1
            })
        };
        words(text).into_iter().map(number).collect()
    }
}

/// How a typed word is like a word of a name; the closest first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Likeness {
    Same,
    /// A part of a name in a script without spaces.
    Inside,
    Beginning,
    Typo,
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
        let is_near = letters >= TYPO_FROM && letters.abs_diff(word.chars().count()) <= 1;
        let is_longer = is_unspaced(word) && word.chars().count() > 1 && typed.contains(word);
        (is_longer || is_near && strsim::osa_distance(typed, word) <= 1).then_some(Likeness::Typo)
    }
}

/// How well a place matches; the best first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Grade {
    /// Its whole name was typed.
    Exact,
    /// The same without words such as "street".
    Short,
    /// Whole words of its name were typed, or its kind.
    Words,
    /// The house is not on the map, but its neighbours are.
    Estimated,
    /// Beginnings of words were typed, or the name of the place that it is named after; so many words of its
    /// name were not.
    Begun(usize),
    /// It is a house in the street that was typed.
    InStreet,
    /// It matches but for a typing error, and so many words of its name were not typed.
    Mistyped(usize),
    /// So many of the typed words do not fit, and so many of its own were not typed.
    Lacks(usize, usize),
}

impl Grade {
    pub(crate) const WORST: Self = Self::Lacks(usize::MAX, 0);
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
}

/// Typed words, compared with all words of a town.
pub(crate) struct Query<'v> {
    pub(crate) words: Vec<String>,
    /// For each typed word and each word of the town.
    likeness: Vec<Vec<Option<Likeness>>>,
    /// Whether nothing but words such as "street" were typed.
    is_generic: bool,
    vocabulary: &'v Vocabulary,
}

impl<'v> Query<'v> {
    pub(crate) fn new(text: &str, vocabulary: &'v Vocabulary) -> Self {
        let mut words = words(text);
        words.truncate(WORDS_MAX);
        let compared = |typed: &String| {
            let mut all = vec![None; vocabulary.traits.len()];
            for (word, number) in &vocabulary.numbers {
                all[*number] = likeness(typed, word);
            }
            for number in equivalents(typed).filter_map(|word| vocabulary.numbers.get(word)) {
                all[*number] = Some(Likeness::Same);
            }
            all
        };
        let is_generic = words.iter().all(|word| is_generic(word));
        Self { likeness: words.iter().map(compared).collect(), words, is_generic, vocabulary }
    }

    /// Whether a typed word is like a word that tells this name from others.
    pub(crate) fn touches(&self, name: &[Word]) -> bool {
        let is_generic = |word: &Word| self.vocabulary.traits[*word].is_generic;
        let counts = |word: &&Word| self.is_generic || !is_generic(word) || name.iter().all(is_generic);
        name.iter().filter(counts).any(|word| self.likeness.iter().any(|typed| typed[*word].is_some()))
    }

    pub(crate) fn grade(&self, name: &[Word], setting: Setting<'_>) -> Grade {
        let mut open: Vec<usize> = (0..self.words.len()).filter(|at| setting.number >> at & 1 == 0).collect();
        let mut missing = name.to_vec();
        let mut pair = |open: &mut Vec<usize>, wanted: Likeness| {
            let before = open.len();
            open.retain(|at| {
                let found = missing.iter().position(|word| self.likeness[*at][*word] == Some(wanted));
                found.map(|found| missing.remove(found)).is_none()
            });
            open.len() < before
        };
        pair(&mut open, Likeness::Same);
        let is_inside = pair(&mut open, Likeness::Inside);
        self.explain(&mut open, setting);
        let is_begun = pair(&mut open, Likeness::Beginning);
        let is_mistyped = pair(&mut open, Likeness::Typo);
        let unexplained = open.len();
        open.retain(|at| {
            !setting.around.iter().any(|word| self.likeness[*at][*word] == Some(Likeness::Beginning))
        });
        let traits = || missing.iter().map(|word| self.vocabulary.traits[*word]);
        // "County Hospital" is not the pharmacy that is named after it.
        let is_other_kind = || setting.kind == 0 && self.words.iter().any(|word| is_kind(word));
        match open.len() {
            1.. => Grade::Lacks(open.len() + usize::from(is_mistyped || is_begun), missing.len()),
            0 if is_mistyped => Grade::Mistyped(missing.len()),
            0 if is_begun || unexplained > 0 => Grade::Begun(missing.len()),
            0 if traits().any(|word| word.is_kind) && is_other_kind() => Grade::Begun(missing.len()),
            0 if is_inside || traits().any(|word| !word.is_generic) => Grade::Words,
            0 if missing.is_empty() => Grade::Exact,
            0 => Grade::Short,
        }
    }

    /// Removes the typed words that say where the place is, what it is, or nothing.
    fn explain(&self, open: &mut Vec<usize>, setting: Setting<'_>) {
        let is_around =
            |at: &usize| setting.around.iter().any(|word| self.likeness[*at][*word] == Some(Likeness::Same));
        // After the town come state and country, which a map does not hold.
        let last_own = (0..self.words.len()).rfind(|at| !open.contains(at));
        let town = open.iter().copied().rfind(|at| is_around(at) && !is_generic(&self.words[*at]));
        let town = town.filter(|town| last_own.is_some_and(|own| own < *town));
        open.retain(|at| {
            let word = self.words[*at].as_str();
            let is_postal = match town {
                Some(_) if is_number(word) => word.len() >= POSTCODE_DIGITS && setting.number != 0,
                Some(town) => *at > town && setting.number != 0,
                None => false,
            };
            !(is_around(at) || is_postal || is_filler(word) && word.len() > 1 || setting.kind >> at & 1 == 1)
        });
    }
}
