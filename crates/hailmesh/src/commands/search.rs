//! The search of `ride request` or `ride hail`, from its beginning to the first confirmed car.

use std::time::{Duration, Instant};

use hailmesh_api::schemas::{FeedJson, OrderJson, OrderRequestJson, OrdersJson, RideJson, RideRequestJson};
use hailmesh_market::codes::Reason;
use hailmesh_order::{OrderState, digest};
use hailmesh_types::PublicKey;
use hailmesh_wire::RideState;
use serde_json::json;

use super::ride_words::is_confirmed;
use crate::client::Client;
use crate::exit::{Exit, Failure};

/// Additional time for the node after the search, so that the search ends by itself and gives the reason.
const SEARCH_MARGIN: Duration = Duration::from_secs(2);
/// A car usually agrees at once, so the command looks often at first, and then ever less often.
const POLL_INTERVAL_MIN: Duration = Duration::from_millis(10);
const POLL_INTERVAL_MAX: Duration = Duration::from_millis(200);
/// The bytes of the digest that names an order.
const KEY_DIGEST_BYTES: usize = 12;

/// A search that this command has begun, or has found under its idempotency key.
pub(super) struct Search<'a> {
    node: &'a Client,
    /// The path of the personal order; none for a single search.
    order: Option<String>,
    /// The latest ride. An order begins a new one for each of its searches.
    pub(super) ride: RideJson,
    ends: Instant,
    poll_interval: Duration,
}

impl<'a> Search<'a> {
    /// Places a personal order. A hail is a single search, since no other car may replace the hailed one.
    pub(super) async fn begin(
        node: &'a Client,
        mut trip: RideRequestJson,
        key: &str,
        hail: Option<PublicKey>,
        wait: Duration,
    ) -> Result<Self, Failure> {
        let wait_ms = u32::try_from(wait.as_millis()).ok();
        let (order, ride) = if hail.is_none()
            && let Some(open) = open_orders(node).await?
        {
            // An order's key has fewer characters to choose from, and shows in the feed.
            let name = format!(
                "request-{}",
                data_encoding::HEXLOWER.encode(&digest(key).as_bytes()[..KEY_DIGEST_BYTES])
            );
            end_paused_order(node, open, &name).await?;
            let path = format!("/v1/orders/{name}");
            let body = OrderRequestJson { trip, deadline_ms: wait_ms, personal: Some(true) };
            let order: OrderJson = node
                .put(&path, &body)
                .await
                .map_err(|failure| Failure { message: failure.message.replace(&name, key), ..failure })?;
            let ride = match order.ride {
                Some(ride) => ride,
                None => forgotten_search(node, &name).await?,
            };
            (Some(path), ride)
        } else {
            trip.patience_ms = wait_ms;
            let path = hail.map_or_else(|| "/v1/rides".to_owned(), |car| format!("/v1/rides?hail={car}"));
            (None, node.post_once(&path, &trip, key, Duration::ZERO).await?)
        };
        let ends = Instant::now() + wait + SEARCH_MARGIN;
        Ok(Self { node, order, ride, ends, poll_interval: POLL_INTERVAL_MIN })
    }

    /// Waits a moment for news. Returns false once the ride is confirmed, or no car will come of this search.
    pub(super) async fn goes_on(&mut self) -> Result<bool, Failure> {
        if is_confirmed(&self.ride.summary) || needs_user(&self.ride) || Instant::now() >= self.ends {
            return Ok(false);
        }
        if !is_searching(&self.ride) {
            let Some(order) = self.order().await? else { return Ok(false) };
            let is_open = is_looking(&order);
            if self.turn_to_latest_ride(order) {
                return Ok(true);
            }
            if !is_open {
                return Ok(false);
            }
        }
        tokio::time::sleep(self.poll_interval).await;
        self.poll_interval = (self.poll_interval * 2).min(POLL_INTERVAL_MAX);
        if is_searching(&self.ride) {
            self.read_ride().await?;
        }
        Ok(true)
    }

