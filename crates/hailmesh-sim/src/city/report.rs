//! The result of a run with its name, its fares and its rules.

use std::collections::BTreeMap;
use std::fmt::{self, Write as _};
use std::ops::Range;
use std::sync::Arc;

use hailmesh_types::{Amount, Currency, Money};

use super::engine::Run;
use super::shares::{Assigned, DEFAULT_NAME};
use crate::adversary::Behaviour;
use crate::checker::{AttackTally, Losses, Violation};
use crate::quoted::inert;
use crate::report::{self, Assertion, Curves, Figures, Summary};
use crate::roads::Junction;
use crate::scenario::{Ids, Operations};
use crate::unserved::{self, Reason, Refusals};
use crate::{DriverCounts, RideOutcome, RunOutcome, Scenario};

/// What came of a [`City`](crate::City). It prints as a summary, with a table of the rules if there are any.
#[derive(Clone)]
pub struct Report {
    /// The seed of the run.
    pub seed: u64,
    /// The outcome, and what the checker found.
    pub run: Run,
    pub(crate) name: String,
    pub(crate) scenario: Arc<Scenario>,
    pub(crate) currency: Currency,
    /// The fare of each served request.
    pub(crate) fares: BTreeMap<u32, Amount>,
    /// What the tariff of each of those rides gives for its fastest route, where that differs by policy.
    pub(crate) route_fares: BTreeMap<u32, Amount>,
    pub(crate) refusals: Refusals,
    /// How long after each request its first car agreed, milliseconds.
    pub(crate) first_car_ms: BTreeMap<u32, u64>,
    pub(crate) search_times: report::SearchTimes,
    pub(crate) heading_rides: report::HeadingRides,
    pub(crate) operations: Operations,
    pub(crate) rules: Assigned,
    /// The stories of an application's rides around the first violation.
    pub(crate) stories: String,
    /// What the checks of service have found; none for a run without them.
    pub(crate) service_faults: Option<Vec<Violation>>,
    pub(crate) losses: Losses,
    /// What drivers were asked, if they decided by hand.
    pub asked: Option<DriverCounts>,
}

/// Figures by the name of a rule: `by_rule["Dear"].earnings`. Nodes without a rule are `"default"`, and a second
/// rule of one name is `"Dear 2"`. A name without nodes is missing.
pub type ByRule = BTreeMap<String, RuleFigures>;

/// The figures of the cars, or of the riders, that ran one rule. Money is in whole units, such as dollars.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
#[non_exhaustive]
pub struct RuleFigures {
    /// The cars with the rule; 0 for a riders' rule.
    pub cars: usize,
    /// The riders with the rule; 0 for a drivers' rule.
    pub riders: usize,
    /// The rides that came to a pickup.
    pub rides: usize,
    /// The sum of the rides' [fares](Report::fare), without fees for cancellations and no-shows.
    pub earnings: f64,
    /// The mean fare; 0 without a ride.
    pub mean_fare: f64,
    /// The mean time from request to pickup, seconds; 0 without a ride.
    pub mean_wait_s: f64,
}

impl Report {
    /// `p2p` for nodes, or the dispatcher's name. For a dispatcher of one's own, `outcome().policy` tells only the
    /// time between batches.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The outcome of the run: rides, distances and traffic.
    #[must_use]
    pub const fn outcome(&self) -> &RunOutcome {
        &self.run.outcome
    }

    /// Requests that were picked up in time.
    #[must_use]
    pub fn served(&self) -> usize {
        self.outcome().rides.iter().filter(|ride| ride.picked_up_ms.is_some()).count()
    }

    /// The share of requests that were picked up in time; 1 when there was none.
    #[must_use]
    pub fn served_share(&self) -> f64 {
        let all = self.outcome().rides.len();
        if all == 0 { 1.0 } else { self.served() as f64 / all as f64 }
    }

    /// Mean time from request to pickup, seconds; a lost request counts as the whole of
    /// its patience.
    #[must_use]
    pub fn mean_wait_s(&self) -> f64 {
        let outcome = self.outcome();
        let waits = outcome.rides.iter().map(|ride| ride.wait_ms().unwrap_or(outcome.patience_ms));
        waits.sum::<u64>() as f64 / 1_000.0 / outcome.rides.len().max(1) as f64
    }

