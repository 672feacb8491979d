//! Whether a pickup lacks a near car, and so needs a wide search (P15.17).

use hailmesh_types::{Cell, Duration, GeoPoint, Resolution, Timestamp};

use crate::book::BookedDriver;
use crate::matching::DENSE_RADIUS_M;

/// The want of a near car at one pickup.
#[derive(Clone, Copy)]
pub(super) struct Need {
    /// The cell of the pickup's topic.
    pub(super) place: Cell,
    pub(super) since: Timestamp,
    pub(super) longest_drive: Duration,
    pub(super) effort: Effort,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Effort {
    /// The user has asked for nothing.
    Idle,
    FirstPage,
    /// The nearest cars do not fit, or do not answer.
    AllPages,
}

impl Need {
    pub(super) fn new(pickup: GeoPoint, longest_drive: Duration, effort: Effort, since: Timestamp) -> Self {
        Self { place: Cell::at(pickup, Resolution::TOPIC), since, longest_drive, effort }
    }

    /// The need at a pickup, unless one of its fitting cars is free and near.
    pub(super) fn among<'c>(
        cars: impl Iterator<Item = &'c BookedDriver>,
        pickup: GeoPoint,
        longest_drive: Duration,
        since: Timestamp,
    ) -> Option<Self> {
        let mut cars = cars.peekable();
        let effort = if cars.peek().is_some() { Effort::FirstPage } else { Effort::AllPages };
        cars.all(|car| !car.is_free() || car.cell().centre().distance_m(pickup) > DENSE_RADIUS_M)
            .then(|| Self::new(pickup, longest_drive, effort, since))
    }
}
