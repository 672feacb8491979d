//! Workbooks with several sheets, stray cells and damaged dates.

use std::fs::File;
use std::io::Write as _;

use super::Firm;

impl Firm {
    /// Writes `made.ods` from sheets, each with its attributes and its rows.
    fn make_open_document(&self, sheets: &[(&str, &str)]) {
        let mut archive = zip::ZipWriter::new(File::create(self.0.path("made.ods")).unwrap());
        archive.start_file("content.xml", zip::write::SimpleFileOptions::default()).unwrap();
        write!(
            archive,
            "<style:style style:name='hidden'><style:table-properties table:display='false'/></style:style>"
        )
        .unwrap();
        for (attributes, rows) in sheets {
            write!(archive, "<table:table {attributes}>{rows}</table:table>").unwrap();
        }
        archive.finish().unwrap();
    }
}

fn rows_of(csv: &str) -> String {
    let cell = |text| format!("<table:table-cell><text:p>{text}</text:p></table:table-cell>");
    csv.lines()
        .map(|line| {
            format!("<table:table-row>{}</table:table-row>", line.split(',').map(cell).collect::<String>())
        })
        .collect()
}

#[test]
fn each_sheet_is_a_table_of_its_own() {
    let firm = Firm::new();
    for (file, trips, told) in [
        ("sheet_per_car", 12, "4 in \"Car 1\", 4 in \"Car 2\", 4 in \"Car 3\""),
        ("sheet_per_day", 36, "36 trips on 3 days"),
        ("cancelled_sheet", 12, "sheet \"Cancelled\" is not read"),
        ("side_note", 36, "all rows of these are used"),
        ("longer_sheet", 12, "sheet \"Accounts\" is not read"),
        ("half_dates", 36, "exchanged day and month"),
        ("merged_header", 12, "all rows of these are used"),
        ("far_cell", 12, "all rows of these are used"),
    ] {
        let outcome = firm.run(&format!("{file}.xlsx --map town.osm --policy batched:5"));
        assert_eq!((outcome.json["requests"].as_u64(), outcome.cars()), (Some(trips), vec![3]), "{file}");
        assert!(firm.first_screen().contains(told), "{file}: {}", outcome.said);
        assert!(outcome.column("file_time").iter().all(|time| time.starts_with("2026-03-1")), "{file}");
    }
}

#[test]
fn each_sheet_has_its_own_unit_of_durations() {
    let firm = Firm::near_cairo("");
    let day = super::first_week::sample("day.csv");
    let in_minutes = |line: &str| {
        let (rest, seconds) = line.rsplit_once(',').unwrap();
        seconds
            .parse::<u32>()
            .map_or(format!("{rest},duration_min\n"), |seconds| format!("{rest},{}\n", seconds / 60))
    };
    let minutes = rows_of(&day.lines().map(in_minutes).collect::<String>());
    firm.make_open_document(&[("table:name='A'", &minutes), ("table:name='B'", &rows_of(&day))]);
    let (fit, said) = firm.command(0, "map import town.osm --trips made.ods --json");
    assert_eq!(serde_json::from_str::<serde_json::Value>(&fit).unwrap()["trips"], 120, "{said}");
}

#[test]
fn a_flag_chooses_sheets() {
    let firm = Firm::new();
    assert_eq!(firm.dispatch("cancelled_sheet.xlsx --sheet cancelled").json["requests"], 8);
    assert_eq!(firm.dispatch("side_note.xlsx --sheet S0 --sheet S2").json["requests"], 24);
    let (_, said) = firm.command(7, "sim run side_note.xlsx --map town.osm --sheet S3");
    assert!(said.contains("no sheet \"S3\": the file has S0, S1, S2"), "{said}");
}

#[test]
fn a_hidden_sheet_is_read_only_if_no_other_has_trips() {
    let firm = Firm::new();
    let trips = rows_of(&firm.read("trips.csv"));
    let copy = ("table:name='Copy' table:style-name='hidden'", &*trips.replace(">r", ">copy"));
    firm.make_open_document(&[copy, ("table:name='Trips'", &trips)]);
    let outcome = firm.dispatch("made.ods");
    outcome.assert_says("sheet \"Copy\" is not read, because it is hidden");
    assert_eq!(outcome.json["requests"], 12);
    firm.make_open_document(&[copy]);
    assert_eq!(firm.dispatch("made.ods").json["requests"], 12);
}

