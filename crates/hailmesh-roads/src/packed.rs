//! The bytes of a network: a version, then columns of numbers as CBOR, packed with zlib.
//!
//! Positions and junctions are differences from the one before, which are small and pack well. The labels follow the
//! columns in the format of `postcard`, and an [`Appendix`] follows the labels. The column of country roads and a
//! [`TimeModel`] come last. A stored network may end before any of these parts. Without the appendix, private roads and
//! gates are closed.

use hailmesh_types::GeoPoint;
use miniz_oxide::deflate::compress_to_vec_zlib;
use miniz_oxide::inflate::decompress_to_vec_zlib_with_limit;
use serde::de::DeserializeOwned;

use crate::casts::number;
use crate::label::{Label, exits_column, set_exits};
use crate::network::{Edge, LINKS_MAX, Link, Network, NetworkError, POINTS_MAX, Restriction};
use crate::profile::{JunctionRules, LinkRules, Profile};
use crate::times::TimeModel;

const VERSION: u8 = 1;
/// Maximum size in bytes of the columns, unpacked.
pub(crate) const UNPACKED_BYTES_MAX: usize = 96 << 20;
/// Positions are kept to 1e-5 degree, about a metre: so many 1e-7 degrees.
pub(crate) const STEP_E7: i32 = 100;

/// Of a link: who may drive each way, its free and its typical speeds, and whether one can stop.
type Properties = ([u8; 2], u8, [u8; 2], bool);
/// The ends of links; their numbers of points; their properties; latitudes; longitudes; barriers; restrictions.
type Columns = (Vec<i32>, Vec<u32>, Vec<Properties>, Vec<i32>, Vec<i32>, Vec<u8>, Vec<(Vec<u32>, bool, u8)>);
/// The rules of each link and of each junction, and the exits of the labels.
type Appendix = (Vec<LinkRules>, Vec<JunctionRules>, String);

impl Network {
    /// The network as one small file.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let properties = |link: &Link| {
            let Profile { open, free_kmh, can_stop, .. } = link.profile;
            (open, free_kmh, link.typical_kmh, can_stop)
        };
        let restriction = |restriction: &Restriction| {
            (restriction.edges.iter().map(|edge| edge.0).collect(), restriction.is_only, restriction.vehicles)
        };
        let steps = |e7: i32| (e7 + STEP_E7 / 2).div_euclid(STEP_E7);
        let columns: Columns = (
            differences(self.links.iter().flat_map(|link| link.ends).map(u32::cast_signed)),
            self.links.iter().map(|link| link.shape.end - link.shape.start).collect(),
            self.links.iter().map(properties).collect(),
            differences(self.points.iter().map(|point| steps(point.lat_e7()))),
            differences(self.points.iter().map(|point| steps(point.lon_e7()))),
            self.barriers.clone(),
            self.restrictions.iter().map(restriction).collect(),
        );
        // Writing to memory cannot fail.
        let mut columns = minicbor::to_vec(columns).unwrap_or_default();
        let labels = (&self.labels, differences(self.label_numbers.iter().map(|at| at.cast_signed())));
        let mut labels = postcard::to_vec(&labels).unwrap_or_default();
        if !self.junction_rules.is_empty() {
            let rules = self.links.iter().map(|link| link.profile.rules).collect();
            let appendix: Appendix = (rules, self.junction_rules.clone(), exits_column(&self.labels));
            labels.extend(postcard::to_vec(&appendix).unwrap_or_default());
            if !self.country_percents.is_empty() {
                labels.extend(postcard::to_vec(&self.country_percents).unwrap_or_default());
                labels.extend(self.times.iter().flat_map(TimeModel::to_bytes));
            }
        }
        // Routes matter more than names.
        if !self.labels.is_empty() && columns.len() + labels.len() <= UNPACKED_BYTES_MAX {
            columns.extend(labels);
        }
        [vec![VERSION], compress_to_vec_zlib(&columns, 6)].concat()
    }

    /// Reads what [`Network::to_bytes`] wrote.
    ///
    /// # Errors
    /// When the bytes are something else, or the network is beyond a limit.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, NetworkError> {
        read(bytes).ok_or(NetworkError::Unreadable)?.within_limits()
    }
}

