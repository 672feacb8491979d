//! Rules for the modules of a crate: which may import which, and which may know the platform.

use std::collections::{BTreeMap, BTreeSet};

use crate::files::{TextFile, Violations, root, rust_files};

/// The crates that build for a browser too.
const PORTABLE: [&str; 7] = ["account", "api", "net", "node", "region", "rt", "store"];

/// The crates that have import cycles. A crate leaves this list with its last cycle, and none joins it.
const CYCLIC: [&str; 10] = [
    "hailmesh",
    "hailmesh-coop",
    "hailmesh-model",
    "hailmesh-office",
    "hailmesh-region",
    "hailmesh-roads",
    "hailmesh-sim",
    "hailmesh-site",
    "hailmesh-types",
    "hailmesh-wire",
];

/// The path of a module or an item from the root of its crate.
type Path = Vec<String>;
/// For each module, the modules that it imports from.
type Imports = BTreeMap<Path, BTreeSet<Path>>;

#[test]
fn only_a_module_and_its_children_import_each_other() {
    let mut violations = Violations::default();
    for entry in std::fs::read_dir(root().join("crates")).expect("crates/ can be read") {
        let name = entry.expect("an entry").file_name().display().to_string();
        let folder = format!("crates/{name}/src/");
        let found = cycles(&imports(&sources_in(&folder)));
        if !CYCLIC.contains(&name.as_str()) {
            found.iter().for_each(|cycle| violations.add(&folder, 1, format!("an import cycle of {cycle}")));
        } else if found.is_empty() {
            violations.add(&folder, 1, "has no import cycle: remove it from CYCLIC");
        }
    }
    violations.assert_none();
}

#[test]
fn the_files_of_a_side_of_the_market_form_no_cycle() {
    let mut imports = imports(&sources("market"));
    let is_of_side = |module: &Path| module.len() > 1 && ["driver", "rider"].contains(&module[0].as_str());
    imports.values_mut().for_each(|used| used.retain(is_of_side));
    assert_eq!(cycles(&imports), BTreeSet::new());
}

#[test]
fn driver_and_rider_do_not_import_each_other() {
    let imports = imports(&sources("market"));
    let mut violations = Violations::default();
    for (side, other) in [("driver", "rider"), ("rider", "driver")] {
        assert!(imports.contains_key(&[side.to_owned()][..]), "the market has no {side}");
        for (module, used) in imports.iter().filter(|(module, _)| module[0] == side) {
            if used.iter().any(|used| used[0] == other) {
                violations.add(module.join("::"), 1, format!("imports from {other}"));
            }
        }
    }
    violations.assert_none();
}

#[test]
fn sockets_files_and_sql_are_in_folders_named_native() {
    // Most of these compile for a browser, and fail when they run.
    let native = [
        "std::fs",
        "std::env",
        "std::process",
        "std::thread",
        "std::time::Instant",
        "std::time::SystemTime",
        "tokio::fs",
        "tokio::net",
        "tokio::spawn",
        "tokio::time",
        "sqlx",
        "TcpListener",
        "UdpSocket",
    ];
    let mut violations = Violations::default();
    for file in PORTABLE.into_iter().flat_map(sources).filter(|file| !file.path.contains("/native/")) {
        for (number, line) in code(&file) {
            for word in native.iter().filter(|word| line.contains(**word)) {
                violations.add(&file.path, number, format!("{word} belongs in native/"));
            }
        }
    }
    violations.assert_none();
}

#[test]
fn the_root_of_a_crate_alone_asks_for_the_platform() {
    // The exception is a public module that has parts of both kinds.
    let may = |path: &str| path.ends_with("/src/lib.rs") || path == "crates/hailmesh-node/src/config.rs";
    let mut violations = Violations::default();
    for file in PORTABLE.into_iter().flat_map(sources).filter(|file| !may(&file.path)) {
        for (number, _) in code(&file).filter(|(_, line)| line.contains("= \"wasm")) {
            violations.add(&file.path, number, "use `platform`, which lib.rs chooses");
        }
    }
    violations.assert_none();
}

#[test]
fn a_cycle_is_found_through_groups_and_re_exports() {
    let file = |path: &str, text: &str| TextFile { path: format!("c/src/{path}"), text: text.to_owned() };
    let mut files = vec![
        file("lib.rs", "pub use a::{A, child::Child};"),
        file("a/mod.rs", "use self::child::Child;"),
        file("a/child.rs", "use super::A;\nuse crate::{b::{self, B}, c::C};"),
        file("b.rs", "// crate::A"),
    ];
    assert_eq!(cycles(&imports(&files)), BTreeSet::new());
    files[3] = file("b.rs", "fn make() -> crate::A {}");
    assert_eq!(cycles(&imports(&files)), BTreeSet::from(["a, a::child, b".to_owned()]));
}

