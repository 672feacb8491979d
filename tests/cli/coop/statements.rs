//! A driver's statement, and the co-op's report.

use std::fs;
use std::path::Path;

use hailmesh_coop::{RideProof, StatementReading, write_statement};
use jiff::tz::Offset;
use serde_json::{Value, json};

use super::office::Office;
use super::people::{DRIVER, Person};
use crate::process::{text, texts};

fn statement_of(receipts: impl IntoIterator<Item = Vec<u8>>, offset: Offset) -> String {
    write_statement(receipts.into_iter().map(|receipt| (RideProof::new(receipt), None)), offset)
}

/// The receipts of the protocol's test vectors. Of the valid ones, three have a signed fare: 17.57, 26.10 and
/// 17.57 USD.
fn vectors(kind: &str) -> Vec<Vec<u8>> {
    let path =
        Path::new(env!("CARGO_MANIFEST_DIR")).join("../crates/hailmesh-wire/tests/vectors/receipts.json");
    let all: Value = serde_json::from_slice(&fs::read(path).unwrap()).unwrap();
    let bytes = |hex: &str| data_encoding::HEXLOWER.decode(hex.as_bytes()).unwrap();
    all[kind].as_array().unwrap().iter().map(|one| bytes(one["receipt"].as_str().unwrap())).collect()
}

fn statement() -> String {
    statement_of(vectors("valid"), Offset::constant(7))
}

/// The sums that a file proves, and its faults.
fn read(file: &str) -> (String, Vec<String>) {
    let reading = StatementReading::of(file.as_bytes());
    let sums = reading.totals().iter().map(ToString::to_string).collect();
    (sums, reading.faults.iter().map(|(line, why)| format!("{line}: {why}")).collect())
}

