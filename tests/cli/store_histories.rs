//! Random histories of starts, orders, changes of the store, copies of a home, hidden files and kills.
//!
//! `HAILMESH_TEST_HISTORIES` sets how many are played.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::PathBuf;
use std::process::Command;

use hailmesh::client::Client;
use rand::seq::{IndexedRandom as _, IteratorRandom as _};
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;
use serde_json::Value;

use crate::process::{FROM, Node, Place, TO, text, texts};
use crate::server::{PASSWORD, Server};

const RUNS_PER_HISTORY: usize = 14;
const HOMES_MAX: usize = 3;

/// What the program of one home has been told.
#[derive(Clone, Default)]
struct Program {
    /// The deadline of each key's order, which tells it from a second one, and whether it is cancelled.
    orders: BTreeMap<String, (Value, bool)>,
    /// The entries of each feed, by its id.
    feeds: BTreeMap<String, Vec<Value>>,
}

struct History {
    place: Place,
    random: ChaCha8Rng,
    stores: Vec<String>,
    programs: Vec<Program>,
    hidden: BTreeSet<PathBuf>,
    /// Whether a hidden file has come back in place of one that a node had made meanwhile.
    has_lost_a_file: bool,
    story: Vec<String>,
}

impl History {
    fn home(&self, number: usize) -> String {
        text(&self.place.path(&format!("home-{number}")))
    }

    fn note(&mut self, step: String) {
        self.story.push(step);
    }

    fn start(&self, home: usize, store: &str) -> Node {
        let more: &[&str] = if store.is_empty() { &[] } else { &["--store", store] };
        self.place.start(&[&["--home", &self.home(home), "rider"], more].concat())
    }

    async fn run(&mut self) {
        let home = self.random.random_range(0..self.programs.len());
        let store = self.stores.choose(&mut self.random).expect("stores").clone();
        self.note(format!("home {home} starts with {store:?}"));
        let node = self.start(home, &store);
        if self.random.random_ratio(1, 6) {
            self.note("it is killed as it starts".to_owned());
            node.wait_any_line(&["copied from", "is gone", "Ready."]);
            return node.kill();
        }
        node.wait_ready();
        let missing = self.repeat_every_key(home, &node.stderr());
        for _ in 0..self.random.random_range(0..3) {
            self.place_or_cancel(home, &missing);
        }
        self.read_feed(home).await;
        if self.random.random_bool(0.5) { node.kill() } else { assert_eq!(node.terminate(), Some(0)) }
    }

    fn order(&self, home: usize, key: &str) -> Result<Value, String> {
        let home = self.home(home);
        let run =
            self.place.run(&["--home", &home, "--json", "order", "place", key, "--from", FROM, "--to", TO]);
        let (out, err) = texts(&run);
        if run.status.success() { Ok(serde_json::from_str(&out).expect("JSON")) } else { Err(out + &err) }
    }

    /// Returns the keys that the node refuses.
    fn repeat_every_key(&self, home: usize, said_at_start: &str) -> BTreeSet<String> {
        let story = self.story.join("\n");
        let mut missing = BTreeSet::new();
        for (key, (deadline, is_cancelled)) in &self.programs[home].orders {
            match self.order(home, key) {
                Ok(order) => {
                    assert_eq!(&order["deadline"], deadline, "{key} has a second order\n{story}");
                    assert!(
                        !is_cancelled || order["order_state"] == "cancelled",
                        "{key} searches again\n{story}"
                    );
                }
                Err(refusal) => {
                    assert!(refusal.contains("earlier store that is gone"), "{refusal}\n{story}");
                    assert!(said_at_start.contains("missing"), "{key} is lost without a warning\n{story}");
                    assert!(
                        self.has_lost_a_file || !self.hidden.is_empty(),
                        "{key} is not taken over\n{story}"
                    );
                    missing.insert(key.clone());
                }
            }
        }
        missing
    }

    fn place_or_cancel(&mut self, home: usize, missing: &BTreeSet<String>) {
        let open = self.programs[home]
            .orders
            .iter()
            .filter(|(key, (_, is_over))| !is_over && !missing.contains(*key));
        let open = open.map(|(key, _)| key.clone()).choose(&mut self.random);
        if let Some(key) = open.filter(|_| self.random.random_bool(0.5)) {
            self.note(format!("{key} is cancelled"));
            self.place.json(0, &["--home", &self.home(home), "order", "cancel", &key]);
            self.programs[home].orders.get_mut(&key).expect("known").1 = true;
        } else {
            let key = format!("key-{}", self.story.len());
            self.note(format!("{key} is placed"));
            let order = self.order(home, &key).expect("a new key works with any store");
            self.programs[home].orders.insert(key, (order["deadline"].clone(), false));
        }
    }

