//! Questions to the user at the terminal.

use std::io;

use crate::exit::Failure;
use crate::output;

/// Asks the user at the terminal a question whose answer is no unless the user says yes.
pub(super) fn confirm(question: &str) -> Result<bool, Failure> {
    Ok(matches!(ask(&format!("{question} [y/N] "))?.to_lowercase().as_str(), "y" | "yes"))
}

/// Asks the user at the terminal.
pub(super) fn ask(question: &str) -> Result<String, Failure> {
    output::prompt(question);
    let mut line = String::new();
    io::stdin().read_line(&mut line).map_err(|error| Failure::failed(format!("terminal: {error}")))?;
    Ok(line.trim().to_owned())
}
