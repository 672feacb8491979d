//! Scenario files: what they mean, and how faults are named.

use hailmesh_sim::scenario::{Centre, Description, GridCity, Scenario, ScenarioError, Source};
use hailmesh_sim_tools::trip_files::{Files, read_folder};

/// Three junctions in a ring, numbered as badly as a file may number them.
const NODES: &str = "node,lat,lon\n700,40.00,-74.00\n3,40.00,-73.99\n41,40.01,-73.99\n";
const EDGES: &str = "from,to,length_km,speed_kmh\n700,3,0.85,17\n3,41,1.11,30\n41,700,1.4,36\n";
const REQUESTS: &str = "request_id,t_s,o_lat,o_lon,d_lat,d_lon,passengers\n\
                        0,0.5,40.0001,-74.0001,40.0099,-73.9901,1\n\
                        1,3700,40.0,-73.99,40.0,-74.0,4\n";
const VEHICLES: &str = "vehicle_id,available_from_s,lat,lon,seats\n\
                        9,-20,40.0,-74.0,4\n8,0,40.0,-73.99,5\n7,0,40.01,-73.99,6\n";

/// The four files with some text replaced in one of them.
fn load_with(file: &str, from: &str, to: &str) -> Result<Scenario, ScenarioError> {
    let text = |name: &str, text: &str| {
        assert!(name != file || text.contains(from), "{from} is not in {file}");
        if name == file { text.replacen(from, to, 1) } else { text.to_owned() }
    };
    let texts = [("nodes", NODES), ("edges", EDGES), ("requests", REQUESTS), ("vehicles", VEHICLES)]
        .map(|(name, whole)| text(name, whole));
    let [nodes, edges, requests, vehicles] = texts.each_ref().map(String::as_bytes);
    read_folder("ring", "cities/ring/", Files { nodes, edges, requests, vehicles }, None)
}

fn load() -> Scenario {
    load_with("nodes", "node", "node").unwrap()
}

/// The message of the error that a replacement leads to, or of the row that it leaves out.
fn message(file: &str, from: &str, to: &str) -> String {
    match load_with(file, from, to) {
        Ok(scenario) => match &scenario.left_out[..] {
            [only] if only.rows == 1 => only.example.clone(),
            _ => panic!("{file}: {from:?} -> {to:?} was accepted"),
        },
        Err(error) => error.to_string(),
    }
}

#[test]
fn the_seats_of_a_car_may_be_named_its_capacity() {
    let cars = load_with("vehicles", "seats", "Capacity").unwrap().vehicles;
    assert_eq!(Vec::from_iter(cars.iter().map(|car| car.seats)), [4, 5, 6]);
}

#[test]
fn files_become_a_scenario() {
    let scenario = load();
    assert_eq!(scenario.name, "ring");
    assert_eq!(scenario.roads.len(), 3);
    let first = scenario.requests[0];
    assert_eq!((first.t_ms, first.from_junction.0, first.to_junction.0, first.party), (500, 0, 2, 1));
    assert_eq!(scenario.roads.drive(first.from_junction, first.to_junction).ms, 180_000 + 133_200);
    assert_eq!(scenario.roads.drive(first.from_junction, first.to_junction).m, 850 + 1_110);
    let cars: Vec<(u32, u8)> = scenario.vehicles.iter().map(|car| (car.junction.0, car.seats)).collect();
    assert_eq!(cars, [(0, 4), (1, 5), (2, 6)]);
    assert_eq!(scenario.hour_ms, 7_200_000, "the end of the last full hour");
    assert_eq!(scenario.end_ms(), 7_800_000);
    assert_eq!((scenario.patience_ms, scenario.boarding_ms), (600_000, 30_000));
}

#[test]
fn columns_may_be_in_any_order_and_others_are_ignored() {
    let scenario =
        load_with("nodes", NODES, "lon , colour,lat,node\n-74,red,40,700\n-73.99,,40,3\n-73.99,x,40.01,41\n");
    assert_eq!(scenario.unwrap().requests, load().requests);
}

#[test]
fn the_seed_chooses_the_first_row_of_a_fleet() {
    let scenario = load();
    let seats =
        |fleet, seed| scenario.fleet(fleet, seed).unwrap().iter().map(|car| car.seats).collect::<Vec<_>>();
    assert_eq!(seats(2, 0), [4, 5]);
    assert_eq!(seats(2, 1), [5, 6], "997 mod 3 is 1");
    assert_eq!(seats(2, 2), [6, 4], "and it wraps");
    assert_eq!(seats(3, u64::MAX), seats(3, u64::MAX % 3));
    for wrong in [0, 4] {
        let error = scenario.fleet(wrong, 0).unwrap_err().to_string();
        assert_eq!(error, format!("ring: a fleet of {wrong}: expected 1 to 3, the number of its vehicles"));
    }
}

