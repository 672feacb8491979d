//! Moves the point of an area to where a car can stop.

use std::cmp::Reverse;
use std::io;

use hailmesh_roads::Kerbs;
use hailmesh_types::GeoPoint;

use super::budget::{Budget, DISTANCE_STEPS, PLACE_STEPS, POINT_STEPS, SHAPE_STEPS};
use super::place_draft::PlaceDraft;

/// An area whose corners are nearer than this is small, metres.
const SMALL_AREA_SPAN_M: f64 = 500.0;
/// The middle of a small area stands for it if a road is this near, metres.
const WALK_DISTANCE_M: f64 = 100.0;
/// So many points of an outline, evenly spread, are looked at.
const OUTLINE_SAMPLES: u32 = 32;
/// A metre from a road to an area counts as so many towards its middle.
const WALK_FACTOR: f64 = 4.0;
/// The terminals of an airport that is mapped as a point are within this distance, metres.
const TERMINAL_RADIUS_M: f64 = 3_000.0;
const CARGO_WORDS: [&str; 6] = ["cargo", "carga", "kargo", "fracht", "fret", "freight"];
const IATA_LETTERS: usize = 3;
/// What is added to the weight of a place that no road comes near.
const OFF_ROAD_WEIGHT: u8 = 4;

/// The south-west and the north-east corner around points.
fn bounds(points: &[GeoPoint]) -> Option<[GeoPoint; 2]> {
    let (lats, lons) = (points.iter().map(|at| at.lat_e7()), points.iter().map(|at| at.lon_e7()));
    let low = GeoPoint::from_e7(lats.clone().min()?, lons.clone().min()?).ok()?;
    Some([low, GeoPoint::from_e7(lats.max()?, lons.max()?).ok()?])
}

/// The middle of an area, and the length of its diagonal in metres.
pub(crate) fn extent(outline: &[GeoPoint]) -> Option<(GeoPoint, f64)> {
    let [low, high] = bounds(outline)?;
    let middle =
        GeoPoint::from_e7(low.lat_e7().midpoint(high.lat_e7()), low.lon_e7().midpoint(high.lon_e7()));
    Some((middle.ok()?, low.distance_m(high)))
}

/// The middle of a small area. That of a larger one may be far from every road, so a point of its outline.
pub(crate) fn point_of(outline: &[GeoPoint]) -> Option<GeoPoint> {
    extent(outline)
        .map(|(middle, size_m)| if size_m < SMALL_AREA_SPAN_M { middle } else { outline[outline.len() / 2] })
}

/// Moves each area to its main entrance or to a road.
pub(crate) fn move_to_roads(
    places: &mut [PlaceDraft],
    kerbs: &Kerbs<'_>,
    budget: &mut Budget,
) -> io::Result<()> {
    let mut kerb = |at: GeoPoint| {
        let (kerb, compared) = kerbs.nearest(at);
        budget.spend(SHAPE_STEPS + compared * DISTANCE_STEPS).map(|()| kerb)
    };
    for place in places.iter_mut().filter(|place| !["street", "address"].contains(&&*place.entry.kind)) {
        match access_point(place, &mut kerb)? {
            Some(at) => place.entry.at = at,
            None => place.entry.weight += OFF_ROAD_WEIGHT,
        }
    }
    Ok(())
}

/// None if no road comes near.
fn access_point(
    place: &PlaceDraft,
    kerb: &mut dyn FnMut(GeoPoint) -> io::Result<Option<GeoPoint>>,
) -> io::Result<Option<GeoPoint>> {
    if let Some(entrance) = place.entrance
        && kerb(entrance)?.is_some_and(|kerb| kerb.distance_m(entrance) <= WALK_DISTANCE_M)
    {
        return Ok(Some(entrance));
    }
    let Some((middle, size_m)) = extent(&place.outline) else {
        return Ok(kerb(place.entry.at)?.map(|_| place.entry.at));
    };
    if size_m < SMALL_AREA_SPAN_M
        && kerb(middle)?.is_some_and(|kerb| kerb.distance_m(middle) <= WALK_DISTANCE_M)
    {
        return Ok(Some(middle));
    }
    let mut best: Option<(f64, GeoPoint)> = None;
    for sample in samples(&place.outline).into_iter().chain([middle]) {
        let Some(kerb) = kerb(sample)? else { continue };
        let cost = WALK_FACTOR * kerb.distance_m(sample) + kerb.distance_m(middle);
        if best.is_none_or(|(least, _)| cost < least) {
            best = Some((cost, kerb));
        }
    }
    Ok(best.map(|(_, kerb)| kerb))
}

