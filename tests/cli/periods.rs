//! The periods of an independent driver, and of a simulation.

use std::fs;

use serde_json::{Value, json};

use crate::process::{FROM, Place, TO, texts};

fn with_periods(periods: &str) -> Place {
    let place = Place::new("periods");
    let text = format!("[driver]\ntime_zone = 'America/New_York'\n\n[[driver.periods]]\n{periods}\n");
    fs::write(place.path("driver.toml"), text).unwrap();
    place
}

#[test]
fn a_mistake_is_refused_with_its_line_and_cause() {
    for (line, cause) in [
        ("from = '25:00'", "from \"25:00\": expected a time of day"),
        ("days = ['mon', 'funday']", "days \"funday\": expected days out of mon"),
        ("dates = ['02-30']", "dates \"02-30\": expected a date such as"),
        ("until = '06:00'", "unknown field `until`"),
        ("tariff.flag = '1.00'", "tariff \"flag\": expected base, per_km"),
        ("tariff.per_km = '1.50 EUR'", "the tariff is in USD"),
    ] {
        let place = with_periods(&format!("name = 'night'\n{line}\ntariff.base = '3.90'"));
        for command in [&["config", "check", "--role", "driver"][..], &["prices"], &["driver", "--no-mdns"]] {
            let said = place.refused(7, &[&["--config", "driver.toml"], command].concat());
            assert!(said.contains("line 6: ") && said.contains(cause), "{said}");
        }
    }
}

#[test]
fn the_week_shows_the_first_period_that_matches_and_warns_of_a_past_one() {
    let place = with_periods(
        "name = 'Friday night'\ndays = ['Fri']\nfrom = 21:00:00\nto = '06:00'\ntariff = { base = 3.90 }\n\
         [[driver.periods]]\nname = 'late'\ndates = '2020-01-04'\nfrom = '01:00'\nto = '05:00'\ntariff.base = '9.00'",
    );
    let (json, said) = texts(&place.run(&["--config", "driver.toml", "prices", "--json"]));
    assert!(said.contains("warning: the period \"late\" never applies"), "{said}");
    let week: Value = serde_json::from_str(&json).unwrap();
    let dearer = week["items"].as_array().unwrap().iter().filter(|row| row["base"] != 250);
    let shown = |row: &Value| {
        let day: jiff::civil::Date = row["date"].as_str().unwrap().parse().unwrap();
        format!("{} {} {} {} {}", day.strftime("%a"), row["from"], row["to"], row["base"], row["per_km"])
            .replace('"', "")
    };
    let mut rows: Vec<String> = dearer.map(shown).collect();
    rows.sort();
    assert_eq!(rows, ["Fri 21:00 24:00 390 120", "Sat 00:00 06:00 390 120"]);
}

#[test]
fn a_period_that_an_earlier_one_covers_is_refused() {
    let night = "name = 'night'\nfrom = '21:00'\nto = '06:00'\ntariff.base = '3.90'";
    let late = "name = 'late'\nfrom = '23:00'\nto = '04:00'\ntariff.base = '9.00'";
    let place = with_periods(&format!("{night}\n[[driver.periods]]\n{late}"));
    for command in [&["config", "check", "--role", "driver"][..], &["prices"], &["driver", "--no-mdns"]] {
        let said = place.refused(7, &[&["--config", "driver.toml"], command].concat());
        let remedy = "line 10: the period \"late\" never applies, because the earlier period \"night\" covers it: swap";
        assert!(said.contains(remedy), "{said}");
    }
    let swapped = with_periods(&format!("{late}\n[[driver.periods]]\n{night}"));
    assert!(texts(&swapped.run(&["--config", "driver.toml", "prices"])).0.contains("9.00"));
}