/// The compiler warns of each use of a deprecated name, so only these files can have one.
#[test]
fn superseded_names_stay_in_compat() {
    // A variant of a released enum holds a superseded type, a `match` lists all variants of that enum, or libp2p has
    // deprecated an event without a successor.
    let holders = [
        "crates/hailmesh-market/src/action.rs",
        "crates/hailmesh-market/src/driver/mod.rs",
        "crates/hailmesh-market/src/rider/mod.rs",
        "crates/hailmesh-node/src/error.rs",
        "crates/hailmesh-net/src/nat/load.rs",
    ];
    let mut violations = Violations::default();
    for file in
        rust_files().iter().filter(|file| !is_compat(&file.path) && !file.path.starts_with("tests/tidy/"))
    {
        for (number, line) in file.lines() {
            if (line.contains("[deprecated") || line.contains("(deprecated"))
                && !holders.contains(&&*file.path)
            {
                violations.add(&file.path, number, "a superseded name belongs in compat");
            }
            let keeps_path = line.starts_with("pub use crate::compat::in_") && line.ends_with("::*;");
            if line.contains("compat::")
                && !keeps_path
                && file.path.contains("/src/")
                && !file.path.ends_with("/src/lib.rs")
            {
                violations.add(&file.path, number, "only lib.rs imports compat");
            }
        }
    }
    violations.assert_none();
}

fn is_compat(path: &str) -> bool {
    path.ends_with("/compat.rs") || path.contains("/compat/")
}

fn sources(name: &str) -> Vec<TextFile> {
    sources_in(&format!("crates/hailmesh-{name}/src/"))
}

fn sources_in(folder: &str) -> Vec<TextFile> {
    let mut files = rust_files();
    files.retain(|file| {
        file.path.starts_with(folder) && !file.path.ends_with("/tests.rs") && !is_compat(&file.path)
    });
    assert!(!files.is_empty(), "{folder} has no sources");
    files
}

/// The numbered lines of a file without comments and unit tests.
fn code(file: &TextFile) -> impl Iterator<Item = (usize, &str)> {
    let lines = file.lines().take_while(|(_, line)| *line != "mod tests {");
    lines.filter(|(_, line)| !line.trim_start().starts_with("//"))
}

fn module_of(file: &TextFile) -> Path {
    let (_, inside) = file.path.split_once("/src/").expect("a source file");
    let parts = inside.trim_end_matches(".rs").split('/');
    parts.filter(|part| !["lib", "mod"].contains(part)).map(str::to_owned).collect()
}

fn imports(files: &[TextFile]) -> Imports {
    let mut named: BTreeMap<Path, Vec<Path>> =
        files.iter().map(|file| (module_of(file), paths_in(file))).collect();
    let exported = named.remove(&Path::new()).expect("a crate has a root");
    let module_at = |path: &Path| {
        let prefixes = (1..=path.len()).rev().map(|length| path[..length].to_vec());
        prefixes.into_iter().find(|prefix| named.contains_key(prefix))
    };
    let home = |path: &Path| {
        module_at(path).or_else(|| module_at(exported.iter().find(|export| export.last() == path.first())?))
    };
    named.iter().map(|(module, paths)| (module.clone(), paths.iter().filter_map(home).collect())).collect()
}

/// Every path with `::` in a file, as if it began at the root of the crate.
fn paths_in(file: &TextFile) -> Vec<Path> {
    let module = module_of(file);
    let text: Vec<&str> = code(file).map(|(_, line)| line).collect();
    let (mut paths, mut groups, mut word) = (Vec::new(), vec![String::new()], String::new());
    for letter in text.join("\n").chars().chain(['\n']) {
        if letter.is_alphanumeric() || "_:".contains(letter) {
            word.push(letter);
            continue;
        }
        let whole = groups.last().cloned().unwrap_or_default() + &std::mem::take(&mut word);
        if whole.contains("::") && !whole.ends_with("::") {
            paths.push(absolute(&module, &whole));
        }
        match letter {
            '{' => groups.push(if whole.ends_with("::") { whole } else { String::new() }),
            '}' => drop(groups.pop()),
            _ => {}
        }
    }
    paths
}

fn absolute(module: &Path, written: &str) -> Path {
    let mut path = module.clone();
    for part in written.split("::") {
        match part {
            "crate" => path.clear(),
            "super" => drop(path.pop()),
            "self" => {}
            _ => path.push(part.to_owned()),
        }
    }
    path
}

/// The groups of modules that import each other, unless one of them contains all the others.
fn cycles(imports: &Imports) -> BTreeSet<String> {
    let reached: BTreeMap<_, _> = imports.keys().map(|module| (module, reachable(imports, module))).collect();
    let groups = reached.iter().map(|(module, others)| {
        others.iter().filter(|other| reached[**other].contains(module)).collect::<Vec<_>>()
    });
    groups
        .filter(|group| !group.iter().all(|member| member.starts_with(group[0])))
        .map(|group| group.iter().map(|module| module.join("::")).collect::<Vec<_>>().join(", "))
        .collect()
}

fn reachable<'a>(imports: &'a Imports, start: &'a Path) -> BTreeSet<&'a Path> {
    let (mut seen, mut waiting) = (BTreeSet::new(), vec![start]);
    while let Some(module) = waiting.pop() {
        if seen.insert(module) {
            waiting.extend(&imports[module]);
        }
    }
    seen
}
