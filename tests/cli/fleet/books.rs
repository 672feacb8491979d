//! A company closes its books, by the API and by commands, and restores them from a backup.

use std::io::{Cursor, read_to_string};

use serde_json::{Value, json};

use super::{Api, LONG_FIXES, items, start, start_hotel, word};
use crate::account::cell;
use crate::process::{Node, Place, text, texts};
use crate::store_moves::shell;
use crate::upgrade::assert_holds;

/// A fleet whose car 17 has completed a ride of 5.00 for a guest with a name, and has not been paid.
struct Firm {
    fleet: Node,
    _rider: Node,
    api: Api,
    hotel: Api,
    /// The path of the ride.
    ride: String,
}

impl Firm {
    async fn after_a_ride(place: &Place) -> Self {
        let (fleet, api) = start(place, &LONG_FIXES);
        let (rider, hotel) = start_hotel(place, &api).await;
        api.add_offered("17").await;
        hotel.order_with("1", json!({ "name": "Grace Guest", "phone": "+1 212 555 0100" })).await;
        let ride = api.agreed(&hotel, "1").await;
        api.drive(&hotel, &ride).await;
        api.wait_item("feed", |entry| entry["signed"].is_object()).await;
        Self { fleet, _rider: rider, api, hotel, ride: ride.0 }
    }

    async fn get(&self, path: &str) -> reqwest::Response {
        self.api.request(&format!("GET {path}")).send().await.unwrap().error_for_status().unwrap()
    }

    /// These cells of the statement's first row.
    async fn cells<const N: usize>(&self, headings: [&str; N]) -> [String; N] {
        let table = self.get("statement").await.text().await.unwrap();
        headings.map(|heading| cell(&table, heading).to_owned())
    }
}

/// The cells of a workbook that are numbers or dates.
fn numbers(workbook: &[u8]) -> Vec<f64> {
    let mut archive = zip::ZipArchive::new(Cursor::new(workbook)).unwrap();
    let sheet = read_to_string(archive.by_name("xl/worksheets/sheet1.xml").unwrap()).unwrap();
    let value = |cell: &str| cell.split_once("<v>")?.1.split_once("</v>")?.0.parse().ok();
    sheet.split("</c>").filter(|cell| !cell.contains("t=\"s\"")).filter_map(value).collect()
}

#[tokio::test]
async fn the_statement_has_each_method_the_days_of_the_company_and_a_workbook() {
    let mut place = Place::of_new_user("fleet-statement");
    place.go_through(&["env", "HAILMESH_DRIVER__TIME_ZONE=Pacific/Kiritimati"]);
    let firm = Firm::after_a_ride(&place).await;
    let (api, paid) = (&firm.api, format!("POST {}/paid", firm.ride));
    api.send(&paid, json!({ "method": "cash", "amount": 350 })).await;
    api.send(&paid, json!({ "method": "card", "after": 350 })).await;
    assert_eq!(firm.cells(["paid", "paid_cash", "paid_card"]).await, ["5.00", "3.50", "1.50"]);

    let statement = api.call("GET statement").await;
    let row = &statement["items"][0];
    let time: jiff::Timestamp = word(&row["time"]).parse().unwrap();
    let day = time.to_zoned_datetime(jiff::tz::offset(14).to_time_zone()).date();
    assert_eq!(statement["time_zone"], "Pacific/Kiritimati");
    assert!(word(&row["local_time"]).starts_with(&day.to_string()), "{row}");
    for (day, count) in [(day.yesterday().unwrap(), 0), (day, 1), (day.tomorrow().unwrap(), 0)] {
        assert_eq!(
            items(&api.call(&format!("GET statement?from={day}&to={day}")).await).len(),
            count,
            "{day}"
        );
    }

    let numbers = numbers(&firm.get("statement?format=xlsx").await.bytes().await.unwrap());
    // A spreadsheet counts days from the end of 1899.
    let serial = f64::from((day - jiff::civil::date(1899, 12, 30)).get_days());
    assert!([5.0, 3.5, 1.5].iter().all(|sum| numbers.contains(sum)), "{numbers:?}");
    assert!(numbers.iter().any(|number| (serial..serial + 1.0).contains(number)), "{numbers:?}");
}

