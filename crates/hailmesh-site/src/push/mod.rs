//! Web Push (P29.3 to P29.5): the site holds the subscriptions of its pages in memory, and notifies them.

mod answer;
mod demand;
mod message;
mod routes;
mod sender;
mod services;

use std::collections::BTreeMap;
use std::fmt;
use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;
use std::time::Duration;

use axum::http::StatusCode;
use futures::{StreamExt as _, stream};
use hailmesh_node::NodeHandle;
use hailmesh_node::wire::site::{PushReason, Token};
use serde::Deserialize as _;
use serde_json::Value;
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep};

use crate::table::{Refusal, Table};
pub use answer::PushOutcome;
use demand::Area;
use routes::SubscriptionJson;
pub(crate) use routes::routes;
use sender::{Recipient, Sender};
pub use services::PushServices;

/// Maximum number of subscriptions.
const SUBSCRIPTIONS_MAX: usize = 4_096;
/// A subscription is forgotten so long after its page has last sent it.
const SUBSCRIPTION_LIFETIME: Duration = Duration::from_hours(12);
/// Maximum number of pushes that a driver causes with one token and one reason, and the least time between two.
const PUSHES_PER_REASON_MAX: u32 = 24;
const REASON_INTERVAL: Duration = Duration::from_secs(10);
/// Least time between two pushes about waiting riders to one driver.
const DEMAND_INTERVAL: Duration = Duration::from_mins(15);
/// How often timers and waiting riders are looked at, and how many of their pushes are sent at a time.
const ROUND_INTERVAL: Duration = Duration::from_secs(2);
const PARALLEL_PUSHES: usize = 16;
/// How long a push service keeps a push for a phone that is offline, seconds.
const TTL_S: u32 = 300;
/// The page of a phone that is online again makes a kept `timer` untrue.
const TIMER_TTL_S: u32 = 30;
/// Maximum number of further tries of a push of the site's own, and the pause before the first, which then doubles.
const RETRIES_MAX: u32 = 6;
const RETRY_DELAY: Duration = Duration::from_secs(3);

/// The reasons of the site's own pushes.
const TIMER: &str = "timer";
const DEMAND: &str = "demand";

const GONE: Refusal = (StatusCode::GONE, "This site has no such subscription.\n");

struct Subscription {
    recipient: Recipient,
    /// Whether a driver's node has said that it will use the token.
    is_ready: bool,
    /// When the page wants a push, unless it says otherwise before.
    timer: Option<Instant>,
    /// Where a driver wants to hear of waiting riders, while no timer runs.
    area: Option<Area>,
    told_of_demand: Option<Instant>,
    /// Whether the timer has run out since it was last set or ended.
    has_timed_out: bool,
    /// How often the site has repeated its current push.
    retries: u32,
    /// No push goes out before this time.
    paused_until: Option<Instant>,
    /// For each reason: how many pushes there were, and from when the next is allowed.
    used: BTreeMap<PushReason, (u32, Instant)>,
}

impl Subscription {
    const fn new(recipient: Recipient) -> Self {
        Self {
            recipient,
            is_ready: false,
            timer: None,
            area: None,
            told_of_demand: None,
            has_timed_out: false,
            retries: 0,
            paused_until: None,
            used: BTreeMap::new(),
        }
    }

    const fn set_timer(&mut self, timer: Option<Instant>) {
        self.timer = timer;
        self.has_timed_out = false;
    }

    fn is_paused(&self, now: Instant) -> bool {
        self.paused_until.is_some_and(|until| now < until)
    }

    /// Makes a failed push of the site's own due again while its cause lasts. A driver repeats its own.
    fn record(&mut self, text: &str, outcome: PushOutcome, now: Instant) {
        let retries = std::mem::take(&mut self.retries);
        let PushOutcome::RetryAfter(pause) = outcome else { return };
        self.paused_until = self.paused_until.max(Some(now + pause));
        match text {
            TIMER if retries < RETRIES_MAX && self.has_timed_out => self.timer = Some(now),
            DEMAND if retries < RETRIES_MAX => self.told_of_demand = None,
            _ => return,
        }
        self.retries = retries + 1;
        self.paused_until = self.paused_until.max(Some(now + RETRY_DELAY * 2_u32.pow(retries)));
    }

    /// Counts a driver's push, if it is within the bounds.
    fn allows(&mut self, reason: PushReason, now: Instant) -> bool {
        let (count, next) = self.used.entry(reason).or_insert((0, now));
        let is_allowed = *count < PUSHES_PER_REASON_MAX && now >= *next;
        if is_allowed {
            (*count, *next) = (*count + 1, now + REASON_INTERVAL);
        }
        is_allowed
    }

    fn watched_area(&self, now: Instant) -> Option<Area> {
        self.area.filter(|_| {
            self.timer.is_none() && self.told_of_demand.is_none_or(|at| now >= at + DEMAND_INTERVAL)
        })
    }

    /// What the site has to push by itself now.
    fn take_due(&mut self, unserved: &[Area], now: Instant) -> Option<&'static str> {
        if self.is_paused(now) {
            return None;
        }
        if self.timer.take_if(|at| now >= *at).is_some() {
            self.has_timed_out = true;
            return Some(TIMER);
        }
        self.watched_area(now).filter(|area| unserved.iter().any(|rider| area.serves(rider)))?;
        self.told_of_demand = Some(now);
        Some(DEMAND)
    }
}

