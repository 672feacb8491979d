//! The OpenAPI document of a fleet: its own operations, and those of a driver under `/v1/cars/{car}`.

use utoipa::OpenApi;
use utoipa::openapi::path::{ParameterBuilder, ParameterIn};
use utoipa::openapi::schema::{ObjectBuilder, Type};
use utoipa::openapi::{Components, RefOr, Required, Schema};

use super::FLEETS_OWN;
use crate::openapi;
use crate::router::{self, Access, BearerToken, document_text};
use crate::schemas::Problem;

const CAR_NAME_PATTERN: &str = "^[0-9A-Za-z][0-9A-Za-z_-]{0,63}$";
const SHIFT_TOKEN_PATTERN: &str = "^[0-9a-f]{2,128}_[0-9a-f]{64}$";
/// A backend has no need of these resources of a car, or gets them for all cars at once.
const LEFT_OUT: [&str; 9] =
    ["district", "drivers", "events", "invite", "map", "me", "peers", "places", "street"];

#[derive(OpenApi)]
#[openapi(
    info(
        title = "Hailmesh fleet",
        version = "1",
        description = "The API of `hailmesh fleet`, with the conventions of a node's API. Each car has a driver's \
                       routes, with /v1/cars/{car} in place of /v1.",
        license(name = "MIT OR Apache-2.0", identifier = "MIT OR Apache-2.0")
    ),
    components(schemas(Problem, crate::schemas::EventJson, crate::json::event::EventFields)),
    modifiers(&BearerToken),
    security(("token" = [])),
    servers((url = "http://127.0.0.1", description = "The address is in api.json of the fleet's home"))
)]
struct Document;

/// The OpenAPI 3.1 document of a fleet, as committed in `docs/fleet-openapi.json`.
#[must_use]
pub fn fleet_openapi_json() -> String {
    let mut document = Document::openapi().merge_from(super::described(|_| true)).merge_from(of_cars());
    let patterns = [
        ("car", CAR_NAME_PATTERN),
        ("NodeJson.role", "^(fleet|driver)$"),
        ("token", SHIFT_TOKEN_PATTERN),
        ("JoinJson.code", SHIFT_TOKEN_PATTERN),
    ];
    openapi::complete(&mut document, &patterns);
    if let Some(components) = &mut document.components {
        name_the_car_in_each_event(components);
    }
    // The riders' operations have left their schemas behind.
    loop {
        let text = document_text(&document);
        let schemas = &mut document.components.get_or_insert_default().schemas;
        let before = schemas.len();
        schemas.retain(|name, _| text.contains(&format!("#/components/schemas/{name}\"")));
        if schemas.len() == before {
            return text;
        }
    }
}

fn of_cars() -> utoipa::openapi::OpenApi {
    let mut document = router::described(|access| !matches!(access, Access::Ride));
    let car = ParameterBuilder::new()
        .name("car")
        .parameter_in(ParameterIn::Path)
        .required(Required::True)
        .description(Some("Your name for the car"))
        .schema(Some(ObjectBuilder::new().schema_type(Type::String)))
        .build();
    for (path, mut item) in std::mem::take(&mut document.paths.paths) {
        let Some(rest) = path.strip_prefix("/v1/") else { continue };
        let first = rest.split('/').next().unwrap_or_default();
        let mut is_used = false;
        for (_, operation) in openapi::operations(&mut item) {
            let parameters = operation.parameters.get_or_insert_default();
            // Only a rider names a car in a query.
            parameters.retain(|it| !matches!(it, RefOr::T(it) if it.name == "car"));
            parameters.insert(0, RefOr::T(car.clone()));
            is_used = true;
        }
        if is_used && !LEFT_OUT.contains(&first) && !FLEETS_OWN.contains(&first) {
            document.paths.paths.insert(format!("/v1/cars/{{car}}/{rest}"), item);
        }
    }
    document
}

/// Generators of clients cannot add fields to a choice, so each of its events gets them.
fn name_the_car_in_each_event(Components { schemas, .. }: &mut Components) {
    let Some(RefOr::T(Schema::AllOf(parts))) = schemas.remove("FleetEventJson") else { return };
    let Some(RefOr::T(Schema::OneOf(events))) = schemas.remove("EventJson") else { return };
    for (event, part) in
        events.items.iter().flat_map(|event| parts.items.iter().map(move |part| (event, part)))
    {
        if let (RefOr::Ref(event), RefOr::T(Schema::Object(own))) = (event, part)
            && let Some(RefOr::T(Schema::Object(event))) =
                event.ref_location.rsplit('/').next().and_then(|name| schemas.get_mut(name))
        {
            event.properties.extend(own.properties.clone());
            event.required.extend(own.required.clone());
        }
    }
    schemas.insert("FleetEventJson".to_owned(), RefOr::T(Schema::OneOf(events)));
}
