//! What visitors keep at the site under a token, in memory. When it is full, the address with the most entries
//! loses its oldest.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::Duration;

use axum::http::StatusCode;
use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use hailmesh_listener::limiter::{ConnectionLimiter, Permit};
use hailmesh_node::wire::site::Token;
use tokio::time::Instant;

/// The status of a refused request, and why.
pub(crate) type Refusal = (StatusCode, &'static str);

/// So many bytes in base64url.
pub(crate) fn decode<const N: usize>(text: &str) -> Option<[u8; N]> {
    BASE64_URL_SAFE_NO_PAD.decode(text.trim_end_matches('=')).ok()?.try_into().ok()
}

pub(crate) fn token(text: &str) -> Result<Token, Refusal> {
    decode(text).ok_or((StatusCode::BAD_REQUEST, "A token is 16 bytes in base64url.\n"))
}

struct Entry<T> {
    value: T,
    expires: Instant,
    permit: Permit,
}

pub(crate) struct Table<T> {
    entries: BTreeMap<Token, Entry<T>>,
    limiter: ConnectionLimiter,
    lifetime: Duration,
}

impl<T> Table<T> {
    pub(crate) fn new(limit: usize, lifetime: Duration) -> Self {
        Self { entries: BTreeMap::new(), limiter: ConnectionLimiter::new(limit), lifetime }
    }

    pub(crate) fn get(&mut self, token: &Token, now: Instant) -> Option<&mut T> {
        self.entries.get_mut(token).filter(|entry| now < entry.expires).map(|entry| &mut entry.value)
    }

    /// The value under a token, or a new one. Its lifetime begins again.
    pub(crate) fn renew(
        &mut self,
        token: Token,
        from: IpAddr,
        now: Instant,
        new: impl FnOnce() -> T,
    ) -> &mut T {
        let known = self.entries.remove(&token).filter(|entry| now < entry.expires);
        let mut entry = known.unwrap_or_else(|| {
            self.sweep(now);
            let permit = self.limiter.acquire(from);
            self.sweep(now);
            Entry { value: new(), expires: now, permit }
        });
        entry.expires = now + self.lifetime;
        &mut self.entries.entry(token).or_insert(entry).value
    }

    pub(crate) fn remove(&mut self, token: &Token) {
        self.entries.remove(token);
    }

    pub(crate) fn all(&mut self, now: Instant) -> impl Iterator<Item = (Token, &mut T)> {
        self.sweep(now);
        self.entries.iter_mut().map(|(token, entry)| (*token, &mut entry.value))
    }

    fn sweep(&mut self, now: Instant) {
        self.entries.retain(|_, entry| now < entry.expires && !entry.permit.is_evicted());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_flood_evicts_only_its_own_entries_and_all_expire_unless_renewed() {
        let (hour, now) = (Duration::from_hours(1), Instant::now());
        let (mut table, honest) = (Table::new(3, hour), [192, 0, 2, 1].into());
        for n in 0..9 {
            table.renew([n; 16], if n == 0 { honest } else { [192, 0, 2, 2].into() }, now, || n);
        }
        assert_eq!(table.all(now).map(|(_, n)| *n).collect::<Vec<_>>(), [0, 7, 8]);
        assert_eq!(*table.renew([0; 16], honest, now + hour / 2, || 99), 0);
        assert_eq!(table.get(&[8; 16], now + hour), None);
        assert_eq!(table.all(now + hour).count(), 1);
    }
}
