//! A road network as it is stored: links between junctions, and the turns that are forbidden.

use std::ops::Range;

use hailmesh_types::GeoPoint;

use crate::Vehicles;
use crate::casts::number;
use crate::label::{Label, UNLABELLED};
use crate::plane::{bearing_along, turn_angle};
use crate::profile::{JunctionRules, Profile, Rotation};
use crate::restricted::Restricted;
use crate::times::TimeModel;

/// Maximum number of links of a network. A town of a million people has about 100,000.
pub const LINKS_MAX: usize = 2_000_000;
/// Maximum number of points of all links.
pub(crate) const POINTS_MAX: usize = 15_000_000;
/// Maximum number of turns for each link, and for a small network beyond those. They grow with the square of the roads at a
/// junction.
const TURNS_PER_LINK: u64 = 10;
const EXTRA_TURNS: u64 = 1_000_000;

/// Why a network cannot be made or read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum NetworkError {
    /// No vehicle can drive anywhere.
    #[error("it has no roads for cars or motorbikes")]
    NoRoads,
    /// It would not fit the memory of a small machine.
    #[error(
        "its roads are beyond the limit of {} million links, {} million points or {TURNS_PER_LINK} turns a link",
        LINKS_MAX / 1_000_000,
        POINTS_MAX / 1_000_000
    )]
    TooLarge,
    /// The bytes are no network of this version.
    #[error("its roads are damaged, or come from a newer version")]
    Unreadable,
}

/// A piece of road between two junctions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Link {
    /// The junctions at its first and last point.
    pub(crate) ends: [u32; 2],
    /// Its points in [`Network::points`], at least two.
    pub(crate) shape: Range<u32>,
    pub(crate) profile: Profile,
    /// The typical speed in each direction; 0 if it is not known.
    pub(crate) typical_kmh: [u8; 2],
}

/// A link in one direction.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Edge(pub(crate) u32);

impl Edge {
    /// The link as it was drawn, and against that.
    pub(crate) const fn both(link: u32) -> [Self; 2] {
        [Self(2 * link), Self(2 * link + 1)]
    }

    pub(crate) const fn index(self) -> usize {
        self.0 as usize
    }

    pub(crate) const fn link(self) -> u32 {
        self.0 / 2
    }

    /// 0 as the link was drawn, 1 against that.
    pub(crate) const fn direction(self) -> usize {
        self.index() % 2
    }

    pub(crate) const fn reversed(self) -> Self {
        Self(self.0 ^ 1)
    }
}

/// A turn restriction.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Restriction {
    /// At least two edges in a row.
    pub(crate) edges: Vec<Edge>,
    /// Whether the last edge is the only way on; otherwise it is forbidden.
    pub(crate) is_only: bool,
    pub(crate) vehicles: Vehicles,
}

/// The roads of a town.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Network {
    pub(crate) links: Vec<Link>,
    pub(crate) points: Vec<GeoPoint>,
    /// For each junction, who cannot pass it.
    pub(crate) barriers: Vec<Vehicles>,
    /// For each junction; empty in a network without labels or without an appendix.
    pub(crate) junction_rules: Vec<JunctionRules>,
    pub(crate) restrictions: Vec<Restriction>,
    pub(crate) labels: Vec<Label>,
    /// For each link; empty in a network without labels.
    pub(crate) label_numbers: Vec<u32>,
    /// For each link, how far it is a country road; empty in a network that is stored without this column.
    pub(crate) country_percents: Vec<u8>,
    pub(crate) times: Option<TimeModel>,
}

impl Network {
    /// The length of all roads, metres.
    #[must_use]
    pub fn length_m(&self) -> f64 {
        (0..number(self.links.len())).map(|link| length_m(self.shape(link))).sum()
    }

    /// Whether any street has a typical speed.
    #[must_use]
    pub fn has_speeds(&self) -> bool {
        self.links.iter().any(|link| link.typical_kmh != [0, 0])
    }

    /// The same roads without typical speeds.
    #[must_use]
    pub fn without_speeds(mut self) -> Self {
        // A model corrects only the routes that it was fitted to.
        if self.has_speeds() {
            self.times = None;
        }
        self.links.iter_mut().for_each(|link| link.typical_kmh = [0, 0]);
        self
    }

