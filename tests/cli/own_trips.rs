//! A user's own trips, as spreadsheets and other programs write them. `own_town` is a made-up scenario with 12 trips
//! and 3 cars, of which each test changes a part.

use std::assert_matches;
use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};

use crate::process::{Place, program, texts};

const BOTH: [&str; 2] = ["--policy", "p2p,batched:5"];

/// A user whose folder `city` holds the town.
struct Town {
    place: Place,
}

/// What a run has printed and written.
struct Outcome {
    json: Value,
    said: String,
    /// The rows of `rides.csv`, the header first.
    rides: Vec<String>,
}

fn original(file: &str) -> String {
    fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("cli/own_town").join(file)).expect("a file")
}

/// The town's trips under another header. A row is made of the cells of the original one.
fn trips(header: &str, row: impl Fn(&[&str]) -> String) -> String {
    let original = original("requests.csv");
    let rows = original.lines().skip(1).map(|line| row(&line.split(',').collect::<Vec<_>>()) + "\n");
    format!("{header}\n{}", rows.collect::<String>())
}

/// The town's trips with other times, each made of its minute after 16:00.
fn with_times(time: impl Fn(u32) -> String) -> String {
    trips("request_id,t_s,o_lat,o_lon,d_lat,d_lon,passengers", |cells| {
        format!("{},{},{}", cells[0], time(minute(cells)), cells[2..].join(","))
    })
}

fn minute(cells: &[&str]) -> u32 {
    cells[1][14..16].parse().expect("a minute")
}

impl Town {
    fn new() -> Self {
        let town = Self { place: Place::new("own-trips") };
        fs::create_dir(town.place.path("city")).expect("made");
        ["nodes.csv", "edges.csv", "requests.csv", "vehicles.csv"]
            .into_iter()
            .fold(town, |town, file| town.with(file, &original(file)))
    }

    fn with(self, file: &str, text: &str) -> Self {
        fs::write(self.place.path("city").join(file), text).expect("written");
        self
    }

    fn with_trips(text: &str) -> Self {
        Self::new().with("requests.csv", text)
    }

    fn run_as(&self, args: &[&str]) -> Outcome {
        let output = self.place.run(&[&["sim", "run"], args, &["--out", "report", "--json"]].concat());
        let (out, said) = texts(&output);
        assert!(output.status.success(), "{said}");
        let rides = fs::read_to_string(self.place.path("report/rides.csv")).expect("written");
        Outcome {
            json: serde_json::from_str(&out).expect("JSON"),
            said,
            rides: rides.lines().map(str::to_owned).collect(),
        }
    }

    fn run(&self, more: &[&str]) -> Outcome {
        self.run_as(&[&["city"], &BOTH[..], more].concat())
    }

    fn refused(&self) -> String {
        self.place.refused(7, &["sim", "run", "city"])
    }
}

impl Outcome {
    fn of_runs(&self, field: &str) -> Vec<Value> {
        self.json["runs"].as_array().expect("runs").iter().map(|run| run[field].clone()).collect()
    }

    fn left_out(&self) -> Vec<(String, u64)> {
        let rows = self.json["left_out"].as_array().into_iter().flatten();
        rows.map(|one| (one["example"].to_string(), one["rows"].as_u64().expect("a count"))).collect()
    }

    #[track_caller]
    fn assert_left_out(&self, rows: u64, first: &str) {
        let left_out = self.left_out();
        assert_matches!(&left_out[..], [(example, count)] if *count == rows && example.contains(first));
        assert!(self.said.contains(first), "{}", self.said);
    }

    /// The cell of a row without quoted commas.
    fn cell(&self, row: usize, column: &str) -> &str {
        let index = self.rides[0].split(',').position(|name| name == column).expect("a column");
        self.rides[row].split(',').nth(index).expect("a cell")
    }
}

