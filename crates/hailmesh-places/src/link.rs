//! Positions that are pasted: coordinates, and the links of other maps.

use hailmesh_types::{GeoPoint, Place};

/// Parameters that name the place itself, the most telling first. Others, such as `@…`, `center` and `#map=`,
/// are the middle of the view, which may be kilometres away.
const POINTS: [&str; 8] = ["destination", "daddr", "to", "coordinate", "q", "query", "route", "marker"];
/// The maps in whose links `ll` is the place.
const WITH_LL: [&str; 2] = ["maps.apple.", "waze."];
/// The maps whose coordinates are shifted by some hundred metres.
const SHIFTED: [&str; 3] = ["amap.", "baidu.", "map.qq."];

/// A link that names no place.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "this link holds no position of a place: open it, and copy the coordinates of the place or type its name"
)]
pub struct LinkError;

/// Reads coordinates, or the place that a link points to. No link is opened. None if the text is neither.
///
/// # Errors
/// For a short link, and for one that only shows a part of a map.
pub fn position(text: &str) -> Result<Option<Place>, LinkError> {
    let is_link = |word: &&str| {
        let word = word.to_ascii_lowercase();
        ["http://", "https://", "geo:", "www.", "maps.", "goo.gl/"]
            .iter()
            .any(|start| word.starts_with(start))
    };
    // Apps share a name and a link together.
    match text.split_whitespace().find(is_link) {
        Some(link) => pointed_to(link).map(|point| Some(Place { point, sure: true })).ok_or(LinkError),
        None => Ok(text.parse().ok()),
    }
}

fn pointed_to(link: &str) -> Option<GeoPoint> {
    let link = link.split('#').next()?;
    let (path, query) = link.split_once('?').unwrap_or((link, ""));
    let value = |name: &str| {
        form_urlencoded::parse(query.as_bytes())
            .find(|(key, _)| key == name)
            .map(|(_, value)| value.into_owned())
    };
    let host = path.rsplit("://").next()?.split('/').next()?.to_ascii_lowercase();
    let is_of = |maps: &[&str]| maps.iter().any(|map| host.contains(map));
    if is_of(&SHIFTED) {
        return None;
    }
    if is_of(&["yandex."]) {
        // Longitude comes first there.
        let point = value("pt").or_else(|| value("whatshere[point]"))?;
        let mut parts = point.split(',');
        let (lon, lat) = (parts.next()?, parts.next()?);
        return pair(lat, lon);
    }
    let marked = || pair(&value("mlat")?, &value("mlon")?);
    // The last stop of a route is its destination.
    let named = || POINTS.iter().find_map(|name| coordinates(value(name)?.rsplit(';').next()?));
    let centred = || coordinates(&value("ll").filter(|_| is_of(&WITH_LL))?);
    marked().or_else(named).or_else(centred).or_else(|| in_path(path))
}

fn in_path(path: &str) -> Option<GeoPoint> {
    if let Some((_, point)) = path.split_once(':').filter(|(scheme, _)| scheme.eq_ignore_ascii_case("geo")) {
        let mut parts = point.split([',', ';']);
        // With 0,0 the place is a name in the query.
        return pair(parts.next()?, parts.next()?).filter(|point| (point.lat_e7(), point.lon_e7()) != (0, 0));
    }
    let stops = ["/dir/", "/place/", "/search/"]
        .iter()
        .find_map(|mark| path.split_once(mark))
        .map(|(_, stops)| stops);
    let stops =
        stops.unwrap_or_default().split('/').take_while(|stop| !stop.starts_with('@') && !stop.contains('='));
    let last = stops.filter(|stop| !stop.is_empty()).last().unwrap_or_default();
    let last = form_urlencoded::parse(last.as_bytes()).next().and_then(|(stop, _)| coordinates(&stop));
    if path.contains("/dir/") {
        // The data of a route has longitude and latitude of each stop that has a name.
        return last.or_else(|| {
            let (lon, lat) = path.rsplit_once("!1d")?.1.split_once("!2d")?;
            pair(lat.split('!').next()?, lon)
        });
    }
    let in_data = || {
        let (lat, lon) = path.rsplit_once("!3d")?.1.split_once("!4d")?;
        pair(lat, lon.split('!').next()?)
    };
    in_data().or(last)
}

/// `LAT,LON` in any form, perhaps with `loc:` before it and a label in brackets after it.
fn coordinates(text: &str) -> Option<GeoPoint> {
    let text = text.trim_start_matches("loc:").trim_start_matches("ll.").split('(').next()?;
    text.parse::<Place>().ok().filter(|_| text.contains(['.', '°'])).map(|place| place.point)
}

fn pair(lat: &str, lon: &str) -> Option<GeoPoint> {
    GeoPoint::from_degrees(lat.trim().parse().ok()?, lon.trim().parse().ok()?).ok()
}
