//! Makes a network from the elements of an extract.

use std::collections::BTreeMap;
use std::ops::Range;

use hailmesh_osm::{Members, Tags, tag};
use hailmesh_types::GeoPoint;
use rstar::RTree;
use rstar::primitives::Rectangle;

use crate::access::Rights;
use crate::casts::number;
use crate::label::{Label, LabelTable, short_text};
use crate::network::{Edge, LINKS_MAX, Link, Network, NetworkError, POINTS_MAX, Restriction};
use crate::profile::{JunctionRules, Profile, has_car_class, whole_kmh};
use crate::restricted::Restricted;
use crate::{Speeds, Vehicle, Vehicles};

/// Points of a road that are farther apart are a mistake in the extract, metres.
const SEGMENT_M_MAX: f64 = 50_000.0;
/// Maximum number of edges of a turn restriction; a longer one is left out.
const RESTRICTION_EDGES_MAX: usize = 32;
/// Maximum number of numbered exits of an extract; further ones have no number.
const EXITS_MAX: usize = 100_000;

/// Collects the roads of an extract. Its elements may come in any order, and more than once.
#[derive(Debug, Default)]
pub struct Builder {
    rights: Rights,
    ways: Vec<Way>,
    labels: LabelTable,
    /// Barriers, gates and mini-roundabouts, with the vehicles that they stop.
    points: BTreeMap<i64, (Vehicles, JunctionRules)>,
    /// The numbers of motorway exits.
    exits: BTreeMap<i64, String>,
    signs: Vec<OsmRestriction>,
}

/// A network, and how well the speeds fitted it.
#[derive(Debug)]
pub struct Built {
    /// The network.
    pub network: Network,
    /// Speeds that belong to one of its roads.
    pub known_speeds: usize,
    /// The other speeds.
    pub unknown_speeds: usize,
}

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Way {
    id: i64,
    refs: Vec<i64>,
    profile: Profile,
    /// In the table of the builder.
    label: u32,
}

/// A turn restriction, by the ids of OpenStreetMap.
#[derive(Debug)]
struct OsmRestriction {
    /// From, via and to.
    ways: Vec<i64>,
    via_point: Option<i64>,
    is_only: bool,
    vehicles: Vehicles,
}

impl Builder {
    /// For vehicles with these rights.
    #[must_use]
    pub fn new(rights: Rights) -> Self {
        Self { rights, ..Self::default() }
    }

    /// Takes a point.
    pub fn point(&mut self, id: i64, tags: Tags<'_>) {
        if tags.is_empty() {
            return;
        }
        let stopped = Vehicle::all_that(|vehicle| self.rights.is_barrier(tags, vehicle));
        let rules = JunctionRules::of(tags, self.rights);
        if stopped != 0 || rules != JunctionRules::default() {
            self.points.insert(id, (stopped, rules));
        }
        if tag(tags, "highway") == Some("motorway_junction") && self.exits.len() < EXITS_MAX {
            self.exits.extend(tag(tags, "ref").map(|number| (id, short_text(number))));
        }
    }

    /// Takes a way, and says whether it is a road.
    pub fn way(&mut self, id: i64, refs: &[i64], tags: Tags<'_>) -> bool {
        let Some(profile) = Profile::of(tags, self.rights) else { return false };
        self.ways.push(Way {
            id,
            refs: refs.to_vec(),
            profile,
            label: self.labels.number_of(&Label::of(tags, profile.one_way())),
        });
        true
    }

    /// Takes a way only if cars may use it, and says whether they may; none if its class is not one for cars.
    pub fn car_way(&mut self, id: i64, refs: &[i64], tags: Tags<'_>) -> Option<bool> {
        let is_for_cars = |profile: Profile| (profile.open[0] | profile.open[1]) & Vehicle::Car.bit() != 0;
        let is_open = Profile::of(tags, self.rights).is_some_and(is_for_cars) && self.way(id, refs, tags);
        has_car_class(tags).then_some(is_open)
    }

    /// The ids of the points of each road that was taken.
    pub fn roads(&self) -> impl ExactSizeIterator<Item = &[i64]> {
        self.ways.iter().map(|way| &way.refs[..])
    }

    /// Whether a point that was taken stops a vehicle.
    #[must_use]
    pub fn is_barrier(&self, id: i64, vehicle: Vehicle) -> bool {
        self.points.get(&id).is_some_and(|(stopped, _)| stopped & vehicle.bit() != 0)
    }