#[test]
fn a_statement_survives_a_spreadsheet() {
    let file = statement();
    assert!(file.lines().count() == 5 && file.ends_with("\ntotal,,,,61.24,USD,,,,,\n"), "{file}");
    let each = |change: fn(&str) -> String| file.lines().map(change).collect::<String>();
    let mut sorted: Vec<&str> = file.lines().collect();
    sorted[1..].reverse();
    for saved in [
        file.clone(),
        format!(
            "\u{feff}{}",
            file.replace(',', ";").replace("26.10", "26.1").replace('.', ",").replace('\n', "\r\n")
        ),
        file.replace(',', "\t").replace("61.24", "61.2400") + "\t\t\t\n\n",
        each(|line| format!("\"{}\"\n", line.replace(',', "\",\"").replace('.', ","))),
        each(|line| format!("{line},\"a note\nof two lines\"\n")),
        sorted.join("\n"),
        format!("sep=,\nRides of January\n\n{}", file.replacen("time,ride", "Time, Ride", 1)),
        each(|line| format!("{}\r", line.rsplit(',').collect::<Vec<_>>().join(";"))),
    ] {
        assert_eq!(read(&saved), ("61.24 USD".to_owned(), Vec::new()), "{saved}");
    }
    let wide: Vec<u8> = format!("\u{feff}{file}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    assert_eq!(StatementReading::of(&wide), StatementReading::of(file.as_bytes()));
    assert_eq!(read(&write_statement([], Offset::UTC)), (String::new(), Vec::new()));
}

#[test]
fn a_statement_proves_only_what_its_receipts_prove() {
    let file = statement();
    let rows: Vec<&str> = file.split_inclusive('\n').collect();
    let with_invalid = vectors("valid").into_iter().chain(vectors("invalid").into_iter().take(1));
    for (changed, sum, fault) in [
        (
            file.replace("26.10", "2.61"),
            "61.24 USD",
            "3: the column amount was altered: the receipt says 26.10",
        ),
        (file.replace("26.10", "261").replace('\n', "\r\n"), "61.24 USD", "3: the column amount"),
        (file.replacen("+07:00", "+08:00", 1), "61.24 USD", "2: the column time"),
        (file.replacen("USD,", "EUR,", 1), "61.24 USD", "2: the column currency"),
        (file.replace("61.24", "6.124"), "61.24 USD", "5: the total is not the sum"),
        (file.replace(rows[2], ""), "35.14 USD", "4: the total is not the sum"),
        (file.clone() + rows[1], "61.24 USD", "6: the ride of line 2 again"),
        (file.clone() + rows[4], "61.24 USD", "6: a second total"),
        (file.clone() + "total,,,,5.00,EUR,,,,,", "61.24 USD", "6: a total in EUR without"),
        (rows[..3].concat(), "43.67 USD", "3: the total in USD is missing"),
        (file[..200].to_owned(), "", "2: the receipt is"),
        (statement_of(with_invalid, Offset::UTC), "61.24 USD", "5: the receipt is not valid"),
        (rows[1..].concat(), "", "1: not a statement"),
        (String::new(), "", "1: not a statement"),
        (rows[0].to_owned() + &"x".repeat(70_000), "", "2: the row is too long"),
        (rows[0].to_owned() + &",".repeat(100), "", "2: the row is too long"),
    ] {
        let (proven, faults) = read(&changed);
        assert!(
            proven == sum && faults.len() == 1 && faults[0].starts_with(fault),
            "{fault}: {proven} {faults:?}"
        );
    }
    let (_, faults) = read(&(rows[0].to_owned() + &"x\n".repeat(1_000)));
    assert_eq!(faults.last().unwrap(), "102: not read from here on, after 100 faults");
}

#[test]
fn a_report_counts_no_ride_of_a_stranger() {
    let office = Office::init("test");
    fs::write(office.place.path("stranger.csv"), statement()).expect("written");
    let report = office.place.json(8, &["coop", "report", "stranger.csv"]);
    let detail = "a receipt of a driver who is not a member";
    let faults = [2, 3, 4].map(|line| json!({ "file": "stranger.csv", "line": line, "detail": detail }));
    assert_eq!((&report["totals"], &report["faults"]), (&json!([]), &json!(faults)));
}

/// `rides` are all that this member has driven, each with a fare.
pub(super) fn add_up_in_the_report(office: &Office, driver: &Person, rides: &[Value]) {
    let sum: u64 = rides.iter().map(|ride| ride["cost"]["amount"].as_u64().expect("a fare")).sum();
    let totals = json!([{ "rides": rides.len(), "disputed": 0, "driver_signed": 0, "amount": sum, "currency": "USD" }]);
    let (file, period) = (office.place.path("one.csv"), ["statement", "--from", "2020-01-01"]);
    assert_eq!(driver.run(&[&period[..], &["--out", &text(&file)]].concat())["totals"], totals);
    let days = driver.run(&["earnings"])["items"].take();
    let earned =
        days.as_array().expect("a list").iter().map(|day| day["total"]["amount"].as_u64().expect("a sum"));
    assert_eq!(earned.sum::<u64>(), sum);
    for other in [["statement", "--to", "2020-01-31"], ["statement", "--from=2099-01-01", "--to=2099-01-01"]]
    {
        assert_eq!(driver.run(&other)["totals"], json!([]));
    }
    assert!(
        driver
            .place
            .refused(2, &[&period[..], &["--to", "2019-12-31"]].concat())
            .contains("before it begins")
    );

    let report = office.run(&["report", "one.csv", "one.csv"]);
    let member = report["members"].as_array().expect("a list").iter().find(|member| member["name"] == DRIVER);
    assert_eq!([&report["totals"], &member.expect("listed")["totals"]], [&totals; 2], "{report}");
    assert_eq!((&report["repeated"], &report["faults"]), (&json!(rides.len()), &json!([])));

    let table = fs::read_to_string(&file).expect("a statement");
    fs::write(office.place.path("altered.csv"), table.replacen(",fare,no,", ",fare,no,1", 1))
        .expect("written");
    fs::write(office.place.path("foreign.csv"), statement()).expect("written");
    let output = office.place.run(&["coop", "report", "altered.csv", "foreign.csv", "missing.csv"]);
    let (out, err) = texts(&output);
    assert_eq!(output.status.code(), Some(8), "{out}{err}");
    assert!(out.contains(DRIVER) && out.contains(&format!("{}.{:02} USD", sum / 100, sum % 100)), "{out}");
    for fault in [
        "altered.csv, line 2: the column amount",
        "foreign.csv, line 4: a receipt of another network",
        "missing.csv: ",
    ] {
        assert!(err.contains(fault), "{err}");
    }
}