#[test]
fn a_driver_offers_the_prices_of_its_period_and_names_it() {
    let place = with_periods("name = 'all day'\ntariff.per_km = '1.44'");
    let _nodes = [place.driver(&["--config", "driver.toml"]), place.rider(&[])];
    assert!(
        texts(&place.run(&["offer"]))
            .0
            .contains("\"all day\" (00:00 to 24:00, now): 2.50 USD + 1.44 USD per km")
    );
    place.json(0, &["ride", "request", "--from", FROM, "--to", TO]);
    let ride = place.json(0, &["--home", &crate::process::text(&place.home("rider")), "ride", "show"]);
    assert_eq!((&ride["tariff"]["per_km"], &ride["tariff"]["base"]), (&json!(144), &json!(250)));
    let home = crate::process::text(&place.home("driver"));
    assert!(texts(&place.run(&["--home", &home, "ride", "show"])).0.contains(" USD (\"all day\")"));
}

#[test]
fn the_start_and_status_show_the_prices_in_force_and_the_heading() {
    const IN_FORCE: &str = "2.50 USD + 1.44 USD per km + 0.30 USD per min, at least 5.00 USD (\"all day\")";
    let place = with_periods("name = 'all day'\ntariff.per_km = '1.44'");
    let driver = place.driver(&["--config", "driver.toml", "--heading", "40.866,-73.9855"]);
    for said in [driver.stderr(), texts(&place.run(&["status"])).0] {
        assert!(said.contains(IN_FORCE) && said.contains("only rides toward your goal"), "{said}");
    }
    let status = place.json(0, &["status"]);
    let per_km =
        [&status["period"]["tariff"], &status["offer"]["profile"]["tariff"]].map(|tariff| &tariff["per_km"]);
    assert!(per_km == [144, 120] && status["heading"].is_object(), "{status}");
}

#[test]
fn a_period_whose_price_or_minutes_are_in_doubt_is_refused() {
    for (lines, cause) in [
        ("tariff.base = 45", "45.00 if you mean 45.00 USD, or 0.45"),
        (
            "from = '20:00'\nto = '21:59'\ntariff.base = '3.90'",
            "from 21:59 has other prices; write to = \"22:00\"",
        ),
        (
            "from = '22:01'\ntariff.base = '3.90'\n[[driver.periods]]\nname = 'day'\nto = '22:00'\ntariff.base = '3.00'",
            "from 22:00 has other prices; write from = \"22:00\"",
        ),
    ] {
        let place = with_periods(&format!("name = 'night'\n{lines}"));
        for command in [&["config", "check", "--role", "driver"][..], &["prices"], &["driver", "--no-mdns"]] {
            let said = place.refused(7, &[&["--config", "driver.toml"], command].concat());
            assert!(said.contains(cause), "{lines}: {said}");
        }
    }
}

#[test]
fn a_period_gets_the_refusals_and_warnings_of_the_usual_tariff() {
    let unsure = with_periods("name = 'night'\ntariff.per_km = '144.00'");
    let said = unsure.refused(7, &["--config", "driver.toml", "driver", "--no-mdns"]);
    assert!(said.contains("line 5: check your prices") && said.contains("sure=true"), "{said}");
    for (lines, warning) in [
        ("tariff.wait_per_min = '1.69'", "\"night\": wait_per_min of 1.69 USD is capped at 1.00 USD"),
        ("tariff.per_km = '144.00'\n[driver.tariff]\nsure = true", "\"night\": check your prices"),
    ] {
        let place = with_periods(&format!("name = 'night'\n{lines}"));
        let said = |command: &[&str]| place.refused(0, &[&["--config", "driver.toml"], command].concat());
        let checks = [said(&["config", "check", "--role", "driver"]), said(&["prices"])];
        for said in checks.into_iter().chain([place.driver(&["--config", "driver.toml"]).stderr()]) {
            assert!(said.contains(warning), "{lines}: {said}");
        }
    }
}

