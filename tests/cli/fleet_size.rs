//! How many cars a taxi company needs, from its own files. Those in `own_firm` are made up.

mod columns;
mod drawn_firms;
pub(crate) mod first_week;
mod operations;
mod refusals;
mod workbooks;

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use serde_json::Value;

use crate::process::{Place, texts};

const POLICIES: &str = "--policy p2p,batched:5,first-come,rematch:5,nearest-pair:5+move";
const PLACES: &str = "pickup_lat,pickup_lon,dropoff_lat,dropoff_lon";

struct Firm(Place);

struct Outcome {
    json: Value,
    said: String,
    rides: String,
}

impl Firm {
    fn new() -> Self {
        let place = Place::new("firm");
        for file in
            fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("cli/own_firm")).unwrap().flatten()
        {
            fs::copy(file.path(), place.path("").join(file.file_name())).unwrap();
        }
        Self(place)
    }

    fn read(&self, file: &str) -> String {
        fs::read_to_string(self.0.path(file)).unwrap()
    }

    fn write(&self, file: &str, text: &str) {
        fs::write(self.0.path(file), text).unwrap();
    }

    /// What a command prints, and what it says beside that.
    fn command(&self, code: i32, line: &str) -> (String, String) {
        let output = self.0.run(&Vec::from_iter(line.split(' ')));
        assert_eq!(output.status.code(), Some(code), "{line}: {:?}", texts(&output));
        texts(&output)
    }

    fn run(&self, args: &str) -> Outcome {
        let (json, said) = self.command(0, &format!("sim run {args} --out report --json"));
        Outcome { json: serde_json::from_str(&json).unwrap(), said, rides: self.read("report/rides.csv") }
    }

    fn dispatch(&self, args: &str) -> Outcome {
        self.run(&format!("{args} --map town.osm --fleet 3 --policy batched:5"))
    }

    /// What a run says when it refuses its files.
    #[track_caller]
    fn refusal(&self, args: &str) -> String {
        self.command(7, &format!("sim run {args} --map town.osm --policy batched:5")).1
    }

    /// The part of the last report that shows without a click.
    fn first_screen(&self) -> String {
        self.read("report/report.html").split("<details>").next().unwrap().replace("&quot;", "\"")
    }

    /// Writes `made.csv`, with a trip across the town for each row.
    fn make(&self, header: &str, rows: &[&str]) {
        let rows: String = rows.iter().map(|row| format!("{row},21.01,31.0,21.0,31.02\n")).collect();
        self.write("made.csv", &format!("{header},{PLACES}\n{rows}"));
    }
}

impl Outcome {
    fn column(&self, name: &str) -> Vec<&str> {
        let mut rows = self.rides.lines().map(|row| row.split(','));
        let index = rows.next().unwrap().position(|head| head == name).unwrap();
        rows.map(|mut row| row.nth(index).unwrap()).collect()
    }

    fn numbers(&self, name: &str) -> Vec<f64> {
        self.column(name).iter().map(|cell| cell.parse().expect(&self.rides)).collect()
    }

    /// The fleet that was found for each policy.
    fn cars(&self) -> Vec<u64> {
        let policies = self.json["answer"]["policies"].as_array().unwrap();
        policies.iter().map(|policy| policy["cars"].as_u64().expect(&self.said)).collect()
    }

    fn of_runs(&self, figure: &str) -> Vec<f64> {
        self.json["runs"].as_array().unwrap().iter().map(|run| run[figure].as_f64().unwrap()).collect()
    }

    #[track_caller]
    fn assert_says(&self, text: &str) {
        assert!(self.said.contains(text), "{text}: {}", self.said);
    }
}