#[test]
fn every_way_to_write_a_time_gives_the_same_runs() {
    let expected = Town::new().run(&[]);
    assert_eq!(expected.of_runs("earnings_per_h"), [17.92, 17.92]);
    let forms: [fn(u32) -> String; 23] = [
        |minute| format!("2026-03-18 16:{minute:02}:00+05:30"),
        |minute| format!("2026-03-18T16:{minute:02}:00.000-03:30"),
        |minute| format!("2026-03-18 16:{minute:02}:00 UTC"),
        |minute| format!("2026-03-18 16:{minute:02}:00 +0000 UTC"),
        |minute| format!("2026-03-18 16:{minute:02}:00 +0545 NPT"),
        |minute| format!("18/03/2026 16:{minute:02}"),
        |minute| format!("18-03-2026 16:{minute:02}:00"),
        |minute| format!("3/18/26 4:{minute:02} PM"),
        |minute| format!("18-Mar-2026 16:{minute:02}"),
        |minute| format!("3/18/26 4:{minute:02}\u{202f}PM"),
        |minute| format!("3/18/26 4:{minute:02}\u{a0}PM"),
        |minute| format!("18/03/2026 16.{minute:02}.00"),
        |minute| format!("18/3/2026 4:{minute:02}:00 p.\u{a0}m."),
        |minute| format!("18 de março de 2026 às 16h{minute:02}"),
        |minute| format!("Rabu 18 Maret 2026 pukul 16.{minute:02} WIB"),
        |minute| format!("26031816{minute:02}"),
        |minute| format!("2026031816{minute:02}"),
        |minute| format!("2026031816{minute:02}00"),
        |minute| (1_773_849_600 + minute * 60).to_string(),
        |minute| format!("{}000", 1_773_849_600 + minute * 60),
        |minute| format!("{:.5}", 46_099.0 + f64::from(960 + minute) / 1_440.0),
        |minute| (57_600 + minute * 60).to_string(),
        |minute| format!("16:{minute:02}"),
    ];
    for form in forms {
        let outcome = Town::with_trips(&with_times(form)).run(&[]);
        let time = outcome.cell(1, "file_time");
        assert!(["2026-03-18 16:02:00", "57720"].contains(&time), "{}: {time}", form(2));
        assert_eq!(outcome.of_runs("trace_hash"), expected.of_runs("trace_hash"), "{}", form(2));
        assert_eq!(outcome.of_runs("earnings_per_h"), expected.of_runs("earnings_per_h"), "{}", form(2));
    }
}

#[test]
fn dates_that_can_be_read_in_two_ways_need_a_flag() {
    let town = Town::with_trips(&with_times(|minute| format!("03/04/2026 16:{minute:02}")));
    let said = town.refused();
    assert!(
        said.contains("line 2")
            && said.contains("whether the day or the month")
            && said.contains("--date-order"),
        "{said}"
    );
    assert!(
        town.run(&["--date-order", "day-first"])
            .said
            .contains("day first; the run starts at 2026-04-03 16:00")
    );
}

#[test]
fn a_unix_time_that_has_lost_its_digits_is_refused() {
    let said = Town::with_trips(&with_times(|_| "1.77385E+09".to_owned())).refused();
    assert!(said.contains("line 2") && said.contains("1.77385E+09"), "{said}");
}

#[test]
fn another_spelling_beside_a_columns_own_name_is_ignored() {
    let cars = original("vehicles.csv").replace('\n', ",latitude\n");
    assert_eq!(Town::new().with("vehicles.csv", &cars).run(&[]).rides, Town::new().run(&[]).rides);
}

#[test]
fn columns_are_known_by_their_usual_names() {
    let expected = Town::new().run(&[]).of_runs("trace_hash");
    let plain = |cells: &[&str]| cells[1..6].join(",");
    let files = [
        trips("pickup_datetime,pickup_latitude,pickup_longitude,dropoff_latitude,dropoff_longitude", plain),
        trips("started_at,start_lat,start_lng,end_lat,end_lng", plain),
        trips(
            "Data e hora do pedido,Latitude de origem,Longitude de origem,Latitude do destino,Longitude do destino",
            plain,
        ),
        trips("Waktu jemput,Lintang asal,Bujur asal,Lintang tujuan,Bujur tujuan", plain),
        trips("ts,pick_lat,pick_lng,drop_lat,drop_lng", plain),
        trips("from_date,from_lat,from_long,to_lat,to_long", plain),
        trips(
            "ORIGINDATETIME_TR,ORIGIN_BLOCK_LATITUDE,ORIGIN_BLOCK_LONGITUDE,destinationLat,destinationLon",
            plain,
        ),
        trips(
            "Trip End Timestamp,Trip Seconds,Trip Start Timestamp,Pickup Centroid Latitude,Pickup Centroid Longitude,\
             Dropoff Centroid Latitude,Dropoff Centroid Longitude,Pickup Centroid Location",
            |cells| format!("2026-03-18 19:00,60,{},x", plain(cells)),
        ),
        trips("Date;Pickup time;Pickup Lat;Pickup Long;Destination Lat;Destination Long;Pax", |cells| {
            format!("18.03.2026;16:{:02};{};0", minute(cells), cells[2..6].join(";").replace('.', ","))
        }),
        trips("TRIP_ID,TIMESTAMP,POLYLINE", |cells| {
            let [id, _, lat, lon, to_lat, to_lon, _] = cells else { panic!("{cells:?}") };
            format!(
                "{id},{},\"[[{lon},{lat}],[30,20],[{to_lon},{to_lat}]]\"",
                1_773_849_600 + minute(cells) * 60
            )
        }),
        trips("request time,pickup location,dropoff location", |cells| {
            format!("{},POINT ({} {}),\"{}, {}\"", cells[1], cells[3], cells[2], cells[4], cells[5])
        }),
    ];
    for file in files {
        let outcome = Town::with_trips(&file).run(&[]);
        assert_eq!(outcome.of_runs("trace_hash"), expected, "{file}");
        assert!(
            outcome.said.contains("t_s is \"") && outcome.json["remarks"][0].is_string(),
            "{}",
            outcome.said
        );
    }
}

