//! Secrets, serials and codes.

use crate::error::{OfficeError, Result};

/// No two of these look alike, and none looks like a character that is left out, such as O and 0.
const CODE_CHARACTERS: &[u8] = b"3479ACDEFHJKMNPRTWXY";
const CODE_LENGTH: usize = 6;

pub(crate) fn bytes<const N: usize>() -> Result<[u8; N]> {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes)
        .map_err(|error| OfficeError::Machine(format!("no random numbers: {error}")))?;
    Ok(bytes)
}

pub(crate) fn token() -> Result<String> {
    Ok(data_encoding::HEXLOWER.encode(&bytes::<32>()?))
}

pub(crate) fn code() -> Result<String> {
    let character = |byte: u8| char::from(CODE_CHARACTERS[usize::from(byte) % CODE_CHARACTERS.len()]);
    Ok(bytes::<CODE_LENGTH>()?.into_iter().map(character).collect())
}
