//! Superseded names that released programs use. The note of each says what replaces it.
#![expect(deprecated, missing_docs, reason = "superseded names")]

mod city;
#[deprecated(note = "use `checker`")]
pub mod judge;
#[deprecated(note = "use `checker`, and `cluster::people` for `cast`")]
pub mod promises;

use hailmesh_market::coop::CoopCommand;
use hailmesh_market::{Answer, Command, CommandError, NoteCommand, RideView};

use crate::city::{SeededBug, Trial};
use crate::cluster::people::{DriverHabit, RiderHabit};
use crate::cluster::{Cluster, Name};
use crate::policy::{Policy, Rule};

#[expect(non_upper_case_globals, reason = "it stands for a variant")]
impl Policy {
    #[deprecated(note = "use `Policy::Dispatcher` with `Rule::FirstCome`")]
    pub const FirstCome: Self = Self::Dispatcher { rule: Rule::FirstCome, moves: false };
}

#[expect(non_upper_case_globals, reason = "they stand for variants")]
impl SeededBug {
    #[deprecated(note = "use `KeepsLostKeys`")]
    pub const KeepsKeysOfBackup: Self = Self::KeepsLostKeys;
    #[deprecated(note = "use `IgnoresFailure`")]
    pub const SendsWhatWasNotKept: Self = Self::IgnoresFailure;
}

impl Trial {
    #[deprecated(note = "use `with_bug`")]
    #[must_use]
    pub fn broken(self, bug: SeededBug) -> Self {
        self.with_bug(bug)
    }
}

impl Cluster {
    #[deprecated(note = "use `execute`")]
    pub fn command(&mut self, name: Name, command: Command) -> Result<Answer, CommandError> {
        Ok(self.execute(name, command)?.into())
    }

    #[deprecated(note = "use `execute`")]
    pub fn say_note(&mut self, name: Name, command: NoteCommand) -> Result<(), CommandError> {
        Ok(self.execute(name, command).map(drop)?)
    }

    #[deprecated(note = "use `tell_coop`")]
    pub fn coop(&mut self, name: Name, command: CoopCommand) -> Result<(), CommandError> {
        Ok(self.tell_coop(name, command)?)
    }
}

impl DriverHabit {
    #[deprecated(note = "use `next_action`")]
    pub fn next(self, ride: &RideView, erred: bool, code: Option<String>) -> Option<Command> {
        self.next_action(ride, erred, code)?.try_into().ok()
    }

    #[deprecated(note = "use `is_done_once`")]
    pub const fn errs(self, command: &Command) -> bool {
        matches!(
            (self, command),
            (Self::Haggles, Command::Counter(..)) | (Self::Mistypes, Command::Board(..))
        )
    }
}

impl RiderHabit {
    #[deprecated(note = "use `next_action`")]
    pub fn next(self, ride: &RideView, erred: bool) -> Option<Command> {
        self.next_action(ride, erred)?.try_into().ok()
    }

    #[deprecated(note = "use `is_done_once`")]
    pub const fn errs(self, command: &Command) -> bool {
        matches!((self, command), (Self::Disputes, Command::Decline(_)))
    }
}

pub(crate) mod in_adversary {
    #[deprecated(note = "use `Attacker`")]
    pub type Player = crate::adversary::Attacker;
}

pub(crate) mod in_city {
    pub use super::city::City;

    #[deprecated(note = "use `FaultCounts`")]
    pub type Mischief = crate::city::FaultCounts;

    #[deprecated(note = "use `SeededBug`")]
    pub type Broken = crate::city::SeededBug;
}

pub(crate) mod in_people {
    #[deprecated(note = "use `ride_request`")]
    #[must_use]
    pub fn wish(from: &str, to: &str) -> hailmesh_market::RideRequest {
        crate::cluster::people::ride_request(from, to)
    }
}
