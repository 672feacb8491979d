//! Prints the figures of runs, as tables or as JSON.

use std::collections::BTreeMap;
use std::io::{self, IsTerminal as _};

use hailmesh_sim::city::settings::REAL_NODE_SETTINGS;
use hailmesh_sim::report::{
    DriverFigures, DriverTable, Figures, FirstCar, Group, Report, SearchTimes, Summary, groups,
};
use hailmesh_sim::scenario::LeftOut;
use hailmesh_sim::{Knowledge, Unserved};
use hailmesh_sim_tools::report::{self, Answer, Column, UnservedTable};
use hailmesh_sim_tools::trip_files::TimeCheck;
use serde::{Deserialize, Serialize};

use super::preset::{DRIVERS_LABEL, NODE_SETTINGS_LABEL, PRESET_LABEL, SWEPT_LABEL};
use crate::exit::Failure;
use crate::output::{Output, one_line};

/// The name of the setting in a report that says what nodes knew.
pub(super) const KNOWLEDGE_LABEL: &str = "nodes had";

/// The name of the settings in a report that say how its files were read.
pub(super) const REMARK_LABEL: &str = "input";

/// What `report.json` holds beside its [`Report`].
#[derive(Default, Serialize, Deserialize)]
pub(super) struct RunDetails {
    /// One for each run; none for a run whose drivers did not decide.
    #[serde(default)]
    pub(super) drivers: Vec<Option<DriverFigures>>,
    /// One for each run; a stored report may lack them.
    #[serde(default)]
    pub(super) unserved: Vec<Unserved>,
    #[serde(default)]
    pub(super) first_car: Vec<FirstCar>,
    #[serde(default)]
    pub(super) search_s: Vec<SearchTimes>,
    /// For each run, the sum of the fares on its receipts.
    #[serde(default)]
    pub(super) signed_earnings: Vec<f64>,
    #[serde(flatten)]
    pub(super) own: OwnData,
}

/// What `report.json` and `--json` say about a user's own trips.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct OwnData {
    /// What must be added to a time of the run to get the file's.
    pub(super) start_s: Option<i64>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) time_checks: Vec<TimeCheck>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) answer: Option<Answer>,
    /// How long the minimum fleet took to compute, seconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) minimum_fleet_wall_s: Option<f64>,
}

/// What `--json` prints: the fields of a [`Summary`], and more.
#[derive(Serialize)]
struct JsonOutput<'a> {
    scenario: &'a str,
    requests: u64,
    /// The currency of the earnings.
    currency: &'a str,
    /// How the files were read.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    remarks: Vec<&'a str>,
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
    #[serde(flatten)]
    own: &'a OwnData,
}

#[derive(Serialize)]
struct JsonRun<'a> {
    #[serde(flatten)]
    figures: &'a Figures,
    #[serde(flatten)]
    drivers: Option<DriverFigures>,
    #[serde(skip_serializing_if = "Option::is_none")]
    unserved: Option<Unserved>,
    #[serde(skip_serializing_if = "Option::is_none")]
    first_car: Option<FirstCar>,
    #[serde(skip_serializing_if = "Option::is_none")]
    search_s: Option<&'a SearchTimes>,
    #[serde(skip_serializing_if = "Option::is_none")]
    signed_earnings: Option<f64>,
}

/// Prints the result.
pub(super) fn show(report: &Report, asked: &RunDetails, out: Output) -> Result<(), Failure> {
    let setting =
        |label: &str| report.settings.iter().find(|(name, _)| name == label).map(|(_, value)| value.as_str());
    let is_named = |knowledge: &Knowledge| setting(KNOWLEDGE_LABEL) == Some(&knowledge.to_string());
    let knowledge = [Knowledge::NoMap, Knowledge::Map, Knowledge::MapWithSpeeds].into_iter().find(is_named);
    let [preset, drivers, node_settings] = [PRESET_LABEL, DRIVERS_LABEL, NODE_SETTINGS_LABEL].map(setting);
    let Summary { scenario, requests, left_out, wall_s, peak_rss_mib, runs } = &report.summary;
    if out.json {
        let run = |(index, figures): (usize, _)| JsonRun {
            figures,
            drivers: asked.drivers.get(index).copied().flatten(),
            unserved: asked.unserved.get(index).copied(),
            first_car: asked.first_car.get(index).copied(),
            search_s: asked.search_s.get(index),
            signed_earnings: asked.signed_earnings.get(index).copied(),
        };
        let runs = runs.iter().enumerate().map(run).collect();
        let remarks =
            report.settings.iter().filter(|(name, _)| name == REMARK_LABEL).map(|(_, text)| text.as_str());
        let (requests, wall_s, peak_rss_mib) = (*requests, *wall_s, *peak_rss_mib);
        let sweep = report
            .settings
            .iter()
            .filter_map(|(name, value)| Some((name.strip_prefix(SWEPT_LABEL)?, &**value)));
        let json = JsonOutput {
            scenario,
            requests,
            currency: report.currency(),
            remarks: remarks.collect(),
            left_out,
            wall_s,
            peak_rss_mib,
            runs,
            knowledge,
            real_node_settings: node_settings.map(|words| words == REAL_NODE_SETTINGS),
            preset,
            drivers,
            sweep: sweep.collect(),
            own: &asked.own,
        };
        return out.document(&json);
    }
    print(report, asked, out)?;
    let lines = [
        preset.map(|text| format!("{PRESET_LABEL} {}", one_line(text))),
        drivers.map(|text| format!("{DRIVERS_LABEL} {}", one_line(text))),
        node_settings.map(|text| format!("{NODE_SETTINGS_LABEL}: {}", one_line(text))),
        knowledge.map(|knowledge| format!("{KNOWLEDGE_LABEL} {knowledge}")),
    ];
    lines.into_iter().flatten().try_for_each(|line| out.line(line))
}

