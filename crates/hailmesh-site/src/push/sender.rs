//! Requests to push services, within bounds.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::Duration;

use hailmesh_listener::limiter::{ConnectionLimiter, household};
use reqwest::{Response, StatusCode, Url};
use tokio::sync::Mutex;
use tokio::time::Instant;

use super::message::{BrowserKeys, PROOF_LIFETIME_S, VapidKey};

/// Maximum number of requests at a time.
const REQUESTS_MAX: usize = 64;
/// How long a push service may take.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(8);
/// Pushes in one period that all addresses together get beyond their shares. A crowd may have one address.
const SPARE_PUSHES_MAX: u32 = 1_200;
/// The share of pushes in one period for the subscriptions of one address, and most such addresses.
const PUSHES_PER_ADDRESS_MAX: u32 = 120;
const ADDRESSES_MAX: usize = 4_096;
const BUDGET_PERIOD: Duration = Duration::from_mins(1);
/// Maximum number of origins of push services whose proofs are kept.
const PROOFS_MAX: usize = 256;

/// A browser's subscription.
#[derive(Clone)]
pub(super) struct Recipient {
    pub(super) endpoint: Url,
    pub(super) keys: BrowserKeys,
    /// Who has brought it.
    pub(super) from: IpAddr,
}

#[derive(Debug)]
struct Budget {
    since: Instant,
    used: BTreeMap<IpAddr, u32>,
    spare: u32,
    has_warned: bool,
}

impl Budget {
    const fn new(since: Instant) -> Self {
        Self { since, used: BTreeMap::new(), spare: SPARE_PUSHES_MAX, has_warned: false }
    }

    fn take(&mut self, address: IpAddr, now: Instant) -> bool {
        if now >= self.since + BUDGET_PERIOD {
            *self = Self::new(now);
        }
        if self.used.len() >= ADDRESSES_MAX && !self.used.contains_key(&address) {
            return false;
        }
        let used = self.used.entry(address).or_default();
        *used = used.saturating_add(1);
        if *used > PUSHES_PER_ADDRESS_MAX {
            let Some(spare) = self.spare.checked_sub(1) else { return false };
            self.spare = spare;
        }
        true
    }
}

#[derive(Debug)]
pub(super) struct Sender {
    pub(super) key: VapidKey,
    site: String,
    http: reqwest::Client,
    requests: ConnectionLimiter,
    budget: Mutex<Budget>,
    /// For each origin: when its proof was made, in seconds since 1970, and the proof.
    proofs: Mutex<BTreeMap<String, (i64, String)>>,
}

impl Sender {
    pub(super) fn new(site: String, secret: &[u8]) -> Result<Self, String> {
        Ok(Self {
            key: VapidKey::derive(secret).map_err(|_| "the identity key gives no key for Web Push")?,
            site,
            http: crate::https::client(None, REQUEST_TIMEOUT)?,
            requests: ConnectionLimiter::new(REQUESTS_MAX),
            budget: Mutex::new(Budget::new(Instant::now())),
            proofs: Mutex::default(),
        })
    }

    /// Apple asks for at most one new proof an hour, so each serves for half of its lifetime.
    async fn proof(&self, origin: String) -> Option<String> {
        let (mut proofs, now_s) = (self.proofs.lock().await, jiff::Timestamp::now().as_second());
        proofs.retain(|_, (made_s, _)| (0..PROOF_LIFETIME_S / 2).contains(&(now_s - *made_s)));
        if let Some((_, proof)) = proofs.get(&origin) {
            return Some(proof.clone());
        }
        let proof = self.key.authorisation(&self.site, &origin, now_s).ok()?;
        if proofs.len() < PROOFS_MAX {
            proofs.insert(origin, (now_s, proof.clone()));
        }
        Some(proof)
    }

    async fn request(&self, to: &Recipient, text: &str, ttl_s: u32, topic: Option<&str>) -> Option<Response> {
        let proof = self.proof(to.endpoint.origin().ascii_serialization()).await?;
        let mut request = self
            .http
            .post(to.endpoint.clone())
            .header("authorization", proof)
            .header("content-encoding", "aes128gcm")
            .header("content-type", "application/octet-stream")
            .header("ttl", ttl_s)
            .header("urgency", "high")
            .body(to.keys.encrypt(text).ok()?);
        if let Some(topic) = topic {
            request = request.header("topic", to.keys.topic(topic));
        }
        let mut answer = None;
        // An error would name the endpoint.
        self.requests.acquire(to.from).run(async { answer = request.send().await.ok() }).await;
        answer
    }

    /// What the push service has answered, if it was asked and has.
    pub(super) async fn send(
        &self,
        to: &Recipient,
        text: &str,
        ttl_s: u32,
        topic: Option<&str>,
    ) -> Option<Response> {
        if !self.budget.lock().await.take(household(to.from), Instant::now()) {
            return None;
        }
        let mut answer = self.request(to, text, ttl_s, topic).await;
        // Apple is reported to refuse topics that RFC 8030 allows.
        if topic.is_some() && answer.as_ref().map(Response::status) == Some(StatusCode::BAD_REQUEST) {
            answer = self.request(to, text, ttl_s, None).await;
        }
        let code = answer.as_ref().map(|answer| answer.status().as_u16());
        if !matches!(code, Some(200..300 | 404 | 410))
            && !std::mem::replace(&mut self.budget.lock().await.has_warned, true)
        {
            tracing::warn!(status = code, "a push service has not taken a notification");
        }
        answer
    }
}

#[cfg(test)]
mod tests {
    use std::net::Ipv4Addr;

    use super::*;

    #[test]
    fn a_crowd_takes_the_spare_pushes_and_leaves_each_address_its_share() {
        let now = Instant::now();
        let (mut budget, address) = (Budget::new(now), |n| Ipv4Addr::from_bits(n).into());
        assert_eq!((0..5_000).filter(|_| budget.take(address(9_999), now)).count(), 1_320);
        assert_eq!(
            (0..500).filter(|_| budget.take(address(0), now)).count(),
            PUSHES_PER_ADDRESS_MAX as usize
        );
        assert_eq!((1..9_000).filter(|n| budget.take(address(*n), now)).count(), ADDRESSES_MAX - 2);
        assert!(budget.take(address(0), now + BUDGET_PERIOD));
    }
}