#[test]
fn a_column_of_days_is_reported_only_if_the_times_need_it() {
    for (times, is_read) in [("2026-03-18,16:02", true), ("3,1773849720", false)] {
        let file =
            format!("start_day,start_time,o_lat,o_lon,d_lat,d_lon\n{times},20.0,30.004,20.012,30.008\n");
        let said = Town::with_trips(&file).run(&[]).said;
        assert_eq!(said.contains("date is \"start_day\""), is_read, "{said}");
    }
}

#[test]
fn a_column_that_is_unknown_or_ambiguous_is_named_by_a_flag() {
    let row = |cells: &[&str]| format!("2026-03-18 09:00,{}", cells[1..6].join(","));
    let expected = Town::new().run(&[]).of_runs("trace_hash");
    for (times, fault, flag) in [
        ("Buchung,Abfahrt", "\"Buchung\" and \"Abfahrt\" may both be t_s", "t_s=abfahrt"),
        ("start_time,pickup_time", "\"start_time\" and \"pickup_time\" may both be t_s", "time=pickup_time"),
    ] {
        let town = Town::with_trips(&trips(&format!("{times},o_lat,o_lon,d_lat,d_lon"), row));
        let said = town.refused();
        assert!(said.contains(fault) && said.contains("--column"), "{said}");
        assert_eq!(town.run(&["--column", flag]).of_runs("trace_hash"), expected);
    }
}

#[test]
fn a_few_wrong_rows_are_left_out_and_counted_and_many_are_refused() {
    let all = original("requests.csv");
    for (file, first) in [
        (all.replace("20.0,30.004,20.012,30.008", "20.0,30.004,,"), "line 6"),
        (all.replace("2026-03-18 16:18", "2026-01-01 00:03"), "line 6"),
        (all.replace("2026-03-18 16:02", "2009-01-01 00:03"), "line 2"),
        (all.replace("2026-03-18 16:46", "2062-03-18 16:46"), "line 13"),
        (all.replace("r12,2026-03-18 16:46:00,20.0,30.004,20.008,30.004,1", "Total,,,,,,12"), "line 13"),
    ] {
        let outcome = Town::with_trips(&file).run(&[]);
        outcome.assert_left_out(1, first);
        assert_eq!(outcome.of_runs("served"), [11, 11]);
        assert!(outcome.of_runs("earnings_per_h")[0].as_f64() > Some(16.0), "{}", outcome.json);
    }
    Town::new()
        .with("vehicles.csv", &(original("vehicles.csv") + "Total,,,12\n"))
        .run(&[])
        .assert_left_out(1, "line 5");
    assert!(Town::with_trips(&all.replace(",20.0", ",x")).refused().contains("line 2"));
}

#[test]
fn a_refusal_names_the_commonest_fault() {
    let file = original("requests.csv").replacen(",20.0", ",x", 1).replace(",20.0", ",25.0");
    let said = Town::with_trips(&file).refused();
    assert!(
        said.contains("line 3") && said.contains("km of the roads") && said.contains("most rows"),
        "{said}"
    );
}

