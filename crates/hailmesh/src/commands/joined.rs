//! What a co-op means for a node that starts: one that its user has joined, or the one that it hosts.

use std::path::PathBuf;

use axum::Router;
use std::sync::Arc;

use hailmesh_account::Storage;
use hailmesh_account::{Coop, Joined, apply_profile, folder};
use hailmesh_coop::{Profile, Sealed};
use hailmesh_node::NodeHandle;
use hailmesh_node::config::{Loaded, Settings};
use hailmesh_node::home::Home;
use hailmesh_node::keys::IdentityKey;
use hailmesh_office::Office;
use hailmesh_sdk::joining::OfficeClient;
use tokio::sync::watch;

use crate::exit::{Exit, Failure};
use crate::homes::Homes;

/// The office that a relay serves.
pub(super) struct Hosted {
    pub(super) office: Office,
    /// Its newest profile.
    pub(super) profile: watch::Receiver<Sealed<Profile>>,
    /// Where the relay listens, unless that is configured.
    pub(super) listen: Vec<String>,
    /// The map of that profile.
    pub(super) map: PathBuf,
    pub(super) routes: Box<dyn FnOnce(NodeHandle) -> Router + Send>,
}

impl Hosted {
    pub(super) fn apply(&self, settings: &mut Settings, loaded: &Loaded) -> Result<(), Failure> {
        let sealed = self.profile.borrow();
        let profile = sealed.accept(&sealed.signer, None).map_err(Failure::failed)?;
        check_network(&profile, settings, loaded)?;
        apply_profile(&profile, settings, |key| loaded.is_said(key));
        if !loaded.is_said("network.listen") && !self.listen.is_empty() {
            settings.network.listen.clone_from(&self.listen);
        }
        settings.app.map = Some(self.map.to_string_lossy().into_owned());
        Ok(())
    }
}

/// The co-op that the user has joined, if any.
pub(super) fn read(homes: &Homes, settings: &Settings, loaded: &Loaded) -> Result<Option<Joined>, Failure> {
    let read = Joined::read(folder(homes.shared()));
    let read = read
        .map_err(|error| Failure::new(Exit::BadConfig, error).hint("`hailmesh join LINK` writes it anew"));
    let Some(joined) = read? else { return Ok(None) };
    check_network(joined.profile(), settings, loaded)?;
    Ok(Some(joined))
}

fn check_network(profile: &Profile, settings: &Settings, loaded: &Loaded) -> Result<(), Failure> {
    if loaded.is_said("network.name") && settings.network.name != profile.network.as_str() {
        let (named, own) = (&settings.network.name, &profile.network);
        return Err(Failure::new(
            Exit::BadConfig,
            format!("network.name = {named:?}: the co-op's network is {own}"),
        )
        .hint("leave the name out, or leave the co-op with `hailmesh join --leave`"));
    }
    Ok(())
}

/// What the account of this node needs to follow the co-op.
pub(super) fn client(joined: Joined, identity: &IdentityKey, home: &Home) -> Coop {
    client_with(joined, identity, folder(home.dir()))
}

pub(super) fn client_with(joined: Joined, identity: &IdentityKey, documents: Arc<dyn Storage>) -> Coop {
    Coop::new(joined, identity.signing_key().clone(), documents, Box::new(OfficeClient))
}
