//! Rides between this program and those of released commits, on loopback. These tests build the
//! releases from the history of the repository, which takes minutes, so they run only when asked for:
//!
//! ```text
//! cargo test-cli releases:: -- --ignored
//! ```
//!
//! `RELEASE_396FBE8`, and such a variable for each other commit, names a program that is built already.

use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;

use crate::far_car::{User, VILLAGE};
use crate::fleet_size::first_week;
use crate::itinerary::{FARTHER, STOP};
use crate::one_price::RUPIAH;
use crate::phones;
use crate::process::{AT, FROM, Node, Place, TO, text, texts};
use crate::recorded_times::import_fitted;

#[test]
#[ignore = "builds release 9cefeb8; run it with --ignored"]
fn release_9cefeb8_rides_with_this_program_in_both_roles() {
    rides_in_both_roles("9cefeb8");
}

#[test]
#[ignore = "builds release 063f4c3; run it with --ignored"]
fn release_063f4c3_rides_with_this_program_in_both_roles() {
    rides_in_both_roles("063f4c3");
}

#[test]
#[ignore = "builds release 396fbe8; run it with --ignored"]
fn release_396fbe8_rides_with_this_program_in_both_roles() {
    rides_in_both_roles("396fbe8");
}

#[test]
#[ignore = "builds release a60c066; run it with --ignored"]
fn release_a60c066_rides_with_this_program_in_both_roles() {
    rides_in_both_roles("a60c066");
}

#[test]
#[ignore = "builds release a8a16c0; run it with --ignored"]
fn release_a8a16c0_rides_with_this_program_in_both_roles() {
    rides_in_both_roles("a8a16c0");
}

#[test]
#[ignore = "builds release 5c3be22; run it with --ignored"]
fn release_5c3be22_rides_with_this_program_in_both_roles() {
    rides_in_both_roles("5c3be22");
}

#[test]
#[ignore = "builds release 21a8b44; run it with --ignored"]
fn release_21a8b44_rides_with_this_program_in_both_roles() {
    rides_in_both_roles("21a8b44");
}

#[test]
#[ignore = "builds release 62d4a77; run it with --ignored"]
fn release_62d4a77_rides_with_this_program_in_both_roles() {
    rides_in_both_roles("62d4a77");
}

#[test]
#[ignore = "builds release 09f21f6; run it with --ignored"]
fn release_09f21f6_rides_with_this_program_in_both_roles() {
    rides_in_both_roles("09f21f6");
}

/// Release 396fbe8 neither probes nor tells its drive (P5.20).
#[test]
#[ignore = "builds release 396fbe8; run it with --ignored"]
fn release_396fbe8_agrees_with_this_program_where_the_driver_decides() {
    let release = release("396fbe8");
    for is_driver in [true, false] {
        let (theirs, ours) = users(&release);
        let (driver, rider) = if is_driver { (&theirs, &ours) } else { (&ours, &theirs) };
        let nodes = [driver.driver(&["--accept", "ask", "--json"]), joins(rider, "rider", driver)];
        rider.wait_offer(&rider.home("rider"));
        let request = Node::spawn(rider.command(&["ride", "request", "--from", FROM, "--to", TO]));
        nodes[0].wait_stdout(|line| line.contains("\"asked\""));
        driver.json(0, &["ride", "accept"]);
        assert_eq!(request.ended(), Some(0));
    }
}

#[test]
#[ignore = "builds release a8a16c0; run it with --ignored"]
fn a_far_car_of_a8a16c0_is_found_behind_a_relay_of_that_release() {
    let release = release("a8a16c0");
    let relay = User::start(users(&release).0, &["relay"], None);
    let (theirs, ours) = users(&release);
    let car = User::start(theirs, &["driver", "--at", VILLAGE], Some(&relay));
    User::start(ours, &["rider", "--at", FROM], Some(&relay)).is_quoted_and_gets(&car);
}

