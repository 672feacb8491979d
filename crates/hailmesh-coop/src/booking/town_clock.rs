//! The town's time zone by the rules that the desk has (P31.1). Other machines may have older or newer ones.

use hailmesh_types::zones;
use jiff::civil::DateTime;
use jiff::tz::{Offset, TimeZone};
use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};

const DAY_MS: i64 = 86_400_000;
/// The offsets reach back to the oldest stored booking, and far beyond the latest pickup.
const DAYS_BEFORE: i64 = 31;
const SPAN: SignedDuration = SignedDuration::from_hours(400 * 24);

/// The offset from UTC that the town's clocks have from an instant on.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UtcOffset {
    /// Milliseconds since 1970.
    pub from_ms: i64,
    /// Seconds ahead of UTC.
    pub offset_s: i32,
    /// The abbreviation, such as `WEST`.
    pub name: String,
}

/// The offsets of a town, the earliest first. Without any, its clocks show UTC.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TownClock(pub Vec<UtcOffset>);

impl TownClock {
    /// The offsets of a zone around `now`.
    #[must_use]
    pub fn of(zone: &TimeZone, now: Timestamp) -> Self {
        let start = Timestamp::from_millisecond(start_ms(now.as_millisecond())).unwrap_or_default();
        let changes = zones::changes(zone, start).take_while(|at| at.duration_since(start) < SPAN);
        let instants = [start].into_iter().chain(changes);
        let offset = |at: Timestamp| {
            let info = zone.to_offset_info(at);
            let name = info.abbreviation().to_owned();
            UtcOffset { from_ms: at.as_millisecond(), offset_s: info.offset().seconds(), name }
        };
        Self(instants.map(offset).collect())
    }

    /// Whether the desk has made these offsets before the day of `now_ms`, or has given none.
    #[must_use]
    pub fn is_stale(&self, now_ms: u64) -> bool {
        self.0.first().is_none_or(|first| first.from_ms < start_ms(now_ms.cast_signed()))
    }

    pub(super) fn covers(&self, at: Timestamp) -> bool {
        let since_ms = |first: &UtcOffset| i128::from(at.as_millisecond() - first.from_ms);
        self.0.first().is_some_and(|first| (0..SPAN.as_millis()).contains(&since_ms(first)))
    }

    fn entry(&self, at: Timestamp) -> Option<&UtcOffset> {
        self.0.iter().rfind(|offset| offset.from_ms <= at.as_millisecond()).or(self.0.first())
    }

    /// The offset at an instant.
    #[must_use]
    pub fn offset(&self, at: Timestamp) -> Offset {
        self.entry(at).and_then(|offset| Offset::from_seconds(offset.offset_s).ok()).unwrap_or(Offset::UTC)
    }

    /// What the town's clocks show at an instant.
    #[must_use]
    pub fn wall(&self, at: Timestamp) -> DateTime {
        self.offset(at).to_datetime(at)
    }

    /// An instant as `Sun 2027-03-28 05:00 WEST`.
    #[must_use]
    pub fn shown(&self, at: Timestamp) -> String {
        let name = self.entry(at).map_or("UTC", |offset| &offset.name);
        format!("{} {}", self.wall(at).strftime("%a %F %R"), hailmesh_types::visible(name))
    }
}

const fn start_ms(now_ms: i64) -> i64 {
    (now_ms / DAY_MS - DAYS_BEFORE) * DAY_MS
}
