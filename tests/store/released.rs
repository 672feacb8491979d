//! The journals that the releases wrote (`tests/released`), and what they must show.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use hailmesh_market::{RideView, StoredRide};
use hailmesh_store::{Error, Options, Store, StoreUrl};
use hailmesh_types::PublicKey;
use hailmesh_wire::{Ed25519, Receipt};
use serde_json::{Value, json};
use sqlx::sqlite::SqliteConnectOptions;
use sqlx::{AssertSqlSafe, ConnectOptions, Connection, SqliteConnection};
use tempfile::TempDir;

pub(crate) const FIRST: &str = "3337542";
pub(crate) const SECOND: &str = "9cefeb8";
pub(crate) const THIRD: &str = "063f4c3";

/// A copy of a released home.
pub(crate) struct Released {
    folder: TempDir,
    role: &'static str,
    expected: Value,
}

impl Released {
    pub(crate) fn unpack(release: &str, role: &'static str) -> Self {
        let from = Path::new(env!("CARGO_MANIFEST_DIR")).join("released").join(release);
        let folder = tempfile::tempdir().expect("a folder");
        let mut tar = Command::new("tar");
        tar.arg("-xpzf").arg(from.join(format!("{role}.tar.gz"))).arg("--no-same-owner");
        assert!(tar.current_dir(folder.path()).status().expect("tar is there").success());
        let expected = serde_json::from_slice(&fs::read(from.join("expected.json")).expect("read"));
        Self { folder, role, expected: expected.expect("JSON") }
    }

    pub(crate) fn home(&self) -> PathBuf {
        self.folder.path().join(self.role)
    }

    pub(crate) fn path(&self) -> PathBuf {
        self.home().join("hailmesh.db")
    }

    pub(crate) fn url(&self) -> StoreUrl {
        StoreUrl::Sqlite(self.path())
    }

    pub(crate) fn identity(&self) -> PublicKey {
        self.expected[self.role]["identity"]["identity"].as_str().expect("a key").parse().expect("a key")
    }

    pub(crate) async fn open(&self) -> Result<Store, Error> {
        Store::open(&self.url(), &self.identity(), Options::default()).await
    }

    /// Checks every ride of this home in a store: the ended ones with their receipts, and the
    /// open one.
    pub(crate) async fn is_whole_in(&self, store: &Store) {
        let expected = &self.expected[self.role];
        let receipts = expected["receipts"].as_object().expect("rides");
        assert_eq!(store.ended(None, 10).await.expect("read").len(), receipts.len());
        for id in receipts.keys() {
            let wanted = &expected["api"][format!("/v1/rides/{id}")];
            let ride = stored(store, id).await;
            let view = ride.view();
            let [name, phone, note] = view.contact.expect("a contact").expose().clone();
            assert_eq!(json!({ "name": name, "phone": phone, "note": note }), wanted["contact"]);
            for (place, field) in [(view.pickup, "pickup"), (view.drop, "drop")] {
                let place = *place.expect(field).expose();
                assert_eq!(json!({ "lat": place.lat(), "lon": place.lon() }), wanted[field]);
            }
            assert_eq!(view.vehicle.expect("a car").expose().plate.as_str(), wanted["vehicle"]["plate"]);
            assert_eq!(view.total.expect("a total").minor(), wanted["total"]["amount"]);
            let receipt = ride.receipt(&"fixture".parse().expect("a name")).expect("a receipt");
            let facts = Receipt::decode(&receipt).and_then(|receipt| receipt.verify(&[])).expect("valid");
            assert!(facts.cosigned && facts.asked == view.total, "{facts:?}");
        }
        let open: RideView = stored(store, expected["open"]["ride_id"].as_str().expect("an id")).await.view();
        assert!(open.state.is_open() && open.pickup.is_some(), "{open:?}");
    }
}

async fn stored(store: &Store, id: &str) -> StoredRide {
    let records = store.ride(id.parse().expect("an id")).await.expect("read");
    StoredRide::read(records, &Ed25519).expect("undamaged").expect("known")
}

pub(crate) async fn connect(path: &Path) -> SqliteConnection {
    SqliteConnectOptions::new().filename(path).connect().await.expect("opened")
}

/// Runs SQL on a closed journal, and returns the first column of its rows.
pub(crate) async fn query(path: &Path, sql: &str) -> Vec<String> {
    let mut raw = connect(path).await;
    let rows = sqlx::query_scalar(AssertSqlSafe(sql.to_owned())).fetch_all(&mut raw).await.expect(sql);
    raw.close().await.expect("closed");
    rows
}

/// Every file of a folder with its bytes.
pub(crate) fn files(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let paths = fs::read_dir(folder).expect("a folder").map(|entry| entry.expect("an entry").path());
    paths.map(|path| (path.clone(), fs::read(path).expect("read"))).collect()
}

/// How often the files of a folder hold a text.
pub(crate) fn occurrences(folder: &Path, text: &str) -> usize {
    let count = |bytes: &Vec<u8>| bytes.windows(text.len()).filter(|part| *part == text.as_bytes()).count();
    files(folder).values().map(count).sum()
}