fn samples(outline: &[GeoPoint]) -> Vec<GeoPoint> {
    let sides = || outline.array_windows().map(|[from, to]| (*from, *to, from.distance_m(*to)));
    let step_m = (sides().map(|side| side.2).sum::<f64>() / f64::from(OUTLINE_SAMPLES)).max(1.0);
    let (mut samples, mut ahead_m) = (Vec::new(), 0.0);
    for (from, to, length_m) in sides() {
        while ahead_m < length_m {
            samples.push(from.part_way_to(to, ahead_m / length_m));
            ahead_m += step_m;
        }
        ahead_m -= length_m;
    }
    samples
}

/// How likely a terminal is the main one for passengers; the likeliest has the highest rank. Size counts last, since
/// hangars and piers are mapped as terminals too. `marks` are the airports that are mapped as points.
fn terminal_rank(terminal: &PlaceDraft, marks: &[GeoPoint]) -> (bool, usize, u64) {
    let name = terminal.entry.name.to_lowercase();
    let is_for_passengers = !CARGO_WORDS.iter().any(|word| name.contains(word));
    let (middle, size_m) = extent(&terminal.outline).unwrap_or((terminal.entry.at, 0.0));
    let signs = [
        !name.is_empty(),
        !name.is_empty() && !terminal.outline.is_empty(),
        terminal.is_building,
        terminal.entrance.is_some(),
        marks.iter().any(|mark| mark.distance_m(middle) <= size_m / 2.0 + WALK_DISTANCE_M),
    ];
    (is_for_passengers, signs.into_iter().filter(|sign| *sign).count(), size_m as u64)
}

/// The south-west and the north-east corner of each airport that is mapped as an area.
pub(crate) fn airfields(places: &[PlaceDraft]) -> Vec<[GeoPoint; 2]> {
    places
        .iter()
        .filter(|place| place.entry.kind == "aerodrome")
        .filter_map(|place| bounds(&place.outline))
        .collect()
}

/// Moves each airport to its main terminal for passengers, and gives its terminals its name and codes.
pub(crate) fn move_to_terminals(places: &mut [PlaceDraft], budget: &mut Budget) -> io::Result<()> {
    let of_kind = |kind: &str| -> Vec<usize> {
        (0..places.len()).filter(|at| places[*at].entry.kind == kind).collect()
    };
    let airports = of_kind("aerodrome");
    let mut terminals = of_kind("terminal");
    let as_points = airports.iter().map(|at| &places[*at]).filter(|airport| airport.outline.is_empty());
    let marks: Vec<GeoPoint> = as_points.map(|airport| airport.entry.at).collect();
    budget.spend(terminals.len() * marks.len() * DISTANCE_STEPS)?;
    terminals.sort_by_cached_key(|at| Reverse(terminal_rank(&places[*at], &marks)));
    for airport in airports {
        budget.spend(terminals.len() * DISTANCE_STEPS)?;
        let (entry, field) = (places[airport].entry.clone(), bounds(&places[airport].outline));
        let is_own = |at: GeoPoint| match field {
            Some([low, high]) => {
                (low.lat()..=high.lat()).contains(&at.lat()) && (low.lon()..=high.lon()).contains(&at.lon())
            }
            None => at.distance_m(entry.at) <= TERMINAL_RADIUS_M,
        };
        let middle = |place: &PlaceDraft| point_of(&place.outline).unwrap_or(place.entry.at);
        budget.spend(terminals.iter().map(|at| places[*at].outline.len() * POINT_STEPS).sum())?;
        let own: Vec<usize> = terminals.iter().copied().filter(|at| is_own(middle(&places[*at]))).collect();
        for &terminal in &own {
            budget.spend(PLACE_STEPS + 2 * places[terminal].entry.postal.len())?;
            let terminal = &mut places[terminal].entry;
            terminal.detail.clone_from(&entry.name);
            for code in entry.other_names.iter().filter(|name| name.len() == IATA_LETTERS) {
                terminal.postal = format!("{} {code}", terminal.postal);
            }
        }
        if let Some(&main) = own.first() {
            let (at, outline, entrance) =
                (places[main].entry.at, places[main].outline.clone(), places[main].entrance);
            let airport = &mut places[airport];
            (airport.entry.at, airport.outline, airport.entrance) = (at, outline, entrance);
        }
    }
    Ok(())
}