    /// Stops the search, and returns its last ride. One that has been confirmed in the meantime stays.
    pub(super) async fn call_off(mut self) -> Result<RideJson, Failure> {
        if is_searching(&self.ride) {
            self.read_ride().await?;
        }
        if is_confirmed(&self.ride.summary) {
            return Ok(self.ride);
        }
        let order = self.order().await?;
        let is_order_looking = order.as_ref().is_some_and(is_looking);
        if let Some(ride) = order.and_then(|order| order.ride).filter(|ride| is_confirmed(&ride.summary)) {
            return Ok(ride);
        }
        let was_searching = is_searching(&self.ride);
        let path = match &self.order {
            Some(order) if is_order_looking => order.clone(),
            None if was_searching => self.ride_path(),
            _ => return Ok(self.ride),
        };
        if let Err(failure) = self.node.post::<serde_json::Value>(&format!("{path}/cancel"), &json!({})).await
            && failure.exit != Exit::Failed
        {
            return Err(failure);
        }
        if was_searching {
            self.read_ride().await?;
        }
        Ok(self.ride)
    }

    async fn order(&self) -> Result<Option<OrderJson>, Failure> {
        let Some(path) = &self.order else { return Ok(None) };
        self.node.get(path).await.map(Some)
    }

    /// Returns whether the order has gone on to another ride.
    fn turn_to_latest_ride(&mut self, order: OrderJson) -> bool {
        let next = order.ride.filter(|ride| ride.summary.ride_id != self.ride.summary.ride_id);
        next.map(|next| self.ride = next).is_some()
    }

    async fn read_ride(&mut self) -> Result<(), Failure> {
        self.ride = self.node.get(&self.ride_path()).await?;
        Ok(())
    }

    fn ride_path(&self) -> String {
        format!("/v1/rides/{}", self.ride.summary.ride_id)
    }
}

/// Whether an order has no car, and still looks for one.
pub(super) fn is_looking(order: &OrderJson) -> bool {
    order.order_state == OrderState::Searching.name()
}

/// Whether the last step of a ride had this reason.
pub(super) fn has_ended_for(ride: &RideJson, reason: &Reason) -> bool {
    let message = ride.history.last().and_then(|step| step.message.as_ref());
    message.is_some_and(|message| message.code == reason.message().code)
}

/// Whether a search has ended for a reason about which only the user can decide.
fn needs_user(ride: &RideJson) -> bool {
    !is_searching(ride)
        && [Reason::DriverCountered, Reason::ClockJumped].iter().any(|it| has_ended_for(ride, it))
}

fn is_searching(ride: &RideJson) -> bool {
    matches!(ride.summary.state(), Some(RideState::Requested | RideState::Held | RideState::Committed))
}

/// None if the node's stored orders are damaged. A single search still gets its user a car then.
async fn open_orders(node: &Client) -> Result<Option<Vec<OrderJson>>, Failure> {
    match node.get::<OrdersJson>("/v1/orders").await {
        Ok(orders) => Ok(Some(orders.items)),
        Err(failure) if failure.exit == Exit::Failed => Ok(None),
        Err(failure) => Err(failure),
    }
}

/// A user who sees that a ride is over may ask again, although its order has not given up. The node has only one
/// personal order at a time.
async fn end_paused_order(node: &Client, open: Vec<OrderJson>, own_key: &str) -> Result<(), Failure> {
    let is_paused = |order: &OrderJson| order.ride.as_ref().is_some_and(|ride| !ride.summary.is_open());
    let Some(order) =
        open.iter().find(|order| order.personal && order.order_key != own_key && is_paused(order))
    else {
        return Ok(());
    };
    let path = format!("/v1/orders/{}/cancel?leave=true", order.order_key);
    node.post::<OrderJson>(&path, &json!({})).await.map(drop)
}

/// The last search of an order that has ended without a car before a restart. Only the feed still names it.
async fn forgotten_search(node: &Client, order_key: &str) -> Result<RideJson, Failure> {
    let (mut after, mut last) = (0, None);
    loop {
        let page: FeedJson = node.get(&format!("/v1/feed?after={after}")).await?;
        if page.items.is_empty() {
            break;
        }
        after = page.next;
        let is_own = |key: Option<&str>| key == Some(order_key);
        last = page.items.into_iter().rfind(|entry| is_own(entry.order_key.as_deref())).or(last);
    }
    let entry = last.ok_or_else(|| {
        Failure::new(Exit::NoMatch, "the request with this key has ended without a car").hint("use a new key")
    })?;
    node.get(&format!("/v1/rides/{}", entry.ride_id)).await
}
