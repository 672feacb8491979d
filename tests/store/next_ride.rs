//! Two live rides of one driver: a part of the conformance suite.

use hailmesh_market::journal::{Record, SecretPurpose};
use hailmesh_store::Error;
use hailmesh_types::Role;
use hailmesh_wire::{Outcome, RideState};

use crate::place::Place;
use crate::sample::*;

pub(crate) async fn only_a_proven_boarding_opens_the_next_slot(place: &Place) {
    let store = place.open().await;
    let is_refused =
        async |records: &[Record]| matches!(store.append(records).await, Err(Error::Conflict { .. }));
    let firm = |number| Record::Firm { slot: slot(1, number), at: at(5) };
    let boarding = |number| [secret(slot(1, number), SecretPurpose::Boarding, 7)];
    store.append(&[1, 2].map(|number| Record::Key(key_record(number, Role::Driver)))).await.unwrap();
    store.append(&accepted(1, 0)).await.unwrap();
    store.append(&[firm(0), progress(slot(1, 0), RideState::InProgress, 0)]).await.unwrap();
    assert!(is_refused(&accepted(1, 1)).await, "the driver's word");

    store.append(&boarding(0)).await.unwrap();
    assert!(is_refused(&accepted(2, 0)).await, "another key");
    store
        .append_all(&[
            accepted(1, 1),
            vec![ended(slot(1, 1), Outcome::HoldLapsed)],
            accepted(1, 2),
            vec![firm(2)],
        ])
        .await
        .unwrap();
    assert!(is_refused(&accepted(1, 3)).await, "two waiting riders");
    assert!(is_refused(&boarding(2)).await, "two parties on board");

    store.append(&[ended(slot(1, 0), Outcome::CompletedUnilateral)]).await.unwrap();
    store.append(&boarding(2)).await.unwrap();
    store.append(&accepted(1, 3)).await.unwrap();
    store.close().await;
}