/// None unless every index of the network is valid.
fn read(bytes: &[u8]) -> Option<Network> {
    let columns =
        decompress_to_vec_zlib_with_limit(bytes.strip_prefix(&[VERSION])?, UNPACKED_BYTES_MAX).ok()?;
    let mut decoder = minicbor::Decoder::new(&columns);
    let (ends, sizes, properties, lats, lons, barriers, restrictions): Columns = decoder.decode().ok()?;
    let ((mut labels, label_numbers), rest): ((Vec<Label>, _), &[u8]) = match &columns[decoder.position()..] {
        [] => Default::default(),
        // Their number comes first. A label takes far more memory than bytes.
        rest if postcard::from_bytes::<usize>(rest).ok()? > sizes.len().min(LINKS_MAX) => return None,
        rest => postcard::take_from_bytes(rest).ok()?,
    };
    let ((link_rules, junction_rules, exits), rest): (Appendix, _) = take_appendix(rest)?;
    let (country_percents, rest) = take_appendix(rest)?;
    let times = TimeModel::from_bytes(rest);
    set_exits(&mut labels, &exits);
    if sizes.len() > LINKS_MAX || lats.len() > POINTS_MAX || barriers.len() > 2 * sizes.len() {
        return None;
    }
    let point =
        |(lat, lon): (i32, i32)| GeoPoint::from_e7(lat.checked_mul(STEP_E7)?, lon.checked_mul(STEP_E7)?).ok();
    let points: Vec<GeoPoint> = sums(lats).zip(sums(lons)).map(point).collect::<Option<_>>()?;
    let mut ends = sums(ends).map(i32::cast_unsigned);
    let mut end = || ends.next().filter(|junction| (*junction as usize) < barriers.len());
    let mut links = Vec::with_capacity(sizes.len());
    let mut start = 0_u32;
    for (size, (open, free_kmh, typical_kmh, can_stop)) in sizes.into_iter().zip(properties) {
        let shape = start..start.checked_add(size)?;
        if size < 2 || shape.end > number(points.len()) || free_kmh == 0 {
            return None;
        }
        start = shape.end;
        let rules = link_rules.get(links.len()).copied().unwrap_or_default();
        let profile = Profile { open, free_kmh, can_stop, rules };
        links.push(Link { ends: [end()?, end()?], shape, profile, typical_kmh });
    }
    let restriction = |(edges, is_only, vehicles): (Vec<u32>, bool, u8)| {
        let is_valid = edges.len() > 1 && edges.iter().all(|edge| (*edge as usize) < 2 * links.len());
        is_valid.then(|| Restriction { edges: edges.into_iter().map(Edge).collect(), is_only, vehicles })
    };
    let restrictions = restrictions.into_iter().map(restriction).collect::<Option<_>>()?;
    let label_numbers = sums(label_numbers).map(i32::cast_unsigned).collect();
    Some(Network {
        links,
        points,
        barriers,
        junction_rules,
        restrictions,
        labels,
        label_numbers,
        country_percents,
        times,
    })
}

/// Reads a part that a stored network may lack, and returns the bytes after it.
pub(crate) fn take_appendix<T: DeserializeOwned + Default>(bytes: &[u8]) -> Option<(T, &[u8])> {
    if bytes.is_empty() { Some(Default::default()) } else { postcard::take_from_bytes(bytes).ok() }
}

fn differences(values: impl Iterator<Item = i32>) -> Vec<i32> {
    values.scan(0, |before, value| Some(value.wrapping_sub(std::mem::replace(before, value)))).collect()
}

fn sums(differences: Vec<i32>) -> impl Iterator<Item = i32> {
    differences.into_iter().scan(0_i32, |sum, difference| {
        *sum = sum.wrapping_add(difference);
        Some(*sum)
    })
}
