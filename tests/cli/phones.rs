//! Rides from a link: the node runs in Chromium. `tests/web/phone.py` has the scenarios.

use std::path::Path;
use std::process::Command;
use std::sync::{Arc, Mutex};

use hailmesh_net::{Tap, Tapped};
use hailmesh_node::config::Settings;
use hailmesh_node::{Node, NodeConfig};
use hailmesh_osm::sample;
use hailmesh_site::{Acme, Bundle, CertificateSource, Site};
use hailmesh_wire::mail::MailFrame;
use hailmesh_wire::{AnyStatement, Frame, FrameContent};

use crate::app::{certificate, town};
use crate::process::{Place, program, text};
use crate::routers::Internet;

/// A folder with a map and a certificate.
pub(crate) fn place() -> Place {
    let place = Place::new("phones");
    let extract = text(&town(&place.path("")));
    place.refused(0, &["map", "import", &extract, "--out", &text(&place.path("town.map"))]);
    certificate(&place.path(""));
    place
}

/// Runs a scenario of `phone.py`, through another program if one is given.
fn play(place: &Place, through: &[String], scenario: &[&str]) {
    play_from("phone.py", place, through, scenario);
}

pub(crate) fn play_from(file: &str, place: &Place, through: &[String], scenario: &[&str]) {
    let words = [through, &[env!("PYTHON").to_owned()]].concat();
    let mut python = Command::new(&words[0]);
    python.args(&words[1..]).arg("-B").arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("web").join(file));
    python.arg(program()).arg(place.path("")).arg(env!("BUNDLE"));
    let run = python.arg(Path::new(env!("CARGO_TARGET_TMPDIR")).join("phones")).args(scenario).output();
    let run = run.expect("Python is installed");
    let (out, err) = crate::process::texts(&run);
    assert!(run.status.success(), "{out}\n{err}");
}

macro_rules! scenarios {
    ($($name:ident: $scenario:expr;)*) => {$(
        #[test]
        #[cfg_attr(
            any(lacks = "time", lacks = "phone"),
            ignore = "slow; set HAILMESH_TEST_ALL=1; needs chromium, playwright, deploy/bundle"
        )]
        fn $name() {
            play(&place(), &[], &$scenario);
        }
    )*};
}

scenarios! {
    a_ride_outlasts_its_tab_its_relay_its_bundle_and_a_locked_screen: ["one_ride_through_everything"];
    two_browsers_ride_after_a_rude_one_and_without_their_first_relay: ["two_browsers"];
    two_browsers_ride_at_different_relays: ["at_different_relays"];
    a_browser_rides_with_a_fleet_through_its_port: ["with_a_fleet"];
    browsers_on_a_slow_line_keep_one_connection_and_ride: ["slow_lines", "300"];
    a_riders_tab_closes_at_each_step_of_the_handshake: ["closed_at_each_step", "rider"];
    a_drivers_tab_closes_at_each_step_of_the_handshake: ["closed_at_each_step", "driver"];
    a_full_storage_binds_no_driver_and_a_cleared_one_is_reported: ["storage_fails"];
}

#[test]
#[cfg_attr(
    any(lacks = "time", lacks = "phone"),
    ignore = "slow; set HAILMESH_TEST_ALL=1; needs chromium, playwright, deploy/bundle"
)]
fn a_driver_enrols_is_hailed_by_its_sticker_and_is_revoked() {
    play_from("coop.py", &place(), &[], &["from_the_link_to_a_revocation"]);
}

#[test]
#[cfg_attr(
    any(lacks = "time", lacks = "phone", lacks = "routers"),
    ignore = "slow; set HAILMESH_TEST_ALL=1; needs chromium, playwright, deploy/bundle, namespaces, ip and nft"
)]
fn a_phone_reaches_cars_behind_routers_at_any_relay_and_at_none() {
    let machines = "line site 1; line plain 2; line street 3; router home 4; router office 5; \
                    router phone 6 random,fully-random";
    let internet = Internet::new("phones", machines);
    play(&place(), &internet.way("phone"), &["behind_routers"]);
}

