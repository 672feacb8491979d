//! Repeats the checks while a relay runs, so that no request causes any work.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use hailmesh_api::Server;
use hailmesh_coop::{Profile, Sealed};
use hailmesh_node::NodeHandle;
use hailmesh_office::{DeskService, Inspection, Office};
use hailmesh_site::CertificateState;
use prometheus_client::registry::Registry;
use tokio::sync::watch;

use super::metrics::CheckMetrics;
use super::{Check, Status, checks};

const CHECK_INTERVAL: Duration = Duration::from_secs(2);
/// The checks that read whole files pause this many times as long as they took, but no longer than the next.
const SCAN_PAUSE_FACTOR: u32 = 50;
const SCAN_INTERVAL_MAX: Duration = Duration::from_mins(1);

/// What a relay has that can fail.
pub(in crate::commands) struct Subjects {
    pub(in crate::commands) home: PathBuf,
    pub(in crate::commands) office: Option<Office>,
    pub(in crate::commands) desk: Option<Arc<DeskService>>,
    pub(in crate::commands) certificate: Option<Box<dyn Fn() -> CertificateState + Send + Sync>>,
    /// The profile that its site serves.
    pub(in crate::commands) profile: Option<watch::Receiver<Sealed<Profile>>>,
    /// Where the site looks for the map.
    pub(in crate::commands) maps: Vec<PathBuf>,
}

pub(in crate::commands) struct Monitor {
    subjects: Subjects,
    /// The link of the office at its start.
    served: Option<String>,
    /// The results of the checks that read whole files.
    scanned: Vec<Check>,
    next_scan: Instant,
    checks: watch::Sender<Vec<Check>>,
    is_ready: watch::Sender<bool>,
}

impl Monitor {
    pub(in crate::commands) fn new(subjects: Subjects, registry: &mut Registry) -> Self {
        let (checks, is_ready) = (watch::Sender::default(), watch::Sender::default());
        registry.register_collector(Box::new(CheckMetrics(checks.subscribe())));
        let served = subjects.office.as_ref().map(|office| office.profile().url);
        Self { subjects, served, scanned: Vec::new(), next_scan: Instant::now(), checks, is_ready }
    }

    /// Whether the node works, and no check fails.
    pub(in crate::commands) fn readiness(&self) -> watch::Receiver<bool> {
        self.is_ready.subscribe()
    }

    /// Never returns.
    pub(in crate::commands) async fn run(mut self, node: &NodeHandle, server: Option<&Server>) {
        loop {
            tokio::time::sleep(CHECK_INTERVAL).await;
            self.check(node, server).await;
        }
    }

    /// Makes the checks that are due, and publishes all.
    pub(in crate::commands) async fn check(&mut self, node: &NodeHandle, server: Option<&Server>) {
        let started = Instant::now();
        if started >= self.next_scan {
            self.scanned = self.scan().await;
            self.next_scan = Instant::now() + SCAN_INTERVAL_MAX.min(SCAN_PAUSE_FACTOR * started.elapsed());
        }
        let (status, Subjects { home, office, certificate, .. }) = (node.status().await.ok(), &self.subjects);
        // Of two checks with one name, the first counts.
        let mut found: Vec<Check> = status.as_ref().and_then(checks::clock_apart).into_iter().collect();
        found.extend(self.scanned.iter().cloned());
        found.push(Check::ok("clock", "no other node disagrees with it"));
        found.extend(certificate.iter().map(|state| checks::certificate(&state())));
        found.extend(office.iter().flat_map(|_| [checks::disk(home), checks::backup(home)]));
        if let Some(desk) = &self.subjects.desk {
            found.push(checks::desk(desk).await);
        }
        found.sort_by_key(|check| check.name);
        found.dedup_by_key(|check| check.name);

        let node_works =
            status.is_some_and(|status| status.store_healthy && status.snapshot.halted.is_none());
        self.is_ready.send_replace(node_works && found.iter().all(|check| check.status != Status::Failed));
        if let Some(server) = server {
            server.report(found.iter().map(Check::json).collect());
        }
        let before = self.checks.send_replace(found.clone());
        for check in &found {
            log_change(before.iter().find(|known| known.name == check.name), check);
        }
    }

    async fn scan(&self) -> Vec<Check> {
        let (Subjects { home, office, profile, maps, .. }, mut found) = (&self.subjects, Vec::new());
        if let Some(office) = office {
            let inspection = Inspection::of(home).await;
            if let Ok(inspection) = &inspection {
                found.extend(checks::clock_of_members(office).await);
                found.extend(checks::restore(inspection));
                found.push(checks::profile(home, inspection, self.served.as_deref()));
                found.extend(checks::clock_behind(inspection));
            }
            found.push(checks::office(home, inspection.as_ref()));
        }
        let profile = profile.as_ref().and_then(|sealed| sealed.borrow().open()?.ok());
        if let Some(profile) = profile {
            found.push(checks::served_map(&profile, maps, office.is_some()).await);
        }
        found
    }
}

fn log_change(before: Option<&Check>, now: &Check) {
    let (check, detail, hint) = (now.name, &now.detail, now.hint.as_deref());
    let logged = before.filter(|before| !before.is_quiet).map_or(Status::Ok, |before| before.status);
    match now.status {
        status if status == logged || now.is_quiet => {}
        Status::Ok => tracing::info!(check, detail, "a check passes again"),
        Status::Warning => tracing::warn!(check, detail, hint, "a check warns"),
        Status::Failed => tracing::error!(check, detail, hint, "a check fails"),
    }
}
