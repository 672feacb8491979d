//! Erases other people's contact details.

use std::collections::BTreeSet;

use hailmesh_market::journal::{RideId, SecretPurpose};
use hailmesh_types::Role;

use super::read::{Columns, meta};
use super::write::set_meta;
use super::{Connection, Value};
use crate::contacts::LASTING_SECRETS;
use crate::fleet::FLEET_NODE;
use crate::rows::int;
use crate::{EndedRides, Error};

/// The contact details in the chosen rides from $3 to $4, all of whose slots ended before $5. $1 is
/// the purpose of a passenger's, $2 of a car's in a rider's slots, $6 of personal notes. Slots of the role $7
/// lose every secret but $8 to $10.
macro_rules! contacts_query {
    ($chosen:literal) => {
        concat!(
            "SELECT s.ride, s.key, s.lane, s.slot, t.purpose FROM slots AS s JOIN secrets AS t \
             ON t.key = s.key AND t.lane = s.lane AND t.slot = s.slot \
             WHERE (t.purpose IN ($1, $6) OR (t.purpose = $2 AND s.role = 2) \
                 OR (s.role = $7 AND t.purpose NOT IN ($8, $9, $10))) \
             AND NOT EXISTS (SELECT 1 FROM slots AS other WHERE other.ride = s.ride \
                 AND (other.ended_at IS NULL OR other.ended_at >= $5)) AND ",
            $chosen
        )
    };
}

const OF_NODE: &str = contacts_query!("$11 = '' AND s.ride BETWEEN $3 AND $4");
const OF_CAR: &str = contacts_query!("s.car = $11 AND s.car <> '' AND s.ride BETWEEN $3 AND $4");
/// Of the evicted rides, it looks only at those that have ended since $11.
const OF_FLEET: &str = contacts_query!(
    "$3 <= $4 AND s.seq IN (SELECT seq FROM slots WHERE is_evicted = 1 AND ended_at >= $11 AND ended_at < $5 \
     UNION ALL SELECT seq FROM slots WHERE car <> '' AND is_evicted = 0)"
);
/// In `meta`: the time before which the rides of a fleet have lost their details.
const ERASED_BEFORE: &str = "contacts_erased_before_ms";
/// Maximum number of slots in a fleet's journal whose secrets are rewritten. No car can sign meanwhile.
const REWRITTEN_SLOTS_MAX: i64 = 50_000;

/// The tables whose files may hold deleted contact details.
type Tables = &'static [&'static str];

/// Deletes them in the current transaction, and returns the rides that had some.
pub(super) async fn erase<C: Connection>(
    c: &mut C,
    what: &str,
    car: &str,
    rides: EndedRides,
    spared: &[RideId],
) -> Result<(Vec<RideId>, Tables), Error> {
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
    let (query, chosen) = match car {
        "" => (OF_NODE, car.into()),
        FLEET_NODE => {
            let since = meta(c, ERASED_BEFORE).await?.and_then(|ms| ms.try_into().ok());
            set_meta(c, ERASED_BEFORE, &before.to_be_bytes()).await?;
            (OF_FLEET, since.map_or(0, i64::from_be_bytes).into())
        }
        _ => (OF_CAR, car.into()),
    };
    let values: Vec<_> = values.into_iter().chain(lasting).chain([chosen]).collect();
    let mut erased = BTreeSet::new();
    for row in c.fetch(query, &values).await? {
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
    let is_large = "SELECT seq FROM slots WHERE seq > $1 AND car <> '' LIMIT 1";
    let keeps_secrets = erased.is_empty()
        || !car.is_empty() && !c.fetch(is_large, &[REWRITTEN_SLOTS_MAX.into()]).await?.is_empty();
    // An order deletes its own details as it ends.
    let tables: Tables = if keeps_secrets { &["open_orders"] } else { &["open_orders", "secrets"] };
    for table in tables {
        c.rewrite(table).await?;
    }
    Ok((erased.into_iter().collect(), tables))
}
