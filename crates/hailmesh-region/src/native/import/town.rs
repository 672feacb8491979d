//! An extract as tiles to draw, roads to drive on and places to find.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{self, BufReader, Read};
use std::path::Path;

use hailmesh_osm::{Element, Members, PbfError, Tags, tag, try_read};
use hailmesh_places::Entry;
use hailmesh_roads::{Builder, Built, Kerbs, Network, NetworkError, Rights, Speeds};
use hailmesh_types::GeoPoint;

use super::access_points::{airfields, move_to_roads, move_to_terminals, point_of};
use super::budget::{Budget, DISTANCE_STEPS, PLACE_STEPS, POINT_STEPS, SHAPE_STEPS};
use super::districts::{Boundary, admin_level, describe, find_towns};
use super::houses::{Houses, Id};
use super::labels::Label;
use super::names::{kind, merged, named, street};
use super::place_draft::PlaceDraft;
use super::sea::{sea, shores};
use super::tiles::{Road, SEGMENT_DEGREES_MAX, Tiles};
use crate::text::inert;
use crate::tiles::MapPoint;
use crate::{EXTRACT_LIMIT, POINTS_MAX, RegionError};

/// The content of a map.
#[derive(Debug, Default)]
pub(crate) struct Town {
    pub(crate) tiles: Tiles,
    pub(crate) places: Vec<Entry>,
    /// The least and greatest latitude and longitude.
    pub(crate) corners: Option<(GeoPoint, GeoPoint)>,
}

/// What must be known of an extract before it is drawn.
#[derive(Default)]
struct ExtractIndex {
    points: usize,
    /// Whether points follow ways, as in extracts that were joined.
    is_mixed: bool,
    /// The ways that areas with several outlines are made of.
    wanted: BTreeSet<i64>,
}

/// What an extract holds while it is read.
struct TownBuilder {
    town: Town,
    budget: Budget,
    roads: Builder,
    houses: Houses,
    places: Drafts,
    boundaries: Vec<Boundary>,
    /// The points that are main entrances.
    entrances: BTreeSet<i64>,
    /// By id.
    points: Vec<(i64, GeoPoint)>,
    is_sorted: bool,
    wanted: BTreeSet<i64>,
    outlines: BTreeMap<i64, Vec<i64>>,
    shores: Vec<Vec<i64>>,
    /// Whether a road leaps too far to be drawn.
    has_leaps: bool,
    /// The points that roads name, and those of them that the extract has.
    road_points: usize,
    known_road_points: usize,
}

/// Where an extract is.
#[derive(Clone, Copy)]
pub(crate) enum Extract<'a> {
    File(&'a Path),
    Memory(&'a [u8]),
}

impl Extract<'_> {
    fn size(self) -> io::Result<u64> {
        match self {
            Self::File(path) => Ok(std::fs::metadata(path)?.len()),
            Self::Memory(bytes) => Ok(bytes.len() as u64),
        }
    }

    /// Reads the extract once.
    fn pass(
        self,
        each: &mut dyn FnMut(Element<'_>, Members<'_>) -> io::Result<()>,
    ) -> Result<(), RegionError> {
        let reader: Box<dyn Read> = match self {
            Self::File(path) => Box::new(File::open(path)?.take(EXTRACT_LIMIT.bytes())),
            Self::Memory(bytes) => Box::new(bytes),
        };
        Ok(try_read(BufReader::new(reader), each)?)
    }
}

impl ExtractIndex {
    /// Keeps no points, so that an extract with too many is refused before it fills the memory.
    fn of(extract: Extract<'_>, budget: &mut Budget) -> Result<Self, RegionError> {
        let (mut survey, mut has_ways) = (Self::default(), false);
        let read = extract.pass(&mut |element, _| {
            match element {
                Element::Place { .. } if survey.points > POINTS_MAX => {
                    return Err(io::ErrorKind::FileTooLarge.into());
                }
                Element::Place { .. } => {
                    survey.points += 1;
                    survey.is_mixed |= has_ways;
                }
                Element::Way { .. } => has_ways = true,
                Element::Relation { ways, tags }
                    if area(tags).is_some() || is_place(tags) || admin_level(tags).is_some() =>
                {
                    budget.spend(ways.len() * 2 * POINT_STEPS)?;
                    survey.wanted.extend(ways.iter().map(|(id, _)| *id));
                }
                Element::Relation { .. } => {}
            }
            Ok(())
        });
        if survey.points > POINTS_MAX { Err(RegionError::TooLarge) } else { read.map(|()| survey) }
    }
}

