//! `hailmesh events`, and events as text.

use hailmesh_api::schemas::{EventJson, WantedJson};
use serde_json::Value;

use super::booking;
use super::ride_words::{state_in_words, wanted};
use crate::cli::EventsArgs;
use crate::client::{self, Pick, StreamItem};
use crate::exit::{Exit, Failure};
use crate::homes::Homes;
use crate::output::{self, Output};
use crate::receipt_report;

pub(super) async fn run(homes: &Homes, args: &EventsArgs, out: Output) -> Result<Exit, Failure> {
    let node = client::find(homes, Pick::Rider, out).await?;
    node.events(args.after, |item| match item {
        StreamItem::Event(event) if out.json => out.document(&event),
        StreamItem::Event(event) => out.line(in_words(&event)),
        StreamItem::Lagged(lagged) if out.json => {
            out.document(&serde_json::json!({ "type": "lagged", "missed": lagged.missed }))
        }
        StreamItem::Lagged(lagged) if lagged.missed == 0 => {
            out.line("events may be lost: that id is not from this run of the node")
        }
        StreamItem::Lagged(lagged) => out.line(format!("{} events were lost", lagged.missed)),
    })
    .await?;
    Ok(Exit::Ok)
}

/// An event as a line of text.
pub(super) fn in_words(event: &EventJson) -> String {
    let text = |key: &str| event.fields.get(key).and_then(Value::as_str).unwrap_or_default().to_owned();
    let number = |key: &str| event.fields.get(key).and_then(Value::as_u64).unwrap_or_default();
    let ride = || Some(text("name")).filter(|name| !name.is_empty()).unwrap_or_else(|| text("ride_id"));
    let words = match event.kind.as_str() {
        "ride" => {
            let reason = text("reason");
            let why = if reason.is_empty() { String::new() } else { format!(" ({reason})") };
            let by = event.fields.get("cancelled_by").and_then(Value::as_str);
            format!("ride {} is {}{why}", ride(), state_in_words(&text("state"), by))
        }
        "asked" => {
            let fields = serde_json::to_value(&event.fields).unwrap_or_default();
            let price = serde_json::from_value(fields["price"].clone()).ok();
            let asked =
                serde_json::from_value::<WantedJson>(fields).map(|asked| wanted(&asked, price.as_ref()));
            format!(
                "a rider requests ride {}: {}; answer within {}",
                ride(),
                asked.unwrap_or_default(),
                output::span(number("valid_ms"))
            )
        }
        "fare_disputed" => format!(
            "ride {}: {}; `hailmesh ride show` has the bill, and how to accept or decline it",
            ride(),
            event
                .fields
                .get("message")
                .and_then(|message| message["text"].as_str())
                .unwrap_or(&text("doubt"))
        ),
        "seen" => format!("ride {}: the other side has sent its position (see `hailmesh ride show`)", ride()),
        "boarding_refused" => format!("ride {}: boarding was refused ({})", ride(), text("reason")),
        "offer_published" => format!("offer {} is published", number("seq")),
        "offer_withdrawn" => "the offer is withdrawn".to_owned(),
        "evidence" => format!(
            "key {} broke a rule, and others now refuse it: {}",
            output::short(&text("accused")),
            receipt_report::broken(&text("code"))
        ),
        "cloned" => "this home was copied or rolled back: its key signs nothing any more".to_owned(),
        "key_replaced" => "the shift key was replaced".to_owned(),
        "peers" => format!("connected peers: {}", number("peers")),
        "problem" => format!("problem: {} ({})", text("what"), text("hint")),
        "notice" => match event.fields.get("args").and_then(|args| args["booking"].as_str()) {
            Some(id) => format!("booking {}: {}", booking::short(id), text("text")),
            None => text("text"),
        },
        other => format!("{other} {}", serde_json::to_string(&event.fields).unwrap_or_default()),
    };
    format!("{} {words}", output::clock(&event.at))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn describes_ride_events() {
        let event: EventJson = serde_json::from_str(
            r#"{"id":1,"at":"2026-11-22T10:00:00Z","type":"ride","ride_id":"R","name":"amber-otter","role":"rider","state":"cancelled","cancelled_by":"driver","reason":null}"#,
        )
        .unwrap();
        let words = in_words(&event);
        assert!(words.ends_with(" ride amber-otter is cancelled by the driver"), "{words}");
    }
}
