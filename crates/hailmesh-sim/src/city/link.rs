//! How long a message takes from one host to another, and whether it arrives.
//!
//! Every draw is a hash of the seed of the run and the name of the message. So it does not depend on
//! earlier draws.

use super::settings::Settings;
use crate::draws::Draws;

/// When copies of one frame arrive: none, one, or two when it was duplicated.
/// Milliseconds after it was sent.
pub(super) fn frame_delays(settings: &Settings, draws: &mut Draws) -> [Option<u32>; 2] {
    let (least, most) = settings.latency_ms;
    let first = (!draws.chance(settings.loss)).then(|| draws.between(least, most));
    let second = draws.chance(settings.duplication).then(|| draws.between(least, most.saturating_mul(2)));
    [first, second]
}

/// Whether nothing gets from one host to the other at this time.
pub(super) fn is_cut(settings: &Settings, seed: u64, from: u32, to: u32, at_ms: u64) -> bool {
    settings.partitions.iter().any(|partition| {
        let during = (partition.from_ms..partition.until_ms).contains(&at_ms);
        if !during {
            return false;
        }
        let side =
            |host: u32| Draws::of(seed, 0x5157, partition.from_ms, host.into()).unit() < partition.share;
        let (from, to) = (side(from), side(to));
        from != to && (!partition.one_way || from)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn draws_cover_their_inclusive_range() {
        let mut seen = [0_u32; 4];
        for number in 0..1_000 {
            let mut draws = Draws::of(7, number, 1, 2);
            seen[draws.between(10, 13) as usize - 10] += 1;
            let unit = draws.unit();
            assert!((0.0..1.0).contains(&unit));
        }
        assert!(seen.iter().all(|count| (200..300).contains(count)), "{seen:?}");
    }

    #[test]
    fn a_partition_cuts_only_between_its_sides_and_heals() {
        let partition =
            super::super::settings::Partition { from_ms: 100, until_ms: 200, share: 0.5, one_way: true };
        let settings = Settings { partitions: vec![partition], ..Settings::default() };
        let cut = |from, to, at| is_cut(&settings, 3, from, to, at);
        let (mut either, mut both) = (0, 0);
        for from in 0..40 {
            for to in 0..40 {
                assert!(!cut(from, to, 99) && !cut(from, to, 200));
                either += u32::from(cut(from, to, 150));
                both += u32::from(cut(from, to, 150) && cut(to, from, 150));
            }
        }
        assert!(either > 200, "{either}");
        assert_eq!(both, 0, "one way only");
    }
}