    /// The town's recorded times, if the map is fitted.
    #[must_use]
    pub const fn times(&self) -> Option<&TimeModel> {
        self.times.as_ref()
    }

    /// Replaces the recorded times of these roads.
    #[must_use]
    pub fn with_times(self, times: Option<TimeModel>) -> Self {
        Self { times, ..self }
    }

    /// The position of the junction at which an edge begins.
    pub(crate) fn start(&self, edge: Edge) -> GeoPoint {
        let shape = self.shape(edge.link());
        shape[edge.direction() * (shape.len() - 1)]
    }

    pub(crate) fn link(&self, link: u32) -> &Link {
        &self.links[link as usize]
    }

    pub(crate) fn label(&self, link: u32) -> &Label {
        self.label_numbers
            .get(link as usize)
            .and_then(|at| self.labels.get(*at as usize))
            .unwrap_or(&UNLABELLED)
    }

    /// Whether its roundabouts run clockwise. Extracts rarely name the side of traffic.
    pub(crate) fn is_left_hand(&self) -> bool {
        let bearing = |ends: &[GeoPoint]| bearing_along(ends.iter().copied(), 1.0);
        let circles = (0..number(self.links.len())).filter(|link| self.label(*link).is_roundabout);
        let bends = circles.flat_map(|link| self.shape(link).windows(3));
        let minis = self.junction_rules.iter().map(|rules| match rules.mini_roundabout {
            Some(Rotation::Clockwise) => 360.0,
            Some(Rotation::Anticlockwise) => -360.0,
            _ => 0.0,
        });
        bends.map(|bend| turn_angle(bearing(bend), bearing(&bend[1..]))).chain(minis).sum::<f64>() > 0.0
    }

    pub(crate) fn shape(&self, link: u32) -> &[GeoPoint] {
        let Range { start, end } = self.link(link).shape;
        &self.points[start as usize..end as usize]
    }

    pub(crate) fn edges(&self) -> impl Iterator<Item = Edge> + Clone + use<> {
        (0..2 * number(self.links.len())).map(Edge)
    }

    /// The junction at which an edge begins.
    pub(crate) fn tail(&self, edge: Edge) -> u32 {
        self.link(edge.link()).ends[edge.direction()]
    }

    /// The junction at which an edge ends.
    pub(crate) fn head(&self, edge: Edge) -> u32 {
        self.tail(edge.reversed())
    }

    pub(crate) fn is_barrier(&self, junction: u32) -> bool {
        self.barriers[junction as usize] != 0
    }

    pub(crate) fn open_to(&self, edge: Edge) -> Vehicles {
        self.link(edge.link()).profile.open[edge.direction()]
    }

    /// [`Network::open_to`], and the vehicles for which the edge is private.
    pub(crate) fn usable_by(&self, edge: Edge) -> Vehicles {
        self.link(edge.link()).profile.usable()[edge.direction()]
    }

    pub(crate) fn restricted(&self, edge: Edge) -> Restricted {
        self.link(edge.link()).profile.rules.restricted[edge.direction()]
    }

    pub(crate) fn rules_at(&self, junction: u32) -> JunctionRules {
        self.junction_rules.get(junction as usize).copied().unwrap_or_default()
    }

    /// Refuses a network that is empty, or whose turns would not fit the memory.
    pub(crate) fn within_limits(self) -> Result<Self, NetworkError> {
        let mut degrees = vec![0_u64; self.barriers.len()];
        self.edges().for_each(|edge| degrees[self.tail(edge) as usize] += 1);
        // A sector holds a copy of each edge within a restriction.
        for edge in self
            .restrictions
            .iter()
            .flat_map(|restriction| &restriction.edges[1..restriction.edges.len() - 1])
        {
            self.link(edge.link()).ends.into_iter().for_each(|end| degrees[end as usize] += 1);
        }
        let turns: u64 = degrees.iter().map(|degree| degree * degree).sum();
        match self.links.len() {
            0 => Err(NetworkError::NoRoads),
            links if links > LINKS_MAX || turns > TURNS_PER_LINK * links as u64 + EXTRA_TURNS => {
                Err(NetworkError::TooLarge)
            }
            _ => Ok(self),
        }
    }
}

pub(crate) fn length_m(line: &[GeoPoint]) -> f64 {
    line.array_windows().map(|[before, after]| before.distance_m(*after)).sum()
}
