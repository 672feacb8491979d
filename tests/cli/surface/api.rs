//! Routes, parameters and fields, from the document that `hailmesh openapi` prints.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::assert_kept;
use super::facts::{Facts, REQUIRES};
use crate::process::Place;

/// All errors have one form, so the record keeps them for this route only.
const ROUTE_WITH_ERRORS: &str = "/v1/node";

/// Keys of the document that only explain.
const PROSE_KEYS: [&str; 8] =
    ["description", "example", "examples", "headers", "security", "summary", "tags", "title"];

#[test]
fn released_routes_and_fields_are_kept() {
    let document = Place::new("surface").json(0, &["openapi"]);
    let now = facts(&document);
    let faults = |released: &str| facts(&serde_json::from_str(released).expect("JSON")).broken_by(&now);
    assert_kept("api.json", || outline(&document), faults);
}

/// The document without its prose, a line for each route and schema.
fn outline(document: &Value) -> String {
    let lines = |entries: &Value| {
        let line = |(name, entry): (&String, &Value)| {
            let mut entry = entry.clone();
            strip(&mut entry, name == ROUTE_WITH_ERRORS);
            format!("{}:{entry}", json!(name))
        };
        members(entries).map(line).collect::<Vec<_>>().join(",\n")
    };
    let (paths, schemas) = (lines(&document["paths"]), lines(&document["components"]["schemas"]));
    format!("{{\"paths\":{{\n{paths}\n}},\"components\":{{\"schemas\":{{\n{schemas}\n}}}}}}\n")
}

fn strip(value: &mut Value, keeps_errors: bool) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| strip(item, keeps_errors)),
        Value::Object(object) => {
            object.retain(|key, _| !PROSE_KEYS.contains(&key.as_str()));
            for (key, inner) in object {
                if let ("responses", Some(answers)) = (key.as_str(), inner.as_object_mut()) {
                    answers.retain(|status, _| keeps_errors || status.starts_with('2'));
                }
                match inner.as_object_mut() {
                    // A field may be called `title`.
                    Some(fields) if key == "properties" => {
                        fields.values_mut().for_each(|field| strip(field, keeps_errors));
                    }
                    _ => strip(inner, keeps_errors),
                }
            }
        }
        _ => {}
    }
}

fn facts(document: &Value) -> Facts {
    let mut walk = SchemaWalker { document, facts: Facts::default(), inside: Vec::new(), is_answer: false };
    for (path, methods) in members(&document["paths"]) {
        for (method, operation) in members(methods) {
            walk.operation(&format!("{} {path}", method.to_uppercase()), operation);
        }
    }
    walk.facts
}

/// Follows references, so that a field is named by the route on which a caller meets it.
struct SchemaWalker<'d> {
    document: &'d Value,
    facts: Facts,
    /// The references that lead here: a schema may contain itself.
    inside: Vec<&'d str>,
    is_answer: bool,
}

impl<'d> SchemaWalker<'d> {
    fn operation(&mut self, route: &str, operation: &'d Value) {
        // Generated clients name their functions by it.
        self.facts.of(route).extend(operation["operationId"].as_str().map(|id| format!("is called {id}")));
        self.is_answer = false;
        for parameter in items(&operation["parameters"]) {
            let name = format!("{} {}", text(&parameter["in"]), text(&parameter["name"]));
            self.value(&format!("{route} {name}"), &parameter["schema"]);
            if parameter["required"] == true {
                self.facts.of(route).insert(format!("{REQUIRES}{name}"));
            }
        }
        if operation["requestBody"]["required"] == true {
            self.facts.of(route).insert(format!("{REQUIRES}a body"));
        }
        self.content(&format!("{route} body"), &operation["requestBody"]);
        self.is_answer = true;
        for (status, answer) in members(&operation["responses"]) {
            self.facts.of(route).insert(format!("answers {status}"));
            self.content(&format!("{route} {status}"), answer);
        }
    }

