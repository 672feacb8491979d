//! How long a node keeps other people's contact details after a ride.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

pub use hailmesh_store::{CONTACTS_KEPT, EndedRides};
use hailmesh_types::Timestamp;

const DAY_S: u64 = 24 * 3_600;

/// How long a node keeps other people's contact details after a ride has ended. As text it is
/// `never` (they are never forgotten) or a period such as `30d` or `12h`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Retention {
    /// Contact details are kept until the user erases them.
    Unlimited,
    /// Contact details are kept for the given period after the ride.
    Limited(Duration),
}

/// A text that is no [`Retention`].
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0:?}: expected a period such as 30d or 12h, or never")]
pub struct RetentionError(String);

impl Retention {
    /// The rides that have outlived the retention period; none when no ride can have.
    pub(crate) fn expired(self, now: Timestamp) -> Option<EndedRides> {
        let Self::Limited(period) = self else { return None };
        let before = now.as_millis().checked_sub(period.as_millis().try_into().ok()?)?;
        Timestamp::from_millis(before).ok().map(EndedRides::Before)
    }
}

impl FromStr for Retention {
    type Err = RetentionError;

    fn from_str(text: &str) -> Result<Self, RetentionError> {
        if text.trim().eq_ignore_ascii_case("never") {
            return Ok(Self::Unlimited);
        }
        // A bare 0 means "never" in many programs and "at once" in others: it needs a unit.
        let period = humantime::parse_duration(text.trim()).ok().filter(|_| text.trim() != "0");
        period.map(Self::Limited).ok_or_else(|| RetentionError(text.to_owned()))
    }
}

impl fmt::Display for Retention {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Unlimited => f.write_str("never"),
            // `humantime` would turn 90 days into months, days and hours.
            Self::Limited(period) if period.as_secs() >= DAY_S => {
                let days = period.as_secs() / DAY_S;
                match period.saturating_sub(Duration::from_secs(days * DAY_S)) {
                    Duration::ZERO => write!(f, "{days}d"),
                    rest => write!(f, "{days}d {}", humantime::format_duration(rest)),
                }
            }
            Self::Limited(period) => write!(f, "{}", humantime::format_duration(period)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_retention_reads_back_as_it_was_written() {
        for text in ["never", "30d", "90d", "12h", "1d 6h", "0s"] {
            assert_eq!(text.parse::<Retention>().unwrap().to_string(), text);
        }
        assert_eq!("30 days".parse(), Ok(Retention::Limited(CONTACTS_KEPT)));
        for text in ["", "0", "30", "-1d", "soon"] {
            assert_eq!(text.parse::<Retention>(), Err(RetentionError(text.to_owned())));
        }
    }

    #[test]
    fn a_period_longer_than_the_calendar_erases_nothing() {
        for period in [Duration::from_secs(200 * 365 * DAY_S), Duration::MAX] {
            assert_eq!(Retention::Limited(period).expired(Timestamp::MAX), None);
        }
    }
}
