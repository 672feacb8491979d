//! Erases other people's contact details.

use std::collections::BTreeSet;

use hailmesh_market::journal::{RideId, SecretPurpose};
use hailmesh_types::Role;

use super::read::Columns;
use super::{Connection, Value};
use crate::contacts::LASTING_SECRETS;
use crate::rows::int;
use crate::{EndedRides, Error};

/// The contact details in rides from $3 to $4 all of whose slots ended before $5. $1 is
/// the purpose of a passenger's, $2 of a car's in a rider's slots, $6 of personal notes. Slots of the role $7
/// lose every secret but $8 to $10.
const CONTACTS_QUERY: &str = "SELECT s.ride, s.key, s.lane, s.slot, t.purpose FROM slots AS s JOIN secrets AS t \
     ON t.key = s.key AND t.lane = s.lane AND t.slot = s.slot \
     WHERE (t.purpose IN ($1, $6) OR (t.purpose = $2 AND s.role = 2) \
     OR (s.role = $7 AND t.purpose NOT IN ($8, $9, $10))) \
     AND s.ride BETWEEN $3 AND $4 \
     AND NOT EXISTS (SELECT 1 FROM slots AS other WHERE other.ride = s.ride \
     AND (other.ended_at IS NULL OR other.ended_at >= $5))";

/// Deletes them in the current transaction, and returns the rides that had some.
pub(super) async fn erase<C: Connection>(
    c: &mut C,
    what: &str,
    rides: EndedRides,
    spared: &[RideId],
) -> Result<Vec<RideId>, Error> {
    let purpose = |role| Value::from(i64::from(SecretPurpose::of_counterparty(role) as u8));
    let notes = Value::from(i64::from(SecretPurpose::PersonalNotes as u8));
    let [first, last] = rides.ids().map(RideId::to_bytes);
    let before = int(rides.before_ms())?;
    let emptied: i64 = if rides.takes_all_secrets() { 2 } else { 0 };
    let values = [
        purpose(Role::Driver),
        purpose(Role::Rider),
        (&first).into(),
        (&last).into(),
        before.into(),
        notes,
        emptied.into(),
    ];
    let lasting = LASTING_SECRETS.map(|purpose| Value::from(i64::from(purpose as u8)));
    let values: Vec<_> = values.into_iter().chain(lasting).collect();
    let mut erased = BTreeSet::new();
    for row in c.fetch(CONTACTS_QUERY, &values).await? {
        let mut columns = Columns::new(what, "secrets", row);
        let ride = RideId::from_bytes(columns.array()?);
        if spared.contains(&ride) {
            continue;
        }
        let key = columns.array::<32>()?;
        let [lane, slot, purpose]: [i64; 3] = [columns.number()?, columns.number()?, columns.number()?];
        let sql = "DELETE FROM secrets WHERE key = $1 AND lane = $2 AND slot = $3 AND purpose = $4";
        c.execute(sql, &[(&key).into(), lane.into(), slot.into(), purpose.into()]).await?;
        erased.insert(ride);
    }
    for table in tables_with_traces(!erased.is_empty()) {
        c.rewrite(table).await?;
    }
    Ok(erased.into_iter().collect())
}

/// The tables whose files may hold deleted contact details. An order deletes its own as it ends.
pub(super) const fn tables_with_traces(has_erased_secrets: bool) -> &'static [&'static str] {
    if has_erased_secrets { &["open_orders", "secrets"] } else { &["open_orders"] }
}
