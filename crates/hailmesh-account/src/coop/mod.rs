//! A node that has joined a co-op (P28).
//!
//! * `joined`: the profile, and the settings that follow from it.
//! * `office`: the questions to the co-op's office.
//! * `membership`: a driver's application and pass; `complaints`: a rider's, until the office has them.

pub(crate) mod complaints;
pub(crate) mod joined;
pub(crate) mod membership;
pub(crate) mod office;

use std::collections::BTreeMap;
use std::sync::Arc;

use hailmesh_coop::{PriceList, Profile, RideProof, Sealed};
use hailmesh_node::config::Settings;
use hailmesh_node::market::RideId;
use hailmesh_node::wire::SigningKey;
use hailmesh_types::{Message, PublicKey};
use parking_lot::Mutex;
use tokio::sync::watch;

use crate::storage::{Document, Saved, Storage};
use joined::{Joined, apply_profile, apply_waiting_price};
use office::{OfficeTransport, SyncError};

/// What a node needs to follow its co-op.
#[derive(Debug)]
pub struct Coop {
    joined: Mutex<Joined>,
    sealed: watch::Sender<Sealed<Profile>>,
    identity: SigningKey,
    transport: Box<dyn OfficeTransport>,
    member: Saved<membership::MembershipState>,
    complaints: Saved<Vec<complaints::FiledComplaint>>,
    /// What the office has been told of the rides of complaints since this start.
    sent_proofs: Mutex<BTreeMap<RideId, RideProof>>,
    /// What went wrong in the last sync.
    problem: Mutex<Option<SyncError>>,
}

impl Coop {
    /// For the node of this identity, whose own documents are in `storage`.
    #[must_use]
    pub fn new(
        joined: Joined,
        identity: SigningKey,
        storage: Arc<dyn Storage>,
        transport: Box<dyn OfficeTransport>,
    ) -> Self {
        let document = |name| Document::new(Some(Arc::clone(&storage)), name);
        Self {
            sealed: watch::Sender::new(joined.sealed().clone()),
            joined: Mutex::new(joined),
            sent_proofs: Mutex::default(),
            identity,
            transport,
            member: Saved::open(document("member.json")),
            complaints: Saved::open(document("complaints.json")),
            problem: Mutex::default(),
        }
    }

    /// The newest profile.
    #[must_use]
    pub fn profile(&self) -> Profile {
        self.joined.lock().profile().clone()
    }

    /// The prices of the newest profile.
    #[must_use]
    pub fn price_list(&self) -> PriceList {
        self.joined.lock().price_list()
    }

    /// The newest profile as it was signed, and each later one.
    #[must_use]
    pub fn watch(&self) -> watch::Receiver<Sealed<Profile>> {
        self.sealed.subscribe()
    }

    /// Sets what follows from the profile, and adds its relays to the peers that the node dials first.
    pub(crate) fn configure(&self, settings: &mut Settings, is_set: impl Fn(&str) -> bool) {
        apply_profile(&self.profile(), settings, &is_set);
        apply_waiting_price(&self.price_list(), settings, is_set);
        for relay in self.relays() {
            if !settings.network.bootstrap.contains(&relay) {
                settings.network.bootstrap.push(relay);
            }
        }
    }

    /// Takes the profile that the office offers. Returns whether it is a new one.
    pub(crate) fn take_profile(&self, offered: Sealed<Profile>) -> Result<bool, Message> {
        let is_new = self.joined.lock().update(offered.clone())?;
        if is_new {
            self.sealed.send_replace(offered);
        }
        Ok(is_new)
    }

    /// The relays of the profile that this node can dial.
    pub(crate) fn relays(&self) -> Vec<String> {
        self.profile().relays_for(self.transport.is_browser()).cloned().collect()
    }

    /// Notes how a sync has gone.
    pub(crate) fn report(&self, outcome: Result<(), SyncError>) {
        let problem = outcome.err();
        let mut known = self.problem.lock();
        if let Some(new) = problem.as_ref().filter(|_| problem != *known) {
            tracing::warn!("{}", new.message());
        }
        *known = problem;
    }

    /// The root key of the co-op.
    #[must_use]
    pub fn root(&self) -> PublicKey {
        self.sealed.borrow().signer
    }

    /// The identity key of this node.
    #[must_use]
    pub fn identity(&self) -> PublicKey {
        self.identity.verifying_key().into()
    }

    pub(crate) const fn signing_key(&self) -> &SigningKey {
        &self.identity
    }

    /// What went wrong in the last sync.
    #[must_use]
    pub fn problem(&self) -> Option<SyncError> {
        self.problem.lock().clone()
    }
}
