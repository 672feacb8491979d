//! The routes by which a test controls the city.

use std::sync::Arc;
use std::time::Duration;

use axum::extract::{DefaultBodyLimit, Request, State};
use axum::http::header;
use axum::middleware::map_request_with_state;
use axum::routing::{get, post};
use axum::{Json, Router};
use hailmesh_api::schemas::Problem;
use hailmesh_api::{Body, Code, PathParams, Scope, Token, Tokens};
use hailmesh_market::RideId;
use hailmesh_sdk::{AnyNode, OpenCity};
use hailmesh_sim::city::Violation;
use hailmesh_types::Place;
use tokio::time::timeout;

use super::city::{CityHandle, ServedCity, problem};
use super::nodes;
use super::schemas::{
    Clock, Destination, Finding, GivenCode, NewNode, NodeAccess, NodeRole, PassengerAnswer, Report, Span,
};

/// The longest body, as at a node.
const BODY_BYTES_MAX: usize = 64 * 1024;
const SPAN_MAX_MS: u32 = 86_400_000;
/// How long a driver calls a simulated passenger.
const PASSENGER_TIMEOUT: Duration = Duration::from_secs(10);

type Answer<T> = Result<Json<T>, Problem>;

#[derive(utoipa::OpenApi)]
#[openapi(paths(
    add_node, get_clock, advance, drive, give_code, ask_code, vanish_car, crash, restart, cut, heal, delay,
    get_report
))]
pub(super) struct Operations;

pub(super) fn router(city: CityHandle, token: &Token) -> Router {
    Router::new()
        .route("/v1/nodes", post(add_node))
        .route("/v1/clock", get(get_clock))
        .route("/v1/clock/advance", post(advance))
        .route("/v1/nodes/{name}/drive", post(drive))
        .route("/v1/nodes/{name}/rides/{id}/give-code", post(give_code))
        .route("/v1/nodes/{name}/rides/{id}/ask-code", post(ask_code))
        .route("/v1/nodes/{name}/rides/{id}/vanish-car", post(vanish_car))
        .route("/v1/nodes/{name}/crash", post(crash))
        .route("/v1/nodes/{name}/restart", post(restart))
        .route("/v1/nodes/{name}/cut", post(cut))
        .route("/v1/nodes/{name}/heal", post(heal))
        .route("/v1/nodes/{name}/delay", post(delay))
        .route("/v1/report", get(get_report))
        .fallback(async || {
            Problem::new(Code::NotFound, "no such path in the control API; each node has a URL of its own")
        })
        .method_not_allowed_fallback(async || {
            Problem::new(Code::MethodNotAllowed, "this path does not support that method")
        })
        .layer(map_request_with_state(Arc::new(Tokens::from_admin(token)), authorise))
        .layer(DefaultBodyLimit::max(BODY_BYTES_MAX))
        .with_state(city)
}

async fn authorise(State(tokens): State<Arc<Tokens>>, request: Request) -> Result<Request, Problem> {
    let header =
        request.headers().get(header::AUTHORIZATION).and_then(|value| value.to_str().ok()?.split_once(' '));
    let token = header.filter(|(scheme, _)| scheme.eq_ignore_ascii_case("bearer"));
    if token.and_then(|(_, token)| tokens.scope_of(token.trim())) == Some(Scope::Admin) {
        return Ok(request);
    }
    Err(Problem::new(
        Code::Unauthorised,
        "send the token that `sim serve` has printed as: Authorization: Bearer TOKEN",
    ))
}

/// Adds a node, which has the ordinary API of `openapi.json`.
#[utoipa::path(post, path = "/v1/nodes", tag = "nodes", request_body = NewNode, responses((status = 200, body = NodeAccess)))]
async fn add_node(State(city): State<CityHandle>, Body(wanted, _): Body<NewNode>) -> Answer<NodeAccess> {
    nodes::add(city, wanted).await.map(Json)
}

/// The city's time.
#[utoipa::path(get, path = "/v1/clock", tag = "clock", responses((status = 200, body = Clock)))]
async fn get_clock(State(city): State<CityHandle>) -> Answer<Clock> {
    act(&city, |_| Ok(())).await
}