#[test]
fn sheets_without_dates_are_one_day_only_by_choice() {
    let firm = Firm::new();
    let day = firm.read("trips.csv").replace("2026-03-18 ", "");
    let other_day = day.replace("\nr", "\nother");
    firm.make_open_document(&[
        ("table:name='Mon'", &rows_of(&day)),
        ("table:name='Tue'", &rows_of(&other_day)),
    ]);
    assert!(firm.refusal("made.ods").contains("its sheets have no dates: name each sheet by its date"));
    assert_eq!(firm.dispatch("made.ods --sheet Mon --sheet Tue").json["requests"], 24);
}

#[test]
fn a_sheet_of_trips_that_cannot_be_read_is_not_skipped() {
    let firm = Firm::new();
    let trips = firm.read("trips.csv");
    let misspelt = rows_of(&trips.replace("dropoff_lon", "Laenge"));
    firm.make_open_document(&[("table:name='A'", &rows_of(&trips)), ("table:name='B'", &misspelt)]);
    let said = firm.refusal("made.ods");
    assert!(said.contains("sheet \"B\", line 1: column \"d_lon\" is missing"), "{said}");
}

#[test]
fn the_report_holds_every_warning_of_the_terminal() {
    let firm = Firm::new();
    let said = firm.run("trips.xlsx --map town.osm --fleet 3 --policy batched:5 --loss 0.1").said;
    assert_eq!(said.matches("warning: ").count(), firm.first_screen().matches("warning: ").count(), "{said}");
    for warning in ["is not read", "--loss is ignored"] {
        assert!(firm.first_screen().contains(warning), "{warning}: {said}");
    }
}

#[test]
#[cfg(target_os = "linux")]
fn a_far_cell_costs_nothing_and_a_huge_row_is_refused() {
    let firm = Firm::new();
    let trips = rows_of(&firm.read("trips.csv"));
    let far = "<table:table-row table:number-rows-repeated='1000000'/><table:table-row>\
        <table:table-cell table:number-columns-repeated='16000'/><table:table-cell office:value='1'/></table:table-row>";
    firm.make_open_document(&[("table:name='Trips'", &(trips + far))]);
    assert_eq!(firm.dispatch("made.ods").json["requests"], 12);

    let huge =
        rows_of(&"x".repeat(100_000)).replacen("-cell>", "-cell table:number-columns-repeated='16000'>", 1);
    firm.make_open_document(&[("table:name='Trips'", &huge)]);
    assert!(firm.command(7, "sim run made.ods --map town.osm").1.contains("the limit of 896 MiB"));
}

#[test]
fn dates_that_have_lost_their_format_are_read_beside_the_others() {
    let firm = Firm::new();
    for middle in ["2026-03-18 12:00", "46099.5"] {
        firm.make("pickup_time", &["2026-03-18 06:00", middle, "46099.75"]);
        assert_eq!(firm.dispatch("made.csv").numbers("requested_s"), [0.0, 21_600.0, 43_200.0]);
    }
}

#[test]
fn open_document_times_have_any_form_of_iso_8601() {
    let firm = Firm::new();
    let row = |minutes: &str| {
        let cell = format!("<table:table-cell office:time-value='{minutes}'/></table:table-row>");
        rows_of("21.01,31.0,21.0,31.02").replace("</table:table-row>", &cell)
    };
    let rows = ["PT8H", "PT497M", "P0Y0M0DT8H6M30S", "PT08H20M00S"].map(row).concat();
    firm.make_open_document(&[(
        "table:name='Trips'",
        &(rows_of(&format!("{},time", super::PLACES)) + &rows),
    )]);
    assert_eq!(firm.dispatch("made.ods").numbers("requested_s"), [0.0, 390.0, 1_020.0, 1_200.0]);
}
