//! Check 3, with a mock in place of the co-op's site, and drivers without a credential.

use std::sync::{Arc, Mutex};
use std::time::SystemTime;

use axum::routing::{get, post};
use axum::{Json, Router};
use hailmesh_coop::{
    Fares, Grant, Issuer, Link, MEMBER_PATH, MemberState, MemberStatus, NEWS_PATH, News, Profile, Sealed,
    Vehicle,
};
use hailmesh_types::{Class, Duration, PublicKey, Text, Timestamp};
use hailmesh_wire::{MemberCard, SigningKey};
use serde_json::{Value, json};
use tokio::net::TcpListener;

use super::people::{DRIVER, PLATE, Person};
use crate::process::{FROM, Place, TO, text, texts};

const ROOT: [u8; 32] = [1; 32];
const ISSUER: [u8; 32] = [2; 32];
const OTHER: [u8; 32] = [3; 32];
const DAY: Duration = Duration::from_hours(24);

/// A site that answers what the test has set.
struct Mock {
    link: Link,
    answers: Arc<Mutex<(Sealed<Profile>, MemberStatus)>>,
    profile: Profile,
}

impl Mock {
    async fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let (base, per_km, per_min, minimum) = (250, 120, 30, 500);
        let profile = Profile {
            number: 2,
            name: "Mock Cabs".to_owned(),
            url: format!("http://localhost:{}", listener.local_addr().unwrap().port()),
            network: "mock-cabs".parse().unwrap(),
            relays: Vec::new(),
            issuers: vec![public(ISSUER)],
            currency: "USD".parse().unwrap(),
            cash_step: None,
            fares: [Class::STANDARD, "large".parse().unwrap()]
                .map(|class| Fares {
                    class,
                    base,
                    per_km,
                    per_min,
                    minimum,
                    low_percent: 80,
                    high_percent: 120,
                })
                .into(),
            map: None,
            emergency_number: None,
            complaint_number: None,
            street_hails: true,
        };
        let answers = Arc::new(Mutex::new((sealed(ROOT, &profile), MemberStatus::default())));
        let (one, other) = (Arc::clone(&answers), Arc::clone(&answers));
        let news =
            async move || Json(News { profile: one.lock().unwrap().0.clone(), revocations: Vec::new() });
        let standing = async move |_: String| Json(other.lock().unwrap().1.clone());
        let routes = Router::new().route(NEWS_PATH, get(news)).route(MEMBER_PATH, post(standing));
        tokio::spawn(axum::serve(listener, routes).into_future());
        Self { link: profile.link(public(ROOT)), answers, profile }
    }

    /// From now on it hands out a pass for this key, made so long ago.
    fn grant(&self, identity: PublicKey, age: Duration) {
        let now =
            Timestamp::from_millis(SystemTime::UNIX_EPOCH.elapsed().unwrap().as_secs() * 1_000).unwrap();
        let (plate, model, colour) = (PLATE.to_owned(), String::new(), String::new());
        let grant = Grant {
            serial: 1,
            identity,
            card: MemberCard { name: Text::new(DRIVER).unwrap(), photo: None },
            vehicle: Vehicle { class: Class::STANDARD, plate, model, colour },
            salt: [7; 32],
            papers_end: now + DAY.saturating_mul(30),
        };
        let pass =
            Issuer::new(SigningKey::from_bytes(&ISSUER), &self.profile.network).pass(now - age, &grant);
        self.answers.lock().unwrap().1 =
            MemberStatus { state: MemberState::Member, pass: pass.ok(), ..MemberStatus::default() };
    }
}

fn public(seed: [u8; 32]) -> PublicKey {
    SigningKey::from_bytes(&seed).verifying_key().into()
}

