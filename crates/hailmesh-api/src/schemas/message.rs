//! The schema of a [`Message`](hailmesh_types::Message).

use std::collections::BTreeMap;

use utoipa::ToSchema;

use super::Money;

/// A notice, a refusal, a reason or an objection. Decide and translate by its code, never by its text.
#[derive(ToSchema)]
#[schema(as = Message)]
#[expect(dead_code, reason = "it describes a type of a crate that does not know utoipa")]
pub(crate) struct MessageSchema {
    /// The stable code, whose meaning and argument names never change. Later releases add codes: for one that you do
    /// not know, show `text`. `other` is the code of what only operators and programmers meet.
    code: String,
    /// The values that it speaks of. A name that ends in `_ms` is a duration, one in `_m` a distance.
    args: BTreeMap<String, ArgSchema>,
    /// The message in English, which may be reworded.
    text: String,
}

/// The value of an argument of a message.
#[derive(ToSchema)]
#[serde(untagged)]
#[schema(as = MessageArg)]
#[expect(dead_code, reason = "as `MessageSchema`")]
pub(crate) enum ArgSchema {
    Number(u64),
    Flag(bool),
    Text(String),
    List(Vec<ListItemSchema>),
    Money(Money),
    #[schema(no_recursion)]
    Message(Box<MessageSchema>),
}

/// An item of a list among the arguments of a message.
// Generators of clients cannot read a union that holds a list of itself.
#[derive(ToSchema)]
#[serde(untagged)]
#[schema(as = MessageListItem, no_recursion)]
#[expect(dead_code, reason = "as `MessageSchema`")]
pub(crate) enum ListItemSchema {
    Text(String),
    Message(Box<MessageSchema>),
}