#[test]
fn the_same_trips_in_other_forms_give_the_same_rides() {
    let firm = Firm::new();
    let expected = firm.dispatch("trips.csv");
    assert!(
        expected.said.starts_with("trips.csv: 12 trips on 1 day, at most 12 in an hour"),
        "{}",
        expected.said
    );
    for (file, remark) in [
        ("date_then_hour.csv", "t_s is \"pickup_hour\""),
        ("clock_without_colon.csv", "\"pickup_time\" are read as hours and minutes"),
        ("minutes.csv", "\"pickup_time\" are read as minutes"),
        ("day_fraction.csv", "\"pickup_time\" are read as fractions"),
        ("cancelled.csv", "8 (cancelled)"),
        ("twice.csv", "8 (repeated)"),
        ("addresses.csv", "addresses were found"),
        ("customer_name.csv", "one passenger"),
        ("bracket_pairs.csv", "the order that fits the map"),
        ("trips.xlsx", "sheet \"Notes\" is not read"),
    ] {
        let outcome = firm.dispatch(file);
        outcome.assert_says(remark);
        for column in ["request_id", "requested_s", "from", "to"] {
            assert_eq!(outcome.column(column), expected.column(column), "{column} of {file}");
        }
    }
    assert_eq!(firm.dispatch("minutes.csv --time-unit seconds").numbers("requested_s")[0], 482.0);
    assert_eq!(firm.dispatch("cancelled.csv --column status=").json["requests"], 20);
}

#[test]
fn the_date_of_travel_is_found_by_its_values() {
    let firm = Firm::new();
    firm.write("unknown.csv", &firm.read("service_date.csv").replace("Service Date", "Fahrtag"));
    for file in [
        "date_and_day.csv",
        "service_date.csv",
        "spanish.csv",
        "spanish.csv --column t_s=Hora",
        "booking_date.csv",
        "unknown.csv",
    ] {
        let outcome = firm.dispatch(file);
        outcome.assert_says("12 trips on 6 days, at most 2 in an hour");
        assert_eq!(outcome.column("file_time")[2], "2026-03-17 08:02:00", "{file}");
    }
    firm.dispatch("booking_date.csv").assert_says("like a date, time or status: \"Booking Date\"");
    for (header, row) in [
        ("Date,Time", "20260318,2002"),
        ("Tanggal,Jam", "18/03/2026,20.02"),
        ("Date,Time", "46099,0.834722"),
        ("Date,Time", "18.03.26,8:02 PM"),
        ("pickup_datetime,pickup_hour", "2026-03-18 20:02,20"),
        ("pickup_datetime,request_hour", "2026-03-18 20:02,20"),
        ("date,time", "2026-03-18 20:02,640"),
    ] {
        firm.make(header, &[row]);
        assert_eq!(firm.dispatch("made.csv").column("file_time"), ["2026-03-18 20:02:00"], "{row}");
    }
}

#[test]
fn orders_without_a_car_remain_demand_and_misses_are_named() {
    let firm = Firm::new();
    firm.make(
        "id,status,time",
        &["a,Cancelled: no car,08:00", "a,unfulfilled,09:00", "b,DRIVER_CANCELED,10:00"],
    );
    assert_eq!(firm.dispatch("made.csv").column("request_id"), ["a", "a"]);
    firm.write("made.csv", &firm.read("addresses.csv").replacen("1 Cedar Street", "Nowhere", 1));
    firm.dispatch("made.csv --service 90%,10m").assert_says("1 (pickup_address)");
    firm.write("made.csv", "time,a,b\n08:00,1,2\n");
    assert!(
        firm.command(7, "sim run made.csv --map town.osm").1.contains("also missing: o_lon, d_lat, d_lon")
    );
}

#[test]
fn idle_cars_return_under_every_policy_and_drive_empty() {
    let firm = Firm::new();
    let airport = format!("airport.csv --map region.osm --fleet 3 {POLICIES}");
    let outcome = firm.run(&airport);
    assert_eq!(outcome.of_runs("served_share"), [1.0; 5]);
    assert!(outcome.of_runs("empty_km_share").iter().all(|share| (0.5..0.6).contains(share)));
    let kmh = outcome.numbers("trip_m")[0] * 3.6
        / (outcome.numbers("dropped_s")[0] - outcome.numbers("picked_up_s")[0]);
    assert!(kmh > 55.0, "mostly on a trunk road: {kmh}");
    assert_eq!(firm.run(&format!("{airport} --idle-cars stay")).of_runs("served_share")[1], 0.25);
}

