//! Rules for the dependencies of the crates, and packages that may exist only once.

use std::collections::{BTreeMap, BTreeSet};

use cargo_metadata::{DependencyKind, Metadata, MetadataCommand, PackageId};

use crate::files::{TextFile, Violations, root, text_file};

/// Each crate, and the crates of the workspace that it may use.
const DIRECTION: &[(&str, &[&str])] = &[
    ("hailmesh-types", &[]),
    ("hailmesh-wire", &["hailmesh-types"]),
    ("hailmesh-market", &["hailmesh-wire", "hailmesh-types"]),
    ("hailmesh-migrations", &[]),
    ("hailmesh-store", &["hailmesh-market", "hailmesh-migrations", "hailmesh-wire", "hailmesh-types"]),
    ("hailmesh-order", &["hailmesh-market", "hailmesh-wire", "hailmesh-types"]),
    ("hailmesh-coop", &["hailmesh-market", "hailmesh-order", "hailmesh-wire", "hailmesh-types"]),
    (
        "hailmesh-office",
        &[
            "hailmesh-account",
            "hailmesh-api",
            "hailmesh-app",
            "hailmesh-coop",
            "hailmesh-migrations",
            "hailmesh-node",
            "hailmesh-order",
            "hailmesh-region",
            "hailmesh-site",
            "hailmesh-terminal",
            "hailmesh-wire",
            "hailmesh-types",
        ],
    ),
    ("hailmesh-rt", &[]),
    ("hailmesh-net", &["hailmesh-rt", "hailmesh-wire", "hailmesh-types"]),
    (
        "hailmesh-node",
        &[
            "hailmesh-net",
            "hailmesh-store",
            "hailmesh-rt",
            "hailmesh-roads",
            "hailmesh-market",
            "hailmesh-wire",
            "hailmesh-types",
        ],
    ),
    ("hailmesh-osm", &[]),
    ("hailmesh-pay", &["hailmesh-types"]),
    ("hailmesh-places", &["hailmesh-types"]),
    ("hailmesh-roads", &["hailmesh-market", "hailmesh-osm", "hailmesh-types"]),
    (
        "hailmesh-region",
        &["hailmesh-osm", "hailmesh-places", "hailmesh-roads", "hailmesh-rt", "hailmesh-types"],
    ),
    (
        "hailmesh-account",
        &[
            "hailmesh-coop",
            "hailmesh-node",
            "hailmesh-order",
            "hailmesh-pay",
            "hailmesh-region",
            "hailmesh-rt",
            "hailmesh-types",
        ],
    ),
    ("hailmesh-app", &[]),
    (
        "hailmesh-api",
        &[
            "hailmesh-account",
            "hailmesh-app",
            "hailmesh-coop",
            "hailmesh-node",
            "hailmesh-pay",
            "hailmesh-region",
            "hailmesh-rt",
            "hailmesh-types",
        ],
    ),
    (
        "hailmesh-web",
        &[
            "hailmesh-account",
            "hailmesh-api",
            "hailmesh-coop",
            "hailmesh-node",
            "hailmesh-region",
            "hailmesh-rt",
            "hailmesh-store",
            "hailmesh-types",
        ],
    ),
    (
        "hailmesh-site",
        &[
            "hailmesh-api",
            "hailmesh-coop",
            "hailmesh-listener",
            "hailmesh-net",
            "hailmesh-node",
            "hailmesh-region",
            "hailmesh-types",
        ],
    ),
    ("hailmesh-listener", &["hailmesh-api", "hailmesh-net"]),
    ("hailmesh-terminal", &["hailmesh-api", "hailmesh-node", "hailmesh-rt", "hailmesh-types"]),
    ("hailmesh-town", &["hailmesh-osm", "hailmesh-types"]),
    (
        "hailmesh-demo",
        &[
            "hailmesh-account",
            "hailmesh-api",
            "hailmesh-listener",
            "hailmesh-market",
            "hailmesh-net",
            "hailmesh-node",
            "hailmesh-region",
            "hailmesh-roads",
            "hailmesh-terminal",
            "hailmesh-town",
            "hailmesh-types",
            "hailmesh-wire",
        ],
    ),
    (
        "hailmesh-sim",
        &[
            "hailmesh-market",
            "hailmesh-order",
            "hailmesh-osm",
            "hailmesh-roads",
            "hailmesh-town",
            "hailmesh-wire",
            "hailmesh-types",
        ],
    ),
    (
        "hailmesh-sim-tools",
        &[
            "hailmesh-coop",
            "hailmesh-market",
            "hailmesh-order",
            "hailmesh-roads",
            "hailmesh-sim",
            "hailmesh-wire",
            "hailmesh-types",
        ],
    ),
    (
        "hailmesh-sdk",
        &[
            "hailmesh-account",
            "hailmesh-coop",
            "hailmesh-market",
            "hailmesh-node",
            "hailmesh-region",
            "hailmesh-rt",
            "hailmesh-sim",
            "hailmesh-types",
        ],
    ),
    ("hailmesh-model", &["hailmesh-market", "hailmesh-wire", "hailmesh-types"]),
    (
        "hailmesh-fuzz",
        &[
            "hailmesh-sim",
            "hailmesh-sim-tools",
            "hailmesh-market",
            "hailmesh-pay",
            "hailmesh-wire",
            "hailmesh-types",
        ],
    ),
    (
        "hailmesh",
        &[
            "hailmesh-account",
            "hailmesh-api",
            "hailmesh-coop",
            "hailmesh-demo",
            "hailmesh-listener",
            "hailmesh-office",
            "hailmesh-market",
            "hailmesh-net",
            "hailmesh-node",
            "hailmesh-order",
            "hailmesh-pay",
            "hailmesh-region",
            "hailmesh-roads",
            "hailmesh-rt",
            "hailmesh-sdk",
            "hailmesh-sim",
            "hailmesh-sim-tools",
            "hailmesh-site",
            "hailmesh-store",
            "hailmesh-terminal",
            "hailmesh-town",
            "hailmesh-types",
            "hailmesh-wire",
        ],
    ),
];

