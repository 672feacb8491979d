//! `hailmesh verify`.

use std::io::ErrorKind;

use hailmesh_node::home::read_within;
use hailmesh_types::FileLimit;

use crate::cli::VerifyArgs;
use crate::exit::{Exit, Failure};
use crate::output::Output;
use crate::receipt_report::{self, Refuted};

/// The longest file that can be a receipt or evidence.
const FILE_LIMIT: FileLimit = FileLimit::kib(64);

pub(super) fn run(args: &VerifyArgs, out: Output) -> Result<Exit, Failure> {
    let path = &args.file;
    let bytes = read_within(path, FILE_LIMIT).map_err(|error| match error.kind() {
        ErrorKind::FileTooLarge => Failure::new(
            Exit::VerifyFailed,
            format!("{}: longer than any receipt or evidence: {error}", path.display()),
        ),
        _ => Failure::failed(format!("{}: {error}", path.display())),
    })?;
    match receipt_report::check(&bytes, &args.issuer) {
        Ok(proof) => {
            if out.json {
                out.document(&receipt_report::document(&proof))?;
            } else {
                for line in receipt_report::in_words(&proof) {
                    out.line(line)?;
                }
            }
            Ok(Exit::Ok)
        }
        Err(refuted) => {
            if out.json {
                out.document(&receipt_report::refutation(&refuted))?;
            }
            Err(refusal(&refuted))
        }
    }
}

/// The failure for a file that does not verify.
pub(super) fn refusal(refuted: &Refuted) -> Failure {
    Failure::new(
        Exit::VerifyFailed,
        format!("not a valid {}: {} ({})", refuted.kind, refuted.error.what, refuted.error.clause),
    )
    .hint("only an unchanged file of `hailmesh ride receipt --out FILE` is valid")
}
