//! What lies beyond the ring road: the airport, the railway from its station, and woods.

use std::f64::consts::TAU;

use rand_chacha::ChaCha8Rng;

use super::main_roads::{MainRoads, Wave};
use super::names::WOODS;
use super::plane::{Point, rectangle};
use super::writer::ExtractWriter;
use super::{AIRPORT_NAME, STATION_NAME};

/// The numbers of the avenues that lead east and west.
const AIRPORT_AVENUE: usize = 0;
const STATION_AVENUE: usize = 3;
/// The distance between the railway and its avenue.
const RAILWAY_OFFSET_M: f64 = 24.0;
const RAILWAY_LENGTH_M: f64 = 6_000.0;
const ROUNDABOUT_RADIUS_M: f64 = 30.0;
const WOOD_RADIUS_M: f64 = 260.0;
/// The number of corners of a round outline.
const OUTLINE_CORNERS: u32 = 24;

pub(super) fn write(main_roads: &MainRoads, writer: &mut ExtractWriter, rng: &mut ChaCha8Rng) {
    write_airport(main_roads.avenue(AIRPORT_AVENUE), writer);
    write_railway(main_roads.avenue(STATION_AVENUE), writer);
    for (name, degrees) in WOODS {
        let angle = degrees.to_radians();
        let middle = Point::polar(main_roads.ring_radius_m(angle) + 1.4 * WOOD_RADIUS_M, angle);
        let bulges = [Wave::draw(0.16, TAU / 2.0, rng), Wave::draw(0.1, TAU / 5.0, rng)];
        let radius_m = |angle| WOOD_RADIUS_M * (1.0 + bulges[0].at(angle) + bulges[1].at(angle));
        writer.area(&round(middle, 0.0, radius_m), &[("leisure", "park"), ("name", name)]);
    }
}

/// The avenue ends in a roundabout, before the terminal and the runway.
fn write_airport(avenue: &[Point], writer: &mut ExtractWriter) {
    let end = avenue[avenue.len() - 1];
    let ahead = Point::polar(1.0, (end - avenue[avenue.len() - 2]).angle());
    let across = ahead.turned_left();
    let middle = end + ahead * ROUNDABOUT_RADIUS_M;
    let mut roundabout = round(middle, (end - middle).angle(), |_| ROUNDABOUT_RADIUS_M);
    roundabout[0] = end;
    writer.area(&roundabout, &[("highway", "tertiary"), ("junction", "roundabout")]);
    writer.place(end + ahead * 72.0, &[("aeroway", "aerodrome"), ("name", AIRPORT_NAME)]);
    writer.area(&rectangle(end + ahead * 110.0, across * 110.0, 28.0), &[("building", "yes")]);
    let runway = end + ahead * 290.0;
    writer.area(&rectangle(runway, across * 560.0, 120.0), &[("landuse", "grass")]);
    writer.line(&[runway - across * 500.0, runway + across * 500.0], &[("highway", "pedestrian")]);
}

/// The railway begins near the boulevard, and leaves the town beside an avenue.
fn write_railway(avenue: &[Point], writer: &mut ExtractWriter) {
    let ahead = Point::polar(1.0, (avenue[avenue.len() - 1] - avenue[0]).angle());
    let mut track: Vec<Point> =
        avenue.iter().skip(3).map(|point| *point + ahead.turned_left() * RAILWAY_OFFSET_M).collect();
    writer.place(track[0], &[("railway", "station"), ("name", STATION_NAME)]);
    track.push(ahead * RAILWAY_LENGTH_M);
    writer.line(&track, &[("railway", "rail")]);
}

/// An outline that runs anticlockwise from an angle.
fn round(middle: Point, first_angle: f64, radius_m: impl Fn(f64) -> f64) -> Vec<Point> {
    let angles =
        (0..OUTLINE_CORNERS).map(|corner| first_angle + TAU * f64::from(corner) / f64::from(OUTLINE_CORNERS));
    angles.map(|angle| middle + Point::polar(radius_m(angle), angle)).collect()
}
