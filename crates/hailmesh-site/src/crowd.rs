//! A bounded number of seats that strangers take. When all are taken, the address with the most gives up its
//! oldest, so a flood from one place pushes out only itself.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv6Addr};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio_util::sync::CancellationToken;

#[derive(Debug, Clone)]
pub(crate) struct Crowd {
    most: usize,
    seats: Arc<Mutex<Seats>>,
}

#[derive(Debug, Default)]
struct Seats {
    next: u64,
    taken: BTreeMap<u64, CancellationToken>,
    by_address: BTreeMap<IpAddr, BTreeSet<u64>>,
}

/// It is free again when this is dropped.
#[derive(Debug)]
pub(crate) struct Seat {
    crowd: Crowd,
    address: IpAddr,
    number: u64,
    lost: CancellationToken,
}

impl Crowd {
    pub(crate) fn new(most: usize) -> Self {
        Self { most, seats: Arc::default() }
    }

    pub(crate) fn seat(&self, from: IpAddr) -> Seat {
        // One person has a whole /48 at no cost.
        let address = match from.to_canonical() {
            IpAddr::V6(v6) => Ipv6Addr::from_bits(v6.to_bits() >> 80 << 80).into(),
            v4 => v4,
        };
        let mut seats = self.locked();
        if seats.taken.len() >= self.most {
            let oldest = seats
                .by_address
                .iter()
                .filter_map(|(at, all)| Some((all.len(), Reverse(*all.first()?), *at)));
            if let Some((_, Reverse(number), at)) = oldest.max() {
                seats.free(at, number);
            }
        }
        let (number, lost) = (seats.next, CancellationToken::new());
        seats.next += 1;
        seats.taken.insert(number, lost.clone());
        seats.by_address.entry(address).or_default().insert(number);
        Seat { crowd: self.clone(), address, number, lost }
    }

    fn locked(&self) -> MutexGuard<'_, Seats> {
        self.seats.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Seats {
    fn free(&mut self, address: IpAddr, number: u64) {
        let Some(lost) = self.taken.remove(&number) else { return };
        lost.cancel();
        if self.by_address.get_mut(&address).is_some_and(|all| all.remove(&number) && all.is_empty()) {
            self.by_address.remove(&address);
        }
    }
}

impl Seat {
    /// Does the work, unless the seat is lost first.
    pub(crate) async fn keep_for(&self, work: impl Future) {
        self.lost.run_until_cancelled(work).await;
    }
}

impl Drop for Seat {
    fn drop(&mut self) {
        self.crowd.locked().free(self.address, self.number);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_flood_pushes_out_only_itself() {
        let crowd = Crowd::new(4);
        let honest = crowd.seat("192.0.2.1".parse().unwrap());
        let flood: Vec<Seat> =
            (0..9).map(|n| crowd.seat(format!("2001:db8:0:{n}::1").parse().unwrap())).collect();
        let kept: Vec<bool> = flood.iter().map(|seat| !seat.lost.is_cancelled()).collect();
        assert_eq!(kept, [false, false, false, false, false, false, true, true, true]);
        assert!(!honest.lost.is_cancelled());
        drop((honest, flood));
        assert!(crowd.locked().taken.is_empty() && crowd.locked().by_address.is_empty());
    }
}
