use std::assert_matches;

use hailmesh_osm::{Tags, sample as pbf};
use hailmesh_sim::Junction;
use hailmesh_sim::import::{RoadFiles, roads};
use hailmesh_sim::scenario::{Scenario, ScenarioError};

use super::*;
use crate::trip_files::{Files, read_folder};

const TRIPS: &str = "\
medallion,pickup_datetime,dropoff_datetime,passenger_count,pickup_longitude,pickup_latitude,dropoff_longitude,dropoff_latitude
A,2013-11-18 16:10:30,2013-11-18 16:20:00,2,-73.99,40.75,-73.98,40.76
B,2013-11-18 16:05:00,2013-11-18 16:30:00,0,-73.98,40.74,-73.97,40.77
A,2013-11-18 16:40:00,2013-11-18 16:50:00,1,-73.97,40.75,-73.96,40.76
C,2013-11-18 17:00:00,2013-11-18 17:05:00,1,-73.97,40.75,-73.96,40.76
D,2013-11-18 16:15:00,2013-11-18 16:25:00,1,0,0,-73.96,40.76
E,2013-11-18 16:16:00,2013-11-18 16:25:00,1,-73.99,40.75,-70.0,42.0
";

fn manhattan() -> Window {
    let corner = |lat, lon| GeoPoint::from_degrees(lat, lon).unwrap();
    let area = Area { south_west: corner(40.7, -74.1), north_east: corner(40.9, -73.9) };
    Window { area: Some(area), ..Window::default() }
}

#[test]
fn trips_become_requests_by_time_and_cabs_become_cars() {
    let files = trips("trips.csv", TRIPS.as_bytes(), &manhattan()).unwrap();
    assert_eq!(
        files.requests,
        "request_id,t_s,o_lat,o_lon,d_lat,d_lon,passengers\n\
         0,300,40.74,-73.98,40.77,-73.97,1\n\
         1,630,40.75,-73.99,40.76,-73.98,2\n\
         2,2400,40.75,-73.97,40.76,-73.96,1\n"
    );
    let mut cars: Vec<&str> =
        files.vehicles.lines().skip(1).map(|line| line.split_once(',').unwrap().1).collect();
    cars.sort_unstable();
    assert_eq!(cars, ["1200,40.76,-73.98,4", "1800,40.77,-73.97,4"], "cab A once, where it was free first");
    assert_eq!((files.trips, files.cars), (3, 2));
    assert_eq!(files.skipped, Skipped { without_position: 1, other_time: 1, other_place: 1 });
    assert_eq!(files.from, "2013-11-18T16:00:00");
}

#[test]
fn historic_spellings_and_times_are_known() {
    for (pickup, dropoff, lon, lat, end_lon, end_lat) in [
        (
            "tpep_pickup_datetime",
            "tpep_dropoff_datetime",
            "pickup_longitude",
            "pickup_latitude",
            "dropoff_longitude",
            "dropoff_latitude",
        ),
        (
            "lpep_pickup_datetime",
            "Lpep_dropoff_datetime",
            "Pickup_longitude",
            "Pickup_latitude",
            "Dropoff_longitude",
            "Dropoff_latitude",
        ),
        ("Trip_Pickup_DateTime", "Trip_Dropoff_DateTime", "Start_Lon", "Start_Lat", "End_Lon", "End_Lat"),
    ] {
        for time in ["2014-01-02 13:30:00", "01/02/2014 01:30:00 PM", "01/02/2014 13:30:00"] {
            let text = format!(
                "{pickup}, {dropoff},{lon},{lat},{end_lon},{end_lat}, Passenger_count\n\
                 {time},{time},-73.99,40.75,-73.98,40.76,1\n"
            );
            let files =
                trips("t.csv", text.as_bytes(), &Window::default()).unwrap_or_else(|error| panic!("{error}"));
            assert!(files.requests.contains("\n0,1800,40.75,"), "{pickup} {time}: {}", files.requests);
        }
    }
}

