//! A user's wait for a car, which goes on when the user asks again at the same place (P5.18).

use hailmesh_types::{Cell, Duration, GeoPoint, Private, Timestamp};

use crate::topics::published_cell::START_RESOLUTION;

/// A search continues the wait of one that has ended within this time and distance.
const PAUSE_MAX: Duration = Duration::from_mins(1);
const DISTANCE_MAX_M: f64 = 100.0;
/// Maximum number of cells of late cars that are remembered, the latest.
const LATE_CELLS_MAX: usize = 16;

/// One or more searches at a pickup.
pub(super) struct Wait {
    pub(super) since: Timestamp,
    pickup: Private<GeoPoint>,
    /// The cells of cars that the user has cancelled because they would be late. A cell can look near, and its
    /// cars stand on the ramp to a bridge.
    late_cells: Vec<Cell>,
}

impl Wait {
    /// The wait of a new search, after the one that ended last.
    pub(super) fn after(last: Option<(Self, Timestamp)>, pickup: Private<GeoPoint>, now: Timestamp) -> Self {
        let is_here = |wait: &Self| wait.pickup.expose().distance_m(*pickup.expose()) <= DISTANCE_MAX_M;
        match last {
            Some((wait, ended)) if now <= ended + PAUSE_MAX && is_here(&wait) => wait,
            _ => Self { since: now, pickup, late_cells: Vec::new() },
        }
    }

    pub(super) fn note_late(&mut self, cell: Cell) {
        // Other cars of so coarse a cell may stand at the pickup.
        if cell.resolution() <= START_RESOLUTION {
            return;
        }
        self.late_cells.truncate(LATE_CELLS_MAX - 1);
        self.late_cells.insert(0, cell);
    }

    pub(super) fn is_late(&self, cell: Cell) -> bool {
        self.late_cells.contains(&cell)
    }
}