    /// Takes a relation, and says whether it is a turn restriction.
    pub fn relation(&mut self, ways: Members<'_>, points: Members<'_>, tags: Tags<'_>) -> bool {
        let with_role = |members: Members<'_>, role: &str| -> Vec<i64> {
            members.iter().filter(|member| member.1 == role).map(|member| member.0).collect()
        };
        let is_restriction = tag(tags, "type").is_some_and(|kind| kind.starts_with("restriction"));
        if !is_restriction || ways.len() > RESTRICTION_EDGES_MAX {
            return false;
        }
        let (via, via_point) = (with_role(ways, "via"), with_role(points, "via").first().copied());
        for (prefix, is_only) in [("no_", false), ("only_", true)] {
            let vehicles = Vehicle::all_that(|vehicle| {
                restriction(tags, vehicle, self.rights).is_some_and(|value| value.starts_with(prefix))
            });
            if vehicles == 0 || via.is_empty() && via_point.is_none() {
                continue;
            }
            for from in with_role(ways, "from") {
                for to in with_role(ways, "to") {
                    self.signs.push(OsmRestriction {
                        ways: [&[from], &via[..], &[to]].concat(),
                        via_point,
                        is_only,
                        vehicles,
                    });
                }
            }
        }
        true
    }

    /// Takes the private service roads within airfields for aprons, where a ride ends only if no other road is near.
    /// An airfield is given by its south-west and its north-east corner.
    pub fn mark_aprons(&mut self, airfields: &[[GeoPoint; 2]], position: &dyn Fn(i64) -> Option<GeoPoint>) {
        let index = RTree::bulk_load(
            airfields
                .iter()
                .map(|field| field.map(|at| [at.lon(), at.lat()]))
                .map(|[low, high]| Rectangle::from_corners(low, high))
                .collect(),
        );
        for Way { refs, profile, label, .. } in &mut self.ways {
            let is_private = profile.rules.restricted.iter().any(|direction| direction.private != 0);
            if is_private
                && profile.can_stop
                && self.labels.labels[*label as usize].is_service()
                && let Some(middle) = refs.get(refs.len() / 2).and_then(|id| position(*id))
                && index.locate_at_point([middle.lon(), middle.lat()]).is_some()
            {
                profile.can_stop = false;
                profile.rules.is_fallback_stop = true;
            }
        }
    }

    /// Cuts the roads into links. A road ends where `position` does not know one of its points.
    ///
    /// # Errors
    /// When there are no roads, or too many.
    pub fn finish(
        mut self,
        position: &dyn Fn(i64) -> Option<GeoPoint>,
        speeds: &Speeds,
    ) -> Result<Built, NetworkError> {
        self.ways.sort_unstable();
        self.ways.dedup_by(|a, b| (a.id, &a.refs, a.profile) == (b.id, &b.refs, b.profile));
        let mut all: Vec<i64> = self.ways.iter().flat_map(|way| &way.refs).copied().collect();
        all.sort_unstable();
        let shared: Vec<i64> = all.chunk_by(i64::eq).filter_map(|same| same.get(1).copied()).collect();
        drop(all);
        let mut cutter = LinkBuilder {
            builder: &self,
            speeds,
            is_used: vec![false; speeds.len()],
            network: Network::default(),
            labels: LabelTable::default(),
            junctions: BTreeMap::new(),
            links_of: BTreeMap::new(),
        };
        for way in &self.ways {
            cutter.cut(way, &shared, position);
            if cutter.network.links.len() > LINKS_MAX || cutter.network.points.len() > POINTS_MAX {
                return Err(NetworkError::TooLarge);
            }
        }
        let mut restrictions: Vec<_> =
            self.signs.iter().filter_map(|sign| cutter.restriction(sign)).collect();
        restrictions.sort_unstable();
        restrictions.dedup();
        let known_speeds = cutter.is_used.iter().filter(|is_used| **is_used).count();
        let network =
            Network { restrictions, labels: cutter.labels.labels, ..cutter.network }.within_limits()?;
        let network = Network { country_percents: network.find_country_roads(), ..network };
        Ok(Built { network, known_speeds, unknown_speeds: speeds.len() - known_speeds })
    }
}

/// What a turn restriction says to a vehicle, such as `no_left_turn`.
fn restriction<'b>(tags: Tags<'b>, vehicle: Vehicle, rights: Rights) -> Option<&'b str> {
    let mut excepted = tag(tags, "except").unwrap_or_default().split(';');
    let is_excepted = excepted.any(|who| rights.words(vehicle).contains(&who.trim()));
    let addressee = tag(tags, "type").and_then(|kind| kind.strip_prefix("restriction:"));
    let is_addressed = addressee.is_none_or(|who| rights.words(vehicle).contains(&who));
    let value =
        rights.rule(tags, vehicle, "restriction:").or(tag(tags, "restriction").filter(|_| is_addressed));
    // A ban on turning at a red light leaves the turn open.
    value.filter(|value| !is_excepted && !value.ends_with("_on_red"))
}

/// A network while it grows.
struct LinkBuilder<'a> {
    builder: &'a Builder,
    speeds: &'a Speeds,
    /// For each of the speeds.
    is_used: Vec<bool>,
    network: Network,
    /// Numbered anew, so that the order of the extract does not matter.
    labels: LabelTable,
    /// By the ids of points and ways.
    junctions: BTreeMap<i64, u32>,
    links_of: BTreeMap<i64, Range<u32>>,
}

