//! What ties the pieces of a map to a profile (P28.3).

use hailmesh_types::Hash;
use serde::{Deserialize, Serialize};

use crate::{Profile, Sealable, Sealed, text};

/// An issuer's word that a manifest lists the pieces of a pack. So a release can change the form of the pieces while
/// the root key stays offline.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct MapCertificate {
    /// The SHA-256 of the pack.
    #[serde(with = "text")]
    pub pack: Hash,
    /// That of the manifest.
    #[serde(with = "text")]
    pub manifest: Hash,
}

impl Sealable for MapCertificate {
    const PREFIX: &'static str = "hailmesh-map-v1";
}

impl Sealed<MapCertificate> {
    /// The manifest, if an issuer of the profile has signed it for the map of the profile.
    #[must_use]
    pub fn manifest_for(&self, profile: &Profile) -> Option<Hash> {
        let MapCertificate { pack, manifest } = self.open()?.ok()?;
        (profile.issuers.contains(&self.signer) && profile.map?.pack == pack).then_some(manifest)
    }
}
