//! Migrates a journal of the first format to that of migration 0001.
//!
//! The first format has a migration 0001 of its own, with a lower bound on fares, and it keeps
//! name, phone and note inside the opening of the pickup. SQL cannot split an opening, and
//! other journals need no change, so this is not a numbered migration.

use hailmesh_market::journal::SecretPurpose;
use hailmesh_wire::{ContactCard, Opening, PickupPlace};
use minicbor::{Decoder, Encoder};

use super::read::Columns;
use super::{Connection, Value};
use crate::Error;
use crate::native::migrations::Migrations;

/// Bytes of the salt with which a stored opening begins.
const SALT_BYTES: usize = 32;

/// Migrates in one transaction. After an error the caller closes the connection, which
/// takes all of it back.
pub(crate) async fn migrate<C: Connection>(c: &mut C, what: &str, known: &Migrations) -> Result<(), Error> {
    c.begin().await?;
    c.execute_all(known.first_release_sql).await?;
    let [pickup, contact] =
        [SecretPurpose::Pickup, SecretPurpose::Contact].map(|purpose| Value::from(i64::from(purpose as u8)));
    for row in c.fetch("SELECT key, lane, slot, bytes FROM secrets WHERE purpose = $1", &[pickup]).await? {
        let mut columns = Columns::new(what, "secrets", row);
        let key = columns.array::<32>()?;
        let [lane, slot]: [i64; 2] = [columns.number()?, columns.number()?];
        // An opening of another form stays as it is: nothing can show it.
        let Some([place, card]) = split(&columns.bytes()?) else { continue };
        let sql = "INSERT INTO secrets (key, lane, slot, purpose, bytes) \
                   VALUES ($1, $2, $3, $4, $5), ($1, $2, $3, $6, $7) \
                   ON CONFLICT (key, lane, slot, purpose) DO UPDATE SET bytes = excluded.bytes";
        let (place, card) = (place.as_slice().into(), card.as_slice().into());
        c.execute(sql, &[(&key).into(), lane.into(), slot.into(), pickup, place, contact, card]).await?;
    }
    c.execute("UPDATE _sqlx_migrations SET checksum = $1 WHERE version = 1", &[known.checksum(1).into()])
        .await?;
    c.commit().await?;
    tracing::info!(store = what, "migrated the journal of an earlier release");
    Ok(())
}

/// The stored openings of pickup and contact (P5.3), from a salt and
/// `[lat, lon, name, phone, note, peer, addrs?]`.
///
/// The salt goes with the contact. The CONFIRM commits to salt, place and contact together,
/// so a salt that outlived an erased contact would let a reader test guesses of the phone
/// number. The pickup gets zeros for its salt and for its commitment to the contact.
fn split(stored: &[u8]) -> Option<[Vec<u8>; 2]> {
    let (salt, content) = stored.split_first_chunk::<SALT_BYTES>()?;
    let mut input = Decoder::new(content);
    let fields = input.array().ok()??;
    let mut take = |count: usize| {
        let start = input.position();
        (0..count).try_for_each(|_| input.skip()).ok()?;
        content.get(start..input.position())
    };
    let (point, texts) = (take(2)?, take(3)?);
    let node = content.get(input.position()..)?;

    let mut place = Encoder::new(Vec::new());
    place.array(fields.checked_sub(2)?).ok()?.writer_mut().extend(point);
    place.bytes(&[0; 32]).ok()?.writer_mut().extend(node);
    let place = Opening { salt: [0; SALT_BYTES], content: place.into_writer() };
    PickupPlace::from_opening(&place).ok()?;

    let mut card = Encoder::new(Vec::new());
    card.array(3).ok()?.writer_mut().extend(texts);
    let card = Opening { salt: *salt, content: card.into_writer() };
    ContactCard::from_opening(&card).ok()?;
    Some([place, card].map(|opening| [opening.salt.as_slice(), &opening.content].concat()))
}
