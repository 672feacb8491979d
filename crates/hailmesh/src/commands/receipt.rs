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
use crate::output::{Output, file};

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
        if let Some(aside) = file::write(path, bytes)? {
            keep_change_with(&aside, &verify::change_path(path))?;
        }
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

/// A change file belongs beside its receipt, also when that is saved aside.
fn keep_change_with(receipt: &Path, change: &Path) -> Result<(), Failure> {
    if let Some(bytes) = read_change(change) {
        file::write(&verify::change_path(receipt), &bytes)?;
        std::fs::remove_file(change).map_err(|error| file::unwritable(change, &error))?;
    }
    Ok(())
}

fn replace_change(path: &Path, change: Option<&[u8]>, out: Output) -> Result<(), Failure> {
    if let Some(bytes) = change {
        file::write(path, bytes)?;
        out.remark(format!("wrote its change to {}: keep both files together", path.display()));
    } else if read_change(path).is_some() {
        // `verify` would take it for the change of this receipt.
        file::save_aside(path)?;
        std::fs::remove_file(path).map_err(|error| file::unwritable(path, &error))?;
    }
    Ok(())
}

fn read_change(path: &Path) -> Option<Vec<u8>> {
    let bytes = path.is_file().then(|| verify::read(path).ok())??;
    ChangeProof::decode(&bytes).is_ok().then_some(bytes)
}