fn sealed(seed: [u8; 32], profile: &Profile) -> Sealed<Profile> {
    Sealed::new(&SigningKey::from_bytes(&seed), profile)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_wrong_profile_credential_vehicle_and_price_has_its_own_error() {
    let mock = Mock::start().await;
    let (link, driver) = (mock.link.to_string(), Person::joined(&mock.link, "driver"));
    let refresh = || driver.run(&["member", "--refresh"]);
    assert_eq!(refresh()["member"]["flaw"]["name"], "no_credential");

    // This user knows profile 2, and runs no node.
    let stopped = Place::new("unused");
    stopped.json(0, &["join", &link]);
    let later = Profile { number: 3, ..mock.profile.clone() };
    let mut altered = sealed(ROOT, &later);
    altered.text = altered.text.replace("Mock Cabs", "Fake Cabs");
    for (profile, error) in [
        (altered, "altered after it was signed"),
        (sealed(OTHER, &later), "signed by another key"),
        (sealed(ROOT, &Profile { number: 1, ..later }), "profile 1 is not newer than profile 2"),
    ] {
        mock.answers.lock().unwrap().0 = profile;
        let refusal = stopped.refused_by_any(&["join", &link]);
        assert!(refusal.contains(error), "{refusal}");
        let coop = refresh();
        assert!(
            coop["problem"]["name"] == "profile" && coop["problem"].to_string().contains(error),
            "{coop}"
        );
        assert_eq!((&coop["name"], &coop["number"]), (&json!("Mock Cabs"), &json!(2)));
    }
    mock.answers.lock().unwrap().0 = sealed(ROOT, &mock.profile);

    mock.grant(public(OTHER), Duration::ZERO);
    let coop = refresh();
    assert!(coop["problem"].to_string().contains("made for another driver's key"), "{coop}");
    assert_eq!(coop["member"]["flaw"]["name"], "no_credential");

    let key = driver.run(&["--home", &text(&driver.place.home("driver")), "key", "show"]);
    let identity = key["identity"].as_str().expect("a key").parse().unwrap();
    let api = driver.api().await;
    let refusal =
        async |offer: Value| api.put::<Value>("/v1/offer", &offer).await.expect_err("refused").message;
    mock.grant(identity, DAY.saturating_mul(8));
    assert_eq!(refresh()["member"]["flaw"]["name"], "ended");
    api.delete::<Value>("/v1/offer").await.expect("offline");
    assert!(refusal(json!({})).await.contains("credential has ended"));

    mock.grant(identity, Duration::ZERO);
    let coop = refresh();
    assert_eq!([&coop["problem"], &coop["member"]["flaw"]], [&Value::Null; 2], "{coop}");
    for (offer, error) in [
        (json!({ "class": "large" }), "another class"),
        (json!({ "vehicle": { "plate": "HM 9" } }), "another vehicle"),
    ] {
        let refusal = refusal(offer).await;
        assert!(refusal.contains(error), "{refusal}");
    }
    for price in ["km=0.95", "km=1.45"] {
        let refusal = driver.place.refused_by_any(&["offer", "--tariff", price]);
        assert!(refusal.contains("fare band"), "{refusal}");
    }
    driver.run(&["offer", "--tariff", "km=1.44"]);
}

#[test]
fn with_plain_issuers_both_sides_hear_that_none_vouches_for_the_driver() {
    let mut place = Place::new("issuers");
    place.go_through(&["env", &format!("HAILMESH_NETWORK__ISSUERS={}", public(ISSUER))]);
    let _nodes = (place.driver(&["--store", "memory"]), place.rider(&["--store", "memory"]));
    let said = |role: &str, args: &[&str]| {
        let (out, err) = texts(&place.run(&[&["--home", &text(&place.home(role))], args].concat()));
        out + &err
    };
    let status = said("driver", &["status"]);
    assert!(status.contains("only drivers with a credential, and you have none"), "{status}");
    place.wait_offer(&place.home("rider"));
    let search = said("rider", &["ride", "request", "--from", FROM, "--to", TO, "--wait", "1s"]);
    assert!(search.contains("no issuer of your network vouches") && !search.contains("--class"), "{search}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_error_of_the_office_is_not_reported_as_a_wrong_site() {
    for (status, said) in [(503, "cannot answer now"), (404, "is not the office of a co-op")] {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let link = format!("http://localhost:{}/#{}", listener.local_addr().unwrap().port(), public(ROOT));
        let status = axum::http::StatusCode::from_u16(status).unwrap();
        tokio::spawn(axum::serve(listener, Router::new().fallback(async move || status)).into_future());
        let refusal = Place::new("unused").refused(1, &["join", &link]);
        assert!(refusal.contains(said), "{refusal}");
    }
}
