//! The map, in a worker of its own (`web/map-worker.js`).

use std::sync::Arc;

use axum::Router;
use futures::future::BoxFuture;
use hailmesh_account::OpenMap;
use hailmesh_node::market::matching::{StraightLine, TravelTime as _};
use hailmesh_region::{IndexedMap, Pack, PieceHash, PieceStore, Region, RegionError};
use hailmesh_types::{GeoPoint, Hash};
use js_sys::Uint8Array;
use send_wrapper::SendWrapper;
use wasm_bindgen::prelude::{JsError, JsValue, wasm_bindgen};

use crate::host::Answer;
use crate::{api, remote};

#[wasm_bindgen]
extern "C" {
    /// `web/pieces.js`.
    #[derive(Debug)]
    pub type Pieces;
    #[wasm_bindgen(method)]
    fn fetch(this: &Pieces, hash: String);
    #[wasm_bindgen(method, catch)]
    async fn read(this: &Pieces, hash: String) -> Result<JsValue, JsValue>;
}

fn hex(hash: PieceHash) -> String {
    Hash::from_bytes(hash).to_string()
}

#[derive(Debug)]
struct Downloads(SendWrapper<Pieces>);

impl PieceStore for Downloads {
    fn fetch(&self, hash: PieceHash) {
        self.0.fetch(hex(hash));
    }

    fn read(&self, hash: PieceHash) -> BoxFuture<'_, Result<Option<Vec<u8>>, RegionError>> {
        Box::pin(SendWrapper::new(async move {
            let failed = |_| std::io::Error::other("a piece of the map cannot be downloaded");
            let bytes = self.0.read(hex(hash)).await.map_err(failed)?;
            Ok((!bytes.is_undefined()).then(|| Uint8Array::new(&bytes).to_vec()))
        }))
    }
}

/// A map, or the lack of one.
#[wasm_bindgen]
#[derive(Debug)]
pub struct WebMap {
    open: OpenMap,
    router: Router,
}

#[wasm_bindgen]
impl WebMap {
    /// Opens a manifest, or a pack.
    ///
    /// # Errors
    /// When the bytes are neither.
    pub async fn open(bytes: Option<Vec<u8>>, pieces: Pieces, speed_kmh: u16) -> Result<Self, JsError> {
        let (line, store) = (StraightLine { speed_kmh }, Arc::new(Downloads(SendWrapper::new(pieces))));
        let read =
            |bytes: Vec<u8>| IndexedMap::from_manifest(&bytes, store).ok_or_else(|| Pack::from_bytes(&bytes));
        let open = match bytes.map(read) {
            None => OpenMap::none(line),
            Some(Ok(map)) => OpenMap::of(map, line).await,
            Some(Err(Some(pack))) => OpenMap::of(Arc::clone(Region::from(pack).indexed().await?), line).await,
            Some(Err(None)) => return Err(JsError::new("the map cannot be read")),
        };
        Ok(Self { router: hailmesh_api::map_router(open.clone()), open })
    }

    /// Whether a node corrects its times by its own rides.
    #[must_use]
    pub fn learns(&self) -> bool {
        self.open.roads.as_ref().is_ok_and(|roads| roads.by_road().learns())
    }

    /// The bytes of the town's recorded times, which a plain map lacks.
    #[must_use]
    pub fn times(&self) -> Vec<u8> {
        self.open.roads.iter().find_map(|roads| Some(roads.by_road().times()?.to_bytes())).unwrap_or_default()
    }

    /// The hashes of all its pieces.
    #[must_use]
    pub fn downloads(&self) -> Vec<String> {
        self.open.map.iter().flat_map(|map| map.downloads()).map(hex).collect()
    }

    /// Begins to download the pieces for a first quote from a place.
    pub fn prefetch(&self, lat: f64, lon: f64) {
        if let (Some(map), Ok(place)) = (&self.open.map, GeoPoint::from_degrees(lat, lon)) {
            map.prefetch(place);
        }
    }

    /// Answers a question of the node.
    #[wasm_bindgen(js_name = estimateTrip)]
    pub async fn estimate_trip(&self, trip: &str) -> Option<String> {
        let trip = remote::read_trip(trip)?;
        remote::write_answer(async { self.open.roads.clone()?.estimate(trip).await }.await)
    }

    /// As [`WebNode::call`](crate::WebNode::call), for the resources of the map.
    ///
    /// # Errors
    /// When it is no HTTP request.
    pub async fn call(
        &self,
        method: &str,
        path: &str,
        headers: Vec<String>,
        body: Vec<u8>,
        answer: Answer,
    ) -> Result<(), JsError> {
        api::respond(self.router.clone(), api::request(method, path, &headers, body)?, answer).await
    }
}