#[test]
fn a_file_of_several_years_runs_its_busiest_month_or_the_chosen_days() {
    let header = "request_id,t_s,o_lat,o_lon,d_lat,d_lon,passengers";
    let mut file = trips(header, |cells| cells.join(","));
    for year in 2020..2026 {
        for time in ["01 23:59", "02 00:00", "02 00:20", "03 00:00"] {
            file += &format!("old,{year}-05-{time},20.0,30.004,20.012,30.008,1\n");
        }
    }
    let town = Town::with_trips(&file);
    let busiest = town.run(&[]);
    busiest.assert_left_out(24, "the busiest 30 days");
    assert_eq!(busiest.rides, Town::new().run(&[]).rides);
    for (days, served) in [("2021-05-02", 2), ("2021-04-01..2021-05-02", 3)] {
        let chosen = town.run(&["--days", days]);
        chosen.assert_left_out(36 - served, days);
        assert_eq!(chosen.of_runs("served"), [served; 2]);
    }
    let refused = |code, days| town.place.refused(code, &["sim", "run", "city", "--days", days]);
    assert!(refused(7, "2019-05-02").contains("no trip lies on the days"));
    for wrong in ["May", "2021-05-02..2021-05-01", "2020-05-02..2022-05-02"] {
        assert!(refused(2, wrong).contains("expected a day"), "{wrong}");
    }
}

#[test]
fn quotes_and_line_breaks_stay_in_their_cells() {
    let expected = Town::new().run(&[]).of_runs("trace_hash");
    let address = |cells: &[&str]| match cells[0] {
        "r3" => "\"12 Mill Road\r\n\r\nBack door\n\"",
        "r5" | "r8" => "\"a forgotten quote",
        _ => "Mill Road",
    };
    let file = trips("request_id,t_s,o_lat,o_lon,d_lat,d_lon,passengers,address", |cells| {
        format!("{},{}", cells.join(","), address(cells))
    });
    let outcome = Town::with_trips(&file.replace("r1,", "\"gate \"\"B\"\"\",")).run(&[]);
    assert_eq!(outcome.of_runs("trace_hash"), expected);
    assert!(outcome.rides[1].contains(",\"gate \"\"B\"\"\","), "{}", outcome.rides[1]);
}

#[test]
fn the_largest_connected_part_of_the_roads_runs_and_keeps_its_numbers() {
    let expected = Town::new().run(&["--seed", "1"]);
    let nodes = original("nodes.csv").replacen('\n', "\n77,20.012,30.014\n78,20.1,30.1\n", 1);
    let town =
        Town::new().with("nodes.csv", &nodes).with("edges.csv", &(original("edges.csv") + "15,77,0.2,30\n"));
    let outcome = town.run(&["--seed", "1"]);
    outcome.assert_left_out(2, "line 2: junction 77");
    assert_eq!(outcome.rides, expected.rides);

    let from_one = |file: &str, columns: usize| {
        let cell = |(index, cell): (usize, &str)| match cell.parse::<u32>() {
            Ok(number) if index < columns => (number + 1).to_string(),
            _ => cell.to_owned(),
        };
        let row = |line: &str| line.split(',').enumerate().map(cell).collect::<Vec<_>>().join(",") + "\n";
        original(file).lines().map(row).collect::<String>()
    };
    let town =
        Town::new().with("nodes.csv", &from_one("nodes.csv", 1)).with("edges.csv", &from_one("edges.csv", 2));
    let outcome = town.run(&["--seed", "1"]);
    let first =
        ["request_id", "vehicle", "vehicle_id", "from", "from_node"].map(|column| outcome.cell(1, column));
    assert_eq!(first, ["r1", "0", "cab-23", "10", "11"]);
}

#[test]
fn places_beyond_the_roads_are_counted_and_earn_the_same_under_every_policy() {
    let header = "request_id,t_s,o_lat,o_lon,d_lat,d_lon";
    let far_ends = trips(header, |cells| format!("{},20.045,30.008", cells[..4].join(",")));
    let outcome = Town::with_trips(&far_ends).run(&[]);
    assert!(outcome.said.contains("12 places were moved more than 500 m"), "{}", outcome.said);
    assert_eq!(outcome.of_runs("served"), [12, 12]);
    let earned = outcome.of_runs("earnings_per_h");
    assert_eq!(earned[0], earned[1]);
    let sum =
        |column| (1..=12).map(|row| outcome.cell(row, column).parse::<f64>().expect("a fare")).sum::<f64>();
    assert!((sum("receipt_fare") / sum("fare") - 1.0).abs() < 0.03);
}

