//! The map as browsers download it.

use std::collections::BTreeMap;
use std::path::Path;

use futures::future::BoxFuture;
use hailmesh_coop::{MapCertificate, Sealed};
use hailmesh_region::{PACK_LIMIT, Region};

use crate::bundle::File;

/// Signs with the key of a co-op's issuer; none if that cannot be read.
pub struct MapCertifier(
    pub Box<dyn Fn(MapCertificate) -> BoxFuture<'static, Option<Sealed<MapCertificate>>> + Send + Sync>,
);

impl std::fmt::Debug for MapCertifier {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("MapCertifier")
    }
}

pub(crate) struct ServedMap {
    pub(crate) hashes: MapCertificate,
    pub(crate) certificate: Option<Sealed<MapCertificate>>,
    /// The pack, the manifest and the pieces, by hash.
    pub(crate) files: BTreeMap<String, File>,
}

impl ServedMap {
    pub(crate) async fn read(path: &Path) -> Result<Self, Box<dyn std::error::Error + Send + Sync>> {
        let region = Region::open(path).await?;
        let pack = region.pack().await?;
        let whole = pack.to_bytes();
        PACK_LIMIT.check(whole.len() as u64).map_err(|error| format!("{}: {error}", path.display()))?;
        let pieces = region.pieces(&pack).await?;
        let [pack, manifest] = [whole, pieces.manifest()].map(File::new);
        let hashes = MapCertificate { pack: pack.hash.parse()?, manifest: manifest.hash.parse()? };
        let files = pieces.bytes.into_values().map(File::new).chain([pack, manifest]);
        Ok(Self { hashes, certificate: None, files: files.map(|file| (file.hash.clone(), file)).collect() })
    }
}
