//! The schema of a [`Message`], and the fields that carry one beside the English of a released type.

use std::collections::BTreeMap;

use hailmesh_types::{Arg, Message};
use serde::Serialize;
use utoipa::ToSchema;

use super::Money;

/// A notice, a refusal, a reason or an objection. Decide and translate by its code, never by its text.
#[derive(ToSchema)]
#[schema(as = Message)]
#[expect(dead_code, reason = "it describes a type of a crate that does not know utoipa")]
pub(crate) struct MessageSchema {
    /// Its meaning and the names of its arguments never change. Later releases add codes: for one that you do
    /// not know, show `text`. `other` is the code of what only operators and programmers meet.
    code: String,
    /// The values that it speaks of. A name that ends in `_ms` is a duration, one in `_m` a distance.
    args: BTreeMap<String, ArgSchema>,
    /// The same in English, which may be reworded.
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

/// For an object with one English sentence.
#[derive(Debug, Default, Serialize, ToSchema)]
pub(crate) struct MessageField {
    /// What this object says in English, with a code. Absent for a person's words, and where there is no code.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = MessageSchema, required = false)]
    pub(crate) message: Option<Message>,
}

impl MessageField {
    pub(crate) fn of(message: Option<impl Into<Message>>) -> Self {
        Self { message: message.map(Into::into) }
    }
}

/// For a notice, which is a message itself.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct NoticeFields {
    /// As in a `Message`.
    pub(crate) code: String,
    /// As in a `Message`.
    #[schema(value_type = BTreeMap<String, ArgSchema>)]
    pub(crate) args: BTreeMap<String, Arg>,
}

/// For a ride.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct RideMessages {
    /// `doubt` with a code.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = MessageSchema, required = false)]
    pub(crate) doubt_message: Option<Message>,
    pub(crate) history: Vec<MessageField>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) disputes: Vec<MessageField>,
}

/// The later fields of a co-op.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct CoopFields {
    /// Where applicants show their papers to a clerk.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) office_address: Option<String>,
    /// When a clerk is there.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) office_hours: Option<String>,
    /// What applicants dial, and riders who find no car.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) office_number: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) problem: Option<MessageField>,
}