/// The places that were read so far.
#[derive(Default)]
struct Drafts(Vec<PlaceDraft>);

impl Drafts {
    fn keep(
        &mut self,
        places: impl IntoIterator<Item: Into<PlaceDraft>>,
        budget: &mut Budget,
    ) -> io::Result<()> {
        for place in places {
            let place: PlaceDraft = place.into();
            let Entry { name, kind, detail, postal, other_names, .. } = &place.entry;
            let texts = [name, kind, detail, postal, &place.town].into_iter().chain(other_names);
            budget.spend(
                PLACE_STEPS + 2 * texts.map(String::len).sum::<usize>() + place.outline.len() * POINT_STEPS,
            )?;
            self.0.push(place);
        }
        Ok(())
    }
}

impl Town {
    /// Reads the file twice: relations come last, and say which ways are their outlines. If points follow
    /// ways, it reads them first, in a pass of their own.
    pub(crate) fn read(
        extract: Extract<'_>,
        speeds: &Speeds,
        rights: Rights,
    ) -> Result<(Self, Result<Built, NetworkError>), RegionError> {
        let bytes = extract.size()?;
        EXTRACT_LIMIT.check(bytes).map_err(PbfError::Io)?;
        let mut budget = Budget::of(bytes);
        let ExtractIndex { points, is_mixed, wanted } = ExtractIndex::of(extract, &mut budget)?;
        let mut reading = TownBuilder {
            town: Self::default(),
            budget,
            roads: Builder::new(rights),
            houses: Houses::default(),
            places: Drafts::default(),
            boundaries: Vec::new(),
            entrances: BTreeSet::new(),
            points: Vec::with_capacity(points),
            is_sorted: false,
            wanted,
            outlines: BTreeMap::new(),
            shores: Vec::new(),
            has_leaps: false,
            road_points: 0,
            known_road_points: 0,
        };
        if is_mixed {
            extract.pass(&mut |element, _| match element {
                Element::Place { id, lat, lon, tags } => reading.point(id, lat, lon, tags),
                Element::Way { id, refs, .. } => reading.outline(id, refs),
                Element::Relation { .. } => Ok(()),
            })?;
        }
        extract.pass(&mut |element, points| match element {
            Element::Place { .. } if is_mixed => Ok(()),
            Element::Place { id, lat, lon, tags } => reading.point(id, lat, lon, tags),
            Element::Way { id, refs, tags } => {
                reading.outline(id, refs).and_then(|()| reading.way(id, refs, tags))
            }
            Element::Relation { ways, tags } => reading.relation(ways, points, tags),
        })?;
        if 2 * reading.known_road_points < reading.road_points {
            return Err(PbfError::MissingPoints.into());
        }
        if reading.town.tiles.0.is_empty() {
            let what = format!(
                "it has no streets: the points of its roads are farther apart than the limit of {SEGMENT_DEGREES_MAX} degrees"
            );
            let leaps = PbfError::Io(io::Error::new(io::ErrorKind::InvalidData, what));
            return Err(if reading.has_leaps { leaps.into() } else { RegionError::Empty });
        }
        let mut roads = std::mem::take(&mut reading.roads);
        reading.sort();
        roads.mark_aprons(&airfields(&reading.places.0), &|id| reading.position(id));
        let roads = roads.finish(&|id| reading.position(id), speeds);
        let town = reading.finish(roads.as_ref().ok().map(|roads| &roads.network)).map_err(PbfError::Io)?;
        Ok((town, roads))
    }
}

impl TownBuilder {
    fn finish(mut self, roads: Option<&Network>) -> io::Result<Town> {
        self.sea()?;
        let Self { mut town, mut budget, places: Drafts(mut places), boundaries, .. } = self;
        move_to_terminals(&mut places, &mut budget)?;
        if let Some(roads) = roads {
            move_to_roads(&mut places, &Kerbs::of(roads), &mut budget)?;
        }
        find_towns(&mut places, boundaries, &mut budget)?;
        places = merged(places, &mut budget)?;
        describe(&mut places, &mut budget)?;
        for label in places.iter().filter_map(Label::of) {
            town.tiles.label(&label, &mut budget)?;
        }
        Ok(Town { places: places.into_iter().map(|place| place.entry).collect(), ..town })
    }

