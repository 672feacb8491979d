//! The home of a fleet, which holds a home for each car.

use std::io;
use std::path::{Path, PathBuf};

use hailmesh_node::home::{Home, STORE_FILE, read_small, write_small};
use hailmesh_store::StoreUrl;
use serde_json::{Value, json};

use crate::exit::{Exit, Failure};

/// Marks the home of a fleet, and has the version of its layout.
const MARK_FILE: &str = "fleet.json";
const VERSION: u64 = 1;
const CARS_FOLDER: &str = "cars";
/// The home of the node through which the cars find each other and their network.
pub(crate) const RELAY_FOLDER: &str = "relay";

/// Whether a fleet has run in this folder.
pub(crate) fn is_fleet(home: &Path) -> bool {
    home.join(MARK_FILE).exists()
}

/// Makes a new home that of a fleet, and refuses that of a node.
pub(crate) fn claim(home: &Home) -> Result<(), Failure> {
    let path = home.dir().join(MARK_FILE);
    let refused =
        |why: &dyn std::fmt::Display| Failure::new(Exit::BadConfig, format!("{}: {why}", path.display()));
    match read_small(&path).map_err(|error| refused(&error))? {
        Some(mark) if serde_json::from_slice::<Value>(&mark).is_ok_and(|mark| mark["version"] == VERSION) => {
            Ok(())
        }
        Some(_) => {
            Err(refused(&format!(r#"damaged, or of a later release: expected {{"version":{VERSION}}}"#)))
        }
        None if home.dir().join(STORE_FILE).exists() || home.host_mark().exists() => {
            let text = format!("{} is the home of a single node", home.dir().display());
            Err(Failure::new(Exit::BadConfig, text).hint("give the fleet a home of its own with --home DIR"))
        }
        None => {
            let mark = format!("{}\n", json!({ "version": VERSION }));
            write_small(&path, mark.as_bytes()).map_err(|error| refused(&error))
        }
    }
}

/// Refuses a store that cannot hold a journal for each car.
pub(crate) fn check_store(url: &str) -> Result<(), Failure> {
    match url.parse().map_err(|error| Failure::new(Exit::BadConfig, error))? {
        StoreUrl::Postgres(_) => Ok(()),
        _ => Err(Failure::new(Exit::BadConfig, "a fleet keeps its journals in its home, or on Postgres")
            .hint("leave the store out, or name a postgres:// address")),
    }
}

/// The home of a car.
pub(crate) fn of_car(home: &Path, car: &str) -> PathBuf {
    home.join(CARS_FOLDER).join(car)
}

/// The names of the cars that have a home here.
pub(crate) fn cars(home: &Path) -> io::Result<Vec<String>> {
    let entries = match std::fs::read_dir(home.join(CARS_FOLDER)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        entries => entries?.collect::<io::Result<Vec<_>>>()?,
    };
    let folders = entries.into_iter().filter(|entry| entry.path().is_dir());
    let mut names: Vec<_> = folders.filter_map(|entry| entry.file_name().into_string().ok()).collect();
    names.sort();
    Ok(names)
}
