//! The ordinary API of an added node, on a port of its own.
//!
//! An action that waits for another node, such as `board`, moves the clock until it has its answer: the test that
//! could advance the clock is waiting for that call. A `GET` never moves it, or a program that polls would run the city.

use std::net::Ipv4Addr;
use std::time::Duration;

use axum::Router;
use axum::body::{Body, Bytes, to_bytes};
use axum::extract::{Request, State};
use axum::http::request::Parts;
use axum::response::Response;
use hailmesh_api::schemas::Problem;
use hailmesh_api::{Code, POSITIONS_BYTES_MAX, Token, wait_duration};
use tokio::net::TcpListener;
use tokio::sync::oneshot;
use tokio::time::timeout;
use tower::ServiceExt as _;

use super::city::{CityHandle, NodePlan};
use super::schemas::{NewNode, NodeAccess};

#[derive(Clone)]
struct NodeProxy {
    city: CityHandle,
    name: String,
}

/// Starts a node in the city, and serves its API.
pub(super) async fn add(city: CityHandle, wanted: NewNode) -> Result<NodeAccess, Problem> {
    let no_port = |error| Problem::new(Code::Internal, format!("no port for the node: {error}"));
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.map_err(no_port)?;
    let host = listener.local_addr().map_err(no_port)?.to_string();
    let token = Token::random().map_err(|error| Problem::new(Code::Internal, error.to_string()))?;
    let access = NodeAccess { url: format!("http://{host}"), token: token.expose().to_owned() };
    let name = wanted.name.clone();
    city.call(|city| city.add(NodePlan { wanted, host, token })).await?;
    tokio::spawn(
        axum::serve(listener, Router::new().fallback(answer).with_state(NodeProxy { city, name }))
            .into_future(),
    );
    Ok(access)
}

async fn answer(State(node): State<NodeProxy>, request: Request) -> Result<Response, Problem> {
    let (head, body) = request.into_parts();
    // No route takes more, and the node applies the limit of each.
    let body = to_bytes(body, POSITIONS_BYTES_MAX).await.map_err(|_| {
        Problem::new(Code::TooLarge, format!("no body may hold over {POSITIONS_BYTES_MAX} bytes"))
    })?;
    let Some((wait, immediate)) = without_wait(&head) else { return node.forward(head, body).await };
    // While the clock stands still, a long poll ends by the real one.
    match timeout(wait, node.clone().forward(head, body.clone())).await {
        Ok(answer) => answer,
        Err(_) => node.forward(immediate, body).await,
    }
}

/// How long a long poll waits, and the same request without waiting.
fn without_wait(head: &Parts) -> Option<(Duration, Parts)> {
    let query = head.uri.query().filter(|_| head.method.is_safe())?;
    let (waits, others): (Vec<&str>, Vec<&str>) =
        query.split('&').partition(|pair| pair.starts_with("wait="));
    let wait = wait_duration(waits.first()?.strip_prefix("wait=")).ok()?;
    let mut immediate = head.clone();
    immediate.uri = format!("{}?{}", head.uri.path(), others.join("&")).parse().ok()?;
    Some((wait, immediate))
}

impl NodeProxy {
    async fn forward(self, head: Parts, body: Bytes) -> Result<Response, Problem> {
        let (mut reply, answer) = oneshot::channel();
        let moves_clock = !head.method.is_safe();
        let called = self.city.call(move |served| {
            served.warn_of_signatures(&self.name, head.uri.path());
            let responding =
                served.node(&self.name)?.api()?.oneshot(Request::from_parts(head, Body::from(body)));
            let answering = async move {
                tokio::select! {
                    biased;
                    Ok(response) = responding => drop(reply.send(response)),
                    () = reply.closed(), if !moves_clock => {}
                }
            };
            served
                .city
                .run(async |_| if moves_clock { answering.await } else { drop(tokio::spawn(answering)) });
            Ok(())
        });
        called.await?;
        answer.await.map_err(|_| Problem::new(Code::Internal, "the node has not answered"))
    }
}
