//! The steps of a route: each is a manoeuvre, and the way to the next one. They follow the terms of OSRM.

use std::ops::RangeInclusive;

use hailmesh_types::{Duration, GeoPoint};

use crate::casts::whole;
use crate::intersection::{Intersection, Manoeuvre, SLIGHT_DEGREES, TURN_BACK_DEGREES, bearing_of};
use crate::label::{Label, UNLABELLED};
use crate::network::length_m;
use crate::plane::{bearing_along, turn_angle};
use crate::router::{MissingSector, Router};
use crate::search::Path;
use crate::{NoRoute, Route, Vehicle};

/// Up to these angles a way leads straight on, is a plain turn, and is a sharp one, degrees.
const STRAIGHT_DEGREES: f64 = 20.0;
const PLAIN_DEGREES: f64 = 120.0;
const SHARP_DEGREES: f64 = 170.0;
/// Two turns within this distance are one, metres.
const SAME_JUNCTION_M: f64 = 5.0;
/// So are the halves of a U-turn, and a turn and a new name.
const WIDE_JUNCTION_M: f64 = 30.0;
/// A branch of a fork that leads back within this distance is a U-turn, metres.
const U_TURN_CURVE_M: f64 = 60.0;
/// A slip lane is at most so long, metres, and leaves and joins its roads within this angle, degrees.
const SLIP_LANE_M: f64 = 200.0;
const SLIP_LANE_DEGREES: f64 = 70.0;
/// A place that is nearer to the middle of its road is on neither side, metres.
const SIDE_M_MIN: f64 = 3.0;
/// A vehicle at an end of a route points along this length of it, metres.
const VEHICLE_LENGTH_M: f64 = 3.0;

/// A route with its steps.
#[derive(Debug, Clone, PartialEq)]
#[non_exhaustive]
pub struct Directions {
    /// The route.
    pub route: Route,
    /// From the departure to the arrival.
    pub steps: Vec<Step>,
    /// Whether traffic keeps left, as the roundabouts of the map show.
    pub is_left_hand: bool,
    /// The heading of the vehicle on arrival, degrees; none if it had none and does not move.
    pub final_heading: Option<f64>,
}

/// A manoeuvre, and the way to the next one.
#[derive(Debug, Clone, PartialEq)]
#[non_exhaustive]
pub struct Step {
    /// What to do.
    pub manoeuvre: Manoeuvre,
    /// To which side, in the words of OSRM; none at the departure. At the arrival, the side of the place if it is
    /// beside the road.
    pub modifier: Option<&'static str>,
    /// Which exit of a roundabout to take, from 1; none if the route begins or ends in it.
    pub exit: Option<u32>,
    /// Before and after the manoeuvre, degrees clockwise from north.
    pub bearings: [u32; 2],
    /// The name of the road after it; may be empty, like the next three.
    pub name: String,
    /// Its number.
    pub reference: String,
    /// Where its signs point to.
    pub destinations: String,
    /// The number of the motorway exit that leads to it.
    pub exits: String,
    /// The points of the route's line from this manoeuvre to the next.
    pub points: RangeInclusive<usize>,
    /// The length of that way, metres.
    pub dist_m: f64,
    /// Its share of the route's time.
    pub time: Duration,
}

/// A point of a route: its index in the line, and the length and time before it.
#[derive(Debug, Clone, Copy, Default)]
struct Offset {
    point: usize,
    metres: f64,
    ms: f64,
}

/// A step whose end is not known yet.
#[derive(Debug, Clone, Copy)]
struct Draft<'s> {
    manoeuvre: Manoeuvre,
    /// Names the side; at a fork it is not that between the bearings.
    angle: f64,
    exit: Option<u32>,
    bearings: [f64; 2],
    /// The roads before and after it.
    from: &'s Label,
    to: &'s Label,
    /// The slip lane between those roads, whose signs the driver sees.
    slip_lane: Option<&'s Label>,
    /// Whether the route is still on what may be a slip lane.
    is_on_slip_lane: bool,
    at: Offset,
}

