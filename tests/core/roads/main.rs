//! Routes in small towns, made from the elements that an extract would give.

mod restricted;
mod steps;

use std::sync::Arc;

use hailmesh_market::matching::{Spot, StraightLine, TravelTime as _};
use hailmesh_osm::{Members, Tags};
use hailmesh_roads::{
    Builder, Built, ByRoad, Network, NetworkError, NoRoute, Rights, Roads, Speeds, SpeedsError, Vehicle,
};
use hailmesh_types::{Cell, Class, Duration, GeoPoint, Resolution};

const STREET: (&str, &str) = ("highway", "residential");

/// So many blocks of 500 m east and north, on the equator.
fn at(east: f64, north: f64) -> GeoPoint {
    GeoPoint::from_degrees(north * 500.0 / 111_195.0, east * 500.0 / 111_195.0).unwrap()
}

/// Point 21 is two blocks east and one north. The extract lacks the points from 100 on.
fn position(id: i64) -> Option<GeoPoint> {
    let id = u8::try_from(id).ok().filter(|id| *id < 100)?;
    Some(at(f64::from(id / 10), f64::from(id % 10)))
}

/// A ring of two blocks by one with a rung in the middle, and a tail at each end of its south side. Way 1020
/// leads from point 10 to point 20; `special` gives one way more tags.
fn town(special: i64, tags: Tags<'_>) -> Builder {
    town_with(Rights::default(), special, tags)
}

fn town_with(rights: Rights, special: i64, tags: Tags<'_>) -> Builder {
    let mut builder = Builder::new(rights);
    for way in [10, 1020, 2030, 3040, 1011, 2021, 3031, 1121, 2131] {
        let more = if way == special { tags } else { &[] };
        builder.way(way, &[way / 100, way % 100], &[more, &[STREET]].concat());
    }
    builder
}

fn built(builder: Builder, speeds: &Speeds) -> Built {
    builder.finish(&position, speeds).unwrap()
}

/// Through the bytes, as a node gets them.
fn roads_with(builder: Builder, speeds: &Speeds) -> Roads {
    Roads::new(Network::from_bytes(&built(builder, speeds).network.to_bytes()).unwrap(), 20)
}

fn roads(builder: Builder) -> Roads {
    roads_with(builder, &Speeds::default())
}

/// The length of a ride in half blocks.
fn halves(roads: &Roads, from: GeoPoint, to: GeoPoint, vehicle: Vehicle) -> u32 {
    (roads.ride(from, to, vehicle).unwrap().dist_m + 125) / 250
}

/// From the western tail to the eastern one and back: 6 half blocks straight, 10 by the north side.
fn across(roads: &Roads, vehicle: Vehicle) -> [u32; 2] {
    let (west, east) = (at(0.5, 0.0), at(3.5, 0.0));
    [halves(roads, west, east, vehicle), halves(roads, east, west, vehicle)]
}

#[test]
fn turns_take_the_same_time_across_the_antimeridian() {
    let time = |lon: f64| {
        let moved = |point: GeoPoint| {
            GeoPoint::from_degrees(point.lat(), hailmesh_types::wrapped_longitude(point.lon() + lon)).unwrap()
        };
        let built = town(0, &[]).finish(&|id| position(id).map(moved), &Speeds::default()).unwrap();
        let route =
            Roads::new(built.network, 20).ride(moved(at(0.5, 0.0)), moved(at(3.5, 0.0)), Vehicle::Car);
        route.unwrap().time.as_millis()
    };
    assert!(time(179.993).abs_diff(time(179.9)) < 100, "{} and {}", time(179.993), time(179.9));
}

