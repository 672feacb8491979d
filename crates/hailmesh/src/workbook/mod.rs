//! Turns each sheet of a workbook into a CSV file, so that one reader takes all tables.
//!
//! A small workbook can unpack to any size, and a failed allocation ends its process. So a child process converts it,
//! which on Linux has a memory limit.

mod cells;
mod open_document;
mod writer;

use std::error::Error;
use std::fs::{self, File};
use std::io::Read;
use std::path::Path;
use std::process::{Command, ExitCode};
use std::sync::atomic::{AtomicBool, Ordering};

use hailmesh_sim_tools::trip_files::Table;
use hailmesh_types::FileLimit;

use self::writer::SheetHead;

const WORKBOOK_LIMIT: FileLimit = FileLimit::mib(64);
const MEMORY_LIMIT: FileLimit = FileLimit::mib(896);
/// Gives the child process its folder, and the workbook's name in that folder.
const FOLDER_VARIABLE: &str = "_HAILMESH_WORKBOOK";
const WORKBOOK_FILE: &str = "workbook";

/// Whether this program can be its own child. One that only uses this crate's commands cannot.
static CAN_BE_CHILD: AtomicBool = AtomicBool::new(false);

/// Whether a file begins as `.xlsx`, `.xlsb` and `.ods` do, or as `.xls`.
pub(crate) fn is_workbook(start: &[u8]) -> bool {
    start.starts_with(b"PK\x03\x04") || start.starts_with(b"\xd0\xcf\x11\xe0")
}

/// The sheets of a workbook that have a filled cell.
pub(crate) fn sheets(reader: impl Read) -> Result<Vec<Table<'static>>, Box<dyn Error>> {
    let temporary = tempfile::tempdir().map_err(|error| format!("no temporary folder: {error}"))?;
    let folder = temporary.path();
    fs::write(folder.join(WORKBOOK_FILE), WORKBOOK_LIMIT.read(reader)?)?;
    let heads =
        if CAN_BE_CHILD.load(Ordering::Relaxed) { convert_in_child(folder) } else { convert(folder) }?;
    let open = |(index, SheetHead { name, is_hidden })| {
        let text = File::open(writer::path(folder, index))?;
        Ok(Table::sheet(name, is_hidden, text.metadata()?.len(), text))
    };
    heads.into_iter().enumerate().map(open).collect()
}

fn convert(folder: &Path) -> Result<Vec<SheetHead>, String> {
    cells::convert(&folder.join(WORKBOOK_FILE), folder).map_err(|error| error.to_string())
}

fn convert_in_child(folder: &Path) -> Result<Vec<SheetHead>, String> {
    let run =
        |program| Command::new(program).env(FOLDER_VARIABLE, folder).env_remove("GLIBC_TUNABLES").output();
    let Ok(output) = std::env::current_exe().and_then(run) else { return convert(folder) };
    serde_json::from_slice(&output.stdout).map_err(|_| {
        format!("the workbook is damaged, or needs more memory than the limit of {MEMORY_LIMIT}: save the sheet as CSV")
    })?
}

/// Converts a workbook and prints the result, if this process was started for that.
pub(crate) fn run_as_child() -> Option<ExitCode> {
    CAN_BE_CHILD.store(true, Ordering::Relaxed);
    let folder = std::env::var_os(FOLDER_VARIABLE)?;
    hailmesh_rt::fd_limit::forbid_core_dumps();
    #[cfg(target_os = "linux")]
    {
        use rustix::process::{Resource, Rlimit, setrlimit};
        let bytes = Some(MEMORY_LIMIT.bytes());
        // This fails only where a lower limit holds already.
        let _ = setrlimit(Resource::Data, Rlimit { current: bytes, maximum: bytes });
    }
    let printed = serde_json::to_writer(std::io::stdout(), &convert(Path::new(&folder)));
    Some(printed.map_or(ExitCode::FAILURE, |()| ExitCode::SUCCESS))
}