#[tokio::test]
async fn a_late_refund_counts_once_and_only_in_the_own_books() {
    let place = Place::of_new_user("fleet-late");
    let firm = Firm::after_a_ride(&place).await;
    let (api, late) = (&firm.api, format!("POST {}/late-entries", firm.ride));
    let entry = |kind: &str, amount: u32| json!({ "reference": "case-7", "kind": kind, "method": "transfer", "amount": amount });
    api.refuses(&late, entry("payment", 500), 409, "paid").await;
    api.send(&format!("POST {}/paid", firm.ride), json!({ "method": "cash" })).await;
    api.refuses(&late, entry("refund", 501), 422, "above").await;
    for amount in [100, 200, 200] {
        assert_eq!(api.send(&late, entry("refund", amount)).await["account"]["refunded"]["amount"], amount);
    }
    assert_eq!(firm.cells(["refunded", "refunded_transfer", "earned"]).await, ["2.00", "2.00", "3.00"]);
    let earned = async || api.call("GET cars/17/earnings").await["totals"][0]["total"]["amount"].take();
    assert_eq!(earned().await, 300);
    assert_eq!(cell(&firm.get("cars/17/export").await.text().await.unwrap(), "refunded"), "2.00");
    let feed = api.call("GET feed").await;
    assert!(items(&feed).iter().all(|entry| entry["refunded"].is_null()), "{feed}");
    api.send(&late, entry("refund", 0)).await;
    assert_eq!(earned().await, 500);
}

#[tokio::test]
async fn the_ride_of_a_retired_car_is_settled_and_erased() {
    let place = Place::of_new_user("fleet-retired");
    let firm = Firm::after_a_ride(&place).await;
    let (api, show) = (&firm.api, format!("GET {}", firm.ride));
    api.call("DELETE cars/17").await;
    api.send(&format!("POST {}/paid", firm.ride), json!({ "method": "account" })).await;
    assert_eq!(firm.cells(["paid_account", "balance"]).await, ["5.00", "settled"]);
    for (line, body) in [
        ("PUT cars/17/offer", json!({})),
        ("PUT cars/17/position", json!({ "lat": 40.759, "lon": -73.9845 })),
        ("PUT cars/17/shift", json!({ "driver": "Ana" })),
    ] {
        assert!(matches!(api.answer(line, body).await.0, 404 | 409), "{line}");
    }
    api.until(&show, |ride| ride.to_string().contains("Grace Guest")).await;
    assert_eq!(api.call("DELETE contacts").await["rides"], 1);
    assert!(!api.call(&show).await.to_string().contains("Grace Guest"));
}

#[tokio::test]
async fn a_message_and_a_dispute_reach_the_feed() {
    let place = Place::of_new_user("fleet-dispute");
    let Firm { api, hotel, .. } = &Firm::after_a_ride(&place).await;
    let id = hotel.call("GET orders/1").await["ride"]["ride_id"].take();
    hotel.send(&format!("POST rides/{}/messages", word(&id)), json!({ "text": "I have left my bag." })).await;
    api.wait_item("feed", |entry| entry["messages"] == 1).await;
    hotel.send(&format!("POST rides/{}/dispute", word(&id)), json!({ "text": "It was a detour." })).await;
    api.wait_item("feed", |entry| entry["disputed"] == true).await;
}

