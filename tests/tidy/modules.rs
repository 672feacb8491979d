//! Rules for the modules of a crate: which may import which, and which may know the platform.

use std::collections::{BTreeMap, BTreeSet};

use crate::files::{TextFile, Violations, crate_names, rust_files, text_file};

/// The crates that build for a browser too.
const PORTABLE: [&str; 7] = ["account", "api", "net", "node", "region", "rt", "store"];

/// The import cycles: the crate, the first module, and the number of modules. A number only falls, and no row is added.
const CYCLES: [(&str, &str, usize); 16] = [
    ("hailmesh", "cli::sim", 8),
    ("hailmesh", "commands::coop", 13),
    ("hailmesh", "commands::sim::compare", 9),
    ("hailmesh-demo", "city", 4),
    ("hailmesh-market", "ride::agreement", 4),
    ("hailmesh-office", "bookings", 12),
    ("hailmesh-roads", "router", 4),
    ("hailmesh-sdk", "nodes::builder", 17),
    ("hailmesh-sim", "checker::dealings", 4),
    ("hailmesh-sim", "city::driver", 16),
    ("hailmesh-sim", "city::engine::open::rides", 2),
    ("hailmesh-sim-tools", "trip_files::columns", 4),
    ("hailmesh-sim-tools", "trip_files::recorded", 5),
    ("hailmesh-store", "native::archive", 4),
    ("hailmesh-store", "native::sql::orders", 3),
    ("hailmesh-wire", "any", 15),
];

/// The path of a module or an item from the root of its crate.
type Path = Vec<String>;
/// For each module, the modules that it imports from.
type Imports = BTreeMap<Path, BTreeSet<Path>>;

#[test]
fn only_a_module_and_its_children_import_each_other() {
    let mut violations = Violations::default();
    for name in crate_names() {
        let folder = format!("crates/{name}/src/");
        let found = cycles(&imports(&sources_in(&folder)));
        let recorded: Vec<_> = CYCLES.iter().filter(|(of_crate, ..)| *of_crate == name).collect();
        let has_member = |cycle: &str, module: &str| cycle.split(", ").any(|member| member == module);
        for cycle in &found {
            let size = cycle.split(", ").count();
            match recorded.iter().find(|(_, module, _)| has_member(cycle, module)) {
                Some((.., most)) if size == *most => {}
                Some((_, module, most)) if size < *most => {
                    violations.add(&folder, 1, format!("lower {module} in CYCLES to {size}"))
                }
                _ => violations.add(&folder, 1, format!("a new or larger import cycle of {size}: {cycle}")),
            }
        }
        for (_, module, _) in recorded {
            if !found.iter().any(|cycle| has_member(cycle, module)) {
                violations.add(&folder, 1, format!("{module} is in no import cycle: remove it from CYCLES"));
            }
        }
    }
    violations.assert_none();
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

/// The parts of the market's `Shared` in the order of its fields: each one's module and type.
fn parts() -> Vec<(String, String)> {
    let shared = text_file("crates/hailmesh-market/src/shared.rs");
    let part = |field: &str| {
        let name = field.rsplit([' ', '<']).next().expect("a type").trim_end_matches([',', '>']);
        (name.to_lowercase().replace("rides", "ride"), name.to_owned())
    };
    let parts: Vec<_> = fields_of("Shared", &shared).map(|(_, field)| part(field)).collect();
    assert!(parts.len() > 1, "Shared has no parts");
    parts
}

fn fields_of<'a>(name: &str, file: &'a TextFile) -> impl Iterator<Item = (usize, &'a str)> {
    let head = format!("pub(crate) struct {name} {{");
    code(file).skip_while(move |(_, line)| *line != head).skip(1).take_while(|(_, line)| *line != "}")
}

#[test]
fn a_part_of_the_market_uses_only_the_parts_above_it() {
    let users = ["shared", "driver", "rider", "marketplace"].map(str::to_owned);
    let order: Vec<_> = parts().into_iter().map(|(module, _)| module).chain(users).collect();
    let rank = |module: &Path| order.iter().position(|part| *part == module[0]);
    let mut violations = Violations::default();
    for (module, used) in imports(&sources("market")) {
        let Some(own) = rank(&module).filter(|own| *own < parts().len()) else { continue };
        for later in used.iter().filter(|used| rank(used) > Some(own)) {
            violations.add(module.join("::"), 1, format!("imports from {}", later.join("::")));
        }
    }
    violations.assert_none();
}

#[test]
fn the_parts_have_private_fields_and_their_holder_has_methods_in_one_file() {
    let (files, mut violations) = (sources("market"), Violations::default());
    for (module, name) in parts() {
        let file =
            files.iter().find(|file| module_of(file) == [module.clone()]).expect("a part has a module");
        assert!(fields_of(&name, file).count() > 0, "{} does not define {name}", file.path);
        for (number, _) in fields_of(&name, file).filter(|(_, field)| field.trim_start().starts_with("pub")) {
            violations.add(&file.path, number, "the fields of a part are private");
        }
    }
    for file in files.iter().filter(|file| module_of(file) != ["shared"]) {
        for (number, _) in
            code(file).filter(|(_, line)| line.starts_with("impl") && line.ends_with(" Shared {"))
        {
            violations.add(&file.path, number, "make this a method of a part");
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
fn a_cycle_is_found_through_groups_re_exports_and_parents() {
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

    // A parent that is part of the cycle does not hide the cycle of its children.
    files[2] = file("a/child.rs", "use super::{A, sibling::Sibling};");
    files[3] = file("a/sibling.rs", "use super::child::Child;");
    assert_eq!(cycles(&imports(&files)), BTreeSet::from(["a::child, a::sibling".to_owned()]));
}

fn sources(name: &str) -> Vec<TextFile> {
    sources_in(&format!("crates/hailmesh-{name}/src/"))
}

fn sources_in(folder: &str) -> Vec<TextFile> {
    let mut files = rust_files();
    files.retain(|file| file.path.starts_with(folder) && !file.path.ends_with("/tests.rs"));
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

/// The groups of modules that import each other. A group in which one module contains all the others is checked again
/// without that parent, so that the parent hides no cycle among its children.
fn cycles(imports: &Imports) -> BTreeSet<String> {
    let reached: BTreeMap<_, _> = imports.keys().map(|module| (module, reachable(imports, module))).collect();
    let groups: BTreeSet<Vec<&Path>> = reached
        .iter()
        .map(|(module, others)| {
            others.iter().copied().filter(|other| reached[*other].contains(module)).collect()
        })
        .collect();
    let mut found = BTreeSet::new();
    for group in groups.into_iter().filter(|group| group.len() > 1) {
        if group.iter().all(|member| member.starts_with(group[0])) {
            let children: BTreeSet<Path> = group.into_iter().skip(1).cloned().collect();
            let among_children: Imports =
                children.iter().map(|child| (child.clone(), &imports[child] & &children)).collect();
            found.extend(cycles(&among_children));
        } else {
            found.insert(group.iter().map(|module| module.join("::")).collect::<Vec<_>>().join(", "));
        }
    }
    found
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
