//! A car that drives a recorded track.

use std::time::Duration;

use hailmesh_market::Action;
use hailmesh_node::NodeHandle;
use hailmesh_types::Private;
use tokio::time::Instant;

use super::Track;

/// How often a driver on a track reports its position.
const TRACK_REPORT_INTERVAL: Duration = Duration::from_secs(2);

/// Drives along a track.
pub(super) async fn drive(node: NodeHandle, track: Track) {
    let start = Instant::now();
    let mut steps = tokio::time::interval(TRACK_REPORT_INTERVAL);
    steps.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    loop {
        steps.tick().await;
        let gone = u64::try_from(start.elapsed().as_millis()).unwrap_or(u64::MAX);
        if let Err(error) = node.execute(Action::Move(Private(track.at(gone)))).await {
            tracing::warn!(%error, "the node refused the position");
        }
        if gone >= track.duration_ms() {
            tracing::info!("the driver has reached the end of the track");
            return;
        }
    }
}
