//! Tells the roads between towns from those within them, by how much road lies around. Many extracts have no land use.

use std::collections::BTreeMap;

use hailmesh_types::GeoPoint;

use crate::casts::{number, whole};
use crate::network::Network;
use crate::plane::Plane;

/// The side of a square. A road's surroundings are the nine squares around its middle.
const SQUARE_M: f64 = 500.0;
/// Open country has at most the first of these densities, and a town at least the second, km of road per km².
const ROAD_DENSITY: [f64; 2] = [5.0, 9.0];
/// A map that is nowhere this dense shows a village or only main roads, and both densities shrink with its own.
const CENTRE_DENSITY: f64 = 20.0;
/// A slower road is a street or a lane, wherever it is.
const COUNTRY_ROAD_KMH_MIN: u8 = 30;
/// An extract of at most so many squares a side is one town, whose roads thin out only because the extract ends.
const SINGLE_TOWN_SQUARES_MAX: i32 = 20;
const STEP_PERCENT: f64 = 25.0;

impl Network {
    /// For each link, how far it is a country road, in per cent.
    pub(crate) fn find_country_roads(&self) -> Vec<u8> {
        let plane = Plane::at(self.points.first().map_or(0.0, |point| point.lat().round()));
        #[expect(clippy::cast_possible_truncation, reason = "at most half the globe, in squares")]
        let square_of =
            |point: GeoPoint| plane.position_m(point).map(|metres| (metres / SQUARE_M).floor() as i32);
        let links = 0..number(self.links.len());
        let mut road_m: BTreeMap<[i32; 2], f64> = BTreeMap::new();
        for [from, to] in links.clone().flat_map(|link| self.shape(link).array_windows()) {
            *road_m.entry(square_of(*from)).or_default() += plane.distance_m(*from, *to).min(SQUARE_M);
        }
        let span = |axis: usize| {
            let squares = || road_m.keys().map(|square| square[axis]);
            squares().max().unwrap_or_default() - squares().min().unwrap_or_default()
        };
        if span(0).max(span(1)) <= SINGLE_TOWN_SQUARES_MAX {
            return vec![0; self.links.len()];
        }
        let density_around = |[row, column]: [i32; 2]| {
            let around =
                (row - 1..=row + 1).flat_map(|row| road_m.range([row, column - 1]..=[row, column + 1]));
            around.map(|(_, metres)| metres).sum::<f64>() * 1e3 / (3.0 * SQUARE_M).powi(2)
        };
        let densest = road_m.keys().copied().map(density_around).fold(f64::EPSILON, f64::max);
        let [country, town] = ROAD_DENSITY.map(|density| density * (densest / CENTRE_DENSITY).min(1.0));
        let percent = |link: u32| {
            if self.link(link).profile.free_kmh < COUNTRY_ROAD_KMH_MIN {
                return 0;
            }
            let shape = self.shape(link);
            let middle = shape[(shape.len() - 1) / 2].part_way_to(shape[shape.len() / 2], 0.5);
            let density = density_around(square_of(middle));
            let exact = 100.0 * ((town - density) / (town - country)).clamp(0.0, 1.0);
            u8::try_from(whole((exact / STEP_PERCENT).round() * STEP_PERCENT)).unwrap_or_default()
        };
        links.map(percent).collect()
    }

    pub(crate) fn country_percent(&self, link: u32) -> u8 {
        self.country_percents.get(link as usize).copied().unwrap_or_default()
    }
}
