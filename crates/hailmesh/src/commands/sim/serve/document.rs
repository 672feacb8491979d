//! The OpenAPI document of the control API, which is committed as `docs/city-openapi.json`.

use hailmesh_api::schemas::Problem;
use utoipa::OpenApi;
use utoipa::openapi::security::{Http, HttpAuthScheme, SecurityScheme};
use utoipa::openapi::{ContentBuilder, Ref, RefOr, ResponseBuilder};

use super::control::Operations;

/// The refusals that any operation may answer with.
const PROBLEMS: [(&str, &str); 5] = [
    ("400", "A parameter or the body cannot be read"),
    ("401", "No token, or another one than the city's"),
    ("404", "No such node or ride"),
    ("409", "Not possible for this node or ride"),
    ("422", "A value is not allowed"),
];

#[derive(OpenApi)]
#[openapi(
    info(
        title = "Hailmesh city",
        version = "1",
        description = "The control API of `hailmesh sim serve`, which prints its address and its token.",
        license(name = "MIT OR Apache-2.0", identifier = "MIT OR Apache-2.0")
    ),
    components(schemas(Problem)),
    security(("token" = []))
)]
struct Document;

pub(super) fn json() -> String {
    let mut document = Document::openapi().merge_from(Operations::openapi());
    document
        .components
        .get_or_insert_default()
        .add_security_scheme("token", SecurityScheme::Http(Http::new(HttpAuthScheme::Bearer)));
    let problem = ContentBuilder::new().schema(Some(Ref::from_schema_name("Problem"))).build();
    for operation in
        document.paths.paths.values_mut().flat_map(|path| [&mut path.get, &mut path.post]).flatten()
    {
        if let Some(RefOr::T(success)) = operation.responses.responses.get_mut("200") {
            "The call has succeeded".clone_into(&mut success.description);
        }
        for (status, description) in PROBLEMS {
            let response = ResponseBuilder::new()
                .description(description)
                .content("application/problem+json", problem.clone());
            operation.responses.responses.insert(status.to_owned(), response.build().into());
        }
    }
    hailmesh_api::document_text(&document)
}
