//! The roads of one sector of a map: as they are stored, and as searches read them.
//!
//! A sector has the junctions within it. An *arm* is an end of a link at a junction, and its *twin* is the other
//! end. A link between two sectors is in both. Each junction has a matrix of the turns between its arms. Within a
//! restriction over several links, a vehicle drives on copies of them, which have arms and turns of their own.

use std::ops::Range;

use hailmesh_types::GeoPoint;
use miniz_oxide::inflate::decompress_to_vec_zlib_with_limit;
use serde::{Deserialize, Serialize};

use crate::casts::{number, whole};
use crate::label::{Label, UNLABELLED, set_exits};
use crate::packed::{UNPACKED_BYTES_MAX, take_appendix};
use crate::plane::BoundingBox;
use crate::profile::{LinkRules, Rotation};
use crate::restricted::{PENALTY, Restricted};
use crate::router::SectorKey;
use crate::turns::U_TURN_MS;
use crate::{Vehicle, Vehicles};

/// So many links in a row share a bounding box.
pub(crate) const LINKS_PER_BOX: usize = 16;
/// A turn is a byte: its time in this unit or [`U_TURN_CODE`] in the upper six bits, and its vehicles.
const TURN_UNIT_MS: u16 = 125;
const U_TURN_CODE: u8 = 63;
const TURN_VEHICLES_MASK: u8 = 0b11;

pub(crate) fn turn_byte(ms: u16, vehicles: Vehicles) -> u8 {
    let units = u8::try_from((ms + TURN_UNIT_MS / 2) / TURN_UNIT_MS).unwrap_or(u8::MAX);
    units.min(U_TURN_CODE) << 2 | vehicles
}

/// None if the vehicle must not take the turn.
pub(crate) fn turn_ms(byte: u8, vehicle: Vehicle) -> Option<u32> {
    let ms = if byte >> 2 == U_TURN_CODE { U_TURN_MS } else { u16::from(byte >> 2) * TURN_UNIT_MS };
    (byte & vehicle.bit() != 0).then_some(ms.into())
}

/// A town's traffic slows roads up to the first of these speeds in full, and those from the second on not at all.
const FAST_ROAD_KMH: [f64; 2] = [55.0, 80.0];

/// What an edge counts in the choice of a ride's route. Traffic slows all roads alike here, so that no rider pays for a detour
/// over a motorway.
fn edge_weight(metres: f64, free_kmh: u8, typical_kmh: u8, traffic: Option<f64>) -> u32 {
    let typical = traffic.filter(|_| typical_kmh > 0).map(|traffic| f64::from(typical_kmh) * traffic);
    whole((metres * (3_600.0 / typical.unwrap_or(f64::from(free_kmh)))).ceil())
}

/// The time of an edge in a search, whose result is multiplied by `traffic`. Without it, all roads are empty.
pub(crate) fn edge_ms(
    metres: f64,
    free_kmh: u8,
    typical_kmh: u8,
    country_percent: u8,
    traffic: Option<f64>,
) -> u32 {
    let weight = edge_weight(metres, free_kmh, typical_kmh, traffic);
    let Some(traffic) = traffic.filter(|traffic| typical_kmh == 0 && *traffic > 1.0) else { return weight };
    let [slow_kmh, fast_kmh] = FAST_ROAD_KMH;
    let fast_share = (f64::from(free_kmh) - slow_kmh) / (fast_kmh - slow_kmh);
    let free_share = fast_share.max(f64::from(country_percent) / 100.0).min(1.0);
    weight - whole((f64::from(weight) * free_share * (1.0 - 1.0 / traffic)).floor())
}

/// What a link is. Pairs are for the direction from its first arm, and the other one.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Properties {
    pub(crate) open: [Vehicles; 2],
    /// For whom it is no fragment.
    pub(crate) connected: Vehicles,
    pub(crate) can_stop: bool,
    pub(crate) is_copy: bool,
    pub(crate) free_kmh: u8,
    pub(crate) typical_kmh: [u8; 2],
}

