//! When a driver was online: it tells what an hour of work brings.

use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use hailmesh_node::home::{Existing, write_private};

use crate::app::App;
use crate::resources::node::now;
use crate::state_file;
use crate::types::OnlineJson;

/// How often the driver is seen.
const STEP: Duration = Duration::from_secs(60);
/// Times that are kept; the oldest make room.
const KEPT_MAX: usize = 500;

/// The times of a driver, oldest first.
pub(crate) struct Hours {
    path: Option<PathBuf>,
    times: Mutex<Vec<OnlineJson>>,
}

impl Hours {
    pub(crate) fn open(path: Option<PathBuf>) -> Self {
        let times = path.as_deref().and_then(state_file::read).unwrap_or_default();
        Self { path, times: Mutex::new(times) }
    }

    pub(crate) fn all(&self) -> Vec<OnlineJson> {
        self.times.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// The driver is online now. A pause of a step or less, such as a restart, is none.
    fn note(&self, now_ms: u64) {
        let mut times = self.times.lock().unwrap_or_else(PoisonError::into_inner);
        let step_ms = u64::try_from(STEP.as_millis()).unwrap_or(u64::MAX);
        match times.last_mut().filter(|last| (last.from_ms..=last.to_ms + 2 * step_ms).contains(&now_ms)) {
            Some(last) => last.to_ms = last.to_ms.max(now_ms),
            None => times.push(OnlineJson { from_ms: now_ms, to_ms: now_ms }),
        }
        if times.len() > KEPT_MAX {
            times.remove(0);
        }
        let Some(path) = &self.path else { return };
        let text = serde_json::to_vec(&*times).unwrap_or_default();
        if let Err(error) = write_private(path, &text, Existing::Replace) {
            tracing::debug!(%error, "the times online are not stored");
        }
    }
}

/// Looks at the driver until the server stops.
pub(crate) async fn watch(app: App) {
    while let Ok(status) = app.node.status().await {
        if status.snapshot.state != "offline" {
            app.hours.note(now().as_millis());
        }
        if app.closing.run_until_cancelled(tokio::time::sleep(STEP)).await.is_none() {
            return;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_restart_is_no_pause_but_a_break_is() {
        let dir = tempfile::tempdir().unwrap();
        let path = Some(dir.path().join("hours.json"));
        const MINUTE: u64 = 60_000;
        let hours = Hours::open(path.clone());
        [10, 11, 12].iter().for_each(|minute| hours.note(minute * MINUTE));
        let hours = Hours::open(path);
        [14, 40, 41].iter().for_each(|minute| hours.note(minute * MINUTE));
        let times: Vec<_> =
            hours.all().into_iter().map(|one| (one.from_ms / MINUTE, one.to_ms / MINUTE)).collect();
        assert_eq!(times, [(10, 14), (40, 41)]);
    }
}
