//! Bounds the connections of strangers. At the limit, the address with the most connections loses its oldest,
//! so a flood from one address evicts only its own.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv6Addr};
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use tokio_util::sync::CancellationToken;

/// Gives out a bounded number of permits.
#[derive(Debug, Clone)]
pub struct ConnectionLimiter {
    limit: usize,
    permits: Arc<Mutex<Permits>>,
}

#[derive(Debug, Default)]
struct Permits {
    next: u64,
    taken: BTreeMap<u64, CancellationToken>,
    by_address: BTreeMap<IpAddr, BTreeSet<u64>>,
}

/// The right to keep one connection. Dropping it frees its place.
#[derive(Debug)]
pub struct Permit {
    limiter: ConnectionLimiter,
    address: IpAddr,
    number: u64,
    evicted: CancellationToken,
}

/// What counts as one address: one person has a whole /48 at no cost.
pub fn household(from: IpAddr) -> IpAddr {
    match from.to_canonical() {
        IpAddr::V6(v6) => Ipv6Addr::from_bits(v6.to_bits() >> 80 << 80).into(),
        v4 => v4,
    }
}

impl ConnectionLimiter {
    /// A limiter of so many permits at a time.
    pub fn new(limit: usize) -> Self {
        Self { limit, permits: Arc::default() }
    }

    /// A permit for this address. At the limit, it evicts another one.
    pub fn acquire(&self, from: IpAddr) -> Permit {
        let address = household(from);
        let mut permits = self.locked();
        if permits.taken.len() >= self.limit {
            let oldest = permits
                .by_address
                .iter()
                .filter_map(|(at, all)| Some((all.len(), Reverse(*all.first()?), *at)));
            if let Some((_, Reverse(number), at)) = oldest.max() {
                permits.free(at, number);
            }
        }
        let (number, evicted) = (permits.next, CancellationToken::new());
        permits.next += 1;
        permits.taken.insert(number, evicted.clone());
        permits.by_address.entry(address).or_default().insert(number);
        Permit { limiter: self.clone(), address, number, evicted }
    }

    fn locked(&self) -> MutexGuard<'_, Permits> {
        self.permits.lock()
    }
}

impl Permits {
    fn free(&mut self, address: IpAddr, number: u64) {
        let Some(evicted) = self.taken.remove(&number) else { return };
        evicted.cancel();
        if self.by_address.get_mut(&address).is_some_and(|all| all.remove(&number) && all.is_empty()) {
            self.by_address.remove(&address);
        }
    }
}

impl Permit {
    /// Whether a newer permit has taken the place of this one.
    pub fn is_evicted(&self) -> bool {
        self.evicted.is_cancelled()
    }

    /// Runs `work` until it ends or the permit is evicted.
    pub async fn run(&self, work: impl Future) {
        self.evicted.run_until_cancelled(work).await;
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        self.limiter.locked().free(self.address, self.number);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_flood_evicts_only_its_own_connections() {
        let limiter = ConnectionLimiter::new(4);
        let honest = limiter.acquire("192.0.2.1".parse().unwrap());
        let flood: Vec<Permit> =
            (0..9).map(|n| limiter.acquire(format!("2001:db8:0:{n}::1").parse().unwrap())).collect();
        let kept: Vec<bool> = flood.iter().map(|permit| !permit.evicted.is_cancelled()).collect();
        assert_eq!(kept, [false, false, false, false, false, false, true, true, true]);
        assert!(!honest.evicted.is_cancelled());
        drop((honest, flood));
        assert!(limiter.locked().taken.is_empty() && limiter.locked().by_address.is_empty());
    }
}