#[test]
fn a_day_within_several_gives_the_result_of_that_day_alone() {
    let firm = Firm::new();
    let last_day_s = |days: &str| {
        let waits_s = firm
            .run(&format!("airport.csv --map region.osm --fleet 3 --policy p2p --days {days}"))
            .numbers("wait_s");
        waits_s.iter().rev().take(4).sum::<f64>() / 4.0
    };
    assert!((last_day_s("2026-03-16..2026-03-18") - last_day_s("2026-03-18")).abs() < 300.0);
}

#[test]
fn later_trips_do_not_move_a_car() {
    let firm = Firm::new();
    let run =
        || firm.run("airport.csv --map region.osm --cars village_cars.csv --patience 30m --policy batched:5");
    let before = run();
    let later: String =
        (10..59).map(|minute| format!("x,2026-03-19 08:{minute}:00,21.2,31.011,21.01,31.0\n")).collect();
    firm.write("airport.csv", &(firm.read("airport.csv") + &later));
    assert_eq!(run().column("picked_up_s")[..12], before.column("picked_up_s"));
}

#[test]
fn shifts_hold_under_every_policy_and_seed() {
    let firm = Firm::new();
    firm.make("time", &["2026-03-18 17:00", "2026-03-18 18:01", "2026-03-19 05:00", "2026-03-19 06:01"]);
    let outcome =
        firm.run(&format!("made.csv --map town.osm --cars shifts.csv --seed 0,1 --patience 20m {POLICIES}"));
    let cars: Vec<&str> =
        outcome.column("vehicle_id").iter().map(|id| id.trim_end_matches(['1', '2'])).collect();
    assert_eq!(cars, ["day", "night", "night", "day"].repeat(10));
}

#[test]
fn a_booked_trip_is_picked_up_at_its_time() {
    let firm = Firm::new();
    let outcome = firm.run(&format!("booked_ahead.csv --map town.osm --fleet 8 {POLICIES}"));
    assert_eq!(outcome.column("file_time")[0], "2026-03-18 08:02:00");
    assert_eq!(outcome.numbers("picked_up_s"), outcome.numbers("requested_s"));
    assert_eq!(firm.run("booked_ahead.csv --map town.osm --fleet 3").of_runs("served"), [12.0; 2]);
}

#[test]
fn recorded_times_set_the_speeds_and_other_trips_check_them() {
    let firm = Firm::new();
    let outcome = firm.run("slow_traffic.csv --map town.osm --fleet 12 --policy batched:5");
    let took_s = outcome.column("dropped_s")[0].parse::<f64>().unwrap()
        - outcome.column("picked_up_s")[0].parse::<f64>().unwrap();
    assert!((took_s / 1_080.0 - 1.0).abs() < 0.15, "{took_s}");

    // Short trips are slower than the map says, and long ones quicker. Those that check take `factor` times as long.
    for factor in [1.0, 2.0] {
        let row = |trip: u32| {
            let (to, minutes) = if trip % 4 < 2 { ("21.015,31.01", 5.0) } else { ("21.2,31.011", 15.0) };
            format!(
                "{},{},21.01,31.01,{to}\n",
                trip * 600,
                if trip % 2 == 1 { minutes * factor } else { minutes }
            )
        };
        firm.write("made.csv", &format!("t_s,duration,{PLACES}\n{}", (0..80).map(row).collect::<String>()));
        let checks =
            firm.run("made.csv --map region.osm --fleet 9 --policy batched:5").json["time_checks"].take();
        for length in 0..2 {
            assert!((checks[length]["ratio"].as_f64().unwrap() * factor - 1.0).abs() < 0.15, "{checks}");
        }
    }
}

