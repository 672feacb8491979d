//! The values of a column decide its role. Each file holds the trips of `first_week/day.csv`.

use jiff::SignedDuration;
use jiff::civil::DateTime;
use serde_json::json;

use super::Firm;
use super::first_week::sample;

const PLACES: &str = "from_lat,from_lon,to_lat,to_lon";
const FIRST_TRIP: &str = "from 30.052,31.227 to 30.076,31.241 (3.0 km apart), 1 passenger, took 24m 43s";

/// The trips under other columns, each row made from its index, its start and its seconds.
fn day(header: &str, cells: impl Fn(usize, DateTime, i64) -> String) -> Firm {
    let row = |(index, line): (usize, &str)| {
        let (start, rest) = line.split_once(',').unwrap();
        let (places, seconds) = rest.rsplit_once(',').unwrap();
        format!("{},{places}\n", cells(index, start.parse().unwrap(), seconds.parse().unwrap()))
    };
    let rows: String = sample("day.csv").lines().skip(1).enumerate().map(row).collect();
    Firm::near_cairo(&format!("{header},{PLACES}\n{rows}"))
}

fn after(at: DateTime, seconds: i64) -> DateTime {
    at + SignedDuration::from_secs(seconds)
}

fn clock(seconds: i64) -> String {
    format!("{:02}:{:02}:{:02}", seconds / 3_600, seconds / 60 % 60, seconds % 60)
}

#[test]
fn both_commands_read_the_same_drive_from_any_columns() {
    type Cells = fn(usize, DateTime, i64) -> String;
    let ends: Cells = |_, at, s| format!("{at},{}", after(at, s));
    let files: [(&str, Cells); 12] = [
        ("Trip Date,Trip Time,Drop Off Time", |_, at, s| {
            format!("{},{},{}", at.date(), at.time(), after(at, s).time())
        }),
        ("Request Time,Trip Time,Drop Off Time", |_, at, s| {
            format!("{},{},{}", after(at, -300), at.time(), after(at, s).time())
        }),
        ("Start,Trip Time", |_, at, s| format!("{at},{}", clock(s))),
        ("time,dropoff_time", ends),
        ("Abfahrt,Ankunft", ends),
        ("Bestellt,Abfahrt,Ankunft,Bezahlt", |_, at, s| {
            format!("{},{at},{},{}", after(at, -300), after(at, s), after(at, s + 90))
        }),
        ("Abfahrt,Dauer", |_, at, s| format!("{at},{}", clock(s))),
        ("order_pickup_time,order_dropoff_time", ends),
        ("start,duration", |_, at, s| format!("{at},PT{s}S")),
        ("start,duration", |_, at, s| format!("{at},0 days {}", clock(s))),
        ("start,Fahrt", |_, at, s| format!("{at},{} Min {} sec", s / 60, s % 60)),
        ("start,end,minutes", |index, at, s| format!("{at},{},{}", after(at, s), 2 + index % 5)),
    ];
    for (header, cells) in files {
        let firm = day(header, cells);
        let (fit, said) = firm.fit("--time-zone Africa/Cairo");
        assert!(fit["trips"] == 60 && said.contains(FIRST_TRIP), "{header}: {said}");
        firm.dispatch("made.csv");
        assert!(
            firm.first_screen().contains(FIRST_TRIP) && firm.first_screen().contains("07:23:55"),
            "{header}"
        );
    }
}

#[test]
fn a_doubt_names_the_flag_that_ends_it() {
    type Cells = fn(usize, DateTime, i64) -> String;
    let files: [(&str, Cells, &str); 6] = [
        ("start,end", |_, at, s| format!("{},{at}", after(at, s)), "--column 'dropped=end' reads it"),
        ("start,end", |_, at, s| format!("{at},{}", after(at, s + 7_200)), "--column 'dropped=end' reads it"),
        (
            "request_time,end",
            |_, at, s| format!("{at},{}", after(at, s)),
            "--column 'picked_up=request_time'",
        ),
        (
            "Date,Trip Time",
            |_, at, _| format!("{},{}", at.date(), at.time()),
            "--column 'duration=Trip Time'",
        ),
        (
            "start,end_time,arrival_time",
            |_, at, s| format!("{at},{},{}", after(at, s), after(at, s + 300)),
            "--column 'dropped=end_time' or --column 'dropped=arrival_time'",
        ),
        (
            "start,Kosten,Stempel",
            |_, at, s| format!("{at},{},1793597035", s / 100),
            "time or status: \"Stempel\"",
        ),
    ];
    for (header, cells, doubt) in files {
        let outcome = day(header, cells).dispatch("made.csv");
        outcome.assert_says(doubt);
        assert_eq!(outcome.said.contains(FIRST_TRIP), header.contains("arrival"), "{}", outcome.said);
    }
}

#[test]
fn rounded_times_are_named_and_coarse_ones_fit_no_map() {
    let quarter = |at: DateTime| after(at, -i64::from(at.minute() % 15) * 60 - i64::from(at.second()));
    let firm = day("start,end", |_, at, s| format!("{},{}", quarter(at), quarter(after(at, s))));
    firm.dispatch("made.csv").assert_says("the times are rounded to 15 minutes");
    assert!(firm.fit("").1.contains("the fit leaves out 60 trips whose recorded time is rounded too far"));
    assert!(firm.fit("--column dropped=end").0["trips"].as_u64() > Some(40));

    let firm = day("start,end,seconds", |_, at, s| format!("{},{},{s}", quarter(at), quarter(after(at, s))));
    assert_eq!(firm.fit("").0["trips"], 60);
}

#[test]
fn each_trip_that_tells_no_speed_is_counted_with_its_cause() {
    let firm = day("start,duration_s", |index, at, s| {
        let wrong = ["", "", "soon", "-60", "5", "90000"].get(index).map(ToString::to_string);
        format!("{at},{}", wrong.unwrap_or_else(|| s.to_string()))
    });
    let (fit, said) = firm.fit("");
    let causes = json!({ "no_time": 2, "unreadable": 1, "out_of_order": 1, "too_fast": 1, "unlikely": 1 });
    assert_eq!((&fit["trips"], &fit["untimed"]), (&json!(54), &causes));
    for said in [said, firm.dispatch("made.csv").said] {
        assert!(said.contains("1 trip too fast for a car (line 6)") && !said.contains("all rows"), "{said}");
    }
    assert!(Firm::near_cairo(&sample("day.csv")).fit("").1.contains("all rows are used"));
}