    /// What became of an attack.
    #[must_use]
    pub fn tally(&self, behaviour: Behaviour) -> Option<&AttackTally> {
        self.run.tallies.iter().find(|tally| tally.behaviour == behaviour)
    }

    /// Share of the live offers around it that a node knew, 0 to 1.
    #[must_use]
    pub fn view_share(&self) -> f64 {
        self.outcome().traffic.map_or(1.0, |traffic| traffic.view_share)
    }

    /// Checks what must hold in every city: no person is in two live agreements, both sides have signed every
    /// agreement, all tables stay in bounds, every hold ends in time, and no rule of an application's node panics.
    ///
    /// # Panics
    /// When something did not hold, with the seed and the stories of an application's rides at that time.
    #[track_caller]
    pub fn assert_sound(&self) {
        if let Some(first) = self.run.violations.first().filter(|_| !self.stories.is_empty()) {
            panic!("seed {}: {first}\n{}", self.seed, self.stories);
        }
        let (seed, violations) = (self.seed, &self.run.violations);
        assert!(
            violations.is_empty(),
            "seed {seed}: {} violations, first {:?}\n{self}",
            violations.len(),
            violations.first()
        );
        let double = self.outcome().traffic.map_or(0, |traffic| traffic.double_bookings);
        assert_eq!(double, 0, "seed {seed}: double bookings\n{self}");
    }

    /// Checks that every rider who could be served was served, an application's riders included:
    ///
    /// * *served*: no rider waits for 30 s while a fitting free car could come well in time, unless that driver has been asked.
    /// * *near*: no agreed car is over three minutes farther than such a car.
    /// * *unharmed*: without attackers, no defence refuses or blames a node.
    ///
    /// # Panics
    /// When a check has failed, with the seed and the order's story. Also for a dispatcher's run, which has no nodes.
    #[track_caller]
    pub fn assert_served(&self) {
        let faults = self.service_faults.as_ref().expect("only a run of nodes has the checks of service");
        assert!(
            faults.is_empty(),
            "seed {}: {} faults of service, first {}",
            self.seed,
            faults.len(),
            faults[0]
        );
    }

    /// The first hundred faults for which [`Report::assert_served`] fails.
    #[must_use]
    pub fn service_faults(&self) -> &[Violation] {
        self.service_faults.as_deref().unwrap_or_default()
    }

    /// How soon riders had their first firm car.
    #[must_use]
    pub fn first_car(&self) -> report::FirstCar {
        report::FirstCar::of(self.outcome(), &self.first_car_ms)
    }

    /// The rides of drivers who were [heading](crate::City::heading) somewhere.
    #[must_use]
    pub const fn heading_rides(&self) -> report::HeadingRides {
        self.heading_rides
    }

    /// The riders' seconds of searching, by what they waited for.
    #[must_use]
    pub const fn search_times(&self) -> &report::SearchTimes {
        &self.search_times
    }

    /// The text of `replay.json`, which `hailmesh sim watch` plays.
    #[must_use]
    pub fn replay_json(&self) -> String {
        let mut replay = report::Replay::of(&self.scenario);
        replay.add(&self.scenario, self.outcome());
        serde_json::to_string(&replay).unwrap_or_default()
    }

    /// The fare of a served request, from its verified receipt: the total that both sides signed, or else the agreed
    /// fare, as for a ride that outlasts the run. Cancellation fees do not count. A dispatcher charges the tariff.
    #[must_use]
    pub fn fare(&self, request: u32) -> Option<Money> {
        self.fares.get(&request).map(|&amount| Money { amount, currency: self.currency })
    }

    /// The sum of all fares in whole units of the tariff's currency, such as dollars.
    #[must_use]
    pub fn earnings(&self) -> f64 {
        self.fares.values().map(|fare| fare.minor()).sum::<u64>() as f64 / self.currency.unit() as f64
    }

    /// The results by the rule that a car ran: `by_rule()["Dear"].earnings`. Cars without a rule are `"default"`,
    /// and an application's own are `"application"`.
    #[must_use]
    pub fn by_rule(&self) -> ByRule {
        self.split(0..self.outcome().fleet, |ride| ride.vehicle)
    }