#[test]
fn missing_and_double_columns_are_named() {
    for (file, column) in [
        ("nodes", "lat"),
        ("edges", "speed_kmh"),
        ("edges", "from"),
        ("requests", "t_s"),
        ("requests", "d_lon"),
        ("vehicles", "lon"),
    ] {
        let message = message(file, column, "other");
        let start = format!("cities/ring/{file}.csv, line 1: column \"{column}\" ");
        assert!(message.starts_with(&start) && message.contains(" is missing: found "), "{message}");
    }
    let twice = message("vehicles", "available_from_s", "seats");
    assert!(twice.contains("vehicles.csv, line 1: column \"seats\" is there twice"), "{twice}");
}

#[test]
fn wrong_values_are_named_with_line_and_column() {
    for (file, from, to, line, column, value) in [
        ("nodes", "3,40.00", "3,90.5", 3, "lat", "90.5"),
        ("nodes", "-73.99", "181", 3, "lon", "181"),
        ("nodes", "-73.99", "west", 3, "lon", "west"),
        ("nodes", "41", "-1", 4, "node", "-1"),
        ("edges", "0.85", "-0.85", 2, "length_km", "-0.85"),
        ("edges", "0.85", "0", 2, "length_km", "0"),
        ("edges", "1.11", "NaN", 3, "length_km", "NaN"),
        ("edges", "1.11", "101", 3, "length_km", "101"),
        ("edges", "36", "inf", 4, "speed_kmh", "inf"),
        ("edges", "36", "-36", 4, "speed_kmh", "-36"),
        ("edges", "36", "", 4, "speed_kmh", ""),
        ("requests", "0.5", "-0.5", 2, "t_s", "-0.5"),
        ("requests", "0.5", "soon", 2, "t_s", "soon"),
        ("requests", "3700", "nan", 3, "t_s", "nan"),
        ("requests", "40.0099", "-95", 2, "d_lat", "-95"),
        ("requests", "-74.0,4", "-74.0,17", 3, "passengers", "17"),
        ("requests", "-74.0,4", "-74.0,1.5", 3, "passengers", "1.5"),
        ("vehicles", "-74.0,4", "-74.0,none", 2, "seats", "none"),
        ("vehicles", "-73.99,5", "-73.99,17", 3, "seats", "17"),
    ] {
        let message = message(file, from, to);
        let start =
            format!("cities/ring/{file}.csv, line {line}, column \"{column}\": value \"{value}\": expected ");
        assert!(message.starts_with(&start), "{message}\ninstead of\n{start}");
    }
}

#[test]
fn rows_that_do_not_fit_are_named() {
    for (row, fields) in [("3,41,1.11", 3), ("3,41,1.11,30,5", 5), ("3,\"41,1.11,30", 2)] {
        let ragged = message("edges", "3,41,1.11,30", row);
        assert_eq!(
            ragged,
            format!("cities/ring/edges.csv, line 3: {fields} fields: expected 4 as in the header")
        );
    }
    let unknown = message("edges", "3,41", "3,42");
    assert!(
        unknown.starts_with(
            "cities/ring/edges.csv, line 3, column \"to\": value \"42\": unknown junction; expected one of the 3 \
             listed in cities/ring/nodes.csv"
        ),
        "{unknown}"
    );
    let twice = message("nodes", "41", "700");
    assert!(twice.starts_with("cities/ring/nodes.csv, line 4, column \"node\": value \"700\""), "{twice}");
    assert!(twice.ends_with("line 2 has it"), "{twice}");
}

#[test]
fn requests_may_have_dates_and_any_order() {
    let times = |first: &str, second: &str| {
        let rows = REQUESTS.replace(",0.5,", &format!(",{first},")).replace("3700", second);
        load_with("requests", REQUESTS, &rows).map(|city| [0, 1].map(|row| city.requests[row].t_ms / 1_000))
    };
    for (first, second) in [
        ("3660", "3540"),
        ("2026-03-19 00:01", "18.03.2026 23:59"),
        ("2026-10-25T02:01+01:00", "2026-10-25T02:59+02:00"),
        ("3/13/2026 00:01", "3/12/2026 23:59"),
    ] {
        assert_eq!(times(first, second), Ok([3_540, 3_660]), "{first}");
    }
    for (first, named) in
        [("5", "seconds or a time of day, as in"), ("2016-01-02 10:00", "a year"), ("1/3/2026 10:00", "YYYY")]
    {
        let rows = REQUESTS.replace(",0.5,", &format!(",{first},")).replace("3700", "2026-01-02 10:00");
        assert!(message("requests", REQUESTS, &rows).contains(named), "{first}");
    }
}

