//! A made-up town near Cairo, whose drives take 27 minutes on working days from 07:00 to 09:00, and otherwise 11.

use std::fs;
use std::path::Path;

use hailmesh::client::Client;
use serde_json::{Value, json};

use super::Firm;
use crate::process::Place;

const CAIRO: &str = "--time-zone Africa/Cairo";
/// Days of January 2027.
pub(crate) const FRIDAY: u8 = 15;
pub(crate) const SUNDAY: u8 = 17;
const TUESDAY: u8 = 19;

pub(crate) fn sample(file: &str) -> String {
    fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("cli/first_week").join(file)).unwrap()
}

/// Checks the minutes that the nodes of a user quote for one drive, each on a day and at 20 past an hour.
pub(crate) async fn assert_quotes(place: &Place, expected: &[(u8, u8, u64)]) {
    let _driver = place.node(&["driver", "--at", "30.046,31.227"]);
    let invite = place.json(0, &["invite"]);
    let _rider =
        place.node(&["rider", "--at", "30.046,31.227", "--bootstrap", invite["invite"].as_str().unwrap()]);
    place.wait_offer(&place.home("rider"));
    let (api, _) = Client::open(&place.home("rider")).await.unwrap();
    let trip = json!({ "from": { "lat": 30.046, "lon": 31.227 }, "to": { "lat": 30.07, "lon": 31.255 } });
    for (day, hour, minutes) in expected {
        let path = format!("/v1/quotes?pickup_at=2027-01-{day}T{:02}:20:00Z", hour - 2);
        let quotes: Value = api.post(&path, &trip).await.unwrap();
        let quoted = (quotes["items"][0]["ride_time_ms"].as_u64().unwrap() + 30_000) / 60_000;
        assert!(quoted.abs_diff(*minutes) <= 2, "{quoted} minutes for {minutes} on day {day} at {hour}:20");
    }
}

impl Firm {
    pub(super) fn near_cairo(trips: &str) -> Self {
        let mut firm = Self::new();
        firm.0.go_through(&["env", "TZ=Africa/Cairo"]);
        firm.write("town.osm", &sample("town.osm"));
        firm.write("made.csv", trips);
        firm
    }

