//! What the flags of `hailmesh sim run` and its preset come to.

use std::fmt::Write as _;

use hailmesh_sim::city::{Options, Settings};
use hailmesh_sim::scenario::PATIENCE_MS;
use hailmesh_sim::{DriverModel, Knowledge, Policy};
use hailmesh_sim_tools::report::ServiceLevel;

use super::prices::Pricing;
use crate::cli::sim::{Latency, Signatures, SimRunArgs};
use crate::cli::sim_drivers::{Preset, SimDriverArgs};
use crate::cli::sim_experiment::ExperimentArgs;
use crate::cli::sim_trips::TripArgs;
use crate::exit::Failure;
use crate::output::say;

/// The names of the settings in a report that say what the preset is, and how drivers decide.
pub(super) const PRESET_LABEL: &str = "preset";
pub(super) const DRIVERS_LABEL: &str = "drivers";
/// The name of the setting in a report that says whether nodes had a real node's settings.
pub(super) const NODE_SETTINGS_LABEL: &str = "node settings";
/// What precedes the name of a swept flag among the settings of a report.
pub(super) const SWEPT_LABEL: &str = "swept --";
/// Links that a message passes between two phones: to the relay, and from it.
pub(super) const RELAY_HOPS: u32 = 2;
/// The seeds with which a fleet must meet the level of service, unless the user names others.
const SEARCH_SEEDS: [u64; 3] = [0, 1, 2];

/// The conditions of all runs of a command.
pub(super) struct Setup {
    /// The flags, with the values of the preset in place of their defaults.
    pub(super) args: SimRunArgs,
    pub(super) settings: Settings,
    /// Its drivers are those of dispatchers, too.
    pub(super) options: Options,
    pub(super) preset: Option<Preset>,
    pub(super) patience_ms: Option<u32>,
    pub(super) offer_to: Option<u8>,
    pub(super) demand_seed: Option<u64>,
    /// The flags for prices that were given, with their values.
    pub(super) prices: Vec<(String, String)>,
    pub(super) trips: TripArgs,
    /// Whether the fleet is searched for.
    pub(super) searches: bool,
    pub(super) swept: super::sweep::Point,
}

impl Setup {
    pub(super) fn new(mut args: SimRunArgs, flags: &SimDriverArgs) -> Result<Self, Failure> {
        let SimDriverArgs { preset, offer_to, given, .. } = *flags;
        let conditions = &mut args.conditions;
        if preset.is_some() && !given.latency {
            let Latency { least_ms, most_ms } = conditions.latency;
            conditions.latency = Latency { least_ms: RELAY_HOPS * least_ms, most_ms: RELAY_HOPS * most_ms };
        }
        if preset.is_some() && !given.follow {
            conditions.follow = DriverModel::CO_OP.follow;
        }
        let mut settings = super::settings(conditions)?;
        if preset.is_some() {
            use_phones(&mut settings, conditions.precision, conditions.rider_precision)?;
        }
        let mut options = Options::default();
        options.is_relayed = preset.is_some();
        options.has_traffic = flags.traffic;
        options.has_next_rides = flags.next_ride;
        options.heading = flags.heading.unwrap_or_default();
        options.search_limit_ms = flags.search_limit;
        options.drivers = drivers(flags, &settings)?;
        if offer_to.is_some() && options.drivers.is_none() {
            return Err(Failure::usage("--offer-to needs drivers who decide")
                .hint("add --preset co-op, --decision-time, --declined or --unanswered"));
        }
        let setup = Self {
            args,
            settings,
            options,
            preset,
            offer_to,
            patience_ms: flags.patience,
            demand_seed: None,
            prices: Vec::new(),
            trips: TripArgs::default(),
            swept: Vec::new(),
            searches: false,
        };
        setup.priced(&ExperimentArgs::default())
    }

    /// Takes the prices of these flags, and of the scenario's file.
    fn priced(mut self, flags: &ExperimentArgs) -> Result<Self, Failure> {
        let Pricing { tariff, limit, flags } =
            Pricing::of(flags, &super::scenario::prices(&self.args.scenario)?)?;
        (self.options.tariff, self.options.fare_limit, self.prices) = (tariff, limit, flags);
        self.options.check_prices().map_err(Failure::usage)?;
        Ok(self)
    }