#[test]
fn every_unserved_request_has_its_reason() {
    let reasons = |outcome: &Outcome, reason: &str| {
        outcome
            .of_runs("unserved")
            .iter()
            .map(|counts| counts[reason].as_u64().expect("a count"))
            .collect::<Vec<_>>()
    };
    let all = original("requests.csv");
    let outcome = Town::with_trips(&all.replacen(",1\n", ",6\n", 4)).run(&[]);
    assert_eq!(reasons(&outcome, "too_many_people"), [4, 4]);
    assert!(
        outcome.said.contains("4 requests fit no car") && outcome.cell(1, "unserved") == "too many people"
    );

    let rupees = ["--base", "50", "--per-km", "20", "--per-min", "2", "--minimum", "80"];
    let outcome = Town::new().run(&rupees);
    assert_eq!(reasons(&outcome, "too_dear"), [12, 0]);
    assert!(
        outcome.said.contains("too dear in USD") && outcome.said.contains("--currency"),
        "{}",
        outcome.said
    );
    assert_eq!(reasons(&Town::new().run(&["--fare-limit", "1"]), "too_dear"), [12, 12]);
    assert_eq!(reasons(&Town::new().run(&["--declined", "1"]), "declined"), [12, 12]);

    let slow = ["--uniform-speed", "1", "--fleet", "1"];
    assert!(reasons(&Town::new().run(&slow), "too_far").iter().all(|count| *count > 0));
    let at_once = Town::with_trips(&with_times(|_| "0".to_owned())).run(&["--fleet", "1"]);
    for (unserved, served) in at_once.of_runs("unserved").iter().zip(at_once.of_runs("served")) {
        let counts = unserved.as_object().expect("counts").values().filter_map(Value::as_u64);
        assert_eq!(counts.sum::<u64>() + served.as_u64().expect("a count"), 12);
        assert!(unserved["no_free_car"].as_u64() > Some(0), "{unserved}");
    }
}

#[test]
fn one_idle_car_far_away_does_not_hide_a_shortage() {
    let outcome = Town::with_trips(&with_times(|_| "0".to_owned()))
        .with("nodes.csv", &(original("nodes.csv") + "77,20.1,30.1\n"))
        .with("edges.csv", &(original("edges.csv") + "15,77,15,30\n77,15,15,30\n"))
        .with("vehicles.csv", "lat,lon\n20.0,30.004\n20.1,30.1\n")
        .run(&[]);
    for unserved in outcome.of_runs("unserved") {
        assert!(unserved["too_far"] == 0 && unserved["no_free_car"].as_u64() > Some(5), "{unserved}");
    }
}

#[test]
fn any_currency_works_by_flag_and_in_a_scenario_file() {
    let town = Town::new();
    let by_flag = town.run(&[
        "--currency",
        "INR",
        "--base",
        "50",
        "--per-km",
        "20",
        "--per-min",
        "2",
        "--minimum",
        "80",
    ]);
    assert_eq!((&by_flag.json["currency"], by_flag.of_runs("served")), (&json!("INR"), vec![json!(12); 2]));
    let file = "folder = \"city\"\n[prices]\ncurrency = \"INR\"\nbase = 50\nper_km = 20.0\nper_min = \"2\"\nminimum = 80\n";
    fs::write(town.place.path("town.toml"), file).expect("written");
    let by_file = town.run_as(&[&["town.toml"], &BOTH[..]].concat());
    assert_eq!(by_file.rides, by_flag.rides);
    assert!(
        fs::read_to_string(town.place.path("report/report.html")).expect("a page").contains("earned/h INR")
    );
    for currency in ["EUR", "JPY", "KWD", "IDR", "VND", "IRR"] {
        assert_eq!(town.run(&["--currency", currency]).of_runs("served"), [12, 12], "{currency}");
    }
    let said = town.place.refused(2, &["sim", "run", "city", "--currency", "INR", "--base", "2 EUR"]);
    assert!(said.contains("--base: expected a sum in INR"), "{said}");
}

