//! Superseded names that released programs use. The note of each says what replaces it.
#![expect(missing_docs, reason = "superseded names")]

use crate::{Region, RegionError};

impl Region {
    #[deprecated(note = "use `tile`")]
    pub async fn square(&self, level: u8, x: u32, y: u32) -> Result<Option<Vec<u8>>, RegionError> {
        self.tile(level, x, y).await
    }
}
