//! The routes, and the OpenAPI document made from them.

pub(crate) mod guard;

use std::sync::Arc;

use axum::Router;
use axum::extract::{DefaultBodyLimit, Request, State};
use axum::handler::Handler;
use axum::middleware::{from_fn, from_fn_with_state};
use axum::response::Response;
use axum::routing::{MethodFilter, MethodRouter, on};
use futures::FutureExt as _;
use futures::future::BoxFuture;
use tower::limit::GlobalConcurrencyLimitLayer;
use utoipa::openapi::HttpMethod;
use utoipa::openapi::security::{HttpAuthScheme, HttpBuilder, SecurityScheme};
use utoipa::{Modify, OpenApi, Path};

use crate::app::App;
use crate::auth::Scope;
use crate::openapi;
use crate::resources::*;
use crate::schemas::{Code, Problem};

/// Longest body.
const BODY_BYTES_MAX: usize = 64 * 1024;
/// Maximum number of requests processed at the same time; more wait.
const REQUESTS_MAX: usize = 256;

#[derive(OpenApi)]
#[openapi(
    info(
        title = "Hailmesh local API",
        version = "1",
        description = "The API of one node, served on loopback. Every path but /healthz, /readyz and sign-in needs \
                       the bearer token of the node's home. Errors are problem documents (RFC 9457) with a \
                       stable `code`. Times are RFC 3339 UTC, durations `_ms`, distances `_m`, money minor units \
                       with its currency.",
        license(name = "MIT OR Apache-2.0", identifier = "MIT OR Apache-2.0")
    ),
    components(schemas(Problem, crate::schemas::EventJson, crate::json::event::EventFields, crate::schemas::LaggedJson)),
    modifiers(&BearerToken),
    security(("token" = [])),
    servers((url = "http://127.0.0.1", description = "The address is in api.json of the node's home"))
)]
struct Document;

pub(crate) struct BearerToken;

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

/// Who may call an operation. An administrator may call all.
#[derive(Clone, Copy)]
pub(crate) enum Access {
    /// The route needs no token.
    Anyone,
    /// Every token. The handler hides personal details from one with the scope `read`.
    Read,
    Ride,
    Drive,
    RideOrDrive,
    Admin,
}

impl Access {
    /// The scopes of which a token needs one; none if no token is needed.
    const fn scopes(self) -> Option<&'static [Scope]> {
        match self {
            Self::Anyone => None,
            Self::Read => Some(&[Scope::Read]),
            Self::Ride => Some(&[Scope::Ride]),
            Self::Drive => Some(&[Scope::Drive]),
            Self::RideOrDrive => Some(&[Scope::Ride, Scope::Drive]),
            Self::Admin => Some(&[Scope::Admin]),
        }
    }
}