    /// The results by the rule that a rider ran.
    #[must_use]
    pub fn by_rider_rule(&self) -> ByRule {
        let RunOutcome { fleet, rides, .. } = self.outcome();
        self.split(*fleet..fleet + rides.len() as u32, |ride| Some(fleet + ride.request))
    }

    fn split(&self, hosts: Range<u32>, host_of: impl Fn(&RideOutcome) -> Option<u32>) -> ByRule {
        let mut rows = ByRule::new();
        for host in hosts.clone() {
            let row = rows.entry(self.rules.name(host).to_owned()).or_default();
            *(if host < self.outcome().fleet { &mut row.cars } else { &mut row.riders }) += 1;
        }
        for (name, row) in &mut rows {
            let has_rule = |host| hosts.contains(&host) && self.rules.name(host) == name;
            let rides = self.outcome().rides.iter().filter(|ride| host_of(ride).is_some_and(has_rule));
            let waits_ms: Vec<u64> = rides.clone().filter_map(RideOutcome::wait_ms).collect();
            let minor: u64 = rides.filter_map(|ride| Some(self.fares.get(&ride.request)?.minor())).sum();
            row.rides = waits_ms.len();
            row.earnings = minor as f64 / self.currency.unit() as f64;
            row.mean_fare = row.earnings / row.rides.max(1) as f64;
            row.mean_wait_s = waits_ms.iter().sum::<u64>() as f64 / 1_000.0 / row.rides.max(1) as f64;
        }
        rows
    }

    /// The fare of a served request by its ride's tariff and its fastest route, which is the same under every policy.
    /// A [receipt](Report::fare) has the estimate of the rider's node instead.
    fn route_fare(&self, request: u32) -> Option<Money> {
        let amount = *self.route_fares.get(&request).or_else(|| self.fares.get(&request))?;
        Some(Money { amount, currency: self.currency })
    }

    /// The figures that `hailmesh sim run --json` prints, under this run's name. `wall_s` is 0. Earnings are by the
    /// fastest route of each trip, so that the same drives earn the same under every policy.
    #[must_use]
    pub fn figures(&self) -> Figures {
        let fares = self.fares.keys().filter_map(|request| self.route_fare(*request));
        let earned = fares.map(|fare| fare.amount.minor()).sum::<u64>() as f64 / self.currency.unit() as f64;
        Figures { policy: self.name.clone(), ..Figures::with_earnings(self.outcome(), 0.0, earned) }
    }

    /// Why each request was not served; none for one that was. Collect the reasons into [`Unserved`](crate::Unserved).
    #[must_use]
    pub fn reasons(&self) -> Vec<Option<Reason>> {
        unserved::reasons(&self.scenario, &self.operations, self.outcome(), &self.refusals)
    }

    /// Checks this run and the others by their names and [`Figures`]: `Mine.wait_s.mean <= 1.1 * p2p.wait_s.mean`.
    ///
    /// # Panics
    /// When the assertion is malformed, names no run, or does not hold.
    #[track_caller]
    pub fn assert_that(&self, assertion: &str, others: &[&Self]) {
        let runs: Vec<Figures> = [&[self], others].concat().into_iter().map(Self::figures).collect();
        let (names, fleets): (Vec<_>, Vec<_>) =
            runs.iter().map(|run| (run.policy.clone(), run.fleet)).unzip();
        match assertion.parse().and_then(|assertion: Assertion| {
            assertion.check(&names, &fleets).map(|()| assertion.judge(&runs))
        }) {
            Ok(failed) => assert!(failed.is_empty(), "{}", failed[0]),
            Err(error) => panic!("{error}"),
        }
    }

    /// This run and the others side by side, for the reports of `hailmesh-sim-tools`.
    #[must_use]
    pub fn document(&self, others: &[&Self]) -> report::Report {
        let named =
            |run: &Self| (run.figures(), Curves { policy: run.name.clone(), ..Curves::of(run.outcome()) });
        let (runs, curves) = [&[self], others].concat().into_iter().map(named).unzip();
        let (scenario, left_out) = (self.scenario.name.clone(), self.scenario.left_out.clone());
        let requests = self.scenario.requests.len() as u64;
        let summary = Summary { scenario, requests, left_out, wall_s: 0.0, peak_rss_mib: None, runs };
        let settings = vec![(report::CURRENCY_LABEL.to_owned(), self.currency.to_string())];
        report::Report { summary, command: String::new(), settings, curves, map: None }
    }

