//! What drivers and riders share: a running node, and waiting for its rides.

use std::sync::Arc;
use std::time::Duration;

use hailmesh_account::Account;
use hailmesh_account::orders::{FeedPage, Orders};
use hailmesh_node::config::Settings;
use hailmesh_types::{Private, Text};
use parking_lot::Mutex;
use tokio::time::sleep;
use tokio_util::sync::DropGuard;

use super::cue::Cue;
use super::{Error, Network};
use crate::node::{
    Action, DriverStep, Itinerary, Message, NodeError, NodeEvent, NodeHandle, NoteCommand, Refusal, RideId,
    RideState, RideView,
};

/// How often a call without a timeout looks whether the store works again.
const STORE_RETRY_INTERVAL: Duration = Duration::from_secs(1);

pub(super) struct Running {
    pub(super) account: Account,
    pub(super) settings: Settings,
    pub(super) timeout: Duration,
    pub(super) orders: Arc<Orders>,
    /// The last job and the last request that the program has been given.
    pub(super) last_job: Mutex<Option<RideId>>,
    pub(super) last_ask: Mutex<Option<RideId>>,
    /// Present in a city, if the node belongs to a program.
    #[cfg(feature = "sim")]
    pub(super) observer: Option<super::city::CallObserver>,
    /// Keeps the account's tasks and a local relay running.
    pub(super) _alive: (DropGuard, Network),
}

/// The settings may hold the password of a database.
impl std::fmt::Debug for Running {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.node().fmt(f)
    }
}

/// Queries the node now and after each relevant event, until the query has a result. It retries while the store is
/// unavailable.
pub(super) async fn watch<T, Look: Future<Output = Result<Option<T>, Error>>>(
    node: &NodeHandle,
    matters: impl Fn(&NodeEvent) -> bool,
    look: impl Fn() -> Look,
) -> Result<T, Error> {
    // The stream begins before the first look, so that no event is missed.
    let mut events = node.updates(None);
    loop {
        match look().await {
            Ok(Some(found)) => return Ok(found),
            Ok(None) => loop {
                let event = events.next().await.ok_or(NodeError::Stopped)?.event;
                if matters(&event) || matches!(event, NodeEvent::Lagged { .. }) {
                    break;
                }
            },
            Err(Error::Node(NodeError::Store(_))) => sleep(STORE_RETRY_INTERVAL).await,
            Err(error) => return Err(error),
        }
    }
}

/// Why a ride that is over does not reach a step.
pub(super) fn ended(view: RideView) -> Error {
    match view.no_match {
        Some(why) if view.cancelled_by.is_none() => Error::NoCar(Box::new(why)),
        _ => Error::Ended(view.state),
    }
}

impl Running {
    pub(super) fn node(&self) -> &NodeHandle {
        self.account.node()
    }

    /// Makes a call to the node. In a city, a crash of the program may strike before and after it, and faults are aimed
    /// at the `first` cue and at those that the result gives.
    pub(super) async fn call<T>(
        &self,
        first: Option<Cue>,
        call: impl Future<Output = Result<T, Error>>,
        cues: impl FnOnce(&T) -> Vec<Cue>,
    ) -> Result<T, Error> {
        #[cfg(feature = "sim")]
        if let Some(observer) = &self.observer {
            observer.step(Vec::from_iter(first)).await;
            let result = call.await?;
            observer.step(cues(&result)).await;
            return Ok(result);
        }
        drop((first, cues));
        call.await
    }

    pub(super) async fn execute(&self, action: impl Into<Action>) -> Result<(), Error> {
        let action = action.into();
        let cue = Cue::of_action(&action);
        let executed = async { Ok(self.node().execute(action).await.map(drop)?) };
        self.call(cue, executed, |()| Vec::from_iter(cue.map(|cue| cue.returned(None)))).await
    }

    pub(super) async fn view(&self, ride: RideId) -> Result<RideView, Error> {
        let view = async { Ok(self.node().ride(ride).await?.ok_or(Refusal::UnknownRide { ride })?) };
        self.call(None, view, |view| vec![Cue::of_view(view)]).await
    }

