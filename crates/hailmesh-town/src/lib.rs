//! Hailford, a made-up town in the Atlantic. It is generated as an extract of OpenStreetMap, so the builders of real
//! maps read it. No crate of a node depends on this one, so no node can take it for its own map.
//!
//! * `main_roads`: the river, the ring road, the boulevard and the avenues, which divide the town.
//! * `district`: the streets, buildings, park and places of each part; `names` has their names.
//! * `outskirts`: the railway, the airport and the woods.
//! * `plane`, `writer`: positions in metres, and their extract.
#![forbid(unsafe_code)]

mod district;
mod main_roads;
mod names;
mod outskirts;
mod plane;
mod writer;

use hailmesh_types::GeoPoint;
use rand::SeedableRng as _;
use rand_chacha::ChaCha8Rng;

use self::district::District;
use self::main_roads::MainRoads;
use self::plane::Point;
use self::writer::ExtractWriter;

/// What a map of the town shows in place of the credit for OpenStreetMap.
pub const ATTRIBUTION: &str = "Hailford is a made-up town";
/// The name of the place at which visitors begin.
pub const STATION_NAME: &str = "Central Station";
/// The name of the place that is suggested to visitors as a destination.
pub const AIRPORT_NAME: &str = "Airport";

/// The seed of the town's bends, blocks and places.
const SEED: u64 = 1;

/// The town as the bytes of a `.osm.pbf` file.
#[must_use]
pub fn extract() -> Vec<u8> {
    let mut rng = ChaCha8Rng::seed_from_u64(SEED);
    let mut writer = ExtractWriter::default();
    writer.place(Point::ORIGIN, &[("place", "town"), ("name", "Hailford")]);
    let main_roads = MainRoads::generate(&mut rng);
    main_roads.write(&mut writer);
    for sector in main_roads.sectors() {
        District::generate(sector, &main_roads, &mut rng).write(&mut writer, &mut rng);
    }
    outskirts::write(&main_roads, &mut writer, &mut rng);
    writer.finish()
}

/// The middle of the town.
#[must_use]
pub fn centre() -> GeoPoint {
    Point::ORIGIN.on_globe()
}
