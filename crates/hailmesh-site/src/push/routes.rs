//! What pages and drivers ask about pushes (P29.3, P29.4).

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use axum::extract::{ConnectInfo, DefaultBodyLimit, Path, State};
use axum::http::StatusCode;
use axum::routing::{get, post, put};
use axum::{Json, Router};
use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use hailmesh_node::wire::site::{PushReason, public_token};
use hailmesh_types::GeoPoint;
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::time::Instant;

use super::demand::Area;
use super::message::BrowserKeys;
use super::sender::Recipient;
use super::{GONE, Push, PushServices, Subscription};
use crate::table::{Refusal, decode, token};

/// Maximum size in bytes of a subscription.
const BODY_BYTES_MAX: usize = 4_096;

#[derive(Deserialize)]
pub(super) struct SubscriptionJson {
    endpoint: String,
    keys: KeysJson,
    timer_ms: Option<u32>,
    area: Option<AreaJson>,
}

#[derive(Deserialize)]
struct KeysJson {
    p256dh: String,
    auth: String,
}

#[derive(Deserialize)]
struct AreaJson {
    lat: f64,
    lon: f64,
    class: String,
}

impl SubscriptionJson {
    pub(super) fn recipient(&self, services: &PushServices, from: IpAddr) -> Result<Recipient, &'static str> {
        let endpoint = services.admit(&self.endpoint).ok_or("This site does not use that push service.\n")?;
        let keys = decode(&self.keys.p256dh).zip(decode(&self.keys.auth));
        let (public, auth) = keys.ok_or("The keys are 65 and 16 bytes in base64url.\n")?;
        Ok(Recipient { endpoint, keys: BrowserKeys { public, auth }, from })
    }
}

impl AreaJson {
    fn read(self) -> Option<Area> {
        Some(Area {
            centre: GeoPoint::from_degrees(self.lat, self.lon).ok()?,
            class: self.class.parse().ok()?,
        })
    }
}

pub(crate) fn routes(push: Arc<Push>) -> Router {
    Router::new()
        .route(
            "/push",
            get(async |State(push): State<Arc<Push>>| Json(json!({ "key": push.sender.key.public() }))),
        )
        .route("/push/{token}", put(subscribe).delete(unsubscribe))
        .route("/push/{token}/{reason}", post(notify))
        .layer(DefaultBodyLimit::max(BODY_BYTES_MAX))
        .with_state(push)
}

async fn subscribe(
    State(push): State<Arc<Push>>,
    ConnectInfo(from): ConnectInfo<SocketAddr>,
    Path(secret): Path<String>,
    Json(body): Json<SubscriptionJson>,
) -> Result<Json<Value>, Refusal> {
    let bad = |why| (StatusCode::UNPROCESSABLE_ENTITY, why);
    let recipient = body.recipient(&push.services, from.ip()).map_err(bad)?;
    let area =
        body.area.map(|area| area.read().ok_or(bad("The area needs a place and a class.\n"))).transpose()?;
    let (token, now) = (public_token(&token(&secret)?), Instant::now());
    let mut all = push.subscriptions.lock().await;
    let known = all.renew(token, from.ip(), now, || Subscription::new(recipient.clone()));
    let timer = body.timer_ms.filter(|_| !known.is_ready).map(|ms| now + Duration::from_millis(ms.into()));
    (known.recipient, known.area) = (recipient, area);
    known.set_timer(timer);
    Ok(Json(json!({ "token": BASE64_URL_SAFE_NO_PAD.encode(token), "ready": known.is_ready })))
}

async fn unsubscribe(
    State(push): State<Arc<Push>>,
    Path(secret): Path<String>,
) -> Result<StatusCode, Refusal> {
    push.subscriptions.lock().await.remove(&public_token(&token(&secret)?));
    Ok(StatusCode::NO_CONTENT)
}

async fn notify(
    State(push): State<Arc<Push>>,
    Path((named, reason)): Path<(String, String)>,
) -> Result<StatusCode, Refusal> {
    let (token, now) = (token(&named)?, Instant::now());
    let mut all = push.subscriptions.lock().await;
    let known = all.get(&token, now).ok_or(GONE)?;
    if reason == "ready" {
        known.is_ready = true;
        known.set_timer(None);
        return Ok(StatusCode::NO_CONTENT);
    }
    let reason = PushReason::ALL.iter().find(|known| known.name() == reason);
    let reason = *reason.ok_or((StatusCode::BAD_REQUEST, "This site knows no such reason.\n"))?;
    if known.is_paused(now) || !known.allows(reason, now) {
        return Err((StatusCode::TOO_MANY_REQUESTS, "Too many notifications.\n"));
    }
    let recipient = known.recipient.clone();
    drop(all);
    push.deliver(token, recipient, reason.name()).await.map(|()| StatusCode::NO_CONTENT)
}