    fn point(&mut self, id: i64, lat: i64, lon: i64, tags: Tags<'_>) -> io::Result<()> {
        let e7 = i32::try_from(lat).ok().zip(i32::try_from(lon).ok());
        let Some(at) = e7.and_then(|(lat, lon)| GeoPoint::from_e7(lat, lon).ok()) else { return Ok(()) };
        self.points.push((id, at));
        let (low, high) = self.town.corners.unwrap_or((at, at));
        let corner = |lat, lon| GeoPoint::from_e7(lat, lon).unwrap_or(at);
        self.town.corners = Some((
            corner(low.lat_e7().min(at.lat_e7()), low.lon_e7().min(at.lon_e7())),
            corner(high.lat_e7().max(at.lat_e7()), high.lon_e7().max(at.lon_e7())),
        ));
        self.roads.point(id, tags);
        if tag(tags, "entrance") == Some("main") {
            self.budget.spend(2 * POINT_STEPS)?;
            self.entrances.insert(id);
        }
        self.name(Some(Id::Point(id)), tags, at, &[])
    }

    /// Keeps a thing by its name and by its address. Only an area has an outline.
    fn name(&mut self, id: Option<Id>, tags: Tags<'_>, at: GeoPoint, outline: &[i64]) -> io::Result<()> {
        if tags.is_empty() {
            return Ok(());
        }
        if tag(tags, "addr:housenumber").is_some() {
            self.budget.spend(SHAPE_STEPS)?;
        }
        if let Some(mut place) = named(tags, at) {
            place.entrance =
                outline.iter().find(|id| self.entrances.contains(*id)).and_then(|id| self.position(*id));
            place.outline = outline.iter().filter_map(|id| self.position(*id)).collect();
            self.places.keep([place], &mut self.budget)?;
        }
        self.places.keep(self.houses.take(id, tags, at), &mut self.budget)
    }

    fn sort(&mut self) {
        if !std::mem::replace(&mut self.is_sorted, true) {
            self.points.sort_unstable_by_key(|(id, _)| *id);
        }
    }

    fn position(&self, id: i64) -> Option<GeoPoint> {
        self.points.binary_search_by_key(&id, |(id, _)| *id).ok().map(|at| self.points[at].1)
    }

    fn line(&mut self, refs: &[i64]) -> Vec<GeoPoint> {
        self.sort();
        refs.iter().filter_map(|id| self.position(*id)).collect()
    }

    /// Keeps a way that an area is made of.
    fn outline(&mut self, id: i64, refs: &[i64]) -> io::Result<()> {
        if self.wanted.contains(&id) {
            self.budget.spend(refs.len() * POINT_STEPS)?;
            self.outlines.insert(id, refs.to_vec());
        }
        Ok(())
    }

    fn way(&mut self, id: i64, refs: &[i64], tags: Tags<'_>) -> io::Result<()> {
        if tags.is_empty() {
            return Ok(());
        }
        self.budget.spend(refs.len() * POINT_STEPS)?;
        if self.roads.way(id, refs, tags) {
            self.budget.spend(SHAPE_STEPS + refs.len() * 4 * POINT_STEPS)?;
        }
        self.places.keep(self.houses.in_row(refs, tags), &mut self.budget)?;
        if tag(tags, "natural") == Some("coastline") {
            self.budget.spend(SHAPE_STEPS + refs.len() * 2 * POINT_STEPS)?;
            self.shores.push(refs.to_vec());
        }
        let line = self.line(refs);
        if tag(tags, "highway").is_some() {
            self.road_points += refs.len();
            self.known_road_points += line.len();
        }
        let Some(middle) = line.get(line.len() / 2).copied() else { return Ok(()) };
        let spots = || line.iter().copied().map(MapPoint::of).collect::<Vec<_>>();
        let is_closed = refs.len() > 3 && refs.first() == refs.last();
        if let Some(class) = road(tags).filter(|_| line.len() > 1) {
            let name = inert(tag(tags, "name").unwrap_or_default());
            let number = inert(tag(tags, "ref").and_then(|all| all.split(';').next()).unwrap_or_default());
            let is_forward = one_way(tags).filter(|_| (1..7).contains(&class));
            let road = Road { class, name: &name, number: &number, is_one_way: is_forward.is_some() };
            let mut spots = spots();
            if is_forward == Some(false) {
                spots.reverse();
            }
            for stretch in spots.chunk_by(MapPoint::reaches) {
                self.has_leaps |= stretch.len() < line.len();
                self.town.tiles.road(road, stretch, &mut self.budget)?;
            }
            if !name.is_empty() && (1..7).contains(&class) {
                self.places.keep([street(&name, tags, middle)], &mut self.budget)?;
            }
        } else if let Some(kind) = area(tags).filter(|_| is_closed) {
            self.town.tiles.area(kind, &[spots()], &mut self.budget)?;
        }
        match point_of(&line).filter(|_| is_closed) {
            Some(at) => self.name(Some(Id::Way(id)), tags, at, refs),
            None => self.name(Some(Id::Way(id)), tags, middle, &[]),
        }
    }

