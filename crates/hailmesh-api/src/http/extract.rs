//! Reads requests, and answers invalid ones with problem documents.

use std::str::FromStr;
use std::time::Duration;

use axum::body::Bytes;
use axum::extract::{FromRequest, FromRequestParts, Path, Query, Request};
use axum::http::{self, header};
use hailmesh_coop::booking::BookingId;
use hailmesh_node::RIDES_MAX;
use hailmesh_node::market::RideId;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::IntoParams;

use crate::schemas::{Code, Problem};

/// Longest `?wait`.
const WAIT_MAX: Duration = Duration::from_mins(2);
/// Default number of rides on a page.
const PAGE_RIDES_DEFAULT: usize = 100;

/// A JSON body, with its original bytes.
#[derive(Debug)]
pub struct Body<T>(pub T, pub Bytes);

/// The bytes of a body that is declared as JSON.
pub(crate) struct JsonBytes(pub(crate) Bytes);

impl<S: Send + Sync> FromRequest<S> for JsonBytes {
    type Rejection = Problem;

    async fn from_request(request: Request, state: &S) -> Result<Self, Problem> {
        let kind = request.headers().get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok());
        let essence = kind.and_then(|kind| kind.split(';').next()).map(str::trim);
        if !essence.is_some_and(|essence| essence.eq_ignore_ascii_case("application/json")) {
            return Err(Problem::new(
                Code::NotJson,
                format!("content type {:?}: expected application/json", kind.unwrap_or("(none)")),
            ));
        }
        let bytes = Bytes::from_request(request, state).await.map_err(|rejection| {
            if rejection.status() == axum::http::StatusCode::PAYLOAD_TOO_LARGE {
                Problem::new(Code::TooLarge, "a body may hold 65536 bytes")
            } else {
                Problem::new(Code::BadBody, rejection.body_text())
            }
        })?;
        Ok(Self(bytes))
    }
}

pub(crate) fn parse<'a, T: Deserialize<'a>>(bytes: &'a [u8]) -> Result<T, Problem> {
    let mut deserializer = serde_json::Deserializer::from_slice(bytes);
    let value = serde_path_to_error::deserialize(&mut deserializer)
        .map_err(|error| Problem::new(Code::BadBody, unreadable(&error)))?;
    deserializer.end().map_err(|error| Problem::new(Code::BadBody, format!("body: {error}")))?;
    Ok(value)
}

impl<S: Send + Sync, T: DeserializeOwned + Serialize> FromRequest<S> for Body<T> {
    type Rejection = Problem;

    async fn from_request(request: Request, state: &S) -> Result<Self, Problem> {
        let JsonBytes(bytes) = JsonBytes::from_request(request, state).await?;
        let value = parse(&bytes)?;
        refuse_lists(&value, &bytes)?;
        Ok(Self(value, bytes))
    }
}

impl<T: DeserializeOwned + Serialize> Body<T> {
    /// The body as a partial update: what it leaves out is taken from `before`, also within an object. A list
    /// is replaced as a whole.
    pub(crate) fn over(&self, before: &T) -> Result<T, Problem> {
        let merged = serde_json::to_value(before).and_then(|mut all| {
            merge(&mut all, serde_json::from_slice(&self.1)?);
            serde_json::from_value(all)
        });
        merged.map_err(|error| Problem::new(Code::BadBody, format!("body: {error}")))
    }
}

fn merge(all: &mut Value, said: Value) {
    match (all, said) {
        (Value::Object(all), Value::Object(said)) => {
            said.into_iter().for_each(|(name, said)| merge(all.entry(name).or_insert(Value::Null), said));
        }
        (all, said) => *all = said,
    }
}

/// Whether a request asks for JSON.
pub(crate) fn accepts_json(headers: &http::HeaderMap) -> bool {
    let accept = headers.get(header::ACCEPT).and_then(|value| value.to_str().ok()).unwrap_or("");
    accept.split(',').any(|kind| kind.split(';').next().is_some_and(|kind| kind.trim() == "application/json"))
}

