//! `hailmesh ride receipt`: the receipt, and the files of a change and a correction beside it.

use std::io::{self, IsTerminal as _};
use std::path::Path;

use super::ride_words::called;
use super::select_ride;
use super::verify::Companion;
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
    let said = super::ride::details(&found.node, &found.ride.ride_id).await.correction;
    let correction = match fetch(&found.node, &found.path("correction-proof")).await {
        Err(failure) if said.signed.is_some() => return Err(failure),
        fetched => fetched.ok(),
    };
    deliver(called(&found.ride), &bytes, [change.as_deref(), correction.as_deref()], file, out)
}

pub(super) async fn fetch(node: &Client, path: &str) -> Result<Vec<u8>, Failure> {
    node.file_at(path, "application/octet-stream", client::REQUEST_TIMEOUT).await
}

/// Writes or prints the receipt of the ride with this name. `companions` are its change file and its correction file.
pub(super) fn deliver(
    name: &str,
    bytes: &[u8],
    companions: [Option<&[u8]>; 2],
    file: Option<&Path>,
    out: Output,
) -> Result<(), Failure> {
    if let Some(path) = file {
        if let Some(aside) = file::write(path, bytes)? {
            Companion::ALL.into_iter().try_for_each(|kind| move_aside(kind, path, &aside))?;
        }
        out.remark(format!(
            "wrote the receipt of {name} to {0}: `hailmesh verify {0}` checks it anywhere",
            path.display()
        ));
    }
    for (kind, bytes) in Companion::ALL.into_iter().zip(companions) {
        match file.filter(|path| path.is_file()) {
            Some(path) => replace(kind, &kind.path(path), bytes, out)?,
            None if bytes.is_some() && !out.json => {
                let what = if matches!(kind, Companion::Change) { "changed" } else { "corrected" };
                out.remark(format!("this ride was {what}: --out FILE also writes the {} file", kind.name()));
            }
            None => {}
        }
    }
    if out.json {
        // The node has checked the receipt; this checks it again.
        return out.document(
            &verify::Checked::new(bytes, &[], None, companions)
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

/// A companion belongs beside its receipt, also when that is saved aside.
fn move_aside(kind: Companion, receipt: &Path, aside: &Path) -> Result<(), Failure> {
    let path = kind.path(receipt);
    if let Some(bytes) = read(kind, &path) {
        file::write(&kind.path(aside), &bytes)?;
        std::fs::remove_file(&path).map_err(|error| file::unwritable(&path, &error))?;
    }
    Ok(())
}

fn replace(kind: Companion, path: &Path, bytes: Option<&[u8]>, out: Output) -> Result<(), Failure> {
    if let Some(bytes) = bytes {
        file::write(path, bytes)?;
        out.remark(format!("wrote its {} to {}: keep both files together", kind.name(), path.display()));
    } else if read(kind, path).is_some() {
        // `verify` would take it for that of this receipt.
        file::save_aside(path)?;
        std::fs::remove_file(path).map_err(|error| file::unwritable(path, &error))?;
    }
    Ok(())
}

fn read(kind: Companion, path: &Path) -> Option<Vec<u8>> {
    let bytes = path.is_file().then(|| verify::read(path).ok())??;
    kind.is_format_of(&bytes).then_some(bytes)
}
