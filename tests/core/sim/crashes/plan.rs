//! A schedule: which host crashes where, and what the network does about it. Its name is one
//! line, from which it can be replayed alone.

use std::fmt;
use std::str::FromStr;

use hailmesh_sim::cluster::{AroundCrash, Name, StoreFault};

/// Where a crash falls, seen from one batch of records: before the write, after it, after the
/// sends that depend on it, or when one of these was heard.
pub(crate) const POSITIONS: [(&str, StoreFault); 4] = [
    ("before", StoreFault::CrashBefore),
    ("after", StoreFault::CrashAfter),
    ("sent", StoreFault::CrashAfterSends),
    ("heard", StoreFault::CrashWhenHeard),
];

/// What happens to the messages around a crash.
pub(crate) const NETWORKS: [(&str, AroundCrash); 4] = [
    ("calm", AroundCrash::Calm),
    ("lost", AroundCrash::Lost),
    ("twice", AroundCrash::Twice),
    ("turned", AroundCrash::Reversed),
];

/// One crash: of this host, at its batch of this number, counted over all its runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Crash {
    pub(crate) host: Name,
    pub(crate) batch: usize,
    pub(crate) fault: StoreFault,
}

/// A whole schedule.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Plan {
    pub(crate) scenario: String,
    pub(crate) crashes: Vec<Crash>,
    pub(crate) network: AroundCrash,
}

impl Plan {
    /// A run of a scenario in which nothing fails.
    pub(crate) fn calm(scenario: &str) -> Self {
        Self { scenario: scenario.to_owned(), crashes: Vec::new(), network: AroundCrash::Calm }
    }
}

fn name_of<T: PartialEq>(names: &[(&'static str, T)], value: &T) -> &'static str {
    names.iter().find(|(_, one)| one == value).map_or("?", |(name, _)| name)
}

fn named<T: Copy>(names: &[(&'static str, T)], name: &str) -> Option<T> {
    names.iter().find(|(one, _)| *one == name).map(|(_, value)| *value)
}

impl fmt::Display for Plan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let crash =
            |crash: &Crash| format!("{}.{}.{}", crash.host, crash.batch, name_of(&POSITIONS, &crash.fault));
        let crashes: Vec<String> = self.crashes.iter().map(crash).collect();
        write!(f, "{}/{}/{}", self.scenario, crashes.join("+"), name_of(&NETWORKS, &self.network))
    }
}

impl FromStr for Plan {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let wrong = || format!("{text}: expected SCENARIO/HOST.BATCH.POSITION[+…]/NETWORK");
        let [scenario, crashes, network] = text.split('/').collect::<Vec<_>>()[..] else {
            return Err(wrong());
        };
        let crash = |text: &str| {
            let [host, batch, position] = text.split('.').collect::<Vec<_>>()[..] else { return None };
            let fault = named(&POSITIONS, position)?;
            Some(Crash { host: host.parse().ok()?, batch: batch.parse().ok()?, fault })
        };
        let crashes = crashes.split('+').filter(|text| !text.is_empty());
        let crashes = crashes.map(crash).collect::<Option<Vec<_>>>().ok_or_else(wrong)?;
        let network = named(&NETWORKS, network).ok_or_else(wrong)?;
        Ok(Self { scenario: scenario.to_owned(), crashes, network })
    }
}

#[test]
fn schedule_names_round_trip() {
    let crash = |host, batch, fault| Crash { host, batch, fault };
    let crashes = vec![crash(0, 4, StoreFault::CrashBefore), crash(1, 12, StoreFault::CrashWhenHeard)];
    let plan = Plan { scenario: "ride".to_owned(), crashes, network: AroundCrash::Reversed };
    assert_eq!(plan.to_string(), "ride/0.4.before+1.12.heard/turned");
    assert_eq!(plan.to_string().parse(), Ok(plan));
    assert_eq!("ride//calm".parse(), Ok(Plan::calm("ride")));
    assert!("ride/0.4/calm".parse::<Plan>().is_err());
}
