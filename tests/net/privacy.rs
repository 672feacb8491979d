//! What a driver's offers tell of its home, and of its other shifts.

use hailmesh_node::market::Action;

use crate::city::{HERE, Person, Ride, Spec, point};

const HOURS_13_MS: i64 = 13 * 3_600_000;

/// Whether a node that is stopped, and started with this clock, takes the port of its file `ports`. The system never
/// hands that port out by itself.
async fn keeps_ports(person: Person, ahead_ms: i64) -> (bool, Person) {
    let spec = person.stop().await;
    let port =
        (20_000..30_000).find(|port| std::net::TcpListener::bind(("127.0.0.1", *port)).is_ok()).unwrap();
    let stored = format!("/ip4/127.0.0.1/tcp/{port}");
    std::fs::write(spec.journal().0.with_file_name("ports"), &stored).unwrap();
    let person = spec.ahead(ahead_ms).start().await;
    (person.status().await.listen[0].to_string() == stored, person)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ports_outlast_a_restart_only_within_a_shift_or_a_ride_or_at_a_relay() {
    let folder = tempfile::tempdir().unwrap();
    let start = async |spec: Spec, name| spec.at_home(&folder.path().join(name)).start().await;
    assert!(keeps_ports(start(Spec::relay(), "relay").await, HOURS_13_MS).await.0);
    let (is_kept, driver) = keeps_ports(start(Spec::driver(), "driver").await, 0).await;
    assert!(is_kept, "the same shift");
    let (is_kept, rider) = keeps_ports(start(Spec::rider().knows(&driver).await, "rider").await, 0).await;
    assert!(!is_kept, "a rider without a ride");
    let ride = Ride::agreed(&driver, &rider, rider.request().await).await;
    let (is_kept, rider) = keeps_ports(rider, 0).await;
    assert!(is_kept, "an open ride");
    ride.finish(&driver, &rider).await;
    assert!(!keeps_ports(driver, HOURS_13_MS).await.0, "the next shift");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_receiver_without_a_fix_does_not_move_the_car() {
    let driver = Spec::driver().with(|settings| settings.driver.at = None).start().await;
    for at in ["0,0", HERE, "0,0"] {
        assert_eq!(driver.node.execute(Action::Move(point(at))).await.is_ok(), at == HERE);
    }
    let rider = Spec::rider().knows(&driver).await.start().await;
    rider.sees_drivers(1).await;
    assert_eq!(rider.search().await.items[0].cell.resolution().get(), 8);
    Ride::agreed(&driver, &rider, rider.request().await).await;
}