#[test]
#[ignore = "builds release 5c3be22; run it with --ignored"]
fn release_5c3be22_reads_a_fitted_map_and_rides_with_its_users() {
    let release = release("5c3be22");
    for is_driver in [true, false] {
        let (theirs, ours) = users(&release);
        import_fitted(&ours, &[]);
        import_fitted(&ours, &["--out", &text(&theirs.path("data/hailmesh/town.map"))]);
        let (driver, rider) = if is_driver { (&theirs, &ours) } else { (&ours, &theirs) };
        let _nodes = [driver.driver(&[]), joins(rider, "rider", driver)];
        rider.wait_offer(&rider.home("rider"));
        let quotes = rider.json(0, &["quote", "--from", FROM, "--to", TO]);
        assert!(quotes["fallback"].is_null(), "{quotes}");
        let ride = rider.json(0, &["ride", "request", "--from", FROM, "--to", TO]);
        rider.wait_state(&rider.home("rider"), &id(&ride), "en_route");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "builds release 21a8b44; run it with --ignored"]
async fn release_21a8b44_keeps_the_days_off_of_a_new_map() {
    let (theirs, ours) = users(&release("21a8b44"));
    for file in ["town.osm", "friday_off.csv"] {
        std::fs::write(ours.path(file), first_week::sample(file)).unwrap();
    }
    let map = text(&theirs.path("data/hailmesh/town.map"));
    ours.json(
        0,
        &["map", "import", "town.osm", "--trips", "friday_off.csv", "--time-zone", "+02:00", "--out", &map],
    );
    first_week::assert_quotes(&theirs, &[(first_week::FRIDAY, 8, 11), (first_week::SUNDAY, 8, 27)]).await;
}

fn rides_in_both_roles(commit: &str) {
    let (release, has_notes) = (release(commit), commit != "9cefeb8");
    for is_driver in [true, false] {
        let (theirs, mut ours) = users(&release);
        // Both are longer than 9cefeb8 allows.
        ours.go_through(&[
            "env",
            "HAILMESH_DRIVER__VEHICLE__PLATE=品川 300 あ 12-34",
            "HAILMESH_RIDER__NAME=Анастасия Александрова",
        ]);
        let (driver, rider) = if is_driver { (&theirs, &ours) } else { (&ours, &theirs) };
        let _nodes = [driver.driver(&[]), joins(rider, "rider", driver)];
        rider.wait_offer(&rider.home("rider"));
        let firm = rider.json(0, &["ride", "request", "--from", FROM, "--to", TO]);
        let at_rider = id(&firm);
        let at_driver = id(&driver.newest(&driver.home("driver")));
        rider.wait_state(&rider.home("rider"), &at_rider, "en_route");
        ours.json(0, &["ride", "say", "Which gate?"]);
        if has_notes {
            theirs.wait_shown(&theirs.home(if is_driver { "driver" } else { "rider" }), "Which gate?");
        } else {
            let told = ours.wait_shown(&ours.home(if is_driver { "rider" } else { "driver" }), "too old");
            assert!(told.contains("(not delivered)"), "{told}");
        }
        driver.json(0, &["ride", "arrive", &at_driver]);
        let shown = rider.wait_state(&rider.home("rider"), &at_rider, "arrived");
        let code = shown["boarding_code"].as_str().expect("the rider's code");
        driver.json(0, &["ride", "board", &at_driver, "--code", code]);
        driver.json(0, &["ride", "complete", &at_driver]);

        for (user, role, ride) in [(rider, "rider", &at_rider), (driver, "driver", &at_driver)] {
            let completed = user.wait_state(&user.home(role), ride, "completed");
            assert_eq!(completed["total"], firm["fare"]);
            match (is_driver, role) {
                _ if has_notes => {}
                (true, "driver") => assert_eq!(completed["contact"]["name"], "Анастасия Алекс…"),
                (false, "rider") => assert_eq!(completed["vehicle"]["plate"], "…300 あ 12-34"),
                _ => {}
            }
            let receipt = text(&user.path("receipt"));
            assert!(user.run(&["ride", "receipt", ride, "--out", &receipt]).status.success());
            for reader in [&theirs, &ours] {
                let facts = reader.json(0, &["verify", &receipt]);
                assert_eq!((&facts["valid"], &facts["agreement"]), (&true.into(), &shown["agreement"]));
                assert!(facts["states"].as_array().is_some_and(|all| all.contains(&"completed".into())));
            }
        }
    }
}

#[test]
#[ignore = "builds release 063f4c3; run it with --ignored"]
fn release_063f4c3_rides_in_rupiah_with_this_program_in_both_roles() {
    let release = release("063f4c3");
    for is_driver in [true, false] {
        let (theirs, ours) = users(&release);
        let (driver, rider) = if is_driver { (&theirs, &ours) } else { (&ours, &theirs) };
        let _nodes = [driver.driver(&["--tariff", RUPIAH]), joins(rider, "rider", driver)];
        rider.wait_offer(&rider.home("rider"));
        let quote =
            rider.json(0, &["quote", "--from", FROM, "--to", TO])["items"][0]["fare"]["amount"].as_u64();
        let firm = rider.json(0, &["ride", "request", "--from", FROM, "--to", TO]);
        let fare = firm["fare"]["amount"].as_u64().expect("a fare");
        assert_eq!(Some(fare), quote.map(|quote| if is_driver { quote } else { quote - quote % 50_000 }));
        let code = rider.wait_state(&rider.home("rider"), &id(&firm), "en_route")["boarding_code"].take();
        driver.json(0, &["ride", "board", "--code", code.as_str().expect("the rider's code")]);
        assert_eq!(driver.json(0, &["ride", "complete"])["total"], firm["fare"]);
        assert_eq!(ours.json(0, &["ride", "pay"])["due"]["amount"], fare - fare % 100);
        let receipt = text(&driver.path("receipt"));
        assert!(driver.run(&["ride", "receipt", "--out", &receipt]).status.success());
        for reader in [&theirs, &ours] {
            assert_eq!(reader.json(0, &["verify", &receipt])["total"], firm["fare"]);
        }
    }
}

#[test]
#[ignore = "builds release 62d4a77; run it with --ignored"]
fn a_taximeter_refuses_a_rider_of_62d4a77_which_verifies_its_receipts() {
    let (theirs, ours) = users(&release("62d4a77"));
    let _nodes = [ours.driver(&["--taximeter"]), ours.rider(&[]), joins(&theirs, "rider", &ours)];
    let request = ["ride", "request", "--from", FROM, "--to", TO];
    theirs.wait_offer(&theirs.home("rider"));
    assert!(theirs.refused_by_any(&[&request[..], &["--wait", "5s"]].concat()).contains("tariff"));
    ours.json(0, &[&request[..], &["--allow-taximeter"]].concat());
    ours.board(&ours);
    ours.json(0, &["ride", "complete", "--meter", "9.10"]);
    ours.accept_bill();
    ours.says(&ours.home("rider"), &["ride", "receipt", "--out", "receipt"]);
    assert_eq!(theirs.json(0, &["verify", &text(&ours.path("receipt"))])["total"]["amount"], 910);
}

#[test]
#[ignore = "builds release 09f21f6; run it with --ignored"]
fn a_rider_of_09f21f6_ignores_a_correction_and_verifies_the_receipt() {
    let (theirs, ours) = users(&release("09f21f6"));
    let _nodes = [ours.driver(&[]), joins(&theirs, "rider", &ours)];
    theirs.wait_offer(&theirs.home("rider"));
    let fare = theirs.json(0, &["ride", "request", "--from", FROM, "--to", TO])["fare"].take();
    ours.board(&theirs);
    ours.json(0, &["ride", "complete"]);
    ours.wait_shown(&ours.home("driver"), "completed");
    assert_eq!(ours.json(0, &["ride", "correct", "--total", "99"])["claimed"]["amount"], 9_900);
    ours.json(0, &["ride", "say", "after the correction"]);
    theirs.wait_shown(&theirs.home("rider"), "after the correction");
    assert_eq!(theirs.json(0, &["ride", "show"])["cost"], fare);
    ours.says(&ours.home("driver"), &["ride", "receipt", "--out", "receipt"]);
    assert_eq!(theirs.json(0, &["verify", &text(&ours.path("receipt"))])["total"], fare);
    assert_eq!(ours.json(0, &["verify", "receipt"])["correction_claimed"]["total"]["amount"], 9_900);
}

#[test]
#[ignore = "builds release 063f4c3; run it with --ignored"]
fn a_driver_of_063f4c3_gets_stops_and_a_change_as_messages() {
    let (driver, rider) = users(&release("063f4c3"));
    let _nodes = [driver.driver(&[]), joins(&rider, "rider", &driver)];
    rider.wait_offer(&rider.home("rider"));
    let said =
        rider.says(&rider.home("rider"), &["ride", "request", "--from", FROM, "--via", STOP, "--to", TO]);
    assert!(said.contains("too old to show stops"), "{said}");
    let fare = driver.board(&rider)["fare"]["amount"].as_u64().expect("a fare");
    driver.wait_shown(&driver.home("driver"), "40.765");

    let total = rider.json(2, &["ride", "change", "--to", FARTHER])["total"].take();
    let told = rider.refused(4, &["ride", "change", "--to", FARTHER, "--total", "99"]);
    assert!(told.contains("too old") && told.contains("--extra"), "{told}");
    driver.wait_shown(&driver.home("driver"), "40.73");
    let extra = total["amount"].as_u64().expect("a total") - fare;
    let bill =
        driver.json(0, &["ride", "complete", "--extra", &format!("{}.{:02}", extra / 100, extra % 100)]);
    assert_eq!(bill["state"], "in_progress", "the rider's node pays no unsigned sum by itself");
    rider.accept_bill();
    rider.json(0, &["ride", "receipt", "--out", "receipt"]);
    for reader in [&driver, &rider] {
        assert_eq!(reader.json(0, &["verify", &text(&rider.path("receipt"))])["total"], total);
    }
}

#[test]
#[ignore = "builds release 063f4c3; run it with --ignored"]
fn a_rider_of_063f4c3_pays_a_longer_way_as_an_extra() {
    let (rider, driver) = users(&release("063f4c3"));
    let _nodes = [driver.driver(&[]), joins(&rider, "rider", &driver)];
    rider.wait_offer(&rider.home("rider"));
    // This program as the client of a node that has not been restarted since an update.
    let home = text(&rider.home("rider"));
    let request = ["--home", &home, "ride", "request", "--from", FROM, "--to", TO];
    driver.refused(2, &[&request[..], &["--via", STOP]].concat());
    driver.json(0, &request);
    let fare = driver.board(&rider)["fare"]["amount"].as_u64().expect("a fare");
    driver.refused_by_any(&["ride", "continue"]);
    driver.json(0, &["ride", "complete", "--extra", "2.00"]);
    assert_eq!(rider.accept_bill()["total"]["amount"], fare + 200);
}

#[test]
#[ignore = "builds release 063f4c3; run it with --ignored"]
fn release_063f4c3_verifies_the_receipt_of_a_changed_ride() {
    let (theirs, ours) = users(&release("063f4c3"));
    let _nodes = [ours.driver(&[]), ours.rider(&[])];
    ours.wait_offer(&ours.home("rider"));
    ours.json(0, &["ride", "request", "--from", FROM, "--via", STOP, "--to", TO]);
    ours.board(&ours);
    let total = ours.json(0, &["ride", "change", "--to", FARTHER, "--total", "99"])["total"].take();
    ours.json(0, &["ride", "complete"]);
    ours.accept_bill();
    ours.json(0, &["ride", "receipt", "--out", "receipt"]);
    assert_eq!(theirs.json(0, &["verify", &text(&ours.path("receipt"))])["total"], total);
}

#[test]
#[ignore = "builds release 063f4c3; run it with --ignored"]
fn the_app_offers_what_works_with_a_driver_of_063f4c3() {
    phones::play_from("stops.py", &phones::place(), &[], &["an_earlier_driver", &text(&release("063f4c3"))]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "builds release 063f4c3; run it with --ignored"]
async fn release_063f4c3_serves_the_desk() {
    crate::coop::desk::serves_a_call_and_is_told_a_booked_time(&release("063f4c3")).await;
}

#[test]
#[ignore = "builds release 3337542; run it with --ignored"]
fn release_3337542_is_kept_apart_in_both_roles() {
    let release = release("3337542");
    let request = ["ride", "request", "--from", FROM, "--to", TO, "--wait", "3s"];

    let (theirs, ours) = users(&release);
    let _nodes = [theirs.driver(&[]), joins(&ours, "rider", &theirs)];
    let none = ours.json(4, &request);
    assert_eq!((&none["state"], &none["reasons"]["asked"]), (&"no_match".into(), &0.into()), "{none}");
    assert!(theirs.newest(&theirs.home("driver")).is_null());
    doctor_names_the_release(&ours);

    let (theirs, ours) = users(&release);
    let _nodes = [ours.driver(&[]), joins(&theirs, "rider", &ours)];
    theirs.wait_offer(&theirs.home("rider"));
    let none = theirs.json(4, &request);
    assert!(none["reasons"].to_string().contains("unsupported"), "{none}");
    assert!(ours.newest(&ours.home("driver")).is_null());
    doctor_names_the_release(&ours);
}

fn doctor_names_the_release(user: &Place) {
    let (out, err) = texts(&user.run(&["doctor", "--no-mdns"]));
    assert!(out.contains("hailmesh 0.0.0"), "{out}\n{err}");
}

#[test]
#[ignore = "builds release 5c3be22; run it with --ignored"]
fn a_relay_and_a_rider_of_5c3be22_take_part_in_a_chain() {
    let release = release("5c3be22");
    crate::next_ride::serves_a_chain(&users(&release).0, users(&release).0);
}

/// A user of the release and one of this program, in one network.
fn users(release: &Path) -> (Place, Place) {
    let mut theirs = Place::new("releases");
    // The shell drops this program from its arguments.
    theirs.go_through(&["sh", "-c", "shift; exec \"$0\" \"$@\"", &text(release)]);
    (theirs, Place::new("releases"))
}

/// Starts a node that knows the node of another user.
pub(crate) fn joins(user: &Place, role: &str, other: &Place) -> Node {
    let invite = other.json(0, &["invite"]);
    user.node(&[role, "--at", AT, "--bootstrap", invite["invite"].as_str().expect("a line")])
}

pub(crate) fn id(ride: &Value) -> String {
    ride["ride_id"].as_str().expect("an id").to_owned()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "builds release 21a8b44; run it with --ignored"]
async fn release_21a8b44_rides_at_night_and_verifies_all_receipts() {
    crate::coop::periods::night_with_release(&release("21a8b44")).await;
}

/// The program of a released commit: the one that the environment names, or one built under `target/tmp`.
pub(crate) fn release(commit: &str) -> PathBuf {
    let variable = format!("RELEASE_{}", commit.to_uppercase());
    if let Some(program) = std::env::var_os(&variable) {
        let program = PathBuf::from(program);
        assert!(program.is_absolute() && program.is_file(), "{variable} is not the full path of a program");
        return program;
    }
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("release-{commit}"));
    std::fs::create_dir_all(&folder).expect("a folder");
    let (repository, archive) = (Path::new(env!("CARGO_MANIFEST_DIR")).join(".."), folder.join("source.tar"));
    let run = |command: &mut Command| {
        let is_done = command.status().is_ok_and(|status| status.success());
        assert!(is_done, "{command:?} failed: fetch the whole history, or set {variable} to a built program");
    };
    run(Command::new("git").current_dir(repository).args(["archive", "--output", &text(&archive), commit]));
    run(Command::new("tar").current_dir(&folder).args(["-xf", &text(&archive)]));
    let build = ["build", "--locked", "-p", "hailmesh", "--target-dir", "target"];
    // A few rides need neither fast code nor debug information.
    let unoptimised = ["'*'", "hailmesh-market", "hailmesh-sim"]
        .map(|name| format!("--config=profile.dev.package.{name}.opt-level=0"));
    let mut cargo = Command::new(env!("CARGO"));
    run(cargo.current_dir(&folder).env("CARGO_PROFILE_DEV_DEBUG", "0").args(build).args(unoptimised));
    folder.join("target/debug/hailmesh")
}
