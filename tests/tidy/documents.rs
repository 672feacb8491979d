//! Rules for the documents, the migrations, and the clauses that the code cites.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use crate::files::{TextFile, Violations, root, text_file, text_files};

/// Files that every open repository should have.
const EXPECTED: [&str; 13] = [
    "CHANGELOG.md",
    "CONTRIBUTING.md",
    "LICENSE-APACHE",
    "LICENSE-MIT",
    "SECURITY.md",
    "deny.toml",
    "docker-compose.yml",
    "Dockerfile",
    "docs/architecture.md",
    "docs/glossary.md",
    "docs/guarantees.md",
    "docs/operations.md",
    "docs/protocol.md",
];

#[test]
fn expected_documents_are_there() {
    let mut violations = Violations::default();
    for path in EXPECTED {
        match fs::metadata(root().join(path)) {
            Ok(meta) if meta.len() > 0 => {}
            Ok(_) => violations.add(path, 1, "is empty"),
            Err(error) => violations.add(path, 1, error),
        }
    }
    let changelog = text_file("CHANGELOG.md");
    if !changelog.lines().any(|(_, line)| line.starts_with("## [Unreleased]")) {
        violations.add(&changelog.path, 1, "has no section ## [Unreleased]");
    }
    violations.assert_none();
}

#[test]
fn documents_name_the_rust_version_of_the_workspace() {
    let manifest = text_file("Cargo.toml");
    let required = manifest.lines().find_map(|(_, line)| line.strip_prefix("rust-version = "));
    let required = required.expect("the workspace has a rust-version").trim_matches('"');
    let (mut violations, mut count) = (Violations::default(), 0);
    for file in text_files().iter().filter(|file| file.has_ending("md")) {
        // The changelog's past releases keep the versions that they needed.
        let is_past = |line: &str| {
            file.path == "CHANGELOG.md" && line.starts_with("## ") && !line.contains("Unreleased")
        };
        for (number, line) in file.lines().take_while(|(_, line)| !is_past(line)) {
            for rest in line.split("Rust 1.").skip(1) {
                count += 1;
                let minor: String = rest.chars().take_while(char::is_ascii_digit).collect();
                if required.split('.').nth(1) != Some(minor.as_str()) {
                    violations.add(
                        &file.path,
                        number,
                        format!("Rust 1.{minor} is not Cargo.toml's {required}"),
                    );
                }
            }
        }
    }
    assert!(count > 0, "no document names a version of Rust");
    violations.assert_none();
}

#[test]
fn every_page_is_in_the_book() {
    let summary = text_file("docs/SUMMARY.md");
    let mut violations = Violations::default();
    for file in text_files().iter().filter(|file| file.path != summary.path) {
        if let Some(page) = file.path.strip_prefix("docs/").and_then(|page| page.strip_suffix(".md"))
            && !summary.text.contains(&format!("({page}.md)"))
        {
            violations.add(&file.path, 1, "is missing in docs/SUMMARY.md");
        }
    }
    violations.assert_none();
}

#[test]
fn the_index_of_decisions_lists_each_that_the_book_has() {
    let index = text_file("docs/adr/0001-record-decisions.md");
    let mut violations = Violations::default();
    for (_, link) in links_of(&text_file("docs/SUMMARY.md")) {
        if let Some(record) = link.strip_prefix("adr/0")
            && !index.path.ends_with(&link)
            && !index.text.contains(&format!("(0{record})"))
        {
            violations.add(&index.path, 1, format!("lacks {link}"));
        }
    }
    violations.assert_none();
}

#[test]
fn every_clause_that_is_cited_exists() {
    let pages = ["docs/protocol.md", "docs/tactics.md"].map(text_file);
    let defined: BTreeSet<_> = pages.iter().flat_map(defined_clauses).collect();
    assert!(defined.len() > 100, "only {} clauses found", defined.len());
    let mut violations = Violations::default();
    for file in text_files() {
        if !["rs", "sql", "md", "toml", "py"].iter().any(|ending| file.has_ending(ending)) {
            continue;
        }
        for (number, line) in file.lines() {
            for clause in clauses_in(line) {
                // Tests use P99.9 for a clause that does not exist.
                if clause != "P99.9" && !defined.contains(&clause) {
                    violations.add(
                        &file.path,
                        number,
                        format!("{clause} is no clause of the protocol or the tactics"),
                    );
                }
            }
        }
    }
    violations.assert_none();
}

