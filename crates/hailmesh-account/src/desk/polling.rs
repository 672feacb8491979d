//! When a node asks the desk. Without open bookings or promises it never does by itself.

use std::sync::Arc;

use hailmesh_node::NodeEvent;
use hailmesh_node::market::{Role, Update};
use hailmesh_node::wire::RideState;
use hailmesh_rt::time::{Duration, Instant, sleep, timeout};

use super::{DeskClient, promises};
use crate::clock::now;

/// The pause while a pickup is near, the desk lacks a decision of the user, or the user is watching.
const URGENT_INTERVAL: Duration = Duration::from_secs(3);
/// The same, unwatched, once the desk has been silent for [`IDLE_INTERVAL`].
const RETRY_INTERVAL: Duration = Duration::from_secs(15);
/// The pause at other times.
const IDLE_INTERVAL: Duration = Duration::from_mins(2);
/// How long a user counts as watching after a look.
const WATCH_TIME: Duration = Duration::from_secs(30);
/// How long a user waits for a question, which goes on without the user.
const REFRESH_TIMEOUT: Duration = Duration::from_secs(8);

impl DeskClient {
    /// The user looks at the bookings or promises.
    pub fn watch(&self) {
        self.state().watched_until = Some(Instant::now() + WATCH_TIME);
        self.changed.notify_one();
    }

    /// Asks about all that is open at once, and waits a while for the answers.
    pub async fn refresh(self: &Arc<Self>) {
        let desk = Arc::clone(self);
        let asking = hailmesh_rt::spawn(async move {
            desk.ask(true).await;
            desk.watch();
        });
        let _still_running = timeout(REFRESH_TIMEOUT, asking).await;
    }

    /// Asks for as long as the account runs.
    pub(super) async fn follow(&self) {
        let mut all_due = Instant::now();
        loop {
            let asks_all = self.is_watched() || Instant::now() >= all_due;
            if asks_all {
                all_due = Instant::now() + IDLE_INTERVAL;
            }
            self.ask(asks_all).await;
            self.pause().await;
        }
    }

    async fn ask(&self, asks_all: bool) {
        // The user sees a failure in the state of each booking or promise.
        let _shown = match self.interval() {
            None => return,
            Some(_) if self.is_driver() => self.ask_board(0).await.map(drop),
            Some(_) => self.ask_bookings(asks_all).await,
        };
        for (ride, is_urgent) in self.followed_rides() {
            if is_urgent || asks_all {
                let _asked_again = self.ask_ride(ride, None).await;
            }
        }
    }

    async fn pause(&self) {
        let start = Instant::now();
        loop {
            let Some(interval) = self.interval() else {
                self.changed.notified().await;
                continue;
            };
            tokio::select! {
                () = sleep(interval.saturating_sub(start.elapsed())) => return,
                Some(()) = self.next_firm_ride(), if self.is_driver() => return,
                () = self.changed.notified() => {}
            }
        }
    }

    /// None while nothing is open.
    fn interval(&self) -> Option<Duration> {
        let now = now();
        let is_urgent = self.records.read(|records| {
            if self.is_driver() {
                let open = records.schedule.promises().iter().filter(|own| own.is_repeated(now));
                open.map(|own| promises::is_urgent(own, now)).max()
            } else {
                records.bookings.iter().filter(|own| own.is_followed(now)).map(|own| own.is_urgent(now)).max()
            }
        });
        let silence = Duration::from_millis(self.silence().map_or(0, |(since, _)| now.millis_since(since)));
        let of_rides = self.followed_rides().into_iter().map(|(_, is_urgent)| is_urgent).max();
        Some(match is_urgent.ok()?.max(of_rides)? {
            _ if self.is_watched() => URGENT_INTERVAL,
            true if silence < IDLE_INTERVAL => URGENT_INTERVAL,
            true => RETRY_INTERVAL,
            false => IDLE_INTERVAL,
        })
    }

    async fn next_firm_ride(&self) -> Option<()> {
        let mut updates = self.node.updates(None);
        while !matches!(
            updates.next().await?.event,
            NodeEvent::Market(Update::Ride { state: RideState::Firm, .. })
        ) {}
        Some(())
    }

    fn is_watched(&self) -> bool {
        self.state().watched_until.is_some_and(|until| Instant::now() < until)
    }

    fn is_driver(&self) -> bool {
        self.node.role() == Some(Role::Driver)
    }
}