#[test]
fn places_far_from_the_roads_are_left_out_and_counted() {
    let far = "2,3800,40.0,-73.99,0,0,1\n3,3900,-73.99,40.0,40.0,-74.0,1\n";
    let scenario = load_with("requests", "-74.0,4\n", &format!("-74.0,4\n{far}")).unwrap();
    assert_eq!(scenario.requests, load().requests);
    let left_out: Vec<String> = scenario.left_out.iter().map(ToString::to_string).collect();
    assert_eq!(
        left_out,
        [
            "2 rows left out, the first: cities/ring/requests.csv, line 4: 0,0 is 8651 km from the nearest junction: \
          expected a place within 5 km of the roads"
        ]
    );
    let scenario = load_with("vehicles", "8,0,40.0", "8,0,41.0").unwrap();
    assert_eq!((scenario.vehicles.len(), scenario.left_out[0].rows), (2, 1));
}

#[test]
fn files_that_do_not_belong_together_are_refused() {
    let exchanged = REQUESTS.replace("o_lat,o_lon,d_lat,d_lon", "o_lon,o_lat,d_lon,d_lat");
    assert_eq!(
        message("requests", REQUESTS, &exchanged),
        "cities/ring/requests.csv, line 2: -74.0001,40.0001 is 14981 km from the nearest junction: did you mean \
         40.0001,-74.0001? Latitude and longitude are exchanged"
    );
    let west = message("nodes", "3,40.00,-73.99", "3,-118.24,34.05");
    assert!(west.ends_with("expected degrees from -90 to 90; did you mean 34.05,-118.24?"), "{west}");
    let ice = message("nodes", "700,40.00,-74.00", "700,-74.00,40.00");
    assert!(ice.contains("line 2, column \"lat\"") && ice.ends_with("did you mean 40.00,-74.00?"), "{ice}");
    let elsewhere = message("vehicles", VEHICLES, &VEHICLES.replace("40.0", "52.0"));
    assert!(elsewhere.starts_with("cities/ring/vehicles.csv, line 2: 52,-74 is 13"), "{elsewhere}");
}

#[test]
fn empty_files_are_named() {
    for (file, whole) in [("nodes", NODES), ("edges", EDGES), ("requests", REQUESTS), ("vehicles", VEHICLES)]
    {
        let header = whole.split_inclusive('\n').next().unwrap();
        for text in ["", "\n\n", header] {
            let message = message(file, whole, text);
            assert!(
                message.starts_with(&format!("cities/ring/{file}.csv: it is empty: expected")),
                "{message}"
            );
        }
    }
}

#[test]
fn disconnected_networks_are_named() {
    let one_way_out = message("edges", "41,700,1.4,36", "3,700,1.4,36");
    assert_eq!(one_way_out, "cities/ring/nodes.csv, line 4: junction 41 has no way to the others and back");
    let in_pieces = message("edges", "41,700,1.4,36", "700,41,1.4,36");
    assert!(
        in_pieces.starts_with("cities/ring/edges.csv: the road network is disconnected: junction 700 ("),
        "{in_pieces}"
    );
    let island = message("edges", "3,41,1.11,30", "3,700,1.11,30");
    assert!(island.contains("nodes.csv, line 4: junction 41"), "{island}");
}

#[test]
fn a_place_moves_to_its_nearest_junction_across_the_antimeridian() {
    let files = Files {
        nodes: &b"node,lat,lon\n0,-16.8,179.99\n1,-16.8,-179.9999\n"[..],
        edges: b"from,to,length_km,speed_kmh\n0,1,1.1,30\n1,0,1.1,30\n",
        requests: b"t_s,o_lat,o_lon,d_lat,d_lon\n0,-16.8,179.9999,-16.8,179.99\n",
        vehicles: b"lat,lon\n-16.8,179.99\n",
    };
    let scenario = read_folder("x", "x", files, None).unwrap();
    assert!(scenario.roads.point(scenario.requests[0].from_junction).lon() < 0.0);
}

#[test]
fn binary_files_are_named() {
    let wrong: &[u8] = b"node,lat,lon\n1,40,\xff\xfe\n";
    let files = Files { nodes: wrong, edges: b"", requests: b"", vehicles: b"" };
    let error = read_folder("x", "x", files, None).unwrap_err().to_string();
    assert_eq!(error, "x/nodes.csv: line 2: a letter cannot be read; save the file as CSV UTF-8");
}

