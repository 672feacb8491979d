//! A small town, from its extract to streets and names.

mod drawing;
mod pieces;
mod search;

use std::assert_matches;
use std::path::{Path, PathBuf};

use hailmesh_osm::{Tags, sample};
use hailmesh_region::places::Fit;
use hailmesh_region::{Draft, Pack, Region, RegionError, import};
use hailmesh_roads::times::TimeModel;
use hailmesh_roads::{NetworkError, Rights, Roads, Speeds, Vehicle};
use hailmesh_types::GeoPoint;

/// Two streets that cross, a station, a house and a pond.
fn town() -> Vec<u8> {
    let places = [
        (1, 401_000_000, -740_000_000),
        (2, 401_000_000, -739_900_000),
        (3, 401_050_000, -739_950_000),
        (4, 400_950_000, -739_950_000),
        (5, 401_010_000, -739_990_000),
        (6, 401_020_000, -739_980_000),
        (7, 401_030_000, -739_990_000),
        (8, 401_030_000, -739_980_000),
    ];
    let tagged = [
        (5, ("name", "Gare du Nörd")),
        (5, ("railway", "station")),
        (6, ("addr:street", "Elm Street")),
        (6, ("addr:housenumber", "12")),
    ];
    let street: Tags<'_> = &[("highway", "residential"), ("name", "Elm Street")];
    let avenue: Tags<'_> = &[("highway", "primary"), ("name", "First Avenue")];
    let pond: Tags<'_> = &[("natural", "water")];
    let ways: [(&[i64], Tags<'_>); 3] = [(&[1, 2], street), (&[3, 4], avenue), (&[5, 6, 8, 7, 5], pond)];
    sample::with_tags(&places, &tagged, &ways)
}

fn written(dir: &Path, bytes: &[u8]) -> PathBuf {
    let path = dir.join("town.osm.pbf");
    std::fs::write(&path, bytes).unwrap();
    path
}

fn at(lat: f64, lon: f64) -> GeoPoint {
    GeoPoint::from_degrees(lat, lon).unwrap()
}

#[tokio::test]
async fn a_town_is_drawn_and_its_places_are_found() {
    let dir = tempfile::tempdir().unwrap();
    let map = dir.path().join("town.map");
    let about = import(&written(dir.path(), &town()), &map).await.unwrap();
    assert_eq!(about.places, 4);
    let region = Region::open(&map).await.unwrap();
    assert_eq!(region.about(), &about);
    let names = async |text: &str| {
        let found = region.find(text, at(40.1, -74.0), 8).await.unwrap();
        found.into_iter().map(|place| place.name).collect::<Vec<_>>()
    };
    assert_eq!(names("elm").await, ["Elm Street", "Elm Street 12"], "streets before houses");
    assert_eq!(names("12 ELM str").await, ["Elm Street 12"]);
    assert_eq!(names("elm street 99").await[0], "Elm Street", "an unknown house has its street");
    assert_eq!(names("nord gare").await, ["Gare du Nörd"]);
    assert!(names("\" *) -").await.is_empty());
    assert_eq!(region.street(at(40.1001, -73.9998)).await.unwrap().as_deref(), Some("Elm Street"));
    assert_eq!(region.street(at(40.2, -73.9998)).await.unwrap(), None);
    // The column and row of the town at this level.
    assert!(region.tile(14, 4_824, 6_196).await.unwrap().is_some_and(|packed| packed.len() > 50));
    assert_eq!(region.tile(14, 0, 0).await.unwrap(), None);
}

#[tokio::test]
async fn a_bad_extract_leaves_the_earlier_map() {
    let dir = tempfile::tempdir().unwrap();
    let map = dir.path().join("town.map");
    let whole = town();
    import(&written(dir.path(), &whole), &map).await.unwrap();
    let cut = import(&written(dir.path(), &whole[..whole.len() / 2]), &map).await;
    assert_matches!(cut, Err(RegionError::Extract(_)));
    let empty = import(&written(dir.path(), &sample::extract(&[(1, 0, 0)], &[])), &map).await;
    assert_matches!(empty, Err(RegionError::Empty));
    assert!(Region::open(&map).await.is_ok());
    let other = Region::open(&dir.path().join("town.osm.pbf")).await;
    assert_matches!(other, Err(RegionError::NoMap(_)));
}

#[tokio::test]
async fn a_town_without_names_has_a_map_all_the_same() {
    let dir = tempfile::tempdir().unwrap();
    let places = [(1, 401_000_000, -740_000_000), (2, 401_000_000, -739_900_000)];
    let nameless: [(&[i64], Tags<'_>); 1] = [(&[1, 2], &[("highway", "residential")])];
    let map = dir.path().join("town.map");
    let about = import(&written(dir.path(), &sample::extract(&places, &nameless)), &map).await.unwrap();
    assert_eq!(about.places, 0);
    let region = Region::open(&map).await.unwrap();
    assert!(region.tile(14, 4_824, 6_196).await.unwrap().is_some());
    assert!(region.find("elm", at(40.1, -74.0), 8).await.unwrap().is_empty());
    assert_eq!(region.street(at(40.1, -73.9998)).await.unwrap(), None);
}

/// A street of 85 m from a point with this id, so many rows north of the town.
fn street(id: i64, row: i64, name: &str) -> Vec<u8> {
    let lat = 401_000_000 + row * 100_000;
    let places = [(id, lat, -740_000_000), (id + 1, lat, -739_990_000)];
    sample::extract(&places, &[(&[id, id + 1], &[("highway", "residential"), ("name", name)])])
}

async fn imported(dir: &Path, bytes: &[u8]) -> Result<Region, String> {
    let map = dir.join("town.map");
    import(&written(dir, bytes), &map).await.map_err(|error| error.to_string())?;
    Ok(Region::open(&map).await.unwrap())
}

#[tokio::test]
async fn joined_extracts_and_ways_with_their_own_positions_give_all_streets() {
    let dir = tempfile::tempdir().unwrap();
    let tags = [("highway", "residential"), ("name", "Street 3")];
    let parts = [
        sample::header(&["OsmSchema-V0.6", "DenseNodes", "LocationsOnWays"]),
        street(50, 0, "Street 0"),
        street(30, 1, "Street 1"),
        // A way whose points come later.
        sample::extract(&[], &[(&[10, 11], &[("highway", "residential"), ("name", "Street 2")])]),
        sample::extract(&[(10, 401_200_000, -740_000_000), (11, 401_200_000, -739_990_000)], &[]),
        sample::located_way(&[(1, 401_300_000, -740_000_000), (2, 401_300_000, -739_990_000)], &tags),
    ];
    let region = imported(dir.path(), &parts.concat()).await.unwrap();
    for row in 0..4 {
        let name = region.street(at(40.1 + f64::from(row) / 100.0, -73.9995)).await.unwrap();
        assert_eq!(name, Some(format!("Street {row}")));
    }
}

#[tokio::test]
async fn an_extract_beyond_a_limit_or_with_an_unknown_feature_is_refused_and_the_map_stays() {
    let dir = tempfile::tempdir().unwrap();
    imported(dir.path(), &town()).await.unwrap();
    let far = [(1, 500_000_000, -700_000_000), (2, 600_000_000, 900_000_000)];
    let coast: Vec<_> = (0..24_000).map(|id| (id, 400_000_000 + id, 0)).collect();
    let ids: Vec<i64> = (0..24_000).collect();
    let shores: Vec<(&[i64], Tags<'_>)> =
        ids.chunks(3).map(|refs| (refs, &[("natural", "coastline")][..])).collect();
    let zigzag: Vec<i64> = (0..=1_000_000).map(|at| 1 + at % 2).collect();
    for (bytes, what) in [
        ([sample::header(&["HistoricalInformation"]), town()].concat(), "feature \"HistoricalInformation\""),
        ([town(), sample::header(&["Future\u{1b}[2J"])].concat(), "feature \"Future\\x1b[2J\""),
        (sample::extract(&far, &[(&[1, 2], &[("highway", "motorway")])]), "limit of 3 degrees"),
        ([town(), sample::extract(&coast, &shores)].concat(), "limit of 400 million steps"),
        (sample::extract(&far, &[(&zigzag, &[])]), "limit of 1000000"),
        (sample::filler(4 << 20).repeat(20), "limit of 20 times its size"),
        (vec![0; 1 << 20], "no OpenStreetMap file"),
    ] {
        let error = imported(dir.path(), &bytes).await.unwrap_err();
        assert!(error.contains(what) && error.len() < 300, "{what}: {error}");
    }
    assert_eq!(Region::open(&dir.path().join("town.map")).await.unwrap().about().places, 4);
}

#[tokio::test]
async fn an_ocean_is_drawn_near_its_shore_and_a_stray_point_drops_only_its_road_segment() {
    let dir = tempfile::tempdir().unwrap();
    let places = [
        (1, 401_000_000, -740_000_000),
        (2, 401_000_000, -739_900_000),
        (3, 401_100_000, -739_900_000),
        (4, -600_000_000, 1_700_000_000),
    ];
    let road: Tags<'_> = &[("highway", "primary"), ("name", "Shore Road")];
    let ways: [(&[i64], Tags<'_>); 2] = [(&[1, 2, 4], road), (&[1, 2, 3, 1], &[("natural", "coastline")])];
    let region = imported(dir.path(), &sample::extract(&places, &ways)).await.unwrap();
    assert_eq!(region.street(at(40.1, -73.995)).await.unwrap().as_deref(), Some("Shore Road"));
    let beside = region.tile(14, 4_825, 6_197).await.unwrap().unwrap();
    assert!(String::from_utf8(hailmesh_region::unpacked(&beside)).unwrap().contains("water"));
    assert_eq!(region.tile(14, 8_000, 8_000).await.unwrap(), None);
}

#[tokio::test]
async fn names_are_sanitised_on_import_and_on_reading() {
    const WRITTEN: &str = "Elm \u{1b}[31mA\nnext:\u{202e} \u{9b}fake";
    const SHOWN: &str = "Elm \u{fffd}[31mA next: \u{fffd}fake";
    let dir = tempfile::tempdir().unwrap();
    let region = imported(dir.path(), &street(1, 0, WRITTEN)).await.unwrap();
    assert_eq!(region.street(at(40.1, -73.9995)).await.unwrap().as_deref(), Some(SHOWN));
    let file = sqlx::sqlite::SqliteConnectOptions::new().filename(dir.path().join("town.map"));
    let map = sqlx::SqlitePool::connect_with(file).await.unwrap();
    sqlx::query("UPDATE place SET name = ?1, kind = ?1, detail = ?1")
        .bind(WRITTEN)
        .execute(&map)
        .await
        .unwrap();
    sqlx::query("DROP TABLE manifest").execute(&map).await.unwrap();
    let region = Region::open(&dir.path().join("town.map")).await.unwrap();
    let found = region.find("elm", at(40.1, -74.0), 8).await.unwrap();
    assert_eq!([&found[0].name, &found[0].kind, &found[0].detail], [SHOWN; 3]);
}

/// The place that a text surely means, in thousandths of a degree from 40.1, -74.
async fn sure(region: &Region, text: &str) -> Option<(i32, i32)> {
    let found = region.search(text, at(40.1, -74.0), 8).await.unwrap();
    let at = found.first().filter(|found| found.fit == Fit::Sure)?.entry.at;
    Some(((at.lat_e7() - 401_000_000) / 10_000, (at.lon_e7() + 740_000_000) / 10_000))
}

fn point(id: i64, north: i64, east: i64) -> (i64, i64, i64) {
    (id, 401_000_000 + north * 10_000, -740_000_000 + east * 10_000)
}

#[tokio::test]
async fn areas_shops_and_houses_are_found_however_they_are_mapped() {
    let points = [
        [point(1, 0, 0), point(2, 0, 40), point(3, 10, 0), point(4, 10, 2), point(5, 12, 2), point(6, 12, 0)],
        [
            point(7, 1, 10),
            point(8, 1, 20),
            point(9, 1, 30),
            point(10, 20, 0),
            point(11, 22, 0),
            point(12, 5, 5),
        ],
    ];
    let house = |id, number| [(id, ("addr:street", "Elm Street")), (id, ("addr:housenumber", number))];
    let shop =
        |id, street| [(id, ("shop", "bakery")), (id, ("name", "Crumb")), (id, ("addr:street", street))];
    let tagged = [
        &house(7, "2")[..],
        &house(8, "22"),
        &[(9, ("addr:housenumber", "31")), (10, ("addr:housenumber", "4"))],
        &shop(10, "Oak Street"),
        &shop(11, "Ash Street"),
        &[(12, ("place", "town")), (12, ("name", "Neustadt")), (12, ("name:en", "Newtown"))],
    ];
    let ways: [(&[i64], Tags<'_>); 4] = [
        (&[1, 2], &[("highway", "residential"), ("name", "Elm Street"), ("name:es", "Calle del Olmo")]),
        (&[3, 4, 5], &[]),
        (&[5, 6, 3], &[]),
        (&[7, 8], &[("addr:interpolation", "even")]),
    ];
    let hospital = [("type", "multipolygon"), ("amenity", "hospital"), ("name", "County Hospital")];
    let parts = [
        sample::with_tags(&points.concat(), &tagged.concat(), &ways),
        sample::relation_of(&[(1, "outer"), (2, "outer")], &[], &hospital),
        sample::relation_of(
            &[(0, "street")],
            &[(9, "house")],
            &[("type", "associatedStreet"), ("name", "Elm Street")],
        ),
    ];
    let dir = tempfile::tempdir().unwrap();
    let region = imported(dir.path(), &parts.concat()).await.unwrap();
    for (text, place) in [
        ("County Hospital", Some((11, 1))),
        ("12 Elm St, Neustadt", Some((1, 15))),
        ("Calle del Olmo 31", Some((1, 30))),
        ("4 Oak Street", Some((20, 0))),
        ("Newtown", Some((5, 5))),
        ("Crumb Ash Street", Some((22, 0))),
        ("Crumb", None),
        ("13 Elm Street", None),
    ] {
        assert_eq!(sure(&region, text).await, place, "{text}");
    }
}

#[tokio::test]
async fn a_map_has_the_roads_of_its_extract_or_says_why_not() {
    let dir = tempfile::tempdir().unwrap();
    let points = [point(1, 0, 0), point(2, 0, 10), point(3, 10, 10), point(4, 0, 20), point(5, 0, 11)];
    let road: Tags<'_> = &[("highway", "residential")];
    let ways: [(&[i64], Tags<'_>); 3] = [(&[1, 2], road), (&[2, 3], road), (&[2, 5, 4], road)];
    let no_left = [("type", "restriction"), ("restriction", "no_left_turn")];
    let town = sample::extract(&points, &ways);
    let sign = sample::relation_of(&[(0, "from"), (1, "to")], &[(2, "via")], &no_left);
    let mut metres = Vec::new();
    for bytes in [town.clone(), [&town[..], &town, &sign].concat()] {
        let network = imported(dir.path(), &bytes).await.unwrap().roads().await.unwrap().unwrap();
        let route = Roads::new(network, 20).ride(at(40.1, -73.995), at(40.105, -73.99), Vehicle::Car);
        metres.push(route.unwrap().dist_m / 100);
    }
    assert_eq!(metres, [9, 26], "to the end of the street and back");

    let (extract, map) = (written(dir.path(), &town), dir.path().join("town.map"));
    let with = async |text: &str| {
        let speeds = Speeds::parse(text.as_bytes()).unwrap();
        Draft::read(&extract, &speeds, Default::default())?.write(None, &map).await
    };
    assert_eq!(with("1,2,30\n8,9,30").await.unwrap().unknown_speeds, 1);
    assert!(with("8,9,30").await.unwrap_err().to_string().contains("none of the speeds"));
    let paths = sample::extract(&points, &[(&[1, 2], &[("highway", "footway")])]);
    assert_eq!(imported(dir.path(), &paths).await.unwrap().roads().await, Err(NetworkError::NoRoads));
}

#[tokio::test]
async fn a_map_with_only_the_first_tables_finds_its_houses_and_has_no_roads() {
    let dir = tempfile::tempdir().unwrap();
    imported(dir.path(), &town()).await.unwrap();
    let map = dir.path().join("town.map");
    let file = sqlx::SqlitePool::connect_with(sqlx::sqlite::SqliteConnectOptions::new().filename(&map))
        .await
        .unwrap();
    let back = "DROP TABLE roads; ALTER TABLE place DROP other_names; ALTER TABLE place DROP number;
                ALTER TABLE place DROP postal; DROP TABLE manifest; DROP TABLE piece;";
    sqlx::raw_sql(back).execute(&file).await.unwrap();
    let region = Region::open(&map).await.unwrap();
    assert_eq!(sure(&region, "12 Elm St").await, Some((2, 2)));
    assert_eq!(region.roads().await, Ok(None));
}

#[tokio::test]
async fn a_pack_holds_the_whole_town() {
    let dir = tempfile::tempdir().unwrap();
    let map = imported(dir.path(), &town()).await.unwrap();
    let bytes = map.pack().await.unwrap().to_bytes();
    let file = dir.path().join("town.pack");
    std::fs::write(&file, &bytes).unwrap();
    let packed = Region::open(&file).await.unwrap();
    assert_eq!(packed.about(), map.about());
    assert_eq!(packed.roads().await, map.roads().await);
    assert_eq!(packed.tile(14, 4_824, 6_196).await.unwrap(), map.tile(14, 4_824, 6_196).await.unwrap());
    for text in ["12 elm st", "gare du nord", "station"] {
        let found = map.search(text, at(40.1, -74.0), 8).await.unwrap();
        assert!(!found.is_empty());
        assert_eq!(packed.search(text, at(40.1, -74.0), 8).await.unwrap(), found);
    }
    for cut in 0..bytes.len() {
        assert_eq!(Pack::from_bytes(&bytes[..cut]), None, "{cut} bytes");
    }
}

#[tokio::test]
async fn a_fitted_map_is_saved_before_another_town_replaces_it() {
    let dir = tempfile::tempdir().unwrap();
    let map = dir.path().join("town.map");
    let draft = Draft::read(&written(dir.path(), &town()), &Speeds::default(), Rights::default()).unwrap();
    draft.write(Some(TimeModel::around(at(40.1, -74.0))), &map).await.unwrap();
    let fitted = std::fs::read(&map).unwrap();
    import(&written(dir.path(), &street(1, 90, "Far Street")), &map).await.unwrap();
    assert!(std::fs::read(dir.path().join("town.map.before")).unwrap() == fitted);
}
