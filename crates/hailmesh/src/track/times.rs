//! The times of a drive: those of the file if they are plausible, and a speed elsewhere.

use super::{Fix, LeftOut, PAUSE_MAX_MS, SPEED_KMH, Stop};

/// A time farther than this from the median of its line is wrong, ms: a receiver without a
/// date writes 1970 or 1980, or is wrong by 19.6 years.
const MEDIAN_OFFSET_MAX_MS: u64 = 100 * 24 * 3_600_000;

/// Leaves out the fewest points so that the times of the others are in order. Points
/// without a time stay.
pub(super) fn drop_misfits(line: &mut Vec<Fix>, left_out: &mut LeftOut) {
    let mut times: Vec<i64> = line.iter().filter_map(|fix| fix.ms).collect();
    if times.is_empty() {
        return;
    }
    let middle = (times.len() - 1) / 2;
    let middle = *times.select_nth_unstable(middle).1;
    let is_near = |ms: i64| ms.abs_diff(middle) <= MEDIAN_OFFSET_MAX_MS;
    let timed: Vec<(usize, i64)> =
        line.iter().filter_map(|fix| Some((fix.number, fix.ms.filter(|ms| is_near(*ms))?))).collect();
    let mut fitting = longest_in_order(&timed).into_iter().rev().peekable();
    line.retain(|fix| {
        let Some(ms) = fix.ms else { return true };
        let fits = fitting.next_if_eq(&fix.number).is_some();
        if !fits {
            let time = jiff::Timestamp::from_millisecond(ms)
                .map_or_else(|_| ms.to_string(), |time| time.to_string());
            left_out.add(fix.number, &format!("its time {time} does not fit the others"));
        }
        fits
    });
}

/// The indices of the longest subsequence whose times never fall, last first.
fn longest_in_order(timed: &[(usize, i64)]) -> Vec<usize> {
    // ends[n]: the last item of the subsequence of n + 1 times that ends earliest;
    // before[i]: the predecessor of i.
    let mut ends: Vec<usize> = Vec::new();
    let mut before = vec![None; timed.len()];
    for (i, (_, ms)) in timed.iter().enumerate() {
        let length = ends.partition_point(|end| timed[*end].1 <= *ms);
        before[i] = length.checked_sub(1).map(|shorter| ends[shorter]);
        match ends.get_mut(length) {
            Some(end) => *end = i,
            None => ends.push(i),
        }
    }
    std::iter::successors(ends.last().copied(), |i| before[*i]).map(|i| timed[i].0).collect()
}

/// The drive through these points, and whether a pause was cut out of it. Points between
/// two times are spaced by distance; elsewhere the drive uses a speed.
pub(super) fn stops(fixes: &[Fix], speed_kmh: Option<u16>) -> (Vec<Stop>, bool) {
    let metres_per_ms = f64::from(speed_kmh.unwrap_or(SPEED_KMH)) / 3_600.0;
    let mut steps_ms = vec![0.0; fixes.len()];
    for (step, [before, after]) in steps_ms[1..].iter_mut().zip(fixes.array_windows()) {
        *step = before.point.distance_m(after.point) / metres_per_ms;
    }
    let mut is_cut = false;
    let timed = fixes.iter().enumerate().filter_map(|(i, fix)| Some((i, fix.ms?)));
    let timed: Vec<(usize, i64)> = timed.filter(|_| speed_kmh.is_none()).collect();
    for &[(from, left), (to, reached)] in timed.array_windows() {
        let recorded = reached.saturating_sub(left);
        if !(0..=PAUSE_MAX_MS).contains(&recorded) {
            is_cut |= recorded > 0;
            continue;
        }
        #[expect(clippy::cast_precision_loss, reason = "at most six hours")]
        let recorded = recorded as f64;
        let steps = &mut steps_ms[from + 1..=to];
        let driven: f64 = steps.iter().sum();
        if driven > 0.0 {
            steps.iter_mut().for_each(|step| *step *= recorded / driven);
        } else {
            steps[0] = recorded;
        }
    }
    let mut at_ms = 0.0;
    let stops = fixes.iter().zip(steps_ms).map(|(fix, step)| {
        at_ms += step;
        #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "at most 2e16 ms")]
        let at_ms = at_ms.round() as u64;
        Stop { at_ms, point: fix.point }
    });
    (stops.collect(), is_cut)
}
