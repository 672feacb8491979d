//! Where this node is and is going, and which of its places others may learn (P8.10, P14.9).

use hailmesh_types::{Cell, Duration, GeoPoint, Private, Timestamp};

use crate::config::Config;
use crate::context::Context;
use crate::rules::Heading;
use crate::topics::published_cell::START_RESOLUTION;

/// Places that stay hidden because a shift began there, the latest.
const STARTS_MAX: usize = 4;
/// How many of them outlast a restart. Each start counts as a new shift, and must not soon displace the true one.
const RESTORED_STARTS_MAX: usize = 12;
/// Maximum number of corrections of a shift's first position that are hidden too. More would displace the first from the list.
const START_CORRECTIONS_MAX: u8 = 3;
/// A receiver's fix moves by less than this while the car stands, metres.
const FIX_DRIFT_M: f64 = 100.0;
/// The fastest drive through a city, metres a millisecond: 72 km/h.
pub(crate) const FASTEST_M_MS: f64 = 0.02;
/// No vehicle is faster, metres a millisecond: 216 km/h. Two fixes of one place may differ by the other figure.
const POSSIBLE_M_MS: f64 = 0.06;
const FIX_ERROR_M: f64 = 500.0;

/// A place, and when a party was there.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Seen {
    pub(crate) point: Private<GeoPoint>,
    pub(crate) at: Timestamp,
}

impl Seen {
    /// Whether a vehicle can have come here from there.
    pub(crate) fn is_reachable_from(&self, before: &Self) -> bool {
        let driven = f64::from(Duration::between(before.at, self.at).as_millis()) * POSSIBLE_M_MS;
        before.point.expose().distance_m(*self.point.expose()) <= FIX_ERROR_M + driven
    }
}

pub(crate) struct Whereabouts {
    /// The place of this node, as its user last set it.
    here: Option<Seen>,
    /// Where a driver is going.
    heading: Option<Heading>,
    /// The cells in which shifts began.
    starts: Vec<Cell>,
    /// How many of those come from an earlier run.
    restored_starts: usize,
    /// How many further jumps of the position count as the start of the shift. None once the car has driven off.
    start_corrections_left: u8,
    /// Whether the driver shows those cells only coarsely.
    hides_start: bool,
    /// Whether the car is at a place that needs no hiding, so that no shift begins there.
    is_at_known_place: bool,
    /// Whether the driver of a firm ride may see where this rider is.
    shares_position: bool,
}

impl Whereabouts {
    pub(crate) const fn new(config: &Config) -> Self {
        Self {
            here: None,
            heading: None,
            starts: Vec::new(),
            restored_starts: 0,
            start_corrections_left: 0,
            hides_start: config.hide_start,
            is_at_known_place: false,
            shares_position: config.share_position,
        }
    }

    pub(crate) const fn here(&self) -> Option<Seen> {
        self.here
    }

    /// The first position begins a shift.
    pub(crate) fn move_to(&mut self, here: Seen) {
        if self.here.replace(here).is_none() {
            self.begin_shift();
        }
    }

    /// The driver may live where the car is now (P14.9).
    pub(crate) fn begin_shift(&mut self) {
        if let Some(here) = self.here.filter(|_| !self.is_at_known_place) {
            self.start_corrections_left = START_CORRECTIONS_MAX;
            self.hide_start_at(here.point.0);
        }
    }

    /// Many receivers report an old position until they have a fix, so a jump to this point before the car has driven off
    /// may lead to the true start of the shift.
    pub(crate) fn correct_start(
        &mut self,
        point: GeoPoint,
        has_driven_off: impl FnOnce() -> bool,
        context: &Context,
    ) {
        if let Some(before) = self.here
            && self.start_corrections_left > 0
            && !self.starts.contains(&Cell::at(point, START_RESOLUTION))
        {
            let driven_m = f64::from(Duration::between(before.at, context.now()).as_millis()) * FASTEST_M_MS;
            let is_jump = before.point.0.distance_m(point) > FIX_DRIFT_M + driven_m;
            if is_jump && !has_driven_off() {
                self.start_corrections_left -= 1;
                self.hide_start_at(point);
            } else {
                self.start_corrections_left = 0;
            }
        }
    }

    fn hide_start_at(&mut self, point: GeoPoint) {
        let start = Cell::at(point, START_RESOLUTION);
        self.starts.retain(|known| *known != start);
        self.starts.insert(0, start);
        self.starts.truncate(STARTS_MAX + self.restored_starts);
    }

    pub(crate) fn starts(&self) -> &[Cell] {
        &self.starts
    }

    pub(crate) fn restore_starts(&mut self, mut starts: Vec<Cell>) {
        starts.truncate(RESTORED_STARTS_MAX);
        (self.restored_starts, self.starts) = (starts.len(), starts);
    }

    /// The cells in which this driver shows no finer place (P14.9).
    pub(crate) fn hidden_cells(&self) -> &[Cell] {
        if self.hides_start { &self.starts } else { &[] }
    }

    pub(crate) const fn set_hides_start(&mut self, hides: bool) {
        self.hides_start = hides;
    }

    pub(crate) const fn set_at_known_place(&mut self, is_known: bool) {
        self.is_at_known_place = is_known;
    }

    pub(crate) const fn shares_position(&self) -> bool {
        self.shares_position
    }

    pub(crate) const fn set_shares_position(&mut self, shares: bool) {
        self.shares_position = shares;
    }

    pub(crate) const fn heading(&self) -> Option<Heading> {
        self.heading
    }

    /// Returns the heading before.
    pub(crate) const fn replace_heading(&mut self, heading: Option<Heading>) -> Option<Heading> {
        std::mem::replace(&mut self.heading, heading)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The hidden cells after fixes a second apart, at so many hundredths of a degree north of the first.
    fn hidden_after(fixes: &[u8], has_driven_off: bool) -> usize {
        let mut context = Context::of_test(None);
        let mut whereabouts = Whereabouts::new(&Config { hide_start: true, ..Config::default() });
        for north in fixes {
            let point = format!("41.{north:02},-8.61").parse().unwrap();
            context.pass(1);
            whereabouts.correct_start(point, || has_driven_off, &context);
            whereabouts.move_to(Seen { point: Private(point), at: context.now() });
        }
        let hidden = whereabouts.hidden_cells().to_vec();
        assert!(hidden.contains(&Cell::at("41.00,-8.61".parse().unwrap(), START_RESOLUTION)));
        whereabouts.set_hides_start(false);
        assert_eq!(whereabouts.hidden_cells(), []);
        hidden.len()
    }

    #[test]
    fn a_jump_of_the_first_fix_is_hidden_too_and_never_displaces_that_fix() {
        assert_eq!(hidden_after(&[0, 0], false), 1);
        assert_eq!(hidden_after(&[0, 5], false), 2);
        assert_eq!(hidden_after(&[0, 5, 10, 15, 20, 25], false), STARTS_MAX);
    }

    #[test]
    fn a_jump_after_the_car_has_driven_off_is_no_start() {
        assert_eq!(hidden_after(&[0, 5], true), 1);
    }
}
