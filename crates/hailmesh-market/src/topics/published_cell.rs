//! The cell that a driver publishes instead of its position (P14.2).
//!
//! It changes late: a car on the border of two cells must not publish at every turn (P14.3).

use hailmesh_types::{Cell, Duration, GeoPoint, Resolution, Timestamp};

/// How long a position may be outside its published cell (P14.3).
const DWELL_TIME: Duration = Duration::from_mins(1);
/// Mean radius of the Earth, metres, as in `hailmesh-types`.
const EARTH_RADIUS_M: f64 = 6_371_008.8;

/// What a listener learns of the place where a shift begins (P14.9): a cell of 0.7 km².
pub const START_RESOLUTION: Resolution = Resolution::RIDER;

/// The cell that a node publishes instead of its position, with the hysteresis of P14.3. It changes
/// when the position is further than the margin of the resolution outside the cell, or has been
/// outside for 60 s. So the cell shows others the bounds of [`Cell::bounds`] and nothing more.
#[derive(Debug, Clone)]
pub struct PublishedPosition {
    resolution: Resolution,
    /// Where shifts began.
    starts: Vec<Cell>,
    /// Where a ride has just ended. Its rider has chosen that place, so it says nothing about a home.
    drop_off: Option<Cell>,
    /// The cell that stands in for that of the position, whose streets are far by road (P5.20).
    block: Option<Cell>,
    cell: Option<Cell>,
    last: Option<GeoPoint>,
    outside_since: Option<Timestamp>,
}

fn is_within_margin(cell: Cell, point: GeoPoint) -> bool {
    Cell::at(point, cell.resolution()) == cell || metres_outside(cell, point) <= cell.resolution().margin_m()
}

impl PublishedPosition {
    /// No position yet; cells of this resolution, 7 to 10.
    #[must_use]
    pub const fn new(resolution: Resolution) -> Self {
        Self {
            resolution,
            starts: Vec::new(),
            drop_off: None,
            block: None,
            cell: None,
            last: None,
            outside_since: None,
        }
    }

    /// From the next position on, the node publishes nothing finer in these cells of 0.7 km² (P14.9).
    pub fn hide_in(&mut self, starts: &[Cell]) {
        if self.starts != starts {
            (self.starts, self.cell, self.outside_since) = (starts.to_vec(), None, None);
        }
    }

    /// A ride has ended at its destination. Until the car leaves its cell, it is not hidden there (P14.9).
    pub(crate) fn show_drop_off(&mut self, destination: GeoPoint) {
        let is_hidden = self.cell.is_some_and(|cell| cell.resolution() < self.resolution);
        let cell = Cell::at(destination, self.resolution);
        if is_hidden && self.last.is_some_and(|here| is_within_margin(cell, here)) {
            (self.drop_off, self.cell, self.outside_since) = (Some(cell), Some(cell), None);
        }
    }

    /// A driver who is still at the last destination after a break may live there. The next position is hidden.
    pub(crate) const fn forget_drop_off(&mut self) {
        if self.drop_off.take().is_some() {
            self.cell = None;
        }
    }

    /// The next position has this block, or else that of its own cell.
    pub(crate) const fn set_block(&mut self, block: Option<Cell>) {
        self.block = block;
    }

    /// The published fine cell, if only the hysteresis would keep it at this point.
    pub(crate) fn lingering_cell(&self, point: GeoPoint) -> Option<Cell> {
        let wanted = self.block.unwrap_or_else(|| self.shown(point));
        self.cell.filter(|cell| {
            cell.resolution() == Resolution::DRIVER && *cell != wanted && is_within_margin(*cell, point)
        })
    }

    /// The next position publishes its cell at once.
    pub(crate) const fn leave_cell(&mut self) {
        (self.cell, self.outside_since) = (None, None);
    }

    /// From the next position on, cells have this resolution.
    pub fn set_resolution(&mut self, resolution: Resolution) {
        if self.resolution != resolution {
            (self.resolution, self.cell, self.outside_since) = (resolution, None, None);
        }
    }

    /// The published cell, once there is a position.
    #[must_use]
    pub const fn cell(&self) -> Option<Cell> {
        self.cell
    }

    /// The resolution that is published.
    #[must_use]
    pub const fn resolution(&self) -> Resolution {
        self.resolution
    }

    /// The true position, as last set.
    #[must_use]
    pub const fn position(&self) -> Option<GeoPoint> {
        self.last
    }