impl Directions {
    /// Stretches all steps of the directions alike, so that the drive takes this time.
    #[must_use]
    pub fn taking(mut self, time: Duration) -> Self {
        let factor = f64::from(time.as_millis()) / f64::from(self.route.time.as_millis().max(1));
        for step in &mut self.steps {
            step.time = Duration::from_millis(whole(f64::from(step.time.as_millis()) * factor));
        }
        self.route.time = time;
        self
    }
}

impl Router {
    /// [`Router::route`] with steps. A vehicle with a `heading`, in degrees, sets off that way if a road allows it,
    /// and otherwise may begin with a U-turn.
    ///
    /// # Errors
    /// The sector that it needs.
    pub fn directions(
        &self,
        [from, to]: [GeoPoint; 2],
        vehicle: Vehicle,
        is_ride: bool,
        heading: Option<f64>,
    ) -> Result<Result<Directions, NoRoute>, MissingSector> {
        let path = match self.path_between([from, to], vehicle, is_ride, heading)? {
            Ok(path) => path,
            Err(why) => return Ok(Err(why)),
        };
        let mut drafts = self.drafts(&path, vehicle)?;
        drafts.dedup_by(|next, last| combined(last, next).map(|both| *last = both).is_some());
        name_u_turns_after_forks(&mut drafts, &path.line);
        let route = self.route_of(path, [from, to]);
        let (line, has_moved) = (route.line.iter().copied(), route.line.len() > 1);
        let setting_off = bearing_along(line.clone(), VEHICLE_LENGTH_M);
        let turns_at_once = drafts[1].at.metres < VEHICLE_LENGTH_M;
        if let Some(heading) = heading.filter(|it| turn_angle(*it, setting_off).abs() > TURN_BACK_DEGREES)
            && !turns_at_once
        {
            let bearings = [heading.rem_euclid(360.0), setting_off];
            drafts.insert(1, Draft { manoeuvre: Manoeuvre::Continue, angle: 180.0, bearings, ..drafts[0] });
            drafts[0].bearings[1] = bearings[0];
        }
        let final_heading =
            has_moved.then(|| (bearing_along(line.rev(), VEHICLE_LENGTH_M) + 180.0) % 360.0).or(heading);
        let side = route.line.last().zip(final_heading).and_then(|(end, heading)| side_of(to, *end, heading));
        let whole_ms = drafts.last().map_or(0.0, |last| last.at.ms).max(1.0);
        let ms_until = |at: Offset| whole(at.ms / whole_ms * f64::from(route.time.as_millis()));
        let step = |(index, draft): (usize, &Draft<'_>)| {
            let (start, end) = (draft.at, drafts.get(index + 1).unwrap_or(draft).at);
            let Label { name, reference, .. } = draft.to.clone();
            let Label { destinations, exits, .. } = draft.slip_lane.unwrap_or(draft.to).clone();
            Step {
                manoeuvre: draft.manoeuvre,
                modifier: match draft.manoeuvre {
                    Manoeuvre::Depart => None,
                    Manoeuvre::Arrive => side,
                    _ => Some(modifier(draft.angle)),
                },
                exit: draft.exit,
                bearings: draft.bearings.map(|degrees| whole(degrees.round()) % 360),
                name,
                reference,
                destinations,
                exits,
                points: start.point..=end.point,
                dist_m: end.metres - start.metres,
                time: Duration::from_millis(ms_until(end) - ms_until(start)),
            }
        };
        let steps = drafts.iter().enumerate().map(step).collect();
        Ok(Ok(Directions { route, steps, is_left_hand: self.directory.is_left_hand, final_heading }))
    }