/// The crates without a clock, a network and a database.
const PURE: [&str; 11] = [
    "hailmesh-coop",
    "hailmesh-order",
    "hailmesh-types",
    "hailmesh-wire",
    "hailmesh-market",
    "hailmesh-pay",
    "hailmesh-places",
    "hailmesh-roads",
    "hailmesh-sim",
    "hailmesh-sim-tools",
    "hailmesh-town",
];

/// Packages that a pure crate must not use through any path of normal or build
/// dependencies. A `*` at the end matches any rest.
const IMPURE: [&str; 10] = [
    "tokio",
    "tokio-*",
    "libp2p",
    "libp2p-*",
    "sqlx",
    "sqlx-*",
    "libsqlite3-sys",
    "axum",
    "axum-*",
    "reqwest",
];

/// Packages that a build may contain only once: a second copy means two key types, two
/// metric registries, two TLS providers, or a link error.
const SINGLE: [&str; 5] = ["ed25519-dalek", "prometheus-client", "axum", "rustls", "libsqlite3-sys"];

/// The packages of tests, which may use everything.
const TESTS: [&str; 2] = ["hailmesh-tests", "hailmesh-core-tests"];

#[test]
fn our_crates_depend_on_each_other_only_in_one_direction() {
    let metadata = metadata();
    let allowed: BTreeMap<&str, &[&str]> = DIRECTION.iter().copied().collect();
    let ours: BTreeSet<&str> =
        metadata.workspace_packages().iter().map(|package| package.name.as_str()).collect();
    let mut violations = Violations::default();
    for package in metadata.workspace_packages() {
        let name = package.name.as_str();
        if TESTS.contains(&name) {
            continue;
        }
        let manifest = manifest_of(&metadata, name);
        let Some(may) = allowed.get(name) else {
            violations.add(&manifest.path, 1, format!("{name} is missing in DIRECTION"));
            continue;
        };
        for dependency in &package.dependencies {
            let target = dependency.name.as_str();
            let exempt = dependency.kind == DependencyKind::Development || !ours.contains(target);
            if !exempt && !may.contains(&target) {
                let line = manifest.line_where(|line| names_dependency(line, target));
                violations.add(&manifest.path, line, format!("{name} must not depend on {target}"));
            }
        }
    }
    violations.assert_none();
}

#[test]
fn pure_crates_reach_no_network_no_runtime_and_no_database() {
    let metadata = metadata();
    let mut violations = Violations::default();
    let mut seen = 0;
    for package in metadata.workspace_packages() {
        let name = package.name.as_str();
        if !PURE.contains(&name) {
            continue;
        }
        seen += 1;
        let manifest = manifest_of(&metadata, name);
        for path in impure_paths(&metadata, &package.id) {
            let first = path.get(1).map_or("", String::as_str).to_owned();
            let line = manifest.line_where(|line| names_dependency(line, &first));
            violations.add(&manifest.path, line, format!("a pure crate reaches {}", path.join(" -> ")));
        }
    }
    assert!(seen >= 3, "found only {seen} of the pure crates {PURE:?}");
    violations.assert_none();
}