/// A further table; nothing without rows.
fn text_table(columns: &[&str], rows: &[Vec<String>], out: Output) -> Result<(), Failure> {
    if rows.is_empty() {
        return Ok(());
    }
    let rows = rows.iter().map(|row| row.iter().map(|cell| one_line(cell).into_owned()).collect());
    out.line("")?;
    out.table(columns, rows.collect())
}

/// The figures as text: the verdict, each run, and the mean of several seeds.
fn print(report: &Report, details: &RunDetails, out: Output) -> Result<(), Failure> {
    let summary = &report.summary;
    let table = |columns: &[Column], groups: &[Group<'_>]| {
        let heads = heads(columns, report.currency());
        out.table(&Vec::from_iter(heads.iter().map(String::as_str)), rows(columns, groups, report.currency()))
    };
    let groups = groups(&summary.runs);
    match &details.own.answer {
        Some(answer) => {
            out.line(one_line(&answer.headline()))?;
            answer.paragraphs().iter().try_for_each(|paragraph| out.line(one_line(paragraph)))?;
            out.line("")?;
            if answer.is_searched() {
                let (heads, rows) = answer.table();
                let heads: Vec<_> = heads.iter().map(|head| one_line(head)).collect();
                return out.table(&Vec::from_iter(heads.iter().map(AsRef::as_ref)), rows);
            }
        }
        None => out.line(format!("{}\n", one_line(&report::verdict(summary))))?,
    }
    table(&report::PEOPLE, &groups)?;
    let first_cars = details.first_car.iter().zip(&summary.runs).map(|(shares, run)| shares.row(run));
    text_table(FirstCar::COLUMNS, &Vec::from_iter(first_cars), out)?;
    let waits = details.search_s.iter().zip(&summary.runs).flat_map(|(times, run)| times.rows(run));
    text_table(SearchTimes::COLUMNS, &Vec::from_iter(waits), out)?;
    text_table(&UnservedTable::columns(), &UnservedTable::of(&summary.runs, &details.unserved).rows, out)?;
    text_table(DriverTable::COLUMNS, &DriverTable::of(&summary.runs, &details.drivers).rows, out)?;
    let nodes: Vec<Group<'_>> = groups.into_iter().filter(Group::is_nodes).collect();
    if !nodes.is_empty() {
        out.line("")?;
        table(&report::NODES, &nodes)?;
    }
    let rss = summary.peak_rss_mib.map_or_default(|mib| format!(", {mib:.0} MiB at most"));
    let left_out: u64 = summary.left_out.iter().map(|rows| rows.rows).sum();
    let left_out = if left_out > 0 { format!(", rows left out: {left_out}") } else { String::new() };
    out.line(format!(
        "\n{}: {} requests{left_out}; {:.1} s{rss}",
        one_line(&summary.scenario),
        summary.requests,
        summary.wall_s
    ))
}

/// A terminal would wrap each cell between its figure and its unit, so there the units stand in the heads.
fn are_units_in_heads() -> bool {
    io::stdout().is_terminal()
}

fn with_unit(text: &str, column: &Column, currency: &str) -> String {
    format!("{text} {}", one_line(column.unit_in(currency))).trim_end().to_owned()
}

pub(super) fn heads(columns: &[Column], currency: &str) -> Vec<String> {
    let head = |column: &Column| {
        if are_units_in_heads() { with_unit(column.head, column, currency) } else { column.head.to_owned() }
    };
    ["fleet", "policy", "seed"].map(str::to_owned).into_iter().chain(columns.iter().map(head)).collect()
}

pub(super) fn rows(columns: &[Column], groups: &[Group<'_>], currency: &str) -> Vec<Vec<String>> {
    let row = |group: &Group<'_>, seed: String| {
        let cells = columns.iter().map(|column| match column.cell(group) {
            Some(value) if are_units_in_heads() => value,
            Some(value) => with_unit(&value, column, currency),
            None => "-".to_owned(),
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
