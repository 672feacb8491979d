//! Where a car of the demo is. Its node, the page and a visitor's app all get this one position.

use std::time::{Duration, Instant};

use hailmesh_types::GeoPoint;
use parking_lot::{Mutex, MutexGuard};

use super::streets::Course;

/// What a GPS receiver in the car would report.
#[derive(Debug, Clone, Copy)]
pub(super) struct Fix {
    pub(super) point: GeoPoint,
    /// Degrees clockwise from north; none until the car has moved.
    pub(super) heading: Option<f64>,
    pub(super) speed_m_per_s: f64,
    /// The time until the car stops.
    pub(super) time_left: Duration,
}

#[derive(Debug)]
pub(super) struct Car(Mutex<Drive>);

/// The car's present or last drive, at a constant speed.
#[derive(Debug)]
struct Drive {
    goal: GeoPoint,
    course: Course,
    since: Instant,
    /// The heading before the drive.
    heading: Option<f64>,
    is_busy: bool,
}

impl Car {
    pub(super) fn at(place: GeoPoint) -> Self {
        let course = Course::staying_at(place);
        Self(Mutex::new(Drive { goal: place, course, since: Instant::now(), heading: None, is_busy: false }))
    }

    pub(super) fn fix(&self) -> Fix {
        self.drive().fix(Instant::now())
    }

    /// The line of the car's present or last drive.
    pub(super) fn line(&self) -> Vec<GeoPoint> {
        self.drive().course.line.clone()
    }

    /// Whether the car has a ride.
    pub(super) fn is_busy(&self) -> bool {
        self.drive().is_busy
    }

    pub(super) fn set_busy(&self, is_busy: bool) {
        self.drive().is_busy = is_busy;
    }

    /// Sets out for a goal on the course that `plan` finds, unless the car has that goal already.
    pub(super) fn head_for(&self, goal: GeoPoint, plan: impl FnOnce(Fix) -> Course) {
        let mut drive = self.drive();
        if drive.goal != goal {
            let since = Instant::now();
            let fix = drive.fix(since);
            *drive = Drive { goal, course: plan(fix), since, heading: fix.heading, is_busy: drive.is_busy };
        }
    }

    pub(super) fn stop(&self) {
        let place = self.fix().point;
        self.head_for(place, |_| Course::staying_at(place));
    }

    fn drive(&self) -> MutexGuard<'_, Drive> {
        self.0.lock()
    }
}

impl Drive {
    fn fix(&self, now: Instant) -> Fix {
        let Course { line, time } = &self.course;
        let legs = || line.array_windows().map(|[from, to]| (*from, *to, from.distance_m(*to)));
        let elapsed = now.saturating_duration_since(self.since);
        let speed_m_per_s = legs().map(|(_, _, metres)| metres).sum::<f64>() / time.as_secs_f64().max(0.001);
        let mut left_m = if elapsed < *time { speed_m_per_s * elapsed.as_secs_f64() } else { f64::INFINITY };
        let mut heading = self.heading;
        for (from, to, metres) in legs().filter(|(_, _, metres)| *metres > 0.0) {
            heading = Some(bearing(from, to));
            if left_m < metres {
                let point = from.part_way_to(to, left_m / metres);
                return Fix { point, heading, speed_m_per_s, time_left: time.saturating_sub(elapsed) };
            }
            left_m -= metres;
        }
        Fix {
            point: line[line.len() - 1],
            heading,
            speed_m_per_s: 0.0,
            time_left: time.saturating_sub(elapsed),
        }
    }
}

/// Degrees clockwise from north, over a short distance.
fn bearing(from: GeoPoint, to: GeoPoint) -> f64 {
    let east = from.degrees_east_to(to) * from.lat().to_radians().cos();
    east.atan2(to.lat() - from.lat()).to_degrees().rem_euclid(360.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_car_drives_around_the_corner_and_stops() {
        let point = |lat, lon| GeoPoint::from_degrees(lat, lon).unwrap();
        let line = vec![point(0.01, 0.01), point(0.0, 0.01), point(0.0, 0.03)];
        let course = Course { line, time: Duration::from_secs(6) };
        let since = Instant::now();
        let drive = Drive { goal: point(0.0, 0.03), course, since, heading: None, is_busy: false };
        for (seconds, place, heading, is_moving) in [
            (1, point(0.005, 0.01), 180.0, true),
            (4, point(0.0, 0.02), 90.0, true),
            (7, point(0.0, 0.03), 90.0, false),
        ] {
            let fix = drive.fix(since + Duration::from_secs(seconds));
            assert!(fix.point.distance_m(place) < 10.0, "after {seconds} s");
            assert_eq!((fix.heading, fix.speed_m_per_s > 0.0), (Some(heading), is_moving));
        }
    }
}
