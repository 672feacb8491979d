//! Requests to a site. A rider names the site, so a node asks only those that it knows by itself (P29.2).

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use hailmesh_node::wire::site::SiteToken;
use hailmesh_rt::time::{Duration, timeout};

use super::Sites;

/// How long an answer may take.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(10);

/// What a site has answered.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Outcome {
    Done,
    /// It does not know the token, or not any more.
    Gone,
    /// It is worth another try.
    Failed,
}

pub(super) fn base64(bytes: impl AsRef<[u8]>) -> String {
    BASE64_URL_SAFE_NO_PAD.encode(bytes)
}

/// The requests with one token.
pub(super) struct Client<'a> {
    sites: &'a Sites,
    to: &'a SiteToken,
    /// A site stays known when its relay disconnects.
    is_known: bool,
}

impl<'a> Client<'a> {
    pub(super) const fn new(sites: &'a Sites, to: &'a SiteToken) -> Self {
        Self { sites, to, is_known: false }
    }

    /// `POST /SERVICE/TOKEN/ACTION`.
    pub(super) async fn post(&mut self, service: &str, action: &str, body: String) -> Outcome {
        let (sites, site) = (self.sites, &self.to.site);
        self.is_known = self.is_known
            || sites.coop_site().as_ref() == Some(site)
            || sites.node.net().sites().await.contains(site);
        let Some(transport) = sites.transport.as_ref().filter(|_| self.is_known) else {
            return Outcome::Failed;
        };
        let url = format!("{site}/{service}/{}/{action}", base64(self.to.token.0));
        match timeout(ANSWER_TIMEOUT, transport.call(url, Some(body))).await {
            Ok(Ok((204, _))) => Outcome::Done,
            Ok(Ok((410, _))) => Outcome::Gone,
            _ => Outcome::Failed,
        }
    }
}

impl Sites {
    fn coop_site(&self) -> Option<String> {
        Some(self.coop.as_ref()?.profile().url)
    }

    /// The sites that the user has chosen: that of the co-op, and those of bootstrap peers.
    pub(super) async fn trusted(&self) -> Vec<String> {
        let named = self.node.net().bootstrap_sites().await;
        self.coop_site().into_iter().chain(named).collect()
    }
}
