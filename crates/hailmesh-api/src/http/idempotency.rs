//! Idempotency keys: a repeated request does not make a second ride.

use axum::http::HeaderMap;

use crate::schemas::{Code, Problem};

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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_is_one_visible_word() {
        for key in ["", "a b"] {
            let headers = HeaderMap::from_iter([("idempotency-key".parse().unwrap(), key.parse().unwrap())]);
            assert_eq!(key_of(&headers).unwrap_err().code, Code::BadParameter);
        }
    }
}
