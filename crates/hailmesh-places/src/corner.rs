//! Reads a search as the corner of two streets.

use std::ops::Range;

use crate::Found;
use crate::lexicon::{has, is_filler};
use crate::words::words;

/// Signs and words between the two streets.
const SIGNS: [char; 5] = ['&', '/', '+', '@', '×'];
const CONJUNCTIONS: &str = "and at x y con e com i amb et und dan";
/// Words for a corner, before, between or after the streets.
const CORNERS: &str = "corner cnr intersection junction esquina esq cruce cruzamento cantonada angolo angle ecke \
                       simpang perempatan pertigaan";

/// The streets that each of two parts of a search may mean. Those with whole words are [`crate::Fit::Sure`].
pub type StreetPair = [Vec<Found>; 2];

/// The ways to divide typed words between two streets.
pub(crate) struct Divisions {
    pub(crate) parts: Vec<[Range<usize>; 2]>,
    /// Whether the text says that it is a corner.
    pub(crate) is_stated: bool,
    /// Whether it says so with a sign, which no name is compared with.
    pub(crate) has_sign: bool,
}

impl Divisions {
    /// `typed` are the words of the text.
    pub(crate) fn of(text: &str, typed: &[String]) -> Self {
        let first = typed.iter().position(|word| !is_filler(word));
        let start = first.filter(|first| has(CORNERS, &typed[*first])).map_or(0, |first| first + 1);
        let end = typed.len() - usize::from(typed.last().is_some_and(|word| has(CORNERS, word)));
        let before = |count: &mut usize, piece: &str| {
            *count += words(piece).len();
            Some(*count..*count)
        };
        let is_inside = |gap: &Range<usize>| start < gap.start && gap.end < end;
        let mut gaps: Vec<_> = text.split(SIGNS).scan(0, before).filter(is_inside).collect();
        gaps.dedup();
        let has_sign = !gaps.is_empty();
        let joins = |word: &String| has(CONJUNCTIONS, word) || has(CORNERS, word);
        let runs = (start..end).flat_map(|at| [at..at + 1, at..at + 2]).filter(is_inside);
        gaps.extend(runs.filter(|run| typed[run.clone()].iter().all(joins)));
        let is_stated = !gaps.is_empty() || (start, end) != (0, typed.len());
        if gaps.is_empty() {
            gaps.extend((start + 1..end).map(|at| at..at));
        }
        let parts = gaps.into_iter().map(|gap| [start..gap.start, gap.end..end]).collect();
        Self { parts, is_stated, has_sign }
    }
}
