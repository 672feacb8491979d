//! A driver that bills waiting which never was, over real connections: the rider's node signs
//! nothing of it and asks its user.

use std::assert_matches;

use ed25519_dalek::SigningKey;
use hailmesh_node::NodeEvent;
use hailmesh_node::market::codes::Objection;
use hailmesh_node::market::{Action, Completion, Role, Update};
use hailmesh_node::wire::{
    Complete, FareItem, Frame, FrameContent, ItemCode, Kind, RideState, Signed, Verified,
};
use hailmesh_types::{Amount, Duration};

use crate::city::{HERE, Spec, point};
use crate::puppet::Puppet;

/// What an hour of waiting costs at the default rate, without the minutes that are free.
const HOUR: u64 = 57 * 30;

/// Puts an hour of waiting on the bill.
fn an_hour_more(key: &SigningKey, frame: &Frame) -> Option<Frame> {
    let FrameContent::Statement(bytes) = &frame.content else { return None };
    let honest: Signed<Complete> = Signed::decode(bytes.as_slice()).ok()?;
    let mut bill = honest.body().clone();
    let amount = Amount::from_minor(HOUR).unwrap();
    bill.items.retain(|item| item.code != ItemCode::Waiting);
    bill.items.push(FareItem { code: ItemCode::Waiting, amount });
    bill.items.sort_by_key(|item| item.code);
    bill.total = bill.total.checked_add(amount).unwrap();
    bill.wait = Duration::from_hours(1);
    let forged = Verified::sign(key, honest.network(), bill);
    Some(Frame { content: FrameContent::Statement(forged.bytes().to_vec()), ..frame.clone() })
}

async fn an_hour_that_never_was(arrives: bool) {
    let rider = Spec::rider().start().await;
    let spec = Spec::driver().knows(&rider).await;
    let mut driver =
        Puppet::start(Role::Driver, &spec, [Kind::Arrived].into_iter().filter(|_| !arrives)).await;
    driver.execute(Action::Move(point(HERE))).await;
    driver.execute(Action::GoOnline(spec.settings.driver.profile().unwrap())).await;
    let ride = rider.request().await;
    let agreed = rider.until_agreed(ride).await;
    let theirs = driver.until(&[RideState::Firm, RideState::EnRoute]).await.ride;
    if arrives {
        driver.execute(Action::Arrive(theirs)).await;
        rider.until(ride, &[RideState::Arrived]).await;
    }
    let code = agreed.boarding_code.expect("a code");
    driver.execute(Action::Board(theirs, code.expose().clone())).await;
    rider.until(ride, &[RideState::InProgress]).await;
    driver.until(&[RideState::InProgress]).await;

    driver.forge(Some(an_hour_more));
    let seen = rider.node.last_event_id();
    driver.execute(Action::Complete(theirs, Completion::default())).await;
    let objection = rider
        .event("a question", seen, |event| match event {
            NodeEvent::Market(Update::FareDisputed { objection, .. }) => Some(*objection),
            _ => None,
        })
        .await;
    if arrives {
        assert_matches!(objection, Objection::Waiting { counted_ms: counted, .. } if counted < Duration::from_mins(1));
    } else {
        assert_matches!(objection, Objection::NotArrived { sum: charged } if charged.amount.minor() == HOUR);
    }
    let asked = rider.node.ride(ride).await.unwrap().unwrap();
    assert_eq!(asked.state, RideState::InProgress);
    assert!(!rider.receipt(ride).await.verify(&[]).unwrap().cosigned, "nothing was signed");

    // An honest bill is signed without a question.
    driver.forge(None);
    let another = Completion { extra: Some(Amount::ZERO), ..Completion::default() };
    driver.execute(Action::Complete(theirs, another)).await;
    let paid = rider.until(ride, &[RideState::Completed]).await;
    assert_eq!(paid.total, agreed.fare.map(|(fare, _)| fare));
    rider.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn waiting_that_never_was_is_not_signed() {
    tokio::join!(Box::pin(an_hour_that_never_was(true)), Box::pin(an_hour_that_never_was(false)));
}
