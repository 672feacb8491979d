//! `hailmesh sim compare`: nodes against a dispatcher, in a table of towns and fleets.

use hailmesh_sim::Policy;
use serde::Serialize;
use serde_json::json;

use super::preset::{NODE_SETTINGS_LABEL, Setup};
use super::progress::PastRuns;
use super::run::unique;
use super::runner::{Case, Ran, Runner};
use crate::cli::sim::SimRunArgs;
use crate::cli::sim_compare::SimCompareArgs;
use crate::exit::{Exit, Failure};
use crate::output::{Output, one_line};

/// The dispatcher with which nodes are compared.
pub(super) const DISPATCHER: &str = "batched:5";
/// The stronger dispatcher, which may change a rider's car until the pickup.
const REMATCH: &str = "rematch:5";

/// One town with one fleet.
#[derive(Serialize)]
struct Row<'a> {
    town: &'a str,
    fleet: u32,
    /// The requests of all demands together.
    requests: usize,
    nodes: Means,
    dispatcher: Means,
    rematch: Means,
}

/// The figures of one policy, as means over the demands.
#[derive(Default, Serialize)]
struct Means {
    wait_s: f64,
    served_share: f64,
    empty_km_share: f64,
    yeses_in_vain_per_ride: f64,
    /// The shares of served riders who had their first car within these times.
    car_within_30s_share: f64,
    car_within_60s_share: f64,
}

impl Means {
    /// Adds one of so many runs.
    fn add(&mut self, Ran { result, figures, drivers, .. }: &Ran, runs: usize) {
        let part = |figure: Option<f64>| figure.unwrap_or_default() / runs as f64;
        self.wait_s += part(figures.wait_s.all_mean);
        self.served_share += part(figures.served_share);
        self.empty_km_share += part(figures.empty_km_share);
        self.yeses_in_vain_per_ride += part(drivers.and_then(|drivers| drivers.yeses_in_vain_per_ride));
        let first_car = result.first_car();
        self.car_within_30s_share += part(Some(first_car.served_within_30s));
        self.car_within_60s_share += part(Some(first_car.served_within_60s));
    }
}

pub(crate) fn run(args: &SimCompareArgs, out: Output) -> Result<Exit, Failure> {
    let (fleets, demands) = (unique(&args.fleet), unique(&args.demand_seed));
    let policy = |name: &str| name.parse().map_err(Failure::failed);
    let policies = [Policy::PeerToPeer, policy(DISPATCHER)?, policy(REMATCH)?];
    let setup_of = |town: &String, demand: u64| {
        let flags = SimRunArgs {
            scenario: town.clone(),
            fleet: fleets.clone(),
            seed: vec![0],
            policy: policies.to_vec(),
            uniform_speed: None,
            knowledge: None,
            conditions: args.conditions.clone(),
            assertions: Vec::new(),
            out: None,
        };
        Setup::new(flags, &args.drivers).map(|setup| Setup { demand_seed: Some(demand), ..setup })
    };
    // A misspelt last town shows before the first one has run for minutes.
    for town in args.towns.iter().skip(1) {
        Runner::new(&setup_of(town, demands[0])?, out)?;
    }
    let of_demand: Vec<_> =
        fleets.iter().flat_map(|&fleet| policies.map(|policy| Case { policy, fleet, seed: 0 })).collect();
    let cases = of_demand.repeat(args.towns.len() * demands.len());
    let (mut rows, mut past, mut places) = (Vec::new(), PastRuns::default(), 0..);
    for town in &args.towns {
        let mut means: Vec<_> = of_demand.iter().map(|_| Means::default()).collect();
        let mut requests = 0;
        for demand in &demands {
            let setup = setup_of(town, *demand)?;
            let runner = Runner::new(&setup, out)?;
            requests += runner.scenario.requests.len();
            for ((case, means), place) in of_demand.iter().zip(&mut means).zip(&mut places) {
                let ran = runner.run(*case, past.outlook(&cases, place))?;
                if let Some(violation) = ran.violations.first() {
                    return Err(Failure::failed(format!("{}: {}", violation.property, violation.what))
                        .hint(runner.replay(*case)));
                }
                past.add(*case, ran.figures.wall_s);
                means.add(&ran, demands.len());
            }
        }
        for (fleet, [nodes, dispatcher, rematch]) in fleets.iter().zip(means.as_chunks_mut().0) {
            rows.push(Row {
                town,
                fleet: *fleet,
                requests,
                nodes: std::mem::take(nodes),
                dispatcher: std::mem::take(dispatcher),
                rematch: std::mem::take(rematch),
            });
        }
    }
    show(&rows, &demands, &setup_of(&args.towns[0], demands[0])?, out)?;
    Ok(Exit::Ok)
}

fn show(rows: &[Row<'_>], demands: &[u64], setup: &Setup, out: Output) -> Result<(), Failure> {
    if out.json {
        let is_real = setup.settings.has_real_node_settings();
        let document = json!({ "dispatcher": DISPATCHER, "demand_seeds": demands, "real_node_settings": is_real, "rows": rows });
        return out.document(&document);
    }
    let cells = |Row { town, fleet, nodes, dispatcher, rematch, .. }: &Row<'_>| {
        let shares = |share: fn(&Means) -> f64| {
            let [own, other] = [nodes, dispatcher].map(|means| 100.0 * share(means));
            [format!("{own:.1}, {other:.1} %"), format!("{:+.1}", own - other)]
        };
        let wait = format!("{:.0}, {:.0} s", nodes.wait_s, dispatcher.wait_s);
        let ratio = format!("{:.3}", nodes.wait_s / dispatcher.wait_s);
        let first = [one_line(town).into_owned(), fleet.to_string(), wait, ratio];
        let rival = format!("{:.0} s, {:.1} %", rematch.wait_s, 100.0 * rematch.served_share);
        let last = [format!("{:.2}", nodes.yeses_in_vain_per_ride), rival];
        [&first[..], &shares(|it| it.served_share), &shares(|it| it.empty_km_share), &last].concat()
    };
    let heads = ["town", "fleet", "wait", "ratio", "served", "points", "empty", "points", "in vain", REMATCH];
    out.table(&heads, rows.iter().map(cells).collect())?;
    let demands = demands.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
    out.line(format!("\nfirst nodes, then {DISPATCHER}; means over the demand seeds {demands}"))?;
    out.line(format!("{NODE_SETTINGS_LABEL}: {}", setup.settings.node_settings_in_words()))
}