/// Lets the city run for a time. No node answers meanwhile, so advance by seconds where your program must react.
#[utoipa::path(post, path = "/v1/clock/advance", tag = "clock", request_body = Span, responses((status = 200, body = Clock)))]
async fn advance(State(city): State<CityHandle>, Body(span, _): Body<Span>) -> Answer<Clock> {
    let time = checked(&span)?;
    act(&city, move |served| {
        served.advance(time);
        Ok(())
    })
    .await
}

/// Plays your driver: the car sets out along the roads, and its node gets the positions. The answer comes at once, with
/// the time that the drive takes.
#[utoipa::path(post, path = "/v1/nodes/{name}/drive", tag = "people", request_body = Destination, responses((status = 200, body = Span)),
    params(("name" = String, Path, description = "The name of the node")))]
async fn drive(
    State(city): State<CityHandle>,
    PathParams(name): PathParams<String>,
    Body(destination, _): Body<Destination>,
) -> Answer<Span> {
    let ms = city.call(move |served| served.drive(&name, destination.to)).await?;
    Ok(Json(Span { ms: ms.try_into().unwrap_or(u32::MAX) }))
}

/// Plays your passenger, who gives this code to the ride's simulated driver once the car is there. Without that, the
/// driver claims a no-show after five minutes. Another car needs another call.
#[utoipa::path(post, path = "/v1/nodes/{name}/rides/{id}/give-code", tag = "people", request_body = GivenCode, responses((status = 200, body = Clock)),
    params(("name" = String, Path, description = "The name of the node"), ("id" = String, Path, description = "The ride's id on that node")))]
async fn give_code(
    State(city): State<CityHandle>,
    PathParams((name, id)): PathParams<(String, String)>,
    Body(given, _): Body<GivenCode>,
) -> Answer<Clock> {
    act(&city, move |served| {
        let ride = served.node_as(&name, NodeRole::Rider)?.ride(ride_id(&id)?);
        served.city.run(async |city| city.give_code(&ride, given.code).await).map_err(problem)
    })
    .await
}

/// Plays your driver, who asks the simulated passenger for the code. The clock moves until the answer.
#[utoipa::path(post, path = "/v1/nodes/{name}/rides/{id}/ask-code", tag = "people", responses((status = 200, body = PassengerAnswer)),
    params(("name" = String, Path, description = "The name of the node"), ("id" = String, Path, description = "The ride's id on that node")))]
async fn ask_code(
    State(city): State<CityHandle>,
    PathParams((name, id)): PathParams<(String, String)>,
) -> Answer<PassengerAnswer> {
    let asking = city.call(move |served| {
        let job = served.node_as(&name, NodeRole::Driver)?.job(ride_id(&id)?);
        let answer = served.city.run(async |city| timeout(PASSENGER_TIMEOUT, city.passenger(&job)).await);
        answer
            .map_err(|_| Problem::new(Code::WrongState, "no simulated passenger answers for this ride"))?
            .map_err(problem)
    });
    let passenger = asking.await?;
    let direction = passenger.direction.map(|point| Place { point, sure: false }.into());
    Ok(Json(PassengerAnswer { code: passenger.code, direction }))
}

/// Stops the simulated car of your rider's ride permanently, and silences its node.
#[utoipa::path(post, path = "/v1/nodes/{name}/rides/{id}/vanish-car", tag = "faults", responses((status = 200, body = Clock)),
    params(("name" = String, Path, description = "The name of the node"), ("id" = String, Path, description = "The ride's id on that node")))]
async fn vanish_car(
    State(city): State<CityHandle>,
    PathParams((name, id)): PathParams<(String, String)>,
) -> Answer<Clock> {
    act(&city, move |served| {
        let ride = served.node_as(&name, NodeRole::Rider)?.ride(ride_id(&id)?);
        served.city.run(async |city| city.vanish_car(&ride).await).map_err(problem)
    })
    .await
}

/// Kills a node as a power cut would, which takes 1 ms. Its API answers 503 until a restart.
#[utoipa::path(post, path = "/v1/nodes/{name}/crash", tag = "faults", responses((status = 200, body = Clock)),
    params(("name" = String, Path, description = "The name of the node")))]
