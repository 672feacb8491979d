//! One map for nodes, the simulator and the demo.

use hailmesh_osm::{Tags, sample};
use serde_json::Value;

use crate::process::{AT, Node, Place, get, text};

/// Streets in each direction, and 1e-7 degrees from one to the next.
const STREETS: i64 = 9;
const BLOCK_E7: i64 = 40_000;
const CORNER_E7: (i64, i64) = (-62_000_000, 1_068_000_000);

/// Imports a grid of streets with a river from north to south, and one bridge. Returns the map.
fn import(place: &Place, more: &[&str]) -> String {
    let id = |row: i64, column: i64| 1 + row * STREETS + column;
    let all = || (0..STREETS).flat_map(|row| (0..STREETS).map(move |column| (row, column)));
    let point =
        |(row, column)| (id(row, column), CORNER_E7.0 + row * BLOCK_E7, CORNER_E7.1 + column * BLOCK_E7);
    let north = all().filter(|(row, _)| *row > 0).map(|(row, column)| [id(row - 1, column), id(row, column)]);
    let east = all().filter(|(row, column)| *column > 0 && (*column != STREETS / 2 || *row == 0));
    let links: Vec<_> =
        north.chain(east.map(|(row, column)| [id(row, column - 1), id(row, column)])).collect();
    let street: Tags<'_> = &[("highway", "residential")];
    let ways: Vec<_> = links.iter().map(|link| (&link[..], street)).collect();
    std::fs::write(place.path("town.osm.pbf"), sample::extract(&all().map(point).collect::<Vec<_>>(), &ways))
        .expect("written");
    place.refused(0, &[&["map", "import", "town.osm.pbf"], more].concat());
    text(&place.path("data/hailmesh/town.map"))
}

#[test]
fn simulated_nodes_know_what_the_map_has_and_never_more() {
    let place = Place::new("maps-sim");
    let map = import(&place, &[]);
    place.refused(0, &["map", "pack", "packed.map"]);
    std::fs::create_dir(place.path("city")).expect("a folder");
    std::fs::copy(place.path("packed.map"), place.path("city/town.map")).expect("copied");
    // The car over the river is nearer by air, and 6 km away by road.
    let cars = "vehicle_id,lat,lon,seats\n0,-6.168,106.816,4\n1,-6.168,106.804,4\n";
    let requests = "request_id,t_s,o_lat,o_lon,d_lat,d_lon,passengers\n0,10,-6.168,106.812,-6.18,106.8,1\n";
    std::fs::write(place.path("city/vehicles.csv"), cars).expect("written");
    std::fs::write(place.path("city/requests.csv"), requests).expect("written");
    let run = |more: &[&str]| place.json(0, &[&["sim", "run", "city"], more].concat());
    let wait = |run: &Value| run["runs"][0]["wait_s"]["all_mean"].as_f64().expect("a wait");
    let (with, without) = (run(&[]), run(&["--knowledge", "no-map"]));
    assert_eq!([&with["knowledge"], &without["knowledge"]], ["map", "no_map"]);
    assert!(wait(&with) < 200.0 && wait(&without) > wait(&with), "{with}\n{without}");
    let refusal = place.refused(2, &["sim", "run", &map, "--knowledge", "map-with-speeds"]);
    assert!(refusal.contains("this scenario has a map without speeds"), "{refusal}");

    std::fs::write(place.path("speeds.csv"), "1,2,12\n").expect("written");
    import(&place, &["--speeds", "speeds.csv"]);
    std::fs::copy(&map, place.path("city/town.map")).expect("copied");
    assert_eq!(run(&[])["knowledge"], "map_with_speeds");
    // A map alone gets an hour of riders, which a dispatcher simulates quickly.
    let town = place.json(0, &["sim", "run", &map, "--fleet", "5", "--policy", "first-come"]);
    assert!(town["runs"][0]["served"].as_u64() > Some(0), "{town}");
}

