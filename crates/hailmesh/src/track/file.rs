//! Reads GPX and GeoJSON as programs and receivers write them, including deviations from
//! the standards.

use std::path::Path;

use geojson::{GeoJson, GeometryValue};
use hailmesh_node::home::read_within;
use hailmesh_types::{FileLimit, GeoPoint, plain_text};
use quick_xml::events::{BytesStart, Event};
use serde_json::Value;

use super::{Fix, Lines};

/// Maximum number of points of a file.
const POINTS_MAX: usize = 200_000;
/// Longest file.
const FILE_LIMIT: FileLimit = FileLimit::mib(64);
/// Longest GeoJSON, which is parsed as a whole.
const JSON_LIMIT: FileLimit = FileLimit::mib(32);
/// Maximum number of objects and lists of GeoJSON. However short, they take about 650 and 180 bytes of memory each.
const JSON_PARTS_MAX: [(char, &str, usize); 2] = [('{', "objects", 1_000_000), ('[', "lists", 2_000_000)];
/// Deepest nesting of XML.
const DEPTH_MAX: usize = 100;

pub(super) fn read(path: &Path) -> Result<Lines, String> {
    let bytes = read_within(path, FILE_LIMIT).map_err(|error| error.to_string())?;
    let text = match (plain_text(&bytes), foreign(&bytes)) {
        (Ok(text), _) => text,
        // XML may declare another encoding. That changes only names, which are not read.
        (Err(_), _) if bytes.starts_with(b"<?xml") => String::from_utf8_lossy(&bytes),
        (Err(error), None) => return Err(format!("{}; {error}", refusal(None))),
        (Err(_), found) => return Err(refusal(found)),
    };
    let start = text.trim_start();
    let mut points = Points::default();
    if start.starts_with('<') {
        gpx(start, &mut points)?;
    } else if start.starts_with(['{', '\u{1e}']) {
        geojson(start, &mut points)?;
    } else {
        return Err(refusal(foreign(&bytes)));
    }
    let Points { mut lines, is_track, .. } = points;
    if lines.lines.iter().zip(&is_track).any(|(line, is_track)| *is_track && !line.is_empty()) {
        // If a file has both tracks and routes, the routes are only plans.
        let mut is_track = is_track.into_iter();
        lines.lines.retain(|_| is_track.next().unwrap_or(true));
    }
    Ok(lines)
}

/// The format of a file that is neither XML nor JSON, by its first bytes.
fn foreign(bytes: &[u8]) -> Option<&'static str> {
    match bytes {
        [b'P', b'K', 3, 4, ..] => Some("a ZIP archive, perhaps KMZ"),
        [0x1f, 0x8b, ..] => Some("compressed with gzip"),
        [_, _, _, _, _, _, _, _, b'.', b'F', b'I', b'T', ..] => Some("FIT"),
        [b'$', b'G' | b'B', ..] => Some("NMEA"),
        [] => Some("empty"),
        _ => None,
    }
}

fn refusal(found: Option<&str>) -> String {
    let expected = "expected GPX or GeoJSON, which GPSBabel makes of most other forms";
    found.map_or_else(|| expected.to_owned(), |found| format!("this is {found}: {expected}"))
}

/// The points of a file, in lines.
#[derive(Default)]
struct Points {
    lines: Lines,
    /// For each line, whether it was recorded or only planned.
    is_track: Vec<bool>,
    found: usize,
}

impl Points {
    fn line(&mut self, is_track: bool) {
        self.lines.lines.push(Vec::new());
        self.is_track.push(is_track);
    }

    /// Adds a point to the current line.
    fn add(&mut self, lat: f64, lon: f64, ms: Option<i64>) -> Result<(), String> {
        self.found += 1;
        if self.found > POINTS_MAX {
            return Err(format!("more than {POINTS_MAX} points"));
        }
        match GeoPoint::from_degrees(lat, lon) {
            Ok(point) => {
                let fix = Fix { number: self.found, point, ms };
                if self.lines.lines.is_empty() {
                    self.line(true);
                }
                self.lines.lines.last_mut().expect("just made").push(fix);
            }
            Err(error) => self.lines.left_out.add(self.found, &error.to_string()),
        }
        Ok(())
    }
}

/// Parses a time of the file. A time without a zone is UTC, as GPX requires.
fn millis(text: &str) -> Option<i64> {
    let text = text.trim();
    let time = text.parse::<jiff::Timestamp>().ok().or_else(|| {
        let local: jiff::civil::DateTime = text.parse().ok()?;
        Some(local.to_zoned_datetime(jiff::tz::TimeZone::UTC).ok()?.timestamp())
    });
    time.map(jiff::Timestamp::as_millisecond)
}

/// The track point that is being read.
struct PendingPoint {
    depth: usize,
    lat: f64,
    lon: f64,
    time: String,
}