pub(crate) struct Push {
    services: PushServices,
    sender: Sender,
    subscriptions: Mutex<Table<Subscription>>,
}

impl Push {
    /// None without services.
    pub(crate) fn new(
        site: String,
        secret: &[u8],
        services: PushServices,
    ) -> Result<Option<Arc<Self>>, String> {
        if services.is_empty() {
            return Ok(None);
        }
        let subscriptions = Mutex::new(Table::new(SUBSCRIPTIONS_MAX, SUBSCRIPTION_LIFETIME));
        Ok(Some(Arc::new(Self { services, sender: Sender::new(site, secret)?, subscriptions })))
    }

    /// Sends the pushes for timers and for waiting riders.
    pub(crate) async fn run(self: Arc<Self>, node: NodeHandle) {
        for round in 0..=usize::MAX {
            sleep(ROUND_INTERVAL).await;
            let now = Instant::now();
            let areas: Vec<Area> = self
                .subscriptions
                .lock()
                .await
                .all(now)
                .filter_map(|(_, subscription)| subscription.watched_area(now))
                .collect();
            // A search finds only so many riders, so the drivers take turns as its centre.
            let unserved = match round.checked_rem(areas.len()) {
                Some(turn) => demand::unserved(&node, areas[turn].centre).await,
                None => Vec::new(),
            };
            let mut due = Vec::new();
            for (token, subscription) in self.subscriptions.lock().await.all(now) {
                due.extend(
                    subscription
                        .take_due(&unserved, now)
                        .map(|text| self.deliver(token, subscription.recipient.clone(), text)),
                );
            }
            stream::iter(due).buffer_unordered(PARALLEL_PUSHES).count().await;
        }
    }

    pub(crate) fn admits(&self, subscription: &Value) -> bool {
        self.recipient(subscription, Ipv4Addr::LOCALHOST.into()).is_some()
    }

    /// Pushes to a subscription that the caller keeps.
    pub(crate) async fn send_to(
        &self,
        subscription: &Value,
        budget: u32,
        text: &str,
        ttl_s: u32,
        topic: Option<&str>,
    ) -> Option<reqwest::Response> {
        let recipient = self.recipient(subscription, Ipv4Addr::from_bits(budget).into())?;
        self.sender.send(&recipient, text, ttl_s, topic).await
    }

    fn recipient(&self, subscription: &Value, from: IpAddr) -> Option<Recipient> {
        SubscriptionJson::deserialize(subscription).ok()?.recipient(&self.services, from).ok()
    }

    async fn deliver(&self, token: Token, recipient: Recipient, text: &'static str) -> Result<(), Refusal> {
        let ttl_s = if text == TIMER { TIMER_TTL_S } else { TTL_S };
        let outcome = PushOutcome::of(self.sender.send(&recipient, text, ttl_s, None).await.as_ref());
        let (mut all, now) = (self.subscriptions.lock().await, Instant::now());
        if let Some(known) = all.get(&token, now) {
            known.record(text, outcome, now);
        }
        match outcome {
            PushOutcome::Accepted => Ok(()),
            PushOutcome::Gone => {
                all.remove(&token);
                Err(GONE)
            }
            _ => Err((StatusCode::BAD_GATEWAY, "The notification was not sent.\n")),
        }
    }
}

impl fmt::Debug for Push {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Push").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use hailmesh_types::{Class, GeoPoint};

    use super::*;

    fn subscription() -> Subscription {
        let keys = message::BrowserKeys { public: [0; 65], auth: [0; 16] };
        Subscription::new(Recipient {
            endpoint: "https://a.example".parse().unwrap(),
            keys,
            from: [0; 4].into(),
        })
    }

    #[test]
    fn messages_end_at_their_bound_and_leave_room_for_the_bill() {
        let (mut subscription, now) = (subscription(), Instant::now());
        let allowed =
            (0..100).filter(|n| subscription.allows(PushReason::Message, now + REASON_INTERVAL / 2 * *n));
        assert!(allowed.eq((0..PUSHES_PER_REASON_MAX).map(|n| 2 * n)));
        assert!(subscription.allows(PushReason::Bill, now));
    }

    #[test]
    fn an_offline_driver_hears_of_near_riders_of_its_class_now_and_then() {
        let area = |lat, class| Area { centre: GeoPoint::from_degrees(lat, 0.0).unwrap(), class };
        let (near, start) = ([area(0.02, Class::STANDARD)], Instant::now());
        let now = start + ROUND_INTERVAL;
        let mut subscription =
            Subscription { area: Some(area(0.0, Class::STANDARD)), timer: Some(now), ..subscription() };
        assert_eq!([start, now].map(|at| subscription.take_due(&near, at)), [None, Some("timer")]);
        assert_eq!(subscription.take_due(&[area(0.1, Class::STANDARD), area(0.0, Class::LARGE)], now), None);
        let times = [now, now + DEMAND_INTERVAL / 2, now + DEMAND_INTERVAL];
        assert_eq!(times.map(|at| subscription.take_due(&near, at)), [Some("demand"), None, Some("demand")]);
    }
}
