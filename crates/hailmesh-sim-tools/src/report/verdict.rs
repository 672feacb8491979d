//! What a report says first: how the policies compare, and why riders got no car.

use hailmesh_sim::Unserved;
use hailmesh_sim::report::{Figures, Group, Summary, groups};

/// One sentence that compares the policies; empty without runs.
#[must_use]
pub fn verdict(summary: &Summary) -> String {
    let all = groups(&summary.runs);
    let mut policies: Vec<&str> = Vec::new();
    for group in &all {
        if !policies.contains(&group.policy) {
            policies.push(group.policy);
        }
    }
    let clause = |policy: &&str| {
        let own: Vec<&Group<'_>> = all.iter().filter(|group| group.policy == *policy).collect();
        let served = range(&own, |group| Some(format!("{:.1}", group.mean("served_share")? * 100.0)));
        let wait = range(&own, |group| Some(format!("{:.0}", group.mean("wait_s.mean")?)));
        let who = if own[0].is_nodes() {
            format!("nodes ({policy}) serve")
        } else {
            format!("a dispatcher ({policy}) serves")
        };
        let wait = wait.map_or_default(|wait| format!(" after a mean wait of {wait} s"));
        format!("{who} {} %{wait}", served.as_deref().unwrap_or("0"))
    };
    let clauses: Vec<String> = policies.iter().map(clause).collect();
    let Some((last, others)) = clauses.split_last() else { return String::new() };
    let compared =
        if others.is_empty() { last.clone() } else { format!("{}, and {last}", others.join(", ")) };
    let fleets =
        range(&all.iter().collect::<Vec<_>>(), |group| Some(group.fleet.to_string())).unwrap_or_default();
    let cars = if fleets == "1" { "car" } else { "cars" };
    let requests = if summary.requests == 1 { "request" } else { "requests" };
    format!("Of {} {requests} with {fleets} {cars}, {compared}.", summary.requests)
}

/// A figure of the smallest fleet, and of the largest if that differs.
fn range(groups: &[&Group<'_>], figure: impl Fn(&Group<'_>) -> Option<String>) -> Option<String> {
    let first = figure(groups.first()?)?;
    let last = figure(groups.last()?)?;
    Some(if first == last { first } else { format!("{first} to {last}") })
}

/// Why the riders of several runs got no car, as text for the terminal and the report.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct UnservedTable {
    /// One row for each run with an unserved request. The caller must escape a cell before showing it.
    pub rows: Vec<Vec<String>>,
}

impl UnservedTable {
    pub(super) const TITLE: &str = "Why riders got no car";
    pub(super) const LEGEND: &str = "No free car: all were busy, and none became free in time. Too far: the free \
        cars could not have come in time. Declined: also unanswered. Too many people: no car has the seats. Missed: a \
        free car could have come in time, and was not sent.";

    /// The title of each column.
    #[must_use]
    pub fn columns() -> Vec<&'static str> {
        let reasons = Unserved::default().counts().map(|(reason, _)| reason.name());
        ["fleet", "policy", "seed"].into_iter().chain(reasons).collect()
    }

    /// The table of these runs. `unserved` has their counts in the same order.
    #[must_use]
    pub fn of(runs: &[Figures], unserved: &[Unserved]) -> Self {
        let row = |(run, unserved): (&Figures, &Unserved)| {
            let names = [run.fleet.to_string(), run.policy.clone(), run.seed.to_string()];
            names.into_iter().chain(unserved.counts().map(|(_, count)| count.to_string())).collect()
        };
        let any = runs.iter().zip(unserved).filter(|(_, unserved)| **unserved != Unserved::default());
        Self { rows: any.map(row).collect() }
    }
}