#[test]
fn an_import_opens_bus_lanes_and_motorways_only_when_it_is_told_to() {
    let place = Place::new("maps-rights");
    // Three ways from point 2 to point 3: a bus lane of 1.1 km, a motorway of 2.5 km, a street of 9 km.
    let points = [(0, -1), (0, 0), (0, 10), (0, 11), (10, 5), (-40, 5)];
    let points: Vec<_> = (1..)
        .zip(points)
        .map(|(id, (north, east))| (id, (10_000 + north) * 10_000, (10_000 + east) * 10_000))
        .collect();
    let ways: [(&[i64], Tags<'_>); 3] = [
        (&[2, 3], &[("highway", "motorway"), ("motor_vehicle", "no"), ("psv", "yes")]),
        (&[2, 5, 3], &[("highway", "motorway")]),
        (&[1, 2, 6, 3, 4], &[("highway", "residential")]),
    ];
    std::fs::write(place.path("town.osm.pbf"), sample::extract(&points, &ways)).expect("written");
    let home = place.home("rider");
    let _rider = place.node(&["rider", "--home", &text(&home), "--at", AT]);
    let read = |name: &str| std::fs::read_to_string(home.join(name)).expect("the node wrote it");
    let api: Value = serde_json::from_str(&read("api.json")).expect("JSON");
    let km = |class: &str| {
        let path = format!("/v1/route?from=10.0,9.999&to=10.0,10.011&class={class}");
        let answer = get(api["url"].as_str().expect("a URL"), read("api-token").trim(), &path);
        let route: Value =
            serde_json::from_str(answer.split_once("\r\n\r\n").expect("a body").1).expect("JSON");
        route["dist_m"].as_u64().unwrap_or_else(|| panic!("{route}")) / 1_000
    };
    for (flags, expected) in
        [(&[][..], [2, 9]), (&["--taxis"], [1, 9]), (&["--motorbikes-on-motorways"], [2, 2])]
    {
        place.refused(0, &[&["--home", &text(&home), "map", "import", "town.osm.pbf"], flags].concat());
        assert_eq!(["standard", "two-wheeler"].map(km), expected, "{flags:?}");
    }
}

#[test]
fn the_demo_drives_on_the_streets_of_the_map() {
    let place = Place::new("maps-demo");
    import(&place, &[]);
    let demo = Node::spawn(place.command(&["demo", "--drivers", "4", "--riders", "3"]));
    demo.wait_line("it drives on the streets of");
    let url = demo.wait_line("watch the city").rsplit(' ').next().expect("a link").to_owned();
    for _ in 0..2 {
        demo.wait_stdout(|line| line.contains("agreed in"));
        let answer = get(&url, "", "/city.json");
        let city: Value =
            serde_json::from_str(answer.split_once("\r\n\r\n").expect("a body").1).expect("JSON");
        for car in city["cars"].as_array().expect("cars") {
            let blocks = |key: &str, corner: i64| {
                (car[key].as_f64().expect("degrees") * 1e7 - corner as f64) / BLOCK_E7 as f64
            };
            let at = [blocks("lat", CORNER_E7.0), blocks("lon", CORNER_E7.1)];
            assert!(at.iter().all(|at| (-0.01..8.01).contains(at)), "{car} is not in the town");
            assert!(at.iter().any(|at| (at - at.round()).abs() < 0.01), "{car} is on no street");
        }
    }
    assert_eq!(demo.interrupt(), Some(0));
    let report = place.json(0, &["demo", "--drivers", "4", "--riders", "2", "--rides", "2"]);
    assert_eq!(report["receipts_verified"], 2, "{report}");
}

#[test]
fn an_extract_whose_ways_have_lost_their_locations_is_refused() {
    let place = Place::new("maps-locations");
    let points: Vec<_> = (1..=5).map(|id| (id, CORNER_E7.0, CORNER_E7.1 + id * BLOCK_E7)).collect();
    let street: Tags<'_> = &[("highway", "residential")];
    // Only points with tags, such as crossings, stay apart from their ways.
    let rewritten = sample::extract(&points[..2], &[(&[1, 2, 3, 4, 5], street)]);
    std::fs::write(place.path("located.osm.pbf"), sample::located_way(&points, street)).expect("written");
    std::fs::write(place.path("rewritten.osm.pbf"), rewritten).expect("written");
    for (command, code) in [(&["map", "import"][..], 1), (&["sim", "import", "osm", "--out", "city"], 7)] {
        place.refused(0, &[command, &["located.osm.pbf"]].concat());
        let said = place.refused(code, &[command, &["rewritten.osm.pbf"]].concat());
        assert!(
            said.contains("lacks the points of its roads") && said.contains("add-locations-to-ways"),
            "{said}"
        );
    }
}
