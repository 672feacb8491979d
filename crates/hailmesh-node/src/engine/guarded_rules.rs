//! Keeps a node running whatever the rules of its user do.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::Duration;

use hailmesh_market::rules::{Car, DriverRule, NodeRules, Request, RiderRule, Surroundings};
use hailmesh_types::{GeoPoint, Timestamp, visible};
use parking_lot::Mutex;

use super::{Engine, PROBLEM_REPEAT_MS};
use crate::clock::Stopwatch;

/// A call of a rule that takes longer than this is reported. Its node, and others on that thread, wait meanwhile.
const CALL_TIME_MAX: Duration = Duration::from_millis(250);

/// What a method of a rule has done wrong.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Fault {
    Panicked(&'static str),
    WasSlow(&'static str),
}

/// The faults of a node's rules.
#[derive(Default)]
pub(crate) struct RuleFaults {
    /// Those that the loop has not seen yet, with the name of the rule.
    new: Arc<Mutex<BTreeMap<Fault, String>>>,
    reported_at: BTreeMap<Fault, Timestamp>,
}

struct Guarded<Rule: ?Sized> {
    rule: Arc<Rule>,
    name: String,
    faults: Arc<Mutex<BTreeMap<Fault, String>>>,
}

impl RuleFaults {
    /// These rules, whose faults end up here.
    pub(crate) fn guard(&self, mut rules: NodeRules) -> NodeRules {
        if let Some(rule) = rules.driver.take() {
            let name = rule.name().to_owned();
            rules.driver = Some(Arc::new(Guarded { rule, name, faults: Arc::clone(&self.new) }));
        }
        if let Some(rule) = rules.rider.take() {
            let name = rule.name().to_owned();
            rules.rider = Some(Arc::new(Guarded { rule, name, faults: Arc::clone(&self.new) }));
        }
        rules
    }
}

impl<Rule: ?Sized> Guarded<Rule> {
    /// The rule's answer; after a panic a refusal, or no opinion.
    fn call<Answer: Default>(&self, method: &'static str, ask: impl FnOnce(&Rule) -> Answer) -> Answer {
        let watch = Stopwatch::start();
        let answer = catch_unwind(AssertUnwindSafe(|| ask(&self.rule)));
        let fault = match answer {
            Err(_) => Some(Fault::Panicked(method)),
            Ok(_) => (watch.elapsed() > CALL_TIME_MAX).then_some(Fault::WasSlow(method)),
        };
        if let Some(fault) = fault {
            self.faults.lock().insert(fault, self.name.clone());
        }
        answer.unwrap_or_default()
    }
}

impl DriverRule for Guarded<dyn DriverRule> {
    fn name(&self) -> &str {
        &self.name
    }

    fn takes(&self, request: &Request, around: &Surroundings<'_>) -> bool {
        self.call("takes", |rule| rule.takes(request, around))
    }

    fn surge(&self, around: &Surroundings<'_>) -> Option<f64> {
        self.call("surge", |rule| rule.surge(around))
    }

    fn waits_at(&self, usual: Option<GeoPoint>, around: &Surroundings<'_>) -> Option<GeoPoint> {
        self.call("waits_at", |rule| rule.waits_at(usual, around))
    }
}

impl RiderRule for Guarded<dyn RiderRule> {
    fn name(&self) -> &str {
        &self.name
    }

    fn cost(&self, car: &Car, usual: Duration) -> Option<Duration> {
        self.call("cost", |rule| rule.cost(car, usual))
    }
}

impl Engine {
    /// Raises a problem for each new fault. The message of a panic stays out of it, because it may name a place.
    pub(super) fn report_rule_faults(&mut self) {
        let new = std::mem::take(&mut *self.rule_faults.new.lock());
        for (fault, name) in new {
            let now = self.clock.now();
            let last = self.rule_faults.reported_at.get(&fault);
            if last.is_some_and(|at| now.millis_since(*at) < PROBLEM_REPEAT_MS) {
                continue;
            }
            self.rule_faults.reported_at.insert(fault, now);
            let name = visible(&name);
            match fault {
                Fault::Panicked(method) => {
                    let what = format!("the rule {name} has panicked in `{method}`");
                    self.link.city().into_iter().for_each(|city| city.observe_rule_panic(&what));
                    self.problem(&what, "repair the rule; the node takes a panic for a no, and goes on");
                }
                Fault::WasSlow(method) => self.problem(
                    &format!("the rule {name} has taken over {} ms in `{method}`", CALL_TIME_MAX.as_millis()),
                    "a rule blocks its node: do slow work in a task, and let the rule read the result",
                ),
            }
        }
    }
}