#[test]
fn the_architecture_names_the_files_of_the_rules_as_they_are() {
    let page = text_file("docs/architecture.md");
    let section = page.lines().skip_while(|(_, line)| *line != "## Where does a rule live?").skip(1);
    let rows =
        section.take_while(|(_, line)| !line.starts_with("## ")).filter(|(_, line)| line.starts_with('|'));
    let (mut violations, mut count) = (Violations::default(), 0);
    for (number, row) in rows {
        let is_path = |code: &&str| code.contains(".rs") || code.ends_with('/');
        for path in row.split('`').skip(1).step_by(2).filter(is_path) {
            count += 1;
            if !["crates/hailmesh-market/src", "crates", ""]
                .iter()
                .any(|base| root().join(base).join(path).exists())
            {
                violations.add(&page.path, number, format!("{path} does not exist"));
            }
        }
    }
    assert!(count > 10, "the table names {count} paths");
    violations.assert_none();
}

#[test]
fn both_databases_have_the_same_migrations() {
    let names = |folder: &str| -> BTreeSet<String> {
        let entries = fs::read_dir(root().join(folder)).unwrap_or_else(|error| panic!("{folder}: {error}"));
        entries.map(|entry| entry.expect("readable").file_name().to_string_lossy().into_owned()).collect()
    };
    let (sqlite, postgres) = (names("migrations/sqlite"), names("migrations/postgres"));
    let mut violations = Violations::default();
    if sqlite.is_empty() {
        violations.add("migrations/sqlite", 1, "holds no migration");
    }
    for name in sqlite.symmetric_difference(&postgres) {
        let missing = if sqlite.contains(name) { "postgres" } else { "sqlite" };
        violations.add(format!("migrations/{missing}/{name}"), 1, "is missing; the other database has it");
    }
    for name in sqlite.union(&postgres) {
        let numbered = name.split_once('_').is_some_and(|(number, rest)| {
            number.len() == 4 && number.bytes().all(|byte| byte.is_ascii_digit()) && rest.ends_with(".sql")
        });
        if !numbered {
            violations.add(format!("migrations/*/{name}"), 1, "is not named 0001_what.sql");
        }
    }
    violations.assert_none();
}

#[test]
fn links_in_documents_resolve() {
    let documents: Vec<TextFile> = text_files().into_iter().filter(|file| file.has_ending("md")).collect();
    let anchors: BTreeMap<&str, BTreeSet<String>> =
        documents.iter().map(|file| (file.path.as_str(), anchors_of(file))).collect();
    let mut violations = Violations::default();
    for file in &documents {
        for (number, link) in links_of(file) {
            if link.contains("://") || link.starts_with("mailto:") {
                continue;
            }
            let (path, anchor) = link.split_once('#').unwrap_or((link.as_str(), ""));
            let target = if path.is_empty() { Some(file.path.clone()) } else { resolve(&file.path, path) };
            let Some(target) = target else {
                violations.add(&file.path, number, format!("{link} leaves the repository"));
                continue;
            };
            if !root().join(&target).exists() {
                violations.add(&file.path, number, format!("{link} points to nothing"));
            } else if !anchor.is_empty()
                && anchors.get(target.as_str()).is_some_and(|known| !known.contains(anchor))
            {
                violations.add(&file.path, number, format!("{link}: {target} has no heading #{anchor}"));
            }
        }
    }
    violations.assert_none();
}

/// The clauses that a specification defines: in bold, or alone in the first cell of a
/// table row.
fn defined_clauses(specification: &TextFile) -> BTreeSet<String> {
    let mut defined = BTreeSet::new();
    for (_, line) in specification.lines() {
        // Every second part of a line split at `**` is bold.
        for bold in line.split("**").skip(1).step_by(2) {
            defined.extend(clauses_in(bold));
        }
        if let Some(row) = line.strip_prefix("| ") {
            let cell = row.split('|').next().unwrap_or("").trim();
            if clauses_in(cell) == [cell] {
                defined.insert(cell.to_owned());
            }
        }
    }
    defined
}

