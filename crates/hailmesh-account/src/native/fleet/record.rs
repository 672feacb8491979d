//! What a fleet's journal says of the fleet, and of each of its cars.

use std::collections::BTreeMap;

use hailmesh_node::fleet::CarDocument;
use hailmesh_node::keys::IdentityKey;
use hailmesh_node::orders::OrderWrite;
use hailmesh_node::{NodeError, Store};
use hailmesh_types::{Hash, Message};
use serde::{Deserialize, Serialize};

use crate::error::Error;
use crate::orders::store::encode;
use crate::random::random;

const VERSION: u32 = 2;
const NAME_BYTES_MAX: usize = 64;
/// The name of a car's record among its documents.
const RECORD: &str = "car.json";

pub(super) fn unavailable(error: impl std::fmt::Display) -> Error {
    NodeError::Store(error.to_string()).into()
}

pub(super) fn damaged(what: &str) -> Error {
    Error::Storage(format!("{what} is damaged in the fleet's journal: restore that from a backup"))
}

#[derive(Serialize, Deserialize)]
pub(super) struct Header {
    /// The start of a journal that is a copy replaces this field.
    pub(super) feed_id: String,
    fleet_version: u32,
    /// The cars that still have homes of their own, as in version 1.
    pub(super) cars: BTreeMap<String, HomeRecord>,
}

#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct HomeRecord {
    pub(super) in_service: bool,
    pub(super) cursor: Cursor,
}

/// The last entry of a car's own feed that the fleet's has.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct Cursor {
    pub(super) number: u64,
}

impl Header {
    pub(super) fn new(feed_id: String) -> Self {
        Self { feed_id, fleet_version: VERSION, cars: BTreeMap::new() }
    }

    /// None in a new journal.
    pub(super) async fn read(store: &Store) -> Result<Option<Self>, Error> {
        let Some(body) = store.orders().await.map_err(unavailable)?.header else { return Ok(None) };
        let header: Self = serde_json::from_str(&body).map_err(|_| damaged("the header"))?;
        if header.fleet_version > VERSION {
            return Err(Error::Storage(format!(
                "a fleet of version {} needs a later release",
                header.fleet_version
            )));
        }
        Ok(Some(Self { fleet_version: VERSION, ..header }))
    }

    pub(super) async fn write(&self, store: &Store) -> Result<(), Error> {
        store.append_with_orders(&[], &[OrderWrite::Header(encode(self))]).await.map_err(unavailable)
    }
}

#[derive(Clone, Serialize, Deserialize)]
pub(super) struct CarRecord {
    /// The seed of the identity key.
    identity: [u8; 32],
    pub(super) in_service: bool,
    /// Whether it has been in service, and so may have rides.
    pub(super) has_run: bool,
    /// The feed's id at the car's last start. Under another one, its keys may have signed more than the journal holds.
    pub(super) feed_id: String,
    /// The id of the car's own feed, unless that is the fleet's.
    pub(super) own_feed_id: Option<String>,
}

impl CarRecord {
    pub(super) fn new(identity: &IdentityKey, feed_id: &str) -> Self {
        Self {
            identity: identity.signing_key().to_bytes(),
            in_service: false,
            has_run: false,
            feed_id: feed_id.to_owned(),
            own_feed_id: None,
        }
    }

    pub(super) fn identity(&self) -> IdentityKey {
        IdentityKey::from_seed(&self.identity)
    }

    pub(super) fn document(&self, car: &str) -> CarDocument {
        CarDocument { car: car.to_owned(), name: RECORD.to_owned(), bytes: encode(self).into_bytes() }
    }

    /// The records of all cars, by name; an error for one that is damaged.
    pub(super) async fn read_all(store: &Store) -> Result<BTreeMap<String, Result<Self, Error>>, Error> {
        let read =
            |it: CarDocument| (it.car, serde_json::from_slice(&it.bytes).map_err(|_| damaged("its record")));
        Ok(store.documents(Some(RECORD)).await.map_err(unavailable)?.into_iter().map(read).collect())
    }

    pub(super) fn is_record(document: &CarDocument) -> bool {
        document.name == RECORD
    }
}

pub(super) fn new_feed_id() -> Result<String, Error> {
    Ok(Hash::from_bytes(random()?).to_string()[..32].to_owned())
}

/// Checks the name of a car, which stands as it is in URLs and in tables.
pub(super) fn check_name(name: &str) -> Result<(), Error> {
    let is_plain = name.starts_with(|c: char| c.is_ascii_alphanumeric())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c));
    if is_plain && name.len() <= NAME_BYTES_MAX {
        return Ok(());
    }
    let expected = format!("1 to {NAME_BYTES_MAX} letters or digits of ASCII, and - or _ after the first");
    Err(Error::BadValue(Message::plain(format!("the car's name: expected {expected}"))))
}
