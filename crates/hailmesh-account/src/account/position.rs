//! A car that is offered only while its position is fresh, as in a fleet.

use std::sync::{Arc, OnceLock};

use hailmesh_node::NodeError;
use hailmesh_node::market::Action;
use hailmesh_rt::time::{Duration, Instant, sleep, sleep_until};
use hailmesh_types::{GeoPoint, Message, Private};
use tokio::sync::{Mutex, Notify};

use super::Account;
use crate::error::Error;

/// How far a tracker's clock may be ahead of the node's.
const CLOCK_LEAD_MAX: Duration = Duration::from_secs(5);
/// How soon a node that has halted is told again that it has no position.
const PAUSE_RETRY_DELAY: Duration = Duration::from_millis(500);

#[derive(Default)]
pub(super) struct Freshness {
    /// For how long a fix counts. Without a value it counts for ever.
    ttl: OnceLock<Duration>,
    /// Held while the node is told of a fix or of its end.
    last: Arc<Mutex<Option<Fix>>>,
    resumed: Notify,
}

#[derive(Clone, Copy)]
struct Fix {
    point: GeoPoint,
    at_ms: u64,
    expires: Instant,
    /// Whether the node has been told that the fix no longer counts.
    is_paused: bool,
}

/// A car's last fix.
#[derive(Debug, Clone, Copy)]
pub struct LastFix {
    /// Where the car was.
    pub point: Private<GeoPoint>,
    /// How long ago that was.
    pub age: Duration,
    /// Whether the car may be offered by it.
    pub is_fresh: bool,
}

fn refused(text: String) -> Error {
    Error::BadValue(Message::plain(text))
}

impl Account {
    /// Pauses the offer until the first fix, and from then on whenever the last one is `ttl` old.
    pub async fn require_fresh_position(&self, ttl: Duration) -> Result<(), Error> {
        if self.0.freshness.ttl.set(ttl).is_ok() {
            hailmesh_rt::spawn(
                self.closing().clone().run_until_cancelled_owned(self.clone().pause_when_due()),
            );
        }
        self.pause(&mut *self.0.freshness.last.lock().await).await
    }

    /// Whether this is a car of a fleet.
    pub(super) fn is_in_fleet(&self) -> bool {
        self.0.freshness.ttl.get().is_some()
    }

    /// Gives the node a position. `at_ms` is the time of the fix if that is not now, and counts only in a fleet.
    ///
    /// # Errors
    /// When the node has halted. In a fleet also for 0,0, and for a time that is not fresh, not the latest, or still to come.
    pub async fn report_fix(&self, point: GeoPoint, at_ms: Option<u64>) -> Result<(), Error> {
        let moved = Action::Move(Private(point));
        let Some(&ttl) = self.0.freshness.ttl.get() else {
            return Ok(self.node().execute(moved).await.map(drop)?);
        };
        if (point.lat_e7(), point.lon_e7()) == (0, 0) {
            return Err(refused("0,0 is what a receiver reports without a fix".to_owned()));
        }
        let mut last = Arc::clone(&self.0.freshness.last).lock_owned().await;
        let now_ms = self.node().now().await?.as_millis();
        let time_ms = at_ms.unwrap_or(now_ms);
        let age = Duration::from_millis(now_ms.saturating_sub(time_ms));
        if Duration::from_millis(time_ms.saturating_sub(now_ms)) > CLOCK_LEAD_MAX {
            return Err(refused(format!(
                "at_ms {time_ms} is in the future: the fleet's clock reads {now_ms}"
            )));
        }
        if age >= ttl {
            let ttl_ms = ttl.as_millis();
            return Err(refused(format!(
                "at_ms {time_ms}: expected a fix of the {ttl_ms} ms before {now_ms}"
            )));
        }
        if at_ms.is_some() && last.is_some_and(|last| !last.is_paused && time_ms < last.at_ms) {
            return Err(refused(format!("at_ms {time_ms}: the car has a later fix")));
        }
        let fix = Fix {
            point,
            at_ms: time_ms.min(now_ms),
            expires: Instant::now() + (ttl - age),
            is_paused: false,
        };
        // In a task, so that a caller who leaves cannot give the node a position that never expires.
        let account = self.clone();
        let report = hailmesh_rt::spawn(async move {
            account.node().execute(moved).await?;
            if last.replace(fix).is_none_or(|before| before.is_paused) {
                account.0.freshness.resumed.notify_one();
            }
            Ok(())
        });
        report.await.map_err(|_| NodeError::Stopped)?
    }

    /// The last fix of a fleet's car since its start.
    pub async fn last_fix(&self) -> Option<LastFix> {
        let (fix, ttl) = (*self.0.freshness.last.lock().await).zip(self.0.freshness.ttl.get())?;
        let age = (Instant::now() + *ttl).saturating_duration_since(fix.expires);
        Some(LastFix { point: Private(fix.point), age, is_fresh: !fix.is_paused })
    }

    async fn pause_when_due(self) {
        loop {
            let mut last = self.0.freshness.last.lock().await;
            match last.filter(|fix| !fix.is_paused).map(|fix| fix.expires) {
                None => {
                    drop(last);
                    self.0.freshness.resumed.notified().await;
                }
                Some(expires) if expires > Instant::now() => {
                    drop(last);
                    sleep_until(expires).await;
                }
                Some(_) => {
                    let paused = self.pause(&mut last).await;
                    drop(last);
                    if paused.is_err() {
                        sleep(PAUSE_RETRY_DELAY).await;
                    }
                }
            }
        }
    }

    async fn pause(&self, last: &mut Option<Fix>) -> Result<(), Error> {
        self.node().execute(Action::LosePosition).await?;
        last.iter_mut().for_each(|fix| fix.is_paused = true);
        Ok(())
    }
}
