//! Random secrets.

use hailmesh_types::Message;

use crate::error::Error;

pub(crate) fn random<const N: usize>() -> Result<[u8; N], Error> {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).map_err(|error| Error::WrongState(Message::plain(error)))?;
    Ok(bytes)
}