    /// The text of `rides.csv`. `ids` are those of the scenario's requests; without them requests are numbered.
    #[must_use]
    pub fn rides_csv(&self, ids: &[String]) -> String {
        self.rides_csv_with(&Ids { requests: ids.to_vec(), ..Ids::default() })
    }

    /// The text of `rides.csv`, with the ids of a user's tables.
    #[must_use]
    pub fn rides_csv_with(&self, ids: &Ids) -> String {
        let plain = report::rides_csv([self.outcome()]);
        let (head, rows) = plain.split_once('\n').unwrap_or_default();
        let own = "request_id,fare,o_lat,o_lon,d_lat,d_lon,vehicle_id,set_out_node,from_node,to_node,receipt_fare,unserved,file_time";
        let mut csv = format!("{head},{own}\n");
        let first_car = Scenario::first_vehicle(self.scenario.vehicles.len(), self.seed);
        let vehicle_id =
            |car: u32| ids.vehicles.get((first_car + car as usize) % self.scenario.vehicles.len());
        let node = |junction: Junction| ids.junctions.get(junction.index()).map(u64::to_string);
        for ((row, ride), reason) in rows.lines().zip(&self.outcome().rides).zip(self.reasons()) {
            let (_, row) = row.split_once(',').unwrap_or_default();
            let id = ids
                .requests
                .get(ride.request as usize)
                .map_or_else(|| ride.request.to_string(), |id| cell(id));
            let [fare, receipt_fare] = [self.route_fare(ride.request), self.fare(ride.request)]
                .map(|fare| fare.map_or_default(Money::number));
            let trip = &self.scenario.requests[ride.request as usize];
            let [from, to] =
                [trip.from, trip.to].map(|place| format!("{:.6},{:.6}", place.lat(), place.lon()));
            let car = ride.vehicle.and_then(vehicle_id).map_or_default(|id| cell(id));
            let nodes = [ride.set_out, Some(ride.from), Some(ride.to)]
                .map(|at| at.and_then(node).unwrap_or_default());
            let name = &self.name;
            let time = ids.times.get(ride.request as usize).map_or_default(|time| cell(time));
            let nodes = nodes.join(",");
            let reason = reason.map_or("", Reason::name);
            // Writing to a String cannot fail.
            let _ = writeln!(
                csv,
                "{name},{row},{id},{fare},{from},{to},{car},{nodes},{receipt_fare},{reason},{time}"
            );
        }
        csv
    }
}

/// A user's text as a CSV field that no spreadsheet runs as a formula.
fn cell(text: &str) -> String {
    if text.parse::<i64>().is_ok() {
        text.to_owned()
    } else {
        hailmesh_types::csv_field(&inert(text)).into_owned()
    }
}

impl fmt::Debug for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let outcome = self.outcome();
        let traffic = outcome.traffic.unwrap_or_default();
        write!(
            f,
            "{}, seed {}: {} of {} served ({:.2} %), mean wait {:.1} s, {} agreements, {} conflicts, \
             {} restarts, view {:.3}, {} events, {:.2} {} earned",
            self.name,
            self.seed,
            self.served(),
            outcome.rides.len(),
            100.0 * self.served_share(),
            self.mean_wait_s(),
            self.run.agreements,
            traffic.conflicts,
            traffic.restarts,
            traffic.view_share,
            outcome.events,
            self.earnings(),
            self.currency,
        )?;
        for (side, rows) in [("cars", self.by_rule()), ("riders", self.by_rider_rule())] {
            if rows.keys().all(|name| name == DEFAULT_NAME) {
                continue;
            }
            write!(f, "\n{:<20} {side:>6}  rides      fares  mean fare  wait s (served only)", "rule")?;
            for (name, RuleFigures { cars, riders, rides, earnings, mean_fare, mean_wait_s }) in rows {
                let (name, nodes) = (inert(&name), cars + riders);
                write!(
                    f,
                    "\n{name:<20} {nodes:>6} {rides:>6} {earnings:>10.2} {mean_fare:>10.2} {mean_wait_s:>7.1}"
                )?;
            }
        }
        Ok(())
    }
}
