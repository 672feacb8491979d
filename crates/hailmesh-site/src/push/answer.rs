//! What the answer of a push service asks of the sender (RFC 8030).

use std::time::Duration;

use jiff::Timestamp;
use jiff::fmt::rfc2822::DateTimeParser;
use reqwest::Response;

/// The longest pause that a push service can ask for.
const PAUSE_MAX: Duration = Duration::from_hours(1);

/// The result of one try to push.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum PushOutcome {
    /// The service has taken the push.
    Accepted,
    /// The subscription has ended.
    Gone,
    /// Another try would fail too.
    Refused,
    /// Another try may succeed after this pause, which is zero if the service has named none.
    RetryAfter(Duration),
}

impl PushOutcome {
    pub(crate) fn of(answer: Option<&Response>) -> Self {
        match answer.map(|answer| answer.status().as_u16()) {
            Some(200..300) => Self::Accepted,
            Some(404 | 410) => Self::Gone,
            // Microsoft's service throttles with 406.
            None | Some(406 | 408 | 429 | 500..) => {
                Self::RetryAfter(answer.and_then(pause).unwrap_or_default().min(PAUSE_MAX))
            }
            Some(_) => Self::Refused,
        }
    }
}

/// `Retry-After` holds seconds, or a date by the service's clock.
fn pause(answer: &Response) -> Option<Duration> {
    let header = |name: &str| answer.headers().get(name)?.to_str().ok();
    let date = |name: &str| DateTimeParser::new().parse_timestamp(header(name)?).ok();
    if let Ok(seconds) = header("retry-after")?.parse() {
        return Some(Duration::from_secs(seconds));
    }
    date("retry-after")?.duration_since(date("date").unwrap_or_else(Timestamp::now)).try_into().ok()
}
