//! How long a car takes to a pickup, by public knowledge.

use hailmesh_types::{Cell, Class, Duration, GeoPoint, Timestamp};

/// Roads are longer than great circles: the usual detour factor of a city.
pub(crate) const DETOUR_FACTOR: f64 = 1.3;
/// The longest time that a statement can hold (P4.6); longer drives count as this.
pub const DRIVE_MAX: Duration = Duration::from_hours(2);
/// A driver knows the destination only by its cell: its estimate may be wrong by this.
const ESTIMATE_TOLERANCE: Duration = Duration::from_mins(5);

/// An end of a drive, as exactly as the node that asks knows it.
///
/// A node knows others by their published cells, and only its own place exactly. Only a rider may
/// decide by its exact place: the decisions of a driver depend on its published cell alone (P6.20).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Spot {
    /// Somewhere in this cell.
    Cell(Cell),
    /// Exactly at this point.
    Point(GeoPoint),
}

impl Spot {
    /// The place, or the centre of the cell.
    #[must_use]
    pub fn centre(self) -> GeoPoint {
        match self {
            Self::Cell(cell) => cell.centre(),
            Self::Point(point) => point,
        }
    }
}

/// Expected driving times. A map of roads is public knowledge: a node may plug in a
/// router, and two nodes with different ones still understand each other, since times
/// only rank and, rounded up to 30 s, estimate (P14.6).
///
/// An implementation is a pure function: the same ends give the same time in every run.
pub trait TravelTime: Send + Sync {
    /// The time that a car at `from` is expected to take to `to`.
    fn drive(&self, from: Spot, to: Spot) -> Duration;

    /// The expected drive for a class of vehicle.
    fn drive_by(&self, _class: Class, from: Spot, to: Spot) -> Duration {
        self.drive(from, to)
    }

    /// Whether that drive surely takes longer than `time`, before [`TravelTime::in_traffic`]. A router can often tell
    /// this without finding the route. The answer may always be false.
    fn is_beyond(&self, _class: Class, _from: Spot, _to: Spot, _time: Duration) -> bool {
        false
    }

    /// The length in metres and the time of a ride by road. Without them a ride is 1.3 times the great
    /// circle, in the time of [`TravelTime::drive`].
    fn ride(&self, _from: GeoPoint, _to: GeoPoint, _class: Class) -> Option<(u32, Duration)> {
        None
    }

    /// Corrects the `time` of a drive or ride for its ends and its start. The result should hold for a whole hour,
    /// because fares follow from it.
    fn in_traffic(&self, _ends: [Spot; 2], _start: Timestamp, time: Duration) -> Duration {
        time
    }

    /// Whether the speeds behind these times are guessed. Then a node corrects its times to pickups by its own rides.
    fn learns(&self) -> bool {
        false
    }

    /// How many answers so far were guesses, because their routes are still being searched on another thread.
    /// Its owner gives it to the marketplace again when the route of a ride has come.
    fn guesses(&self) -> u64 {
        0
    }
}

/// The least `ride_time` that a driver with these times accepts (P6.20): two thirds of its own estimate.
/// Otherwise the rider would pay for less time than the ride takes.
pub(crate) fn least_ride_time(travel: &dyn TravelTime, pickup: Cell, drop: Cell) -> Duration {
    let estimate = travel.drive(Spot::Cell(pickup), Spot::Cell(drop)).saturating_sub(ESTIMATE_TOLERANCE);
    Duration::from_millis(estimate.saturating_mul(2).as_millis().div_ceil(3))
}

/// The default: 1.3 times the great circle between centres at one mean speed (P14.6).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StraightLine {
    /// Mean speed, km/h, at least 1.
    pub speed_kmh: u16,
}

impl StraightLine {
    /// The time over a great-circle distance in metres, at most two hours.
    #[must_use]
    pub fn over(self, distance_m: f64) -> Duration {
        let metres_per_ms = f64::from(self.speed_kmh.max(1)) / 3_600.0;
        let ms =
            (DETOUR_FACTOR * distance_m / metres_per_ms).ceil().clamp(0.0, f64::from(DRIVE_MAX.as_millis()));
        // Between 0 and two hours, and a whole number.
        #[expect(
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            reason = "clamped to 0 to 7,200,000"
        )]
        Duration::from_millis(ms as u32)
    }
}

impl TravelTime for StraightLine {
    fn drive(&self, from: Spot, to: Spot) -> Duration {
        self.over(from.centre().distance_m(to.centre()))
    }
}

#[cfg(test)]
mod tests {
    use hailmesh_types::Resolution;

    use super::*;

    #[test]
    fn a_kilometre_of_air_is_a_mile_of_streets() {
        let line = StraightLine { speed_kmh: 20 };
        assert_eq!(line.over(0.0), Duration::ZERO);
        assert_eq!(line.over(1_000.0), Duration::from_secs(234));
        assert_eq!(line.over(2e7), DRIVE_MAX);
    }

    #[test]
    fn a_cell_stands_for_its_centre() {
        let line = StraightLine { speed_kmh: 20 };
        let point: GeoPoint = "40.7580,-73.9855".parse().unwrap();
        let cell = Cell::at(point, Resolution::PICKUP);
        assert_eq!(line.drive(Spot::Cell(cell), Spot::Cell(cell)), Duration::ZERO);
        assert_eq!(
            line.drive(Spot::Cell(cell), Spot::Point(point)),
            line.over(cell.centre().distance_m(point))
        );
    }
}