impl LinkBuilder<'_> {
    /// Cuts a way at barriers, gates and mini-roundabouts, and at the points that it shares.
    fn cut(&mut self, way: &Way, shared: &[i64], position: &dyn Fn(i64) -> Option<GeoPoint>) {
        let first = number(self.network.links.len());
        let mut piece: Vec<(i64, GeoPoint)> = Vec::new();
        for &id in &way.refs {
            let point = position(id);
            let goes_on = point.is_some_and(|point| {
                piece.last().is_none_or(|last| last.1.distance_m(point) < SEGMENT_M_MAX)
            });
            if !goes_on {
                self.link(&std::mem::take(&mut piece), way);
            }
            piece.extend(point.map(|point| (id, point)));
            if shared.binary_search(&id).is_ok() || self.builder.points.contains_key(&id) {
                self.link(&piece, way);
                piece.drain(..piece.len().saturating_sub(1));
            }
        }
        self.link(&piece, way);
        self.links_of.insert(way.id, first..number(self.network.links.len()));
    }

    fn link(&mut self, piece: &[(i64, GeoPoint)], way: &Way) {
        let [(first, _), .., (last, _)] = *piece else { return };
        let (ends, mut profile) = ([self.junction(first), self.junction(last)], way.profile);
        let start = number(self.network.points.len());
        self.network.points.extend(piece.iter().map(|(_, point)| *point));
        let typical = [0, 1].map(|direction| self.typical_kmh(piece, direction));
        for (way, kmh) in typical.iter().enumerate() {
            if kmh.is_some_and(|kmh| kmh <= 0.0) {
                (profile.open[way], profile.rules.restricted[way]) = (0, Restricted::default());
            }
        }
        let (shape, typical_kmh) =
            (start..start + number(piece.len()), typical.map(|kmh| kmh.map_or(0, whole_kmh)));
        self.network.links.push(Link { ends, shape, profile, typical_kmh });
        let label = &self.builder.labels.labels[way.label as usize];
        let entry = way.profile.one_way().filter(|_| label.is_ramp && label.exits.is_empty());
        let exits = entry.and_then(|direction| self.builder.exits.get(&[first, last][direction]));
        let numbered = exits.map(|exits| Label { exits: exits.clone(), ..label.clone() });
        self.network.label_numbers.push(self.labels.number_of(numbered.as_ref().unwrap_or(label)));
    }

    fn junction(&mut self, id: i64) -> u32 {
        *self.junctions.entry(id).or_insert_with(|| {
            let (stopped, rules) = self.builder.points.get(&id).copied().unwrap_or_default();
            self.network.barriers.push(stopped);
            self.network.junction_rules.push(rules);
            number(self.network.barriers.len() - 1)
        })
    }

    /// The mean speed over those parts of a link that have one.
    fn typical_kmh(&mut self, piece: &[(i64, GeoPoint)], direction: usize) -> Option<f64> {
        let (mut length, mut time) = (0.0, 0.0);
        for pair in piece.windows(2) {
            let Some((at, kmh)) = self.speeds.find(pair[direction].0, pair[1 - direction].0) else {
                continue;
            };
            self.is_used[at] = true;
            let metres = pair[0].1.distance_m(pair[1].1).max(1.0);
            length += metres;
            time += metres / kmh;
        }
        (length > 0.0).then(|| length / time)
    }

    /// The edges of a way in each direction.
    fn along(&self, way: i64) -> Option<[impl DoubleEndedIterator<Item = Edge> + Clone + use<>; 2]> {
        let Range { start, end } = self.links_of.get(&way).filter(|links| !links.is_empty())?.clone();
        let edges = move |is_forward: bool| {
            (start..end).map(move |link| {
                if is_forward { Edge::both(link)[0] } else { Edge::both(start + end - 1 - link)[1] }
            })
        };
        Some([edges(true), edges(false)])
    }

    /// None if the extract lacks a part of it, or its ways do not meet at their ends.
    fn restriction(&self, sign: &OsmRestriction) -> Option<Restriction> {
        let [from, via @ .., to] = &sign.ways[..] else { return None };
        let via_junction = match sign.via_point {
            Some(id) => Some(*self.junctions.get(&id)?),
            None => None,
        };
        let network = &self.network;
        let next = |way: i64, after: Edge| {
            let follows =
                |edge: Edge| network.tail(edge) == network.head(after) && network.usable_by(edge) != 0;
            self.along(way)?.into_iter().find(|edges| edges.clone().next().is_some_and(follows))
        };
        let from_edges = self.along(*from)?.into_iter().filter_map(|mut edges| edges.next_back());
        let edges = from_edges
            .filter(|edge| network.usable_by(*edge) != 0)
            .filter(|edge| via_junction.is_none_or(|junction| network.head(*edge) == junction))
            .find_map(|first| {
                let mut edges = vec![first];
                for way in via {
                    edges.extend(next(*way, *edges.last()?)?.take(RESTRICTION_EDGES_MAX));
                }
                edges.push(next(*to, *edges.last()?)?.next()?);
                (edges.len() <= RESTRICTION_EDGES_MAX).then_some(edges)
            })?;
        Some(Restriction { edges, is_only: sign.is_only, vehicles: sign.vehicles })
    }
}