/// Takes groups of `module::handler => Access`. Makes a router of each, and `Operations`, which describes them
/// all. So routes and document cannot differ, and a node does not spend megabytes on a document that it never
/// shows.
macro_rules! operations {
    ($($(#[$doc:meta])* $group:ident { $($module:ident::$handler:ident => $access:ident,)* })*) => {
        #[derive(OpenApi)]
        #[openapi(paths($($($module::$handler,)*)*))]
        struct Operations;

        /// The description of the operations with a wanted access.
        pub(crate) fn described(is_wanted: fn(Access) -> bool) -> utoipa::openapi::OpenApi {
            use utoipa::Path;
            let mut document = Operations::openapi();
            let all = pastey::paste!([$($(
                (<$module::[<__path_ $handler>] as Path>::path(), <$module::[<__path_ $handler>] as Path>::methods(), Access::$access),
            )*)*]);
            for (path, methods, _) in all.into_iter().filter(|(.., access)| !is_wanted(*access)) {
                $crate::openapi::remove(&mut document, &path, &methods);
            }
            document
        }

        $($(#[$doc])* fn $group(app: &App) -> Router<App> {
            // `#[utoipa::path]` describes a handler in a type of this name.
            let routes = pastey::paste!([
                $(($crate::router::route($module::[<__path_ $handler>], $module::$handler), Access::$access)),*
            ]);
            routes.into_iter().fold(Router::new(), |router, ((path, methods), access)| {
                router.route(&path, guarded($crate::router::with_booked_rides(&path, methods, app), access, app))
            })
        })*
    };
}
pub(crate) use operations;

self::operations! {
    /// Operations that answer at once.
    immediate {
        health::healthz => Anyone,
        health::readyz => Anyone,
        sessions::join => Anyone,
        node::node => Read,
        node::state => Read,
        node::tokens => Admin,
        sessions::link => Admin,
        sessions::sessions => Admin,
        sessions::leave => Read,
        me::me => RideOrDrive,
        me::set_me => RideOrDrive,
        money::read => Read,
        money::total => Read,
        money::preview_bill => Drive,
        places::hours => Read,
        places::map => Read,
        places::tile => Read,
        places::places => Read,
        places::street => Read,
        places::district => Read,
        routes::route => Read,
        diagnostics::diagnostics => Read,
        network::list => Read,
        network::add => Admin,
        network::invite => Read,
        offers::offers => Read,
        offer::get => Read,
        offer::put => Drive,
        offer::delete => Drive,
        offer::attended => Drive,
        offer::start => Read,
        offer::set_start => Drive,
        heading::heading => Read,
        heading::set_heading => Drive,
        heading::end_heading => Drive,
        periods::list => Read,
        preferences::read => Read,
        preferences::change => RideOrDrive,
        payment::payee => Read,
        payment::set_payee => Drive,
        trips::position => RideOrDrive,
        trips::hide => RideOrDrive,
        trips::quotes => Read,
        orders::place => Ride,
        orders::show => Ride,
        orders::list => Ride,
        orders::cancel => Ride,
        plan::show => Read,
        ride_list::list => Read,
        rides::show => Read,
        rides::receipt => Read,
        rides::accept => RideOrDrive,
        rides::decline => RideOrDrive,
        rides::counter => Drive,
        rides::cancel => RideOrDrive,
        rides::leave => Ride,
        dearer_car::allow_fare => Ride,
        rides::end => RideOrDrive,
        rides::confirm_boarding => Ride,
        rides::deny_boarding => Ride,
        rides::end_as_agreed => Ride,
        rides::en_route => Drive,
        rides::arrive => Drive,
        rides::board => Drive,
        rides::board_unconfirmed => Drive,
        rides::complete => Drive,
        rides::withdraw_bill => Drive,
        rides::no_show => RideOrDrive,
        rides::rate => RideOrDrive,
        rides::dispute => RideOrDrive,
        rides::details => Read,
        itinerary::show => RideOrDrive,
        itinerary::passed => RideOrDrive,
        itinerary::quote => Ride,
        itinerary::change => Ride,
        itinerary::send_as_message => Ride,
        itinerary::accept => Drive,
        itinerary::decline => Drive,
        itinerary::proof => Read,
        messages::list => RideOrDrive,
        messages::say => RideOrDrive,
        messages::name_places => Ride,
        sharing::live_link => Ride,
        sharing::give_push_token => Ride,
        payment::show => Read,
        payment::tip => Ride,
        payment::paid => Drive,
        payment::refund => Drive,
        payment::confirm_refund => Ride,
        payment::proof => Read,
        payment::correct => Drive,
        payment::record_late => Drive,
        corrections::correct => RideOrDrive,
        corrections::proof => Read,
        coop::show => Read,
        coop::enrol => Drive,
        coop::refresh => RideOrDrive,
        drivers::of_ride => RideOrDrive,
        drivers::complain => Ride,
        drivers::chosen => RideOrDrive,
        drivers::choose => Ride,
        drivers::forget => Ride,
        bookings::desk => Read,
        bookings::set_push => RideOrDrive,
        bookings::list => Ride,
        bookings::show => Ride,
        bookings::receipt => Ride,
        promises::list => Drive,
        promises::promise => Drive,
        promises::withdraw => Drive,
        health::metrics => Read,
    }
    /// Operations that may wait on purpose, with timeouts of their own.
    long_running {
        trips::request => Ride,
        sharing::start_sharing => Ride,
        sharing::stop_sharing => Ride,
        sharing::passenger_text => Ride,
        bookings::book => Ride,
        bookings::cancel => Ride,
        promises::open => Drive,
        events::events => Read,
        orders::feed => RideOrDrive,
        events::page => Read,
        places::set_map => Admin,
        history::export => Read,
        history::erase => Admin,
        statement::statement => Read,
        earnings::earnings => Read,
    }
}

pub(crate) fn with_booked_rides(path: &str, methods: MethodRouter<App>, app: &App) -> MethodRouter<App> {
    if path.starts_with("/v1/rides/{id}") {
        methods.route_layer(from_fn_with_state(app.clone(), booked_rides::intercept))
    } else {
        methods
    }
}

pub(crate) fn guarded(methods: MethodRouter<App>, access: Access, app: &App) -> MethodRouter<App> {
    match access.scopes() {
        None => methods,
        Some(scopes) => methods.route_layer(from_fn_with_state((app.clone(), scopes), guard::token)),
    }
}

/// A handler with the path and the method of its description.
pub(crate) fn route<P: Path, T: 'static>(_: P, handler: impl Handler<T, App>) -> (String, MethodRouter<App>) {
    let call = move |request: Request, app: App| Handler::call(handler.clone(), request, app).boxed();
    (P::path(), method_router(&P::methods(), Arc::new(call)))
}

/// A handler without its type, so that axum's routing is compiled once, and not for each operation.
type AnyHandler = Arc<dyn Fn(Request, App) -> BoxFuture<'static, Response> + Send + Sync>;

/// Routes one method to a handler. A fleet puts the state of a car into the request, which then takes the place of the
/// router's.
fn method_router(methods: &[HttpMethod], handler: AnyHandler) -> MethodRouter<App> {
    let method = match methods {
        [HttpMethod::Get] => MethodFilter::GET,
        [HttpMethod::Put] => MethodFilter::PUT,
        [HttpMethod::Post] => MethodFilter::POST,
        [HttpMethod::Delete] => MethodFilter::DELETE,
        _ => unreachable!("an operation of this API has one of these methods"),
    };
    on(method, move |State(app): State<App>, request: Request| {
        let app = request.extensions().get::<App>().cloned().unwrap_or(app);
        handler(request, app)
    })
}

/// All resources, and `pages`, which need no token.
pub(crate) fn router(app: App, pages: Router<App>) -> Router {
    router_with(app, pages, 0)
}

/// The same, with room for so many further calls that wait.
pub(crate) fn router_with(app: App, pages: Router<App>, waiting: usize) -> Router {
    let routes = immediate(&app).layer(from_fn(guard::deadline)).merge(long_running(&app)).merge(pages);
    with_guards(routes, app, "no such path; see docs/openapi.json", waiting)
}

/// Adds the checks of every request, and the answer to an unknown path.
pub(crate) fn with_guards(
    routes: Router<App>,
    app: App,
    unknown_path: &'static str,
    waiting: usize,
) -> Router {
    routes
        .fallback(move || async move { Problem::new(Code::NotFound, unknown_path) })
        .method_not_allowed_fallback(|| async {
            Problem::new(Code::MethodNotAllowed, "this path does not support that method")
        })
        .layer(from_fn(guard::trace))
        .layer(from_fn_with_state(app.clone(), guard::host_and_origin))
        .layer(DefaultBodyLimit::max(BODY_BYTES_MAX))
        .layer(GlobalConcurrencyLimitLayer::new(REQUESTS_MAX + waiting))
        .with_state(app)
}

/// The OpenAPI 3.1 document of this API, as committed in `docs/openapi.json`.
///
/// # Panics
/// Never: the document is plain data.
#[must_use]
pub fn openapi_json() -> String {
    let mut document = Document::openapi().merge_from(described(|_| true));
    openapi::complete(&mut document, &[]);
    document_text(&document)
}

/// An OpenAPI document as a file.
#[must_use]
pub fn document_text(document: &utoipa::openapi::OpenApi) -> String {
    let text = document.to_pretty_json().expect("an OpenAPI document is plain data");
    // The registry of formats writes `uint`, utoipa `u-int`.
    let mut text = text.replace(r#""format": "u-int"#, r#""format": "uint"#);
    text.push('\n');
    text
}