async fn crash(State(city): State<CityHandle>, PathParams(name): PathParams<String>) -> Answer<Clock> {
    act(&city, move |served| served.crash(&name)).await
}

/// Restarts a node from its durable state. A running node is crashed first.
#[utoipa::path(post, path = "/v1/nodes/{name}/restart", tag = "faults", responses((status = 200, body = Clock)),
    params(("name" = String, Path, description = "The name of the node")))]
async fn restart(State(city): State<CityHandle>, PathParams(name): PathParams<String>) -> Answer<Clock> {
    act(&city, move |served| served.restart(&name)).await
}

/// Partitions a node from all others, even across restarts. Its API still answers.
#[utoipa::path(post, path = "/v1/nodes/{name}/cut", tag = "faults", responses((status = 200, body = Clock)),
    params(("name" = String, Path, description = "The name of the node")))]
async fn cut(State(city): State<CityHandle>, PathParams(name): PathParams<String>) -> Answer<Clock> {
    change_link(&city, name, OpenCity::cut).await
}

/// Connects a node that was cut off.
#[utoipa::path(post, path = "/v1/nodes/{name}/heal", tag = "faults", responses((status = 200, body = Clock)),
    params(("name" = String, Path, description = "The name of the node")))]
async fn heal(State(city): State<CityHandle>, PathParams(name): PathParams<String>) -> Answer<Clock> {
    change_link(&city, name, OpenCity::heal).await
}

/// Delays each message from and to a node by this time. Zero removes the delay.
#[utoipa::path(post, path = "/v1/nodes/{name}/delay", tag = "faults", request_body = Span, responses((status = 200, body = Clock)),
    params(("name" = String, Path, description = "The name of the node")))]
async fn delay(
    State(city): State<CityHandle>,
    PathParams(name): PathParams<String>,
    Body(span, _): Body<Span>,
) -> Answer<Clock> {
    let time = checked(&span)?;
    change_link(&city, name, move |city, node| city.delay(node, time)).await
}

/// Returns the violations that the safety and service checks have found so far.
#[utoipa::path(get, path = "/v1/report", tag = "report", responses((status = 200, body = Report)))]
async fn get_report(State(city): State<CityHandle>) -> Answer<Report> {
    let found = city.call(|served| Ok(served.city.findings())).await?;
    let finding = |violation: Violation| Finding {
        check: violation.property.to_owned(),
        elapsed_ms: violation.at_ms,
        detail: violation.what,
    };
    Ok(Json(Report {
        safety_faults: found.violations.into_iter().map(finding).collect(),
        service_faults: found.service_faults.into_iter().map(finding).collect(),
        agreements: found.agreements,
        trace: found.trace,
        stories: found.stories,
    }))
}

/// Does something in the city, and answers with the time after it.
async fn act(
    city: &CityHandle,
    action: impl FnOnce(&mut ServedCity) -> Result<(), Problem> + Send + 'static,
) -> Answer<Clock> {
    let (now, elapsed) = city.call(|served| action(served).map(|()| served.city.clock())).await?;
    let now = jiff::Timestamp::from_millisecond(now.as_millis().cast_signed()).unwrap_or_default();
    Ok(Json(Clock { now: format!("{now:.3}"), elapsed_ms: elapsed.as_millis() as u64 }))
}

async fn change_link(
    city: &CityHandle,
    name: String,
    change: impl Fn(&OpenCity, &AnyNode) + Send + 'static,
) -> Answer<Clock> {
    act(city, move |served| {
        let nodes = served.nodes_of(&name)?;
        served.city.run(async |city| nodes.iter().for_each(|node| change(city, node)));
        Ok(())
    })
    .await
}

fn checked(Span { ms }: &Span) -> Result<Duration, Problem> {
    if *ms > SPAN_MAX_MS {
        return Err(Problem::new(
            Code::BadValue,
            format!("ms {ms}: expected at most {SPAN_MAX_MS}, which is a day"),
        ));
    }
    Ok(Duration::from_millis((*ms).into()))
}

fn ride_id(text: &str) -> Result<RideId, Problem> {
    text.parse().map_err(|error| Problem::new(Code::BadParameter, format!("{error}")))
}
