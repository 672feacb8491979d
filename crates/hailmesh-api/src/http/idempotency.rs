//! Idempotency keys: a repeated request does not make a second ride.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, PoisonError};

use axum::http::HeaderMap;
use hailmesh_node::market::RideId;
use sha2::{Digest, Sha256};
use tokio::sync::OnceCell;

use crate::schemas::{Code, Problem};

/// Most keys that are stored; the oldest one is removed first.
const KEYS_MAX: usize = 1_024;
/// Longest key.
const KEY_BYTES_MAX: usize = 128;

/// The key of a request.
pub(crate) fn key_of(headers: &HeaderMap) -> Result<&str, Problem> {
    let key = headers.get("idempotency-key").map(|value| value.to_str().unwrap_or_default());
    let key = key.ok_or_else(|| {
        Problem::new(Code::IdempotencyKeyMissing, "send a new random Idempotency-Key with every new request")
    })?;
    if key.is_empty() || key.len() > KEY_BYTES_MAX || !key.bytes().all(|byte| byte.is_ascii_graphic()) {
        return Err(Problem::new(
            Code::BadParameter,
            format!("Idempotency-Key {key:?}: expected 1 to {KEY_BYTES_MAX} visible ASCII characters"),
        ));
    }
    Ok(key)
}

pub(crate) fn reused(key: &str) -> Problem {
    Problem::new(
        Code::IdempotencyKeyReused,
        format!("Idempotency-Key {key:?} came with another body before: use a new key"),
    )
}

/// The keys seen since the node started.
#[derive(Debug, Default)]
pub(crate) struct IdempotencyKeys(Mutex<KeyTable>);

#[derive(Debug, Default)]
struct KeyTable {
    entries: BTreeMap<String, Arc<Entry>>,
    oldest_first: VecDeque<String>,
}

/// The request of a key.
#[derive(Debug)]
pub(crate) struct Entry {
    body: [u8; 32],
    /// Set by the first request; others with the same key wait for it. It stays empty when
    /// the command fails, so that a retry runs the command again.
    pub(crate) ride: OnceCell<RideId>,
}

impl IdempotencyKeys {
    /// The entry of a key, made if it is new.
    ///
    /// # Errors
    /// When the key came with another body before.
    pub(crate) fn entry(&self, key: &str, body: &[u8]) -> Result<Arc<Entry>, Problem> {
        let body: [u8; 32] = Sha256::digest(body).into();
        let mut inner = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(entry) = inner.entries.get(key) {
            return if entry.body == body { Ok(Arc::clone(entry)) } else { Err(reused(key)) };
        }
        if inner.entries.len() >= KEYS_MAX
            && let Some(oldest) = inner.oldest_first.pop_front()
        {
            inner.entries.remove(&oldest);
        }
        let entry = Arc::new(Entry { body, ride: OnceCell::new() });
        inner.entries.insert(key.to_owned(), Arc::clone(&entry));
        inner.oldest_first.push_back(key.to_owned());
        Ok(entry)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_key_one_body() {
        let table = IdempotencyKeys::default();
        let first = table.entry("a", b"{}").unwrap();
        assert!(Arc::ptr_eq(&first, &table.entry("a", b"{}").unwrap()));
        assert_eq!(table.entry("a", b"{ }").unwrap_err().code, Code::IdempotencyKeyReused);
        for key in ["", "a b"] {
            let headers = HeaderMap::from_iter([("idempotency-key".parse().unwrap(), key.parse().unwrap())]);
            assert_eq!(key_of(&headers).unwrap_err().code, Code::BadParameter);
        }
    }

    #[test]
    fn the_table_is_bounded_and_forgets_the_oldest() {
        let table = IdempotencyKeys::default();
        for number in 0..=KEYS_MAX {
            table.entry(&number.to_string(), b"x").unwrap();
        }
        assert_eq!(table.0.lock().unwrap().entries.len(), KEYS_MAX);
        // Key 0 is removed, so another body is no conflict any more.
        assert!(table.entry("0", b"y").is_ok());
        assert!(table.entry(&KEYS_MAX.to_string(), b"y").is_err());
    }
}
