//! Reads the committed document as a client does: operations, their parameters and bodies,
//! and their answers.

use std::collections::BTreeMap;

use jsonschema::Validator;
use serde_json::{Map, Value, json};

const COMMITTED: &str = include_str!("../../../../docs/openapi.json");

/// Where a parameter goes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Place {
    Path,
    Query,
    Header,
}

#[derive(Debug, Clone)]
pub(crate) struct Parameter {
    pub(crate) name: String,
    pub(crate) place: Place,
    pub(crate) required: bool,
    pub(crate) schema: Value,
}

/// A path with a method.
#[derive(Debug, Clone)]
pub(crate) struct Operation {
    /// Upper-case.
    pub(crate) method: String,
    pub(crate) path: String,
    pub(crate) parameters: Vec<Parameter>,
    /// The schema of the JSON body, if it has one.
    pub(crate) body: Option<Value>,
    pub(crate) needs_token: bool,
    /// Content types by status, each with a schema if it is JSON.
    pub(crate) answers: BTreeMap<u16, BTreeMap<String, Option<Value>>>,
}

impl Operation {
    pub(crate) fn name(&self) -> String {
        format!("{} {}", self.method, self.path)
    }
}

/// The whole document.
pub(crate) struct Document {
    pub(crate) operations: Vec<Operation>,
    components: Value,
}

impl Document {
    pub(crate) fn committed() -> Self {
        Self::read(&serde_json::from_str(COMMITTED).expect("docs/openapi.json is JSON"))
    }

    pub(crate) fn read(document: &Value) -> Self {
        let mut operations = Vec::new();
        for (path, item) in document["paths"].as_object().expect("paths") {
            for (method, operation) in item.as_object().expect("a path item") {
                operations.push(read_operation(path, method, operation));
            }
        }
        Self { operations, components: document["components"].clone() }
    }

    pub(crate) fn operation(&self, method: &str, path: &str) -> &Operation {
        let found =
            self.operations.iter().find(|operation| operation.method == method && operation.path == path);
        found.unwrap_or_else(|| panic!("{method} {path} is not in the document"))
    }

    /// The target of a reference.
    pub(crate) fn resolve<'d>(&'d self, schema: &'d Value) -> &'d Value {
        let Some(name) = schema["$ref"].as_str().and_then(|name| name.strip_prefix("#/components/schemas/"))
        else {
            return schema;
        };
        &self.components["schemas"][name]
    }

    /// A validator of this schema, which may refer to components.
    pub(crate) fn validator(&self, schema: &Value) -> Validator {
        let mut whole = schema.as_object().cloned().unwrap_or_else(Map::new);
        let mut schemas = Map::new();
        self.collect_targets(schema, &mut schemas);
        whole.insert("components".to_owned(), json!({ "schemas": schemas }));
        whole.insert("$schema".to_owned(), json!("https://json-schema.org/draft/2020-12/schema"));
        jsonschema::validator_for(&Value::Object(whole)).expect("a schema of the document")
    }

    /// Adds the components to which a schema leads. A validator reads all that it is given, so it gets no others.
    fn collect_targets(&self, schema: &Value, targets: &mut Map<String, Value>) {
        match schema {
            Value::String(text) if let Some(name) = text.strip_prefix("#/components/schemas/") => {
                if !targets.contains_key(name) {
                    let target = &self.components["schemas"][name];
                    targets.insert(name.to_owned(), target.clone());
                    self.collect_targets(target, targets);
                }
            }
            Value::Array(items) => items.iter().for_each(|item| self.collect_targets(item, targets)),
            Value::Object(fields) => fields.values().for_each(|field| self.collect_targets(field, targets)),
            _ => {}
        }
    }

    /// A validator of a named component.
    pub(crate) fn component(&self, name: &str) -> Validator {
        assert!(self.components["schemas"][name].is_object(), "no component {name}");
        self.validator(&json!({ "$ref": format!("#/components/schemas/{name}") }))
    }
}

fn read_operation(path: &str, method: &str, operation: &Value) -> Operation {
    let list = |value: &Value| value.as_array().cloned().unwrap_or_default();
    let parameters = list(&operation["parameters"]);
    let parameters = parameters.iter().map(|parameter| Parameter {
        name: parameter["name"].as_str().expect("a name").to_owned(),
        place: match parameter["in"].as_str() {
            Some("path") => Place::Path,
            Some("query") => Place::Query,
            Some("header") => Place::Header,
            other => panic!("a parameter in {other:?}"),
        },
        required: parameter["required"].as_bool().unwrap_or(false),
        schema: parameter["schema"].clone(),
    });
    let body = operation.pointer("/requestBody/content/application~1json/schema").cloned();
    let mut answers = BTreeMap::new();
    for (status, answer) in operation["responses"].as_object().expect("responses") {
        let content = answer["content"].as_object().cloned().unwrap_or_default();
        let content = content.into_iter().map(|(kind, content)| {
            let schema = kind.ends_with("json").then(|| content["schema"].clone());
            (kind, schema)
        });
        answers.insert(status.parse().expect("a status"), content.collect());
    }
    Operation {
        method: method.to_uppercase(),
        path: path.to_owned(),
        parameters: parameters.collect(),
        body,
        needs_token: operation.get("security").is_none(),
        answers,
    }
}
