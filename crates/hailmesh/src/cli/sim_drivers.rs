//! The flags of `hailmesh sim run` for its preset and for drivers who decide by hand.

use clap::builder::FalseyValueParser;
use clap::parser::ValueSource;
use clap::{ArgAction, ArgMatches, Args, Command, Error, FromArgMatches, ValueEnum, value_parser};

use super::sim::{share, span_ms};

const HEADING: &str = "Drivers who decide, at nodes and under dispatchers";

/// A preset, how long riders wait, and how drivers answer.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct SimDriverArgs {
    /// A named set of conditions; see "Presets" below. Other flags override its values.
    #[arg(long, env = "HAILMESH_SIM_PRESET", value_enum)]
    pub(crate) preset: Option<Preset>,
    /// How long riders wait for their pickup, 1s to 24h. Default: the scenario's value, or else 10m.
    #[arg(long, value_name = "SPAN", env = "HAILMESH_SIM_PATIENCE", value_parser = patience)]
    pub(crate) patience: Option<u32>,
    /// Draw each drive's time from the spread of recorded trips. Neither nodes nor dispatchers know the draw.
    #[arg(long, env = "HAILMESH_SIM_TRAFFIC", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub(crate) traffic: bool,
    /// Let a car with a passenger accept a back-to-back trip (a next ride), under nodes and dispatchers alike.
    #[arg(long, env = "HAILMESH_SIM_NEXT_RIDE", action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub(crate) next_ride: bool,
    /// Share of the cars that take only rides toward a goal of their own (a destination filter), 0 to 1.
    /// Dispatchers ignore it.
    #[arg(long, value_name = "SHARE", env = "HAILMESH_SIM_HEADING", value_parser = share)]
    pub(crate) heading: Option<f64>,
    /// How long riders search for a first car, 1s to 24h. Default: until their patience ends.
    #[arg(long, value_name = "SPAN", env = "HAILMESH_SIM_SEARCH_LIMIT", value_parser = patience)]
    pub(crate) search_limit: Option<u32>,
    /// Time that a driver looks at a request before answering, evenly distributed: 2s..8s, or one value.
    /// Default: 2s..8s, if drivers decide.
    #[arg(long, value_name = "SPAN", env = "HAILMESH_SIM_DECISION_TIME", value_parser = decision_time, conflicts_with = "acceptance", help_heading = HEADING)]
    pub(crate) decision_time: Option<(u32, u32)>,
    /// Share of the requests shown that drivers decline, 0 to 1.
    #[arg(long, value_name = "SHARE", env = "HAILMESH_SIM_DECLINED", value_parser = share, conflicts_with = "acceptance", help_heading = HEADING)]
    pub(crate) declined: Option<f64>,
    /// Share of the requests shown that drivers do not answer, 0 to 1.
    #[arg(long, value_name = "SHARE", env = "HAILMESH_SIM_UNANSWERED", value_parser = share, conflicts_with = "acceptance", help_heading = HEADING)]
    pub(crate) unanswered: Option<f64>,
    /// Maximum number of drivers to whom a dispatcher offers a ride at once, 1 to 10. Default: dispatchers run with one and
    /// with several, and the run with the shorter wait counts.
    #[arg(long, value_name = "N", env = "HAILMESH_SIM_OFFER_TO", value_parser = value_parser!(u8).range(1..=10), help_heading = HEADING)]
    pub(crate) offer_to: Option<u8>,
    #[command(flatten)]
    pub(crate) given: Given,
}

/// Conditions under a name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Preset {
    /// A co-op as it starts: a map without speeds, the settings of the browser's node, links through a relay
    /// (100ms..400ms), and drivers who decide in 2s..8s, decline 20%, leave 10% unanswered and follow 20% of the
    /// advice to reposition.
    CoOp,
    /// The conditions of co-op, but with drivers whose nodes accept for them, as `hailmesh driver` does by default.
    Automatic,
}

impl Preset {
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::CoOp => "co-op",
            Self::Automatic => "automatic",
        }
    }
}

/// Which flags with a default the user has given, of those that a preset sets.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Given {
    pub(crate) latency: bool,
    pub(crate) acceptance: bool,
    pub(crate) follow: bool,
}

impl FromArgMatches for Given {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, Error> {
        let has = |flag| matches.value_source(flag) != Some(ValueSource::DefaultValue);
        Ok(Self { latency: has("latency"), acceptance: has("acceptance"), follow: has("follow") })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), Error> {
        Self::from_arg_matches(matches).map(|given| *self = given)
    }
}

/// It has no flags of its own.
impl Args for Given {
    fn augment_args(command: Command) -> Command {
        command
    }

    fn augment_args_for_update(command: Command) -> Command {
        command
    }
}

fn decision_time(text: &str) -> Result<(u32, u32), String> {
    span_ms(text, 0..=60_000)
        .ok_or_else(|| "expected 0s to 60s, the smaller first, such as 2s..8s".to_owned())
}

fn patience(text: &str) -> Result<u32, String> {
    let fixed = span_ms(text, 1_000..=86_400_000).filter(|(least, most)| least == most);
    fixed.map(|(ms, _)| ms).ok_or_else(|| "expected 1s to 24h, such as 30m".to_owned())
}
