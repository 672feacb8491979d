//! The names that one place has, and which of them was typed.
//!
//! In an index, all streets and houses of one name share their other names, wherever they lie. That finds candidates,
//! but does not say which of them has such a name.

use crate::index::{EntryRef, Word, forms_of, street_of};
use crate::matching::{Grade, Query, Verdict};

/// The names of a place in all their forms.
pub(crate) struct Names<'g> {
    own: Vec<Vec<Word>>,
    others: Vec<(&'g str, Vec<Word>)>,
}

/// How well the best name of a place matches.
#[derive(Clone, Copy)]
pub(crate) struct Judgement<'g> {
    pub(crate) verdict: Verdict,
    /// That name, if the place's own does not show why it matches.
    pub(crate) other_name: Option<&'g str>,
}

impl Judgement<'_> {
    pub(crate) const fn of(verdict: Verdict) -> Self {
        Self { verdict, other_name: None }
    }
}

impl<'g> Names<'g> {
    /// The name of a place, or of the street of a house, and these other names.
    pub(crate) fn new(query: &Query<'_>, entry: EntryRef<'g>, others: impl Iterator<Item = &'g str>) -> Self {
        let numbered = |form: Vec<String>| form.iter().map(|word| query.index.words.find(word)).collect();
        let forms = |name| forms_of(name).filter_map(numbered);
        Self {
            own: forms(street_of(entry.name(), entry.number())).collect(),
            others: others.flat_map(|name| forms(name).map(move |form| (name, form))).collect(),
        }
    }

    pub(crate) fn forms(&self) -> impl Iterator<Item = &[Word]> {
        self.own.iter().chain(self.others.iter().map(|(_, form)| form)).map(Vec::as_slice)
    }

    pub(crate) fn best(
        &self,
        query: &Query<'_>,
        is_street: bool,
        judge: impl Fn(&[Word]) -> Verdict,
    ) -> Judgement<'g> {
        let own = self.own.iter().map(|form| judge(form)).min().unwrap_or(Verdict::NO_MATCH);
        // Of equally good other names, the one with a typed word explains the match.
        let others = self.others.iter().map(|(name, form)| (judge(form), !query.touches(form), *name));
        let best = others.min_by_key(|(verdict, is_untouched, _)| (*verdict, *is_untouched));
        let Some((verdict, is_untouched, name)) = best.filter(|(verdict, ..)| *verdict <= own) else {
            return Judgement::of(own);
        };
        let is_needed = own.grade > verdict.grade.max(Grade::Begun)
            || !is_untouched && !self.own.iter().any(|form| query.touches(form));
        let is_other_name = is_street && verdict.grade <= Grade::Begun && verdict.grade < own.grade;
        Judgement { verdict: Verdict { is_other_name, ..verdict }, other_name: is_needed.then_some(name) }
    }
}
