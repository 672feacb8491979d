//! Hands an agreed ride to another car of the fleet (P37).

use std::pin::pin;

use futures::future::{Either, select};
use hailmesh_node::market::handover::{HANDOVER_TIME, HandoverCommand};
use hailmesh_node::market::{Action, RideId, RideView, SideState};
use hailmesh_node::wire::{HandoverCause, RideState};
use hailmesh_node::{NodeError, NodeHandle};
use hailmesh_rt::time::{Duration, Instant, timeout};
use hailmesh_types::{AgreementId, Message};

use super::Fleet;
use crate::error::Error;

/// After so long a handover is over, even if the new car is still held.
const WAIT_MAX: Duration = Duration::from_mins(1);

/// What has become of a handover.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HandoverOutcome {
    /// The rider has agreed on this ride with the new car.
    Taken(RideId),
    /// The rider keeps the first car.
    Kept,
    /// The first car has cancelled, and the new one is kept for the rider.
    Waiting,
    /// The ride has ended in another way.
    Ended,
}

async fn command(node: &NodeHandle, command: HandoverCommand) -> Result<(), NodeError> {
    node.execute(Action::Handover(command)).await.map(drop)
}

impl Fleet {
    /// Hands a car's ride to another car, and waits a short time for the rider. After a breakdown the first car is offline.
    ///
    /// # Errors
    /// When the ride cannot be handed over, or the other car cannot take it. Nothing has changed then.
    pub async fn hand_over(
        &self,
        (from, ride): (&str, RideId),
        to: &str,
        cause: HandoverCause,
    ) -> Result<HandoverOutcome, Error> {
        let (old, car) = (self.account(from)?, self.car(to)?);
        let new = car.running_account()?;
        let refusal = |what: String| Error::WrongState(Message::plain(what));
        // In a task, so that a caller who leaves keeps no car waiting.
        let handing = hailmesh_rt::spawn(async move {
            let one_at_a_time = car.stored.lock().await;
            let unknown = || Error::NotFound(Message::plain(format!("the car has no ride {ride}")));
            old.node().ride(ride).await?.ok_or_else(unknown)?;
            let handed = old.node().ride_to_hand_over(ride, cause).await?;
            let handed = handed.map_err(|why| refusal(format!("the ride cannot be handed over: {why}")))?;
            let handover = new.node().check_takeover(handed.clone()).await?;
            let handover =
                handover.map_err(|why| refusal(format!("car {} cannot take the ride: {why}", car.name)))?;
            let agreement = handed.agreement;
            command(new.node(), HandoverCommand::Expect(Box::new(handed))).await?;
            drop(one_at_a_time);
            let outcome = async {
                if cause == HandoverCause::Breakdown {
                    old.end_shift().await?;
                }
                command(old.node(), HandoverCommand::Give(ride, handover)).await?;
                Ok(follow((old.node(), ride), new.node(), agreement, cause).await?)
            };
            let outcome: Result<_, Error> = outcome.await;
            if !matches!(outcome, Ok(HandoverOutcome::Waiting | HandoverOutcome::Taken(_))) {
                command(new.node(), HandoverCommand::Abandon(agreement)).await?;
            }
            outcome
        });
        handing.await.map_err(|_| NodeError::Stopped)?
    }
}

/// Lets the new car become firm once the old ride is over, and waits for that.
async fn follow(
    (old, ride): (&NodeHandle, RideId),
    new: &NodeHandle,
    agreement: AgreementId,
    cause: HandoverCause,
) -> Result<HandoverOutcome, NodeError> {
    let release = pin!(async {
        let is_over = |view: &RideView| view.state.is_over();
        if old.wait_ride(ride, is_over, WAIT_MAX).await?.as_ref().is_some_and(is_over) {
            command(new, HandoverCommand::Release(agreement)).await?;
        }
        Ok::<_, NodeError>(())
    });
    let (taken, has_ended) = match select(release, pin!(wait_until_taken(new, agreement))).await {
        Either::Left((released, taken)) => {
            released?;
            (taken.await?, true)
        }
        Either::Right((taken, _)) => (taken?, false),
    };
    Ok(match (taken, cause) {
        (Some(ride), _) => HandoverOutcome::Taken(ride),
        (None, HandoverCause::Breakdown) => HandoverOutcome::Waiting,
        (None, HandoverCause::Nearer) if has_ended => HandoverOutcome::Ended,
        (None, HandoverCause::Nearer) => HandoverOutcome::Kept,
    })
}

/// The ride that replaces an agreement, if it is firm in time. A handshake under way may finish.
async fn wait_until_taken(new: &NodeHandle, agreement: AgreementId) -> Result<Option<RideId>, NodeError> {
    let (start, mut events) = (Instant::now(), new.updates(Some(new.last_event_id())));
    let is_taken = |view: &&RideView| {
        view.details.replaces.is_some_and(|(_, replaced)| replaced == agreement)
            && matches!(view.state, RideState::Firm | RideState::EnRoute | RideState::Arrived)
    };
    loop {
        let is_held = new.car_status().await?.snapshot.state == SideState::Held;
        if let Some(view) = new.rides().await?.iter().find(is_taken) {
            return Ok(Some(view.ride));
        }
        let patience =
            if is_held { WAIT_MAX } else { Duration::from_millis(HANDOVER_TIME.as_millis().into()) };
        let Some(left) = patience.checked_sub(start.elapsed()).filter(|left| !left.is_zero()) else {
            return Ok(None);
        };
        if let Ok(None) = timeout(left, events.next()).await {
            return Err(NodeError::Stopped);
        }
    }
}