    fn content(&mut self, at: &str, message: &'d Value) {
        for (_, content) in members(&message["content"]) {
            self.value(at, &content["schema"]);
        }
    }

    fn value(&mut self, at: &str, schema: &'d Value) {
        let required = self.schema(at, schema).into_iter();
        let prefix = if self.is_answer { "always has " } else { REQUIRES };
        self.facts.of(at).extend(required.map(|field| format!("{prefix}{field}")));
    }

    /// Notes the facts of a schema, and returns its required fields.
    fn schema(&mut self, at: &str, schema: &'d Value) -> BTreeSet<&'d str> {
        if let Some(reference) = schema["$ref"].as_str() {
            if self.inside.contains(&reference) {
                return BTreeSet::new();
            }
            self.inside.push(reference);
            let required = self.schema(at, self.document.pointer(&reference[1..]).expect(reference));
            self.inside.pop();
            return required;
        }
        let types = items(&schema["type"]).map(text).chain(schema["type"].as_str());
        self.facts.of(at).extend(types.filter(|name| *name != "null").map(|name| format!("is {name}")));
        self.facts.of(at).extend(items(&schema["enum"]).map(|value| format!("may be {value}")));
        for (name, field) in members(&schema["properties"]) {
            self.value(&format!("{at}.{name}"), field);
        }
        for (key, name) in [("items", "[]"), ("additionalProperties", ".*")] {
            if schema[key].is_object() {
                self.value(&format!("{at}{name}"), &schema[key]);
            }
        }
        let mut required: BTreeSet<&str> = items(&schema["required"]).map(text).collect();
        for part in items(&schema["allOf"]) {
            required.extend(self.schema(at, part));
        }
        // A caller may choose among the forms of an input, and must read all forms of an answer.
        let is_answer = self.is_answer;
        let forms =
            items(&schema["oneOf"]).chain(items(&schema["anyOf"])).filter(|form| form["type"] != "null");
        let of_forms = forms.map(|form| self.schema(at, form));
        required
            .extend(of_forms.reduce(|a, b| if is_answer { &a | &b } else { &a & &b }).unwrap_or_default());
        required
    }
}

fn members(value: &Value) -> impl Iterator<Item = (&String, &Value)> {
    value.as_object().into_iter().flatten()
}

fn items(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

#[test]
fn additions_pass_and_other_changes_of_the_api_fail() {
    let document = |required: &[&str], properties: Value| {
        let content = json!({ "application/json": { "schema": { "$ref": "#/components/schemas/Bill" } } });
        let put =
            json!({ "requestBody": { "content": content }, "responses": { "200": { "content": content } } });
        let bill = json!({ "type": "object", "required": required, "properties": properties });
        json!({ "paths": { "/bill": { "put": put } }, "components": { "schemas": { "Bill": bill } } })
    };
    let (integer, string) = (json!({ "type": "integer" }), json!({ "type": "string" }));
    let released = outline(&document(&["title"], json!({ "title": integer })));
    let released = facts(&serde_json::from_str(&released).expect("JSON"));
    let faults = |now: Value| released.broken_by(&facts(&now));
    let more = json!({ "title": integer, "note": string });
    assert_eq!(faults(document(&["title"], more.clone())), [""; 0]);
    assert_eq!(faults(document(&["title", "note"], more.clone())), ["PUT /bill body now requires note"]);
    assert_eq!(faults(document(&[], more)), ["PUT /bill 200 has lost `always has title`"]);
    let retyped = faults(document(&["title"], json!({ "title": string })));
    assert_eq!(
        retyped,
        ["PUT /bill 200.title has lost `is integer`", "PUT /bill body.title has lost `is integer`"]
    );
    assert!(faults(document(&[], json!({}))).contains(&"PUT /bill body.title is gone".to_owned()));
    assert!(faults(json!({})).contains(&"PUT /bill is gone".to_owned()));
}
