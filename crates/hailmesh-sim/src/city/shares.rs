//! Which node runs which rule.

use std::sync::Arc;

use hailmesh_market::rules::{DriverRule, NodeRules, RiderRule};

use crate::city::SettingsError;
use crate::draws::Draws;

/// The name of the nodes without a rule.
pub(super) const DEFAULT_NAME: &str = "default";

/// The name of an application's own nodes.
const APPLICATION_NAME: &str = "application";

#[derive(Debug, Clone)]
struct Share {
    name: String,
    share: f64,
    rules: NodeRules,
}

/// The rules of a city, each with its share of one side.
#[derive(Debug, Clone, Default)]
pub(crate) struct Shares {
    drivers: Vec<Arc<Share>>,
    riders: Vec<Arc<Share>>,
}

/// The rule of each host: first the cars, then the riders.
#[derive(Debug, Clone, Default)]
pub(crate) struct Assigned(Vec<Option<Arc<Share>>>);

impl Shares {
    pub(crate) fn add_driver(&mut self, share: f64, rule: Arc<dyn DriverRule>) {
        let (name, mut rules) = (unused(rule.name(), &self.drivers), NodeRules::default());
        rules.driver = Some(rule);
        self.drivers.push(Arc::new(Share { name, share, rules }));
    }

    pub(crate) fn add_rider(&mut self, share: f64, rule: Arc<dyn RiderRule>) {
        let (name, mut rules) = (unused(rule.name(), &self.riders), NodeRules::default());
        rules.rider = Some(rule);
        self.riders.push(Arc::new(Share { name, share, rules }));
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.drivers.is_empty() && self.riders.is_empty()
    }

    /// Draws the nodes of each rule. Their number is the share, rounded.
    pub(crate) fn assign(&self, cars: usize, riders: usize, seed: u64) -> Result<Assigned, SettingsError> {
        let mut hosts = vec![None; cars + riders];
        for (rules, side) in [(&self.drivers, 0..cars), (&self.riders, cars..cars + riders)] {
            let mut order: Vec<usize> = side.collect();
            order.sort_by_cached_key(|host| Draws::of(seed, 0x201e, *host as u64, 0).next());
            let (mut sum, mut first) = (0.0, 0);
            for rule in rules {
                let value = format!("{} for {:?}", rule.share, rule.name);
                let refuse = |expected| Err(SettingsError { what: "the share of a rule", value, expected });
                sum += rule.share;
                if !(0.0..=1.0).contains(&rule.share) || sum > 1.0 + 1e-9 {
                    return refuse("0 to 1, and at most 1 for all rules of a side");
                }
                let end = (sum * order.len() as f64).round() as usize;
                if end == first && rule.share > 0.0 {
                    return refuse("enough for one node");
                }
                order[first..end].iter().for_each(|host| hosts[*host] = Some(Arc::clone(rule)));
                first = end;
            }
        }
        Ok(Assigned(hosts))
    }
}

impl Assigned {
    fn of(&self, host: u32) -> Option<&Share> {
        self.0.get(host as usize)?.as_deref()
    }

    /// Puts the cars of an application behind the simulated ones, and its riders behind the first simulated riders.
    pub(crate) fn add_application(
        &mut self,
        (cars, riders): (usize, usize),
        (own_cars, own_riders): (usize, usize),
    ) {
        let share = Share { name: APPLICATION_NAME.to_owned(), share: 0.0, rules: NodeRules::default() };
        let own = Some(Arc::new(share));
        self.0.truncate(cars + riders);
        self.0.extend(vec![own.clone(); own_riders]);
        self.0.splice(cars..cars, vec![own; own_cars]);
    }

    pub(crate) fn rules(&self, host: u32) -> Option<&NodeRules> {
        self.of(host).map(|share| &share.rules)
    }

    pub(crate) fn name(&self, host: u32) -> &str {
        self.of(host).map_or(DEFAULT_NAME, |share| &share.name)
    }
}

/// The name, with a number if an earlier rule has it.
fn unused(name: &str, earlier: &[Arc<Share>]) -> String {
    let mut names = std::iter::once(name.to_owned()).chain((2..).map(|number| format!("{name} {number}")));
    names
        .find(|name| name != DEFAULT_NAME && earlier.iter().all(|other| other.name != *name))
        .unwrap_or_default()
}
