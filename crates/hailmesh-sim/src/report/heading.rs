//! Where the rides of drivers with a goal have brought them.

use std::fmt;

/// The completed rides of drivers who were heading somewhere. Distances are straight lines to the true goal.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct HeadingRides {
    /// All completed rides toward a goal.
    pub rides: u64,
    /// The rides that ended at least a kilometre nearer to the goal than the car had set out.
    pub nearer: u64,
    /// The rides that ended farther from the goal.
    pub farther: u64,
}

impl HeadingRides {
    pub(crate) fn add(&mut self, gain_m: f64) {
        self.merge(Self { rides: 1, nearer: (gain_m >= 1_000.0).into(), farther: (gain_m < 0.0).into() });
    }

    pub(crate) const fn merge(&mut self, other: Self) {
        self.rides += other.rides;
        self.nearer += other.nearer;
        self.farther += other.farther;
    }
}

impl fmt::Display for HeadingRides {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { rides, nearer, farther } = self;
        write!(
            f,
            "of {rides} rides toward a goal, {nearer} ended a kilometre nearer and {farther} farther away"
        )
    }
}
