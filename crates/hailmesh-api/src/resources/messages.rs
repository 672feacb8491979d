//! Messages between the two people of a ride.

use axum::Json;
use axum::extract::State;
use hailmesh_account::phone_number;
use hailmesh_node::market::codes::Refusal;
use hailmesh_node::market::notes::{Message, PlaceLabels};
use hailmesh_node::market::{NoteCommand, RideId, Role};
use hailmesh_node::wire::Phrase;
use hailmesh_types::{Private, Text, visible};

use crate::app::App;
use crate::http::extract::{Body, RidePath};
use crate::json::from_json;
use crate::json::to_json::time;
use crate::schemas::{Code, DoneJson, MessageJson, MessagesJson, PlaceLabelsJson, Problem, SayJson};

/// The messages of a ride, and what else its two people have told each other.
#[utoipa::path(get, path = "/v1/rides/{id}/messages", tag = "rides", params(("id" = String, Path, description = "Ride id")),
    responses((status = 200, body = MessagesJson), (status = 404, body = Problem, description = "No such ride")))]
pub(crate) async fn list(
    State(app): State<App>,
    RidePath(ride): RidePath,
) -> Result<Json<MessagesJson>, Problem> {
    let notes = app.node.notes(ride).await?;
    let item = |message: Message| MessageJson {
        by: message.by.name().to_owned(),
        own: message.is_own,
        at: time(message.at),
        phrase: message.phrase.map(|phrase| phrase.name().to_owned()),
        text: message.text.0,
        delivered: message.is_delivered,
        posted: message.is_posted,
    };
    Ok(Json(MessagesJson {
        items: notes.messages.into_iter().map(item).collect(),
        supported: !notes.is_refused,
        left: u32::try_from(notes.messages_left).unwrap_or(u32::MAX),
        phone: notes.phone.map(|number| number.as_str().to_owned()),
        pickup: notes.pickup.map(|label| label.0),
        drop: notes.drop.map(|label| label.0),
        waiting_since: notes.waiting.map(|(since, _)| time(since)),
        waiting_free_until: notes.waiting_free_until.map(time),
        waiting_unwitnessed: notes.is_waiting_unwitnessed,
        no_show_at: notes.waiting.map(|(_, possible)| time(possible)),
    }))
}

/// Sends a message to the other side, from when the ride is confirmed until a day after its end. The node retries until the
/// message is acknowledged.
#[utoipa::path(post, path = "/v1/rides/{id}/messages", tag = "rides", params(("id" = String, Path, description = "Ride id")), request_body = SayJson,
    responses((status = 200, body = MessagesJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "Too early, too late or too many, or the other side's node takes no messages")))]
pub(crate) async fn say(
    State(app): State<App>,
    RidePath(ride): RidePath,
    Body(body, _): Body<SayJson>,
) -> Result<Json<MessagesJson>, Problem> {
    send(&app, command(ride, body)?).await?;
    list(State(app), RidePath(ride)).await
}

fn command(ride: RideId, said: SayJson) -> Result<NoteCommand, Problem> {
    let bad = |what: String| Problem::new(Code::BadValue, what);
    match (said.text, said.phrase, said.phone) {
        (Some(text), None, None) => {
            let text = Text::new(visible(&text)).map_err(|error| from_json::bad("message", error))?;
            Ok(NoteCommand::Text(ride, Private(text)))
        }
        (None, Some(name), None) => {
            let phrase = Phrase::ALL.iter().find(|phrase| phrase.name() == name).ok_or_else(|| {
                let names: Vec<_> = Phrase::ALL.iter().map(|phrase| phrase.name()).collect();
                bad(format!("phrase {name:?}: expected one of {}", names.join(", ")))
            })?;
            Ok(NoteCommand::Phrase(ride, *phrase))
        }
        (None, None, Some(number)) => Ok(NoteCommand::Phone(ride, phone_number(&number)?)),
        _ => Err(bad("expected exactly one of text, phrase and phone".to_owned())),
    }
}

/// Carries out a command.
pub(super) async fn send(app: &App, command: NoteCommand) -> Result<(), Problem> {
    Ok(app.node.execute(command).await.map(drop)?)
}

/// Names the places of a ride in the rider's words. The driver gets the pickup's name once it is on its way,
/// and the destination's at boarding. The node forgets a name that it has not sent when it stops.
#[utoipa::path(put, path = "/v1/rides/{id}/places", tag = "rides", params(("id" = String, Path, description = "Ride id")), request_body = PlaceLabelsJson,
    responses((status = 200, body = DoneJson), (status = 404, body = Problem, description = "No such ride"), (status = 409, body = Problem, description = "Not a rider")))]
pub(crate) async fn name_places(
    State(app): State<App>,
    RidePath(ride): RidePath,
    Body(body, _): Body<PlaceLabelsJson>,
) -> Result<Json<DoneJson>, Problem> {
    if app.node.role() != Some(Role::Rider) {
        return Err(Refusal::RidersNote.into());
    }
    let label = |text: &str| {
        let start: String = visible(text).chars().take(200).collect();
        Private(Text::<200>::of_characters(start).unwrap_or_default().beginning(200))
    };
    let labels = PlaceLabels { pickup: label(&body.pickup), drop: label(&body.drop) };
    send(&app, NoteCommand::Places(ride, labels)).await?;
    Ok(Json(DoneJson {}))
}