#[test]
fn wrong_records_are_named() {
    let error = |text: &str, window: &Window| trips("t.csv", text.as_bytes(), window).unwrap_err();
    let wrong_time = error(&TRIPS.replace("2013-11-18 16:", "18/11/2013 16:"), &Window::default());
    assert_matches!(&wrong_time, ScenarioError::Value { file, line: 2, column, value, .. } if file == "t.csv" && column == "pickup_datetime" && value == "18/11/2013 16:10:30");
    let missing = error(&TRIPS.replace("pickup_longitude", "zone"), &Window::default());
    assert_matches!(missing, ScenarioError::MissingColumn { .. });
    let zones = error("pickup_datetime,dropoff_datetime,PULocationID\n", &Window::default());
    assert!(zones.to_string().contains("June 2016"), "{zones}");
    let exchanged = error(
        &TRIPS.replace("longitude", "x").replace("latitude", "longitude").replace('x', "latitude"),
        &manhattan(),
    );
    assert!(
        exchanged.to_string().contains("4 would be here with latitude and longitude exchanged"),
        "{exchanged}"
    );
    let later = Window { from: Some("2013-11-19 00:00".to_owned()), ..Window::default() };
    assert_matches!(error(TRIPS, &later), ScenarioError::Nothing { .. });
    let never = Window { from: Some("noon".to_owned()), ..Window::default() };
    assert_matches!(error(TRIPS, &never), ScenarioError::Parameter { .. });
    let too_long = Window { hours: 0, ..Window::default() };
    assert_matches!(error(TRIPS, &too_long), ScenarioError::Parameter { .. });
}

#[test]
fn bad_rows_are_skipped_and_reported() {
    let bad = "\
X,2013-11-18 16:10:30,2013-11-18 16:20:00,2,-73.99,3210.3813,-73.98,40.76
X,2013-11-18 16:10:30,2013-11-18 16:20:00,208,-73.99,40.75,-73.98,40.76
X,2013-11-18 16:10:30,2013-11-18 16:20:00,255,-73.99,40.75,-73.98,40.76
X,2013-11-18 16:10:30,\"2013-11-18 16:20:00,2,-73.99,40.75,-73.98,40.76
X,2013-11-18 16:1
";
    let good = trips("t.csv", TRIPS.as_bytes(), &manhattan()).unwrap();
    let files = trips("t.csv", format!("{TRIPS}{bad}").as_bytes(), &manhattan()).unwrap();
    assert_eq!((&files.requests, &files.vehicles), (&good.requests, &good.vehicles));
    let left_out: Vec<(&str, u64)> =
        files.left_out.iter().map(|rows| (rows.reason.as_str(), rows.rows)).collect();
    assert_eq!(left_out, [("pickup_latitude", 1), ("passenger_count", 2), ("fields", 2)]);
    assert_eq!(
        files.left_out[1].to_string(),
        "2 rows left out, the first: t.csv, line 9, column \"passenger_count\": value \"208\": expected a whole \
         number from 1 to 16"
    );
}

#[test]
fn trips_are_read_from_tables_as_programs_write_them() {
    let good = trips("t.csv", TRIPS.as_bytes(), &manhattan()).unwrap();
    let quoted: String = TRIPS
        .lines()
        .map(|line| format!("\"Smith, \"\"Jo\"\"\",\"{}\"\n", line.replace(',', "\",\"")))
        .collect();
    let (header, rows) = TRIPS.split_once('\n').unwrap();
    let forms = [
        ("quotes and commas in them", quoted),
        ("a blank line and empty fields at the end", format!("{header}\n\n{}", rows.replace('\n', ",,\n"))),
        ("rows of nothing", format!("{TRIPS},,,,,,,\n,,,,,,,\n")),
        ("lines of DOS", TRIPS.replace('\n', "\r\n")),
        ("lines of old Macs", TRIPS.replace('\n', "\r")),
        ("tabs", TRIPS.replace(',', "\t")),
        ("semicolons and decimal commas", TRIPS.replace(',', ";").replace('.', ",")),
        ("a byte order mark", format!("\u{feff}{TRIPS}")),
        ("counts of a data frame", TRIPS.replace(",0,-73.98", ",0.0,-73.98").replace(",2,", ",2.0,")),
        ("days first, with dots", TRIPS.replace("2013-11-18", "18.11.2013")),
        ("years of two digits", TRIPS.replace("2013-11-18", "11/18/13")),
        ("no last line end", TRIPS.trim_end().to_owned()),
    ];
    for (form, text) in &forms {
        let files =
            trips("t.csv", text.as_bytes(), &manhattan()).unwrap_or_else(|error| panic!("{form}: {error}"));
        assert_eq!(files, good, "{form}");
    }
    let wide: Vec<u8> = forms[5].1.encode_utf16().flat_map(u16::to_le_bytes).collect();
    assert_eq!(trips("t.csv", [&[0xff, 0xfe], wide.as_slice()].concat().as_slice(), &manhattan()), Ok(good));
    let endless = trips("t.csv", std::io::repeat(b'x'), &manhattan()).unwrap_err().to_string();
    assert!(endless.contains("line 1 is longer than"), "{endless}");
}

