//! Errors as problem documents (RFC 9457).

use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use hailmesh_node::NodeError;
use hailmesh_node::market::codes::{Refusal, RefusalKind};
use hailmesh_types::Message;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::message::MessageSchema;

/// The kind of an error, for programs. The meaning of a code never changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Code {
    /// No token, or one that this node does not know.
    Unauthorised,
    /// The token lacks the scope.
    ScopeMissing,
    /// The `Host` header is not on the list.
    HostNotAllowed,
    /// The `Origin` header is not on the list.
    OriginNotAllowed,
    /// No such resource.
    NotFound,
    /// The resource does not support the method.
    MethodNotAllowed,
    /// The body is not `application/json`.
    NotJson,
    /// The body is JSON, but does not match the schema.
    BadBody,
    /// A parameter of the path, the query or a header is invalid.
    BadParameter,
    /// The body is larger than 64 KiB.
    TooLarge,
    /// The node has not answered in time.
    Timeout,
    /// Cancelling costs a fee that the request does not name.
    FeeDue,
    /// The request needs an `Idempotency-Key`.
    IdempotencyKeyMissing,
    /// The key came with another body before.
    IdempotencyKeyReused,
    /// There is no ride with this id.
    UnknownRide,
    /// The state of the ride does not allow this; `allowed` lists the states that do.
    WrongState,
    /// This kind of node does not support the operation.
    WrongRole,
    /// Another ride is under way.
    Busy,
    /// A value is not allowed.
    BadValue,
    /// A boarding code, a bill, a rating or a dispute is refused; `title` and `message` say which.
    Boarding,
    /// The action is possible only later.
    TooEarly,
    /// The store does not work.
    StoreUnavailable,
    /// Another node uses the signing key.
    Cloned,
    /// The node is shutting down.
    ShuttingDown,
    /// There is no receipt for this ride.
    NoReceipt,
    /// The node offers nothing.
    NoOffer,
    /// The node has no map of a town.
    NoMap,
    /// Phones cannot open the app of this node.
    NoAddress,
    /// Too many event streams.
    TooManyStreams,
    /// An internal error of the node.
    Internal,
}

