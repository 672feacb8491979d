//! The program that `cargo demo` runs. `tests/cli/demo.rs` tests its library as `hailmesh demo`.

use std::process::{Command, Output};

fn demo(args: &[&str]) -> Output {
    let home = tempfile::tempdir().unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_hailmesh-demo"));
    command.args(args).env("HAILMESH_HOME", home.path()).env("HAILMESH_DEMO_RIDERS", "1");
    command.output().expect("the program starts")
}

#[test]
fn it_takes_the_flags_and_variables_of_hailmesh_demo() {
    let run = demo(&["--drivers", "2", "--rides", "1", "--json", "--quiet", "--no-mdns"]);
    assert!(run.status.success(), "{run:?}");
    let report: serde_json::Value = serde_json::from_slice(&run.stdout).unwrap();
    assert_eq!([&report["nodes"], &report["receipts_verified"]], [3, 1], "{report}");
    assert_eq!(demo(&["--drivers", "0"]).status.code(), Some(2));
    let help = String::from_utf8(demo(&["--help"]).stdout).unwrap();
    assert!(
        help.starts_with("Take a ride") && help.contains("--home") && !help.contains("--bootstrap"),
        "{help}"
    );
}