#[test]
fn one_command_leads_from_trips_and_an_export_to_a_report() {
    let town = Town::new().with("export.osm", &original("export.osm"));
    let place = &town.place;
    place.refused(0, &["map", "import", "city/export.osm", "--out", "town.map"]);
    assert!(place.refused(2, &["sim", "run", "city/requests.csv"]).contains("--map"));
    let [of_map, of_export, _] = ["town.map", "city/export.osm", "city"].map(|map| {
        let outcome = town.run_as(&["city/requests.csv", "--map", map, "--fleet", "1,3"]);
        assert_eq!(outcome.of_runs("policy"), ["p2p", "batched:5", "p2p", "batched:5"]);
        assert_eq!(outcome.of_runs("served")[2..], [12, 12], "{map}");
        outcome.of_runs("trace_hash")
    });
    assert_eq!(of_export, of_map);
    let page = fs::read_to_string(place.path("report/report.html")).expect("a page");
    let opening = "</h1>\n<p class=\"answer\">3 cars pick up 95 of 100 customers within 10 minutes.";
    assert!(page.contains(opening) && page.contains("By the number of cars"), "{}", &page[..3_000]);

    fs::write(place.path("town.osm.gz"), b"\x1f\x8b\x08 packed").expect("written");
    assert!(place.refused_by_any(&["map", "import", "town.osm.gz", "--out", "other.map"]).contains("gunzip"));
    fs::write(place.path("cut.osm"), &original("export.osm")[..300]).expect("written");
    assert!(place.refused_by_any(&["map", "import", "cut.osm", "--out", "other.map"]).contains("ends early"));
}

#[test]
fn an_import_refuses_a_window_that_a_stray_trip_has_chosen() {
    let header = "pickup_datetime,dropoff_datetime,pickup_latitude,pickup_longitude,dropoff_latitude,dropoff_longitude,\
                  passenger_count";
    let records = trips(header, |cells| format!("{} UTC,{}", cells[1], cells[1..].join(",")));
    let town = Town::new().with("records.csv", &records.replace("2026-03-18 16:02", "2009-01-01 00:03"));
    let import = ["sim", "import", "tlc", "city/records.csv", "--out", "new"];
    let said = town.place.refused(2, &import);
    assert!(said.contains("--from") && said.contains("only 1 of 12 trips"), "{said}");
    assert_eq!(town.place.json(0, &[&import[..], &["--from", "2026-03-18 16:00"]].concat())["trips"], 11);
}

#[test]
#[cfg_attr(lacks = "script", ignore = "needs the program script, for a terminal")]
fn a_table_breaks_no_word_on_a_terminal_of_100_columns() {
    let town = Town::new();
    let line = format!("stty cols 100 && '{}' sim run city --policy p2p,batched:5", program().display());
    let mut script = Command::new("script");
    script.args(["-qec", &line, "/dev/null"]).env("SHELL", "/bin/sh").current_dir(town.place.path(""));
    let (shown, _) = texts(&crate::process::finish(script));
    for word in
        ["handshakes/ride", "conflicts/ride", "messages/ride", "traffic/node", "earned/h", "batched:5"]
    {
        assert!(shown.contains(word), "{word}: {shown}");
    }
    let mut rows = shown.lines().skip_while(|line| !line.starts_with(" 3 "));
    assert!(rows.nth(1).is_some_and(|line| line.contains("batched:5")), "one line for each run: {shown}");
}

#[test]
fn the_values_of_a_released_run_stay() {
    let released = Path::new(env!("CARGO_MANIFEST_DIR")).join("released/a8a16c0");
    let read = |file| fs::read_to_string(released.join(file)).expect("a sample");
    let outcome =
        Town::new().run_as(&["city", "--policy", "batched:5,first-come,rematch:5", "--fleet", "1,3"]);
    let json: Value = serde_json::from_str(&read("sim.json")).expect("JSON");
    for (index, run) in json["runs"].as_array().expect("runs").iter().enumerate() {
        for (name, value) in run.as_object().expect("figures").iter().filter(|(name, _)| *name != "wall_s") {
            assert_eq!(&outcome.json["runs"][index][name], value, "{name} of run {index}");
        }
    }
    for (index, row) in read("sim-rides.csv").lines().enumerate() {
        assert!(outcome.rides[index].starts_with(&format!("{row},")), "{row}");
    }
}

#[test]
fn a_program_gets_the_files_own_times_and_the_signed_earnings() {
    let town = Town::with_trips(&with_times(|minute| (28_700 + minute * 60).to_string()));
    let outcome = town.run(&[]);
    assert_eq!(outcome.json["start_s"], 28_800);
    assert_eq!(town.place.json(0, &["sim", "report", "report"]), outcome.json);
    let number = |row, column| outcome.cell(row, column).parse::<f64>().expect("a number");
    assert_eq!([number(1, "requested_s"), number(1, "file_time")], [20.0, 28_820.0]);
    let signed: f64 = (1..=12).map(|row| number(row, "receipt_fare")).sum();
    assert!((outcome.of_runs("signed_earnings")[0].as_f64().expect("a sum") - signed).abs() < 0.001);
}
