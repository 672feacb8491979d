//! Collects what the shards know at the end of a run.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::Engine;
use crate::city::host::Person;
use crate::city::shard::Shard;
use crate::report::{HeadingRides, SearchTimes};
use crate::unserved::Refusals;
use crate::{DriverCounts, Policy, Report};

impl Engine {
    pub(super) fn report(mut self, mut shards: Vec<Shard>) -> Report {
        self.check_settled(&shards);
        let shared = Arc::clone(&self.shared);
        let mut counts = DriverCounts::default();
        let mut refusals = Refusals::default();
        let mut pickup_times_ms = Vec::new();
        let mut heading_rides = HeadingRides::default();
        for host in shards.iter().flat_map(Shard::hosts) {
            if let Person::Driver(person) = &host.person {
                pickup_times_ms.extend(&person.pickup_times_ms);
                heading_rides.merge(person.heading_rides);
                counts.shown += person.screen.counts.shown;
                counts.yeses += person.screen.counts.yeses;
                refusals
                    .declined
                    .extend(person.screen.refused.iter().filter_map(|rider| rider.checked_sub(self.fleet)));
            }
        }
        if let Some(log) = self.service.as_mut().filter(|_| shared.options.everyday.is_some()) {
            log.checks.check_punctual(self.end_ms, &pickup_times_ms);
        }
        refusals.too_dear.extend(shards.iter().flat_map(|shard| &shard.too_dear));
        let mut search_ms = BTreeMap::new();
        for (code, ms) in shards.iter_mut().flat_map(|shard| std::mem::take(&mut shard.search_ms)) {
            *search_ms.entry(code).or_default() += ms;
        }
        Report {
            search_times: SearchTimes::of(&search_ms),
            fares: shards.iter_mut().flat_map(|shard| std::mem::take(&mut shard.fares)).collect(),
            route_fares: shards.iter_mut().flat_map(|shard| std::mem::take(&mut shard.route_fares)).collect(),
            refusals,
            heading_rides,
            first_car_ms: shards
                .iter_mut()
                .flat_map(|shard| std::mem::take(&mut shard.first_car_ms))
                .collect(),
            losses: self.service.as_ref().map_or_default(|log| log.checks.losses.clone()),
            service_faults: self.service.take().map(|log| log.checks.violations),
            seed: shared.seed,
            run: self.finish(shards),
            name: Policy::PeerToPeer.to_string(),
            scenario: Arc::clone(&shared.scenario),
            currency: shared.options.tariff.currency,
            rules: shared.rules.clone(),
            asked: shared.drivers_decide.then_some(counts),
            stories: String::new(),
            operations: shared.operations.clone(),
        }
    }
}