/// Refuses lists in place of objects. serde also reads a struct from a list of its fields,
/// which the document does not allow.
fn refuse_lists(read: &impl Serialize, bytes: &[u8]) -> Result<(), Problem> {
    let unreadable = |error| Problem::new(Code::BadBody, format!("body: {error}"));
    let said: Value = serde_json::from_slice(bytes).map_err(unreadable)?;
    let read = serde_json::to_value(read).map_err(unreadable)?;
    match listed(&said, &read) {
        None => Ok(()),
        Some(path) => Err(Problem::new(Code::BadBody, format!("body{path}: a list: expected an object"))),
    }
}

/// The first field that was a list and was read as an object: `: from` for the field
/// `from`.
fn listed(said: &Value, read: &Value) -> Option<String> {
    match (said, read) {
        (Value::Array(_), Value::Object(_)) => Some(String::new()),
        (Value::Array(said), Value::Array(read)) => {
            said.iter().zip(read).find_map(|(said, read)| listed(said, read))
        }
        (Value::Object(said), Value::Object(read)) => said
            .iter()
            .find_map(|(name, said)| listed(said, read.get(name)?).map(|path| format!(": {name}{path}"))),
        _ => None,
    }
}

/// The error, with the name of the field if there is one.
fn unreadable(error: &serde_path_to_error::Error<serde_json::Error>) -> String {
    let path = error.path();
    if path.iter().next().is_none() {
        format!("body: {}", error.inner())
    } else {
        format!("body: {path}: {}", error.inner())
    }
}

/// The query of a request.
pub(crate) struct Params<T>(pub(crate) T);

impl<S: Send + Sync, T: DeserializeOwned> FromRequestParts<S> for Params<T> {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut http::request::Parts, state: &S) -> Result<Self, Problem> {
        let query = Query::<T>::from_request_parts(parts, state).await;
        let Query(value) = query.map_err(|rejection| {
            Problem::new(Code::BadParameter, format!("query: {}", rejection.body_text()))
        })?;
        Ok(Self(value))
    }
}

/// The variable parts of a path.
#[derive(Debug)]
pub struct PathParams<T>(pub T);

impl<S: Send + Sync, T: DeserializeOwned + Send> FromRequestParts<S> for PathParams<T> {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut http::request::Parts, state: &S) -> Result<Self, Problem> {
        let path = Path::<T>::from_request_parts(parts, state).await;
        let Path(found) =
            path.map_err(|rejection| Problem::new(Code::BadParameter, rejection.body_text()))?;
        Ok(Self(found))
    }
}

/// The ride named by the path.
pub(crate) struct RidePath(pub(crate) RideId);

impl<S: Send + Sync> FromRequestParts<S> for RidePath {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut http::request::Parts, state: &S) -> Result<Self, Problem> {
        let PathParams(text) = PathParams::<String>::from_request_parts(parts, state).await?;
        text.parse()
    }
}

impl FromStr for RidePath {
    type Err = Problem;

    fn from_str(text: &str) -> Result<Self, Problem> {
        let ride = text.parse().map_err(|error| Problem::new(Code::BadParameter, format!("{error}")))?;
        Ok(Self(ride))
    }
}

/// The booking named by the path.
pub(crate) struct BookingPath(pub(crate) BookingId);

impl<S: Send + Sync> FromRequestParts<S> for BookingPath {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut http::request::Parts, state: &S) -> Result<Self, Problem> {
        let PathParams(text) = PathParams::<String>::from_request_parts(parts, state).await?;
        let bad = |_| Problem::new(Code::BadParameter, "booking id: expected 64 hexadecimal digits");
        Ok(Self(BookingId(text.parse().map_err(bad)?)))
    }
}

/// `?wait=30s`.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct WaitQuery {
    /// Wait until the search ends, at most this long: a number with `ms`, `s` or `m`, at
    /// most two minutes.
    wait: Option<String>,
    /// A street hail: ask only the member with this identity key.
    pub(crate) hail: Option<String>,
}

/// `?hail=KEY`.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct QuoteQuery {
    /// A street hail: quote only the member with this identity key.
    pub(crate) hail: Option<String>,
    /// Stay connected to the three best cars for a minute, so that an order is agreed sooner. Their drivers learn no
    /// place, and no phone rings. Needs the scope `ride`.
    pub(crate) probe: Option<bool>,
    /// Estimate and price the ride for this start (RFC 3339) instead of now. The cars are those of now.
    pub(crate) pickup_at: Option<String>,
}

