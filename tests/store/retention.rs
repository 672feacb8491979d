//! A running node and the rides in its journal: what it forgets, when, and what it still lists.

use std::assert_matches;
use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};

use hailmesh_market::RideView;
use hailmesh_market::codes::Refusal;
use hailmesh_market::journal::{Bound, Record, RideId};
use hailmesh_node::clock::Clock;
use hailmesh_node::config::Settings;
use hailmesh_node::contacts::{CONTACTS_KEPT, EndedRides, Retention};
use hailmesh_node::home::Home;
use hailmesh_node::keys::IdentityKey;
use hailmesh_node::{Node, NodeConfig, NodeEvent, NodeHandle, RIDES_MAX};
use hailmesh_store::{Options, Store, StoreUrl};
use hailmesh_types::{Role, Timestamp};
use hailmesh_wire::Receipt;
use tempfile::TempDir;

use crate::released::{FIRST, Released, SECOND};
use crate::sample::{id, key, key_record, ride, slot};

const DAY: Duration = Duration::from_hours(24);

async fn start(home: &Path, role: Role, retention: Option<Retention>) -> NodeHandle {
    start_after(Duration::ZERO, home, role, retention).await
}

/// Starts a node as if this time had passed.
async fn start_after(time: Duration, home: &Path, role: Role, retention: Option<Retention>) -> NodeHandle {
    let mut settings = Settings::default();
    settings.network.name = "fixture".to_owned();
    settings.network.listen = vec!["/ip4/127.0.0.1/tcp/0".to_owned()];
    settings.network.mdns = false;
    settings.store.forget_contacts_after = retention.map(|retention| retention.to_string());
    let home = Home::open(home).expect("a home");
    let identity = IdentityKey::load(&home, None).expect("a key");
    let config =
        NodeConfig { role: Some(role), settings, home: Some(home), identity, registry: Default::default() };
    let clock = Clock::with_offset(time.as_millis().try_into().expect("small"));
    Node::start_with_clock(config, clock).await.expect("started").0
}

/// A new home of a driver whose rides 0, 1 … ended so long ago.
async fn home_with(ages: &[Duration]) -> TempDir {
    let source = Released::unpack(SECOND, "driver");
    let released = source.open().await.expect("opened");
    let model = released.ended(None, 1).await.expect("read").remove(0);
    released.close().await;
    let mut records = vec![Record::Key(key_record(1, Role::Driver))];
    for (number, age) in (0..).zip(ages) {
        let end = UNIX_EPOCH.elapsed().expect("a time") - *age;
        let at = Timestamp::from_millis(end.as_millis().try_into().expect("small")).expect("a time");
        let slot = slot(1, number);
        records.extend(model.iter().cloned().filter_map(|record| match record {
            Record::Bound(bound) => {
                Some(Record::Bound(Bound { slot, ride: ride(number), request: id(number), ..bound }))
            }
            Record::Statement { kind, id, own, bytes, .. } => {
                Some(Record::Statement { slot, kind, id, own, bytes })
            }
            Record::Secret { purpose, bytes, .. } => Some(Record::Secret { slot, purpose, bytes }),
            Record::Ended { outcome, shown, proof, .. } => {
                Some(Record::Ended { slot, outcome, shown, proof, at })
            }
            _ => None,
        }));
    }
    records.push(Record::KeyErased { key: key(1) });
    let folder = tempfile::tempdir().expect("a folder");
    let home = Home::open(folder.path()).expect("a home");
    let identity = IdentityKey::create(&home, None).expect("a key").public();
    let store = Store::open(&StoreUrl::Sqlite(home.store()), &identity, Options::default()).await;
    let store = store.expect("created");
    store.append(&records).await.expect("stored");
    store.close().await;
    folder
}

async fn view(node: &NodeHandle, ride: RideId) -> RideView {
    node.ride(ride).await.expect("it answers").expect("a known ride")
}

#[tokio::test]
async fn a_new_home_forgets_after_thirty_days_unless_its_user_says_never() {
    let home = home_with(&[31 * DAY, 29 * DAY]).await;
    for (set, in_force, kept) in [
        (Some(Retention::Unlimited), Retention::Unlimited, [true, true]),
        (None, Retention::Limited(CONTACTS_KEPT), [false, true]),
        (Some(Retention::Limited(DAY)), Retention::Limited(DAY), [false, false]),
    ] {
        let node = start(home.path(), Role::Driver, set).await;
        assert_eq!(node.retention(), in_force);
        let views = [view(&node, ride(0)).await, view(&node, ride(1)).await];
        assert_eq!(views.map(|view| view.contact.is_some()), kept, "{set:?}");
        node.shutdown().await;
    }
}

