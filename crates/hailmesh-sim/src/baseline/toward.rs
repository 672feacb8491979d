//! Where idle cars go.

/// A rider who is this much farther away draws half as many cars, milliseconds.
const HALF_WEIGHT_DRIVE_MS: u32 = 280_000;
/// A rider farther away than this draws no car, milliseconds.
const DRIVE_MAX_MS: u32 = 1_200_000;

/// The rider toward whom an idle car drives, as an index into `drives_ms`; none: it stays.
///
/// `drives_ms` are the car's drives to all who wait. Of `idle` cars about as many set out
/// as people wait, each toward one whom it draws, near ones more often than far ones. So
/// cars need not agree with each other, and do not all go to the same place. `drawn` is a
/// number of which all 64 bits are random.
pub(super) fn toward(drives_ms: &[u32], idle: usize, drawn: u64) -> Option<usize> {
    let (sets_out, which) = (drawn >> 32, drawn & u64::from(u32::MAX));
    if sets_out * idle as u64 >= (drives_ms.len() as u64) << 32 {
        return None;
    }
    let all: u64 = drives_ms.iter().map(|&ms| weight(ms)).sum();
    let mut left = (which * all) >> 32;
    drives_ms.iter().position(|&ms| {
        let is_drawn = left < weight(ms);
        left = left.saturating_sub(weight(ms));
        is_drawn
    })
}

/// Halves with every [`HALF_WEIGHT_DRIVE_MS`], in whole numbers, so that all machines agree.
fn weight(ms: u32) -> u64 {
    if ms > DRIVE_MAX_MS {
        return 0;
    }
    let (halves, rest) = (ms / HALF_WEIGHT_DRIVE_MS, u64::from(ms % HALF_WEIGHT_DRIVE_MS));
    (1_024 - 512 * rest / u64::from(HALF_WEIGHT_DRIVE_MS)) >> halves
}

#[cfg(test)]
mod tests {
    use super::*;

    /// How many of 10,000 cars go to each rider, and how many stay.
    fn shares(drives_ms: &[u32], idle: usize) -> (Vec<u32>, u32) {
        let (mut went, mut stayed) = (vec![0; drives_ms.len()], 0);
        let mut drawn = 0_u64;
        for _ in 0..10_000 {
            // Steps of the golden ratio are spread evenly, in both halves of the number.
            drawn = drawn.wrapping_add(0x9e37_79b9_7f4a_7c15);
            match toward(drives_ms, idle, drawn) {
                Some(rider) => went[rider] += 1,
                None => stayed += 1,
            }
        }
        (went, stayed)
    }

    #[test]
    fn near_riders_draw_more_cars_and_the_farthest_none() {
        let (went, stayed) =
            shares(&[0, HALF_WEIGHT_DRIVE_MS, 2 * HALF_WEIGHT_DRIVE_MS, DRIVE_MAX_MS + 1], 4);
        assert_eq!((stayed, went[3]), (0, 0));
        for (found, expected) in went.iter().zip([5_714_u32, 2_857, 1_429]) {
            assert!(expected.abs_diff(*found) < 150, "{went:?}");
        }
    }

    #[test]
    fn as_many_cars_set_out_as_people_wait() {
        let (_, stayed) = shares(&[60_000, 60_000], 10);
        assert!(stayed.abs_diff(8_000) < 150, "{stayed}");
        assert_eq!(shares(&[60_000; 3], 2).1, 0);
    }

    #[test]
    fn cars_stay_without_waiting_riders() {
        assert_eq!(toward(&[], 5, 0), None);
        assert_eq!(toward(&[DRIVE_MAX_MS + 1], 1, 0), None);
        assert_eq!(toward(&[DRIVE_MAX_MS], 1, u64::MAX), Some(0));
    }
}
