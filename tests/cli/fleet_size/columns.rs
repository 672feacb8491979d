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

/// A quoted cell with a sign after its thousands.
fn grouped(number: i64, sign: char) -> String {
    if number < 1_000 {
        number.to_string()
    } else {
        format!("\"{}{sign}{:03}\"", number / 1_000, number % 1_000)
    }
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
fn hints_in_names_and_odd_times_give_the_same_drive() {
    type Cells = fn(usize, DateTime, i64) -> String;
    let beside_utc: Cells = |_, at, s| format!("{at}Z,{}Z", after(at, s - 7_200));
    let planned: Cells =
        |_, at, s| format!("{},{},{at},{}", after(at, -9), after(at, s * 3 / 4), after(at, s));
    let files: [(&str, Cells); 9] = [
        ("start,duration_s", |_, at, s| format!("{at},{}", grouped(s, ','))),
        ("start,duration_s", |_, at, s| format!("{at},{}", grouped(s, ' '))),
        ("pickup_time_local,dropoff_time", |_, at, s| format!("{at}+02:00,{}Z", after(at, s - 7_200))),
        ("pickup_time_local,dropoff_time", |_, at, s| format!("{at}Z,{}Z", after(at, s))),
        ("pickup_time_local,dropoff_time_utc", beside_utc),
        ("pickupTimeLocal,dropoffTimeUTC", beside_utc),
        ("locality_pickup_time,duration", |_, at, s| format!("{}Z,{s}", after(at, -7_200))),
        ("Geplante Abfahrt,Geplante Ankunft,Abfahrt,Ankunft", planned),
        ("start,time_fare,driving_time", |_, at, s| format!("{at},{},{s}", s / 70)),
    ];
    for (header, cells) in files {
        let said = day(header, cells).dispatch("made.csv --time-zone Africa/Cairo").said;
        assert!(said.contains(FIRST_TRIP) && said.contains("07:23:55"), "{header}: {said}");
    }
}

#[test]
fn a_clock_may_be_named_by_a_part_of_a_word() {
    let (local, utc) = ((0, "Z"), (-7_200, ""));
    let unlabelled = [(-7_200, "Z"), (0, "")];
    for (name, (lead_s, suffix)) in [
        ("created_at_localized", local),
        ("pickupTimeLocalised", local),
        ("pickup_time_localtz", local),
        ("PICKUP_TIME_NYLOCAL", local),
        ("pickup_time_locale", local),
        ("pickup_time_inutc", utc),
        ("pickup_time_UTCZone", utc),
        ("pickup_time_gmtz", utc),
        ("localidad_pickup_time", unlabelled[0]),
        ("outcall_pickup_time", unlabelled[1]),
        ("mgmt_pickup_time", unlabelled[1]),
    ] {
        let firm = day(&format!("{name},duration"), |_, at, s| format!("{}{suffix},{s}", after(at, lead_s)));
        let said = firm.fit("--time-zone Africa/Cairo").1;
        assert!(said.contains("07:23:55"), "{name}: {said}");
    }
}

#[test]
fn the_twin_of_a_named_column_is_no_pickup() {
    let firm = day("pickup_time_local,pickup_time_utc,duration_s", |_, at, s| {
        format!("{at}Z,{}Z,{s}", after(at, -7_200))
    });
    let said = firm.fit("--time-zone Africa/Cairo --column t_s=pickup_time_utc").1;
    assert!(said.contains("07:23:55, from") && !said.contains("booked"), "{said}");
}

#[test]
fn hires_keep_their_hours() {
    type Cells = fn(usize, DateTime, i64) -> String;
    let files: [(&str, Cells, &str); 3] = [
        ("start,duration_s", |_, at, s| format!("{at},{}", s + 10_800), "took 3h 24m 43s"),
        ("start,duration_min", |index, at, _| format!("{at},{}", 300 + index), "took 5h"),
        (
            "start,end",
            |index, at, _| format!("{at},{}", after(at, 10_800 + 300 * index as i64 + 7)),
            "took 3h 7s",
        ),
    ];
    for (header, cells, took) in files {
        day(header, cells).dispatch("made.csv").assert_says(took);
    }
}

#[test]
fn cancelled_rows_at_the_top_decide_no_column() {
    for times in ["1970-01-01 00:00:00,1970-01-01 00:00:00", "2026-11-02 06:00:00,2026-11-02 06:00:05"] {
        let firm = day("status,request_time,pickup_time,dropoff_time", |_, at, s| {
            format!("done,{at},{at},{}", after(at, s))
        });
        let cancelled =
            format!("\ncancelled,2026-11-02 06:00:00,{times},30.052,31.227,30.076,31.241").repeat(250);
        firm.write("made.csv", &firm.read("made.csv").replacen('\n', &format!("{cancelled}\n"), 1));
        firm.dispatch("made.csv").assert_says(FIRST_TRIP);
    }
}

#[test]
fn hours_from_24_on_lie_on_the_next_day() {
    let firm = Firm::new();
    for (header, rows) in [
        ("Service Date,Pickup Time,Drop Off Time", ["2026-11-16,24:08,24:20", "2026-11-16,25:30,25:41"]),
        (
            "pickup_time,dropoff_time",
            ["2026-11-16 24:08,2026-11-16 24:20", "2026-11-16 25:30,2026-11-16 25:41"],
        ),
    ] {
        firm.make(header, &rows);
        let outcome = firm.dispatch("made.csv");
        assert_eq!(outcome.column("file_time"), ["2026-11-17 00:08:00", "2026-11-17 01:30:00"]);
        outcome.assert_says("took 12m");
    }
}

#[test]
fn a_column_that_could_change_the_answer_is_asked_about() {
    type Cells = fn(usize, DateTime, i64) -> String;
    // Each header with its cells, and two answers that the question offers.
    let files: [(&str, Cells, [&str; 2]); 14] = [
        (
            "SollAb,SollAn,IstAb,IstAn",
            |_, at, s| format!("{},{},{at},{}", after(at, -9), after(at, s * 3 / 4), after(at, s)),
            ["dropped=IstAn", "dropped=SollAn"],
        ),
        (
            "departureTime,arrivalTime,inVehicleTravelTime",
            |index, _, s| {
                format!("{}.0,{}.0,{s}.0", 25_000 + 70 * index as i64, 25_100 + 70 * index as i64 + s)
            },
            ["duration=inVehicleTravelTime", "duration="],
        ),
        ("start,end", |_, at, s| format!("{},{at}", after(at, s)), ["dropped=end", "dropped="]),
        ("start,end", |_, at, s| format!("{at},{}", after(at, s + 7_200)), ["dropped=end", "dropped="]),
        (
            "request_time,end",
            |_, at, s| format!("{at},{}", after(at, s)),
            ["picked_up=request_time", "picked_up="],
        ),
        ("Date,TripTime", |_, at, _| format!("{},{}", at.date(), at.time()), ["t_s=TripTime"; 2]),
        (
            "start,end_time,arrival_time",
            |_, at, s| format!("{at},{},{}", after(at, s), after(at, s + 300)),
            ["dropped=end_time", "dropped=arrival_time"],
        ),
        (
            "departureTime,arrivalTime,inVehicleTravelTime",
            |_, at, s| format!("{at},{},{s}", after(at, s + 100)),
            ["duration=inVehicleTravelTime", "duration="],
        ),
        (
            "start,end,duration_s",
            |_, at, s| format!("{at},{},{s}", after(at, s + 300)),
            ["duration=duration_s", "duration="],
        ),
        (
            "request_time,pickup_time",
            |_, at, _| format!("{},{at}", after(at, 600)),
            ["t_s=request_time", "t_s=pickup_time"],
        ),
        (
            "t_s,earliest_pickup_time",
            |index, _, _| format!("{},{}", if index % 4 == 0 { 0 } else { 100 * index }, 100 * index),
            ["booked_for=earliest_pickup_time", "booked_for="],
        ),
        (
            "request_time,Termin",
            |index, at, _| format!("{at},{}", after(at, if index % 4 == 0 { 9_000 } else { 0 })),
            ["booked_for=Termin", "booked_for="],
        ),
        (
            "start,Ergebnis",
            |index, at, _| format!("{at},{}", ["ok", "cancelled"][index % 2]),
            ["status=Ergebnis", "status="],
        ),
        ("day,time", |index, at, _| format!("{},{}", ["Mon", "Tue"][index % 2], at.time()), ["date="; 2]),
    ];
    for (header, cells, answers) in files {
        let firm = day(header, cells);
        let question = firm.refusal("made.csv");
        for answer in answers {
            assert!(question.contains(&format!("--column '{answer}'")), "{header}: {question}");
            firm.dispatch(&format!("made.csv --column {answer}"));
        }
    }
}

#[test]
fn a_time_that_changes_nothing_is_only_named() {
    let firm = day("start,Kosten,Stempel", |_, at, s| format!("{at},{},1793597035", s / 100));
    firm.dispatch("made.csv").assert_says("time or status: \"Stempel\"");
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
