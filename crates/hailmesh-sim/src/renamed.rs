//! Deprecated names of variants and methods.

use crate::city::{City, SeededBug, Trial};
use crate::policy::{Policy, Rule};

#[expect(non_upper_case_globals, reason = "it stands for a variant")]
impl Policy {
    /// The dispatcher [`Rule::FirstCome`] whose idle cars stand.
    #[deprecated(note = "use `Policy::Dispatcher` with `Rule::FirstCome`")]
    pub const FirstCome: Self = Self::Dispatcher { rule: Rule::FirstCome, moves: false };
}

#[expect(non_upper_case_globals, reason = "they stand for variants")]
impl SeededBug {
    /// Another name for [`SeededBug::KeepsLostKeys`].
    #[deprecated(note = "use `KeepsLostKeys`")]
    pub const KeepsKeysOfBackup: Self = Self::KeepsLostKeys;
    /// Another name for [`SeededBug::IgnoresFailure`].
    #[deprecated(note = "use `IgnoresFailure`")]
    pub const SendsWhatWasNotKept: Self = Self::IgnoresFailure;
}

impl City {
    /// Another name for [`City::restart_all`].
    #[deprecated(note = "use `restart_all`")]
    #[must_use]
    pub fn restart_everybody(self, minute: u32) -> Self {
        self.restart_all(minute)
    }
}

impl Trial {
    /// Another name for [`Trial::with_bug`].
    #[deprecated(note = "use `with_bug`")]
    #[must_use]
    pub fn broken(self, bug: SeededBug) -> Self {
        self.with_bug(bug)
    }
}
