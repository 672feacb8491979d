//! Prints the figures of runs, as tables or as JSON.

use std::collections::BTreeMap;

use hailmesh_sim::Knowledge;
use hailmesh_sim::city::settings::REAL_NODE_SETTINGS;
use hailmesh_sim::report::{self, Column, DriverFigures, DriverTable, Figures, Group, Report, Summary};
use hailmesh_sim::scenario::LeftOut;
use serde::{Deserialize, Serialize};

use super::preset::{DRIVERS_LABEL, NODE_SETTINGS_LABEL, PRESET_LABEL, SWEPT_LABEL};
use crate::exit::Failure;
use crate::output::{Output, one_line};

/// The name of the setting in a report that says what nodes knew.
pub(super) const KNOWLEDGE_LABEL: &str = "nodes had";

/// What `report.json` holds beside its [`Report`].
#[derive(Default, Serialize, Deserialize)]
pub(super) struct DriverRuns {
    /// One for each run; none for a run whose drivers did not decide.
    #[serde(default)]
    pub(super) drivers: Vec<Option<DriverFigures>>,
}

/// What `--json` prints: the fields of a [`Summary`], and more.
#[derive(Serialize)]
struct JsonOutput<'a> {
    scenario: &'a str,
    requests: u64,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    left_out: &'a [LeftOut],
    wall_s: f64,
    peak_rss_mib: Option<f64>,
    runs: Vec<JsonRun<'a>>,
    /// What nodes knew of the roads; missing if only dispatchers ran.
    #[serde(skip_serializing_if = "Option::is_none")]
    knowledge: Option<Knowledge>,
    /// Whether nodes had a real node's settings; missing if only dispatchers ran.
    #[serde(skip_serializing_if = "Option::is_none")]
    real_node_settings: Option<bool>,
    /// The preset in words.
    #[serde(skip_serializing_if = "Option::is_none")]
    preset: Option<&'a str>,
    /// How the drivers of nodes and dispatchers decide, in words.
    #[serde(skip_serializing_if = "Option::is_none")]
    drivers: Option<&'a str>,
    /// The value of each swept flag, as typed.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    sweep: BTreeMap<&'a str, &'a str>,
}

#[derive(Serialize)]
struct JsonRun<'a> {
    #[serde(flatten)]
    figures: &'a Figures,
    #[serde(flatten)]
    drivers: Option<DriverFigures>,
}

/// Prints the result.
pub(super) fn show(report: &Report, asked: &DriverRuns, out: Output) -> Result<(), Failure> {
    let setting =
        |label: &str| report.settings.iter().find(|(name, _)| name == label).map(|(_, value)| value.as_str());
    let is_named = |one: &Knowledge| setting(KNOWLEDGE_LABEL) == Some(&one.to_string());
    let knowledge = [Knowledge::NoMap, Knowledge::Map, Knowledge::MapWithSpeeds].into_iter().find(is_named);
    let [preset, drivers, node_settings] = [PRESET_LABEL, DRIVERS_LABEL, NODE_SETTINGS_LABEL].map(setting);
    let Summary { scenario, requests, left_out, wall_s, peak_rss_mib, runs } = &report.summary;
    if out.json {
        let asked = asked.drivers.iter().copied().chain(std::iter::repeat(None));
        let runs = runs.iter().zip(asked).map(|(figures, drivers)| JsonRun { figures, drivers }).collect();
        let (requests, wall_s, peak_rss_mib) = (*requests, *wall_s, *peak_rss_mib);
        let sweep = report
            .settings
            .iter()
            .filter_map(|(name, value)| Some((name.strip_prefix(SWEPT_LABEL)?, &**value)));
        let json = JsonOutput {
            scenario,
            requests,
            left_out,
            wall_s,
            peak_rss_mib,
            runs,
            knowledge,
            real_node_settings: node_settings.map(|words| words == REAL_NODE_SETTINGS),
            preset,
            drivers,
            sweep: sweep.collect(),
        };
        return out.document(&json);
    }
    print(&report.summary, &DriverTable::of(runs, &asked.drivers), out)?;
    let lines = [
        preset.map(|text| format!("{PRESET_LABEL} {}", one_line(text))),
        drivers.map(|text| format!("{DRIVERS_LABEL} {}", one_line(text))),
        node_settings.map(|text| format!("{NODE_SETTINGS_LABEL}: {}", one_line(text))),
        knowledge.map(|knowledge| format!("{KNOWLEDGE_LABEL} {knowledge}")),
    ];
    lines.into_iter().flatten().try_for_each(|line| out.line(line))
}

/// What each run asked of drivers who decide.
fn driver_table(drivers: &DriverTable, out: Output) -> Result<(), Failure> {
    if drivers.rows.is_empty() {
        return Ok(());
    }
    let rows = drivers.rows.iter().map(|row| row.iter().map(|cell| one_line(cell).into_owned()).collect());
    out.line("")?;
    out.table(DriverTable::COLUMNS, rows.collect())
}

/// The figures as text: each run, and the mean of several seeds.
fn print(summary: &Summary, drivers: &DriverTable, out: Output) -> Result<(), Failure> {
    let groups = report::groups(&summary.runs);
    table(&report::PEOPLE, &groups, out)?;
    driver_table(drivers, out)?;
    let nodes: Vec<Group<'_>> = groups.into_iter().filter(Group::is_nodes).collect();
    if !nodes.is_empty() {
        out.line("")?;
        table(&report::NODES, &nodes, out)?;
    }
    let rss = summary.peak_rss_mib.map_or_else(String::new, |mib| format!(", {mib:.0} MiB at most"));
    let left_out: u64 = summary.left_out.iter().map(|rows| rows.rows).sum();
    let left_out = if left_out > 0 { format!(", rows left out: {left_out}") } else { String::new() };
    out.line(format!(
        "\n{}: {} requests{left_out}; {:.1} s{rss}",
        one_line(&summary.scenario),
        summary.requests,
        summary.wall_s
    ))
}

fn table(columns: &[Column], groups: &[Group<'_>], out: Output) -> Result<(), Failure> {
    out.table(&heads(columns), rows(columns, groups))
}

pub(super) fn heads(columns: &[Column]) -> Vec<&'static str> {
    ["fleet", "policy", "seed"].into_iter().chain(columns.iter().map(|column| column.head)).collect()
}

pub(super) fn rows(columns: &[Column], groups: &[Group<'_>]) -> Vec<Vec<String>> {
    let row = |group: &Group<'_>, seed: String| {
        let cells = columns.iter().map(|column| {
            let value = column.cell(group);
            value.map_or_else(
                || "-".to_owned(),
                |value| format!("{value} {}", column.unit).trim_end().to_owned(),
            )
        });
        [group.fleet.to_string(), one_line(group.policy).into_owned(), seed]
            .into_iter()
            .chain(cells)
            .collect()
    };
    let mut rows = Vec::new();
    for group in groups {
        for run in &group.runs {
            rows.push(row(&Group { runs: vec![run], ..group.clone() }, run.seed.to_string()));
        }
        if group.runs.len() > 1 {
            rows.push(row(group, "mean".to_owned()));
        }
    }
    rows
}
