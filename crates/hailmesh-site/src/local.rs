//! The site as its own process uses it. A machine often cannot reach its own public name.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;

use axum::Router;
use axum::body::Body;
use axum::extract::{ConnectInfo, Request};
use serde_json::Value;
use tower::ServiceExt as _;

use crate::push::{Push, PushOutcome};

/// The live links and the push sender of a site.
#[derive(Debug, Clone)]
pub struct LocalSite {
    pub(crate) url: String,
    pub(crate) live: Router,
    pub(crate) push: Option<Arc<Push>>,
}

impl LocalSite {
    /// Its origin.
    #[must_use]
    pub fn url(&self) -> &str {
        &self.url
    }

    /// Posts to a live link of this site (P29.7), and returns the status.
    pub async fn post(&self, url: &str, body: String) -> Option<u16> {
        let from = ConnectInfo(SocketAddr::from((Ipv4Addr::LOCALHOST, 0)));
        let request =
            Request::post(url.strip_prefix(&self.url)?).extension(from).body(Body::from(body)).ok()?;
        Some(self.live.clone().oneshot(request).await.ok()?.status().as_u16())
    }

    /// Whether the site would push to this subscription.
    #[must_use]
    pub fn admits(&self, subscription: &Value) -> bool {
        self.push.as_ref().is_some_and(|push| push.admits(subscription))
    }

    /// Pushes a text that the service keeps for so many seconds, and returns the service's status. Subscriptions
    /// with the same `budget` share a rate limit.
    pub async fn push(&self, subscription: &Value, budget: u32, text: &str, ttl_s: u32) -> Option<u16> {
        Some(self.push.as_ref()?.send_to(subscription, budget, text, ttl_s, None).await?.status().as_u16())
    }

    /// As [`push`](Self::push), and says whether to try again. The push replaces one with the same `topic` that
    /// the service still holds. The service cannot read the topic.
    pub async fn notify(
        &self,
        subscription: &Value,
        budget: u32,
        text: &str,
        ttl_s: u32,
        topic: Option<&str>,
    ) -> PushOutcome {
        let Some(push) = &self.push else { return PushOutcome::Refused };
        PushOutcome::of(push.send_to(subscription, budget, text, ttl_s, topic).await.as_ref())
    }
}
