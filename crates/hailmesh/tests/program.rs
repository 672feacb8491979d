//! The program itself: what it prints without any node. More about real processes is in the
//! package of the tests that span crates; this one makes cargo build the program for them.

use std::process::{Command, Output};

fn hailmesh(args: &[&str]) -> Output {
    let mut command = Command::new(env!("CARGO_BIN_EXE_hailmesh"));
    command.args(args).env_remove("HAILMESH_HOME");
    command.output().expect("the program starts")
}

#[test]
fn help_goes_to_stdout_and_errors_to_stderr() {
    let help = hailmesh(&["--help"]);
    let text = String::from_utf8(help.stdout).unwrap();
    assert!(help.status.success());
    for heading in ["RUN A NODE", "USE A RUNNING NODE", "TRY AND TEST", "MANAGE"] {
        assert!(text.contains(heading), "{text}");
    }
    let wrong = hailmesh(&["drive"]);
    assert_eq!(wrong.status.code(), Some(2));
    assert!(wrong.stdout.is_empty() && String::from_utf8_lossy(&wrong.stderr).contains("driver"));
}

#[test]
fn help_begins_with_the_demo_and_lists_node_options_only_where_they_apply() {
    let overview = help(&[]);
    let commands = overview.lines().filter_map(|line| line.strip_prefix("  ")?.split(' ').next());
    assert_eq!(commands.take(3).collect::<Vec<_>>(), ["demo", "driver", "rider"]);
    let lists_options = |args: &[&str]| help(args).contains("--bootstrap <MULTIADDR>");
    for args in
        [&["driver"][..], &["rider"], &["relay"], &["doctor"], &["coop", "serve"], &["config", "show"]]
    {
        assert!(lists_options(args), "{args:?}");
    }
    for args in [&[][..], &["demo"], &["app"], &["ride", "request"], &["coop", "members"], &["sim", "run"]] {
        assert!(!lists_options(args), "{args:?}");
    }
}

fn help(args: &[&str]) -> String {
    String::from_utf8(hailmesh(&[args, &["--help"]].concat()).stdout).unwrap()
}

#[test]
fn the_help_of_sim_run_is_compact_and_begins_with_the_scenario() {
    let text = help(&["sim", "run"]);
    assert!(text.lines().count() < 340, "{text}");
    assert!(text.contains("\n\nArguments:\n  <SCENARIO>"), "{text}");
    assert!(text.contains("\n\nOptions:\n      --fleet"), "{text}");
    assert!(text.contains("[possible values: seconds, minutes, hours, days, clock]"), "{text}");
}

#[test]
fn the_first_commands_of_a_user_have_examples() {
    for args in [&["driver"][..], &["rider"], &["ride", "request"]] {
        let text = help(args);
        let examples = text.split_once("\nExamples:\n").expect(&text).1;
        assert!(examples.contains(&format!("  hailmesh {}", args.join(" "))), "{text}");
    }
}

#[test]
fn inspect_lists_the_one_node_option_that_it_reads() {
    let text = help(&["inspect"]);
    assert!(text.contains("--network <NAME>") && !text.contains("--bootstrap"), "{text}");
}

#[test]
fn node_options_count_before_and_after_any_command() {
    let home = tempfile::tempdir().unwrap();
    let home = home.path().to_str().unwrap();
    let options = ["--network", "elsewhere", "--no-mdns"];
    for position in 0..=2 {
        let command = ["config", "show"];
        let shown =
            hailmesh(&[&["--home", home], &command[..position], &options, &command[position..]].concat());
        assert!(String::from_utf8_lossy(&shown.stdout).contains("elsewhere"), "at {position}: {shown:?}");
    }
    assert!(hailmesh(&[&["completions", "bash"], &options[..]].concat()).status.success());
}

#[test]
fn a_small_demo_ends_by_itself_and_every_receipt_holds() {
    let demo =
        hailmesh(&["demo", "--drivers", "4", "--riders", "2", "--rides", "4", "--seed", "7", "--json"]);
    let errors = String::from_utf8_lossy(&demo.stderr);
    assert!(demo.status.success(), "{errors}");
    let report: serde_json::Value = serde_json::from_slice(&demo.stdout).unwrap();
    assert_eq!(report["nodes"], 6);
    assert_eq!(report["rides_completed"], 4, "{report}");
    assert_eq!(report["receipts_verified"], 4, "{report}");
    assert_eq!(report["double_bookings"], 0, "{report}");
    assert!(report["rides_settled"].as_u64() >= Some(4));
    assert!(report["settle_ms"]["p50"].as_f64() > Some(0.0), "{report}");
    assert!(report["gossip"]["messages"].as_u64() > Some(0), "{report}");
    assert!(report["gossip"]["bytes_per_node_s"].as_f64() > Some(0.0), "{report}");
    assert!(report["gossip"]["delivery_ms"]["p99"].is_f64() && report["wall_s"].is_f64());
}
