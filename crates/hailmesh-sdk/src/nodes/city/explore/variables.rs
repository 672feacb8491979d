//! The environment variables that choose the runs, and the command line that sets them for a replay.

use std::str::FromStr;

use crate::nodes::city::faults::FaultId;

const SEED: &str = "HAILMESH_TEST_SEED";
const RUNS: &str = "HAILMESH_TEST_RUNS";
const FAULTS: &str = "HAILMESH_TEST_FAULTS";
const NO_FAULTS: &str = "none";

pub(super) struct Variables {
    pub(super) seed: Option<u64>,
    pub(super) runs: Option<u32>,
    pub(super) faults: Option<Vec<FaultId>>,
}

impl Variables {
    /// An empty variable counts as unset.
    pub(super) fn read() -> Result<Self, String> {
        let parse_faults = |text: &str| match text {
            NO_FAULTS => Some(Vec::new()),
            _ => text.split(',').map(|id| FaultId::from_str(id).ok()).collect(),
        };
        let variables = Self {
            seed: read(SEED, "a whole number", |text| text.parse().ok())?,
            runs: read(RUNS, "a number of at least 1", |text| text.parse().ok().filter(|runs| *runs > 0))?,
            faults: read(FAULTS, "the list that a failure has printed, or none", parse_faults)?,
        };
        if variables.faults.is_some() && variables.seed.is_none() {
            return Err(format!("{FAULTS} needs the {SEED} that was printed with it"));
        }
        Ok(variables)
    }
}

fn read<T>(name: &str, expected: &str, parse: impl Fn(&str) -> Option<T>) -> Result<Option<T>, String> {
    let text = std::env::var_os(name).unwrap_or_default().to_string_lossy().trim().to_owned();
    if text.is_empty() {
        return Ok(None);
    }
    parse(&text).map(Some).ok_or_else(|| format!("{name}={text:?}: expected {expected}"))
}

/// The command that repeats one run of this thread's test. The test harness names each thread after its test.
pub(super) fn replay_command(seed: u64, faults: &[FaultId]) -> String {
    let faults: Vec<_> = faults.iter().map(FaultId::to_string).collect();
    let faults = if faults.is_empty() { NO_FAULTS.to_owned() } else { faults.join(",") };
    let command = match std::thread::current().name().filter(|name| *name != "main") {
        Some(test) => {
            let package = std::env::var("CARGO_PKG_NAME").map_or_default(|name| format!(" -p {name}"));
            format!("cargo test{package} -- --exact {}", quoted(test))
        }
        None => {
            let words: Vec<_> = std::env::args_os().map(|word| quoted(&word.to_string_lossy())).collect();
            words.join(" ")
        }
    };
    format!("{SEED}={seed} {FAULTS}={faults} {command}")
}

/// One word for a shell.
fn quoted(word: &str) -> String {
    if !word.is_empty() && word.chars().all(|c| c.is_ascii_alphanumeric() || "_-:./=".contains(c)) {
        word.to_owned()
    } else {
        format!("'{}'", word.replace('\'', r"'\''"))
    }
}
