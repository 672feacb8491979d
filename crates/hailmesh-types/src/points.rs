//! A per-thread cache of validated public keys.
//!
//! Decompressing a key takes a tenth of the time of a signature check, and a node reads the same keys
//! again and again. That a key is valid takes 33 bytes to remember, so it is known of many. Its point
//! takes 200 bytes, and is kept only of the last few: a signature is checked right after its key is read.

use std::cell::RefCell;

use ed25519_dalek::VerifyingKey;

/// Room for points, and for valid keys at first.
const ROOM: usize = 64;
/// The most room for valid keys: 528 KiB, for a thread that has read some thousands.
const ROOM_MAX: usize = 16_384;

/// Each key has one slot in each table, and the next key of that slot replaces it. An attacker who
/// makes keys for one slot only causes cache misses.
struct Known {
    points: Vec<Option<VerifyingKey>>,
    /// The table of valid keys, which doubles when half full.
    valid: Vec<Option<[u8; 32]>>,
    taken: usize,
}

impl Known {
    fn note_valid(&mut self, bytes: [u8; 32]) {
        let room = self.valid.len();
        if self.taken >= room / 2 && room < ROOM_MAX {
            for known in std::mem::replace(&mut self.valid, vec![None; 2 * room]).into_iter().flatten() {
                self.valid[slot(&known, 2 * room)] = Some(known);
            }
        }
        let slot = slot(&bytes, self.valid.len());
        self.taken += usize::from(self.valid[slot].replace(bytes).is_none());
    }
}

fn slot(bytes: &[u8; 32], room: usize) -> usize {
    usize::from(u16::from_le_bytes([bytes[0], bytes[1]])) % room
}

thread_local! {
    static KNOWN: RefCell<Known> =
        RefCell::new(Known { points: vec![None; ROOM], valid: vec![None; ROOM], taken: 0 });
}

/// Whether [`remembered`] has found a point for these bytes lately.
pub(crate) fn is_known(bytes: &[u8; 32]) -> bool {
    KNOWN.with_borrow(|known| known.valid[slot(bytes, known.valid.len())] == Some(*bytes))
}

/// The point of these bytes, from the cache or from `find`. Keys that `find` refuses are
/// not cached.
pub(crate) fn remembered<E>(
    bytes: &[u8; 32],
    find: impl FnOnce() -> Result<VerifyingKey, E>,
) -> Result<VerifyingKey, E> {
    let slot = slot(bytes, ROOM);
    if let Some(key) = KNOWN.with_borrow(|known| known.points[slot].filter(|key| key.as_bytes() == bytes)) {
        return Ok(key);
    }
    let key = find()?;
    KNOWN.with_borrow_mut(|known| {
        known.points[slot] = Some(key);
        known.note_valid(*bytes);
    });
    Ok(key)
}

#[cfg(test)]
mod tests {
    use ed25519_dalek::SigningKey;

    use super::*;

    fn key(number: u64) -> VerifyingKey {
        let mut seed = [0; 32];
        seed[..8].copy_from_slice(&number.to_le_bytes());
        SigningKey::from_bytes(&seed).verifying_key()
    }

    /// Asks for a key and says whether the cache missed.
    fn is_found_anew(key: VerifyingKey) -> bool {
        let mut anew = false;
        let found = remembered(key.as_bytes(), || {
            anew = true;
            Ok::<_, ()>(key)
        });
        assert_eq!(found, Ok(key));
        anew
    }

    #[test]
    fn a_key_is_found_once_until_another_takes_its_place() {
        let first = key(1);
        let slot = |key: &VerifyingKey| key.as_bytes()[..2].to_vec();
        let same_slot = |other: &VerifyingKey| *other != first && slot(other) == slot(&first);
        let second = (2..).map(key).find(same_slot).unwrap();
        assert!(is_found_anew(first) && !is_found_anew(first));
        assert!(is_found_anew(second) && !is_found_anew(second));
        assert!(is_found_anew(first), "the slot is of one key");
    }

    #[test]
    fn most_keys_stay_known_and_no_other_is() {
        assert!((0..1_000).map(key).all(is_found_anew));
        let known = |numbers: std::ops::Range<u64>| numbers.filter(|n| is_known(key(*n).as_bytes())).count();
        assert!(known(0..1_000) > 600, "{}", known(0..1_000));
        assert_eq!(known(1_000..2_000), 0);
        assert!(!is_known(&[0; 32]));
    }

    #[test]
    fn what_is_refused_is_refused_again() {
        let bytes = *key(3).as_bytes();
        for _ in 0..2 {
            assert_eq!(remembered(&bytes, || Err("no")), Err("no"));
            assert!(!is_known(&bytes));
        }
        assert!(is_found_anew(key(3)));
    }
}
