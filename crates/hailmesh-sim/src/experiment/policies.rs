//! The report of a run under a policy: that of nodes, or of a dispatcher.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::baseline::{self, Dispatched};
use crate::city::{self, Assigned, Options, Progress, Report, Run, RunError, Settings, Shares};
use crate::scenario::Operations;
use crate::{Policy, RideOutcome, Scenario, report};

impl Report {
    /// One run of the command line. At most `offer_to` drivers get the same offer of a dispatcher; with none, it runs
    /// with one and with several, and the run with the shorter mean wait counts.
    #[doc(hidden)]
    pub fn of_policy(
        scenario: &Arc<Scenario>,
        operations: &Operations,
        settings: &Settings,
        options: &Options,
        (policy, fleet, seed): (Policy, u32, u64),
        offer_to: Option<u8>,
        progress: &mut dyn FnMut(Progress),
    ) -> Result<Self, RunError> {
        let operations = operations.of_seed(seed);
        if policy == Policy::PeerToPeer {
            return city::run_ruled(
                (scenario, &operations),
                settings,
                options,
                &Shares::default(),
                fleet,
                seed,
                progress,
            );
        }
        let ran = baseline::best_run((scenario, &operations), fleet, seed, policy, options, offer_to)?;
        let report = Self::of_dispatcher(policy.to_string(), (scenario, &operations), options, ran);
        Ok(Self { operations, ..report })
    }

    pub(super) fn of_dispatcher(
        name: String,
        (scenario, operations): (&Arc<Scenario>, &Operations),
        options: &Options,
        Dispatched { outcome, asked, refusals, first_car_ms }: Dispatched,
    ) -> Self {
        let served = outcome.rides.iter().filter(|ride| ride.picked_up_ms.is_some());
        let fare = |ride: &RideOutcome| {
            Some((ride.request, options.dispatched_fare((scenario, operations), ride.request)?))
        };
        let fares = served.filter_map(fare).collect();
        let (violations, tallies, fault_counts, settled) = Default::default();
        let run = Run {
            outcome,
            violations,
            agreements: 0,
            exposures: 0,
            tallies,
            fault_counts,
            settled,
            relays: Vec::new(),
        };
        let (currency, asked) = (options.tariff.currency, options.drivers.map(|_| asked));
        Self {
            seed: run.outcome.seed,
            run,
            name,
            scenario: Arc::clone(scenario),
            currency,
            fares,
            route_fares: BTreeMap::new(),
            refusals,
            first_car_ms,
            search_times: report::SearchTimes::default(),
            heading_rides: report::HeadingRides::default(),
            rules: Assigned::default(),
            stories: String::new(),
            operations: Operations::default(),
            service_faults: None,
            losses: city::Losses::default(),
            asked,
        }
    }
}
