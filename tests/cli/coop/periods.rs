//! A co-op with a night tariff, through one day on shifted clocks. All machines are set to another zone than the town.

use std::sync::LazyLock;

use jiff::Timestamp;
use jiff::civil::Date;
use serde_json::{Value, json};

use super::office::Office;
use super::people::{Person, until};
use crate::process::{FROM, Node, Place, TO, text, texts};
use crate::time_zones::zone_data;

const ZONE: &str = "Europe/Lisbon";
const NIGHT: &str = "
[[fares.periods]]
name = 'night'
from = '21:00'
to = '06:00'
tariff = { base = '3.75', per_km = '1.80', per_min = '0.45', minimum = '7.50' }
";
const DAY_PER_KM: u32 = 120;
const NIGHT_PER_KM: u32 = 180;

static TOMORROW: LazyLock<Date> =
    LazyLock::new(|| Timestamp::now().in_tz(ZONE).unwrap().date().tomorrow().unwrap());

fn tomorrow(hour: i8, minute: i8) -> Timestamp {
    TOMORROW.at(hour, minute, 0, 0).in_tz(ZONE).unwrap().timestamp()
}

fn seconds_until(at: Timestamp) -> i64 {
    at.as_second() - Timestamp::now().as_second()
}

/// Has a machine's programs run so many seconds ahead.
fn set_clock(place: &mut Place, ahead_s: i64) {
    let clock = [format!("LD_PRELOAD={}", crate::machine::faketime()), format!("FAKETIME=+{ahead_s}")];
    let own = ["env", &clock[0], &clock[1], "FAKETIME_DONT_FAKE_MONOTONIC=1", "TZ=Asia/Tokyo"];
    place.go_through(&own);
}

struct Town {
    office: Office,
    serving: Node,
    driver: Person,
    rider: Person,
    ahead_s: i64,
    receipts: Vec<String>,
}

impl Town {
    fn at_noon() -> Self {
        let ahead_s = seconds_until(tomorrow(12, 0));
        let mut office = Office::init("periods");
        set_clock(&mut office.place, ahead_s);
        let draft = office.place.home("relay").join("coop.toml");
        let written = std::fs::read_to_string(&draft).unwrap().replace("\ntime_zone =", "\n# time_zone =");
        std::fs::write(draft, format!("time_zone = '{ZONE}'\n{written}{NIGHT}")).unwrap();
        office.run(&["sign", "--root-key", "root.key"]);
        let serving = office.serve();
        let [driver, rider] = ["driver", "rider"].map(|role| person(&office, role, ahead_s));
        driver.enrol(&office);
        Self { office, serving, driver, rider, ahead_s, receipts: Vec::new() }
    }

    fn restart_at(&mut self, hour: i8, minute: i8) {
        self.ahead_s = seconds_until(tomorrow(hour, minute));
        [&self.serving, &self.driver.node, &self.rider.node]
            .into_iter()
            .for_each(|node| _ = node.terminate());
        for place in [&mut self.office.place, &mut self.driver.place, &mut self.rider.place] {
            set_clock(place, self.ahead_s);
        }
        self.serving = self.office.serve();
        self.driver.resume();
        self.rider.resume();
    }
}

fn person(office: &Office, role: &'static str, ahead_s: i64) -> Person {
    let mut place = Place::new("unused");
    set_clock(&mut place, ahead_s);
    Person::joined_at(place, &office.link, role)
}

/// Rides from the street. Returns the ride as its rider has agreed to it, and the file of its receipt.
async fn street_ride(driver: &Person, rider: &Person) -> (Value, String) {
    let ordered = rider.order();
    let ride = rider.run(&["ride", "show", ordered["ride_id"].as_str().unwrap()]);
    assert_eq!(ordered["period"], ride["period"]);
    driver.drive(rider, &ride).await;
    let id = ride["ride_id"].as_str().unwrap();
    rider.run(&["ride", "receipt", id, "--out", id]);
    let receipt = text(&rider.place.path(id));
    (ride, receipt)
}

