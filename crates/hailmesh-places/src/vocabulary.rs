//! All words of a town, and the ways to read typed words that lack a space or have one too many.

use std::collections::BTreeMap;
use std::ops::Bound;

use crate::kinds::kind_words;
use crate::lexicon::{equivalents, generic_words, is_filler};
use crate::words::{is_number, words};

/// Lengths of a typed word that may be several words, and the least length of each of them.
const RUN_LETTERS: std::ops::RangeInclusive<usize> = 5..=40;
const PIECE_LETTERS_MIN: usize = 2;
/// Most ways to split one word, and most other readings of a search.
const SPLITS_MAX: usize = 3;
const READINGS_MAX: usize = 4;

/// The number of a word in a [`Vocabulary`].
pub(crate) type Word = usize;

/// All words of a town.
#[derive(Debug, Default)]
pub(crate) struct Vocabulary {
    pub(crate) numbers: BTreeMap<String, Word>,
    pub(crate) traits: Vec<Traits>,
}

#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Traits {
    pub(crate) is_generic: bool,
    pub(crate) is_filler: bool,
    pub(crate) is_kind: bool,
    /// How often the names of the town have it.
    count: u32,
}

impl Vocabulary {
    pub(crate) fn learn(&mut self, text: &str) -> Vec<Word> {
        let number = |word: String| {
            let number = *self.numbers.entry(word).or_insert_with(|| {
                self.traits.push(Traits::default());
                self.traits.len() - 1
            });
            self.traits[number].count += 1;
            number
        };
        words(text).into_iter().map(number).collect()
    }

    /// Marks the words with a meaning of their own, once all are learned.
    pub(crate) fn classify(&mut self) {
        for (word, number) in generic_words().filter_map(|word| self.numbers.get_key_value(word)) {
            self.traits[*number].is_generic = true;
            self.traits[*number].is_filler = is_filler(word);
        }
        for number in kind_words().filter_map(|word| self.numbers.get(word)) {
            self.traits[*number].is_kind = true;
        }
    }

    /// The typed words with two of them joined to a word of the town, and if `splits`, with one of them split.
    pub(crate) fn readings(&self, typed: &[String], splits: bool) -> Vec<Vec<String>> {
        let with =
            |at: usize, count: usize, new: &[String]| [&typed[..at], new, &typed[at + count..]].concat();
        let mut readings = Vec::new();
        for (at, pair) in typed.windows(2).enumerate() {
            let joined = pair.concat();
            if !is_number(&joined) && self.numbers.contains_key(&joined) {
                readings.push(with(at, 2, &[joined]));
            }
        }
        if splits {
            let mut all: Vec<_> = typed.iter().map(|word| self.splits(word)).enumerate().collect();
            // Words that the town lacks come first.
            all.sort_by_key(|(at, _)| self.numbers.contains_key(&typed[*at]));
            for (at, splits) in all {
                readings.extend(splits.iter().map(|pieces| with(at, 1, pieces)));
            }
        }
        readings.truncate(READINGS_MAX);
        readings
    }

    /// The likeliest ways to read a word as several, of which the last may be unfinished.
    fn splits(&self, word: &str) -> Vec<Vec<String>> {
        if !word.is_ascii() || !RUN_LETTERS.contains(&word.len()) {
            return Vec::new();
        }
        // For each length, the ways to read so much of the word, with how unlikely they are.
        let mut ways: Vec<Vec<(f64, Vec<String>)>> = vec![Vec::new(); word.len() + 1];
        ways[0].push((0.0, Vec::new()));
        for end in PIECE_LETTERS_MIN..=word.len() {
            let mut found: Vec<(f64, Vec<String>)> = Vec::new();
            let is_last = end == word.len();
            for (start, before) in ways.iter().enumerate().take(end + 1 - PIECE_LETTERS_MIN) {
                let piece = &word[start..end];
                if before.is_empty() || piece == word {
                    continue;
                }
                let Some(rarity) = self.rarity(piece, is_last) else { continue };
                let longer = |(sum, pieces): &(f64, Vec<String>)| {
                    (sum + rarity, [&pieces[..], &[piece.to_owned()]].concat())
                };
                found.extend(before.iter().map(longer));
            }
            found.sort_by(|a, b| a.0.total_cmp(&b.0));
            found.truncate(SPLITS_MAX);
            ways[end] = found;
        }
        ways.pop().unwrap_or_default().into_iter().map(|(_, pieces)| pieces).collect()
    }

    /// The negative logarithm of how often a piece is a word of the town; none if it is none.
    fn rarity(&self, piece: &str, may_be_unfinished: bool) -> Option<f64> {
        let counts = equivalents(piece).filter_map(|word| Some(self.traits[*self.numbers.get(word)?].count));
        let begins = || {
            let mut later = self.numbers.range::<str, _>((Bound::Included(piece), Bound::Unbounded));
            may_be_unfinished && later.next().is_some_and(|(word, _)| word.starts_with(piece))
        };
        let count =
            counts.max().or_else(|| (begins() || kind_words().any(|word| word == piece)).then_some(0))?;
        Some((self.traits.len() as f64 / (f64::from(count) + 0.5)).ln().max(1.0))
    }
}