impl WaitQuery {
    /// The time to wait, zero without the parameter.
    pub(crate) fn duration(&self) -> Result<Duration, Problem> {
        wait_duration(self.wait.as_deref())
    }
}

/// Reads the parameter `wait`; zero without it.
/// The time of a parameter `wait`.
pub fn wait_duration(text: Option<&str>) -> Result<Duration, Problem> {
    let Some(text) = text else { return Ok(Duration::ZERO) };
    parse_span(text).filter(|span| *span <= WAIT_MAX).ok_or_else(|| {
        Problem::new(
            Code::BadParameter,
            format!("wait {text:?}: expected up to {} s, such as 30s or 500ms", WAIT_MAX.as_secs()),
        )
    })
}

/// `?before=…&limit=…`.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct PageQuery {
    /// Only rides that began before this one: `next` of the previous page.
    before: Option<String>,
    /// Number of rides, 1 to 500; the default is 100.
    #[param(minimum = 1, maximum = 500)]
    limit: Option<usize>,
    /// With the scope `ride`, also list the rides of this rider's bookings. Pages then go strictly by age.
    pub(crate) booked: Option<bool>,
    /// Instead of a page, the rides whose name or id begins with this text. Of a name, older rides are listed only if no
    /// open ride and none of the last day has it.
    #[param(max_length = 64)]
    pub(crate) name: Option<String>,
    /// Instead of a page, the rides in which this action is possible now, such as `accept` or `refund`.
    #[param(pattern = "^[a-z-]{1,32}$")]
    pub(crate) action: Option<String>,
}

impl PageQuery {
    /// The ride before which the page begins, and its greatest length.
    pub(crate) fn page(&self) -> Result<(Option<RideId>, usize), Problem> {
        let limit = self.limit.unwrap_or(PAGE_RIDES_DEFAULT);
        if !(1..=RIDES_MAX).contains(&limit) {
            return Err(Problem::new(
                Code::BadParameter,
                format!("limit {limit}: expected 1 to {RIDES_MAX}"),
            ));
        }
        let read = |text: &String| {
            text.parse().map_err(|error| Problem::new(Code::BadParameter, format!("before: {error}")))
        };
        Ok((self.before.as_ref().map(read).transpose()?, limit))
    }
}

fn parse_span(text: &str) -> Option<Duration> {
    let digits = text.find(|c: char| !c.is_ascii_digit())?;
    let number: u32 = text[..digits].parse().ok()?;
    match &text[digits..] {
        "ms" => Some(Duration::from_millis(number.into())),
        "s" => Some(Duration::from_secs(number.into())),
        "m" => Some(Duration::from_secs(60 * u64::from(number))),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_is_no_object() {
        let read = serde_json::json!({ "from": { "lat": 1, "lon": 2 }, "features": ["pets"] });
        assert_eq!(listed(&read, &read), None);
        let said = serde_json::json!({ "from": [1, 2], "features": ["pets"] });
        assert_eq!(listed(&said, &read).as_deref(), Some(": from"));
        assert_eq!(listed(&serde_json::json!([1]), &read).as_deref(), Some(""));
    }

    #[test]
    fn waits() {
        let wait = |text: &str| WaitQuery { wait: Some(text.to_owned()), hail: None }.duration();
        assert_eq!(wait("30s").unwrap(), Duration::from_secs(30));
        assert_eq!(wait("500ms").unwrap(), Duration::from_millis(500));
        assert_eq!(wait("2m").unwrap(), WAIT_MAX);
        for bad in ["", "30", "s", "3h", "-1s", "121s", "1.5s"] {
            assert_eq!(wait(bad).unwrap_err().code, Code::BadParameter, "{bad}");
        }
    }
}

/// The sum of a ride by the taximeter. Other parameters are ignored.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
#[into_params(parameter_in = Query)]
pub(crate) struct TaximeterQuery {
    /// The sum that the taximeter shows, minor units. The first bill of such a ride needs it.
    pub(crate) meter: Option<u64>,
    /// Whether the driver has checked the sum again, after `taximeter_sum_unusual` or `sum_unusual`.
    pub(crate) sure: Option<bool>,
}
