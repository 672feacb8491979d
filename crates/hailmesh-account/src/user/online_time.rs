//! When a driver was online, kept in `hours.json` for its hourly earnings.

use std::time::Duration;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use crate::storage::Document;

/// How often the node notes that the driver is online.
pub(crate) const SAMPLE_INTERVAL: Duration = Duration::from_mins(1);
/// Times that are kept; the oldest make room.
const PERIODS_MAX: usize = 500;

/// A time online, in milliseconds since 1970.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct OnlinePeriod {
    /// Its beginning.
    pub from_ms: u64,
    /// Its end, to the minute.
    pub to_ms: u64,
}

/// The times of a driver, oldest first.
pub(crate) struct OnlineTime {
    document: Document,
    times: Mutex<Vec<OnlinePeriod>>,
}

impl OnlineTime {
    pub(crate) fn open(document: Document) -> Self {
        Self { times: Mutex::new(document.read().unwrap_or_default()), document }
    }

    pub(crate) fn all(&self) -> Vec<OnlinePeriod> {
        self.times.lock().clone()
    }

    /// When the driver was last online.
    pub(crate) fn last_ms(&self) -> Option<u64> {
        self.times.lock().last().map(|last| last.to_ms)
    }

    /// The driver is online now. A pause of a step or less, such as a restart, is none.
    pub(crate) fn note(&self, now_ms: u64) {
        let mut times = self.times.lock();
        let step_ms = u64::try_from(SAMPLE_INTERVAL.as_millis()).unwrap_or(u64::MAX);
        match times.last_mut().filter(|last| (last.from_ms..=last.to_ms + 2 * step_ms).contains(&now_ms)) {
            Some(last) => last.to_ms = last.to_ms.max(now_ms),
            None => times.push(OnlinePeriod { from_ms: now_ms, to_ms: now_ms }),
        }
        if times.len() > PERIODS_MAX {
            times.remove(0);
        }
        if let Err(error) = self.document.write(&*times) {
            tracing::debug!(%error, "the times online are not stored");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_restart_is_no_pause_but_a_break_is() {
        let dir = tempfile::tempdir().unwrap();
        let path = Document::new(Some(crate::native::folder(dir.path())), "hours.json");
        const MINUTE: u64 = 60_000;
        let hours = OnlineTime::open(path.clone());
        [10, 11, 12].iter().for_each(|minute| hours.note(minute * MINUTE));
        let hours = OnlineTime::open(path);
        [14, 40, 41].iter().for_each(|minute| hours.note(minute * MINUTE));
        let times: Vec<_> =
            hours.all().into_iter().map(|period| (period.from_ms / MINUTE, period.to_ms / MINUTE)).collect();
        assert_eq!(times, [(10, 14), (40, 41)]);
    }
}