    /// Fits the user's map to `made.csv`. Returns the result, and what the command says beside it.
    pub(super) fn fit(&self, flags: &str) -> (Value, String) {
        let (json, said) =
            self.command(0, format!("map import town.osm --trips made.csv --json {flags}").trim_end());
        (serde_json::from_str(&json).unwrap_or_default(), said)
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_day_gives_one_answer_under_any_names() {
    for file in ["day.csv", "trip_time.csv", "bolt.csv", "words.csv"] {
        let firm = Firm::near_cairo(&sample(file));
        let outcome = firm.run("made.csv --map town.osm --policy batched:5");
        assert_eq!(outcome.cars(), [11], "{file}: {}", outcome.said);
        assert_eq!(firm.fit(CAIRO).0["trips"], outcome.json["requests"], "{file}");
        assert_quotes(&firm.0, &[(TUESDAY, 8, 36)]).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_local_time_that_ends_in_z_is_local() {
    let row = |line: &str| {
        let (local, rest) = line.split_once(',').unwrap();
        let local: jiff::civil::DateTime = local.parse().unwrap();
        let destination = rest.split(',').skip(2).take(2).collect::<Vec<_>>().join(",");
        format!("{local}.000Z,{}.000Z,{rest},{destination}\n", local - jiff::SignedDuration::from_hours(2))
    };
    let rows: String = sample("rush.csv").lines().skip(1).map(row).collect();
    let rest = "request_lat,request_lng,dropoff_lat,dropoff_lng,trip_duration_seconds,destination_lat,destination_lng";
    for (local, flag) in [("_local", ""), ("", ""), ("_local", "--column t_s=request_timestamp_local")] {
        let firm =
            Firm::near_cairo(&format!("request_timestamp{local},request_timestamp_utc,{rest}\n{rows}"));
        firm.fit(&format!("{CAIRO} {flag}"));
        assert_quotes(&firm.0, &[(TUESDAY, 8, 25), (TUESDAY, 10, 12)]).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_fit_takes_the_zone_of_the_machine_only_if_that_can_be_the_towns() {
    let mut firm = Firm::near_cairo(&sample("rush.csv"));
    let said = firm.fit("--time-zone America/Chicago").1;
    assert!(said.contains("count in America/Chicago, but the town lies near UTC+02; --time-zone"), "{said}");
    assert!(!firm.fit(CAIRO).1.contains("warning"));
    assert!(firm.fit("").1.contains("the town's time zone is taken to be Africa/Cairo"));
    for machine in ["TZ=America/Chicago", "TZ=UTC"] {
        firm.0.go_through(&["env", machine]);
        let said = firm.command(2, "map import town.osm --trips made.csv").1;
        assert!(said.contains("--trips needs the town's time zone"), "{said}");
    }
    assert_quotes(&firm.0, &[(TUESDAY, 8, 25), (TUESDAY, 10, 12)]).await;

    firm.write("made.csv", &sample("bolt.csv"));
    firm.dispatch("made.csv").assert_says("count in UTC, but the town lies near UTC+02; --time-zone");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_days_off_are_learnt_from_the_trips() {
    let firm = Firm::near_cairo(&sample("rush.csv"));
    assert_eq!(firm.fit(CAIRO).0["days_off"], json!(["Saturday", "Sunday"]));
    firm.write("made.csv", &sample("friday_off.csv"));
    assert_eq!(firm.fit(CAIRO).0["days_off"], json!(["Friday", "Saturday"]));
    assert_quotes(&firm.0, &[(FRIDAY, 8, 11), (SUNDAY, 8, 27)]).await;
}

/// Four weeks in which drives take twice as long from 07:00 to 09:00 and from 15:00 to 19:00, except on Friday afternoons.
fn quiet_friday_afternoons() -> String {
    let trip = |number: i64| {
        let at = jiff::civil::date(2026, 11, 2).at(0, 0, 0, 0) + jiff::SignedDuration::from_mins(36 * number);
        let is_friday = at.weekday() == jiff::civil::Weekday::Friday;
        let is_slow = matches!(at.hour(), 7 | 8) || matches!(at.hour(), 15..19) && !is_friday;
        let seconds = (600 + number * 37 % 121) * if is_slow { 2 } else { 1 };
        format!("{at},30.046,31.227,30.07,31.255,{seconds}\n")
    };
    format!(
        "start_time,from_lat,from_lon,to_lat,to_lon,duration_s\n{}",
        (0..28 * 40).map(trip).collect::<String>()
    )
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_flag_states_the_days_off_and_is_named_when_the_trips_contradict_the_week() {
    let firm = Firm::near_cairo(&quiet_friday_afternoons());
    let said = firm.command(2, "map import town.osm --trips made.csv").1;
    assert!(said.contains("choose with --days-off friday or --days-off saturday,sunday"), "{said}");
    let said = firm.fit(&format!("{CAIRO} --days-off Sun,monday")).1;
    assert!(said.contains("contradict a week with Monday and Sunday off"), "{said}");

    let (fit, said) = firm.fit(&format!("{CAIRO} --days-off fri"));
    assert!(fit["days_off"] == json!(["Friday"]) && !said.contains("warning"), "{fit}: {said}");
    assert_quotes(&firm.0, &[(FRIDAY, 16, 11), (SUNDAY, 16, 22)]).await;
    let said = firm.command(2, "map import town.osm --trips made.csv --days-off fri,s").1;
    assert!(said.contains("expected days out of mon"), "{said}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_import_keeps_the_fit_of_the_same_town_and_saves_that_of_another() {
    let firm = Firm::near_cairo(&sample("rush.csv"));
    firm.fit(CAIRO);
    assert!(firm.command(0, "map import town.osm").1.contains("fit to recorded trips stays"));
    assert_quotes(&firm.0, &[(TUESDAY, 8, 25)]).await;
    let fitted = fs::read(firm.0.path("data/hailmesh/town.map")).unwrap();
    assert!(
        firm.command(0, "map import region.osm").1.contains("warning: the earlier map's fit is for another")
    );
    assert!(fs::read(firm.0.path("data/hailmesh/town.map.before")).unwrap() == fitted);
}

#[test]
fn a_flag_gives_a_plain_map() {
    let firm = Firm::near_cairo(&sample("rush.csv"));
    firm.command(0, "map import town.osm");
    let map = || fs::read(firm.0.path("data/hailmesh/town.map")).unwrap();
    let plain = map();
    firm.fit(CAIRO);
    assert!(map() != plain);
    firm.command(0, "map import town.osm --plain");
    assert!(map() == plain);
}

#[test]
fn a_few_days_of_bad_weather_are_no_days_off() {
    let slowed = |line: &str| {
        let (rest, seconds) = line.rsplit_once(',').unwrap();
        let Ok(at) = line[..10].parse::<jiff::civil::Date>() else { return format!("{line}\n") };
        format!(
            "{rest},{}\n",
            seconds.parse::<u32>().unwrap() * if matches!(at.day(), 5 | 6) { 2 } else { 1 }
        )
    };
    let firm = Firm::near_cairo(&sample("rush.csv").lines().map(slowed).collect::<String>());
    let (fit, said) = firm.fit(CAIRO);
    assert_eq!(fit["days_off"], json!(["Saturday", "Sunday"]));
    assert!(!said.contains("--days-off"), "{said}");
}

#[test]
fn a_short_wait_gets_fixed_stands_and_leaves_out_no_trip() {
    let firm = Firm::near_cairo(&sample("morning.csv"));
    let args = "made.csv --map town.osm --policy batched:5 --uniform-speed 20 --service 95%,5m --seed 0";
    let outcome = firm.run(args);
    assert!(outcome.cars()[0] <= 18 && outcome.json["answer"]["unservable"] == json!([]), "{}", outcome.said);
    assert!(firm.first_screen().contains("Each car has a fixed stand"));

    assert!(firm.read("report/report.md").contains("--idle-cars fixed"));
    let again = firm.run(&format!("{args} --idle-cars fixed --fleet {}", outcome.cars()[0]));
    assert_eq!(again.json["runs"][0]["trace_hash"], outcome.json["runs"][0]["trace_hash"]);
}