/// Reads only the elements that a drive needs, so that versions and extensions do not
/// matter.
fn gpx(text: &str, points: &mut Points) -> Result<(), String> {
    let mut reader = quick_xml::Reader::from_str(text);
    reader.config_mut().expand_empty_elements = true;
    let mut depth = 0;
    let mut open: Option<PendingPoint> = None;
    let mut is_time = false;
    loop {
        let event = match reader.read_event() {
            Ok(Event::Eof) if depth == 0 => return Ok(()),
            Ok(Event::Eof) => Err("it ends in the middle".to_owned()),
            Ok(event) => Ok(event),
            Err(error) => Err(format!("byte {}: {error}", reader.error_position())),
        };
        let event = match event {
            Ok(event) => event,
            // A receiver that lost its power leaves a truncated file.
            Err(what) if points.found > 0 => {
                points.lines.damage = Some(what);
                return Ok(());
            }
            Err(what) => return Err(format!("GPX: {what}")),
        };
        match event {
            Event::Start(tag) => {
                depth += 1;
                if depth > DEPTH_MAX {
                    return Err(format!("GPX: elements in more than {DEPTH_MAX} others"));
                }
                let name = tag.local_name();
                match name.as_ref() {
                    _ if depth == 1 => root(name.as_ref())?,
                    "trkseg" => points.line(true),
                    "rte" => points.line(false),
                    "trkpt" | "rtept" => {
                        let (lat, lon) = (degrees(&tag, "lat"), degrees(&tag, "lon"));
                        open = Some(PendingPoint { depth, lat, lon, time: String::new() });
                    }
                    "time" => is_time = open.as_ref().is_some_and(|open| depth == open.depth + 1),
                    _ => {}
                }
            }
            Event::Text(text) if is_time => open.iter_mut().for_each(|open| open.time.push_str(&text)),
            Event::CData(text) if is_time => open.iter_mut().for_each(|open| open.time.push_str(&text)),
            Event::End(_) => {
                if let Some(point) = open.take_if(|open| open.depth == depth) {
                    points.add(point.lat, point.lon, millis(&point.time))?;
                }
                is_time = false;
                depth -= 1;
            }
            _ => {}
        }
    }
}

fn root(name: &str) -> Result<(), String> {
    match name {
        "gpx" => Ok(()),
        "kml" => Err(refusal(Some("KML"))),
        "TrainingCenterDatabase" => Err(refusal(Some("TCX"))),
        "osm" => Err(refusal(Some("OSM XML"))),
        "html" => Err(refusal(Some("a web page"))),
        other => Err(refusal(Some(&format!("XML with <{}>", other.chars().take(40).collect::<String>())))),
    }
}

/// An attribute in degrees; NaN when it is not a number.
fn degrees(tag: &BytesStart<'_>, name: &str) -> f64 {
    let value = tag.try_get_attribute(name).ok().flatten();
    value.and_then(|value| value.value.trim().replace(',', ".").parse().ok()).unwrap_or(f64::NAN)
}

fn geojson(text: &str, points: &mut Points) -> Result<(), String> {
    JSON_LIMIT.check(text.len() as u64).map_err(|error| format!("GeoJSON: {error}"))?;
    for (bracket, parts, limit) in JSON_PARTS_MAX {
        if text.matches(bracket).nth(limit).is_some() {
            return Err(format!("GeoJSON: more {parts} than the limit of {limit}"));
        }
    }
    // A file may hold several documents: one per line, or separated by record separators.
    let text = text.replace('\u{1e}', " ");
    for document in serde_json::Deserializer::from_str(&text).into_iter() {
        match document.map_err(|error| format!("GeoJSON: {error}"))? {
            GeoJson::Geometry(geometry) => geometry_lines(&geometry.value, None, points)?,
            GeoJson::Feature(feature) => feature_lines(&feature, points)?,
            GeoJson::FeatureCollection(collection) => {
                collection.features.iter().try_for_each(|feature| feature_lines(feature, points))?;
            }
        }
    }
    Ok(())
}

fn feature_lines(feature: &geojson::Feature, points: &mut Points) -> Result<(), String> {
    let Some(geometry) = &feature.geometry else { return Ok(()) };
    // togeojson and other programs write the times beside the coordinates.
    let beside = ["coordTimes", "times"].iter().find_map(|name| feature.property(*name));
    let nested = || feature.property("coordinateProperties")?.get("times");
    geometry_lines(&geometry.value, beside.or_else(nested), points)
}

fn geometry_lines(
    geometry: &GeometryValue,
    times: Option<&Value>,
    points: &mut Points,
) -> Result<(), String> {
    match geometry {
        GeometryValue::LineString { coordinates } => along(coordinates, 0, times, points),
        GeometryValue::MultiLineString { coordinates } => {
            let mut before = 0;
            for (number, line) in coordinates.iter().enumerate() {
                // A list of times for each line, or one list for all.
                match times.and_then(|times| times.get(number)).filter(|times| times.is_array()) {
                    Some(times) => along(line, 0, Some(times), points)?,
                    None => along(line, before, times, points)?,
                }
                before += line.len();
            }
            Ok(())
        }
        GeometryValue::GeometryCollection { geometries } => {
            geometries.iter().try_for_each(|geometry| geometry_lines(&geometry.value, None, points))
        }
        _ => Ok(()),
    }
}

fn along(
    coordinates: &[geojson::Position],
    first: usize,
    times: Option<&Value>,
    points: &mut Points,
) -> Result<(), String> {
    points.line(true);
    for (number, position) in coordinates.iter().enumerate() {
        let values = position.as_slice();
        let value = |i: usize| values.get(i).copied().unwrap_or(f64::NAN);
        let beside = times.and_then(|times| times.get(first + number)).and_then(|time| match time {
            Value::String(text) => millis(text),
            other => other.as_f64().and_then(epoch),
        });
        // kepler.gl and deck.gl: time as the fourth value.
        points.add(value(1), value(0), beside.or_else(|| epoch(value(3))))?;
    }
    Ok(())
}

/// Converts seconds or milliseconds since 1970 to milliseconds: a number that means 1973 in
/// milliseconds means 5138 in seconds.
fn epoch(number: f64) -> Option<i64> {
    let ms = if number.abs() < 1e11 { number * 1e3 } else { number };
    #[expect(clippy::cast_possible_truncation, reason = "saturates, and such times fit no others")]
    ms.is_finite().then_some(ms.round() as i64)
}
