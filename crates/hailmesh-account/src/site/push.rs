//! A driver has the site notify a rider whose node does not answer (P29.4).

use std::collections::BTreeSet;
use std::sync::Arc;

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use hailmesh_node::market::{NoteCommand, RideId};
use hailmesh_node::wire::site::{PushReason, SiteToken};
use hailmesh_rt::time::{Duration, sleep, timeout};
use hailmesh_types::Message;

use super::Sites;
use super::client::{Client, Outcome};
use crate::error::Error;

/// A rider's node that runs answers sooner.
const ANSWER_WAIT: Duration = Duration::from_secs(3);
/// How often a ride under way is looked at without an event. A bill causes none.
const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// Maximum number of failed requests with one token; then the driver gives up.
const FAILURES_MAX: usize = 100;

impl Sites {
    /// Gives the driver of a ride this rider's push token, which is in base64url.
    ///
    /// # Errors
    /// When it is no token, or the node cannot send it.
    pub async fn give_push_token(&self, ride: RideId, site: String, token: &str) -> Result<(), Error> {
        let token = BASE64_URL_SAFE_NO_PAD.decode(token).ok().and_then(|bytes| bytes.try_into().ok());
        let token =
            token.ok_or_else(|| Error::BadValue(Message::plain("token: expected 16 bytes in base64url")))?;
        self.node.execute(NoteCommand::PushToken(ride, SiteToken::new(site, token))).await?;
        Ok(())
    }

    /// Runs until the ride has another token or none.
    pub(super) async fn serve_token(self: Arc<Self>, ride: RideId, token: SiteToken) -> Option<()> {
        let mut events = self.node.updates(Some(self.node.last_event_id()));
        let (mut client, mut pushed) = (Client::new(&self, &token), BTreeSet::new());
        let (mut is_ready, mut failures) = (false, 0);
        while failures < FAILURES_MAX {
            let is_over = matches!(self.node.ride(ride).await, Ok(Some(view)) if view.state.is_over());
            if !is_ready && !is_over {
                is_ready = client.post("push", "ready", String::new()).await != Outcome::Failed;
                failures += usize::from(!is_ready);
            }
            let waiting = &self.unanswered(ride, &token).await? - &pushed;
            if waiting.is_empty() {
                let change = async {
                    while events.next().await?.event.ride() != Some(ride) {}
                    Some(())
                };
                if is_over {
                    change.await
                } else {
                    timeout(POLL_INTERVAL, change).await.unwrap_or(Some(()))
                }?;
                continue;
            }
            sleep(ANSWER_WAIT).await;
            for (reason, number) in &self.unanswered(ride, &token).await? & &waiting {
                if client.post("push", reason.name(), String::new()).await == Outcome::Failed {
                    failures += 1;
                } else {
                    pushed.insert((reason, number));
                }
            }
        }
        None
    }

    async fn unanswered(&self, ride: RideId, token: &SiteToken) -> Option<BTreeSet<(PushReason, usize)>> {
        // A store that fails may work again.
        let Ok(notes) = self.node.notes(ride).await else { return Some(BTreeSet::new()) };
        Some(notes.push.filter(|push| push.token == *token)?.unanswered.into_iter().collect())
    }
}