#[test]
fn the_sdk_with_only_the_simulator_is_pure() {
    let args = "tree --locked -p hailmesh-sdk --no-default-features --features sim -e no-dev --prefix none";
    let tree = std::process::Command::new(env!("CARGO")).args(args.split(' ')).current_dir(root()).output();
    let tree = tree.expect("cargo can be run");
    let text = String::from_utf8_lossy(&tree.stdout);
    assert!(text.contains("hailmesh-sim "), "{tree:?}");
    assert_eq!(text.lines().filter_map(|line| line.split(' ').next()).find(|name| is_impure(name)), None);
}

#[test]
fn the_account_uses_no_http_library() {
    let metadata = metadata();
    let manifest = manifest_of(&metadata, "hailmesh-account");
    let mut violations = Violations::default();
    for (number, line) in manifest.lines() {
        if ["axum", "http", "hyper", "reqwest", "tower", "utoipa"].iter().any(|name| line.starts_with(name)) {
            violations.add(
                &manifest.path,
                number,
                "HTTP belongs in hailmesh-api, or behind `OfficeTransport`",
            );
        }
    }
    violations.assert_none();
}

#[test]
fn packages_that_must_be_single_are_single() {
    let lock = text_file("Cargo.lock");
    let mut violations = Violations::default();
    for name in SINGLE {
        let entry = format!("name = \"{name}\"");
        let lines: Vec<usize> =
            lock.lines().filter(|(_, line)| *line == entry).map(|(number, _)| number).collect();
        match lines.as_slice() {
            [_] => {}
            [] => violations.add("Cargo.lock", 1, format!("{name} is not there at all")),
            [_, others @ ..] => {
                for line in others {
                    violations.add("Cargo.lock", *line, format!("a second copy of {name}"));
                }
            }
        }
    }
    violations.assert_none();
}

#[test]
fn every_manifest_inherits_the_lints_and_the_toolchain_of_the_workspace() {
    let metadata = metadata();
    let mut violations = Violations::default();
    for package in metadata.workspace_packages() {
        let manifest = manifest_of(&metadata, package.name.as_str());
        let lints = manifest.lines().any(|(_, line)| line.trim() == "[lints]")
            && manifest.text.split("[lints]").nth(1).is_some_and(|rest| {
                rest.lines().map(str::trim).find(|line| !line.is_empty()) == Some("workspace = true")
            });
        if !lints {
            violations.add(&manifest.path, 1, "needs the section [lints] with workspace = true");
        }
        for key in ["edition", "rust-version", "license"] {
            let wanted = format!("{key}.workspace = true");
            if !manifest.lines().any(|(_, line)| line.trim() == wanted) {
                violations.add(&manifest.path, 1, format!("needs the line {wanted}"));
            }
        }
    }
    violations.assert_none();
}

#[test]
fn a_crate_has_one_test_program() {
    // Cargo compiles and links each program by itself, and runs one after the other.
    let metadata = metadata();
    let mut violations = Violations::default();
    for package in
        metadata.workspace_packages().into_iter().filter(|package| !TESTS.contains(&package.name.as_str()))
    {
        let programs = package.targets.iter().filter(|target| target.is_test());
        let names: Vec<&str> = programs.map(|target| target.name.as_str()).collect();
        if names.len() > 1 {
            let what = format!("the test programs {names:?} must be modules of one");
            violations.add(format!("crates/{}/tests", package.name), 1, what);
        }
    }
    violations.assert_none();
}

#[test]
fn the_tests_of_optimised_crates_are_in_an_unoptimised_package() {
    let metadata = metadata();
    let packages = metadata.workspace_packages();
    let hosts = packages.iter().filter(|package| TESTS.contains(&package.name.as_str()));
    let programs: Vec<&String> =
        hosts.flat_map(|package| &package.targets).map(|target| &target.name).collect();
    let workspace = text_file("Cargo.toml");
    let profile = workspace.lines().skip_while(|(_, line)| *line != "[profile.dev.package]").skip(1);
    let mut violations = Violations::default();
    for (number, line) in profile.take_while(|(_, line)| !line.starts_with('[')) {
        // The model check spends its time in generic code that its tests instantiate.
        let optimised = packages.iter().find(|package| names_dependency(line, &package.name));
        let Some(package) = optimised.filter(|package| package.name != "hailmesh-model") else { continue };
        let units = format!("{}-units", package.name.trim_start_matches("hailmesh-"));
        if package.targets.iter().any(|target| target.test) || !programs.contains(&&units) {
            violations.add(
                "Cargo.toml",
                number,
                format!("the tests of {} belong in tests/core or tests", package.name),
            );
        }
    }
    violations.assert_none();
}