    /// The departure, what each junction calls for by itself, and the arrival.
    fn drafts(&self, path: &Path, vehicle: Vehicle) -> Result<Vec<Draft<'_>>, MissingSector> {
        let (line, mut at) = (&path.line, Offset::default());
        let end = |manoeuvre, bearings, label, at| Draft {
            manoeuvre,
            angle: 0.0,
            exit: None,
            bearings,
            from: label,
            to: label,
            slip_lane: None,
            is_on_slip_lane: false,
            at,
        };
        let setting_off = bearing_of(line.iter().copied());
        let mut drafts = vec![end(Manoeuvre::Depart, [0.0, setting_off], &UNLABELLED, at)];
        let (mut entry, mut exits_passed, mut label) = (None, 0, drafts[0].to);
        for &(tail, last_point) in &path.edges {
            let arm = self.arm(tail)?;
            match entry.replace(self.arm(arm.arm().twin)?) {
                // An end at a junction may lie on any of its roads.
                _ if at.point == 0 => drafts[0].to = arm.label(),
                Some(entry) if at.point + 1 < line.len() => {
                    let junction = Intersection::new(entry, arm, vehicle);
                    add_junction(&mut drafts, &junction, at, &mut exits_passed, self.directory.is_left_hand);
                }
                _ => break,
            }
            let metres = length_m(&line[at.point..=last_point]);
            let ms = f64::from(arm.arm().ms[0]) * metres / length_m(arm.sector.shape(arm.link())).max(1.0);
            (at, label) =
                (Offset { point: last_point, metres: at.metres + metres, ms: at.ms + ms }, arm.label());
        }
        let arriving = bearing_of(line.iter().rev().copied()) + 180.0;
        drafts.push(end(Manoeuvre::Arrive, [arriving, 0.0], label, at));
        Ok(drafts)
    }
}

/// `exits_passed` counts within a roundabout.
fn add_junction<'s>(
    drafts: &mut Vec<Draft<'s>>,
    junction: &Intersection<'s>,
    at: Offset,
    exits_passed: &mut u32,
    is_left_hand: bool,
) {
    let (from, to, angle) = (junction.from, junction.taken.label, junction.taken.angle);
    let bearings = [junction.bearing, (junction.bearing + angle).rem_euclid(360.0)];
    let draft = |(manoeuvre, angle)| Draft {
        manoeuvre,
        angle,
        exit: None,
        bearings,
        from,
        to,
        slip_lane: None,
        is_on_slip_lane: false,
        at,
    };
    match (from.is_roundabout, to.is_roundabout) {
        (false, false) => {
            if let exit @ Some(_) = junction.mini_roundabout_exit(is_left_hand) {
                return drafts.push(Draft { exit, ..draft((Manoeuvre::Roundabout, angle)) });
            }
            if let Some(last) = drafts.last_mut().filter(|it| it.is_on_slip_lane && !junction.takes_slip_lane)
            {
                last.is_on_slip_lane = false;
                if let Some(turn) = turn_by_slip_lane(last, &draft((Manoeuvre::Turn, angle))) {
                    *last = turn;
                    return;
                }
            }
            let is_on_slip_lane = junction.takes_slip_lane && !from.is_ramp;
            drafts.extend(junction.manoeuvre().map(|it| Draft { is_on_slip_lane, ..draft(it) }));
        }
        (false, true) => {
            *exits_passed = u32::from(junction.passes_exit());
            drafts.push(draft((Manoeuvre::Roundabout, angle)));
        }
        (true, true) => *exits_passed += u32::from(junction.passes_exit()),
        (true, false) => {
            let entered = drafts.last_mut().filter(|it| it.manoeuvre == Manoeuvre::Roundabout);
            let exit = entered.map(|entered| {
                entered.to = to;
                *entered.exit.insert(*exits_passed + 1)
            });
            drafts.push(Draft { exit, ..draft((Manoeuvre::ExitRoundabout, angle)) });
        }
    }
}

/// The two ends of a lane as one turn, if the lane cuts the corner between two roads.
fn turn_by_slip_lane<'s>(start: &Draft<'s>, end: &Draft<'s>) -> Option<Draft<'s>> {
    let bearings = [start.bearings[0], end.bearings[1]];
    let angle = turn_angle(bearings[0], bearings[1]);
    let cuts_corner = end.at.metres - start.at.metres <= SLIP_LANE_M
        && (SLIGHT_DEGREES..=TURN_BACK_DEGREES).contains(&angle.abs())
        && (0.0..=SLIP_LANE_DEGREES).contains(&(start.angle * angle.signum()))
        && (-STRAIGHT_DEGREES..=SLIP_LANE_DEGREES).contains(&(end.angle * angle.signum()))
        && [start.from, start.to, end.to].into_iter().all(Label::may_be_at_grade)
        && start.to.exits.is_empty();
    let slip_lane = Some(start.to);
    cuts_corner.then_some(Draft {
        manoeuvre: Manoeuvre::Turn,
        angle,
        bearings,
        to: end.to,
        slip_lane,
        ..*start
    })
}

