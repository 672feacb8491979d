//! Events, as a stream and in pages.

use std::convert::Infallible;
use std::time::Duration;

use axum::Json;
use axum::extract::{Extension, State};
use axum::http::HeaderMap;
use axum::response::sse::{Event, Sse};
use futures::future::Either;
use futures::{Stream, StreamExt};
use hailmesh_node::{EVENTS_KEPT, NodeEvent};
use hailmesh_rt::time::timeout;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::app::App;
use crate::auth::OwnSession;
use crate::http::extract::{Params, wait_duration};
use crate::json::event::update_event;
use crate::schemas::{Code, EventJson, LaggedJson, Problem};

/// The longest silence of a stream.
const KEEP_ALIVE_INTERVAL: Duration = Duration::from_secs(15);

/// The start of the stream.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct AfterQuery {
    /// As the header `Last-Event-ID`: events after this one. The header wins.
    after: Option<u64>,
}

/// The events of the node, as server-sent events. Each has its `type` as its name, so an `EventSource` needs
/// `addEventListener(type, …)`, and its `onmessage` gets nothing. Ids rise by one. After a pause send the
/// last id as `Last-Event-ID`: the stream begins with the missed events that the node still
/// has. If events were lost, an event `lagged` says how many; read `/v1/state` and continue
/// from its `as_of_event`. Each run of the node begins at a random id below 2^53. An id of
/// another run gets `lagged` with `missed` 0, and then all kept events. The id 0 stands for
/// the start of this run. The stream never ends: a client that reads whole answers needs `/v1/events/page`.
#[utoipa::path(get, path = "/v1/events", tag = "node", params(AfterQuery, ("Last-Event-ID" = Option<u64>, Header, description = "Events after this one")),
    responses(
        (status = 200, description = "Each event is an EventJson, or a LaggedJson under the name `lagged`", body = String, content_type = "text/event-stream"),
        (status = 503, description = "Too many streams", body = Problem)
    ))]
pub(crate) async fn events(
    State(app): State<App>,
    Extension(session): Extension<OwnSession>,
    headers: HeaderMap,
    Params(query): Params<AfterQuery>,
) -> Result<Sse<impl Stream<Item = Result<Event, Infallible>>>, Problem> {
    let after = match headers.get("last-event-id") {
        None => query.after,
        Some(value) => {
            let text = value.to_str().unwrap_or("?");
            let number = text.trim().parse().map_err(|_| {
                Problem::new(Code::BadParameter, format!("Last-Event-ID {text:?}: expected a number"))
            })?;
            Some(number)
        }
    };
    Ok(Sse::new(kept_alive(subscribe(&app, session, after)?.map(|item| Ok(sse(item))))))
}

/// The start of a page, and how long to wait for it.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct EventPageQuery {
    /// Events after this one: `next` of the previous page, or `as_of_event` of `/v1/state`. The default is 0, the
    /// start of this run.
    pub(crate) after: Option<u64>,
    /// Wait for the first event at most this long: a number with `ms`, `s` or `m`, at most two minutes.
    pub(crate) wait: Option<String>,
}

/// Events, oldest first.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct EventPageJson {
    /// The events; empty if none came in time.
    items: Vec<EventJson>,
    /// The `after` of the next page.
    next: u64,
    /// Null unless events were lost.
    lagged: Option<LaggedJson>,
}

/// The events of `/v1/events` by long polling. The answer comes as soon as there is an event.
#[utoipa::path(get, path = "/v1/events/page", tag = "node", params(EventPageQuery), responses(
    (status = 200, body = EventPageJson),
    (status = 503, description = "Too many streams; a waiting call counts as one", body = Problem)
))]
pub(crate) async fn page(
    State(app): State<App>,
    Extension(session): Extension<OwnSession>,
    Params(query): Params<EventPageQuery>,
) -> Result<Json<EventPageJson>, Problem> {
    let wait = wait_duration(query.wait.as_deref())?;
    let mut page = EventPageJson { items: Vec::new(), next: query.after.unwrap_or(0), lagged: None };
    let mut batches = Box::pin(subscribe(&app, session, Some(page.next))?.ready_chunks(EVENTS_KEPT));
    for item in timeout(wait, batches.next()).await.ok().flatten().unwrap_or_default() {
        page.next = item.as_ref().map_or(0, |event| event.id);
        match item {
            Ok(event) => page.items.push(event),
            Err(lagged) => page.lagged = Some(lagged),
        }
    }
    Ok(Json(page))
}

/// The events and gaps after an id, until the server closes or the session ends.
fn subscribe(
    app: &App,
    OwnSession(session): OwnSession,
    after: Option<u64>,
) -> Result<impl Stream<Item = Result<EventJson, LaggedJson>> + use<>, Problem> {
    let permit = app.stream_permit()?;
    let offset = app.node.event_id_offset();
    // An id of another run becomes one that the node has not reached, which it answers with a gap.
    let after = after.map(|id| if id == 0 { 0 } else { id.wrapping_sub(offset) });
    let seen_by = app.clone();
    let updates = app.node.updates(after).filter(move |it| {
        std::future::ready(matches!(it.event, NodeEvent::Lagged { .. }) || seen_by.shows(it.at))
    });
    let stream = updates.map(move |update| {
        // The permit ends with the stream.
        let _held = &permit;
        match update.event {
            NodeEvent::Lagged { missed } => Err(LaggedJson { missed }),
            _ => Ok(EventJson { id: update.id + offset, ..update_event(&update) }),
        }
    });
    let stream = stream.take_until(app.closing.clone().cancelled_owned());
    // A browser that is signed out hears nothing more.
    Ok(stream.take_until(match session {
        Some(id) => Either::Left(app.sessions.clone().over(id)),
        None => Either::Right(std::future::pending()),
    }))
}

/// Adds a comment after each [`KEEP_ALIVE_INTERVAL`] of silence. axum's own needs tokio's timers.
fn kept_alive(
    events: impl Stream<Item = Result<Event, Infallible>>,
) -> impl Stream<Item = Result<Event, Infallible>> {
    futures::stream::unfold(Box::pin(events), async |mut events| {
        let next =
            timeout(KEEP_ALIVE_INTERVAL, events.next()).await.unwrap_or(Some(Ok(Event::DEFAULT_KEEP_ALIVE)));
        Some((next?, events))
    })
}

fn sse(item: Result<EventJson, LaggedJson>) -> Event {
    let event = match item {
        Ok(json) => Event::default().id(json.id.to_string()).event(json.kind.clone()).json_data(json),
        Err(lagged) => Event::default().event("lagged").json_data(lagged),
    };
    event.unwrap_or_else(|error| Event::default().comment(error.to_string()))
}
