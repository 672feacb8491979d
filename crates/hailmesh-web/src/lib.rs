//! The node and its API as WebAssembly. `web/worker.js` runs it, and `deploy/bundle` builds it; for other
//! targets this crate is empty.
#![forbid(unsafe_code)]
#![cfg(target_family = "wasm")]

mod coop;
mod host;
mod log;

use std::sync::{Arc, OnceLock};

use axum::body::Body;
use axum::http::{HeaderValue, Request, header};
use futures::StreamExt as _;
use hailmesh_account::{Account, AccountSetup, Coop, Joined, Storage};
use hailmesh_api::{Embedded, Token};
use hailmesh_node::config::Settings;
use hailmesh_node::keys::IdentityKey;
use hailmesh_node::market::Role;
use hailmesh_node::{Node, NodeConfig};
use hailmesh_region::{Pack, Region};
use hailmesh_store::Store;
use js_sys::Uint8Array;
use send_wrapper::SendWrapper;
use tokio_util::sync::CancellationToken;
use tower::ServiceExt as _;
use wasm_bindgen::prelude::{JsError, wasm_bindgen};

use coop::{Fetch, Office};
use host::{Answer, Documents, Home, Journal};

/// The `Host` of requests that never leave the worker.
const HOST: &str = "node";

/// Runs when the module is loaded, before anything reads the time.
#[wasm_bindgen(start)]
fn use_site_time() {
    hailmesh_rt::clock::set_source(host::site_time);
}

/// A running node.
#[wasm_bindgen]
#[derive(Debug)]
pub struct WebNode {
    account: Account,
    api: Embedded,
    authorisation: HeaderValue,
}

#[wasm_bindgen]
impl WebNode {
    /// Joins the co-op of the site, if it has one.
    ///
    /// # Errors
    /// Why its profile is refused.
    pub fn join(home: Home, office: &Office) -> Result<(), JsError> {
        coop::join(office, Arc::new(Documents::of(home))).map(drop).map_err(|error| JsError::new(&error))
    }

    /// Starts a driver or a rider with its settings as JSON, and the secret of its identity.
    ///
    /// # Errors
    /// Why it cannot start.
    pub async fn start(
        is_driver: bool,
        settings: &str,
        secret: &[u8],
        home: Home,
        office: Office,
    ) -> Result<Self, JsError> {
        log::to_console();
        let mut settings: Settings = serde_json::from_str(settings)?;
        let documents: Arc<dyn Storage> = Arc::new(Documents::of(home.clone()));
        let identity = IdentityKey::from_seed(secret.try_into()?);
        let joined = Joined::read(Arc::clone(&documents)).map_err(|error| JsError::new(&error))?;
        let fetch = Box::new(Fetch(SendWrapper::new(office)));
        let coop = joined
            .map(|joined| Coop::new(joined, identity.signing_key().clone(), Arc::clone(&documents), fetch));
        let role = Some(if is_driver { Role::Driver } else { Role::Rider });
        let map = Arc::new(OnceLock::<Region>::new());
        let setup = AccountSetup::read(
            role,
            documents,
            coop,
            Arc::<OnceLock<Region>>::clone(&map),
            &mut settings,
            |_| false,
        );
        let setup = setup.map_err(|error| JsError::new(&error))?;
        let token = Token::random()?;
        let authorisation = format!("Bearer {}", token.expose()).try_into()?;
        let rider = settings.rider.clone();
        let store = Store::open_key_value(Box::new(Journal::of(home)), &identity.public()).await?;
        let config = NodeConfig { identity, ..NodeConfig::ephemeral(role, settings)? };
        let (node, _task) = Node::start_in_browser(config, store).await?;
        let account = Account::start(node, setup, CancellationToken::new());
        let api = Embedded::new(account.clone(), map, token, HOST, rider);
        Ok(Self { account, api, authorisation })
    }

    /// The SHA-256 that the co-op's profile names for the map: empty if it names none, and none without a co-op.
    #[wasm_bindgen(js_name = mapHash)]
    #[must_use]
    pub fn map_hash(&self) -> Option<String> {
        Some(self.account.coop()?.profile().map.map(|map| map.pack.to_string()).unwrap_or_default())
    }

    /// Answers a request to the API, whose headers come as names and values in turn.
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
        let request = Request::builder().method(method).uri(path);
        let request =
            headers.chunks_exact(2).fold(request, |request, pair| request.header(&pair[0], &pair[1]));
        let mut request = request.body(Body::from(body))?;
        request.headers_mut().insert(header::HOST, HeaderValue::from_static(HOST));
        request.headers_mut().insert(header::AUTHORIZATION, self.authorisation.clone());
        let (head, body) = self.api.router().oneshot(request).await?.into_parts();
        let pairs =
            head.headers.iter().flat_map(|(name, value)| [name.as_str(), value.to_str().unwrap_or_default()]);
        answer.head(head.status.as_u16(), pairs.map(str::to_owned).collect());
        let cancelled = wasm_bindgen_futures::JsFuture::from(answer.cancelled());
        let mut pieces = body.into_data_stream().take_until(cancelled);
        while let Some(piece) = pieces.next().await {
            answer.piece(Uint8Array::from(&piece?[..]));
        }
        Ok(())
    }

    /// Gives the node the pack of its town.
    ///
    /// # Errors
    /// When the bytes are no pack.
    #[wasm_bindgen(js_name = addMap)]
    pub async fn add_map(&self, bytes: Vec<u8>) -> Result<(), JsError> {
        let pack = Pack::from_bytes(&bytes).ok_or_else(|| JsError::new("the map cannot be read"))?;
        drop(bytes);
        self.api.add_map(Region::from(pack)).await;
        Ok(())
    }

    /// Dials the WebSocket of a further relay.
    ///
    /// # Errors
    /// When it is no address.
    #[wasm_bindgen(js_name = addRelay)]
    pub async fn add_relay(&self, address: &str) -> Result<(), JsError> {
        Ok(self.account.node().add_peer(address.parse()?).await?)
    }

    /// Makes all connections anew, after the page has slept.
    ///
    /// # Errors
    /// When the node has ended.
    pub async fn reconnect(&self) -> Result<(), JsError> {
        Ok(self.account.node().reconnect().await?)
    }
}