    fn sea(&mut self) -> io::Result<()> {
        let Some((low, high)) = self.town.corners.map(|(low, high)| (MapPoint::of(low), MapPoint::of(high)))
        else {
            return Ok(());
        };
        let shores = shores(std::mem::take(&mut self.shores));
        let point = |point| (MapPoint::of(point).x, MapPoint::of(point).y);
        let shores: Vec<Vec<_>> =
            shores.iter().map(|shore| self.line(shore).into_iter().map(point).collect()).collect();
        // Each open shore looks for its successor among all others, by its distances from the four edges.
        let open = shores.iter().filter(|shore| shore.len() > 2 && shore.first() != shore.last()).count();
        self.budget.spend(open.saturating_mul(open).saturating_mul(4 * DISTANCE_STEPS))?;
        let outlines = sea(shores, [low.x, high.y, high.x, low.y]);
        let spots = |ring: Vec<_>| ring.into_iter().map(|(x, y)| MapPoint { x, y }).collect();
        let rings: Vec<Vec<MapPoint>> = outlines.into_iter().map(spots).collect();
        self.town.tiles.area("water", &rings, &mut self.budget)
    }

    fn relation(&mut self, ways: Members<'_>, points: Members<'_>, tags: Tags<'_>) -> io::Result<()> {
        if self.roads.relation(ways, points, tags) {
            self.budget.spend(ways.len() * ways.len() * SHAPE_STEPS)?;
        }
        self.places.keep(self.houses.of_street(ways, points, tags), &mut self.budget)?;
        if is_place(tags) {
            let mut outline = Vec::new();
            for piece in
                ways.iter().filter(|way| way.1 != "inner").filter_map(|way| self.outlines.get(&way.0))
            {
                self.budget.spend(piece.len() * 2 * POINT_STEPS)?;
                outline.extend(piece);
            }
            self.sort();
            let centre = points.iter().find(|point| ["admin_centre", "label"].contains(&point.1));
            if let Some(at) = centre.and_then(|(id, _)| self.position(*id)) {
                self.name(None, tags, at, &[])?;
            } else if let Some(at) = point_of(&self.line(&outline)) {
                self.name(None, tags, at, &outline)?;
            }
        }
        if let Some(level) = admin_level(tags) {
            self.boundary(level, ways)?;
        }
        area(tags).map_or(Ok(()), |kind| self.multipolygon(kind, ways))
    }

    /// Keeps a boundary, unless the extract has cut it.
    fn boundary(&mut self, level: u8, ways: Members<'_>) -> io::Result<()> {
        self.sort();
        let (mut lines, mut loose_ends) = (Vec::new(), BTreeSet::new());
        for (id, _) in ways {
            let Some(refs) = self.outlines.get(id) else { return Ok(()) };
            self.budget.spend(SHAPE_STEPS + refs.len() * 2 * POINT_STEPS)?;
            let Some(line) = refs.iter().map(|id| self.position(*id)).collect() else { return Ok(()) };
            lines.push(line);
            for end in refs.first().into_iter().chain(refs.last()) {
                if !loose_ends.remove(end) {
                    loose_ends.insert(*end);
                }
            }
        }
        if loose_ends.is_empty() {
            self.boundaries.push(Boundary { level, lines });
        }
        Ok(())
    }

    /// An area with holes, or one whose outline has several pieces.
    fn multipolygon(&mut self, kind: &'static str, ways: Members<'_>) -> io::Result<()> {
        let (outer, holes) = (self.rings(ways, false)?, self.rings(ways, true)?);
        for ring in outer {
            self.budget.spend(holes.len())?;
            let (low, high) = corners(&ring);
            let is_within =
                |at: &MapPoint| (low.x..=high.x).contains(&at.x) && (low.y..=high.y).contains(&at.y);
            let own = holes.iter().filter(|hole| hole.get(hole.len() / 2).is_some_and(is_within));
            let rings: Vec<Vec<MapPoint>> = std::iter::once(ring).chain(own.cloned()).collect();
            self.town.tiles.area(kind, &rings, &mut self.budget)?;
        }
        Ok(())
    }

