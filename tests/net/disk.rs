//! A full journal: the node makes no new promises, keeps the earlier ones, and continues
//! when there is room again.

use std::assert_matches;

use hailmesh_node::wire::RideState;
use hailmesh_node::{NodeError, NodeEvent};
use sqlx::ConnectOptions as _;
use sqlx::sqlite::SqliteConnectOptions;

use crate::city::{Ride, Spec};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_full_disk_signs_nothing_keeps_everything_and_goes_on_with_room() {
    let folder = tempfile::tempdir().unwrap();
    let home = folder.path().join("home");
    let relay = Spec::relay().start().await;
    let rider = Spec::rider().knows(&relay).await.start().await;
    let driver = Spec::driver().at_home(&home).knows(&relay).await.start().await;
    let first = Ride::agreed(&driver, &rider, rider.request().await).await;
    first.finish(&driver, &rider).await;
    let spec = driver.stop().await;

    // The journal gets no more pages, and has no free ones.
    let journal = SqliteConnectOptions::new().filename(home.join("hailmesh.db"));
    let mut journal = journal.connect().await.unwrap();
    sqlx::query("VACUUM").execute(&mut journal).await.unwrap();
    sqlx::Connection::close(journal).await.unwrap();
    let bytes = std::fs::metadata(home.join("hailmesh.db")).unwrap().len();
    println!("the journal holds {bytes} bytes");
    let driver = spec.with(|settings| settings.store.max_bytes = Some(bytes)).start().await;
    // The first rider may know an offer from before; this one hears only what is said now.
    let newcomer = Spec::rider().knows(&relay).await.start().await;
    let asked = newcomer.request().await;
    let problem = driver
        .event("the problem", 0, |event| match event {
            NodeEvent::Problem(problem) => Some(problem.clone()),
            _ => None,
        })
        .await;
    assert!(problem.what.contains("full"), "{problem:?}");
    assert!(problem.hint.contains("disk space") && problem.hint.contains("by itself"), "{problem:?}");
    let status = driver.status().await;
    assert!(!status.store_healthy, "it tries every second, and knows before it promises anything");
    assert!(status.findings[0].what.contains("signs and offers nothing"), "{:?}", status.findings);
    assert_eq!(status.last_error.as_ref().map(|last| &last.what), Some(&problem.what));
    let refused = driver.node.rides().await;
    assert_matches!(&refused, Err(NodeError::Store(why)) if why.contains("full"));
    // There was no offer, so the rider asked no driver.
    let theirs = newcomer.node.ride(asked).await.unwrap().unwrap();
    assert_eq!((theirs.state, theirs.asked, theirs.agreement), (RideState::Requested, 0, None));
    let spec = driver.stop().await;

    let driver = spec.with(|settings| settings.store.max_bytes = None).start().await;
    assert!(driver.status().await.store_healthy);
    let rides = driver.node.rides().await.unwrap();
    assert_eq!(rides.len(), 1);
    let facts = driver.receipt(first.at_driver).await.verify(&[]).unwrap();
    assert!(facts.cosigned, "the earlier ride is whole");
    let second = Ride::agreed(&driver, &newcomer, asked).await;
    second.finish(&driver, &newcomer).await;
    assert_ne!(second.at_driver, first.at_driver);
    for person in [driver, rider, newcomer, relay] {
        person.stop().await;
    }
}
