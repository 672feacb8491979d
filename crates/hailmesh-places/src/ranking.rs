//! The order of matches, and which of them are one place.

use hailmesh_types::GeoPoint;

use crate::index::EntryRef;
use crate::kinds::Prominence;
use crate::matching::{Grade, Verdict};

/// Equally good matches within this distance are one place, such as a station and its entrance, metres.
const SAME_PLACE_M: f64 = 100.0;
/// A stop within this distance of the place whose name it has is not meant instead, metres.
const NAMED_AFTER_M: f64 = 1_000.0;
/// Within these distances one name is listed once: in general, and for the parts of an airport, metres.
const SAME_NAME_M: f64 = 300.0;
const SAME_AIRPORT_M: f64 = 5_000.0;

/// How much more it counts that a landmark is well known, if only its kind was typed.
const MAIN_PLACE_FACTOR: f64 = 3.0;

/// A place that matches a search.
#[derive(Clone, Copy)]
pub(crate) struct Match<'g> {
    pub(crate) entry: EntryRef<'g>,
    pub(crate) prominence: Prominence,
    pub(crate) verdict: Verdict,
    /// The name that matches, if its own does not show why it does.
    pub(crate) other_name: Option<&'g str>,
    /// Whether typed words were joined or split for it.
    pub(crate) is_respaced: bool,
    /// The number and position of a house that is estimated beside the entry.
    pub(crate) estimate: Option<(u32, GeoPoint)>,
}

/// Sorts the best first. Places that have all typed words come before the others, whatever they cost.
pub(crate) fn sort(matches: &mut [Match<'_>], near: GeoPoint) {
    #[expect(clippy::cast_possible_truncation, reason = "a cost is a few hundred")]
    matches.sort_by_cached_key(|candidate| {
        (
            candidate.verdict.grade.max(Grade::InStreet),
            (candidate.cost(near) * 1e6) as i64,
            candidate.entry.name(),
            candidate.entry.at(),
        )
    });
}

impl Match<'_> {
    /// How unlikely it is meant. A word such as "street" that was not typed costs 10, and so do 9 km of distance.
    fn cost(&self, near: GeoPoint) -> f64 {
        let Verdict { grade, is_translated, needs_surroundings, missing, is_named_after, .. } = self.verdict;
        let missing = f64::from(missing.min(4));
        let name = match grade {
            Grade::Exact => 0.0,
            Grade::Short => 10.0,
            Grade::Words => 22.0 + 3.0 * missing,
            Grade::Estimated => 30.0,
            Grade::Begun => 40.0 + 3.0 * missing,
            Grade::InStreet => 100.0,
            Grade::Mistyped | Grade::Lacks(_) => 10.0 * missing,
        };
        let kind = match self.prominence {
            Prominence::Town => -20.0,
            Prominence::Village => -14.0,
            Prominence::Hub => -12.0,
            Prominence::Landmark => -8.0,
            Prominence::Known => -4.0,
            Prominence::Ordinary => 0.0,
            Prominence::Stop => 6.0,
            Prominence::Minor => 10.0,
        };
        let doubts = [
            (needs_surroundings, 10.0),
            (is_named_after, 12.0),
            (self.is_respaced, 6.0),
            (is_translated, 6.0),
            (self.verdict.is_side_street, 6.0),
            (self.verdict.is_other_name, 12.0),
        ];
        let doubt: f64 = doubts.iter().filter(|(holds, _)| *holds).map(|(_, cost)| cost).sum();
        let distance = 5.0 * (1.0 + self.entry.at().distance_m(near) / 3_000.0).log2();
        let obscurity = 2.0 * f64::from(self.entry.weight()) - self.importance();
        // "Hospital" means the town's main one, and "pharmacy" the nearest.
        let means_main = self.verdict.is_kind_only && self.prominence <= Prominence::Landmark;
        name + kind + doubt + distance + if means_main { MAIN_PLACE_FACTOR * obscurity } else { obscurity }
    }

    /// What sets the main airport or station apart from others of its kind or name: an IATA code, or many names.
    fn importance(&self) -> f64 {
        let is_code = |name: &str| name.len() == 3 && name.bytes().all(|letter| letter.is_ascii_uppercase());
        if self.verdict.grade != Grade::Exact || self.prominence > Prominence::Landmark {
            0.0
        } else if self.entry.kind() == "aerodrome" && self.entry.other_names().any(is_code) {
            15.0
        } else {
            self.entry.other_names().take(3).count() as f64
        }
    }

    /// Whether it matches only after typed words were joined, split or translated.
    pub(crate) const fn is_rewritten(&self) -> bool {
        self.is_respaced || self.verdict.is_translated
    }

    /// Whether a list would seem to show one place twice. Two shops in two streets are two.
    pub(crate) fn repeats(&self, other: &Self) -> bool {
        let (left, right) = (self.entry, other.entry);
        let is_airport = left.kind() == "aerodrome" || right.kind() == "aerodrome";
        left.name() == right.name()
            && (is_airport || left.kind() != right.kind() || left.detail() == right.detail())
            && left.at().distance_m(right.at()) <= if is_airport { SAME_AIRPORT_M } else { SAME_NAME_M }
    }

    /// Whether it may be meant as well as the first match.
    pub(crate) fn rivals(&self, first: &Self) -> bool {
        let mut bar = (first.verdict.grade, first.verdict.needs_surroundings);
        // One hotel of a town is not meant just because it has the town in its name.
        bar.1 |= bar.0 == Grade::Words;
        let mut same_m = SAME_PLACE_M;
        match self.prominence {
            _ if first.prominence.borrows_name() => bar.0 = bar.0.max(Grade::Short),
            Prominence::Stop => same_m = NAMED_AFTER_M,
            Prominence::Minor => return false,
            _ => {}
        }
        !self.is_rewritten()
            && (self.verdict.grade, self.verdict.needs_surroundings) <= bar
            && self.entry.at().distance_m(first.entry.at()) > same_m
            && !self.repeats(first)
    }
}
