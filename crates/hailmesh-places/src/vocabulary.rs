//! All words of a town, and the ways to read typed words that lack a space or have one too many.

use std::sync::Arc;

use crate::index::PlaceIndex;
use crate::kinds::kind_words;
use crate::lexicon::equivalents;
use crate::words::is_number;

/// Lengths of a typed word that may be several words, and the least length of each of them.
const RUN_LETTERS: std::ops::RangeInclusive<usize> = 5..=40;
const PIECE_LETTERS_MIN: usize = 2;
/// Maximum number of ways to split one word, and of other readings of a search.
const SPLITS_MAX: usize = 3;
const READINGS_MAX: usize = 4;

/// The words of some indexes together.
pub(crate) struct Vocabulary<'i>(pub(crate) &'i [Arc<PlaceIndex>]);

impl Vocabulary<'_> {
    /// How often names have a word; none if never.
    fn count(&self, word: &str) -> Option<u32> {
        self.0
            .iter()
            .filter_map(|index| Some(index.traits[index.words.find(word)?].count))
            .reduce(u32::saturating_add)
    }

    /// The typed words with two of them joined to a word of the town, and if `splits`, with one of them split.
    pub(crate) fn readings(&self, typed: &[String], splits: bool) -> Vec<Vec<String>> {
        let with =
            |at: usize, count: usize, new: &[String]| [&typed[..at], new, &typed[at + count..]].concat();
        let mut readings = Vec::new();
        for (at, pair) in typed.windows(2).enumerate() {
            let joined = pair.concat();
            if !is_number(&joined) && self.count(&joined).is_some() {
                readings.push(with(at, 2, &[joined]));
            }
        }
        if splits {
            let mut all: Vec<_> = typed.iter().map(|word| self.splits(word)).enumerate().collect();
            // Words that the town lacks come first.
            all.sort_by_key(|(at, _)| self.count(&typed[*at]).is_some());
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
        let counts = equivalents(piece).filter_map(|word| self.count(word));
        let begins = || {
            let mut next = self.0.iter().map(|index| index.words.get(index.words.lower_bound(piece)));
            may_be_unfinished && next.any(|word| word.starts_with(piece))
        };
        let count =
            counts.max().or_else(|| (begins() || kind_words().any(|word| word == piece)).then_some(0))?;
        let words: usize = self.0.iter().map(|index| index.words.len()).sum();
        Some((words as f64 / (f64::from(count) + 0.5)).ln().max(1.0))
    }
}
