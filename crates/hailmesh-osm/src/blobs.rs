//! The frames of a file: headers, packed blocks, and what a reader must understand.

use std::io::{self, Read};

use miniz_oxide::inflate::{TINFLStatus, decompress_to_vec_zlib_with_limit};

use crate::{Fields, Found, PbfError, Value};

/// The longest header of a blob, and the longest blob, packed and unpacked, bytes.
const HEADER_MAX: usize = 64 * 1024;
const BLOB_MAX: usize = 32 * 1024 * 1024;
/// Beyond one largest blob, a file unpacks to at most so many times its size. Real ones reach 2 to 4.
const GROWTH_MAX: u64 = 20;
/// The required features that this crate reads.
const FEATURES: [&[u8]; 3] = [b"OsmSchema-V0.6", b"DenseNodes", b"LocationsOnWays"];
/// Maximum size in bytes of a feature's name that an error shows.
const FEATURE_SHOWN: usize = 40;

/// The blocks of a file.
pub(crate) struct Blobs<R> {
    reader: R,
    /// Bytes of all blobs so far.
    packed: u64,
    unpacked: u64,
}

impl<R: Read> Blobs<R> {
    pub(crate) const fn new(reader: R) -> Self {
        Self { reader, packed: 0, unpacked: 0 }
    }

    /// The next block of elements, unpacked; none at the end of the file.
    pub(crate) fn next_block(&mut self) -> Found<Option<Vec<u8>>> {
        while let Some(header) = self.header()? {
            let (mut kind, mut size) = (None, 0);
            for field in Fields(&header) {
                match field? {
                    (1, Value::Bytes(name)) => kind = Some(name),
                    (3, Value::Number(bytes)) => size = usize::try_from(bytes).unwrap_or(usize::MAX),
                    _ => {}
                }
            }
            // A run of zeros is a header without a type.
            let kind = kind.ok_or(PbfError::NotPbf)?;
            if size > BLOB_MAX {
                return Err(block_too_large());
            }
            let blob = self.bytes(size)?;
            match kind {
                b"OSMData" => return self.unpack(&blob).map(Some),
                // Files that were joined have a header each.
                b"OSMHeader" => check_features(&self.unpack(&blob)?)?,
                _ => {}
            }
        }
        Ok(None)
    }

    /// The header of the next blob; none at the end of the file.
    fn header(&mut self) -> Found<Option<Vec<u8>>> {
        let mut first = [0];
        if self.reader.read(&mut first)? == 0 {
            return Ok(None);
        }
        let rest = self.bytes(3)?;
        let size = u32::from_be_bytes([first[0], rest[0], rest[1], rest[2]]) as usize;
        if size > HEADER_MAX { Err(PbfError::NotPbf) } else { self.bytes(size).map(Some) }
    }

    fn bytes(&mut self, size: usize) -> Found<Vec<u8>> {
        let mut bytes = Vec::new();
        self.reader.by_ref().take(size as u64).read_to_end(&mut bytes)?;
        if bytes.len() == size { Ok(bytes) } else { Err(PbfError::Damaged("the last block is cut off")) }
    }

    fn unpack(&mut self, blob: &[u8]) -> Found<Vec<u8>> {
        let block = unpacked(blob)?;
        self.packed += blob.len() as u64;
        self.unpacked += block.len() as u64;
        if self.unpacked > BLOB_MAX as u64 + GROWTH_MAX * self.packed {
            return Err(too_large(format!(
                "it unpacks to more than the limit of {GROWTH_MAX} times its size"
            )));
        }
        Ok(block)
    }
}

fn unpacked(blob: &[u8]) -> Found<Vec<u8>> {
    for field in Fields(blob) {
        match field? {
            (1, Value::Bytes(raw)) => return Ok(raw.to_vec()),
            (3, Value::Bytes(packed)) => {
                return decompress_to_vec_zlib_with_limit(packed, BLOB_MAX).map_err(|error| {
                    match error.status {
                        TINFLStatus::HasMoreOutput => block_too_large(),
                        _ => PbfError::Damaged("a block does not unpack"),
                    }
                });
            }
            _ => {}
        }
    }
    Err(PbfError::NotZlib)
}

/// Refuses a file whose elements mean something else to a reader that lacks one of its features.
fn check_features(header: &[u8]) -> Found<()> {
    for field in Fields(header) {
        let (4, Value::Bytes(feature)) = field? else { continue };
        if FEATURES.contains(&feature) {
            continue;
        }
        let how = match feature {
            b"HistoricalInformation" => {
                "it holds old and deleted streets; `osmium time-filter FILE -o CITY.osm.pbf` keeps today's"
            }
            _ => "take a plain .osm.pbf extract",
        };
        let name = feature[..feature.len().min(FEATURE_SHOWN)].escape_ascii();
        let what = format!("it requires the feature \"{name}\", which is not supported: {how}");
        return Err(io::Error::new(io::ErrorKind::Unsupported, what).into());
    }
    Ok(())
}

fn block_too_large() -> PbfError {
    too_large(format!("a block is larger than the limit of {} MiB", BLOB_MAX >> 20))
}

pub(crate) fn too_large(what: String) -> PbfError {
    io::Error::new(io::ErrorKind::FileTooLarge, what).into()
}
