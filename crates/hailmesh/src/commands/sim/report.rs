//! `hailmesh sim report`.

use hailmesh_node::home::read_within;
use hailmesh_sim::report::{REPORT_LIMIT, Report};
use hailmesh_types::plain_text;

use super::files::{Folder, REPORT_FILE};
use super::table::{RunDetails, show};
use crate::cli::sim::SimReportArgs;
use crate::exit::{Exit, Failure};
use crate::output::Output;

pub(super) fn run(args: &SimReportArgs, out: Output) -> Result<Exit, Failure> {
    let path = if args.report.is_dir() { args.report.join(REPORT_FILE) } else { args.report.clone() };
    let bytes = read_within(&path, REPORT_LIMIT).map_err(|error| {
        Failure::new(Exit::BadConfig, format!("{}: {error}", path.display()))
            .hint("`hailmesh sim run SCENARIO --out DIR` writes a report.json")
    })?;
    crate::output::file::protect(&path);
    let bad = |error: String| Failure::new(Exit::BadConfig, format!("{}: {error}", path.display()));
    let text = plain_text(&bytes).map_err(|error| bad(error.to_string()))?;
    let report = Report::from_json(&text).map_err(|error| bad(error.to_string()))?;
    let drivers: RunDetails = serde_json::from_str(&text).map_err(|error| {
        bad(format!(
            "line {}, column {}: expected the figures of drivers and of service",
            error.line(),
            error.column()
        ))
    })?;
    let beside = path.parent().map_or_default(std::path::Path::to_path_buf);
    let folder = args.out.clone().unwrap_or(beside);
    Folder::create(&folder)?.finish(&report, &drivers)?;
    show(&report, &drivers, out)?;
    out.remark(format!("the report is {}", folder.join("report.html").display()));
    Ok(Exit::Ok)
}
