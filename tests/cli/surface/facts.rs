//! A surface as facts about named things, and what breaks a released one.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// Begins a fact that binds the caller. Such a fact may go and must not come; all others may come
/// and must not go.
pub(super) const REQUIRES: &str = "requires ";

/// Commands, flags, fields or files, each with its facts.
#[derive(Default)]
pub(super) struct Facts(BTreeMap<String, BTreeSet<String>>);

impl Facts {
    /// Reads lines of the form `thing: fact; fact`. A line that begins with `#` is a comment.
    pub(super) fn read(text: &str) -> Self {
        let mut all = Self::default();
        for line in text.lines().filter(|line| !line.starts_with('#')) {
            let (thing, facts) = line.split_once(": ").unwrap_or((line, ""));
            all.of(thing).extend(facts.split_terminator("; ").map(str::to_owned));
        }
        all
    }

    /// The facts of a thing, which exists from now on.
    pub(super) fn of(&mut self, thing: &str) -> &mut BTreeSet<String> {
        self.0.entry(thing.to_owned()).or_default()
    }

    /// What `now` breaks of these released facts.
    pub(super) fn broken_by(&self, now: &Self) -> Vec<String> {
        let mut faults = Vec::new();
        for (thing, released) in &self.0 {
            let Some(current) = now.0.get(thing) else {
                faults.push(format!("{thing} is gone"));
                continue;
            };
            let lost = released.difference(current).filter(|fact| !fact.starts_with(REQUIRES));
            faults.extend(lost.map(|fact| format!("{thing} has lost `{fact}`")));
            let demanded = current.difference(released).filter(|fact| fact.starts_with(REQUIRES));
            faults.extend(demanded.map(|fact| format!("{thing} now {fact}")));
        }
        faults
    }
}

impl fmt::Display for Facts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (thing, facts) in &self.0 {
            let facts: Vec<&str> = facts.iter().map(String::as_str).collect();
            writeln!(f, "{thing}{}{}", if facts.is_empty() { "" } else { ": " }, facts.join("; "))?;
        }
        Ok(())
    }
}
