//! A co-op on loopback, and what its staff do.

use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU16, Ordering};

use hailmesh_coop::{Link, NEWS_PATH, News, Profile};
use reqwest::{Method, RequestBuilder};
use serde_json::Value;
use sqlx::{Connection as _, SqliteConnection};

use crate::process::{DEADLINE, Node, Place, text, texts};
use crate::site::bundle;

pub(crate) const NAME: &str = "Test Cabs";
/// When licences and insurances end.
pub(crate) const PAPERS_END: &str = "2098-12-31";
/// Every node logs all that it can. In this format it prints nothing else.
pub(crate) const TRACE: [&str; 3] = ["-vv", "--log-format", "json"];

/// The machine of a co-op.
pub(crate) struct Office {
    pub(crate) place: Place,
    pub(crate) link: Link,
    /// Its own relay, and a second one that a test may start.
    pub(crate) relays: [String; 2],
}

impl Office {
    /// Runs `hailmesh coop init`.
    pub(crate) fn init(network: &str) -> Self {
        let place = Place::new(network);
        let url = format!("http://localhost:{}", free_port());
        let relays = [free_port(), free_port()].map(|port| format!("/ip4/127.0.0.1/tcp/{port}"));
        let init =
            ["coop", "init", "--name", NAME, "--url", &url, "--currency", "USD", "--root-key", "root.key"];
        let more = ["--time-zone", "UTC", "--network", network, "--relay", &relays[0], "--relay", &relays[1]];
        let (out, err) = texts(&place.run(&[&init[..], &more].concat()));
        let link = out.split_whitespace().chain(err.split_whitespace()).find_map(|word| word.parse().ok());
        std::fs::write(place.path("photo.jpg"), photo()).expect("written");
        Self { place, link: link.unwrap_or_else(|| panic!("no link:\n{out}{err}")), relays }
    }

    /// Gives the co-op the zone of the tests' maps.
    pub(crate) fn move_to_new_york(&self) {
        let draft = self.place.home("relay").join("coop.toml");
        let written = std::fs::read_to_string(&draft).unwrap();
        std::fs::write(draft, written.replace("\ntime_zone = ", "\ntime_zone = 'America/New_York' # "))
            .unwrap();
    }

    /// Signs a profile whose cars charge by the taximeter.
    pub(crate) fn prescribe_taximeters(&self) {
        let draft = self.place.home("relay").join("coop.toml");
        let written = std::fs::read_to_string(&draft).unwrap();
        std::fs::write(draft, written.replace("# taximeter = true", "taximeter = true")).unwrap();
        self.place.refused(0, &["coop", "sign", "--root-key", "root.key"]);
    }

    /// Runs `hailmesh coop serve`.
    pub(crate) fn serve(&self) -> Node {
        let serve =
            ["coop", "serve", "--no-mdns", "--listen", &self.relays[0], "--web-bundle", &bundle(&self.place)];
        let node = Node::spawn(self.place.command(&[&serve[..], &TRACE].concat()));
        node.wait_ready();
        node
    }

    /// The same on a disk of a few MiB. Returns the home as that process sees it.
    pub(crate) fn serve_on_small_disk(&mut self) -> (Node, PathBuf) {
        let home = text(&self.place.home("relay"));
        let mount = "cp -a \"$0\" \"$0.copy\" && mount -t tmpfs -o size=8m,mode=700 tmpfs \"$0\" \
                     && cp -a \"$0.copy/.\" \"$0\" && \"$1\" store adopt --quiet && exec \"$@\"";
        self.place.go_through(&["unshare", "-rm", "sh", "-c", mount, &home]);
        let serving = self.serve();
        self.place.go_through(&["nsenter", "-t", serving.id(), "-U", "-m", "-w", "--preserve-credentials"]);
        let seen = Path::new("/proc").join(serving.id()).join(format!("root{home}"));
        (serving, seen)
    }

    /// Makes all bookings of the stopped office so much earlier.
    pub(crate) fn shift_bookings(&self, ms: u64) {
        let url = format!("sqlite:{}", text(&self.place.home("relay").join("office.sqlite")));
        let shift = async {
            let mut store = SqliteConnection::connect(&url).await?;
            for field in ["$.order.pickup_at", "$.status.pickup_at", "$.deadline"] {
                let update = sqlx::query(
                    "UPDATE booking SET record = json_set(record, ?1, json_extract(record, ?1) - ?2)",
                );
                update.bind(field).bind(ms.cast_signed()).execute(&mut store).await?;
            }
            store.close().await
        };
        futures::executor::block_on(shift).expect("the store is changed");
    }

    /// Runs `hailmesh coop …`, which must succeed.
    pub(crate) fn run(&self, args: &[&str]) -> Value {
        self.place.json(0, &[&["coop"], args].concat())
    }

    pub(crate) fn approve(&self, code: &str) {
        let papers = ["--licence-ends", PAPERS_END, "--insurance-ends", PAPERS_END];
        self.run(&[&["approve", code, "--photo", "photo.jpg"], &papers[..]].concat());
    }

    /// The token with which staff sign in.
    pub(crate) fn token(&self) -> String {
        self.run(&["staff"])["token"].as_str().expect("a token").to_owned()
    }

    /// A request to its site.
    pub(crate) fn request(&self, method: Method, path: &str) -> RequestBuilder {
        let http = reqwest::Client::builder().no_proxy().tls_certs_only([]).timeout(DEADLINE);
        http.build().expect("a client").request(method, format!("{}{path}", self.link.url))
    }

    /// All that the staff page shows.
    pub(crate) async fn overview(&self, token: &str) -> Value {
        answer(self.request(Method::GET, "/staff/api/office").bearer_auth(token)).await
    }

    /// The profile that it serves.
    pub(crate) async fn profile(&self) -> Profile {
        let news: News = answer(self.request(Method::GET, NEWS_PATH)).await;
        news.profile.accept(&self.link.root, None).expect("the root key has signed it")
    }
}

/// The JSON answer to a request that must succeed.
pub(crate) async fn answer<T: serde::de::DeserializeOwned>(request: RequestBuilder) -> T {
    let response = request.send().await.expect("the site answers");
    let (status, text) = (response.status(), response.text().await.expect("a body"));
    assert!(status.is_success(), "{status}: {text}");
    serde_json::from_str(&text).unwrap_or_else(|error| panic!("{error}: {text}"))
}

/// A JPEG with a gradient; a small one, since a debug build is slow with pictures.
pub(crate) fn photo() -> Vec<u8> {
    let pixels: Vec<u8> = (0..32).flat_map(|y| (0..32).flat_map(move |x| [x * 8, y * 8, 128])).collect();
    let mut jpeg = Vec::new();
    let encoder = jpeg_encoder::Encoder::new(&mut jpeg, 80);
    encoder.encode(&pixels, 32, 32, jpeg_encoder::ColorType::Rgb).expect("a picture");
    jpeg
}

/// A profile names its ports before anything listens on them. These are below the range that systems assign, so
/// they stay free while a node is stopped.
fn free_port() -> u16 {
    static PORTS_TAKEN: AtomicU16 = AtomicU16::new(0);
    let first = 11_000 + 50 * u16::try_from(std::process::id() % 190).expect("a small number");
    let mut ports = std::iter::repeat_with(|| first + PORTS_TAKEN.fetch_add(1, Ordering::Relaxed));
    ports.find(|port| TcpListener::bind(("127.0.0.1", *port)).is_ok()).expect("a free port")
}
