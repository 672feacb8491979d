//! `hailmesh ride receipt`: the receipt, and the files of a change, a correction and a payment beside it.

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
    let change = if itinerary::of(&found).await?.has_proof {
        Some(fetch(&found.node, &found.path("change-proof")).await?)
    } else {
        None
    };
    let said = super::ride_action::details(&found.node, &found.ride.ride_id).await?.correction;
    let correction = match fetch(&found.node, &found.path("correction-proof")).await {
        Err(failure) if said.signed.is_some() => return Err(failure),
        fetched => fetched.ok(),
    };
    let payment = fetch(&found.node, &found.path("payment-proof")).await.ok();
    deliver(called(&found.ride), &bytes, [&change, &correction, &payment].map(Option::as_deref), file, out)
}

pub(super) async fn fetch(node: &Client, path: &str) -> Result<Vec<u8>, Failure> {
    node.file_at(path, "application/octet-stream", client::REQUEST_TIMEOUT).await
}

/// Writes or prints the receipt of the ride with this name. `companions` are its files of a change, a
/// correction and a payment.
pub(super) fn deliver(
    name: &str,
    bytes: &[u8],
    companions: [Option<&[u8]>; 3],
    file: Option<&Path>,
    out: Output,
) -> Result<(), Failure> {
    let is_stream = file.map_or(!out.json, |path| path.exists() && !path.is_file());
    if let [_, Some(_), _] = companions
        && is_stream
    {
        let text =
            format!("the ending of {name} is corrected, so its receipt alone would prove the wrong sum");
        return Err(Failure::usage(text).hint("add --out FILE, which also writes FILE.correction"));
    }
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
            None if bytes.is_some() && !out.json && matches!(kind, Companion::Change) => {
                out.remark("this ride was changed: --out FILE also writes the change file");
            }
            None => {}
        }
    }
    if out.json {
        // The node has checked the receipt; this checks it again.
        return out.document(
            &verify::Checked::new(bytes, &[], companions)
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
        out.remark(format!("wrote its {} to {}: keep the files together", kind.name(), path.display()));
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
