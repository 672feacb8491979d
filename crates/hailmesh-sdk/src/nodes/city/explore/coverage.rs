//! Which faults have struck in which states of a ride.

use std::collections::BTreeMap;
use std::fmt;

use crate::node::RideState;
use crate::nodes::city::faults::{FaultKind, Strike};

/// The states that a table always shows, so that a zero stands out.
const USUAL_STATES: [RideState; 6] = [
    RideState::Requested,
    RideState::Firm,
    RideState::EnRoute,
    RideState::Arrived,
    RideState::InProgress,
    RideState::Completed,
];

/// What a successful [exploration](crate::OpenCity::explore) has tried. It prints as a table with a row for each state
/// of a ride and a column for each kind of fault. A zero marks what was never tried, and a dash what cannot happen.
#[derive(Debug, Clone, Default)]
pub struct Coverage {
    runs: usize,
    faults: usize,
    counts: BTreeMap<Option<RideState>, BTreeMap<FaultKind, usize>>,
}

impl Coverage {
    pub(super) fn add_run(&mut self, strikes: &[Strike]) {
        self.runs += 1;
        self.faults += strikes.len();
        for Strike { fault, states, .. } in strikes {
            for state in states.iter().copied().map(Some).chain(states.is_empty().then_some(None)) {
                *self.counts.entry(state).or_default().entry(fault.kind).or_default() += 1;
            }
        }
    }

    /// The number of runs.
    #[must_use]
    pub const fn runs(&self) -> usize {
        self.runs
    }

    /// The number of faults in all runs.
    #[must_use]
    pub const fn faults(&self) -> usize {
        self.faults
    }

    /// How many faults of a kind have struck a ride in this state; with `None`, how many have struck no ride. A fault
    /// counts once for each state that its rides were in.
    #[must_use]
    pub fn count(&self, kind: FaultKind, state: Option<RideState>) -> usize {
        self.counts.get(&state).and_then(|kinds| kinds.get(&kind)).copied().unwrap_or(0)
    }
}

impl fmt::Display for Coverage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} runs have passed, with {} faults\n{:<12}", self.runs, self.faults, "ride")?;
        FaultKind::ALL.iter().try_for_each(|kind| write!(f, "  {kind}"))?;
        let mut rows: Vec<_> =
            USUAL_STATES.map(Some).into_iter().chain([None]).chain(self.counts.keys().copied()).collect();
        rows.sort();
        rows.dedup();
        for state in rows {
            write!(f, "\n{:<12}", state.map_or("none", RideState::name))?;
            let awaits_car = matches!(state, Some(RideState::Firm | RideState::EnRoute | RideState::Arrived));
            for &kind in FaultKind::ALL {
                let is_possible = match kind {
                    FaultKind::CarStalls => awaits_car && state != Some(RideState::Arrived),
                    _ => awaits_car || !kind.strikes_car(),
                };
                let count = self.count(kind, state);
                let cell = if count > 0 || is_possible { count.to_string() } else { "-".to_owned() };
                write!(f, "  {cell:>width$}", width = kind.to_string().len())?;
            }
        }
        Ok(())
    }
}
