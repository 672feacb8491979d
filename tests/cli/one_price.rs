//! One sum from the quote to the earnings, in a currency whose smallest coin is large.

use hailmesh::client::Client;
use serde_json::{Value, json};

use crate::process::{FROM, Place, TO, text, texts};

/// No price of it is a multiple of 500 rupiah, the smallest coin.
pub(crate) const RUPIAH: &str = "base=6123.00,km=2517.00,min=333.00,minimum=8123.00,currency=IDR";

fn rupiah(whole: u64) -> Value {
    json!({ "amount": whole * 100, "currency": "IDR" })
}

#[tokio::test]
async fn a_ride_in_rupiah_has_one_price_and_its_tip_is_shown_apart() {
    let place = Place::new("one-price");
    let (driver, rider) = (place.home("driver"), place.home("rider"));
    let _nodes = [place.driver(&["--tariff", RUPIAH]), place.rider(&[])];
    place.wait_offer(&rider);
    let trip = ["--from", FROM, "--to", TO];
    let price = place.json(0, &[&["quote"], &trip[..]].concat())["items"][0]["fare"].take();
    let whole = price["amount"].as_u64().expect("a fare") / 100;
    assert_eq!((whole % 500, &price), (0, &rupiah(whole)));
    let written = format!("{whole} IDR");

    let firm = place.json(0, &[&["ride", "request", "--max-fare", &written], &trip[..]].concat());
    let ride = firm["ride_id"].as_str().expect("an id");
    let code = place.wait_state(&rider, ride, "en_route")["boarding_code"].take();
    place.json(0, &["ride", "board", "--code", code.as_str().expect("six digits")]);
    assert_eq!([&firm["fare"], &place.json(0, &["ride", "complete"])["total"]], [&price; 2]);
    let payment = place.json(0, &["--home", &text(&rider), "ride", "pay"]);
    assert_eq!([&payment["total"], &payment["due"], &payment["cash"]], [&price; 3]);

    assert!(place.refused(2, &["ride", "pay", "--tip", "200"]).contains("the smallest tip is 500 IDR"));
    let payment = place.json(0, &["ride", "pay", "--tip", "2.300"]);
    assert_eq!([&payment["due"], &payment["cash"]], [&rupiah(whole + 2_000); 2]);
    // Notes keep their order, so the tip is there before this.
    place.json(0, &["--home", &text(&rider), "ride", "say", "Thank you"]);
    place.wait_shown(&driver, "Thank you");
    assert_eq!(place.json(0, &["ride", "paid", "--transfer"])["paid"]["amount"], payment["due"]);

    let receipt = text(&place.path("receipt"));
    assert!(place.run(&["--home", &text(&driver), "ride", "receipt", "--out", &receipt]).status.success());
    let statement = ["statement", "--from", "2020-01-01"];
    for command in [&["verify", &receipt][..], &statement, &["earnings"]] {
        let (out, err) = texts(&place.run(command));
        assert!(format!("{out}{err}").contains(&written) && !out.contains("discount"), "{out}{err}");
    }
    let day = place.json(0, &["earnings", "--days", "400"])["items"][0].take();
    assert_eq!((&day["total"], &day["tips"]), (&price, &rupiah(2_000)));

    let (api, _) = Client::open(&driver).await.expect("the node runs");
    let earnings: Value =
        api.get("/v1/earnings?split=2020-01-01T00:00:00Z,2099-01-01T00:00:00Z").await.expect("sums");
    let totals = json!([{
        "rides": 1, "completed": 1, "total": price, "tips": rupiah(2_000), "claimed": rupiah(0), "driver_signed": null,
    }]);
    let periods = [0, 1, 2].map(|number| &earnings["periods"][number]["totals"]);
    assert_eq!((&earnings["totals"], periods), (&totals, [&json!([]), &totals, &json!([])]));
    assert!(api.get::<Value>("/v1/earnings?split=2099-01-01T00:00:00Z,2020-01-01T00:00:00Z").await.is_err());
}

#[test]
fn a_claim_is_round_and_is_earned_once_it_is_received() {
    let place = Place::new("claim");
    let (driver, rider) = (text(&place.home("driver")), place.home("rider"));
    let _nodes = [place.driver(&["--tariff", RUPIAH]), place.rider(&[])];
    place.wait_offer(&rider);
    let firm = place.json(0, &["ride", "request", "--from", FROM, "--to", TO]);
    let ride = firm["ride_id"].as_str().expect("an id");
    let code = place.wait_state(&rider, ride, "en_route")["boarding_code"].take();
    place.json(0, &["ride", "board", "--code", code.as_str().expect("six digits")]);
    // The toll needs the rider's consent, which does not come.
    place.json(0, &["ride", "complete", "--extra", "7250"]);
    place.json(0, &["--home", &driver, "ride", "end"]);
    let sums = || {
        let mut day = place.json(0, &["earnings"])["items"][0].take();
        ["total", "claimed", "tips"].map(|name| day[name].take())
    };
    assert_eq!(sums(), [rupiah(0), firm["fare"].clone(), rupiah(0)]);
    place.json(0, &["--home", &driver, "ride", "paid"]);
    assert_eq!(sums(), [firm["fare"].clone(), rupiah(0), rupiah(0)]);
}

#[test]
fn a_saved_code_is_repaired_or_withheld_and_the_number_stays() {
    let place = Place::new("saved-code");
    let first = place.driver(&[]);
    let card = place.json(0, &["payee", "--code", "ada@examplebank", "--phone", "+44 (0)7700 900123"]);
    assert_eq!(card["phone"], "+447700900123");
    first.terminate();
    // A home may hold both as they were typed.
    for (code, scheme) in [
        ("Ana Exemplo PT54 0000 0000 0000 0000 0012 3", json!("sepa")),
        ("IBAN PT54 0000 0000 0000 0000 0012 4 Ana", Value::Null),
    ] {
        let saved = json!({ "code": code, "phone": card["phone"] }).to_string();
        std::fs::write(place.home("driver").join("payee.json"), saved).expect("written");
        let driver = place.driver(&[]);
        let read = place.json(0, &["payee"]);
        assert_eq!((&read["payee"]["scheme"], &read["phone"]), (&scheme, &card["phone"]));
        if scheme.is_null() {
            assert_eq!(read["code"], "");
            assert!(place.refused(0, &["payee"]).contains("riders do not get the code that you had saved"));
            assert_eq!(place.json(0, &["payee", "--phone", "+62 0812 3456 789"])["phone"], "+628123456789");
        }
        driver.terminate();
    }
}
