//! Matching policies: peer to peer, or a central dispatcher.

use std::fmt;
use std::str::FromStr;

/// A way to match riders and drivers that a run can be made with.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Policy {
    /// No dispatcher: every car and every rider is a node of its own.
    PeerToPeer,
    /// A dispatcher with a global view.
    Dispatcher {
        /// The rule by which the dispatcher assigns cars.
        rule: Rule,
        /// Whether idle cars drive toward people who wait: `+move`.
        moves: bool,
    },
}

/// How a dispatcher chooses.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Rule {
    /// Every request takes the nearest idle car at once, a freed car goes to the oldest
    /// waiting request that it can reach in time.
    FirstCome,
    /// Each batch takes an assignment of maximum size and, among those, least total
    /// pickup time.
    Batched {
        /// Length of a batch, 1 to 600 s.
        seconds: u32,
    },
    /// Each batch matches the nearest pair of car and request first.
    NearestPair {
        /// Length of a batch, 1 to 600 s.
        seconds: u32,
    },
    /// Batched assignment in which a car on its way to a pickup can still be sent elsewhere.
    Rematch {
        /// Length of a batch, 1 to 600 s.
        seconds: u32,
    },
}

/// The names of all dispatchers, as users type them.
pub const DISPATCHERS: &str = "first-come, batched:SECONDS, nearest-pair:SECONDS, rematch:SECONDS";
/// Other names of `p2p`. They name rules, but nodes have only one.
pub const P2P_ALIASES: [&str; 3] = ["p2p:nearest", "p2p:nearest-pair", "p2p:assignment"];
/// What follows the name of a dispatcher whose idle cars move.
const MOVE_SUFFIX: &str = "+move";

/// A name that is no known policy.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "unknown policy \"{0}\": expected p2p or one of {known}, with 1 to 600 seconds; with {MOVE_SUFFIX} at the end \
     idle cars drive toward people who wait",
    known = DISPATCHERS,
    MOVE_SUFFIX = MOVE_SUFFIX
)]
pub struct PolicyError(String);

impl FromStr for Policy {
    type Err = PolicyError;

    fn from_str(text: &str) -> Result<Self, PolicyError> {
        if text == "p2p" || P2P_ALIASES.contains(&text) {
            return Ok(Self::PeerToPeer);
        }
        let refuse = || PolicyError(text.to_owned());
        let seconds = |text: &str| match text.parse() {
            Ok(seconds @ 1..=600) => Ok(seconds),
            _ => Err(refuse()),
        };
        let (name, moves) = text.strip_suffix(MOVE_SUFFIX).map_or((text, false), |name| (name, true));
        let rule = match name.split_once(':') {
            None if name == "first-come" => Rule::FirstCome,
            Some(("batched", span)) => Rule::Batched { seconds: seconds(span)? },
            Some(("nearest-pair", span)) => Rule::NearestPair { seconds: seconds(span)? },
            Some(("rematch", span)) => Rule::Rematch { seconds: seconds(span)? },
            _ => return Err(refuse()),
        };
        Ok(Self::Dispatcher { rule, moves })
    }
}

impl fmt::Display for Policy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self::Dispatcher { rule, moves } = self else { return f.write_str("p2p") };
        match rule {
            Rule::FirstCome => f.write_str("first-come"),
            Rule::Batched { seconds } => write!(f, "batched:{seconds}"),
            Rule::NearestPair { seconds } => write!(f, "nearest-pair:{seconds}"),
            Rule::Rematch { seconds } => write!(f, "rematch:{seconds}"),
        }?;
        f.write_str(if *moves { MOVE_SUFFIX } else { "" })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn policy_names_round_trip() {
        for name in ["p2p", "first-come", "batched:5", "nearest-pair:600", "rematch:1", "rematch:5+move"] {
            assert_eq!(name.parse::<Policy>().map(|policy| policy.to_string()).as_deref(), Ok(name));
        }
        for bad in
            ["", "+move", "p2p+move", "rematch", "rematch:0", "rematch:601", "rematch+move:5", "batched:5+"]
        {
            let error = bad.parse::<Policy>().unwrap_err().to_string();
            assert!(error.contains("rematch:SECONDS") && error.contains("+move"), "{error}");
        }
    }
}
