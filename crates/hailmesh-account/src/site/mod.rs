//! What a node tells the site of a relay during a ride (P29).
//!
//! * `client`: which sites it asks, and how.
//! * `push`: a driver has its sleeping rider notified.
//! * `live`: both sides report the ride to the viewers of a link.

mod client;
mod live;
mod push;

use std::collections::VecDeque;
use std::sync::Arc;

use hailmesh_node::market::RideId;
use hailmesh_node::wire::site::SiteToken;
use hailmesh_node::{NodeEvent, NodeHandle};
use tokio_util::sync::{CancellationToken, DropGuard};

use crate::coop::Coop;
use crate::coop::office::OfficeTransport;
use crate::map::Map;

/// Maximum number of push tokens and live links that a node serves at a time; a desk has many. The oldest is dropped.
const TASKS_MAX: usize = 128;
/// The same for a fleet's car: those of its last two rides.
const CAR_TASKS_MAX: usize = 4;
/// How many of the latest rides are taken up again after a start, beside those under way.
const RESUMED_RIDES: usize = 4;

/// A node as a client of sites.
#[non_exhaustive]
pub struct Sites {
    pub(crate) node: NodeHandle,
    pub(crate) map: Arc<Map>,
    pub(crate) coop: Option<Arc<Coop>>,
    pub(crate) transport: Option<Box<dyn OfficeTransport>>,
}

/// The task of each token; dropping this ends them.
#[derive(Default)]
struct Tasks(VecDeque<(RideId, SiteToken, DropGuard)>);

impl Tasks {
    fn start_once(&mut self, ride: RideId, token: SiteToken, work: impl Future + Send + 'static) {
        if self.0.iter().any(|(known_ride, known, _)| (*known_ride, known) == (ride, &token)) {
            return;
        }
        let stop = CancellationToken::new();
        self.0.push_front((ride, token, stop.clone().drop_guard()));
        self.0.truncate(TASKS_MAX);
        hailmesh_rt::spawn(async move { drop(stop.run_until_cancelled(work).await) });
    }
}

impl Sites {
    /// Serves every push token and live link in the notes of a ride.
    pub(crate) async fn serve(self: Arc<Self>, closing: CancellationToken) {
        let (mut events, mut tasks) = (self.node.updates(Some(self.node.last_event_id())), Tasks::default());
        let mut changed = self.latest_rides().await;
        loop {
            for ride in changed {
                let Ok(notes) = self.node.notes(ride).await else { continue };
                if let Some(push) = notes.push {
                    tasks.start_once(
                        ride,
                        push.token.clone(),
                        Arc::clone(&self).serve_token(ride, push.token),
                    );
                }
                if let Some(live) = notes.live {
                    tasks.start_once(
                        ride,
                        live.link.writer.clone(),
                        Arc::clone(&self).serve_link(ride, live.link),
                    );
                }
            }
            if self.node.is_car() {
                tasks.0.truncate(CAR_TASKS_MAX);
            }
            changed = match closing.run_until_cancelled(events.next()).await.flatten().map(|next| next.event)
            {
                Some(NodeEvent::Lagged { .. }) => self.latest_rides().await,
                Some(event) => event.ride().into_iter().collect(),
                None => return,
            };
        }
    }

    async fn latest_rides(&self) -> Vec<RideId> {
        let rides = self.node.rides().await.unwrap_or_default();
        rides
            .iter()
            .filter(|view| view.agreement.is_some())
            .enumerate()
            .filter(|(at, view)| *at < RESUMED_RIDES || !view.state.is_over())
            .map(|(_, view)| view.ride)
            .collect()
    }
}
