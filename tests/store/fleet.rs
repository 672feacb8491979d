//! The cars of a fleet in one database: a part of the conformance suite.

use hailmesh_market::journal::{Record, RideName};
use hailmesh_store::Error;
use hailmesh_store::orders::OrderWrite;
use hailmesh_types::Role;

use crate::place::Place;
use crate::sample::*;

pub(crate) async fn each_car_has_one_live_slot_and_a_conflict_is_its_own(place: &Place) {
    let store = place.open().await;
    let (Some(a), Some(b)) = (store.part("a"), store.part("b")) else {
        return assert!(!matches!(place, Place::Sqlite(..)), "a database has parts");
    };
    let key = |number| Record::Key(key_record(number, Role::Driver));
    a.append(&[key(1), key(2)]).await.unwrap();
    b.append(&[key(3)]).await.unwrap();
    let (first, second, other) = (lapsed(1, 0), accepted(1, 1), accepted(3, 0));
    a.append_all(&[first, second]).await.unwrap();

    // These wait for the same commit.
    let double = accepted(2, 0);
    let (refused, stored) = tokio::join!(a.append(&double), b.append(&other));
    assert!(matches!(refused, Err(Error::Conflict { .. })), "{refused:?}");
    assert_eq!(stored, Ok(()));
    assert!(matches!(b.append(&lapsed(2, 0)).await, Err(Error::Conflict { .. })), "the key of another car");

    let slots = |records: Vec<Record>| -> Vec<_> {
        records
            .into_iter()
            .filter_map(|it| if let Record::Bound(it) = it { Some(it.slot) } else { None })
            .collect()
    };
    assert_eq!(slots(a.load().await.unwrap()), [slot(1, 0), slot(1, 1)]);
    assert_eq!(slots(b.load().await.unwrap()), [slot(3, 0)]);

    let ended = bound(slot(1, 0), Role::Driver).ride;
    a.append_with_orders(&[], &[OrderWrite::Evicted(ended, true)]).await.unwrap();
    assert_eq!(slots(a.load().await.unwrap()), [slot(1, 1)]);
    assert_eq!(slots(a.named_ride(RideName::Id(ended)).await.unwrap()), [slot(1, 0)]);
    assert_eq!(b.named_ride(RideName::Id(ended)).await, Ok(vec![]));
    store.close().await;
}