/// A sector as it is stored: in the format of `postcard`, packed with zlib. Links have the order of their first arms.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Columns {
    /// The unit of positions, 1e-7 degrees.
    pub(crate) step_e7: i32,
    /// Of each junction: north and east of the one before.
    pub(crate) positions: Vec<[i32; 2]>,
    /// Its number of arms, and whether it is a barrier.
    pub(crate) junctions: Vec<(u16, bool)>,
    /// Their matrices, with a row for each arm by which one comes.
    pub(crate) turns: Vec<u8>,
    /// Of each link: how many arms after its first one the twin comes; 0 for the next of `foreign_twins`.
    pub(crate) twins: Vec<u32>,
    pub(crate) foreign_twins: Vec<(SectorKey, u32)>,
    pub(crate) properties: Vec<Properties>,
    pub(crate) lengths_dm: Vec<u32>,
    /// How many of its points are no junctions of this sector.
    pub(crate) point_counts: Vec<u32>,
    /// Those points, each from the point of its link before it.
    pub(crate) points: Vec<[i32; 2]>,
    pub(crate) boxes: Vec<BoundingBox>,
    pub(crate) labels: Vec<Label>,
    /// The number of each link's label.
    pub(crate) label_numbers: Vec<u32>,
}

/// Follows the [`Columns`], in which private roads and gates are closed. A stored sector may lack it.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Appendix {
    /// Of each turn that is closed to through traffic: its index, who may take it, and the restriction that it enters.
    pub(crate) turns: Vec<(u32, Vehicles, Restricted)>,
    pub(crate) links: Vec<LinkExtra>,
    /// The direction of traffic at each junction that is a mini-roundabout.
    pub(crate) mini_roundabouts: Vec<Option<Rotation>>,
    /// The exit numbers of the labels.
    pub(crate) exits: String,
    /// How far each link is a country road, percent. These bytes are stored after the rest of the appendix,
    /// and may be absent.
    #[serde(skip)]
    pub(crate) country_percents: Vec<u8>,
}

/// What the [`Appendix`] adds to the [`Properties`] of a link.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub(crate) struct LinkExtra {
    pub(crate) rules: LinkRules,
    /// Who reaches it only by a private road or gate, and who only by any that is closed to through traffic.
    pub(crate) gated: Vehicles,
    pub(crate) enclosed: Vehicles,
}

#[derive(Debug)]
pub(crate) struct Junction {
    pub(crate) at: GeoPoint,
    /// In [`Sector::arms`].
    pub(crate) arms: Range<u32>,
    pub(crate) first_turn: u32,
    pub(crate) is_barrier: bool,
    pub(crate) mini_roundabout: Option<Rotation>,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct Arm {
    pub(crate) junction: u32,
    pub(crate) link: u32,
    pub(crate) is_second: bool,
    /// Its number in the whole map, and its position.
    pub(crate) twin: u32,
    pub(crate) twin_at: GeoPoint,
    /// The time to the twin, and from it.
    pub(crate) ms: [u32; 2],
    /// The [`edge_weight`] to the twin, and from it.
    pub(crate) weights: [u32; 2],
}

#[derive(Debug)]
pub(crate) struct SectorLink {
    /// The numbers of its arms in the whole map.
    pub(crate) arms: [u32; 2],
    shape: Range<u32>,
    /// With private roads open.
    pub(crate) properties: Properties,
    pub(crate) extra: LinkExtra,
}

impl SectorLink {
    /// Whether the link is private in all its directions, or lies behind a private road or gate.
    pub(crate) const fn is_private(&self, vehicle: Vehicle) -> bool {
        let (open, restricted) = (self.properties.open, self.extra.rules.restricted);
        let public = open[0] & !restricted[0].private | open[1] & !restricted[1].private;
        public & !self.extra.gated & vehicle.bit() == 0
    }
}

/// See the module's documentation.
#[derive(Debug)]
pub(crate) struct Sector {
    /// The number of its first arm in the whole map.
    pub(crate) first_arm: u32,
    pub(crate) junctions: Vec<Junction>,
    pub(crate) arms: Vec<Arm>,
    /// The byte of each turn, and the restriction whose penalty it has.
    turns: Vec<(u8, Restricted)>,
    pub(crate) links: Vec<SectorLink>,
    pub(crate) boxes: Vec<BoundingBox>,
    points: Vec<GeoPoint>,
    labels: Vec<Label>,
    label_numbers: Vec<u32>,
}

impl Sector {
    /// None unless every index is valid. `arms_of` gives the numbers of a sector's arms in the whole map.
    pub(crate) fn read(
        bytes: &[u8],
        own: Range<u32>,
        arms_of: impl Fn(SectorKey) -> Option<Range<u32>>,
        traffic: Option<f64>,
    ) -> Option<Self> {
        let bytes = decompress_to_vec_zlib_with_limit(bytes, UNPACKED_BYTES_MAX).ok()?;
        let (stored, rest): (Columns, _) = postcard::take_from_bytes(&bytes).ok()?;
        let (mut appendix, rest): (Appendix, _) = take_appendix(rest)?;
        (appendix.country_percents, _) = take_appendix(rest)?;
        let (junctions, mut arms) = stored.read_junctions().filter(|(_, arms)| arms.len() == own.len())?;
        let mut links = Vec::with_capacity(stored.twins.len());
        let mut points = Vec::with_capacity(stored.points.len() + 2 * stored.twins.len());
        let (mut steps, mut foreign_twins) = (stored.points.iter(), stored.foreign_twins.iter());
        for (index, first) in own.clone().enumerate() {
            if arms[index].is_second {
                continue;
            }
            let (at, start) = (links.len(), points.len());
            let (properties, metres) =
                (*stored.properties.get(at)?, f64::from(*stored.lengths_dm.get(at)?) / 10.0);
            let link = number(at);
            let country = appendix.country_percents.get(at).copied().unwrap_or_default();
            let ms =
                properties.typical_kmh.map(|kmh| edge_ms(metres, properties.free_kmh, kmh, country, traffic));
            let weights =
                properties.typical_kmh.map(|kmh| edge_weight(metres, properties.free_kmh, kmh, traffic));
            points.push(junctions[arms[index].junction as usize].at);
            for _ in 0..*stored.point_counts.get(at)? {
                points.push(stored.moved(*points.last()?, *steps.next()?)?);
            }
            let twin = match *stored.twins.get(at)? {
                0 => foreign_twins.next().and_then(|(key, arm)| arms_of(*key)?.nth(*arm as usize))?,
                later => {
                    let second = arms.get_mut(index.checked_add(later as usize)?)?;
                    let (twin_at, ms) = (points[start], [ms[1], ms[0]]);
                    let weights = [weights[1], weights[0]];
                    *second = Arm { link, is_second: true, twin: first, twin_at, ms, weights, ..*second };
                    points.push(junctions[second.junction as usize].at);
                    first + later
                }
            };
            arms[index] = Arm { link, twin, twin_at: *points.last()?, ms, weights, ..arms[index] };
            links.push(SectorLink {
                arms: [first, twin],
                shape: number(start)..number(points.len()),
                properties,
                extra: LinkExtra::default(),
            });
        }
        let Columns { turns, boxes, labels, label_numbers, .. } = stored;
        let turns = turns.into_iter().map(|byte| (byte, Restricted::default())).collect();
        let mut sector = Self {
            first_arm: own.start,
            junctions,
            arms,
            turns,
            links,
            boxes,
            points,
            labels,
            label_numbers,
        };
        sector.apply(appendix)?;
        sector.penalise_u_turns();
        Some(sector)
    }

