//! Whether a car has left the drop-off of a passenger behind, so that its next rider may see it (P34.6).

use hailmesh_types::{Cell, GeoPoint};

/// A car within this distance of its destination may have arrived, metres.
pub(crate) const PARKING_RADIUS_M: f64 = 150.0;
/// How far a car must be from the cell of a drop-off before its next rider sees it, metres. The distance counts from the
/// cell and not from the door, so the first position tells nothing of the door.
const CLEARANCE_M: f64 = 300.0;

/// How far a car is past the drop-off of its billed ride.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Departure {
    #[default]
    NotThereYet,
    NearDropOff,
    Clear,
}

impl Departure {
    /// The state once the car has been at a place. The next rider knows the cell of the door.
    pub(super) fn after(self, car: GeoPoint, door: GeoPoint, cell: Cell) -> Self {
        match self {
            Self::NotThereYet if door.distance_m(car) <= PARKING_RADIUS_M => Self::NearDropOff,
            Self::NearDropOff if cell.centre().distance_m(car) > cell.radius_m() + CLEARANCE_M => Self::Clear,
            unchanged => unchanged,
        }
    }
}
