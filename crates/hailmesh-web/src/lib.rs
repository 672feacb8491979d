//! The node and its API as WebAssembly. Three workers run it: for the node, for the map and for proofs of work.
//! `deploy/bundle` builds it; for other targets this crate is empty.
#![forbid(unsafe_code)]
#![cfg(target_family = "wasm")]

mod api;
mod coop;
mod host;
mod log;
mod map;
mod remote;

use std::sync::{Arc, OnceLock};

use axum::http::{HeaderValue, header};
use hailmesh_account::{Account, AccountSetup, Coop, Joined, RemoteTravel, Storage};
use hailmesh_api::{Embedded, Token};
use hailmesh_node::config::{SettingSource, Settings};
use hailmesh_node::keys::IdentityKey;
use hailmesh_node::market::Role;
use hailmesh_node::roads::times::TimeModel;
use hailmesh_node::{Node, NodeConfig};
use hailmesh_region::Region;
use hailmesh_store::Store;
use send_wrapper::SendWrapper;
use tokio_util::sync::CancellationToken;
use wasm_bindgen::prelude::{JsError, wasm_bindgen};

use coop::{Fetch, Office};
use host::{Answer, Documents, Home, Journal};
pub use map::WebMap;
pub use remote::solve;

/// The `Host` of requests that never leave the worker.
const HOST: &str = "node";

/// A running node.
#[wasm_bindgen]
pub struct WebNode {
    travel: Arc<RemoteTravel>,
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
        hailmesh_rt::clock::set_source(host::site_time);
        hailmesh_node::set_work_solver(remote::order_work);
        let settings: serde_json::Value = serde_json::from_str(settings)?;
        let has_prices = settings.pointer("/driver/tariff/base").is_some();
        let mut settings: Settings = serde_json::from_value(settings)?;
        settings.driver.tariff.example = has_prices;
        let documents: Arc<dyn Storage> = Arc::new(Documents::of(home.clone()));
        let identity = IdentityKey::from_seed(secret.try_into()?);
        let joined = Joined::read(Arc::clone(&documents)).map_err(|error| JsError::new(&error))?;
        let fetch = || Box::new(Fetch(SendWrapper::new(office.clone())));
        let coop = joined
            .map(|joined| Coop::new(joined, identity.signing_key().clone(), Arc::clone(&documents), fetch()));
        let role = Some(if is_driver { Role::Driver } else { Role::Rider });
        let no_map = Arc::new(OnceLock::<Region>::new());
        let setup =
            AccountSetup::read(role, documents, coop, no_map, &mut settings, |_| SettingSource::Default);
        let mut setup = setup.map_err(|error| JsError::new(&error))?;
        setup.transport = Some(fetch());
        let token = Token::random()?;
        let authorisation = format!("Bearer {}", token.expose()).try_into()?;
        let rider = settings.rider.clone();
        let store = Store::open_key_value(Box::new(Journal::of(home)), &identity.public()).await?;
        let config = NodeConfig { identity, ..NodeConfig::ephemeral(role, settings)? };
        let (node, _task) = Node::start_in_browser(config, store).await?;
        let account = Account::start(node, setup, CancellationToken::new());
        let api = Embedded::new(account.clone(), token, HOST, rider);
        Ok(Self { travel: account.map().use_remote(remote::estimate), account, api, authorisation })
    }

    /// What a co-op has signed, given the profile and the map's certificate of a site as JSON: the address of its
    /// office, and the hashes of the pack and the manifest, which may be empty. None without a co-op.
    #[wasm_bindgen(js_name = signedMap)]
    #[must_use]
    pub fn signed_map(&self, profile: Option<String>, certificate: Option<String>) -> Option<Vec<String>> {
        Some(coop::signed_map(
            self.account.coop()?,
            &profile.unwrap_or_default(),
            &certificate.unwrap_or_default(),
        ))
    }

    /// The mean speed of its town.
    #[wasm_bindgen(js_name = speedKmh)]
    #[must_use]
    pub fn speed_kmh(&self) -> u16 {
        self.account.node().straight_line().speed_kmh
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
        let mut request = api::request(method, path, &headers, body)?;
        request.headers_mut().insert(header::HOST, HeaderValue::from_static(HOST));
        request.headers_mut().insert(header::AUTHORIZATION, self.authorisation.clone());
        api::respond(self.api.router(), request, answer).await
    }

    /// Tells the node that the map's worker has another map.
    #[wasm_bindgen(js_name = renewMap)]
    pub async fn renew_map(&self, learns: bool, times: Vec<u8>) {
        self.travel.renew_with(learns, TimeModel::from_bytes(&times)).await;
    }

    /// Dials the WebSocket of a further relay.
    ///
    /// # Errors
    /// When it is no address.
    #[wasm_bindgen(js_name = addRelay)]
    pub async fn add_relay(&self, address: &str) -> Result<(), JsError> {
        Ok(self.account.node().add_peer(address.parse()?).await?)
    }

    /// Whether the node refuses every action, because its store has failed and it has not yet resumed.
    ///
    /// # Errors
    /// When the node has ended.
    #[wasm_bindgen(js_name = isHalted)]
    pub async fn is_halted(&self) -> Result<bool, JsError> {
        Ok(!self.account.node().status().await?.store_healthy)
    }

    /// Makes all connections anew, after the page has slept.
    ///
    /// # Errors
    /// When the node has ended.
    pub async fn reconnect(&self) -> Result<(), JsError> {
        Ok(self.account.node().reconnect().await?)
    }
}