#[test]
fn pure_crates_ban_the_clock_the_environment_and_hash_maps() {
    let metadata = metadata();
    let bans = [
        "std::time::Instant::now",
        "std::time::SystemTime::now",
        "std::env::var",
        "std::fs::read",
        "std::collections::HashMap",
    ];
    let mut violations = Violations::default();
    for package in metadata.workspace_packages() {
        if !PURE.contains(&package.name.as_str()) {
            continue;
        }
        let path = format!("crates/{}/clippy.toml", package.name);
        let clippy = text_file(&path);
        for ban in bans {
            if !clippy.text.contains(&format!("path = \"{ban}\"")) {
                violations.add(&path, 1, format!("must ban {ban}"));
            }
        }
    }
    violations.assert_none();
}

fn metadata() -> Metadata {
    let mut command = MetadataCommand::new();
    command.manifest_path(root().join("Cargo.toml"));
    // The lock file fixes the versions; resolving for this platform only needs no package
    // that the build has not downloaded.
    command.other_options(["--locked".to_owned(), "--filter-platform".to_owned(), host()]);
    command.exec().unwrap_or_else(|error| panic!("cargo metadata --locked: {error}"))
}

/// The target triple of this machine, from the compiler.
fn host() -> String {
    let compiler = std::env::var_os("RUSTC").unwrap_or_else(|| "rustc".into());
    let answer = std::process::Command::new(compiler).arg("-vV").output().expect("rustc can be run");
    let text = String::from_utf8(answer.stdout).expect("rustc prints UTF-8");
    let line = text.lines().find_map(|line| line.strip_prefix("host: "));
    line.unwrap_or_else(|| panic!("rustc -vV names no host: {text}")).to_owned()
}

fn manifest_of(metadata: &Metadata, name: &str) -> TextFile {
    let package = metadata.workspace_packages().into_iter().find(|package| package.name.as_str() == name);
    let package = package.unwrap_or_else(|| panic!("{name} is no workspace member"));
    let root = metadata.workspace_root.as_std_path();
    let inside =
        package.manifest_path.as_std_path().strip_prefix(root).expect("members lie in the workspace");
    text_file(&inside.to_string_lossy())
}

/// Whether a line of a manifest declares this dependency (`name = …`, `name.workspace = …`).
fn names_dependency(line: &str, name: &str) -> bool {
    line.trim_start().strip_prefix(name).is_some_and(|rest| rest.starts_with([' ', '.', '=']))
}

fn is_impure(name: &str) -> bool {
    IMPURE.iter().any(|banned| match banned.strip_suffix('*') {
        Some(prefix) => name.starts_with(prefix),
        None => name == *banned,
    })
}

/// For every reachable impure package the shortest path to it, as names.
fn impure_paths(metadata: &Metadata, start: &PackageId) -> Vec<Vec<String>> {
    let resolve = metadata.resolve.as_ref().expect("cargo metadata resolves");
    let nodes: BTreeMap<&PackageId, _> = resolve.nodes.iter().map(|node| (&node.id, node)).collect();
    let mut came_from: BTreeMap<&PackageId, Option<&PackageId>> = BTreeMap::from([(start, None)]);
    let mut waiting = std::collections::VecDeque::from([start]);
    let mut paths = Vec::new();
    while let Some(id) = waiting.pop_front() {
        let name = metadata[id].name.as_str();
        if is_impure(name) {
            let mut path = vec![name.to_owned()];
            let mut step = id;
            while let Some(Some(before)) = came_from.get(step) {
                path.push(metadata[*before].name.to_string());
                step = before;
            }
            path.reverse();
            paths.push(path);
            continue; // what lies behind it is its business
        }
        for dependency in &nodes[id].deps {
            let counts = dependency.dep_kinds.iter().any(|kind| kind.kind != DependencyKind::Development);
            if counts && !came_from.contains_key(&dependency.pkg) {
                came_from.insert(&dependency.pkg, Some(id));
                waiting.push_back(&dependency.pkg);
            }
        }
    }
    paths
}

#[test]
fn the_walk_finds_what_is_there() {
    // The node crate may use the network. If the search did not find that, it would not
    // find it for a pure crate either.
    let metadata = metadata();
    let node = metadata.workspace_packages().into_iter().find(|package| package.name == "hailmesh-node");
    let paths = impure_paths(&metadata, &node.expect("hailmesh-node is a member").id);
    let ends: BTreeSet<&str> = paths.iter().filter_map(|path| path.last()).map(String::as_str).collect();
    assert!(ends.contains("tokio") && ends.contains("libp2p") && ends.contains("sqlx"), "{ends:?}");
    assert!(names_dependency("tokio.workspace = true", "tokio"));
    assert!(!names_dependency("tokio-util.workspace = true", "tokio"));
}
