//! What a map tells the page that draws it.

use hailmesh_osm::{Tags, sample};
use hailmesh_region::{Region, unpacked};
use serde_json::{Value, json};

use super::{at, imported};

/// Three roads from west to east, a town, a hotel, a bench, and a lighthouse far out at sea.
fn coast() -> Vec<u8> {
    let mut points: Vec<_> = (1..=5).map(|id| (id, 401_000_000, -740_000_000 + id * 5_000)).collect();
    points.push((6, 395_000_000, -730_000_000));
    let tagged = [
        (3, ("name", "Seaton")),
        (3, ("place", "town")),
        (4, ("name", "Grand")),
        (4, ("tourism", "hotel")),
        (5, ("name", "Rest")),
        (5, ("amenity", "bench")),
        (6, ("name", "Far Light")),
        (6, ("man_made", "lighthouse")),
    ];
    let ways: [(&[i64], Tags<'_>); 3] = [
        (&[1, 5], &[("highway", "residential")]),
        (&[1, 5], &[("highway", "residential"), ("oneway", "-1")]),
        (&[1, 5], &[("highway", "motorway"), ("ref", "A 1;E 80")]),
    ];
    sample::with_tags(&points, &tagged, &ways)
}

#[tokio::test]
async fn tiles_have_names_road_numbers_and_directions() {
    let dir = tempfile::tempdir().unwrap();
    let region = imported(dir.path(), &coast()).await.unwrap();
    let tile = async |level, x, y| -> Value {
        serde_json::from_slice(&unpacked(&region.tile(level, x, y).await.unwrap().unwrap())).unwrap()
    };
    let (close, overview) = (tile(14, 4_824, 6_196).await, tile(11, 603, 774).await);
    let names = |tile: &Value| -> Value {
        tile["labels"].as_array().unwrap().iter().map(|label| label[2].clone()).collect()
    };
    assert_eq!((names(&close), names(&overview)), (json!(["Grand", "Seaton"]), json!(["Seaton"])));
    assert_eq!((&close["numbers"], &overview["numbers"]), (&json!([[2, "A 1"]]), &json!([[0, "A 1"]])));
    assert_eq!(close["one_way"], json!([1, 2]));
    let leads_east = [1, 2].map(|road| close["roads"][road][2][2].as_i64().unwrap() > 0);
    assert_eq!(leads_east, [false, true]);
}

#[tokio::test]
async fn the_centre_is_in_the_town_also_in_a_pack() {
    let dir = tempfile::tempdir().unwrap();
    let region = imported(dir.path(), &coast()).await.unwrap();
    for region in [Region::from(region.pack().await.unwrap()), region] {
        assert!(region.indexed().await.unwrap().centre().unwrap().distance_m(at(40.1, -73.998)) < 100.0);
    }
}
