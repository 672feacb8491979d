//! The documents: what is printed, and what can be drawn again.

use hailmesh_types::FileLimit;
use serde::{Deserialize, Serialize};

use super::curves::Curves;
use super::figures::Figures;
use super::group::groups;
use super::map::Map;
use crate::quoted::{inert, quoted};
use crate::scenario::LeftOut;

/// The largest `report.json`.
pub const REPORT_LIMIT: FileLimit = FileLimit::mib(128);
/// Maximum number of runs of a saved report, of pairs of a policy and a fleet, and of bins of a curve: the plots of
/// each pair look at all runs.
const RUNS_MAX: usize = 10_000;
const GROUPS_MAX: usize = 1_000;
const BINS_MAX: usize = 1_000;

/// What `hailmesh sim run --json` prints.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Summary {
    /// Name of the scenario.
    pub scenario: String,
    /// Requests in the scenario, which every run counts.
    pub requests: u64,
    /// Rows of the scenario's files that no run counts; the field is missing where there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub left_out: Vec<LeftOut>,
    /// Time all runs took together, with reading the scenario, seconds.
    pub wall_s: f64,
    /// Maximum memory the process has held, MiB, where the system says.
    pub peak_rss_mib: Option<f64>,
    /// The figures of each policy, fleet and seed.
    pub runs: Vec<Figures>,
}

/// What `report.json` holds: the summary and all that the plots need.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Report {
    /// The figures.
    #[serde(flatten)]
    pub summary: Summary,
    /// The command that makes these runs again.
    pub command: String,
    /// What the runs were made with, by name: loss, latency, churn and so on.
    pub settings: Vec<(String, String)>,
    /// The curves of each run.
    pub curves: Vec<Curves>,
    /// Roads and some of the rides of the first run; none without any run.
    pub map: Option<Map>,
}

/// A report without its summary. Read apart, neither keeps unknown fields in memory, as `flatten` does.
#[derive(Deserialize)]
struct Plots {
    command: String,
    settings: Vec<(String, String)>,
    curves: Vec<Curves>,
    map: Option<Map>,
}

/// Why a saved report cannot be read.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ReportError {
    /// No JSON, not these fields, or beyond a limit.
    #[error("line {line}, column {column}: {what}")]
    Json {
        /// The line of the error, from 1.
        line: usize,
        /// The column of the error, from 1.
        column: usize,
        /// The description of the error.
        what: String,
    },
    /// A drawing that holds more than lines.
    #[error("the map holds \"{0}\", which is no path of lines")]
    Path(String),
}

/// The name of the setting in a report that holds the currency of its earnings.
pub const CURRENCY_LABEL: &str = "currency of earnings";

impl Report {
    /// The code of the currency of the earnings.
    #[must_use]
    pub fn currency(&self) -> &str {
        self.settings.iter().find(|(name, _)| name == CURRENCY_LABEL).map_or("USD", |(_, code)| code)
    }

    /// The report as one line of JSON.
    #[must_use]
    pub fn to_json(&self) -> String {
        // Strings, numbers and lists always have a JSON form.
        serde_json::to_string(self).unwrap_or_default() + "\n"
    }

    /// Reads a report from JSON.
    ///
    /// # Errors
    /// Text that is no report, with the position of the fault.
    pub fn from_json(text: &str) -> Result<Self, ReportError> {
        let explain = |error: serde_json::Error| ReportError::Json {
            line: error.line(),
            column: error.column(),
            what: quoted(error.to_string().split(" at line ").next().unwrap_or_default()),
        };
        let summary: Summary = serde_json::from_str(text).map_err(explain)?;
        let Plots { command, settings, curves, map } = serde_json::from_str(text).map_err(explain)?;
        let bins = curves.iter().map(|curve| curve.waits.len().max(curve.bins.len())).max().unwrap_or(0);
        for (what, count, limit) in [
            ("runs", summary.runs.len().max(curves.len()), RUNS_MAX),
            ("pairs of a policy and a fleet", groups(&summary.runs).len(), GROUPS_MAX),
            ("bins in a curve", bins, BINS_MAX),
        ] {
            if count > limit {
                let what = format!("the report has more {what} than the limit of {limit}");
                return Err(ReportError::Json { line: 1, column: 1, what });
            }
        }
        let report = Self { summary, command, settings, curves, map };
        // The file may come from a stranger, and paths go into a page.
        if let Some(strange) = report.map.as_ref().and_then(Map::strange_path) {
            return Err(ReportError::Path(inert(&strange.chars().take(40).collect::<String>())));
        }
        Ok(report)
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::super::sample::report;
    use super::*;

    #[test]
    fn a_report_survives_being_saved() {
        let report = report();
        assert_eq!(Report::from_json(&report.to_json()), Ok(report));
    }

    #[test]
    fn what_is_printed_has_the_fields_of_the_contract() {
        let json = serde_json::to_value(report().summary).unwrap();
        let fields: Vec<&String> = json.as_object().unwrap().keys().collect();
        assert_eq!(fields, ["peak_rss_mib", "requests", "runs", "scenario", "wall_s"]);
        assert!(json["peak_rss_mib"].is_null());
    }

    #[test]
    fn an_invalid_report_is_refused_with_the_error_position() {
        assert_matches!(Report::from_json("{}"), Err(ReportError::Json { line: 1, .. }));
        let error = Report::from_json("{\n  \"scenario\": 5}").unwrap_err().to_string();
        assert!(error.contains("line 2"), "{error}");
        let mut long = report();
        long.curves[0].waits = vec![0; 1_001];
        let error = Report::from_json(&long.to_json()).unwrap_err().to_string();
        assert!(error.ends_with("more bins in a curve than the limit of 1000"), "{error}");
    }
}