#[test]
fn the_search_finds_the_smallest_fleet_that_meets_the_level_with_every_seed() {
    let firm = Firm::new();
    for level in ["95%,15m", "75%,5m"] {
        let args = format!("trips.csv --map town.osm --service {level}");
        let cars = |args: &str| firm.run(args).json["answer"]["policies"][0]["cars"].as_u64();
        let by_hand = (1..9).find_map(|fleet| cars(&format!("{args} --fleet {fleet} --seed 0,1,2")));
        assert_eq!(cars(&args), Some(by_hand.unwrap()));
    }
    let (text, said) = firm.command(0, "sim run trips.csv --map town.osm --out report");
    let opening = "3 cars pick up 95 of 100 customers within 15 minutes. A central dispatcher needs 3.";
    assert!(text.starts_with(opening) && text.contains("3 runs with different seeds"), "{text}");
    assert!(said.contains("searching"), "{said}");
    let first_screen = firm.first_screen();
    assert!(first_screen.contains(opening) && !first_screen.contains("p2p"));
    assert_eq!(first_screen.matches("<svg").count(), 2);

    let (text, _) = firm.command(0, "sim run trips.csv --map town.osm --fare-limit 0.5x --policy batched:5");
    assert!(text.starts_with("No fleet picks up") && text.contains("more than customers accept"), "{text}");
    assert!(firm.command(2, "sim run trips.csv --service 95").1.contains("95%,15m"));
}

#[test]
fn no_command_replaces_its_input() {
    let firm = Firm::new();
    firm.command(0, "sim run trips.csv --map town.osm --fleet 3 --out .");
    for (source, input, line, output) in [
        ("trips.csv", "rides.csv", "sim run rides.csv --map town.osm --fleet 3 --out .", "rides.out.csv"),
        ("town.osm", "map", "map import map --out ./map", "map.out"),
        ("town.osm", "nodes.csv", "sim import osm nodes.csv --out .", "nodes.out.csv"),
    ] {
        firm.write(input, &firm.read(source));
        assert!(firm.command(0, line).1.contains(output) && firm.0.path(output).is_file());
        assert_eq!(firm.read(input), firm.read(source));
    }
    firm.command(0, "sim run trips.csv --map map --fleet 3 --out .");
    assert_eq!(firm.read("rides.csv.before"), firm.read("trips.csv"));
}

#[test]
fn a_refused_or_interrupted_run_leaves_the_last_report_whole() {
    let firm = Firm::new();
    firm.dispatch("trips.csv");
    let files = || -> BTreeMap<_, _> {
        fs::read_dir(firm.0.path("report"))
            .unwrap()
            .flatten()
            .map(|file| (file.file_name(), fs::read(file.path()).unwrap()))
            .collect()
    };
    let before = files();
    firm.command(7, "sim run mistyped.csv --map town.osm --out report");
    firm.make("time", &["2026-01-01 08:00", "2026-12-02 08:00"]);
    let year = firm.0.start(&["sim", "run", "made.csv", "--map", "town.osm", "--out", "report"]);
    year.wait_line("searching");
    year.kill();
    assert!(files() == before);
}

#[test]
fn an_export_is_read_whole_or_refused() {
    let firm = Firm::new();
    let import = |code, text: &str| {
        firm.write("made.osm", text);
        firm.command(code, "map import made.osm --out made.map").1
    };
    let roads = |said: String| said.lines().find(|line| line.contains("km of roads")).unwrap().to_owned();
    let town = firm.read("town.osm");
    let region = firm.read("region.osm");
    assert_eq!(roads(import(0, &(town.clone() + &region))), roads(import(0, &region)));
    let good_map = fs::read(firm.0.path("made.map")).unwrap();
    let timeout = "incomplete, because its server wrote \"runtime error";
    assert!(import(1, &firm.read("timed_out.osm")).contains(timeout));
    assert!(import(1, &(town.clone() + &region[..300])).contains("damaged or ends early"));
    let deep = format!("{}{}<way", "<a>".repeat(10_000), "</a>".repeat(10_000));
    assert!(import(1, &town.replacen("<way", &deep, 1)).contains("nested too deeply"));
    assert!(fs::read(firm.0.path("made.map")).unwrap() == good_map);
    for line in ["sim run trips.csv --map timed_out.osm", "sim import osm timed_out.osm --out city"] {
        assert!(firm.command(7, line).1.contains(timeout), "{line}");
    }
}
