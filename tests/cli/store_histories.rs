//! Random histories of a driver whose operator copies, restores, moves, deletes, damages, forgets a flag, mounts late and
//! kills, while rides are open. After each step the node refuses with a remedy that works, or is right.
//!
//! `HAILMESH_TEST_HISTORIES` sets how many are played.

use std::fs;

use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;
use serde_json::Value;

use crate::process::{FROM, Node, Place, text};
use crate::server::{PASSWORD, Server};
use crate::store_moves::{TARIFF, book, earned, finish, shell};

const RUNS_PER_HISTORY: usize = 5;
/// Maximum number of remedies before a start must work.
const REMEDIES_MAX: usize = 5;

/// What an operator does in the shell. `$D` is the home, and `disk` holds the other SQLite stores.
const SLIPS: [&str; 9] = [
    "rm -rf backup; mkdir backup; cp -a $D backup/home; cp -a disk backup/disk",
    "rm -r $D disk; cp -a backup/home $D; cp -a backup/disk disk",
    "rm -f $D/*-wal disk/*-wal; cp -a backup/home/. $D; cp -a backup/disk/. disk",
    "rm -f $D/hailmesh.db* disk/*; cp -a backup/disk/. disk; cp backup/home/hailmesh.db* $D 2>&-; true",
    "cp -a $D copy; rm -r $D; mv copy $D",
    "rm -f $D/hailmesh.db* disk/*",
    "rm -f $D/*-wal disk/*-wal",
    ": > $D/stores.jsonl",
    "mv disk unmounted; mkdir disk",
];

struct History {
    place: Place,
    random: ChaCha8Rng,
    stores: Vec<String>,
    /// What the operator types after `--store`.
    store: String,
    /// The rides as their riders know them.
    rides: Vec<Value>,
    /// The agreement of a ride that its rider still waits for.
    open: Option<Value>,
    /// The fares that the operator has not given up, in cents.
    fares: usize,
    /// Whether the operator has accepted a loss since the last run.
    has_forgotten: bool,
}

impl History {
    fn command(&self, args: &[&str]) {
        println!("hailmesh {args:?}");
        self.place.json(0, args);
    }

    /// Starts the node, and does what each refusal says.
    fn start(&mut self, mut store: String) -> Node {
        for _ in 0..REMEDIES_MAX {
            let flag: &[&str] = if store == "home" { &[] } else { &["--store", &store] };
            let node = self.place.start(&[&["driver", "--at", FROM][..], &TARIFF, flag].concat());
            let line = node.wait_any_line(&["Ready.", "error: "]);
            println!("a start with {store}: {line}");
            if line.contains("Ready.") {
                self.store = store;
                return node;
            }
            node.ended();
            if line.contains("Start the node") {
                let named = line.split_once("`--store ").and_then(|(_, rest)| rest.split_once('`'));
                store = named.map_or("home", |(named, _)| named).to_owned();
            } else if line.contains("stores.jsonl") {
                shell(&self.place, "rm $D/stores.jsonl");
            } else if self.place.path("unmounted").exists() {
                shell(&self.place, "rmdir disk; mv unmounted disk");
            } else if store != self.store && !line.contains("takes new keys") {
                store.clone_from(&self.store);
            } else {
                assert!(line.contains("store forget"), "no remedy");
                if line.contains("damaged") {
                    shell(&self.place, "rm -f $D/hailmesh.db* disk/*");
                }
                self.forget();
            }
        }
        panic!("the remedies do not work");
    }

    fn forget(&mut self) {
        self.command(&["store", "forget"]);
        self.fares = 0;
        self.has_forgotten = true;
    }

    fn listed(&self, ride: &Value) -> Option<Value> {
        let mut rides = self.place.json(0, &["ride", "list", "--all"]);
        rides["items"].as_array_mut().unwrap().drain(..).find(|own| own["agreement"] == ride["agreement"])
    }