#[tokio::test]
async fn the_commands_of_a_driver_work_on_a_car() {
    let place = Place::of_new_user("fleet-commands");
    let firm = Firm::after_a_ride(&place).await;
    firm.api.add_car("18").await;
    let (home, id) = (text(&place.home("fleet")), firm.ride.rsplit('/').next().unwrap());
    let says = |line: &str| {
        let output = place.run(&["--home", &home].into_iter().chain(line.split(' ')).collect::<Vec<_>>());
        let (said, errors) = texts(&output);
        assert!(output.status.success(), "{line}\n{said}{errors}");
        said
    };
    let json = |line: &str| -> Value { serde_json::from_str(&says(&format!("{line} --json"))).unwrap() };
    assert_holds(&json("ride list")["items"], &json!([{ "car": "17", "ride_id": id }]), "all rides");
    assert_eq!(json("ride list --car 17")["items"][0]["ride_id"], id);
    assert_eq!(json("ride list --car 18")["items"], json!([]));
    assert_eq!(json(&format!("ride show {id} --car 17"))["state"], "completed");
    says(&format!("ride receipt {id} --car 17 --out receipt"));
    assert_eq!(place.json(0, &["verify", "receipt"])["facts"]["cosigned"], true);
    says(&format!("ride paid {id} --car 17 --method card"));
    says(&format!("ride refund {id} --car 17 --late case-7 --amount 2.00"));
    assert!(says("earnings --car 17").contains("3.00"));
    assert_eq!(cell(&says("export --car 17"), "refunded"), "2.00");
    assert!(says("statement --from 2020-01-01 --car 17").contains("5.00"));
    assert_eq!(cell(&says("statement --from 2020-01-01"), "paid_card"), "5.00");
    says("statement --from 2020-01-01 --out books.xlsx");
    assert!(numbers(&std::fs::read(place.path("books.xlsx")).unwrap()).contains(&5.0));
    says("offer --car 18 --seats 6");
    assert_eq!(firm.api.call("GET cars/18").await["offer"]["seats"], 6);
    assert_eq!(json("erase --all --car 18")["rides"], 0);
    assert_eq!(json("erase --all")["rides"], 1);
    assert!(place.refused_by_any(&["--home", &home, "earnings", "--car", "19"]).contains("no car 19"));
}

#[tokio::test]
async fn a_backup_of_a_running_fleet_restores_its_cars_and_its_books() {
    let place = Place::of_new_user("fleet-backup");
    let firm = Firm::after_a_ride(&place).await;
    let copy = firm.get("backup").await;
    let (length, bytes) = (copy.content_length(), copy.bytes().await.unwrap());
    assert!(length == bytes.len().try_into().ok() && bytes.starts_with(b"SQLite format 3"));
    let reader = firm.api.with_token(&firm.api.call("GET tokens").await["read"]);
    reader.refuses("GET backup", json!({}), 403, "scope").await;
    let statement = firm.api.call("GET statement").await;
    place.json(0, &["--home", &text(&place.home("fleet")), "store", "backup", "backup"]);
    firm.api.add_car("18").await;
    firm.fleet.kill();

    shell(&place, "rm -r data/hailmesh/fleet; mv backup data/hailmesh/fleet");
    place.json(0, &["store", "forget", "--role", "fleet"]);
    let (_fleet, api) = start(&place, &LONG_FIXES);
    assert_eq!(api.call("GET statement").await, statement);
    let cars = json!([{ "car": "17", "offer": { "vehicle": { "plate": "HM 17" } } }]);
    assert_holds(&api.call("GET cars").await["items"], &cars, "cars");
    let guest = Place::of_new_user("fleet-backup");
    let (_rider, hotel) = start_hotel(&guest, &api).await;
    api.locate(&["17"]).await;
    hotel.order("2").await;
    api.agreed(&hotel, "2").await;
}

#[tokio::test]
#[cfg_attr(lacks = "faketime", ignore = "needs faketime")]
async fn a_late_payment_settles_a_ride_for_ninety_days() {
    let mut place = Place::of_new_user("fleet-late");
    let Firm { fleet, ride, .. } = Firm::after_a_ride(&place).await;
    assert_eq!(fleet.terminate(), Some(0));
    let preload = format!("LD_PRELOAD={}", crate::machine::faketime());
    let line = format!("POST {ride}/late-entries");
    let entry = |amount: u32| json!({ "reference": "invoice 7", "kind": "payment", "method": "account", "amount": amount });
    for (time, is_open) in [("FAKETIME=+30d", true), ("FAKETIME=+91d", false)] {
        place.go_through(&["env", &preload, "FAKETIME_DONT_FAKE_MONOTONIC=1", time]);
        let (fleet, api) = start(&place, &[]);
        if is_open {
            api.refuses(&line, entry(501), 422, "5.00 USD").await;
            for _retried in 0..2 {
                assert_eq!(api.send(&line, entry(500)).await["account"]["is_paid"], true);
            }
        } else {
            api.refuses(&line, entry(0), 409, "90 days").await;
        }
        let row = api.call("GET statement").await["items"][0].take();
        assert!(row["balance"] == "settled" && row["paid_account"]["amount"] == 500, "{row}");
        assert_eq!(fleet.terminate(), Some(0));
    }
}
