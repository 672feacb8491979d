//! The hashes of the protocol other than statement ids (P2.6, P2.7) and the proof of
//! work (P16.6).

use hailmesh_types::{AgreementId, Hash, PublicKey, StatementId, Tariff, Timestamp};
use sha2::{Digest, Sha256};

use crate::codec::{self, codes};
use crate::place::short_card;
use crate::{NetworkId, Opening};

/// How long a proof of work is valid, milliseconds.
const POW_PERIOD_MS: u64 = 3_600_000;

codes! {
    /// The purpose of a commitment.
    pub enum Purpose {
        /// The exact pickup, in a CONFIRM.
        Pickup = 1 "pickup",
        /// The exact destination, in a CONFIRM.
        Drop = 2 "drop",
        /// The vehicle, in an ACCEPT or a CREDENTIAL.
        Vehicle = 3 "vehicle",
        /// The passenger's contact card, in the opening of the pickup.
        Contact = 4 "contact",
    }
}

/// SHA-256 over prefix, a zero byte and the content (P2.7).
#[must_use]
pub fn prefixed(prefix: &str, content: &[&[u8]]) -> [u8; 32] {
    let mut hasher = Sha256::new_with_prefix(prefix.as_bytes());
    hasher.update([0]);
    for part in content {
        hasher.update(part);
    }
    hasher.finalize().into()
}

/// The id of the agreement that a REQUEST, an ACCEPT and its CONFIRM make (P2.6).
#[must_use]
pub fn agreement_id(request: &StatementId, accept: &StatementId) -> AgreementId {
    let content: [&[u8]; 2] = [request.as_bytes(), accept.as_bytes()];
    AgreementId::from_bytes(prefixed("hailmesh-agreement-v1", &content))
}

/// The hash of a tariff, as an ACCEPT names it.
#[must_use]
pub fn tariff_hash(tariff: &Tariff) -> Hash {
    Hash::from_bytes(prefixed("hailmesh-tariff-v1", &[&codec::encode::<Tariff>(tariff)]))
}

/// The hash of the boarding secret, as a CONFIRM names it.
#[must_use]
pub fn board_hash(secret: &[u8; 16]) -> Hash {
    Hash::from_bytes(prefixed("hailmesh-board-v1", &[secret]))
}

/// The salted commitment to an opening. For a card it commits to the [short form](short_form).
#[must_use]
pub fn commit(purpose: Purpose, opening: &Opening) -> Hash {
    salted(purpose, short_form(purpose, opening).as_ref().unwrap_or(opening))
}

/// The opening of a card for readers that count bytes, if the card is too long for them (P5.3). Its salt is
/// the hash of the whole card, so one commitment binds both forms.
#[must_use]
pub fn short_form(purpose: Purpose, opening: &Opening) -> Option<Opening> {
    let content = short_card(purpose, opening)?;
    Some(Opening { salt: *salted(purpose, opening).as_bytes(), content })
}

fn salted(purpose: Purpose, opening: &Opening) -> Hash {
    let content: [&[u8]; 3] = [&[purpose.code()], &opening.salt, &opening.content];
    Hash::from_bytes(prefixed("hailmesh-commit-v1", &content))
}

/// Whether a proof of work has `bits` leading zero bits (P16.6). `cell` is the index of
/// the resolution-7 parent in an offer and 0 in a REQUEST.
#[must_use]
pub fn pow_ok(
    network: NetworkId,
    signer: &PublicKey,
    cell: u64,
    issued: Timestamp,
    pow: &[u8; 8],
    bits: u8,
) -> bool {
    pow_search(network, signer, cell, issued, bits, u64::from_be_bytes(*pow), 1).is_some()
}

/// Searches for a proof of work among `tries` candidates, beginning with `first`. With 20
/// bits it needs a million tries on average, some tenths of a second.
#[must_use]
pub fn pow_search(
    network: NetworkId,
    signer: &PublicKey,
    cell: u64,
    issued: Timestamp,
    bits: u8,
    first: u64,
    tries: u64,
) -> Option<[u8; 8]> {
    pow_solve(&pow_challenge(network, signer, cell, issued), bits, first, tries)
}

/// All that a proof of work hashes before its candidate.
#[must_use]
pub fn pow_challenge(network: NetworkId, signer: &PublicKey, cell: u64, issued: Timestamp) -> Vec<u8> {
    let (cell, period) = (cell.to_be_bytes(), (issued.as_millis() / POW_PERIOD_MS).to_be_bytes());
    [&b"hailmesh-pow-v1\0"[..], network.as_bytes(), signer.as_bytes(), &cell, &period].concat()
}

/// Searches for a proof of work for a [`pow_challenge`]. The first block is hashed once, which halves the work.
#[must_use]
pub fn pow_solve(challenge: &[u8], bits: u8, first: u64, tries: u64) -> Option<[u8; 8]> {
    let midstate = Sha256::new_with_prefix(challenge);
    (0..tries)
        .map(|n| first.wrapping_add(n).to_be_bytes())
        .find(|pow| leading_zeros(&midstate.clone().chain_update(pow).finalize().into()) >= u32::from(bits))
}

fn leading_zeros(bytes: &[u8; 32]) -> u32 {
    let whole = bytes.iter().take_while(|byte| **byte == 0).count();
    let rest = bytes.get(whole).map_or(0, |byte| byte.leading_zeros());
    // A hash has 32 bytes.
    u32::try_from(whole).unwrap_or(u32::MAX) * 8 + rest
}
