//! Checks 4 and 6, in the story of one co-op: a ride, its machine down and back, its records, a new issuer key.

use hailmesh_coop::Base64;
use reqwest::{Method, StatusCode};
use serde_json::{Value, json};

use super::office::{NAME, Office, photo};
use super::people::{DRIVER, LICENCE, PLATE, Person, path_of, until};
use super::statements;
use crate::process::{DEADLINE, Place, texts};

const REVOKED_DRIVER_ARGS: [&str; 7] =
    ["enrol", "--name", "Driver Two", "--licence", "LIC-QX-0815", "--plate", "HM 2"];
const COMPLAINT: &str = "The seat belt was torn";
const CONTACT: &str = "rider@example.org";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn members_ride_on_while_the_co_op_is_down_and_nothing_is_lost_or_logged() {
    let office = Office::init("outage");
    let (serving, token) = (office.serve(), office.token());
    let profile = office.profile().await;
    let mut driver = Person::joined(&office.link, "driver");
    let mut rider = Person::joined(&office.link, "rider");
    driver.enrol(&office);
    rider.sees(&[driver.shift_key()]).await;
    let ride = rider.order();
    let card = the_rider_sees_who_drives(&rider, &ride).await;
    let first = driver.drive(&rider, &ride).await;
    assert_eq!(issuer_of(&rider, &ride), profile.issuers[0].to_string());

    // A second member is revoked while its node is off, so that only the others can know.
    let mut revoked = Person::joined(&office.link, "driver");
    office.approve(
        revoked.run(&REVOKED_DRIVER_ARGS)["member"]["application"]["code"].as_str().expect("a code"),
    );
    revoked.run(&["member", "--refresh"]);
    rider.sees(&[driver.shift_key(), revoked.shift_key()]).await;
    revoked.node.kill();
    office.run(&["revoke", "HM 2"]);
    rider.run(&["member", "--refresh"]);
    the_staff_routes_need_the_token(&office, &token).await;
    let members = office.overview(&token).await["members"].take();

    serving.kill();
    driver.node.kill();
    rider.node.kill();
    // A plain relay at the second address of the profile, which has never heard of the co-op.
    let elsewhere = Place::new("outage");
    let _second = elsewhere.node(&["relay", "--listen", &office.relays[1]]);
    // It comes back first, with a credential that has not ended.
    revoked.resume();
    assert_eq!(revoked.run(&["member"])["member"]["flaw"], Value::Null);
    rider.resume();
    refuses_an_offer_as_revoked(&rider).await;
    driver.resume();
    rider.sees(&[driver.shift_key()]).await;
    let ride = rider.order();
    the_rider_sees_who_drives(&rider, &ride).await;
    let second = driver.drive(&rider, &ride).await;
    let kept = rider.run(&["ride", "complain", COMPLAINT, "--contact", CONTACT]);
    assert_eq!(kept["complaint"], "waiting");
    rider.node.kill();
    rider.resume();

    let back = office.serve();
    assert_eq!(office.overview(&token).await["members"], members);
    rider.run(&["member", "--refresh"]);
    rider.until(&format!("{}/driver", path_of(&ride)), |driver| driver["complaint"] == "sent").await;
    let complaints = office.overview(&token).await["complaints"].take();
    let [complaint] = complaints.as_array().expect("a list").as_slice() else { panic!("{complaints}") };
    assert_eq!([&complaint["text"], &complaint["contact"]], [COMPLAINT, CONTACT]);
    assert_eq!(complaint["ride"], second["name"]);
    assert_eq!(complaint["signed"], true);

    let third = a_new_issuer_replaces_the_old_one(&office, &driver, &rider).await;
    // After a restart, and with receipts of both issuers.
    driver.node.kill();
    driver.resume();
    statements::add_up_in_the_report(&office, &driver, &[first, second, third]);

    let log = [serving.stderr(), back.stderr(), driver.log(), rider.log(), revoked.log()].concat();
    assert!(log.contains("TRACE") || log.contains("DEBUG"), "something was logged");
    // The ends of both files, since all JPEGs begin alike.
    let photos = [Base64(photo()).to_string(), card].map(|text| text[text.len() - 60..].to_owned());
    let texts = [
        DRIVER,
        LICENCE,
        REVOKED_DRIVER_ARGS[2],
        REVOKED_DRIVER_ARGS[4],
        COMPLAINT,
        CONTACT,
        &token,
        &photos[0],
        &photos[1],
    ];
    // A JPEG as Base64, and as the list of its bytes.
    for secret in texts.into_iter().chain(["/9j/", "255, 216, 255"]) {
        assert_eq!(log.lines().find(|line| line.contains(secret)), None, "{secret:?} is in a log");
    }
}

