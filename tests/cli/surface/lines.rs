//! Runs the command lines that releases took. Their help alone does not show a value or a combination that is newly
//! refused.

use std::fs;

use super::{RELEASES, root};
use crate::process::{Place, texts};

const TOWN: &str =
    "name = 'town'\n[grid]\nblocks_x = 6\nblocks_y = 6\nvehicles = 3\nriders_per_hour = 60\nhours = 0.05\n";

/// Each line of `tests/released/COMMIT/lines.txt` ended with 0 in that release, in a folder with this `town.toml`.
#[test]
fn released_command_lines_run() {
    let files = RELEASES
        .map(|commit| fs::read_to_string(root().join("tests/released").join(commit).join("lines.txt")));
    let files: Vec<String> = files.into_iter().flatten().collect();
    assert!(files.len() >= 2, "the last two releases have such lines");
    for lines in files {
        let place = Place::new("released-lines");
        fs::write(place.path("town.toml"), TOWN).expect("written");
        for line in lines.lines() {
            let (variables, arguments) = line.split_once("hailmesh ").expect("a command line");
            let mut command = place.command(&arguments.split(' ').collect::<Vec<_>>());
            command.envs(variables.split_whitespace().filter_map(|variable| variable.split_once('=')));
            let output = crate::process::finish(command);
            assert!(output.status.success(), "{line}\n{}", texts(&output).1);
        }
    }
}

#[test]
fn every_flag_without_effect_gets_a_warning() {
    let place = Place::new("ignored-flags");
    fs::write(place.path("town.toml"), TOWN).expect("written");
    let warnings = |flags: &[&str]| place.refused(0, &[&["sim", "run", "town.toml"], flags].concat());
    let said = warnings(&["--policy=batched:5", "--loss=0", "--keep-car"]);
    assert!(
        said.contains("warning: --loss is ignored") && said.contains("warning: --keep-car is ignored"),
        "{said}"
    );
    assert!(
        warnings(&["--policy=p2p", "--preset=co-op", "--offer-to=3"])
            .contains("warning: --offer-to is ignored")
    );
    assert!(!warnings(&["--policy=p2p,batched:5", "--loss=0"]).contains("ignored"));
}