    /// The outer rings of a relation, or its holes.
    fn rings(&mut self, ways: &[(i64, &str)], is_hole: bool) -> io::Result<Vec<Vec<MapPoint>>> {
        let of_role = ways.iter().filter(|(_, role)| (*role == "inner") == is_hole);
        let pieces: Vec<&Vec<i64>> = of_role.filter_map(|(id, _)| self.outlines.get(id)).collect();
        let points: usize = pieces.iter().map(|piece| piece.len()).sum();
        // Each open piece looks for its successor among all others.
        let open = pieces.iter().filter(|piece| piece.first() != piece.last()).count();
        self.budget.spend(
            points.saturating_mul(2 * POINT_STEPS).saturating_add(open.saturating_mul(pieces.len())),
        )?;
        let rings = joined(pieces.into_iter().cloned().collect());
        Ok(rings.iter().map(|ring| self.line(ring).into_iter().map(MapPoint::of).collect()).collect())
    }
}

/// Whether a relation is an area with a name or an address.
fn is_place(tags: Tags<'_>) -> bool {
    matches!(tag(tags, "type"), Some("multipolygon" | "site" | "boundary"))
        && (kind(tags).is_some() || tag(tags, "addr:housenumber").is_some())
}

/// The north-west and the south-east corner around a ring.
fn corners(ring: &[MapPoint]) -> (MapPoint, MapPoint) {
    ring.iter().fold((MapPoint { x: 1.0, y: 1.0 }, MapPoint { x: 0.0, y: 0.0 }), |(low, high), at| {
        (
            MapPoint { x: low.x.min(at.x), y: low.y.min(at.y) },
            MapPoint { x: high.x.max(at.x), y: high.y.max(at.y) },
        )
    })
}

/// Joins pieces of outlines at their ends. What does not close is left out: the extract was cut there.
fn joined(mut pieces: Vec<Vec<i64>>) -> Vec<Vec<i64>> {
    let mut rings = Vec::new();
    while let Some(mut ring) = pieces.pop() {
        while ring.first() != ring.last() {
            let end = ring.last();
            let next = pieces.iter().position(|piece| piece.first() == end || piece.last() == end);
            let Some(next) = next else { break };
            let mut piece = pieces.swap_remove(next);
            if piece.first() != end {
                piece.reverse();
            }
            ring.extend(piece.into_iter().skip(1));
        }
        if ring.len() > 3 && ring.first() == ring.last() {
            rings.push(ring);
        }
    }
    rings
}

/// The class of a road or railway.
fn road(tags: Tags<'_>) -> Option<u8> {
    if let Some("rail" | "light_rail" | "subway" | "tram") = tag(tags, "railway") {
        return tag(tags, "tunnel").is_none().then_some(7);
    }
    if tag(tags, "area") == Some("yes") {
        return None;
    }
    let class = tag(tags, "highway")?;
    Some(match class.strip_suffix("_link").unwrap_or(class) {
        "motorway" | "trunk" => 6,
        "primary" => 5,
        "secondary" => 4,
        "tertiary" => 3,
        "residential" | "unclassified" | "living_street" | "road" => 2,
        "service" | "pedestrian" => 1,
        "footway" | "path" | "cycleway" | "steps" | "track" | "bridleway" => 0,
        _ => return None,
    })
}

/// Of a one-way street, whether it is driven in the order of its points. Exemptions are not drawn.
fn one_way(tags: Tags<'_>) -> Option<bool> {
    let is_implied = matches!(tag(tags, "junction"), Some("roundabout" | "circular"))
        || matches!(tag(tags, "highway"), Some("motorway" | "motorway_link"));
    match tag(tags, "oneway") {
        Some("yes" | "true" | "1") => Some(true),
        Some("-1" | "reverse") => Some(false),
        Some(_) => None,
        None => is_implied.then_some(true),
    }
}

fn area(tags: Tags<'_>) -> Option<&'static str> {
    let is = |key: &str, values: &[&str]| tag(tags, key).is_some_and(|value| values.contains(&value));
    if is("natural", &["water", "bay"]) || is("waterway", &["riverbank", "dock"]) {
        Some("water")
    } else if tag(tags, "building").is_some_and(|value| value != "no") {
        Some("building")
    } else if is("leisure", &["park", "garden", "golf_course", "nature_reserve", "pitch"])
        || is("landuse", &["forest", "grass", "meadow", "cemetery", "recreation_ground", "village_green"])
        || is("natural", &["wood", "scrub", "heath", "grassland"])
    {
        Some("green")
    } else {
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn outlines_are_joined_whichever_way_their_pieces_run() {
        let rings = joined(vec![vec![1, 2, 3], vec![1, 5, 4], vec![3, 4], vec![7, 8]]);
        assert_eq!(rings.len(), 1);
        assert_eq!(rings[0].len(), 6);
    }
}
