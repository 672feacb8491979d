//! What a node is told when its co-op refuses something, or when it refuses what the co-op sends.

use hailmesh_types::{Message, messages};
use serde::{Deserialize, Serialize};

/// The body of every answer with a status of 400 or more. From 429 on, the node tries again later.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Refusal {
    /// What is wrong, in a sentence.
    pub detail: String,
    /// The same for a program.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub message: Option<Message>,
}

impl From<Message> for Refusal {
    fn from(message: Message) -> Self {
        Self { detail: message.text.clone(), message: Some(message) }
    }
}

messages! {
    /// Why an office refuses a node, or a node what its office sends.
    pub enum OfficeRefusal {
        FieldEmpty = "application_incomplete" => "must not be empty",
        ComplaintLength { max: usize } = "complaint_length" => format!("expected 1 to {max} characters"),
        ClockWrong = "clock_wrong" => "this device's time is wrong by more than ten minutes",
        Busy = "office_busy" => "the office is busy",
        Failed = "office_failed" => "the office cannot use its files; its log says why",
        ComplaintsFull = "complaints_full" => "too many complaints are open; the staff see that one more is waiting",
        CredentialUnusable = "credential_unusable" => "the credential cannot be used",
        ProfileUnusable = "profile_unusable" => "the profile cannot be used",
    }
}
