//! Checks the golden vectors with a decoder that shares no code with the crates:
//! `verify.py`.
#![forbid(unsafe_code)]

use std::path::Path;
use std::process::Command;

/// With fewer vectors than this the files are not the right ones.
const VECTORS_MIN: u32 = 400;

#[test]
#[cfg_attr(lacks = "decoder", ignore = "needs the Python packages cbor2, cryptography and blake3")]
fn golden_vectors_mean_the_same_to_others() {
    let python = env!("PYTHON");
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("independent/verify.py");
    let output = Command::new(python).arg(&script).output().expect("Python is installed");
    let (text, errors) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    println!("{text}");
    assert!(output.status.success(), "{python} {}: {}\n{text}{errors}", script.display(), output.status);
    assert!(!text.contains("SKIPPED"), "the decoder has left out vectors");
    let last = text.lines().last().unwrap_or_default();
    let passed = last.strip_suffix(" passed, 0 failed").and_then(|passed| passed.parse::<u32>().ok());
    assert!(passed.is_some_and(|passed| passed >= VECTORS_MIN), "the last line was {last:?}");
}
