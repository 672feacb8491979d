//! The passphrase of a key file, from a file or descriptor, the service manager or the
//! terminal. It is never taken from the command line (P17.2).

use std::io::{self, BufRead as _, IsTerminal as _};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use hailmesh_node::home::{Home, read_within};
use hailmesh_node::keys::{IdentityKey, KeyFileError, Passphrase};
use hailmesh_types::{FileLimit, plain_text};

use crate::cli::Global;
use crate::exit::{Exit, Failure};
use crate::key_cipher::passphrase_of;
use crate::output;

/// Name of the service manager's credential with the passphrase.
const CREDENTIAL_NAME: &str = "hailmesh-passphrase";
/// The largest passphrase file.
const FILE_LIMIT: FileLimit = FileLimit::kib(64);

/// The passphrase that was given, if any.
pub(super) fn given(global: &Global) -> Result<Option<Passphrase>, Failure> {
    let credential = || {
        let path = PathBuf::from(std::env::var_os("CREDENTIALS_DIRECTORY")?).join(CREDENTIAL_NAME);
        path.exists().then_some(path)
    };
    let Some(path) = global.passphrase_file.clone().or_else(credential) else { return Ok(None) };
    let text = read_within(&path, FILE_LIMIT).and_then(decoded).map_err(|error| {
        Failure::new(Exit::BadConfig, format!("passphrase file {}: {error}", path.display()))
    })?;
    let line = text.lines().next().unwrap_or_default();
    if line.trim_start_matches('\u{feff}').is_empty() {
        return Err(Failure::new(
            Exit::BadConfig,
            format!("passphrase file {}: its first line is empty", path.display()),
        ));
    }
    Ok(Some(passphrase_of(line)))
}

/// The text of a file. The mark of UTF-8 stays for the cipher, which opens files that were encrypted with or
/// without it.
fn decoded(bytes: Vec<u8>) -> io::Result<String> {
    String::from_utf8(bytes).or_else(|error| Ok(plain_text(error.as_bytes())?.into_owned()))
}

/// The passphrase that a home needs: the given one, or the user's answer if the key file is
/// encrypted and there is a terminal.
pub(super) fn needed(global: &Global, home: &Home) -> Result<Option<Passphrase>, Failure> {
    if let Some(passphrase) = given(global)? {
        return Ok(Some(passphrase));
    }
    let encrypted = IdentityKey::is_encrypted(home).map_err(Failure::failed)?;
    if encrypted && io::stdin().is_terminal() && io::stderr().is_terminal() {
        return ask(&format!("passphrase of {}: ", home.key().display())).map(Some);
    }
    Ok(None)
}

/// The key in a file, by the given passphrase, or by the user's answer if it needs one and there is a terminal.
pub(super) fn key_in(global: &Global, file: &Path) -> Result<IdentityKey, Failure> {
    let mut read = IdentityKey::read_file(file, given(global)?);
    if matches!(read, Err(KeyFileError::PassphraseNeeded { .. }))
        && io::stdin().is_terminal()
        && io::stderr().is_terminal()
    {
        read = IdentityKey::read_file(file, Some(ask(&format!("passphrase of {}: ", file.display()))?));
    }
    read.map_err(Failure::failed)
}

/// Asks without echo.
fn ask(question: &str) -> Result<Passphrase, Failure> {
    let echo = |on: bool| {
        let argument = if on { "echo" } else { "-echo" };
        let done = Command::new("stty").arg(argument).stdin(Stdio::inherit()).stderr(Stdio::null()).status();
        done.is_ok_and(|status| status.success())
    };
    if !echo(false) {
        return Err(Failure::new(
            Exit::BadConfig,
            "this terminal cannot hide what you type: use --passphrase-file",
        ));
    }
    output::prompt(question);
    let mut line = String::new();
    let read = io::stdin().lock().read_line(&mut line);
    echo(true);
    output::say("");
    read.map_err(|error| Failure::failed(format!("terminal: {error}")))?;
    Ok(passphrase_of(line.trim_end_matches(['\r', '\n'])))
}
