//! Random histories of a driver or a fleet whose operator copies, restores, moves, deletes, damages, forgets a flag, mounts late and
//! kills, while rides are open. After each step the node refuses with a remedy that works, or is right.
//!
//! `HAILMESH_TEST_HISTORIES` sets how many are played.

use std::fs;
use std::marker::PhantomData;

use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;
use serde_json::Value;

use crate::fleet::histories::Fleet;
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

/// The node whose journal is at stake.
pub(crate) trait Business {
    /// The command that starts it. Its first word names the home.
    const START: &[&str];
    /// The fare of each ride, in cents.
    const FARE: usize;

    /// The total of its statement in cents, or the refusal.
    fn earned(place: &Place) -> Result<usize, String>;
    fn rides(place: &Place) -> Vec<Value>;
    /// Cancels the open rides and takes a new one, which it finishes or leaves open. Returns that as its rider knows it,
    /// with the rider's place and node.
    fn ride(place: &Place, finishes: bool) -> (Place, Node, Value);
}

struct Driver;

impl Business for Driver {
    const START: &[&str] = &["driver", "--at", FROM, TARIFF[0], TARIFF[1]];
    const FARE: usize = 1_200;

    fn earned(place: &Place) -> Result<usize, String> {
        earned(place)
    }

    fn rides(place: &Place) -> Vec<Value> {
        place.json(0, &["ride", "list", "--all"])["items"].as_array().unwrap().clone()
    }

    fn ride(place: &Place, finishes: bool) -> (Place, Node, Value) {
        place.run(&["ride", "cancel"]);
        let (rider, node, ride) = book(place);
        if finishes {
            finish(place, &rider);
        } else {
            rider.wait_state(&rider.home("rider"), ride["ride_id"].as_str().unwrap(), "en_route");
        }
        (rider, node, ride)
    }
}

struct History<B> {
    business: PhantomData<B>,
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

impl<B: Business> History<B> {
    fn shell(&self, line: &str) {
        shell(&self.place, &format!("D={}; {line}", text(&self.place.home(B::START[0]))));
    }

    fn command(&self, args: &[&str]) {
        println!("hailmesh {args:?}");
        self.place.json(0, &[args, &["--role", B::START[0]]].concat());
    }

    /// Starts the node, and does what each refusal says.
    fn start(&mut self, mut store: String) -> Node {
        for _ in 0..REMEDIES_MAX {
            let flag: &[&str] = if store == "home" { &[] } else { &["--store", &store] };
            let node = self.place.start(&[B::START, flag].concat());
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
                self.shell("rm $D/stores.jsonl");
            } else if self.place.path("unmounted").exists() {
                self.shell("rmdir disk; mv unmounted disk");
            } else if store != self.store && !line.contains("takes new keys") {
                store.clone_from(&self.store);
            } else {
                assert!(line.contains("store forget"), "no remedy");
                if line.contains("damaged") {
                    self.shell("rm -f $D/hailmesh.db* disk/*");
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
        B::rides(&self.place).into_iter().find(|own| own["agreement"] == ride["agreement"])
    }

    fn run(&mut self, typed: String) {
        let node = self.start(typed);
        let is_refused = match B::earned(&self.place) {
            Ok(sum) if sum < self.fares => panic!("a total lacks a ride"),
            sum => sum.is_err_and(|refusal| refusal.contains("store forget") || panic!("{refusal}")),
        };
        if let Some(open) = self.open.take() {
            let is_kept = self.listed(&open).is_some_and(|ride| ride["state"] == "en_route");
            assert!(is_kept || self.has_forgotten, "an open ride is lost without its operator's consent");
        }
        self.has_forgotten = false;
        // A restored home may know an older ride as open.
        let finishes = self.random.random_bool(0.6);
        let (_place, _rider, ride) = B::ride(&self.place, finishes);
        for earlier in self.rides.iter().filter(|earlier| earlier["counterparty"] == ride["counterparty"]) {
            assert!(self.listed(earlier).is_some(), "a key signs again without knowing its slots");
        }
        self.rides.push(ride.clone());
        if finishes {
            self.fares += B::FARE;
        } else {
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
        self.shell("[ ! -d unmounted ] || { rm -r disk; mv unmounted disk; }");
    }

    /// Returns the store that the next start names.
    fn operate(&mut self) -> String {
        let other = self.stores.choose(&mut self.random).unwrap().clone();
        match self.random.random_range(0..SLIPS.len() + 5) {
            0 => return other,
            1 => return "home".to_owned(),
            2 => {
                self.shell(SLIPS[4]);
                self.command(&["store", "adopt"]);
            }
            step @ (3 | 4) => {
                println!("a move to {other}");
                let moving = self.place.start(&["store", "move", &other, "--role", B::START[0]]);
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
                self.shell(SLIPS[slip - 5]);
            }
        }
        self.store.clone()
    }
}

fn play<B: Business>(seed: u64, server: Option<String>) {
    println!("seed {seed}");
    let mut place = Place::new("stores");
    place.go_through(&["env", &format!("PGPASSWORD={PASSWORD}")]);
    let files = ["a", "b"].map(|name| format!("sqlite:{}", text(&place.path(&format!("disk/{name}.db")))));
    let stores: Vec<String> = server.into_iter().chain(files).chain(["home".to_owned()]).collect();
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    let store = if random.random_bool(0.5) { stores[0].clone() } else { "home".to_owned() };
    let mut history = History::<B> {
        business: PhantomData,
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
    history.shell(SLIPS[0]);
    for _ in 1..RUNS_PER_HISTORY {
        let typed = history.operate();
        history.run(typed);
    }
}

fn assert_all_hold<B: Business + 'static>(first_seed: u64, server: Option<&Server>) {
    let count = std::env::var("HAILMESH_TEST_HISTORIES").map_or(2, |count| count.parse().expect("a number"));
    let url = server.map(|server| server.url.clone());
    let fails = |seed: &u64| {
        let (seed, url) = (*seed, url.clone());
        std::thread::spawn(move || play::<B>(seed, url)).join().is_err()
    };
    let failed: Vec<u64> = (first_seed..first_seed + count).filter(fails).collect();
    assert!(failed.is_empty(), "{} of {count} histories fail: {failed:?}", failed.len());
}

#[test]
fn no_history_of_files_reuses_a_slot_or_loses_a_ride_unnoticed() {
    assert_all_hold::<Driver>(0, None);
}

#[tokio::test]
#[cfg_attr(lacks = "initdb", ignore = "needs initdb and postgres")]
async fn no_history_with_postgres_reuses_a_slot_or_loses_a_ride_unnoticed() {
    assert_all_hold::<Driver>(1_000, Some(&Server::private().await));
}

#[test]
#[cfg_attr(lacks = "time", ignore = "slow; set HAILMESH_TEST_ALL=1")]
fn no_history_of_a_fleets_files_reuses_a_slot_or_loses_a_ride_unnoticed() {
    assert_all_hold::<Fleet>(2_000, None);
}

#[tokio::test]
#[cfg_attr(any(lacks = "time", lacks = "initdb"), ignore = "slow; set HAILMESH_TEST_ALL=1; needs Postgres")]
async fn no_history_of_a_fleet_with_postgres_reuses_a_slot_or_loses_a_ride_unnoticed() {
    assert_all_hold::<Fleet>(3_000, Some(&Server::private().await));
}
