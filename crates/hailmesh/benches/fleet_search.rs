//! The search for a fleet, against its minimum fleet.
//!
//! `TRIPS` and `MAP` name a week of trips and its town.

use std::process::Command;
use std::time::Instant;

use serde_json::Value;

type Outcome<T> = Result<T, Box<dyn std::error::Error>>;

const MINIMUM_FLEET_SHARE_MAX: f64 = 0.1;

fn main() -> Outcome<()> {
    let [Ok(trips), Ok(map)] = ["TRIPS", "MAP"].map(std::env::var) else {
        println!("skipped: set TRIPS and MAP");
        return Ok(());
    };
    let begun = Instant::now();
    let output = Command::new(env!("CARGO_BIN_EXE_hailmesh"))
        .args(["sim", "run", &trips, "--map", &map, "--json"])
        .output()?;
    let elapsed_s = begun.elapsed().as_secs_f64();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let answer: Value = serde_json::from_slice(&output.stdout)?;
    let minimum_s = answer["minimum_fleet_wall_s"].as_f64().ok_or("the search has no minimum fleet")?;
    let share = minimum_s / (elapsed_s - minimum_s);
    println!("the minimum fleet adds {share:.4} to the search");
    assert!(share <= MINIMUM_FLEET_SHARE_MAX, "the share is above {MINIMUM_FLEET_SHARE_MAX}");
    Ok(())
}