    /// Under one id, a feed only grows, and has no entry twice.
    async fn read_feed(&mut self, home: usize) {
        let (client, _) = Client::open(self.home(home).as_ref()).await.expect("the node runs");
        let feed: Value = client.get("/v1/feed").await.expect("an answer");
        let entries = feed["items"].as_array().expect("entries").clone();
        let id = feed["feed_id"].as_str().expect("an id").to_owned();
        let before = self.programs[home].feeds.insert(id, entries.clone()).unwrap_or_default();
        let story = self.story.join("\n");
        assert!(entries.starts_with(&before), "{before:#?} has become {entries:#?}\n{story}");
        let changes = entries
            .iter()
            .map(|entry| ["at", "ride_id", "state", "order_state"].map(|name| entry[name].to_string()));
        assert_eq!(changes.collect::<BTreeSet<_>>().len(), entries.len(), "{entries:#?}\n{story}");
    }

    fn copy_home(&mut self) {
        let (from, to) = (self.random.random_range(0..self.programs.len()), self.programs.len());
        let has_hidden_file = self.hidden.iter().any(|file| file.starts_with(self.home(from)));
        if to < HOMES_MAX && !has_hidden_file {
            self.note(format!("home {from} is copied to home {to}"));
            assert!(
                Command::new("cp").args(["-a", &self.home(from), &self.home(to)]).status().unwrap().success()
            );
            self.programs.push(self.programs[from].clone());
        }
    }

    /// Takes a store away as an unmounted disk does, or brings one back.
    fn hide_or_restore(&mut self) {
        let number = self.random.random_range(0..self.programs.len());
        let home = PathBuf::from(self.home(number));
        let files = [
            self.place.path("a.db"),
            self.place.path("b.db"),
            home.join("hailmesh.db"),
            home.join("orders.db"),
        ];
        let restored = self.hidden.iter().next().filter(|_| self.random.random_bool(0.7));
        let Some(file) =
            restored.or_else(|| files.iter().filter(|file| file.exists()).choose(&mut self.random))
        else {
            return;
        };
        let file = file.clone();
        let is_back = self.hidden.remove(&file);
        self.note(format!("{} is {}", file.display(), if is_back { "back" } else { "hidden" }));
        self.has_lost_a_file |= is_back && file.exists();
        for ending in ["", "-wal"] {
            let [shown, hidden] = ["", ".hidden"].map(|mark| format!("{}{ending}{mark}", file.display()));
            let (from, to) = if is_back { (hidden, shown) } else { (shown, hidden) };
            let _unless_absent = fs::remove_file(&to);
            let _unless_absent = fs::rename(from, to);
        }
        self.hidden.extend((!is_back).then_some(file));
    }
}

async fn play(seed: u64, servers: &[String]) {
    let mut place = Place::new("histories");
    place.go_through(&["env", &format!("PGPASSWORD={PASSWORD}")]);
    std::os::unix::fs::symlink(".", place.path("link")).expect("a link");
    let files = ["", "memory", "sqlite:a.db", "sqlite:link/a.db", "sqlite:b.db"].map(str::to_owned);
    let mut history = History {
        place,
        random: ChaCha8Rng::seed_from_u64(seed),
        stores: [&files, servers].concat(),
        programs: vec![Program::default()],
        hidden: BTreeSet::new(),
        has_lost_a_file: false,
        story: vec![format!("seed {seed}")],
    };
    for _ in 0..RUNS_PER_HISTORY {
        history.run().await;
        match history.random.random_range(0..8) {
            0 => history.copy_home(),
            1..=3 => history.hide_or_restore(),
            _ => {}
        }
    }
}

fn seeds(default: u64) -> std::ops::Range<u64> {
    0..std::env::var("HAILMESH_TEST_HISTORIES").map_or(default, |count| count.parse().expect("a number"))
}

#[tokio::test]
async fn no_history_of_files_loses_an_order_unnoticed_or_gives_a_key_two_orders() {
    for seed in seeds(3) {
        play(seed, &[]).await;
    }
}

#[tokio::test]
#[cfg_attr(lacks = "initdb", ignore = "needs initdb and postgres")]
async fn no_history_with_postgres_loses_an_order_unnoticed_or_gives_a_key_two_orders() {
    let server = Server::private().await;
    for seed in seeds(2) {
        play(1_000 + seed, &[server.url.clone(), format!("{}&sslmode=disable", server.url)]).await;
    }
}
