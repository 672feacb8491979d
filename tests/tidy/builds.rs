//! Rules that keep a newcomer's first builds short.

use std::collections::{BTreeMap, BTreeSet};
use std::process::Command;

use crate::files::{root, text_file};

/// A package with its version, and the features with which it is built.
type Unit = (String, String);

#[test]
fn the_demo_and_the_sdk_compile_few_crates() {
    let sdk =
        |feature| units("hailmesh-sdk", &["-p", "hailmesh-sdk", "--no-default-features", "-F", feature]);
    for (build, units, limit) in [
        ("cargo demo", units_of_alias("demo"), 451),
        ("the SDK with `sim`", sdk("sim"), 140),
        ("the SDK with `node`", sdk("node"), 395),
    ] {
        let packages: BTreeSet<String> = units.into_iter().map(|(package, _)| package).collect();
        assert!(
            packages.len() <= limit,
            "{build} compiles {} crates, over {limit}: {packages:#?}",
            packages.len()
        );
    }
}

#[test]
fn cargo_node_reuses_the_whole_build_of_the_demo() {
    assert_eq!(option_of_alias("demo", "--profile"), option_of_alias("node", "--profile"));
    let of_node = units_of_alias("node");
    let rebuilt: Vec<Unit> =
        units_of_alias("demo").into_iter().filter(|unit| !of_node.contains(unit)).collect();
    assert!(rebuilt.is_empty(), "`cargo node` selects other features than `cargo demo` for {rebuilt:#?}");
}

#[test]
fn the_tests_of_the_core_compile_no_tools_and_no_nodes() {
    let package = option_of_alias("test-core", "-p").expect("the alias names a package");
    let units = units(&package, &["-p", &package, "-e", "dev"]);
    let has = |name: &str| units.iter().any(|(package, _)| package.split(' ').next() == Some(name));
    assert!(has("hailmesh-sim") && !has("hailmesh-sim-tools") && !has("tokio"), "{units:#?}");
}

/// The value of an option in an alias of `.cargo/config.toml`.
fn option_of_alias(alias: &str, option: &str) -> Option<String> {
    let config = text_file(".cargo/config.toml");
    let start = format!("{alias} = ");
    let command = config.lines().find_map(|(_, line)| line.strip_prefix(&start)).expect("the alias exists");
    command.trim_matches('"').split(' ').skip_while(|word| *word != option).nth(1).map(str::to_owned)
}

/// What an alias compiles for its program, which has the name of its package.
fn units_of_alias(alias: &str) -> BTreeSet<Unit> {
    match option_of_alias(alias, "-p") {
        Some(package) => units(&package, &["-p", &package]),
        None => units(&option_of_alias(alias, "--bin").expect("the alias names a program"), &["--workspace"]),
    }
}

/// A package and all that it needs, with the features that these arguments of Cargo select.
fn units(package: &str, selection: &[&str]) -> BTreeSet<Unit> {
    let mut command = Command::new(env!("CARGO"));
    command.args(["tree", "--locked", "-e", "normal,build", "--prefix", "depth", "--format", "|{p}|{f}|"]);
    let tree = command.args(selection).current_dir(root()).output().expect("cargo can be run");
    assert!(tree.status.success(), "{tree:?}");
    // Cargo lists the dependencies of a unit only once, perhaps below another package.
    let mut needs: BTreeMap<Unit, Vec<Unit>> = BTreeMap::new();
    let mut path: Vec<Unit> = Vec::new();
    for line in String::from_utf8_lossy(&tree.stdout).lines() {
        let [depth, package, features, _] = line.split('|').collect::<Vec<_>>()[..] else { continue };
        let unit = (package.to_owned(), features.to_owned());
        path.truncate(depth.parse().expect("a depth"));
        if let Some(parent) = path.last() {
            needs.entry(parent.clone()).or_default().push(unit.clone());
        }
        path.push(unit);
    }
    let mut waiting: Vec<&Unit> =
        needs.keys().filter(|(name, _)| name.split(' ').next() == Some(package)).collect();
    assert!(!waiting.is_empty(), "{package} is not in the tree");
    let mut found = BTreeSet::new();
    while let Some(unit) = waiting.pop() {
        if found.insert(unit.clone()) {
            waiting.extend(needs.get(unit).into_iter().flatten());
        }
    }
    found
}
