//! Money means one thing in a flag, the file, the API and the app.

use std::path::Path;
use std::process::Command;

use hailmesh::client::Client;
use hailmesh_node::config;
use serde_json::{Value, json};

use crate::process::{FROM, Place, TO, finish, program, text, texts};
use crate::upgrade::unpack;

/// Every currency of ISO 4217 with its digits, from a table that is not ours. Gold and the like have none.
fn iso_currencies() -> Vec<(String, u32)> {
    let letters = || 'A'..='Z';
    let codes =
        letters().flat_map(|a| letters().flat_map(move |b| letters().map(move |c| format!("{a}{b}{c}"))));
    let with_digits = |code: String| {
        let currency = iso_currency::Currency::from_code(&code)?;
        Some((code, u32::from(currency.exponent()?)))
    };
    let all: Vec<_> = codes.filter_map(with_digits).collect();
    assert!(all.len() > 150, "{all:?}");
    all
}

#[tokio::test]
async fn every_currency_is_read_and_shown_alike_by_flag_file_and_api() {
    let place = Place::new("currencies");
    let _driver = place.driver(&["--store", "memory"]);
    let (api, _) = Client::open(&place.home("driver")).await.expect("the node runs");
    for (code, digits) in iso_currencies() {
        let price = format!("1234{}", &".5678"[..if digits == 0 { 0 } else { digits as usize + 1 }]);
        let minor: u32 = price.replace('.', "").parse().expect("digits");

        let tariff = format!("base={price},km={price},min={price},minimum={price},currency={code},sure");
        let (shown, err) = texts(&place.run(&["offer", "--tariff", &tariff]));
        assert!(shown.contains(&format!("+ {price} {code} per km")), "{code}: {shown}{err}");
        let offer: Value = api.get("/v1/offer").await.expect("an offer");
        assert_eq!(offer["profile"]["tariff"]["per_km"], minor, "{code} by flag");

        // The prices that the file leaves out must be valid in this currency, too.
        let file = place.path("prices.toml");
        std::fs::write(&file, format!("[driver.tariff]\ncurrency = '{code}'\nper_km = {price}\n"))
            .expect("written");
        let loaded = config::load_with(&place.path(""), Some(&file), [], Default::default());
        let written = loaded.unwrap_or_else(|error| panic!("{code}: {error}")).settings.driver.tariff;
        assert_eq!(written.tariff().expect("checked").per_km, minor, "{code} by file");

        let typed = price.replace('.', ",");
        let read: Value = api.get(&format!("/v1/money?typed={typed}&currency={code}")).await.expect("money");
        let expected =
            json!({ "amount": minor, "currency": code, "digits": digits, "text": format!("{price} {code}") });
        assert_eq!(read, expected);
    }
}

#[test]
fn a_whole_number_is_never_silently_a_hundredth() {
    let place = Place::new("whole");
    for (tariff, hint) in [
        ("base=8000,km=2500,min=300,minimum=10000,currency=IDR", "8000.00 if you mean 8000 IDR, or 80.00"),
        ("base=500,km=150,min=20,minimum=800,currency=NGN", "500.00 if you mean 500 NGN"),
        ("base=54,km=36,min=3,minimum=175,currency=TRY", "54.00 if you mean 54.00 TRY"),
        ("base=1,currency=KWD", "1.000 if you mean 1.000 KWD"),
        ("base=3", "3.00 if you mean 3.00 USD"),
    ] {
        let refused = place.refused(2, &["driver", "--tariff", tariff]);
        assert!(refused.contains(hint), "{refused}");
    }
    let rupiah = "base=8000.00,km=2.500,min=30000,minimum=Rp 10.000,-,currency=idr";
    let driver = place.driver(&["--tariff", rupiah]);
    let banner = "8000 IDR + 2500 IDR per km + 300 IDR per min, at least 10000 IDR";
    assert!(driver.stderr().contains(banner) && !driver.stderr().contains("warning"), "{}", driver.stderr());
    assert!(place.refused(2, &["offer", "--tariff", "km=3000"]).contains("3000.00 if you mean 3000 IDR"));
    assert!(place.refused(2, &["offer", "--tariff", "km=50000"]).contains("50000.00 if you mean 50000 IDR"));
    assert!(place.refused(2, &["offer", "--tariff", "km=2.500.00"]).contains("no sum of money"));
    // An offer that was confirmed stays what it was, however low, and the driver is told.
    let unusual = "far from the usual ones: per_km is 25 IDR";
    assert!(place.refused(2, &["offer", "--tariff", "km=25.00"]).contains(unusual));
    place.json(0, &["offer", "--tariff", "km=25.00,sure"]);
    assert_eq!(driver.terminate(), Some(0));
    assert!(place.refused(0, &["config", "check"]).contains(unusual));
    let banner = place.driver(&[]).stderr();
    assert!(banner.contains("+ 25 IDR per km") && banner.contains(unusual), "{banner}");
}

#[test]
#[cfg_attr(lacks = "script", ignore = "needs the program script, for a terminal")]
fn a_rider_is_asked_about_a_dear_car_that_has_no_other_to_compare() {
    let place = Place::new("asked");
    let _driver = place.driver(&["--tariff", "base=900.00,km=0,min=0,sure"]);
    let _rider = place.rider(&[]);
    place.wait_offer(&place.home("rider"));
    let home = text(&place.home("rider"));
    for (answer, wait, result) in
        [("n", "3s", "add --max-fare 900.00USD"), ("y", "60s", "is confirmed: 900.00 USD")]
    {
        let request =
            format!("{} --home {home} ride request --from {FROM} --to {TO} --wait {wait}", text(&program()));
        let mut command = Command::new("sh");
        command
            .args(["-c", "echo $0 | script -qec \"$1\" /dev/null", answer, &request])
            .env("SHELL", "/bin/sh");
        let (screen, _) = texts(&finish(command));
        assert!(screen.contains("the cheapest car asks 900.00 USD") && screen.contains(result), "{screen}");
    }
}

#[test]
#[ignore = "slow; run it with --ignored"]
fn the_app_agrees_on_every_currency_and_on_a_ride_in_rupiah_after_an_upgrade() {
    let place = Place::new("fixture");
    let homes = ["driver", "rider"].map(|role| unpack(&place, "3337542", role));
    // As these homes have it: minor units, and a key that is retired.
    let config = "[driver.tariff]\ncurrency = 'IDR'\nbase = 800000\nper_km = 250000\nper_min = 30000\n\
                  minimum = 1000000\ncancel_fee = 1000000\n[policy]\nseniority = 200\n";
    std::fs::write(Path::new(&homes[0]).join("config.toml"), config).expect("written");
    let run = Command::new(env!("PYTHON"))
        .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("web/money.py"))
        .args([program(), place.path(""), Path::new(env!("CARGO_TARGET_TMPDIR")).join("money")])
        .arg(json!(iso_currencies()).to_string())
        .env("PYTHONDONTWRITEBYTECODE", "1")
        .output()
        .expect("Python is installed");
    assert!(run.status.success(), "{}", String::from_utf8_lossy(&run.stderr));
}
