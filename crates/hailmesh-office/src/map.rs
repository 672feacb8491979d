//! The hashes by which a profile names its map.

use std::io::Read as _;
use std::path::Path;

use hailmesh_coop::{MapCertificate, MapHashes, Sealed};
use hailmesh_region::{PACK_LIMIT, Region, RegionError};
use hailmesh_types::{Hash, Message};
use sha2::{Digest as _, Sha256};

use crate::Office;
use crate::error::{OfficeError, Result};

impl Office {
    /// Has the issuer sign the pieces of a map.
    ///
    /// # Errors
    /// When the store cannot be read.
    pub async fn certify_map(&self, certificate: MapCertificate) -> Result<Sealed<MapCertificate>> {
        Ok(self.begin_read().await?.issuer.certify_map(certificate))
    }
}

/// The hashes of a map file, and of the pack that the site makes of it.
///
/// # Errors
/// When the file is no map, or too large for browsers.
pub async fn map_hashes(path: &Path) -> Result<MapHashes> {
    let no_map = |error: RegionError| OfficeError::Invalid(Message::plain(error));
    let pack = Region::open(path).await.map_err(no_map)?.pack().await.map_err(no_map)?.to_bytes();
    PACK_LIMIT.check(pack.len() as u64).map_err(OfficeError::io(path))?;
    let file = hash_of_file(path).map_err(OfficeError::io(path))?;
    Ok(MapHashes { file, pack: Hash::from_bytes(Sha256::digest(&pack).into()) })
}

fn hash_of_file(path: &Path) -> std::io::Result<Hash> {
    let (mut file, mut hasher, mut buffer) = (std::fs::File::open(path)?, Sha256::new(), vec![0; 1 << 16]);
    loop {
        match file.read(&mut buffer)? {
            0 => return Ok(Hash::from_bytes(hasher.finalize().into())),
            read => hasher.update(&buffer[..read]),
        }
    }
}
