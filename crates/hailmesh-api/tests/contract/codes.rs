//! Every code of the document is in every catalogue of the app, with the same arguments.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use serde_json::Value;

/// The app has this value for every message.
const EXAMPLE_ARGUMENT: &str = "example";

type Catalogue = BTreeMap<String, String>;
type Codes = BTreeMap<String, BTreeSet<String>>;

#[test]
fn every_language_has_every_code() {
    let document: Value = serde_json::from_str(&hailmesh_api::openapi_json()).unwrap();
    let listed = document["components"]["schemas"]["Message"]["x-codes"].as_object().expect("the codes");
    let names = |signature: &Value| {
        let words = signature.as_str().expect("a kind with arguments").split(['(', ')', ',', ' ']);
        words.skip(1).filter(|name| !name.is_empty()).map(str::to_owned).collect()
    };
    let codes: Codes = listed.iter().map(|(code, signature)| (code.clone(), names(signature))).collect();
    assert!(codes["disputed"].contains("by"));

    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../hailmesh-app/web/words");
    let read = |path: &Path| -> Catalogue { serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap() };
    let english = read(&folder.join("en.json"));
    let unused = english.keys().filter(|code| !codes.contains_key(*code));
    let mut found: Vec<String> =
        unused.map(|code| format!("en.json: no message has the code {code}")).collect();
    for file in std::fs::read_dir(&folder).unwrap().map(Result::unwrap) {
        let name = file.file_name().to_string_lossy().into_owned();
        found.extend(
            faults(&codes, &english, &read(&file.path())).iter().map(|fault| format!("{name}: {fault}")),
        );
    }
    assert!(found.is_empty(), "in crates/hailmesh-app/web/words:\n{}", found.join("\n"));
}

#[test]
fn a_missing_code_and_a_wrong_argument_are_noticed() {
    let codes = Codes::from([("late".to_owned(), ["by", "sum"].map(str::to_owned).into())]);
    let with = |text: &str| Catalogue::from([("late".to_owned(), text.to_owned())]);
    let english = with("{by, select, rider {You owe {sum}} other {Late}}");
    assert_eq!(faults(&codes, &english, &with("{sum}, {by}")), [""; 0]);
    for wrong in [Catalogue::new(), with(""), with("{by}"), with("{by} {sum} {ride}")] {
        assert!(!faults(&codes, &english, &wrong).is_empty(), "{wrong:?}");
    }
    assert_eq!(faults(&codes, &with("{ride}"), &with("{ride}")), ["late has no argument ride"]);
}

fn faults(codes: &Codes, english: &Catalogue, catalogue: &Catalogue) -> Vec<String> {
    let mut found = Vec::new();
    for (code, given) in codes {
        let Some(text) = catalogue.get(code).filter(|text| !text.is_empty()) else {
            found.push(format!("{code} is missing"));
            continue;
        };
        let used = arguments(text);
        let unknown = used.iter().filter(|name| **name != EXAMPLE_ARGUMENT && !given.contains(**name));
        found.extend(unknown.map(|name| format!("{code} has no argument {name}")));
        if english.get(code).is_some_and(|english| arguments(english) != used) {
            found.push(format!("{code} uses other arguments than its English"));
        }
    }
    found
}

/// In ICU MessageFormat, braces open an argument and the text of one of its cases in turn.
fn arguments(text: &str) -> BTreeSet<&str> {
    let (mut found, mut is_in_argument) = (BTreeSet::new(), false);
    for (at, brace) in text.match_indices(['{', '}']) {
        is_in_argument = !is_in_argument;
        if brace == "{" && is_in_argument {
            found.extend(text[at + 1..].split([',', '}']).next().map(str::trim));
        }
    }
    found
}