    /// Sets the position. Returns the new cell if the published one changes.
    pub fn update(&mut self, now: Timestamp, point: GeoPoint) -> Option<Cell> {
        self.last = Some(point);
        self.drop_off.take_if(|cell| self.cell != Some(*cell) || !is_within_margin(*cell, point));
        let here = self.drop_off.unwrap_or_else(|| self.shown(point));
        let here = self.block.filter(|block| block.resolution() == here.resolution()).unwrap_or(here);
        let Some(published) = self.cell else {
            self.cell = Some(here);
            return Some(here);
        };
        if here == published {
            self.outside_since = None;
            return None;
        }
        let since = *self.outside_since.get_or_insert(now);
        if now >= since + DWELL_TIME || !is_within_margin(published, point) {
            self.outside_since = None;
            self.cell = Some(here);
            return self.cell;
        }
        None
    }

    /// The cell that is published for a passenger's destination (P34.4).
    pub(crate) fn drop_off_cell(&self, destination: GeoPoint) -> Cell {
        Cell::at(destination, self.shown(destination).resolution().min(Resolution::PICKUP))
    }

    fn shown(&self, point: GeoPoint) -> Cell {
        let wide = Cell::at(point, START_RESOLUTION);
        let is_start = self.starts.contains(&wide);
        if is_start && START_RESOLUTION < self.resolution { wide } else { Cell::at(point, self.resolution) }
    }

    /// Time has passed: a position that has been outside for 60 s moves the cell.
    pub fn tick(&mut self, now: Timestamp) -> Option<Cell> {
        if self.next_deadline()? <= now { self.update(now, self.last?) } else { None }
    }

    /// When [`PublishedPosition::tick`] has something to do.
    #[must_use]
    pub fn next_deadline(&self) -> Option<Timestamp> {
        self.outside_since.map(|since| since + DWELL_TIME)
    }
}

/// How far `point` is from the nearest place in `cell`, metres; only for points that
/// are not inside.
///
/// In the gnomonic plane around the point the edges of the cell, which are arcs of
/// great circles, are straight, and the nearest one stays the nearest.
fn metres_outside(cell: Cell, point: GeoPoint) -> f64 {
    let up = unit(point);
    let (sin_lon, cos_lon) = point.lon().to_radians().sin_cos();
    let east = [-sin_lon, cos_lon, 0.0];
    let north = [
        up[1] * east[2] - up[2] * east[1],
        up[2] * east[0] - up[0] * east[2],
        up[0] * east[1] - up[1] * east[0],
    ];
    let mut corners: Vec<[f64; 2]> = Vec::with_capacity(10);
    for vertex in cell.vertices() {
        let vertex = unit(vertex);
        let height = dot(vertex, up);
        if height < 0.1 {
            return f64::INFINITY; // a quarter of the globe away
        }
        corners.push([dot(vertex, east) / height, dot(vertex, north) / height]);
    }
    let nearest = (0..corners.len())
        .map(|i| distance_to_segment(corners[i], corners[(i + 1) % corners.len()]))
        .fold(f64::INFINITY, f64::min);
    nearest.atan() * EARTH_RADIUS_M
}

/// Distance from the origin to the segment from `a` to `b`.
fn distance_to_segment(a: [f64; 2], b: [f64; 2]) -> f64 {
    let along = [b[0] - a[0], b[1] - a[1]];
    let length_2 = along[0] * along[0] + along[1] * along[1];
    let share = if length_2 > 0.0 { -(a[0] * along[0] + a[1] * along[1]) / length_2 } else { 0.0 };
    let share = share.clamp(0.0, 1.0);
    (a[0] + share * along[0]).hypot(a[1] + share * along[1])
}

fn unit(point: GeoPoint) -> [f64; 3] {
    let (sin_lat, cos_lat) = point.lat().to_radians().sin_cos();
    let (sin_lon, cos_lon) = point.lon().to_radians().sin_cos();
    [cos_lat * cos_lon, cos_lat * sin_lon, sin_lat]
}

