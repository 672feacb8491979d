//! The routes, and the OpenAPI document made from them.

mod guard;

use axum::Router;
use axum::extract::DefaultBodyLimit;
use axum::handler::Handler;
use axum::middleware::{from_fn, from_fn_with_state};
use axum::routing::{MethodFilter, MethodRouter, on};
use tower::limit::GlobalConcurrencyLimitLayer;
use utoipa::openapi::HttpMethod;
use utoipa::openapi::security::{HttpAuthScheme, HttpBuilder, SecurityScheme};
use utoipa::{Modify, OpenApi, Path};

use crate::app::App;
use crate::http::problem::{Code, Problem};
use crate::openapi;
use crate::resources::{
    coop, diagnostics, drivers, earnings, events, health, history, me, messages, money, network, node, offer,
    offers, payment, places, rides, routes, sessions, statement, trips,
};

/// Longest body.
const BODY_MAX: usize = 64 * 1024;
/// Most requests processed at the same time; more wait.
const REQUESTS_MAX: usize = 256;

#[derive(OpenApi)]
#[openapi(
    info(
        title = "Hailmesh local API",
        version = "1",
        description = "The API of one node, served on loopback. Every path but /healthz and /readyz needs \
                       the bearer token of the node's home. Errors are problem documents (RFC 9457) with a \
                       stable `code`. Times are RFC 3339 UTC, durations `_ms`, distances `_m`, money minor units \
                       with its currency.",
        license(name = "MIT OR Apache-2.0", identifier = "MIT OR Apache-2.0")
    ),
    components(schemas(Problem, crate::types::EventJson, crate::json::event::EventFields, crate::types::LaggedJson)),
    modifiers(&BearerToken),
    security(("token" = [])),
    servers((url = "http://127.0.0.1", description = "The address is in api.json of the node's home"))
)]
struct Document;

struct BearerToken;

impl Modify for BearerToken {
    fn modify(&self, document: &mut utoipa::openapi::OpenApi) {
        let scheme = HttpBuilder::new()
            .scheme(HttpAuthScheme::Bearer)
            .description(Some("The content of the file api-token in the node's home"))
            .build();
        document
            .components
            .get_or_insert_default()
            .add_security_scheme("token", SecurityScheme::Http(scheme));
    }
}

/// Makes a router of each group of handlers, and `Operations`, which describes them all. So routes and
/// document cannot differ, and a node does not spend megabytes on a document that it never shows.
macro_rules! operations {
    ($($(#[$doc:meta])* $group:ident { $($module:ident::$handler:ident,)* })*) => {
        #[derive(OpenApi)]
        #[openapi(paths($($($module::$handler,)*)*))]
        struct Operations;

        $($(#[$doc])* fn $group() -> Router<App> {
            // `#[utoipa::path]` describes a handler in a type of this name.
            let routes = pastey::paste!([$(route($module::[<__path_ $handler>], $module::$handler)),*]);
            routes.into_iter().fold(Router::new(), |router, (path, methods)| router.route(&path, methods))
        })*
    };
}

operations! {
    /// Resources that need no token.
    open {
        health::healthz, health::readyz,
        sessions::join,
    }
    /// Resources that answer at once.
    prompt {
        node::node, node::state, node::tokens,
        sessions::link, sessions::sessions, sessions::leave,
        me::me, me::set_me, money::read,
        places::hours, places::map, places::tile, places::places,
        places::street, routes::route,
        diagnostics::diagnostics,
        network::list, network::add, network::invite,
        offers::offers,
        offer::get, offer::put, offer::delete, offer::attended, payment::payee, payment::set_payee,
        trips::position, trips::hide, trips::quotes,
        rides::list, rides::show, rides::receipt, rides::accept, rides::decline, rides::counter,
        rides::cancel, rides::end, rides::en_route, rides::arrive, rides::board, rides::complete,
        rides::no_show, rides::rate, rides::dispute, rides::details,
        messages::list, messages::say, messages::name_places,
        payment::show, payment::tip, payment::paid, payment::proof,
        coop::show, coop::enrol, coop::refresh,
        drivers::of_ride, drivers::complain, drivers::chosen, drivers::choose, drivers::forget,
        health::metrics,
    }
    /// Resources that may wait on purpose, with timeouts of their own.
    patient {
        trips::request,
        events::events,
        places::set_map,
        history::export, history::erase,
        statement::statement, earnings::earnings,
    }
}

/// A handler with the path and the method of its description.
fn route<P: Path, T: 'static>(_: P, handler: impl Handler<T, App>) -> (String, MethodRouter<App>) {
    let method = match P::methods()[..] {
        [HttpMethod::Get] => MethodFilter::GET,
        [HttpMethod::Put] => MethodFilter::PUT,
        [HttpMethod::Post] => MethodFilter::POST,
        [HttpMethod::Delete] => MethodFilter::DELETE,
        _ => unreachable!("an operation of this API has one of these methods"),
    };
    (P::path(), on(method, handler))
}

/// All resources, and `pages`, which need no token.
pub(crate) fn router(app: App, pages: Router<App>) -> Router {
    let open = open().layer(from_fn(guard::deadline));
    let guarded = prompt()
        .layer(from_fn(guard::deadline))
        .merge(patient())
        .route_layer(from_fn_with_state(app.clone(), guard::token));
    open.merge(guarded)
        .merge(pages)
        .fallback(|| async { Problem::new(Code::NotFound, "no such path; see docs/openapi.json") })
        .method_not_allowed_fallback(|| async {
            Problem::new(Code::MethodNotAllowed, "this path does not support that method")
        })
        .layer(from_fn(guard::trace))
        .layer(from_fn_with_state(app.clone(), guard::host_and_origin))
        .layer(DefaultBodyLimit::max(BODY_MAX))
        .layer(GlobalConcurrencyLimitLayer::new(REQUESTS_MAX))
        .with_state(app)
}

/// The OpenAPI 3.1 document of this API, as committed in `docs/openapi.json`.
///
/// # Panics
/// Never: the document is plain data.
#[must_use]
pub fn openapi_json() -> String {
    let mut document = Document::openapi().merge_from(Operations::openapi());
    openapi::complete(&mut document);
    let text = document.to_pretty_json().expect("an OpenAPI document is plain data");
    // The registry of formats writes `uint`, utoipa `u-int`.
    let mut text = text.replace(r#""format": "u-int"#, r#""format": "uint"#);
    text.push('\n');
    text
}
