//! The checks of a relay and of a co-op's machine. `doctor`, `/readyz`, the metrics and the log show the same ones.

mod checks;
mod metrics;
mod monitor;

use std::path::Path;

use hailmesh_api::schemas::CheckJson;
use hailmesh_office::{BookingCounts, DRAFT_FILE, Inspection, STORE_FILE};
use hailmesh_site::CertificateState;

pub(super) use self::monitor::{Monitor, Subjects};
use super::coop::Maps;
use super::site::ACME_FOLDER;
use crate::cli::Global;
use crate::homes::Homes;

/// The result of one check.
#[derive(Debug, Clone)]
pub(super) struct Check {
    pub(super) name: &'static str,
    status: Status,
    detail: String,
    /// What the operator can do.
    hint: Option<String>,
    /// Whether the log leaves it out, since it is usual on a new machine, or another part reports it.
    is_quiet: bool,
    gauges: Vec<Gauge>,
}

/// The number is that of the metric.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Status {
    Ok = 0,
    /// Riders notice nothing yet.
    Warning = 1,
    /// Riders or drivers may notice.
    Failed = 2,
}

/// What a check has measured.
#[derive(Debug, Clone, Copy)]
struct Gauge {
    name: &'static str,
    help: &'static str,
    value: i64,
}

impl Check {
    pub(super) fn json(&self) -> CheckJson {
        let result = match self.status {
            Status::Ok => "ok",
            Status::Warning => "warning",
            Status::Failed => "failed",
        };
        let (name, result) = (self.name.to_owned(), result.to_owned());
        CheckJson { name, result, detail: self.detail.clone(), hint: self.hint.clone() }
    }

    fn ok(name: &'static str, detail: impl Into<String>) -> Self {
        Self {
            name,
            status: Status::Ok,
            detail: detail.into(),
            hint: None,
            is_quiet: false,
            gauges: Vec::new(),
        }
    }

    fn warning(name: &'static str, detail: impl Into<String>, hint: &str) -> Self {
        Self { status: Status::Warning, hint: Some(hint.to_owned()), ..Self::ok(name, detail) }
    }

    fn failed(name: &'static str, detail: impl Into<String>, hint: &str) -> Self {
        Self { status: Status::Failed, ..Self::warning(name, detail, hint) }
    }

    fn quiet(self) -> Self {
        Self { is_quiet: true, ..self }
    }

    fn with_gauge(mut self, name: &'static str, help: &'static str, value: i64) -> Self {
        self.gauges.push(Gauge { name, help, value });
        self
    }
}

/// The checks that need only the files of a co-op; none if the home has no co-op.
pub(super) async fn of_office_at_rest(global: &Global, homes: &Homes, home: &Path) -> Vec<Check> {
    if !home.join(STORE_FILE).exists() && !home.join(DRAFT_FILE).exists() {
        return Vec::new();
    }
    let inspection = Inspection::of(home).await;
    let mut found = vec![checks::office(home, inspection.as_ref()), checks::disk(home)];
    if let Ok(inspection) = &inspection {
        found.push(checks::profile(home, inspection, None));
        // `doctor` reports a configuration that cannot be read.
        if let Ok(maps) = Maps::of(global, homes) {
            found.push(checks::stored_map(maps.find(&inspection.profile).await));
            let hint = "until then, the desk refuses times of day and bookings from the app";
            let misfit = maps.zone_misfit(home, &inspection.profile).await;
            found.extend(misfit.map(|why| Check::failed("time zone", why, hint)));
        }
        found.extend(checks::clock_behind(inspection));
        found.extend(checks::restore(inspection));
    }
    found.extend([checks::time_zone_data(), checks::backup(home)]);
    found
}

/// The certificate with which a relay that is not running would start, as far as this process can know it.
pub(super) fn of_certificate_at_rest(home: &Path) -> Option<Check> {
    let given = std::env::var_os("HAILMESH_WEB_CERT").map(|file| CertificateState::of_file(file.as_ref()));
    let state = given.or_else(|| CertificateState::of_acme_folder(&home.join(ACME_FOLDER)))?;
    Some(checks::certificate(&state))
}

/// The bookings of a co-op whose desk does not answer.
pub(super) async fn of_desk_at_rest(home: &Path) -> Option<Check> {
    Some(checks::stopped_desk(home, BookingCounts::stored(home).await?))
}
