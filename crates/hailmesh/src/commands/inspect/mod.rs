//! `hailmesh inspect`: what a frame, a statement or an offer says, and the first clause that it breaks.

mod fields;
mod message;

use std::path::Path;

use hailmesh_node::home::read_within;
use hailmesh_types::{FileLimit, NetworkName, plain_text};
use hailmesh_wire::{NetworkId, Receipt};
use serde_json::{Value, json};

use crate::exit::{Exit, Failure};
use crate::output::{Output, one_line};
use message::Inspection;

/// Room for the longest frame as hexadecimal digits with spaces.
const FILE_LIMIT: FileLimit = FileLimit::kib(64);

pub(super) fn run(input: &str, network: Option<&str>, out: Output) -> Result<Exit, Failure> {
    let network = network
        .map(str::parse::<NetworkName>)
        .transpose()
        .map_err(|error| Failure::new(Exit::Usage, error))?;
    let bytes = read(input)?;
    if bytes.is_empty() {
        return Err(Failure::new(Exit::VerifyFailed, "the file is empty"));
    }
    if Receipt::decode(&bytes).is_ok() {
        return Err(Failure::new(Exit::Usage, "this is a receipt").hint("`hailmesh verify FILE` checks it"));
    }
    let mut inspection = Inspection { network: network.as_ref().map(NetworkId::of), first_fault: None };
    let decoded = inspection.message(&bytes);
    let fault = inspection.first_fault;
    if out.json {
        let fault = fault.as_ref().map(|fault| json!({ "clause": fault.clause, "what": fault.what }));
        out.document(&json!({ "valid": fault.is_none(), "fault": fault, "decoded": decoded }))?;
    } else {
        lines(&decoded, 0).iter().try_for_each(|line| out.line(line))?;
    }
    match fault {
        Some(fault) => Err(Failure::new(Exit::VerifyFailed, one_line(&format!("breaks {fault}")))),
        None => {
            out.remark(
                "these bytes break no clause by themselves; a node also checks times, keys and its state",
            );
            Ok(Exit::Ok)
        }
    }
}

/// The bytes of a file, which may hold hexadecimal digits, or else of such digits themselves.
fn read(input: &str) -> Result<Vec<u8>, Failure> {
    let start: String = input.chars().take(64).collect();
    let start = one_line(&start);
    let path = Path::new(input);
    if !path.exists() {
        return from_hex(input).map_err(|why| {
            Failure::failed(format!("{start}: no such file is found, and this is not hexadecimal: {why}"))
        });
    }
    let bytes =
        read_within(path, FILE_LIMIT).map_err(|error| Failure::failed(format!("{start}: {error}")))?;
    let is_text =
        |text: &str| !text.is_empty() && !text.contains(|c: char| c.is_control() && !c.is_whitespace());
    match plain_text(&bytes) {
        Ok(text) if is_text(&text) => from_hex(&text).map_err(|why| {
            Failure::new(Exit::VerifyFailed, format!("{start}: the text is not hexadecimal: {why}"))
        }),
        _ => Ok(bytes),
    }
}

/// Reads digits between which there may be spaces and colons.
fn from_hex(text: &str) -> Result<Vec<u8>, String> {
    let is_separator = |c: char| c.is_whitespace() || c == ':';
    let digits: String = text.trim().trim_start_matches("0x").split(is_separator).collect();
    if let Some(other) = digits.chars().find(|c| !c.is_ascii_hexdigit()) {
        return Err(format!("{other:?} is no digit"));
    }
    let bytes = data_encoding::HEXLOWER_PERMISSIVE.decode(digits.as_bytes()).ok();
    bytes
        .filter(|bytes| !bytes.is_empty())
        .ok_or_else(|| format!("it has {} digits, and each byte needs two", digits.len()))
}

fn hex(bytes: &[u8]) -> String {
    data_encoding::HEXLOWER.encode(bytes)
}

/// One line for each field, indented by its depth. A stranger's text cannot steer the terminal.
fn lines(value: &Value, depth: usize) -> Vec<String> {
    let fields: Vec<(String, &Value)> = match value {
        Value::Object(fields) => fields.iter().map(|(name, value)| (name.clone(), value)).collect(),
        Value::Array(items) => {
            items.iter().enumerate().map(|(index, item)| (format!("[{index}]"), item)).collect()
        }
        _ => Vec::new(),
    };
    let show = |(name, value): (String, &Value)| {
        let text = match value {
            Value::String(text) => one_line(text).to_string(),
            Value::Number(number) => number.to_string(),
            _ => String::new(),
        };
        let line = format!("{}{name}: {text}", "  ".repeat(depth));
        std::iter::once(line.trim_end().to_owned()).chain(lines(value, depth + 1))
    };
    fields.into_iter().flat_map(show).collect()
}