    fn apply(&mut self, appendix: Appendix) -> Option<()> {
        for (at, vehicles, enters) in appendix.turns {
            let turn = self.turns.get_mut(at as usize)?;
            *turn = (turn.0 | vehicles & TURN_VEHICLES_MASK, enters);
        }
        for (link, extra) in self.links.iter_mut().zip(appendix.links) {
            link.properties.open =
                [0, 1].map(|way| link.properties.open[way] | extra.rules.restricted[way].private);
            link.extra = extra;
        }
        for (junction, rotation) in self.junctions.iter_mut().zip(appendix.mini_roundabouts) {
            junction.mini_roundabout = rotation;
        }
        set_exits(&mut self.labels, &appendix.exits);
        Some(())
    }

    /// Gives a penalty to each U-turn that is at no turning place. A ban could cut roads off. The penalties are not
    /// stored, so every map gets them.
    fn penalise_u_turns(&mut self) {
        let is_u_turn = |byte: u8| byte >> 2 == U_TURN_CODE;
        for index in 0..number(self.arms.len()) {
            let entry = ArmRef { sector: self, index };
            let Junction { arms, first_turn, .. } = entry.junction();
            let start = *first_turn as usize + (index - arms.start) as usize * arms.len();
            if let Some(exit) = self.turns[start..][..arms.len()].iter().position(|turn| is_u_turn(turn.0)) {
                let vehicles = Vehicle::all_that(|vehicle| !entry.is_turning_place(vehicle));
                self.turns[start + exit].1.destination |= vehicles;
            }
        }
    }

    pub(crate) fn shape(&self, link: &SectorLink) -> &[GeoPoint] {
        &self.points[link.shape.start as usize..link.shape.end as usize]
    }
}

impl Columns {
    fn moved(&self, from: GeoPoint, steps: [i32; 2]) -> Option<GeoPoint> {
        let [north, east] = steps.map(|steps| steps.wrapping_mul(self.step_e7));
        GeoPoint::from_e7(from.lat_e7().wrapping_add(north), from.lon_e7().wrapping_add(east)).ok()
    }

