//! Synthetic cities and their descriptions: what they mean, and how faults are named.

use hailmesh_sim::roads::TABLE_JUNCTIONS;
use hailmesh_sim::scenario::{Centre, Description, GridCity};

#[test]
fn no_made_up_rider_waits_where_cars_may_not_stop() {
    let at = |id: i64| hailmesh_types::GeoPoint::from_degrees(0.0, id as f64 / 200.0).ok();
    let mut builder = hailmesh_roads::Builder::default();
    for (way, tunnel) in (0..).zip(["no", "yes", "yes", "no"]) {
        builder.way(way, &[way, way + 1], &[("highway", "primary"), ("tunnel", tunnel)]);
    }
    builder.way(9, &[2, 4], &[("highway", "motorway")]);
    let map = builder.finish(&at, &Default::default()).unwrap().network;
    let roads = hailmesh_sim::Roads::of_map(map, 20).unwrap();
    let city = GridCity::default().generate_on(roads, at(2).unwrap()).unwrap();
    let is_in_tunnel = |junction| Some(city.roads.point(junction)) == at(2);
    assert!(city.vehicles.iter().any(|car| is_in_tunnel(car.junction)));
    assert!(!city.requests.iter().any(|request| is_in_tunnel(request.from_junction)));
}

#[test]
fn wrong_descriptions_are_named() {
    for (text, expected) in [
        ("", "expected folder"),
        ("folder = \"a\"\n[grid]", "expected one of them"),
        ("folder = \"a\"\npatience_s = 0", "patience_s = 0: expected 1 to 86400"),
        ("folder = \"a\"\nroads = \"b\"", "expected [grid]"),
        ("folder = \"a\"\nspeed = 3", "speed"),
        ("[grid]\nblocks = 3", "line 2"),
        ("[grid]\nblocks_x = \"many\"", "line 2"),
        ("grid =", "line 1"),
    ] {
        let error = Description::from_toml("city.toml", text).unwrap_err().to_string();
        assert!(error.starts_with("city.toml: ") && error.contains(expected), "{text:?}: {error}");
    }
}

#[test]
fn a_synthetic_city_is_what_its_parameters_say() {
    let city = GridCity::default();
    let scenario = city.generate().unwrap();
    assert_eq!(scenario.roads.len(), 31 * 21);
    assert_eq!(scenario.vehicles.len(), 200);
    assert_eq!(scenario.hour_ms, 3_600_000);
    // 600 expected; five standard deviations of a Poisson number either way.
    let requests = scenario.requests.len();
    assert!((478..=722).contains(&requests), "{requests} requests");
    assert!(scenario.requests.is_sorted_by_key(|request| request.t_ms));
    assert!(scenario.requests.iter().all(|request| request.t_ms < scenario.hour_ms));
    assert!(scenario.requests.iter().all(|request| request.from_junction != request.to_junction));
    assert!(scenario.requests.iter().all(|request| (1..=3).contains(&request.party)));
    // One-way streets: two lists of links that are not mirrors of each other.
    let links: Vec<(u32, u32)> = scenario.roads.links().map(|link| (link.from.0, link.to.0)).collect();
    let one_way = links.iter().filter(|(from, to)| !links.contains(&(*to, *from))).count();
    assert!(one_way * 10 > links.len() * 8, "{one_way} of {} links are one-way", links.len());
    assert!(scenario.roads.with_uniform_speed(20.0).is_ok(), "connected");
}

#[test]
fn one_seed_makes_one_city() {
    let make = |seed| GridCity { seed, ..GridCity::default() }.generate().unwrap();
    let (one, again, other) = (make(5), make(5), make(6));
    assert_eq!(one.requests, again.requests);
    assert_eq!(one.vehicles, again.vehicles);
    assert!(one.roads.links().eq(again.roads.links()));
    assert_ne!(one.requests, other.requests);
}

#[test]
fn demand_peaks_in_the_middle_and_gathers_at_centres() {
    let centre = Centre { x: 0.5, y: 0.5, weight: 0.8, spread_m: 300.0 };
    let city = GridCity { riders_per_hour: 6_000.0, peak: 2.0, centres: vec![centre], ..GridCity::default() };
    let scenario = city.generate().unwrap();
    let share = |low: u64, high: u64| {
        let inside = scenario.requests.iter().filter(|request| (low..high).contains(&request.t_ms)).count();
        inside as f64 / scenario.requests.len() as f64
    };
    // The middle third of 1 - cos: 1/3 + sqrt(3)/(2 pi) = 0.609.
    let middle = share(1_200_000, 2_400_000);
    assert!((middle - 0.609).abs() < 0.04, "{middle}");
    let heart = scenario.requests.iter().filter(|request| {
        let (lat, lon) = (40.0 + 2_000.0 / 111_195.0, -74.0 + 3_000.0 / 85_180.0);
        (request.from.lat() - lat).abs() * 111_195.0 < 1_000.0
            && (request.from.lon() - lon).abs() * 85_180.0 < 1_000.0
    });
    let heart = heart.count() as f64 / scenario.requests.len() as f64;
    // 0.7 of the trips begin where the demand is, 0.8 of these at the centre; a sixth of
    // the others are there by chance.
    assert!((heart - (0.56 + 0.44 / 6.0)).abs() < 0.05, "{heart}");
}