/// All clause numbers in a line: `P`, digits, `.`, digits.
fn clauses_in(line: &str) -> Vec<String> {
    let bytes = line.as_bytes();
    let digits = |from: usize| bytes[from..].iter().take_while(|byte| byte.is_ascii_digit()).count();
    let mut found = Vec::new();
    for (start, _) in line.match_indices('P') {
        let free = start == 0 || !(bytes[start - 1].is_ascii_alphanumeric() || bytes[start - 1] == b'_');
        let chapter = digits(start + 1);
        let dot = start + 1 + chapter;
        if !free || chapter == 0 || bytes.get(dot) != Some(&b'.') {
            continue;
        }
        let number = digits(dot + 1);
        if number > 0 {
            found.push(line[start..dot + 1 + number].to_owned());
        }
    }
    found
}

/// The targets of `[text](target)` outside of code, with their line numbers.
fn links_of(file: &TextFile) -> Vec<(usize, String)> {
    let mut links = Vec::new();
    let mut in_code = false;
    for (number, line) in file.lines() {
        if line.trim_start().starts_with("```") {
            in_code = !in_code;
        }
        if in_code {
            continue;
        }
        // Every second part of a line split at back-ticks is code.
        for prose in line.split('`').step_by(2) {
            for (at, _) in prose.match_indices("](") {
                let target = prose[at + 2..].split(')').next().unwrap_or("");
                links.push((number, target.split(' ').next().unwrap_or("").to_owned()));
            }
        }
    }
    links
}

/// `link`, read from a file at `from`, as a path from the root; none if it leaves it.
fn resolve(from: &str, link: &str) -> Option<String> {
    let mut parts: Vec<&str> = from.split('/').collect();
    parts.pop();
    for part in link.split('/') {
        match part {
            "" | "." => {}
            ".." => {
                parts.pop()?;
            }
            name => parts.push(name),
        }
    }
    Some(Path::new(&parts.join("/")).to_string_lossy().into_owned())
}

/// The anchors that GitHub makes from the headings, and those that are written out.
fn anchors_of(file: &TextFile) -> BTreeSet<String> {
    let mut anchors = BTreeSet::new();
    let mut in_code = false;
    for (_, line) in file.lines() {
        if line.trim_start().starts_with("```") {
            in_code = !in_code;
        }
        let written = line.split("<a id=\"").skip(1).filter_map(|rest| rest.split('"').next());
        anchors.extend(written.map(str::to_owned));
        let title = line.trim_start_matches('#');
        if in_code || title.len() == line.len() || !title.starts_with(' ') {
            continue;
        }
        let anchor: String = title
            .trim()
            .to_lowercase()
            .chars()
            .filter(|letter| letter.is_alphanumeric() || matches!(letter, ' ' | '-' | '_'))
            .map(|letter| if letter == ' ' { '-' } else { letter })
            .collect();
        anchors.insert(anchor);
    }
    anchors
}

#[test]
fn clause_numbers_are_recognised() {
    assert_eq!(clauses_in("P6.4, (P13.11) and P2"), ["P6.4", "P13.11"]);
    assert_eq!(clauses_in("IP4.1 is no clause, P4. neither"), Vec::<String>::new());
    let text =
        "- **P1.1** see P99.9\n| P6.1 | FREE |\n| see P6.2 | x |\n**P4.2 OFFER** and **P4.3**".to_owned();
    let defined = defined_clauses(&TextFile { path: "x.md".to_owned(), text });
    assert_eq!(defined.into_iter().collect::<Vec<_>>(), ["P1.1", "P4.2", "P4.3", "P6.1"]);
}

#[test]
fn links_are_recognised() {
    let text = "# A b, c\n[x](y.md#z) `[n](o)`\n```\n[n](o)\n```\n[`code`](k.md)<a id=\"d\"></a>".to_owned();
    let file = TextFile { path: "docs/x.md".to_owned(), text };
    let links: Vec<String> = links_of(&file).into_iter().map(|(_, link)| link).collect();
    assert_eq!(links, ["y.md#z", "k.md"]);
    assert_eq!(anchors_of(&file).into_iter().collect::<Vec<_>>(), ["a-b-c", "d"]);
    assert_eq!(resolve("docs/adr/0001.md", "../protocol.md").as_deref(), Some("docs/protocol.md"));
    assert_eq!(resolve("docs/x.md", "../../outside.md"), None);
}