impl Code {
    /// The code in the document.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Unauthorised => "unauthorised",
            Self::ScopeMissing => "scope_missing",
            Self::HostNotAllowed => "host_not_allowed",
            Self::OriginNotAllowed => "origin_not_allowed",
            Self::NotFound => "not_found",
            Self::MethodNotAllowed => "method_not_allowed",
            Self::NotJson => "not_json",
            Self::BadBody => "bad_body",
            Self::BadParameter => "bad_parameter",
            Self::TooLarge => "too_large",
            Self::FeeDue => "fee_due",
            Self::Timeout => "timeout",
            Self::IdempotencyKeyMissing => "idempotency_key_missing",
            Self::IdempotencyKeyReused => "idempotency_key_reused",
            Self::UnknownRide => "unknown_ride",
            Self::WrongState => "wrong_state",
            Self::WrongRole => "wrong_role",
            Self::Busy => "busy",
            Self::BadValue => "bad_value",
            Self::Boarding => "boarding",
            Self::TooEarly => "too_early",
            Self::StoreUnavailable => "store_unavailable",
            Self::Cloned => "cloned",
            Self::ShuttingDown => "shutting_down",
            Self::NoReceipt => "no_receipt",
            Self::NoOffer => "no_offer",
            Self::NoMap => "no_map",
            Self::NoAddress => "no_address",
            Self::TooManyStreams => "too_many_streams",
            Self::Internal => "internal",
        }
    }

    /// The answer with a problem document of this code.
    pub(crate) fn response(self, document: impl Serialize) -> Response {
        let mut response = (self.status(), axum::Json(document)).into_response();
        let headers = response.headers_mut();
        headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("application/problem+json"));
        if self == Self::Unauthorised {
            headers.insert(header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
        }
        response
    }

    const fn status(self) -> StatusCode {
        match self {
            Self::Unauthorised => StatusCode::UNAUTHORIZED,
            Self::ScopeMissing | Self::HostNotAllowed | Self::OriginNotAllowed => StatusCode::FORBIDDEN,
            Self::NotFound | Self::UnknownRide | Self::NoReceipt | Self::NoOffer | Self::NoMap => {
                StatusCode::NOT_FOUND
            }
            Self::MethodNotAllowed => StatusCode::METHOD_NOT_ALLOWED,
            Self::NotJson => StatusCode::UNSUPPORTED_MEDIA_TYPE,
            Self::BadBody | Self::BadParameter | Self::IdempotencyKeyMissing => StatusCode::BAD_REQUEST,
            Self::TooLarge => StatusCode::PAYLOAD_TOO_LARGE,
            Self::Timeout => StatusCode::GATEWAY_TIMEOUT,
            Self::IdempotencyKeyReused
            | Self::FeeDue
            | Self::WrongState
            | Self::WrongRole
            | Self::Busy
            | Self::Boarding
            | Self::NoAddress
            | Self::TooEarly => StatusCode::CONFLICT,
            Self::BadValue => StatusCode::UNPROCESSABLE_ENTITY,
            Self::StoreUnavailable | Self::Cloned | Self::ShuttingDown | Self::TooManyStreams => {
                StatusCode::SERVICE_UNAVAILABLE
            }
            Self::Internal => StatusCode::INTERNAL_SERVER_ERROR,
        }
    }

    const fn title(self) -> &'static str {
        match self {
            Self::Unauthorised => "A valid token is required",
            Self::ScopeMissing => "The token does not allow this",
            Self::HostNotAllowed => "This host name is not served",
            Self::OriginNotAllowed => "This origin is not served",
            Self::NotFound => "No such resource",
            Self::MethodNotAllowed => "The resource does not support this method",
            Self::NotJson => "JSON is expected",
            Self::BadBody => "The body cannot be read",
            Self::BadParameter => "A parameter cannot be read",
            Self::TooLarge => "The body is too large",
            Self::FeeDue => "Cancelling costs a fee",
            Self::Timeout => "No answer in time",
            Self::IdempotencyKeyMissing => "An Idempotency-Key is required",
            Self::IdempotencyKeyReused => "The Idempotency-Key belongs to another request",
            Self::UnknownRide => "No such ride",
            Self::WrongState => "Not possible in this state of the ride",
            Self::WrongRole => "This kind of node does not support this",
            Self::Busy => "A ride is under way",
            Self::BadValue => "A value is not allowed",
            Self::Boarding => "Boarding was refused",
            Self::TooEarly => "Too early",
            Self::StoreUnavailable => "The store is unavailable",
            Self::Cloned => "This home is in use elsewhere",
            Self::ShuttingDown => "The node is shutting down",
            Self::NoReceipt => "No receipt yet",
            Self::NoOffer => "There is no offer",
            Self::NoMap => "There is no map",
            Self::NoAddress => "Phones cannot open this app",
            Self::TooManyStreams => "Too many event streams",
            Self::Internal => "The node failed",
        }
    }
}

/// A problem document.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Problem {
    /// `urn:hailmesh:problem:` and the code.
    #[serde(rename = "type")]
    #[schema(value_type = String)]
    pub kind: Box<str>,
    /// The kind of the error, in a few words.
    #[schema(value_type = String)]
    pub title: Box<str>,
    /// The HTTP status.
    pub status: u16,
    /// The kind of the error, for programs.
    pub code: Code,
    /// The error, for people.
    pub detail: String,
    /// The state of the ride, with `wrong_state`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub state: Option<String>,
    /// The states that allow it, with `wrong_state`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub allowed: Option<Vec<String>>,
    /// What this object says in English, with a code. Absent for a person's words, and where there is no code.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = MessageSchema, required = false)]
    pub message: Option<Box<Message>>,
}

impl Problem {
    /// A problem with this code and detail.
    pub fn new(code: Code, detail: impl Into<String>) -> Self {
        Self {
            kind: format!("urn:hailmesh:problem:{}", code.name()).into(),
            title: code.title().into(),
            status: code.status().as_u16(),
            code,
            detail: detail.into(),
            state: None,
            allowed: None,
            message: None,
        }
    }