#[test]
fn large_cities_come_in_closed_form_at_the_same_density() {
    for nodes in [1_000_u32, 100_000] {
        let city = GridCity { hours: 0.1, ..GridCity::of_nodes(nodes) };
        let scenario = city.generate().unwrap();
        assert!(scenario.roads.as_lattice().is_some());
        let cars_per_km2 = f64::from(nodes) / 4.0 / (f64::from(city.blocks_x * city.blocks_y) * 0.04);
        assert!((cars_per_km2 / (200.0 / 24.0) - 1.0).abs() < 0.03, "{cars_per_km2} at {nodes}");
        assert_eq!(scenario.vehicles.len(), nodes as usize / 4);
        for request in scenario.requests.iter().take(100) {
            let drive = scenario.roads.drive(request.from_junction, request.to_junction);
            assert!(drive.ms > 0 && drive.m as f64 + 400.0 > request.from.distance_m(request.to));
        }
        assert!(nodes < 100_000 || scenario.roads.len() > TABLE_JUNCTIONS);
    }
}

#[test]
fn wrong_parameters_of_a_city_are_named() {
    let city = GridCity::default;
    for (wrong, name) in [
        (GridCity { blocks_x: 0, ..city() }, "blocks_x = 0"),
        (GridCity { speed_kmh: f64::NAN, ..city() }, "speed_kmh = NaN"),
        (GridCity { riders_per_hour: -1.0, ..city() }, "riders_per_hour = -1"),
        (GridCity { hours: 0.0, ..city() }, "hours = 0"),
        (GridCity { vehicles: 0, ..city() }, "vehicles = 0"),
        (GridCity { peak: 2.5, ..city() }, "peak = 2.5"),
        (GridCity { commute: 1.5, ..city() }, "commute = 1.5"),
        (GridCity { lat: 91.0, ..city() }, "lat, lon = 91"),
        (GridCity { lat: 79.99, ..city() }, "lattice"),
        (
            GridCity { centres: vec![Centre { x: 0.5, y: 0.5, weight: 0.7, spread_m: 9.0 }; 2], ..city() },
            "the weights of all centres = 1.4",
        ),
        (
            GridCity { centres: vec![Centre { x: 0.5, y: -1.0, weight: 0.7, spread_m: 9.0 }], ..city() },
            "centres[0].y = -1",
        ),
    ] {
        let error = wrong.generate().unwrap_err().to_string();
        assert!(error.contains(name) && error.contains("expected"), "{name}: {error}");
    }
}

#[test]
fn a_count_of_a_description_may_have_a_fraction_of_zero() {
    let read = |text: &str| Description::from_toml("a.toml", text).map_err(|error| error.to_string());
    let plain = read("drain_s = 60\n[grid]\nblocks_x = 12\nvehicles = 60\nseed = 7").unwrap();
    assert_eq!(read("drain_s = 60.0\n[grid]\nblocks_x = 12.0\nvehicles = 6e1\nseed = 7.0"), Ok(plain));
    for wrong in ["1.5", "-1", "-1.0", "nan", "1e10"] {
        let error = read(&format!("[grid]\nvehicles = {wrong}")).unwrap_err();
        assert!(error.starts_with(&format!("a.toml: line 2, column 12: `vehicles = {wrong}`: ")), "{error}");
    }
}

#[test]
fn a_small_description_cannot_ask_for_endless_work() {
    let city = GridCity::default;
    for (wrong, limit) in [
        (GridCity { blocks_x: 4_000, blocks_y: 4_000, block_m: 20, ..city() }, "at most 500000 junctions"),
        (GridCity { riders_per_hour: 1e7, hours: 24.0, ..city() }, "0 to 20000000"),
        (
            GridCity {
                centres: vec![Centre { x: 0.5, y: 0.5, weight: 0.0, spread_m: 9.0 }; 1_001],
                ..city()
            },
            "0 to 1000",
        ),
    ] {
        let error = wrong.generate().unwrap_err().to_string();
        assert!(error.contains(limit), "{error}");
    }
}
