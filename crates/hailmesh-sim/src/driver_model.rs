//! A driver who decides by hand: the same person at a node and under a dispatcher.
//!
//! The driver looks at one request at a time. The time to decide starts when the request comes on the screen.
//! A request that the driver does not answer stays there until it expires or is withdrawn. A driver who has
//! declined a rider is not shown that rider again.

use crate::draws::Draws;
use crate::settings_error::SettingsError;

/// The longest time to decide, milliseconds.
const DECISION_MAX_MS: u32 = 60_000;

/// How drivers answer requests and follow advice.
#[derive(Debug, Clone, Copy, PartialEq)]
#[non_exhaustive]
pub struct DriverModel {
    /// From the moment at which a request comes on the screen to the answer, evenly spread, milliseconds.
    pub decision_ms: (u32, u32),
    /// Share of the requests shown that a driver declines, 0 to 1.
    pub declined: f64,
    /// Share of the requests shown that a driver does not answer, 0 to 1.
    pub unanswered: f64,
    /// Share of the suggestions to reposition that a free driver follows, 0 to 1.
    pub follow: f64,
}

/// What a driver does about a request on the screen.
#[derive(Debug, Clone, Copy)]
pub struct Decision {
    /// When the driver answers.
    pub at_ms: u64,
    /// Whether the driver takes the request.
    pub is_yes: bool,
}

impl DriverModel {
    /// The drivers of a co-op as it starts.
    pub const CO_OP: Self = Self { decision_ms: (2_000, 8_000), declined: 0.2, unanswered: 0.1, follow: 0.2 };

    /// Drivers who answer every request within 2 to 8 s, and accept and follow these shares.
    #[must_use]
    pub const fn accepting(acceptance: f64, follow: f64) -> Self {
        Self { declined: 1.0 - acceptance, unanswered: 0.0, follow, ..Self::CO_OP }
    }

    /// Checks every value.
    ///
    /// # Errors
    /// The first value outside its bounds.
    pub fn check(&self) -> Result<(), SettingsError> {
        let (least, most) = self.decision_ms;
        if least > most || most > DECISION_MAX_MS {
            let (what, value) = ("time to decide", format!("{least}ms..{most}ms"));
            return Err(SettingsError { what, value, expected: "at most 60s, the smaller first" });
        }
        // Rounded, because 0.7 and 0.3 need not add up to exactly 1.
        let both = ((self.declined + self.unanswered) * 1e9).round() / 1e9;
        for (what, share) in [
            ("share of declined requests", self.declined),
            ("share of unanswered requests", self.unanswered),
            ("share of declined and unanswered requests together", both),
            ("repositioning that drivers follow", self.follow),
        ] {
            if !(0.0..=1.0).contains(&share) {
                return Err(SettingsError {
                    what,
                    value: share.to_string(),
                    expected: "a share from 0 to 1",
                });
            }
        }
        Ok(())
    }

    /// The answer to a request that comes on the screen now, if there is one.
    pub fn decide(&self, now_ms: u64, mut draws: Draws) -> Option<Decision> {
        let at_ms = now_ms + u64::from(draws.between(self.decision_ms.0, self.decision_ms.1));
        let drawn = draws.unit();
        let is_yes = drawn >= self.unanswered + self.declined;
        (drawn >= self.unanswered).then_some(Decision { at_ms, is_yes })
    }

    /// Whether a free driver follows a suggestion to reposition.
    pub(crate) fn follows(&self, mut draws: Draws) -> bool {
        draws.chance(self.follow)
    }
}

/// What the drivers of a run were asked, all together.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct DriverCounts {
    /// Requests that came on a screen.
    pub shown: u64,
    /// Requests to which the driver said yes.
    pub yeses: u64,
    /// The most drivers to whom a dispatcher offered a ride at once; none for nodes.
    pub offered_to: Option<u8>,
}
