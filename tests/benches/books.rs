//! How the books of a node grow with its history: earnings, statements, exports, the feed and a lookup by name.
//!
//! One simulated ride with real signatures and a payment is copied into SQLite journals, 30 times a day up to now. Real
//! nodes start on those journals, and each figure is the quickest of three runs of a command, or of reading the feed.
//!
//! `cargo bench -p hailmesh-tests --bench books`; takes several minutes. `BOOKS_PROGRAM` names another program to
//! measure.
#![forbid(unsafe_code)]

mod common;

use std::path::Path;
use std::process::{Command, ExitCode};
use std::sync::Arc;
use std::time::{Duration, Instant, UNIX_EPOCH};

use common::{ChildProcess, machine};
use hailmesh_market::journal::{Bound, Record, RideId, SlotRef};
use hailmesh_market::{Action, Completion, Config, MovementEntry, NoteCommand};
use hailmesh_node::home::Home;
use hailmesh_node::keys::IdentityKey;
use hailmesh_node::orders::{FEED_ENTRIES_KEPT, OrderWrite};
use hailmesh_sim::cluster::Cluster;
use hailmesh_sim::cluster::people::{HERE, THERE, profile, ride_request};
use hailmesh_store::{Options, Store, StoreUrl};
use hailmesh_types::{Role, StatementId, Timestamp};
use hailmesh_wire::{AcceptMode, Ed25519, MovementKind, PaymentMethod};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};
use sqlx::sqlite::SqliteConnectOptions;
use sqlx::{ConnectOptions as _, Connection as _};

const SIZES: [u64; 3] = [300, 3_000, 30_000];
const RIDE_INTERVAL_MS: u64 = 86_400_000 / 30;
/// The entries that a ride leaves in a rider's feed.
const ENTRIES_PER_RIDE: u64 = 6;
/// A statement holds at most some 25,000 rides, so the largest journal gives only its last two years.
const STATEMENT_DAYS_MAX: i64 = 730;

fn main() -> ExitCode {
    if common::part().is_some() {
        return hailmesh::main();
    }
    machine();
    let models = model_ride();
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    let columns = SIZES.map(|rides| runtime.block_on(measure(&models, rides)));
    println!("{:<28}{}", "milliseconds, by rides", SIZES.map(|rides| format!("{rides:>10}")).concat());
    for (row, (what, _)) in columns[0].iter().enumerate() {
        let times =
            columns.each_ref().map(|column| format!("{:>10.0}", column[row].1.as_secs_f64() * 1_000.0));
        println!("{what:<28}{}", times.concat());
    }
    ExitCode::SUCCESS
}

/// The journals of a driver and a rider after one paid ride.
fn model_ride() -> [Vec<Record>; 2] {
    let mut world = Cluster::new(Arc::new(Ed25519), 1);
    let [driver, rider] = [Role::Driver, Role::Rider].map(|role| {
        let name = world.add(Some(role), Config::default());
        world.start(name);
        name
    });
    world.go_online(driver, HERE, profile(AcceptMode::Auto));
    world.run(1_000);
    world.execute(rider, ride_request(HERE, THERE)).expect("ordered");
    world.run(5_000);
    let job = world.rides(driver)[0].ride;
    let code = world.rides(rider).remove(0).boarding_code.expect("firm").0;
    let payment = NoteCommand::Record(job, MovementEntry::new(MovementKind::Payment, PaymentMethod::Cash));
    for action in [
        Action::Arrive(job),
        Action::Board(job, code),
        Action::Complete(job, Completion::default()),
        payment.into(),
    ] {
        world.execute(driver, action).expect("a step of the ride");
        world.run(200_000);
    }
    [driver, rider].map(|name| world.hosts[name].journal.records.clone())
}

/// The id and the REQUEST of the ride with this number. The last of all began ten minutes ago.
fn ride(number: u64, rides: u64, now_ms: u64) -> (RideId, StatementId) {
    let at =
        Timestamp::from_millis(now_ms - 600_000 - (rides - 1 - number) * RIDE_INTERVAL_MS).expect("a time");
    (RideId::new(at, number.into()), StatementId::from_bytes(Sha256::digest(number.to_be_bytes()).into()))
}

/// The records of the model's slot, as those of another ride.
fn copy(model: &[Record], number: u64, (ride, request): (RideId, StatementId)) -> Vec<Record> {
    let at = ride.made().expect("a time");
    let moved = |slot| SlotRef { slot: number, ..slot };
    let copied = model.iter().cloned().filter_map(|record| match record {
        Record::Bound(bound) => {
            Some(Record::Bound(Bound { slot: moved(bound.slot), ride, request, at, ..bound }))
        }
        Record::Firm { slot, .. } => Some(Record::Firm { slot: moved(slot), at }),
        Record::Statement { slot, kind, id, own, bytes } => {
            Some(Record::Statement { slot: moved(slot), kind, id, own, bytes })
        }
        Record::Secret { slot, purpose, bytes } => Some(Record::Secret { slot: moved(slot), purpose, bytes }),
        Record::Ended { slot, outcome, shown, proof, .. } => {
            Some(Record::Ended { slot: moved(slot), outcome, shown, proof, at })
        }
        _ => None,
    });
    copied.collect()
}

