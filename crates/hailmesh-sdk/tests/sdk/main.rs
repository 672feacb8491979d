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

fn read(file: &str) -> std::io::Result<String> {
    std::fs::read_to_string(format!("{}/../../{file}", env!("CARGO_MANIFEST_DIR")))
}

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
    assert!(read("README.md")?.contains(include_str!("readme.rs")));
    assert!(read("docs/building.md")?.contains(include_str!("readme.rs")));
    assert!(read("docs/building.md")?.contains(include_str!("../../examples/ride.rs")));
    Ok(())
}

#[test]
fn the_readmes_city_prints_its_seeds_and_the_result_that_the_readme_shows() -> Outcome {
    let run =
        std::process::Command::new(std::env::current_exe()?).args(["readme::", "--nocapture"]).output()?;
    let printed = String::from_utf8(run.stdout)?;
    assert!(printed.contains("city: seed 1, demand seed "), "{printed}");
    let result = printed.lines().find(|line| line.starts_with("served: ")).ok_or("no result")?;
    assert!(read("README.md")?.contains(&format!("`{result}`")), "the README must show `{result}`");
    Ok(())
}