    /// The setup of `hailmesh sim run`. A value that none of its policies uses gets a warning.
    pub(super) fn of_run(
        mut args: SimRunArgs,
        flags: &SimDriverArgs,
        more: &ExperimentArgs,
    ) -> Result<Self, Failure> {
        if super::trips::is_trip_file(&args.scenario, &more.trips) && super::run::typed("policy").is_empty() {
            args.policy.push(super::compare::DISPATCHER.parse().map_err(Failure::failed)?);
        }
        let demand_seed = more.demand_seed;
        let trips = more.trips.clone();
        let setup = Self { demand_seed, trips, ..Self::new(args.clone(), flags)? }.priced(more)?;
        if flags.offer_to.is_some() && args.policy.iter().all(|policy| *policy == Policy::PeerToPeer) {
            say("warning: --offer-to is ignored, because no dispatcher runs: add one to --policy");
        }
        if !args.policy.contains(&Policy::PeerToPeer) {
            for flag in setup.flags_for_nodes(&args) {
                say(format!("warning: --{flag} is ignored, because no nodes run: add p2p to --policy"));
            }
        }
        Ok(setup)
    }

    /// The flags that these dispatchers ignore, and whose values are neither the default nor those of the preset.
    fn flags_for_nodes(&self, args: &SimRunArgs) -> Vec<&'static str> {
        let (given, usual, decide) = (&args.conditions, Settings::default(), self.options.drivers.is_some());
        let moves = args.policy.iter().any(|policy| matches!(policy, Policy::Dispatcher { moves: true, .. }));
        let (hops, follow) =
            self.preset.map_or((1, usual.follow), |_| (RELAY_HOPS, DriverModel::CO_OP.follow));
        let flags = [
            ("loss", given.loss != usual.loss),
            ("latency", self.settings.latency_ms != (hops * usual.latency_ms.0, hops * usual.latency_ms.1)),
            ("churn", given.churn > 0.0),
            ("duplication", given.duplication != usual.duplication),
            ("skew", given.skew > 0),
            ("drift", given.drift > 0),
            ("cheats", given.cheats > 0),
            ("acceptance", given.acceptance < 1.0 && !decide),
            ("follow", self.settings.follow != follow && !(decide && moves)),
            ("keep-car", given.keep_car),
            ("breaks", given.breaks > 0.0),
            ("precision", given.precision.is_some()),
            ("rider-precision", given.rider_precision.is_some()),
            ("signatures", given.signatures == Signatures::Real),
            ("knowledge", args.knowledge.is_some()),
        ];
        flags.into_iter().filter_map(|(flag, is_set)| is_set.then_some(flag)).collect()
    }

    /// The level of service that the report answers for. Of named fleets, no customer waits longer than its patience.
    pub(super) fn service_level(&self) -> Option<ServiceLevel> {
        let mut usual = ServiceLevel::default();
        usual.within_s = usual.within_s.min(self.patience_ms.unwrap_or(PATIENCE_MS as u32) / 1_000);
        self.trips
            .service
            .or_else(|| super::trips::is_trip_file(&self.args.scenario, &self.trips).then_some(usual))
    }

    /// The setup of `hailmesh sim run` itself, which searches for the fleet of a trip file without cars.
    pub(super) fn answering(mut self) -> Self {
        self.searches = self.args.fleet.is_empty()
            && self.trips.cars.is_none()
            && super::trips::is_trip_file(&self.args.scenario, &self.trips);
        if self.searches && super::run::typed("seed").is_empty() {
            self.args.seed = SEARCH_SEEDS.to_vec();
        }
        let level = self.trips.service.or(self.searches.then(ServiceLevel::default));
        let within_ms = level.map(|level| level.within_s * 1_000).filter(|ms| u64::from(*ms) > PATIENCE_MS);
        self.patience_ms = self.patience_ms.or(within_ms);
        self
    }

    /// What nodes know of a scenario that has so much, if that is set.
    pub(super) fn knowledge(&self, most: Knowledge) -> Option<Knowledge> {
        self.args.knowledge.map(Knowledge::from).or_else(|| self.preset.map(|_| most.min(Knowledge::Map)))
    }

    /// The preset, the drivers and the demand in words, each with its label.
    pub(super) fn described(&self) -> Vec<(String, String)> {
        let (least, most) = self.settings.latency_ms;
        let preset = self.preset.map(|preset| {
            let name = preset.name();
            format!(
                "{name}: nodes with the browser's settings, links through a relay of {least} to {most} ms"
            )
        });
        let drivers = self.options.drivers.map(|model| {
            let [least, most] = [model.decision_ms.0, model.decision_ms.1].map(|ms| f64::from(ms) / 1_000.0);
            let [declined, unanswered, follow] =
                [model.declined, model.unanswered, model.follow].map(|share| super::rounded(share * 100.0, 3));
            format!(
                "decide in {least} to {most} s, decline {declined} %, leave {unanswered} % unanswered, follow \
                 {follow} % of advice"
            )
        });
        let demand = self.demand_seed.map(|seed| seed.to_string());
        let traffic = self.options.has_traffic.then(|| "drawn for each drive".to_owned());
        let rows = [
            (PRESET_LABEL, preset),
            ("driving times", traffic),
            ("next rides", self.options.has_next_rides.then(|| "on".to_owned())),
            (
                "share of nodes with a goal",
                (self.options.heading > 0.0).then(|| self.options.heading.to_string()),
            ),
            ("longest search", self.options.search_limit_ms.map(|ms| format!("{} s", ms / 1_000))),
            (DRIVERS_LABEL, drivers),
            ("seed of the demand", demand),
        ];
        let rows = rows.into_iter().filter_map(|(label, text)| Some((label.to_owned(), text?)));
        let swept = self.swept.iter().map(|(flag, value)| (format!("{SWEPT_LABEL}{flag}"), value.clone()));
        rows.chain(self.prices.clone()).chain(swept).collect()
    }

    /// The command for these fleets, seeds and policies.
    pub(super) fn command(&self, fleets: &[u32], seeds: &[u64], policies: &[String]) -> String {
        let mut args = self.args.clone();
        if self.options.drivers.is_some() {
            // The drivers' own flags say it.
            args.conditions.acceptance = 1.0;
        }
        let mut line = super::replay::command(&args, fleets, seeds, policies);
        // Writing to a String cannot fail.
        for (flag, value) in &self.prices {
            let _ = write!(line, " --{flag} {value}");
        }
        for (flag, value) in self.trips.given() {
            let _ = write!(line, " --{flag} {}", super::replay::quoted(&value));
        }
        if let Some(seed) = self.demand_seed {
            let _ = write!(line, " --demand-seed {seed}");
        }
        if let Some(ms) = self.patience_ms {
            let _ = write!(line, " --patience {ms}ms");
        }
        if self.options.has_traffic {
            line += " --traffic";
        }
        if self.options.has_next_rides {
            line += " --next-ride";
        }
        if self.options.heading > 0.0 {
            let _ = write!(line, " --heading {}", self.options.heading);
        }
        if let Some(ms) = self.options.search_limit_ms {
            let _ = write!(line, " --search-limit {ms}ms");
        }
        if let Some(preset) = self.preset {
            let _ = write!(line, " --preset {}", preset.name());
            if !line.contains(" --follow ") {
                let _ = write!(line, " --follow {}", args.conditions.follow);
            }
        }
        match self.options.drivers {
            Some(DriverModel { decision_ms: (least, most), declined, unanswered, .. }) => {
                let _ = write!(
                    line,
                    " --decision-time {least}ms..{most}ms --declined {declined} --unanswered {unanswered}"
                );
            }
            None if self.preset == Some(Preset::CoOp) => line += " --acceptance 1",
            None => {}
        }
        let offer_to = self.offer_to.filter(|_| policies != ["p2p"]);
        line + &offer_to.map_or_default(|most| format!(" --offer-to {most}"))
    }
}

