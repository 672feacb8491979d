//! Adds to the OpenAPI document what follows from the operations themselves.
//!
//! Guards and extractors may answer every request. Their answers depend on whether the
//! operation needs a token and takes parameters or a body. The name of an operation comes
//! from its method and path, and the description of an answer from its schema. Deriving all
//! this means that a new resource cannot lack it.

mod codes;
mod formats;
mod states;

use std::collections::BTreeMap;

use utoipa::openapi::path::{HttpMethod, Operation, PathItem};
use utoipa::openapi::schema::{Discriminator, KnownFormat, ObjectBuilder, SchemaFormat, Type};
use utoipa::openapi::{Content, ContentBuilder, OpenApi, Ref, RefOr, Response, ResponseBuilder, Schema};

/// The content type of problems (RFC 9457).
const PROBLEM_CONTENT_TYPE: &str = "application/problem+json";
const PROBLEM_REF: &str = "#/components/schemas/Problem";
const SCHEMA_REF_PREFIX: &str = "#/components/schemas/";

/// Adds to every operation its name, the answers of guards and extractors, and the
/// descriptions of its answers. It also adds the content type of problems, the schemas of
/// events, the codes of messages, the values of states and the formats of strings. `patterns` are those of the names that
/// mean something else in this document.
pub(crate) fn complete(document: &mut OpenApi, patterns: &[(&'static str, &'static str)]) {
    events(document);
    if let Some(components) = &mut document.components {
        codes::list(components);
        states::list(components);
    }
    formats::describe(document, patterns);
    let schemas = document.components.iter().flat_map(|all| &all.schemas);
    let said: BTreeMap<String, String> = schemas
        .filter_map(|(name, schema)| Some((format!("{SCHEMA_REF_PREFIX}{name}"), first_sentence(schema)?)))
        .collect();
    for (path, item) in &mut document.paths.paths {
        for (method, operation) in operations(item) {
            operation.operation_id = Some(name(method, path));
            retype(operation);
            explain(operation, &said);
            add(operation);
        }
    }
}

/// The operations of a path with their methods.
pub(crate) fn operations(item: &mut PathItem) -> impl Iterator<Item = (&'static str, &mut Operation)> {
    let all = [
        ("get", &mut item.get),
        ("put", &mut item.put),
        ("post", &mut item.post),
        ("delete", &mut item.delete),
        ("options", &mut item.options),
        ("head", &mut item.head),
        ("patch", &mut item.patch),
    ];
    all.into_iter().filter_map(|(method, operation)| Some((method, operation.as_mut()?)))
}

/// Takes an operation out of a document.
pub(crate) fn remove(document: &mut OpenApi, path: &str, methods: &[HttpMethod]) {
    let Some(item) = document.paths.paths.get_mut(path) else { return };
    match methods {
        [HttpMethod::Get] => item.get = None,
        [HttpMethod::Put] => item.put = None,
        [HttpMethod::Post] => item.post = None,
        _ => item.delete = None,
    }
}

/// The name of an operation, such as `post_ride_arrive` for `POST /v1/rides/{id}/arrive`.
fn name(method: &str, path: &str) -> String {
    let parts: Vec<&str> = path.split('/').filter(|part| !part.is_empty() && *part != "v1").collect();
    let mut name = method.to_owned();
    for (at, part) in parts.iter().enumerate().filter(|(_, part)| !part.starts_with('{')) {
        let is_singular = parts.get(at + 1).is_some_and(|next| next.starts_with('{'));
        let word = if is_singular { part.strip_suffix('s').unwrap_or(part) } else { part };
        name.push('_');
        name.push_str(&word.replace('-', "_"));
    }
    name
}

/// Makes an event a choice by its `type`, with a schema for each type.
fn events(document: &mut OpenApi) {
    let Some(components) = &mut document.components else { return };
    let Some(RefOr::T(Schema::OneOf(kinds))) = components.schemas.remove("EventFields") else { return };
    let Some(RefOr::T(Schema::Object(common))) = components.schemas.remove("EventJson") else { return };
    let mut discriminator = Discriminator::new("type");
    let mut all = utoipa::openapi::OneOf { description: common.description.clone(), ..Default::default() };
    for kind in kinds.items {
        let RefOr::T(Schema::Object(mut event)) = kind else { continue };
        let Some(RefOr::T(Schema::Object(tag))) = event.properties.get("type") else { continue };
        let Some(word) = tag.enum_values.iter().flatten().find_map(|word| word.as_str()) else { continue };
        let word = word.to_owned();
        let camel = word.split('_').map(|part| part[..1].to_uppercase() + &part[1..]).collect::<String>();
        for (name, property) in common.properties.iter().filter(|(name, _)| *name != "type") {
            event.properties.insert(name.clone(), property.clone());
            event.required.push(name.clone());
        }
        let name = format!("{camel}Event");
        discriminator.mapping.insert(word, format!("{SCHEMA_REF_PREFIX}{name}"));
        all.items.push(RefOr::Ref(Ref::from_schema_name(&name)));
        components.schemas.insert(name, RefOr::T(Schema::Object(event)));
    }
    all.discriminator = Some(discriminator);
    components.schemas.insert("EventJson".to_owned(), RefOr::T(Schema::OneOf(all)));
}

