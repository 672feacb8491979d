//! A small town, from its extract to streets and names.

use std::path::{Path, PathBuf};

use hailmesh_osm::{Tags, sample};
use hailmesh_region::{Region, RegionError, import};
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
    assert!(region.square(14, 4_824, 6_196).await.unwrap().is_some_and(|packed| packed.len() > 50));
    assert_eq!(region.square(14, 0, 0).await.unwrap(), None);
}

#[tokio::test]
async fn a_bad_extract_leaves_the_earlier_map() {
    let dir = tempfile::tempdir().unwrap();
    let map = dir.path().join("town.map");
    let whole = town();
    import(&written(dir.path(), &whole), &map).await.unwrap();
    let cut = import(&written(dir.path(), &whole[..whole.len() / 2]), &map).await;
    assert!(matches!(cut, Err(RegionError::Extract(_))), "{cut:?}");
    let empty = import(&written(dir.path(), &sample::extract(&[(1, 0, 0)], &[])), &map).await;
    assert!(matches!(empty, Err(RegionError::Empty)), "{empty:?}");
    assert!(Region::open(&map).await.is_ok());
    let other = Region::open(&dir.path().join("town.osm.pbf")).await;
    assert!(matches!(other, Err(RegionError::NoMap(_))), "{other:?}");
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
    assert!(region.square(14, 4_824, 6_196).await.unwrap().is_some());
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
async fn an_ocean_is_drawn_near_its_shore_and_a_stray_point_costs_only_its_piece_of_road() {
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
    let beside = region.square(14, 4_825, 6_197).await.unwrap().unwrap();
    assert!(String::from_utf8(hailmesh_region::unpacked(&beside)).unwrap().contains("water"));
    assert_eq!(region.square(14, 8_000, 8_000).await.unwrap(), None);
}

#[tokio::test]
async fn names_are_one_line_of_text_also_in_a_map_that_holds_worse() {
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
    let found = region.find("elm", at(40.1, -74.0), 8).await.unwrap();
    assert_eq!([&found[0].name, &found[0].kind, &found[0].detail], [SHOWN; 3]);
}
