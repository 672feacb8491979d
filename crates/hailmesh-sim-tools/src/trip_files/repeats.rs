//! Rows that repeat the time and the places of another row: refunds, copies, or further cars for one party.

use std::collections::BTreeMap;

use hailmesh_types::GeoPoint;

/// What tells a row from the others of its file.
pub(super) struct Fingerprint {
    trip: (String, [GeoPoint; 2]),
    id: String,
    /// One bit for each of the first unused columns that has such a sum.
    negative: u128,
    positive: u128,
}

/// How a row repeats another.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Repeat {
    /// It has a negative sum where the other has a positive one.
    Refund,
    /// It has the id of an earlier one.
    SameId,
    /// Neither it nor the earlier one has an id.
    WithoutId,
}

impl Fingerprint {
    /// `time` is all that the row writes about when its trip was wanted. Each of its unused cells follows its index.
    pub(super) fn of<'c>(
        id: &str,
        time: String,
        ends: [GeoPoint; 2],
        unused: impl Iterator<Item = (usize, &'c str)>,
    ) -> Self {
        let mut own = Self { trip: (time, ends), id: id.to_owned(), negative: 0, positive: 0 };
        for (index, cell) in unused.take_while(|(index, _)| *index < u128::BITS as usize) {
            match is_negative_sum(cell) {
                Some(true) => own.negative |= 1 << index,
                Some(false) => own.positive |= 1 << index,
                None => {}
            }
        }
        own
    }
}

/// For each row, how it repeats another, if it does.
pub(super) fn find(rows: &[Fingerprint]) -> Vec<Option<Repeat>> {
    let mut trips: BTreeMap<_, Vec<usize>> = BTreeMap::new();
    for (index, row) in rows.iter().enumerate() {
        trips.entry(&row.trip).or_default().push(index);
    }
    let mut repeats = vec![None; rows.len()];
    for mut group in trips.into_values().filter(|group| group.len() > 1) {
        // A discount is negative in a trip and positive in its refund, which has more negative sums in all.
        let Some(trip) = group.iter().map(|index| &rows[*index]).min_by_key(|row| row.negative.count_ones())
        else {
            continue;
        };
        let is_refund = |row: &Fingerprint| {
            row.negative & trip.positive != 0 && row.negative.count_ones() > trip.negative.count_ones()
        };
        for refund in group.extract_if(.., |index| is_refund(&rows[*index])) {
            repeats[refund] = Some(Repeat::Refund);
        }
        group.sort_by_key(|index| &rows[*index].id);
        for &[earlier, later] in group.array_windows() {
            let id = &rows[later].id;
            let repeat = if id.is_empty() { Repeat::WithoutId } else { Repeat::SameId };
            repeats[later] = (rows[earlier].id == *id).then_some(repeat);
        }
    }
    repeats
}

/// Whether a sum such as `-12.50`, `-$12.50`, `EUR -12,50` or `(12.50)` is negative. None for zero and for other texts.
fn is_negative_sum(cell: &str) -> Option<bool> {
    let (before, rest) = cell.split_at(cell.find(|c: char| c.is_ascii_digit())?);
    let digits = rest.trim_end_matches(|c: char| !c.is_ascii_digit());
    let is_sum =
        digits.chars().all(|c| c.is_ascii_digit() || c.is_whitespace() || matches!(c, '.' | ',' | '\''))
            && digits.contains(|c| matches!(c, '1'..='9'));
    // The hyphen of a code such as `CAR-12` is no minus.
    let has_minus = before
        .split_whitespace()
        .any(|word| word.contains(['-', '−', '(']) && !word.starts_with(char::is_alphabetic));
    is_sum.then_some(has_minus)
}
