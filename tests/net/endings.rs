//! Rides that end early, drivers who accept and decline, and what the other side sees.

use hailmesh_node::NodeEvent;
use hailmesh_node::market::{Action, RideId, RideOrder, Update};
use hailmesh_node::wire::RideState;
use hailmesh_types::{Amount, Duration, Resolution};

use crate::city::{Person, Ride, Spec, eventually, point, ride_request};

async fn pair() -> (Person, Person) {
    let driver = Spec::driver().start().await;
    let rider = Spec::rider().knows(&driver).await.start().await;
    (driver, rider)
}

/// After an end both sides are free: the next ride completes, and its chain says how the
/// previous one ended.
async fn ride_again(driver: &Person, rider: &Person) {
    let ride = Ride::agreed(driver, rider, rider.request().await).await;
    ride.finish(driver, rider).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_driver_cancels() {
    let (driver, rider) = pair().await;
    let ride = Ride::agreed(&driver, &rider, rider.request().await).await;
    driver.execute(Action::Cancel(ride.at_driver)).await;
    driver.until(ride.at_driver, &[RideState::Cancelled]).await;
    // The rider learns it at once, and its node looks for another car.
    rider.until(ride.at_rider, &[RideState::Requested]).await;
    rider.execute(Action::Cancel(ride.at_rider)).await;
    let facts = driver.receipt(ride.at_driver).await.verify(&[]).unwrap();
    assert!(facts.firm && !facts.cosigned && facts.ended.is_some(), "{facts:?}");
    assert_eq!(facts.fee_claimed.unwrap_or(Amount::ZERO), Amount::ZERO, "a driver cancels for nothing");
    rider.receipt(ride.at_rider).await.verify(&[]).unwrap();
    ride_again(&driver, &rider).await;
    driver.stop().await;
    rider.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rider_cancels() {
    let (driver, rider) = pair().await;
    let ride = Ride::agreed(&driver, &rider, rider.request().await).await;
    let view = rider.node.ride(ride.at_rider).await.unwrap().unwrap();
    assert_eq!(view.cancel_fee, Some(Amount::ZERO), "just agreed");
    rider.execute(Action::Cancel(ride.at_rider)).await;
    rider.until(ride.at_rider, &[RideState::Cancelled]).await;
    driver.until(ride.at_driver, &[RideState::Cancelled]).await;
    let facts = rider.receipt(ride.at_rider).await.verify(&[]).unwrap();
    assert!(facts.firm && !facts.cosigned && facts.ended.is_some(), "{facts:?}");
    driver.receipt(ride.at_driver).await.verify(&[]).unwrap();
    ride_again(&driver, &rider).await;
    driver.stop().await;
    rider.stop().await;
}

/// A driver whose user decides, and the request.
async fn asked(request: RideOrder) -> (Person, Person, RideId, RideId) {
    let driver = Spec::driver().with(|settings| settings.driver.accept = "ask".to_owned());
    let driver = driver.start().await;
    let rider = Spec::rider().knows(&driver).await.start().await;
    rider.sees_drivers(1).await;
    let at_rider = rider.request_as(request).await;
    let at_driver = driver
        .event("the question", 0, |event| match event {
            NodeEvent::Market(Update::Asked { ride, wanted }) => {
                assert!(wanted.fare.minor() > 0);
                Some(*ride)
            }
            _ => None,
        })
        .await;
    let view = rider.node.ride(at_rider).await.unwrap().unwrap();
    assert_eq!(view.state, RideState::Requested, "nothing is settled before the user has spoken");
    (driver, rider, at_driver, at_rider)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_driver_who_is_asked_says_yes() {
    let (driver, rider, at_driver, at_rider) = asked(ride_request()).await;
    driver.execute(Action::Accept(at_driver)).await;
    let ride = Ride::agreed(&driver, &rider, at_rider).await;
    assert_eq!(ride.at_driver, at_driver);
    ride.finish(&driver, &rider).await;
    driver.stop().await;
    rider.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_driver_who_is_asked_says_no() {
    let short = RideOrder { patience: Duration::from_secs(5), ..ride_request() };
    let (driver, rider, at_driver, at_rider) = asked(short).await;
    driver.execute(Action::Decline(at_driver)).await;
    let view = rider.until(at_rider, &[RideState::Declined, RideState::Expired]).await;
    let why = view.no_match.expect("the rider is told why");
    assert_eq!(why.answers.get("policy"), Some(&1), "{why:?}");
    assert!(view.agreement.is_none() && !view.has_receipt);
    driver.stop().await;
    rider.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_live_position_reaches_the_rider_once_it_is_firm() {
    let (driver, rider) = pair().await;
    rider.sees_drivers(1).await;
    // Before that the rider knows only the driver's cell (P14.6).
    driver.execute(Action::Move(point("40.7581,-73.9853"))).await;
    let [item] = &rider.search().await.items[..] else { panic!("one driver") };
    assert_eq!(item.cell.resolution(), Resolution::RIDER, "the shift has just begun here");
    let ride = Ride::agreed(&driver, &rider, rider.request().await).await;
    let on_the_way = point("40.7586,-73.9849");
    driver.execute(Action::Move(on_the_way)).await;
    let seen = async || rider.node.ride(ride.at_rider).await.unwrap().unwrap().seen_at.map(|(at, _)| at);
    assert_eq!(eventually("the driver's position", seen).await, on_the_way);
    let driver_sees = driver.node.ride(ride.at_driver).await.unwrap().unwrap().seen_at;
    assert_eq!(driver_sees, None, "the rider's own is not shared unasked");
    let waiting = point("40.7592,-73.9848");
    rider.execute(Action::Move(waiting)).await;
    rider.execute(Action::SharePosition(true)).await;
    let seen = async || driver.node.ride(ride.at_driver).await.unwrap().unwrap().seen_at.map(|(at, _)| at);
    assert_eq!(eventually("the rider's position", seen).await, waiting);
    ride.finish(&driver, &rider).await;
    driver.stop().await;
    rider.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn shutting_down_takes_the_offer_back_before_it_expires() {
    let (driver, rider) = pair().await;
    rider.sees_drivers(1).await;
    let before = rider.search().await;
    let (_, after) = tokio::join!(driver.stop(), async {
        rider.sees_drivers(0).await;
        rider.search().await
    });
    let gone_ms = after.now.millis_since(before.now);
    println!("gone after {gone_ms} ms");
    assert!(after.items.is_empty());
    assert!(gone_ms < before.items[0].expires_ms, "the offer has merely expired");
    rider.stop().await;
}