/// The first sentence of a schema's description.
fn first_sentence(schema: &RefOr<Schema>) -> Option<String> {
    let RefOr::T(schema) = schema else { return None };
    let text = match schema {
        Schema::Object(object) => &object.description,
        Schema::OneOf(all) => &all.description,
        Schema::AllOf(all) => &all.description,
        _ => &None,
    };
    Some(text.as_deref()?.lines().next()?.trim_end_matches('.').to_owned())
}

/// Describes answers without a description by their schema, or by the operation.
fn explain(operation: &mut Operation, said: &BTreeMap<String, String>) {
    for response in operation.responses.responses.values_mut() {
        let RefOr::T(response) = response else { continue };
        if !response.description.is_empty() {
            continue;
        }
        let holds = response.content.values().find_map(|content| match content {
            RefOr::T(Content { schema: Some(RefOr::Ref(schema)), .. }) => said.get(&schema.ref_location),
            _ => None,
        });
        response.description = holds.or(operation.summary.as_ref()).cloned().unwrap_or_default();
    }
}

/// Sets `application/problem+json` for problems, and describes files as binary strings. OpenAPI 3.1
/// needs no schema for a file, but generated clients return nothing without one.
fn retype(operation: &mut Operation) {
    for response in operation.responses.responses.values_mut() {
        let RefOr::T(response) = response else { continue };
        if response.content.get("application/json").is_some_and(is_problem)
            && let Some(content) = response.content.shift_remove("application/json")
        {
            response.content.insert(PROBLEM_CONTENT_TYPE.to_owned(), content);
        }
        let is_file = |kind: &str| kind == "application/octet-stream" || kind.starts_with("application/vnd.");
        if let Some((_, RefOr::T(file))) = response.content.iter_mut().find(|(kind, _)| is_file(kind)) {
            let binary = Some(SchemaFormat::KnownFormat(KnownFormat::Binary));
            let bytes = ObjectBuilder::new().schema_type(Type::String).format(binary);
            file.schema = Some(RefOr::T(Schema::Object(bytes.build())));
        }
    }
}

fn is_problem(content: &RefOr<Content>) -> bool {
    match content {
        RefOr::T(Content { schema: Some(RefOr::Ref(schema)), .. }) => schema.ref_location == PROBLEM_REF,
        _ => false,
    }
}

fn add(operation: &mut Operation) {
    // An operation without its own entry uses the one of the document: a token.
    let needs_token = operation.security.is_none();
    let has_body = operation.request_body.is_some();
    let has_parameters = operation.parameters.as_ref().is_some_and(|all| !all.is_empty());
    let answers = [
        (has_body || has_parameters, "400", "A parameter or the body is invalid; the detail names the field"),
        (needs_token, "401", "No token, or one that this node does not know"),
        (true, "403", "The host or the origin is not allowed, or the token lacks the scope"),
        (has_body, "413", "The body is larger than 64 KiB"),
        (has_body, "415", "The body is not JSON"),
        (has_body, "422", "A value is not allowed"),
        (needs_token, "500", "An internal error of the node"),
        (needs_token, "503", "The store does not work, or the node is shutting down"),
        (needs_token, "504", "No answer in time"),
    ];
    for (may, status, description) in answers {
        if may {
            let responses = &mut operation.responses.responses;
            responses.entry(status.to_owned()).or_insert_with(|| RefOr::T(problem(description)));
        }
    }
}

fn problem(description: &str) -> Response {
    let content = ContentBuilder::new().schema(Some(RefOr::Ref(Ref::new(PROBLEM_REF)))).build();
    ResponseBuilder::new().description(description).content(PROBLEM_CONTENT_TYPE, content).build()
}