/// The fares of trips, under nodes and then under a dispatcher. A ride costs 3, and 5 from 21:00 to 06:00.
fn simulated_fares(columns: &str, trips: &[&str], flags: &[&str]) -> Vec<String> {
    let place = Place::new("periods");
    let rows: String = trips.iter().map(|times| format!("{times},40.40,23.10,40.41,23.10\n")).collect();
    let prices = "folder = '.'\n[prices]\nbase = 3\nper_km = 0\nper_min = 0\nminimum = 3\n\
                  [[prices.periods]]\nname = 'night'\nfrom = '21:00'\nto = '06:00'\ntariff.base = 5";
    for (file, text) in [
        ("nodes.csv", "node,lat,lon\n0,40.40,23.10\n1,40.41,23.10\n"),
        ("edges.csv", "from,to,length_km,speed_kmh\n0,1,1.1,30\n1,0,1.1,30\n"),
        ("requests.csv", &format!("{columns},o_lat,o_lon,d_lat,d_lon\n{rows}")),
        ("town.toml", prices),
    ] {
        fs::write(place.path(file), text).unwrap();
    }
    let run = ["sim", "run", "town.toml", "--fleet", "2", "--policy", "p2p,batched:5", "--out", "report"];
    place.json(0, &[&run, flags].concat());
    let rides = fs::read_to_string(place.path("report/rides.csv")).unwrap();
    let mut rows = rides.lines().map(|row| row.split(','));
    let fare = rows.next().unwrap().position(|head| head == "fare").unwrap();
    rows.map(|mut row| row.nth(fare).unwrap().to_owned()).collect()
}

#[test]
fn a_simulation_follows_a_change_of_the_clocks() {
    let trips = [
        "2026-10-24T20:30+03:00",
        "2026-10-24T21:30+03:00",
        "2026-10-25T20:30+02:00",
        "2026-10-25T21:30+02:00",
    ];
    assert_eq!(simulated_fares("request_time", &trips, &[]), ["3.00", "5.00"].repeat(4));
}

#[test]
fn a_simulated_booking_has_the_price_of_its_pickup_also_under_a_limit() {
    let trips = ["2026-11-16 12:00,2026-11-16 21:02", "2026-11-16 12:00,2026-11-17 06:02"];
    let fares = |flags: &[&str]| simulated_fares("created_at,scheduled_pickup_time", &trips, flags);
    assert_eq!(fares(&[]), ["5.00", "3.00"].repeat(2));
    assert_eq!(fares(&["--fare-limit", "4.00"]), ["", "3.00"].repeat(2));
}

#[test]
fn a_simulation_follows_the_clock_of_its_trips_under_every_policy() {
    let place = Place::new("periods");
    let folder = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("cli/own_town");
    let fares = |periods: &str| {
        fs::write(
            place.path("town.toml"),
            format!("folder = {:?}\n{periods}", crate::process::text(&folder)),
        )
        .unwrap();
        place.json(0, &["sim", "run", "town.toml", "--policy", "p2p,batched:5", "--out", "report"]);
        let rides = fs::read_to_string(place.path("report/rides.csv")).unwrap();
        let rows: Vec<Vec<&str>> = rides.lines().map(|row| row.split(',').collect()).collect();
        let [time, fare] =
            ["file_time", "fare"].map(|name| rows[0].iter().position(|head| *head == name).unwrap());
        Vec::from_iter(
            rows[1..].iter().map(|row| (row[time] >= "2026-03-18 16:24", row[fare].parse::<f64>().unwrap())),
        )
    };
    let usual = fares("");
    let rush = fares("[[prices.periods]]\nname = 'rush'\ndays = ['wed']\nfrom = '16:24'\ntariff.minimum = 9");
    assert!(usual.iter().any(|(is_rush, _)| *is_rush) && usual.iter().all(|(_, fare)| *fare < 9.0));
    assert_eq!(
        rush,
        Vec::from_iter(usual.into_iter().map(|(is_rush, fare)| (is_rush, if is_rush { 9.0 } else { fare })))
    );
}