async fn one_day() -> Town {
    let mut town = Town::at_noon();
    let request =
        ["ride", "request", "--from", FROM, "--to", TO, "--pickup-at", &tomorrow(21, 5).to_string()];
    let booking = town.rider.run(&request);
    let id = &booking["booking_id"].as_str().unwrap()[..8];
    let open = town.driver.run(&["booking", "list"])["open"][0].take();
    assert_eq!((&booking["period"], &open["fare"]), (&json!("night"), &booking["usual_fare"]));
    town.driver.run(&["booking", "promise", id]);
    let (by_day, receipt) = street_ride(&town.driver, &town.rider).await;
    assert_eq!((&by_day["tariff"]["per_km"], &by_day["period"]), (&json!(DAY_PER_KM), &Value::Null));
    town.receipts.push(receipt);

    town.restart_at(20, 55);
    let called =
        town.driver.until("/v1/rides", |all| all["items"][0]["state"] == "en_route").await["items"][0].take();
    let called = town.driver.run(&["ride", "show", called["ride_id"].as_str().unwrap()]);
    assert_eq!((&called["tariff"]["per_km"], &called["period"]), (&json!(NIGHT_PER_KM), &json!("night")));
    assert!(town.ahead_s < seconds_until(tomorrow(21, 0)), "the car is called before 21:00");
    town.driver.run(&["ride", "board", "--code", booking["boarding_code"].as_str().unwrap()]);
    town.driver.run(&["ride", "complete"]);
    let ended = until(async || town.office.run(&["desk", "show", id]), |it| it["state"] == "completed").await;
    assert_eq!(ended["fare"], booking["usual_fare"]["amount"]);
    town.rider.until("/v1/bookings?refresh=true", |all| all["items"][0]["state"] == "completed").await;
    let booked = town.rider.until("/v1/rides?booked=true", |page| page["items"][0]["cost"].is_object()).await;
    assert_eq!(booked["items"][0]["cost"], booking["usual_fare"]);
    town.rider.run(&["booking", "receipt", "--out", "booked"]);
    town.receipts.push(text(&town.rider.place.path("booked")));

    town.restart_at(21, 30);
    let (at_night, receipt) = street_ride(&town.driver, &town.rider).await;
    assert_eq!((&at_night["fare"], &at_night["period"]), (&booking["usual_fare"], &json!("night")));
    town.receipts.push(receipt);
    town
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(lacks = "faketime", ignore = "needs faketime")]
async fn each_ride_has_the_tariff_of_its_pickup_time() {
    let town = one_day().await;
    for machine in [&town.office.place, &town.driver.place] {
        let week = machine.json(0, &["prices"])["items"].take();
        let today =
            [0, 1, 2].map(|row| (week[row]["to"].as_str().unwrap(), week[row]["per_km"].as_u64().unwrap()));
        assert_eq!(today, [("06:00", 180), ("21:00", 120), ("24:00", 180)]);
    }
}

#[test]
fn a_period_that_released_riders_would_refuse_is_not_signed() {
    let office = Office::init("too-dear");
    let draft = office.place.home("relay").join("coop.toml");
    let written = std::fs::read_to_string(&draft).unwrap();
    std::fs::write(draft, format!("{written}{}", NIGHT.replace("1.80", "5.10"))).unwrap();
    let said = office.place.refused_by_any(&["coop", "sign", "--root-key", "root.key"]);
    assert!(
        said.contains(&format!("line {}: per_km: with high_percent", written.lines().count() + 3)),
        "{said}"
    );
}

fn edit_draft(office: &Office, edit: impl FnOnce(String) -> String) {
    let draft = office.place.home("relay").join("coop.toml");
    std::fs::write(&draft, edit(std::fs::read_to_string(&draft).unwrap())).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_office_asks_for_a_signature_once_the_rules_of_its_zone_have_changed() {
    let mut office = Office::init("new-rules");
    edit_draft(&office, |draft| {
        format!("time_zone = 'Made/Up'\n{}{NIGHT}", draft.replace("\ntime_zone", "\n# time_zone"))
    });
    for (hours, signs, is_outdated) in [(2, true, false), (3, false, true), (3, true, false)] {
        let data = zone_data(&office.place, hours);
        office.place.go_through(&["env", &data]);
        if signs {
            office.run(&["sign", "--root-key", "root.key"]);
        }
        let (report, _) = texts(&office.place.run(&["doctor", "--no-mdns"]));
        assert_eq!(report.contains("outdated clock rules for Made/Up"), is_outdated, "{report}");
        let serving = office.serve();
        let summary = super::office::answer::<Value>(
            office.request(reqwest::Method::GET, "/staff/api/summary").bearer_auth(office.token()),
        );
        assert_eq!(summary.await["warnings"][0]["message"]["code"] == "outdated_zone", is_outdated);
        serving.terminate();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn members_follow_the_price_that_their_coop_states_for_waiting() {
    let office = Office::init("waiting");
    let _serving = office.serve();
    let early = Person::joined(&office.link, "driver");
    early.enrol(&office);
    edit_draft(&office, |draft| draft.replace("# wait_per_min = \"0.30\"", "wait_per_min = \"0.65\""));
    office.run(&["sign", "--root-key", "root.key"]);
    let late = Person::joined(&office.link, "driver");
    for machine in [&office.place, &late.place] {
        assert_eq!(machine.json(0, &["prices"])["items"][0]["wait_per_min"], 65);
    }
    early.run(&["member", "--refresh"]);
    early.until("/v1/offer", |offer| offer["profile"]["tariff"]["wait_per_min"] == 65).await;

    edit_draft(&office, |draft| draft.replace("0.65", "1.65"));
    let said = office.place.refused(0, &["coop", "sign", "--root-key", "root.key"]);
    assert!(said.contains("wait_per_min of 1.65 USD is capped at 1.00 USD"), "{said}");
}
