//! Trips that keep their car for longer than their drive on the map: it waits for its passenger, or leaves the map.

use hailmesh_sim::scenario::Scenario;
use hailmesh_sim::start_time::DAY_MS;

use super::untimed::Untimed;

/// Traffic explains a recorded time of up to this multiple of the drive, plus this margin.
const TRAFFIC_FACTOR_MAX: u64 = 2;
const TRAFFIC_MARGIN_MS: u64 = 600_000;
/// A longer recorded time is a wrong date.
const HIRE_MAX_MS: u64 = 7 * DAY_MS as u64;

/// What a trip took from its pickup to its destination.
#[derive(Debug, Clone, Copy)]
pub(super) struct RecordedTime {
    pub(super) ms: Result<u64, Untimed>,
    pub(super) line: u64,
    /// Whether one end of the trip lies beyond the map, and was moved to its edge.
    pub(super) leaves_map: bool,
}

/// For each request, how long it keeps its car beyond its drive on the map.
pub(super) fn extra_times_ms(scenario: &Scenario, recorded: &[RecordedTime]) -> Vec<u64> {
    let all = scenario.requests.iter().zip(recorded).map(|(trip, recorded)| {
        let ms = recorded.ms.ok().filter(|ms| *ms <= HIRE_MAX_MS)?;
        let drive = scenario.roads.drive_at(trip.from_junction, trip.to_junction, trip.t_ms);
        let on_map_ms = scenario.boarding_ms + u64::from(drive.ms);
        let beyond_ms = ms.checked_sub(on_map_ms)?;
        if recorded.leaves_map {
            // The car drives that part twice, once empty.
            return Some(2 * beyond_ms);
        }
        (ms > TRAFFIC_FACTOR_MAX * on_map_ms + TRAFFIC_MARGIN_MS).then_some(beyond_ms)
    });
    all.map(Option::unwrap_or_default).collect()
}
