//! The sectors of a map, and which of them a phone asks for together.
//!
//! A phone that asked only for what it needs would show that it is near a border. So it asks for the four sectors
//! around the nearest corner, and then for whole rings. All places of a square as large as a sector share that corner.

use hailmesh_roads::SectorKey;
use hailmesh_types::GeoPoint;
use serde::{Deserialize, Serialize};

use crate::About;
use crate::tiles::{EQUATOR_M, LEVELS, MapPoint, UNITS};

/// The least side of a sector, metres. Two tiles have it near the equator.
const SECTOR_SIDE_M_MIN: f64 = 4_800.0;

/// A sector is a square of tiles with every street.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Grid {
    tiles_per_side: u8,
}

/// A rectangle of sectors, with both corners.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Area {
    low: SectorKey,
    high: SectorKey,
}

impl Grid {
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the cast saturates")]
    pub(crate) fn of(about: &About) -> Self {
        let latitude = about.bounds[0].abs().max(about.bounds[2].abs());
        let tile_m = EQUATOR_M * latitude.to_radians().cos() / f64::from(1_u32 << LEVELS[1]);
        Self { tiles_per_side: (SECTOR_SIDE_M_MIN / tile_m).ceil() as u8 }
    }

    fn side(self) -> i32 {
        self.tiles_per_side.max(1).into()
    }

    pub(crate) fn sector_of_tile(self, (x, y): (i32, i32)) -> SectorKey {
        (x.div_euclid(self.side()), y.div_euclid(self.side()))
    }

    pub(crate) fn sector_of(self, place: GeoPoint) -> SectorKey {
        self.sector_of_tile(MapPoint::of(place).tile(LEVELS[1]))
    }

    /// The sectors around the corners that are nearest to two places, and those between.
    pub(crate) fn around(self, places: [GeoPoint; 2]) -> Area {
        let corner = |units: i32| (units + self.side() * UNITS / 2).div_euclid(self.side() * UNITS);
        let [a, b] =
            places.map(|place| MapPoint::of(place).units(LEVELS[1])).map(|(x, y)| (corner(x), corner(y)));
        Area { low: (a.0.min(b.0) - 1, a.1.min(b.1) - 1), high: (a.0.max(b.0), a.1.max(b.1)) }
    }

    /// The tiles of the overview for a screen that shows an area.
    pub(crate) fn overview(self, area: Area) -> Area {
        let Area { low, high } = area.grown(area.side() / 2);
        let tile = |sector: i32, within: i32| (sector * self.side() + within) >> (LEVELS[1] - LEVELS[0]);
        let last = self.side() - 1;
        Area { low: (tile(low.0, 0), tile(low.1, 0)), high: (tile(high.0, last), tile(high.1, last)) }
    }
}

impl Area {
    /// The whole globe.
    pub(crate) const ALL: Self = Self { low: (-1, -1), high: (1 << LEVELS[1], 1 << LEVELS[1]) };

    /// The longer side, in sectors.
    pub(crate) fn side(self) -> i32 {
        (self.high.0 - self.low.0).max(self.high.1 - self.low.1) + 1
    }

    pub(crate) fn contains(self, (x, y): SectorKey) -> bool {
        (self.low.0..=self.high.0).contains(&x) && (self.low.1..=self.high.1).contains(&y)
    }

    pub(crate) const fn grown(self, rings: i32) -> Self {
        Self {
            low: (self.low.0 - rings, self.low.1 - rings),
            high: (self.high.0 + rings, self.high.1 + rings),
        }
    }

    /// With as many rings as it takes to hold a sector.
    pub(crate) fn reaching(self, sector: SectorKey) -> Self {
        (0..Self::ALL.side())
            .map(|rings| self.grown(rings))
            .find(|area| area.contains(sector))
            .unwrap_or(self)
    }
}