/// Returns the photograph.
async fn the_rider_sees_who_drives(rider: &Person, ride: &Value) -> String {
    let card = rider.until(&format!("{}/driver", path_of(ride)), |driver| driver["name"] == DRIVER).await;
    assert_eq!((&card["coop"], &card["checked"]), (&json!(NAME), &json!(true)));
    let (shown, _) = texts(&rider.place.run(&["ride", "show", ride["ride_id"].as_str().expect("an id")]));
    assert!([DRIVER, NAME, PLATE].iter().all(|text| shown.contains(text)), "{shown}");
    let photo = card["photo"].as_str().and_then(|photo| photo.strip_prefix("data:image/jpeg;base64,"));
    photo.expect("a photograph").to_owned()
}

async fn refuses_an_offer_as_revoked(rider: &Person) {
    let api = rider.api().await;
    let count = async || {
        let metrics = api.file_at("/metrics", "*/*", DEADLINE).await.expect("an answer");
        let name = r#"hailmesh_gossip_offers_total{step="revoked"} "#;
        String::from_utf8_lossy(&metrics)
            .lines()
            .find_map(|line| line.strip_prefix(name))
            .unwrap_or("0")
            .into()
    };
    until(count, |count| count != "0").await;
}

/// The issuer that the rider's receipt names.
fn issuer_of(rider: &Person, ride: &Value) -> Value {
    let id = ride["ride_id"].as_str().expect("an id");
    let file = format!("{id}.receipt");
    rider.run(&["ride", "receipt", id, "--out", &file]);
    rider.run(&["verify", &file])["driver_issuer"].take()
}

async fn the_staff_routes_need_the_token(office: &Office, token: &str) {
    let before = office.overview(token).await;
    let other: String = token.chars().rev().collect();
    for (method, path) in [
        (Method::GET, "office"),
        (Method::POST, "applications/AAAAAA/approve"),
        (Method::DELETE, "applications/AAAAAA"),
        (Method::POST, "members/SERIAL/renew"),
        (Method::POST, "members/SERIAL/revoke"),
        (Method::GET, "members/SERIAL/photo"),
        (Method::GET, "members/SERIAL/sticker"),
        (Method::POST, "complaints/1/close"),
        (Method::GET, "complaints/1/receipt"),
    ] {
        let path = path.replace("SERIAL", &before["members"][0]["serial"].to_string());
        let request = || office.request(method.clone(), &format!("/staff/api/{path}")).json(&json!({}));
        for request in [request(), request().bearer_auth(&other)] {
            assert_eq!(request.send().await.expect("an answer").status(), StatusCode::UNAUTHORIZED, "{path}");
        }
    }
    assert_eq!(office.overview(token).await, before);
}

/// Returns a ride under the new issuer, as the driver sees it.
async fn a_new_issuer_replaces_the_old_one(office: &Office, driver: &Person, rider: &Person) -> Value {
    let (old, old_key) = (office.profile().await, driver.shift_key());
    office.run(&["sign", "--root-key", "root.key", "--new-issuer"]);
    until(async || office.profile().await.number.into(), |number| *number == old.number + 1).await;
    let issuers = office.profile().await.issuers;
    assert!(issuers.len() == 1 && issuers != old.issuers);
    // Both learn of it by themselves.
    until(async || driver.shift_key().into(), |key| *key != old_key).await;
    rider.sees(&[driver.shift_key()]).await;
    let ride = rider.order();
    let driven = driver.drive(rider, &ride).await;
    assert_eq!(issuer_of(rider, &ride), issuers[0].to_string());
    driven
}
