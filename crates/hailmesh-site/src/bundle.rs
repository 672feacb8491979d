//! The bundle: the files of the app and of the node, as `deploy/bundle` has made them.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use axum::body::Bytes;
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use hailmesh_api::media_type;
use hailmesh_node::home::read_within;
use hailmesh_types::FileLimit;
use sha2::{Digest as _, Sha256};

use crate::SiteError;

/// The list of files and their hashes, in the form of `sha256sum`. Its own hash is that of the bundle.
const CHECKSUM_FILE: &str = "SHA256SUMS";
const CHECKSUM_FILE_LIMIT: FileLimit = FileLimit::kib(64);
const FILE_LIMIT: FileLimit = FileLimit::mib(32);
/// The encodings of HTTP, the best first, and the endings of the files that have them.
const ENCODINGS: [(&str, &str); 2] = [("br", "br"), ("gzip", "gz")];

/// A bundle in memory, so that all visitors get the same one whatever happens to its folder.
#[derive(Debug)]
pub struct Bundle {
    files: BTreeMap<String, File>,
}

/// Bytes that browsers download.
#[derive(Clone)]
pub(crate) struct File {
    pub(crate) hash: String,
    plain: Bytes,
    encoded: Vec<(&'static str, Bytes)>,
}

impl Bundle {
    /// Whether a folder seems to hold a bundle.
    #[must_use]
    pub fn is_in(folder: &Path) -> bool {
        folder.join(CHECKSUM_FILE).is_file()
    }

    /// Reads the files that the list in this folder names.
    ///
    /// # Errors
    /// When one is missing, or is not what the list says.
    pub fn read(folder: &Path) -> Result<Self, SiteError> {
        let failed = |why: String| SiteError::Bundle { folder: folder.to_owned(), why };
        let list = read_within(&folder.join(CHECKSUM_FILE), CHECKSUM_FILE_LIMIT)
            .map_err(|error| failed(format!("{CHECKSUM_FILE}: {error}")))?;
        let mut files = BTreeMap::new();
        for line in String::from_utf8_lossy(&list).lines() {
            let is_inside = |name: &str| name.split('/').all(|part| !["", ".", ".."].contains(&part));
            let entry = line.split_once("  ").filter(|(_, name)| is_inside(name));
            let (hash, name) =
                entry.ok_or_else(|| failed(format!("{CHECKSUM_FILE} is no list of sha256sum")))?;
            let file = File::read(folder.join(name)).map_err(|error| failed(format!("{name:?}: {error}")))?;
            if file.hash != hash {
                return Err(failed(format!("{name:?} has changed since the bundle was made")));
            }
            files.insert(name.to_owned(), file);
        }
        if !files.contains_key("index.html") {
            return Err(failed(format!("{CHECKSUM_FILE} names no index.html")));
        }
        files.insert(CHECKSUM_FILE.to_owned(), File::new(list));
        Ok(Self { files })
    }

    /// The SHA-256 of its list of files, in hexadecimal.
    #[must_use]
    pub fn hash(&self) -> &str {
        &self.files[CHECKSUM_FILE].hash
    }

    pub(crate) fn bytes(&self, name: &str) -> Option<&[u8]> {
        Some(&self.files.get(name)?.plain)
    }

    pub(crate) fn answer(&self, name: &str, request: &HeaderMap) -> Option<Response> {
        Some(self.files.get(name)?.answer(media_type(name), request))
    }
}

impl File {
    pub(crate) fn new(bytes: Vec<u8>) -> Self {
        let hash = data_encoding::HEXLOWER.encode(&Sha256::digest(&bytes));
        Self { hash, plain: bytes.into(), encoded: Vec::new() }
    }

    fn read(path: PathBuf) -> io::Result<Self> {
        let encoded = ENCODINGS.into_iter().filter_map(|(encoding, ending)| {
            Some((encoding, read_within(&path.with_added_extension(ending), FILE_LIMIT).ok()?.into()))
        });
        Ok(Self { encoded: encoded.collect(), ..Self::new(read_within(&path, FILE_LIMIT)?) })
    }

    /// The file in the smallest form that the browser takes, unless it has it already.
    pub(crate) fn answer(&self, kind: &'static str, request: &HeaderMap) -> Response {
        let said = |name| request.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default();
        let head =
            [(header::ETAG, format!("W/\"{}\"", self.hash)), (header::VARY, "accept-encoding".to_owned())];
        if said(header::IF_NONE_MATCH).contains(&self.hash) {
            return (StatusCode::NOT_MODIFIED, head).into_response();
        }
        let takes = |encoding: &str| {
            said(header::ACCEPT_ENCODING).split(',').any(|accepted| accepted.trim() == encoding)
        };
        let encoded = self.encoded.iter().find(|(encoding, _)| takes(encoding));
        let encoding =
            encoded.map(|(encoding, _)| [(header::CONTENT_ENCODING, HeaderValue::from_static(encoding))]);
        let bytes = encoded.map_or(&self.plain, |(_, bytes)| bytes).clone();
        (head, encoding, [(header::CONTENT_TYPE, kind)], bytes).into_response()
    }
}

impl std::fmt::Debug for File {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.hash)
    }
}
