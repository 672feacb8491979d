//! Roads and gates that are closed to through traffic, and the penalties that keep routes off them.
//!
//! The *cost* of a path is its time in milliseconds plus its penalties. One penalty outweighs any time, so a search
//! takes one only where there is no other way.

use serde::{Deserialize, Serialize};

use crate::{Vehicle, Vehicles};

/// The cost of one penalty: 37 hours.
pub(crate) const PENALTY: u32 = 1 << 27;

/// The time within a cost.
pub(crate) const fn without_penalties(cost: u32) -> u32 {
    cost % PENALTY
}

/// Who may use a road or pass a point, from the least to the most strict.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Access {
    Public,
    Destination,
    Private,
    Closed,
}

/// The vehicles that may use an edge, a point or a turn only to reach or leave a place.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Restricted {
    pub(crate) destination: Vehicles,
    pub(crate) private: Vehicles,
}

impl Restricted {
    pub(crate) fn of(access: impl Fn(Vehicle) -> Access) -> Self {
        let with = |wanted| Vehicle::all_that(|vehicle| access(vehicle) == wanted);
        Self { destination: with(Access::Destination), private: with(Access::Private) }
    }

    pub(crate) const fn union(self, other: Self) -> Self {
        Self { destination: self.destination | other.destination, private: self.private | other.private }
    }

    /// The part that is stricter than `other`.
    pub(crate) const fn beyond(self, other: Self) -> Self {
        Self {
            destination: self.destination & !(other.destination | other.private),
            private: self.private & !other.private,
        }
    }

    /// The cost of entering.
    pub(crate) const fn penalty(self, vehicle: Vehicle) -> u32 {
        match (self.private & vehicle.bit(), self.destination & vehicle.bit()) {
            (0, 0) => 0,
            (0, _) => PENALTY,
            _ => 2 * PENALTY,
        }
    }
}