    fn run(&mut self, typed: String) {
        let node = self.start(typed);
        let is_refused = match earned(&self.place) {
            Ok(sum) if sum < self.fares => panic!("a total lacks a ride"),
            sum => sum.is_err_and(|refusal| refusal.contains("store forget") || panic!("{refusal}")),
        };
        if let Some(open) = self.open.take() {
            let is_kept = self.listed(&open).is_some_and(|ride| ride["state"] == "en_route");
            assert!(is_kept || self.has_forgotten, "an open ride is lost without its operator's consent");
        }
        self.has_forgotten = false;
        // A restored home may know an older ride as open.
        self.place.run(&["ride", "cancel"]);
        let (rider, _rider, ride) = book(&self.place);
        for earlier in self.rides.iter().filter(|earlier| earlier["counterparty"] == ride["counterparty"]) {
            assert!(self.listed(earlier).is_some(), "a key signs again without knowing its slots");
        }
        self.rides.push(ride.clone());
        if self.random.random_bool(0.6) {
            finish(&self.place, &rider);
            self.fares += 1_200;
        } else {
            rider.wait_state(&rider.home("rider"), ride["ride_id"].as_str().unwrap(), "en_route");
            self.open = Some(ride);
        }
        if self.random.random_bool(0.6) {
            node.kill()
        } else {
            assert_eq!(node.terminate(), Some(0))
        }
        if is_refused && self.random.random_bool(0.5) {
            self.forget();
        }
        // The disk comes back over whatever a node has made under its mount point.
        shell(&self.place, "[ ! -d unmounted ] || { rm -r disk; mv unmounted disk; }");
    }

    /// Returns the store that the next start names.
    fn operate(&mut self) -> String {
        let other = self.stores.choose(&mut self.random).unwrap().clone();
        match self.random.random_range(0..SLIPS.len() + 5) {
            0 => return other,
            1 => return "home".to_owned(),
            2 => {
                shell(&self.place, SLIPS[4]);
                self.command(&["store", "adopt"]);
            }
            step @ (3 | 4) => {
                println!("a move to {other}");
                let moving = self.place.start(&["store", "move", &other]);
                moving.wait_any_line(&["copied", "the journal is in", "error: "]);
                if step == 3 {
                    moving.kill()
                } else {
                    assert!(moving.ended().is_some())
                }
                return other;
            }
            slip => {
                println!("{}", SLIPS[slip - 5]);
                shell(&self.place, SLIPS[slip - 5]);
            }
        }
        self.store.clone()
    }
}

fn play(seed: u64, server: Option<String>) {
    println!("seed {seed}");
    let mut place = Place::new("stores");
    place.go_through(&["env", &format!("PGPASSWORD={PASSWORD}")]);
    let files = ["a", "b"].map(|name| format!("sqlite:{}", text(&place.path(&format!("disk/{name}.db")))));
    let stores: Vec<String> = server.into_iter().chain(files).chain(["home".to_owned()]).collect();
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    let store = if random.random_bool(0.5) { stores[0].clone() } else { "home".to_owned() };
    let mut history = History {
        place,
        random,
        stores,
        store,
        rides: Vec::new(),
        open: None,
        fares: 0,
        has_forgotten: false,
    };
    fs::create_dir(history.place.path("disk")).unwrap();
    history.run(history.store.clone());
    shell(&history.place, SLIPS[0]);
    for _ in 1..RUNS_PER_HISTORY {
        let typed = history.operate();
        history.run(typed);
    }
}

fn assert_all_hold(first_seed: u64, server: Option<&Server>) {
    let count = std::env::var("HAILMESH_TEST_HISTORIES").map_or(2, |count| count.parse().expect("a number"));
    let url = server.map(|server| server.url.clone());
    let fails = |seed: &u64| std::panic::catch_unwind(|| play(*seed, url.clone())).is_err();
    let failed: Vec<u64> = (first_seed..first_seed + count).filter(fails).collect();
    assert!(failed.is_empty(), "{} of {count} histories fail: {failed:?}", failed.len());
}

#[test]
fn no_history_of_files_reuses_a_slot_or_loses_a_ride_unnoticed() {
    assert_all_hold(0, None);
}

#[tokio::test]
#[cfg_attr(lacks = "initdb", ignore = "needs initdb and postgres")]
async fn no_history_with_postgres_reuses_a_slot_or_loses_a_ride_unnoticed() {
    assert_all_hold(1_000, Some(&Server::private().await));
}
