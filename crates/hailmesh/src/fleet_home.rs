//! The home of a fleet.

use std::path::Path;

use hailmesh_node::home::{Home, STORE_FILE, read_small, write_small};
use hailmesh_store::StoreUrl;
use serde_json::{Value, json};

use crate::exit::{Exit, Failure};

/// Marks the home of a fleet, and has the version of its layout.
const MARK_FILE: &str = "fleet.json";
const VERSION: u64 = 2;

/// Whether a fleet has run in this folder.
pub(crate) fn is_fleet(home: &Path) -> bool {
    home.join(MARK_FILE).exists()
}

/// Makes a new home that of a fleet, and refuses that of a node.
pub(crate) fn claim(home: &Home) -> Result<(), Failure> {
    let path = home.dir().join(MARK_FILE);
    let refused =
        |why: &dyn std::fmt::Display| Failure::new(Exit::BadConfig, format!("{}: {why}", path.display()));
    let mark = read_small(&path).map_err(|error| refused(&error))?;
    match mark
        .map(|mark| serde_json::from_slice::<Value>(&mark).ok().and_then(|mark| mark["version"].as_u64()))
    {
        Some(Some(VERSION)) => Ok(()),
        None if home.dir().join(STORE_FILE).exists() || home.host_mark().exists() => {
            let text = format!("{} is the home of a single node", home.dir().display());
            Err(Failure::new(Exit::BadConfig, text).hint("give the fleet a home of its own with --home DIR"))
        }
        // The journal says which cars of version 1 still have their homes.
        None | Some(Some(1)) => {
            let mark = format!("{}\n", json!({ "version": VERSION }));
            write_small(&path, mark.as_bytes()).map_err(|error| refused(&error))
        }
        Some(_) => {
            Err(refused(&format!(r#"damaged, or of a later release: expected {{"version":{VERSION}}}"#)))
        }
    }
}

/// Refuses a store in which a fleet does not keep its journal.
pub(crate) fn check_store(url: &str) -> Result<(), Failure> {
    match url.parse().map_err(|error| Failure::new(Exit::BadConfig, error))? {
        StoreUrl::Postgres(_) => Ok(()),
        _ => Err(Failure::new(Exit::BadConfig, "a fleet keeps its journal in its home, or on Postgres")
            .hint("leave the store out, or name a postgres:// address")),
    }
}
