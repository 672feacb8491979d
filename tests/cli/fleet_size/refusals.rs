//! No answer comes from a file that may be misread.

use std::fs;

use super::Firm;

/// `trips.csv` with a further column, whose cells are made from the index of their row.
fn with_column(firm: &Firm, name: &str, cell: impl Fn(usize) -> &'static str) -> String {
    let trips = firm.read("trips.csv");
    let (header, rows) = trips.split_once('\n').unwrap();
    let rows = rows.lines().enumerate().map(|(index, row)| format!("{row},{}\n", cell(index)));
    format!("{header},{name}\n{}", rows.collect::<String>())
}

#[test]
fn another_encoding_is_refused_in_the_header_and_in_used_cells() {
    let firm = Firm::new();
    let write_latin = |text: String| {
        let bytes: Vec<u8> = text.chars().map(|letter| u8::try_from(letter).unwrap()).collect();
        fs::write(firm.0.path("made.csv"), bytes).unwrap();
    };
    for (name, cell, line) in [("Número de passageiros", "2", 1), ("Estado", "concluída", 2)] {
        write_latin(with_column(&firm, name, |_| cell));
        let expected = format!("made.csv: line {line}: a letter cannot be read; save the file as CSV UTF-8");
        assert!(firm.refusal("made.csv").contains(&expected), "{name}");
    }
    write_latin(with_column(&firm, "Motorista", |_| "João"));
    assert_eq!(firm.dispatch("made.csv").json["requests"], 12);

    let unmarked: Vec<u8> = firm.read("trips.csv").encode_utf16().flat_map(u16::to_le_bytes).collect();
    fs::write(firm.0.path("made.csv"), unmarked).unwrap();
    assert!(firm.refusal("made.csv").contains("save the file as CSV UTF-8"));
}

#[test]
fn unusable_rows_beyond_the_service_level_leave_no_answer() {
    let firm = Firm::new();
    let lacking: String =
        (10..14).map(|minute| format!("x,2026-03-18 09:{minute}:00,21.01,31.0,,\n")).collect();
    firm.write("made.csv", &(firm.read("trips.csv") + &lacking));
    for args in ["made.csv", "made.csv --fleet 3", "made.csv --service 76%,15m"] {
        let said = firm.refusal(args);
        assert!(said.contains("4 of 16 trips cannot be used") && said.contains("line 14"), "{said}");
    }
    assert_eq!(firm.dispatch("made.csv --service 75%,15m").json["requests"], 12);
}

#[test]
fn a_refund_is_no_trip() {
    let firm = Firm::new();
    let trips = with_column(&firm, "Betrag,Rabatt,Gebühr", |_| "12.50,-2.00,0.30");
    let refund = |row: &str| format!("refund-{}\n", row.replace("12.50,-2.00,0.30", "-$5.00,2.00,(0.30)"));
    let refunds: String = trips.lines().skip(1).take(4).map(refund).collect();
    let with_ids = trips.replacen('\n', &format!("\n{refunds}"), 1);
    let without_ids: String =
        with_ids.lines().map(|row| format!("{}\n", row.split_once(',').unwrap().1)).collect();
    for file in [&with_ids, &without_ids] {
        firm.write("made.csv", file);
        let outcome = firm.dispatch("made.csv");
        outcome.assert_says("4 (refund)");
        assert_eq!(outcome.json["requests"], 12);
        assert!(!outcome.rides.contains("refund-"), "{}", outcome.rides);
    }
    // Two cars may fetch one party.
    let trips = with_column(&firm, "car", |_| "7");
    firm.write(
        "made.csv",
        &format!("{trips}second-{}\n", trips.lines().nth(1).unwrap().replace(",7", ",CAR-8")),
    );
    assert_eq!(firm.dispatch("made.csv").json["requests"], 13);
}

#[test]
fn what_a_file_leaves_open_needs_its_flag() {
    let firm = Firm::new();
    let hours = ["08:00", "09:00", "10:00"].repeat(4);
    let by_hour: Vec<String> = (0..).zip(hours).map(|(id, hour)| format!("{id},{hour}")).collect();
    let by_hour: Vec<&str> = by_hour.iter().map(String::as_str).collect();
    let two_clocks = ["2026-03-18 08:00,2026-03-18 06:10"];
    let files: [(&str, &[&str], &str, &str); 7] = [
        (
            "Service Date,Time",
            &["01/03/2026,08:00", "02/03/2026,08:00"],
            "the day or the month",
            "--date-order day-first",
        ),
        (
            "time",
            &["2026-01-03 08:00", "2026-02-03 08:00"],
            "exchanged day and month",
            "--date-order month-first",
        ),
        (
            "status,Time",
            &["cancelled,08:00", "cancelled,09:00"],
            "all orders are cancelled",
            "--column status=",
        ),
        ("Time,Hora", &["08:00,x", "08:00,y"], "the first in line 3", "--column request_id="),
        ("time", &["5", "1590"], "seconds or minutes", "--time-unit minutes"),
        ("id,time", &by_hour, "rounded to 60 minutes", "--column booked_for=time"),
        ("pickup_time_local,dropoff_time_utc", &two_clocks, "others in UTC", "--time-zone Africa/Cairo"),
    ];
    for (header, rows, doubt, flag) in files {
        firm.make(header, rows);
        let said = firm.refusal("made.csv");
        assert!(said.contains(doubt) && said.contains(flag.split(' ').next().unwrap()), "{header}: {said}");
        assert_eq!(firm.dispatch(&format!("made.csv {flag}")).json["requests"], rows.len(), "{header}");
    }
}

#[test]
fn a_car_or_a_shift_that_is_not_read_is_refused() {
    let firm = Firm::new();
    for (cars, expected) in [
        (
            "shift_start,shift_end\n21,31,06:00,18:00\n21,31,late,06:00",
            "line 3, column \"shift_start\": value \"late\"",
        ),
        ("shift_start,shift_end\n21,31,10pm,6am", "expected a time of day such as 06:00"),
        ("seats\n21,31,4\n21,31,4\n21,31,four", "a car cannot be used, so correct or delete its row"),
        ("from,until\n21,31,22:00,06:00", "\"from\" looks like a shift"),
        ("No. of seats\n21,31,6", "\"No. of seats\" looks like seats"),
        ("vehicle_id\n21,31,van\n21,31,saloon\n21.01,31,van", "line 4, column \"vehicle_id\": value \"van\""),
        ("ID\n21,31,7\n21,31,7", "an id that no earlier row has"),
        (
            "car_id,shift_start,shift_end\n21,31,7,18:00,07:00\n21,31,7,06:00,18:00",
            "shifts that do not overlap",
        ),
    ] {
        firm.write("cars.csv", &format!("lat,lon,{cars}\n"));
        let said = firm.refusal("trips.csv --cars cars.csv");
        assert!(said.contains(expected), "{said}");
    }
    firm.write(
        "cars.csv",
        "lat,lon,vehicle_id,shift_start,shift_end\n21,31,7,06:00,18:00\n21,31,7,18:00,06:00\n",
    );
    let two_shifts = firm.run("trips.csv --cars cars.csv --map town.osm --policy batched:5");
    assert!(two_shifts.column("vehicle_id").contains(&"7"), "{}", two_shifts.rides);
}
