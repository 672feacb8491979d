//! The co-op of the site that has served this node.

use std::sync::Arc;

use futures::future::BoxFuture;
use hailmesh_account::{Coop, HttpAnswer, Joined, OfficeTransport, Storage};
use hailmesh_coop::{MapCertificate, Profile, Sealed};
use js_sys::{Array, Uint8Array};
use send_wrapper::SendWrapper;
use wasm_bindgen::prelude::{JsCast as _, JsValue, wasm_bindgen};

#[wasm_bindgen]
extern "C" {
    /// What the page knows of a co-op (`web/coop.js`).
    #[derive(Debug, Clone)]
    pub type Office;
    /// The root key in the link that was opened.
    #[wasm_bindgen(method, getter)]
    fn root(this: &Office) -> Option<String>;
    /// The profile that the site offers, as JSON.
    #[wasm_bindgen(method, getter)]
    fn profile(this: &Office) -> Option<String>;
    #[wasm_bindgen(method, catch)]
    async fn call(this: &Office, url: String, body: Option<String>, most: usize) -> Result<JsValue, JsValue>;
}

/// The co-op to follow. The key in the link decides; without one, the key of the first visit does.
pub(crate) fn join(office: &Office, storage: Arc<dyn Storage>) -> Result<Option<Joined>, String> {
    let linked = office.root().map(|root| root.parse()).transpose().map_err(|_| "the link is damaged")?;
    let known = Joined::read(Arc::clone(&storage)).ok().flatten();
    let known = known.filter(|known| linked.is_none_or(|root| root == known.sealed().signer));
    let offered = office.profile().map(|text| serde_json::from_str::<Sealed<_>>(&text));
    let joined = match offered {
        Some(Ok(offered)) => {
            let root = linked.or(known.as_ref().map(|known| known.sealed().signer)).unwrap_or(offered.signer);
            Joined::join(storage, &root, offered).map(Some)
        }
        Some(Err(_)) => Err(hailmesh_coop::ProfileError::Altered.to_string()),
        None if linked.is_some() => Err("this site serves no co-op".to_owned()),
        None => Ok(None),
    };
    // The first sync tells the user of a refused profile.
    Ok(if known.is_some() { joined.ok().flatten().or(known) } else { joined? })
}

/// See [`WebNode::signed_map`](crate::WebNode::signed_map). A site may have a new profile before the node does.
pub(crate) fn signed_map(coop: &Coop, profile: &str, certificate: &str) -> Vec<String> {
    let (known, root) = (coop.profile(), coop.watch().borrow().signer);
    let offered = serde_json::from_str::<Sealed<Profile>>(profile).ok();
    let profile = offered.and_then(|offered| offered.accept(&root, Some(&known)).ok()).unwrap_or(known);
    let certificate = serde_json::from_str::<Sealed<MapCertificate>>(certificate).ok();
    let hashes = [profile.map.map(|map| map.pack), certificate.and_then(|it| it.manifest_for(&profile))];
    let [pack, manifest] = hashes.map(|hash| hash.map_or_default(|hash| hash.to_string()));
    vec![profile.url, pack, manifest]
}

#[derive(Debug)]
pub(crate) struct Fetch(pub(crate) SendWrapper<Office>);

impl OfficeTransport for Fetch {
    fn call(&self, url: String, body: Option<String>) -> BoxFuture<'static, HttpAnswer> {
        let office = Office::clone(&self.0);
        Box::pin(SendWrapper::new(async move {
            let answer = office.call(url, body, hailmesh_coop::ANSWER_BYTES_MAX).await;
            let answer: Array = answer.map_err(|_| "no connection")?.unchecked_into();
            let status = answer.get(0).as_string().and_then(|status| status.parse().ok());
            Ok((status.ok_or("no status")?, Uint8Array::new(&answer.get(1)).to_vec()))
        }))
    }

    fn is_browser(&self) -> bool {
        true
    }
}