#[test]
fn a_uniform_speed_replaces_those_of_the_file() {
    let files = || Files {
        nodes: NODES.as_bytes(),
        edges: EDGES.as_bytes(),
        requests: REQUESTS.as_bytes(),
        vehicles: VEHICLES.as_bytes(),
    };
    let scenario = read_folder("ring", "", files(), Some(20.0)).unwrap();
    assert!(scenario.roads.links().all(|link| link.speed_kmh == 20.0));
    let changed = read_folder("ring", "", files(), None).unwrap().with_uniform_speed(20.0).unwrap();
    let (a, b) = (scenario.requests[0].from_junction, scenario.requests[0].to_junction);
    assert_eq!(scenario.roads.drive(a, b), changed.roads.drive(a, b));
    let error = read_folder("ring", "", files(), Some(0.0)).unwrap_err().to_string();
    assert!(error.contains("speed 0 km/h: expected 1 to 300"), "{error}");
}

#[test]
fn descriptions_name_a_folder_or_a_city() {
    let folder =
        Description::from_toml("a.toml", "folder = \"rush\"\npatience_s = 300\nname = \"Rush\"").unwrap();
    assert_eq!(folder.source, Source::Folder("rush".to_owned()));
    let scenario = folder.adjust(load());
    assert_eq!((scenario.name.as_str(), scenario.patience_ms), ("Rush", 300_000));
    assert_eq!((scenario.boarding_ms, scenario.drain_ms), (30_000, 600_000), "as it was");
    let city = "[grid]\nblocks_x = 12\nvehicles = 60\nriders_per_hour = 200\n\
                centres = [{ x = 0.5, y = 0.5, weight = 0.5, spread_m = 300 }]";
    let Source::Grid(grid) = Description::from_toml("b.toml", city).unwrap().source else { panic!("a grid") };
    assert_eq!((grid.blocks_x, grid.blocks_y, grid.vehicles), (12, GridCity::default().blocks_y, 60));
    assert_eq!(grid.centres, [Centre { x: 0.5, y: 0.5, weight: 0.5, spread_m: 300.0 }]);
    grid.generate().unwrap();
}

#[test]
fn tables_are_read_as_spreadsheets_and_data_frames_write_them() {
    let semicolons = REQUESTS.replace(',', ";").replace('.', ",");
    let (header, rows) = REQUESTS.split_once('\n').unwrap();
    for text in [
        REQUESTS.replace(",1\n", ",1.0\n").replace(",4\n", ",4.000000000000000000e+00\n"),
        format!("sep=;\r\n{}", semicolons.replace(";4\n", ";4,00\n")),
        format!("\u{feff}\"sep=:\"\n{}", REQUESTS.replace(',', ":")),
        format!("Rides of Monday,,\n,,\n# exported by us\n{REQUESTS}"),
        format!("# {}\n{rows}\u{1a}", header.replace('_', " ").to_uppercase()),
        REQUESTS.replace("\n1,", &format!("\n{header}\n1,")),
        REQUESTS.replace(',', "|").replace('-', "\u{2212}"),
        REQUESTS.replace("3700", "\"3,700\""),
        REQUESTS.replace(',', "\t").replace("3700", "3,700"),
        semicolons.replace("3700", "3.700"),
        semicolons.replace("3700", "3\u{a0}700,0"),
    ] {
        let scenario =
            load_with("requests", REQUESTS, &text).unwrap_or_else(|error| panic!("{text}: {error}"));
        assert_eq!(scenario.requests, load().requests, "{text}");
    }
    assert_eq!(load_with("edges", "700,3,", "700.0,3.000,").unwrap().roads.len(), 3);
    // A spreadsheet has rounded this number, and that one may be 1 or 1000.
    assert!(message("nodes", "700", "1.23E+11").contains("expected a whole number"));
    assert!(message("nodes", "700,40.00,-74.00", "1.000,40,-74").contains("expected a whole number"));
    let missing = message("nodes", "node,lat", "sep=,\nA title\nnode,y");
    assert_eq!(missing, "cities/ring/nodes.csv: line 3: column \"lat\" is missing: found node,y,lon");
}

#[test]
fn errors_are_one_short_line_whatever_the_file_holds() {
    let long = "x\u{1b}".repeat(50_000);
    let described = |text: String| Description::from_toml("a.toml", &text).unwrap_err().to_string();
    for error in [
        message("nodes", "-73.99", &long),
        message("nodes", "lat", &long),
        message("edges", "3,41", &format!("3,{}42", "0".repeat(100_000))),
        message("nodes", NODES, &"\n".repeat(3_000_000)),
        described(format!("a = {}", "[".repeat(200_000))),
        described(format!("{}a = 1", "a.".repeat(100_000))),
        described(format!("patience_s = \"{}\"", "x".repeat(200_000))),
        described("\"a\\nerror: \\u001b\" = 1".to_owned()),
        described("#".repeat(300_000)),
    ] {
        assert!(error.len() < 1_500 && !error.contains(char::is_control), "{error:.2000}");
    }
}
