//! A node that has joined a co-op (P28).
//!
//! * `joined`: the profile, and the settings that follow from it.
//! * `office`: the questions to the co-op's office.
//! * `member`: a driver's application and pass; `complaints`: a rider's, until the office has them.

pub(crate) mod complaints;
mod joined;
pub(crate) mod member;
pub(crate) mod office;

use std::sync::{Arc, Mutex, PoisonError};

use hailmesh_coop::{Profile, Sealed};
use hailmesh_node::wire::SigningKey;
use hailmesh_types::PublicKey;
use tokio::sync::watch;

use crate::storage::{Document, Saved, Storage};
use crate::types::NamedJson;

pub use joined::{Joined, apply_profile};
pub use office::{Http, HttpAnswer};

/// What a node needs to follow its co-op.
#[derive(Debug)]
pub struct Coop {
    joined: Mutex<Joined>,
    sealed: watch::Sender<Sealed<Profile>>,
    identity: SigningKey,
    http: Box<dyn Http>,
    member: Saved<member::Papers>,
    complaints: Saved<Vec<complaints::Filed>>,
    /// What went wrong in the last round.
    problem: Mutex<Option<NamedJson>>,
}

impl Coop {
    /// For the node of this identity, whose own documents are in `storage`.
    #[must_use]
    pub fn new(joined: Joined, identity: SigningKey, storage: Arc<dyn Storage>, http: Box<dyn Http>) -> Self {
        let document = |name| Document::new(Some(Arc::clone(&storage)), name);
        Self {
            sealed: watch::Sender::new(joined.sealed().clone()),
            joined: Mutex::new(joined),
            identity,
            http,
            member: Saved::open(document("member.json")),
            complaints: Saved::open(document("complaints.json")),
            problem: Mutex::default(),
        }
    }

    /// The newest profile.
    #[must_use]
    pub fn profile(&self) -> Profile {
        self.joined.lock().unwrap_or_else(PoisonError::into_inner).profile().clone()
    }

    /// The same as it was signed, and each later one.
    #[must_use]
    pub fn watch(&self) -> watch::Receiver<Sealed<Profile>> {
        self.sealed.subscribe()
    }

    /// Takes the profile that the office offers. Returns whether it is a new one.
    pub(crate) fn take_profile(&self, offered: Sealed<Profile>) -> Result<bool, String> {
        let is_new = self.joined.lock().unwrap_or_else(PoisonError::into_inner).update(offered.clone())?;
        if is_new {
            self.sealed.send_replace(offered);
        }
        Ok(is_new)
    }

    /// The relays of the profile that this node can dial.
    pub(crate) fn relays(&self) -> Vec<String> {
        self.profile().relays_for(self.http.is_browser()).cloned().collect()
    }

    /// Notes how a round has gone.
    pub(crate) fn report(&self, outcome: Result<(), office::Failure>) {
        let problem = outcome.err().map(|failure| failure.json());
        let mut known = self.problem.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(new) = problem.as_ref().filter(|_| problem != *known) {
            tracing::warn!("{}", new.text);
        }
        *known = problem;
    }

    pub(crate) fn root(&self) -> PublicKey {
        self.sealed.borrow().signer
    }

    pub(crate) fn identity(&self) -> PublicKey {
        self.identity.verifying_key().into()
    }

    pub(crate) fn problem(&self) -> Option<NamedJson> {
        self.problem.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }
}