    /// The junctions, and their arms without links.
    fn read_junctions(&self) -> Option<(Vec<Junction>, Vec<Arm>)> {
        let mut junctions = Vec::with_capacity(self.junctions.len());
        let mut arms = Vec::with_capacity(2 * self.twins.len());
        let (mut at, mut first_turn) = (GeoPoint::from_e7(0, 0).ok()?, 0_u32);
        for (junction, (steps, &(degree, is_barrier))) in
            (0..).zip(self.positions.iter().zip(&self.junctions))
        {
            at = self.moved(at, *steps)?;
            let (first, degree) = (number(arms.len()), u32::from(degree));
            junctions.push(Junction {
                at,
                arms: first..first + degree,
                first_turn,
                is_barrier,
                mini_roundabout: None,
            });
            first_turn =
                first_turn.checked_add(degree * degree).filter(|end| *end <= number(self.turns.len()))?;
            let arm = Arm {
                junction,
                link: 0,
                is_second: false,
                twin: 0,
                twin_at: at,
                ms: [0; 2],
                weights: [0; 2],
            };
            arms.resize((first + degree) as usize, arm);
        }
        Some((junctions, arms))
    }
}

/// An arm in its sector.
#[derive(Clone, Copy)]
pub(crate) struct ArmRef<'s> {
    pub(crate) sector: &'s Sector,
    pub(crate) index: u32,
}

impl<'s> ArmRef<'s> {
    /// Its number in the whole map.
    pub(crate) const fn id(self) -> u32 {
        self.sector.first_arm + self.index
    }

    pub(crate) fn arm(self) -> &'s Arm {
        &self.sector.arms[self.index as usize]
    }

    pub(crate) fn junction(self) -> &'s Junction {
        &self.sector.junctions[self.arm().junction as usize]
    }

    pub(crate) fn link(self) -> &'s SectorLink {
        &self.sector.links[self.arm().link as usize]
    }

    pub(crate) fn label(self) -> &'s Label {
        let number = self.sector.label_numbers.get(self.arm().link as usize);
        number.and_then(|at| self.sector.labels.get(*at as usize)).unwrap_or(&UNLABELLED)
    }

    pub(crate) fn is_one_way(self, vehicle: Vehicle) -> bool {
        let [forward, backward] = self.link().properties.open;
        (forward ^ backward) & vehicle.bit() != 0
    }

    /// The points from here to the twin.
    pub(crate) fn shape(self) -> impl ExactSizeIterator<Item = GeoPoint> {
        let (shape, is_second) = (self.sector.shape(self.link()), self.arm().is_second);
        (0..shape.len()).map(move |at| shape[if is_second { shape.len() - 1 - at } else { at }])
    }

    /// Whether a vehicle that arrives by this arm is at a junction, a mini-roundabout or the end of the public road.
    /// A point where a road only changes its tags or divides into carriageways is none of these.
    fn is_turning_place(self, vehicle: Vehicle) -> bool {
        let is_road = |arm: &Self| !arm.link().properties.is_copy && !arm.link().is_private(vehicle);
        let roads = || self.siblings().filter(is_road);
        let is_carriageway =
            |arm: &ArmRef<'_>| arm.is_one_way(vehicle) && arm.label().is_same_road(self.label());
        let is_junction = match roads().count() {
            ..=2 => false,
            3 => roads().filter(is_carriageway).count() < 2,
            _ => true,
        };
        is_junction
            || self.junction().mini_roundabout.is_some()
            || self.link().is_private(vehicle)
            || self.turns(vehicle, false).all(|(exit, cost)| cost >= PENALTY || exit.shape().eq(self.shape()))
    }

    /// All arms of its junction.
    pub(crate) fn siblings(self) -> impl Iterator<Item = Self> {
        self.junction().arms.clone().map(move |index| Self { index, ..self })
    }

    /// The arms into which a vehicle can turn from this one, or backwards those from which it can turn into this
    /// one, each with the cost of the turn.
    pub(crate) fn turns(self, vehicle: Vehicle, is_backward: bool) -> impl Iterator<Item = (Self, u32)> {
        let Junction { arms, first_turn, .. } = self.junction();
        let (degree, own) = (arms.end - arms.start, self.index - arms.start);
        let (start, stride) = if is_backward { (own, degree) } else { (own * degree, 1) };
        (0..degree).filter_map(move |other| {
            let (byte, enters) = self.sector.turns[(first_turn + start + other * stride) as usize];
            Some((
                Self { index: arms.start + other, ..self },
                turn_ms(byte, vehicle)? + enters.penalty(vehicle),
            ))
        })
    }
}