/// Adds a grid of 30 km to the usual town.
#[test]
#[cfg_attr(
    any(lacks = "time", lacks = "phone"),
    ignore = "slow; set HAILMESH_TEST_ALL=1; needs chromium, playwright, deploy/bundle"
)]
fn a_phone_downloads_only_signed_pieces_of_a_city_and_hides_its_place_among_them() {
    let (place, side) = (place(), 23);
    // Where the town has a junction, it is that one.
    let corner = |row: i64, column: i64| {
        let is_in_town = (8..15).contains(&row) && (8..15).contains(&column);
        let id = if is_in_town { 1 + (row - 8) * 7 + column - 8 } else { 100 + row * side + column };
        (id, 407_580_000 + (row - 11) * 135_000, -739_855_000 + (column - 11) * 178_000)
    };
    let points: Vec<_> = (0..side * side).map(|at| corner(at / side, at % side)).collect();
    let line = |at| -> [Vec<i64>; 2] { (0..side).map(|n| (corner(at, n).0, corner(n, at).0)).unzip().into() };
    let lines: Vec<_> = (0..side).flat_map(line).collect();
    let ways: Vec<_> = lines.iter().map(|refs| (&refs[..], &[("highway", "residential")][..])).collect();
    let shops = [(corner(22, 22).0, "Far End Bakery"), (corner(11, 11).0, "Crumb")];
    let shops = shops.map(|(id, name)| [(id, ("shop", "bakery")), (id, ("name", name))]);
    let town = std::fs::read(place.path("town.osm.pbf")).expect("written");
    for (file, count) in [("city.osm.pbf", 1), ("next.osm.pbf", 2)] {
        let grid = sample::with_tags(&points, &shops[..count].concat(), &ways);
        std::fs::write(place.path(file), [&town[..], &grid].concat()).expect("the folder is there");
    }
    place.refused(
        0,
        &["map", "import", &text(&place.path("city.osm.pbf")), "--out", &text(&place.path("town.map"))],
    );
    play_from("map_pieces.py", &place, &[], &[]);
}

/// The relay runs in this process, so that the test reads all that it decrypts.
#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(lacks = "phone", ignore = "needs chromium, the Python package playwright, and deploy/bundle")]
async fn a_relay_learns_no_typed_text_and_no_exact_place() {
    let place = place();
    let bundle = Bundle::read(Path::new(env!("BUNDLE"))).expect("a bundle");
    let unused = CertificateSource::Acme(Acme::new(place.path("acme")));
    let site = Site::open("http://localhost:0".parse().unwrap(), unused, bundle).await.expect("a port");
    let mut settings = Settings::default();
    (settings.network.name, settings.network.mdns) = ("web-test".to_owned(), false);
    settings.network.listen = vec!["/ip4/127.0.0.1/tcp/0".to_owned()];
    settings.network.external = vec![site.socket().to_string()];
    let read = Arc::new(Mutex::new((Vec::new(), Vec::new())));
    let tap = Tap::new({
        let read = Arc::clone(&read);
        move |tapped| match tapped {
            Tapped::Received { data, .. } => read.lock().unwrap().0.push(data.to_vec()),
            Tapped::Asked { peer, frame } => read.lock().unwrap().1.push((peer, frame.to_vec())),
            _ => {}
        }
    });
    let config = NodeConfig::ephemeral(None, settings.clone()).expect("random numbers");
    let (relay, _task) =
        Node::start_with_network(config, |net| net.tap = Some(tap)).await.expect("it starts");
    let (link, invite) = (site.link().to_string(), relay.invite().await.expect("an address"));
    let _site = tokio::spawn(site.serve(relay, settings, vec![place.path("town.map")]));
    tokio::task::block_in_place(|| play(&place, &[], &["requests_of_a_ride", &link, &invite]));

    // Over HTTP: files that every visitor gets, by their names alone.
    let requests = std::fs::read(place.path("requests.json")).expect("written");
    let requests: Vec<(String, String, Option<String>)> = serde_json::from_slice(&requests).expect("JSON");
    assert!(requests.iter().any(|(_, url, _)| url.contains("/map/")), "those of the worker are among them");
    for (method, url, body) in &requests {
        let path = url.strip_prefix(&link).unwrap_or_else(|| panic!("{url} is another site"));
        let is_known = ["/", "/town.json", "/push", "/app/currency-digits.json"].contains(&path)
            || Path::new(env!("BUNDLE")).join(&path[1..]).is_file()
            || path.strip_prefix("/map/").is_some_and(|hash| hash.len() == 64);
        assert!(method == "GET" && body.is_none() && is_known, "{method} {url}");
    }
    // Over libp2p: offers, and questions for the offers around a cell of 0.7 km² or more.
    let (gossip, frames) = &*read.lock().unwrap();
    assert!(!gossip.is_empty() && !frames.is_empty());
    let mut drivers = Vec::new();
    for message in gossip {
        match AnyStatement::decode(message.clone()).expect("a statement") {
            AnyStatement::DriverOffer(offer) => drivers.push(offer.signer().to_peer_key()),
            AnyStatement::RiderOffer(offer) => {
                assert!(offer.body().cell.resolution().get() <= 8, "{offer:?}");
            }
            other => panic!("the relay reads {other:?}"),
        }
    }
    // On a slow machine there is mail, too: random addresses and sealed letters, which the market's tests examine.
    for (peer, frame) in frames.iter().filter(|(_, frame)| MailFrame::decode(frame).is_err()) {
        let content = Frame::decode(frame).expect("a frame").content;
        // A driver asks around the cell of its public offer (P15.4).
        let finest = if drivers.contains(peer) { 10 } else { 8 };
        let is_coarse = matches!(content, FrameContent::Near(near) if near.cell.resolution().get() <= finest);
        assert!(is_coarse, "the relay reads {content:?}");
    }
}