    /// Waits until a ride is as wanted, or is over.
    pub(super) async fn watch_ride(
        &self,
        ride: RideId,
        is_wanted: impl Fn(&RideView) -> bool,
    ) -> Result<RideView, Error> {
        let is_of_ride = |event: &NodeEvent| event.ride() == Some(ride);
        watch(self.node(), is_of_ride, || async {
            let view = self.view(ride).await?;
            Ok((is_wanted(&view) || view.state.is_over()).then_some(view))
        })
        .await
    }

    /// Waits without a timeout for a step of a ride.
    pub(super) async fn reach(
        &self,
        ride: RideId,
        is_reached: impl Fn(&RideView) -> bool,
    ) -> Result<RideView, Error> {
        let view = self.watch_ride(ride, &is_reached).await?;
        if is_reached(&view) { Ok(view) } else { Err(ended(view)) }
    }

    /// Waits until a ride is in one of these states, or has ended in another.
    pub(super) async fn until(
        &self,
        ride: RideId,
        states: &[RideState],
        step: &'static str,
        timeout: Duration,
    ) -> Result<(), Error> {
        let is_decided = |view: &RideView| states.contains(&view.state) || view.state.is_over();
        let decided = async {
            Ok(self
                .node()
                .wait_ride(ride, is_decided, timeout)
                .await?
                .ok_or(Refusal::UnknownRide { ride })?)
        };
        let view = self.call(None, decided, |view| vec![Cue::of_view(view)]).await?;
        match view.state {
            state if states.contains(&state) => Ok(()),
            state if !state.is_over() => Err(Error::Timeout(step)),
            _ => Err(ended(view)),
        }
    }

    /// Waits for a ride of a driver's plan that is as wanted, and is not the `last` one that this has returned.
    pub(super) async fn next_new(
        &self,
        last: &Mutex<Option<RideId>>,
        choose: impl Fn(Vec<(DriverStep, RideView)>, Option<RideId>) -> Option<RideView>,
    ) -> Result<RideView, Error> {
        use crate::node::Update::{Asked, Ride};
        let changes_a_ride =
            |event: &NodeEvent| matches!(event, NodeEvent::Market(Ride { .. } | Asked { .. }));
        let new = watch(self.node(), changes_a_ride, || async {
            let plan = self.node().plan().await?;
            let mut last = last.lock();
            Ok(choose(plan, *last).filter(|view| last.replace(view.ride) != Some(view.ride)))
        });
        self.call(None, new, |view| vec![Cue::of_view(view)]).await
    }

    pub(super) async fn connected(&self) -> Result<(), Error> {
        let is_new_peer = |event: &NodeEvent| matches!(event, NodeEvent::PeerUp { .. });
        watch(self.node(), is_new_peer, || async {
            Ok((!self.node().peers().await.is_empty()).then_some(()))
        })
        .await
    }

    pub(super) async fn itinerary(&self, ride: RideId) -> Result<Itinerary, Error> {
        Ok(self.node().itinerary(ride).await?)
    }

    pub(super) async fn send_message(&self, ride: RideId, text: &str) -> Result<(), Error> {
        let text = Text::typed(text).map_err(|_| Refusal::MessageMalformed)?;
        self.execute(NoteCommand::Text(ride, Private(text))).await
    }

    pub(super) async fn messages(&self, ride: RideId) -> Result<Vec<Message>, Error> {
        Ok(self.node().notes(ride).await?.messages)
    }

    /// Waits for a message of the other side, by its number among those.
    pub(super) async fn received_message(&self, ride: RideId, number: usize) -> Result<Message, Error> {
        let is_notice =
            |event: &NodeEvent| matches!(event, NodeEvent::Market(crate::node::Update::Notice(_)));
        watch(self.node(), is_notice, || async {
            Ok(self.messages(ride).await?.into_iter().filter(|message| !message.is_own).nth(number))
        })
        .await
    }

    pub(super) async fn feed(&self, after: u64) -> Result<FeedPage, Error> {
        self.orders.wait_for_feed(after).await.map_err(Error::of_account)?;
        let page = async { self.orders.feed(after).await.map_err(Error::of_account) };
        self.call(None, page, |page| page.entries.iter().map(Cue::of_entry).collect()).await
    }

    pub(super) async fn stop(&self) {
        self.account.closing().cancel();
        self.orders.finish_writing().await;
        self.node().shutdown().await;
    }
}
