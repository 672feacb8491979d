//! `hailmesh ride say` and `payee`.

use hailmesh_api::schemas::{MessageJson, MessagesJson, OwnPayeeJson, SayJson};
use hailmesh_wire::Phrase;
use serde_json::{Map, Value};

use super::payment::payee_in_words;
use super::select_ride;
use crate::cli::notes::{PayeeArgs, SayArgs};
use crate::client::{self, Pick};
use crate::exit::{Exit, Failure};
use crate::homes::Homes;
use crate::output::{self, Output};

pub(super) fn message_line(message: &MessageJson) -> String {
    let fate = if message.delivered { "" } else { " (not delivered)" };
    format!("{} {}{fate}: {}", output::dated_clock(&message.at), message.by, output::theirs(&message.text))
}

pub(super) async fn say(homes: &Homes, args: SayArgs, out: Output) -> Result<(), Failure> {
    let found = select_ride::find(homes, args.ride.ride.as_deref(), "say").await?;
    let is_meant = |phrase: &&Phrase| phrase.english().eq_ignore_ascii_case(args.text.trim());
    let said = match Phrase::ALL.iter().find(is_meant) {
        _ if args.phone => SayJson { phone: Some(args.text), ..SayJson::default() },
        Some(phrase) => SayJson { phrase: Some(phrase.name().to_owned()), ..SayJson::default() },
        None => SayJson { text: Some(args.text), ..SayJson::default() },
    };
    let messages: MessagesJson = found.node.post(&found.path("messages"), &said).await?;
    if out.json {
        return out.document(&messages);
    }
    out.line("your node sends it until it arrives; `hailmesh ride show` lists the messages")
}

pub(super) async fn payee(homes: &Homes, args: PayeeArgs, out: Output) -> Result<Exit, Failure> {
    let node = client::find(homes, Pick::Driver, out).await?;
    let given = [("code", args.code), ("phone", args.phone)].into_iter();
    let change: Map<_, _> =
        given.filter_map(|(name, text)| Some((name.to_owned(), Value::from(text?)))).collect();
    let card: OwnPayeeJson =
        if change.is_empty() { node.get("/v1/payee").await? } else { node.put("/v1/payee", &change).await? };
    if out.json {
        out.document(&card)?;
    } else {
        let transfers = card.payee.as_ref().map_or_else(|| "none: cash only".to_owned(), payee_in_words);
        let phone = if card.phone.is_empty() { "none".to_owned() } else { card.phone };
        output::fields(out, vec![("transfers", transfers), ("phone", phone)])?;
        if let Some(why) = card.refused {
            output::say(format!("warning: riders do not get the code that you had saved: {why}"));
        }
    }
    Ok(Exit::Ok)
}
