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
    /// The state once the car has been at a place. The next rider knows the cell of the door. A car that comes back is
    /// hidden again: its way may turn, and one bad fix may have put it far away.
    pub(super) fn after(self, car: GeoPoint, door: GeoPoint, cell: Cell) -> Self {
        if self == Self::NotThereYet && door.distance_m(car) > PARKING_RADIUS_M {
            self
        } else if cell.centre().distance_m(car) > cell.radius_m() + CLEARANCE_M {
            Self::Clear
        } else {
            Self::NearDropOff
        }
    }
}

#[cfg(test)]
mod tests {
    use hailmesh_types::Resolution;

    use super::Departure::{Clear, NearDropOff, NotThereYet};
    use super::*;

    #[test]
    fn a_car_is_hidden_until_it_has_left_the_door_and_whenever_it_is_back() {
        let [door, far]: [GeoPoint; 2] =
            ["40.7580,-73.9855", "40.7780,-73.9855"].map(|at| at.parse().unwrap());
        let mut departure = Departure::default();
        let states = [far, door, far, door, far].map(|car| {
            departure = departure.after(car, door, Cell::at(door, Resolution::PICKUP));
            departure
        });
        assert_eq!(states, [NotThereYet, NearDropOff, Clear, NearDropOff, Clear]);
    }
}