#[test]
fn a_route_follows_the_roads_from_their_nearest_points() {
    let roads = roads(town(0, &[]));
    let route = roads.ride(at(0.5, -0.2), at(1.2, 0.5), Vehicle::Car).unwrap();
    assert!(route.dist_m.abs_diff(500) < 5, "{route:?}");
    assert_eq!(route.line.len(), 3);
    for (point, expected) in route.line.iter().zip([at(0.5, 0.0), at(1.0, 0.0), at(1.0, 0.5)]) {
        assert!(point.distance_m(expected) < 2.0, "{route:?}");
    }
    assert_eq!(halves(&roads, at(0.75, 0.0), at(0.25, 0.0), Vehicle::Car), 1);
    let over_the_road = roads.ride(at(0.5, -0.2), at(0.5, 0.2), Vehicle::Car).unwrap();
    assert!(over_the_road.dist_m >= 200, "never less than the great circle: {over_the_road:?}");
}

#[test]
fn each_vehicle_keeps_to_its_roads() {
    let cases: [(Tags<'_>, [u32; 2], [u32; 2]); 6] = [
        (&[], [6, 6], [6, 6]),
        (&[("oneway", "yes")], [6, 10], [6, 10]),
        (&[("oneway", "-1"), ("oneway:motorcycle", "no")], [10, 6], [6, 6]),
        (&[("motorcycle", "no")], [6, 6], [10, 10]),
        (&[("width", "1.5")], [10, 10], [6, 6]),
        (&[("highway", "path"), ("motorcycle", "yes")], [10, 10], [6, 6]),
    ];
    for (tags, car, motorbike) in cases {
        let roads = roads(town(1020, tags));
        assert_eq!(
            [across(&roads, Vehicle::Car), across(&roads, Vehicle::Motorbike)],
            [car, motorbike],
            "{tags:?}"
        );
    }
}

#[test]
fn bus_lanes_and_motorways_need_a_right_or_a_tag() {
    const MOTORWAY: (&str, &str) = ("highway", "motorway");
    let mut all = Rights::default();
    (all.taxis, all.motorbikes_on_motorways) = (true, true);
    // Eastward, for a car and a motorbike: by default, and with all rights.
    let cases: [(Tags<'_>, [u32; 2], [u32; 2]); 14] = [
        (&[MOTORWAY], [6, 10], [6, 6]),
        (&[("highway", "motorway_link")], [6, 10], [6, 6]),
        (&[MOTORWAY, ("motor_vehicle", "designated")], [6, 10], [6, 6]),
        (&[MOTORWAY, ("motorcycle", "yes")], [6, 6], [6, 6]),
        (&[MOTORWAY, ("motorcycle", "no")], [6, 10], [6, 10]),
        (&[("access", "no"), ("psv", "yes")], [10, 10], [6, 10]),
        (&[("motor_vehicle", "no"), ("taxi", "designated")], [10, 10], [6, 10]),
        (&[("access", "psv")], [10, 10], [6, 10]),
        (&[("oneway", "-1"), ("oneway:psv", "no")], [10, 10], [6, 10]),
        (&[("highway", "service"), ("service", "bus")], [10, 10], [10, 10]),
        (&[("highway", "busway"), ("taxi", "yes")], [10, 10], [6, 10]),
        (&[("taxi", "no")], [6, 6], [10, 6]),
        (&[("motor_vehicle", "no"), ("moped", "yes")], [10, 10], [10, 10]),
        (&[("moped", "no")], [6, 6], [6, 6]),
    ];
    for (tags, by_default, with_rights) in cases {
        let eastward = |rights| {
            let roads = roads(town_with(rights, 1020, tags));
            [Vehicle::Car, Vehicle::Motorbike].map(|vehicle| across(&roads, vehicle)[0])
        };
        assert_eq!([eastward(Rights::default()), eastward(all)], [by_default, with_rights], "{tags:?}");
    }
}

#[test]
fn a_barrier_stops_those_it_is_meant_for() {
    let mut builder = town(0, &[]);
    builder.point(20, &[("barrier", "bollard"), ("motorcycle", "yes")]);
    let roads = roads(builder);
    assert_eq!([across(&roads, Vehicle::Car), across(&roads, Vehicle::Motorbike)], [[10, 10], [6, 6]]);
}

#[test]
fn limits_of_width_and_height_hold_in_any_unit_on_roads_and_at_gates() {
    let narrow = ["1.5 m", "1,5m", "150 cm", "4'6\"", "5'11", "6 ft", "5 ft 6 in"].map(|value| (value, 10));
    let wide = ["2 m", "6'6\"", "7'", "default", "0", "1-3", "", "1..5"].map(|value| (value, 6));
    for (value, car) in narrow.into_iter().chain(wide) {
        for key in ["maxwidth", "maxwidth:physical", "width", "maxheight"] {
            let mut gate = town(0, &[]);
            gate.point(20, &[("barrier", "gate"), ("access", "yes"), (key, value)]);
            for roads in [gate, town(1020, &[(key, value)])].map(roads) {
                let both = [Vehicle::Car, Vehicle::Motorbike].map(|vehicle| across(&roads, vehicle)[0]);
                assert_eq!(both, [car, 6], "{key}={value}");
            }
        }
    }
}

#[test]
fn a_ride_ends_beside_a_bridge_or_motorroad_and_a_drive_may_begin_on_it() {
    let (house, street, far) = (at(1.1, 0.02), at(1.0, 0.02), at(3.5, 0.0));
    for tag in [("bridge", "viaduct"), ("bridge", "yes"), ("motorroad", "yes"), ("tunnel", "covered")] {
        let roads = roads(town(1020, &[tag]));
        let there = roads.ride(far, house, Vehicle::Car).unwrap().line.pop().unwrap();
        let back = roads.ride(house, far, Vehicle::Car).unwrap().line[0];
        assert!(there.distance_m(street) < 2.0 && back == there, "{tag:?}");
        assert!(roads.drive(house, far, Vehicle::Car).unwrap().line[0].distance_m(at(1.1, 0.0)) < 2.0);
    }
    let pier = roads(town(3040, &[("bridge", "yes")]));
    assert_eq!(halves(&pier, at(2.5, 0.0), at(4.0, 0.0), Vehicle::Car), 3, "no other road is near");
}

#[test]
fn turn_restrictions_hold_over_a_point_and_over_ways() {
    let straight: Members<'_> = &[(10, "from"), (1020, "to")];
    let left: Members<'_> = &[(10, "from"), (1011, "to")];
    let far: Members<'_> = &[(10, "from"), (1020, "via"), (2030, "to")];
    let point: Members<'_> = &[(10, "via")];
    let cases: [(Members<'_>, Members<'_>, Tags<'_>, u32); 10] = [
        (straight, point, &[("restriction", "no_right_turn_on_red")], 6),
        (straight, point, &[("type", "restriction:hgv"), ("restriction", "no_straight_on")], 6),
        (straight, point, &[("type", "restriction:motorcar"), ("restriction", "no_straight_on")], 10),
        (straight, point, &[("restriction", "no_straight_on")], 10),
        (left, point, &[("restriction", "only_left_turn")], 10),
        (far, &[], &[("restriction", "no_straight_on")], 10),
        (straight, point, &[("restriction", "no_straight_on"), ("except", "bicycle;motorcar")], 6),
        (straight, point, &[("restriction", "no_straight_on"), ("except", "bicycle;psv")], 10),
        (straight, point, &[("restriction:hgv", "no_straight_on")], 6),
        (&[(10, "from"), (9999, "to")], point, &[("restriction", "only_left_turn")], 6),
    ];
    for (ways, points, tags, eastward) in cases {
        let mut builder = town(0, &[]);
        builder.relation(ways, points, &[tags, &[("type", "restriction")]].concat());
        let roads = roads(builder);
        assert_eq!(across(&roads, Vehicle::Car), [eastward, 6], "{ways:?} {tags:?}");
        assert_eq!(
            halves(&roads, at(1.5, 0.0), at(3.5, 0.0), Vehicle::Car),
            4,
            "only for those who come that way"
        );
    }
}

#[test]
fn lakes_and_islands_give_errors_and_a_nearby_road_replaces_a_fragment() {
    let mut builder = town(0, &[]);
    builder.way(1, &[77, 87, 100, 88], &[STREET]);
    builder.point(20, &[("barrier", "block")]);
    builder.point(21, &[("barrier", "block")]);
    builder.way(2, &[11, 12, 32, 31], &[STREET]);
    let roads = roads(builder);
    let from_town = |to| roads.ride(at(0.5, 0.0), to, Vehicle::Car).map(|route| route.dist_m);
    assert_eq!(from_town(at(6.0, 4.0)), Err(NoRoute::OffRoad));
    assert_eq!(from_town(at(7.5, 7.0)), Err(NoRoute::NoConnection));
    assert_eq!(
        halves(&roads, at(7.0, 7.0), at(8.0, 7.0), Vehicle::Car),
        2,
        "an island has routes of its own"
    );
    assert_eq!(from_town(at(8.0, 8.0)), Err(NoRoute::OffRoad), "a road ends where the extract was cut");
    let line = roads.ride(at(0.5, 0.0), at(2.0, 0.3), Vehicle::Car).unwrap().line;
    assert!(line.last().is_some_and(|end| end.distance_m(at(2.0, 0.0)) < 2.0), "to the barrier: {line:?}");
}

#[test]
fn one_search_gives_the_times_of_all_routes_to_a_pickup() {
    let mut builder = town(1121, &[("oneway", "yes")]);
    let tags = [("type", "restriction"), ("restriction", "no_straight_on")];
    builder.relation(&[(10, "from"), (1020, "via"), (2030, "to")], &[], &tags);
    let roads = roads(builder);
    let between =
        [(0.3, 0.0), (1.4, 0.0), (1.6, 0.0), (2.7, 0.0), (1.0, 0.6), (1.3, 1.0), (1.7, 1.0), (3.0, 0.4)];
    let corners = [(1.0, 0.0), (2.0, 0.0), (1.0, 1.0)];
    let places: Vec<_> = between.into_iter().chain(corners).map(|(east, north)| at(east, north)).collect();
    for to in places.iter().copied() {
        let mut approaches = roads.approaches(to, Vehicle::Car, Duration::from_hours(2)).unwrap();
        for from in places.iter().copied() {
            assert_eq!(
                roads.approach(from, &mut approaches),
                roads.drive(from, to, Vehicle::Car).map(|route| route.time)
            );
        }
    }
    let mut near = roads.approaches(at(3.5, 0.0), Vehicle::Car, Duration::from_mins(1)).unwrap();
    assert_eq!(roads.approach(at(0.3, 0.0), &mut near), Err(NoRoute::NoConnection));
}

#[test]
fn typical_speeds_give_times_and_choose_routes() {
    let with = |text: &str| roads_with(town(0, &[]), &Speeds::parse(text.as_bytes()).unwrap());
    let time = with("from,to,speed\n10,20,5\n10,20,18\n")
        .ride(at(1.1, 0.0), at(1.9, 0.0), Vehicle::Car)
        .unwrap()
        .time;
    assert!(time.as_millis().abs_diff(80_000) < 500, "400 m at 18 km/h: {time:?}");
    assert_eq!(across(&with("sep=;\r\nvon;nach;km/h\r\n10;20;1,5\r\n"), Vehicle::Car), [10, 6], "a jam");
    assert_eq!(across(&with("20.0,10.0,0\r,,\r"), Vehicle::Car), [6, 10], "a closed road");
    let counted = built(town(0, &[]), &Speeds::parse(b"10,20,30\n10,30,30\n7,8,30").unwrap());
    assert_eq!((counted.known_speeds, counted.unknown_speeds), (1, 2));
    for (text, error) in [
        ("1,2,30\nElm Street,30", SpeedsError::Line(2)),
        ("1,2,NaN", SpeedsError::Line(1)),
        ("1,2,-5", SpeedsError::Line(1)),
        ("from,to,speed\n", SpeedsError::Empty),
    ] {
        assert_eq!(Speeds::parse(text.as_bytes()), Err(error), "{text}");
    }
}

#[test]
fn invalid_networks_are_refused() {
    let mut paths = Builder::default();
    assert!(!paths.way(1, &[10, 20], &[("highway", "footway")]));
    assert_eq!(paths.finish(&position, &Speeds::default()).unwrap_err(), NetworkError::NoRoads);
    let mut star = Builder::default();
    (0..1_000).for_each(|way| assert!(star.way(way, &[10, 20], &[STREET])));
    assert_eq!(star.finish(&position, &Speeds::default()).unwrap_err(), NetworkError::TooLarge);
}

#[test]
fn changed_bytes_are_refused_or_give_a_network_that_answers() {
    let mut builder = town(0, &[]);
    let tags = [("type", "restriction"), ("restriction", "only_straight_on")];
    builder.relation(&[(10, "from"), (1020, "via"), (2030, "to")], &[], &tags);
    let bytes = built(builder, &Speeds::default()).network.to_bytes();
    assert_eq!(Network::from_bytes(&[&[2], &bytes[1..]].concat()), Err(NetworkError::Unreadable));
    let columns = miniz_oxide::inflate::decompress_to_vec_zlib(&bytes[1..]).unwrap();
    let (mut read, mut refused) = (0, 0);
    for (index, value) in (0..columns.len()).flat_map(|index| [0, 1, 23, 0x37].map(|value| (index, value))) {
        let mut changed = columns.clone();
        changed[index] = value;
        match Network::from_bytes(
            &[vec![1], miniz_oxide::deflate::compress_to_vec_zlib(&changed, 1)].concat(),
        ) {
            Ok(network) => {
                let _ = Roads::new(network, 20).ride(at(0.5, 0.0), at(3.5, 0.0), Vehicle::Car);
                read += 1;
            }
            Err(_) => refused += 1,
        }
    }
    assert!(read > 50 && refused > 50, "{read} read, {refused} refused");
}

#[test]
fn a_car_is_timed_by_its_own_roads_whatever_is_cached() {
    let roads = Arc::new(roads(town(1020, &[("motorcar", "no")])));
    let line = StraightLine { speed_kmh: 20 };
    let (roomy, cramped) = (ByRoad::new(Arc::clone(&roads), line), ByRoad::with_memory(roads, line, 0));
    let cell = |east, north| Spot::Cell(Cell::at(at(east, north), Resolution::DRIVER));
    let spots = [cell(0.5, 0.0), cell(2.5, 0.0), cell(1.0, 1.0), Spot::Point(at(3.5, 0.0)), cell(9.0, 9.0)];
    for (from, to) in spots.iter().flat_map(|from| spots.iter().rev().map(move |to| (*from, *to))) {
        assert_eq!(roomy.drive(from, to), cramped.drive(from, to));
    }
    assert!(roomy.drive_by(Class::TWO_WHEELER, spots[0], spots[1]) < roomy.drive(spots[0], spots[1]));
    assert_eq!(roomy.drive(spots[0], spots[4]), line.drive(spots[0], spots[4]), "off the map");
}

#[test]
fn a_drive_is_beyond_a_time_only_if_its_estimate_is_longer() {
    let roads = Arc::new(roads(town(0, &[])));
    let fresh = || ByRoad::new(Arc::clone(&roads), StraightLine { speed_kmh: 200 });
    let cell = |east, north| Spot::Cell(Cell::at(at(east, north), Resolution::DRIVER));
    let pickup = Spot::Point(at(3.5, 0.0));
    for car in [cell(0.5, 0.0), cell(2.5, 0.0), cell(1.0, 1.0), cell(9.0, 9.0)] {
        let (drive, times) = (fresh().drive(car, pickup), fresh());
        assert!(times.is_beyond(Class::STANDARD, car, pickup, Duration::from_secs(1)));
        assert!(!times.is_beyond(Class::STANDARD, car, pickup, drive));
        assert_eq!(times.drive(car, pickup), drive, "after a search that ended early");
    }
}

#[test]
fn a_car_on_a_motorway_is_timed_from_there_to_a_cell_as_to_a_point() {
    let roads = Arc::new(roads(town(1020, &[("highway", "motorway")])));
    let times = ByRoad::new(roads, StraightLine { speed_kmh: 20 });
    let (car, goal) = (Spot::Point(at(1.4, 0.0)), at(1.0, 1.0));
    let to_cell = times.drive(car, Spot::Cell(Cell::at(goal, Resolution::DRIVER)));
    assert_eq!(to_cell, times.drive(car, Spot::Point(goal)));
}

#[test]
fn simulated_cars_obey_restrictions_and_barriers_too() {
    let mut builder = town(0, &[]);
    let tags = [("type", "restriction"), ("restriction", "no_straight_on")];
    builder.relation(&[(10, "from"), (1020, "to")], &[(10, "via")], &tags);
    builder.point(31, &[("barrier", "block")]);
    let graph = roads(builder).junction_graph(Vehicle::Car);
    let is_at =
        |junction: u32, id| graph.junctions[junction as usize].distance_m(position(id).unwrap()) < 2.0;
    let can_drive = |[from, via, to]: [i64; 3]| {
        let mut entries =
            graph.streets.iter().filter(|one| is_at(one.ends[0], from) && is_at(one.ends[1], via));
        entries.any(|entry| {
            graph.streets.iter().any(|one| one.ends[0] == entry.ends[1] && is_at(one.ends[1], to))
        })
    };
    assert_eq!(
        [[0, 10, 20], [0, 10, 11], [11, 10, 20], [20, 10, 0]].map(can_drive),
        [false, true, true, true]
    );
    assert_eq!([[21, 31, 30], [21, 31, 21]].map(can_drive), [false, true]);
}

#[test]
fn the_traffic_of_a_town_spares_its_fast_roads() {
    let network = built(town(1020, &[("maxspeed", "100")]), &Speeds::default()).network;
    let time_ms = |kmh, from, to| {
        Roads::new(network.clone(), kmh)
            .ride(at(from, 0.0), at(to, 0.0), Vehicle::Car)
            .unwrap()
            .time
            .as_millis()
    };
    for kmh in [5, 10] {
        assert!(time_ms(kmh, 1.1, 1.9).abs_diff(18_000) < 200, "400 m at 80 km/h");
        let within_a_route = time_ms(kmh, 0.6, 2.4) - time_ms(kmh, 2.1, 2.9);
        assert!((22_000..30_000).contains(&within_a_route), "500 m in {within_a_route} ms");
    }
    assert!(time_ms(5, 2.1, 2.9).abs_diff(2 * time_ms(10, 2.1, 2.9)) < 200);
}

/// Thirty blocks of 100 m each way, and a main road of this length that leads on through open country. Returns the seconds
/// of one kilometre in the town, and of one beyond it.
fn seconds_in_town_and_country(main_road_km: i64) -> [u32; 2] {
    let place = |id: i64| Some(at((id / 100) as f64 / 5.0, (id % 100) as f64 / 5.0));
    let mut builder = Builder::new(Rights::default());
    for line in 0..30 {
        builder.way(line, &Vec::from_iter((0..30).map(|north| line * 100 + north)), &[STREET]);
        let across = Vec::from_iter(
            (0..if line == 15 { 10 * main_road_km } else { 30 }).map(|east| east * 100 + line),
        );
        builder.way(100 + line, &across, &[("highway", "secondary"), ("maxspeed", "50")]);
    }
    let network =
        Network::from_bytes(&builder.finish(&place, &Speeds::default()).unwrap().network.to_bytes()).unwrap();
    let roads = Roads::new(network, 15);
    let seconds = |east: f64| {
        roads.ride(at(east, 3.0), at(east + 2.0, 3.0), Vehicle::Car).unwrap().time.as_millis() / 1_000
    };
    [2.1, 12.1].map(seconds)
}

#[test]
fn the_traffic_of_a_town_ends_where_its_streets_do() {
    let [town, country] = seconds_in_town_and_country(12);
    assert!(town > 150 && (88..=92).contains(&country), "{town} s, {country} s");
}

#[test]
fn the_edge_of_a_small_extract_is_no_open_country() {
    let [_, edge] = seconds_in_town_and_country(9);
    assert!(edge > 150, "{edge} s");
}
