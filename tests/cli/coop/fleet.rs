//! Checks 1 and 2. One driver is a process; 49 more would be too heavy, so they run in the test's own.

use std::time::{Instant, SystemTime};

use hailmesh_coop::{Application, Base64, MEMBER_PATH, MemberStatus, Profile, Question, Sealed, Vehicle};
use hailmesh_node::config::Settings;
use hailmesh_node::keys::IdentityKey;
use hailmesh_node::market::Role;
use hailmesh_node::market::coop::{CoopCommand, Membership};
use hailmesh_node::{Node, NodeConfig, NodeHandle};
use hailmesh_types::Class;
use hailmesh_wire::Ed25519;
use prometheus_client::registry::Registry;
use reqwest::Method;
use serde_json::json;

use super::office::{Office, PAPERS_END, answer, photo};
use super::people::{PLATE, Person};
use crate::process::texts;

const DRIVERS: u8 = 50;
const REASON: &str = "The insurance was cancelled";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(lacks = "time", ignore = "slow; set HAILMESH_TEST_ALL=1")]
async fn a_new_rider_sees_fifty_members_and_none_that_is_revoked() {
    hailmesh_rt::fd_limit::raise_limit();
    let office = Office::init("fleet");
    let _serving = office.serve();
    let (profile, token, began) = (office.profile().await, office.token(), Instant::now());
    let driver = Person::joined(&office.link, "driver");
    driver.enrol(&office);
    let mut members = Vec::new();
    for number in 2..=DRIVERS {
        members.push((number, enrol(&office, &token, number).await));
    }
    println!("{DRIVERS} drivers have enrolled in {:.1?}", began.elapsed());
    let (mut keys, mut fleet) = (vec![driver.shift_key()], Vec::new());
    for (number, membership) in members {
        let node = start(&office, &profile, number, membership).await;
        keys.push(node.status().await.unwrap().key.expect("a key").to_string());
        fleet.push(node);
    }
    println!("their nodes run after {:.1?}", began.elapsed());

    let began = Instant::now();
    let running = Person::joined(&office.link, "rider");
    running.sees(&keys).await;
    println!("a new rider sees all {DRIVERS} drivers {:.1?} after `hailmesh join`", began.elapsed());

    // The second of them has no user who would take it offline.
    let began = Instant::now();
    for plate in [PLATE, "HM 2"] {
        office.run(&["revoke", plate, "--reason", REASON]);
    }
    running.sees(&keys[2..]).await;
    println!("a running rider has dropped the revoked drivers after {:.1?}", began.elapsed());
    let told = driver.until("/v1/coop", |coop| coop["member"]["reason"] == REASON).await;
    println!("a revoked driver knows why after {:.1?}", began.elapsed());
    assert_eq!([&told["member"]["state"], &told["member"]["flaw"]["name"]], ["revoked"; 2]);
    let (said, _) = texts(&driver.place.run(&["member"]));
    assert!(said.contains("revoked") && said.contains(REASON), "{said}");
    let online = driver.api().await.put::<serde_json::Value>("/v1/offer", &json!({})).await;
    assert!(online.as_ref().is_err_and(|refusal| refusal.message.contains("revoked")), "{online:?}");
    Person::joined(&office.link, "rider").sees(&keys[2..]).await;
}

/// Enrols a driver over HTTP, and has it approved as on the staff page.
async fn enrol(office: &Office, token: &str, number: u8) -> Membership {
    let (identity, plate) = (IdentityKey::from_seed(&[number; 32]), format!("HM {number}"));
    let vehicle = Vehicle { class: Class::STANDARD, plate, model: String::new(), colour: String::new() };
    let application =
        Application { name: format!("Driver {number}"), licence: format!("L-{number}"), vehicle };
    let code = ask(office, &identity, Some(application)).await.code.expect("a code");
    let approval =
        json!({ "photo": Base64(photo()), "licence_ends": PAPERS_END, "insurance_ends": PAPERS_END });
    let approve = office.request(Method::POST, &format!("/staff/api/applications/{code}/approve"));
    answer::<serde_json::Value>(approve.bearer_auth(token).json(&approval)).await;
    let pass = ask(office, &identity, None).await.pass.expect("a pass");
    pass.open(&identity.public(), &Ed25519).expect("its own")
}

async fn start(office: &Office, profile: &Profile, number: u8, membership: Membership) -> NodeHandle {
    let mut settings = Settings::default();
    settings.network.name = profile.network.to_string();
    settings.network.issuers = profile.issuers.iter().map(ToString::to_string).collect();
    settings.network.listen = vec!["/ip4/127.0.0.1/tcp/0".to_owned()];
    settings.network.bootstrap = vec![office.relays[0].clone()];
    settings.network.mdns = false;
    // A grid of 1 km by 1 km around the rider.
    let (north, east) = (f64::from(number % 7), f64::from(number / 7));
    settings.driver.at = Some(format!("{:.4},{:.4}", 40.754 + north * 0.0014, -73.991 + east * 0.0018));
    settings.driver.vehicle.plate = format!("HM {number}");
    let (role, identity) = (Some(Role::Driver), IdentityKey::from_seed(&[number; 32]));
    let config = NodeConfig { role, settings, home: None, identity, registry: Registry::default() };
    let (node, _task) = Node::start(config).await.expect("the node starts");
    node.execute(CoopCommand::Rules(profile.rules())).await.unwrap();
    node.execute(CoopCommand::Member(Some(membership))).await.unwrap();
    node
}

async fn ask(office: &Office, identity: &IdentityKey, application: Option<Application>) -> MemberStatus {
    let at = SystemTime::UNIX_EPOCH.elapsed().unwrap().as_secs() * 1_000;
    let question = Sealed::new(identity.signing_key(), &Question { coop: office.link.root, at, application });
    answer(office.request(Method::POST, MEMBER_PATH).json(&question)).await
}