    /// A problem that a person can meet, with the message by which a client translates it.
    pub(crate) fn with_message(code: Code, message: impl Into<Message>) -> Self {
        let message = message.into();
        let problem = Self::new(code, &message.text);
        Self { message: (message.code != Message::OTHER).then(|| Box::new(message)), ..problem }
    }

    /// This problem's words under another code.
    pub(crate) fn into_kind(self, code: Code) -> Self {
        Self { message: self.message, ..Self::new(code, self.detail) }
    }
}

impl IntoResponse for Problem {
    fn into_response(self) -> Response {
        self.code.response(self)
    }
}

impl From<NodeError> for Problem {
    fn from(error: NodeError) -> Self {
        match error {
            NodeError::Refused(refusal) => refusal.into(),
            NodeError::Stopped => Self::with_message(
                Code::ShuttingDown,
                Refusal::ShuttingDown.message().with_text("the node has stopped"),
            ),
            NodeError::Store(_) => Self::with_message(
                Code::StoreUnavailable,
                Refusal::StoreUnavailable.message().with_text(error),
            ),
            NodeError::History(_) => Self::new(Code::Internal, error.to_string()),
            NodeError::BadInput(text) => Self::new(Code::BadValue, text.to_string()),
        }
    }
}

impl From<Refusal> for Problem {
    fn from(refusal: Refusal) -> Self {
        if let Refusal::FeeDue { sum } = refusal {
            let text = format!("{refusal}: to accept that, add ?fee={}", sum.amount.minor());
            return Self::with_message(Code::FeeDue, refusal.message().with_text(text));
        }
        let code = match refusal.kind() {
            RefusalKind::UnknownRide => Code::UnknownRide,
            RefusalKind::WrongRole => Code::WrongRole,
            RefusalKind::Busy => Code::Busy,
            RefusalKind::BadValue => Code::BadValue,
            // Clients know refused bills and ratings by this code.
            RefusalKind::Boarding | RefusalKind::Bill | RefusalKind::Feedback => Code::Boarding,
            RefusalKind::TooEarly => Code::TooEarly,
            RefusalKind::StoreUnavailable => Code::StoreUnavailable,
            RefusalKind::Cloned => Code::Cloned,
            RefusalKind::ShuttingDown => Code::ShuttingDown,
            _ => Code::WrongState,
        };
        let mut problem = Self::with_message(code, refusal.message());
        match refusal.kind() {
            RefusalKind::Bill => problem.title = "The bill cannot be sent or accepted".into(),
            RefusalKind::Feedback => problem.title = "The rating or dispute was refused".into(),
            _ => {}
        }
        if let Refusal::WrongState { state, allowed, .. } | Refusal::StepMissing { state, allowed, .. } =
            refusal
        {
            problem.state = Some(state.to_string());
            problem.allowed = Some(allowed.iter().map(ToString::to_string).collect());
        }
        problem
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_code_is_the_word_in_the_document() {
        for code in [Code::Unauthorised, Code::WrongState, Code::IdempotencyKeyReused, Code::Internal] {
            assert_eq!(serde_json::to_value(code).unwrap(), code.name());
        }
    }

    #[test]
    fn a_failure_of_the_node_can_be_translated_and_keeps_its_cause() {
        let full = NodeError::Store("the disk is full".to_owned());
        for (error, code, cause) in [
            (full, "store_unavailable", "the disk is full"),
            (NodeError::Stopped, "shutting_down", "has stopped"),
        ] {
            let problem = Problem::from(error);
            assert!(problem.detail.ends_with(cause), "{}", problem.detail);
            assert_eq!(problem.message.unwrap().code, code);
        }
    }

    #[test]
    fn a_wrong_state_names_the_allowed_ones() {
        let ride = "01J00000000000000000000000".parse().unwrap();
        let error = Refusal::WrongState {
            ride,
            state: hailmesh_node::wire::RideState::Firm,
            allowed: vec![hailmesh_node::wire::RideState::InProgress],
        };
        let problem = Problem::from(error);
        assert_eq!((problem.status, problem.code), (409, Code::WrongState));
        assert_eq!(problem.allowed.unwrap(), ["in_progress"]);
    }
}
