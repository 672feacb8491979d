//! Orders and the feed: parts of the conformance suite.

use hailmesh_market::journal::Record;
use hailmesh_store::orders::FEED_ENTRIES_KEPT;
use hailmesh_store::orders::OrderWrite::{Close, Ended, Entry, Header, Open};
use hailmesh_types::Role;

use crate::place::Place;
use crate::sample::{bound, slot};

pub(crate) async fn orders_come_back_and_each_write_can_be_repeated(place: &Place) {
    let store = place.open().await;
    let first =
        [Header("{}".into()), Open([1; 32], "[1]".into()), Open([2; 32], "[2]".into()), Entry(1, "1".into())];
    let second = [
        Close([1; 32]),
        Ended([1; 32], r#"["'é"]"#.into()),
        Open([2; 32], "[3]".into()),
        Entry(2, "2".into()),
    ];
    for writes in [&first, &first, &second, &second] {
        store.append_with_orders(&[], writes).await.expect("stored");
    }
    let store = place.reopen(store).await;
    let stored = store.orders().await.expect("read");
    assert_eq!(stored.header.as_deref(), Some("{}"));
    assert_eq!(stored.open, ["[3]"]);
    assert_eq!(stored.feed, ["1", "2"]);
    assert_eq!(store.ended_order([1; 32]).await, Ok(Some(r#"["'é"]"#.into())));
    assert_eq!(store.ended_order([2; 32]).await, Ok(None));

    store.append_with_orders(&[], &[Entry(FEED_ENTRIES_KEPT + 1, "3".into())]).await.expect("stored");
    let store = place.reopen(store).await;
    assert_eq!(store.orders().await.expect("read").feed, ["2", "3"]);
    store.close().await;
}

pub(crate) async fn orders_share_the_transaction_of_records(place: &Place) {
    let store = place.open().await;
    let without_key = vec![Record::Bound(bound(slot(1, 0), Role::Rider))];
    assert!(store.append_with_orders(&[without_key], &[Open([1; 32], "[1]".into())]).await.is_err());
    let store = place.reopen(store).await;
    assert!(store.orders().await.expect("read").open.is_empty());
    store.close().await;
}