/// The drivers of nodes and dispatchers alike. `--acceptance` without a preset is for nodes alone.
fn drivers(flags: &SimDriverArgs, settings: &Settings) -> Result<Option<DriverModel>, Failure> {
    let is_set = flags.decision_time.is_some() || flags.declined.is_some() || flags.unanswered.is_some();
    let mut model = match flags.preset {
        Some(Preset::CoOp) if !flags.given.acceptance => DriverModel::CO_OP,
        _ if is_set || flags.preset.is_some() && settings.acceptance < 1.0 => {
            DriverModel::accepting(settings.acceptance, settings.follow)
        }
        _ => return Ok(None),
    };
    model.decision_ms = flags.decision_time.unwrap_or(model.decision_ms);
    model.declined = flags.declined.unwrap_or(model.declined);
    model.unanswered = flags.unanswered.unwrap_or(model.unanswered);
    model.follow = settings.follow;
    model.check().map_err(Failure::usage)?;
    Ok(Some(model))
}

/// Gives nodes the settings that a browser starts its node with, apart from the precisions that are given.
pub(super) fn use_phones(
    settings: &mut Settings,
    of_drivers: Option<u8>,
    of_riders: Option<u8>,
) -> Result<(), Failure> {
    let phone = hailmesh_node::config::Settings::default();
    settings.node = phone.market_config().map_err(Failure::failed)?;
    // Simulated hosts search for no proof of work.
    settings.node.pow_bits = 0;
    settings.change_car &= phone.rider.change_car;
    if of_drivers.is_none() {
        settings.driver_precision = phone.driver.profile().map_err(Failure::failed)?.precision;
    }
    if of_riders.is_none() {
        settings.rider_precision = settings.node.rider_precision;
    }
    Ok(())
}
