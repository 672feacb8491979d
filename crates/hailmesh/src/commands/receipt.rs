//! `hailmesh ride receipt`: the receipt, and the change file beside it.

use std::io::{self, IsTerminal as _};
use std::path::Path;

use hailmesh_wire::ChangeProof;

use super::ride::called;
use super::select_ride;
use super::{itinerary, verify};
use crate::cli::RideIdArg;
use crate::client::{self, Client};
use crate::exit::Failure;
use crate::homes::Homes;
use crate::output::Output;

pub(super) async fn run(
    homes: &Homes,
    ride: &RideIdArg,
    file: Option<&Path>,
    out: Output,
) -> Result<(), Failure> {
    let found = select_ride::find(homes, ride.ride.as_deref(), "receipt").await?;
    let bytes = found.node.receipt(&found.ride.ride_id).await?;
    let change = if itinerary::of(&found).await.has_proof {
        Some(fetch(&found.node, &found.path("change-proof")).await?)
    } else {
        None
    };
    deliver(called(&found.ride), &bytes, change.as_deref(), file, out)
}

pub(super) async fn fetch(node: &Client, path: &str) -> Result<Vec<u8>, Failure> {
    node.file_at(path, "application/octet-stream", client::REQUEST_TIMEOUT).await
}

/// Writes or prints the receipt of the ride with this name.
pub(super) fn deliver(
    name: &str,
    bytes: &[u8],
    change: Option<&[u8]>,
    file: Option<&Path>,
    out: Output,
) -> Result<(), Failure> {
    if let Some(path) = file {
        std::fs::write(path, bytes).map_err(|error| failure(path, &error))?;
        out.remark(format!(
            "wrote the receipt of {name} to {0}: `hailmesh verify {0}` checks it anywhere",
            path.display()
        ));
    }
    match file.filter(|path| path.is_file()) {
        Some(path) => replace_change(&verify::change_path(path), change, out)?,
        None if change.is_some() && !out.json => {
            out.remark("this ride was changed: --out FILE also writes the change file")
        }
        None => {}
    }
    if out.json {
        // The node has checked the receipt; this checks it again.
        return out.document(
            &verify::Checked::new(bytes, &[], None, change)
                .map_err(|refuted| verify::refusal(&refuted))?
                .document(),
        );
    }
    if file.is_some() {
        return Ok(());
    }
    if io::stdout().is_terminal() {
        return Err(Failure::usage("a receipt is binary: write it with --out FILE, or print it with --json"));
    }
    out.raw(bytes)
}

fn replace_change(path: &Path, change: Option<&[u8]>, out: Output) -> Result<(), Failure> {
    if let Some(bytes) = change {
        std::fs::write(path, bytes).map_err(|error| failure(path, &error))?;
        out.remark(format!("wrote its change to {}: keep both files together", path.display()));
    } else if path.is_file() && verify::read(path).is_ok_and(|bytes| ChangeProof::decode(&bytes).is_ok()) {
        std::fs::remove_file(path).map_err(|error| failure(path, &error))?;
        out.remark(format!(
            "removed {}, which belonged to the receipt that was there before",
            path.display()
        ));
    }
    Ok(())
}

fn failure(path: &Path, error: &io::Error) -> Failure {
    Failure::failed(format!("{}: {error}", path.display()))
}