/// Fills a new home with the rides, and its feed with as many of the last ones as it keeps.
async fn fill(folder: &Path, model: &[Record], rides: u64, now_ms: u64) {
    let home = Home::open(folder).expect("a home");
    let identity = IdentityKey::create(&home, None).expect("a key").public();
    let url = StoreUrl::Sqlite(home.store());
    let open = async || Store::open(&url, &identity, Options::default()).await.expect("a store");
    open().await.close().await;
    // This trigger reads all slots of a key, and here one key has every ride.
    let mut file = SqliteConnectOptions::new().filename(home.store()).connect().await.expect("the journal");
    sqlx::raw_sql("DROP TRIGGER one_party_on_board").execute(&mut file).await.expect("dropped");
    file.close().await.expect("closed");
    let store = open().await;
    let Some(Record::Bound(bound)) = model.iter().find(|record| matches!(record, Record::Bound(_))) else {
        panic!("the model has no agreement")
    };
    let key = model.iter().find(|record| matches!(record, Record::Key(key) if key.key == bound.slot.key));
    store.append(std::slice::from_ref(key.expect("its key"))).await.expect("stored");
    let copies: Vec<_> = (0..rides).map(|number| copy(model, number, ride(number, rides, now_ms))).collect();
    for batch in copies.chunks(500) {
        store.append_all(batch).await.expect("stored");
    }
    let count = (rides * ENTRIES_PER_RIDE).min(FEED_ENTRIES_KEPT);
    let entry = |number: u64| {
        let (ride, _) = ride(rides - 1 - (count - number) / ENTRIES_PER_RIDE, rides, now_ms);
        let entry = json!({
            "number": number, "at": now_ms, "ride": ride.to_string(), "state": "completed",
            "agreement": bound.agreement.to_string(), "fare": null, "bill": null, "signed": null, "claimed": null, "paid": null,
        });
        OrderWrite::Entry(number, entry.to_string())
    };
    let header = OrderWrite::Header(json!({ "version": 2, "feed_id": bound.ride.to_string() }).to_string());
    let feed: Vec<_> = [header].into_iter().chain((1..=count).map(entry)).collect();
    store
        .append_with_orders(&[vec![Record::KeyErased { key: bound.slot.key }]], &feed)
        .await
        .expect("stored");
    store.close().await;
}

fn program(home: &Path) -> Command {
    let mut command = std::env::var_os("BOOKS_PROGRAM").map_or_else(|| common::command("node"), Command::new);
    command.arg("--home").arg(home);
    command
}

/// Starts a node, and returns it with the address and the token of its API.
async fn start(home: &Path, role: &[&str]) -> (ChildProcess, String, String) {
    let mut command = program(home);
    command.args(role).args(["--no-mdns", "--quiet", "--listen", "/ip4/127.0.0.1/tcp/0"]);
    let node = ChildProcess::start(command);
    while !program(home).arg("status").output().expect("it runs").status.success() {
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    let read = |name| std::fs::read_to_string(home.join(name)).expect("a file of the home");
    let api: Value = serde_json::from_str(&read("api.json")).expect("JSON");
    (node, api["url"].as_str().expect("an address").to_owned(), read("api-token").trim().to_owned())
}

async fn quickest(run: impl AsyncFn()) -> Duration {
    let mut least = Duration::MAX;
    for _ in 0..3 {
        let began = Instant::now();
        run().await;
        least = least.min(began.elapsed());
    }
    least
}

async fn measure([drivers, riders]: &[Vec<Record>; 2], rides: u64) -> Vec<(&'static str, Duration)> {
    let folder = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).expect("a folder");
    let [driver, rider] = ["driver", "rider"].map(|name| folder.path().join(name));
    let now_ms = u64::try_from(UNIX_EPOCH.elapsed().expect("a time").as_millis()).expect("a time");
    fill(&driver, drivers, rides, now_ms).await;
    fill(&rider, riders, rides, now_ms).await;
    let _driver = start(&driver, &["driver", "--at", HERE]).await;
    let (_rider, url, token) = start(&rider, &["rider"]).await;

    let [(_, newest), (oldest, old)] = [rides - 1, 0].map(|number| ride(number, rides, now_ms));
    let (newest, old, oldest) = (newest.spoken(), old.spoken(), oldest.to_string());
    let today = jiff::ZonedDateTime::now().date();
    let days = (i64::try_from(rides / 30).expect("small") + 2).min(STATEMENT_DAYS_MAX);
    let first = today.checked_sub(jiff::Span::new().days(days)).expect("a date");
    let (all_days, first, today) = ((rides / 30 + 2).to_string(), first.to_string(), today.to_string());
    let mut times = Vec::new();
    for (what, arguments) in [
        ("earnings, one week", &["earnings", "--days", "7"][..]),
        ("earnings, all", &["earnings", "--days", &all_days]),
        ("statement, up to two years", &["statement", "--from", &first, "--to", &today]),
        ("export", &["export"]),
        ("ride list", &["ride", "list"]),
        ("ride show, today's name", &["ride", "show", &newest]),
        ("ride show, the oldest name", &["ride", "show", &old]),
        ("ride show, the oldest id", &["ride", "show", &oldest[..20]]),
    ] {
        let run = async || {
            let output = program(&driver).args(arguments).output().expect("it runs");
            let said = String::from_utf8_lossy(&output.stderr);
            assert!(output.status.success() || said.contains("matches several rides"), "{what}: {said}");
        };
        times.push((what, quickest(run).await));
    }
    let client = reqwest::Client::new();
    let read_feed = async || {
        let mut after = 0;
        loop {
            let answer = client.get(format!("{url}/v1/feed?after={after}")).bearer_auth(&token).send().await;
            let page: Value = answer.expect("an answer").json().await.expect("JSON");
            match page["next"].as_u64().expect("a cursor") {
                next if next == after => break assert!(after >= rides.min(FEED_ENTRIES_KEPT)),
                next => after = next,
            }
        }
    };
    times.push(("a rider's whole feed", quickest(read_feed).await));
    times
}