#[tokio::test]
async fn a_running_node_forgets_when_the_period_is_over() {
    let home = home_with(&[Duration::ZERO]).await;
    let node = start(home.path(), Role::Driver, Some(Retention::Limited(Duration::from_secs(2)))).await;
    let mut events = node.updates(Some(0));
    let erased = async {
        while let Some(next) = events.next().await {
            if let NodeEvent::Market(update) = next.event
                && let Some(message) = update.message()
                && message.text.contains("contact details from 1 ride")
            {
                break;
            }
        }
    };
    tokio::time::timeout(Duration::from_mins(1), erased).await.expect("the node says so");
    assert_eq!(view(&node, ride(0)).await.contact, None);
    node.shutdown().await;
}

#[tokio::test]
async fn a_home_without_a_retention_period_forgets_thirty_days_after_its_upgrade() {
    for release in [FIRST, SECOND] {
        let home = Released::unpack(release, "driver");
        // The upgrade comes long after the rides.
        for (days, is_kept) in [(100, true), (129, true), (131, false)] {
            let node = start_after(days * DAY, &home.home(), Role::Driver, None).await;
            assert_eq!(node.retention(), Retention::Limited(CONTACTS_KEPT));
            let rides = node.rides_page(None, 10).await.expect("listed").items;
            let oldest = rides.last().expect("rides").ride;
            assert_eq!(view(&node, oldest).await.contact.is_some(), is_kept, "day {days}");
            node.shutdown().await;
        }
    }
}

#[tokio::test]
async fn a_released_home_forgets_at_its_users_word() {
    for (release, role) in [(FIRST, Role::Driver), (SECOND, Role::Rider)] {
        let home = Released::unpack(release, role.name());
        let node = start(&home.home(), role, None).await;
        let rides = node.rides_page(None, 10).await.expect("listed").items;
        let (open, ended) = rides.split_first().expect("rides");
        let refused = node.erase_contacts(EndedRides::One(ride(1))).await;
        assert_eq!(refused, Err(Refusal::UnknownRide { ride: ride(1) }.into()));
        let refused = node.erase_contacts(EndedRides::One(open.ride)).await;
        assert_matches!(refused, Err(hailmesh_node::NodeError::Refused(Refusal::WrongState { .. })));
        assert_eq!(node.erase_contacts(EndedRides::One(ended[0].ride)).await, Ok(1));
        assert_eq!(node.erase_contacts(EndedRides::Before(open.created)).await, Ok(2));
        for before in ended {
            let expected = match role {
                Role::Driver => RideView { contact: None, ..before.clone() },
                Role::Rider => RideView { vehicle: None, contact: None, ..before.clone() },
            };
            assert!(expected != *before && view(&node, before.ride).await == expected);
            let receipt = node.receipt(before.ride).await.expect("it answers").expect("a receipt");
            let facts = Receipt::decode(&receipt).and_then(|receipt| receipt.verify(&[])).expect("valid");
            assert_eq!(facts.asked, before.total);
        }
        let after = view(&node, open.ride).await;
        assert!(after.contact.is_some() && after.vehicle.is_some(), "the open ride has lost something");
        node.shutdown().await;
    }
}

#[tokio::test]
async fn paging_reaches_every_ride() {
    let count = RIDES_MAX + 20;
    let home = home_with(&vec![DAY; count]).await;
    let node = start(home.path(), Role::Driver, None).await;
    let (mut listed, mut before) = (Vec::new(), None);
    loop {
        let page = node.rides_page(before, RIDES_MAX).await.expect("listed");
        listed.extend(page.items.iter().map(|view| view.ride));
        before = page.next;
        if before.is_none() {
            break;
        }
    }
    assert_eq!(listed, (0..count as u64).rev().map(ride).collect::<Vec<_>>());
    assert_eq!(node.erase_contacts(EndedRides::All).await, Ok(count));
    node.shutdown().await;
}
