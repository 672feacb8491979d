//! The search for a fleet, against one run of that fleet's nodes with a8a16c0. It needs Linux.
//!
//! `RELEASE_A8A16C0` names that program, built with the same profile. `TRIPS` and `MAP` name a week of trips and its town.

use std::process::Command;
use std::time::Instant;

use serde_json::Value;

type Outcome<T> = Result<T, Box<dyn std::error::Error>>;

const RATIO_MAX: f64 = 5.0;

/// The processor time of the ended children, in clock ticks.
fn ticks() -> Outcome<f64> {
    let stat = std::fs::read_to_string("/proc/self/stat")?;
    Ok(stat.split(' ').skip(15).take(2).map(str::parse::<f64>).sum::<Result<_, _>>()?)
}

fn main() -> Outcome<()> {
    let [Ok(released), Ok(trips), Ok(map)] = ["RELEASE_A8A16C0", "TRIPS", "MAP"].map(std::env::var) else {
        println!("skipped: set RELEASE_A8A16C0, TRIPS and MAP");
        return Ok(());
    };
    let run = |program: &str, more: &[&str]| -> Outcome<(Value, [f64; 2])> {
        let begun = Instant::now();
        let before = ticks()?;
        let output = Command::new(program)
            .args(["sim", "run", &trips, "--map", &map, "--json"])
            .args(more)
            .output()?;
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        Ok((serde_json::from_slice(&output.stdout)?, [begun.elapsed().as_secs_f64(), ticks()? - before]))
    };
    let (answer, search) = run(env!("CARGO_BIN_EXE_hailmesh"), &[])?;
    let fleet = answer["runs"][0]["fleet"].to_string();
    let (_, one) = run(&released, &["--policy", "p2p", "--fleet", &fleet])?;
    let [elapsed, processor] = [0, 1].map(|kind| search[kind] / one[kind]);
    println!(
        "{fleet} cars; search against one run: {elapsed:.2} in elapsed time, {processor:.2} in processor time"
    );
    assert!(processor <= RATIO_MAX, "the ratio is above {RATIO_MAX}");
    Ok(())
}
