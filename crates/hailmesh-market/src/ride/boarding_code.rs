//! The boarding secret as 26 characters of Crockford's base 32, for a QR code (P8.6).
//!
//! `rider/accept.rs` makes the secret and its code of six digits; `rider/ride.rs` checks the code.

const ALPHABET: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";

/// The 26 characters that stand for a boarding secret.
#[must_use]
pub fn write_boarding_secret(secret: &[u8; 16]) -> String {
    let number = u128::from_be_bytes(*secret);
    let digit = |place: u32| {
        let index = usize::try_from((number >> (5 * place)) & 31).unwrap_or(0);
        char::from(ALPHABET[index])
    };
    (0..26).rev().map(digit).collect()
}

/// The boarding secret that 26 characters stand for; I, L and O are read as 1, 1 and 0.
pub(crate) fn read_boarding_secret(text: &str) -> Option<[u8; 16]> {
    if text.len() != 26 {
        return None;
    }
    let mut number: u128 = 0;
    for (place, c) in text.bytes().enumerate() {
        let c = match c.to_ascii_uppercase() {
            b'I' | b'L' => b'1',
            b'O' => b'0',
            other => other,
        };
        let digit = ALPHABET.iter().position(|known| *known == c)?;
        if place == 0 && digit > 7 {
            return None;
        }
        number = (number << 5) | u128::try_from(digit).ok()?;
    }
    Some(number.to_be_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn boarding_secrets_round_trip_as_text() {
        for secret in [[0; 16], [0xff; 16], *b"sixteen bytes ok"] {
            let text = write_boarding_secret(&secret);
            assert_eq!(text.len(), 26);
            assert_eq!(read_boarding_secret(&text), Some(secret));
            assert_eq!(read_boarding_secret(&text.to_lowercase()), Some(secret));
        }
        assert_eq!(read_boarding_secret(&"Z".repeat(26)), None, "more than 128 bits");
        assert_eq!(read_boarding_secret("short"), None);
    }
}