#[test]
fn a_window_is_the_same_in_any_order_of_many_records() {
    let (header, _) = TRIPS.split_once('\n').unwrap();
    let row = |day: u32| {
        format!("C{day},2013-11-{day:02} 15:50:00,2013-11-{day:02} 16:20:00,1,-73.99,40.75,-73.98,40.76\n")
    };
    let others: String = (19..=30).rev().map(row).collect();
    let text = format!("{header}\n{}{}", others.repeat(10), &TRIPS[header.len() + 1..]);
    let (few, many) =
        (trips("t.csv", TRIPS.as_bytes(), &manhattan()), trips("t.csv", text.as_bytes(), &manhattan()));
    let (few, many) = (few.unwrap(), many.unwrap());
    assert_eq!((&many.requests, &many.vehicles), (&few.requests, &few.vehicles));
    assert_eq!(many.skipped.other_time, few.skipped.other_time + 120);
    // The cab that set out before the window is one of its cars.
    let window = Window { from: Some("2013-11-18 16:00".to_owned()), ..manhattan() };
    let text = format!("{header}\n{}{}", row(18), &text[header.len() + 1..]);
    let given = trips("t.csv", text.as_bytes(), &window).unwrap();
    assert_eq!((given.trips, given.cars, given.skipped.other_time), (3, 3, 122));
}

#[test]
fn ways_with_their_own_positions_are_roads_that_end_at_barriers() {
    let places = [(1, 0, 0), (2, 0, 10_000), (3, 0, 20_000), (4, 0, 30_000), (5, 0, 40_000)];
    let bollard = pbf::with_tags(&places[3..4], &[(4, ("barrier", "bollard"))], &[]);
    let extract = [bollard, pbf::located_way(&places, &[("highway", "residential")])].concat();
    let files = roads("a.osm.pbf", extract.as_slice(), None).unwrap();
    assert_eq!((files.junctions, files.links, files.barriers), (2, 2, 1));
}

#[test]
fn dates_that_may_begin_with_the_day_bring_a_warning() {
    let warning = |date: &str| {
        trips("t.csv", TRIPS.replace("2013-11-18", date).as_bytes(), &manhattan()).unwrap().warning
    };
    assert!(warning("05/11/2013").unwrap().contains("is read with the month first, as 2013-05-11"));
    assert_eq!(
        ["11/18/2013", "05/05/2013", "2013-05-11", "2013/05/11"].map(warning),
        [None, None, None, None]
    );
}

#[test]
fn a_car_has_seats_for_all_whom_its_cab_carried() {
    let files = trips("t.csv", TRIPS.replace("16:50:00,1", "16:50:00,6").as_bytes(), &manhattan()).unwrap();
    let mut seats: Vec<&str> = files.vehicles.lines().map(|line| line.rsplit(',').next().unwrap()).collect();
    seats.sort_unstable();
    assert_eq!(seats, ["4", "6", "seats"]);
}

#[test]
fn files_of_other_kinds_are_named_with_what_to_do() {
    let cases: [(&[u8], &str, &str); 7] = [
        (b"<?xml version='1.0'?><osm/>", "0 roads for cars", "XML"),
        (b"\xef\xbb\xbf <osm version='0.6'>", "ends early", "XML"),
        (b"\x1f\x8b\x08", "packed with gzip", "unpack it first"),
        (b"PK\x03\x04", "ZIP", "save the sheet"),
        (b"PAR1", "Parquet", "duckdb"),
        (b"<!DOCTYPE html><title>404", "web page", "web page"),
        (b"{\"version\": 0.6}", "JSON", "JSON"),
    ];
    for (bytes, map, table) in cases {
        let error = roads("a.osm", bytes, None).unwrap_err().to_string();
        assert!(error.starts_with("a.osm: ") && error.contains(map), "{error}");
        let error = trips("a.csv", bytes, &Window::default()).unwrap_err().to_string();
        assert!(error.starts_with("a.csv: ") && error.contains(table), "{error}");
    }
}