/// On which side of a vehicle a place is; none if it is on the road, ahead or behind.
fn side_of(place: GeoPoint, vehicle: GeoPoint, heading: f64) -> Option<&'static str> {
    let angle = turn_angle(heading, bearing_of([vehicle, place].into_iter()));
    let is_beside = (STRAIGHT_DEGREES..=180.0 - STRAIGHT_DEGREES).contains(&angle.abs())
        && vehicle.distance_m(place) * angle.abs().to_radians().sin() >= SIDE_M_MIN;
    is_beside.then_some(if angle < 0.0 { "left" } else { "right" })
}

/// Two manoeuvres in a row as one, if a driver sees them so.
fn combined<'s>(first: &Draft<'s>, second: &Draft<'s>) -> Option<Draft<'s>> {
    use Manoeuvre::{Continue, EndOfRoad, Fork, NewName, Turn};
    let is_plain = |it: &Draft<'_>| matches!(it.manoeuvre, Turn | Continue | EndOfRoad | Fork | NewName);
    let (gap_m, bearings) = (second.at.metres - first.at.metres, [first.bearings[0], second.bearings[1]]);
    let both = Draft {
        manoeuvre: Turn,
        angle: turn_angle(bearings[0], bearings[1]),
        to: second.to,
        bearings,
        ..*first
    };
    match (first.manoeuvre, second.manoeuvre) {
        // A piece of the road had no name.
        (_, NewName) if second.to.is_same_road(first.to) => Some(*first),
        _ if gap_m >= WIDE_JUNCTION_M || !is_plain(first) || !is_plain(second) => None,
        _ if both.angle.abs() > TURN_BACK_DEGREES && first.from.is_same_road(second.to) => {
            Some(Draft { manoeuvre: Continue, angle: 180.0, ..both })
        }
        (_, NewName) => Some(Draft { to: second.to, ..*first }),
        (NewName, _) => Some(*second),
        _ => (gap_m < SAME_JUNCTION_M).then_some(both),
    }
}

/// Where the two sides of an avenue meet in a curve, the junction alone shows only a fork.
fn name_u_turns_after_forks(drafts: &mut [Draft<'_>], line: &[GeoPoint]) {
    for index in 1..drafts.len() {
        let end = drafts[index].at.point;
        let fork = &mut drafts[index - 1];
        if fork.manoeuvre != Manoeuvre::Fork || !fork.from.is_same_road(fork.to) {
            continue;
        }
        let mut driven_m = 0.0;
        let within_sight = line[fork.at.point..=end].array_windows().take_while(|[from, to]| {
            let begins_m = driven_m;
            driven_m += from.distance_m(*to);
            begins_m < U_TURN_CURVE_M
        });
        let mut bearings =
            within_sight.filter(|leg| leg[0] != leg[1]).map(|leg| bearing_of(leg.iter().copied()));
        if let Some(back) = bearings.find(|it| turn_angle(fork.bearings[0], *it).abs() > TURN_BACK_DEGREES) {
            *fork = Draft {
                manoeuvre: Manoeuvre::Continue,
                angle: 180.0,
                bearings: [fork.bearings[0], back],
                ..*fork
            };
        }
    }
}

fn modifier(angle: f64) -> &'static str {
    let [left, right] = match angle.abs() {
        ..=STRAIGHT_DEGREES => ["straight"; 2],
        ..=SLIGHT_DEGREES => ["slight left", "slight right"],
        ..=PLAIN_DEGREES => ["left", "right"],
        ..=SHARP_DEGREES => ["sharp left", "sharp right"],
        _ => ["uturn"; 2],
    };
    if angle < 0.0 { left } else { right }
}