fn dot(a: [f64; 3], b: [f64; 3]) -> f64 {
    a[0] * b[0] + a[1] * b[1] + a[2] * b[2]
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn start() -> Timestamp {
        Timestamp::from_millis(1_700_000_000_000).unwrap()
    }

    fn place(lat: f64, lon: f64) -> GeoPoint {
        let lon = (lon + 180.0).rem_euclid(360.0) - 180.0;
        GeoPoint::from_degrees(lat.clamp(-90.0, 90.0), lon).unwrap()
    }

    proptest! {
        /// A random walk: the bounds of the published cell always contain the truth,
        /// and nothing is published while the position stays inside the margin.
        #[test]
        fn the_published_cell_never_lies(
            lat in prop_oneof![-85.0..85.0_f64, 89.9..90.0_f64],
            lon in prop_oneof![-180.0..180.0_f64, 179.99..180.0_f64],
            resolution in 7..=10_u8,
            steps in prop::collection::vec((-0.002..0.002_f64, -0.002..0.002_f64, 0..20_000_u32), 1..80),
            asked_from in (-0.1..0.1_f64, -0.1..0.1_f64),
        ) {
            let mut published = PublishedPosition::new(Resolution::new(resolution).unwrap());
            let (mut lat, mut lon, mut now) = (lat, lon, start());
            let asked_from = place(lat + asked_from.0, lon + asked_from.1);
            for (dlat, dlon, pause) in steps {
                lat = (lat + dlat).clamp(-90.0, 90.0);
                lon += dlon / lat.to_radians().cos().max(0.01);
                now = now + Duration::from_millis(pause);
                let truth = place(lat, lon);
                let before = published.cell();
                let change = published.update(now, truth);
                let cell = published.cell().unwrap();
                prop_assert_eq!(change.is_some(), before != Some(cell));
                let bounds = cell.bounds(asked_from);
                let distance = asked_from.distance_m(truth);
                prop_assert!(bounds.lower_m <= distance + 0.5 && distance <= bounds.upper_m + 0.5,
                    "{:?} {}", bounds, distance);
                prop_assert!(cell.rects().iter().any(|rect| rect.contains(truth)));
            }
        }

        /// The distance to the cell is right to a metre: a sweep over its places agrees.
        #[test]
        fn outside_is_measured_to_the_edge(
            lat in -70.0..70.0_f64, lon in -180.0..180.0_f64, turn in 0.0..360.0_f64, far in 1.0..3.0_f64,
        ) {
            let cell = Cell::at(place(lat, lon), Resolution::PICKUP);
            let centre = cell.centre();
            let (sin, cos) = turn.to_radians().sin_cos();
            let reach = far * cell.radius_m() / 111_195.0;
            let point = place(centre.lat() + reach * cos, centre.lon() + reach * sin / centre.lat().to_radians().cos());
            prop_assume!(Cell::at(point, Resolution::PICKUP) != cell);
            let corners: Vec<GeoPoint> = cell.vertices().collect();
            let mut swept = f64::INFINITY;
            for (i, a) in corners.iter().enumerate() {
                let b = corners[(i + 1) % corners.len()];
                for share in 0..=200 {
                    let share = f64::from(share) / 200.0;
                    let east = (b.lon() - a.lon() + 180.0).rem_euclid(360.0) - 180.0;
                    let edge = place(a.lat() + share * (b.lat() - a.lat()), a.lon() + share * east);
                    swept = swept.min(edge.distance_m(point));
                }
            }
            let measured = metres_outside(cell, point);
            prop_assert!((measured - swept).abs() < 1.0, "{} {}", measured, swept);
        }
    }

    #[test]
    fn the_start_is_hidden_again_when_the_car_comes_back() {
        let home = place(40.758, -73.9855);
        let (work, wide) = (place(40.80, -73.9855), Cell::at(home, START_RESOLUTION));
        let mut published = PublishedPosition::new(Resolution::DRIVER);
        published.hide_in(&[wide]);
        assert_eq!(published.update(start(), home), Some(wide));
        assert_eq!(published.update(start(), work), Some(Cell::at(work, Resolution::DRIVER)));
        published.set_resolution(Resolution::PICKUP);
        assert_eq!(published.update(start(), work), Some(Cell::at(work, Resolution::PICKUP)));
        assert_eq!(published.update(start(), home), Some(wide));
        published.set_resolution(Resolution::TOPIC);
        assert_eq!(published.update(start(), home), Some(Cell::at(home, Resolution::TOPIC)), "coarser still");
    }

    #[test]
    fn it_moves_beyond_the_margin_or_after_a_minute() {
        let centre = Cell::at(place(40.758, -73.9855), Resolution::PICKUP).centre();
        let mut published = PublishedPosition::new(Resolution::PICKUP);
        let first = published.update(start(), centre).unwrap();
        // Southwards until just outside, within the margin of 100 m.
        let mut point = centre;
        while Cell::at(point, Resolution::PICKUP) == first {
            point = place(point.lat() - 0.0001, point.lon());
        }
        assert_eq!(published.update(start(), point), None);
        assert_eq!(published.next_deadline(), Some(start() + DWELL_TIME));
        assert_eq!(published.tick(start() + Duration::from_secs(59)), None);
        // A step back inside forgets the minute.
        assert_eq!(published.update(start() + Duration::from_secs(59), centre), None);
        assert_eq!(published.next_deadline(), None);
        assert_eq!(published.update(start() + Duration::from_mins(1), point), None);
        let moved = published.tick(start() + Duration::from_mins(2)).unwrap();
        assert_eq!(moved, Cell::at(point, Resolution::PICKUP));
        // Far away: at once.
        assert!(published.update(start() + Duration::from_secs(121), place(40.80, -73.9855)).is_some());
    }
}
