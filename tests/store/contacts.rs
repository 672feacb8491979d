//! Erasing other people's contact details from a store.

use hailmesh_market::journal::{Bound, Record, SecretPurpose, SlotRef};
use hailmesh_store::{EndedRides, StoreUrl};
use hailmesh_types::{Private, Role};
use hailmesh_wire::{Outcome, RideState};

use crate::place::Place;
use crate::released::{FIRST, Released, SECOND, occurrences};
use crate::sample::*;

/// A slot of a ride with a pickup, a contact and a car, which ends at `end` if there is one.
fn slot_of(of: SlotRef, role: Role, number: u64, end: Option<u64>) -> Vec<Record> {
    let mut records = vec![Record::Bound(Bound { ride: ride(number), ..bound(of, role) })];
    let purposes = [SecretPurpose::Pickup, SecretPurpose::Contact, SecretPurpose::Vehicle];
    records.extend(purposes.map(|purpose| secret(of, purpose, 7)));
    let (outcome, shown) = (Outcome::Completed, RideState::Completed);
    records.extend(end.map(|end| Record::Ended { slot: of, outcome, shown, proof: None, at: at(end) }));
    records
}

/// A part of the conformance suite.
pub(crate) async fn only_contacts_of_ended_rides_are_erased(place: &Place) {
    let store = place.open().await;
    let batches = [
        vec![Record::Key(key_record(1, Role::Driver)), Record::Key(key_record(2, Role::Rider))],
        slot_of(slot(1, 0), Role::Driver, 1, Some(100)),
        slot_of(slot(1, 1), Role::Driver, 2, Some(200)),
        slot_of(slot(1, 2), Role::Driver, 3, Some(300)),
        slot_of(slot(1, 3), Role::Driver, 4, None),
        // A rider who has had two cars, and one who waits for a second car.
        slot_of(slot(2, 0), Role::Rider, 5, Some(100)),
        slot_of(slot(2, 1), Role::Rider, 5, Some(300)),
        slot_of(slot(2, 2), Role::Rider, 6, Some(100)),
        slot_of(slot(2, 3), Role::Rider, 6, None),
    ];
    store.append_all(&batches).await.expect("stored");
    let mut expected = store.load().await.expect("loaded");
    for (rides, spared, erased) in [
        (EndedRides::Before(at(200)), vec![], vec![1]),
        (EndedRides::Before(at(200)), vec![], vec![]),
        (EndedRides::One(ride(4)), vec![], vec![]),
        (EndedRides::One(ride(99)), vec![], vec![]),
        (EndedRides::One(ride(3)), vec![], vec![3]),
        (EndedRides::All, vec![ride(5)], vec![2]),
        (EndedRides::All, vec![], vec![5]),
    ] {
        let erased = erased.into_iter().map(ride).collect();
        assert_eq!(store.erase_contacts(rides, &spared).await, Ok(erased), "{rides:?}");
    }
    let of_riders = [0, 1, 2].map(|number| secret(slot(1, number), SecretPurpose::Contact, 7));
    let of_drivers = [0, 1].map(|number| secret(slot(2, number), SecretPurpose::Vehicle, 7));
    let of_passengers = [0, 1].map(|number| secret(slot(2, number), SecretPurpose::Contact, 7));
    let erased = [&of_riders[..], &of_drivers, &of_passengers].concat();
    expected.retain(|record| !erased.contains(record));
    assert_eq!(store.load().await.as_ref(), Ok(&expected));
    store.append(&[secret(slot(1, 3), SecretPurpose::Pickup, 7)]).await.expect("the open ride goes on");
    let store = place.reopen(store).await;
    assert_eq!(store.load().await, Ok(expected));
    store.close().await;
}

/// Rows of many keys make SQLite move rows between pages, which leaves copies behind.
#[tokio::test]
async fn erased_contacts_are_gone_from_the_files() {
    let place = Place::sqlite();
    let StoreUrl::Sqlite(path) = place.url() else { unreachable!("a file") };
    let folder = path.parent().expect("in a folder");
    let store = place.open().await;
    let mut batches = vec![(0..100).map(|number| Record::Key(key_record(number, Role::Driver))).collect()];
    for number in 0..600_u16 {
        let of = slot(u8::try_from(number % 100).expect("small"), (number / 100).into());
        let name = if number % 2 == 0 { "Erased Rider" } else { "Kept Rider" };
        let bytes = Private(name.repeat(1 + usize::from(number) * 7 % 23).into_bytes());
        batches.push(slot_of(of, Role::Driver, number.into(), Some((number % 2).into())));
        batches.push(vec![Record::Secret { slot: of, purpose: SecretPurpose::Contact, bytes }]);
    }
    store.append_all(&batches).await.expect("stored");
    assert!(occurrences(folder, "Erased Rider") >= 300);
    assert_eq!(store.erase_contacts(EndedRides::Before(at(1)), &[]).await.expect("erased").len(), 300);
    assert_eq!(occurrences(folder, "Erased Rider"), 0);
    assert!(occurrences(folder, "Kept Rider") >= 300);
    store.close().await;
}

#[tokio::test]
async fn released_journals_lose_the_contacts_of_their_ended_rides() {
    for release in [FIRST, SECOND] {
        let home = Released::unpack(release, "driver");
        let store = home.open().await.expect("opened");
        let notes = || ["ride 0", "ride 1", "ride 2"].map(|note| occurrences(&home.home(), note));
        assert!(!notes().contains(&0));
        assert_eq!(store.erase_contacts(EndedRides::All, &[]).await.expect("erased").len(), 3);
        assert_eq!(notes(), [0; 3]);
        assert!(occurrences(&home.home(), "+15550100") <= 1, "only the open ride has the phone number");
        store.close().await;
    }
}