/// A square 1-2-3-4 of about 111 m, a bend (5) in its south side, and more around it.
fn square() -> Vec<(i64, i64, i64)> {
    vec![
        (10, 0, 0),
        (20, 0, 10_000),
        (30, 10_000, 10_000),
        (40, 10_000, 0),
        (50, -5_000, 5_000),
        (60, 20_000, 0),
        (70, 500_000, 500_000),
        (80, 510_000, 500_000),
    ]
}

#[test]
fn an_extract_becomes_a_network() {
    let ways: [(&[i64], Tags<'_>); 7] = [
        (&[10, 50, 20], &[("highway", "residential"), ("oneway", "yes"), ("maxspeed", "30 mph")]),
        (&[20, 30, 40], &[("highway", "primary"), ("maxspeed", "60")]),
        (&[40, 10], &[("highway", "secondary"), ("oneway", "-1")]),
        // A dead end into which one can drive, but not out again.
        (&[40, 60], &[("highway", "tertiary"), ("oneway", "yes")]),
        // Not for cars, private, and a part of its own.
        (&[10, 30], &[("highway", "footway")]),
        (&[10, 30], &[("highway", "residential"), ("access", "private")]),
        (&[70, 80], &[("highway", "residential")]),
    ];
    let files = roads("city.pbf", pbf::extract(&square(), &ways).as_slice(), None).unwrap();
    // 10 -> 20 (one-way), 20 <-> 40 through 30, 10 -> 40 against the drawing: no road
    // leads back to 10, so that 20 and 40 are left.
    assert_eq!((files.junctions, files.links, files.cut_off), (2, 2, 4), "{}{}", files.nodes, files.edges);
    let both: [(&[i64], Tags<'_>); 3] = [ways[0], ways[1], (&[40, 10], &[("highway", "secondary_link")])];
    let files = roads("city.pbf", pbf::extract(&square(), &both).as_slice(), None).unwrap();
    assert_eq!((files.junctions, files.links, files.cut_off), (3, 5, 0), "{}{}", files.nodes, files.edges);
    assert_eq!(files.nodes, "node,lat,lon\n0,0,0\n1,0,0.001\n2,0.001,0\n");
    let mut edges: Vec<&str> = files.edges.lines().skip(1).collect();
    edges.sort_unstable();
    let kmh = |edge: &str| format!("{:.0}", edge.rsplit(',').next().unwrap().parse::<f64>().unwrap());
    // The bend makes the south side longer: twice 78.6 m. Traffic reaches 80 % of a limit, and a ramp has half
    // the speed of its class.
    assert!(edges[0].starts_with("0,1,0.1572") && kmh(edges[0]) == "39", "{}", edges[0]);
    assert!(edges[1].starts_with("0,2,0.1111") && kmh(edges[1]) == "28", "{}", edges[1]);
    assert!(edges[2].starts_with("1,2,0.2223") && kmh(edges[2]) == "48", "{}", edges[2]);
    assert!(edges[3].starts_with("2,0,0.1111"), "{}", edges[3]);
    assert!(edges[4].starts_with("2,1,0.2223"), "{}", edges[4]);
    load(&files);
}

/// What was imported is a scenario.
fn load(files: &RoadFiles) -> Scenario {
    let requests = "request_id,t_s,o_lat,o_lon,d_lat,d_lon,passengers\n0,1,0,0,0.001,0.001,1\n";
    let vehicles = "vehicle_id,lat,lon,seats\n0,0,0,4\n";
    let files = Files { nodes: files.nodes.as_str(), edges: files.edges.as_str(), requests, vehicles };
    let files = Files {
        nodes: files.nodes.as_bytes(),
        edges: files.edges.as_bytes(),
        requests: files.requests.as_bytes(),
        vehicles: files.vehicles.as_bytes(),
    };
    read_folder("import", "", files, None).unwrap_or_else(|error| panic!("{error}"))
}

#[test]
fn barriers_and_closed_roads_are_not_driven_through() {
    let (north, south): (&[i64], &[i64]) = (&[20, 30, 40, 10], &[10, 50, 20]);
    let road: Tags<'_> = &[("highway", "residential")];
    let made = |barriers: &[(i64, (&str, &str))], tags| {
        let ways = [(north, road), (south, tags)];
        roads("city.pbf", pbf::with_tags(&square(), barriers, &ways).as_slice(), None).unwrap()
    };
    let whole = made(&[], road);
    assert_eq!((whole.links, whole.barriers, whole.closed, whole.broken), (4, 0, 0, 0), "{}", whole.edges);
    let stopped = made(&[(50, ("barrier", "bollard"))], road);
    assert_eq!((stopped.links, stopped.barriers, stopped.cut_off), (6, 1, 0), "{}", stopped.edges);
    // Cars drive up to the bollard from both sides. To the other side they take three sides of the square.
    assert_eq!(metres_from_0_to_1(&stopped), 334);
    assert_eq!(metres_from_0_to_1(&whole), 157);
    let closed = made(&[], &[("highway", "residential"), ("motor_vehicle", "private")]);
    assert_eq!((closed.links, closed.closed, metres_from_0_to_1(&closed)), (2, 1, 334));
}

fn metres_from_0_to_1(files: &RoadFiles) -> u32 {
    load(files).roads.drive(Junction(0), Junction(1)).m
}

#[test]
fn turn_restrictions_are_obeyed() {
    let road: Tags<'_> = &[("highway", "residential")];
    // From 10 to 40 by 20 and 30, or by the detour over 70.
    let ways: [(&[i64], Tags<'_>); 4] =
        [(&[10, 20], road), (&[20, 30], road), (&[30, 40], road), (&[40, 70, 10], road)];
    let metres_from_10_to_40 = |relation: Vec<u8>| {
        let extract = [pbf::extract(&square(), &ways), relation].concat();
        load(&roads("city.pbf", extract.as_slice(), None).unwrap()).roads.drive(Junction(0), Junction(3)).m
    };
    assert_eq!(metres_from_10_to_40(pbf::relation()), 333);
    let tags = [("type", "restriction"), ("restriction", "no_left_turn")];
    let no_turn = pbf::relation_of(&[(0, "from"), (1, "to")], &[(20, "via")], &tags);
    assert!(metres_from_10_to_40(no_turn) > 15_000);
}

#[test]
fn a_truncated_extract_is_noticed() {
    let ways: [(&[i64], Tags<'_>); 1] = [(&[10, 20, 99], &[("highway", "primary")])];
    let whole = pbf::extract(&square(), &ways);
    let files = roads("city.pbf", whole.as_slice(), None).unwrap();
    assert_eq!((files.broken, files.may_lack_roads), (1, true));
    let relations = roads("city.pbf", [whole.clone(), pbf::relation()].concat().as_slice(), None).unwrap();
    assert!(!relations.may_lack_roads);
    let cut = roads("city.pbf", &whole[..whole.len() - 9], None).unwrap_err().to_string();
    assert!(cut.contains("download it again"), "{cut}");
    let places = roads("city.pbf", pbf::extract(&square(), &[]).as_slice(), None).unwrap_err().to_string();
    assert!(places.contains("8 places and no roads: if this is a download, it stopped early"), "{places}");
}

#[test]
fn an_area_cuts_roads_off() {
    let ways: [(&[i64], Tags<'_>); 1] = [(&[10, 20, 30, 40, 10, 70], &[("highway", "primary")])];
    let bytes = pbf::extract(&square(), &ways);
    let whole = roads("city.pbf", bytes.as_slice(), None).unwrap();
    let area =
        Area::around([(-0.01, -0.01), (0.01, 0.01)].map(|(a, b)| GeoPoint::from_degrees(a, b).unwrap()));
    let part = roads("city.pbf", bytes.as_slice(), area).unwrap_err();
    assert_eq!(whole.junctions, 2, "the loop at 10 leads nowhere, the road to 70 does");
    assert_matches!(part, ScenarioError::Nothing { .. });
}

#[test]
fn invalid_extracts_are_refused() {
    let error = roads("city.pbf", b"not a map at all".as_slice(), None).unwrap_err();
    assert_matches!(&error, ScenarioError::Unreadable { file, .. } if file == "city.pbf");
    let error = roads("city.pbf", pbf::extract(&square(), &[]).as_slice(), None).unwrap_err();
    assert_matches!(error, ScenarioError::Nothing { .. });
}
