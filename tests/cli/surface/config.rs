//! Configuration keys: the program accepts a file that sets every key of a release, and
//! `config init` still names each.

use std::collections::BTreeSet;
use std::fs;

use super::assert_kept;
use crate::process::{Place, text, texts};

#[test]
fn released_configuration_keys_are_kept() {
    let place = Place::new("surface");
    let home = text(&place.path("new"));
    place.json(0, &["--home", &home, "config", "init"]);
    let all = every_key_set(&fs::read_to_string(place.path("new/config.toml")).expect("the new file"));
    let faults = |released: &str| {
        let mut faults: Vec<String> =
            keys(released).difference(&keys(&all)).map(|key| format!("`config init` lacks {key}")).collect();
        let file = place.path("released.toml");
        fs::write(&file, released).expect("a folder of ours");
        let checked =
            place.run(&["--home", &text(&place.path("none")), "--config", &text(&file), "config", "check"]);
        if !checked.status.success() {
            faults.push(texts(&checked).1);
        }
        faults
    };
    assert_kept("config.toml", || all.clone(), faults);
}

/// A file of `config init` without its explanations, and with its examples in force.
fn every_key_set(template: &str) -> String {
    let lines = template.lines().map(|line| line.trim_start_matches(['#', ' ']));
    lines.filter(|line| section(line).or(key(line)).is_some()).flat_map(|line| [line, "\n"]).collect()
}

fn keys(file: &str) -> BTreeSet<String> {
    let mut inside = "";
    let mut keys = BTreeSet::new();
    for line in file.lines() {
        inside = section(line).unwrap_or(inside);
        keys.extend(key(line).map(|key| format!("{inside}.{key}")));
    }
    keys
}

fn section(line: &str) -> Option<&str> {
    line.strip_prefix('[')?.strip_suffix(']')
}

fn key(line: &str) -> Option<&str> {
    let (key, _) = line.split_once(" = ")?;
    key.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '_').then_some(key)
}
