//! The crate as a program uses it. The test of a co-op's link is in `tests/cli/coop`, which has an office.

#[path = "../../examples/dispatcher.rs"]
mod dispatcher;
#[path = "../../examples/fleet.rs"]
mod fleet;
mod nodes;
mod readme;
#[path = "../../examples/ride.rs"]
mod ride;
#[path = "../../examples/surge.rs"]
mod surge;

type Outcome = Result<(), Box<dyn std::error::Error>>;

#[test]
fn the_ride_runs_in_twenty_lines() -> Outcome {
    assert!(include_str!("../../examples/ride.rs").lines().count() <= 20);
    ride::main()
}

#[test]
fn the_fleet_runs() -> Outcome {
    fleet::main()
}

#[test]
fn the_surge_runs() -> Outcome {
    surge::main()
}

#[test]
fn the_dispatcher_runs() {
    dispatcher::main();
}

#[test]
fn the_documents_show_the_code_that_runs() -> Outcome {
    let read = |file| std::fs::read_to_string(format!("{}/../../{file}", env!("CARGO_MANIFEST_DIR")));
    assert!(read("README.md")?.contains(include_str!("readme.rs")));
    assert!(read("docs/building.md")?.contains(include_str!("readme.rs")));
    assert!(read("docs/building.md")?.contains(include_str!("../../examples/ride.rs")));
    Ok(())
}
