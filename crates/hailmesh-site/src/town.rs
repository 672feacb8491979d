//! `/town.json`, all that a browser needs to know to start its node here; and the map that it names.

use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use hailmesh_coop::{Profile, Sealed};
use hailmesh_node::NodeHandle;
use hailmesh_node::config::Settings;
use hailmesh_types::PublicKey;
use serde_json::{Value, json};
use tokio::sync::{Mutex, watch};
use tokio::time::Instant;

use crate::Link;
use crate::bundle::File;
use crate::map::{MapCertifier, ServedMap};

/// Maximum number of further relays that a browser is told of.
const RELAYS_MAX: usize = 3;
/// For so long every visitor gets the same answer, so that a flood causes no work.
const CACHE_TTL: Duration = Duration::from_secs(1);

pub(crate) struct Town {
    /// What never changes.
    fixed: Value,
    socket: String,
    maps: Vec<PathBuf>,
    node: NodeHandle,
    profile: Option<watch::Receiver<Sealed<Profile>>>,
    certifier: Option<MapCertifier>,
    latest: Mutex<Cache>,
}

#[derive(Default)]
struct Cache {
    made: Option<(Instant, Value)>,
    /// The file of the map, and when it was written.
    source: Option<(PathBuf, SystemTime)>,
    map: Option<ServedMap>,
}

impl Town {
    pub(crate) fn new(
        link: &Link,
        settings: &Settings,
        bundle: &str,
        maps: Vec<PathBuf>,
        node: NodeHandle,
        profile: Option<watch::Receiver<Sealed<Profile>>>,
        certifier: Option<MapCertifier>,
    ) -> Self {
        let Settings { network, driver, policy, .. } = settings;
        let mut tariff = json!(driver.tariff);
        if let Some(fields) = tariff.as_object_mut() {
            // Drivers start only with prices that the relay's operator has chosen.
            fields.retain(|name, _| name == "currency" || driver.tariff.example && name != "example");
        }
        // Nothing of this machine or its user: only what all nodes of a town have in common.
        let common = json!({
            "network": { "name": network.name, "pow_bits": network.pow_bits, "issuers": network.issuers },
            "driver": { "tariff": tariff, "class": driver.class, "seats": driver.seats },
            "policy": policy,
        });
        let fixed = json!({ "bundle": bundle, "settings": without_nulls(common) });
        Self {
            fixed,
            socket: link.socket().to_string(),
            maps,
            node,
            profile,
            certifier,
            latest: Mutex::default(),
        }
    }

    /// The root key of the co-op, if the town has one.
    pub(crate) fn root(&self) -> Option<PublicKey> {
        Some(self.profile.as_ref()?.borrow().signer)
    }

    /// The origin of the office, if the town has a co-op.
    pub(crate) fn office(&self) -> Option<String> {
        Some(self.profile.as_ref()?.borrow().open()?.ok()?.url)
    }

    pub(crate) async fn describe(&self) -> Value {
        let mut latest = self.latest.lock().await;
        if let Some((_, town)) = latest.made.as_ref().filter(|(at, _)| at.elapsed() < CACHE_TTL) {
            return town.clone();
        }
        self.follow_map(&mut latest).await;
        let others = self.node.net().web_relays(RELAYS_MAX).await;
        let mut town = self.fixed.clone();
        // TLS proves this relay, so its key may change.
        town["relays"] =
            std::iter::once(self.socket.clone()).chain(others.iter().map(ToString::to_string)).collect();
        town["partners"] = self
            .node
            .net()
            .bootstrap_sockets()
            .await
            .iter()
            .take(RELAYS_MAX)
            .map(ToString::to_string)
            .collect();
        town["map"] = latest.map.as_ref().map(|map| format!("/map/{}", map.hashes.pack)).into();
        if let Some(map) = &mut latest.map {
            self.certify(map).await;
            town["map_manifest"] = map.hashes.manifest.to_string().into();
            town["map_certificate"] = json!(map.certificate);
        }
        if let Some(profile) = &self.profile {
            town["profile"] = json!(*profile.borrow());
        }
        latest.made = Some((Instant::now(), town.clone()));
        town
    }

    pub(crate) async fn map(&self, hash: &str) -> Option<File> {
        self.latest.lock().await.map.as_ref()?.files.get(hash).cloned()
    }

    /// Has a new map signed, and the same one again by a new issuer.
    async fn certify(&self, map: &mut ServedMap) -> Option<()> {
        let (certify, profile) = (&self.certifier.as_ref()?.0, self.profile.as_ref()?.borrow().open()?.ok()?);
        if map.certificate.as_ref().is_none_or(|known| !profile.issuers.contains(&known.signer)) {
            map.certificate = certify(map.hashes).await;
        }
        Some(())
    }

    /// Reads the map whenever its file is new.
    async fn follow_map(&self, latest: &mut Cache) {
        let source =
            self.maps.iter().find_map(|path| Some((path.clone(), path.metadata().ok()?.modified().ok()?)));
        if source == latest.source {
            return;
        }
        latest.map = match source.clone() {
            Some((path, _)) => ServedMap::read(&path)
                .await
                .inspect_err(|error| tracing::warn!(%error, "browsers get no map"))
                .ok(),
            None => None,
        };
        latest.source = source;
    }
}

fn without_nulls(value: Value) -> Value {
    match value {
        Value::Object(all) => all
            .into_iter()
            .filter(|(_, field)| !field.is_null())
            .map(|(key, field)| (key, without_nulls(field)))
            .collect(),
        other => other,
    }
}
